// Builds databases from page sets and entries. Each step must give the sum that the
// leader had, so the result is a committed state, page for page.
//
//     Timeline timeline(store);
//     History history = list_history(store.bucket(), "shop");
//     Reached reached = replay(timeline, timeline.plan(history, at), "shop.db");
#pragma once
#include "archive/spans.hpp"

namespace cli::archive
{

struct Reached {
    uint32_t group = 0;
    uint64_t index = 0;    // of the last change, or of the set
    int64_t time_ms = 0;   // The database had this state at this time.
    uint64_t sum = 0;      // of its pages
    uint64_t clock_ms = 0; // by which keys expire; 0: the last change has not told it
    // The log of its last group has reached `time_ms` with this entry; 0: not known.
    uint32_t log_group = 0;
    uint64_t log_index = 0;
    int64_t changed_ms = 0; // of the last change, or of the set
};

struct Pace {
    size_t n_threads = 16; // GETs in flight; 0: the caller's thread makes them
    // Gets the step, and how far it is. It may throw.
    std::function<void(const std::string &what, uint64_t done, uint64_t total)> tell =
        [](const std::string &, uint64_t, uint64_t) {};
};

struct Rebuild {
    Plan plan;
    std::string path; // It is replaced by the pages, as a member has them.
    Reached reached{};
    std::optional<BrokenRoute> error{};
    // It can read the file after the sets, and after each change.
    std::function<void(const Reached &)> watch = [](const Reached &) {};

    const Reached &result() const; // It throws the error.
};

// Builds them in batches, each of which reads the log once, or once for each moment if
// objects overlap. `use` gets them in their order, and should remove the file. Errors of
// the bucket and of the disk are thrown.
void replay_all(Timeline &timeline, std::vector<Rebuild> rebuilds, const Pace &pace,
                const std::function<void(const Rebuild &)> &use);
// It also throws BrokenRoute.
Reached replay(Timeline &timeline, const Plan &plan, const std::string &path,
               const Pace &pace = {});

// The clock by which keys expire. It belongs to the group, so the entries of all its
// namespaces tell it.
struct GroupClock {
    uint64_t ms = 0;           // of the last entry before the moment; 0: there is none
    uint64_t stop = max_index; // the first entry after the moment

    uint64_t of(const Reached &reached) const;
};
// It depends only on `log_group`, `log_index` and `time_ms`.
GroupClock clock_of_group(Timeline &timeline, const Reached &reached);

} // namespace cli::archive
