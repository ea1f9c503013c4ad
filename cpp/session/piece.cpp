#include "session/piece.hpp"

#include "session/tokens.hpp"

#include <debros.h>

#include <algorithm>

namespace session
{
namespace
{

// Decides whether ';' ends the statement, like the automaton of sqlite3_complete().
class Trigger
{
  public:
    // Call it for every token that is not blank.
    void feed(const SqlToken &token)
    {
        if (state_ == plain) {
            return;
        }
        std::string word = token.kind == SqlToken::word ? upper_case(token.text) : "";
        bool semicolon = token.kind == SqlToken::semicolon;
        switch (state_) {
        case start:
            state_ = word == "CREATE" ? create : word == "EXPLAIN" ? explain : plain;
            break;
        case explain: // EXPLAIN [QUERY PLAN] CREATE ...
            state_ = word == "CREATE"                    ? create
                     : word == "QUERY" || word == "PLAN" ? explain
                                                         : plain;
            break;
        case create:
            state_ = word == "TEMP" || word == "TEMPORARY" ? create
                     : word == "TRIGGER"                   ? body
                                                           : plain;
            break;
        case body:
            state_ = semicolon ? body_semicolon : body;
            break;
        case body_semicolon:
            state_ = semicolon ? body_semicolon : word == "END" ? body_end : body;
            break;
        case body_end:
            state_ = semicolon ? plain : body;
            break;
        case plain:
            break;
        }
    }
    // No later word changes where the statement ends.
    bool is_plain() const
    {
        return state_ == plain;
    }
    // Call it after feed() of a ';'.
    bool inside() const
    {
        return state_ == body || state_ == body_semicolon || state_ == body_end;
    }

  private:
    enum { start, explain, create, body, body_semicolon, body_end, plain } state_ = start;
};

// Whether it can end a statement, or begin a quote or a comment.
bool is_special(char c)
{
    return c == ';' || c == '\'' || c == '"' || c == '`' || c == '[' || c == '-' ||
           c == '/';
}

// A command or comment of the program sqlite3.
Piece whole_line(std::string_view sql, size_t begin)
{
    size_t end = sql.find('\n', begin);
    return end == std::string_view::npos
               ? Piece{begin, sql.size() - begin, sql.size(), false}
               : Piece{begin, end - begin, end + 1, true};
}

} // namespace

Piece first_piece(std::string_view sql)
{
    Trigger trigger;
    size_t begin = std::string_view::npos; // npos: no statement has begun
    size_t mark = std::string_view::npos;
    size_t at = 0;
    for (;;) {
        SqlToken token = next_token(sql.substr(at));
        bool counts = token.kind != SqlToken::blank && token.kind != SqlToken::end;
        if (counts) {
            trigger.feed(token);
        } else if (token.text == DEBROS_STRICT_NAMES || token.text == like_mark) {
            mark = std::min(mark, at);
        }
        if (token.kind == SqlToken::end ||
            (token.kind == SqlToken::semicolon && !trigger.inside())) {
            begin = begin == std::string_view::npos ? at : begin;
            return {begin, at - begin, at + token.text.size(),
                    token.kind != SqlToken::end};
        }
        if (counts && begin == std::string_view::npos) {
            begin = std::min(mark, at);
            if (token.text == "." || token.text == "#") {
                return whole_line(sql, at);
            }
        }
        at += token.text.size();
        while (trigger.is_plain() && at < sql.size() && !is_special(sql[at])) {
            at++;
        }
    }
}

} // namespace session
