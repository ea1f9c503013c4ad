#include "stream.hpp"

#include "unlocked.hpp"
#include "waiters.hpp"

namespace binding
{
namespace
{

// Rows, or (message, gap, is_resync).
py::object part_of(const debros_event &event)
{
    if (event.type == DEBROS_EVENT_ROWS) {
        return to_python(debros::detail::from_c(*event.rows, 0));
    }
    return py::make_tuple(to_python(debros::detail::from_c(*event.stream_message)),
                          event.count, event.type == DEBROS_EVENT_STREAM_RESYNC);
}

// While its connection closes, a feed cannot take its callback back. Never destroyed.
auto *const living = new std::set<void *>;

class PulledFeed final : public Feed
{
  public:
    PulledFeed(std::shared_ptr<Connection> connection, debros_feed id, bool is_endless)
        : Feed(std::move(connection)), id_(id), is_endless_(is_endless)
    {
        living->insert(this);
    }
    ~PulledFeed() override
    {
        living->erase(this);
        if (connection_->is_open()) {
            debros_node *node = connection_->node()->handle();
            (void)debros_next_ready(node, id_, nullptr, nullptr);
            debros::Subscription(node, id_); // ends it
        }
    }
    py::object take() override
    {
        if (!part_ && !has_ended_) {
            (void)fetch(0);
        }
        if (error_) {
            throw *std::exchange(error_, std::nullopt);
        }
        return part_ ? std::move(part_) : py::none();
    }
    py::object ready(double seconds) override
    {
        return connection_->is_async() ? future() : block(seconds);
    }
    void close() override
    {
        if (!has_ended_ && connection_->is_open()) {
            debros_feed_close(connection_->node()->handle(), id_);
        }
    }

  protected:
    std::optional<debros::Event> next() override
    {
        return std::nullopt; // take() has rows
    }

  private:
    // Whether some have come, or the end.
    bool fetch(int timeout_ms)
    {
        if (is_endless_ && !connection_->is_open() && !connection_->is_forked()) {
            has_ended_ = true;
            return true;
        }
        if (is_fetching_) {
            throw debros::Error(DEBROS_ESTATE, "another thread reads this stream: give "
                                               "each thread its own");
        }
        std::shared_ptr<debros::Node> node = connection_->node();
        const debros_event *event = nullptr;
        int err = 0;
        is_fetching_ = true;
        {
            Unlocked unlocked;
            err = debros_next(node->handle(), id_, &event, timeout_ms);
        }
        is_fetching_ = false;
        if (err == DEBROS_ETIMEDOUT) {
            return false;
        }
        has_ended_ = err != 0 || event->type == DEBROS_EVENT_CLOSED;
        if (!has_ended_) {
            part_ = part_of(*event);
        } else if (err == 0 && event->status != 0 &&
                   !(is_endless_ && event->status == DEBROS_ECANCELED)) {
            error_.emplace(*event);
        }
        return true;
    }
    py::object block(double seconds)
    {
        if (!part_ && !has_ended_) {
            (void)fetch(static_cast<int>(turn(seconds).count()));
        }
        return py::none();
    }
    py::object future()
    {
        py::object future = connection_->future();
        waiters_.add(future);
        debros_node *node = connection_->node()->handle();
        (void)debros_next_ready(node, id_, nullptr, nullptr);
        if (part_ || has_ended_ || debros_next_ready(node, id_, arrived, this) != 0) {
            waiters_.wake();
        }
        return future;
    }
    static void arrived(void *feed)
    {
        py::gil_scoped_acquire gil;
        if (living->count(feed) > 0) {
            static_cast<PulledFeed *>(feed)->waiters_.wake();
        }
    }

    debros_feed id_;
    bool is_endless_;
    bool is_fetching_ = false;
    py::object part_{};
    std::optional<debros::Error> error_;
    Waiters waiters_;
};

} // namespace

py::object pulled_feed(const std::shared_ptr<Connection> &connection, debros_feed id,
                       bool is_endless)
{
    std::shared_ptr<Feed> made = std::make_shared<PulledFeed>(connection, id, is_endless);
    return py::cast(made);
}

py::object stream(const std::shared_ptr<Connection> &connection, const std::string &ns,
                  debros::Statement statement, debros::Level level,
                  std::chrono::milliseconds freshness)
{
    auto make = [connection](debros::Result<debros::Stream> &&stream) {
        return pulled_feed(connection, std::move(stream).value().release(), false);
    };
    return connection->run(
        connection->node()->ns(ns).sql().stream(std::move(statement), level, freshness),
        make);
}

} // namespace binding
