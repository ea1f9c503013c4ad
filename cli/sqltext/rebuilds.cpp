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
    all_[table].has_old_rows = true;
    old_names_[upper_case(name)] = table;
}

void Rebuilds::add_old_reference(const std::string &parent, Reference reference)
{
    add_reference(reference.child, parent);
    size_t child = by_name_.at(upper_case(reference.child));
    all_[by_name_.at(upper_case(parent))].old_children.emplace(child,
                                                               std::move(reference));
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

void Rebuilds::add_reference(const std::string &child, const std::string &parent)
{
    size_t from = table_of(upper_case(child));
    size_t to = table_of(upper_case(parent));
    all_[to].children.insert(from);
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

std::multimap<size_t, Reference> Rebuilds::actions() const
{
    std::multimap<size_t, Reference> found;
    for (const Table &old : all_) {
        const Table &t = old.old_children.empty() ? old : last_heir_of(old);
        if (!t.is_dropped || harmful_from(t) != never ||
            is_on_[t.left_at.back()].has_value()) {
            continue;
        }
        for (const auto &[child, reference] : old.old_children) {
            if (shows_action(t, all_[child], reference)) {
                found.emplace(t.left_at.back(), reference);
            }
        }
    }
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
    for (const auto &[child, reference] : all_[table].old_children) {
        if (reference.action == "CASCADE" && child != table &&
            !is_gone_before(child, table)) {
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

// The table that has its children after its rebuilds.
const Rebuilds::Table &Rebuilds::last_heir_of(const Table &t) const
{
    const Table *last = &t;
    while (last->heir && harmful_from(*last) != never && all_[*last->heir].is_dropped &&
           all_[*last->heir].left_at.back() > last->left_at.back()) {
        last = &all_[*last->heir];
    }
    return *last;
}

// Whether the action at the DROP of the parent changes something that stays.
bool Rebuilds::shows_action(const Table &parent, const Table &child,
                            const Reference &reference) const
{
    if (reference.action == "NO ACTION" || reference.action == "RESTRICT") {
        return false;
    }
    if (child.is_dropped) {
        return child.heir && parent.children.count(*child.heir) != 0 &&
               !all_[*child.heir].is_dropped;
    }
    auto lost = child.lost_columns.find(upper_case(reference.column));
    return lost == child.lost_columns.end() ||
           (reference.action == "CASCADE" && lost->second > parent.left_at.back());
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
