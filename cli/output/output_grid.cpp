#include "output/output.hpp"

#include "output/terminal.hpp"

#include <algorithm>
#include <cstdlib>
#include <cwchar>

namespace cli
{
namespace
{

void replace(std::string &text, const std::string &from, const std::string &to)
{
    std::string out;
    size_t done = 0;
    for (size_t at; (at = text.find(from, done)) != text.npos; done = at + from.size()) {
        out.append(text, done, at - done).append(to);
    }
    text.replace(0, done, out);
}

// The number of columns that the text needs; a byte that is not part of a character needs
// one.
size_t width(const std::string &text)
{
    size_t places = 0;
    for (size_t at = 0; at < text.size();) {
        wchar_t c = 0;
        std::mbstate_t state{};
        size_t size = std::mbrtowc(&c, text.data() + at, text.size() - at, &state);
        bool is_character = size != 0 && size < static_cast<size_t>(-2);
        int wide = is_character ? ::wcwidth(c) : 1;
        places += wide < 0 ? 1 : static_cast<size_t>(wide);
        at += is_character ? size : 1;
    }
    return places;
}

std::string on_one_line(std::string text)
{
    replace(text, std::string(1, '\0'), "\u2400");
    replace(text, "\r", "\u240d");
    replace(text, "\n", "\u2424");
    replace(text, "\t", " ");
    return shown_line(std::move(text));
}

// At a terminal, the further lines of a value begin below its first one. So they cannot
// look like other fields.
std::string indented(std::string text, size_t places)
{
    if (stdout_is_terminal()) {
        replace(text, "\n", "\n" + std::string(places, ' '));
    }
    return text;
}

std::string padded(const std::string &text, size_t places, bool right = false)
{
    size_t taken = width(text);
    std::string space(places > taken ? places - taken : 0, ' ');
    return right ? space + text : text + space;
}

// The texts of a table with its header, and the width of each column.
struct Grid {
    std::vector<std::vector<std::string>> rows;
    std::vector<size_t> widths;

    Grid(const Sheet &sheet, std::string (*form)(std::string))
    {
        rows.emplace_back();
        for (const auto &column : sheet.columns) {
            rows.back().push_back(form(column));
        }
        for (size_t r = 0; r < sheet.rows(); r++) {
            rows.emplace_back();
            for (size_t c = 0; c < sheet.columns.size(); c++) {
                rows.back().push_back(form(shown_cell(sheet, r, c)));
            }
        }
        widths.resize(sheet.columns.size());
        for (const auto &row : rows) {
            for (size_t c = 0; c < row.size(); c++) {
                widths[c] = std::max(widths[c], width(row[c]));
            }
        }
    }
};

std::string rule(const Grid &grid, const char *left, const char *cross, const char *right)
{
    std::string out = left;
    for (size_t c = 0; c < grid.widths.size(); c++) {
        out += c ? cross : "";
        for (size_t i = 0; i < grid.widths[c] + 2; i++) {
            out += "─";
        }
    }
    return out + right + "\n";
}

std::string row_of(const Sheet &sheet, const Grid &grid, size_t row, const char *bar)
{
    std::string out = bar;
    for (size_t c = 0; c < grid.widths.size(); c++) {
        bool right = row > 0 && is_number(sheet.at(row - 1, c));
        out += " " + padded(grid.rows[row][c], grid.widths[c], right) + " " + bar;
    }
    return out + "\n";
}

std::string for_markdown(std::string text)
{
    replace(text, "\\", "\\\\");
    replace(text, "|", "\\|");
    replace(text, "\r\n", "<br>");
    replace(text, "\n", "<br>");
    return on_one_line(text);
}

} // namespace

std::string lines(const Sheet &sheet)
{
    size_t widest = 0;
    std::vector<std::string> names;
    for (const auto &column : sheet.columns) {
        names.push_back(shown_line(column));
        widest = std::max(widest, width(names.back()));
    }
    std::string out;
    for (size_t r = 0; r < sheet.rows(); r++) {
        out += r ? "\n" : "";
        for (size_t c = 0; c < sheet.columns.size(); c++) {
            out += padded(names[c], widest, true) + " = " +
                   indented(shown_cell(sheet, r, c), widest + 3) + "\n";
        }
    }
    return out;
}

std::string box(const Sheet &sheet)
{
    if (sheet.columns.empty()) {
        return "";
    }
    Grid grid(sheet, on_one_line);
    std::string out = rule(grid, "┌", "┬", "┐") + row_of(sheet, grid, 0, "│") +
                      rule(grid, "├", "┼", "┤");
    for (size_t r = 1; r < grid.rows.size(); r++) {
        out += row_of(sheet, grid, r, "│");
    }
    return out + rule(grid, "└", "┴", "┘");
}

std::string markdown(const Sheet &sheet)
{
    if (sheet.columns.empty()) {
        return "";
    }
    Grid grid(sheet, for_markdown);
    for (size_t &wide : grid.widths) {
        wide = std::max<size_t>(wide, 3);
    }
    std::string out = row_of(sheet, grid, 0, "|") + "|";
    for (size_t wide : grid.widths) {
        out += std::string(wide + 2, '-') + "|";
    }
    out += "\n";
    for (size_t r = 1; r < grid.rows.size(); r++) {
        out += row_of(sheet, grid, r, "|");
    }
    return out;
}

} // namespace cli
