#include "options.hpp"

#include "errors.hpp"
#include "nearest.hpp"

#include <charconv>
#include <cstdlib>
#include <utility>
#include <vector>

namespace cli
{
namespace
{

constexpr std::int64_t day_ms = 86400000;

using Words = std::vector<std::pair<std::string_view, int>>;

const Words formats = {{"table", int(Format::table)},      {"json", int(Format::json)},
                       {"jsonl", int(Format::jsonl)},      {"csv", int(Format::csv)},
                       {"line", int(Format::line)},        {"box", int(Format::box)},
                       {"markdown", int(Format::markdown)},
                       {"safe-csv", int(Format::safe_csv)}};
const Words levels = {{"linearizable", int(debros::Level::linearizable)},
                      {"none", int(debros::Level::none)},
                      {"weak", int(debros::Level::weak)},
                      {"strong", int(debros::Level::strong)},
                      {"auto", int(debros::Level::automatic)}};

int choose(const char *what, std::string_view text, const Words &words)
{
    std::string known;
    std::vector<std::string> candidates;
    for (const auto &[word, value] : words) {
        if (word == text) {
            return value;
        }
        known += (known.empty() ? "" : ", ") + std::string(word);
        candidates.emplace_back(word);
    }
    std::string near = nearest(std::string(text), candidates);
    throw UsageError(std::string(what) + " " + std::string(text) + " is not one of " +
                     known + (near.empty() ? "" : ": did you mean " + near + "?"));
}

std::string short_time(std::chrono::milliseconds time)
{
    std::int64_t ms = time.count();
    if (ms > day_ms) {
        return std::to_string(ms / day_ms) + " days" +
               (time == hundred_years ? " (100 years)" : "");
    }
    if (ms % 3600000 == 0) {
        return std::to_string(ms / 3600000) + "h";
    }
    if (ms % 60000 == 0) {
        return std::to_string(ms / 60000) + "m";
    }
    return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

} // namespace

void add_format_option(Command command, Options &options)
{
    command
        .option("-o,--output", options.format,
                "table, line, box, markdown, json, jsonl, csv, or safe-csv for "
                "spreadsheets")
        .type("FORMAT");
}

void add_client_options(Command command, Options &options)
{
    command
        .option("--node", options.node,
                "the node: its folder, its multiaddr with /p2p/ID, or an access code; or "
                "DEBROS_NODE")
        .type("DIR|MULTIADDR")
        .given(options.has_node)
        .warn_if_empty();
    add_config_option(command, options.config);
    add_set_option(command, options.assigned, "client.connect_timeout=10s");
    command
        .option("--identity", options.identity,
                "your key: a file, a pipe or its text (default: operator.key in the "
                "folder of the node, else DEBROS_IDENTITY)")
        .type("FILE")
        .warn_if_empty();
    command
        .option("-t,--timeout", options.timeout,
                "the time for each request, such as 500ms, 30s or 2m")
        .type("TIME");
    add_format_option(command, options);
}

void add_config_option(Command command, std::string &file)
{
    command
        .option("--config", file,
                "YAML configuration file of the node, for example conf/node.yaml; or "
                "DEBROS_CONFIG")
        .type("FILE")
        .warn_if_empty();
}

void add_set_option(Command command, std::vector<std::string> &assigned,
                    const std::string &example)
{
    command
        .option("--set", assigned,
                "set any key of the configuration file, for example " + example +
                    "; `debros config show` lists the keys")
        .type("KEY=VALUE");
}

void add_strict_names_option(Command command, Options &options)
{
    command.flag("--strict-names", options.strict_names,
                 "an unknown name in double quotes is an error, and not a text");
}

void add_encoding_option(Command command, std::string &encoding)
{
    command
        .option("--encoding", encoding,
                "the encoding of a file that is not in UTF-8 or UTF-16, for example "
                "WINDOWS-1252; `iconv --list` prints all names")
        .type("NAME");
}

void add_namespace_option(Command command, Options &options)
{
    command.option("-n,--namespace", options.ns, "namespace (default: default)")
        .type("NAME");
}

std::chrono::milliseconds read_duration(std::string_view text,
                                        std::chrono::milliseconds max)
{
    const auto max_ms = static_cast<std::uint64_t>(max.count());
    const std::pair<std::string_view, std::uint64_t> units[] = {
        {"ms", 1},      {"s", 1000},   {"sec", 1000},   {"m", 60000},     {"min", 60000},
        {"h", 3600000}, {"d", day_ms}, {"day", day_ms}, {"days", day_ms},
    };
    const std::chrono::milliseconds none{0};
    std::uint64_t sum = 0;
    while (!text.empty()) {
        std::uint64_t number = 0;
        auto [at, error] =
            std::from_chars(text.data(), text.data() + text.size(), number);
        if (error != std::errc()) {
            return none;
        }
        text.remove_prefix(static_cast<size_t>(at - text.data()));
        text.remove_prefix(!text.empty() && text[0] == ' ' ? 1 : 0);
        std::string_view unit = text.substr(0, text.find_first_of(" 0123456789"));
        std::uint64_t ms = 0;
        for (const auto &[name, size] : units) {
            ms = unit == name ? size : ms;
        }
        if (ms == 0 || number > (max_ms - sum) / ms) {
            return none;
        }
        sum += number * ms;
        text.remove_prefix(unit.size());
        text.remove_prefix(text.size() > 1 && text[0] == ' ' ? 1 : 0);
    }
    return std::chrono::milliseconds(sum);
}

std::string is_not_a_time(std::chrono::milliseconds min, std::chrono::milliseconds max)
{
    return " is not a time from " + short_time(min) + " to " + short_time(max) +
           " with a unit, such as 30s, " +
           (max > longest_timeout ? "1h30m or 90d" : "500ms or 1h30m");
}

std::chrono::milliseconds parse_duration(std::string_view text, const char *what,
                                         std::chrono::milliseconds max)
{
    auto time = read_duration(text, max);
    if (time.count() == 0) {
        throw UsageError(std::string(what) + " " + std::string(text) +
                         is_not_a_time(std::chrono::milliseconds(1), max));
    }
    return time;
}

std::chrono::seconds parse_ttl(std::string_view text, std::chrono::seconds max)
{
    auto ttl = std::chrono::floor<std::chrono::seconds>(read_duration(text, max));
    if (ttl.count() == 0 && !text.empty()) {
        throw UsageError("--ttl " + std::string(text) +
                         is_not_a_time(std::chrono::seconds(1), max));
    }
    return ttl;
}

Format parse_format(std::string_view text)
{
    return static_cast<Format>(choose("the output format", text, formats));
}

debros::Level parse_level(std::string_view text)
{
    return static_cast<debros::Level>(choose("the level", text, levels));
}

std::vector<std::string> known_values(std::string_view type)
{
    std::vector<std::string> names;
    if (type == "FORMAT" || type == "LEVEL") {
        for (const auto &[name, value] : type == "FORMAT" ? formats : levels) {
            names.emplace_back(name);
        }
    } else if (type == "ACTION") { // of `requests`
        names = {"list", "slow", "cancel"};
    }
    return names;
}

std::optional<debros_log_level> read_log_level(std::string_view text)
{
    // Other programs use LOG_LEVEL too: syslog, Python, log4j, Rust and npm use these
    // words.
    static const std::pair<const char *, debros_log_level> words[] = {
        {"error", DEBROS_LOG_ERROR},      {"warn", DEBROS_LOG_WARN},
        {"info", DEBROS_LOG_INFO},        {"debug", DEBROS_LOG_DEBUG},
        {"off", DEBROS_LOG_ERROR},        {"none", DEBROS_LOG_ERROR},
        {"silent", DEBROS_LOG_ERROR},     {"emerg", DEBROS_LOG_ERROR},
        {"alert", DEBROS_LOG_ERROR},      {"crit", DEBROS_LOG_ERROR},
        {"critical", DEBROS_LOG_ERROR},   {"fatal", DEBROS_LOG_ERROR},
        {"panic", DEBROS_LOG_ERROR},      {"err", DEBROS_LOG_ERROR},
        {"warning", DEBROS_LOG_WARN},     {"notice", DEBROS_LOG_INFO},
        {"information", DEBROS_LOG_INFO}, {"verbose", DEBROS_LOG_DEBUG},
        {"trace", DEBROS_LOG_DEBUG},      {"all", DEBROS_LOG_DEBUG}};
    for (const auto &[word, level] : words) {
        if (lower_case(text) == word) {
            return level;
        }
    }
    return std::nullopt;
}

std::string unknown_log_level(const std::string &text)
{
    return "'" + text + "' is ignored: it is not one of error, warn, info, debug";
}

std::string lower_case(std::string_view text)
{
    std::string lower(text);
    for (char &c : lower) {
        c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return lower;
}

std::string environment(const char *name)
{
    const char *value = std::getenv(name);
    return value ? value : "";
}

} // namespace cli
