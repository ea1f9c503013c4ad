// Walks the table of settings: each value goes from --set, a file and a variable through
// debros::Config into debros_config. test/process/cli/config_test.py tries the named
// flags.
#include "config/config.hpp"

#include <map>

#include "cmocka.hpp" // its macros are words that the library uses

using cli::Configuration;
using cli::Kind;
using cli::Setting;

namespace
{

using Values = std::map<std::string, std::string>;

std::string text_of(const char *text)
{
    return text ? text : "";
}

std::string text_of(const char *const *items, std::size_t n)
{
    return n == 0 ? "" : items[n - 1];
}

std::string text_of(std::uint64_t number)
{
    return std::to_string(number);
}

// What the library gets.
Values values_of(const debros::Config &config)
{
    debros::detail::ConfigView view(config, nullptr);
    Values values;
    debros::detail::for_each_setting([&](const char *name, auto, auto... members) {
        values[name] = text_of(view.get()->*members...);
    });
    return values;
}

// Texts that a user can write, each with its value in the library.
Values samples_of(const Setting &setting)
{
    std::string min = text_of(setting.min), max = text_of(setting.max);
    std::string text = "/ip4/127.0.0.1/tcp/7";
    switch (setting.kind) {
    case Kind::number:
    case Kind::bytes:
        return {{min, min}, {max, max}};
    case Kind::duration:
        return {{min + "ms", min}, {max + "ms", max}};
    case Kind::flag:
        return {{"true", "1"}, {"false", "0"}};
    case Kind::level:
        return {{"error", text_of(DEBROS_LOG_ERROR)},
                {"debug", text_of(DEBROS_LOG_DEBUG)}};
    case Kind::word:
        return {{setting.words.back(), setting.words.back()}};
    case Kind::text:
        return {{"eu-west", "eu-west"}};
    case Kind::peers:
        text += "/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN";
        return {{text, text}};
    default:
        return {{text, text}};
    }
}

std::vector<Configuration> in_each_way(const Setting &setting, const std::string &text)
{
    std::vector<Configuration> all(3);
    all[0].assign(setting.path + ("=" + text));
    all[1].add_file(section_of(setting) + ":\n  " + name_of(setting) + ": " + text, "f");
    all[2].add_environment(
        [&](const char *name) { return name == variable_of(setting) ? text : ""; }, {});
    return all;
}

void assert_values(const debros::Config &config, Values wanted, const char *changed,
                   const std::string &value)
{
    wanted[changed] = value;
    for (const auto &[name, got] : values_of(config)) {
        assert_string_equal((name + "=" + got).c_str(),
                            (name + "=" + wanted[name]).c_str());
    }
}

void each_value_reaches_its_member_and_no_other(void **)
{
    Values node = values_of(Configuration().node());
    Values client = values_of(Configuration().client());
    for (std::size_t k = 0; k < cli::key_count; k++) {
        const Setting &s = cli::settings()[k];
        assert_true(s.for_node || s.for_command);
        for (const auto &[text, value] : samples_of(s)) {
            for (const auto &config : in_each_way(s, text)) {
                assert_int_equal(config.problems().size(), 0);
                assert_values(config.node(), node, s.for_node ? s.name : "", value);
                assert_values(config.client(), client, s.for_command ? s.name : "",
                              value);
            }
        }
    }
}

void the_program_has_the_defaults_of_the_library(void **)
{
    Values library = values_of({});
    assert_values(Configuration().client(), library, "", "");
    library["listen"] = "/ip4/127.0.0.1/tcp/0";
    library["log_level"] = text_of(DEBROS_LOG_INFO);
    assert_values(Configuration().node(), library, "kad_protocol", "/debros/kad/1.0.0");
}

bool library_accepts(std::string_view setting, std::uint64_t value)
{
    debros_config config;
    debros_config_default(&config);
    config.data_dir = "x";
    config.low_water = 1; // the water marks must not limit each other
    config.high_water = 65536;
    bool fits = false;
    debros::detail::for_each_setting([&](const char *name, auto, auto member, auto...) {
        using N = std::remove_reference_t<decltype(config.*member)>;
        if constexpr (std::is_integral_v<N>) {
            if (name == setting) {
                config.*member = static_cast<N>(value);
                fits = config.*member == value;
            }
        }
    });
    return fits && debros_config_check(&config, nullptr) == 0;
}

void each_bound_holds_in_each_way(void **)
{
    Values library = values_of({});
    for (const Setting &s : cli::settings()) {
        if (s.kind != Kind::number && s.kind != Kind::bytes && s.kind != Kind::duration) {
            continue;
        }
        bool is_lenient = &s == &cli::setting(cli::Key::max_connections_per_key);
        for (std::uint64_t value : {s.min - 1, s.min, s.max, s.max + 1}) {
            bool inside = value >= s.min && value <= s.max;
            std::string unit = s.kind == Kind::duration ? "ms" : "";
            for (const auto &config : in_each_way(s, text_of(value) + unit)) {
                bool warns = &s == &cli::setting(cli::Key::rqlite_port);
                assert_int_equal(config.problems().size(), inside || warns ? 0 : 1);
                assert_int_equal(config.warnings().size(), !inside && warns ? 1 : 0);
            }
            if (library.count(s.name) && text_of(value) != library[s.name]) {
                assert_int_equal(library_accepts(s.name, value), inside || is_lenient);
            }
        }
    }
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(each_value_reaches_its_member_and_no_other),
        cmocka_unit_test(the_program_has_the_defaults_of_the_library),
        cmocka_unit_test(each_bound_holds_in_each_way),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
