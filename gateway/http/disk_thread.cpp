#include "gateway/http/disk_thread.hpp"

#include "gateway/http/refusal.hpp"

#include <cerrno>
#include <csignal>
#include <system_error>

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace gateway
{

DiskThread::DiskThread(Loop &loop)
    : loop_(loop), finished_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE))
{
    try {
        if (finished_fd_ < 0 ||
            !loop_.watch(finished_fd_, EPOLLIN, [this] { finish_one(); })) {
            throw std::system_error(errno, std::generic_category());
        }
        thread_ = std::thread([this] { serve(); });
    } catch (const std::system_error &error) {
        loop_.unwatch(finished_fd_);
        ::close(finished_fd_);
        throw Refusal(DEBROS_EIO,
                      std::string("the HTTP server gets no thread: ") + error.what());
    }
}

DiskThread::~DiskThread()
{
    {
        std::lock_guard<std::mutex> guard(lock_);
        ends_ = true;
    }
    has_news_.notify_one();
    thread_.join();
    loop_.unwatch(finished_fd_);
    ::close(finished_fd_);
}

void DiskThread::run(Task work, Done done)
{
    std::list<Job> one; // a function may call run() when it is destroyed
    one.push_back({std::move(work), std::move(done), nullptr});
    n_jobs_++;
    std::lock_guard<std::mutex> guard(lock_);
    waiting_.splice(waiting_.end(), one);
    has_news_.notify_one();
}

void DiskThread::serve()
{
    sigset_t all; // the main thread takes them
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    std::unique_lock<std::mutex> guard(lock_);
    while (!ends_ || !waiting_.empty()) {
        if (waiting_.empty()) {
            has_news_.wait(guard, [this] { return ends_ || !waiting_.empty(); });
            continue;
        }
        Job &job = waiting_.front();
        guard.unlock();
        try {
            job.work();
        } catch (const std::exception &) {
            job.failure = std::current_exception();
        }
        guard.lock();
        finished_.splice(finished_.end(), waiting_, waiting_.begin());
        ::eventfd_write(finished_fd_, 1);
    }
}

void DiskThread::finish_one()
{
    std::list<Job> one;
    eventfd_t count = 0;
    if (::eventfd_read(finished_fd_, &count) != 0) {
        return;
    }
    {
        std::lock_guard<std::mutex> guard(lock_);
        one.splice(one.end(), finished_, finished_.begin());
    }
    n_jobs_--;
    if (const Job &job = one.front(); job.done) {
        job.done(job.failure);
    }
}

} // namespace gateway
