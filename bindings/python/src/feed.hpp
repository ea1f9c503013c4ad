// The events of a subscription, a watch or a stream, taken one by one. An event that has
// been announced and not taken stays: whoever waits for it may be canceled.
#pragma once
#include "connection.hpp"

#include <algorithm>

namespace binding
{

class Feed
{
  public:
    virtual ~Feed() = default;
    // The next event; None: there is none now, or never again, if it has ended. Throws
    // what has ended it, but not close().
    virtual py::object take();
    // Until there is an event, or the end: a future, or a thread that blocks for at
    // most `seconds`. It may end early: look with take(), and call it again.
    virtual py::object ready(double seconds) = 0;
    virtual void close() = 0;
    bool has_ended() const
    {
        return has_ended_;
    }

  protected:
    explicit Feed(std::shared_ptr<Connection> connection)
        : connection_(std::move(connection))
    {
    }
    virtual std::optional<debros::Event> next() = 0;
    // For so long a thread blocks at a time. Then Python looks for signals: Ctrl-C.
    static std::chrono::milliseconds turn(double seconds)
    {
        const double longest = 0.1;
        return std::chrono::ceil<std::chrono::milliseconds>(
            std::chrono::duration<double>(std::clamp(seconds, 0.0, longest)));
    }

    std::shared_ptr<Connection> connection_;
    bool has_ended_ = false;
};

// Gives a Feed, when the cluster knows of it.
py::object subscribe(const std::shared_ptr<Connection> &connection, py::handle scope,
                     const std::string &pattern, const debros::SubscribeOptions &options);
// The same for changes of keys.
py::object watch(const std::shared_ptr<Connection> &connection, py::handle scope,
                 const std::string &key, const debros::WatchOptions &options);

} // namespace binding
