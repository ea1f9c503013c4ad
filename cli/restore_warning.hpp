// What the commands that restore a backup say about the state that has gone back.
#pragma once

#include "errors.hpp"
#include "sqlite.hpp"

#include <debros/debros.hpp>

#include <iostream>

namespace cli
{

inline void warn_if_numbers_may_fall(const debros::BackupResult &restored)
{
    if (restored.numbers_may_fall) {
        std::cerr << "debros: warning: new versions and lock numbers can be below those "
                     "that the namespace of the backup has given out. Let your programs "
                     "forget the old ones. Or check the clock, and restore into a new "
                     "cluster from `debros init --for-restore`\n";
    }
}

// Also false if the file cannot be read now: its restore is done all the same.
inline bool has_rows(Database &backup, const std::string &table)
{
    try {
        std::string find = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = ";
        return !backup.texts(find + "'" + table + "'").empty() && // a view can be endless
               !backup.texts("SELECT 1 FROM " + table + " LIMIT 1").empty();
    } catch (const Failure &) {
        return false;
    }
}

// Nothing in the cluster knows what has happened to them after the backup.
inline void warn_of_consumers_and_seals(Database &file, const std::string &ns)
{
    if (has_rows(file, "debros_consumers")) {
        std::cerr << "debros: warning: the consumers of streams in " << ns
                  << " are back at the time of the backup, and their workers get no "
                     "event. They can get messages again, and new ones with old "
                     "numbers\n";
    }
    if (has_rows(file, "debros_seals")) {
        std::cerr << "debros: warning: the seals in " << ns
                  << " have the readers and keys of the backup, so a removed reader can "
                     "be back. Repeat each later `debros seal add` and `remove`, and run "
                     "`seal renew`\n";
    }
}

inline void warn_of_consumers_and_seals(const std::string &file, const std::string &ns)
{
    try {
        Database backup = Database::open_immutable(file);
        warn_of_consumers_and_seals(backup, ns);
    } catch (const Failure &) {
        return; // as in has_rows()
    }
}

} // namespace cli
