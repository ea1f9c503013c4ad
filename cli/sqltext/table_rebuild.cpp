#include "sqltext/table_rebuild.hpp"

#include "session/text.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/table_step.hpp"

#include <algorithm>
#include <cstdint>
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
    "pragma_foreign_key_list(s.name) k WHERE s.type = 'table' AND s.sql LIKE "
    "'%references%'";

template <typename Range, typename Test> bool any_of(const Range &range, Test test)
{
    return std::any_of(range.begin(), range.end(), test);
}

// Whether it switches them on; empty for other statements.
std::optional<bool> foreign_keys_after(std::string_view statement)
{
    if (first_keyword(statement) != "PRAGMA") {
        return std::nullopt;
    }
    session::SharedText text = session::parse(statement);
    return text->switches_foreign_keys(text->is_on) ? std::optional(text->is_on)
                                                    : std::nullopt;
}

// A rebuild drops a table, perhaps under another name. A name that it had goes to a
// renamed table, or to a new one that gets copied rows. A new empty table is no rebuild.
// A parent can also go on under the name of its copy, or a child without its parent.
class Rebuilds
{
  public:
    // An earlier script may have copied the rows of any table into it.
    void add_old_table(const std::string &name)
    {
        size_t table = table_of(upper_case(name));
        all_[table].has_old_rows = true;
        old_names_[upper_case(name)] = table;
    }

    void add_old_reference(const std::string &parent, Reference reference)
    {
        add_reference(reference.child, parent);
        size_t child = by_name_.at(upper_case(reference.child));
        all_[by_name_.at(upper_case(parent))].old_children.emplace(child,
                                                                   std::move(reference));
    }

    // The copies of old tables that the scripts `before` have left.
    void add_old_copies(const Rebuilds &before)
    {
        std::map<size_t, size_t> ours;
        for (const auto &[name, table] : old_names_) {
            if (auto found = before.by_name_.find(name); found != before.by_name_.end()) {
                ours[found->second] = table;
            }
        }
        for (auto [theirs, table] : ours) {
            for (size_t copy : before.copies_of(theirs)) {
                if (auto found = ours.find(copy); found != ours.end()) {
                    all_[table].copies.insert(found->second);
                }
            }
        }
    }

    void add_reference(const std::string &child, const std::string &parent)
    {
        size_t from = table_of(upper_case(child));
        size_t to = table_of(upper_case(parent));
        all_[to].children.insert(from);
    }

    // Its statements get the next numbers.
    void add(const Script &script)
    {
        std::optional<bool> is_on; // by its first PRAGMA
        for (const ScriptStatement &one : script) {
            is_on = is_on ? is_on : foreign_keys_after(one.sql);
            add(is_on_.size(), table_step_of(one.sql));
            is_on_.push_back(is_on);
        }
    }

    void add(size_t at, const TableStep &step)
    {
        if (auto waiting = waiting_.find(step.created); waiting != waiting_.end()) {
            size_t table = table_of(step.created);
            all_[waiting->second.back().first].created_again = table;
        }
        for (const std::string &parent : step.parents) {
            add_reference(step.created.empty() ? step.altered : step.created, parent);
        }
        if (!step.inserted.empty()) {
            size_t table = table_of(step.inserted);
            all_[table].inserted_at = at;
        }
        if (!step.dropped_column.empty()) {
            size_t table = table_of(step.altered);
            all_[table].lost_column_at = at;
            all_[table].lost_columns.insert(step.dropped_column);
        } else if (!step.view.empty()) {
            View &view = views_[step.view] = {step.sources, {}};
            for (const std::string &name : step.sources) {
                view.tables.push_back(table_of(name));
            }
        } else if (!step.dropped_view.empty()) {
            views_.erase(step.dropped_view);
        } else if (!step.filled.empty()) {
            size_t table = table_of(step.filled);
            read(step.sources, at, table);
            give(step.filled, table, &Table::refilled_from);
        } else if (!step.renamed.empty()) {
            size_t table = table_of(step.renamed);
            if (waiting_.count(step.new_name) != 0 && is_only_a_copy(table)) {
                by_name_.erase(step.renamed); // the next copy with this name is no heir
            } else {
                leave(step.renamed, at);
            }
            give(step.new_name, table, &Table::replaced_from);
            by_name_[step.new_name] = table;
        } else if (!step.dropped.empty()) {
            size_t table = leave(step.dropped, at);
            all_[table].is_dropped = true;
        } else {
            read(step.sources, at);
        }
    }

    // The children of a table follow its RENAME. So that needs the OFF too, from the name
    // on that another table gets.
    std::set<size_t> harmful_statements() const
    {
        std::set<size_t> found;
        for (const Table &t : all_) {
            found.insert(
                std::lower_bound(t.left_at.begin(), t.left_at.end(), harmful_from(t)),
                t.left_at.end());
        }
        return found;
    }

    // Those whose ON DELETE action a DROP runs on a table that stays, if its script has
    // not asked for that. Each has the number of the DROP.
    std::multimap<size_t, Reference> actions() const
    {
        std::multimap<size_t, Reference> found;
        for (const Table &t : all_) {
            if (!t.is_dropped || harmful_from(t) != never ||
                is_on_[t.left_at.back()].has_value()) {
                continue;
            }
            for (const auto &[child, reference] : t.old_children) {
                const Table &c = all_[child];
                bool refers =
                    c.is_dropped
                        ? c.heir && t.children.count(*c.heir) != 0 &&
                              !all_[*c.heir].is_dropped
                        : c.lost_columns.count(upper_case(reference.column)) == 0;
                if (refers && reference.action != "NO ACTION" &&
                    reference.action != "RESTRICT") {
                    found.emplace(t.left_at.back(), reference);
                }
            }
        }
        return found;
    }

    // The parents whose rebuild a later script may finish. If the rows of a child were
    // saved, the scripts expect that the DROP deletes them.
    std::vector<size_t> unfinished() const
    {
        std::vector<size_t> found;
        for (size_t i = 0; i < all_.size(); i++) {
            const Table &t = all_[i];
            auto is_saved = [&](size_t child) {
                return any_of(copies_of(child), [&](size_t copy) {
                    return !all_[copy].is_dropped && t.children.count(copy) == 0;
                });
            };
            if (!t.left_at.empty() && !(t.is_dropped && t.heir) &&
                any_of(t.children,
                       [&](size_t child) { return !all_[child].is_dropped; }) &&
                !any_of(emptied_by(i), is_saved)) {
                found.push_back(i);
            }
        }
        return found;
    }

    // A script can rely on the actions of an earlier DROP. So a rebuild by several
    // scripts needs more evidence: the name has gone to a copy of this very table.
    bool is_replaced_by_copy(size_t table) const
    {
        const Table &t = all_[table];
        if (!t.is_dropped || !t.heir || is_on_[t.left_at.back()] == true) {
            return false;
        }
        // Its RENAME was meant, and it was rebuilt under the new name.
        bool has_moved =
            t.first_heir != *t.heir && copies_of(t.first_heir).count(*t.heir) == 0;
        auto stays = [&](size_t child) {
            return child != table && !is_gone_before(child, table);
        };
        return !has_moved && any_of(t.children, stays) &&
               copies_of(table).count(*t.heir) != 0;
    }

    // Whether the scripts may put back what its DROP deletes.
    bool refills_child(size_t table) const
    {
        return any_of(emptied_by(table), [&](size_t child) {
            return all_[child].inserted_at > all_[table].left_at.back();
        });
    }

  private:
    static constexpr size_t never = SIZE_MAX;

    // One table, through all of its names. The numbers are those of statements.
    struct Table {
        std::vector<size_t> left_at;   // each has taken a name from it
        std::optional<size_t> heir;    // the last table that has got one of its names
        bool has_old_rows = false;     // from before the script
        std::optional<size_t> read_at; // the last time
        std::set<size_t> children;
        std::multimap<size_t, Reference> old_children;
        std::set<size_t> copies; // they were filled from it
        size_t inserted_at = 0;  // the last time
        size_t first_heir = 0;
        std::set<std::string> lost_columns;
        size_t lost_column_at = 0;
        bool is_dropped = false;
        std::optional<size_t> created_again; // the new table with its name
        size_t replaced_from =
            never; // the first of them whose name went to a renamed table
        size_t refilled_from = never; // or to a new one
    };

    // It follows a renamed table, except with legacy_alter_table.
    struct View {
        std::vector<std::string> names;
        std::vector<size_t> tables; // that had these names when it was created
    };

    size_t rebuilt_from(const Table &t) const
    {
        bool has_copy = t.read_at || (t.heir && all_[*t.heir].has_old_rows);
        return std::min(t.replaced_from, has_copy ? t.refilled_from : never);
    }

    bool is_only_a_copy(size_t table) const
    {
        const Table &t = all_[table];
        return t.left_at.empty() && t.children.size() == t.children.count(table);
    }

    size_t harmful_from(const Table &t) const
    {
        if (!t.is_dropped) {
            return never;
        }
        size_t from = rebuilt_from(t);
        bool moves = !t.children.empty() && t.read_at && !t.created_again;
        return from == never && (moves || is_outlived(t)) ? t.left_at.back() : from;
    }

    // Also the copies of its copies.
    std::set<size_t> copies_of(size_t table) const
    {
        std::set<size_t> found;
        for (std::vector<size_t> open{table}; !open.empty();) {
            const Table &t = all_[open.back()];
            open.pop_back();
            std::copy_if(t.copies.begin(), t.copies.end(), std::back_inserter(open),
                         [&](size_t copy) { return found.insert(copy).second; });
        }
        return found;
    }

    std::set<size_t> emptied_by(size_t table) const
    {
        std::set<size_t> found;
        for (const auto &[child, reference] : all_[table].old_children) {
            if (reference.action == "CASCADE" && child != table &&
                !is_gone_before(child, table)) {
                found.insert(child);
            }
        }
        return found;
    }

    bool is_gone_before(size_t child, size_t parent) const
    {
        return all_[child].is_dropped &&
               all_[child].left_at.back() < all_[parent].left_at.back();
    }

    // Whether the script uses them after the DROP of the parent. A new empty parent is a
    // reset, for each child that may still refer to it.
    bool needs_rows(const Table &child, const Table &parent) const
    {
        size_t at = parent.left_at.back();
        if (!child.is_dropped) {
            return !parent.created_again &&
                   (child.lost_column_at > at || child.read_at > at);
        }
        if (parent.created_again && child.heir &&
            (parent.children.count(*child.heir) != 0 ||
             all_[*parent.created_again].children.count(*child.heir) != 0)) {
            return false;
        }
        return child.read_at || rebuilt_from(child) != never;
    }

    // Whether its DROP would delete rows that the script needs.
    bool is_outlived(const Table &parent) const
    {
        size_t at = parent.left_at.back();
        std::vector<size_t> open(parent.children.begin(), parent.children.end());
        std::set<size_t> seen;
        while (!open.empty()) {
            const Table &t = all_[open.back()];
            bool is_new = seen.insert(open.back()).second;
            open.pop_back();
            if (!is_new || (t.is_dropped && t.left_at.back() <= at)) {
                continue;
            }
            if (needs_rows(t, parent)) {
                return true;
            }
            if (t.is_dropped) { // otherwise its rows must go with their parents
                open.insert(open.end(), t.children.begin(), t.children.end());
            }
        }
        return false;
    }

    size_t table_of(const std::string &name)
    {
        auto [place, is_new] = by_name_.emplace(name, all_.size());
        if (is_new) {
            all_.emplace_back();
        }
        return place->second;
    }

    // Also through views.
    void read(std::vector<std::string> names, size_t at, std::optional<size_t> into = {})
    {
        auto read_table = [&](size_t table) {
            all_[table].read_at = at;
            if (into) {
                all_[*into].has_old_rows |= all_[table].has_old_rows;
                all_[table].copies.insert(*into);
            }
        };
        std::set<std::string> seen;
        while (!names.empty()) {
            std::string name = std::move(names.back());
            names.pop_back();
            read_table(table_of(name));
            auto view = views_.find(name);
            if (view != views_.end() && seen.insert(name).second) {
                names.insert(names.end(), view->second.names.begin(),
                             view->second.names.end());
                for (size_t source : view->second.tables) {
                    read_table(source);
                }
            }
        }
    }

    size_t leave(const std::string &name, size_t at)
    {
        size_t table = table_of(name);
        by_name_.erase(name);
        waiting_[name].emplace_back(table, at);
        all_[table].left_at.push_back(at);
        return table;
    }

    // Tells the tables that have lost this name how another one has got it.
    void give(const std::string &name, size_t taker, size_t Table::*from)
    {
        if (auto waiting = waiting_.extract(name)) {
            for (auto [table, at] : waiting.mapped()) {
                if (table != taker) {
                    all_[table].*from = std::min(all_[table].*from, at);
                    if (!all_[table].heir) {
                        all_[table].first_heir = taker;
                    }
                    all_[table].heir = taker;
                    all_[taker].children.insert(all_[table].children.begin(),
                                                all_[table].children.end());
                }
            }
        }
    }

    std::vector<std::optional<bool>> is_on_; // at each statement, by its own script
    std::map<std::string, size_t> old_names_;
    std::vector<Table> all_;
    std::map<std::string, size_t> by_name_;
    std::map<std::string, View> views_;
    // By the lost name: each table, and the statement.
    std::map<std::string, std::vector<std::pair<size_t, size_t>>> waiting_;
};

bool takes_a_name(const Script &script)
{
    return any_of(script, [](const auto &one) {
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
    return any_of(finished, is_refilled) ? next + 1 : end;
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
    bool sets_like = any_of(script, [](const auto &one) {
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

Script keep_child_rows(Script script, const debros::Sql &db)
{
    // A single DROP must work also if nobody can read the schema.
    auto drops = [](const auto &one) { return first_keyword(one.sql) == "DROP"; };
    if (script.size() < 2 || std::none_of(script.begin(), script.end(), drops)) {
        return script;
    }
    Rebuilds rebuilds = read_schema(db);
    rebuilds.add(script);
    return protect(std::move(script), 0, rebuilds.harmful_statements());
}

JoinedScripts keep_child_rows(const Scripts &all, size_t next, const debros::Sql &db)
{
    JoinedScripts out;
    std::vector<Script> &scripts = out.scripts;
    scripts.push_back(all.at(next));
    if (!takes_a_name(scripts[0])) {
        return out;
    }
    Rebuilds rebuilds = read_schema(db);
    for (size_t i = next + 1, end = end_of_rebuild(all, next, rebuilds); i < end; i++) {
        scripts.push_back(all.at(i));
    }
    for (const Script &script : scripts) {
        rebuilds.add(script);
    }
    const std::set<size_t> harmful = rebuilds.harmful_statements();
    const std::multimap<size_t, Reference> actions = rebuilds.actions();
    auto action = actions.begin();
    for (size_t i = 0, first = 0; i < scripts.size(); i++) {
        size_t end = first + scripts[i].size();
        for (; action != actions.end() && action->first < end; ++action) {
            out.actions.push_back(
                {next + i, scripts[i][action->first - first].line, action->second});
        }
        scripts[i] = protect(std::move(scripts[i]), first, harmful);
        first = end;
        if (i + 1 < scripts.size()) {
            end_settings(scripts[i]);
        }
    }
    return out;
}

} // namespace cli
