#include "sqltext/splitter.hpp"

#include <algorithm>

namespace cli
{
namespace
{

std::string trimmed(std::string_view text)
{
    while (!text.empty() && is_sql_space(text.back())) {
        text.remove_suffix(1);
    }
    return std::string(text);
}

} // namespace

std::vector<ScriptStatement> split_script(std::string_view sql)
{
    std::vector<ScriptStatement> statements;
    size_t line = 1;
    while (!sql.empty()) {
        Piece piece = first_piece(sql);
        auto end = sql.begin() + static_cast<std::ptrdiff_t>(piece.begin);
        line += static_cast<size_t>(std::count(sql.begin(), end, '\n'));
        if (piece.size > 0) {
            statements.push_back({trimmed(sql.substr(piece.begin, piece.size)), line});
        }
        auto next = sql.begin() + static_cast<std::ptrdiff_t>(piece.next);
        line += static_cast<size_t>(std::count(end, next, '\n'));
        sql.remove_prefix(piece.next);
    }
    return statements;
}

std::vector<std::string> split_statements(std::string_view sql)
{
    std::vector<std::string> statements;
    for (auto &statement : split_script(sql)) {
        statements.push_back(std::move(statement.sql));
    }
    return statements;
}

std::string first_keyword(std::string_view statement)
{
    for (;;) {
        SqlToken token = next_token(statement);
        if (token.kind == SqlToken::word) {
            return upper_case(token.text);
        }
        if (token.kind != SqlToken::blank && token.text != "(") {
            return "";
        }
        if (token.kind == SqlToken::end) {
            return "";
        }
        statement.remove_prefix(token.text.size());
    }
}

} // namespace cli
