#include "archive/job_threads.hpp"

namespace cli::archive
{

JobThreads::JobThreads(Source &source, const Store &store)
    : source_(source), store_(store)
{
}

JobThreads::~JobThreads()
{
    {
        std::lock_guard lock(mutex_);
        stops_ = true;
    }
    has_waiting_.notify_all();
    for (std::thread &thread : threads_) {
        thread.join();
    }
}

void JobThreads::start(std::unique_ptr<Archiver::Job> job)
{
    if (++n_out_ > threads_.size()) {
        threads_.emplace_back([this] { work(); });
    }
    std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(job));
    has_waiting_.notify_one();
}

std::unique_ptr<Archiver::Job> JobThreads::next(int64_t timeout_ms)
{
    std::unique_lock lock(mutex_);
    if (!has_done_.wait_for(lock, std::chrono::milliseconds(timeout_ms),
                            [this] { return !done_.empty(); })) {
        return nullptr;
    }
    auto job = std::move(done_.front());
    done_.pop_front();
    n_out_--;
    return job;
}

void JobThreads::work()
{
    std::unique_lock lock(mutex_);
    for (;;) {
        has_waiting_.wait(lock, [this] { return stops_ || !waiting_.empty(); });
        if (stops_) {
            return;
        }
        auto job = std::move(waiting_.front());
        waiting_.pop_front();
        lock.unlock();
        job->run(source_, store_);
        lock.lock();
        done_.push_back(std::move(job));
        has_done_.notify_one();
    }
}

} // namespace cli::archive
