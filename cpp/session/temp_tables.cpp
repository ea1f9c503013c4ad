#include "session/temp_tables.hpp"

#include "session/tokens.hpp"

#include <algorithm>

namespace session
{
namespace
{

std::string name_of(const SqlToken &token)
{
    std::string_view text = token.text;
    bool has_quotes = token.kind == SqlToken::name || token.kind == SqlToken::string;
    return std::string(has_quotes ? text.substr(1, text.size() - 2) : text);
}

// Of the name at `token`; "" if it is in another schema than temp.
std::string table_at(const SqlToken &token, std::string_view behind)
{
    if (take_token(behind).text != ".") {
        return name_of(token);
    }
    return upper_case(name_of(token)) == "TEMP" ? name_of(take_token(behind)) : "";
}

// The table or view of CREATE, DROP or ALTER, or "".
std::string subject_of(const Text &text)
{
    std::string_view rest = text.sql;
    take_token(rest);
    SqlToken token = take_token(rest);
    token = is_one_of(token, {"TEMP", "TEMPORARY"}) ? take_token(rest) : token;
    if (!text.changes_schema() || !is_one_of(token, {"TABLE", "VIEW"})) {
        return "";
    }
    do {
        token = take_token(rest);
    } while (is_one_of(token, {"IF", "NOT", "EXISTS"}));
    return table_at(token, rest);
}

// The table of CREATE INDEX or CREATE TRIGGER, if it can be in temp; or "".
std::string table_behind_on(std::string_view sql)
{
    bool has_table = false;
    SqlToken last{};
    for (SqlToken token = take_token(sql); token.kind != SqlToken::end;
         token = take_token(sql)) {
        if (is_keyword(last, "ON")) {
            return table_at(token, sql);
        }
        has_table = has_table || is_one_of(token, {"INDEX", "TRIGGER"});
        if ((!has_table && is_one_of(token, {"TABLE", "VIEW"})) ||
            (token.text == "." && upper_case(name_of(last)) != "TEMP")) {
            break;
        }
        last = token;
    }
    return "";
}

std::string last_name(std::string_view sql)
{
    SqlToken last{};
    for (SqlToken token = take_token(sql); token.kind != SqlToken::end;
         token = take_token(sql)) {
        last = token;
    }
    return name_of(last);
}

// The first table of the statement for which `is_wanted` is true, or "".
template <typename Test> std::string find_table(std::string_view sql, Test is_wanted)
{
    std::vector<bool> is_in_from{false}; // for each open bracket
    SqlToken last{};
    for (SqlToken token = take_token(sql); token.kind != SqlToken::end;
         token = take_token(sql)) {
        bool is_source = is_one_of(last, {"FROM", "JOIN"}) ||
                         ((last.text == "," || last.text == "(") && is_in_from.back());
        bool is_table =
            is_source || is_one_of(last, {"INTO", "IN", "UPDATE", "ABORT", "FAIL",
                                          "IGNORE", "REPLACE", "ROLLBACK"});
        if (is_table && is_wanted(table_at(token, sql))) {
            return table_at(token, sql);
        }
        if (token.text == "(") {
            is_in_from.push_back(is_source);
        } else if (token.text == ")" && is_in_from.size() > 1) {
            is_in_from.pop_back();
        } else if (is_one_of(token, {"FROM", "SELECT", "VALUES", "WITH", "BY", "SET",
                                     "RETURNING"})) {
            is_in_from.back() = is_keyword(token, "FROM");
        }
        last = token;
    }
    return "";
}

} // namespace

const TempTables::Entry *TempTables::newest(const std::string &name) const
{
    auto found = std::find_if(entries_.rbegin(), entries_.rend(),
                              [&name](const Entry &entry) { return entry.name == name; });
    return found == entries_.rend() ? nullptr : &*found;
}

std::string TempTables::lost_in(const Text &text, const LostTables &lost) const
{
    if (lost.empty()) {
        return "";
    }
    std::string subject = subject_of(text);
    // Who creates a temporary table again does not expect the old one.
    std::string created = text.creates_temp ? upper_case(subject) : "";
    auto is_lost = [&](const std::string &written) {
        std::string name = upper_case(written);
        return lost.count(name) > 0 && name != created && newest(name) == nullptr;
    };
    // The body of a real view or trigger cannot refer to temp.
    if (text.verb == "CREATE" && !text.creates_from_query) {
        std::string table = table_behind_on(text.sql);
        return is_lost(table) ? table : "";
    }
    return text.verb != "CREATE" && is_lost(subject) ? subject
                                                     : find_table(text.sql, is_lost);
}

void TempTables::note(const Text &text, const LostTables &lost, std::size_t n_savepoints)
{
    if (!text.creates_temp && !text.renames_table && text.verb != "DROP") {
        return;
    }
    auto add = [&](const std::string &name, bool exists) {
        if (!exists || (entries_.size() < max_temp_names && !name.empty() &&
                        name.size() <= max_temp_name_bytes)) {
            entries_.push_back({name, exists, n_savepoints});
        }
    };
    std::string name = upper_case(subject_of(text));
    const Entry *known = newest(name);
    if (text.creates_temp) {
        add(name, true);
    } else if (known != nullptr ? known->exists : lost.count(name) > 0) {
        add(name, false);
        if (text.renames_table) {
            add(upper_case(last_name(text.sql)), true);
        }
    }
}

void TempTables::end_savepoints(std::size_t n_left, bool rolls_back)
{
    while (rolls_back && !entries_.empty() && entries_.back().n_savepoints >= n_left) {
        entries_.pop_back();
    }
    for (Entry &entry : entries_) {
        entry.n_savepoints = std::min(entry.n_savepoints, n_left);
    }
}

void TempTables::commit(LostTables &lost) const
{
    for (const Entry &entry : entries_) {
        if (!entry.exists) {
            lost.erase(entry.name);
        } else if (lost.size() < max_temp_names) {
            lost.insert(entry.name);
        }
    }
}

} // namespace session
