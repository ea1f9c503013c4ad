#include "shell/script_keeper.hpp"

#include "shell/splitter.hpp"
#include "shell/sql_tokens.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

namespace cli
{
namespace
{

// In lower case and without spaces: "pragmaforeign_keys=off".
std::string bare(const std::string &statement)
{
    std::string out;
    for (unsigned char c : statement) {
        if (!std::isspace(c)) {
            out += static_cast<char>(std::tolower(c));
        }
    }
    return out;
}

bool has(const std::string &text, const char *part)
{
    return text.find(part) != text.npos;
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
    if (kind == Control::begin && !take("DEFERRED") && !take("IMMEDIATE")) {
        take("EXCLUSIVE");
    }
    if (take("TRANSACTION") && at < words.size() && words[at] != "TO") {
        at++; // SQLite ignores this name
    }
    if (kind == Control::rollback && take("TO")) {
        return named(Control::rollback_to);
    }
    return {at == words.size() ? kind : Control::none};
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
    std::string text = word == "PRAGMA" ? bare(statement) : "";
    bool sets = has(text, "foreign_keys=") || has(text, "foreign_keys(");
    bool is_on = has(text, "=on") || has(text, "=1") || has(text, "=true") ||
                 has(text, "(1") || has(text, "(on");
    bool defers = has(text, "defer_foreign_keys");
    bool ends = false;
    Control control = word == "INSERT" ? Control{Control::none} : control_of(statement);
    if (control.kind == Control::savepoint && is_empty()) {
        add("BEGIN");
        is_implicit_ = true;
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
    } else if (sets && !defers) {
        ends = keys_off_ && is_on && !has_begun_;
        keys_off_ = !is_on;
    }
    statements_.push_back(std::move(statement));
    return ends || (!has_begun_ && !keys_off_);
}

std::vector<std::string> ScriptKeeper::all()
{
    return std::exchange(*this, {}).statements_;
}

void ScriptKeeper::truncate(size_t n)
{
    size_t first = is_implicit_ && n > 1 ? 1 : 0; // the SAVEPOINT adds its BEGIN again
    std::vector<std::string> before = all();
    for (size_t i = first; i < n && i < before.size(); i++) {
        add(std::move(before[i]));
    }
}

} // namespace cli
