// Finds statements that can share one transaction, and so one flush of the log, although
// the client has not asked for a transaction. If a group fails, it has changed nothing,
// and its statements run again in smaller groups. Pure functions.
#pragma once
#include "gateway/sql/statement.hpp"

#include <cstddef>
#include <vector>

namespace gateway::rqlite
{

// An INSERT of values weighs 1. Any other write can take long, and weighs more.
constexpr std::size_t max_group_weight = 1024;

// The number of statements from `at` on that change rows and return none: at most `max`.
// They mean the same together as alone, unless the schema has a deferred foreign key.
std::size_t count_row_changes(const std::vector<sql::Statement> &statements,
                              std::size_t at, std::size_t max);

// If `at` is a BEGIN, and only writes without a result stand between it and its COMMIT:
// their number. Otherwise 0.
std::size_t count_enclosed_writes(const std::vector<sql::Statement> &statements,
                                  std::size_t at);

} // namespace gateway::rqlite
