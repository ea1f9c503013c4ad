// A thread for work that the loop must not wait for. It starts with its first job.
#pragma once
#include "gateway/http/loop.hpp"

#include <condition_variable>
#include <exception>
#include <list>
#include <optional>
#include <string>

#include <pthread.h>

namespace gateway
{

class Worker
{
  public:
    // It gets what the work has thrown.
    using Done = std::function<void(const std::exception_ptr &)>;

    explicit Worker(Loop &loop); // throws Refusal
    ~Worker();                   // waits for all work, but runs no `done`
    Worker(const Worker &) = delete;
    Worker &operator=(const Worker &) = delete;

    // The work of one owner runs in its order, and owners take turns. Then the loop runs
    // `done`, and destroys both functions. The callers bound the length of the queue.
    // Throws std::bad_alloc, also if there is no thread.
    void run(Task work, Done done = nullptr, const std::string &owner = "");
    // Whether work of this owner waits behind other work.
    bool has_waiting(const std::string &owner);
    bool is_busy() const
    {
        return n_jobs_ > 0;
    }

  private:
    struct Job {
        Task work;
        Done done;
        std::string owner;
        std::uint64_t round = 0;
        std::exception_ptr failure;
    };

    void start();
    void serve();
    void finish_one();

    Loop &loop_;
    Wakeup has_finished_;
    std::size_t n_jobs_ = 0;
    std::optional<pthread_t> thread_;
    std::mutex lock_; // for the members below
    std::condition_variable has_news_;
    std::list<Job> waiting_; // by their rounds; the first one runs
    std::list<Job> finished_;
    bool ends_ = false;
};

} // namespace gateway
