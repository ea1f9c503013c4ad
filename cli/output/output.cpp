#include "output/output.hpp"

#include "byte_text.hpp"
#include "errors.hpp"
#include "output/terminal.hpp"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <iostream>

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace cli
{
namespace
{

std::string done_so_far;

// The shortest of %.15g, %.16g and %.17g that gives the same number when it is read
// again.
std::string real_text(double real)
{
    if (std::isinf(real)) {
        return real < 0 ? "-Infinity" : "Infinity";
    }
    char text[40];
    for (int precision = 15; precision <= 17; precision++) {
        std::snprintf(text, sizeof text, "%.*g", precision, real);
        if (std::strtod(text, nullptr) == real) {
            break;
        }
    }
    bool whole = std::strpbrk(text, ".en") == nullptr;
    return std::string(text) + (whole ? ".0" : "");
}

// Whether a terminal can print the text: UTF-8 without control characters, except line
// ends and tabs.
bool is_printable(const std::string &bytes)
{
    return is_utf8(bytes) && std::none_of(bytes.begin(), bytes.end(), [](char c) {
               auto byte = static_cast<unsigned char>(c);
               return (byte < 0x20 && c != '\n' && c != '\r' && c != '\t') ||
                      byte == 0x7f;
           });
}

struct CellText {
    std::string operator()(std::nullptr_t) const
    {
        return "NULL";
    }
    std::string operator()(std::int64_t integer) const
    {
        return std::to_string(integer);
    }
    std::string operator()(double real) const
    {
        return real_text(real);
    }
    std::string operator()(const std::string &text) const
    {
        return text;
    }
    std::string operator()(const debros::Blob &blob) const
    {
        return hex(view(blob));
    }
};

// Returns a table with a header and one row for each field.
Sheet upright(const Sheet &record)
{
    Sheet sheet{{"field", "value"}, {}};
    for (size_t c = 0; c < record.columns.size(); c++) {
        sheet.cells.push_back(debros::Value(record.columns[c]));
        sheet.cells.push_back(debros::Value(shown_cell(record, 0, c)));
    }
    return sheet;
}

std::string json_lines(const Sheet &sheet)
{
    std::string out;
    for (size_t r = 0; r < sheet.rows(); r++) {
        out += json_object(sheet, r) + "\n";
    }
    return out;
}

std::string json_list(const Sheet &sheet)
{
    std::string out = "[";
    for (size_t r = 0; r < sheet.rows(); r++) {
        out += (r ? ",\n " : "") + json_object(sheet, r);
    }
    return out + "]\n";
}

} // namespace

Sheet sheet_of(const debros::Rows &rows)
{
    Sheet sheet;
    sheet.is_sql_result = true;
    for (const auto &column : rows.columns) {
        std::string name = column;
        for (int n = 2;
             std::count(sheet.columns.begin(), sheet.columns.end(), name) ||
             (n > 2 && std::count(rows.columns.begin(), rows.columns.end(), name));
             n++) {
            name = column + "_" + std::to_string(n);
        }
        sheet.columns.push_back(name);
    }
    sheet.cells.assign(rows.cells.begin(), rows.cells.end());
    return sheet;
}

std::string_view view(const debros::Blob &blob)
{
    return {reinterpret_cast<const char *>(blob.bytes.data()), blob.bytes.size()};
}

std::string cell_text(const Cell &cell)
{
    if (auto flag = std::get_if<bool>(&cell)) {
        return *flag ? "yes" : "no";
    }
    if (auto list = std::get_if<List>(&cell)) {
        std::string out;
        for (const auto &item : *list) {
            out += (out.empty() ? "" : " ") + item;
        }
        return out;
    }
    if (auto numbers = std::get_if<Numbers>(&cell)) {
        std::string out;
        for (std::int64_t number : *numbers) {
            out += (out.empty() ? "" : " ") + std::to_string(number);
        }
        return out;
    }
    if (auto bytes = std::get_if<Bytes>(&cell)) {
        return is_printable(bytes->bytes) ? bytes->bytes : hex(bytes->bytes);
    }
    if (std::holds_alternative<Absent>(cell)) {
        return "";
    }
    return std::visit(CellText(), std::get<debros::Value>(cell).variant());
}

std::string shown_cell(const Sheet &sheet, size_t row, size_t column)
{
    const Cell &cell = sheet.at(row, column);
    auto value = std::get_if<debros::Value>(&cell);
    bool is_gap = value ? value->is_null() && !sheet.is_sql_result
                        : std::holds_alternative<Absent>(cell);
    return is_gap && stdout_is_terminal() ? "-" : cell_text(cell);
}

debros::Value time_value(debros::UnixTime time)
{
    std::int64_t ms = time.time_since_epoch().count();
    std::int64_t last = 253402300799; // 9999-12-31T23:59:59Z
    std::time_t seconds = static_cast<std::time_t>(std::min(ms / 1000, last));
    tm utc{};
    char text[32];
    if (ms <= 0 || !gmtime_r(&seconds, &utc)) {
        return debros::Value();
    }
    std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
    return debros::Value(text);
}

debros::Value integer(std::uint64_t n)
{
    return n <= INT64_MAX ? debros::Value(static_cast<std::int64_t>(n))
                          : debros::Value(std::to_string(n));
}

std::string plural(std::uint64_t n, const char *noun)
{
    return std::to_string(n) + " " + noun + (n == 1 ? "" : "s");
}

std::string render(Format format, const Sheet &sheet)
{
    switch (format) {
    case Format::json:
        return json_list(sheet);
    case Format::jsonl:
        return json_lines(sheet);
    case Format::csv:
    case Format::safe_csv:
        return csv(format, sheet);
    case Format::line:
        return lines(sheet);
    case Format::box:
        return box(sheet);
    case Format::markdown:
        return markdown(sheet);
    case Format::table:
        break;
    }
    return table(sheet);
}

bool is_csv(Format format)
{
    return format == Format::csv || format == Format::safe_csv;
}

bool has_parts(Format format)
{
    return format == Format::jsonl || is_csv(format) || format == Format::line;
}

std::string render_more(Format format, const Sheet &sheet)
{
    return is_csv(format)           ? csv_rows(format, sheet)
           : format == Format::line ? "\n" + lines(sheet)
                                    : render(format, sheet);
}

std::string render_record(Format format, const Sheet &record)
{
    switch (format) {
    case Format::json:
    case Format::jsonl:
        return json_lines(record);
    case Format::csv:
    case Format::safe_csv:
        return csv(format, record);
    case Format::line:
        return lines(record);
    case Format::box:
        return box(upright(record));
    case Format::markdown:
        return markdown(upright(record));
    case Format::table:
        break;
    }
    return table(upright(record));
}

void report_done(Format format, const std::string &sentence, const Sheet &record)
{
    if (format == Format::table) {
        std::cerr << sentence + "\n";
    } else {
        write_stdout(render_record(format, record));
    }
}

Sheet sheet_of(const std::vector<debros::Grant> &grants)
{
    using debros::Value;
    Sheet sheet{{"namespace", "roles", "peer_id", "since", "by", "note", "expires"}, {}};
    for (const debros::Grant &g : grants) {
        sheet.cells.insert(sheet.cells.end(), {Value(g.ns), Value(g.roles), Value(g.peer),
                                               time_value(g.since), Value(g.by),
                                               Value(g.note), time_value(g.expires)});
    }
    return sheet;
}

void set_done_so_far(std::string text)
{
    done_so_far = std::move(text);
}

bool tell_done_so_far()
{
    if (!done_so_far.empty()) {
        std::cerr << done_so_far << " before this error:\n";
    }
    return !done_so_far.empty();
}

[[noreturn]] static void fail_to_write(int number)
{
    std::string why = std::string("writing to stdout: ") + std::strerror(number);
    if (number == EPIPE) { // `debros ... | head`: the reader needs no more
        if (tell_done_so_far()) {
            std::cerr << "debros: " << why << "\n";
        }
        std::signal(SIGPIPE, SIG_DFL);
        std::raise(SIGPIPE);
    }
    throw Failure(exit_failed, why);
}

void write_stdout(const std::string &text)
{
    std::string safe = stdout_is_terminal() ? escaped(text) : "";
    const std::string &out = stdout_is_terminal() ? safe : text;
    if (std::fwrite(out.data(), 1, out.size(), stdout) != out.size() ||
        std::fflush(stdout) != 0) {
        fail_to_write(errno);
    }
}

void check_stdout()
{
    struct stat status {
    };
    (void)::fstat(STDOUT_FILENO, &status);
    // A socket could send an empty message.
    if (!S_ISSOCK(status.st_mode) && ::write(STDOUT_FILENO, "", 0) < 0 &&
        errno != EAGAIN && errno != EINTR) {
        fail_to_write(errno);
    }
    pollfd out{STDOUT_FILENO, POLLOUT, 0};
    if (::poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP)) != 0) {
        fail_to_write(EPIPE);
    }
}

bool is_number(const Cell &cell)
{
    auto value = std::get_if<debros::Value>(&cell);
    return value && (value->is<std::int64_t>() || value->is<double>());
}

} // namespace cli
