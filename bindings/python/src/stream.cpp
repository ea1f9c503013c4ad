#include "stream.hpp"

#include "unlocked.hpp"

namespace binding
{
namespace
{

class RowsFeed final : public Feed
{
  public:
    RowsFeed(std::shared_ptr<Connection> connection, debros_feed id)
        : Feed(std::move(connection)), id_(id)
    {
    }
    ~RowsFeed() override
    {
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
        std::shared_ptr<debros::Node> node = connection_->node();
        const debros_event *event = nullptr;
        int err = 0;
        {
            Unlocked unlocked;
            err = debros_next(node->handle(), id_, &event, timeout_ms);
        }
        if (err == DEBROS_ETIMEDOUT) {
            return false;
        }
        has_ended_ = err != 0 || event->type == DEBROS_EVENT_CLOSED;
        if (!has_ended_) {
            part_ = to_python(debros::detail::from_c(*event->rows, 0));
        } else if (err == 0 && event->status != 0) { // rows are missing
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
        wake(); // of two who wait, both look
        waiter_ = connection_->future();
        py::object future = waiter_;
        debros_node *node = connection_->node()->handle();
        (void)debros_next_ready(node, id_, nullptr, nullptr);
        if (part_ || has_ended_ || debros_next_ready(node, id_, arrived, this) != 0) {
            wake();
        }
        return future;
    }
    static void arrived(void *feed)
    {
        py::gil_scoped_acquire gil;
        static_cast<RowsFeed *>(feed)->wake();
    }
    void wake()
    {
        if (py::object future = std::move(waiter_)) {
            Connection::set_result(future, py::none());
        }
    }

    debros_feed id_;
    py::object part_{};
    std::optional<debros::Error> error_;
    py::object waiter_{};
};

} // namespace

py::object stream(const std::shared_ptr<Connection> &connection, const std::string &ns,
                  debros::Statement statement, debros::Level level,
                  std::chrono::milliseconds freshness)
{
    auto make = [connection](debros::Result<debros::Stream> &&stream) {
        debros_feed id = std::move(stream).value().release();
        std::shared_ptr<Feed> made = std::make_shared<RowsFeed>(connection, id);
        return py::cast(made);
    };
    return connection->run(
        connection->node()->ns(ns).sql().stream(std::move(statement), level, freshness),
        make);
}

} // namespace binding
