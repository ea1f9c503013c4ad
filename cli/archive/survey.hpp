// What an archiver must know of the bucket. It lists it at its start, and then hourly.
#pragma once
#include "archive/catalog.hpp"
#include "archive/store.hpp"

#include <set>

namespace cli::archive
{

// The newest good set of a namespace in a group, and the chain that leads to it.
struct Tip {
    SetName name;
    uint32_t n_parts = 0;
    uint32_t n_sets = 0;
    int64_t base_ms = 0;
    uint64_t base_bytes = 0;
    uint64_t later_bytes = 0;
    std::optional<uint64_t> sum; // A listing does not tell it.
    uint64_t surveys = 0;        // that had begun when this archiver stored it

    void add(const SetName &set, uint32_t parts, uint64_t bytes);
};
using Tips = std::map<std::string, Tip>;

// The namespaces and indexes of the marks at which a replay stops.
using Barriers = std::set<std::pair<std::string, uint64_t>>;

struct GroupSurvey {
    uint64_t number = 0; // from 1
    std::optional<LogName> newest;
    std::optional<LogName> filled;
    uint64_t oldest = 0;     // the first index of the log
    uint64_t missing = 0;    // the last index that the bucket has lost
    bool is_drained = false; // All its namespaces have their mark `left`.
    Tips tips;
    Barriers barriers; // behind the tips, or ahead of the log
};
using Survey = std::map<uint32_t, GroupSurvey>;

Survey take_survey(const Store &store);

} // namespace cli::archive
