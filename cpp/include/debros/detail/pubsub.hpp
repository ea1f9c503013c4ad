// Pub/sub, and feeds: requests that deliver many events.
#pragma once
#include "net.hpp"
#include "operation.hpp"
#include "pair.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <climits>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#if defined(__cpp_impl_coroutine)
#include <coroutine>
#endif

namespace debros
{

struct Header {
    std::string name;
    std::string value;
};

// A message to publish. For the limits see debros.h.
struct Post {
    std::string topic;
    std::string payload;
    std::vector<Header> headers{};
};

struct Message {
    std::string ns;
    std::string topic;
    std::string payload;
    std::vector<Header> headers;
    std::string author; // peer id of the publisher
    std::uint64_t session;
    std::uint64_t number; // number in the publisher's session, from 1
    UnixTime time;
    std::string reply_to; // in a request: the topic for the reply
};

// A subscriber that announces itself.
struct Presence {
    std::string topic;
    std::string member;
    std::string meta;
    std::string peer; // peer id of its node or client
};

struct Event {
    debros_event_type type;
    Message message; // for a message; for lost messages, the one that follows them
    std::uint64_t count; // number of lost messages or dropped events
    int status; // for the end; 0: it was requested
    std::string detail;  // for the end, and with `status` for DEBROS_EVENT_REFUSED
    Presence presence{}; // for DEBROS_EVENT_JOIN and DEBROS_EVENT_LEAVE
    Pair pair{}; // for a watched key
    int reason = 0; // for the end: see Error::reason()
    std::optional<StreamMessage> stream_message{}; // for DEBROS_EVENT_STREAM_*
};

// How many received the published messages; the numbers of all messages are added.
struct Reached {
    std::uint32_t subscribers; // subscriptions on the node that was asked
    std::uint32_t peers; // other nodes and clients that the message is sent to
};

// In an expression with co_await, GCC 12 destroys an object twice that was created with
// braces. So create the options in a variable first.
struct SubscribeOptions {
    // What happens to events when they are not read fast enough.
    debros_overflow overflow = DEBROS_DROP_OLDEST;
    std::uint32_t queue_events = 0; // 0: 16,384
    std::uint64_t queue_bytes = 0;  // 0: 8 MiB
    // Begins with recent messages: the last so many, or those of the last time span; see
    // debros.h.
    std::uint32_t last = 0;
    std::chrono::milliseconds since{0};
    // queue group: one of its subscribers receives each message; "": none
    std::string group{};
    bool presence = false; // reports who else subscribes
    std::string member{}; // announces this subscriber under this name; "": it does not
    std::string meta{}; // sent together with the name
};

namespace detail
{

inline debros_bytes to_bytes(const std::string &text)
{
    return {reinterpret_cast<const std::uint8_t *>(text.data()), text.size()};
}

inline Header from_c(const debros_header &header)
{
    return {text(header.name), to_string(header.value)};
}

inline Message from_c(const debros_message &m)
{
    return {text(m.ns),
            text(m.topic),
            to_string(m.payload),
            list<Header>(m.headers, m.n_headers, from_c),
            text(m.author),
            m.session,
            m.number,
            unix_time(static_cast<std::uint64_t>(m.time_ms)),
            text(m.reply_to)};
}

inline Event from_c(const debros_event &event)
{
    Event out{event.type, {}, event.count, event.status, text(event.detail)};
    if (event.message) {
        out.message = from_c(*event.message);
    }
    if (const debros_presence *p = event.presence) {
        out.presence = {text(p->topic), text(p->member), to_string(p->meta),
                        text(p->peer)};
    }
    if (const debros_pair *p = event.pair) {
        out.pair = {to_string(p->key), to_string(p->value), to_string(p->version)};
    }
    // The events of an older library end before this member.
    if (event.type >= DEBROS_EVENT_STREAM_MESSAGE && event.stream_message) {
        out.stream_message = from_c(*event.stream_message);
    }
    out.reason = event.reason;
    return out;
}

// A callback that exists until the last event of its feed.
class Listener : public std::enable_shared_from_this<Listener>
{
  public:
    explicit Listener(std::function<void(const Event &)> callback)
        : callback_(std::move(callback))
    {
    }
    // The feed has begun. On another thread it may have ended already.
    void keep()
    {
        std::lock_guard<std::mutex> lock(mutex_);
        self_ = is_over_ ? nullptr : shared_from_this();
    }
    void mute() noexcept
    {
        is_muted_ = true;
    }
    static void event(void *data, const debros_event *event) noexcept
    {
        auto self = static_cast<Listener *>(data)->shared_from_this();
        if (event->type == DEBROS_EVENT_CLOSED) {
            std::lock_guard<std::mutex> lock(self->mutex_);
            self->is_over_ = true;
            self->self_ = nullptr;
        }
        if (!self->is_muted_) {
            self->callback_(from_c(*event));
        }
    }

  private:
    std::function<void(const Event &)> callback_;
    std::mutex mutex_;
    bool is_over_ = false;
    std::atomic<bool> is_muted_{false};
    std::shared_ptr<Listener> self_;
};

struct PubsubInputs {
    debros_node *node;
    std::string ns;
    std::string pattern{};
    SubscribeOptions options{};
    std::shared_ptr<Listener> listener{};
    std::vector<Post> posts{};
    Array<debros_header> headers{};
    Array<debros_post> views{};
    std::optional<std::string> seal{};

    void fill(debros_pubsub &req)
    {
        std::size_t n_headers = 0;
        for (const Post &post : posts) {
            n_headers += post.headers.size();
        }
        debros_header *header = headers.make(n_headers);
        debros_post *view = views.make(posts.size());
        req.posts = view;
        req.n_posts = posts.size();
        for (const Post &post : posts) {
            view->topic = c_text(post.topic);
            view->payload = to_bytes(post.payload);
            view->headers = header;
            view->n_headers = post.headers.size();
            view++;
            for (const Header &h : post.headers) {
                *header++ = {c_text(h.name), to_bytes(h.value)};
            }
        }
        req.ns = c_text(ns);
        req.seal = seal ? c_text(*seal) : nullptr;
        req.pattern = c_text(pattern);
        req.overflow = options.overflow;
        req.queue_events = options.queue_events;
        req.queue_bytes = options.queue_bytes;
        req.last = options.last;
        req.since_ms = to_msec(options.since, "since");
        req.group = options.group.empty() ? nullptr : c_text(options.group);
        req.presence = options.presence;
        req.member = options.member.empty() ? nullptr : c_text(options.member);
        req.meta = to_bytes(options.meta);
        req.event = listener ? Listener::event : nullptr;
        req.event_data = listener ? static_cast<void *>(listener.get()) : node;
    }
};

inline debros_feed read_feed(const debros_pubsub &req)
{
    static_cast<Listener *>(req.event_data)->keep();
    return req.feed;
}

inline Reached read_reached(const debros_pubsub &req)
{
    return {req.subscribers, req.peers};
}

inline Message read_reply(const debros_pubsub &req)
{
    return from_c(*req.reply);
}

inline std::vector<GossipPeer> read_gossip_peers(const debros_pubsub &req)
{
    return list<GossipPeer>(req.gossip_peers, req.n_gossip_peers, from_c);
}

inline std::vector<Topic> read_topics(const debros_pubsub &req)
{
    return list<Topic>(req.topics, req.n_topics, from_c);
}

} // namespace detail

// A subscription without a callback. Read the events with next(), or in a loop that ends
// with the feed:
//
//     for (const debros::Event &event : subscription) { ... }
//
// A coroutine waits for events without blocking a thread, and continues on the thread
// that runs callbacks:
//
//     while (std::optional<debros::Event> event = co_await subscription) { ... }
//
// The destructor and an assignment close the feed. A subscription must not outlive its
// node.
class Subscription
{
  public:
    Subscription(debros_node *node, debros_feed feed) : node_(node), feed_(feed)
    {
    }
    Subscription(Subscription &&other) noexcept
        : node_(other.node_), feed_(std::exchange(other.feed_, 0))
    {
    }
    Subscription &operator=(Subscription &&other) noexcept
    {
        Subscription old(std::move(other)); // It gets our old feed, and closes it.
        std::swap(node_, old.node_);
        std::swap(feed_, old.feed_);
        return *this;
    }
    ~Subscription()
    {
        if (feed_ != 0) {
            close();
            const debros_event *last;
            while (debros_next(node_, feed_, &last, 0) == 0) {
            }
        }
    }

    // Empty: no event has come in time, or the last event was read. -1 ms: no time limit.
    // With another negative time, it does not wait.
    std::optional<Event>
    next(std::chrono::milliseconds timeout = std::chrono::milliseconds{-1})
    {
        const debros_event *event = nullptr;
        auto ms = timeout.count() < -1 ? 0 : timeout.count();
        if (ms != 0) {
            detail::check_may_wait(node_);
        }
        int limit = ms < INT_MAX ? static_cast<int>(ms) : INT_MAX;
        if (debros_next(node_, feed_, &event, limit) != 0) {
            return std::nullopt;
        }
        return detail::from_c(*event);
    }
#if defined(__cpp_impl_coroutine)
    // The next event, or nothing after the last one. Only one coroutine may wait at a
    // time.
    auto operator co_await()
    {
        struct Awaiter {
            debros_node *node;
            debros_feed feed;
            std::optional<Event> event{};
            bool await_ready()
            {
                return take() != DEBROS_ETIMEDOUT;
            }
            // False: an event has arrived meanwhile, or none will come.
            bool await_suspend(std::coroutine_handle<> handle)
            {
                return debros_next_ready(node, feed, resume, handle.address()) == 0;
            }
            std::optional<Event> await_resume()
            {
                if (!event) {
                    take();
                }
                return std::move(event);
            }
            int take()
            {
                const debros_event *next = nullptr;
                int err = debros_next(node, feed, &next, 0);
                if (err == 0) {
                    event = detail::from_c(*next);
                }
                return err;
            }
            static void resume(void *coroutine)
            {
                std::coroutine_handle<>::from_address(coroutine).resume();
            }
        };
        return Awaiter{node_, feed_};
    }
#endif
    // May be called from any thread: next() then returns the last event.
    void close()
    {
        debros_feed_close(node_, feed_);
    }
    // For debros_next() and similar functions. The caller has to close the feed.
    debros_feed release() noexcept
    {
        return std::exchange(feed_, 0);
    }

    class iterator
    {
      public:
        using iterator_category = std::input_iterator_tag;
        using value_type = Event;
        using difference_type = std::ptrdiff_t;
        using pointer = const Event *;
        using reference = const Event &;

        explicit iterator(Subscription *from = nullptr) : from_(from)
        {
            ++*this;
        }
        reference operator*() const
        {
            return *event_;
        }
        pointer operator->() const
        {
            return &*event_;
        }
        iterator &operator++()
        {
            event_ = from_ ? from_->next() : std::nullopt;
            from_ = event_ ? from_ : nullptr;
            return *this;
        }
        bool operator==(const iterator &other) const
        {
            return from_ == other.from_;
        }
        bool operator!=(const iterator &other) const
        {
            return from_ != other.from_;
        }

      private:
        Subscription *from_;
        std::optional<Event> event_;
    };
    iterator begin()
    {
        return iterator(this);
    }
    iterator end()
    {
        return iterator();
    }

  private:
    debros_node *node_;
    debros_feed feed_;
};

namespace detail
{

inline Subscription read_subscription(const debros_pubsub &req)
{
    return Subscription(static_cast<debros_node *>(req.event_data), req.feed);
}

} // namespace detail

// Pub/sub in one namespace. It is cheap to copy and must not outlive its node.
class Pubsub
{
  public:
    Pubsub(debros_node *node, std::string ns,
           std::optional<std::string> seal = std::nullopt)
        : node_(node), ns_(std::move(ns)), seal_(std::move(seal))
    {
    }

    Operation<Reached> publish(std::string topic, std::string payload)
    {
        return publish(one(std::move(topic), std::move(payload)));
    }
    // Publishes all messages in order, or none.
    Operation<Reached> publish(std::vector<Post> posts)
    {
        detail::PubsubInputs inputs = make("");
        inputs.posts = std::move(posts);
        return run<Reached, detail::read_reached>(debros_publish, std::move(inputs));
    }

    // Sends a request and returns the first reply.
    Operation<Message> ask(std::string topic, std::string payload)
    {
        detail::PubsubInputs inputs = make("");
        inputs.posts = one(std::move(topic), std::move(payload));
        return run<Message, detail::read_reply>(debros_ask, std::move(inputs));
    }

    // `callback` runs for each event, on the thread that runs the node's callbacks. The
    // last event is DEBROS_EVENT_CLOSED. To end it, call close() with the returned feed.
    Operation<debros_feed> subscribe(std::string pattern,
                                     std::function<void(const Event &)> callback,
                                     SubscribeOptions options = SubscribeOptions())
    {
        detail::PubsubInputs inputs = make(std::move(pattern));
        inputs.options = options;
        inputs.listener = std::make_shared<detail::Listener>(std::move(callback));
        return run<debros_feed, detail::read_feed>(debros_subscribe, std::move(inputs));
    }
    void close(debros_feed feed)
    {
        debros_feed_close(node_, feed);
    }
    // For a thread that reads the events itself.
    Operation<Subscription> subscribe(std::string pattern,
                                      SubscribeOptions options = SubscribeOptions())
    {
        detail::PubsubInputs inputs = make(std::move(pattern));
        inputs.options = options;
        return run<Subscription, detail::read_subscription>(debros_subscribe,
                                                            std::move(inputs));
    }

    // All subscriptions in the cluster.
    Operation<std::vector<Topic>> topics()
    {
        return run<std::vector<Topic>, detail::read_topics>(debros_topics, make(""));
    }
    Operation<std::vector<GossipPeer>> gossip_peers()
    {
        return run<std::vector<GossipPeer>, detail::read_gossip_peers>(
            debros_gossip_peers, make(""));
    }

  private:
    using Submit = int (*)(debros_node *, debros_pubsub *, debros_pubsub_cb);

    static std::vector<Post> one(std::string topic, std::string payload)
    {
        std::vector<Post> posts(1);
        posts[0].topic = std::move(topic);
        posts[0].payload = std::move(payload);
        return posts;
    }
    detail::PubsubInputs make(std::string pattern)
    {
        detail::PubsubInputs inputs{};
        inputs.node = node_;
        inputs.ns = ns_;
        inputs.seal = seal_;
        inputs.pattern = std::move(pattern);
        return inputs;
    }
    template <typename T, T (*Read)(const debros_pubsub &)>
    Operation<T> run(Submit submit, detail::PubsubInputs inputs)
    {
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_pubsub, Read>};
    }

    debros_node *node_;
    std::string ns_;
    std::optional<std::string> seal_;
};

} // namespace debros
