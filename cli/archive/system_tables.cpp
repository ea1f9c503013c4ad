#include "archive/system_tables.hpp"

#include "cluster/schema.h"
#include "sqlite.hpp"

#include <sstream>

namespace cli::archive
{
namespace
{

// States of the lost cluster. Each other row is a setting, also one of a later version.
bool is_state(const std::string &setting)
{
    return setting == "erasing" || setting == "last_backup" || setting == "moves_to" ||
           setting == "moving" || setting == "moved";
}

// The value is "ROLES SINCE BY NOTE". Each role can end with "@TIME".
ArchivedGrant grant_of_row(const std::string &peer, const std::string &value)
{
    ArchivedGrant grant;
    std::istringstream fields(value);
    std::string word;
    std::getline(fields, word, ' ');
    std::istringstream roles(word);
    while (std::getline(roles, word, ',')) {
        grant.roles += (grant.roles.empty() ? "" : ",") + word.substr(0, word.find('@'));
    }
    std::getline(fields, word, ' ');
    std::getline(fields, word, ' ');
    std::getline(fields, grant.note, '\0');
    grant.peer = peer;
    return grant;
}

void read_archived_settings(SystemTables &out, Database &db)
{
    for (Cursor row = db.query("SELECT ns, setting, value FROM " ALL_SETTINGS
                               " WHERE NOT instr(ns, '~')");
         row.next();) {
        Scope &scope = out.scopes[row.text(0)];
        std::string setting = row.text(1);
        if (setting == "dropped") {
            scope.has_data = scope.is_dropped = true;
            scope.dropped_s = row.integer(2);
        } else if (setting == "partitions") {
            scope.partitions = static_cast<uint32_t>(row.integer(2));
        } else if (!is_state(setting)) {
            scope.settings[setting] = static_cast<uint64_t>(row.integer(2));
        }
    }
    for (Cursor row = db.query("SELECT what, value FROM " PLACEMENT); row.next();) {
        std::string what = row.text(0);
        if (what == "leader_zone") {
            out.leader_zone = row.text(1);
        } else if (what.find(':') == std::string::npos) { // of no group or replica
            out.scopes["*"].settings[what] = static_cast<uint64_t>(row.integer(1));
        }
    }
}

} // namespace

SystemTables read_system_tables(const std::string &path)
{
    SystemTables tables;
    Database db = Database::open(path);
    for (Cursor row =
             db.query("SELECT name, created FROM namespaces WHERE NOT instr(name, '~')");
         row.next();) {
        Scope &scope = tables.scopes[row.text(0)];
        scope.has_data = true;
        scope.created = static_cast<uint64_t>(row.integer(1));
    }
    read_archived_settings(tables, db);
    Cursor note = db.query("SELECT 1000 * " VALUE_OF("'archived_until'"));
    tables.archived_until_ms = note.next() ? note.integer(0) : 0;
    note = db.query("SELECT " VALUE_OF("'archive_interval'"));
    tables.archive_interval_ms = note.next() ? note.integer(0) : 0;
    for (Cursor row = db.query("SELECT name, place FROM " PLACES); row.next();) {
        tables.groups[row.text(0)] = static_cast<uint64_t>(row.integer(1));
    }
    for (Cursor row = db.query("SELECT lost, heir FROM " LOST_GROUPS); row.next();) {
        tables.heirs[row.integer(0)] = row.integer(1);
    }
    for (Cursor row = db.query("SELECT ns, peer, value, iif(" EXPIRES ", " GRANT_END
                               ", 0) FROM " GRANTS);
         row.next();) {
        ArchivedGrant grant = grant_of_row(row.text(1), row.text(2));
        grant.expires_s = row.integer(3);
        tables.scopes[row.text(0)].grants.push_back(std::move(grant));
    }
    return tables;
}

void read_lives(Lives &lives, const std::string &path)
{
    Database db = Database::open_immutable(path);
    Cursor row =
        db.query("SELECT (SELECT created FROM namespaces WHERE name = ?1), " VALUE_OF(
            KEY_SETTING("?1", "dropped")));
    for (auto &[ns, life] : lives) {
        debros::Value name(ns);
        row.bind(1, name);
        row.next();
        life = {static_cast<uint64_t>(row.integer(0)), row.integer(1)};
        row.reset();
    }
}

Home read_home(const std::string &ns, const std::string &path)
{
    Database db = Database::open_immutable(path);
    debros::Value name(ns);
    Cursor life = db.query("SELECT ifnull((SELECT created FROM namespaces WHERE name = "
                           "?1), " VALUE_OF(KEY_CREATED("?1")) ")");
    life.bind(1, name);
    life.next();
    Home home{static_cast<uint64_t>(life.integer(0)), {}};
    Cursor row = db.query("SELECT name, place FROM " PLACES " WHERE row_key = " KEY_PLACE(
        "?1") " OR " IS_PARTITION_OF("row_key", KEY_PLACE("?1")));
    row.bind(1, name);
    while (row.next()) {
        home.groups[row.text(0)] = static_cast<uint64_t>(row.integer(1));
    }
    return home;
}

} // namespace cli::archive
