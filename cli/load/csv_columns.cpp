#include "load/csv_columns.hpp"

#include "encoding.hpp"
#include "errors.hpp"
#include "load/csv_number.hpp"
#include "options.hpp"
#include "output/output.hpp"
#include "params.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace cli
{
namespace
{

// a real can represent every integer up to here
const std::int64_t exact_integer = 1LL << 53;

// Words that programs write when a number is missing.
bool is_missing(std::string_view text)
{
    static const std::string_view words[] = {"",    "NULL", "null", "NA",  "N/A",
                                             "n/a", "#N/A", "NaN",  "nan", "None"};
    bool is_error =
        text.size() > 2 && text[0] == '#' &&
        // an error of a spreadsheet, such as #DIV/0!
        (text.back() == '!' || text.back() == '?');
    return is_error ||
           std::find(std::begin(words), std::end(words), text) != std::end(words);
}

// TRUE and false become 1 and 0, as in SQL. As texts, WHERE would take both for false.
std::optional<bool> truth_of(std::string_view text)
{
    std::string word = lower_case(std::string(text));
    return word == "true"    ? std::optional<bool>(true)
           : word == "false" ? std::optional<bool>(false)
                             : std::nullopt;
}

double infinity_of(std::string_view text) // 0: the text is not an infinity
{
    double sign = text.substr(0, 1) == "-" ? -1 : 1;
    text.remove_prefix(sign < 0 ? 1 : 0);
    bool is_it = text == "Inf" || text == "inf" || text == "Infinity";
    return is_it ? sign * std::numeric_limits<double>::infinity() : 0;
}

bool is_null(const CsvField &field)
{
    return !field.is_quoted && (field.text.empty() || field.text == "NULL");
}

bool is_number(std::string_view text)
{
    return parse_number(text, '.') || parse_number(text, ',');
}

// For example 01234.
bool is_code(const std::string &text)
{
    return text.find_first_not_of("0123456789") == text.npos;
}

// For example $12.50, 7 %, (12.50)
bool is_amount(std::string_view text)
{
    auto is_sign = [](char c) {
        return static_cast<unsigned char>(c) >= 0x80 ||
               std::string_view("$%()- ").find(c) != std::string_view::npos;
    };
    while (!text.empty() && is_sign(text.front())) {
        text.remove_prefix(1);
    }
    while (!text.empty() && is_sign(text.back())) {
        text.remove_suffix(1);
    }
    return is_number(text);
}

std::string shown(std::string_view text, char mark)
{
    auto number = parse_number(text, mark);
    return number ? cell_text(*number) : "text";
}

[[noreturn]] void fail_unclear(const CsvColumn &column)
{
    const std::string &text = column.unclear;
    throw Failure(exit_failed, "line " + std::to_string(column.unclear_line) + ": " +
                                   column.name + " is '" + excerpt(text) +
                                   "', which can be " + shown(text, '.') +
                                   " (then say --decimal .) or " + shown(text, ',') +
                                   " (--decimal ,)");
}

char likely_mark(const std::vector<CsvColumn> &columns, char delimiter)
{
    const CsvColumn *point = nullptr, *comma = nullptr, *both = nullptr;
    for (const CsvColumn &column : columns) {
        bool is_point = column.fits('.');
        bool is_comma = column.fits(',');
        point = is_point && !is_comma ? &column : point;
        comma = is_comma && !is_point ? &column : comma;
        both = is_point && is_comma && column.unclear_line > 0 ? &column : both;
    }
    // When the comma is the decimal mark, spreadsheets separate cells with semicolons.
    char usual = delimiter == ';' ? ',' : '.';
    if (point && comma && delimiter != ',' && delimiter != ';') {
        fail_unclear(*comma);
    }
    if (comma && !point && delimiter == ',') { // "1,5" may be a list
        fail_unclear(*comma);
    }
    if (point && comma) {
        return usual;
    }
    if (point || comma) {
        return point ? '.' : ',';
    }
    if (both && (usual == ',' || both->unclear.find(',') != std::string::npos)) {
        fail_unclear(*both);
    }
    return usual;
}

// As `-o csv` writes it.
bool is_blob(const CsvField &field)
{
    const std::string &text = field.text;
    return !field.is_quoted && text.rfind("blob:", 0) == 0 && text.size() % 2 == 1 &&
           text.find_first_not_of("0123456789abcdef", 5) == text.npos;
}

} // namespace

void CsvColumn::read(Reading &reading, const std::optional<debros::Value> &number,
                     const std::string &text, size_t line)
{
    if (number) {
        auto integer = std::get_if<std::int64_t>(&number->variant());
        reading.numbers++;
        reading.has_real = reading.has_real || !integer;
        reading.has_wide =
            reading.has_wide ||
            (integer && (*integer > exact_integer || *integer < -exact_integer));
    } else if (infinity_of(text) != 0) {
        reading.has_real = true;
    } else if (!is_missing(text) && reading.others++ == 0) {
        reading.line = line;
        reading.text = text.substr(0, 100);
    }
}

void CsvColumn::look_for_lost_digits(const std::string &text, size_t line)
{
    bool converts = affinity == Affinity::numeric || affinity == Affinity::real;
    bool has_zeros = text.size() > 1 && text[0] == '0' && is_code(text);
    if (text.size() < 16 && !has_zeros && !is_searched) { // a double keeps 15 digits
        return;
    }
    for (char mark : {'.', ','}) {
        Reading &reading = readings_[mark == ','];
        auto number = parse_any_number(text, mark);
        auto integer =
            number ? std::get_if<std::int64_t>(&number->value.variant()) : nullptr;
        bool is_wide = integer && (*integer > exact_integer || *integer < -exact_integer);
        bool is_rounded =
            number && !number->is_exact && (converts || !number->is_too_long);
        bool is_respelled = is_searched && number && cell_text(number->value) != text;
        if (reading.changed_line == 0 &&
            (is_rounded || is_respelled || (has_zeros && converts) ||
             (is_wide && affinity == Affinity::real))) {
            reading.changed_line = line;
            reading.changed = text.substr(0, 100);
        }
    }
}

void CsvColumn::add(const CsvField &field, size_t line)
{
    if (is_null(field)) {
        return;
    }
    has_value = true;
    look_for_lost_digits(field.text, line);
    if (declared == CsvType::text || declared == CsvType::blob ||
        declared == CsvType::any) {
        return;
    }
    truths += truth_of(field.text).has_value();
    bool has_mark = field.text.find_first_of(".,") != std::string::npos;
    auto point = parse_number(field.text, '.');
    auto comma = has_mark ? parse_number(field.text, ',') : point;
    if (missing_line == 0 && !field.text.empty() && is_missing(field.text)) {
        missing_line = line;
        missing = field.text;
    }
    read(readings_[0], point, field.text, line);
    read(readings_[1], comma, field.text, line);
    n_numbers_ += point || comma;
    if (has_mark &&
        (point && comma ? !is_ambiguous : (point || comma) && unclear_line == 0)) {
        is_ambiguous = point && comma;
        unclear_line = line;
        unclear = field.text;
    }
}

// One word makes a new column a text, but a declared one keeps its numbers.
bool CsvColumn::fits(char mark) const
{
    return as(mark).numbers > 0 &&
           (declared == CsvType::number ? as(mark).numbers == n_numbers_
                                        : as(mark).others == 0);
}

bool CsvColumn::has_truths(char mark) const
{
    return truths > 0 && as(mark).others == truths && as(mark).numbers == 0;
}

char decimal_mark(const std::vector<CsvColumn> &columns, char delimiter, char given)
{
    if (given) {
        return given;
    }
    char mark = likely_mark(columns, delimiter);
    for (const CsvColumn &column : columns) {
        if (column.declared == CsvType::number && column.is_ambiguous &&
            !column.fits(mark)) {
            fail_unclear(column);
        }
    }
    return mark;
}

CsvType type_of(const CsvColumn &column, char mark)
{
    const auto &reading = column.as(mark);
    if (column.declared != CsvType::unknown) {
        return column.declared;
    }
    if (!column.has_value) {
        return CsvType::unknown;
    }
    if (column.has_truths(mark)) {
        return CsvType::integer;
    }
    if (reading.others > 0 || reading.numbers == 0 ||
        (reading.has_real && reading.has_wide)) {
        return CsvType::text;
    }
    return reading.has_real ? CsvType::real : CsvType::integer;
}

std::string note_of(const CsvColumn &column, CsvType type, char mark)
{
    const auto &reading = column.as(mark);
    auto begin = [&](size_t line, const std::string &text) {
        return "line " + std::to_string(line) + ": " + column.name + " is '" +
               excerpt(text) + "', ";
    };
    bool is_converted = column.affinity == Affinity::numeric || type == CsvType::number ||
                        type == CsvType::real || type == CsvType::integer;
    if (reading.changed_line > 0 && is_converted) {
        return begin(reading.changed_line, reading.changed) +
               "which loses digits as a number: to keep them, load it into a TEXT column";
    }
    if (column.missing_line > 0 && type != CsvType::text && type != CsvType::unknown) {
        return begin(column.missing_line, column.missing) + "which is NULL among numbers";
    }
    if (type != CsvType::text && column.truths > 0 && reading.others == column.truths) {
        return begin(reading.line, reading.text) +
               "and true and false are stored as 1 and 0";
    }
    bool is_mixed = type == CsvType::number ||
                    (reading.numbers > 0 && reading.numbers >= reading.others);
    if (reading.others == 0 || is_code(reading.text) ||
        !(is_mixed || is_amount(reading.text))) {
        return "";
    }
    return begin(reading.line, reading.text) + "which is not a number" +
           (type == CsvType::text ? ": the column is text" : "");
}

debros::Value value_of(const CsvField &field, CsvType type, char mark)
{
    if (is_null(field)) {
        return nullptr;
    }
    if (type == CsvType::blob) {
        return is_blob(field) ? parse_param(field.text) : debros::Value(field.text);
    }
    if (type == CsvType::any) { // a number, if `-o csv` writes it so
        auto number = field.is_quoted ? std::nullopt : parse_number(field.text, '.');
        bool is_plain = number && cell_text(*number) == field.text;
        return is_plain ? *number : debros::Value(field.text);
    }
    if (type == CsvType::text || type == CsvType::unknown) {
        return field.text;
    }
    if (auto number = parse_number(field.text, mark)) {
        return *number; // a column of the type REAL converts an integer
    }
    if (auto truth = truth_of(field.text)) {
        return std::int64_t{*truth};
    }
    if (double infinity = infinity_of(field.text)) {
        return infinity;
    }
    return is_missing(field.text) ? debros::Value() : debros::Value(field.text);
}

} // namespace cli
