// The judge knows nothing of pages and sums. It reads each restored file with SQLite, and
// compares its rows with what the clients had sent and heard at that moment.
#include "archive/replay.hpp"
#include "archivers.hpp"

#include <algorithm>
#include <sqlite3.h>
#include <unistd.h>
#include <utility>

namespace
{

using namespace cli::archive;
using Rows = std::vector<std::string>;
using std::to_string;

constexpr int64_t look_ms = 1500; // A restore also takes so long, beside retention.
constexpr const char *names[] = {"a", "b", "c", "z", "default", "_system"};

void require(bool holds, const std::string &otherwise)
{
    if (!holds) {
        throw std::runtime_error(otherwise);
    }
}

// A table that is not there yet has no rows.
Rows query(const std::string &path, const char *sql)
{
    Rows rows;
    sqlite3 *db = nullptr;
    sqlite3_open_v2(("file:" + path + "?immutable=1").c_str(), &db,
                    SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
    auto add = [](void *to, int, char **cells, char **) {
        static_cast<Rows *>(to)->emplace_back(cells[0]);
        return 0;
    };
    int rc = sqlite3_exec(db, sql, add, &rows, nullptr);
    sqlite3_close(db);
    require(rc == SQLITE_OK || rc == SQLITE_ERROR, sqlite3_errstr(rc));
    return rows;
}

bool covers(const Spans &spans, int64_t from_ms, int64_t until_ms)
{
    return std::any_of(spans.begin(), spans.end(), [&](const Span &span) {
        return span.from_ms <= from_ms && until_ms <= span.until_ms;
    });
}

class Judge
{
  public:
    explicit Judge(sim_archive_kind kind) : kind_(kind), has_second_(one_in(2))
    {
        settings_.every_ms = one_in(2) ? 100 : 400;
        settings_.keep_ms = one_in(3) ? day_ms : 5000;
        settings_.grace_ms = 2 * look_ms;
        settings_.survey_ms = 3000;
        settings_.set_ms = one_in(2) ? day_ms : 2500;
        settings_.least_dirty_bytes = one_in(2) ? 1 : settings_.least_dirty_bytes;
        const char *folder = getenv("TMPDIR");
        path_ = std::string(folder != nullptr ? folder : "/tmp") + "/archive_sim-XXXXXX";
        close(mkstemp(path_.data()));
    }
    Judge(const Judge &) = delete;
    Judge &operator=(const Judge &) = delete;
    ~Judge()
    {
        unlink(path_.c_str());
    }

    void tick(const sim_archive_facts &facts)
    {
        facts_[now_ms_ = facts.unix_ms] = facts;
        goal_ms_ = facts.has_faults ? now_ms_ + 2 * settings_.survey_ms : goal_ms_;
        bucket_.tick(facts.has_faults, kind_ == SIM_ARCHIVE_HARM);
        for (int i = 0; i <= int{has_second_}; i++) {
            run_archiver(i, facts.has_faults);
        }
        if (now_ms_ >= looked_ms_ + look_ms && bucket_.get(header_name)) {
            looked_ms_ = now_ms_;
            restore_planned();
            look();
        }
    }

    // Each restored state begins the later ones, and the cluster's.
    void see_rows(int space, Rows rows)
    {
        Rows &longest = longest_[space];
        if (rows.size() > longest.size()) {
            longest.swap(rows);
        }
        require(std::equal(rows.begin(), rows.end(), longest.begin()),
                "the rows were never committed");
    }

    void see_last_rows(int space, const Rows &rows)
    {
        restore_planned();
        require(rows.size() >= longest_[space].size(), "a restore has too many rows");
        see_rows(space, rows);
    }

    std::string summary() const
    {
        return to_string(n_restored_) + " restores, " + to_string(n_broken_) +
               " name one of " + to_string(bucket_.harmed.size()) + " harmed objects, " +
               to_string(n_kills_) + " killed archivers, " +
               to_string(bucket_.n_removed) + " objects removed";
    }

    bool is_done = false;

  private:
    void run_archiver(int i, bool has_faults)
    {
        auto &archiver = archivers_[i];
        if (!archiver && one_in(30)) {
            settings_.writer = static_cast<uint32_t>(sim_archive_pick(INT32_MAX));
            archiver = std::make_unique<SimArchiver>(i, settings_, bucket_, key_);
        }
        if (archiver && has_faults && one_in(i == 0 ? 800 : 3000)) {
            n_kills_++;
            archiver->kill();
            if (i == 0) {
                sim_archive_kill_client();
            }
        }
        if (archiver && !archiver->tick({now_ms_, now_ms_})) {
            archiver.reset();
        }
    }

    // What `status` offers now. The restores run at the next look.
    void look()
    {
        timeline_.reset();
        Timeline &timeline =
            timeline_.emplace(store_.emplace(Store::open(bucket_, key_)));
        bool has_caught_up = false;
        for (const auto &archiver : archivers_) {
            has_caught_up |= archiver && archiver->archived_until() >= goal_ms_;
        }
        for (const std::string ns : names) {
            History history = list_history(bucket_, ns);
            Spans spans = timeline.spans(history);
            check_offer(ns, spans);
            has_caught_up &=
                ns == "z" || (!spans.empty() && spans.back().until_ms >= goal_ms_);
            for (int i = 0; i < (ns.size() == 1 ? 3 : 1) && !spans.empty(); i++) {
                Span span = spans[sim_archive_pick(static_cast<int>(spans.size()))];
                int length = static_cast<int>(span.until_ms - span.from_ms);
                int offsets[] = {sim_archive_pick(length + 1), length, 0};
                int64_t at_ms = span.from_ms + offsets[i];
                attempt(ns, at_ms,
                        [&] { planned_.push_back(timeline.plan(history, at_ms)); });
            }
        }
        is_done = is_done || has_caught_up;
    }

    void check_offer(const std::string &ns, const Spans &spans)
    {
        std::string text = ns + " offers";
        for (const Span &span : spans) {
            text += " " + to_string(span.from_ms) + "-" + to_string(span.until_ms);
        }
        trace(text);
        // A new set can be ahead of the log.
        bool has_gap = spans.size() > 1 && spans.back().from_ms < spans.back().until_ms;
        require(kind_ != SIM_ARCHIVE_KILLS || ns == "z" || !has_gap,
                "a kill has left a gap: " + text);
        bool must_stay = bucket_.harmed.empty() && kind_ != SIM_ARCHIVE_CLOCKS;
        for (const Span &old : std::exchange(offered_[ns], spans)) {
            int64_t from_ms = std::max(old.from_ms, now_ms_ - settings_.keep_ms);
            // A staged change has the time before its commit, so the end can go back.
            int64_t until_ms = old.until_ms - look_ms;
            require(!must_stay || from_ms > until_ms || covers(spans, from_ms, until_ms),
                    "moments from " + to_string(from_ms) + " to " + to_string(until_ms) +
                        " are gone: " + text);
        }
    }

    // Without its mark, an erased namespace seems to live on, until its sets expire.
    bool has_expired_unmarked(const BrokenRoute &broken, int64_t at_ms) const
    {
        auto object = parse_set_object(broken.name);
        auto ends_it = [&](const std::string &name) {
            auto mark = parse_mark(name);
            return object && mark && mark->kind == Mark::left &&
                   mark->ns == object->set.ns && mark->time_ms >= object->set.time_ms &&
                   mark->time_ms < std::min(at_ms, now_ms_ - settings_.keep_ms);
        };
        return broken.is_missing &&
               std::any_of(bucket_.harmed.begin(), bucket_.harmed.end(), ends_it);
    }

    void attempt(const std::string &ns, int64_t at_ms, const std::function<void()> &work)
    {
        std::string what = ns + " at " + to_string(at_ms) + ": ";
        try {
            work();
        } catch (const BrokenRoute &broken) {
            n_broken_++;
            // A leader whose clock is slow offers expired moments again.
            bool has_expired = kind_ == SIM_ARCHIVE_CLOCKS && broken.is_missing &&
                               at_ms < now_ms_ - settings_.keep_ms - settings_.grace_ms;
            require(has_expired || has_expired_unmarked(broken, at_ms) ||
                        bucket_.has_harmed(broken.name),
                    what + broken.what());
        } catch (const std::exception &error) {
            require(false, what + error.what());
        }
    }

    void restore_planned()
    {
        for (const Plan &plan : std::exchange(planned_, {})) {
            attempt(plan.route.set.ns, plan.at.value(), [&] {
                replay(timeline_.value(), plan, path_, Pace{0});
                check_file(plan.route.set.ns, plan.at.value());
                n_restored_++;
            });
        }
    }

    void check_file(const std::string &ns, int64_t at_ms)
    {
        require(query(path_, "PRAGMA integrity_check") == Rows{"ok"}, "it is damaged");
        sim_archive_facts before{};
        sim_archive_facts after = facts_.rbegin()->second;
        if (kind_ != SIM_ARCHIVE_CLOCKS) {
            auto at = facts_.lower_bound(at_ms);
            before = at != facts_.begin() ? std::prev(at)->second : before;
            after = at != facts_.end() ? at->second : after;
        }
        if (ns == "z") {
            for (const std::string &life : query(path_, "SELECT * FROM life")) {
                require(before.z_erased <= stoll(life) && stoll(life) <= after.z_life,
                        "it has the life " + life);
            }
        } else if (ns.size() == 1) {
            int space = ns[0] - 'a';
            Rows rows = query(path_, SIM_ARCHIVE_ROWS);
            require(static_cast<int64_t>(rows.size()) >= before.rows[space],
                    to_string(rows.size()) + " rows, but a client had seen " +
                        to_string(before.rows[space]));
            for (const std::string &row : rows) {
                require(stoll(row) < after.n_sent, "it has a later write");
            }
            see_rows(space, rows);
        }
    }

    sim_archive_kind kind_;
    bool has_second_;
    Settings settings_;
    Key key_{"a seed of thirty-two characters."};
    SimBucket bucket_;
    std::unique_ptr<SimArchiver> archivers_[2];
    std::string path_;
    int64_t now_ms_ = 0;
    int64_t looked_ms_ = 0;
    int64_t goal_ms_ = INT64_MAX;
    std::map<int64_t, sim_archive_facts> facts_;
    std::map<std::string, Spans> offered_;
    std::optional<Store> store_;
    std::optional<Timeline> timeline_;
    std::vector<Plan> planned_;
    Rows longest_[SIM_ARCHIVE_SPACES];
    int n_restored_ = 0;
    int n_broken_ = 0;
    int n_kills_ = 0;
};

std::unique_ptr<Judge> judge;

void guarded(const std::function<void()> &work)
{
    try {
        work();
    } catch (const std::exception &error) {
        sim_archive_fail(error.what());
    }
}

} // namespace

void sim_judge_begin(sim_archive_kind kind)
{
    judge = std::make_unique<Judge>(kind);
}

void sim_judge_tick(const sim_archive_facts *facts)
{
    guarded([facts] { judge->tick(*facts); });
}

bool sim_judge_is_done()
{
    return judge->is_done;
}

void sim_judge_rows(int space, const debros_result *rows)
{
    Rows texts;
    for (size_t i = 0; i < rows->n_rows; i++) {
        debros_bytes text = rows->cells[i].as.bytes;
        texts.emplace_back(reinterpret_cast<const char *>(text.data), text.len);
    }
    guarded([&] { judge->see_last_rows(space, texts); });
}

void sim_judge_end(char *summary, size_t size)
{
    if (judge) {
        judge->summary().copy(summary, size - 1);
    }
    judge.reset();
}
