// Splits SQL text into statements, with the scanner of the session.
#pragma once
#include "session/piece.hpp"
#include "session/tokens.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace cli
{

using session::first_piece;
using session::is_sql_space;
using session::next_token;
using session::Piece;
using session::SqlToken;
using session::upper_case;

struct ScriptStatement {
    std::string sql;
    size_t line; // where it begins, from 1
};
using Script = std::vector<ScriptStatement>;
// Returns the same statements as split_statements().
std::vector<ScriptStatement> split_script(std::string_view sql);

// Returns statements without ';', without spaces around them, and without comments before
// them; empty ones are left out. An open quote continues to the end of the text.
std::vector<std::string> split_statements(std::string_view sql);

// The first word of a statement in capitals, after spaces, comments and '('; "" when
// there is none.
std::string first_keyword(std::string_view statement);

} // namespace cli
