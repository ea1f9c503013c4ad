// Deletes what no offered moment needs, after it has read the copy that stays.
// docs/internals/disk-format.md has the rules.
#pragma once
#include "archive/settings.hpp"
#include "archive/store.hpp"

#include <set>

namespace cli::archive
{

// A proof reads whole databases. So what may go changes only in steps of this length, and
// a second run within one step has little to do.
int64_t retention_step_ms(const Settings &settings);

struct ClusterNow {
    int64_t time_ms = 0; // the earlier clock of leader and archiver
    std::vector<uint32_t> groups;
    std::vector<std::string> namespaces;
};

struct Retained {
    uint64_t n_deleted = 0;
    std::vector<std::string> warnings;
    std::map<uint32_t, std::set<std::string>> damaged; // These need a base, by group.
};

// Throws the errors of the bucket. It can stop anywhere, and run beside other archivers.
void retain(Retained &out, const Store &store, const Settings &settings,
            ClusterNow cluster);

} // namespace cli::archive
