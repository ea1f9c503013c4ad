#include "load/load_csv.hpp"

#include "encoding.hpp"
#include "errors.hpp"
#include "load/csv_columns.hpp"
#include "load/csv_dialect.hpp"
#include "load/csv_number.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"

#include <algorithm>
#include <cstring>

namespace cli
{
namespace
{

using Row = std::vector<CsvField>;

const size_t sample_size = 64 << 10; // bytes that are used to find the delimiter
const size_t max_notes = 10;

bool is_blank(const Row &row)
{
    return row.size() == 1 && !row[0].is_quoted && trimmed(row[0].text).empty();
}

bool is_empty(const CsvField &field)
{
    return !field.is_quoted && field.text.empty();
}

// SQLite derives the affinity of a column from words in its type name (datatype3.html,
// 3.1). Columns of other types, such as DATE, keep the text as it is.
CsvType declared_type(const DeclaredColumn &column)
{
    if (is_number_column(column)) {
        return CsvType::number;
    }
    if (::strcasestr(column.type.c_str(), "BLOB") != nullptr) {
        return CsvType::blob;
    }
    if (same_name(column.type, "ANY")) {
        return CsvType::any;
    }
    return column.type.empty() ? CsvType::unknown : CsvType::text;
}

class CsvLoader
{
  public:
    CsvLoader(TextFile &file, const FileOptions &options, std::vector<std::string> &notes)
        : options_(options), notes_(notes), file_(file)
    {
        file_.keep();
        file_.skip_lines(options.skip);
        if (!options.decimal.empty() && options.decimal != "." &&
            options.decimal != ",") {
            throw UsageError("--decimal must be . or ,");
        }
    }

    Database run()
    {
        find_dialect();
        read_rows("checking", [this](const Row &row) { study(row); });
        finish_columns();
        return insert_rows();
    }

  private:
    void find_dialect()
    {
        std::string text;
        while (text.size() < sample_size && file_.more(text)) {
        }
        char delimiter =
            options_.delimiter.empty() ? '\0' : parse_delimiter(options_.delimiter);
        dialect_ = detect_dialect(text, text.size() < sample_size, delimiter);
    }

    // Calls `take` for each row after the header.
    template <typename Take> void read_rows(const char *what, Take take)
    {
        file_.rewind();
        Progress progress(what, file_.size());
        CsvReader reader(
            dialect_, [this](std::string &text) { return file_.more(text); },
            size_t{options_.skip} + 1);
        Row row;
        bool has_header = false;
        for (bool is_sep = dialect_.has_sep_line; reader.next(row); is_sep = false) {
            line_ = reader.line();
            if (is_sep || (is_blank(row) && (!has_header || names_.size() > 1))) {
                continue;
            }
            if (names_.empty()) {
                read_header(row);
            }
            if (has_header || options_.no_header) {
                take(row);
                progress.reach(file_.done());
            }
            has_header = true;
        }
        if (!has_header) {
            throw UsageError(
                options_.skip > 0 ? "it has no row after " + plural(options_.skip, "line")
                : options_.no_header
                    ? "it is empty"
                    : "it is empty: the first line must have the names of the columns");
        }
    }

    void read_header(const Row &row)
    {
        header_line_ = line_;
        for (const CsvField &field : row) {
            check_text(field.text, file_.encoding(), at_line(line_));
            std::string name = options_.no_header ? name_by_position()
                                                  : std::string(trimmed(field.text));
            const DeclaredColumn *there = find_column(options_, name);
            if (!there && !options_.columns.empty() && !name.empty()) {
                throw Failure(exit_failed,
                              at_line(line_) + no_such_column(options_, name) +
                                  ", and this line must have the names of some of them. "
                                  "If it has values, use --no-header");
            }
            names_.push_back(name);
            columns_.push_back(
                there ? CsvColumn(name, declared_type(*there), affinity_of(*there))
                      : CsvColumn(name));
            columns_.back().is_searched = there && there->is_searched;
        }
    }

    // The name of the next column in a file without a header.
    std::string name_by_position() const
    {
        size_t i = names_.size();
        if (options_.columns.empty()) {
            return "column_" + std::to_string(i + 1);
        }
        if (i == options_.columns.size()) {
            throw Failure(exit_failed, at_line(line_) + "there are more cells than the " +
                                           plural(i, "column") + " of the table " +
                                           options_.table);
        }
        return options_.columns[i].name;
    }

    // Called when a row is read for the first time.
    void study(const Row &row)
    {
        bool has_value = false;
        for (size_t i = 0; i < row.size(); i++) {
            has_value = has_value || !is_empty(row[i]);
            if (i < columns_.size()) {
                check_text(row[i].text, file_.encoding(), at_line(line_));
                columns_[i].add(row[i], line_);
            } else if (!is_empty(row[i])) {
                fail_long(row);
            }
        }
        if (row.size() < columns_.size() && short_rows_++ == 0) {
            first_short_ = line_;
        }
        rows_++;
        filled_ = has_value || columns_.size() == 1 ? rows_ : filled_;
    }

    std::string delimiter_name() const
    {
        return dialect_.delimiter == '\t'
                   ? "a tab"
                   : "'" + std::string(1, dialect_.delimiter) + "'";
    }

    // Such a file can also have one column, for example with statements.
    bool is_delimiter_only_at_ends() const
    {
        return options_.no_header && options_.delimiter.empty() &&
               !dialect_.has_sep_line && columns_.size() > 1 &&
               std::none_of(columns_.begin() + 1, columns_.end(),
                            [](const CsvColumn &column) { return column.has_value; });
    }

    [[noreturn]] void fail_long(const Row &row) const
    {
        throw Failure(exit_failed, at_line(line_) + plural(row.size(), "cell") +
                                       ", and line " + std::to_string(header_line_) +
                                       " names " + plural(columns_.size(), "column") +
                                       " ('" + excerpt(names_[0]) +
                                       (columns_.size() > 1 ? "', ...)" : "')") +
                                       ": put a value with " + delimiter_name() +
                                       " into quotes, leave out lines above the names of "
                                       "the columns with --skip, or use --delimiter");
    }

    // Gives names to columns without one, and creates the notes about the others.
    void finish_columns()
    {
        if (short_rows_ > 0) {
            note(at_line(first_short_) + plural(short_rows_, "row") + " from here on " +
                 (short_rows_ == 1 ? "has" : "have") +
                 " fewer cells than the first line: the missing ones are NULL");
        }
        if (is_delimiter_only_at_ends()) {
            note(delimiter_name() +
                 " at the end of the lines counts as the delimiter: if it is a part of "
                 "the values, name another one with --delimiter");
        }
        if (rows_ > filled_) {
            note(plural(rows_ - filled_, "row") +
                 " without any value at the end ignored");
        }
        mark_ = decimal_mark(columns_, dialect_.delimiter,
                             options_.decimal.empty() ? '\0' : options_.decimal[0]);
        for (size_t i = 0; i < columns_.size(); i++) {
            name_column(i);
            types_.push_back(type_of(columns_[i], mark_));
            note(note_of(columns_[i], types_[i], mark_));
        }
    }

    bool is_left_out(size_t i) const
    {
        return names_[i].empty() && !columns_[i].has_value && columns_.size() > 1;
    }

    void name_column(size_t i)
    {
        CsvColumn &column = columns_[i];
        if (column.name.empty() && i > 0 && !is_left_out(i)) {
            throw Failure(exit_failed,
                          at_line(header_line_) + "column " + std::to_string(i + 1) +
                              " has values, but no name: this line must have the names "
                              "of the columns. Leave out lines with --skip, or use "
                              "--no-header");
        }
        // data frames are written with row numbers in such a column
        if (column.name.empty()) {
            column.name = "column_" + std::to_string(i + 1);
        }
        std::string first = column.name;
        auto is_taken = [&](const CsvColumn &other) {
            return same_name(other.name, column.name);
        };
        auto end = columns_.begin() + static_cast<std::ptrdiff_t>(i);
        for (int n = 2; std::any_of(columns_.begin(), end, is_taken); n++) {
            column.name = first + "_" + std::to_string(n);
        }
        if (column.name != first) {
            note(at_line(header_line_) + "a second column " + first + " is " +
                 column.name);
        }
    }

    void note(const std::string &text)
    {
        if (!text.empty() && notes_.size() < max_notes) {
            notes_.push_back(text);
        }
    }

    Database insert_rows()
    {
        static const char *const types[] = {"", " INTEGER", " REAL", " TEXT", "", "", ""};
        std::string columns, places;
        for (size_t i = 0; i < columns_.size(); i++) {
            if (!is_left_out(i)) {
                // A table that exists converts the values itself.
                bool is_new = options_.columns.empty();
                columns += (columns.empty() ? "" : ", ") + quoted_name(columns_[i].name) +
                           (is_new ? types[static_cast<size_t>(types_[i])] : "");
                places += places.empty() ? "?" : ", ?";
            }
        }
        std::string table = quoted_name(options_.table);
        Database database = Database::temporary();
        database.run("BEGIN; CREATE TABLE " + table + "(" + columns + ")");
        Cursor insert =
            database.query("INSERT INTO " + table + " VALUES(" + places + ")");
        std::uint64_t left = filled_;
        read_rows("reading", [&](const Row &row) {
            if (left > 0) {
                left--;
                insert_row(insert, row);
            }
        });
        database.run("COMMIT");
        return database;
    }

    void insert_row(Cursor &insert, const Row &row) const
    {
        static const CsvField none;
        int at = 0;
        for (size_t i = 0; i < columns_.size(); i++) {
            if (!is_left_out(i)) {
                insert.bind(++at,
                            value_of(i < row.size() ? row[i] : none, types_[i], mark_));
            }
        }
        insert.next();
        insert.reset();
    }

    const FileOptions &options_;
    std::vector<std::string> &notes_;
    TextFile &file_;
    CsvDialect dialect_;
    std::vector<std::string> names_; // as in the file
    std::vector<CsvColumn> columns_;
    std::vector<CsvType> types_;
    char mark_ = '.';
    size_t line_ = 0; // of the present row
    size_t header_line_ = 0;
    size_t first_short_ = 0;
    std::uint64_t short_rows_ = 0;
    std::uint64_t rows_ = 0;
    std::uint64_t filled_ = 0; // number of rows up to the last one with a value
};

} // namespace

Database read_csv(TextFile &file, const FileOptions &options,
                  std::vector<std::string> &notes)
{
    return CsvLoader(file, options, notes).run();
}

} // namespace cli
