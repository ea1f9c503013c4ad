// Numbered SQL files, compared with the history in a database.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace cli
{

struct Migration {
    std::int64_t number;
    std::string name; // "add_users" for 002_add_users.sql
    std::string file;
    std::string text; // UTF-8, without the part that undoes the migration
    std::string checksum; // of the whole file
    std::string problem{}; // why it must not run; "": it may run
};

// A row of the history table.
struct AppliedMigration {
    std::int64_t number;
    std::string name;
    std::string checksum;
    std::string time;
};

enum class MigrationState { applied, pending, changed, missing, late };

struct MigrationStep {
    std::int64_t number;
    std::string name;
    MigrationState state;
    std::string time; // when it was applied; may be ""
    const Migration *file = nullptr; // nullptr: the file is missing
    std::set<std::string> warnings{}; // about what it has just done
};

// The files of a folder, sorted by number. Throws Failure when they have no clear order,
// and UsageError for a file that is not text. `encoding` is that of the files that are
// not in UTF-8 or UTF-16.
std::vector<Migration> read_migrations(const std::string &folder,
                                       const std::string &encoding = "");

// The number of 2024-03-13_170000 is 2024, so it would run before 20180114171611. Such a
// file gets its whole time as its number, unless the history has the short one.
void order_by_dates(std::vector<Migration> &files,
                    const std::vector<AppliedMigration> &history);

// Does not depend on the kind of line ends, nor on empty lines at the end.
std::string migration_checksum(const std::string &text);

// Combines files and history, sorted by number. The history must be sorted too.
std::vector<MigrationStep>
compare_migrations(const std::vector<Migration> &files,
                   const std::vector<AppliedMigration> &history);

const char *state_name(MigrationState state);

// Throws Failure for the first file that contradicts the history or must not run. The
// message says what to do.
void check_history(const std::vector<MigrationStep> &steps, const std::string &folder,
                   std::int64_t baseline = -1);

} // namespace cli
