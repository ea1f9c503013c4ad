// What the routes for keys, topics and administration decode: whatever the bytes, a value
// or a refusal with a status of 4xx. And any bytes stay inside the data of one event.
#include "byte_text.hpp"
#include "gateway/admin/bodies.hpp"
#include "gateway/http/json_reader.hpp"
#include "gateway/http/refusal.hpp"
#include "gateway/rest/condition.hpp"
#include "gateway/rest/event_writer.hpp"
#include "gateway/rest/limits.hpp"
#include "gateway/rest/query.hpp"
#include "gateway/rest/version.hpp"
#include "target.h"

#include <cstdlib>

namespace rest_fuzz
{

using namespace gateway;

static void require(bool holds)
{
    if (!holds) {
        std::abort();
    }
}

template <typename Decode> static void decode_or_refuse(Decode decode)
{
    try {
        decode();
    } catch (const Refusal &refusal) {
        require(refusal.status() / 100 == 4 && !refusal.error().message.empty());
    }
}

static void check_condition(std::string_view text)
{
    rest::Condition condition = rest::parse_condition("If-Match", text);
    require(condition.is_set() && !condition.matches_weakly(""));
    for (const rest::EntityTag &tag : condition.tags) {
        require(tag.text.find('"') == std::string::npos);
    }
}

static void check_grant(const admin::Grant &grant)
{
    require(!grant.ns.empty() && !grant.roles.empty());
    require((grant.ns + grant.peer + grant.roles + grant.note).find('\0') ==
            std::string::npos);
}

static void check_event(std::string_view bytes)
{
    const std::string_view start = "event: put\ndata: ";
    std::string text;
    rest::EventWriter writer;
    rest::EventWriter::begin(text, "put", "");
    writer.end_with(text, "value", bytes);
    while (!writer.rest().empty()) {
        writer.write_slice(text);
    }
    require(text.find_first_of("\r\n", start.size()) == text.size() - 2);
    Json data = parse_json(std::string_view(text).substr(start.size()));
    std::string value(text_of(json_object_get(data.get(), "value")));
    if (const json_t *encoded = json_object_get(data.get(), "value_base64")) {
        require(cli::parse_base64(value, text_of(encoded)));
    }
    require(json_object_size(data.get()) == 1 && value == bytes);
}

static void check(std::string_view text)
{
    decode_or_refuse([&] { check_condition(text); });
    decode_or_refuse([&] { rest::decode_get(parse_target(text)); });
    decode_or_refuse([&] { rest::decode_put(parse_target(text)); });
    decode_or_refuse([&] { rest::decode_list(parse_target(text)); });
    decode_or_refuse([&] { rest::decode_watch(parse_target(text), ""); });
    decode_or_refuse([&] { rest::decode_subscribe(parse_target(text)); });
    decode_or_refuse([&] { rest::decode_append(parse_target(text)); });
    decode_or_refuse([&] { require(rest::decode_take(parse_target(text)).count > 0); });
    decode_or_refuse([&] { rest::decode_follow(parse_target(text), ""); });
    decode_or_refuse(
        [&] { require(!rest::decode_receipts(text, true).receipts.empty()); });
    decode_or_refuse([&] { require(!admin::decode_namespace(text).name.empty()); });
    decode_or_refuse([&] { check_grant(admin::decode_grant(text)); });
    decode_or_refuse([&] { check_grant(admin::decode_token(text)); });
    std::optional<std::string> version = rest::parse_version(text);
    require(!version || cli::hex(*version) == text);
    check_event(text);
    // The border between two slices is in the middle of the input.
    std::size_t half = std::min(text.size() / 2, rest::event_slice_bytes);
    check_event(std::string(rest::event_slice_bytes - half, 'x').append(text));
}

} // namespace rest_fuzz

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    rest_fuzz::check({reinterpret_cast<const char *>(data), size});
    return 0;
}
