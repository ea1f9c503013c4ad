// SQLite changes a table by a copy, DROP TABLE and RENAME. Its foreign keys are off by
// default, so scripts of many tools do not switch them off. Here they are on, and the
// DROP would delete the rows that refer to the table.
#pragma once
#include "sqltext/splitter.hpp"

#include <debros/debros.hpp>

namespace cli
{

// Switches foreign keys off while a table goes away whose name and rows another one gets,
// or whose child the script changes later. From its first PRAGMA foreign_keys on, the
// script decides itself. The rows can come from a table or view of `db`.
std::vector<ScriptStatement> keep_child_rows(std::vector<ScriptStatement> script,
                                             const debros::Sql &db);
// Whether keep_child_rows() has added it.
bool is_supplied(const ScriptStatement &statement);

// For a shell, which cannot look ahead: whether it creates the copy, with a name of
// drizzle-kit or Alembic.
bool begins_rebuild(std::string_view statement);

} // namespace cli
