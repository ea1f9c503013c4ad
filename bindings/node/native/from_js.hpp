// Converts JavaScript values to the types of debros.hpp. A wrong value causes a TypeError
// or a RangeError that contains it.
#pragma once
#include <debros/debros.hpp>
#include <napi.h>

#include <chrono>
#include <climits>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "to_js.hpp"

namespace js
{

// UTF-8 cannot hold a lone surrogate. In content it becomes U+FFFD, as in node:sqlite.
// A name is whatever identifies something. It is refused, or two names would become one.
enum class Use { name, content };

inline std::string to_utf8(const Napi::Value &value, Use use)
{
    std::string text = value.As<Napi::String>().Utf8Value();
    if (use == Use::name && text.find("\xEF\xBF\xBD") != text.npos &&
        !value.StrictEquals(Napi::String::New(value.Env(), text))) {
        throw Napi::TypeError::New(value.Env(),
                                   "a key or a name without a lone surrogate is wanted: "
                                   "do not cut a character, or use toWellFormed()");
    }
    return text;
}

// UTF-8 without a NUL, because the library reads it as a C string.
inline std::string to_text(const Napi::Value &value, Use use = Use::name)
{
    if (!value.IsString()) {
        throw Napi::TypeError::New(value.Env(), "a string is wanted");
    }
    std::string text = to_utf8(value, use);
    if (text.find('\0') != text.npos) {
        throw Napi::TypeError::New(value.Env(), "a string without a NUL is wanted");
    }
    return text;
}

inline std::pair<const char *, std::size_t> view(const Napi::Value &value)
{
    if (value.IsTypedArray()) {
        // Napi::TypedArray knows neither newer types of elements nor shared memory.
        void *data = nullptr;
        std::size_t size = 0;
        if (napi_get_buffer_info(value.Env(), value, &data, &size) != napi_ok) {
            throw Napi::Error::New(value.Env());
        }
        return {static_cast<const char *>(data), size};
    }
    if (value.IsDataView()) {
        auto data = value.As<Napi::DataView>();
        return {static_cast<const char *>(data.Data()), data.ByteLength()};
    }
    auto buffer = value.As<Napi::ArrayBuffer>();
    return {static_cast<const char *>(buffer.Data()), buffer.ByteLength()};
}

inline bool is_binary(const Napi::Value &value)
{
    return value.IsTypedArray() || value.IsDataView() || value.IsArrayBuffer();
}

// Bytes; a string is converted to UTF-8.
inline std::string to_bytes(const Napi::Value &value, Use use = Use::name)
{
    if (value.IsString()) {
        return to_utf8(value, use);
    }
    if (!is_binary(value)) {
        throw Napi::TypeError::New(value.Env(), "a string or a Buffer is wanted");
    }
    auto [data, size] = view(value);
    return size == 0 ? std::string() : std::string(data, size);
}

inline std::uint64_t to_uint64(const Napi::Value &value, std::uint64_t most)
{
    bool is_whole = false;
    std::uint64_t number = 0;
    if (value.IsBigInt()) {
        number = value.As<Napi::BigInt>().Uint64Value(&is_whole);
    } else if (value.IsNumber()) {
        double given = value.As<Napi::Number>().DoubleValue();
        is_whole = given >= 0 && given <= 9007199254740991 && given == std::floor(given);
        number = is_whole ? static_cast<std::uint64_t>(given) : 0;
    } else {
        throw Napi::TypeError::New(value.Env(), "a number is wanted");
    }
    if (!is_whole || number > most) {
        throw Napi::RangeError::New(
            value.Env(), "a whole number from 0 to " + std::to_string(most) +
                             " is wanted, not " + value.ToString().Utf8Value());
    }
    return number;
}

inline std::chrono::milliseconds to_ms(const Napi::Value &value)
{
    return std::chrono::milliseconds(to_uint64(value, INT64_MAX));
}

inline std::int64_t to_int64(const Napi::Value &value)
{
    bool is_whole = false;
    std::int64_t number = 0;
    if (value.IsBigInt()) {
        number = value.As<Napi::BigInt>().Int64Value(&is_whole);
    } else if (value.IsNumber()) {
        double given = value.As<Napi::Number>().DoubleValue();
        is_whole = std::fabs(given) <= 9007199254740991 && given == std::floor(given);
        number = is_whole ? static_cast<std::int64_t>(given) : 0;
    }
    if (!is_whole) {
        throw Napi::RangeError::New(value.Env(), "a whole number of 64 bits is wanted");
    }
    return number;
}

// For settings that 0 turns off, so no other number may become 0. One that does not fit
// becomes -1, the default: released programs start with such values.
inline int to_int(const Napi::Value &value)
{
    if (!value.IsNumber()) {
        throw Napi::TypeError::New(value.Env(), "a number is wanted");
    }
    double given = value.As<Napi::Number>().DoubleValue();
    bool fits = given == 0 || (std::fabs(given) >= 1 && std::fabs(given) <= INT_MAX);
    return fits ? static_cast<int>(given) : -1;
}

inline std::vector<std::string> to_texts(const Napi::Value &value, Use use = Use::name)
{
    std::vector<std::string> texts;
    if (!value.IsArray()) {
        throw Napi::TypeError::New(value.Env(), "an array of strings is wanted");
    }
    auto array = value.As<Napi::Array>();
    for (std::uint32_t i = 0; i < array.Length(); i++) {
        texts.push_back(to_text(array[i], use));
    }
    return texts;
}

// The name of a namespace, or [namespace, seal].
inline Scope to_scope(const Napi::Value &value)
{
    if (!value.IsArray()) {
        return {to_text(value), std::nullopt};
    }
    auto both = value.As<Napi::Array>();
    return {to_text(both[0u]), to_text(both[1u])};
}

// A number becomes an INTEGER if that loses nothing, otherwise a REAL.
inline debros::Value number_to_sql(const Napi::Value &value)
{
    double number = value.As<Napi::Number>().DoubleValue();
    if (std::isnan(number)) {
        throw Napi::RangeError::New(value.Env(),
                                    "is NaN, which SQL does not have: use null");
    }
    bool is_integer = number == std::floor(number) &&
                      std::fabs(number) <= 9007199254740991 &&
                      !(number == 0 && std::signbit(number));
    return is_integer ? debros::Value(static_cast<std::int64_t>(number))
                      : debros::Value(number);
}

// With a space, like CURRENT_TIMESTAMP, so that both sort correctly as text.
inline std::string date_to_sql(const Napi::Object &date)
{
    if (std::isnan(date.As<Napi::Date>().ValueOf())) {
        throw Napi::RangeError::New(date.Env(), "is an invalid Date: use null");
    }
    auto to_text = date.Get("toISOString").As<Napi::Function>();
    std::string text = to_text.Call(date, {}).As<Napi::String>().Utf8Value();
    std::size_t at = text.find('T');
    return at == text.npos ? text : text.replace(at, 1, " ");
}

[[noreturn]] inline void refuse_param(const Napi::Value &value)
{
    std::string type = value.Type() == napi_undefined  ? "undefined"
                       : value.Type() == napi_function ? "a function"
                       : value.Type() == napi_symbol   ? "a symbol"
                       : value.IsPromise()             ? "a promise"
                       : value.IsArray()               ? "an array"
                                                       : "an object";
    const char *hint = value.Type() == napi_undefined ? "use null"
                       : value.IsPromise()            ? "use await"
                       : value.IsArray() ? "write a ? for each of its values, or use "
                                           "JSON.stringify()"
                       : value.Type() == napi_object ? "use JSON.stringify() or String()"
                                                     : "use a string";
    throw Napi::TypeError::New(value.Env(),
                               "is " + type + ", which SQL does not have: " + hint);
}

// The message of an error continues "parameter 7 ".
inline debros::Value to_sql(const Napi::Value &value)
{
    switch (value.Type()) {
    case napi_null:
        return nullptr;
    case napi_boolean:
        return value.As<Napi::Boolean>().Value() ? 1 : 0;
    case napi_number:
        return number_to_sql(value);
    case napi_string:
        return to_utf8(value, Use::content);
    case napi_bigint: {
        bool fits = false;
        std::int64_t number = value.As<Napi::BigInt>().Int64Value(&fits);
        if (!fits) {
            throw Napi::RangeError::New(value.Env(),
                                        "is " + value.ToString().Utf8Value() +
                                            ", but an SQL integer has 64 bits");
        }
        return number;
    }
    case napi_object:
        if (is_binary(value)) {
            auto [data, size] = view(value);
            auto *bytes = reinterpret_cast<const std::uint8_t *>(data);
            return size == 0 ? debros::Blob{} : debros::Blob{{bytes, bytes + size}};
        }
        if (value.IsDate()) {
            return date_to_sql(value.As<Napi::Object>());
        }
        refuse_param(value);
    default:
        refuse_param(value);
    }
}

// Throws the error again, with `words` in front of its message. Node.js prints `stack`,
// which has a copy of the message.
[[noreturn]] inline void rethrow(const Napi::Error &error, const std::string &words)
{
    Napi::Object thrown = error.Value();
    std::string stack = thrown.Get("stack").ToString();
    std::size_t at = stack.find(error.Message());
    if (at != stack.npos) {
        thrown.Set("stack", stack.insert(at, words));
    }
    thrown.Set("message", words + error.Message());
    throw Napi::Error(error.Env(), thrown);
}

// An array; lib/params.js may have added the `names` of its values.
inline std::vector<debros::Value> to_params(const Napi::Value &given)
{
    if (!given.IsArray()) {
        throw Napi::TypeError::New(given.Env(), "parameters come as an array");
    }
    auto params = given.As<Napi::Array>();
    std::uint32_t length = params.Length();
    std::vector<debros::Value> values;
    values.reserve(length);
    try {
        for (std::uint32_t i = 0; i < length; i++) {
            values.push_back(to_sql(params[i]));
        }
    } catch (const Napi::Error &error) {
        auto at = static_cast<std::uint32_t>(values.size());
        Napi::Value names = params.Get("names");
        std::string name = names.IsArray()
                               ? to_text(names.As<Napi::Array>().Get(at), Use::content)
                               : std::to_string(at + 1);
        rethrow(error, "parameter " + name + " ");
    }
    return values;
}

// An array that contains each text followed by the array of its parameters.
inline std::vector<debros::Statement> to_statements(const Napi::Value &value)
{
    std::vector<debros::Statement> statements;
    auto array = value.As<Napi::Array>();
    std::uint32_t length = array.Length();
    try {
        for (std::uint32_t i = 0; i + 1 < length; i += 2) {
            debros::Statement statement(to_text(array[i], Use::content));
            statement.params = to_params(array[i + 1]);
            statements.push_back(std::move(statement));
        }
    } catch (const Napi::Error &error) {
        std::string number = std::to_string(statements.size() + 1);
        rethrow(error, length > 2 ? "statement " + number + ": " : "");
    }
    return statements;
}

// An array of arrays: topic, payload, and names and values of headers.
inline std::vector<debros::Post> to_posts(const Napi::Value &value)
{
    std::vector<debros::Post> posts;
    auto array = value.As<Napi::Array>();
    for (std::uint32_t i = 0; i < array.Length(); i++) {
        auto given = Napi::Value(array[i]).As<Napi::Array>();
        debros::Post post{to_text(given[0u]), to_bytes(given[1u], Use::content)};
        for (std::uint32_t h = 2; h + 1 < given.Length(); h += 2) {
            post.headers.push_back(
                {to_text(given[h]), to_bytes(given[h + 1], Use::content)});
        }
        posts.push_back(std::move(post));
    }
    return posts;
}

// [payload, topic, id]
inline debros::StreamPost to_stream_post(const Napi::Value &value)
{
    auto given = value.As<Napi::Array>();
    return {to_bytes(given[0u], Use::content), to_text(given[1u]), to_text(given[2u])};
}

inline std::vector<debros::StreamPost> to_stream_posts(const Napi::Value &value)
{
    std::vector<debros::StreamPost> posts;
    auto array = value.As<Napi::Array>();
    for (std::uint32_t i = 0; i < array.Length(); i++) {
        posts.push_back(to_stream_post(array[i]));
    }
    return posts;
}

template <typename N> std::optional<N> to_setting(const Napi::Value &value)
{
    if (value.IsUndefined()) {
        return std::nullopt;
    }
    return static_cast<N>(to_uint64(value, static_cast<N>(-1)));
}

inline std::optional<std::chrono::milliseconds> to_time_setting(const Napi::Value &value)
{
    if (value.IsUndefined()) {
        return std::nullopt;
    }
    bool is_endless =
        value.IsNumber() && value.As<Napi::Number>().DoubleValue() == HUGE_VAL;
    return is_endless ? debros::StreamSettings::forever : to_ms(value);
}

inline std::vector<Bytes> to_many_bytes(const Napi::Value &value)
{
    std::vector<Bytes> all;
    auto array = value.As<Napi::Array>();
    for (std::uint32_t i = 0; i < array.Length(); i++) {
        all.push_back({to_bytes(array[i])});
    }
    return all;
}

// An array of arrays: type, key, value, version, time to live in ms, delta.
inline std::vector<debros::KvOp> to_kv_ops(const Napi::Value &value)
{
    std::vector<debros::KvOp> ops;
    auto array = value.As<Napi::Array>();
    for (std::uint32_t i = 0; i < array.Length(); i++) {
        auto given = Napi::Value(array[i]).As<Napi::Array>();
        debros::KvOp op;
        op.type = static_cast<debros_kv_type>(to_uint64(given[0u], DEBROS_KV_CHECK));
        op.key = to_bytes(given[1u]);
        op.value = to_bytes(given[2u], Use::content);
        op.version = to_bytes(given[3u]);
        op.ttl = to_ms(given[4u]);
        op.delta = to_int64(given[5u]);
        ops.push_back(std::move(op));
    }
    return ops;
}

} // namespace js
