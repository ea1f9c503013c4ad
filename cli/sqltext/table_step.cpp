#include "sqltext/table_step.hpp"

#include "sqltext/splitter.hpp"

namespace cli
{
namespace
{

// The words of a statement: in capitals, and without quotes and the schema "main".
class Words
{
  public:
    explicit Words(std::string_view sql)
    {
        std::vector<bool> in_from{false}; // for each open parenthesis
        for (SqlToken t = next_token(sql); t.kind != SqlToken::end; t = next_token(sql)) {
            sql.remove_prefix(t.text.size());
            if (t.text == "(") {
                in_from.push_back(in_from.back());
            } else if (t.text == ")" && in_from.size() > 1) {
                in_from.pop_back();
            } else if (session::is_one_of(t, {"FROM", "SELECT", "VALUES", "WHERE"})) {
                in_from.back() = session::is_keyword(t, "FROM");
            }
            if (t.kind == SqlToken::name || t.kind == SqlToken::string) {
                all_.push_back(
                    {upper_case(session::text_in_quotes(t.text)), true, in_from.back()});
            } else if (t.kind == SqlToken::word) {
                all_.push_back({upper_case(t.text), false, in_from.back()});
            } else if (t.text == "." && name(size() - 1) == "MAIN") {
                all_.pop_back();
            }
        }
    }

    size_t size() const
    {
        return all_.size();
    }

    // Empty behind the last one.
    std::string name(size_t i) const
    {
        return i < size() ? all_[i].text : "";
    }

    bool is(size_t i, std::string_view keyword) const
    {
        return i < size() && !all_[i].is_quoted && all_[i].text == keyword;
    }

    // size() if it is missing.
    size_t find(std::string_view keyword) const
    {
        size_t i = 0;
        while (i < size() && !is(i, keyword)) {
            i++;
        }
        return i;
    }

    // Those of all FROM clauses, with an empty one for that keyword.
    std::vector<std::string> sources() const
    {
        std::vector<std::string> found;
        for (const Word &word : all_) {
            if (word.is_in_from) {
                found.push_back(word.is_quoted || word.text != "FROM" ? word.text : "");
            }
        }
        return found;
    }

  private:
    struct Word {
        std::string text;
        bool is_quoted;
        bool is_in_from;
    };
    std::vector<Word> all_;
};

std::vector<Parent> parents_in(const Words &words)
{
    std::vector<Parent> found;
    for (size_t i = 0; i < words.size(); i++) {
        if (words.is(i, "REFERENCES")) {
            found.push_back({words.name(i + 1), "NO ACTION"});
        } else if (words.is(i, "DELETE") && !found.empty()) {
            bool has_two = words.is(i + 1, "SET") || words.is(i + 1, "NO");
            found.back().action =
                words.name(i + 1) + (has_two ? " " + words.name(i + 2) : "");
        }
    }
    return found;
}

} // namespace

TableStep table_step_of(std::string_view sql)
{
    TableStep step;
    std::string verb = first_keyword(sql);
    bool inserts = verb == "INSERT" || verb == "REPLACE" || verb == "WITH";
    if (verb == "UPDATE") {
        step.sources = Words(sql).sources();
    }
    if (!inserts && verb != "CREATE" && verb != "DROP" && verb != "ALTER") {
        return step;
    }
    const Words words(sql);
    size_t kind = words.is(1, "TEMP") || words.is(1, "TEMPORARY") ? 2 : 1;
    size_t created = kind + (words.is(kind + 1, "IF") ? 4 : 1);
    bool is_of_table = words.is(kind, "TABLE");
    std::string target;
    if (inserts) {
        target = step.inserted = words.name(words.find("INTO") + 1);
    } else if (verb == "DROP" && is_of_table) {
        step.dropped = words.name(words.size() - 1);
    } else if (verb == "DROP" && words.is(kind, "VIEW")) {
        step.dropped_view = words.name(words.size() - 1);
    } else if (verb == "CREATE" && is_of_table) {
        target = step.created = words.name(created);
    } else if (verb == "CREATE" && words.is(kind, "VIEW")) {
        step.view = words.name(created);
    } else if (verb == "ALTER" && words.is(3, "RENAME") && words.is(4, "TO")) {
        step.renamed = words.name(2);
        step.new_name = words.name(5);
    } else if (verb == "ALTER") {
        step.altered = words.name(2);
        step.dropped_column = words.is(3, "DROP") ? words.name(words.size() - 1) : "";
    }
    if (is_of_table) {
        step.parents = parents_in(words);
    }
    if (!target.empty() || !step.view.empty()) {
        step.sources = words.sources();
    }
    step.filled = step.sources.empty() ? "" : target;
    return step;
}

} // namespace cli
