#include "gateway/rest/keys.hpp"

#include "byte_text.hpp"
#include "gateway/http/json_writer.hpp"
#include "gateway/http/parameters.hpp"
#include "gateway/rest/condition.hpp"
#include "gateway/rest/query.hpp"
#include "gateway/rest/version.hpp"

#include <array>

namespace gateway::rest
{
namespace
{

constexpr std::size_t max_list_text_bytes = 16U << 20U; // and the pair that passes it
constexpr unsigned precondition_failed = 412;
constexpr unsigned may_be_written = 504;
constexpr std::uint64_t ttl_slack_ms = 1000; // between a read and its write

void refuse_header(const Exchange &exchange, const char *name, const char *why)
{
    if (exchange.header(name)) {
        throw Refusal(DEBROS_EINVAL,
                      std::string("the header ") + name + " is not possible: " + why);
    }
}

void refuse_date(const Exchange &exchange)
{
    refuse_header(exchange, "If-Unmodified-Since",
                  "keys have versions and no dates, so use If-Match");
}

struct Conditions {
    Condition if_match;
    Condition if_none_match;
};

Conditions conditions_of(const Exchange &exchange)
{
    refuse_date(exchange);
    auto read = [&](const char *name) {
        std::optional<std::string> value = exchange.list_header(name);
        return value ? parse_condition(name, *value) : Condition();
    };
    return {read("If-Match"), read("If-None-Match")};
}

[[noreturn]] void refuse_mismatch()
{
    throw Refusal(DEBROS_ECONFLICT,
                  "If-Match has failed: the key has another version, or does not exist",
                  precondition_failed);
}

[[noreturn]] void refuse_match()
{
    throw Refusal(DEBROS_EEXISTS, "If-None-Match has failed: the key exists",
                  precondition_failed);
}

void check_if_match(const Conditions &conditions, std::string_view tag)
{
    if (conditions.if_match.is_set() && !conditions.if_match.matches_strongly(tag)) {
        refuse_mismatch();
    }
}

debros_kv key_request(const Exchange &exchange)
{
    if (exchange.rest().empty()) {
        throw Refusal(DEBROS_EINVAL,
                      "the key is missing: use /kv/KEY, or GET /kv for a list");
    }
    debros_kv req{};
    req.ns = exchange.ns().c_str();
    req.key = bytes_of(exchange.rest());
    return req;
}

void add_etag(Answer &answer, const std::string &tag)
{
    answer.headers.emplace_back("ETag", '"' + tag + '"');
}

// ---- Writes ----

void reply_written(Exchange &exchange, const debros_kv &result, const Error &error)
{
    if (error) {
        throw failure_of(exchange.method(), error);
    }
    Answer answer;
    answer.status = 204;
    if (result.n_pairs > 0 && result.pairs[result.n_pairs - 1].version.len > 0) {
        add_etag(answer, cli::hex(view(result.pairs[result.n_pairs - 1].version)));
    }
    exchange.reply(std::move(answer));
}

void write_always(Exchange &exchange, const debros_kv_op &write)
{
    debros_kv req = key_request(exchange);
    req.value = write.value;
    req.ttl_ms = write.ttl_ms;
    exchange.call<debros_kv>(
        write.type == DEBROS_KV_PUT ? debros_kv_put : debros_kv_delete, req,
        [&exchange](const debros_kv &result, const Error &error) {
            reply_written(exchange, result, error);
        });
}

struct Steps {
    std::string version;
    std::array<debros_kv_op, 2> ops;
};

void commit(Exchange &exchange, const std::shared_ptr<Steps> &steps,
            CallOf<debros_kv>::Done done)
{
    debros_kv req = key_request(exchange);
    req.ops = steps->ops.data();
    req.n_ops = steps->ops.size();
    exchange.call<debros_kv>(
        debros_kv_commit, req,
        [steps, done = std::move(done)](const debros_kv &result, const Error &error) {
            done(result, error);
        });
}

// Writes in one transaction with a step that can fail. CHECK needs the key to have
// `version`, or to be absent if that is empty. TOUCH needs it to exist.
void write_if(Exchange &exchange, const debros_kv_op &write, debros_kv_type guard,
              std::string version)
{
    bool wants_none = guard == DEBROS_KV_CHECK && version.empty();
    auto steps = std::make_shared<Steps>(Steps{std::move(version), {{{}, write}}});
    steps->ops[0].type = guard;
    steps->ops[0].key = write.key;
    // The write replaces this time. A full namespace refuses to keep a key for long.
    steps->ops[0].ttl_ms = guard == DEBROS_KV_TOUCH ? 1 : 0;
    steps->ops[0].version = bytes_of(steps->version);
    commit(exchange, steps,
           [&exchange, wants_none](const debros_kv &result, const Error &error) {
               if (error.code == DEBROS_ECONFLICT) {
                   wants_none ? refuse_match() : refuse_mismatch();
               }
               reply_written(exchange, result, error);
           });
}

// Runs `op` on this version of the key. pairs[0] of the result is the key just before.
void get_and_run(Exchange &exchange, const debros_kv_op &op, std::string_view version,
                 CallOf<debros_kv>::Done done)
{
    auto steps = std::make_shared<Steps>(Steps{std::string(version), {{{}, op}}});
    steps->ops[0].type = DEBROS_KV_GET;
    steps->ops[0].key = op.key;
    steps->ops[1].version = bytes_of(steps->version);
    commit(exchange, steps, std::move(done));
}

// Without a touch, the time to live only falls.
bool was_touched(std::uint64_t earlier_ms, std::uint64_t later_ms)
{
    return (earlier_ms == 0) != (later_ms == 0) || later_ms > earlier_ms;
}

[[noreturn]] void doubt_ttl(const Error &cause)
{
    throw Refusal(cause.code,
                  "the value was written, but check the time to live of the key: " +
                      cause.message,
                  may_be_written);
}

// Sets the time to live again that `write` has replaced. `pairs` are its results.
void restore_ttl(Exchange &exchange, const debros_kv_op &write, const debros_pair *pairs)
{
    debros_kv_op touch{};
    touch.type = DEBROS_KV_TOUCH;
    touch.key = write.key;
    touch.ttl_ms = pairs[0].ttl_ms;
    get_and_run(exchange, touch, view(pairs[1].version),
                [&exchange, write](const debros_kv &result, const Error &error) {
                    if (error) {
                        doubt_ttl(error);
                    }
                    if (was_touched(write.ttl_ms, result.pairs[0].ttl_ms)) {
                        doubt_ttl({DEBROS_ECONFLICT, 0, "somebody has touched it again"});
                    }
                    reply_written(exchange, result, error);
                });
}

// `write` has the time to live that the console has read. A touch keeps the version, so
// no condition sees it. But the transaction tells which time it has replaced.
void write_keeping_ttl(Exchange &exchange, debros_kv_op write, std::string_view version)
{
    write.type = DEBROS_KV_CAS;
    get_and_run(exchange, write, version,
                [&exchange, write](const debros_kv &result, const Error &error) {
                    if (error.code == DEBROS_ECONFLICT) {
                        refuse_mismatch();
                    }
                    if (!error &&
                        (was_touched(write.ttl_ms, result.pairs[0].ttl_ms) ||
                         write.ttl_ms - result.pairs[0].ttl_ms >= ttl_slack_ms)) {
                        restore_ttl(exchange, write, result.pairs);
                    } else {
                        reply_written(exchange, result, error);
                    }
                });
}

// A version never comes back. So a list of tags is down to one when the key was read.
void write_after_read(Exchange &exchange, const debros_kv_op &write,
                      const Conditions &conditions, std::string_view version)
{
    std::string tag = cli::hex(version);
    check_if_match(conditions, tag);
    if (conditions.if_none_match.matches_weakly(tag)) {
        refuse_match();
    }
    if (conditions.if_match.is_any) {
        write_if(exchange, write, DEBROS_KV_TOUCH, "");
    } else if (conditions.if_match.is_set()) {
        write_if(exchange, write, DEBROS_KV_CHECK, std::string(version));
    } else {
        write_always(exchange, write);
    }
}

// The version, if it is all that the condition has.
std::optional<std::string> only_version(const Condition &condition)
{
    return condition.tags.size() == 1 && !condition.tags[0].is_weak &&
                   condition.tags[0].text.size() == 2 * write_version_bytes
               ? parse_version(condition.tags[0].text)
               : std::nullopt;
}

void write_key(Exchange &exchange, debros_kv_op write)
{
    debros_kv req = key_request(exchange);
    write.key = req.key;
    Conditions conditions = conditions_of(exchange);
    const Condition &match = conditions.if_match;
    const Condition &none_match = conditions.if_none_match;
    std::optional<std::string> version = only_version(match);
    if (!match.is_set() && !none_match.is_set()) {
        write_always(exchange, write);
    } else if (!match.is_set() && none_match.is_any) {
        write_if(exchange, write, DEBROS_KV_CHECK, "");
    } else if (!none_match.is_set() && match.is_any) {
        write_if(exchange, write, DEBROS_KV_TOUCH, "");
    } else if (!none_match.is_set() && version && write.type == DEBROS_KV_PUT &&
               exchange.header("Debros-Keep-Ttl")) {
        write_keeping_ttl(exchange, write, *version);
    } else if (!none_match.is_set() && version) {
        write_if(exchange, write, DEBROS_KV_CHECK, *version);
    } else {
        exchange.call<debros_kv>(
            debros_kv_exists, req,
            [&exchange, write, conditions](const debros_kv &found, const Error &error) {
                if (error) {
                    throw Refusal(error);
                }
                write_after_read(exchange, write, conditions,
                                 found.n_pairs > 0 ? view(found.pairs[0].version) : "");
            });
    }
}

// ---- Reads ----

void reply_value(Exchange &exchange, const Conditions &conditions,
                 const debros_pair &pair)
{
    std::string tag = cli::hex(view(pair.version));
    check_if_match(conditions, tag);
    Answer answer;
    add_etag(answer, tag);
    answer.status = conditions.if_none_match.matches_weakly(tag) ? 304 : 200;
    answer.type = "application/octet-stream";
    answer.body = view(pair.value); // 304 has only its length
    exchange.reply(std::move(answer));
}

void write_pair(JsonWriter &json, const debros_pair &pair, bool with_value)
{
    json.begin_object().bytes_member("key", view(pair.key));
    if (with_value) {
        json.bytes_member("value", view(pair.value));
    }
    json.key("version").text(cli::hex(view(pair.version)));
    json.key("ttl_ms").natural(pair.ttl_ms).end_object();
}

// A list for which there is no room becomes shorter.
void reply_list(Exchange &exchange, const debros_kv &list)
{
    std::string body;
    JsonWriter json(body);
    json.begin_object().key("pairs").begin_array();
    std::size_t n = 0;
    for (; n < list.n_pairs && body.size() < max_list_text_bytes; n++) {
        std::size_t before = body.size();
        write_pair(json, list.pairs[n], list.with_values);
        if (Error error = exchange.hold(body.size())) {
            if (n == 0) {
                throw Refusal(error);
            }
            body.resize(before);
            break;
        }
    }
    json.end_array().key("more").boolean(list.more || n < list.n_pairs).end_object();
    exchange.reply_json(std::move(body));
}

} // namespace

void refuse_conditions(const Exchange &exchange)
{
    refuse_header(exchange, "If-Match", "only /kv/KEY has a version");
    refuse_header(exchange, "If-None-Match", "only /kv/KEY has a version");
    refuse_date(exchange);
}

void get_key(Exchange &exchange)
{
    debros_kv req = key_request(exchange);
    req.level = decode_get(exchange.target());
    exchange.call<debros_kv>(debros_kv_get, req,
                             [&exchange, conditions = conditions_of(exchange)](
                                 const debros_kv &result, const Error &error) {
                                 if (error) {
                                     throw Refusal(error);
                                 }
                                 reply_value(exchange, conditions, result.pairs[0]);
                             });
}

void put_key(Exchange &exchange)
{
    refuse_header(exchange, "Content-Range", "PUT writes the whole value");
    debros_kv_op write{};
    write.type = DEBROS_KV_PUT;
    write.value = bytes_of(exchange.body());
    write.ttl_ms = decode_put(exchange.target());
    write_key(exchange, write);
}

void delete_key(Exchange &exchange)
{
    allow_parameters(exchange.target(), {});
    debros_kv_op write{};
    write.type = DEBROS_KV_DELETE;
    write_key(exchange, write);
}

void list_keys(Exchange &exchange)
{
    refuse_conditions(exchange);
    auto query = std::make_shared<ListQuery>(decode_list(exchange.target()));
    debros_kv req{};
    req.ns = exchange.ns().c_str();
    req.key = bytes_of(query->prefix);
    req.after = bytes_of(query->after);
    req.limit = query->limit;
    req.with_values = query->with_values;
    req.level = query->level;
    exchange.call<debros_kv>(
        debros_kv_list, req,
        [&exchange, query](const debros_kv &list, const Error &error) {
            if (error) {
                throw Refusal(error);
            }
            reply_list(exchange, list);
        });
}

} // namespace gateway::rest
