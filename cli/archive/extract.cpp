#include "archive/extract.hpp"

#include "archive/drops.hpp"
#include "archive/image.hpp"
#include "archive/lives.hpp"
#include "db/backup/source.h"
#include "db/functions/supplied.h"
#include "files.hpp"

#include <cerrno>
#include <cstdio>

#include <fcntl.h>

extern "C" {
#include "db/backup/keys.h"
#include "db/backup/label.h"
#include "files/calls_posix.h"
#include "vfs/page.h"
}

namespace cli::archive
{
namespace
{

std::string partition_name(const std::string &ns, uint32_t number)
{
    return ns + (number < 10 ? "~0" : "~") + std::to_string(number);
}

// The archive lacks a state, or an object of it.
bool is_lacking(const Failure &failure)
{
    return failure.code() == exit_not_found ||
           dynamic_cast<const BrokenRoute *>(&failure) != nullptr;
}

// A backup has no WAL: sqlite.org/fileformat2.html, section 1.3.3.
void end_wal_mode(const std::string &path)
{
    const uint8_t versions[] = {1, 1};
    WorkFile file(path, false);
    file.require(file.try_write(versions, sizeof versions, DBR_PAGE_WRITER));
}

// Adds the keys of partitions to the backup of their namespace.
class KeyMerge
{
  public:
    explicit KeyMerge(const std::string &path)
    {
        require(dbr_backup_keys_open(&keys_, path.c_str(), &detail_));
    }
    ~KeyMerge()
    {
        dbr_backup_keys_close(keys_);
    }
    KeyMerge(const KeyMerge &) = delete;
    KeyMerge &operator=(const KeyMerge &) = delete;

    void add(const std::string &path, bool is_last)
    {
        require(dbr_backup_keys_add(keys_, path.c_str(), &detail_));
        require(is_last ? dbr_backup_keys_end(keys_, &detail_) : 0);
    }

  private:
    void require(int err) const
    {
        if (err != 0) {
            throw Failure(exit_code(err), detail_.text);
        }
    }

    dbr_backup_keys *keys_ = nullptr;
    debros_detail detail_{};
};

} // namespace

void publish_file(const std::string &from, const std::string &to, bool replace)
{
    WorkFile(from, false).sync();
    int error = 0;
    if (!replace) {
        error = dbr_posix_rename_new(AT_FDCWD, from.c_str(), to.c_str());
    } else if (std::rename(from.c_str(), to.c_str()) != 0) {
        error = errno;
    }
    errno = error != 0 ? error : dbr_posix_sync_parent(AT_FDCWD, to.c_str());
    if (errno != 0) {
        throw_errno("cannot write", to, errno == EEXIST ? exit_conflict : exit_failed);
    }
}

Timeline::HasMoved moves_by_system(Timeline &timeline, const Pace &pace)
{
    return [&, tables = std::optional<SystemTables>()](const Route &route) mutable {
        if (!tables) {
            tables.emplace(); // The routes of _system can ask too.
            WorkFolder folder;
            tables = Extractor(timeline, folder, pace).tables_for(max_time_ms);
        }
        const std::string &name = route.set.ns;
        const Scope &scope = tables->scopes[name.substr(0, name.find('~'))];
        return scope.has_data && !scope.is_dropped &&
               tables->groups[name] > route.legs.back().group &&
               outlasts(timeline, route, scope.created);
    };
}

std::vector<std::string> databases_of(const std::string &ns, uint32_t partitions)
{
    std::vector<std::string> names{ns};
    for (uint32_t i = 0; i < partitions; i++) {
        names.push_back(partition_name(ns, i));
    }
    return names;
}

Extractor::Extractor(Timeline &timeline, WorkFolder &folder, Pace pace)
    : timeline_(timeline), folder_(folder), pace_(std::move(pace))
{
}

void Extractor::make_backup(const Rebuild &rebuild, bool is_final) const
{
    const std::string &ns = rebuild.plan.route.set.ns;
    const Reached &reached = rebuild.result();
    const dbr_backup_label label{ns.c_str(),      timeline_.store().cluster_id().c_str(),
                                 reached.group,   reached.index,
                                 reached.time_ms, reached.clock_ms};
    pace_.tell("making a backup of " + ns, 0, 1);
    end_wal_mode(rebuild.path);
    sqlite3 *sql = nullptr;
    int rc = sqlite3_open_v2(rebuild.path.c_str(), &sql, SQLITE_OPEN_READWRITE, nullptr);
    rc = rc == SQLITE_OK ? dbr_supplied_add(sql) : rc;
    if (rc == SQLITE_OK) {
        rc = sqlite3_exec(sql, "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF",
                          nullptr, nullptr, nullptr);
    }
    rc = rc == SQLITE_OK ? dbr_backup_label_write(sql, &label) : rc;
    rc = rc == SQLITE_OK && is_final ? dbr_source_renew_checksums(sql) : rc;
    std::string why =
        rc == sqlite3_errcode(sql) ? sqlite3_errmsg(sql) : sqlite3_errstr(rc);
    sqlite3_close(sql);
    if (rc != SQLITE_OK) {
        throw Failure(rc == SQLITE_FULL ? exit_unavailable : exit_failed,
                      "cannot make a backup of " + ns + " in " + rebuild.path + ": " +
                          why);
    }
}

SystemTables Extractor::system_tables(Moment at)
{
    Rebuild system{plan(system_namespace, 0, at).front(), folder_.new_path()};
    system.reached = replay(timeline_, system.plan, system.path, pace_);
    make_backup(system, true);
    SystemTables tables = read_system_tables(system.path);
    tables.time_ms = system.reached.time_ms;
    return tables;
}

SystemTables &Extractor::tables_for(int64_t ms)
{
    auto [known, is_new] = tables_.try_emplace(ms);
    if (is_new) {
        try {
            known->second = system_tables(ms != max_time_ms ? Moment(ms) : std::nullopt);
        } catch (const Failure &failure) {
            if (!is_lacking(failure)) { // A namespace comes back without _system.
                throw;
            }
        }
    }
    return known->second;
}

// Whether the route has the state of the moment: _system then had its life in its last
// group. The target of a move takes no write before that changes.
bool Extractor::has_stayed(const Route &route, int64_t at_ms)
{
    const std::string &name = route.set.ns;
    try {
        if (!ends_after(timeline_, route.legs.back(), at_ms)) {
            return false;
        }
        SystemTables &then = tables_for(at_ms);
        const Scope &scope = then.scopes[name.substr(0, name.find('~'))];
        return scope.has_data && !scope.is_dropped &&
               then.groups[name] == route.legs.back().group &&
               outlasts(timeline_, route, scope.created);
    } catch (const BadObject &) {
        return false; // The refusal names a moment that does not need it.
    }
}

// An archiver cannot always tell which change of _system was a drop, and then ends the
// route at an earlier one.
Plan Extractor::plan_database(const History &history, Moment at)
{
    try {
        return timeline_.plan(history, at);
    } catch (const Failure &failure) {
        if (at && failure.code() == exit_not_found) {
            std::optional<Plan> last = timeline_.plan_after_end(history, *at);
            if (last && has_stayed(last->route, *at)) {
                return std::move(*last);
            }
        }
        throw;
    }
}

Plans Extractor::plan(const std::string &ns, uint32_t partitions, Moment at)
{
    Bucket &bucket = timeline_.store().bucket();
    Plans plans;
    for (const std::string &name : databases_of(ns, partitions)) {
        plans.push_back(plan_database(list_history(bucket, name), at));
    }
    return plans;
}

// Only _system knows the count. Without it, a namespace still comes back if the archive
// has no trace of a partition.
uint32_t Extractor::count_partitions(const Plan &parent)
{
    const std::string &ns = parent.route.set.ns;
    auto has_partition = [&](uint32_t number) {
        std::string name = partition_name(ns, number);
        return timeline_.has_namespace(name) ||
               !list_history(timeline_.store().bucket(), name).sets.empty();
    };
    bool has_trace = has_partition(0) || has_partition(1);
    if (!has_trace && timeline_.logged_until() > parent.chain.front().name.time_ms &&
        timeline_.faults().empty() && parent.route.ending == Route::open) {
        return 0; // Each group has told its namespaces since.
    }
    if (parent.route.ending != Route::open) {
        const Scope &own = tables_for(middle_of(parent.route)).scopes[ns];
        if (own.has_data) {
            return own.partitions;
        }
    }
    try {
        bool has_ended = !parent.at && parent.route.ending == Route::left;
        Moment at = has_ended ? parent.route.until_ms : parent.at;
        Scope scope =
            system_tables(at ? std::max(*at, timeline_.horizon_ms()) : at).scopes[ns];
        auto is_listed = [&] { return scope.has_data || scope.partitions != 0; };
        if (!is_listed()) { // Its group learns of a drop later. The count never changes.
            int64_t first = std::max(parent.route.set.time_ms, timeline_.horizon_ms());
            scope = system_tables(first).scopes[ns];
        }
        if (!is_listed()) {
            throw Failure(exit_not_found, "the archived _system does not list " + ns +
                                              " at this moment: use another one");
        }
        return scope.partitions;
    } catch (const Failure &failure) {
        if (has_trace || !is_lacking(failure)) {
            throw;
        }
        return 0;
    }
}

// The groups of a namespace learn of its drop at different times. A restore needs a
// moment before the first of them, and the earlier life can have had other partitions.
Moment Extractor::earlier_end_of(const Plans &plans)
{
    const std::string &ns = plans.front().route.set.ns;
    Bucket &bucket = timeline_.store().bucket();
    Moment end;
    for (const Plan &one : plans) {
        end = std::max(end, one.earlier_end);
    }
    if (!end || !plans.front().earlier_end) {
        return end;
    }
    Route parent;
    for (const Route &route : timeline_.routes(list_history(bucket, ns))) {
        parent = route.set.time_ms <= end && route.set.time_ms >= parent.set.time_ms
                     ? route
                     : parent;
    }
    if (parent.ending != Route::left) { // Only the group of a partition has begun again.
        return end;
    }
    int64_t first = std::max(parent.set.time_ms, timeline_.horizon_ms());
    end = std::min(*end, parent.until_ms);
    for (uint32_t i = 0;; i++) {
        History history = list_history(bucket, partition_name(ns, i));
        if (history.sets.empty()) {
            break;
        }
        Moment last; // of its ends while the parent lived
        for (const Route &route : timeline_.routes(history)) {
            if (route.ending == Route::left && route.until_ms >= first &&
                route.set.time_ms <= parent.until_ms) {
                last = std::max(last, Moment(route.until_ms));
            }
        }
        end = std::min(*end, last.value_or(*end));
    }
    return end;
}

// Errors and `status` name the end of the route that ends first. If that is not the drop,
// other partitions can have changed after it.
void Extractor::check_end(Extracted &made, const Plans &plans)
{
    Moment at = plans.front().at;
    bool is_an_end = false;
    int64_t last_ms = 0;
    for (const Plan &one : plans) {
        if (one.route.ending == Route::left) {
            is_an_end = is_an_end || one.route.until_ms == at;
            last_ms = std::max(last_ms, one.route.until_ms);
        }
    }
    if (!at || !is_an_end || last_ms <= *at) {
        return;
    }
    try {
        uint64_t created = tables_for(*at).scopes[made.ns].created;
        if (created == 0) {
            return;
        }
        Moment end = trace_end_of_life(made.ns, created, {*at + 1, last_ms}, timeline_,
                                       folder_.new_path(), pace_);
        made.lacks_end = end.has_value();
        if (end) {
            plan(made.ns, end); // It advises no moment that would be refused.
            made.later_end = end;
        }
    } catch (const Failure &failure) { // The copy is good without this advice.
        if (!is_lacking(failure) &&
            dynamic_cast<const BadObject *>(&failure) == nullptr) {
            throw;
        }
    }
}

// A namespace can move, and be dropped, while no archiver runs. Its name stays in its
// last group, or in the heir of that.
uint64_t Extractor::unseen_group_of(const Plans &plans)
{
    for (const Plan &one : plans) {
        const Route &route = one.route;
        if (one.wanted_ms == 0 || route.ending == Route::open || route.legs.empty() ||
            (one.wanted_ms == max_time_ms && timeline_.has_namespace(route.set.ns))) {
            continue;
        }
        SystemTables &tables = tables_for(one.wanted_ms);
        uint64_t last = tables.groups[route.set.ns];
        if (is_unseen(route, last, tables)) {
            return last;
        }
    }
    return 0;
}

// An archiver does not ask a group without namespaces. So only the changes of _system
// show that a name was there, and is gone again.
void Extractor::check_last_life(Extracted &made, const Plans &plans)
{
    auto has_left = [](const Plan &one) {
        return one.wanted_ms == max_time_ms && one.route.ending == Route::left &&
               !one.route.legs.empty();
    };
    if (made.is_before_gap || made.unseen_group != 0 ||
        !std::all_of(plans.begin(), plans.end(), has_left)) {
        return;
    }
    LastHome last =
        trace_last_home(made.ns, made.time_ms, timeline_, folder_.new_path(), pace_);
    for (const Plan &one : plans) {
        uint64_t group = last.groups[one.route.set.ns];
        if (is_unseen(one.route, group, tables_for(max_time_ms))) {
            made.unseen_group = group;
        }
        made.has_returned |= !outlasts(timeline_, one.route, last.created);
    }
    made.may_have_returned =
        !last.is_sure && made.unseen_group == 0 && !made.has_returned;
}

// The last change of a namespace can be long before the moment.
Rebuild Extractor::with_clock(Rebuild rebuild)
{
    Reached &reached = rebuild.reached;
    auto [known, is_new] =
        clocks_.try_emplace({reached.log_group, reached.log_index, reached.time_ms});
    if (is_new) {
        known->second = clock_of_group(timeline_, reached);
    }
    reached.clock_ms = known->second.of(reached);
    return rebuild;
}

void Extractor::extract_all(const std::vector<Plans> &all,
                            const std::function<void(const Extracted &)> &use)
{
    std::vector<Rebuild> rebuilds;
    std::map<std::string, Moment> earlier_ends;
    std::map<std::string, uint64_t> unseen_groups;
    for (const Plans &plans : all) {
        earlier_ends[plans.front().route.set.ns] = earlier_end_of(plans);
        unseen_groups[plans.front().route.set.ns] = unseen_group_of(plans);
        for (const Plan &one : plans) {
            rebuilds.push_back({one, folder_.new_path()});
        }
    }
    auto next = all.begin();
    size_t n_left = 0; // databases of this namespace
    int64_t changed_ms = 0;
    Extracted made;
    std::unique_ptr<KeyMerge> keys;
    replay_all(timeline_, std::move(rebuilds), pace_, [&](const Rebuild &one) {
        bool is_parent = n_left == 0;
        if (is_parent) {
            n_left = next++->size();
            changed_ms = 0;
            made = {one.plan.route.set.ns, one.path, one.reached.index,
                    max_time_ms,           false,    {}};
        }
        bool is_last = --n_left == 0;
        made.time_ms = std::min(made.time_ms, one.reached.time_ms);
        changed_ms = std::max(changed_ms, one.reached.changed_ms);
        made.mixed_until_ms = !is_parent && changed_ms > made.time_ms ? changed_ms : 0;
        const Route &route = one.plan.route;
        made.is_before_gap |= one.plan.lacks_changes;
        if (one.plan.wanted_ms != 0 && route.until_ms < timeline_.horizon_ms()) {
            made.age_ms = timeline_.latest_ms() - made.time_ms;
        }
        made.earlier_end = earlier_ends[made.ns];
        made.unseen_group = unseen_groups[made.ns];
        made.error = made.error ? made.error : one.error;
        if (!made.error) {
            make_backup(with_clock(one), is_parent && is_last);
            if (!is_parent) {
                keys->add(one.path, is_last);
            } else if (!is_last) {
                keys = std::make_unique<KeyMerge>(one.path);
            }
        }
        if (!is_parent) {
            std::remove(one.path.c_str());
        }
        if (is_last) {
            keys.reset();
            use(made);
        }
    });
}

// An undrop counts as a creation too, but the data is the same.
bool Extractor::is_undrop(const std::string &ns, uint64_t created, int64_t from_ms)
{
    int64_t before_ms = last_moment_without(timeline_, created, from_ms);
    return tables_for(before_ms).scopes[ns].is_dropped;
}

// A name that comes back gets the pages of its databases one after the other.
void Extractor::refuse_two_lives(const Plans &plans)
{
    int64_t newest_ms = 0;
    bool has_ended = false;
    for (const Plan &one : plans) {
        bool is_open = one.route.ending == Route::open;
        newest_ms = std::max(newest_ms, is_open ? max_time_ms : one.route.set.time_ms);
        has_ended = has_ended || !is_open;
    }
    if (!has_ended) {
        return;
    }
    const std::string &ns = plans.front().route.set.ns;
    uint64_t created =
        tables_for(std::max(newest_ms, timeline_.horizon_ms())).scopes[ns].created;
    auto is_current = [&](const Plan &one) {
        return outlasts(timeline_, one.route, created);
    };
    auto old = std::find_if_not(plans.begin(), plans.end(), is_current);
    if (old == plans.end() || std::none_of(plans.begin(), plans.end(), is_current)) {
        return;
    }
    if (!is_undrop(ns, created, old->route.until_ms)) {
        throw Failure(exit_not_found,
                      ns + " was created again, and the archive has " +
                          old->route.set.ns +
                          " only from before that: wait for the archiver, or use --at "
                          "with a moment from `debros archive status`");
    }
}

// By the clocks of two groups, one moment can be before a drop and after the next
// creation.
void Extractor::refuse_two_lives_at(const Plans &plans)
{
    const Route *old = &plans.front().route; // It ends first,
    const Route *young = old;                // and this one begins last.
    for (const Plan &one : plans) {
        bool has_ended = one.route.ending != Route::open;
        if (has_ended &&
            (old->ending == Route::open || one.route.until_ms < old->until_ms)) {
            old = &one.route;
        }
        young = one.route.set.time_ms > young->set.time_ms ? &one.route : young;
    }
    if (old->ending == Route::open || old == young ||
        !timeline_.last_moment_before(young->set.ns, young->set.time_ms)) {
        return;
    }
    const std::string &ns = plans.front().route.set.ns;
    int64_t old_ms = middle_of(*old);
    int64_t good_ms = old->until_ms;
    int64_t born_ms = young->set.time_ms;
    for (const Plan &one : plans) {
        History history = list_history(timeline_.store().bucket(), one.route.set.ns);
        Moment end;
        for (const Route &route : timeline_.routes(history)) {
            if (route.ending == Route::left && route.until_ms >= old_ms &&
                route.until_ms < born_ms) {
                end = std::max(end, Moment(route.until_ms));
            }
        }
        good_ms = std::min(good_ms, end.value_or(good_ms));
    }
    if (good_ms == old->until_ms) {
        return; // No database has begun again, which spares two replays of _system.
    }
    int64_t young_ms = young->ending == Route::open ? max_time_ms : middle_of(*young);
    uint64_t first = tables_for(old_ms).scopes[ns].created;
    uint64_t second = tables_for(young_ms).scopes[ns].created;
    if (first != 0 && second > first && !is_undrop(ns, second, old_ms)) {
        throw Failure(exit_not_found, ns + " was created again, and at this moment " +
                                          old->set.ns + " is from before that, but " +
                                          young->set.ns +
                                          " is not: for the earlier data, use --at " +
                                          moment_text(good_ms));
    }
}

Plans Extractor::plan(const std::string &ns, Moment at)
{
    Plans plans = plan(ns, 0, at);
    if (uint32_t partitions = count_partitions(plans.front()); partitions != 0) {
        plans = plan(ns, partitions, at);
        at ? refuse_two_lives_at(plans) : refuse_two_lives(plans);
    }
    return plans;
}

Extracted Extractor::extract(const std::string &ns, Moment at)
{
    Extracted made;
    Plans plans = plan(ns, at);
    extract_all({plans}, [&](const Extracted &one) { made = one; });
    if (made.error) {
        throw BrokenRoute(*made.error);
    }
    check_last_life(made, plans);
    check_end(made, plans);
    return made;
}

} // namespace cli::archive
