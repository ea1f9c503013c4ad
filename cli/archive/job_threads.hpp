// Threads for the jobs of the archiver.
#pragma once
#include "archive/archiver.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

namespace cli::archive
{

class JobThreads
{
  public:
    JobThreads(Source &source, const Store &store);
    ~JobThreads(); // It waits for the jobs that run.
    JobThreads(const JobThreads &) = delete;
    JobThreads &operator=(const JobThreads &) = delete;

    void start(std::unique_ptr<Archiver::Job> job);
    // A job that has run. Empty: the time is over.
    std::unique_ptr<Archiver::Job> next(int64_t timeout_ms);

  private:
    void work();

    Source &source_;
    const Store &store_;
    std::vector<std::thread> threads_; // at most Archiver::max_jobs
    size_t n_out_ = 0;
    std::mutex mutex_; // for the rest
    std::condition_variable has_waiting_;
    std::condition_variable has_done_;
    std::deque<std::unique_ptr<Archiver::Job>> waiting_;
    std::deque<std::unique_ptr<Archiver::Job>> done_;
    bool stops_ = false;
};

} // namespace cli::archive
