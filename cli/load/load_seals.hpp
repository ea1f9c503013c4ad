// A load that replaces all tables keeps the keys, so their sealed values must still open.
// Of each seal, it keeps the keyring that has the keys of both sides.
#pragma once
#include "load/load_schema.hpp"

#include <vector>

namespace cli
{

inline constexpr const char *seals_table = "debros_seals";

// Call it when the staging tables are full. It gives the statements that put the seals of
// `target` beside those of the file, or none if a side has no table of seals. Throws if a
// seal would lose a key.
std::vector<debros::Statement> hand_over_seals(const LoadSchema &schema,
                                               const debros::Sql &target);

} // namespace cli
