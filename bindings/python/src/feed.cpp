#include "feed.hpp"

#include "seal.hpp"
#include "timed_mutex.hpp"
#include "unlocked.hpp"
#include "waiters.hpp"

namespace binding
{
namespace
{

constexpr std::size_t default_events = 16384; // as in debros.h
constexpr std::size_t default_bytes = 8u << 20;
constexpr const char *full_text =
    "the queue was full: events arrive faster than the program reads them";

// ---- For a loop: the library calls back, and events wait here -------------------------

// Events on their way from dispatch() to Python, with the limits of the library's queue.
class Queue
{
  public:
    // Of changes of keys: when it is full, they are to be listed again.
    Queue() : Queue(debros::SubscribeOptions{})
    {
        lists_again_ = true;
    }
    explicit Queue(const debros::SubscribeOptions &options)
        : overflow_(options.overflow),
          max_events_(options.queue_events ? options.queue_events : default_events),
          max_bytes_(options.queue_bytes ? options.queue_bytes : default_bytes)
    {
    }

    void push(const debros::Event &event)
    {
        if (has_overflowed_) {
            return;
        }
        std::size_t size = size_of(event);
        bool is_end = event.type == DEBROS_EVENT_CLOSED;
        while (!is_end && !events_.empty() &&
               (events_.size() >= max_events_ || bytes_ + size > max_bytes_)) {
            if (lists_again_) {
                clear();
                events_.push_back({DEBROS_EVENT_LIST_AGAIN, {}, 0, 0, ""});
                break;
            }
            if (overflow_ == DEBROS_CLOSE_WHEN_FULL) {
                has_overflowed_ = true;
                events_.push_back({DEBROS_EVENT_CLOSED, {}, 0, DEBROS_EBUSY, full_text});
                return;
            }
            if (overflow_ == DEBROS_DROP_NEWEST) {
                n_behind_ += weight(event);
                return;
            }
            n_lost_ += weight(events_.front());
            drop_front();
        }
        if (n_behind_ > 0) {
            events_.push_back(dropped(std::exchange(n_behind_, 0)));
        }
        events_.push_back(event);
        bytes_ += size;
    }
    std::optional<debros::Event> pop()
    {
        if (n_lost_ > 0) {
            return dropped(std::exchange(n_lost_, 0));
        }
        if (events_.empty()) {
            return n_behind_ > 0 ? std::optional(dropped(std::exchange(n_behind_, 0)))
                                 : std::nullopt;
        }
        debros::Event event = std::move(events_.front());
        bytes_ -= size_of(event);
        events_.pop_front();
        return event;
    }
    bool empty() const
    {
        return events_.empty() && n_lost_ == 0 && n_behind_ == 0;
    }
    // Whether it has ended itself because it was full.
    bool has_overflowed() const
    {
        return has_overflowed_;
    }
    // The end stays, because it comes only once.
    void clear()
    {
        while (!events_.empty() && events_.front().type != DEBROS_EVENT_CLOSED) {
            events_.pop_front();
        }
        bytes_ = n_lost_ = n_behind_ = 0;
    }

  private:
    static std::size_t size_of(const debros::Event &event)
    {
        return event.message.payload.size() + event.presence.meta.size() +
               event.pair.key.size() + event.pair.value.size();
    }
    // Of what is lost with it.
    static std::uint64_t weight(const debros::Event &event)
    {
        return event.type == DEBROS_EVENT_DROPPED ? event.count : 1;
    }
    static debros::Event dropped(std::uint64_t count)
    {
        return debros::Event{DEBROS_EVENT_DROPPED, {}, count, 0, ""};
    }
    void drop_front()
    {
        bytes_ -= size_of(events_.front());
        events_.pop_front();
    }

    bool lists_again_ = false;
    bool has_overflowed_ = false;
    debros_overflow overflow_;
    std::size_t max_events_;
    std::size_t max_bytes_;
    std::deque<debros::Event> events_;
    std::size_t bytes_ = 0;
    std::uint64_t n_lost_ = 0;   // before the first one
    std::uint64_t n_behind_ = 0; // behind the last one
};

// What the library's callback knows; it may live longer than the Feed.
struct Inbox {
    explicit Inbox(Queue events) : queue(std::move(events))
    {
    }
    // On the loop's thread, but for a node that is destroyed.
    void receive(const debros::Event &event)
    {
        py::gil_scoped_acquire gil;
        queue.push(event);
        end_if_overflowed();
        waiters.wake();
    }
    void end_if_overflowed()
    {
        if (queue.has_overflowed() && unsubscribe) {
            std::exchange(unsubscribe, nullptr)();
        }
    }

    Queue queue;
    Waiters waiters{};                   // none once the last event has come
    std::function<void()> unsubscribe{}; // only while the Feed lives
};

class AsyncFeed final : public Feed
{
  public:
    AsyncFeed(std::shared_ptr<Connection> connection, debros_feed id,
              std::shared_ptr<Inbox> inbox)
        : Feed(std::move(connection)), id_(id), inbox_(std::move(inbox))
    {
        inbox_->unsubscribe = [this] { unsubscribe(); };
        inbox_->end_if_overflowed();
    }
    ~AsyncFeed() override
    {
        inbox_->unsubscribe = nullptr;
        close();
    }
    py::object ready(double) override
    {
        py::object future = connection_->future();
        if (has_ended_ || !inbox_->queue.empty()) {
            Connection::set_result(future, py::none());
        } else {
            inbox_->waiters.add(future);
        }
        return future;
    }
    void close() override
    {
        if (!has_ended_ && connection_->is_open()) {
            inbox_->queue.clear();
            unsubscribe();
        }
    }

  protected:
    std::optional<debros::Event> next() override
    {
        return inbox_->queue.pop();
    }

  private:
    void unsubscribe()
    {
        if (connection_->is_open()) {
            connection_->node()->pubsub().close(id_); // the last event follows
        }
    }

    debros_feed id_;
    std::shared_ptr<Inbox> inbox_;
};

// ---- For a thread that blocks: the events wait in the library
// ---------------------------

class BlockingFeed final : public Feed
{
  public:
    BlockingFeed(std::shared_ptr<Connection> connection,
                 debros::Subscription subscription)
        : Feed(std::move(connection)), node_(connection_->node()),
          subscription_(std::move(subscription))
    {
    }
    ~BlockingFeed() override
    {
        if (connection_->is_forked()) { // its node is in another process
            new std::shared_ptr<debros::Node>(std::move(node_));
            new debros::Subscription(std::move(subscription_));
            return;
        }
        Released released;
        debros::Subscription(std::move(subscription_));
        node_.reset();
    }
    py::object ready(double seconds) override
    {
        if (!has_ended_) {
            fetch(turn(seconds));
        }
        return py::none();
    }
    void close() override
    {
        if (!has_ended_ && !connection_->is_forked()) {
            subscription_.close();
            while (!events_.empty() && events_.front().type != DEBROS_EVENT_CLOSED) {
                events_.pop_front();
            }
        }
    }

  protected:
    std::optional<debros::Event> next() override
    {
        fetch(std::chrono::milliseconds{0});
        if (events_.empty()) {
            return std::nullopt;
        }
        debros::Event event = std::move(events_.front());
        events_.pop_front();
        return event;
    }

  private:
    void fetch(std::chrono::milliseconds time)
    {
        if (!events_.empty()) {
            return;
        }
        connection_->check_process();
        std::optional<debros::Event> event;
        std::unique_lock<TimedMutex> one_thread(fetching_, std::defer_lock);
        {
            Unlocked unlocked;
            if (one_thread.try_lock_for(time)) {
                event = subscription_.next(time);
            }
        }
        if (event) {
            events_.push_back(std::move(*event));
        }
    }

    std::shared_ptr<debros::Node> node_; // outlives the subscription
    debros::Subscription subscription_;
    TimedMutex fetching_;
    std::deque<debros::Event> events_; // at most one for each thread
};

// ---- Both -----------------------------------------------------------------------------

// `begin` asks for the events: with a callback for them, or without.
template <typename Begin>
py::object open_feed(const std::shared_ptr<Connection> &connection, Queue queue,
                     Begin begin)
{
    using Made = std::shared_ptr<Feed>;
    if (!connection->is_async()) {
        auto make = [connection](debros::Result<debros::Subscription> &&feed) {
            Made made =
                std::make_shared<BlockingFeed>(connection, std::move(feed).value());
            return py::cast(made);
        };
        return connection->run(begin(), make);
    }
    auto inbox = std::make_shared<Inbox>(std::move(queue));
    auto receive = [inbox](const debros::Event &event) { inbox->receive(event); };
    auto make = [connection, inbox](debros::Result<debros_feed> &&id) {
        Made made = std::make_shared<AsyncFeed>(connection, id.value(), inbox);
        return py::cast(made);
    };
    return connection->run(begin(receive), make);
}

} // namespace

py::object Feed::take()
{
    std::optional<debros::Event> event = has_ended_ ? std::nullopt : next();
    if (!event) {
        return py::none();
    }
    if (event->type == DEBROS_EVENT_REFUSED) {
        return refusal(*event);
    }
    if (event->type != DEBROS_EVENT_CLOSED) {
        return to_python(*event);
    }
    has_ended_ = true;
    if (event->status != 0 && event->status != DEBROS_ECANCELED) {
        throw debros::Error(event->status, event->detail, 0, event->reason);
    }
    return py::none();
}

py::object subscribe(const std::shared_ptr<Connection> &connection, py::handle scope,
                     const std::string &pattern, const debros::SubscribeOptions &options)
{
    auto pubsub = in_scope<debros::Pubsub>(*connection, scope);
    return open_feed(connection, Queue(options), [&](auto... callback) {
        return pubsub.subscribe(pattern, callback..., options);
    });
}

py::object watch(const std::shared_ptr<Connection> &connection, py::handle scope,
                 const std::string &key, const debros::WatchOptions &options)
{
    auto kv = in_scope<debros::Kv>(*connection, scope);
    return open_feed(connection, Queue(), [&](auto... callback) {
        return kv.watch(key, callback..., options);
    });
}

} // namespace binding
