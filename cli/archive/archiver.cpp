#include "archive/archiver.hpp"

#include "archive/follower.hpp"
#include "archive/moment.hpp"
#include "archive/retention.hpp"

#include <algorithm>
#include <deque>
#include <list>
#include <utility>

namespace cli::archive
{

// What the cluster has heard of an archive, and how far the one at this URL goes.
struct ArchiveEnds {
    int64_t noted_ms = 0;
    int64_t stored_ms = 0; // in the log of group 0
};

namespace
{

// With a note, and a survey or retention, these are max_jobs.
constexpr size_t max_rounds_at_once = 4;
constexpr size_t max_sets_at_once = 2;
constexpr size_t max_failing_rounds = 2; // Groups without a leader leave room for others.
constexpr int max_errors_of_once = 5;
constexpr size_t max_notices = 1000;
constexpr int64_t retry_pause_ms = 1000;
constexpr int64_t retry_part_ms = 5000;
constexpr int64_t repeat_warning_ms = 60000;
constexpr int64_t least_note_ms = 2000; // A note has whole seconds.
constexpr int64_t missed_notes = 3;     // Then `health` is degraded.
constexpr int64_t never_ms = INT64_MAX;

bool lacks_any(Bucket &bucket, const std::vector<std::string> &names)
{
    return std::any_of(names.begin(), names.end(),
                       [&](const std::string &name) { return !bucket.get(name); });
}

// Empty: the bucket is down.
std::optional<ArchiveEnds> read_ends(Source &source, Bucket &bucket)
{
    try {
        ArchiveEnds ends{source.last_note_ms()};
        if (ends.noted_ms != 0) {
            Logs logs = list_logs(bucket, log_folder(0));
            ends.stored_ms = logs.empty() ? 0 : logs.at(0).newest().time_ms;
        }
        return ends;
    } catch (const Failure &) {
        return std::nullopt;
    }
}

} // namespace

// Work of which one job at a time is out.
struct Duty {
    bool is_out = false;
    int64_t due_ms = 0;
    int n_errors = 0; // in a row
    int64_t warned_ms = 0;
};

struct GroupWork : Duty {
    std::shared_ptr<Follower> follower;
    Follower::News news;
    std::deque<WantedSet> wanted;
    std::map<std::string, Duty> failed; // sets
    bool is_live = false;               // Group 0 names it as the home of a namespace.
    bool is_drained = false;            // All its namespaces have their mark `left`.
    bool is_awaited = false;            // A set needs one more round.
    bool is_silent = false;             // Its leader has not answered the last round.
    bool is_in_doubt = false;           // Its rounds do not know of a loss yet.
    uint64_t n_rounds = 0;              // that have begun
    uint64_t good_round = 0;            // the last of them that has worked
    uint64_t history_from = 0;
    uint64_t stored = 0;
    uint64_t listed = 0;   // the last entry in the bucket, by the last survey
    uint64_t surveyed = 0; // `stored` when the last survey began
    int64_t until_ms = 0;
    int64_t goal_ms = never_ms; // with `once`: the time of its first round
};

struct SetWork : Duty {
    uint32_t group = 0;
    std::string ns;
    bool is_urgent = false;
    std::shared_ptr<SetWriter> writer;
    uint64_t stored = 0;   // of its group, before it asked for its view
    uint64_t n_rounds = 0; // of its group, when it had the view
};

void Archiver::Job::run(Source &source, const Store &store)
{
    try {
        work_(source, store);
    } catch (const Fatal &fatal) {
        error_ = fatal;
        is_fatal_ = true;
    } catch (const Failure &failure) {
        error_ = failure;
    } catch (const std::exception &error) {
        error_.emplace(exit_failed, error.what());
        is_fatal_ = true;
    }
}

class Archiver::Machine
{
  public:
    explicit Machine(const Settings &settings) : settings_(settings)
    {
    }

    std::unique_ptr<Job> poll()
    {
        if (now.steady_ms < silent_until_ms_) {
            deadline_ms = silent_until_ms_;
            return nullptr;
        }
        deadline_ms = never_ms;
        if (phase_ == yielding && n_out_ == 0) {
            groups_.clear();
            sets_.clear();
            noted_samples_.clear();
            phase_ = waiting;
        }
        // It stays the owner during a long first listing.
        if ((phase_ == waiting || phase_ == listing) && is_due(claim_)) {
            return claim();
        }
        if ((phase_ == listing || phase_ == working) && !retention_.is_out &&
            is_due(survey_)) {
            return survey();
        }
        if (phase_ != working) {
            return nullptr;
        }
        if (auto job = next_round()) {
            return job;
        }
        if (auto job = next_set_step()) {
            return job;
        }
        // The last note stays while it catches up. But without any note, `health` would
        // not know of an archive that never gets whole.
        bool is_late = now.steady_ms - working_ms_ >= missed_notes * note_interval_ms();
        note_.due_ms = is_late && is_current() ? 0 : note_.due_ms;
        if (!settings_.once && (is_current() || is_late) && is_due(note_)) {
            return note();
        }
        bool may_retain = settings_.once ? has_all() : leader_ms_ != 0;
        return may_retain && !survey_.is_out && is_due(retention_) ? retention()
                                                                   : nullptr;
    }

    int64_t until() const
    {
        int64_t until_ms = never_ms;
        for (const auto &[id, group] : groups_) {
            if (group.is_live || !group.is_drained) {
                until_ms = std::min(until_ms, group.until_ms);
            }
        }
        return until_ms == never_ms ? 0 : until_ms;
    }

    bool is_finished() const
    {
        return phase_ == working && n_out_ == 0 && retention_.due_ms == never_ms &&
               has_all();
    }

    Now now;
    int64_t deadline_ms = 0;
    std::vector<Notice> notices;

  private:
    // The archiver that has group 0 does all the work.
    enum Phase { waiting, listing, working, yielding };
    using Work = std::function<void(Source &, const Store &)>;
    using Then = std::function<void(const Failure *)>;

    bool is_due(const Duty &duty)
    {
        if (!duty.is_out) {
            deadline_ms = std::min(deadline_ms, duty.due_ms);
        }
        return !duty.is_out && duty.due_ms <= now.steady_ms;
    }

    std::unique_ptr<Job> hand_out(Duty &duty, Work work, Then then)
    {
        duty.is_out = true;
        n_out_++;
        auto job = std::make_unique<Job>();
        job->work_ = std::move(work);
        job->then_ = [this, &duty, then = std::move(then)](const Failure *error) {
            duty.is_out = false;
            n_out_--;
            if (phase_ != yielding) {
                then(error);
            }
        };
        return job;
    }

    void tell(bool is_warning, std::string text)
    {
        if (notices.size() < max_notices) {
            notices.push_back({is_warning, std::move(text)});
        }
    }

    // A round that fails finds the same in each try.
    void tell_warnings(std::vector<std::string> &warnings)
    {
        if (now.steady_ms - told_ms_ >= repeat_warning_ms || told_.size() > max_notices) {
            told_.clear();
            told_ms_ = now.steady_ms;
        }
        for (std::string &text : std::exchange(warnings, {})) {
            if (told_.insert(text).second) {
                tell(true, std::move(text));
            }
        }
    }

    // After an error, the duty is soon due again.
    bool has_worked(Duty &duty, const std::string &what, const Failure *error)
    {
        if (error == nullptr) {
            if (std::exchange(duty.n_errors, 0) > 0) {
                tell(false, what + " works again");
            }
            return true;
        }
        if (++duty.n_errors >= max_errors_of_once && settings_.once) {
            throw Failure(error->code(), what + ": " + error->what());
        }
        if (duty.n_errors == 1 || now.steady_ms - duty.warned_ms >= repeat_warning_ms) {
            duty.warned_ms = now.steady_ms;
            tell(true, what + " has failed, and is tried again: " + error->what());
        }
        duty.due_ms =
            now.steady_ms + std::min(settings_.every_ms, retry_pause_ms * duty.n_errors);
        return false;
    }

    // Each request renews the claim. But another archiver may reach the bucket.
    void watch_bucket(bool has_failed)
    {
        failing_ms_ = has_failed ? std::min(failing_ms_, now.steady_ms) : never_ms;
        if (!settings_.once && failing_ms_ <= now.steady_ms - settings_.hold_ms()) {
            int64_t pause_ms = settings_.hold_ms() + 2 * settings_.every_ms;
            silent_until_ms_ = now.steady_ms + pause_ms;
            failing_ms_ = never_ms;
            tell(false, "this archiver pauses for " + std::to_string(pause_ms / 1000) +
                            " s, so that another one can take over");
        }
    }

    // What it knows of the bucket gets old while the other one works.
    void yield(int64_t pause_ms)
    {
        phase_ = yielding;
        leader_ms_ = 0;
        failing_ms_ = never_ms;
        claim_.due_ms = now.steady_ms + pause_ms;
    }

    bool was_overtaken(const GroupWork &group, const Failure *error)
    {
        if (error == nullptr || !group.follower->is_overtaken) {
            return false;
        }
        tell(false, error->what() + std::string(": it lists the bucket again"));
        yield(0);
        return true;
    }

    bool must_yield(const Failure *error)
    {
        if (error == nullptr || error->code() != exit_conflict) {
            return false;
        }
        if (settings_.once) {
            throw Failure(exit_unavailable,
                          "another archiver is at work: stop it, or wait "
                          "for it with `debros archive status --until`");
        }
        if (!std::exchange(is_second_, true)) {
            tell(false, "another archiver is at work; this one takes over when it ends. "
                        "Give both the same URL: a cluster can have only one archive");
        }
        yield(settings_.every_ms);
        return true;
    }

    // A note is a write of group 0, so the archive that it is about has objects as new.
    void warn_of_other_url(const ArchiveEnds &ends, const char *what)
    {
        if (ends.noted_ms - ends.stored_ms > missed_notes * note_interval_ms()) {
            tell(true, "the cluster is archived until " + moment_text(ends.noted_ms) +
                           ", but this URL " +
                           (ends.stored_ms != 0 ? "ends at " + moment_text(ends.stored_ms)
                                                : "has no log") +
                           ": " + what + ". Give all archivers the same URL");
        }
    }

    std::unique_ptr<Job> claim()
    {
        claim_.due_ms = now.steady_ms + settings_.every_ms;
        auto seen = std::make_shared<std::optional<ArchiveEnds>>();
        bool compares = is_second_ && now.steady_ms >= compare_ms_;
        auto work = [seen, compares](Source &source, const Store &store) {
            if (compares) {
                *seen = read_ends(source, store.bucket());
            }
            source.log(0, Source::from_now);
        };
        if (compares) { // A listing can be long.
            compare_pause_ms_ = std::min(
                std::max(2 * compare_pause_ms_, note_interval_ms()), settings_.survey_ms);
            compare_ms_ = now.steady_ms + compare_pause_ms_;
        }
        return hand_out(claim_, work, [this, seen](const Failure *error) {
            if (*seen && error != nullptr && error->code() == exit_conflict) {
                warn_of_other_url(**seen,
                                  "the archiver at work has another URL. This one "
                                  "gets nothing, and `health` does not judge it");
            }
            if (!must_yield(error) && has_worked(claim_, "asking the leader", error) &&
                phase_ == waiting) {
                phase_ = listing;
                survey_.due_ms = note_.due_ms = 0;
                if (std::exchange(is_second_, false)) {
                    tell(false, "this archiver takes over");
                }
            }
        });
    }

    GroupWork &group_work(uint32_t id)
    {
        GroupWork &group = groups_[id];
        if (!group.follower) {
            // A new archive needs no old entries, but the target of a move does.
            group.follower = std::make_shared<Follower>(
                id, settings_, is_new_ ? Source::from_now : Source::from_oldest);
        }
        return group;
    }

    std::unique_ptr<Job> survey()
    {
        n_surveys_++;
        for (auto &[id, group] : groups_) {
            group.surveyed = group.stored;
        }
        auto found = std::make_shared<Survey>();
        auto noted_ms = std::make_shared<int64_t>(0);
        bool takes_over = phase_ == listing && !settings_.once;
        auto work = [found, noted_ms, takes_over](Source &source, const Store &store) {
            *noted_ms = takes_over ? source.last_note_ms() : 0;
            Store::open_for(store.bucket(), store.key(), store.cluster_id());
            *found = take_survey(store);
        };
        return hand_out(survey_, work, [this, found, noted_ms](const Failure *error) {
            if (error != nullptr && error->code() == exit_conflict) {
                throw Failure(*error);
            }
            if (phase_ == listing) {
                watch_bucket(error != nullptr);
            }
            if (has_worked(survey_, "listing the bucket", error)) {
                auto home = found->find(0);
                bool has_log = home != found->end() && home->second.newest;
                warn_of_other_url({*noted_ms, has_log ? home->second.newest->time_ms : 0},
                                  "if that archive has another URL, it ends now, and "
                                  "`health` judges only this one");
                take_listing(*found);
            }
        });
    }

    void take_listing(Survey &found)
    {
        bool is_old = n_surveys_ < survey_after_loss_;
        survey_.due_ms = is_old ? 0 : now.steady_ms + settings_.survey_ms;
        if (phase_ == listing) {
            phase_ = working;
            working_ms_ = now.steady_ms;
            is_new_ = found.empty();
            group_work(0).is_live = true;
        }
        // Another archiver can have followed a group, but not up to its end.
        for (const auto &[id, listed] : found) {
            bool is_new = groups_.count(id) == 0;
            GroupWork &group = group_work(id);
            uint64_t last = listed.newest ? listed.newest->last : 0;
            if (is_new) {
                group.is_drained = listed.is_drained;
            } else if (!group.is_live && is_done(group) && !listed.is_drained &&
                       last > std::max(group.stored, group.listed)) {
                return yield(0);
            }
            group.listed = last;
        }
        for (auto at = groups_.begin(); at != groups_.end();) {
            bool is_over =
                is_done(at->second) && !at->second.is_live && found.count(at->first) == 0;
            at = is_over ? groups_.erase(at) : std::next(at);
        }
        for (auto &[id, group] : groups_) {
            GroupSurvey &listed = found[id];
            listed.number = n_surveys_;
            if (group.is_live &&
                (listed.newest ? listed.newest->last : 0) < group.surveyed) {
                listed.missing = group.surveyed;
            }
            group.news.survey = std::move(listed);
        }
    }

    bool has_reached_goal(const GroupWork &group) const
    {
        return settings_.once && group.is_live && group.until_ms >= group.goal_ms;
    }

    // It needs no more rounds.
    bool is_done(const GroupWork &group) const
    {
        return (group.is_live ? has_reached_goal(group) : group.is_drained) &&
               group.news.sets.empty() && !group.is_awaited && !group.is_out &&
               group.n_errors == 0;
    }

    bool has_all() const
    {
        return sets_.empty() &&
               std::all_of(groups_.begin(), groups_.end(), [this](const auto &item) {
                   return is_done(item.second) && item.second.wanted.empty();
               });
    }

    std::unique_ptr<Job> next_round()
    {
        size_t n_rounds = 1; // Group 0 always has room: its silence would end the claim.
        size_t n_failing = 0;
        for (const auto &[id, group] : groups_) {
            n_rounds += group.is_out && id != 0;
            n_failing += group.is_out && group.n_errors > 0;
        }
        auto next = groups_.end();
        for (auto at = groups_.begin(); at != groups_.end(); ++at) {
            const GroupWork &group = at->second;
            bool has_room = n_rounds < max_rounds_at_once &&
                            (group.n_errors == 0 || n_failing < max_failing_rounds);
            // Group 0 tells which others are live.
            bool may_run = at->first == 0 || (has_room && leader_ms_ != 0);
            if (may_run && !is_done(group) && is_due(group) &&
                (next == groups_.end() || group.due_ms < next->second.due_ms)) {
                next = at;
            }
        }
        if (next == groups_.end()) {
            return nullptr;
        }
        auto &[id, group] = *next;
        for (const SetWork &set : sets_) {
            group.news.has_views |= set.group == id;
        }
        group.is_awaited = false;
        group.n_rounds++;
        group.follower->take(std::exchange(group.news, {}));
        group.due_ms = now.steady_ms + settings_.every_ms;
        bool may_be_gone = std::exchange(group.is_silent, false) && !group.is_live;
        return may_be_gone ? close_if_gone(id, group) : round(id, group);
    }

    std::unique_ptr<Job> round(uint32_t id, GroupWork &group)
    {
        std::set<std::string> resting;
        for (auto at = group.failed.begin(); at != group.failed.end();) {
            if (at->second.due_ms > now.steady_ms) {
                resting.insert(at->first);
            }
            bool is_over = at->second.due_ms + day_ms < now.steady_ms;
            at = is_over ? group.failed.erase(at) : std::next(at);
        }
        auto outcome = std::make_shared<Follower::Outcome>();
        auto work = [outcome, resting, follower = group.follower,
                     unix_ms = now.unix_ms](Source &source, const Store &store) {
            *outcome = follower->round(source, store, unix_ms, resting);
        };
        return hand_out(group, work, [this, id, &group, outcome](const Failure *error) {
            tell_warnings(group.follower->warnings);
            if (id == 0) {
                watch_bucket(error != nullptr && !group.follower->awaits_leader);
            }
            group.is_silent = error != nullptr && group.follower->awaits_leader;
            if (!was_overtaken(group, error) && (id != 0 || !must_yield(error)) &&
                has_worked(group, "archiving the log of group " + std::to_string(id),
                           error)) {
                take_outcome(id, group, *outcome);
            }
        });
    }

    void take_outcome(uint32_t id, GroupWork &group, Follower::Outcome &outcome)
    {
        if (!has_reached_goal(group)) {
            group.wanted.clear();
            for (WantedSet &wanted : outcome.wanted) {
                auto is_same = [&](const SetWork &set) {
                    return set.group == id && set.ns == wanted.ns;
                };
                if (group.news.sets.count(wanted.ns) == 0 &&
                    std::none_of(sets_.begin(), sets_.end(), is_same)) {
                    group.wanted.push_back(std::move(wanted));
                }
            }
        }
        group.stored = outcome.stored;
        group.good_round = group.n_rounds;
        group.history_from = outcome.history_from;
        for (SetWork &set : sets_) {
            if (set.group == id && !set.is_out && set.writer->awaits_log() &&
                is_in_log(set)) {
                set.due_ms = now.steady_ms;
            }
        }
        group.is_drained = outcome.is_empty;
        group.goal_ms = std::min(group.goal_ms, outcome.time_ms);
        group.is_in_doubt &= outcome.survey < survey_after_loss_;
        int64_t until_ms =
            std::max(outcome.has_lost ? 0 : group.until_ms, outcome.until_ms);
        group.until_ms = group.is_in_doubt ? 0 : std::min(until_ms, outcome.time_ms);
        if (!outcome.is_at_head) {
            group.due_ms = now.steady_ms;
        }
        if (id == 0) {
            leader_ms_ = outcome.time_ms;
            samples_ = std::move(outcome.samples);
            for (auto &[other, work] : groups_) {
                work.is_live = other == 0;
            }
            for (uint32_t other : outcome.groups) {
                group_work(other).is_live = true;
            }
            is_new_ = false;
        }
    }

    // A group that has ended is as silent as one without a majority, so group 0 decides.
    std::unique_ptr<Job> close_if_gone(uint32_t id, GroupWork &group)
    {
        auto is_gone = std::make_shared<bool>(false);
        auto work = [id, is_gone, follower = group.follower](Source &source,
                                                             const Store &store) {
            *is_gone = !source.has_group(id);
            if (*is_gone) {
                follower->close(store);
            }
        };
        return hand_out(group, work, [this, id, &group, is_gone](const Failure *error) {
            tell_warnings(group.follower->warnings);
            if (!*is_gone && error == nullptr) {
                group.due_ms = now.steady_ms;
            } else if (!was_overtaken(group, error)) {
                group.wanted.clear();
                group.n_errors = error != nullptr ? group.n_errors : 0;
                group.is_drained = has_worked(
                    group, "looking for the end of group " + std::to_string(id), error);
            }
        });
    }

    // Groups take turns. One place stays free for sets that end a gap.
    void begin_set()
    {
        for (bool is_urgent : {true, false}) {
            auto at = groups_.upper_bound(last_set_group_);
            for (size_t n = groups_.size(); n > 0; n--, ++at) {
                at = at == groups_.end() ? groups_.begin() : at;
                auto &wanted = at->second.wanted;
                bool has_room = sets_.size() < max_sets_at_once &&
                                (is_urgent || sets_.empty() || sets_.front().is_urgent);
                if (has_room && at->second.n_errors == 0 && !wanted.empty() &&
                    wanted.front().is_urgent == is_urgent) {
                    last_set_group_ = at->first;
                    sets_.push_back({{},
                                     at->first,
                                     wanted.front().ns,
                                     is_urgent,
                                     std::make_shared<SetWriter>(
                                         at->first, wanted.front(), settings_.writer),
                                     at->second.stored});
                    wanted.pop_front();
                    return;
                }
            }
        }
    }

    // A round counts if it has begun after the view. A set at the very end of the log
    // needs none: if it is of another history, the next round puts a skip behind it.
    LogProof proof_for(const SetWork &set) const
    {
        auto at = groups_.find(set.group);
        if (at == groups_.end()) {
            return {0, 0, true};
        }
        const GroupWork &group = at->second;
        bool is_at_end = group.good_round == group.n_rounds &&
                         group.stored == set.writer->name().index;
        return {std::max(set.stored, group.history_from),
                is_at_end || group.good_round > set.n_rounds ? group.stored : 0,
                group.n_errors > 0};
    }

    bool is_in_log(const SetWork &set) const
    {
        return set.writer->name().index <= proof_for(set).last;
    }

    void plan_next_step(SetWork &set, bool had_view, bool has_failed)
    {
        bool waits = set.writer->awaits_log() && !is_in_log(set);
        if (waits || has_failed) {
            set.due_ms = now.steady_ms + std::min(settings_.every_ms, retry_part_ms);
        }
        if (auto at = groups_.find(set.group); at != groups_.end()) {
            GroupWork &group = at->second;
            set.n_rounds = had_view ? set.n_rounds : group.n_rounds;
            if (waits && group.n_errors == 0) {
                group.is_awaited = true;
                group.due_ms = std::min(group.due_ms, now.steady_ms);
            }
        }
    }

    std::unique_ptr<Job> next_set_step()
    {
        begin_set();
        auto set = std::find_if(sets_.begin(), sets_.end(),
                                [this](const SetWork &work) { return is_due(work); });
        if (set == sets_.end()) {
            return nullptr;
        }
        auto work = [writer = set->writer, proof = proof_for(*set)](Source &source,
                                                                    const Store &store) {
            writer->step(source, store, proof);
        };
        bool had_view = set->writer->has_view();
        return hand_out(*set, work, [this, set, had_view](const Failure *error) {
            tell_warnings(set->writer->warnings);
            if (set->writer->result() || set->writer->has_given_up()) {
                SetWork ended = std::move(*set);
                sets_.erase(set);
                end_set(ended, error);
            } else {
                plan_next_step(*set, had_view, error != nullptr);
            }
        });
    }

    void end_set(const SetWork &set, const Failure *error)
    {
        auto at = groups_.find(set.group);
        if (at == groups_.end()) {
            return;
        }
        GroupWork &group = at->second;
        Duty &duty = group.failed[set.ns];
        has_worked(duty, "archiving the pages of " + set.ns, error);
        const auto &tip = set.writer->result();
        if (!tip) {
            // Each try can leave parts in the bucket.
            int64_t pause_ms = (duty.due_ms - now.steady_ms)
                               << std::min(duty.n_errors - 1, 9);
            duty.due_ms =
                settings_.once ? 0 : now.steady_ms + std::min(pause_ms, hour_ms);
            return;
        }
        group.failed.erase(set.ns);
        (group.news.sets[set.ns] = *tip).surveys = n_surveys_;
        if (group.wanted.empty()) { // The next log object makes the set count.
            group.due_ms = std::min(group.due_ms, now.steady_ms);
        }
    }

    int64_t note_interval_ms() const
    {
        return std::max(idle_rounds * settings_.every_ms, least_note_ms);
    }

    // `health` would accept this note until the next one.
    bool is_current() const
    {
        int64_t until_ms = until();
        return until_ms != 0 &&
               leader_ms_ - until_ms <= (missed_notes - 1) * note_interval_ms();
    }

    // Only a new listing tells what the bucket still has.
    void doubt_all()
    {
        noted_samples_.clear();
        survey_.due_ms = 0;
        survey_after_loss_ = n_surveys_ + 1;
        for (auto &[id, group] : groups_) {
            group.is_in_doubt = true;
            group.until_ms = 0;
        }
    }

    // A bucket that was emptied, or replaced by an old copy, still takes each object. So
    // a note first reads some objects of the note before. An error can hide a loss: S3
    // answers 403 for a missing object if the key may not list.
    std::unique_ptr<Job> note()
    {
        int64_t interval_ms = note_interval_ms();
        note_.due_ms = now.steady_ms + interval_ms;
        working_ms_ = is_current() ? now.steady_ms : working_ms_;
        auto has_lost = std::make_shared<bool>(false);
        int64_t until_ms = until();
        auto work = [has_lost, interval_ms, until_ms,
                     samples = noted_samples_](Source &source, const Store &store) {
            *has_lost = until_ms != 0 && lacks_any(store.bucket(), samples);
            if (!*has_lost) {
                source.note(until_ms, interval_ms);
            }
        };
        return hand_out(
            note_, work,
            [this, has_lost, until_ms, samples = samples_](const Failure *error) {
                if (*has_lost) {
                    doubt_all();
                } else if (error == nullptr && until_ms != 0) {
                    noted_samples_ = samples;
                }
                has_worked(note_, "setting archived_until", error);
            });
    }

    std::unique_ptr<Job> retention()
    {
        auto out = std::make_shared<Retained>();
        auto work = [out, settings = settings_,
                     time_ms = std::min(leader_ms_, now.unix_ms)](Source &source,
                                                                  const Store &store) {
            retain(*out, store, settings,
                   {time_ms, source.groups(), source.namespaces()});
        };
        return hand_out(retention_, work, [this, out](const Failure *error) {
            retention_.due_ms =
                settings_.once ? never_ms : now.steady_ms + retention_step_ms(settings_);
            tell_warnings(out->warnings);
            if (error != nullptr) {
                tell(true, std::string("old objects stay: ") + error->what());
            }
            if (out->n_deleted > 0) {
                tell(false, "old objects deleted: " + std::to_string(out->n_deleted));
            }
            for (auto &[id, names] : out->damaged) {
                if (auto at = groups_.find(id); at != groups_.end()) {
                    at->second.news.damaged.merge(names);
                    at->second.until_ms = settings_.once ? 0 : at->second.until_ms;
                }
            }
        });
    }

    Settings settings_;
    Phase phase_ = waiting;
    bool is_second_ = false;
    bool is_new_ = false;
    size_t n_out_ = 0;
    uint64_t n_surveys_ = 0;
    uint64_t survey_after_loss_ = 0;
    int64_t leader_ms_ = 0;         // of the last round of group 0
    int64_t failing_ms_ = never_ms; // Since then, the bucket fails.
    int64_t working_ms_ = 0;        // when it began, or last noted a current archive
    int64_t silent_until_ms_ = 0;
    int64_t compare_ms_ = 0; // A second archiver then looks whether its URL is in use.
    int64_t compare_pause_ms_ = 0;
    std::set<std::string> told_; // warnings since `told_ms_`
    int64_t told_ms_ = 0;
    std::vector<std::string> samples_; // of the last round of group 0
    std::vector<std::string> noted_samples_;
    Duty claim_;
    Duty survey_;
    Duty note_;
    Duty retention_;
    std::map<uint32_t, GroupWork> groups_;
    std::list<SetWork> sets_;
    uint32_t last_set_group_ = 0;
};

Archiver::Archiver(const Settings &settings)
    : machine_(std::make_unique<Machine>(settings))
{
}

Archiver::~Archiver() = default;

std::unique_ptr<Archiver::Job> Archiver::poll(Now now)
{
    machine_->now = now;
    return machine_->poll();
}

void Archiver::done(std::unique_ptr<Job> job, Now now)
{
    const std::optional<Failure> &error = job->error_;
    if (error && job->is_fatal_) {
        throw Failure(*error);
    }
    machine_->now = now;
    machine_->deadline_ms = now.steady_ms;
    job->then_(error ? &*error : nullptr);
}

int64_t Archiver::deadline() const
{
    return machine_->deadline_ms;
}

std::vector<Notice> Archiver::take_notices()
{
    return std::exchange(machine_->notices, {});
}

int64_t Archiver::archived_until() const
{
    return machine_->until();
}

bool Archiver::is_finished() const
{
    return machine_->is_finished();
}

} // namespace cli::archive
