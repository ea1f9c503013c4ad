#include "gateway/hrana/routes.hpp"

#include "gateway/hrana/answers.hpp"
#include "gateway/hrana/cursor.hpp"
#include "gateway/hrana/fields.hpp"
#include "gateway/hrana/limits.hpp"
#include "gateway/hrana/pipeline.hpp"
#include "gateway/http/byte_pool.hpp"
#include "gateway/http/limits.hpp"

#include <utility>

namespace gateway::hrana
{
namespace
{

struct Endpoint {
    Plan (*decode)(const json_t *body, const StoredSql &stored);
    void (*run)(Exchange &exchange, std::shared_ptr<Streams> streams,
                std::shared_ptr<Stream> stream, Plan plan);
};

struct Shared {
    explicit Shared(Loop &loop) : streams(loop)
    {
    }
    Streams streams;
    BytePool plans{max_all_plans_bytes};
};

void make_room(Plan &plan, const std::shared_ptr<Shared> &shared, const std::string &key)
{
    if (plan.footprint <= uncounted_bytes) {
        return;
    }
    std::shared_ptr<BytePool::Share> share(
        new BytePool::Share(shared->plans),
        [shared](BytePool::Share *own) { delete own; });
    if (!share->resize(key, plan.footprint)) {
        throw Refusal(DEBROS_EBUSY, "the node has no memory for so many statements and "
                                    "parameters now: send fewer, or try again later");
    }
    plan.room = std::move(share);
}

// A refusal leaves the stream and its baton as they are.
void start(Exchange &exchange, const std::shared_ptr<Shared> &shared, Endpoint endpoint)
{
    std::shared_ptr<Streams> streams(shared, &shared->streams);
    Json body = parse_body(exchange.body());
    std::string_view baton = baton_of(body.get());
    std::shared_ptr<Stream> stream = streams->find(exchange, baton);
    Plan plan = endpoint.decode(body.get(), stream->stored);
    make_room(plan, shared, exchange.caller()->peer());
    const StoredSql &stored = plan.stored ? *plan.stored : stream->stored;
    if (!plan.closes && (plan.may_leave_state || plan.stored)) {
        streams->reserve(*stream, stored.footprint());
    }
    streams->forget(baton);
    if (plan.stored) {
        stream->stored = std::move(*plan.stored);
    }
    endpoint.run(exchange, streams, std::move(stream), std::move(plan));
}

void handle(Exchange &exchange, const std::shared_ptr<Shared> &shared, Endpoint endpoint)
{
    try {
        start(exchange, shared, endpoint);
    } catch (const Expired &expired) {
        exchange.reply(answer_with_code(expired, "STREAM_EXPIRED"));
    } catch (const Refusal &refusal) {
        int code = refusal.error().code;
        exchange.reply(answer_with_code(
            refusal, code == DEBROS_EINVAL ? "PROTOCOL_ERROR" : debros_err_name(code)));
    }
}

} // namespace

// Clients try /v3-protobuf, and use JSON after its 404.
void add_routes(Router &router, Context &context)
{
    auto shared = std::make_shared<Shared>(context.loop);
    auto add = [&](std::string_view path, Endpoint endpoint) {
        auto run = [shared, endpoint](Exchange &exchange) {
            handle(exchange, shared, endpoint);
        };
        router.add({"POST", path, run, true, nullptr});
    };
    auto confirm = [](Exchange &exchange) { exchange.reply({}); };
    router.add({"GET", "/v2", confirm, true, nullptr});
    router.add({"GET", "/v3", confirm, true, nullptr});
    add("/v2/pipeline", {decode_pipeline, run_pipeline});
    add("/v3/pipeline", {decode_pipeline, run_pipeline});
    add("/v3/cursor", {decode_cursor, run_cursor});
}

} // namespace gateway::hrana
