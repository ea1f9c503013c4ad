// Follows tables through the statements of scripts, to find their rebuilds. No I/O.
#pragma once
#include "sqltext/splitter.hpp"
#include "sqltext/table_step.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>

namespace cli
{

struct Reference {
    std::string child, column;
    std::string action; // ON DELETE
};

// A DROP runs it on a table whose rows the scripts keep.
struct Action {
    size_t at; // the number of the DROP
    std::string child, action;
    // It has rows if the scripts have inserted their own, or if one of these old tables
    // has any: with a value in the column, if that is not empty.
    bool has_own_rows;
    std::vector<Reference> sources;
};

// Whether it switches them on; empty for other statements.
std::optional<bool> foreign_keys_after(std::string_view statement);

// A rebuild drops a table, perhaps under another name. A name that it had goes to a
// renamed table, or to a new one that gets copied rows. A new empty table is no rebuild.
// A parent can also go on under the name of its copy, or a child without its parent.
class Rebuilds
{
  public:
    // An earlier script may have copied the rows of any table into it.
    void add_old_table(const std::string &name);
    void add_old_reference(const std::string &parent, const Reference &reference);
    // The copies of old tables that the scripts `before` have left.
    void add_old_copies(const Rebuilds &before);
    // Its statements get the next numbers.
    void add(const Script &script);
    void add(size_t at, const TableStep &step);
    // The children of a table follow its RENAME. So that needs the OFF too, from the name
    // on that another table gets.
    std::set<size_t> harmful_statements() const;
    // The ON DELETE actions that no script has asked for, in their order.
    std::vector<Action> actions() const;
    // The parents whose rebuild a later script may finish. If the rows of a child were
    // saved, the scripts expect that the DROP deletes them.
    std::vector<size_t> unfinished() const;
    // A script can rely on the actions of an earlier DROP. So a rebuild by several
    // scripts needs more evidence: the name has gone to a copy of this very table.
    bool is_replaced_by_copy(size_t table) const;
    // Whether the scripts may put back what its DROP deletes.
    bool refills_child(size_t table) const;

  private:
    static constexpr size_t never = SIZE_MAX;

    // A foreign key with an action. One that a script creates has no known column.
    struct Key {
        size_t child;
        std::string column, action;

        bool operator<(const Key &other) const
        {
            return std::tie(child, column, action) <
                   std::tie(other.child, other.column, other.action);
        }
    };

    // Where the rows of a table can come from.
    struct Origins {
        std::set<size_t> old_tables;
        bool is_script = false;
    };

    // One table, through all of its names. The numbers are those of statements.
    struct Table {
        std::string name;              // the last one; empty if it has never existed
        std::string old_name;          // empty if the scripts create it
        std::vector<size_t> left_at;   // each has taken a name from it
        std::optional<size_t> heir;    // the last table that has got one of its names
        bool has_old_rows = false;     // from before the script
        std::optional<size_t> read_at; // the last time
        std::set<size_t> children;
        std::set<size_t> cascades; // the old children with ON DELETE CASCADE
        Origins origins;
        std::map<Key, Origins> children_at_drop;
        std::set<size_t> copies; // they were filled from it
        size_t inserted_at = 0;  // the last time
        size_t first_heir = 0;
        std::map<std::string, size_t> lost_columns;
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

    size_t rebuilt_from(const Table &t) const;
    bool is_only_a_copy(size_t table) const;
    size_t harmful_from(const Table &t) const;
    bool has_own_warning(const Table &dropped) const;
    std::set<size_t> copies_of(size_t table) const;
    std::set<size_t> emptied_by(size_t table) const;
    bool is_gone_before(size_t child, size_t parent) const;
    bool needs_rows(const Table &child, const Table &parent) const;
    bool shows_action(const Key &key, size_t at) const;
    Action action_of(const Key &key, const Origins &origins, size_t at) const;
    void add_actions(const Table &parent, std::vector<Action> &found) const;
    bool is_outlived(const Table &parent) const;
    size_t table_of(const std::string &name);
    void read(std::vector<std::string> names, size_t at, std::optional<size_t> into = {});
    void add_reference(const std::string &parent, const Reference &reference);
    void drop(const std::string &name, size_t at);
    size_t leave(const std::string &name, size_t at);
    void give(const std::string &name, size_t taker, size_t Table::*from);

    std::vector<std::optional<bool>> is_on_; // at each statement, by its own script
    std::map<std::string, size_t> old_names_;
    std::vector<Table> all_;
    std::map<std::string, size_t> by_name_;
    std::map<std::string, View> views_;
    std::map<std::string, std::set<Key>> keys_; // by the name of the parent
    // By the lost name: each table, and the statement.
    std::map<std::string, std::vector<std::pair<size_t, size_t>>> waiting_;
};

} // namespace cli
