#include "sqltext/table_rebuild.hpp"

#include "session/text.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

namespace cli
{
namespace
{

// Statements of a script begin with no comment but a mark.
const std::string supplied = "/* rebuild */ PRAGMA foreign_keys";
constexpr char tables_and_views[] = "SELECT name, iif(type = 'view', sql, '') FROM "
                                    "sqlite_schema WHERE type IN ('table', 'view')";
constexpr char all_references[] =
    "SELECT DISTINCT s.name, k.\"table\" FROM sqlite_schema s CROSS JOIN "
    "pragma_foreign_key_list(s.name) k WHERE s.type = 'table' AND s.sql LIKE "
    "'%references%'";

// The words of a statement: in capitals, and without quotes and the schema "main".
class Words
{
  public:
    explicit Words(std::string_view sql)
    {
        std::vector<bool> in_from{false}; // for each open parenthesis
        for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
            sql.remove_prefix(t.text.size());
            if (t.text == "(") {
                in_from.push_back(in_from.back());
            } else if (t.text == ")" && in_from.size() > 1) {
                in_from.pop_back();
            } else if (session::is_one_of(t, {"FROM", "SELECT", "VALUES", "WHERE"})) {
                in_from.back() = session::is_keyword(t, "FROM");
            }
            if (t.kind == SqlToken::name || t.kind == SqlToken::string) {
                all_.push_back(
                    {upper_case(session::text_in_quotes(t.text)), true, in_from.back()});
            } else if (t.kind == SqlToken::word) {
                all_.push_back({upper_case(t.text), false, in_from.back()});
            } else if (t.text == "." && name(size() - 1) == "MAIN") {
                all_.pop_back();
            }
        }
    }

    size_t size() const
    {
        return all_.size();
    }

    // Empty behind the last one.
    std::string name(size_t i) const
    {
        return i < size() ? all_[i].text : "";
    }

    bool is(size_t i, std::string_view keyword) const
    {
        return i < size() && !all_[i].is_quoted && all_[i].text == keyword;
    }

    // size() if it is missing.
    size_t find(std::string_view keyword) const
    {
        size_t i = 0;
        while (i < size() && !is(i, keyword)) {
            i++;
        }
        return i;
    }

    // Those of all FROM clauses, with that keyword.
    std::vector<std::string> sources() const
    {
        std::vector<std::string> found;
        for (const Word &word : all_) {
            if (word.is_in_from) {
                found.push_back(word.text);
            }
        }
        return found;
    }

  private:
    struct Word {
        std::string text;
        bool is_quoted;
        bool is_in_from;
    };
    std::vector<Word> all_;
};

// The names of the tables that a statement concerns in these ways.
struct Step {
    std::string created, dropped, renamed, new_name, view, dropped_view;
    std::string altered; // it gets a column, or loses one
    bool drops_column = false;
    std::vector<std::string> parents; // new ones, of `created` or `altered`
    std::string filled;               // from other tables
    std::vector<std::string> sources; // words; among them are the tables that it reads
};

Step step_of(std::string_view sql)
{
    Step step;
    std::string verb = first_keyword(sql);
    bool inserts = verb == "INSERT" || verb == "REPLACE" || verb == "WITH";
    if (verb == "UPDATE") {
        step.sources = Words(sql).sources();
    }
    if (!inserts && verb != "CREATE" && verb != "DROP" && verb != "ALTER") {
        return step;
    }
    const Words words(sql);
    size_t kind = words.is(1, "TEMP") || words.is(1, "TEMPORARY") ? 2 : 1;
    size_t created = kind + (words.is(kind + 1, "IF") ? 4 : 1);
    bool is_of_table = words.is(kind, "TABLE");
    std::string target;
    if (inserts) {
        target = words.name(words.find("INTO") + 1);
    } else if (verb == "DROP" && is_of_table) {
        step.dropped = words.name(words.size() - 1);
    } else if (verb == "DROP" && words.is(kind, "VIEW")) {
        step.dropped_view = words.name(words.size() - 1);
    } else if (verb == "CREATE" && is_of_table) {
        target = step.created = words.name(created);
    } else if (verb == "CREATE" && words.is(kind, "VIEW")) {
        step.view = words.name(created);
    } else if (verb == "ALTER" && words.is(3, "RENAME") && words.is(4, "TO")) {
        step.renamed = words.name(2);
        step.new_name = words.name(5);
    } else if (verb == "ALTER") {
        step.altered = words.name(2);
        step.drops_column = words.is(3, "DROP");
    }
    for (size_t i = 0; is_of_table && i < words.size(); i++) {
        if (words.is(i, "REFERENCES")) {
            step.parents.push_back(words.name(i + 1));
        }
    }
    if (!target.empty() || !step.view.empty()) {
        step.sources = words.sources();
    }
    step.filled = step.sources.empty() ? "" : target;
    return step;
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
    }

    void add_reference(const std::string &child, const std::string &parent)
    {
        size_t from = table_of(upper_case(child));
        size_t to = table_of(upper_case(parent));
        all_[to].children.insert(from);
    }

    void add(size_t at, const Step &step)
    {
        if (auto waiting = waiting_.find(step.created); waiting != waiting_.end()) {
            size_t table = table_of(step.created);
            all_[waiting->second.back().first].created_again = table;
        }
        for (const std::string &parent : step.parents) {
            add_reference(step.created.empty() ? step.altered : step.created, parent);
        }
        if (step.drops_column) {
            size_t table = table_of(step.altered);
            all_[table].lost_column_at = at;
        } else if (!step.view.empty()) {
            View &view = views_[step.view] = {step.sources, {}};
            for (const std::string &name : step.sources) {
                view.tables.push_back(table_of(name));
            }
        } else if (!step.dropped_view.empty()) {
            views_.erase(step.dropped_view);
        } else if (!step.filled.empty()) {
            bool are_old = read(step.sources, at);
            size_t table = table_of(step.filled);
            all_[table].has_old_rows |= are_old;
            give(step.filled, table, &Table::refilled_from);
        } else if (!step.renamed.empty()) {
            size_t table = leave(step.renamed, at);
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
            size_t from = rebuilt_from(t);
            bool moves = !t.children.empty() && t.read_at && !t.created_again;
            if (from == never && t.is_dropped && (moves || is_outlived(t))) {
                from = t.left_at.back();
            }
            for (size_t at : t.left_at) {
                if (t.is_dropped && at >= from) {
                    found.insert(at);
                }
            }
        }
        return found;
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

    // Also through views. Returns whether some rows are old.
    bool read(std::vector<std::string> names, size_t at)
    {
        bool are_old = false;
        auto read_table = [&](size_t table) {
            all_[table].read_at = at;
            are_old = are_old || all_[table].has_old_rows;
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
        return are_old;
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
                    all_[table].heir = taker;
                    all_[taker].children.insert(all_[table].children.begin(),
                                                all_[table].children.end());
                }
            }
        }
    }

    std::vector<Table> all_;
    std::map<std::string, size_t> by_name_;
    std::map<std::string, View> views_;
    // By the lost name: each table, and the statement.
    std::map<std::string, std::vector<std::pair<size_t, size_t>>> waiting_;
};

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

} // namespace

bool begins_rebuild(std::string_view statement)
{
    std::string name =
        first_keyword(statement) == "CREATE" ? step_of(statement).created : "";
    return name.rfind("__NEW_", 0) == 0 || name.rfind("_ALEMBIC_TMP_", 0) == 0;
}

bool is_supplied(const ScriptStatement &statement)
{
    return statement.sql.rfind(supplied, 0) == 0;
}

std::vector<ScriptStatement> keep_child_rows(std::vector<ScriptStatement> script,
                                             const debros::Sql &db)
{
    // A single DROP must work also if nobody can read the schema.
    auto drops = [](const auto &one) { return first_keyword(one.sql) == "DROP"; };
    if (script.size() < 2 || std::none_of(script.begin(), script.end(), drops)) {
        return script;
    }
    Rebuilds rebuilds;
    for (const auto &row : db.query(tables_and_views).get()) {
        if (auto view = row[1].as<std::string>(); view.empty()) {
            rebuilds.add_old_table(row[0].as<std::string>());
        } else {
            rebuilds.add(0, step_of(view));
        }
    }
    for (const auto &row : db.query(all_references).get()) {
        rebuilds.add_reference(row[0].as<std::string>(), row[1].as<std::string>());
    }
    for (size_t i = 0; i < script.size(); i++) {
        rebuilds.add(i, step_of(script[i].sql));
    }
    std::set<size_t> harmful = rebuilds.harmful_statements();
    std::vector<ScriptStatement> out;
    std::optional<bool> is_on; // by the script
    bool was_off = false;
    for (size_t i = 0; i < script.size(); i++) {
        if (std::optional<bool> now = foreign_keys_after(script[i].sql)) {
            is_on = now;
            was_off = was_off || !*now;
        }
        // The script's own OFF lasts beyond its ON, unless we have read the setting.
        bool is_ours = !is_on || (*is_on && was_off && out.size() > i);
        bool needs_off = is_ours && harmful.count(i) != 0;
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

} // namespace cli
