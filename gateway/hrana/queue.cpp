#include "gateway/hrana/queue.hpp"

#include "gateway/hrana/limits.hpp"

#include <utility>

namespace gateway::hrana
{
namespace
{

constexpr int queue_look_ms = 100; // for clients that have left or waited too long

} // namespace

Queue::Queue(Context &context, Streams &streams)
    : context_(context), streams_(streams), next_look_(context.loop)
{
    streams_.on_release([this] {
        if (!waiters_.empty()) {
            has_freed_place_ = true;
            next_look_.start(0, [this] { admit(); });
        }
    });
}

Queue::~Queue()
{
    streams_.on_release(nullptr);
}

bool Queue::hold(Exchange &exchange, Task start)
{
    if (has_freed_place_) {
        admit();
    }
    // Each waiter has a connection, and each open stream needs one to come to its end.
    if (streams_.has_place(exchange.caller()->peer()) ||
        waiters_.size() + streams_.count() >= context_.settings.max_connections) {
        return false;
    }
    if (waiters_.empty()) {
        next_look_.start(queue_look_ms, [this] { admit(); });
    }
    waiters_.push_back({exchange.shared_from_this(), std::move(start),
                        Clock::now() + std::chrono::milliseconds(stream_wait_ms)});
    return true;
}

void Queue::admit()
{
    has_freed_place_ = false;
    next_look_.start(queue_look_ms, [this] { admit(); });
    Clock::time_point now = Clock::now();
    for (auto at = waiters_.begin(); at != waiters_.end();) {
        Exchange &exchange = *at->exchange;
        if (exchange.is_gone()) {
            at = waiters_.erase(at);
        } else if (streams_.has_place(exchange.caller()->peer()) || now >= at->until ||
                   context_.is_stopping) {
            exchange.guard(at->start);
            at = waiters_.erase(at);
        } else {
            ++at;
        }
    }
    if (waiters_.empty()) {
        next_look_.stop();
    }
}

} // namespace gateway::hrana
