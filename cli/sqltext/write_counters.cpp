#include "sqltext/write_counters.hpp"

#include "sqltext/quoted.hpp"
#include "sqltext/sql_tokens.hpp"

#include <algorithm>
#include <cctype>

namespace cli
{
namespace
{

bool is_name_char(char c)
{
    return std::isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '$' ||
           static_cast<unsigned char>(c) >= 0x80;
}

size_t behind_blanks(const std::string &sql, size_t at)
{
    while (at < sql.size() && std::isspace(static_cast<unsigned char>(sql[at]))) {
        at++;
    }
    return at;
}

// The end of "()" after `at`; `at` itself when there is something else.
size_t call_end(const std::string &sql, size_t at)
{
    size_t open = behind_blanks(sql, at);
    size_t close = open < sql.size() ? behind_blanks(sql, open + 1) : open;
    return close < sql.size() && sql[open] == '(' && sql[close] == ')' ? close + 1 : at;
}

// Whether an item of a SELECT ends at `at`, without a name.
bool ends_item(const std::string &sql, size_t at)
{
    return at == sql.size() || sql[at] == ',' ||
           (upper_case(sql.substr(at, 4)) == "FROM" && !is_name_char(sql[at + 4]));
}

} // namespace

bool has_empty_call(const std::string &sql)
{
    for (size_t at = sql.find('('); at != sql.npos; at = sql.find('(', at + 1)) {
        if (call_end(sql, at) != at) {
            return true;
        }
    }
    return false;
}

std::string fill_counters(const std::string &sql, const WriteCounters &counters,
                          bool has_inserted, bool has_written)
{
    std::string out;
    bool is_item = false; // inside SELECT, at the beginning of an item
    for (size_t at = 0; at < sql.size();) {
        size_t end = std::max(comment_end(sql, at), quoted_end(sql, at));
        while (end == at ||
               (end < sql.size() && is_name_char(sql[at]) && is_name_char(sql[end]))) {
            end++;
        }
        std::string word = sql.substr(at, end - at);
        std::string name = upper_case(word);
        size_t behind = is_name_char(word[0]) ? call_end(sql, end) : end;
        bool is_id = name == "LAST_INSERT_ROWID" && !has_inserted;
        bool is_count = name == "CHANGES" && !has_written;
        bool is_total = name == "TOTAL_CHANGES";
        if (behind != end && (is_id || is_count || is_total)) {
            std::int64_t number = is_id      ? counters.last_insert_id
                                  : is_count ? counters.changes
                                             : counters.total_changes;
            bool is_alone = is_item && ends_item(sql, behind_blanks(sql, behind));
            std::string value = "CAST(" + std::to_string(number) + " AS INTEGER)";
            out += is_total && has_written ? "(" + value + " + total_changes())" : value;
            out += is_alone ? " AS \"" + word + "()\"" : "";
            at = behind;
            continue; // after a comma an item begins
        }
        out += word;
        bool is_between =
            word == "," || std::isspace(static_cast<unsigned char>(word[0]));
        is_item = name == "SELECT" || (is_item && is_between);
        at = end;
    }
    return out;
}

} // namespace cli
