#include "output/output.hpp"

#include "output/terminal.hpp"

#include <libsmartcols/libsmartcols.h>

#include <cstdlib>
#include <memory>
#include <new>

namespace cli
{
namespace
{

// Columns with only numbers and NULL are aligned to the right.
int flags_of(const Sheet &sheet, size_t column)
{
    bool numbers = false;
    for (size_t r = 0; r < sheet.rows(); r++) {
        const Cell &cell = sheet.at(r, column);
        auto value = std::get_if<debros::Value>(&cell);
        if (is_number(cell)) {
            numbers = true;
        } else if (!value || !value->is_null()) {
            return 0;
        }
    }
    return numbers ? SCOLS_FL_RIGHT : 0;
}

// A NUL would end the text in libsmartcols, so its symbol is printed.
std::string for_a_line(std::string text)
{
    for (size_t at = 0; (at = text.find('\0', at)) != text.npos;) {
        text.replace(at, 1, "\u2400");
    }
    return shown_line(std::move(text));
}

} // namespace

std::string table(const Sheet &sheet)
{
    if (sheet.columns.empty()) {
        return "";
    }
    std::unique_ptr<libscols_table, void (*)(libscols_table *)> out(scols_new_table(),
                                                                    scols_unref_table);
    if (!out) {
        throw std::bad_alloc();
    }
    // Text is never cut to the width of the terminal.
    scols_table_set_termforce(out.get(), SCOLS_TERMFORCE_NEVER);
    // The text for a terminal has its escapes already.
    scols_table_enable_noencoding(out.get(), stdout_is_terminal());
    for (size_t c = 0; c < sheet.columns.size(); c++) {
        std::string name = shown_line(sheet.columns[c]);
        scols_table_new_column(out.get(), name.c_str(), 0, flags_of(sheet, c));
    }
    for (size_t r = 0; r < sheet.rows(); r++) {
        libscols_line *line = scols_table_new_line(out.get(), nullptr);
        if (!line) {
            throw std::bad_alloc();
        }
        for (size_t c = 0; c < sheet.columns.size(); c++) {
            scols_line_set_data(line, c, for_a_line(shown_cell(sheet, r, c)).c_str());
        }
    }
    char *text = nullptr;
    if (sheet.rows() == 0) { // libsmartcols prints nothing when there are no rows
        std::string header;
        for (const auto &column : sheet.columns) {
            header += (header.empty() ? "" : " ") + shown_line(column);
        }
        return header + "\n";
    }
    if (scols_print_table_to_string(out.get(), &text) != 0) {
        throw std::bad_alloc();
    }
    std::string result(text);
    std::free(text);
    return result + "\n"; // the last line may be empty
}

} // namespace cli
