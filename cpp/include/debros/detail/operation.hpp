// An operation: a call that starts when you choose how to receive its result.
#pragma once
#include "error.hpp"
#include "time.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#if defined(__cpp_impl_coroutine)
#include <coroutine>
#endif

namespace debros
{

// Cancels an operation. May outlive the operation and its node.
class Canceler
{
  public:
    struct Target {
        virtual ~Target() = default;
        virtual void cancel() = 0;
    };
    Canceler() = default;
    explicit Canceler(std::shared_ptr<Target> target) : target_(std::move(target))
    {
    }
    // Asks for the cancellation. The callback still runs exactly once, and a write may
    // have happened.
    void cancel()
    {
        if (target_) {
            target_->cancel();
        }
    }

  private:
    std::shared_ptr<Target> target_;
};

// Says how long a thread waits before it asks again. Zero cancels the operation.
using Patience = std::function<std::chrono::milliseconds()>;

namespace detail
{

inline debros_req &base_of(debros_req &req)
{
    return req;
}
template <typename Req> debros_req &base_of(Req &req)
{
    return req.base;
}
inline std::size_t failed_of(const debros_sql &req)
{
    return req.failed;
}
inline std::size_t failed_of(const debros_kv &req)
{
    return static_cast<std::size_t>(req.number);
}
inline std::size_t failed_of(const debros_streams &req)
{
    return req.failed;
}
template <typename Req> std::size_t failed_of(const Req &)
{
    return 0;
}

inline void read_counters(debros_node *node, const debros_sql &req, debros_counters &out)
{
    debros_sql_counters(node, &req, &out);
}
template <typename Req> void read_counters(debros_node *, const Req &, debros_counters &)
{
}

// Closes a feed that has a callback, which is not called any more.
template <typename Req, typename Inputs>
auto drop_listener(debros_node *node, const Req &req, Inputs &inputs, int)
    -> decltype(inputs.listener->mute())
{
    if (inputs.listener) {
        inputs.listener->mute();
        debros_feed_close(node, req.feed);
    }
}
template <typename Req, typename Inputs>
void drop_listener(debros_node *, const Req &, Inputs &, long)
{
}

class Call;

// What happens when a call is complete.
struct Completion {
    virtual ~Completion() = default;
    virtual void run(Call &call, int status) = 0;
};

template <typename F> struct CompletionOf final : Completion {
    F f;

    explicit CompletionOf(F from) : f(std::move(from))
    {
    }
    void run(Call &call, int status) override
    {
        f(call, status);
    }
};

// A request of the C library with its inputs and its callback. The type of the result is
// not part of this class, because about forty different classes would take compilers
// seconds.
class Call : public Canceler::Target
{
  public:
    debros_node *node() const noexcept
    {
        return node_;
    }
    // Without a callback, a thread waits for the result.
    int submit(bool has_callback)
    {
        if (!refusal_.empty()) {
            base().detail = refusal_.c_str();
            return refusal_code_;
        }
        return send(has_callback);
    }
    virtual debros_req &base() noexcept = 0;
    // The request of the C library, for answer().
    virtual const void *request() const noexcept = 0;

    // The call has succeeded, but nobody gets its result.
    virtual void drop_feed() noexcept
    {
    }

    // Fills them in, if they are wanted. Call it while the answer exists.
    virtual void note_counters() noexcept
    {
    }
    std::shared_ptr<debros_counters> counters;

    std::shared_ptr<std::atomic<bool>> has_failed; // not null: error() sets it

    // The call gets this error, and is not sent.
    void refuse(int err, std::string why)
    {
        refusal_code_ = err;
        refusal_ = std::move(why);
    }

    // This thread will wait for the result, although the call has a callback.
    virtual void expect_wait() const noexcept
    {
    }

    // `done` runs once, with the call and its status.
    template <typename F> static void start(const std::shared_ptr<Call> &call, F done)
    {
        if (int err = try_start(call, std::move(done))) {
            std::shared_ptr<Call>(call)->finish(err); // `done` may destroy the operation
        }
    }
    // The same, but it returns a refusal, and does not run `done` then.
    template <typename F> static int try_start(const std::shared_ptr<Call> &call, F done)
    {
        call->done_.reset(new CompletionOf<F>(std::move(done)));
        return begin(call);
    }

    // The error for `status`. Call it while the answer exists.
    Error error(int status)
    {
        const char *detail = base().detail;
        has_conflict_ = status == DEBROS_ECONFLICT;
        if (has_failed) {
            *has_failed = true;
        }
        return Error(status, detail ? detail : "", failed(), debros_reason(&base()));
    }
    bool has_conflict() const noexcept
    {
        return has_conflict_;
    }

    void cancel() override
    {
        std::lock_guard<std::mutex> lock(mutex_);
        if (self_) {
            debros_cancel(node_, &base());
        }
    }

  protected:
    explicit Call(debros_node *node) : node_(node)
    {
    }

    // A refusal of c_text() or to_msec() arrives like each other error of the call.
    template <typename Inputs, typename Req> void fill(Inputs &inputs, Req &req)
    {
        try {
            inputs.fill(req);
        } catch (const Error &error) {
            refuse(DEBROS_EINVAL, error.detail());
        }
    }

    // An exception that leaves the callback ends the program, as in a thread.
    void finish(int status) noexcept
    {
        std::shared_ptr<Call> self;
        {
            std::lock_guard<std::mutex> lock(mutex_);
            self = std::move(self_);
        }
        note_counters();
        std::unique_ptr<Completion> done = std::move(done_);
        done->run(*this, status);
    }

  private:
    static int begin(std::shared_ptr<Call> call)
    {
        call->self_ = call; // a copy, because the callback may run before submit returns
        int err = call->submit(true);
        if (err != 0) {
            call->self_ = nullptr;
            call->note_counters();
        }
        return err;
    }
    virtual int send(bool has_callback) = 0;
    virtual std::size_t failed() const noexcept = 0;

    debros_node *node_;
    std::string refusal_;
    int refusal_code_ = 0;
    std::atomic<bool> has_conflict_{false};
    std::unique_ptr<Completion> done_;
    std::mutex mutex_; // for self_, which is not empty while the request is running
    std::shared_ptr<Call> self_;
};

// `Inputs` fills in the request and owns the data that it points to.
template <typename Req, typename Inputs> class CallOf final : public Call
{
  public:
    using Submit = int (*)(debros_node *, Req *, void (*)(Req *, int));

    CallOf(debros_node *node, Submit function, Inputs inputs)
        : Call(node), submit_(function), inputs_(std::move(inputs))
    {
        fill(inputs_, req_);
    }

    int send(bool has_callback) override
    {
        base_of(req_).data = this;
        return submit_(node(), &req_, has_callback ? completed : nullptr);
    }
    debros_req &base() noexcept override
    {
        return base_of(req_);
    }
    const void *request() const noexcept override
    {
        return &req_;
    }
    void drop_feed() noexcept override
    {
        drop_listener(node(), req_, inputs_, 0);
    }
    void note_counters() noexcept override
    {
        if (counters) {
            read_counters(node(), req_, *counters);
        }
    }

  private:
    static void completed(Req *req, int status)
    {
        static_cast<CallOf *>(base_of(*req).data)->finish(status);
    }
    std::size_t failed() const noexcept override
    {
        return failed_of(req_);
    }

    Submit submit_;
    Inputs inputs_;
    Req req_{};
};

template <typename Req, typename Inputs>
std::shared_ptr<Call> make_call(debros_node *node,
                                int (*submit)(debros_node *, Req *, void (*)(Req *, int)),
                                Inputs inputs)
{
    Call *call = new CallOf<Req, Inputs>(node, submit, std::move(inputs));
    return std::shared_ptr<Call>(call);
}

// Copies the result of a call out of its request.
template <typename T, typename Req, T (*Read)(const Req &)> T answer(const Call &call)
{
    return Read(*static_cast<const Req *>(call.request()));
}

inline void check_may_wait(const debros_node *node)
{
    if (!debros_may_wait(node)) {
        throw Error(DEBROS_ESTATE, "with inline_callbacks a callback cannot wait for its "
                                   "node: use then() or co_await");
    }
}

// Waits for the end of a call, and keeps its answer while this object exists.
class Waited
{
  public:
    // Reads the result of an operation, and destroys it.
    struct Drop {
        void (*run)(const void *operation);
        const void *operation;
    };

    Waited(Call &call, Drop drop) : Waited(call, drop, nullptr, nullptr)
    {
    }
    Waited(Call &call, Drop drop, const Patience &patience)
        : Waited(call, drop, wait_or_cancel, &patience)
    {
    }
    Waited(const Waited &) = delete;
    Waited &operator=(const Waited &) = delete;
    ~Waited()
    {
        if (refusal_ == 0) {
            debros_release(call_.node(), &call_.base());
        }
    }
    int status() const noexcept
    {
        return status_;
    }

  private:
    Waited(Call &call, Drop drop, void (*first)(Call &, const Patience &),
           const Patience *patience)
        : call_(call), drop_(drop), refusal_(submit(call)), status_(refusal_)
    {
        if (refusal_ == 0) {
            // An exception of `patience`, or pthread_cancel(), frees the request.
            std::unique_ptr<Waited, void (*)(Waited *)> guard(this, abandon);
            if (first) {
                first(call, *patience);
            }
            status_ = debros_wait(call.node(), &call.base());
            (void)guard.release();
        }
        call.note_counters();
    }
    static int submit(Call &call)
    {
        check_may_wait(call.node());
        debros_will_wait(&call.base());
        return call.submit(false);
    }
    // The outcome has its usual effects, but nobody gets it. So nothing may stay open.
    static void abandon(Waited *waited)
    {
        Call &call = waited->call_;
        debros_cancel(call.node(), &call.base());
        if (int status = debros_wait(call.node(), &call.base())) {
            (void)call.error(status);
        } else {
            call.drop_feed();
            waited->drop_.run(waited->drop_.operation);
        }
        debros_release(call.node(), &call.base());
    }
    static void wait_or_cancel(Call &call, const Patience &patience)
    {
        for (auto time = patience(); time.count() > 0; time = patience()) {
            if (debros_wait_for(call.node(), &call.base(), to_msec(time))) {
                return;
            }
        }
        debros_cancel(call.node(), &call.base());
    }

    Call &call_;
    Drop drop_;
    int refusal_;
    int status_;
};

} // namespace detail

// Nothing happens until you call one of then(), future(), wait(), get() or co_await; call
// it once, and before the node is destroyed. The callback of then() and the code after
// co_await run on the thread that runs the node's callbacks (see Config). Do not destroy
// a coroutine while it waits.
template <typename T> class [[nodiscard]] Operation
{
  public:
    using Read = T (*)(const detail::Call &);

    Operation(std::shared_ptr<detail::Call> call, Read read)
        : call_(std::move(call)), read_(read)
    {
    }

    Operation &&timeout(std::chrono::milliseconds ms) &&
    {
        call_->base().timeout = detail::to_timeout(ms);
        return std::move(*this);
    }

    // For reads of SQL or keys: the node that answers waits until it has this log entry.
    // The result of a write contains its index; any client may have made the write.
    Operation &&min_index(std::uint64_t index) &&
    {
        call_->base().min_index = index;
        return std::move(*this);
    }

    // For SQL: `to` gets debros_sql_counters() before the result or the error arrives.
    Operation &&counters(std::shared_ptr<debros_counters> to) &&
    {
        call_->counters = std::move(to);
        return std::move(*this);
    }

    // The other forms use this one. `done` runs exactly once. If the request is refused
    // at once, it runs on this thread before then() returns.
    Canceler then(std::function<void(Result<T>)> done) &&
    {
        Canceler canceler(call_);
        detail::Call::start(call_, [read = read_, done = std::move(done)](
                                       detail::Call &call, int status) {
            done(outcome(call, read, status));
        });
        return canceler;
    }

    // A callback completes the future, so no callback may wait for it: use get() there.
    std::future<T> future() &&
    {
        std::promise<T> promise;
        std::future<T> future = promise.get_future();
        call_->expect_wait();
        detail::Call::start(call_, [read = read_, promise = std::move(promise)](
                                       detail::Call &call, int status) mutable {
            if (status == 0) {
                promise.set_value(read(call));
            } else {
                promise.set_exception(std::make_exception_ptr(call.error(status)));
            }
        });
        return future;
    }

    // Blocks. Without Config::callback_thread it runs other callbacks meanwhile. In a
    // callback it works too, but with Config::inline_callbacks it throws ESTATE there.
    Result<T> wait() &&
    {
        detail::Waited waited(*call_, drop());
        return outcome(*call_, read_, waited.status());
    }
    // Like wait(), for a thread that must also look at something else, such as a signal.
    // An exception of `patience` cancels the call. A feed that has begun is closed.
    Result<T> wait(const Patience &patience) &&
    {
        detail::Waited waited(*call_, drop(), patience);
        return outcome(*call_, read_, waited.status());
    }
    // Like wait(), but it runs no callback, and does not wait for earlier ones.
    Result<T> wait_alone() &&
    {
        debros_will_wait_alone(&call_->base());
        return std::move(*this).wait();
    }
    // Like wait(), but throws Error.
    T get() &&
    {
        detail::Waited waited(*call_, drop());
        if (waited.status() != 0) {
            throw call_->error(waited.status());
        }
        return read_(*call_);
    }

#if defined(__cpp_impl_coroutine)
    auto operator co_await() &&
    {
        struct Awaiter {
            std::shared_ptr<detail::Call> call;
            Read read;
            std::optional<Result<T>> result{};
            bool await_ready() const noexcept
            {
                return false;
            }
            // False: it is refused. With resume(), a loop would fill the stack.
            bool await_suspend(std::coroutine_handle<> handle)
            {
                auto done = [this, handle](detail::Call &over, int status) {
                    result.emplace(outcome(over, read, status));
                    handle.resume();
                };
                int err = detail::Call::try_start(call, done);
                if (err == 0) {
                    return true; // the coroutine may have destroyed this object
                }
                result.emplace(call->error(err));
                return false;
            }
            T await_resume()
            {
                return std::move(*result).value();
            }
        };
        return Awaiter{std::move(call_), read_};
    }
#endif

  private:
    friend class Transaction;
    friend class Tx;

    detail::Waited::Drop drop() const noexcept
    {
        return {[](const void *self) {
                    const auto *operation = static_cast<const Operation *>(self);
                    (void)operation->read_(*operation->call_);
                },
                this};
    }
    static Result<T> outcome(detail::Call &call, Read read, int status)
    {
        if (status == 0) {
            return read(call);
        }
        return call.error(status);
    }

    std::shared_ptr<detail::Call> call_;
    Read read_;
};

} // namespace debros
