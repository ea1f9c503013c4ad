#include "session/tokens.hpp"

#include <debros.h>

#include <algorithm>

namespace session
{
namespace
{

bool is_word(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           c == '_' || c == '$' || static_cast<unsigned char>(c) >= 0x80;
}

// Two quotes in a row are part of the text.
size_t quoted_length(std::string_view sql)
{
    char close = sql[0] == '[' ? ']' : sql[0];
    size_t at = sql.find(close, 1);
    while (at != sql.npos && close != ']' && sql.substr(at + 1, 1) == sql.substr(0, 1)) {
        at = sql.find(close, at + 2);
    }
    return at == sql.npos ? sql.size() : at + 1;
}

size_t comment_length(std::string_view sql)
{
    if (sql.substr(0, 2) == "--") {
        size_t at = sql.find('\n');
        return at == sql.npos ? sql.size() : at + 1;
    }
    if (sql.substr(0, 2) == "/*") {
        size_t at = sql.find("*/", 2);
        return at == sql.npos ? sql.size() : at + 2;
    }
    return 0;
}

} // namespace

std::string with_mark(std::string sql, std::string_view mark)
{
    std::size_t at = 0;
    for (auto first : {std::string_view(DEBROS_STRICT_NAMES), like_mark}) {
        at += sql.compare(at, first.size(), first) == 0 ? first.size() : 0;
    }
    sql.insert(at, mark);
    return sql;
}

SqlToken next_token(std::string_view sql)
{
    if (sql.empty()) {
        return {SqlToken::end, sql};
    }
    if (size_t n = comment_length(sql)) {
        return {SqlToken::blank, sql.substr(0, n)};
    }
    char c = sql[0];
    if (c == '\'' || c == '"' || c == '`' || c == '[') {
        return {c == '\'' ? SqlToken::string : SqlToken::name,
                sql.substr(0, quoted_length(sql))};
    }
    size_t n = 1;
    if (!is_word(c)) {
        return {is_sql_space(c) ? SqlToken::blank
                : c == ';'      ? SqlToken::semicolon
                                : SqlToken::other,
                sql.substr(0, 1)};
    }
    while (n < sql.size() && is_word(sql[n])) {
        n++;
    }
    return {SqlToken::word, sql.substr(0, n)};
}

SqlToken unquoted(const SqlToken &token)
{
    return token.kind == SqlToken::name
               ? SqlToken{SqlToken::word, token.text.substr(1, token.text.size() - 2)}
               : token;
}

std::string text_in_quotes(std::string_view token)
{
    std::string text;
    for (size_t i = 1; i + 1 < token.size(); i++) {
        text += token[i];
        i += token[i] == token[0] && token[0] != '[';
    }
    return text;
}

bool is_keyword(const SqlToken &token, std::string_view capitals)
{
    auto is_same = [](char c, char capital) {
        return (c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c) == capital;
    };
    return token.kind == SqlToken::word &&
           std::equal(token.text.begin(), token.text.end(), capitals.begin(),
                      capitals.end(), is_same);
}

bool is_one_of(const SqlToken &token, std::initializer_list<std::string_view> words)
{
    return std::any_of(words.begin(), words.end(), [&token](std::string_view word) {
        return token.text == word || is_keyword(token, word);
    });
}

SqlToken take_token(std::string_view &rest)
{
    SqlToken token{};
    do {
        token = next_token(rest);
        rest.remove_prefix(token.text.size());
    } while (token.kind == SqlToken::blank);
    return token;
}

bool is_sql_space(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f';
}

std::string upper_case(std::string_view text)
{
    std::string out(text);
    for (char &c : out) {
        c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    return out;
}

} // namespace session
