#include "sqltext/script_keeper.hpp"

#include "sqltext/splitter.hpp"
#include "sqltext/table_rebuild.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace cli
{
namespace
{

// In capitals, without blanks, comments and quotes: "PRAGMAFOREIGN_KEYS=OFF".
std::string bare(std::string_view sql)
{
    std::string out;
    for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
        sql.remove_prefix(t.text.size());
        if (t.kind == SqlToken::string || t.kind == SqlToken::name) {
            out += upper_case(t.text.substr(1, t.text.size() - 2));
        } else if (t.kind != SqlToken::blank && t.kind != SqlToken::semicolon) {
            out += upper_case(t.text);
        }
    }
    return out;
}

// What follows PRAGMA foreign_keys. Empty: it is another statement.
std::optional<std::string> after_foreign_keys(std::string_view statement)
{
    std::string text = first_keyword(statement) == "PRAGMA" ? bare(statement) : "";
    for (std::string_view start : {"PRAGMAFOREIGN_KEYS", "PRAGMAMAIN.FOREIGN_KEYS"}) {
        if (text.compare(0, start.size(), start) == 0) {
            return text.substr(start.size());
        }
    }
    return std::nullopt;
}

bool depends_on_keys(const std::string &word, std::string_view statement)
{
    for (const char *verb :
         {"BEGIN", "INSERT", "REPLACE", "UPDATE", "DELETE", "WITH", "DROP", "ALTER"}) {
        if (word == verb) {
            return true;
        }
    }
    return after_foreign_keys(statement) == "";
}

const size_t max_control_words = 6; // ROLLBACK TRANSACTION t TO SAVEPOINT s

// In capitals and without quotes. Empty: the statement does not consist of a few words.
std::vector<std::string> words_of(std::string_view sql)
{
    std::vector<std::string> words;
    for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
        sql.remove_prefix(t.text.size());
        if (t.kind == SqlToken::blank) {
            continue;
        }
        if (t.kind == SqlToken::other || words.size() == max_control_words ||
            (words.empty() && t.kind != SqlToken::word)) {
            return {};
        }
        words.push_back(upper_case(
            t.kind == SqlToken::word ? t.text : t.text.substr(1, t.text.size() - 2)));
    }
    return words;
}

} // namespace

Control control_of(std::string_view statement)
{
    std::vector<std::string> words = words_of(statement);
    size_t at = 0;
    auto take = [&](std::string_view word) {
        bool is_next = at < words.size() && words[at] == word;
        at += is_next;
        return is_next;
    };
    auto named = [&](Control::Kind kind) {
        take("SAVEPOINT");
        return at + 1 == words.size() ? Control{kind, words[at]} : Control{Control::none};
    };
    if (take("SAVEPOINT")) {
        return named(Control::savepoint);
    }
    if (take("RELEASE")) {
        return named(Control::release);
    }
    Control::Kind kind = take("BEGIN")                   ? Control::begin
                         : take("COMMIT") || take("END") ? Control::commit
                         : take("ROLLBACK")              ? Control::rollback
                                                         : Control::none;
    bool is_immediate = kind == Control::begin && !take("DEFERRED") &&
                        (take("IMMEDIATE") || take("EXCLUSIVE"));
    if (take("TRANSACTION") && at < words.size() && words[at] != "TO") {
        at++; // SQLite ignores this name
    }
    if (kind == Control::rollback && take("TO")) {
        return named(Control::rollback_to);
    }
    return {at == words.size() ? kind : Control::none, "", is_immediate};
}

std::optional<bool> foreign_keys_setting(std::string_view statement)
{
    std::string rest = after_foreign_keys(statement).value_or("");
    if (rest.empty() || (rest[0] != '=' && rest[0] != '(')) {
        return std::nullopt;
    }
    std::string value = rest.substr(1, rest.find(')') - 1);
    return value == "ON" || value == "YES" || value == "TRUE" ||
           std::strtol(value.c_str(), nullptr, 10) > 0;
}

// True: the statement releases the savepoint that has begun the transaction.
bool ScriptKeeper::follow_savepoints(const Control &control)
{
    if (control.kind == Control::savepoint) {
        savepoints_.push_back(control.name);
    } else if (control.kind == Control::release || control.kind == Control::rollback_to) {
        auto found = std::find(savepoints_.rbegin(), savepoints_.rend(), control.name);
        if (found != savepoints_.rend()) {
            savepoints_.erase(found.base() - (control.kind == Control::release),
                              savepoints_.end());
        }
    }
    return savepoints_.empty();
}

bool ScriptKeeper::add(std::string statement)
{
    std::string word = first_keyword(statement);
    std::optional<bool> keys = foreign_keys_setting(statement);
    bool ends = false;
    Control control = word == "INSERT" ? Control{Control::none} : control_of(statement);
    if (control.kind == Control::savepoint && is_empty()) {
        add("BEGIN");
        is_implicit_ = true;
        n_supplied_++;
    }
    rebuilds_ =
        is_empty() ? begins_rebuild(statement) : rebuilds_ && !ends_rebuild(statement);
    if (is_empty() && (rebuilds_ || (stays_off_ && depends_on_keys(word, statement)))) {
        statements_.push_back("PRAGMA foreign_keys = OFF");
        n_supplied_++;
    }
    if (is_implicit_ && follow_savepoints(control)) {
        statements_.push_back(std::exchange(statement, "COMMIT"));
        word = statement;
    }
    if (word == "BEGIN") {
        has_begun_ = true;
    } else if (word == "COMMIT" || word == "END" ||
               (word == "ROLLBACK" && control.kind != Control::rollback_to)) {
        ends = has_begun_;
        has_begun_ = false;
    } else if (keys && !has_begun_) {
        keys_off_ = stays_off_ = !*keys;
    }
    statements_.push_back(std::move(statement));
    return ends || (!has_begun_ && !keys_off_ && !rebuilds_);
}

std::vector<std::string> ScriptKeeper::all()
{
    ScriptKeeper before = std::exchange(*this, {});
    stays_off_ = before.stays_off_;
    return std::move(before.statements_);
}

void ScriptKeeper::truncate(size_t n)
{
    size_t first = n > n_supplied_ ? n_supplied_ : 0; // add() supplies them again
    std::vector<std::string> before = all();
    for (size_t i = first; i < n && i < before.size(); i++) {
        add(std::move(before[i]));
    }
}

} // namespace cli
