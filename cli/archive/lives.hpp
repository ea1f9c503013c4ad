// A name can be dropped and created again. These tell to which of its lives a route
// belongs, although each group has a clock of its own.
#pragma once
#include "archive/spans.hpp"
#include "archive/system_tables.hpp"

namespace cli::archive
{

// Whether group 0 had this entry at the moment, for certain.
bool was_committed(Timeline &timeline, uint64_t index, int64_t at_ms);
// Whether the group has reached the end of the leg only after the moment, by its own
// clock. So the leg has each entry up to then.
bool ends_after(Timeline &timeline, const Leg &leg, int64_t at_ms);
// Whether the route goes on after the entry of group 0 that has created its name.
bool outlasts(Timeline &timeline, const Route &route, uint64_t created);
// Whether the name has gone on to a group that its route does not reach.
bool is_unseen(const Route &route, uint64_t group, SystemTables &tables);
// Near an end of a route, _system can list another life.
int64_t middle_of(const Route &route);
// When group 0 had not this entry yet, from `from_ms` on.
int64_t last_moment_without(Timeline &timeline, uint64_t index, int64_t from_ms);

} // namespace cli::archive
