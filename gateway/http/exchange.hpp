// One HTTP request and its answer, as a route sees them.
#pragma once
#include "gateway/http/memory.hpp"
#include "gateway/http/call.hpp"
#include "gateway/http/caller.hpp"
#include "gateway/http/context.hpp"
#include "gateway/http/refusal.hpp"
#include "gateway/http/target.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gateway
{

struct Route;

// The body of an answer that is made while it is sent.
class Source
{
  public:
    enum class State {
        more,  // read() has appended something; call it again when that is sent
        wait,  // the same, but only after Exchange::wake(). It need not have appended
        end,   // the body is complete
        broken // it is not: the connection closes, so that the client notices it
    };
    virtual ~Source() = default;
    // Appends the next part. It is called only when the part before was sent.
    virtual State read(std::string &out) = 0;
    // Of the whole body, if that is known before it is sent.
    virtual std::optional<std::uint64_t> size() const
    {
        return std::nullopt;
    }
};

// Takes the body of a request that does not fit into memory.
class Sink
{
  public:
    virtual ~Sink() = default;
    // While this is false, no body is read. Exchange::wake() or an answer ends the wait.
    // A few parts that have arrived can still follow.
    virtual bool is_ready() const = 0;
    virtual void write(std::string_view part) = 0; // can throw Refusal
};

struct Answer {
    unsigned status = 200;
    const char *type = "application/json"; // not sent if there is no body
    std::string body;
    std::vector<std::pair<const char *, std::string>> headers;
    // Instead of `body`. It is destroyed when the request ends, in whatever way.
    std::unique_ptr<Source> source;
    // A transaction may go on, so a node that stops does not close the connection.
    bool keeps_connection = false;
};

// {"error": "ENOTFOUND", "reason": 1000009, "message": "..."}
// Hrana has a `code` too. Then the message also follows the name in "error", because
// libSQL's client for Go shows nothing else.
Answer answer_of(const Refusal &refusal, const char *code = nullptr);

// A route keeps it alive with shared_from_this(); call() does that itself. All of the
// request stays valid for so long, also when the client is gone.
class Exchange : public std::enable_shared_from_this<Exchange>
{
  public:
    explicit Exchange(Context &context) : context_(context)
    {
    }
    virtual ~Exchange() = default;
    Exchange(const Exchange &) = delete;
    Exchange &operator=(const Exchange &) = delete;

    Context &context() const
    {
        return context_;
    }
    // In capitals. HEAD is routed as GET.
    const std::string &method() const
    {
        return method_;
    }
    const Target &target() const
    {
        return target_;
    }
    // What the {NAME} of the route stands for, decoded. It can contain a NUL.
    const std::string &rest() const
    {
        return rest_;
    }
    // From the path, else the user of basic authentication, else "default".
    const std::string &ns() const
    {
        return ns_;
    }
    const std::string &body() const
    {
        return body_;
    }
    // Has the body instead, if the route has `open_sink`.
    const std::shared_ptr<Sink> &sink() const
    {
        return sink_;
    }
    // Empty in a route that needs no token.
    const std::shared_ptr<Caller> &caller() const
    {
        return caller_;
    }
    // The name can have any case. Empty after is_gone().
    virtual std::optional<std::string_view> header(const char *name) const = 0;
    // For a header that is a list: all its lines, with commas between them.
    virtual std::optional<std::string> list_header(const char *name) const = 0;

    // The request has ended, or the client has closed the connection.
    bool is_gone() const
    {
        return is_gone_;
    }
    // For a request that can wait long: a node that stops refuses it at once.
    void set_long_poll()
    {
        is_long_poll_ = true;
    }
    bool is_long_poll() const
    {
        return is_long_poll_;
    }
    // Only the first answer counts.
    virtual void reply(Answer answer) = 0;
    void reply_json(std::string body);
    // Names this member in a header: behind a balancer, a client cannot know it.
    void reply_as_member(Answer answer);
    void refuse(const Refusal &refusal);
    // The source of the answer has more, after State::wait.
    virtual void wake() = 0;
    // Tells how large the answer has become, while it is made. The error says that it is
    // too large, or that all answers together are: then leave the last part out.
    virtual Error hold(std::size_t answer_bytes) = 0;

    // For other memory of this request.
    const SharedAccount &account() const;
    Claim claim(Part part) const
    {
        return {account(), part};
    }

    // Runs `work`, whose time grows with a text of so many bytes, and then `done`. For a
    // short text, both run at once. Otherwise `work` runs on another thread, where it may
    // read the request and take memory, and `done` runs inside guard(). An exception of
    // `work` becomes the answer. If the client is gone, both can be left out.
    template <typename Work, typename Done>
    void compute(std::size_t bytes, Work work, Done done)
    {
        if (bytes > max_short_text_bytes) {
            compute_apart(bytes, std::move(work), std::move(done));
        } else {
            work();
            done();
        }
    }
    // Runs `work` on the disk thread, and then `done` inside guard().
    void on_disk(Task work, Worker::Done done);

    // Runs a part of the route. An exception becomes the answer.
    void guard(const std::function<void()> &work);

    // Submits a copy of `req` with the roles of the caller. `done` runs exactly once, in
    // a later turn, and inside guard(). The request may point into this exchange, and to
    // what `done` owns. When the client is gone, calls end with ECANCELED.
    template <typename Req>
    void call(const typename CallOf<Req>::Submit &submit, const Req &req,
              typename CallOf<Req>::Done done)
    {
        call_with(caller_->node(), submit, req, std::move(done));
    }
    // The same with the rights of `node`.
    template <typename Req>
    void call_with(debros_node *node, const typename CallOf<Req>::Submit &submit,
                   const Req &req, typename CallOf<Req>::Done done)
    {
        std::size_t slot = free_slot();
        auto finish = [self = shared_from_this(), slot,
                       done = std::move(done)](const Req &result, const Error &error) {
            self->calls_[slot] = nullptr;
            self->guard([&] { done(result, error); });
        };
        const typename CallOf<Req>::Submit refuse = [](debros_node *, Req *, auto) {
            return DEBROS_ECANCELED;
        };
        calls_[slot] = gateway::call(context_, node, is_gone_ ? refuse : submit, req,
                                     std::move(finish));
    }

  protected:
    // Cancels the running calls.
    void abandon();
    // Does the work of hold().
    Error hold_answer(Share &share, std::size_t answer_bytes) const;

    const Route *route_ = nullptr;
    std::string method_;
    Target target_;
    std::string rest_;
    std::string ns_;
    std::string body_;
    std::shared_ptr<Sink> sink_;
    std::shared_ptr<Caller> caller_;

  private:
    void compute_apart(std::size_t bytes, Task work, Task done);
    std::size_t free_slot();

    Context &context_;
    std::vector<Call *> calls_;     // those that run; NULL in a free slot
    mutable SharedAccount account_; // from its first use on
    std::atomic<bool> is_gone_ = false;
    bool is_long_poll_ = false;
};

} // namespace gateway
