// A CSV: whatever the bytes, rows of bounded size with growing lines, or a failure; the
// same rows when it comes piece by piece; and values of the type that their column got.
#include "errors.hpp"
#include "load/csv_columns.hpp"
#include "load/csv_dialect.hpp"
#include "encoding.hpp"
#include "target.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>

using Rows = std::vector<std::vector<cli::CsvField>>;

static void check(bool holds, const char *what)
{
    if (!holds) {
        std::cerr << what << std::endl;
        std::abort();
    }
}

// Up to the first failure.
static Rows read(const std::string &text, const cli::CsvDialect &dialect, size_t step)
{
    size_t at = 0, line = 0;
    cli::CsvReader reader(dialect, [&](std::string &out) {
        std::string more = text.substr(at, step);
        at += more.size();
        out += more;
        return !more.empty();
    });
    Rows rows;
    try {
        for (std::vector<cli::CsvField> row; reader.next(row); line = reader.line()) {
            check(reader.line() > line && !row.empty(),
                  "a row without a line or a field");
            rows.push_back(row);
        }
    } catch (const cli::Failure &) {
        return rows;
    }
    return rows;
}

static void check_column(const Rows &rows, size_t at, char delimiter)
{
    std::vector<cli::CsvColumn> columns{cli::CsvColumn("c")};
    for (const auto &row : rows) {
        columns[0].add(at < row.size() ? row[at] : cli::CsvField(), 1);
    }
    char mark = cli::decimal_mark(columns, delimiter, '\0');
    cli::CsvType type = cli::type_of(columns[0], mark);
    (void)cli::note_of(columns[0], type, mark);
    for (const auto &row : rows) {
        debros::Value value =
            cli::value_of(at < row.size() ? row[at] : cli::CsvField(), type, mark);
        bool is_integer = value.is<std::int64_t>(), is_real = value.is<double>();
        constexpr std::int64_t exact = std::int64_t{1} << 53U; // SQLite makes it a REAL
        bool is_exact = is_integer && value.as<std::int64_t>() >= -exact &&
                        value.as<std::int64_t>() <= exact;
        check(value.is<std::nullptr_t>() ||
                  (type == cli::CsvType::integer && is_integer) ||
                  (type == cli::CsvType::real && (is_real || is_exact)) ||
                  (type == cli::CsvType::text && !is_integer && !is_real),
              "a value of another type than its column");
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    std::string text = cli::excerpt({reinterpret_cast<const char *>(data), size});
    check(cli::valid_utf8(text) == text.size(), "a message that is not UTF-8");
    cli::Decoder decoder;
    text.clear();
    decoder.add({reinterpret_cast<const char *>(data), size}, text);
    decoder.finish(text);
    try {
        cli::CsvDialect dialect = cli::detect_dialect(text, true, '\0');
        Rows rows = read(text, dialect, text.size() + 1), again = read(text, dialect, 1);
        check(rows.size() == again.size(), "other rows piece by piece");
        for (size_t i = 0; i < rows.size(); i++) {
            check(rows[i].size() == again[i].size(), "another row piece by piece");
        }
        for (size_t i = 0; i < 3; i++) {
            check_column(rows, i, dialect.delimiter);
        }
    } catch (const cli::Failure &) {
        return 0;
    }
    return 0;
}
