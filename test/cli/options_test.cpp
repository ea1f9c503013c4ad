#include "options.hpp"

#include "errors.hpp"

#include "cmocka.hpp"

template <typename Function> static bool refuses(Function function, const char *text)
{
    try {
        function(text);
    } catch (const cli::UsageError &) {
        return true;
    }
    return false;
}

static void durations_have_a_unit(void **)
{
    assert_int_equal(cli::parse_duration("500ms").count(), 500);
    assert_int_equal(cli::parse_duration("30s").count(), 30000);
    assert_int_equal(cli::parse_duration("2m").count(), 120000);
    assert_int_equal(cli::parse_duration("1h").count(), 3600000);
    assert_int_equal(cli::parse_duration("7d").count(), 604800000);
    assert_int_equal(cli::parse_duration("1h30m").count(), 5400000);
    assert_int_equal(cli::parse_duration("5m0s").count(), 300000); // as Go prints it
    assert_int_equal(cli::parse_duration("1 min 30 sec").count(), 90000);
    for (const char *text : {"", "30", "s", "0s", "-1s", "1.5s", "1  s", "1s ", "1h30",
                             "2000h", "40d40d", "99999999999999999999s"}) {
        assert_true(refuses([](const char *t) { return cli::parse_duration(t); }, text));
    }
}

static void each_time_has_its_limit(void **)
{
    auto ttl = [](const char *t) {
        return cli::parse_duration(t, "", cli::hundred_years);
    };
    assert_int_equal(ttl("90 days").count(), 7776000000);
    assert_int_equal(ttl("36525d").count(), 3155760000000);
    for (const char *text : {"36525d1ms", "213503982335d", "18446744073709551615ms2ms"}) {
        assert_true(refuses(ttl, text));
    }
    auto seconds = [](const char *t) { return cli::parse_ttl(t, std::chrono::hours(1)); };
    assert_int_equal(seconds("").count(), 0);
    assert_int_equal(seconds("1h").count(), 3600);
    assert_true(refuses(seconds, "999ms") && refuses(seconds, "1h1s"));
}

static void words_are_known_or_refused(void **)
{
    assert_true(cli::parse_format("jsonl") == cli::Format::jsonl);
    assert_true(refuses(cli::parse_format, "yaml"));
    assert_true(cli::parse_level("none") == debros::Level::none);
    assert_true(refuses(cli::parse_level, "weekly"));
    assert_int_equal(*cli::read_log_level("debug"), DEBROS_LOG_DEBUG);
    assert_int_equal(*cli::read_log_level("WARNING"), DEBROS_LOG_WARN);
    assert_int_equal(*cli::read_log_level("Trace"), DEBROS_LOG_DEBUG);
    assert_false(cli::read_log_level("loud").has_value());
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(durations_have_a_unit),
        cmocka_unit_test(each_time_has_its_limit),
        cmocka_unit_test(words_are_known_or_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
