#include "archive/spans.hpp"

#include <algorithm>
#include <tuple>

namespace cli::archive
{
namespace
{

constexpr size_t max_cached_runs = 64;
constexpr size_t max_cached_rows = 4 * max_table_rows;
constexpr int64_t least_early_ms = hour_ms / 4; // Clocks differ, and rounds can be slow.

Spans joined_spans(Spans all)
{
    std::sort(all.begin(), all.end(),
              [](const Span &a, const Span &b) { return a.from_ms < b.from_ms; });
    Spans joined;
    for (const Span &span : all) {
        if (span.from_ms > span.until_ms) {
            continue;
        }
        if (joined.empty() || span.from_ms > joined.back().until_ms + 1) {
            joined.push_back(span);
        }
        joined.back().until_ms = std::max(joined.back().until_ms, span.until_ms);
    }
    return joined;
}

int64_t good_until(const Route &route)
{
    return route.missing.empty() ? route.until_ms
                                 : std::min(route.until_ms, route.good_ms);
}

void note_missing(Route &route, const std::string &name, int64_t good_ms)
{
    if (route.missing.empty()) {
        route.missing = name;
        route.good_ms = good_ms;
    }
}

Moment last_before(const Spans &spans, int64_t ms)
{
    Moment last;
    for (const Span &span : spans) {
        last = span.from_ms < ms ? std::min(span.until_ms, ms - 1) : last;
    }
    return last;
}

const Mark *first_barrier(const History &history, const Leg &leg)
{
    for (const Mark &mark : history.marks) {
        if (mark.stops_replay() && mark.group == leg.group && mark.index >= leg.first) {
            return &mark;
        }
    }
    return nullptr;
}

const Mark *arrival_of(const History &history, const Mark &left)
{
    for (const Mark &mark : history.marks) {
        if (mark.kind == Mark::came && mark.group > left.group && left.state != 0 &&
            mark.state == left.state) {
            return &mark;
        }
    }
    return nullptr;
}

bool is_after(const Mark &mark, const Route &route)
{
    for (const Leg &leg : route.legs) {
        if (leg.group == mark.group) {
            return mark.index >= leg.stop;
        }
    }
    return mark.time_ms > route.until_ms;
}

// The name up to the end of its `n`th field behind `folder_size`, and a star.
std::string pattern_of(const std::string &name, size_t folder_size, int n)
{
    size_t end = folder_size;
    for (int i = 0; i < n; i++) {
        end = name.find('-', end) + 1;
    }
    return name.substr(0, end) + "*";
}

} // namespace

// ---- Without the bucket --------------------------------------------------------------

Spans common_spans(const Spans &a, const Spans &b)
{
    Spans common;
    for (size_t i = 0, k = 0; i < a.size() && k < b.size();) {
        common.push_back({std::max(a[i].from_ms, b[k].from_ms),
                          std::min(a[i].until_ms, b[k].until_ms)});
        (a[i].until_ms < b[k].until_ms ? i : k)++;
    }
    return joined_spans(common);
}

Spans spans_with_partitions(const std::string &ns,
                            const std::map<std::string, Spans> &of_databases,
                            const DatabasesAt &databases_at)
{
    auto of = [&](const std::string &name) {
        auto found = of_databases.find(name);
        return found != of_databases.end() ? found->second : Spans();
    };
    auto first = of_databases.lower_bound(ns + "~");
    auto end = of_databases.lower_bound(ns + "~:");
    if (first == end) {
        return of(ns);
    }
    Spans all;
    for (const Span &own : common_spans(of(ns), of(system_namespace))) {
        Spans spans{own};
        for (auto at = first; at != end; ++at) {
            spans = common_spans(spans, at->second);
        }
        if (spans.empty()) { // Some may be of another namespace with this name.
            int64_t middle = own.from_ms + (own.until_ms - own.from_ms) / 2;
            for (const std::string &name : databases_at(middle)) {
                spans = name == ns ? Spans{own} : common_spans(spans, of(name));
            }
        }
        all.insert(all.end(), spans.begin(), spans.end());
    }
    return all;
}

uint64_t first_change(const Row &row, uint64_t first)
{
    if (row.from >= first) {
        return first; // The row knows nothing of the time before its gap.
    }
    if (row.changed < first) {
        return row.partial >= first ? row.partial : max_index;
    }
    return row.set != 0 && row.set < first ? std::max(first, row.dirty) : first;
}

std::string log_pattern(uint32_t group, uint64_t first)
{
    return pattern_of(LogName{group, first}.text(), log_folder(group).size(), 1);
}

std::string set_pattern(const std::string &ns, uint32_t group, uint64_t index)
{
    std::string folder = SetName{ns, group, index}.folder();
    return pattern_of(folder, folder.rfind('/', folder.size() - 2), 2);
}

std::string missing_of_set(const History &history, uint32_t group, uint64_t index)
{
    while (index != 0) {
        const Set *best = nullptr;
        for (const Set &set : history.sets) {
            if (set.name.group != group || set.name.index != index) {
                continue;
            }
            if (!history.chain(set).empty()) {
                return "";
            }
            best = best == nullptr || set.has_end ? &set : best;
        }
        if (best == nullptr) {
            return set_pattern(history.ns, group, index);
        }
        if (!best->has_end) {
            return best->name.folder() + "end-*";
        }
        if (best->missing_part) {
            return best->name.part(*best->missing_part);
        }
        index = best->name.since;
    }
    return "";
}

// A moment that all partitions have can be minutes older than their newest states.
static std::string advice_for(Moment last_good, bool may_be_cut)
{
    if (!last_good) {
        return "get it from a copy of the archive";
    }
    return std::string(may_be_cut ? "it is the last one of its log, so its upload may be "
                                    "cut. To give up its commits, move it away; or "
                                  : "") +
           "the last good moment before it is --at " + moment_text(*last_good);
}

BrokenRoute::BrokenRoute(const BadObject &cause, const std::string &ns, Moment last_good,
                         bool ends_log)
    : Failure(exit_failed, cause.what() + (", and " + ns) + " needs it: " +
                               advice_for(last_good, ends_log && !cause.is_missing)),
      name(cause.name), is_missing(cause.is_missing), good(last_good)
{
}

// ---- The logs ------------------------------------------------------------------------

Timeline::Timeline(const Store &store, HasMoved has_moved)
    : store_(store), has_moved_(std::move(has_moved)), logs_(list_logs(store.bucket()))
{
    read_heads();
    find_holes();
}

// Earlier moments do not need these objects, so a bad one is only noted.
void Timeline::read_heads()
{
    for (const auto &[group, log] : logs_) {
        for (const LogName &name : {log.newest(), log.runs.back().front}) {
            try {
                Log head = store_.read_table(name);
                heads_[group] = std::move(head.rows);
                if (name.text() != log.newest().text()) {
                    old_heads_.insert(group);
                }
                if (group == 0) {
                    horizon_ms_ = head.horizon_ms;
                    groups_.insert(head.groups.begin(), head.groups.end());
                }
                break;
            } catch (const BadObject &bad) {
                faults_.push_back(bad);
            }
        }
    }
}

void Timeline::find_holes()
{
    for (const auto &[group, log] : logs_) {
        for (const Hole &hole : log.holes) {
            if (hole.is_missing && log.run_after(hole)->front.time_ms > horizon_ms_) {
                faults_.emplace_back(log_pattern(group, hole.first), true);
            }
        }
    }
}

// Group 0 may not have told of a new group yet.
bool Timeline::is_gone(uint32_t group) const
{
    return groups_.count(group) == 0 && time_of_end(group) <= time_of_end(0);
}

int64_t Timeline::time_of_end(uint32_t group) const
{
    auto log = logs_.find(group);
    return log == logs_.end() ? 0 : log->second.newest().time_ms;
}

int64_t Timeline::logged_until() const
{
    int64_t until = max_time_ms;
    for (uint32_t group : groups_) {
        until = std::min(until, time_of_end(group));
    }
    return until;
}

std::vector<EarlyEnd> Timeline::early_ends(int64_t time_ms, int64_t interval_ms) const
{
    std::vector<EarlyEnd> ends;
    for (uint32_t group : groups_) {
        auto log = logs_.find(group);
        if (time_ms - time_of_end(group) > std::max(3 * interval_ms, least_early_ms)) {
            ends.push_back({log == logs_.end()
                                ? log_folder(group) + "*"
                                : log_pattern(group, log->second.newest().last + 1),
                            time_of_end(group)});
        }
    }
    return ends;
}

int64_t Timeline::latest_ms() const
{
    int64_t latest = ahead_ms_;
    for (const auto &[group, log] : logs_) {
        latest = std::max(latest, log.newest().time_ms);
    }
    return latest;
}

// An older object tells nothing, because the clock may have fallen since.
void Timeline::note_object(uint32_t group, uint64_t index, int64_t time_ms)
{
    auto log = logs_.find(group);
    if (log == logs_.end() || index > log->second.newest().last) {
        ahead_ms_ = std::max(ahead_ms_, time_ms);
    }
}

std::set<std::string> Timeline::namespaces() const
{
    std::set<std::string> names{system_namespace};
    for (const auto &[group, rows] : heads_) {
        for (const auto &[ns, row] : rows) {
            if (!is_gone(group)) {
                names.insert(ns);
            }
        }
    }
    return names;
}

bool Timeline::has_namespace(const std::string &ns) const
{
    return std::any_of(heads_.begin(), heads_.end(), [&](const auto &head) {
        return !is_gone(head.first) && head.second.count(ns) != 0;
    });
}

bool Timeline::is_served(const std::string &ns) const
{
    return std::any_of(heads_.begin(), heads_.end(), [&](const auto &head) {
        auto own = head.second.find(ns);
        return !is_gone(head.first) && own != head.second.end() &&
               own->second.until_ms == 0;
    });
}

std::shared_ptr<const std::vector<LogName>> Timeline::objects(const LogRun &run)
{
    std::string key = run.front.text();
    if (listed_.count(key) == 0) {
        if (listed_.size() >= max_cached_runs) {
            listed_.clear();
        }
        auto names = list_run(store_.bucket(), run);
        listed_[key] = std::make_shared<std::vector<LogName>>(std::move(names));
    }
    return listed_[key];
}

// It reads the table. nullptr: `tables_` has it now.
const BadObject *Timeline::fault_of(const LogName &object)
{
    std::string name = object.text();
    if (tables_.count(name) == 0 && bad_tables_.count(name) == 0) {
        if (n_rows_ > max_cached_rows) {
            tables_.clear();
            n_rows_ = 0;
        }
        try {
            auto table = tables_.emplace(name, store_.read_table(object).rows).first;
            n_rows_ += table->second.size() + 1;
        } catch (const BadObject &bad) {
            bad_tables_.emplace(name, bad);
        }
    }
    auto bad = bad_tables_.find(name);
    return bad != bad_tables_.end() ? &bad->second : nullptr;
}

std::optional<Row> Timeline::row(const LogName &object, const std::string &ns)
{
    if (const BadObject *bad = fault_of(object)) {
        throw BadObject(*bad);
    }
    const Table &table = tables_.at(object.text());
    auto found = table.find(ns);
    return found == table.end() ? std::nullopt : std::optional(found->second);
}

std::optional<Row> Timeline::good_row(const LogName &object, const std::string &ns)
{
    return fault_of(object) == nullptr ? row(object, ns) : std::nullopt;
}

// Whether its table shows no change from `first` on, and before `stop`.
bool Timeline::is_idle_before(const LogName &object, const std::string &ns,
                              uint64_t first, uint64_t stop)
{
    auto own = good_row(object, ns);
    return own && first_change(*own, first) >= stop;
}

bool Timeline::is_deleted(const LogName &object)
{
    const BadObject *bad = object.time_ms < horizon_ms_ ? fault_of(object) : nullptr;
    return bad != nullptr && bad->is_missing;
}

// Of objects that overlap, only one may know the set by which retention has decided.
uint64_t Timeline::idle_until(const std::string &ns, const Leg &leg, uint64_t index)
{
    auto is_later = [&](const LogName &name) { return name.first >= index; };
    for (const LogRun &run : logs_.at(leg.group).runs) {
        if (run.back.last + 1 < index) {
            continue;
        }
        auto names = objects(run);
        auto kept = std::find_if(names->begin(), names->end(), is_later);
        if (kept != names->end() && is_deleted(*kept)) {
            kept = std::partition_point(kept, names->end(), [this](const LogName &name) {
                return is_deleted(name);
            });
        }
        if (kept == names->end()) {
            continue;
        }
        for (auto at = kept;
             at != names->end() && (at == kept || at->first <= kept->last); ++at) {
            if (is_idle_before(*at, ns, leg.first, kept->first)) {
                return kept->first;
            }
        }
        break;
    }
    return 0;
}

// ---- Routes --------------------------------------------------------------------------

// Retention deletes the log behind the set of an idle namespace. The object after a hole
// tells whether it had a change there.
void Timeline::pass_holes(Route &route, Leg &leg)
{
    const GroupLog &log = logs_.at(leg.group);
    // A set ends only when the log has reached it. A mark comes before its round.
    bool may_begin_early = log.is_start_explained && !route.legs.empty();
    std::vector<Hole> holes{{0, log.oldest().first - 1, 0, !may_begin_early}};
    holes.insert(holes.end(), log.holes.begin(), log.holes.end());
    for (const Hole &hole : holes) {
        if (hole.last < leg.first || std::max(hole.first, leg.first) >= leg.stop) {
            continue;
        }
        auto after = log.run_after(hole);
        if (is_idle_before(after->front, route.set.ns, leg.first, hole.last + 1) ||
            idle_until(route.set.ns, leg, hole.last + 1) > hole.last) {
            leg.first = hole.last + 1;
        } else if (hole.is_missing) {
            note_missing(route,
                         log_pattern(leg.group, hole.first != 0 ? hole.first : leg.first),
                         std::max(hole.time_ms, route.until_ms - 1));
        } else if (hole.first == 0) { // An earlier writer has only stored the mark.
            leg = {leg.group, leg.first, leg.first, route.until_ms};
            route.ending = Route::gap;
            return;
        } else {
            auto own = good_row(after[-1].back, route.set.ns);
            bool has_left = own && own->until_ms != 0;
            leg = {leg.group, leg.first, hole.first,
                   has_left ? own->until_ms : hole.time_ms};
            leg.has_row = own && own->from < leg.first;
            route.ending = Route::gap;
            return;
        }
    }
}

// Whether the log has reached it. A `left` at its end is of another history if the group
// has still served the namespace later.
bool Timeline::counts(const Mark &mark)
{
    const LogName &newest = logs_.at(mark.group).newest();
    const Table &rows = heads_[mark.group];
    auto own = rows.find(mark.ns);
    bool is_stale = mark.kind == Mark::left && mark.time_ms < newest.time_ms &&
                    own != rows.end() && own->second.until_ms == 0 &&
                    !is_gone(mark.group) && faults_.empty();
    return mark.index <= newest.last + (is_stale ? 0 : 1);
}

// Whether the state in the newest table follows from the leg.
bool Timeline::has_row(const std::string &ns, const Leg &leg)
{
    const Table &rows = heads_[leg.group];
    auto own = rows.find(ns);
    return own != rows.end() && own->second.from < leg.first &&
           old_heads_.count(leg.group) == 0;
}

// A mark can be lost. And a `left` without a state can be that of a later erasure, or
// stand for a lost one. So in these cases the log tells where the leg ends.
std::optional<Mark> Timeline::end_of_leg(Route &route, const History &history, Leg leg)
{
    std::optional<Mark> mark;
    if (const Mark *first = first_barrier(history, leg); first && counts(*first)) {
        mark = *first;
        leg.stop = first->index;
    }
    if (mark ? mark->kind == Mark::gap || mark->state != 0 : has_row(history.ns, leg)) {
        return mark;
    }
    Traced traced = trace(history.ns, leg);
    route.has_vague_end = mark && !traced.mark;
    if (traced.mark && !mark) {
        route.lost_mark = "pages/" + history.ns +
                          (traced.mark->kind == Mark::left ? "/*.left" : "/*.gap");
    } else if (mark && traced.gone_ms) {
        mark->time_ms = *traced.gone_ms != 0 ? *traced.gone_ms
                                             : std::min(mark->time_ms, route.until_ms);
    }
    return traced.mark ? traced.mark : mark;
}

// The round of this mark can have failed, and the namespace have left before the next.
// Then nothing else in this group tells of it.
bool Timeline::has_arrived(const History &history, const Mark &came)
{
    auto is_there = [&](const Set &set) { return set.name.group == came.group; };
    return logs_.count(came.group) != 0 &&
           (heads_[came.group].count(came.ns) != 0 || !faults_.empty() ||
            first_barrier(history, {came.group, came.index}) != nullptr ||
            std::any_of(history.sets.begin(), history.sets.end(), is_there));
}

// Returns the mark with which the route goes on in another group.
const Mark *Timeline::add_leg(Route &route, const History &history, Leg leg)
{
    route.ending = is_gone(leg.group) ? Route::left : Route::open;
    if (logs_.count(leg.group) == 0) {
        note_missing(route, log_folder(leg.group) + "*", route.until_ms);
        return nullptr;
    }
    std::optional<Mark> mark = end_of_leg(route, history, leg);
    leg.until_ms = time_of_end(leg.group);
    if (mark) {
        leg = {leg.group, leg.first, mark->index, mark->time_ms, true};
        route.ending = mark->kind == Mark::left ? Route::left : Route::gap;
    } else {
        const Table &rows = heads_[leg.group];
        auto own = rows.find(history.ns);
        leg.has_row = has_row(history.ns, leg);
        if (own != rows.end() && own->second.until_ms != 0) {
            leg.until_ms = own->second.until_ms;
            route.ending = Route::left;
        }
    }
    pass_holes(route, leg);
    route.until_ms = std::max(route.until_ms, leg.until_ms);
    route.legs.push_back(leg);
    bool has_left = mark && leg.is_marked && mark->kind == Mark::left;
    return has_left ? arrival_of(history, *mark) : nullptr;
}

// Within a group, indexes tell what is newer. Only between groups it needs the clocks.
const Route *Timeline::newest_of(const std::vector<Route> &routes)
{
    std::map<uint32_t, const Route *> by_group;
    for (const Route &route : routes) {
        const Route *&last =
            by_group[route.legs.empty() ? route.set.group : route.legs.back().group];
        bool has_other_way =
            last != nullptr && last->ending == Route::open && last->missing.empty();
        last = has_other_way && !route.missing.empty() ? last : &route;
    }
    const Route *best = nullptr;
    std::pair<bool, int64_t> best_rank;
    for (const auto &[group, route] : by_group) {
        // After a gap, it can have left the group too.
        bool is_there =
            route->ending == Route::open ||
            (route->ending == Route::gap && heads_[group].count(route->set.ns) != 0);
        std::pair rank(is_there, route->until_ms);
        if (best == nullptr || rank >= best_rank) {
            best = route;
            best_rank = rank;
        }
    }
    return best;
}

// The name alone proves nothing: it can be erased, and created again.
bool Timeline::lives_on(const History &history, const Route &route)
{
    if (route.legs.empty()) {
        return false;
    }
    const Leg &leg = route.legs.back();
    auto ends_it = [&](const Mark &mark) {
        return mark.kind == Mark::left && mark.group == leg.group &&
               mark.index >= leg.stop;
    };
    if (route.ending != Route::left && !is_gone(leg.group) &&
        heads_[leg.group].count(history.ns) != 0 &&
        std::none_of(history.marks.begin(), history.marks.end(), ends_it)) {
        return true;
    }
    return leg.group < *groups_.rbegin() && has_moved_ && has_moved_(route);
}

std::vector<Route> Timeline::routes(const History &history)
{
    for (const Mark &mark : history.marks) {
        note_object(mark.group, mark.index, mark.time_ms);
    }
    std::vector<Route> all;
    for (const Set &set : history.sets) {
        note_object(set.name.group, set.name.index, set.name.time_ms);
        if (!set.has_end) {
            continue;
        }
        Route route;
        route.set = set.name;
        route.from_ms = std::max(set.name.time_ms, horizon_ms_);
        route.until_ms = set.name.time_ms;
        if (history.chain(set).empty()) {
            note_missing(route, missing_of_set(history, set.name.group, set.name.index),
                         set.name.time_ms - 1);
            if (route.missing.empty()) {
                continue; // Another writer has stored it too.
            }
        }
        const Mark *came = add_leg(route, history, {set.name.group, set.name.index + 1});
        while (came != nullptr && has_arrived(history, *came)) {
            came = add_leg(route, history, {came->group, came->index});
        }
        all.push_back(std::move(route));
    }
    const Route *newest = newest_of(all);
    if (newest != nullptr && newest->until_ms < horizon_ms_ &&
        lives_on(history, *newest)) {
        all[newest - all.data()].from_ms = newest->until_ms;
    }
    return all;
}

bool Timeline::is_needed(const std::vector<Route> &routes, size_t i) const
{
    bool is_replaced = i + 1 < routes.size() &&
                       routes[i + 1].set.time_ms <= horizon_ms_ &&
                       routes[i + 1].until_ms >= routes[i].until_ms;
    return routes[i].from_ms < horizon_ms_ ||
           (!is_replaced && routes[i].until_ms >= horizon_ms_);
}

Spans Timeline::spans(const History &history)
{
    Spans all;
    for (const Route &route : routes(history)) {
        all.push_back({route.from_ms, good_until(route)});
    }
    return joined_spans(std::move(all));
}

std::string Timeline::missing_newest_set(const History &history) const
{
    std::string name;
    for (const auto &[group, rows] : heads_) {
        auto own = rows.find(history.ns);
        if (name.empty() && own != rows.end() && !is_gone(group)) {
            name = missing_of_set(history, group, own->second.set);
        }
    }
    return name;
}

std::set<std::string> Timeline::missing(const History &history)
{
    std::set<std::string> names{missing_newest_set(history)};
    std::vector<Route> all = routes(history);
    for (size_t i = 0; i < all.size(); i++) {
        if (is_needed(all, i)) {
            names.insert(all[i].missing);
        }
    }
    names.erase("");
    return names;
}

// ---- Plans ---------------------------------------------------------------------------

Plan plan_of(const History &history, const Route &route, Moment at)
{
    Plan plan{route, {}, at};
    std::string folder = route.set.folder();
    for (const Set &set : history.sets) {
        if (set.name.index == route.set.index && set.name.folder() == folder) {
            for (const Set *link : history.chain(set)) {
                plan.chain.push_back(*link);
            }
        }
    }
    return plan;
}

void Timeline::refuse(const History &history, Moment at)
{
    Spans offered = spans(history);
    if (offered.empty() || !at) {
        throw Failure(exit_not_found, "the archive has no state of the namespace " +
                                          history.ns +
                                          ": `debros archive status` lists what it has");
    }
    std::string nearest;
    if (Moment before = last_before(offered, *at)) {
        nearest = moment_text(*before);
    }
    auto after = std::find_if(offered.begin(), offered.end(),
                              [&](const Span &span) { return span.from_ms > *at; });
    if (after != offered.end()) {
        nearest += (nearest.empty() ? "" : " or ") + moment_text(after->from_ms);
    }
    std::vector<Route> all = routes(history);
    bool may_come = after == offered.end() && newest_of(all)->ending == Route::open;
    throw Failure(exit_not_found,
                  "the archive has no state of " + history.ns + " at " +
                      moment_text(*at) +
                      (may_come ? " yet: wait for the archiver, or" : ":") +
                      " use the nearest moment, " + nearest);
}

Plan Timeline::plan_newest(const History &history)
{
    std::vector<Route> all = routes(history);
    const Route *best = newest_of(all);
    Plan plan = best != nullptr ? plan_of(history, *best, {}) : Plan{};
    std::string lost;
    if (plan.chain.empty() || plan.route.legs.empty()) {
        lost = plan.route.missing;
    }
    if (lost.empty() && (best == nullptr || best->ending != Route::open)) {
        lost = missing_newest_set(history);
    }
    if (!lost.empty()) {
        throw BrokenRoute({lost, true}, history.ns,
                          last_before(spans(history), max_time_ms));
    }
    if (best == nullptr || best->until_ms < best->from_ms) {
        refuse(history, {});
    }
    for (const Route &route : all) {
        if (route.ending == Route::left && route.until_ms >= horizon_ms_ &&
            route.until_ms < plan.route.set.time_ms) {
            plan.earlier_end = std::max(plan.earlier_end.value_or(0), route.until_ms);
        }
    }
    stand_in(plan, history, max_time_ms);
    return plan;
}

void Timeline::stand_in(Plan &plan, const History &history, int64_t wanted_ms) const
{
    const Route &route = plan.route;
    bool is_back = wanted_ms == max_time_ms && has_namespace(route.set.ns);
    bool was_back =
        std::any_of(history.marks.begin(), history.marks.end(), [&](const Mark &mark) {
            return mark.kind == Mark::missed && mark.time_ms <= wanted_ms &&
                   is_after(mark, route);
        });
    plan.wanted_ms = wanted_ms;
    plan.lacks_changes = route.ending == Route::gap ||
                         (route.ending == Route::left && (is_back || was_back));
}

Plan Timeline::plan(const History &history, Moment at)
{
    if (!at) {
        return plan_newest(history);
    }
    std::vector<Route> all = routes(history);
    const Route *best = nullptr;
    for (const Route &route : all) {
        bool has_it = *at >= route.from_ms && *at <= route.until_ms;
        if (has_it &&
            (best == nullptr || *at <= good_until(route) || *at > good_until(*best))) {
            best = &route;
        }
    }
    Plan plan = best != nullptr ? plan_of(history, *best, at) : Plan{};
    if (!plan.chain.empty()) {
        return plan; // Replay finds out whether it needs a log object that is missing.
    }
    Spans offered = spans(history);
    std::string lost = plan.route.missing;
    if (best == nullptr && (offered.empty() || *at > offered.back().until_ms)) {
        lost = missing_newest_set(history);
    }
    if (!lost.empty()) {
        throw BrokenRoute({lost, true}, history.ns, last_before(offered, *at));
    }
    refuse(history, at);
}

std::optional<Plan> Timeline::plan_after_end(const History &history, int64_t at_ms)
{
    std::vector<Route> begun = routes(history);
    auto is_later = [&](const Route &route) { return route.set.time_ms > at_ms; };
    begun.erase(std::remove_if(begun.begin(), begun.end(), is_later), begun.end());
    const Route *last = newest_of(begun);
    if (last == nullptr || last->ending != Route::left || last->has_vague_end ||
        !last->missing.empty() || last->from_ms > last->until_ms ||
        !last->legs.back().is_marked) {
        return std::nullopt;
    }
    return plan_of(history, *last, at_ms);
}

Moment Timeline::last_moment_before(const std::string &ns, int64_t ms)
{
    return last_before(spans(list_history(store_.bucket(), ns)), ms);
}

} // namespace cli::archive
