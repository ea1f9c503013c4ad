#include "sqltext/table_rebuild.hpp"

#include "encoding.hpp"
#include "session/text.hpp"
#include "sqlite.hpp"
#include "sqltext/rebuilds.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/table_step.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>

namespace cli
{
namespace
{

constexpr size_t sight = 16; // scripts before and behind a rebuild
// Statements of a script begin with no comment but a mark.
const std::string supplied = "/* rebuild */ PRAGMA foreign_keys";
constexpr char tables_and_views[] = "SELECT name, iif(type = 'view', sql, '') FROM "
                                    "sqlite_schema WHERE type IN ('table', 'view')";
constexpr char all_references[] =
    "SELECT s.name, k.\"table\", k.\"from\", k.on_delete FROM sqlite_schema s CROSS JOIN "
    "temp.pragma_foreign_key_list(s.name) k WHERE s.type = 'table' AND s.sql LIKE "
    "'%references%'";

bool drops_or_renames(const Script &script)
{
    return std::any_of(script.begin(), script.end(), [](const auto &one) {
        std::string verb = first_keyword(one.sql);
        auto step =
            verb == "DROP" || verb == "ALTER" ? table_step_of(one.sql) : TableStep();
        return !step.dropped.empty() || !step.renamed.empty();
    });
}

Rebuilds read_schema(const debros::Sql &db)
{
    Rebuilds rebuilds;
    for (const auto &row : db.query(tables_and_views).get()) {
        if (auto view = row[1].as<std::string>(); view.empty()) {
            rebuilds.add_old_table(row[0].as<std::string>());
        } else {
            rebuilds.add(0, table_step_of(view));
        }
    }
    for (const auto &row : db.query(all_references).get()) {
        rebuilds.add_old_reference(row[1].as<std::string>(),
                                   {row[0].as<std::string>(), row[2].as<std::string>(),
                                    row[3].as<std::string>()});
    }
    return rebuilds;
}

// The first script that is no part of the rebuild which `next` may begin.
size_t end_of_rebuild(const Scripts &all, size_t next, const Rebuilds &schema)
{
    size_t end = next + 1;
    Rebuilds ahead = schema;
    ahead.add(all.at(next));
    if (end == all.size || ahead.unfinished().empty()) {
        return end;
    }
    Rebuilds before = schema;
    for (size_t i = next - std::min(next, sight); i < next; i++) {
        before.add(all.at(i));
    }
    ahead.add_old_copies(before);
    std::vector<size_t> unfinished = ahead.unfinished();
    std::vector<size_t> finished;
    for (size_t i = end; i < std::min(all.size, end + sight); i++) {
        ahead.add(all.at(i));
        size_t n = finished.size();
        std::copy_if(unfinished.begin(), unfinished.end(), std::back_inserter(finished),
                     [&](size_t table) { return ahead.is_replaced_by_copy(table); });
        if (finished.size() > n) {
            unfinished = ahead.unfinished();
            end = i + 1;
        }
    }
    auto is_refilled = [&](size_t table) { return ahead.refills_child(table); };
    return std::any_of(finished.begin(), finished.end(), is_refilled) ? next + 1 : end;
}

// `first` is the number that its first statement has in `harmful`.
Script protect(Script script, size_t first, const std::set<size_t> &harmful)
{
    Script out;
    std::optional<bool> is_on; // by the script
    bool was_off = false;
    for (size_t i = 0; i < script.size(); i++) {
        if (std::optional<bool> now = foreign_keys_after(script[i].sql)) {
            is_on = now;
            was_off = was_off || !*now;
        }
        // The script's own OFF lasts beyond its ON, unless we have read the setting.
        bool is_ours = !is_on || (*is_on && was_off && out.size() > i);
        bool needs_off = is_ours && harmful.count(first + i) != 0;
        size_t line = script[i].line;
        if (needs_off) { // the leader takes ON only from one who has read the setting
            out.push_back({supplied, line});
            out.push_back({supplied + " = OFF", line});
        }
        out.push_back(std::move(script[i]));
        if (needs_off) {
            out.push_back({supplied + " = ON", line});
        }
    }
    return out;
}

// For the next script of its transaction. The COMMIT ends defer_foreign_keys, and lets
// the leader take the ON.
void end_settings(Script &script)
{
    size_t line = script.empty() ? 1 : script.back().line;
    bool sets_like = std::any_of(script.begin(), script.end(), [](const auto &one) {
        return first_keyword(one.sql) == "PRAGMA" &&
               session::parse(one.sql)->setting == session::Setting::case_sensitive_like;
    });
    if (sets_like) { // an old leader refuses this PRAGMA
        script.push_back({"PRAGMA case_sensitive_like = OFF", line});
    }
    for (const char *sql : {"BEGIN", "COMMIT", "PRAGMA foreign_keys = ON",
                            "PRAGMA legacy_alter_table = OFF"}) {
        script.push_back({sql, line});
    }
}

// If a question fails, there may be rows.
bool has_rows(const Action &action, const debros::Sql &db)
{
    auto is_filled = [&](const Reference &source) {
        std::string value = source.column.empty() ? "1" : quoted_name(source.column);
        auto rows = db.query("SELECT 1 FROM " + quoted_name(source.child) + " WHERE " +
                             value + " IS NOT NULL LIMIT 1")
                        .wait();
        return !rows || !rows.value().empty();
    };
    return action.has_own_rows ||
           std::any_of(action.sources.begin(), action.sources.end(), is_filled);
}

std::string warning_about(const Action &action, size_t line)
{
    return "line " + std::to_string(line) + ": DROP TABLE runs ON DELETE " +
           action.action + " of " + excerpt(action.child) +
           ", which had rows: check that table";
}

// `next` is the number of the first script.
void protect_all(JoinedScripts &joined, size_t next, Rebuilds rebuilds,
                 const debros::Sql &db)
{
    std::vector<Script> &scripts = joined.scripts;
    for (const Script &script : scripts) {
        rebuilds.add(script);
    }
    const std::set<size_t> harmful = rebuilds.harmful_statements();
    const std::vector<Action> actions = rebuilds.actions();
    auto action = actions.begin();
    for (size_t i = 0, first = 0; i < scripts.size(); i++) {
        size_t end = first + scripts[i].size();
        for (; action != actions.end() && action->at < end; ++action) {
            if (has_rows(*action, db)) {
                size_t line = scripts[i][action->at - first].line;
                joined.warnings[next + i].insert(warning_about(*action, line));
            }
        }
        scripts[i] = protect(std::move(scripts[i]), first, harmful);
        first = end;
        if (i + 1 < scripts.size()) {
            end_settings(scripts[i]);
        }
    }
}

} // namespace

bool begins_rebuild(std::string_view statement)
{
    std::string name =
        first_keyword(statement) == "CREATE" ? table_step_of(statement).created : "";
    return name.rfind("__NEW_", 0) == 0 || name.rfind("_ALEMBIC_TMP_", 0) == 0;
}

bool is_supplied(const ScriptStatement &statement)
{
    return statement.sql.rfind(supplied, 0) == 0;
}

JoinedScripts keep_child_rows(Script script, const debros::Sql &db)
{
    auto drops = [](const auto &one) { return first_keyword(one.sql) == "DROP"; };
    bool has_drop = std::any_of(script.begin(), script.end(), drops);
    JoinedScripts out;
    out.scripts.push_back(std::move(script));
    try {
        if (has_drop) {
            protect_all(out, 0, read_schema(db), db);
        }
    } catch (const debros::Error &error) {
        // A single DROP must work also if the schema gives an error.
        if (out.scripts[0].size() != 1 || error.err() == DEBROS_ETIMEDOUT) {
            throw;
        }
    }
    return out;
}

JoinedScripts keep_child_rows(const Scripts &all, size_t next, const debros::Sql &db)
{
    JoinedScripts out;
    out.scripts.push_back(all.at(next));
    if (!drops_or_renames(out.scripts[0])) {
        return out;
    }
    Rebuilds schema = read_schema(db);
    for (size_t i = next + 1, end = end_of_rebuild(all, next, schema); i < end; i++) {
        out.scripts.push_back(all.at(i));
    }
    protect_all(out, next, std::move(schema), db);
    return out;
}

} // namespace cli
