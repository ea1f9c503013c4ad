#include "gateway/rest/query.hpp"

#include "byte_text.hpp"
#include "gateway/http/parameters.hpp"
#include "gateway/http/refusal.hpp"
#include "gateway/rest/version.hpp"

#include <algorithm>

namespace gateway::rest
{
namespace
{

// The library has the same limits, but its errors do not name the parameter.
constexpr std::uint64_t max_ttl_ms = 36525ULL * 24 * 3600 * 1000;
constexpr std::uint64_t max_listed_keys = 10000;
constexpr std::uint64_t max_replayed_messages = 16384;
constexpr std::size_t max_key_bytes = 1024;

constexpr std::uint64_t max_take_wait_ms = 60000;
constexpr std::size_t max_receipts_bytes = 128U << 10U;

[[noreturn]] void refuse_value(std::string_view name, std::string_view value,
                               const std::string &wanted)
{
    throw Refusal(DEBROS_EINVAL, "the parameter " + in_quotes(name) + " must be " +
                                     wanted + ", and not " + in_quotes(value));
}

debros_level level_of(const Target &target)
{
    std::optional<std::string_view> word = target.parameter("level");
    if (!word) {
        return target.read_level;
    }
    if (std::optional<debros_level> level = level_named(*word)) {
        return *level;
    }
    refuse_value("level", *word, level_names);
}

// NAME, or NAME_base64 as an answer has it.
std::string key_parameter(const Target &target, const std::string &name)
{
    std::string other = name + "_base64";
    std::string key(target.parameter(name).value_or(""));
    if (auto encoded = target.parameter(other)) {
        if (target.parameter(name)) {
            throw Refusal(DEBROS_EINVAL, "give only one of " + in_quotes(name) + " and " +
                                             in_quotes(other));
        }
        std::string text(*encoded);
        std::replace(text.begin(), text.end(), ' ', '+'); // it was not written as %2B
        if (!cli::parse_base64(key, text)) {
            refuse_value(other, *encoded, "base64");
        }
    }
    if (key.size() > max_key_bytes) {
        refuse_value(name, key, "at most 1,024 bytes");
    }
    return key;
}

std::string version_in(const std::string &what, std::string_view text)
{
    std::optional<std::string> version = parse_version(text);
    if (!version) {
        throw Refusal(
            DEBROS_EINVAL,
            what + " must be the id of an event or the version of a key, and not " +
                in_quotes(text));
    }
    return *version;
}

} // namespace

debros_level decode_get(const Target &target)
{
    allow_parameters(target, {"level"});
    return level_of(target);
}

std::uint64_t decode_put(const Target &target)
{
    allow_parameters(target, {"ttl_ms"});
    return target.number("ttl_ms", max_ttl_ms).value_or(0);
}

ListQuery decode_list(const Target &target)
{
    allow_parameters(target, {"prefix", "prefix_base64", "after", "after_base64", "limit",
                              "values", "level"});
    std::optional<std::uint64_t> limit = target.number("limit", max_listed_keys, 1);
    std::string_view values = target.parameter("values").value_or("true");
    if (values != "true" && values != "false") {
        refuse_value("values", values, "true or false");
    }
    return {key_parameter(target, "prefix"), key_parameter(target, "after"),
            static_cast<std::uint32_t>(limit.value_or(0)), values == "true",
            level_of(target)};
}

WatchQuery decode_watch(const Target &target, std::string_view last_event_id)
{
    allow_parameters(target, {"prefix", "prefix_base64", "after"});
    WatchQuery query{key_parameter(target, "prefix"), ""};
    if (auto after = target.parameter("after")) {
        query.after = version_in("the parameter 'after'", *after);
    }
    if (!last_event_id.empty()) {
        query.after = version_in("the header Last-Event-ID", last_event_id);
    }
    return query;
}

TopicQuery decode_subscribe(const Target &target)
{
    allow_parameters(target, {"last", "group"});
    std::optional<std::string_view> group = target.parameter("group");
    if (group && group->empty()) {
        refuse_value("group", "", "the name of a queue group");
    }
    refuse_nul(group.value_or(""), "the parameter 'group'");
    std::uint64_t last = target.number("last", max_replayed_messages).value_or(0);
    return {static_cast<std::uint32_t>(last), std::string(group.value_or(""))};
}

debros_stream_post decode_append(const Target &target)
{
    allow_parameters(target, {"topic", "id"});
    return {{}, parameter_text(target, "topic"), parameter_text(target, "id"), {}};
}

TakeQuery decode_take(const Target &target)
{
    allow_parameters(target, {"consumer", "count", "wait_ms"});
    const char *consumer = parameter_text(target, "consumer");
    if (consumer == nullptr) {
        throw Refusal(DEBROS_EINVAL, "the parameter 'consumer' is missing");
    }
    std::uint64_t count = target.number("count", DEBROS_STREAM_BATCH_MAX, 1).value_or(1);
    std::uint64_t wait_ms = target.number("wait_ms", max_take_wait_ms).value_or(0);
    return {consumer, static_cast<std::uint32_t>(count),
            static_cast<debros_msec>(wait_ms)};
}

std::string decode_follow(const Target &target, std::string_view last_event_id)
{
    allow_parameters(target, {"after"});
    std::string_view after = last_event_id.empty()
                                 ? target.parameter("after").value_or(DEBROS_STREAM_NOW)
                                 : last_event_id;
    refuse_nul(after, "a position");
    return std::string(after);
}

Receipts decode_receipts(std::string_view body, bool is_retry)
{
    Receipts out;
    out.body = is_retry ? parse_fields(body, max_receipts_bytes, {"receipts", "in_ms"})
                        : parse_fields(body, max_receipts_bytes, {"receipts"});
    const json_t *list = json_object_get(out.body.get(), "receipts");
    for (std::size_t i = 0; json_is_string(json_array_get(list, i)); i++) {
        refuse_nul(text_of(json_array_get(list, i)), "a receipt");
        out.receipts.push_back(json_string_value(json_array_get(list, i)));
    }
    if (out.receipts.empty() || out.receipts.size() != json_array_size(list)) {
        throw Refusal(DEBROS_EINVAL,
                      "the field 'receipts' must be a list of one or more strings");
    }
    const json_t *delay = json_object_get(out.body.get(), "in_ms");
    out.in_ms = static_cast<std::uint64_t>(json_integer_value(delay));
    if (delay != nullptr && (!json_is_integer(delay) || out.in_ms > max_ttl_ms)) {
        throw Refusal(DEBROS_EINVAL,
                      "the field 'in_ms' must be a whole number from 0 to " +
                          std::to_string(max_ttl_ms));
    }
    return out;
}

} // namespace gateway::rest
