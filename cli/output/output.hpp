// Formats and prints the results of commands.
#pragma once
#include "options.hpp"

#include <debros/debros.hpp>

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace cli
{

using List = std::vector<std::string>;
using Numbers = std::vector<std::int64_t>;
// A key, a value or a message: text or other bytes.
struct Bytes {
    std::string bytes;
};
// A missing field in a JSON object.
struct Absent {
};
using Cell = std::variant<debros::Value, bool, List, Numbers, Bytes, Absent>;

// Cells are stored row by row. All columns have different names.
struct Sheet {
    std::vector<std::string> columns;
    std::vector<Cell> cells;
    bool is_sql_result = false; // a null is a value here, and not a gap

    size_t rows() const
    {
        return columns.empty() ? 0 : cells.size() / columns.size();
    }
    const Cell &at(size_t row, size_t column) const
    {
        return cells[row * columns.size() + column];
    }
};

// A second column with the same name becomes name_2, and so on.
Sheet sheet_of(const debros::Rows &rows);

// Several rows: a table for people, a JSON array, one JSON object in each line, or CSV
// (RFC 4180).
std::string render(Format format, const Sheet &sheet);

bool is_csv(Format format); // csv or safe-csv
// Formats that can be printed in parts: jsonl, csv, line.
bool has_parts(Format format);
// The rows that follow the result of render().
std::string render_more(Format format, const Sheet &sheet);

// One row that describes one thing: names beside values, one JSON object, one line, or
// CSV.
std::string render_record(Format format, const Sheet &record);

// For people: NULL, hex for bytes that are not text, and real numbers with all
// significant digits.
std::string cell_text(const Cell &cell);
// The same in a table. A terminal gets a dash where a column does not apply. A pipe does
// not, because scripts read tables too.
std::string shown_cell(const Sheet &sheet, size_t row, size_t column);
std::string_view view(const debros::Blob &blob);
// A JSON value. Integers keep all 64 bits; bytes that are not text become a base64
// string.
std::string cell_json(const Cell &cell);
std::string json_string(std::string_view text);
bool is_utf8(std::string_view text);
// Whether the bytes are valid in a JSON string: UTF-8 without a NUL.
bool is_text(std::string_view bytes);
// A field whose cell is not text has the name NAME_base64.
std::string json_object(const Sheet &sheet, size_t row);

// "2026-11-28T19:32:00Z"; NULL for 0, which means never.
debros::Value time_value(debros::UnixTime time);
// As text when it is larger than SQLite's integers.
debros::Value integer(std::uint64_t n);
// For people: "1 row", "2 rows".
std::string plural(std::uint64_t n, const char *noun);

// The parts of render().
std::string table(const Sheet &sheet);
std::string csv(Format format, const Sheet &sheet);
std::string csv_rows(Format format, const Sheet &sheet); // without the column names
// one "name = value" in each line, and an empty line between rows
std::string lines(const Sheet &sheet);
std::string box(const Sheet &sheet);
std::string markdown(const Sheet &sheet);

// Reports a change: `sentence` on stderr for people, or `record` on stdout for programs.
void report_done(Format format, const std::string &sentence, const Sheet &record);
// One row for each grant.
Sheet sheet_of(const std::vector<debros::Grant> &grants);

// Writes everything, or throws Failure. A terminal gets no control characters
// (terminal.hpp).
void write_stdout(const std::string &text);
// Fails like write_stdout() if it is known already that nothing can be written.
void check_stdout();

// A command can fail after a change, and its error does not tell that. `text` is for
// example "deleted 1000 keys".
void set_done_so_far(std::string text);
// Before an error message: prints that text on stderr. False: there is none.
bool tell_done_so_far();

// Tables align such a cell to the right.
bool is_number(const Cell &cell);

} // namespace cli
