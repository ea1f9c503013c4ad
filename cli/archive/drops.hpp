// A drop deletes the row that tells when a namespace was created. So the changes of
// _system around each drop are replayed one by one.
#pragma once
#include "archive/replay.hpp"
#include "archive/system_tables.hpp"

namespace cli::archive
{

// Sets `created` of each dropped namespace whose drop the archive has. `path` is for a
// work file. Returns the errors of bad objects.
std::vector<std::string> trace_drops(SystemTables &tables, Timeline &timeline,
                                     const std::string &path, const Pace &pace);

// The last moment of the span at which the name has this life. It throws as
// Timeline::plan() does.
Moment trace_end_of_life(const std::string &ns, uint64_t created, Span within,
                         Timeline &timeline, const std::string &path, const Pace &pace);

struct LastHome : Home {
    bool is_sure = false; // The archive has each later change of _system.
};
// The last life of a name, also an erased one. It looks back as far as `since_ms`.
LastHome trace_last_home(const std::string &ns, int64_t since_ms, Timeline &timeline,
                         const std::string &path, const Pace &pace);

} // namespace cli::archive
