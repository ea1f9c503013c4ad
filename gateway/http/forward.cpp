#include "gateway/http/forward.hpp"

#include "gateway/http/forward_message.hpp"
#include "gateway/http/json_writer.hpp"

#include <utility>

namespace gateway
{
namespace
{

const debros_msec drop_timeout_ms = 500;

// The answer comes in parts. The next one is fetched when the client has read the last.
class Forwarding : public std::enable_shared_from_this<Forwarding>
{
  public:
    Forwarding(Exchange &exchange, std::string member)
        : exchange_(exchange), member_(std::move(member)),
          id_(++exchange.context().last_forward_id),
          memory_(exchange.claim(&Amounts::decoded))
    {
        memory_.add(exchange.body().size()); // the message has a copy
    }

    void start(std::function<void(const Error &)> unreached)
    {
        ask({ForwardCall::Verb::run, id_, exchange_.caller()->peer(), exchange_.ns(),
             exchange_.target().path, exchange_.body()},
            [this, unreached = std::move(unreached)](const ForwardReply &reply,
                                                     const Error &error) {
                bool may_have_run = error.reason == DEBROS_REASON_OUTCOME_UNKNOWN;
                if (state_ != Source::State::broken) {
                    answer(reply);
                } else if (error.code == DEBROS_EBUSY) {
                    throw Refusal(error);
                } else if (!may_have_run && (error.code == DEBROS_EUNREACHABLE ||
                                             error.code == DEBROS_ENOTFOUND)) {
                    unreached(error);
                } else {
                    drop();
                    throw Refusal(
                        Error{DEBROS_EUNREACHABLE, DEBROS_REASON_OUTCOME_UNKNOWN,
                              "the request was passed on to the member " + member_ +
                                  ", which has not answered: a write may have "
                                  "been applied"});
                }
            });
    }

  private:
    class Body final : public Source
    {
      public:
        explicit Body(std::shared_ptr<Forwarding> of) : of_(std::move(of))
        {
        }
        ~Body() override
        {
            of_->drop();
        }
        Body(const Body &) = delete;
        Body &operator=(const Body &) = delete;

        State read(std::string &out) override
        {
            return of_->read(out);
        }

      private:
        std::shared_ptr<Forwarding> of_;
    };

    // The other member has the timeouts of the request.
    void ask(const ForwardCall &call,
             std::function<void(const ForwardReply &, const Error &)> then)
    {
        auto message = std::make_shared<std::string>(encode(call));
        debros_rpc req{};
        req.base.timeout = DEBROS_NO_DEADLINE;
        req.member = member_.c_str();
        req.message = bytes_of(*message);
        auto take = [self = shared_from_this(), message,
                     then = std::move(then)](const debros_rpc &done, const Error &error) {
            ForwardReply reply = decode_forward_reply(error ? "" : view(done.received));
            self->part_ = reply.body;
            self->state_ = reply.state;
            then(reply, error);
        };
        state_ = Source::State::wait;
        exchange_.call_with(exchange_.context().node, debros_rpc_call, req, take);
    }

    void answer(const ForwardReply &first)
    {
        Answer answer;
        answer.status = first.status;
        if (state_ == Source::State::end && first.type == answer.type) {
            answer.body = std::move(part_);
        } else {
            type_ = first.type;
            answer.type = type_.c_str();
            answer.source = std::make_unique<Body>(shared_from_this());
        }
        exchange_.reply(std::move(answer));
    }

    Source::State read(std::string &out)
    {
        if (part_.empty() && state_ == Source::State::more) {
            ask({ForwardCall::Verb::next, id_},
                [this](const ForwardReply &, const Error &) { exchange_.wake(); });
        }
        out += std::exchange(part_, {});
        return state_;
    }

    // Cancels the request at the other member, unless it is complete.
    void drop() noexcept
    {
        if (state_ == Source::State::end) {
            return;
        }
        try {
            auto message = std::make_shared<std::string>(
                encode(ForwardCall{ForwardCall::Verb::drop, id_}));
            debros_rpc req{};
            req.base.timeout = drop_timeout_ms;
            req.member = member_.c_str();
            req.message = bytes_of(*message);
            call(exchange_.context(), exchange_.context().node, debros_rpc_call, req,
                 [self = shared_from_this(), message](const debros_rpc &, const Error &) {
                 });
        } catch (const std::exception &) { // without memory, it ends there by its timeout
            return;
        }
    }

    Exchange &exchange_;
    std::string member_;
    std::int64_t id_;
    Claim memory_;
    std::string type_;
    std::string part_;                          // has arrived, and is not sent yet
    Source::State state_ = Source::State::wait; // after this part; wait: a call runs
};

} // namespace

void forward(Exchange &exchange, std::string member,
             std::function<void(const Error &)> unreached)
{
    std::make_shared<Forwarding>(exchange, std::move(member))
        ->start(std::move(unreached));
}

} // namespace gateway
