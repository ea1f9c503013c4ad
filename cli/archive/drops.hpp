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

} // namespace cli::archive
