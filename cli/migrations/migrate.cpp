#include "migrations/migrate.hpp"

#include "base/outcome.h"
#include "errors.hpp"
#include "load/dumped_keys.hpp"
#include "session/text.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/table_rebuild.hpp"

#include <cstdlib>

namespace cli
{
namespace
{

// The first migration can be a dump.
std::vector<ScriptStatement> without_keys(std::vector<ScriptStatement> script)
{
    DumpedKeys keys;
    std::vector<ScriptStatement> kept;
    for (ScriptStatement &statement : script) {
        if (!keys.leave_out(statement.sql)) {
            kept.push_back(std::move(statement));
        }
    }
    return kept;
}

// Adds a row to the history. When another operator was faster, the last row is not the
// expected one. Then the name is NULL, which the table refuses.
const char *const record =
    "INSERT INTO debros_migrations(number, name, checksum) SELECT ?1, CASE WHEN (SELECT "
    "max(number) FROM debros_migrations) IS ?4 THEN ?2 END, ?3";
const size_t record_place = 2; // its number in the transaction, from 1

const char *const create =
    "CREATE TABLE IF NOT EXISTS debros_migrations(number INTEGER PRIMARY KEY, name TEXT "
    "NOT NULL, checksum TEXT NOT NULL, applied_at TEXT NOT NULL DEFAULT "
    "CURRENT_TIMESTAMP)";

const char *const time_of = "SELECT applied_at FROM debros_migrations WHERE number = ?";

// Tables in which other tools keep their history, in lower case: dbmate, Rails and
// golang-migrate, goose, sql-migrate, Flyway, Prisma, Drizzle, Knex, sqlx, Diesel,
// node-pg-migrate, refinery, Sequelize, Alembic, Django, Atlas, wrangler, Postgrator,
// tern, MyBatis, Liquibase, Play, yoyo, DbUp, Bun, and several that just say migrations.
const char *const other_tables =
    "SELECT name FROM sqlite_schema WHERE type = 'table' AND (lower(name) IN "
    "('schema_migrations', 'goose_db_version', 'gorp_migrations', "
    "'flyway_schema_history', '_prisma_migrations', '__drizzle_migrations', "
    "'knex_migrations', '_sqlx_migrations', '__diesel_schema_migrations', "
    "'pgmigrations', 'refinery_schema_history', 'sequelizemeta', 'alembic_version', "
    "'django_migrations', 'atlas_schema_revisions', 'd1_migrations', 'schemaversion', "
    "'schema_version', 'changelog', 'databasechangelog', 'play_evolutions', "
    "'_yoyo_migration', 'bun_migrations', 'migrations') "
    "OR name LIKE 'schemaversions' AND sql LIKE '%ScriptName%') ORDER BY name LIMIT 1";

const char *const any_table = "SELECT 1 FROM sqlite_schema WHERE type = 'table' LIMIT 1";

std::vector<AppliedMigration> history_of(const debros::Sql &sql)
{
    std::vector<AppliedMigration> history;
    auto there =
        sql.query("SELECT 1 FROM sqlite_schema WHERE name = 'debros_migrations'");
    if (std::move(there).get().empty()) {
        return history;
    }
    auto query = sql.query("SELECT number, name, checksum, applied_at FROM "
                           "debros_migrations ORDER BY number");
    for (const auto &row : std::move(query).get()) {
        history.push_back({row[0].as<std::int64_t>(), row[1].as<std::string>(),
                           row[2].as<std::string>(), row[3].as<std::string>()});
    }
    return history;
}

// Whether it is `PRAGMA user_version = version`.
bool sets_version(std::string_view rest, std::int64_t version)
{
    auto next = [&rest] { return session::unquoted(session::take_token(rest)); };
    if (!session::is_keyword(next(), "PRAGMA")) {
        return false;
    }
    SqlToken name = next();
    if (session::is_keyword(name, "MAIN") && next().text == ".") {
        name = next();
    }
    return session::is_keyword(name, "USER_VERSION") &&
           session::is_one_of(next(), {"=", "("}) &&
           std::strtoll(std::string(next().text).c_str(), nullptr, 10) == version;
}

// The last file that sets this user_version, if it or an earlier one would change rows
// when it runs again.
const Migration *harmful_up_to(const std::vector<Migration> &files, std::int64_t version)
{
    const Migration *found = nullptr;
    bool is_harmful = false;
    for (const Migration &file : files) {
        bool is_last = false;
        for (const ScriptStatement &statement : split_script(file.text)) {
            session::SharedText text = session::parse(statement.sql);
            is_harmful = is_harmful || text->changes_rows() || text->drops_table ||
                         text->verb == "ALTER";
            is_last = is_last || sets_version(statement.sql, version);
        }
        found = is_last && is_harmful ? &file : found;
    }
    return found;
}

// Without the number of the statement, because it also counts our own statements; the
// line is more useful.
std::string error_text(const debros::Error &error)
{
    std::string text =
        error.detail().empty() ? error.code().message() : error.detail();
    size_t colon = text.find(": ");
    return text.compare(0, 10, "statement ") == 0 && colon != text.npos
               ? text.substr(colon + 2)
               : text;
}

// `steps` has one for each script.
Failure explained(const debros::Error &error, const MigrationStep *steps,
                  const std::vector<Script> &scripts)
{
    std::string place = steps[0].file->file;
    std::string why = error_text(error);
    size_t first = record_place + scripts.size();
    for (size_t i = 0; i < scripts.size(); first += scripts[i++].size()) {
        if (error.statement() >= first && error.statement() < first + scripts[i].size()) {
            const ScriptStatement &failed = scripts[i][error.statement() - first];
            place = steps[i].file->file + ", line " + std::to_string(failed.line);
            if (error.err() == DEBROS_EACCES &&
                session::parse(failed.sql)->creates_temp) {
                why = "TEMP is not allowed in a migration: create an ordinary table or "
                      "view, and drop it at the end of the file";
            }
        }
    }
    std::string text = place + ": " + why;
    bool are_joined = scripts.size() > 1 && !scripts[0].empty();
    if (are_joined) {
        text += "; migrations " + std::to_string(steps[0].number) + " to " +
                std::to_string(steps[scripts.size() - 1].number) +
                " are one transaction, so that a DROP TABLE deletes no child rows";
    }
    if (!dbr_outcome_is_refused(error.err(), error.reason())) {
        text += "; it may have been applied: check with --status";
    } else if (error.err() == DEBROS_ELIMIT) {
        text += are_joined ? "; move their other work to later files"
                           : "; split it into several files";
    }
    return Failure(exit_code(error.err()), text);
}

} // namespace

Migrator::Migrator(debros::Sql sql, std::string folder,
                   std::chrono::milliseconds patience, const std::string &encoding)
    : sql_(std::move(sql)), folder_(std::move(folder)), patience_(patience),
      files_(read_migrations(folder_, encoding))
{
    order_by_dates(files_, history_of(sql_));
}

std::vector<MigrationStep> Migrator::steps() const
{
    return compare_migrations(files_, history_of(sql_));
}

// Files that another tool has already applied would run again, and could delete newer
// data.
void Migrator::check_others() const
{
    if (!history_of(sql_).empty()) {
        return;
    }
    std::string evidence;
    auto version = sql_.query("PRAGMA user_version").get()[0][0].as<std::int64_t>();
    const Migration *last = version != 0 ? harmful_up_to(files_, version) : nullptr;
    if (last != nullptr && !sql_.query(any_table).get().empty()) {
        evidence =
            "user_version " + std::to_string(version) + ", which " + last->file + " sets";
    }
    for (const auto &row : sql_.query(other_tables).get()) {
        evidence = "table " + row[0].as<std::string>();
    }
    // The evidence can be the work of another operator, who has begun meanwhile.
    if (!evidence.empty() && history_of(sql_).empty()) {
        throw Failure(exit_conflict,
                      "because of its " + evidence +
                          ", another tool seems to have applied migrations to this "
                          "namespace: give the number of the last one with --baseline, "
                          "so that it and earlier ones do not run (0: all run)");
    }
}

// One for each file of the next transaction. That takes all files that are only recorded:
// after a part of those, the next command would run the rest.
JoinedScripts Migrator::next_scripts(const std::vector<MigrationStep> &steps,
                                     size_t first, std::int64_t baseline) const
{
    size_t end = first;
    while (end < steps.size() && steps[end].number <= baseline) {
        end++;
    }
    auto script_at = [&](size_t i) {
        return without_keys(split_script(steps[i].file->text));
    };
    return end > first ? JoinedScripts{std::vector<Script>(end - first), {}}
                       : keep_child_rows({script_at, steps.size()}, first, sql_);
}

// False: another operator has applied a file meanwhile.
bool Migrator::apply_some(std::vector<MigrationStep> &steps, size_t first,
                          const std::vector<Script> &scripts)
{
    const Migration &file = *steps[first].file;
    size_t end = first + scripts.size();
    std::vector<debros::Statement> statements;
    statements.emplace_back(create);
    for (size_t i = first; i < end; i++) {
        const Migration &one = *steps[i].file;
        std::vector<debros::Value> params{debros::Value(one.number),
                                          debros::Value(one.name),
                                          debros::Value(one.checksum)};
        params.push_back(i == 0 ? debros::Value() : debros::Value(steps[i - 1].number));
        statements.emplace_back(record, std::move(params));
    }
    for (const Script &script : scripts) {
        for (const auto &statement : script) {
            statements.emplace_back(statement.sql);
        }
    }
    statements.emplace_back(time_of, std::vector<debros::Value>{file.number});
    auto result = sql_.exec(std::move(statements)).timeout(patience_).wait();
    if (result || dbr_outcome_is_applied(result.error().reason())) {
        auto last = result ? debros::Result<debros::Rows>(result.value().back())
                           : sql_.query({time_of, {file.number}}).wait();
        for (size_t i = first; i < end; i++) {
            steps[i].time = !last || last->empty() ? "" : (*last)[0][0].as<std::string>();
        }
        return true;
    }
    if (result.error().err() == DEBROS_ESQL &&
        result.error().statement() == record_place) {
        return false;
    }
    throw explained(result.error(), &steps[first], scripts);
}

void Migrator::apply(std::int64_t baseline,
                     const std::function<void(const MigrationStep &)> &applied)
{
    // number of applied files, which is higher when another operator was faster
    size_t expected = 0;
    for (bool is_ours = false; !is_ours;) {
        auto now = steps();
        check_history(now, folder_, baseline);
        size_t next = 0;
        while (next < now.size() && now[next].state == MigrationState::applied) {
            next++;
        }
        if (next < expected) {
            throw Failure(exit_failed, "the table debros_migrations does not accept a "
                                       "new row: this command has not created it");
        }
        for (is_ours = true; next < now.size() && is_ours;) {
            auto [scripts, warnings] = next_scripts(now, next, baseline);
            size_t end = next + scripts.size();
            is_ours = apply_some(now, next, scripts);
            for (; is_ours && next < end; next++) {
                now[next].warnings = warnings[next];
                applied(now[next]);
            }
        }
        expected = next + 1;
    }
}

} // namespace cli
