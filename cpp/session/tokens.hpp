// Splits SQL into tokens like SQLite, as far as this is needed to find the ends of
// statements.
#pragma once
#include <initializer_list>
#include <string>
#include <string_view>

namespace session
{

// A statement that begins with it, after DEBROS_STRICT_NAMES, has a case-sensitive LIKE.
constexpr std::string_view like_mark = "/*case_sensitive_like*/";

// Puts a comment before a statement, but behind these two.
std::string with_mark(std::string sql, std::string_view mark);

struct SqlToken {
    enum Kind {
        end,
        blank, // space or a comment
        semicolon,
        word,   // a keyword, a name or a number
        string, // '...'; an open quote continues to the end of the text
        name,   // "...", `...` or [...]
        other
    } kind;
    std::string_view text;
};

// Returns the token at the beginning of `sql`.
SqlToken next_token(std::string_view sql);
// Removes the first token that is not blank from `rest`.
SqlToken take_token(std::string_view &rest);

// A name in quotes becomes a word. Other tokens stay.
SqlToken unquoted(const SqlToken &token);
// The text of a string, or of a name in quotes.
std::string text_in_quotes(std::string_view token);
bool is_keyword(const SqlToken &token, std::string_view capitals);
// Keywords in capitals, or signs.
bool is_one_of(const SqlToken &token, std::initializer_list<std::string_view> words);
bool is_sql_space(char c);
std::string upper_case(std::string_view text);

} // namespace session
