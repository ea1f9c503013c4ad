// Decides what the archiver does next. It has no I/O, clock or thread: it hands out jobs.
//
//     while (auto job = archiver.poll(now)) {
//         job->run(source, store);
//         archiver.done(std::move(job), now);
//     }
#pragma once
#include "archive/settings.hpp"
#include "archive/source.hpp"
#include "archive/store.hpp"

namespace cli::archive
{

struct Now {
    int64_t steady_ms = 0;
    int64_t unix_ms = 0;
};

struct Notice {
    bool is_warning = false;
    std::string text;
};

class Archiver
{
  public:
    static constexpr size_t max_jobs = 8; // that are out at once

    // Jobs share nothing, so they can run on any threads and in any order.
    class Job
    {
      public:
        void run(Source &source, const Store &store); // It keeps its error for done().

      private:
        friend class Archiver;
        std::function<void(Source &, const Store &)> work_;
        std::function<void(const Failure *)> then_;
        std::optional<Failure> error_;
        bool is_fatal_ = false;
    };

    explicit Archiver(const Settings &settings);
    ~Archiver();

    std::unique_ptr<Job> poll(Now now);
    // It repeats what has failed. It throws Failure if another cluster or key has taken
    // the bucket, and with `once` after a few errors.
    void done(std::unique_ptr<Job> job, Now now);
    // The `steady_ms` of the next poll(), unless a job is done before.
    int64_t deadline() const;

    std::vector<Notice> take_notices();
    // All namespaces were in the bucket at this time. 0: not yet.
    int64_t archived_until() const;
    bool is_finished() const; // with `once`

  private:
    class Machine;
    std::unique_ptr<Machine> machine_;
};

} // namespace cli::archive
