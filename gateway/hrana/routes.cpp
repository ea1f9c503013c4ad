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

// A request until it runs. A refusal leaves the stream and its baton as they are.
class Arrival : public std::enable_shared_from_this<Arrival>
{
  public:
    // `stream` has the place for which the request has waited, or is empty.
    Arrival(Exchange &exchange, std::shared_ptr<Shared> shared, Endpoint endpoint,
            std::shared_ptr<Stream> stream = nullptr)
        : exchange_(exchange), shared_(std::move(shared)), endpoint_(endpoint),
          placed_(std::move(stream))
    {
    }

    void start()
    {
        exchange_.compute(
            exchange_.body().size(), [this] { decode(); },
            [self = shared_from_this()] {
                self->is_foreign() ? self->pass_on() : self->run();
            });
    }

  private:
    // Behind a balancer, the requests of a stream reach any member.
    bool is_foreign() const
    {
        std::string_view member = member_of(baton_);
        return !member.empty() && member != debros_node_peer_id(exchange_.context().node);
    }

    void decode()
    {
        Json body = parse_body(exchange_.body(),
                               [this] { return exchange_.claim(&Amounts::trees); });
        baton_ = baton_of(body.get());
        if (is_foreign()) {
            return;
        }
        StoredSql stored; // if that of the stream changes, the baton works no longer
        if (!state_of(baton_)) {
            exchange_.context().loop.ask(
                [&] { stored = shared_->streams.find(exchange_, baton_)->stored; });
        }
        plan_ = endpoint_.decode(body.get(), stored, exchange_.claim(&Amounts::decoded));
    }

    void pass_on()
    {
        std::string member(member_of(baton_));
        forward(exchange_, member, [member](const Error &error) {
            throw Expired(std::string(Expired::outcome) + "It was at the member " +
                          in_quotes(member) + ": " + error.message);
        });
    }

    // It is decoded again then, so that only its body takes memory meanwhile.
    bool waits_for_place(const std::shared_ptr<Stream> &stream)
    {
        auto again = [&exchange = exchange_, weak = std::weak_ptr(shared_),
                      endpoint = endpoint_, stream] {
            weak.lock()->streams.reserve(*stream, 0);
            std::make_shared<Arrival>(exchange, weak.lock(), endpoint, stream)->start();
        };
        return !placed_ && member_of(baton_).empty() &&
               shared_->queue.hold(exchange_, again);
    }

    void run()
    {
        std::shared_ptr<Streams> streams(shared_, &shared_->streams);
        std::shared_ptr<Stream> stream =
            placed_ ? placed_ : streams->find(exchange_, baton_);
        if (!plan_.closes && (plan_.may_leave_state || plan_.stored)) {
            if (waits_for_place(stream)) {
                return;
            }
            streams->reserve(*stream,
                             (plan_.stored ? *plan_.stored : stream->stored).footprint());
        }
        streams->forget(baton_);
        if (plan_.stored) {
            stream->stored = std::move(*plan_.stored);
        }
        endpoint_.run(exchange_, streams, std::move(stream), std::move(plan_));
    }

    Exchange &exchange_;
    std::shared_ptr<Shared> shared_;
    Endpoint endpoint_;
    std::shared_ptr<Stream> placed_;
    std::string baton_;
    Plan plan_;
};

Answer answer_with_code(const Exchange & /*exchange*/, const Refusal &refusal)
{
    const Error &error = refusal.error();
    if (dynamic_cast<const Expired *>(&refusal) != nullptr) {
        return answer_of(refusal, "STREAM_EXPIRED");
    }
    if (refusal.status() == 504) {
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
            std::make_shared<Arrival>(exchange, shared, endpoint)->start();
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
