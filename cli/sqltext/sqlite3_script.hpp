// Translates what the program sqlite3 writes into scripts and other versions of SQLite
// cannot read: functions of its own version, infinities and its commands.
#pragma once
#include <string>
#include <string_view>

namespace cli
{

// Whether it is .quit or .exit. Nothing after it may run.
bool ends_script(std::string_view statement);

// Throws Failure if the text ends as the dump of a database that sqlite3 could not read.
// Its ROLLBACK succeeds, so nothing else would tell that nothing is stored.
void refuse_failed_dump(std::string_view text);

// Converts a statement, or a line with a command, to SQL that SQLite has read since 3.40;
// "" when it does not change data. Throws Failure for a command that does.
std::string portable_sql(std::string statement);

// For a script that runs in the cluster: also removes statements that allow writes to the
// schema tables. Throws Failure for these writes.
std::string clustered_sql(std::string statement);

// A text literal for a script: text that is not UTF-8, or has CR LF, is written in hex.
std::string script_literal(std::string literal);

} // namespace cli
