// Which moments an archive offers, and the way to each. It reads the listings and a few
// log objects. replay.hpp proves that the way is right.
#pragma once
#include "archive/catalog.hpp"
#include "archive/moment.hpp"
#include "archive/store.hpp"

#include <functional>
#include <set>

namespace cli::archive
{

constexpr const char *system_namespace = "_system";

// Both ends belong to it.
struct Span {
    int64_t from_ms = 0;
    int64_t until_ms = 0;
};
using Spans = std::vector<Span>; // rising, and apart

Spans common_spans(const Spans &a, const Spans &b);

// The changes of one group with a number from `first` on, and below `stop`.
struct Leg {
    uint32_t group = 0;
    uint64_t first = 0;
    uint64_t stop = max_index;
    int64_t until_ms = 0;
    bool is_marked = false; // A mark tells `stop` and `until_ms`.
    bool has_row = false;   // The last table of the leg tells `until_ms`.
};

// A page set, and the entries that follow it without a gap.
struct Route {
    enum Ending { open, gap, left };

    SetName set;
    std::vector<Leg> legs; // one more for each move
    Ending ending = open;  // `open` reaches the end of the archive
    // The first moment that is offered. Before the horizon, that is only the end of the
    // newest route, while the namespace exists.
    int64_t from_ms = 0;
    int64_t until_ms = 0;
    bool has_vague_end = false; // Its last writes can be after `until_ms`.
    std::string missing;        // the first object that the listing lacks,
    int64_t good_ms = 0;        // and the last moment before it
    std::string lost_mark;      // The log has told the same.
};

struct Plan {
    Route route;
    std::vector<Set> chain; // from its base on; empty: a set is missing
    Moment at;              // empty: the end of the route
    // Without `at`: the end of an earlier life of this name, which does not lead here.
    Moment earlier_end = std::nullopt;
    // It stands for the last state before this time; max_time_ms: for the newest one.
    // 0: it is for `at` itself.
    int64_t wanted_ms = 0;
    bool lacks_changes = false; // before `wanted_ms`
};

Plan plan_of(const History &history, const Route &route, Moment at);

// A restore needs an object that is missing or damaged.
class BrokenRoute : public Failure
{
  public:
    BrokenRoute(const BadObject &cause, const std::string &ns, Moment last_good,
                bool ends_log = false);

    std::string name;
    bool is_missing;
    Moment good;
};

struct EarlyEnd {
    std::string name;
    int64_t time_ms = 0; // of the last object; 0: there is none
};

// The archive as it was when this was made. It is for one thread.
class Timeline
{
  public:
    // Whether the namespace of a route that has ended is now in a higher group. Only
    // _system tells that from a new one with its name.
    using HasMoved = std::function<bool(const Route &)>;

    explicit Timeline(const Store &store, HasMoved has_moved = nullptr);

    const Store &store() const
    {
        return store_;
    }
    const Logs &logs() const
    {
        return logs_;
    }
    int64_t horizon_ms() const
    {
        return horizon_ms_;
    }
    // All that the cluster had at the end, with partitions.
    std::set<std::string> namespaces() const;
    bool has_namespace(const std::string &ns) const;
    bool is_served(const std::string &ns) const; // and it is not about to leave
    // All groups have their log up to this time. 0: one has none.
    int64_t logged_until() const;
    // The missing next object of each log that ends long before `time_ms`. An idle group
    // gets one every `interval_ms`.
    std::vector<EarlyEnd> early_ends(int64_t time_ms, int64_t interval_ms) const;
    // The archiver has worked until then, by the logs and by what routes() has seen.
    int64_t latest_ms() const;
    // What is wrong with the logs, as far as this class has looked.
    const std::vector<BadObject> &faults() const
    {
        return faults_;
    }

    std::vector<Route> routes(const History &history);        // by group, then index
    const Route *newest_of(const std::vector<Route> &routes); // nullptr: there is none
    // Whether an offered moment takes routes[i].
    bool is_needed(const std::vector<Route> &routes, size_t i) const;
    Spans spans(const History &history);
    // Objects that the listing lacks, although an offered moment needs them.
    std::set<std::string> missing(const History &history);
    // Throws BrokenRoute, or Failure with exit_not_found.
    Plan plan(const History &history, Moment at);
    // The last route before the moment, if it has each write up to its mark `left`. The
    // caller must prove that the namespace was still there.
    std::optional<Plan> plan_after_end(const History &history, int64_t at_ms);
    // Lets a plan that ends before `wanted_ms` stand for that time.
    void stand_in(Plan &plan, const History &history, int64_t wanted_ms) const;
    Moment last_moment_before(const std::string &ns, int64_t ms);

    // These two keep their last results.
    std::shared_ptr<const std::vector<LogName>> objects(const LogRun &run);
    std::optional<Row> row(const LogName &object, const std::string &ns);
    // Retention goes on after the listing. Of the objects that begin at `index` or later,
    // the first that it has left can show that the leg has no change before it. Returns
    // its first entry, or 0.
    uint64_t idle_until(const std::string &ns, const Leg &leg, uint64_t index);

  private:
    using Runs = std::vector<LogRun>::const_iterator;
    using Property = std::function<bool(const LogName &)>;
    struct Border {
        std::optional<LogName> last;
        std::optional<LogName> next;
    };
    struct Traced {
        std::optional<Mark> mark;
        Moment gone_ms = std::nullopt;
    };

    void read_heads();
    void find_holes();
    void note_object(uint32_t group, uint64_t index, int64_t time_ms);
    int64_t time_of_end(uint32_t group) const;
    bool is_gone(uint32_t group) const;
    bool counts(const Mark &mark);
    Border border(const GroupLog &log, Runs end, const Property &holds);
    std::optional<Mark> mark_of_round(const LogName &before, const LogName &object,
                                      const std::string &ns, const Leg &leg);
    Traced trace(const std::string &ns, const Leg &leg);
    bool has_row(const std::string &ns, const Leg &leg);
    std::optional<Mark> end_of_leg(Route &route, const History &history, Leg leg);
    bool has_arrived(const History &history, const Mark &came);
    bool is_idle_before(const LogName &object, const std::string &ns, uint64_t first,
                        uint64_t stop);
    const BadObject *fault_of(const LogName &object);
    std::optional<Row> good_row(const LogName &object, const std::string &ns);
    bool is_deleted(const LogName &object);
    void pass_holes(Route &route, Leg &leg);
    const Mark *add_leg(Route &route, const History &history, Leg leg);
    bool lives_on(const History &history, const Route &route);
    std::string missing_newest_set(const History &history) const;
    Plan plan_newest(const History &history);
    [[noreturn]] void refuse(const History &history, Moment at);

    const Store &store_;
    HasMoved has_moved_;
    Logs logs_;
    int64_t horizon_ms_ = 0;
    int64_t ahead_ms_ = 0; // of sets and marks that their log has not reached
    std::set<uint32_t> groups_{0};
    std::map<uint32_t, Table> heads_;
    std::set<uint32_t> old_heads_; // Their newest table is bad.
    std::vector<BadObject> faults_;
    std::map<std::string, std::shared_ptr<const std::vector<LogName>>> listed_;
    std::map<std::string, Table> tables_;
    size_t n_rows_ = 0; // of tables_
    std::map<std::string, BadObject> bad_tables_;
    // At a bad or a new table, the search of each namespace stops.
    std::map<std::string, std::pair<LogName, LogName>> shared_borders_;
    std::string round_; // the last one whose marks were made again
    std::vector<Mark> round_marks_;
};

// A namespace and then its partitions, as they were at a moment; none if that is unknown.
using DatabasesAt = std::function<std::vector<std::string>(int64_t ms)>;
// Those of a namespace, with all that its restore needs. `of_databases` has the spans of
// each history.
Spans spans_with_partitions(const std::string &ns,
                            const std::map<std::string, Spans> &of_databases,
                            const DatabasesAt &databases_at);

// The first index that can have a change, from `first` on and up to the object of `row`.
// max_index: there is none.
uint64_t first_change(const Row &row, uint64_t first);

// For objects that are lost, so that only the beginning of their name is known.
std::string log_pattern(uint32_t group, uint64_t first);
std::string set_pattern(const std::string &ns, uint32_t group, uint64_t index);
// The object that the set with this index lacks, or a set before it. "": none.
std::string missing_of_set(const History &history, uint32_t group, uint64_t index);

} // namespace cli::archive
