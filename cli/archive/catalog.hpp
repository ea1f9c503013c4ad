// What the names in a bucket say. A group can have millions of log objects, so they are
// summed up in runs. Namespaces come one at a time. Foreign names are skipped.
#pragma once
#include "archive/bucket.hpp"
#include "archive/names.hpp"

#include <map>
#include <vector>

namespace cli::archive
{

constexpr uint32_t max_run_objects = 1000;

// Neighbours in the listing, with all entries from front.first to back.last. Objects of
// two writers can overlap, but only within one run.
struct LogRun {
    LogName front;
    LogName back; // the one that reaches furthest
    int64_t min_ms = 0;
    int64_t max_ms = 0;
    uint32_t n_objects = 0;
    uint64_t bytes = 0;
};

// Entries that no object has. No replay passes them.
struct Hole {
    uint64_t first = 0;
    uint64_t last = 0;
    int64_t time_ms = 0;     // of the object before it
    bool is_missing = false; // The bucket has lost objects. Else a skip explains it.
};

struct GroupLog {
    std::vector<LogRun> runs;        // by index; not empty
    bool is_start_explained = false; // A writer has begun the log at its oldest object.
    std::vector<Hole> holes;         // between the runs
    // The newest object that is not of an idle round, unless a hole follows it.
    std::optional<LogName> filled;
    bool has_overlap = false;

    const LogName &oldest() const
    {
        return runs.front().front;
    }
    const LogName &newest() const
    {
        return runs.back().back;
    }
    std::vector<LogRun>::const_iterator run_after(const Hole &hole) const;
};
using Logs = std::map<uint32_t, GroupLog>;

Logs list_logs(Bucket &bucket, const std::string &folder = "log/");
// The objects of one run, by index. No run has a skip.
std::vector<LogName> list_run(Bucket &bucket, const LogRun &run);

struct Set {
    SetName name;
    bool has_end = false; // Without it, the set is in work, given up, or being deleted.
    uint32_t n_parts = 0; // as `end` says
    std::optional<uint32_t> missing_part; // the first one
    uint64_t bytes = 0;

    bool is_whole() const
    {
        return has_end && !missing_part;
    }
};

// All of one name. In each group it begins with a base. After it was erased, it can come
// back in any group.
struct History {
    std::string ns;
    std::vector<Set> sets;   // by group, index and time
    std::vector<Mark> marks; // by group and index; then the one that says most

    // The whole sets from a base up to `set`. Empty: one of them is not there.
    std::vector<const Set *> chain(const Set &set) const;
};

// List the logs first: then no mark of them is missed.
History list_history(Bucket &bucket, const std::string &ns);
void list_histories(Bucket &bucket, const std::function<void(const History &)> &found);

} // namespace cli::archive
