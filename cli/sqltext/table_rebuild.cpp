#include "sqltext/table_rebuild.hpp"

#include "session/text.hpp"
#include "sqltext/splitter.hpp"

#include <map>

namespace cli
{
namespace
{

// Statements of a script begin with no comment but a mark.
const std::string supplied = "/* rebuild */ PRAGMA foreign_keys";

// In capitals and without quotes; only for CREATE, DROP and ALTER.
std::vector<std::string> ddl_words(std::string_view sql)
{
    std::vector<std::string> words;
    std::string verb = first_keyword(sql);
    if (verb != "CREATE" && verb != "DROP" && verb != "ALTER") {
        return words;
    }
    for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
        sql.remove_prefix(t.text.size());
        if (t.kind == SqlToken::name || t.kind == SqlToken::string) {
            words.push_back(upper_case(t.text.substr(1, t.text.size() - 2)));
        } else if (t.kind == SqlToken::word) {
            words.push_back(upper_case(t.text));
        }
    }
    return words;
}

bool ends_rebuild(std::string_view statement)
{
    auto words = ddl_words(statement);
    size_t n = words.size();
    return n >= 6 && words[0] == "ALTER" && words[n - 3] == "RENAME" &&
           words[n - 2] == "TO";
}

bool sets_foreign_keys(std::string_view statement)
{
    if (first_keyword(statement) != "PRAGMA") {
        return false;
    }
    session::SharedText text = session::parse(statement);
    return text->switches_foreign_keys(text->is_on);
}

} // namespace

bool begins_rebuild(std::string_view statement)
{
    auto words = ddl_words(statement);
    return words.size() >= 3 && words[0] == "CREATE" && words[1] == "TABLE" &&
           (words[2].rfind("__NEW_", 0) == 0 || words[2].rfind("_ALEMBIC_TMP_", 0) == 0);
}

bool is_supplied(const ScriptStatement &statement)
{
    return statement.sql.rfind(supplied, 0) == 0;
}

std::vector<ScriptStatement> keep_child_rows(std::vector<ScriptStatement> script)
{
    std::map<std::string, size_t> renamed_at; // the last statement that gives this name
    for (size_t i = 0; i < script.size(); i++) {
        if (sets_foreign_keys(script[i].sql)) {
            return script;
        }
        if (ends_rebuild(script[i].sql)) {
            renamed_at[ddl_words(script[i].sql).back()] = i;
        }
    }
    std::vector<ScriptStatement> out;
    for (size_t i = 0; i < script.size(); i++) {
        auto words = ddl_words(script[i].sql);
        size_t line = script[i].line;
        bool is_replaced = words.size() >= 3 && words[0] == "DROP" &&
                           words[1] == "TABLE" && renamed_at[words.back()] > i;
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
