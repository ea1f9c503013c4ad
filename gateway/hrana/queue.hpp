// Requests that would open one stream too many wait here, in their order.
#pragma once
#include "gateway/hrana/streams.hpp"

#include <list>
#include <memory>

namespace gateway::hrana
{

class Queue
{
  public:
    Queue(Context &context, Streams &streams);
    ~Queue();
    Queue(const Queue &) = delete;
    Queue &operator=(const Queue &) = delete;

    // False: the request need not wait, or the queue is full. Otherwise `start` runs in
    // Exchange::guard() when there is a place, or when the wait has been too long.
    bool hold(Exchange &exchange, Task start);

  private:
    struct Waiter {
        std::shared_ptr<Exchange> exchange;
        Task start;
        Clock::time_point until;
    };
    void admit();

    Context &context_;
    Streams &streams_;
    std::list<Waiter> waiters_;
    bool has_freed_place_ = false; // which the waiters have not seen yet
    Timer next_look_;
};

} // namespace gateway::hrana
