#include "sqltext/table_rebuild.hpp"

#include "session/text.hpp"
#include "sqltext/splitter.hpp"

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

// In capitals, and without quotes and the schema "main".
Words words_of(std::string_view sql)
{
    Words words;
    for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
        sql.remove_prefix(t.text.size());
        if (t.kind == SqlToken::name || t.kind == SqlToken::string) {
            words.push_back(upper_case(t.text.substr(1, t.text.size() - 2)));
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
    Words copied;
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
    bool is_temp = n > 3 && (words[1] == "TEMP" || words[1] == "TEMPORARY");
    if (!inserts && (n < 3 || words[is_temp ? 2 : 1] != "TABLE")) {
        return step;
    }
    if (verb == "DROP") {
        step.dropped = words.back();
    } else if (verb == "CREATE" && !is_temp) {
        step.created = words[n > 5 && words[2] == "IF" ? 5 : 2];
    } else if (verb == "ALTER" && n == 6 && words[3] == "RENAME" && words[4] == "TO") {
        step.renamed = words[2];
        step.new_name = words[5];
    }
    for (size_t i = 1; i < n; i++) {
        if (words[i - 1] == "FROM") {
            step.copied.push_back(words[i]);
        }
    }
    return step;
}

// Finds the statements that take the old table of a rebuild away. Each waits until
// another table has its name.
class Rebuilds
{
  public:
    void add(size_t at, const Step &step)
    {
        copied_.insert(step.copied.begin(), step.copied.end());
        if (!step.created.empty()) {
            give(step.created, false);
        } else if (!step.renamed.empty()) {
            give(step.new_name, true);
            aside_[step.new_name] = {step.renamed, at, false};
            left_[step.renamed] = step.new_name;
        } else if (!step.dropped.empty()) {
            drop(at, step.dropped);
        }
    }

    std::set<size_t> found;

  private:
    struct Aside {
        std::string old_name;
        size_t renamed_at;
        bool is_replaced;
    };
    struct Drop {
        size_t at;
        bool was_copied;
    };

    // A DROP and a CREATE without a copy are no rebuild: they want an empty table.
    void give(const std::string &name, bool is_filled)
    {
        auto [first, end] = drops_.equal_range(name);
        for (auto drop = first; drop != end; ++drop) {
            if (is_filled || drop->second.was_copied) {
                found.insert(drop->second.at);
            }
        }
        drops_.erase(first, end);
        if (auto left = left_.extract(name); left && aside_.count(left.mapped()) != 0) {
            aside_[left.mapped()].is_replaced = true;
        }
    }

    // The children of a table follow its RENAME, unless foreign keys are off then too.
    void drop(size_t at, const std::string &name)
    {
        bool was_copied = copied_.erase(name) != 0;
        drops_.insert({name, {at, was_copied}});
        auto aside = aside_.extract(name);
        if (aside && aside.mapped().is_replaced &&
            (was_copied || copied_.count(aside.mapped().old_name) != 0)) {
            found.insert({aside.mapped().renamed_at, at});
        }
    }

    std::set<std::string> copied_;
    std::multimap<std::string, Drop> drops_;
    std::map<std::string, Aside> aside_;      // by the new name
    std::map<std::string, std::string> left_; // the new name, by the old one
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
        bool is_replaced = is_ours && rebuilds.found.count(i) != 0;
        size_t line = script[i].line;
        if (is_replaced) { // the leader takes ON only from one who has read the setting
            out.push_back({supplied, line});
            out.push_back({supplied + " = OFF", line});
        }
        out.push_back(std::move(script[i]));
        if (is_replaced) {
            out.push_back({supplied + " = ON", line});
        }
    }
    return out;
}

} // namespace cli
