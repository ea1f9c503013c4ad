// SQLite changes a table by a copy, DROP TABLE and RENAME. Its foreign keys are off by
// default, so scripts of many tools do not switch them off. Here they are on, and the
// DROP would delete the rows that refer to the table.
#pragma once
#include "sqltext/splitter.hpp"

#include <debros/debros.hpp>

#include <functional>
#include <map>
#include <set>

namespace cli
{

struct JoinedScripts {
    std::vector<Script> scripts; // for one transaction
    // A DROP will run the action of a child with rows, and no PRAGMA has asked for that.
    // By the number of the script; each begins with its line.
    std::map<size_t, std::set<std::string>> warnings;
};

// Switches foreign keys off while a table goes away whose name and rows another one gets,
// or whose child the script changes later. From its first PRAGMA foreign_keys on, the
// script decides itself. The rows can come from a table or view of `db`.
JoinedScripts keep_child_rows(Script script, const debros::Sql &db);
// Whether that has added it.
bool is_supplied(const ScriptStatement &statement);

struct Scripts {
    std::function<Script(size_t)> at;
    size_t size;
};

// The same for the script `next`, with the later ones that finish its rebuild.
JoinedScripts keep_child_rows(const Scripts &all, size_t next, const debros::Sql &db);

// For a shell, which cannot look ahead: whether it creates the copy, with a name of
// drizzle-kit or Alembic.
bool begins_rebuild(std::string_view statement);

} // namespace cli
