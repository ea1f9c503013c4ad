// The part of a session that changes the texts of its statements.
#include "session/internal.hpp"
#include "session/tokens.hpp"

#include <algorithm>

namespace session
{
namespace
{

// Empty: the text is sent as it is.
std::string rewritten(const Text &text, const Counters &counters, Earlier earlier,
                      unsigned settings)
{
    std::string sql = text.reads_counters ? fill_counters(text, counters, earlier) : "";
    if ((settings & bit_of(Setting::case_sensitive_like)) != 0 &&
        text.kind == Kind::ordinary) {
        return with_mark(sql.empty() ? text.sql : sql, like_mark);
    }
    return sql;
}

} // namespace

const std::string &Step::sql(std::size_t i) const
{
    return i < rewritten_.size() && !rewritten_[i].empty() ? rewritten_[i]
                                                           : texts.at(i)->sql;
}

void Step::add_mark(std::size_t i, std::string_view mark)
{
    rewritten_.resize(std::max(rewritten_.size(), i + 1));
    rewritten_[i] = with_mark(sql(i), mark);
}

// Writes into each text what the leader does not know: the counters, and how LIKE works.
Step Session::call_with(std::vector<SharedText> texts, bool is_script) const
{
    Step step;
    step.settings_ = state_.settings;
    Counters counters = state_.counters;
    if (tx_.earlier.writes) {
        counters.total_changes = tx_.before.total_changes;
    }
    Earlier earlier = tx_.earlier;
    // An INSERT that has written no row does not replace an unknown id.
    earlier.inserts &= counters.knows_id || tx_.hides_id;
    TempTables temp_tables = tx_.temp_tables;
    bool is_inside = !is_script;
    for (std::size_t i = 0; i < texts.size(); i++) {
        const Text &text = *texts[i];
        std::string lost = temp_tables.lost_in(text, state_.lost_tables);
        if (!lost.empty()) {
            return refuse(sql_error("no such table: " + lost +
                                    ": a TEMP table ends with its transaction. Create it "
                                    "again, or drop it"),
                          i + 1);
        }
        temp_tables.note(text, state_.lost_tables, 0);
        if (text.reads_id && !counters.knows_id && !earlier.inserts) {
            return refuse(sql_error(unknown_id), i + 1);
        }
        std::string sql = rewritten(text, counters, earlier, step.settings_);
        // The leader ends this setting only at a COMMIT of the script.
        if (is_script && text.kind == Kind::get && bit_of(text.setting) == defer_bit &&
            (step.settings_ & defer_bit) == 0) {
            sql = "SELECT 0 AS defer_foreign_keys";
        }
        if (!is_inside && text.writes) {
            step.settings_ &= ~defer_bit;
        }
        if (!sql.empty()) {
            step.rewritten_.resize(i);
            step.rewritten_.push_back(std::move(sql));
        }
        is_inside = begins_or_ends(text) ? text.kind == Kind::begin : is_inside;
        if (text.kind == Kind::set &&
            (text.setting != Setting::foreign_keys || !is_inside)) {
            step.settings_ = switched(step.settings_, text);
        }
        earlier.note(text);
        step.changes_schema |= text.changes_schema();
    }
    if (texts.size() == 1 && texts[0]->reads_counters) {
        step.repeated_sql = rewritten(*texts[0], counters, earlier, step.settings_);
    }
    step.texts = std::move(texts);
    return step;
}

// What set() does, for a script in one request. Its other statements keep their foreign
// keys, so the leader must switch them.
void Session::protect_drops(Step &step) const
{
    bool keeps = state_.keeps_child_rows;
    bool is_inside = false;
    for (std::size_t i = 0; i < step.texts.size(); i++) {
        const Text &text = *step.texts[i];
        is_inside = begins_or_ends(text) ? text.kind == Kind::begin : is_inside;
        if (text.kind == Kind::set && text.setting == Setting::foreign_keys) {
            keeps = is_inside && !text.is_on;
        } else if (keeps && text.drops_table) {
            step.add_mark(i, "/*debros:keep*/");
        }
    }
    step.keeps_child_rows_ = keeps;
}

void Session::mark_counters(Step &step, bool is_autocommit) const
{
    auto first = std::find_if(step.texts.begin(), step.texts.end(),
                              [](const SharedText &text) { return needs_mark(*text); });
    if (first == step.texts.end()) {
        return;
    }
    auto i = static_cast<std::size_t>(first - step.texts.begin());
    if (step.texts.size() == 1 && step.repeated_sql.empty()) {
        step.repeated_sql = step.sql(0);
    }
    std::string mark = mark_of(in_transaction() ? tx_.before : state_.counters,
                               is_autocommit, options_.shows_last_id);
    step.add_mark(i, mark);
    step.counters = std::make_shared<debros_counters>();
}

} // namespace session
