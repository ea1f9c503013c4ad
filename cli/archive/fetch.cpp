#include "archive/fetch.hpp"

#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace cli::archive
{
namespace
{

// A thread that fetches every `step`th object.
class FetchLane
{
  public:
    void start(size_t first, size_t step, size_t count,
               const std::function<TakeFetched(size_t)> &fetch)
    {
        thread_ = std::thread([this, first, step, count, &fetch] {
            for (size_t i = first; i < count && offer(attempt(fetch, i)); i += step) {
            }
        });
    }
    TakeFetched take()
    {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return ready_ != nullptr; });
        changed_.notify_one();
        return std::exchange(ready_, nullptr);
    }
    ~FetchLane()
    {
        {
            std::lock_guard lock(mutex_);
            is_over_ = true;
        }
        changed_.notify_one();
        if (thread_.joinable()) {
            thread_.join();
        }
    }

  private:
    static TakeFetched attempt(const std::function<TakeFetched(size_t)> &fetch, size_t i)
    {
        try {
            return fetch(i);
        } catch (...) {
            return [error = std::current_exception()]() -> bool {
                std::rethrow_exception(error);
            };
        }
    }
    bool offer(TakeFetched fetched)
    {
        std::unique_lock lock(mutex_);
        ready_ = std::move(fetched);
        changed_.notify_one();
        changed_.wait(lock, [this] { return ready_ == nullptr || is_over_; });
        return !is_over_;
    }

    std::mutex mutex_;
    std::condition_variable changed_;
    TakeFetched ready_;
    bool is_over_ = false;
    std::thread thread_;
};

} // namespace

void fetch_in_order(size_t count, size_t n_threads,
                    const std::function<TakeFetched(size_t)> &fetch)
{
    std::vector<FetchLane> lanes(count > 1 ? std::min(count, n_threads) : 0);
    for (size_t i = 0; i < lanes.size(); i++) {
        lanes[i].start(i, lanes.size(), count, fetch);
    }
    for (size_t i = 0; i < count; i++) {
        TakeFetched take = lanes.empty() ? fetch(i) : lanes[i % lanes.size()].take();
        if (!take()) {
            return;
        }
    }
}

} // namespace cli::archive
