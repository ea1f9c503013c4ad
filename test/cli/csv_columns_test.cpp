#include "load/csv_columns.hpp"

#include "cmocka.hpp"
#include "errors.hpp"
#include "load/csv_number.hpp"
#include "output/output.hpp"

using cli::CsvColumn;
using cli::CsvType;
using Texts = std::vector<std::string>;

static std::string number(const char *text, char mark)
{
    auto value = cli::parse_number(text, mark);
    return value ? cli::cell_text(*value) : "none";
}

static void numbers_as_programs_write_them(void **)
{
    static const struct {
        const char *text, *point, *comma;
    } cases[] = {
        {"42", "42", "42"},
        {" -7 ", "-7", "-7"},
        {"\xe2\x88\x92"
         "7",
         "-7", "-7"},
        {"12.50", "12.5", "none"},
        {"12,50", "none", "12.5"},
        {".5", "0.5", "none"},
        {"1.234", "1.234", "1234"},
        {"1,234", "1234", "1.234"},
        {"1,234.5", "1234.5", "none"},
        {"1.234.567,5", "none", "1234567.5"},
        {"1'234.5", "1234.5", "none"},
        {"1\xc2\xa0"
         "234,5",
         "none", "1234.5"},
        {"0.30000000000000004", "0.30000000000000004", "none"},
        {"1234567890123456.8", "1234567890123456.8", "none"},
        {"1.2E+01", "12", "none"},
        {"1e-05", "1e-05", "1e-05"},
    };
    for (const auto &one : cases) {
        assert_string_equal(number(one.text, '.').c_str(), one.point);
        assert_string_equal(number(one.text, ',').c_str(), one.comma);
    }
}

static void what_a_number_would_not_keep_is_text(void **)
{
    for (const char *text : {"", "-", "007", "00.5", "+1", "1.", "12E4", "1,23,456",
                             "1.2.3", "12 50", "1e999", "12345678901234567890",
                             "12345678901234567.89", "$5", "0x10", "12a", "1,2345"}) {
        assert_string_equal(number(text, '.').c_str(), "none");
    }
}

static CsvColumn column_of(const Texts &values, CsvType declared = CsvType::unknown)
{
    CsvColumn column("c", declared);
    for (size_t i = 0; i < values.size(); i++) {
        column.add({values[i], false}, i + 2);
    }
    return column;
}

static CsvType type_of(const Texts &values)
{
    return cli::type_of(column_of(values), '.');
}

static void all_values_decide(void **)
{
    assert_true(type_of({"1", "", "-2"}) == CsvType::integer);
    assert_true(type_of({"12.50", "7", "n/a"}) == CsvType::real);
    assert_true(type_of({"01234", "12345"}) == CsvType::text);
    assert_true(type_of({"12", "14a"}) == CsvType::text);
    assert_true(type_of({"9007199254740993", "0.5"}) == CsvType::text);
    assert_true(type_of({"NA", "n/a"}) == CsvType::text);
    assert_true(type_of({"", "NULL"}) == CsvType::unknown);
    assert_true(cli::type_of(column_of({"1"}, CsvType::text), '.') == CsvType::text);
}

static std::string value(const char *text, CsvType type, bool is_quoted = false);

static void true_and_false_are_1_and_0(void **)
{
    assert_true(type_of({"TRUE", "false", ""}) == CsvType::integer);
    assert_true(type_of({"true", "maybe"}) == CsvType::text);
    assert_true(type_of({"true", "1"}) == CsvType::text);
    assert_string_equal(value("True", CsvType::integer).c_str(), "1");
    assert_string_equal(value("FALSE", CsvType::number).c_str(), "0");
    assert_string_equal(value("true", CsvType::text).c_str(), "true");
    std::string note = cli::note_of(column_of({"TRUE"}), CsvType::integer, '.');
    assert_true(note.find("stored as 1 and 0") != note.npos);
}

static std::string value(const char *text, CsvType type, bool is_quoted)
{
    return cli::cell_text(cli::value_of({text, is_quoted}, type, '.'));
}

static void values_have_the_type_of_their_column(void **)
{
    // The column converts it, if it has the type REAL.
    assert_true(cli::value_of({"7", true}, CsvType::real, '.').is<std::int64_t>());
    assert_string_equal(value("7", CsvType::integer, true).c_str(), "7");
    assert_string_equal(value("12.50", CsvType::text).c_str(), "12.50");
    assert_string_equal(value("12.50", CsvType::number).c_str(), "12.5");
    assert_string_equal(value("about 7", CsvType::number).c_str(), "about 7");
    assert_true(cli::value_of({"n/a", false}, CsvType::number, '.').is<std::nullptr_t>());
    for (const char *text : {"", "NULL"}) {
        assert_true(
            cli::value_of({text, false}, CsvType::text, '.').is<std::nullptr_t>());
        assert_true(cli::value_of({text, true}, CsvType::text, '.').is<std::string>());
        assert_true(cli::value_of({text, true}, CsvType::real, '.').is<std::nullptr_t>());
    }
}

static char mark_of(const std::vector<Texts> &columns, char delimiter)
{
    std::vector<CsvColumn> all;
    for (const auto &values : columns) {
        all.push_back(column_of(values));
    }
    try {
        return cli::decimal_mark(all, delimiter, '\0');
    } catch (const cli::Failure &) {
        return '?';
    }
}

static void the_numbers_tell_the_decimal_mark(void **)
{
    assert_int_equal(mark_of({{"12.50", "1.234"}}, ','), '.');
    assert_int_equal(mark_of({{"12,50", "1.234"}}, ';'), ',');
    assert_int_equal(mark_of({{"1.234"}, {"0,5"}}, ';'), ',');
    assert_int_equal(mark_of({{"1,234"}, {"0.5"}}, ','), '.');
    assert_int_equal(mark_of({{"31.12"}, {"12,50"}}, ';'), ',');
    assert_int_equal(mark_of({{"1.234"}}, ','), '.');
    assert_int_equal(mark_of({{"1", "2"}}, ';'), ',');
}

static void an_unclear_mark_is_asked(void **)
{
    assert_int_equal(mark_of({{"1.234"}}, ';'), '?');
    assert_int_equal(mark_of({{"1,234"}}, ','), '?');
    assert_int_equal(mark_of({{"1,5"}}, ','), '?'); // a number or a list
    assert_int_equal(mark_of({{"31.12"}, {"12,50"}}, '\t'), '?');
    assert_int_equal(cli::decimal_mark({column_of({"1.234"})}, ';', '.'), '.');
}

static void odd_values_are_told(void **)
{
    auto note = [](const Texts &values) {
        CsvColumn column = column_of(values);
        return cli::note_of(column, cli::type_of(column, '.'), '.');
    };
    assert_string_equal(
        note({"7", "about 7"}).c_str(),
        "line 3: c is 'about 7', which is not a number: the column is text");
    assert_string_equal(note({"7", "n/a"}).c_str(),
                        "line 3: c is 'n/a', which is NULL among numbers");
    assert_int_not_equal(note({"$12.50"}).size(), 0);
    assert_string_equal(note({"01234", "12345"}).c_str(), "");
    assert_string_equal(note({"tea", "7 up", "1984"}).c_str(), "");
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(numbers_as_programs_write_them),
        cmocka_unit_test(what_a_number_would_not_keep_is_text),
        cmocka_unit_test(all_values_decide),
        cmocka_unit_test(true_and_false_are_1_and_0),
        cmocka_unit_test(values_have_the_type_of_their_column),
        cmocka_unit_test(the_numbers_tell_the_decimal_mark),
        cmocka_unit_test(an_unclear_mark_is_asked),
        cmocka_unit_test(odd_values_are_told),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
