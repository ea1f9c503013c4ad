#include "gateway/http/worker.hpp"

#include <algorithm>
#include <csignal>

namespace gateway
{

Worker::Worker(Loop &loop) : loop_(loop)
{
    if (!loop_.watch(has_finished_.fd(), POLLIN, [this] { finish_one(); })) {
        refuse_event_loop();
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
    loop_.unwatch(has_finished_.fd());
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
        if (finished_.size() == 1) {
            has_finished_.set();
        }
    }
}

void Worker::finish_one()
{
    std::list<Job> one;
    {
        std::lock_guard<std::mutex> guard(lock_);
        if (finished_.empty()) {
            return;
        }
        one.splice(one.end(), finished_, finished_.begin());
        if (finished_.empty()) {
            has_finished_.clear();
        }
    }
    n_jobs_--;
    if (const Job &job = one.front(); job.done) {
        job.done(job.failure);
    }
}

} // namespace gateway
