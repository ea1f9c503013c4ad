/* SWIG 4.2 or later generates this part of the package: Connection (bridge.hpp) and
 * Config (debros.hpp) for JavaScript, with names in camelCase. The typemaps convert types
 * that SWIG does not know. */
%module debros_native

%{
#include "bridge.hpp"
#include "from_js.hpp"
#include "log.hpp"
#include "sql_session.hpp"

extern "C" {
#include "os/library.h"
}
%}

/* Node.js unloads an addon at the end of the worker thread that has loaded it. libuv and
 * SQLite keep threads, hooks and memory for the whole process. */
%init %{
dbr_library_pin(&swig_module);
%}

%include <stdint.i>
%include <std_string.i>

%rename("%(lowercamelcase)s", %$isfunction) "";
%rename("%(lowercamelcase)s", %$isvariable) "";

/* An Error of the library becomes a JavaScript object with the same fields; lib/errors.js
 * adds the class. */
%exception {
    try {
        $action
    } catch (const debros::Error &error) {
        Napi::Error thrown = Napi::Error::New(env, error.detail());
        thrown.Set("status", Napi::Number::New(env, error.err()));
        thrown.Set("statement", Napi::Number::New(env, (double)error.statement()));
        thrown.Set("reason", Napi::Number::New(env, error.reason()));
        throw thrown;
    }
}

%typemap(in, numinputs=0) napi_env { $1 = env; }
%typemap(in) Napi::Value { $1 = $input; }
%typemap(out) Napi::Value { $result = $1; }

%typemap(in) const std::string & (std::string text) { text = js::to_text($input); $1 = &text; }
%typemap(freearg) const std::string & "";
%typemap(in) js::Bytes { $1.all = js::to_bytes($input); }
/* A string is a name, unless its parameter is listed here. */
%typemap(in) const std::string &sql (std::string text),
             const std::string &note (std::string text),
             const std::string &message (std::string text) {
    text = js::to_text($input, js::Use::content);
    $1 = &text;
}
%typemap(in) js::Bytes value, js::Bytes payload { $1.all = js::to_bytes($input, js::Use::content); }
%typemap(in) js::Scope { $1 = js::to_scope($input); }
%typemap(in) std::vector<std::string> peers { $1 = js::to_texts($input); }
%typemap(in) std::vector<std::string> names { $1 = js::to_texts($input); }
%typemap(in) int { $1 = js::to_int($input); }
%typemap(in) std::uint32_t { $1 = (std::uint32_t)js::to_uint64($input, UINT32_MAX); }
%typemap(in) std::uint64_t { $1 = js::to_uint64($input, UINT64_MAX); }
%typemap(in) std::int64_t { $1 = js::to_int64($input); }
%typemap(in) std::vector<js::Bytes> { $1 = js::to_many_bytes($input); }
%typemap(in) std::vector<debros::KvOp> { $1 = js::to_kv_ops($input); }
%typemap(in) std::vector<debros::Statement> { $1 = js::to_statements($input); }
%typemap(in) std::vector<debros::Post> { $1 = js::to_posts($input); }
%typemap(in) std::vector<std::string> receipts { $1 = js::to_texts($input); }
%typemap(in) debros::StreamPost { $1 = js::to_stream_post($input); }
%typemap(in) std::vector<debros::StreamPost> { $1 = js::to_stream_posts($input); }
%typemap(in) std::optional<std::uint32_t> { $1 = js::to_setting<std::uint32_t>($input); }
%typemap(in) std::optional<std::uint64_t> { $1 = js::to_setting<std::uint64_t>($input); }
%typemap(in) std::optional<std::chrono::milliseconds> { $1 = js::to_time_setting($input); }
%typemap(out) std::vector<std::string> {
    $result = js::to_js(env, static_cast<const std::vector<std::string> &>($1));
}

/* The members of Config and SubscribeOptions. */
%naturalvar debros::Config;
%naturalvar debros::SubscribeOptions;
%typemap(in) std::chrono::milliseconds {
    $1 = std::chrono::milliseconds(js::to_uint64($input, UINT32_MAX));
}
%typemap(out) std::chrono::milliseconds { $result = js::to_js(env, $1); }
%typemap(in) std::vector<std::string> * (std::vector<std::string> texts) {
    texts = js::to_texts($input);
    $1 = &texts;
}
%typemap(in) const std::string &meta (std::string bytes) {
    bytes = js::to_bytes($input, js::Use::content);
    $1 = &bytes;
}
%typemap(in) debros_log_level { $1 = (debros_log_level)js::to_uint64($input, DEBROS_LOG_DEBUG); }
%typemap(in) debros_overflow { $1 = (debros_overflow)js::to_uint64($input, DEBROS_CLOSE_WHEN_FULL); }
%typemap(out) debros_log_level, debros_overflow { $result = Napi::Number::New(env, $1); }

%ignore debros::Config::log;
%ignore debros::LogRecord;
%ignore debros::detail;
%include <debros/detail/config.hpp>

namespace debros
{
struct SubscribeOptions {
    debros_overflow overflow;
    std::uint32_t queue_events;
    std::uint64_t queue_bytes;
    std::uint32_t last;
    std::chrono::milliseconds since;
    std::string group;
    bool presence;
    std::string member;
    std::string meta;
};
} // namespace debros

/* For keys, which may live for a hundred years. */
%typemap(in) std::chrono::milliseconds { $1 = js::to_ms($input); }
%typemap(in) Napi::Function {
    if (!$input.IsFunction()) {
        throw Napi::TypeError::New(env, "a function is wanted");
    }
    $1 = $input.As<Napi::Function>();
}
namespace debros_js
{
void set_log(debros::Config &config, Napi::Function function);
}

%include "bridge.hpp"
%include "sql_session.hpp"
