// The thread that uses files for the gateway, so that the loop never waits for a disk.
#pragma once
#include "gateway/http/loop.hpp"

#include <condition_variable>
#include <exception>
#include <list>
#include <thread>

namespace gateway
{

class DiskThread
{
  public:
    // It gets what the work has thrown.
    using Done = std::function<void(const std::exception_ptr &)>;

    explicit DiskThread(Loop &loop); // throws Refusal
    ~DiskThread();                   // waits for all work, but runs no `done`
    DiskThread(const DiskThread &) = delete;
    DiskThread &operator=(const DiskThread &) = delete;

    // All work runs in its order. Then the loop runs `done`, and destroys both functions.
    // The callers bound the length of the queue.
    void run(Task work, Done done = nullptr);
    bool is_busy() const
    {
        return n_jobs_ > 0;
    }

  private:
    struct Job {
        Task work;
        Done done;
        std::exception_ptr failure;
    };

    void serve();
    void finish_one();

    Loop &loop_;
    int finished_fd_; // counts the finished jobs
    std::size_t n_jobs_ = 0;
    std::mutex lock_; // for the members below
    std::condition_variable has_news_;
    std::list<Job> waiting_;
    std::list<Job> finished_;
    bool ends_ = false;
    std::thread thread_;
};

} // namespace gateway
