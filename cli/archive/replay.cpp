#include "archive/replay.hpp"

#include "archive/fetch.hpp"
#include "archive/image.hpp"

#include <algorithm>
#include <list>
#include <utility>

namespace cli::archive
{
namespace
{

constexpr size_t max_batch_files = 100;
constexpr uint64_t max_batch_parts = 256; // 1 GiB; a larger database goes alone
constexpr size_t max_clock_objects = 8;

// The entries that a replay takes from one object.
struct Piece {
    LogName object;
    uint64_t first = 0;
    uint64_t last = 0;
};

// Objects that overlap can be of two histories, because a PUT can land after its error.
// The history of a moment is that of the next object, or else of the newest one.
std::vector<Piece> pieces_of(const std::vector<LogName> &names, Moment at)
{
    auto rank = [&](const LogName *name) {
        bool is_after = at && name->time_ms >= *at;
        return std::pair(!is_after, is_after ? name->time_ms : -name->time_ms);
    };
    std::multimap<std::pair<bool, int64_t>, const LogName *> begun;
    std::vector<Piece> pieces;
    const LogName *previous = nullptr;
    for (size_t i = 0; i < names.size(); i++) {
        uint64_t next = names[i].first;
        uint64_t stop = i + 1 < names.size() ? names[i + 1].first : max_index;
        begun.emplace(rank(&names[i]), &names[i]);
        while (next < stop && !begun.empty()) {
            const LogName *best = begun.begin()->second;
            if (best->last < next) {
                begun.erase(begun.begin());
                continue;
            }
            if (std::exchange(previous, best) != best) {
                pieces.push_back({*best, next});
            }
            next = std::min(best->last + 1, stop);
            pieces.back().last = next - 1;
        }
    }
    return pieces;
}

// One database on its way.
class Walk
{
  public:
    Walk(Timeline &timeline, Rebuild &rebuild)
        : timeline_(timeline), rebuild_(rebuild), route_(rebuild.plan.route),
          image_(rebuild.path)
    {
    }
    const std::string &ns() const
    {
        return route_.set.ns;
    }
    Moment at() const
    {
        return rebuild_.plan.at;
    }

    void load_sets(const Pace &pace);
    // False: it needs no entry of this group.
    bool enter(uint32_t group);
    bool needs(uint64_t first, uint64_t last) const
    {
        return is_walking() && first <= last && last >= next_ && first <= last_;
    }
    bool is_walking() const
    {
        return !rebuild_.error && next_ <= last_;
    }
    void begin_piece(const Piece &piece, const BadObject *bad);
    void take(const LogName &object, uint64_t index, const dbr_replay_part &part);
    void end_piece(const Piece &piece);
    void leave();
    void fail(const BadObject &bad, uint64_t index);
    void finish()
    {
        image_.finish();
        rebuild_.reached.sum = image_.sum();
    }

  private:
    void fail_at(const BadObject &bad, int64_t time_ms);
    bool is_taken(const LogName &object, const std::vector<LogName> &names) const;
    LogName last_object();
    void consult(const LogName &object);
    bool skip_through(const LogName &object);
    void skip_to_horizon();
    void pass_deleted(uint64_t stop);
    int64_t time_after(int64_t change_ms) const;

    Timeline &timeline_;
    Rebuild &rebuild_;
    const Route &route_;
    Image image_;
    Leg leg_;
    Moment at_; // if it is within this leg
    bool has_arrived_ = false;
    uint64_t next_ = 1; // the entries that it still needs
    uint64_t last_ = 0;
    std::optional<Row> goal_; // It knows the last change up to `last_`.
    bool ends_at_goal_ = false;
};

void Walk::fail_at(const BadObject &bad, int64_t time_ms)
{
    time_ms = std::min(time_ms, rebuild_.plan.at.value_or(max_time_ms));
    auto log = timeline_.logs().find(leg_.group);
    bool is_end =
        log != timeline_.logs().end() && log->second.newest().text() == bad.name;
    rebuild_.error.emplace(bad, ns(), timeline_.last_moment_before(ns(), time_ms),
                           is_end);
}

// The log cannot be read from the entry `index` on.
void Walk::fail(const BadObject &bad, uint64_t index)
{
    const std::vector<LogRun> &runs = timeline_.logs().at(leg_.group).runs;
    auto is_before = [&](const LogName &name) {
        return name.last < index && name.text() < bad.name;
    };
    auto run = std::find_if(runs.rbegin(), runs.rend(),
                            [&](const LogRun &r) { return is_before(r.front); });
    int64_t good_ms = route_.set.time_ms - 1;
    if (run != runs.rend()) {
        auto names = timeline_.objects(*run);
        for (const LogName &name : *names) {
            good_ms = is_before(name) ? std::max(good_ms, name.time_ms) : good_ms;
        }
    }
    fail_at(bad, good_ms + 1);
}

void Walk::load_sets(const Pace &pace)
{
    const Store &store = timeline_.store();
    const Plan &plan = rebuild_.plan;
    uint64_t total = 0;
    uint64_t done = 0;
    for (const Set &set : plan.chain) {
        total += set.n_parts;
    }
    SetCheck check;
    for (const Set &set : plan.chain) {
        try {
            End end = store.read_end(set.name, set.n_parts);
            check.begin(end);
            fetch_in_order(
                end.n_page_parts, pace.n_threads, [&](size_t i) -> TakeFetched {
                    auto number = static_cast<uint32_t>(i);
                    return [&, number, part = store.read_part(set.name, number)] {
                        if (!check.add(part)) {
                            throw BadObject(set.name.part(number), false);
                        }
                        image_.add(part);
                        pace.tell("reading the pages of " + ns(), ++done, total);
                        return true;
                    };
                });
            if (!check.has_reached(end)) {
                throw BadObject(set.name.end(set.n_parts), false);
            }
            image_.end_set(end);
        } catch (const BadObject &bad) {
            return fail_at(bad, set.name.time_ms);
        }
    }
    rebuild_.reached = {route_.set.group, route_.set.index,
                        plan.at.value_or(route_.until_ms)};
    rebuild_.reached.changed_ms = route_.set.time_ms;
    rebuild_.watch(rebuild_.reached);
}

// Whether the replay would end in this object, and not in one that overlaps it.
bool Walk::is_taken(const LogName &object, const std::vector<LogName> &names) const
{
    uint64_t last = std::min(object.last, leg_.stop - 1);
    for (const Piece &piece : pieces_of(names, at())) {
        if (piece.last >= last && object.first <= last) {
            return piece.object.text() == object.text();
        }
    }
    return true;
}

// The first one that is complete up to the moment.
LogName Walk::last_object()
{
    const GroupLog &log = timeline_.logs().at(leg_.group);
    auto is_enough = [&](uint64_t last, int64_t time_ms) {
        return last + 1 >= leg_.stop ||
               (at_ && time_ms >= *at_ && last + 1 >= leg_.first);
    };
    for (const LogRun &run : log.runs) {
        if (is_enough(run.back.last, run.max_ms)) {
            auto names = timeline_.objects(run);
            for (const LogName &name : *names) {
                if (is_enough(name.last, name.time_ms) && is_taken(name, *names)) {
                    return name;
                }
            }
        }
    }
    return log.newest();
}

// Its table spares the entries without a change. It also shows whether the group still
// had the namespace, which the entries do not.
void Walk::consult(const LogName &object)
{
    std::optional<Row> row = timeline_.row(object, ns());
    bool is_served =
        row && (row->until_ms == 0 || at_.value_or(leg_.until_ms) <= row->until_ms);
    // Of two writers, the one that has listed later is sure of less.
    if (!is_served && !leg_.is_marked && !leg_.has_row && object.last >= leg_.first) {
        throw BadObject("pages/" + ns() + "/*.left", true);
    }
    if (row && row->from < leg_.first) {
        next_ = first_change(*row, leg_.first);
        goal_ = row;
        ends_at_goal_ = row->changed >= leg_.first && object.last < leg_.stop;
    }
}

// False: by its table, the entries up to its end can have a change.
bool Walk::skip_through(const LogName &object)
{
    try {
        if (std::optional<Row> row = timeline_.row(object, ns())) {
            uint64_t first = std::min(first_change(*row, leg_.first), object.last + 1);
            next_ = std::max(next_, first);
        }
        return next_ > object.last;
    } catch (const BadObject &bad) {
        return bad.is_missing; // A later table may show that nobody needs it.
    }
}

// After a later gap, set or move, the last table does not know the first change. But
// retention can delete the entries before it at any time, by any table up to the horizon.
void Walk::skip_to_horizon()
{
    auto is_offered = [&](int64_t time_ms) { return time_ms >= timeline_.horizon_ms(); };
    std::optional<LogName> before;
    const std::vector<LogRun> &runs = timeline_.logs().at(leg_.group).runs;
    for (const LogRun &run : runs) {
        if (!is_offered(run.max_ms)) {
            before = run.back;
            continue;
        }
        auto names = timeline_.objects(run);
        for (auto at = names->begin(); at != names->end() && !is_offered(at->time_ms);
             ++at) {
            before = *at;
        }
        break;
    }
    if (!before || before->last < next_ || skip_through(*before)) {
        return;
    }
    std::vector<LogName> old; // without those that can be of another history
    for (const LogRun &run : runs) {
        if (run.back.last >= next_) {
            for (const auto &[object, first, last] :
                 pieces_of(*timeline_.objects(run), at())) {
                if (first == object.first && last == object.last && last >= next_ &&
                    !is_offered(object.time_ms)) {
                    old.push_back(object);
                }
            }
        }
        if (is_offered(run.max_ms)) {
            break;
        }
    }
    for (size_t low = 0, high = old.size(); low < high;) {
        size_t i = (low + high) / 2;
        if (skip_through(old[i])) {
            low = i + 1;
        } else {
            high = i;
        }
    }
}

bool Walk::enter(uint32_t group)
{
    auto leg = std::find_if(route_.legs.begin(), route_.legs.end(),
                            [&](const Leg &l) { return l.group == group; });
    if (rebuild_.error || has_arrived_ || leg == route_.legs.end()) {
        return false;
    }
    const Moment &at = rebuild_.plan.at;
    leg_ = *leg;
    // A mark or an object of another history can be older than the set.
    if (at == route_.set.time_ms && leg_.until_ms < route_.set.time_ms) {
        has_arrived_ = true;
        return false;
    }
    has_arrived_ = at && (*at <= leg_.until_ms || leg + 1 == route_.legs.end());
    at_ = has_arrived_ ? at : std::nullopt;
    goal_.reset();
    LogName object = last_object();
    next_ = leg_.first;
    last_ = std::min(object.last, leg_.stop - 1);
    rebuild_.reached.log_group = group;
    rebuild_.reached.log_index = last_ + 1 >= next_ ? last_ : 0;
    try {
        if (next_ <= last_) {
            consult(object);
        }
    } catch (const BadObject &bad) {
        // Retention can also take the last object before a move.
        if (!bad.is_missing || !leg_.is_marked ||
            object.time_ms >= timeline_.horizon_ms()) {
            auto name = parse_log_name(bad.name);
            fail(bad, name ? name->first : leg_.first);
        }
    }
    if (is_walking() && route_.set.time_ms < timeline_.horizon_ms()) {
        skip_to_horizon();
    }
    return is_walking();
}

// No object has the entries before `stop`. Retention can have taken them by any table.
void Walk::pass_deleted(uint64_t stop)
{
    while (is_walking() && next_ < stop) {
        uint64_t kept = timeline_.idle_until(ns(), leg_, next_ + 1);
        if (kept == 0) {
            return;
        }
        next_ = kept;
    }
}

void Walk::begin_piece(const Piece &piece, const BadObject *bad)
{
    pass_deleted(bad != nullptr && bad->is_missing ? piece.last + 1 : piece.first);
    if (is_walking() && piece.first > next_) {
        leave();
    }
}

// The time of the result, if this change is the last. A mark or an object of another
// history can end the route at a time that does not fit its set or its changes.
int64_t Walk::time_after(int64_t change_ms) const
{
    bool fits = route_.set.time_ms <= leg_.until_ms &&
                (route_.ending == Route::open || change_ms <= route_.until_ms + 1);
    return at().value_or(fits ? route_.until_ms : change_ms);
}

void Walk::take(const LogName &object, uint64_t index, const dbr_replay_part &part)
{
    if (!needs(index, index) || part.number < leg_.first) {
        return;
    }
    if (at_ && object.time_ms >= *at_ && part.time_ms > *at_) {
        ends_at_goal_ = false;
        last_ = 0;
        return;
    }
    switch (image_.take(part)) {
    case Image::waiting:
        return;
    case Image::gap:
        return fail_at({set_pattern(ns(), leg_.group, part.number), true},
                       std::min(part.time_ms, object.time_ms));
    case Image::wrong:
        return fail({object.text(), false}, index);
    case Image::applied:
        rebuild_.reached.group = leg_.group;
        rebuild_.reached.index = part.number;
        rebuild_.reached.changed_ms = std::min(part.time_ms, object.time_ms);
        rebuild_.reached.time_ms = time_after(rebuild_.reached.changed_ms);
        rebuild_.reached.clock_ms = part.clock_ms; // It can fall with a new leader.
        rebuild_.watch(rebuild_.reached);
        if (goal_ && goal_->changed == part.number) {
            last_ = 0;
        }
    }
}

void Walk::end_piece(const Piece &piece)
{
    next_ = std::max(next_, piece.last + 1);
}

void Walk::leave()
{
    pass_deleted(max_index);
    if (is_walking()) {
        fail({log_pattern(leg_.group, next_), true}, next_);
    } else if (!rebuild_.error && goal_ && ends_at_goal_ && goal_->has_sum &&
               goal_->sum != image_.sum()) {
        // Objects that overlap can be of two histories.
        fail_at({set_pattern(ns(), leg_.group, goal_->changed), true},
                route_.set.time_ms + 1);
    }
}

// Leads some walks through the log of one group, to one moment.
class LogPass
{
  public:
    LogPass(Timeline &timeline, const Pace &pace, Moment at)
        : timeline_(timeline), pace_(pace), at_(at)
    {
    }
    void add(Walk &walk)
    {
        walks_.emplace(walk.ns(), &walk);
    }
    void run(const GroupLog &log);

  private:
    bool needs(uint64_t first, uint64_t last) const
    {
        return std::any_of(walks_.begin(), walks_.end(), [&](const auto &walk) {
            return walk.second->needs(first, last);
        });
    }
    void read_run(const LogRun &run);
    void take(const Piece &piece, const Log &log, const BadObject *bad);
    void take_entry(const LogName &object, const Entry &entry);
    void fail(const BadObject &bad, uint64_t first, uint64_t last);

    Timeline &timeline_;
    const Pace &pace_;
    Moment at_;
    std::multimap<std::string_view, Walk *> walks_;
    uint64_t n_done_ = 0; // objects
    uint64_t n_objects_ = 0;
};

void LogPass::fail(const BadObject &bad, uint64_t first, uint64_t last)
{
    for (auto &[ns, walk] : walks_) {
        if (walk->needs(first, last)) {
            walk->fail(bad, first);
        }
    }
}

void LogPass::take_entry(const LogName &object, const Entry &entry)
{
    std::exception_ptr error;
    auto share = [&](const dbr_replay_part &part) -> int {
        try {
            for (auto [at, end] = walks_.equal_range(part.ns); at != end; ++at) {
                at->second->take(object, entry.index, part);
            }
            return 0;
        } catch (...) {
            error = std::current_exception();
            return DEBROS_ECANCELED;
        }
    };
    debros_bytes bytes{reinterpret_cast<const uint8_t *>(entry.bytes.data()),
                       entry.bytes.size()};
    int err = dbr_replay_read(entry.index, bytes, &share,
                              [](void *data, const dbr_replay_part *part) {
                                  return (*static_cast<decltype(share) *>(data))(*part);
                              });
    if (error) {
        std::rethrow_exception(error);
    }
    if (err == DEBROS_EPROTO) {
        fail({object.text(), false}, entry.index, entry.index);
    } else if (err != 0) {
        throw Failure(exit_failed,
                      "the object " + object.text() +
                          (err == DEBROS_ESTATE
                               ? " is of a newer version: update this program"
                               : " needs more memory"));
    }
}

void LogPass::take(const Piece &piece, const Log &log, const BadObject *bad)
{
    for (auto &[ns, walk] : walks_) {
        walk->begin_piece(piece, bad);
    }
    if (bad != nullptr) {
        fail(*bad, piece.first, piece.last);
    }
    for (const Entry &entry : log.entries) {
        if (entry.index <= piece.last && needs(entry.index, entry.index)) {
            take_entry(piece.object, entry);
        }
    }
    for (auto &[ns, walk] : walks_) {
        walk->end_piece(piece);
    }
    pace_.tell("replaying the log", ++n_done_, n_objects_);
}

void LogPass::read_run(const LogRun &run)
{
    std::vector<Piece> pieces;
    for (const Piece &piece : pieces_of(*timeline_.objects(run), at_)) {
        if (needs(piece.first, piece.last)) {
            pieces.push_back(piece);
        }
    }
    n_objects_ = n_objects_ + pieces.size() - run.n_objects;
    fetch_in_order(pieces.size(), pace_.n_threads, [&](size_t i) -> TakeFetched {
        Log log;
        std::optional<BadObject> bad;
        try {
            log.entries = timeline_.store().read_log(pieces[i].object).entries;
        } catch (const BadObject &error) {
            bad = error;
        }
        return [&, i, bad, log = std::move(log)] {
            take(pieces[i], log, bad ? &*bad : nullptr);
            return needs(pieces[i].last + 1, run.back.last);
        };
    });
}

void LogPass::run(const GroupLog &log)
{
    for (const LogRun &run : log.runs) {
        n_objects_ += needs(run.front.first, run.back.last) ? run.n_objects : 0;
    }
    for (const LogRun &run : log.runs) {
        if (needs(run.front.first, run.back.last)) {
            read_run(run);
        }
    }
    for (auto &[ns, walk] : walks_) {
        walk->leave();
    }
}

void replay_batch(Timeline &timeline, std::vector<Rebuild> &rebuilds, const Pace &pace)
{
    std::list<Walk> walks;
    for (Rebuild &rebuild : rebuilds) {
        walks.emplace_back(timeline, rebuild).load_sets(pace);
    }
    for (const auto &[group, log] : timeline.logs()) { // A move goes to a higher one.
        std::map<Moment, LogPass> passes;
        for (Walk &walk : walks) {
            if (walk.enter(group)) {
                Moment at = log.has_overlap ? walk.at() : std::nullopt;
                passes.try_emplace(at, timeline, pace, at).first->second.add(walk);
            }
        }
        for (auto &[at, pass] : passes) {
            pass.run(log);
        }
    }
    for (Walk &walk : walks) {
        walk.finish();
    }
}

// The last ones up to this entry, the newest first. They end at a hole.
std::vector<Piece> last_pieces(Timeline &timeline, const Reached &reached)
{
    const std::vector<LogRun> &runs = timeline.logs().at(reached.log_group).runs;
    std::vector<Piece> found;
    uint64_t next = reached.log_index;
    for (auto run = runs.rbegin(); run != runs.rend() && run->back.last >= next; ++run) {
        if (run->front.first > next) {
            continue;
        }
        std::vector<Piece> all = pieces_of(*timeline.objects(*run), reached.time_ms);
        for (auto at = all.rbegin(); at != all.rend() && at->last >= next; ++at) {
            if (at->first <= next) {
                found.push_back({at->object, at->first, next});
                next = at->first - 1;
            }
            if (found.size() == max_clock_objects) {
                return found;
            }
        }
    }
    return found;
}

// The time and the clock of an entry; 0 if it does not tell them.
std::pair<int64_t, uint64_t> clocks_of(const Entry &entry)
{
    using Clocks = std::pair<int64_t, uint64_t>;
    Clocks clocks;
    debros_bytes bytes{reinterpret_cast<const uint8_t *>(entry.bytes.data()),
                       entry.bytes.size()};
    int err = dbr_replay_read(
        entry.index, bytes, &clocks, [](void *out, const dbr_replay_part *part) {
            *static_cast<Clocks *>(out) = {part->time_ms, part->clock_ms};
            return 0;
        });
    return err == 0 ? clocks : Clocks();
}

} // namespace

void replay_all(Timeline &timeline, std::vector<Rebuild> rebuilds, const Pace &pace,
                const std::function<void(const Rebuild &)> &use)
{
    for (auto next = rebuilds.begin(); next != rebuilds.end();) {
        std::vector<Rebuild> batch;
        uint64_t n_parts = 0;
        for (; next != rebuilds.end() && batch.size() < max_batch_files; ++next) {
            for (const Set &set : next->plan.chain) {
                n_parts += set.n_parts;
            }
            if (!batch.empty() && n_parts > max_batch_parts) {
                break;
            }
            batch.push_back(std::move(*next));
        }
        replay_batch(timeline, batch, pace);
        for (const Rebuild &rebuild : batch) {
            use(rebuild);
        }
    }
}

Reached replay(Timeline &timeline, const Plan &plan, const std::string &path,
               const Pace &pace)
{
    std::vector<Rebuild> one{{plan, path}};
    replay_batch(timeline, one, pace);
    return one.front().result();
}

// Wall clocks can jump, so no time is added to that of an entry. While a key has a time
// to live, its leader writes one each minute: expiry.c.
GroupClock clock_of_group(Timeline &timeline, const Reached &reached)
{
    GroupClock clock;
    if (reached.log_index == 0) {
        return clock;
    }
    for (const Piece &piece : last_pieces(timeline, reached)) {
        std::vector<Entry> entries;
        try {
            entries = timeline.store().read_log(piece.object).entries;
        } catch (const BadObject &) {
            break; // The pages do not need it.
        }
        for (const Entry &entry : entries) {
            if (entry.index < piece.first || entry.index > piece.last) {
                continue;
            }
            auto [time_ms, clock_ms] = clocks_of(entry);
            if (piece.object.time_ms >= reached.time_ms && time_ms > reached.time_ms) {
                clock.stop = entry.index;
                break;
            }
            clock.ms = clock_ms != 0 ? clock_ms : clock.ms;
        }
        if (clock.ms != 0) {
            break;
        }
    }
    return clock;
}

// A later change can have a lower clock, of a new leader.
uint64_t GroupClock::of(const Reached &reached) const
{
    bool is_passed = reached.group == reached.log_group && reached.index >= stop;
    return ms == 0 || is_passed ? reached.clock_ms : ms;
}

const Reached &Rebuild::result() const
{
    if (error) {
        throw BrokenRoute(*error);
    }
    return reached;
}

} // namespace cli::archive
