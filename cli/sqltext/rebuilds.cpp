#include "sqltext/rebuilds.hpp"

#include "session/text.hpp"

#include <algorithm>
#include <iterator>

namespace cli
{
namespace
{

template <typename Range, typename Test> bool any_of(const Range &range, Test test)
{
    return std::any_of(range.begin(), range.end(), test);
}

} // namespace

std::optional<bool> foreign_keys_after(std::string_view statement)
{
    if (first_keyword(statement) != "PRAGMA") {
        return std::nullopt;
    }
    session::SharedText text = session::parse(statement);
    return text->switches_foreign_keys(text->is_on) ? std::optional(text->is_on)
                                                    : std::nullopt;
}

void Rebuilds::add_old_table(const std::string &name)
{
    size_t table = table_of(upper_case(name));
    all_[table].name = upper_case(name);
    all_[table].old_name = name;
    all_[table].has_old_rows = true;
    all_[table].origins.old_tables.insert(table);
    old_names_[upper_case(name)] = table;
}

void Rebuilds::add_old_reference(const std::string &parent, const Reference &reference)
{
    add_reference(parent, reference);
    if (reference.action == "CASCADE") {
        size_t child = by_name_.at(upper_case(reference.child));
        all_[by_name_.at(upper_case(parent))].cascades.insert(child);
    }
}

void Rebuilds::add_old_copies(const Rebuilds &before)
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

void Rebuilds::add_reference(const std::string &parent, const Reference &reference)
{
    size_t from = table_of(upper_case(reference.child));
    size_t to = table_of(upper_case(parent));
    all_[to].children.insert(from);
    if (reference.action != "NO ACTION" && reference.action != "RESTRICT") {
        keys_[upper_case(parent)].insert({from, reference.column, reference.action});
    }
}

void Rebuilds::add(const Script &script)
{
    std::optional<bool> is_on; // by its first PRAGMA
    for (const ScriptStatement &one : script) {
        is_on = is_on ? is_on : foreign_keys_after(one.sql);
        add(is_on_.size(), table_step_of(one.sql));
        is_on_.push_back(is_on);
    }
}

void Rebuilds::add(size_t at, const TableStep &step)
{
    if (auto waiting = waiting_.find(step.created); waiting != waiting_.end()) {
        size_t table = table_of(step.created);
        all_[waiting->second.back().first].created_again = table;
    }
    if (!step.created.empty()) {
        size_t table = table_of(step.created);
        all_[table].name = step.created;
    }
    for (const auto &[parent, action] : step.parents) {
        add_reference(parent,
                      {step.created.empty() ? step.altered : step.created, "", action});
    }
    if (!step.inserted.empty()) {
        size_t table = table_of(step.inserted);
        all_[table].inserted_at = at;
        all_[table].origins.is_script |= step.filled.empty();
    }
    if (!step.dropped_column.empty()) {
        size_t table = table_of(step.altered);
        all_[table].lost_column_at = at;
        all_[table].lost_columns.emplace(step.dropped_column, at);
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
        all_[table].origins.is_script |= all_[table].origins.old_tables.empty();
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
        all_[table].name = step.new_name;
        // Its keys may also stay with the old name: see harmful_statements().
        keys_[step.new_name].merge(std::set(keys_[step.renamed]));
    } else if (!step.dropped.empty()) {
        drop(step.dropped, at);
    } else {
        read(step.sources, at);
    }
}

std::set<size_t> Rebuilds::harmful_statements() const
{
    std::set<size_t> found;
    for (const Table &t : all_) {
        found.insert(
            std::lower_bound(t.left_at.begin(), t.left_at.end(), harmful_from(t)),
            t.left_at.end());
    }
    return found;
}

std::vector<Action> Rebuilds::actions() const
{
    std::vector<Action> found;
    for (const Table &t : all_) {
        if (!t.children_at_drop.empty() && has_own_warning(t)) {
            add_actions(t, found);
        }
    }
    std::sort(found.begin(), found.end(),
              [](const Action &a, const Action &b) { return a.at < b.at; });
    return found;
}

std::vector<size_t> Rebuilds::unfinished() const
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
            any_of(t.children, [&](size_t child) { return !all_[child].is_dropped; }) &&
            !any_of(emptied_by(i), is_saved)) {
            found.push_back(i);
        }
    }
    return found;
}

bool Rebuilds::is_replaced_by_copy(size_t table) const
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

bool Rebuilds::refills_child(size_t table) const
{
    return any_of(emptied_by(table), [&](size_t child) {
        return all_[child].inserted_at > all_[table].left_at.back();
    });
}

size_t Rebuilds::rebuilt_from(const Table &t) const
{
    bool has_copy = t.read_at || (t.heir && all_[*t.heir].has_old_rows);
    return std::min(t.replaced_from, has_copy ? t.refilled_from : never);
}

bool Rebuilds::is_only_a_copy(size_t table) const
{
    const Table &t = all_[table];
    return t.left_at.empty() && t.children.size() == t.children.count(table);
}

size_t Rebuilds::harmful_from(const Table &t) const
{
    if (!t.is_dropped) {
        return never;
    }
    size_t from = rebuilt_from(t);
    bool moves = !t.children.empty() && t.read_at && !t.created_again;
    return from == never && (moves || is_outlived(t)) ? t.left_at.back() : from;
}

// Also the copies of its copies.
std::set<size_t> Rebuilds::copies_of(size_t table) const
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

std::set<size_t> Rebuilds::emptied_by(size_t table) const
{
    std::set<size_t> found;
    for (size_t child : all_[table].cascades) {
        if (child != table && !is_gone_before(child, table)) {
            found.insert(child);
        }
    }
    return found;
}

bool Rebuilds::is_gone_before(size_t child, size_t parent) const
{
    return all_[child].is_dropped &&
           all_[child].left_at.back() < all_[parent].left_at.back();
}

// Whether the script uses them after the DROP of the parent. A new empty parent is a
// reset, for each child that may still refer to it.
bool Rebuilds::needs_rows(const Table &child, const Table &parent) const
{
    size_t at = parent.left_at.back();
    if (!child.is_dropped) {
        return !parent.created_again && (child.lost_column_at > at || child.read_at > at);
    }
    if (parent.created_again && child.heir &&
        (parent.children.count(*child.heir) != 0 ||
         all_[*parent.created_again].children.count(*child.heir) != 0)) {
        return false;
    }
    return child.read_at || rebuilt_from(child) != never;
}

// Whether the DROP `at` changes rows that stay in the child, or are copied from it later.
bool Rebuilds::shows_action(const Key &key, size_t at) const
{
    const Table &child = all_[key.child];
    auto lost = child.lost_columns.find(upper_case(key.column));
    return (!child.is_dropped || child.read_at > at) &&
           (lost == child.lost_columns.end() || lost->second > at);
}

Action Rebuilds::action_of(const Key &key, const Origins &origins, size_t at) const
{
    const Table &child = all_[key.child];
    Action out{at, child.name, key.action, origins.is_script, {}};
    if (child.is_dropped && !child.old_name.empty()) {
        out.child = child.old_name;
    } else if (auto old = old_names_.find(child.name); old != old_names_.end()) {
        out.child = all_[old->second].old_name; // as the user writes it
    }
    for (size_t table : origins.old_tables) {
        out.sources.push_back(
            {all_[table].old_name, table == key.child ? key.column : "", ""});
    }
    return out;
}

bool Rebuilds::has_own_warning(const Table &dropped) const
{
    return harmful_from(dropped) == never && !is_on_[dropped.left_at.back()].has_value();
}

// A cascade also passes through a child that is dropped later without a warning.
void Rebuilds::add_actions(const Table &parent, std::vector<Action> &found) const
{
    size_t at = parent.left_at.back();
    std::set<size_t> seen;
    for (std::vector<const Table *> open{&parent}; !open.empty();) {
        const Table &t = *open.back();
        open.pop_back();
        for (const auto &[key, origins] : t.children_at_drop) {
            if (shows_action(key, at)) {
                found.push_back(action_of(key, origins, at));
            } else if (key.action == "CASCADE" && seen.insert(key.child).second &&
                       all_[key.child].is_dropped && !has_own_warning(all_[key.child])) {
                open.push_back(&all_[key.child]);
            }
        }
    }
}

// Whether its DROP would delete rows that the script needs.
bool Rebuilds::is_outlived(const Table &parent) const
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

size_t Rebuilds::table_of(const std::string &name)
{
    auto [place, is_new] = by_name_.emplace(name, all_.size());
    if (is_new) {
        all_.emplace_back();
    }
    return place->second;
}

// Also through views.
void Rebuilds::read(std::vector<std::string> names, size_t at, std::optional<size_t> into)
{
    auto read_table = [&](size_t table) {
        all_[table].read_at = at;
        if (into) {
            all_[*into].has_old_rows |= all_[table].has_old_rows;
            all_[table].copies.insert(*into);
            Origins from = all_[table].origins;
            all_[*into].origins.old_tables.merge(from.old_tables);
            all_[*into].origins.is_script |= from.is_script;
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

void Rebuilds::drop(const std::string &name, size_t at)
{
    Table &t = all_[leave(name, at)];
    t.is_dropped = true;
    if (t.name.empty()) { // DROP TABLE IF EXISTS
        return;
    }
    for (const Key &key : keys_[name]) {
        if (!all_[key.child].is_dropped) {
            t.children_at_drop.emplace(key, all_[key.child].origins);
        }
    }
}

size_t Rebuilds::leave(const std::string &name, size_t at)
{
    size_t table = table_of(name);
    by_name_.erase(name);
    waiting_[name].emplace_back(table, at);
    all_[table].left_at.push_back(at);
    return table;
}

// Tells the tables that have lost this name how another one has got it.
void Rebuilds::give(const std::string &name, size_t taker, size_t Table::*from)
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

} // namespace cli
