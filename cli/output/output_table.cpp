#include "output/output.hpp"

#include "byte_text.hpp"
#include "encoding.hpp"
#include "output/terminal.hpp"

#include <algorithm>
#include <cwchar>

namespace cli
{
namespace
{

// Columns with only numbers and NULL are aligned to the right.
bool is_aligned_right(const Sheet &sheet, size_t column)
{
    bool numbers = false;
    for (size_t r = 0; r < sheet.rows(); r++) {
        const Cell &cell = sheet.at(r, column);
        auto value = std::get_if<debros::Value>(&cell);
        if (is_number(cell)) {
            numbers = true;
        } else if (!value || !value->is_null()) {
            return false;
        }
    }
    return numbers;
}

std::string for_a_line(std::string text)
{
    for (size_t at = 0; (at = text.find('\0', at)) != text.npos;) {
        text.replace(at, 1, "\u2400");
    }
    return shown_line(std::move(text));
}

struct TableCell {
    std::string text;
    size_t width = 0;
};

// The text for a terminal has its escapes already. A pipe gets \xNN for each byte that
// cannot be printed, and for the backslash of a \x.
TableCell table_cell(std::string_view text)
{
    TableCell cell;
    bool is_escaped = stdout_is_terminal();
    while (!text.empty()) {
        char32_t c = 0;
        size_t size = read_character(c, text);
        int places = size == 0 || c == 0 ? -1 : ::wcwidth(static_cast<wchar_t>(c));
        std::string_view bytes = text.substr(0, std::max<size_t>(size, 1));
        if (is_escaped || (places >= 0 && text.substr(0, 2) != "\\x")) {
            cell.text += bytes;
            cell.width += static_cast<size_t>(std::max(places, 0));
        } else {
            for (char byte : bytes) {
                cell.text += "\\x" + hex({&byte, 1});
                cell.width += 4;
            }
        }
        text.remove_prefix(bytes.size());
    }
    return is_escaped || cell.width > 0 ? std::move(cell) : TableCell();
}

// Text is never cut to the width of the terminal.
void append_column(std::vector<std::string> &lines, const Sheet &sheet, size_t column)
{
    std::vector<TableCell> cells = {table_cell(shown_line(sheet.columns[column]))};
    size_t widest = std::max<size_t>(cells[0].width, 1);
    for (size_t r = 0; r < sheet.rows(); r++) {
        cells.push_back(table_cell(for_a_line(shown_cell(sheet, r, column))));
        widest = std::max(widest, cells.back().width);
    }
    bool is_right = is_aligned_right(sheet, column);
    bool is_last = column + 1 == sheet.columns.size();
    for (size_t i = 0; i < cells.size(); i++) {
        size_t gap = widest - cells[i].width;
        size_t before = is_right && !cells[i].text.empty() ? gap : 0;
        lines[i].append(before, ' ').append(cells[i].text);
        lines[i].append(is_last ? 0 : gap - before + 1, ' ');
    }
}

} // namespace

std::string table(const Sheet &sheet)
{
    if (sheet.columns.empty()) {
        return "";
    }
    if (sheet.rows() == 0) {
        std::string header;
        for (const auto &column : sheet.columns) {
            header += (header.empty() ? "" : " ") + shown_line(column);
        }
        return header + "\n";
    }
    std::vector<std::string> all(sheet.rows() + 1);
    for (size_t c = 0; c < sheet.columns.size(); c++) {
        append_column(all, sheet, c);
    }
    std::string text;
    for (const auto &line : all) {
        text.append(line) += '\n';
    }
    return text;
}

} // namespace cli
