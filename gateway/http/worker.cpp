#include "gateway/http/worker.hpp"

#include "gateway/http/refusal.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <system_error>

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace gateway
{

Worker::Worker(Loop &loop)
    : loop_(loop), finished_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE))
{
    if (finished_fd_ < 0 ||
        !loop_.watch(finished_fd_, EPOLLIN, [this] { finish_one(); })) {
        std::string cause = std::generic_category().message(errno);
        ::close(finished_fd_);
        throw Refusal(DEBROS_EIO, "the HTTP server gets no descriptor: " + cause);
    }
}

Worker::~Worker()
{
    {
        std::lock_guard<std::mutex> guard(lock_);
        ends_ = true;
    }
    has_news_.notify_one();
    if (thread_) {
        pthread_join(*thread_, nullptr);
    }
    loop_.unwatch(finished_fd_);
    ::close(finished_fd_);
}

void Worker::start()
{
    constexpr std::size_t stack_bytes = 4U << 20U; // Jansson recurses 2,048 times
    auto serve = [](void *self) -> void * {
        static_cast<Worker *>(self)->serve();
        return nullptr;
    };
    sigset_t all; // the main thread takes them
    sigset_t before;
    pthread_attr_t attributes;
    pthread_t thread{};
    sigfillset(&all);
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, stack_bytes);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    int err = pthread_create(&thread, &attributes, serve, this);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    pthread_attr_destroy(&attributes);
    if (err != 0) {
        throw std::bad_alloc();
    }
    thread_ = thread;
}

void Worker::run(Task work, Done done, const std::string &owner)
{
    if (!thread_) {
        start();
    }
    std::list<Job> one; // a function may call run() when it is destroyed
    one.push_back({std::move(work), std::move(done), owner, 0, nullptr});
    n_jobs_++;
    std::lock_guard<std::mutex> guard(lock_);
    std::uint64_t &round = one.front().round;
    for (const Job &job : waiting_) {
        round = round == 0 || job.owner == owner ? job.round + 1 : round;
    }
    auto is_later = [round](const Job &job) { return job.round >= round; };
    waiting_.splice(std::find_if(waiting_.begin(), waiting_.end(), is_later), one);
    has_news_.notify_one();
}

bool Worker::has_waiting(const std::string &owner)
{
    std::lock_guard<std::mutex> guard(lock_);
    return !waiting_.empty() &&
           std::any_of(std::next(waiting_.begin()), waiting_.end(),
                       [&owner](const Job &job) { return job.owner == owner; });
}

void Worker::serve()
{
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

void Worker::finish_one()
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
