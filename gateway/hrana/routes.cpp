#include "gateway/hrana/routes.hpp"

#include "gateway/hrana/cursor.hpp"
#include "gateway/hrana/fields.hpp"
#include "gateway/hrana/limits.hpp"
#include "gateway/hrana/pipeline.hpp"
#include "gateway/hrana/queue.hpp"
#include "gateway/http/forward.hpp"

#include <utility>

namespace gateway::hrana
{
namespace
{

struct Endpoint {
    Plan (*decode)(const json_t *body, const StoredSql &stored, Claim memory);
    void (*run)(Exchange &exchange, std::shared_ptr<Streams> streams,
                std::shared_ptr<Stream> stream, Plan plan);
};

struct Shared {
    explicit Shared(Context &context) : streams(context), queue(context, streams)
    {
    }
    Streams streams;
    Queue queue;
};

// Behind a balancer, the requests of a stream reach any member. False: it is this one's.
bool forward_to_owner(Exchange &exchange, std::string_view baton)
{
    std::string member(member_of(baton));
    if (member.empty() || member == debros_node_peer_id(exchange.context().node)) {
        return false;
    }
    forward(exchange, member, [member](const Error &error) {
        throw Expired("the stream has expired, and its transaction is not committed. It "
                      "was at the member " +
                      in_quotes(member) + ": " + error.message);
    });
    return true;
}

// A refusal leaves the stream and its baton as they are.
void start(Exchange &exchange, const std::shared_ptr<Shared> &shared, Endpoint endpoint,
           bool may_wait)
{
    std::shared_ptr<Streams> streams(shared, &shared->streams);
    Memory &memory = exchange.context().memory;
    Json body = parse_body(exchange.body(), [&] { return exchange.claim(memory.all); });
    std::string_view baton = baton_of(body.get());
    if (forward_to_owner(exchange, baton)) {
        return;
    }
    std::shared_ptr<Stream> stream = streams->find(exchange, baton);
    Plan plan =
        endpoint.decode(body.get(), stream->stored, exchange.claim(memory.decoded));
    const StoredSql &stored = plan.stored ? *plan.stored : stream->stored;
    if (!plan.closes && (plan.may_leave_state || plan.stored)) {
        // It is decoded again then, so that only its body takes memory meanwhile.
        auto again = [&exchange, weak = std::weak_ptr(shared), endpoint] {
            start(exchange, weak.lock(), endpoint, false);
        };
        if (may_wait && member_of(baton).empty() && shared->queue.hold(exchange, again)) {
            return;
        }
        streams->reserve(*stream, stored.footprint());
    }
    streams->forget(baton);
    body = Json();
    if (plan.stored) {
        stream->stored = std::move(*plan.stored);
    }
    endpoint.run(exchange, streams, std::move(stream), std::move(plan));
}

Answer answer_with_code(const Refusal &refusal)
{
    const Error &error = refusal.error();
    if (dynamic_cast<const Expired *>(&refusal) != nullptr) {
        return answer_of(refusal, "STREAM_EXPIRED");
    }
    if (error.reason == DEBROS_REASON_OUTCOME_UNKNOWN) {
        return answer_of(refusal, "OUTCOME_UNKNOWN");
    }
    return answer_of(refusal, error.code == DEBROS_EINVAL ? "PROTOCOL_ERROR"
                                                          : debros_err_name(error.code));
}

} // namespace

// Clients try /v3-protobuf, and use JSON after its 404.
void add_routes(Router &router, Context &context)
{
    auto shared = std::make_shared<Shared>(context);
    context.has_transactions = [&streams = shared->streams](Clock::time_point before) {
        return streams.has_transactions(before);
    };
    auto add = [&](std::string_view path, Endpoint endpoint) {
        auto run = [shared, endpoint](Exchange &exchange) {
            start(exchange, shared, endpoint, true);
        };
        Route route{"POST", path, run};
        route.refusal_answer = answer_with_code;
        route.takes_forwarded = true;
        router.add(std::move(route));
    };
    auto confirm = [](Exchange &exchange) { exchange.reply({}); };
    router.add({"GET", "/v2", confirm, true, nullptr});
    router.add({"GET", "/v3", confirm, true, nullptr});
    add("/v2/pipeline", {decode_pipeline, run_pipeline});
    add("/v3/pipeline", {decode_pipeline, run_pipeline});
    add("/v3/cursor", {decode_cursor, run_cursor});
}

} // namespace gateway::hrana
