#include "gateway/rqlite/options.hpp"

#include "gateway/http/refusal.hpp"
#include "session/tokens.hpp"
#include "system.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>

namespace gateway::rqlite
{
namespace
{

// Removes a number and its unit from the text, and returns their nanoseconds.
std::optional<double> take_duration_part(std::string_view &text)
{
    static constexpr std::pair<std::string_view, double> units[] = {
        {"ns", 1},   {"us", 1e3}, {"\xc2\xb5s", 1e3}, {"\xce\xbcs", 1e3},
        {"ms", 1e6}, {"s", 1e9},  {"m", 60e9},        {"h", 3600e9}};
    constexpr std::string_view digits = "0123456789.";
    std::string_view number = text.substr(0, text.find_first_not_of(digits));
    text.remove_prefix(number.size());
    std::string_view unit = text.substr(0, text.find_first_of(digits));
    text.remove_prefix(unit.size());
    double value = 0;
    auto read = cli::read_number(number.data(), number.data() + number.size(), value);
    if (read.ec != std::errc() || read.ptr != number.data() + number.size()) {
        return std::nullopt;
    }
    for (const auto &[name, nanoseconds] : units) {
        if (unit == name) {
            return value * nanoseconds;
        }
    }
    return std::nullopt;
}

debros_msec duration_option(const Target &target, const char *name,
                            debros_msec if_negative = 0)
{
    auto duration = read_duration(target.parameter(name).value_or("0"), if_negative);
    if (!duration) {
        throw Refusal(DEBROS_EINVAL,
                      std::string(name) +
                          " is not a valid duration: write it like 250ms or 1m30s");
    }
    return *duration;
}

// "strong" promises no more than "linearizable". An unknown word weakens nothing.
debros_level level_option(const Target &target)
{
    std::string level = session::upper_case(target.parameter("level").value_or(""));
    if (level.empty()) {
        return target.read_level;
    }
    if (level == "NONE") {
        return DEBROS_NONE;
    }
    if (level == "WEAK") {
        return DEBROS_WEAK;
    }
    return level == "AUTO" ? DEBROS_AUTO : DEBROS_LINEARIZABLE;
}

} // namespace

Options read_options(const Target &target)
{
    Options options;
    options.level = target.read_level;
    if (target.query.empty()) {
        return options;
    }
    auto has = [&target](const char *name) { return target.parameter(name).has_value(); };
    options.transaction = has("transaction");
    options.timings = has("timings");
    options.pretty = has("pretty");
    options.associative = has("associative");
    options.blob_array = has("blob_array");
    options.queue = has("queue");
    options.wait = has("wait");
    options.raft_index = has("raft_index");
    options.level = level_option(target);
    options.timeout = duration_option(target, "timeout");
    options.db_timeout = duration_option(target, "db_timeout");
    // In rqlite, each follower is too old for a negative one. 0 would accept any age.
    debros_msec freshness = duration_option(target, "freshness", 1);
    if (options.level == DEBROS_NONE || options.level == DEBROS_AUTO) {
        options.freshness = freshness;
    }
    (void)duration_option(target, "linearizable_timeout");
    if (has("freshness_strict") && !has("freshness")) {
        throw Refusal(DEBROS_EINVAL, "freshness_strict requires freshness");
    }
    if (has("qualify_columns")) {
        throw Refusal(DEBROS_EINVAL,
                      "qualify_columns is not supported: name the columns with AS");
    }
    return options;
}

std::optional<debros_msec> read_duration(std::string_view text, debros_msec if_negative)
{
    bool is_negative = text.substr(0, 1) == "-";
    if (is_negative || text.substr(0, 1) == "+") {
        text.remove_prefix(1);
    }
    if (text == "0") {
        return 0;
    }
    double nanoseconds = 0;
    do {
        auto part = take_duration_part(text);
        if (!part) {
            return std::nullopt;
        }
        nanoseconds += *part;
    } while (!text.empty());
    constexpr double longest = DEBROS_NO_DEADLINE - 1;
    double ms = std::min(std::ceil(std::round(nanoseconds) / 1e6), longest);
    return is_negative && ms > 0 ? if_negative : static_cast<debros_msec>(ms);
}

} // namespace gateway::rqlite
