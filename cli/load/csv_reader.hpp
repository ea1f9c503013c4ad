// Reads a CSV as described by RFC 4180 and as spreadsheets write it: cells are separated
// by a delimiter, cells that contain it are in quotes, and lines end with CR LF or LF.
#pragma once
#include <functional>
#include <string>
#include <vector>

namespace cli
{

struct CsvField {
    std::string text;
    bool is_quoted = false;
};

struct CsvDialect {
    char delimiter = ',';
    bool skips_space = false; // spaces after a delimiter are not part of the value
    // the first line is "sep=;", which tells Excel the delimiter
    bool has_sep_line = false;
};

class CsvReader
{
  public:
    // Appends more text in UTF-8; false: there is none.
    using More = std::function<bool(std::string &)>;

    // `first_line`: the number of the line with which the text begins.
    CsvReader(CsvDialect dialect, More more, size_t first_line = 1);
    // The fields of the next line; a blank line has one empty field. Throws Failure for
    // wrong quotes and for a row that does not end.
    bool next(std::vector<CsvField> &fields);
    size_t line() const // where that row began, from 1
    {
        return began_;
    }

  private:
    int peek(); // -1: end of the file
    bool ends_line(int c);
    void read_quoted(std::string &text);
    void read_field(CsvField &field, bool is_first);

    CsvDialect dialect_;
    More more_;
    std::string text_;
    size_t at_ = 0;
    size_t line_;
    size_t began_ = 1;
};

} // namespace cli
