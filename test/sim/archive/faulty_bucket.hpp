// For a fiber, a call takes time, and can fail before or after its effect. The judge gets
// its answers at once.
#pragma once
#include "archive/bucket.hpp"
#include "archive/names.hpp"
#include "errors.hpp"
#include "fiber.hpp"
#include "seam.h"

#include <map>
#include <set>

inline bool one_in(int n)
{
    return sim_archive_pick(n) == 0;
}

inline void trace(const std::string &line)
{
    sim_archive_trace(line.c_str());
}

class SimBucket : public cli::archive::Bucket
{
  public:
    void put(const std::string &name, std::string_view bytes) override
    {
        travel();
        trace("put " + name);
        objects_[name] = bytes;
        travel();
    }

    std::optional<std::string> get(const std::string &name) override
    {
        travel();
        auto at = objects_.find(name);
        return at != objects_.end() ? std::optional(at->second) : std::nullopt;
    }

    void remove(const std::string &name) override
    {
        travel();
        trace("remove " + name);
        n_removed += objects_.erase(name);
        travel();
    }

    // As at S3, objects come and go during a listing.
    void list(const std::string &prefix, const std::string &start_after,
              const Found &found) override
    {
        std::string name = std::max(prefix, start_after);
        for (int n = 0;; n++) {
            if (n % page_names == 0) {
                travel();
            }
            auto at = objects_.upper_bound(name);
            if (at == objects_.end() || at->first.rfind(prefix, 0) != 0) {
                return;
            }
            name = at->first;
            if (!found(name, at->second.size())) {
                return;
            }
        }
    }

    void tick(bool has_faults, bool harms)
    {
        has_faults_ = has_faults;
        down_ticks_ =
            has_faults && one_in(1500) ? sim_archive_pick(400) : down_ticks_ - 1;
        if (has_faults && harms && objects_.size() > 1 && one_in(250)) {
            harm();
        }
    }

    // The name of a lost object can end with '*'. If the objects before it are gone too,
    // it has the first entry that the restore needs.
    bool has_harmed(const std::string &name) const
    {
        std::string begin = name.substr(0, name.find('*'));
        auto fits = [&](const std::string &text) { return text.rfind(begin, 0) == 0; };
        for (const std::string &text : harmed) {
            auto log = cli::archive::parse_log_name(text);
            while (log && log->first < log->last && !fits(log->text())) {
                log->first++;
            }
            if (!begin.empty() && fits(log ? log->text() : text)) {
                return true;
            }
        }
        return false;
    }

    std::set<std::string> harmed;
    size_t n_removed = 0;

  private:
    static constexpr int page_names = 50;

    void travel() const
    {
        Fiber *fiber = Fiber::current;
        if (fiber == nullptr) {
            return;
        }
        int ticks = has_faults_ && one_in(150) ? sim_archive_pick(100) : int{one_in(3)};
        if (ticks > 0) {
            fiber->wait([&ticks] { return ticks-- == 0; });
        }
        if (fiber->is_killed || (has_faults_ && (down_ticks_ > 0 || one_in(80)))) {
            throw cli::Failure(cli::exit_unavailable, "the bucket does not answer");
        }
    }

    // Not the first object, "archive": without it, the archiver rightly stops.
    void harm()
    {
        auto at = std::next(objects_.begin(),
                            1 + sim_archive_pick(static_cast<int>(objects_.size()) - 1));
        std::string &bytes = at->second;
        int how = bytes.empty() ? 0 : sim_archive_pick(4);
        trace((how < 2 ? "lose " : "damage ") + at->first);
        harmed.insert(at->first);
        if (how < 2) {
            objects_.erase(at);
        } else if (how == 2) {
            bytes.resize(bytes.size() / 2);
        } else {
            bytes[bytes.size() / 2]++;
        }
    }

    std::map<std::string, std::string> objects_;
    bool has_faults_ = false;
    int down_ticks_ = 0;
};
