#include "gateway/http/forward_message.hpp"

#include "gateway/http/json_reader.hpp"
#include "gateway/http/json_writer.hpp"

#include <algorithm>
#include <iterator>

namespace gateway
{
namespace
{

constexpr const char *forward_verbs[] = {"run", "next", "drop"}; // by ForwardCall::Verb

// Leaves the body in `message`. Empty if there is no line of JSON.
Json take_first_line(std::string_view &message)
{
    std::size_t end = message.find('\n');
    if (end == std::string_view::npos) {
        return nullptr;
    }
    std::string_view text = message.substr(0, end);
    Json line(json_loadb(text.data(), text.size(), 0, nullptr));
    message.remove_prefix(end + 1);
    return line;
}

std::string text_in(const Json &line, const char *name)
{
    return std::string(text_of(json_object_get(line.get(), name)));
}

std::int64_t number_in(const Json &line, const char *name)
{
    return json_integer_value(json_object_get(line.get(), name));
}

} // namespace

std::string encode(const ForwardCall &call)
{
    std::string out;
    JsonWriter json(out);
    json.begin_object().key("do").text(forward_verbs[static_cast<int>(call.verb)]);
    json.key("id").integer(call.id).key("key").text(call.key);
    json.key("ns").text(call.ns).key("path").text(call.path).end_object();
    out.append("\n").append(call.body);
    return out;
}

std::string encode(const ForwardReply &reply)
{
    std::string out;
    if (reply.state != Source::State::broken) {
        JsonWriter json(out);
        json.begin_object().key("status").natural(reply.status);
        json.key("type").text(reply.type);
        json.key("more").boolean(reply.state != Source::State::end).end_object();
        out.append("\n").append(reply.body);
    }
    return out;
}

std::optional<ForwardCall> decode_forward_call(std::string_view message)
{
    Json line = take_first_line(message);
    const auto *verb = std::find(std::begin(forward_verbs), std::end(forward_verbs),
                                 text_in(line, "do"));
    if (verb == std::end(forward_verbs)) {
        return std::nullopt;
    }
    return ForwardCall{static_cast<ForwardCall::Verb>(verb - std::begin(forward_verbs)),
                       number_in(line, "id"),
                       text_in(line, "key"),
                       text_in(line, "ns"),
                       text_in(line, "path"),
                       message};
}

ForwardReply decode_forward_reply(std::string_view message)
{
    Json line = take_first_line(message);
    std::int64_t status = number_in(line, "status");
    if (status < 200 || status > 599) {
        return {};
    }
    bool has_more = json_is_true(json_object_get(line.get(), "more"));
    return {has_more ? Source::State::more : Source::State::end,
            static_cast<unsigned>(status), text_in(line, "type"), message};
}

} // namespace gateway
