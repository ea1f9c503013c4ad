// Any bytes as each part of a request that the server reads itself: they are understood
// or refused. What is written as JSON is read as the same text.
#include "gateway/http/address.hpp"
#include "gateway/http/browser_rules.hpp"
#include "gateway/http/credentials.hpp"
#include "gateway/http/forward_message.hpp"
#include "gateway/http/json_plain.hpp"
#include "gateway/http/json_repair.hpp"
#include "gateway/http/json_reader.hpp"
#include "gateway/http/json_writer.hpp"
#include "gateway/http/refusal.hpp"
#include "gateway/http/target.hpp"

#include "encoding.hpp"
#include "target.h"

#include <cstdlib>

static void must(bool holds)
{
    if (!holds) {
        std::abort();
    }
}

template <typename Read> static void read_or_refuse(Read read)
{
    try {
        read();
    } catch (const gateway::Refusal &refusal) {
        must(refusal.status() >= 400 && refusal.status() < 500);
    }
}

static void check_target(std::string_view text)
{
    gateway::Target target = gateway::parse_target(text);
    must(target.path.front() == '/' && target.path.find('?') == std::string::npos);
    must(target.ns.find('\0') == std::string::npos);
    must(target.number("limit", 1000).value_or(0) <= 1000);
    must(gateway::percent_decode(target.path).size() <= target.path.size());
}

static void check_writer(std::string_view text)
{
    bool is_utf8 = cli::valid_utf8(text) == text.size();
    must(gateway::is_utf8(text) == is_utf8);
    std::string out;
    gateway::JsonWriter(out).begin_array().text(text).base64(text).end_array();
    gateway::Json json = gateway::parse_json(out);
    must(json_array_size(json.get()) == 2);
    must((gateway::text_of(json_array_get(json.get(), 0)) == text) == is_utf8);
}

static void check_plain_json(std::string_view text, std::size_t flags)
{
    gateway::Json ours(gateway::load_plain_json(text, flags));
    gateway::Json judge(json_loadb(text.data(), text.size(), flags, nullptr));
    must(!ours || json_equal(ours.get(), judge.get()) != 0);
}

static void check_forwarding(std::string_view text)
{
    if (auto call = gateway::decode_forward_call(text)) {
        std::string message = gateway::encode(*call);
        auto again = gateway::decode_forward_call(message);
        must(again && gateway::encode(*again) == message);
    }
    std::string reply = gateway::encode(gateway::decode_forward_reply(text));
    must(gateway::encode(gateway::decode_forward_reply(reply)) == reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    std::string_view text(reinterpret_cast<const char *>(data), size);
    read_or_refuse([&] { check_target(text); });
    read_or_refuse([&] { gateway::parse_credentials(text); });
    read_or_refuse([&] { gateway::parse_address(std::string(text)); });
    read_or_refuse([&] { gateway::parse_json(text); });
    check_plain_json(text, JSON_ALLOW_NUL);
    check_plain_json(text, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL);
    check_writer(text);
    check_forwarding(text);
    // A repair changes nothing that Jansson takes.
    must(gateway::repair_json(text) == text ||
         !gateway::Json(json_loadb(text.data(), text.size(), 0, nullptr)));
    gateway::is_origin(text);
    gateway::is_loopback_host(text);
    gateway::page_of({text, text, text}, {std::string(text)}, text);
    // Only these origins are ours.
    must(gateway::page_of({"a", text, ""}, {}, "") == gateway::Page::foreign ||
         text.empty() || text.size() == 8 || text.size() == 9);
    return 0;
}
