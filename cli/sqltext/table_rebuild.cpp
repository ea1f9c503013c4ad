#include "sqltext/table_rebuild.hpp"

#include "session/text.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

namespace cli
{
namespace
{

// Statements of a script begin with no comment but a mark.
const std::string supplied = "/* rebuild */ PRAGMA foreign_keys";

using Words = std::vector<std::string>;

// In capitals, and without quotes and the schema "main". A quoted FROM keeps its quotes.
Words words_of(std::string_view sql)
{
    Words words;
    for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
        sql.remove_prefix(t.text.size());
        if (t.kind == SqlToken::name || t.kind == SqlToken::string) {
            std::string word = upper_case(t.text.substr(1, t.text.size() - 2));
            words.push_back(word == "FROM" ? "'FROM'" : word);
        } else if (t.kind == SqlToken::word) {
            words.push_back(upper_case(t.text));
        } else if (t.text == "." && !words.empty() && words.back() == "MAIN") {
            words.pop_back();
        }
    }
    return words;
}

// The names of the tables that a statement concerns in these ways.
struct Step {
    std::string created, dropped, renamed, new_name;
    std::string filled; // from other tables,
    Words sources;      // which are among these words
};

Step step_of(std::string_view sql)
{
    Step step;
    std::string verb = first_keyword(sql);
    bool inserts = verb == "INSERT" || verb == "REPLACE" || verb == "WITH";
    if (!inserts && verb != "CREATE" && verb != "DROP" && verb != "ALTER") {
        return step;
    }
    Words words = words_of(sql);
    size_t n = words.size();
    size_t kind = n > 3 && (words[1] == "TEMP" || words[1] == "TEMPORARY") ? 2 : 1;
    std::string target;
    if (inserts) {
        auto into = std::find(words.begin(), words.end(), "INTO");
        target = words.end() - into > 1 ? into[1] : "";
    } else if (n < 3 || words[kind] != "TABLE") {
        return step;
    } else if (verb == "DROP") {
        step.dropped = words.back();
    } else if (verb == "CREATE") {
        target = words[kind + (n > kind + 4 && words[kind + 1] == "IF" ? 4 : 1)];
        step.created = target;
    } else if (n == 6 && words[3] == "RENAME" && words[4] == "TO") {
        step.renamed = words[2];
        step.new_name = words[5];
    }
    auto from = std::find(words.begin(), words.end(), "FROM");
    if (!target.empty() && from != words.end()) {
        step.filled = target;
        step.sources.assign(from + 1, words.end());
    }
    return step;
}

// A rebuild drops a table, perhaps under another name. Its first name goes to a renamed
// table, or to a new one that gets copied rows. A new empty table is no rebuild.
class Rebuilds
{
  public:
    void add(size_t at, const Step &step)
    {
        for (const std::string &name : step.sources) {
            was_read_.insert(name);
        }
        if (!step.filled.empty()) {
            give(step.filled, &Old::is_refilled);
        } else if (!step.renamed.empty()) {
            give(step.new_name, &Old::is_replaced);
            aside_[step.new_name] = leave(step.renamed, at);
        } else if (!step.dropped.empty()) {
            if (auto aside = aside_.extract(step.dropped)) {
                Old &old = all_[aside.mapped()];
                old.dropped_at = at;
                old.was_read = old.was_read || was_read_.count(step.dropped) != 0;
            }
            size_t old = leave(step.dropped, at);
            all_[old].dropped_at = at;
        }
    }

    // The children of a table follow its RENAME, so that needs the OFF too.
    std::set<size_t> harmful_statements() const
    {
        std::set<size_t> found;
        for (const Old &old : all_) {
            if (old.dropped_at &&
                (old.is_replaced || (old.is_refilled && old.was_read))) {
                found.insert({old.left_at, *old.dropped_at});
            }
        }
        return found;
    }

  private:
    // A table that has lost its name.
    struct Old {
        size_t left_at = 0;
        bool was_read = false;
        bool is_replaced = false;
        bool is_refilled = false;
        std::optional<size_t> dropped_at = std::nullopt;
    };

    size_t leave(const std::string &name, size_t at)
    {
        waiting_[name].push_back(all_.size());
        all_.push_back({at, was_read_.erase(name) != 0});
        return all_.size() - 1;
    }

    // Tells the tables that have lost this name how another one has got it.
    void give(const std::string &name, bool Old::*how)
    {
        if (auto waiting = waiting_.extract(name)) {
            for (size_t old : waiting.mapped()) {
                all_[old].*how = true;
            }
        }
    }

    std::vector<Old> all_;
    std::set<std::string> was_read_;
    std::map<std::string, std::vector<size_t>> waiting_; // by the lost name
    std::map<std::string, size_t> aside_;                // by the new name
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

std::vector<ScriptStatement> keep_child_rows(std::vector<ScriptStatement> script)
{
    Rebuilds rebuilds;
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
