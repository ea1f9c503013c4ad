// What a session must know about the text of a statement before it runs. Pure functions.
#pragma once
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

namespace session
{

// A statement with a syntax error is `ordinary`, so that SQLite reports it.
enum class Kind {
    ordinary,
    begin,
    commit, // also END
    rollback,
    savepoint,
    release,
    rollback_to,
    set, // a PRAGMA that changes a Setting
    get  // a PRAGMA that reads one
};

enum class Begin { deferred, immediate, read_only };

// The settings that SQLite keeps for each connection, and the cluster for a transaction.
enum class Setting {
    foreign_keys,
    defer_foreign_keys,
    legacy_alter_table,
    case_sensitive_like
};

constexpr unsigned bit_of(Setting setting)
{
    return 1U << static_cast<unsigned>(setting);
}

struct Text {
    std::string sql;
    // 0, 1, or 2 for more. The other members describe the first statement.
    int n_statements = 0;
    Kind kind = Kind::ordinary;
    Begin begin = Begin::deferred;
    Setting setting = Setting::foreign_keys;
    bool is_on = false;    // of `set`
    std::string savepoint; // without quotes
    std::string verb;      // the first word, in capitals
    // It is ordinary, and the grammar shows that it writes. A few others write too.
    bool writes = false;
    bool creates_temp = false;
    bool creates_from_query = false; // CREATE TABLE ... AS
    bool renames_table = false;
    bool drops_table = false;
    // It calls last_insert_rowid(), changes() or total_changes().
    bool reads_counters = false;
    bool reads_id = false;       // the first of them
    unsigned reads_settings = 0; // by tables such as pragma_foreign_keys; see bit_of()
    std::size_t n_parameters = 0;
    // The place of each name, from 0. A name has its first character: ":id", "?2".
    std::unordered_map<std::string, std::size_t> places;

    // INSERT, UPDATE or DELETE, in any form.
    bool changes_rows() const;
    bool may_insert() const;
    bool changes_schema() const;
    // About the memory that it takes.
    std::size_t footprint() const;
    bool switches_foreign_keys(bool on) const
    {
        return kind == Kind::set && setting == Setting::foreign_keys && is_on == on;
    }
};
using SharedText = std::shared_ptr<const Text>;

SharedText parse(std::string_view sql);

// Removes the first statement from `rest`, and returns it with the comments before it.
// Empty if there is none.
std::string_view take_statement(std::string_view &rest);

} // namespace session
