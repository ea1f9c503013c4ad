#include "load/csv_dialect.hpp"

#include "errors.hpp"

#include <algorithm>
#include <cstring>
#include <strings.h>

namespace cli
{
namespace
{

const char candidates[] = {',', ';', '\t', '|'};

using Row = std::vector<CsvField>;

// Reads rows up to the first wrong quote. The last row is left out if it may continue.
std::vector<Row> read_rows(const std::string &text, bool is_whole, CsvDialect dialect)
{
    bool is_read = false;
    CsvReader reader(dialect, [&](std::string &out) {
        out += is_read ? "" : text;
        return !std::exchange(is_read, true);
    });
    std::vector<Row> rows;
    try {
        for (Row row; reader.next(row);) {
            if (row.size() > 1 || !row[0].text.empty()) {
                rows.push_back(row);
            }
        }
    } catch (const Failure &) {
        return rows;
    }
    if (!is_whole && rows.size() > 1) {
        rows.pop_back();
    }
    return rows;
}

bool can_delimit(char c)
{
    return !std::strchr("\"\r\n", c) && static_cast<unsigned char>(c) < 0x80;
}

// The delimiter in a first line such as sep=; or "sep=;". 0: there is no such line.
char sep_line(const std::string &text)
{
    size_t at = text.compare(0, 1, "\"") == 0 ? 1 : 0;
    if (text.size() < at + 5 || ::strncasecmp(&text[at], "sep=", 4) != 0) {
        return '\0';
    }
    size_t end = at + 5;
    end += at == 1 && text.compare(end, 1, "\"") == 0 ? 1 : 0;
    bool is_line = end == text.size() || text[end] == '\r' || text[end] == '\n';
    return is_line && can_delimit(text[at + 4]) ? text[at + 4] : '\0';
}

std::string name_of(char delimiter)
{
    return delimiter == '\t' ? "tab" : "'" + std::string(1, delimiter) + "'";
}

// Whether all rows have the same number of cells, and more than one. `first` is 1 to skip
// the header.
bool fits(const std::vector<Row> &rows, size_t first)
{
    return rows.size() > first && rows[first].size() > 1 &&
           std::all_of(rows.begin() + static_cast<std::ptrdiff_t>(first), rows.end(),
                       [&](const Row &row) { return row.size() == rows[first].size(); });
}

// Not if the values of a single column all end in this character, as statements do.
bool is_table_below(const std::vector<Row> &rows)
{
    auto has_more_cells = [](const Row &row) {
        return std::any_of(row.begin() + 1, row.end(),
                           [](const CsvField &field) { return !field.text.empty(); });
    };
    return rows.size() > 2 && fits(rows, 1) &&
           std::any_of(rows.begin() + 1, rows.end(), has_more_cells);
}

// For example "id, name, city".
bool has_padding(const Row &header)
{
    return header.size() > 1 && header[1].text.compare(0, 1, " ") == 0 &&
           std::all_of(header.begin() + 1, header.end(), [](const CsvField &field) {
               return field.text.empty() || field.text[0] == ' ';
           });
}

char find_delimiter(const std::string &text, bool is_whole)
{
    // delimiters that were found in the header, that fit all rows, and that fit the rows
    // below
    std::string in_header, fitting, below;
    for (char candidate : candidates) {
        CsvDialect dialect;
        dialect.delimiter = candidate;
        auto rows = read_rows(text, is_whole, dialect);
        in_header += !rows.empty() && rows[0].size() > 1 ? std::string(1, candidate) : "";
        fitting += fits(rows, 0) ? std::string(1, candidate) : "";
        below += is_table_below(rows) ? std::string(1, candidate) : "";
    }
    if (in_header.empty()) { // there is one column, or a title above the header
        return below.size() == 1 ? below[0] : ',';
    }
    if (in_header.size() == 1 || fitting.size() == 1) {
        return in_header.size() == 1 ? in_header[0] : fitting[0];
    }
    throw Failure(exit_failed, "its first line can be cut at " + name_of(in_header[0]) +
                                   " and at " + name_of(in_header[1]) +
                                   ": say which one with --delimiter");
}

} // namespace

char parse_delimiter(const std::string &text)
{
    if (text == "tab" || text == "\\t") {
        return '\t';
    }
    if (text.size() != 1 || !can_delimit(text[0])) {
        throw UsageError("--delimiter takes one character, such as ';', or the word tab");
    }
    return text[0];
}

CsvDialect detect_dialect(const std::string &rows, bool is_whole, char delimiter)
{
    CsvDialect dialect;
    char sep = sep_line(rows);
    dialect.has_sep_line = sep != '\0';
    dialect.delimiter = delimiter ? delimiter
                        : sep     ? sep
                                  : find_delimiter(rows, is_whole);
    auto read = read_rows(rows, is_whole, dialect);
    size_t header = dialect.has_sep_line ? 1 : 0;
    dialect.skips_space =
        dialect.delimiter != ' ' && read.size() > header && has_padding(read[header]);
    return dialect;
}

} // namespace cli
