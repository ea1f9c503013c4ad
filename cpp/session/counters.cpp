#include "session/counters.hpp"

#include "session/tokens.hpp"

#include <vector>

namespace session
{
namespace
{

// A name repeats the text of its column, and so of all columns inside it.
constexpr std::size_t max_named_depth = 4;

// Fails only if it is evaluated. RAISE() works only in a trigger, but the error of a bad
// path repeats the path.
std::string failing_with(const std::string &message)
{
    return "json_extract('0', '" + message + "')";
}

// Empty: the call stays. A plain number would name a column in ORDER BY.
std::string without_mark(const SqlToken &function, const Text &text,
                         const Counters &counters, Earlier earlier)
{
    if (is_keyword(function, "CHANGES") && !earlier.writes && !counters.mixes_changes) {
        return "(" + std::to_string(counters.changes) + " + 0)";
    }
    if (is_keyword(function, "TOTAL_CHANGES") && !counters.knows_total) {
        return failing_with(
            "total_changes() is not known, because an answer was lost: connect again");
    }
    if (is_keyword(function, "TOTAL_CHANGES")) {
        return "(" + std::to_string(counters.total_changes) +
               (earlier.writes ? " + total_changes())" : " + 0)");
    }
    if (!is_keyword(function, "LAST_INSERT_ROWID") || counters.mixes_ids) {
        return "";
    }
    // The leader has 0 until the transaction inserts a row, perhaps in this statement.
    // With brackets it does not refuse the call: see sql/connection_state.h.
    std::string id = counters.knows_id ? std::to_string(counters.last_insert_id)
                                       : failing_with(unknown_id);
    return earlier.inserts || text.may_insert()
               ? "(coalesce(nullif([last_insert_rowid](), 0), " + id + "))"
               : "(" + id + " + 0)";
}

std::string expression_for(const SqlToken &function, const Text &text,
                           const Counters &counters, Earlier earlier)
{
    std::string other = without_mark(function, text, counters, earlier);
    return other.empty() ? other
                         : "(CASE WHEN /*has_counters*/0 THEN [" +
                               std::string(function.text) + "]() ELSE " + other + " END)";
}

std::string number(bool is_known, std::int64_t value)
{
    return is_known ? std::to_string(value) + " " : "? ";
}

// Follows the columns of each SELECT and RETURNING. SQLite names a column by its text.
class Columns
{
  public:
    // Takes each token that is not blank. Returns what must follow the token before it.
    std::string take(const SqlToken &token)
    {
        std::string alias;
        if (is_in_list() && ends_column(token)) {
            alias = lists_.back().has_changed && !has_alias() ? own_text(token) : "";
            lists_.back() = {depth_};
            if (token.text != ",") {
                lists_.pop_back();
            }
        } else if (is_in_list() && lists_.back().begin == nullptr &&
                   !is_one_of(token, {"DISTINCT", "ALL"})) {
            lists_.back().begin = token.text.data();
        }
        depth_ += token.text == "(" ? 1 : token.text == ")" ? -1 : 0;
        if (is_one_of(token, {"SELECT", "RETURNING"}) &&
            lists_.size() < max_named_depth) {
            lists_.push_back({depth_});
        }
        before_last_ = last_;
        last_ = token;
        return alias;
    }
    void note_change()
    {
        for (List &list : lists_) {
            list.has_changed = list.begin != nullptr;
        }
    }

  private:
    struct List {
        long depth = 0;
        const char *begin = nullptr; // of its current column
        bool has_changed = false;
    };

    bool is_in_list() const
    {
        return !lists_.empty() && lists_.back().depth == depth_;
    }
    bool ends_column(const SqlToken &token) const
    {
        return token.kind == SqlToken::end ||
               (is_keyword(token, "FROM") && !is_keyword(last_, "DISTINCT")) ||
               is_one_of(token, {",", ")", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT",
                                 "UNION", "EXCEPT", "INTERSECT", "ON", "RETURNING"});
    }
    // A name that follows a complete expression, or AS.
    bool has_alias() const
    {
        bool is_operand =
            (before_last_.kind == SqlToken::other && before_last_.text != ")") ||
            is_one_of(before_last_, {"AND", "OR", "NOT", "IS", "IN", "LIKE", "GLOB",
                                     "FROM", "COLLATE"});
        return is_keyword(before_last_, "AS") ||
               !(is_operand || is_one_of(last_, {")", "?", "END", "ISNULL", "NOTNULL"}));
    }
    // As in SQLite, it has the comments before `next`.
    std::string own_text(const SqlToken &next) const
    {
        std::string alias = " AS `";
        const char *end = next.text.data();
        while (is_sql_space(end[-1])) {
            end--;
        }
        for (const char *at = lists_.back().begin; at != end; at++) {
            alias.append(*at == '`' ? 2 : 1, *at);
        }
        return alias + "`";
    }

    std::vector<List> lists_;
    long depth_ = 0;
    SqlToken last_{};
    SqlToken before_last_{};
};

} // namespace

void Counters::add(const debros_counters &transaction)
{
    if ((transaction.flags & DEBROS_COUNTERS_ID) != 0) {
        last_insert_id = transaction.last_insert_id;
        knows_id = true;
        mixes_ids = false;
    }
    if ((transaction.flags & DEBROS_COUNTERS_CHANGES) != 0) {
        changes = transaction.changes;
        mixes_changes = false;
    }
    total_changes += transaction.total_changes;
}

std::string mark_of(const Counters &counters, bool is_autocommit, bool shows_id)
{
    return "/*counters " +
           number(counters.knows_id && !counters.mixes_ids, counters.last_insert_id) +
           number(!counters.mixes_changes, counters.changes) +
           number(counters.knows_total, counters.total_changes) +
           std::to_string((is_autocommit ? 1 : 0) | (shows_id ? 2 : 0)) + "*/";
}

bool needs_mark(const Text &text)
{
    return text.changes_rows() || text.reads_counters || text.drops_table ||
           text.creates_from_query;
}

std::string fill_counters(const Text &text, const Counters &counters, Earlier earlier)
{
    std::string out;
    Columns columns;
    for (std::string_view rest = text.sql;;) {
        std::string_view from_blanks = rest;
        SqlToken token = take_token(rest);
        out += columns.take(token);
        out +=
            from_blanks.substr(0, from_blanks.size() - rest.size() - token.text.size());
        if (token.kind == SqlToken::end) {
            return out;
        }
        std::string expression = expression_for(unquoted(token), text, counters, earlier);
        std::string_view behind = rest;
        if (expression.empty() || take_token(behind).text != "(" ||
            take_token(behind).text != ")") {
            out += token.text;
            continue;
        }
        out += expression;
        columns.note_change();
        columns.take(take_token(rest));
        columns.take(take_token(rest));
    }
}

} // namespace session
