#include "archive/restore_all.hpp"

#include "archive/drops.hpp"
#include "archive/lives.hpp"
#include "output/output.hpp"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <deque>

namespace cli::archive
{
namespace
{

constexpr uint64_t largest_max_size = uint64_t{16} << 40;
constexpr size_t max_grants_in_flight = 16;

// The keys are `cluster`, `option` and `moment` of the first run; `has_tried_all`;
// `group/NUMBER` with the new number; and `ns/NAME` with "begun", "filled" or "done".
class RestoreJournal
{
  public:
    explicit RestoreJournal(debros::Node &node) : kv_(node.ns(journal_namespace).kv())
    {
    }
    void load()
    {
        for (bool has_more = true; has_more;) {
            std::string after = all_.empty() ? "" : all_.rbegin()->first;
            debros::Pairs page = kv_.list("", after, 0, true).get();
            for (const debros::Pair &pair : page.pairs) {
                all_[pair.key] = pair.value;
            }
            has_more = page.more;
        }
    }
    const std::string &get(const std::string &key)
    {
        return all_[key];
    }
    void put(const std::string &key, const std::string &value)
    {
        kv_.put(key, value).get();
        all_[key] = value;
    }

  private:
    debros::Kv kv_;
    std::map<std::string, std::string> all_;
};

class ClusterRestore
{
  public:
    ClusterRestore(debros::Node &node, Timeline &timeline, const Pace &pace,
                   const RestoreAll &how)
        : node_(node), timeline_(timeline), pace_(pace), how_(how), at_(how.at),
          extractor_(timeline, folder_, pace), journal_(node)
    {
    }
    void run();

  private:
    enum Content { nothing, half, something };

    Content content_of(const std::string &ns);
    void refuse_content();
    void resume(const std::string &option);
    SystemTables read_tables(Moment at);
    void begin();
    void set(const std::string &ns, const std::string &setting, uint64_t value);
    void attempt(const std::string &ns, const std::function<void()> &step);
    Plans plan(const std::string &ns, const Scope &scope);
    void refuse_earlier_life(const Plans &plans, const Scope &scope);
    void refuse_later_life(const Plans &plans, const Scope &scope);
    void create(const std::string &ns, const Scope &scope);
    void fill(const Extracted &file);
    void grant(const std::string &ns, const Scope &scope);
    void settle(const std::string &ns, const Scope &scope);

    debros::Node &node_;
    Timeline &timeline_;
    const Pace &pace_;
    const RestoreAll &how_;
    Moment at_; // of the first run
    bool has_other_moment_ = false;
    WorkFolder folder_;
    Extractor extractor_;
    RestoreJournal journal_;
    SystemTables tables_;
    std::optional<SystemTables> later_tables_; // of the other moment
    std::set<std::string> present_;            // in the new cluster, at the start
    uint64_t n_failed_ = 0;
    int exit_ = exit_failed;
};

ClusterRestore::Content ClusterRestore::content_of(const std::string &ns)
{
    if (present_.count(ns) == 0) {
        return nothing;
    }
    debros::Rows rows =
        node_.ns(ns)
            .sql()
            .query(
                "SELECT count(*), ifnull(sum(name = 'restore_is_not_finished'), 0) FROM "
                "sqlite_schema WHERE name NOT GLOB '_debros_*' AND name NOT GLOB "
                "'sqlite_*'")
            .get();
    if (rows.cells.at(1).as<int64_t>() != 0) {
        return half;
    }
    bool is_empty = rows.cells.at(0).as<int64_t>() == 0 &&
                    node_.ns(ns).kv().list("", "", 1).get().pairs.empty();
    return is_empty ? nothing : something;
}

void ClusterRestore::refuse_content()
{
    for (const auto &[ns, scope] : tables_.scopes) {
        const std::string &state = journal_.get("ns/" + ns);
        if (!scope.has_data || state == "filled" || state == "done") {
            continue;
        }
        Content content = content_of(ns);
        if (content == something || (content == half && state != "begun")) {
            throw Failure(
                exit_conflict,
                "the namespace " + ns +
                    " is not empty: erase it, or use a new cluster from `debros "
                    "init --for-restore`");
        }
    }
}

void ClusterRestore::resume(const std::string &option)
{
    has_other_moment_ = journal_.get("option") != option;
    if (journal_.get("cluster") != timeline_.store().cluster_id() ||
        (has_other_moment_ && journal_.get("has_tried_all").empty())) {
        throw Failure(exit_conflict,
                      "a restore of the cluster " + journal_.get("cluster") + " " +
                          journal_.get("option") +
                          " is not finished: run that again, or use a new cluster");
    }
    at_ = read_moment(journal_.get("moment"), 0); // An age would mean a later one now.
}

// A cluster of another version may not know it.
void ClusterRestore::set(const std::string &ns, const std::string &setting,
                         uint64_t value)
{
    try {
        node_.set_namespace(ns, setting, value).get();
    } catch (const debros::Error &error) {
        if (error.err() != DEBROS_EINVAL) {
            throw;
        }
        how_.warn(setting + "=" + std::to_string(value) + " of " + ns +
                  " is not restored: " + describe(error));
    }
}

SystemTables ClusterRestore::read_tables(Moment at)
{
    SystemTables tables = extractor_.system_tables(at);
    for (const std::string &error :
         trace_drops(tables, timeline_, folder_.new_path(), pace_)) {
        how_.warn(error);
    }
    return tables;
}

// It changes nothing unless all namespaces are free.
void ClusterRestore::begin()
{
    std::vector<std::string> names = node_.namespaces().get();
    present_.insert(names.begin(), names.end());
    if (present_.count(journal_namespace) != 0) {
        journal_.load();
    }
    std::string option = at_ ? "with --at " + how_.at_text : "without --at";
    bool is_first_run = journal_.get("cluster").empty();
    if (!is_first_run) {
        resume(option);
    }
    tables_ = read_tables(at_);
    tables_.scopes.erase(journal_namespace);
    refuse_content();
    if (present_.count(journal_namespace) == 0) {
        node_.create_namespace(journal_namespace, 0).get();
    }
    if (is_first_run) {
        for (const auto &[setting, value] : tables_.scopes["*"].settings) {
            set("*", setting, value);
        }
        if (!tables_.leader_zone.empty()) {
            node_.set_leader_zone(tables_.leader_zone).get();
        }
        journal_.put("moment", at_ ? moment_text(*at_) : "newest");
        journal_.put("option", option);
        journal_.put("cluster", timeline_.store().cluster_id());
    }
}

// Only an error that would meet the other namespaces too ends the run.
void ClusterRestore::attempt(const std::string &ns, const std::function<void()> &step)
{
    try {
        try {
            step();
        } catch (const debros::Error &error) {
            throw Failure(exit_code(error.err()), describe(error));
        }
    } catch (const Failure &failure) {
        exit_ = failure.code() == exit_usage ? exit_failed : failure.code();
        std::string text = ns + " is not restored: " + failure.what();
        if (exit_ == exit_unavailable || exit_ == exit_refused ||
            exit_ == exit_interrupted) {
            throw Failure(exit_, text + ". Run the same command again to go on");
        }
        how_.warn(text);
        n_failed_++;
    }
}

// Also a moment whose objects are missing, so that its restore names them.
Moment last_moment_of(Timeline &timeline, const History &history, int64_t until_ms)
{
    Moment last;
    for (const Route &route : timeline.routes(history)) {
        if (route.from_ms <= std::min(route.until_ms, until_ms)) {
            last = std::max(last.value_or(0), std::min(route.until_ms, until_ms));
        }
    }
    return last;
}

// A dropped namespace does not change, so its last state before the moment counts.
Plans ClusterRestore::plan(const std::string &ns, const Scope &scope)
{
    Bucket &bucket = timeline_.store().bucket();
    std::vector<std::string> names = databases_of(ns, scope.partitions);
    int64_t until_ms = at_.value_or(max_time_ms);
    auto has_state = [&](const std::string &name) {
        return last_moment_of(timeline_, list_history(bucket, name), until_ms)
            .has_value();
    };
    if (scope.is_dropped && !std::all_of(names.begin(), names.end(), has_state)) {
        how_.warn(ns + " was dropped, and the archive has no state of it");
        return {};
    }
    if (has_other_moment_) {
        return extractor_.plan(ns, how_.at);
    }
    Plans plans;
    for (const std::string &name : names) {
        History history = list_history(bucket, name);
        Moment at = scope.is_dropped ? last_moment_of(timeline_, history, until_ms) : at_;
        plans.push_back(extractor_.plan_database(history, at_ ? at : at_));
        const Route &route = plans.back().route;
        if (at_ && at < at_) {
            timeline_.stand_in(plans.back(), history, *at_);
            if (route.ending == Route::left && route.has_vague_end) {
                plans.back().at.reset();
            }
        }
        // The roles of a new owner must not open the erased data of the one before.
        if (!at && route.ending == Route::left) {
            throw Failure(exit_not_found,
                          "it has moved or was created again, and the archive has only "
                          "the state before that, --at " +
                              moment_text(route.until_ms));
        }
    }
    if (at_ && !scope.is_dropped) {
        extractor_.refuse_two_lives_at(plans);
    }
    return plans;
}

// Whether retention has taken this entry of group 0, and the log back to the moment.
bool is_forgotten(const Timeline &timeline, uint64_t index, int64_t at_ms)
{
    if (index == 0 || at_ms >= timeline.horizon_ms()) {
        return false;
    }
    const LogName &oldest = timeline.logs().at(0).oldest(); // It has told the horizon.
    return index <= oldest.first && at_ms < oldest.time_ms;
}

// The log of a group can end, or have a gap, before it tells of an erasure. So roles get
// no state that is older than the creation of their namespace.
void ClusterRestore::refuse_earlier_life(const Plans &plans, const Scope &scope)
{
    const std::string &ns = plans.front().route.set.ns;
    for (const Plan &one : plans) {
        int64_t at_ms = one.at.value_or(one.route.until_ms);
        bool is_later = (at_ && at_ms >= *at_) || (one.route.set.group == 0 &&
                                                   one.route.set.index >= scope.created);
        std::string why;
        std::string option = " --at " + moment_text(at_ms);
        if (scope.is_dropped && scope.created == 0) {
            why = "the archive lacks the moment of its drop";
        } else if (!is_later && is_forgotten(timeline_, scope.created, at_ms)) {
            why = "its state is older than the log of group 0";
            option.clear(); // Its partitions can end at other moments.
        } else if (!is_later && !was_committed(timeline_, scope.created, at_ms)) {
            why = "its state is from before its creation or undrop";
        }
        if (!why.empty()) {
            throw Failure(exit_not_found, why +
                                              ", so it can be of an earlier owner: "
                                              "restore it without roles, with --of " +
                                              ns + option);
        }
    }
}

// Whether a log lacks entries between the time of the roles and `set`. A hole that
// an archiver has met at its start is older than the roles that it has stored.
bool has_hole_between(const Timeline &timeline, int64_t roles_ms, const SetName &set)
{
    auto home = timeline.logs().find(0);
    auto has_stored_roles = [&](const LogName &object) {
        return home != timeline.logs().end() &&
               home->second.newest().time_ms <= roles_ms &&
               home->second.newest().writer == object.writer;
    };
    for (const auto &[group, log] : timeline.logs()) {
        // A namespace only moves to higher groups.
        for (size_t i = 1; group <= set.group && i < log.runs.size(); i++) {
            const LogName &before = log.runs[i - 1].back;
            const LogName &after = log.runs[i].front;
            bool is_older = after.time_ms <= roles_ms ||
                            (after.writer != before.writer && has_stored_roles(after));
            if (after.first > before.last + 1 && !is_older &&
                before.time_ms <= set.time_ms) {
                return true;
            }
        }
    }
    return false;
}

bool has_moved_between(Timeline &timeline, const History &history, uint64_t a, uint64_t b)
{
    std::vector<Route> routes = timeline.routes(history);
    return std::any_of(routes.begin(), routes.end(), [&](const Route &route) {
        return std::count_if(route.legs.begin(), route.legs.end(), [&](const Leg &leg) {
                   return leg.group == a || leg.group == b;
               }) == 2;
    });
}

// Whether the life that began with `created` has ended, and `set` is of one that came
// after `known_ms`. An erased name comes back in `group`, unless that has ended.
bool has_come_back(Timeline &timeline, const SetName &set, uint64_t created,
                   uint64_t group, int64_t known_ms)
{
    if (set.time_ms <= known_ms) {
        return false;
    }
    if (has_hole_between(timeline, known_ms, set)) {
        return true; // An erasure there has left no mark.
    }
    History history = list_history(timeline.store().bucket(), set.ns);
    if (set.group != group && !has_moved_between(timeline, history, group, set.group)) {
        return true;
    }
    return std::any_of(history.marks.begin(), history.marks.end(), [&](const Mark &mark) {
        auto next =
            std::find_if(history.sets.begin(), history.sets.end(), [&](const Set &one) {
                return one.name.group == mark.group && one.name.index >= mark.index;
            });
        return mark.kind == Mark::left && next != history.sets.end() &&
               next->name.time_ms > known_ms && next->name.time_ms <= set.time_ms &&
               was_committed(timeline, created, mark.time_ms);
    });
}

// A state can be newer than the roles: in a second run with another moment, and where the
// log of group 0 ends before that of its group.
void ClusterRestore::refuse_later_life(const Plans &plans, const Scope &scope)
{
    const std::string &ns = plans.front().route.set.ns;
    if (has_other_moment_ && !later_tables_ &&
        how_.at.value_or(max_time_ms) > at_.value_or(max_time_ms)) {
        later_tables_ = read_tables(how_.at);
    }
    SystemTables &last = later_tables_ ? *later_tables_ : tables_;
    auto is_later = [&](const Plan &one) {
        const SetName &set = one.route.set;
        return has_come_back(timeline_, set, scope.created, last.groups[set.ns],
                             last.time_ms);
    };
    if (last.scopes[ns].created != scope.created ||
        std::any_of(plans.begin(), plans.end(), is_later)) {
        throw Failure(exit_not_found,
                      "a drop, a creation or a gap follows the moment of its roles, so "
                      "it can be of a later owner: restore it without roles, with --of " +
                          ns);
    }
}

// Namespaces that shared a group do so again, unless the cluster places them itself.
void ClusterRestore::create(const std::string &ns, const Scope &scope)
{
    bool is_automatic = tables_.scopes["*"].settings.count("groups") != 0;
    if (is_automatic || scope.partitions != 0 || tables_.groups[ns] == 0) {
        node_.create_namespace(ns, debros::any_group, scope.partitions).get();
        return;
    }
    std::string key = "group/" + std::to_string(tables_.groups[ns]);
    std::string known = journal_.get(key);
    auto made =
        node_.create_namespace(ns, known.empty() ? debros::new_group : std::stoull(known))
            .wait();
    // The members have no room for one more group, or an earlier run has tied the name.
    if (!made &&
        (made.error().err() == DEBROS_ELIMIT || made.error().err() == DEBROS_ESTATE)) {
        node_.create_namespace(ns).get();
    } else if (std::string group = std::to_string(made.value()); known.empty()) {
        journal_.put(key, group);
    }
}

void ClusterRestore::fill(const Extracted &file)
{
    const std::string &ns = file.ns;
    const Scope &scope = tables_.scopes.at(ns);
    if (file.error) {
        throw BrokenRoute(*file.error);
    }
    bool is_there = present_.count(ns) != 0;
    if (journal_.get("ns/" + ns) == "begun" && content_of(ns) == half) {
        node_.drop_namespace(ns, true).get();
        is_there = false;
    }
    journal_.put("ns/" + ns, "begun");
    if (!is_there) {
        create(ns, scope);
    } else if (uint64_t n = node_.count_partitions(ns); n != scope.partitions) {
        how_.warn(ns + " had " + std::to_string(scope.partitions) +
                  " partitions, but it exists here with " + std::to_string(n) +
                  " and keeps them. For the old number, erase it before a restore");
    }
    if (scope.settings.count("max_size") != 0) { // It can be above the members' limit.
        node_.set_namespace(ns, "max_size", largest_max_size).get();
    }
    how_.restore(file);
    journal_.put("ns/" + ns, "filled");
}

void ClusterRestore::grant(const std::string &ns, const Scope &scope)
{
    std::deque<debros::Operation<debros::Done>> calls;
    for (const ArchivedGrant &one : scope.grants) {
        std::chrono::seconds left(one.expires_s - std::time(nullptr));
        if (ns == "*" && one.peer == node_.peer_id()) {
            continue; // It would replace the rights with which this runs.
        }
        if (one.expires_s == 0) {
            calls.push_back(node_.grant(ns, one.roles, one.peer, one.note));
        } else if (left.count() > 0) {
            calls.push_back(node_.grant_for(ns, one.roles, one.peer, left, one.note));
        }
        if (calls.size() >= max_grants_in_flight) {
            std::move(calls.front()).get();
            calls.pop_front();
        }
    }
    for (auto &call : calls) {
        std::move(call).get();
    }
}

// After the data: applications see no half of it, and no limit refuses it.
void ClusterRestore::settle(const std::string &ns, const Scope &scope)
{
    auto capped = [&](const std::string &setting, uint64_t value) {
        auto ceiling = scope.settings.find(setting + ".ceiling");
        return ceiling == scope.settings.end() ? value : std::min(value, ceiling->second);
    };
    // A key must not write before `read_only`, but `max_grants` can be below their count.
    for (bool is_after_grants : {false, true}) {
        if (is_after_grants) {
            grant(ns, scope);
        }
        for (const auto &[setting, value] : scope.settings) {
            if (ns != "*" && (setting.rfind("max_grants", 0) == 0) == is_after_grants) {
                set(ns, setting, capped(setting, value));
            }
        }
    }
    if (scope.is_dropped) {
        node_.drop_namespace(ns).get();
    }
    journal_.put("ns/" + ns, "done");
}

void ClusterRestore::run()
{
    begin();
    std::vector<Plans> all;
    uint64_t n_seen = 0;
    for (const auto &item : tables_.scopes) {
        const std::string &ns = item.first;
        const std::string &state = journal_.get("ns/" + ns);
        bool is_done = state == "done" || (state == "filled" && item.second.is_dropped);
        pace_.tell("listing the namespaces", ++n_seen, tables_.scopes.size());
        attempt(ns, [&] {
            if (state == "filled" && present_.count(ns) != 0) {
                settle(ns, item.second);
            } else if (item.second.has_data && !is_done) {
                if (Plans plans = plan(ns, item.second); !plans.empty()) {
                    refuse_earlier_life(plans, item.second);
                    refuse_later_life(plans, item.second);
                    all.push_back(std::move(plans));
                }
            }
        });
    }
    extractor_.extract_all(all, [&](const Extracted &file) {
        attempt(file.ns, [&] {
            fill(file);
            settle(file.ns, tables_.scopes.at(file.ns));
        });
        std::remove(file.path.c_str());
    });
    for (std::string name : {DEBROS_RAW_TOPICS, "*"}) {
        if (journal_.get("ns/" + name) != "done") {
            settle(name, tables_.scopes[name]);
        }
    }
    if (n_failed_ != 0) {
        journal_.put("has_tried_all", "yes");
        throw Failure(exit_, "all is restored except " + plural(n_failed_, "namespace") +
                                 ": run the command again for the rest, if necessary "
                                 "with another --at, or give up with `debros ns drop " +
                                 journal_namespace + " --now`");
    }
    node_.drop_namespace(journal_namespace, true).get();
}

} // namespace

void restore_all(debros::Node &node, Timeline &timeline, const Pace &pace,
                 const RestoreAll &how)
{
    ClusterRestore(node, timeline, pace, how).run();
}

} // namespace cli::archive
