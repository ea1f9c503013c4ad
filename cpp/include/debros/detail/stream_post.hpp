// A message for a stream, and the statements that append and acknowledge inside SQL.
#pragma once
#include "value.hpp"

#include <string>
#include <utility>
#include <vector>

namespace debros
{

struct StreamPost {
    std::string payload;
    std::string topic{};
    std::string id{}; // it is not appended while the stream has this id; "": none
};

namespace detail
{

inline const char *const *to_c(const std::vector<std::string> &texts,
                               Array<const char *> &memory)
{
    const char **out = memory.make(texts.size());
    for (std::size_t i = 0; i < texts.size(); i++) {
        out[i] = c_text(texts[i]);
    }
    return out;
}

inline debros_stream_post to_c(const StreamPost &post)
{
    if (post.id.find('\0') != std::string::npos) { // or two ids would become one
        throw Error(DEBROS_EINVAL, nul_refusal);
    }
    const auto *data = reinterpret_cast<const std::uint8_t *>(post.payload.data());
    return {{data, post.payload.size()}, c_text(post.topic), c_text(post.id), {}};
}

} // namespace detail

// Appends a message together with other statements. Throws Error for a wrong argument.
inline Statement append_statement(const std::string &stream, const StreamPost &post)
{
    debros_stream_insert insert{};
    debros_detail why{};
    debros_stream_post view = detail::to_c(post);
    if (int err = debros_stream_statement(&insert, detail::c_text(stream), &view, &why)) {
        throw Error(err, why);
    }
    const debros_statement &made = insert.statement;
    return {made.sql, detail::list<Value>(made.params, made.n_params, detail::from_c)};
}

// Acknowledges a message together with other statements.
inline Statement ack_statement(std::string receipt)
{
    return {DEBROS_STREAM_ACK_SQL, {Value(std::move(receipt))}};
}

} // namespace debros
