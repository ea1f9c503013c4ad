// Streams: messages that last, and row changes. See docs/use/streams.md. For a large
// result that arrives in parts, see stream.hpp.
#pragma once
#include "pubsub.hpp"
#include "stream_post.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace debros
{

// What is not set stays as it is, or has its default: see debros_stream_setup.
struct StreamSettings {
    static constexpr std::chrono::milliseconds forever = std::chrono::milliseconds::max();
    std::optional<std::chrono::milliseconds> keep{};
    std::optional<std::uint64_t> max_messages{}; // 0: no limit
};

// The same for a consumer.
struct ConsumerSettings {
    bool only_new = false; // a new consumer skips the messages that exist
    std::optional<std::chrono::milliseconds> ack_wait{};
    std::optional<std::uint32_t> attempts{};
    std::optional<std::uint32_t> max_pending{};
};

struct StreamReadOptions {
    std::string after{}; // a position, a `seq` in digits, or "now"; "": from the oldest
    bool follow = false; // waits for new messages at the end
};

// The events of Streams::read(). Each but the last has Event::stream_message.
class StreamReader : public Subscription
{
  public:
    StreamReader(debros_node *node, debros_feed feed, std::string start)
        : Subscription(node, feed), start_(std::move(start))
    {
    }
    // The position before the first event.
    const std::string &start() const noexcept
    {
        return start_;
    }

  private:
    std::string start_;
};

namespace detail
{

struct StreamsInputs {
    debros_node *node = nullptr;
    std::string ns{};
    std::string stream{};
    std::string consumer{};
    std::vector<StreamPost> posts{};
    std::vector<std::string> receipts{};
    StreamReadOptions options{};
    std::shared_ptr<Listener> listener{};
    std::uint32_t count = 0;
    std::chrono::milliseconds time{0}; // the wait of a take, or the delay of a retry
    Array<debros_stream_post> views{};
    Array<const char *> texts{};

    void fill(debros_streams &req)
    {
        debros_stream_post *view = views.make(posts.size());
        req.posts = view;
        req.n_posts = posts.size();
        for (const StreamPost &post : posts) {
            *view++ = to_c(post);
        }
        req.receipts = to_c(receipts, texts);
        req.n_receipts = receipts.size();
        req.ns = c_text(ns);
        req.stream = c_text(stream);
        req.consumer = c_text(consumer);
        req.after = c_text(options.after);
        req.follow = options.follow;
        req.count = count;
        req.wait_ms = time.count() > 0 ? to_msec(time) : 0;
        req.delay_ms = static_cast<std::uint64_t>(time.count());
        req.event = listener ? Listener::event : nullptr;
        req.event_data = listener ? static_cast<void *>(listener.get()) : node;
    }
};

struct StreamSetupInputs {
    debros_stream_action action = DEBROS_STREAM_LIST;
    std::string stream{};
    StreamSettings settings{};
    std::string consumer{};
    ConsumerSettings of_consumer{};
    std::vector<std::string> tables{};
    std::string ns{};
    Array<const char *> texts{};

    // A negative time becomes one that the library refuses.
    static std::uint64_t count(std::optional<std::chrono::milliseconds> time)
    {
        if (time == StreamSettings::forever) {
            return DEBROS_STREAM_FOREVER;
        }
        std::int64_t ms = time ? time->count() : 0;
        return static_cast<std::uint64_t>(ms < 0 ? INT64_MAX : ms);
    }
    void fill(debros_stream_setup &req)
    {
        req.ns = c_text(ns);
        req.action = action;
        req.stream = c_text(stream);
        req.consumer = c_text(consumer);
        req.tables = to_c(tables, texts);
        req.n_tables = tables.size();
        req.given = static_cast<unsigned>(
            (settings.keep ? DEBROS_STREAM_KEEP : 0) |
            (settings.max_messages ? DEBROS_STREAM_MAX_MESSAGES : 0) |
            (of_consumer.ack_wait ? DEBROS_STREAM_ACK_WAIT : 0) |
            (of_consumer.attempts ? DEBROS_STREAM_ATTEMPTS : 0) |
            (of_consumer.max_pending ? DEBROS_STREAM_MAX_PENDING : 0));
        req.keep_ms = count(settings.keep);
        req.max_messages = settings.max_messages.value_or(0);
        req.ack_wait_ms = count(of_consumer.ack_wait);
        req.attempts = of_consumer.attempts.value_or(0);
        req.max_pending = of_consumer.max_pending.value_or(0);
        req.only_new = of_consumer.only_new;
    }
};

inline const debros_streams &streams_of(const Call &call)
{
    return *static_cast<const debros_streams *>(call.request());
}

inline const debros_stream_setup &setup_of(const Call &call)
{
    return *static_cast<const debros_stream_setup *>(call.request());
}

} // namespace detail

// The streams of one namespace. For limits and errors see debros.h. It is cheap to copy
// and must not outlive its node. Tx::append() and Tx::ack() work inside a transaction.
class Streams
{
  public:
    using Time = std::chrono::milliseconds;

    Streams(debros_node *node, std::string ns) : node_(node), ns_(std::move(ns))
    {
    }

    Operation<Appended> append(std::string stream, std::string payload,
                               std::string topic = "", std::string id = "") const
    {
        std::vector<StreamPost> posts(1);
        posts[0] = {std::move(payload), std::move(topic), std::move(id)};
        return append_many(std::move(stream), std::move(posts));
    }
    // Appends all messages in order, or none.
    Operation<Appended> append_many(std::string stream,
                                    std::vector<StreamPost> posts) const
    {
        detail::StreamsInputs inputs{node_, ns_, std::move(stream), "", std::move(posts)};
        return {detail::make_call(node_, debros_stream_append, std::move(inputs)),
                [](const detail::Call &call) {
                    return detail::from_c(*detail::streams_of(call).appended);
                }};
    }

    // For a thread or coroutine that reads the events itself.
    Operation<StreamReader> read(std::string stream,
                                 StreamReadOptions options = StreamReadOptions()) const
    {
        detail::StreamsInputs inputs{node_, ns_, std::move(stream)};
        inputs.options = std::move(options);
        return {detail::make_call(node_, debros_stream_read, std::move(inputs)),
                [](const detail::Call &call) {
                    const debros_streams &req = detail::streams_of(call);
                    return StreamReader(call.node(), req.feed, req.position);
                }};
    }
    // `callback` runs for each event, on the thread that runs the node's callbacks. The
    // last event is DEBROS_EVENT_CLOSED. To end it, call close() with the returned feed.
    Operation<debros_feed> read(std::string stream,
                                std::function<void(const Event &)> callback,
                                StreamReadOptions options) const
    {
        detail::StreamsInputs inputs{node_, ns_, std::move(stream)};
        inputs.options = std::move(options);
        inputs.listener = std::make_shared<detail::Listener>(std::move(callback));
        return {detail::make_call(node_, debros_stream_read, std::move(inputs)),
                [](const detail::Call &call) {
                    const debros_streams &req = detail::streams_of(call);
                    static_cast<detail::Listener *>(req.event_data)->keep();
                    return req.feed;
                }};
    }
    void close(debros_feed feed) const
    {
        debros_feed_close(node_, feed);
    }

    // Takes up to `count` messages. The result has none if none has come within `wait`.
    Operation<Taken> take(std::string stream, std::string consumer,
                          std::uint32_t count = 1, Time wait = Time{0}) const
    {
        detail::StreamsInputs inputs{node_, ns_, std::move(stream), std::move(consumer)};
        inputs.count = count;
        inputs.time = wait;
        return {detail::make_call(node_, debros_stream_take, std::move(inputs)),
                [](const detail::Call &call) {
                    return detail::from_c(*detail::streams_of(call).taken);
                }};
    }
    Operation<Done> ack(std::string receipt) const
    {
        return ack_many({std::move(receipt)});
    }
    // All of them, or none if one is stale.
    Operation<Done> ack_many(std::vector<std::string> receipts) const
    {
        return settle(debros_stream_ack, std::move(receipts), Time{0});
    }
    // The message can be taken again after `delay`. Until it is, the receipt counts.
    Operation<Done> retry(std::string receipt, Time delay = Time{0}) const
    {
        return retry_many({std::move(receipt)}, delay);
    }
    Operation<Done> retry_many(std::vector<std::string> receipts,
                               Time delay = Time{0}) const
    {
        return settle(debros_stream_retry, std::move(receipts), delay);
    }

    // Creates a stream, or changes its settings.
    Operation<Done> create(std::string stream,
                           StreamSettings settings = StreamSettings()) const
    {
        return {admin({DEBROS_STREAM_CREATE, std::move(stream), settings}), done};
    }
    Operation<Done> drop(std::string stream) const
    {
        return {admin({DEBROS_STREAM_DROP, std::move(stream)}), done};
    }
    // Creates a consumer, or changes its settings.
    Operation<Done> create_consumer(std::string stream, std::string consumer,
                                    ConsumerSettings settings = ConsumerSettings()) const
    {
        return {admin({DEBROS_STREAM_CREATE_CONSUMER, std::move(stream), StreamSettings(),
                       std::move(consumer), settings}),
                done};
    }
    Operation<Done> drop_consumer(std::string stream, std::string consumer) const
    {
        return {admin({DEBROS_STREAM_DROP_CONSUMER, std::move(stream), StreamSettings(),
                       std::move(consumer)}),
                done};
    }
    // From now on the stream gets the row changes of these tables.
    Operation<Done> capture(std::string stream, std::vector<std::string> tables) const
    {
        detail::StreamSetupInputs inputs{DEBROS_STREAM_CAPTURE, std::move(stream)};
        inputs.tables = std::move(tables);
        return {admin(std::move(inputs)), done};
    }
    Operation<Done> drop_capture(std::string stream,
                                 std::vector<std::string> tables) const
    {
        detail::StreamSetupInputs inputs{DEBROS_STREAM_DROP_CAPTURE, std::move(stream)};
        inputs.tables = std::move(tables);
        return {admin(std::move(inputs)), done};
    }
    // Deletes old messages now, and returns how many.
    Operation<std::uint64_t> trim(std::string stream,
                                  std::optional<Time> keep = std::nullopt) const
    {
        return {admin({DEBROS_STREAM_TRIM, std::move(stream), {keep}}),
                [](const detail::Call &call) { return detail::setup_of(call).trimmed; }};
    }
    Operation<std::vector<StreamInfo>> list() const
    {
        return {admin({DEBROS_STREAM_LIST}), [](const detail::Call &call) {
                    const debros_stream_setup &req = detail::setup_of(call);
                    return detail::list<StreamInfo>(req.streams, req.n_streams,
                                                    detail::from_c);
                }};
    }
    Operation<StreamInfo> show(std::string stream) const
    {
        return {admin({DEBROS_STREAM_SHOW, std::move(stream)}),
                [](const detail::Call &call) {
                    return detail::from_c(*detail::setup_of(call).streams);
                }};
    }

  private:
    using Submit = int (*)(debros_node *, debros_streams *, debros_streams_cb);

    static Done done(const detail::Call & /*call*/)
    {
        return {};
    }
    Operation<Done> settle(Submit submit, std::vector<std::string> receipts,
                           Time delay) const
    {
        detail::StreamsInputs inputs{node_, ns_};
        inputs.receipts = std::move(receipts);
        inputs.time = delay;
        return {detail::make_call(node_, submit, std::move(inputs)), done};
    }
    std::shared_ptr<detail::Call> admin(detail::StreamSetupInputs inputs) const
    {
        inputs.ns = ns_;
        return detail::make_call(node_, debros_stream_admin, std::move(inputs));
    }

    debros_node *node_;
    std::string ns_;
};

} // namespace debros
