// What two members say about a forwarded request: a line of JSON, and then a body.
// docs/internals/protocols.md has the fields.
#pragma once
#include "gateway/http/exchange.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gateway
{

struct ForwardCall {
    enum class Verb { run, next, drop };
    Verb verb = Verb::run;
    std::int64_t id = 0; // of the request, at the member that has the client
    // The others are for `run`.
    std::string key; // the peer id of the caller. Its token does not travel
    std::string ns;
    std::string path;
    std::string_view body;
};

// One part of the answer.
struct ForwardReply {
    Source::State state = Source::State::broken; // never `wait`
    unsigned status = 200;
    std::string type;
    std::string_view body;
};

std::string encode(const ForwardCall &call);
std::string encode(const ForwardReply &reply);
// Empty if the message is malformed. The body points into it.
std::optional<ForwardCall> decode_forward_call(std::string_view message);
// A malformed one is `broken`.
ForwardReply decode_forward_reply(std::string_view message);

} // namespace gateway
