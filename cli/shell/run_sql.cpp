#include "shell/run_sql.hpp"

#include "errors.hpp"

#include <algorithm>
#include <iostream>

#include <sys/ioctl.h>
#include <unistd.h>

namespace cli
{
namespace
{

// A stream cannot write.
bool is_write_refusal(const debros::Error &error)
{
    return error.reason() == DEBROS_REASON_STATEMENT_WRITES;
}

Sheet write_record(const debros::Rows &rows)
{
    return {{"rows_affected", "last_insert_id", "index"},
            {debros::Value(rows.rows_affected), debros::Value(rows.last_insert_id),
             debros::Value(static_cast<std::int64_t>(rows.index))}};
}

size_t terminal_width()
{
    struct winsize size {
    };
    return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col
                                                                             : 80;
}

// The number of characters in the first line; all lines of a box have the same length.
size_t first_line_width(const std::string &text)
{
    auto end = text.begin() +
               static_cast<std::ptrdiff_t>(std::min(text.find('\n'), text.size()));
    return static_cast<size_t>(std::count_if(text.begin(), end, [](char c) {
        return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
    }));
}

} // namespace

std::chrono::milliseconds freshness_of(const Options &options)
{
    return options.freshness.empty() ? std::chrono::milliseconds(0)
                                     : parse_duration(options.freshness, "--freshness");
}

std::uint64_t index_of(const Options &options)
{
    if (options.min_index < 0) {
        throw UsageError("--min-index is the log index of a write, not " +
                         std::to_string(options.min_index));
    }
    return static_cast<std::uint64_t>(options.min_index);
}

debros::Rows run_statement(Session &session, const Options &options,
                           const debros::Statement &statement)
{
    return session.sql(options.ns)
        .run(statement, parse_level(options.level), freshness_of(options))
        .min_index(index_of(options))
        .get();
}

debros::Rows print_statement(Session &session, const Options &options, Format format,
                             const debros::Statement &statement)
{
    if (debros_sql_is_write(statement.sql.c_str()) || !has_parts(format)) {
        debros::Rows rows = run_statement(session, options, statement);
        print_result(format, rows);
        return rows;
    }
    auto sql = session.sql(options.ns);
    auto result =
        sql.stream(statement, parse_level(options.level), freshness_of(options))
            .min_index(index_of(options))
            .wait();
    if (!result && is_write_refusal(result.error())) {
        debros::Rows rows = sql.exec(statement).get();
        print_result(format, rows);
        return rows;
    }
    debros::Stream stream = std::move(result).value();
    bool is_first = true;
    while (auto part = stream.next()) {
        if (is_first) {
            print_result(format, *part);
        } else {
            write_stdout(render_more(format, sheet_of(*part)));
        }
        is_first = false;
    }
    return {};
}

void print_result(Format format, const debros::Rows &rows)
{
    if (!rows.columns.empty()) {
        write_stdout(render(format, sheet_of(rows)));
    } else if (format == Format::json || format == Format::jsonl) {
        write_stdout(render_record(format, write_record(rows)));
    } else {
        std::cerr << plural(rows.rows_affected, "row") << " affected, last insert id "
                  << rows.last_insert_id << "\n";
    }
}

void print_fitting(const debros::Rows &rows)
{
    Sheet sheet = sheet_of(rows);
    std::string text = box(sheet);
    write_stdout(first_line_width(text) <= terminal_width() ? text : lines(sheet));
}

} // namespace cli
