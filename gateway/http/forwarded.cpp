#include "gateway/http/forwarded.hpp"

#include "gateway/http/json_writer.hpp"

namespace gateway
{
namespace
{

const int retry_pause_ms = 20;
const debros_msec reply_try_ms = 500; // the end of the gateway waits for a try

} // namespace

// An exchange whose client is another member. Each of its calls gets one reply.
class Forwarded::Remote final : public Exchange
{
  public:
    Remote(Forwarded &owner, Name name)
        : Exchange(owner.context_), owner_(owner), name_(std::move(name)),
          timer_(owner.context_.loop)
    {
    }

    void run(const ForwardCall &call)
    {
        method_ = "POST";
        target_.path = call.path;
        ns_ = call.ns;
        route_ = owner_.entrance_.router.find(method_, target_.path).route;
        if (route_ == nullptr || !route_->takes_forwarded) {
            throw Refusal(DEBROS_ENOTFOUND,
                          "this member takes no forwarded " + in_quotes(call.path));
        }
        caller_ = std::make_shared<Caller>(context().node, std::string(call.key), "");
        if (owner_.running_.size() > max_forwarded_requests ||
            body_share_.resize(account(), call.body.size()) != 0) {
            throw Refusal(DEBROS_EBUSY, "the member that must run this request has no "
                                        "room now: nothing was done, so try again later");
        }
        body_ = call.body;
        route_->handle(*this);
    }

    // This call waits for the next part.
    void await_part(debros_rpc_id id)
    {
        send({});
        waiting_ = id;
        wake();
    }

    void end()
    {
        abandon();
        timer_.stop();
        if (answer_) { // a source can own this exchange
            answer_->source.reset();
        }
        send({});
    }

    std::optional<std::string_view> header(const char *) const override
    {
        return std::nullopt;
    }
    std::optional<std::string> list_header(const char *) const override
    {
        return std::nullopt;
    }
    void reply(Answer answer) override
    {
        if (!answer_ && !is_gone()) {
            answer_share_.force(account(), answer.body.size());
            state_ = answer.source ? Source::State::more : Source::State::end;
            answer_ = std::move(answer);
            wake();
        }
    }
    void wake() override
    {
        if (waiting_ && answer_) {
            timer_.start(0, [this, &answer = *answer_] { send_part(answer); });
        }
    }
    Error hold(std::size_t answer_bytes) override
    {
        return hold_answer(answer_share_, answer_bytes);
    }

  private:
    void send(const ForwardReply &reply)
    {
        if (waiting_) {
            owner_.send(name_, *waiting_, std::make_shared<std::string>(encode(reply)));
            waiting_.reset();
        }
    }

    void read_source(Answer &answer)
    {
        std::string().swap(answer.body);
        n_sent_ = 0;
        do {
            state_ = Source::State::broken;
            guard([&] { state_ = answer.source->read(answer.body); });
        } while (state_ == Source::State::more && answer.body.empty());
        answer_share_.force(account(), answer.body.size());
    }

    void send_part(Answer &answer)
    {
        std::shared_ptr<Exchange> alive = shared_from_this();
        if (n_sent_ == answer.body.size() && state_ != Source::State::end) {
            read_source(answer);
        }
        auto part = std::string_view(answer.body).substr(n_sent_, forward_part_bytes);
        n_sent_ += part.size();
        if (state_ == Source::State::broken ||
            (state_ == Source::State::end && n_sent_ == answer.body.size())) {
            send({state_, answer.status, answer.type, part});
            owner_.end(name_);
        } else if (!part.empty()) {
            send({Source::State::more, answer.status, answer.type, part});
            timer_.start(idle_timeout_s * 1000, [this] { owner_.end(name_); });
        }
    }

    Forwarded &owner_;
    Name name_;
    Share body_share_{&Amounts::bodies};
    Share answer_share_;
    std::optional<debros_rpc_id> waiting_;
    std::optional<Answer> answer_; // its body has what the source has made last
    std::size_t n_sent_ = 0;
    Source::State state_ = Source::State::more; // after this body
    Timer timer_; // for the next part, or while no call waits for the end
};

Forwarded::Forwarded(Entrance &entrance)
    : entrance_(entrance), context_(entrance.context), retry_(context_.loop)
{
}

void Forwarded::close()
{
    is_closed_ = true;
    retry_.stop();
    if (accepting_ != nullptr) {
        accepting_->cancel();
    }
    while (!running_.empty()) {
        end(running_.begin()->first);
    }
}

void Forwarded::accept()
{
    debros_rpc req{};
    req.base.timeout = DEBROS_NO_DEADLINE;
    auto done = [this](const debros_rpc &accepted, const Error &error) {
        accepting_ = nullptr;
        if (is_closed_) {
            return;
        }
        if (error) {
            retry([this] { accept(); });
        } else {
            accept();
            take(accepted);
        }
    };
    accepting_ = call(context_, context_.node, debros_rpc_accept, req, done);
}

void Forwarded::take(const debros_rpc &accepted)
{
    std::optional<ForwardCall> asked = decode_forward_call(view(accepted.received));
    Name name{accepted.caller, asked ? asked->id : 0};
    auto found = running_.find(name);
    if (asked && asked->verb == ForwardCall::Verb::run && found == running_.end()) {
        auto remote = std::make_shared<Remote>(*this, name);
        running_.emplace(name, remote);
        remote->await_part(accepted.id);
        remote->guard([&] { remote->run(*asked); });
    } else if (asked && asked->verb == ForwardCall::Verb::next &&
               found != running_.end()) {
        found->second->await_part(accepted.id);
    } else {
        end(name);
        send(name, accepted.id, std::make_shared<std::string>(encode(ForwardReply())));
    }
}

void Forwarded::end(const Name &name)
{
    if (auto entry = running_.extract(name)) {
        entry.mapped()->end();
    }
}

// The other member waits without a deadline, so a reply must not get lost here.
void Forwarded::send(const Name &name, debros_rpc_id id,
                     std::shared_ptr<std::string> message)
{
    debros_rpc req{};
    req.id = id;
    req.base.timeout = reply_try_ms;
    req.message = bytes_of(*message);
    context_.last_answer = Clock::now();
    call(context_, context_.node, debros_rpc_reply, req,
         [this, name, id, message = std::move(message)](const debros_rpc &,
                                                        const Error &error) {
             if (error.code == DEBROS_EUNREACHABLE) {
                 end(name);
             } else if (error) {
                 retry([this, name, id, message] { send(name, id, message); });
             }
         });
}

void Forwarded::retry(Task task)
{
    if (is_closed_) {
        return;
    }
    retries_.push_back(std::move(task));
    if (retries_.size() == 1) {
        retry_.start(retry_pause_ms, [this] {
            for (const Task &again : std::exchange(retries_, {})) {
                again();
            }
        });
    }
}

} // namespace gateway
