// Options that several commands have.
#pragma once
#include "command.hpp"
#include <debros/debros.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cli
{

enum class Format { table, json, jsonl, csv, line, box, markdown, safe_csv };

// The limits of the library: for timeouts and intervals, and for the time to live of a
// key.
constexpr std::chrono::milliseconds longest_timeout{UINT32_MAX}; // 49 days
constexpr std::chrono::hours hundred_years{36525 * 24};

struct Options {
    std::string node;                  // a data folder, a multiaddr or an access code
    bool has_node = false;             // --node is there, perhaps empty
    std::string config;                // a node's configuration file
    std::vector<std::string> assigned; // the KEY=VALUE arguments of --set
    std::string identity;              // key file
    std::string ns = "default";
    std::string format = "table";
    std::string timeout; // "30s", "500ms"
    std::string level = "linearizable";
    std::string freshness; // "2s"; empty: no limit
    bool strict_names = false;
    std::int64_t min_index = 0; // for a read: the log index that it waits for
};

// Adds --node, --config, --set, --identity, --timeout and -o, which all commands have
// that connect to a node.
void add_client_options(Command command, Options &options);
void add_config_option(Command command, std::string &file);
void add_set_option(Command command, std::vector<std::string> &assigned,
                    const std::string &example);
void add_encoding_option(Command command, std::string &encoding);
void add_format_option(Command command, Options &options);
void add_namespace_option(Command command, Options &options);
void add_strict_names_option(Command command, Options &options);

// These functions throw UsageError. The text is "500ms", "30s", "1h30m" or "90d"; `what`
// comes before it in the error message, which also names `max`.
std::chrono::milliseconds parse_duration(std::string_view text,
                                         const char *what = "the time",
                                         std::chrono::milliseconds max = longest_timeout);
// The value of --ttl in whole seconds; "" is 0, which means the default.
std::chrono::seconds parse_ttl(std::string_view text,
                               std::chrono::seconds max = hundred_years);
Format parse_format(std::string_view text);
debros::Level parse_level(std::string_view text);
// All words for a FORMAT or LEVEL; none for other types.
std::vector<std::string> known_values(std::string_view type);

// Like parse_duration(), but returns 0 for an invalid text.
std::chrono::milliseconds read_duration(std::string_view text,
                                        std::chrono::milliseconds max = longest_timeout);
// For an error message: " is not a time from 1s to 7 days with a unit, such as ...".
std::string is_not_a_time(std::chrono::milliseconds min, std::chrono::milliseconds max);
// "warn", "WARNING", "trace": any usual word for a level. Empty: it is not one.
std::optional<debros_log_level> read_log_level(std::string_view text);
// For LOG_LEVEL, which other programs read too. So this is a warning, not an error.
std::string unknown_log_level(const std::string &text);
std::string lower_case(std::string_view text); // converts only A to Z

// The value of the environment variable; "" when it is not set.
std::string environment(const char *name);

} // namespace cli
