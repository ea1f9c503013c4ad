// Splits SQL text into statements by the rules of sqlite3_complete(): ';' ends a
// statement unless it is in a string, a quoted name, a comment, or the body of CREATE
// TRIGGER. A line that begins with '.' or '#' counts as one statement, as in the program
// sqlite3.
#pragma once
#include <cstddef>
#include <string_view>

namespace session
{

// The first statement of a text, beginning at `begin`. Of the comments before it, only
// DEBROS_STRICT_NAMES and like_mark belong to it.
struct Piece {
    size_t begin;
    size_t size; // without the ';' and the text after it; 0: there is none
    size_t next; // where the rest of the text begins
    bool ends;   // false: more text could make it longer
};
Piece first_piece(std::string_view sql);

} // namespace session
