// Writes a namespace as an SQL script that creates it again, like .dump of sqlite3.
#pragma once
#include <debros/debros.hpp>

#include <string>
#include <string_view>

namespace cli
{

// As that of sqlite3, which knows a dump by it.
inline constexpr std::string_view dump_beginning =
    "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n";
// Before PRAGMA foreign_keys = OFF: rows may lack their parents. See db/foreign_keys.h.
inline constexpr std::string_view orphans_mark = "/*debros:orphans*/";

// Writes to stdout, from a backup. So the script shows the data of one moment, and a
// large namespace needs no memory.
void dump_namespace(debros::Node &node, const std::string &ns, bool with_keys);
// The same for a backup that was just made of the namespace of `kv`. It changes the file.
void dump_backup(const std::string &path, const debros::Kv &kv, bool with_keys);

} // namespace cli
