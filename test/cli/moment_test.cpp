#include "archive/moment.hpp"

#include "cmocka.hpp"

static std::string moment_of(const char *text)
{
    auto ms = cli::archive::read_moment(text, 1000000000000);
    return ms ? cli::archive::moment_text(*ms) : "";
}

static void a_time_has_a_zone_or_is_an_age(void **)
{
    const char *const cases[][2] = {
        {"2024-02-29T23:59:59Z", "2024-02-29T23:59:59.000Z"},
        {"2024-03-01 01:00:00.5+05:30", "2024-02-29T19:30:00.500Z"},
        {"2024-12-31t23:00:00.123999999-01:00", "2025-01-01T00:00:00.123Z"},
        {"2016-12-31T23:59:60z", "2017-01-01T00:00:00.000Z"},
        {"1969-12-31T23:59:59.999Z", "1969-12-31T23:59:59.999Z"},
        {"0s", "2001-09-09T01:46:40.000Z"},
        {"1h30m", "2001-09-09T00:16:40.000Z"},
        {"90d", "2001-06-11T01:46:40.000Z"}};
    for (const auto &one : cases) {
        assert_string_equal(moment_of(one[0]).c_str(), one[1]);
    }
}

static void no_time_is_guessed(void **)
{
    for (const char *text :
         {"", "10", "-5m", "2024-03-01", "2024-03-01T10:00:00", "2023-02-29T10:00:00Z",
          "2024-13-01T10:00:00Z", "2024-03-01T24:00:00Z", "2024-03-01T10:60:00Z",
          "2024-03-01T10:00:61Z", "2024-03-01T10:00:00.Z", "2024-03-01T10:00:00.5",
          "2024-03-01T10:00:00+24:00", "2024-03-01T10:00:00Z "}) {
        assert_string_equal(moment_of(text).c_str(), "");
    }
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_time_has_a_zone_or_is_an_age),
        cmocka_unit_test(no_time_is_guessed),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
