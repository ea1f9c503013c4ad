// One process of `debros archive run`, with a fiber for each job.
#pragma once
#include "archive/archiver.hpp"
#include "archive/client_source.hpp"
#include "faulty_bucket.hpp"

#include <list>

class SimArchiver
{
  public:
    SimArchiver(int number, const cli::archive::Settings &settings, SimBucket &bucket,
                const cli::archive::Key &key)
        : number_(number), machine_(settings),
          source_(
              settings, [this](const std::string &request) { return fetch(request); },
              [this](const std::string &setting, uint64_t value) {
                  call([&] { return sim_archive_set(number_, setting.c_str(), value); });
              },
              [this] { return list_groups(); })
    {
        work_.emplace_back().fiber = std::make_unique<Fiber>([this, &bucket, &key] {
            try {
                store_ = cli::archive::Store::open_for(bucket, key, source_.cluster_id());
            } catch (const cli::Failure &) {
                is_killed_ = true; // Its service starts it again.
            }
        });
    }

    // False: it has ended.
    bool tick(cli::archive::Now now)
    {
        for (auto at = work_.begin(); at != work_.end();) {
            bool is_done = at->fiber->tick();
            if (is_done && at->job && !is_killed_) {
                machine_.done(std::move(at->job), now);
            }
            at = is_done ? work_.erase(at) : std::next(at);
        }
        bool is_due = store_ && !is_killed_ && machine_.deadline() <= now.steady_ms;
        while (auto job = is_due ? machine_.poll(now) : nullptr) {
            auto run = [this, job = job.get()] { job->run(source_, store_.value()); };
            work_.push_back({std::move(job), std::make_unique<Fiber>(run)});
        }
        for (const auto &notice : machine_.take_notices()) {
            trace("archiver " + std::to_string(number_) + ": " + notice.text);
            if (notice.text.find("differs from its archived") != std::string::npos) {
                sim_archive_fail(notice.text.c_str());
            }
        }
        return !is_killed_ || !work_.empty();
    }

    void kill()
    {
        trace("archiver " + std::to_string(number_) + " is killed");
        is_killed_ = true;
        for (Work &work : work_) {
            work.fiber->is_killed = true;
        }
    }

    int64_t archived_until() const
    {
        return machine_.archived_until();
    }

  private:
    struct Work {
        std::unique_ptr<cli::archive::Archiver::Job> job;
        std::unique_ptr<Fiber> fiber;
    };

    std::string fetch(const std::string &request) const
    {
        const auto *data = reinterpret_cast<const uint8_t *>(request.data());
        return call([&] { return sim_archive_fetch(number_, {data, request.size()}); });
    }

    std::vector<uint64_t> list_groups() const
    {
        std::vector<uint64_t> ids;
        call([&] { return sim_archive_list_groups(number_); },
             [&](sim_op *op) {
                 const debros_ns_info *info = sim_archive_groups(op);
                 for (size_t i = 0; i < info->n_groups; i++) {
                     ids.push_back(info->groups[i].id);
                 }
             });
        return ids;
    }

    static std::string call(const std::function<sim_op *()> &send,
                            const std::function<void(sim_op *)> &read = nullptr)
    {
        sim_op *op = nullptr;
        debros_bytes bytes{};
        Fiber &fiber = *Fiber::current;
        fiber.wait([&] {
            op = op == nullptr && !fiber.is_killed ? send() : op;
            return sim_archive_outcome(&bytes, op) <= 0;
        });
        int status = sim_archive_outcome(&bytes, op);
        std::string text(reinterpret_cast<const char *>(bytes.data), bytes.len);
        if (status == 0 && read) {
            read(op);
        }
        sim_archive_release(op);
        if (status == DEBROS_EINVAL || status == DEBROS_EPROTO ||
            status == DEBROS_ESTATE) {
            sim_archive_fail(("a member refuses the archiver: " + text).c_str());
        }
        if (status != 0) {
            throw cli::Failure(status == DEBROS_ENOTFOUND ? cli::exit_not_found
                                                          : cli::exit_unavailable,
                               text);
        }
        return text;
    }

    int number_;
    bool is_killed_ = false;
    cli::archive::Archiver machine_;
    cli::archive::ClientSource source_;
    std::optional<cli::archive::Store> store_;
    std::list<Work> work_;
};
