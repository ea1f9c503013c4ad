#include "output/output.hpp"

#include "cmocka.hpp"

#include <clocale>

#include <cmath>
#include <iterator>

using cli::Cell;
using cli::Format;
using cli::Sheet;
using debros::Value;

static const Sheet sheet{
    {"id", "name"}, {Value(9007199254740993), Value("cup"), Value(), Value("a,\"b\"")}};

static void json_is_an_array_of_objects(void **)
{
    assert_string_equal(render(Format::json, sheet).c_str(),
                        "[{\"id\": 9007199254740993, \"name\": \"cup\"},\n"
                        " {\"id\": null, \"name\": \"a,\\\"b\\\"\"}]\n");
    assert_string_equal(render(Format::json, Sheet{{"a"}, {}}).c_str(), "[]\n");
}

static void jsonl_is_an_object_in_each_line(void **)
{
    assert_string_equal(render(Format::jsonl, sheet).c_str(),
                        "{\"id\": 9007199254740993, \"name\": \"cup\"}\n"
                        "{\"id\": null, \"name\": \"a,\\\"b\\\"\"}\n");
    assert_string_equal(render(Format::jsonl, Sheet{{"a"}, {}}).c_str(), "");
}

static void csv_follows_rfc_4180(void **)
{
    assert_string_equal(render(Format::csv, sheet).c_str(),
                        "id,name\r\n9007199254740993,cup\r\nNULL,\"a,\"\"b\"\"\"\r\n");
    Sheet odd{{"a,b"}, {Value(""), Value("NULL"), Value(), Value("x\ny"), Value("x\r")}};
    assert_string_equal(render(Format::csv, odd).c_str(),
                        "\"a,b\"\r\n\"\"\r\n\"NULL\"\r\nNULL\r\n\"x\ny\"\r\n\"x\r\"\r\n");
}

static void safe_csv_has_no_formulas(void **)
{
    Sheet risky{{"=a"},
                {Value("=1+1"), Value("+1"), Value("-1"), Value("@x"), Value("\tx"),
                 Value("\rx"), Value(" =x"), Value("\uff1dx"), cli::Bytes{"=x"},
                 cli::List{"=x"}, Value("a;=x"), Value(-1), Value(-0.5), Value("a=b")}};
    assert_string_equal(render(Format::safe_csv, risky).c_str(),
                        "'=a\r\n'=1+1\r\n'+1\r\n'-1\r\n'@x\r\n\"'\tx\"\r\n\"'\rx\"\r\n"
                        "' =x\r\n'\uff1dx\r\n'=x\r\n'=x\r\n\"a;=x\"\r\n-1\r\n-0.5\r\n"
                        "a=b\r\n");
    Sheet one{{"a"}, {Value("=1")}};
    assert_string_equal(render_more(Format::safe_csv, one).c_str(), "'=1\r\n");
    assert_string_equal(render(Format::csv, one).c_str(), "a\r\n=1\r\n");
}

static void rows_follow_rows(void **)
{
    Sheet more{{"id", "name"}, {Value(3), Value("tea")}};
    Sheet all = sheet;
    all.cells.insert(all.cells.end(), more.cells.begin(), more.cells.end());
    for (Format format : {Format::csv, Format::jsonl, Format::line}) {
        assert_true(has_parts(format));
        assert_string_equal((render(format, sheet) + render_more(format, more)).c_str(),
                            render(format, all).c_str());
    }
    assert_false(has_parts(Format::table) || has_parts(Format::json));
}

static void a_table_aligns_numbers_to_the_right(void **)
{
    Sheet numbers{{"n", "name"}, {Value(1), Value("a"), Value(100), Value("b")}};
    assert_string_equal(render(Format::table, numbers).c_str(),
                        "  n name\n  1 a\n100 b\n");
    assert_string_equal(render(Format::table, Sheet{{"a", "b"}, {}}).c_str(), "a b\n");
    assert_string_equal(render(Format::table, Sheet{}).c_str(), "");
    Sheet empty{{"a"}, {Value("")}};
    assert_string_equal(render(Format::table, empty).c_str(), "a\n\n");
    Sheet nulls{{"n"}, {Value(), Value(12345)}};
    assert_string_equal(render(Format::table, nulls).c_str(), "    n\n NULL\n12345\n");
}

static void a_table_knows_widths_and_escapes_for_a_pipe(void **)
{
    assert_non_null(std::setlocale(LC_CTYPE, "C.UTF-8"));
    Sheet sheet{{"a", "b"},
                {Value("表e\u0301"), Value("\\x\\n"), Value("\t"), Value("\u2028")}};
    assert_string_equal(render(Format::table, sheet).c_str(),
                        "a    b\n表e\u0301  \\x5cx\\n\n\\x09 \\xe2\\x80\\xa8\n");
}

static void a_record_stands_upright_in_a_table(void **)
{
    Sheet record{{"node_id", "up"}, {Value("x"), true}};
    assert_string_equal(render_record(Format::table, record).c_str(),
                        "field   value\nnode_id x\nup      yes\n");
    assert_string_equal(render_record(Format::json, record).c_str(),
                        "{\"node_id\": \"x\", \"up\": true}\n");
}

static void reals_read_back_as_themselves(void **)
{
    const std::pair<double, const char *> reals[] = {{0.1, "0.1"},
                                                     {1.0, "1.0"},
                                                     {1e300, "1e+300"},
                                                     {0.1 + 0.2, "0.30000000000000004"}};
    for (const auto &[real, text] : reals) {
        assert_string_equal(cli::cell_text(Value(real)).c_str(), text);
    }
    assert_string_equal(cli::cell_json(Value(0.1)).c_str(), "0.1");
    assert_string_equal(cli::cell_json(Value(1.0)).c_str(), "1.0");
    assert_string_equal(cli::cell_json(Value(HUGE_VAL)).c_str(), "\"Infinity\"");
    assert_string_equal(cli::cell_json(Value(INT64_MIN)).c_str(), "-9223372036854775808");
}

static void blobs_are_hex_for_people_and_bad_text_is_repaired(void **)
{
    assert_string_equal(cli::cell_text(Value(debros::Blob{{0, 171}})).c_str(), "00ab");
    assert_string_equal(cli::cell_json(Value(debros::Blob{{0, 171}})).c_str(),
                        "\"AKs=\"");
    assert_string_equal(cli::json_string("a\xff z\xc3\xa9").c_str(),
                        "\"a\xEF\xBF\xBD z\xc3\xa9\"");
    assert_string_equal(cli::json_string(std::string("a\0b", 3)).c_str(),
                        "\"a\\u0000b\"");
    Cell list = cli::List{"x", "y"};
    assert_string_equal(cli::cell_json(list).c_str(), "[\"x\",\"y\"]");
    assert_string_equal(cli::cell_text(list).c_str(), "x y");
}

static void numbers_stand_in_a_row(void **)
{
    Cell numbers = cli::Numbers{3, 0, -1};
    assert_string_equal(cli::cell_json(numbers).c_str(), "[3, 0, -1]");
    assert_string_equal(cli::cell_text(numbers).c_str(), "3 0 -1");
    assert_string_equal(cli::cell_json(Cell(cli::Numbers{})).c_str(), "[]");
}

static void times_are_utc_and_never_is_null(void **)
{
    using debros::UnixTime;
    using std::chrono::milliseconds;
    Value time = cli::time_value(UnixTime(milliseconds(1764358320999)));
    assert_string_equal(time.as<std::string>().c_str(), "2025-11-28T19:32:00Z");
    assert_true(cli::time_value(UnixTime()).is_null());
    assert_string_equal(cli::time_value(UnixTime::max()).as<std::string>().c_str(),
                        "9999-12-31T23:59:59Z");
}

static void a_terminal_gets_no_control_characters(void **)
{
    const std::pair<const char *, const char *> texts[] = {
        {"a\tb\n", "a\tb\n"}, {"", ""},
        {"a\1", "6101"},      {"\xff", "ff"},
        {"\x7f", "7f"},       {"gr\xc3\xbc\xc3\x9f", "gr\xc3\xbc\xc3\x9f"}};
    for (const auto &[bytes, text] : texts) {
        assert_string_equal(cli::cell_text(cli::Bytes{bytes}).c_str(), text);
    }
}

// Programs can tell each of these from the others.
static void what_is_not_text_is_marked(void **)
{
    const Cell cells[] = {cli::Bytes{"\x01\xff"},
                          cli::Bytes{"01ff"},
                          cli::Bytes{"\x1b[31mred"},
                          cli::Bytes{std::string("a\0b", 3)},
                          Value(debros::Blob{{'a'}}),
                          Value("a"),
                          Value("\xff"),
                          cli::List{"k=v", "x=\xff"},
                          Value("blob:01"),
                          Value("text:a,b"),
                          cli::Absent()};
    const char *const json[] = {"{\"v_base64\": \"Af8=\"}",
                                "{\"v\": \"01ff\"}",
                                "{\"v\": \"\\u001B[31mred\"}",
                                "{\"v_base64\": \"YQBi\"}",
                                "{\"v_base64\": \"YQ==\"}",
                                "{\"v\": \"a\"}",
                                "{\"v_base64\": \"/w==\"}",
                                "{\"v_base64\": [\"az12\",\"eD3/\"]}",
                                "{\"v\": \"blob:01\"}",
                                "{\"v\": \"text:a,b\"}",
                                "{}"};
    const char *const csv[] = {
        "blob:01ff", "01ff",       "\x1b[31mred", "blob:610062",  "blob:61", "a",
        "\xff",      "k=v x=\xff", "\"blob:01\"", "\"text:a,b\"", ""};
    for (size_t i = 0; i < std::size(cells); i++) {
        Sheet one{{"v"}, {cells[i]}};
        assert_string_equal(cli::json_object(one, 0).c_str(), json[i]);
        assert_string_equal(cli::csv_rows(Format::csv, one).c_str(),
                            (csv[i] + std::string("\r\n")).c_str());
    }
    Sheet both{{"v", "v_base64"}, {cli::Bytes{"\xff"}, Value("x")}};
    assert_string_equal(cli::json_object(both, 0).c_str(),
                        "{\"v_base64_2\": \"/w==\", \"v_base64\": \"x\"}");
}

static void columns_of_one_name_get_numbers(void **)
{
    debros::Rows rows;
    rows.columns = {"id", "id", "id_2", "id"};
    rows.cells = {Value(1), Value(2), Value(3), Value(4)};
    rows.n_rows = 1;
    Sheet out = cli::sheet_of(rows);
    const char *const expected[] = {"id", "id_3", "id_2", "id_4"};
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(out.columns[i].c_str(), expected[i]);
    }
}

static void numbers_beyond_sqlite_s_are_text(void **)
{
    assert_string_equal(cli::cell_text(cli::integer(INT64_MAX)).c_str(),
                        "9223372036854775807");
    assert_string_equal(cli::cell_json(cli::integer(UINT64_MAX)).c_str(),
                        "\"18446744073709551615\"");
}

static void one_is_singular(void **)
{
    assert_string_equal(cli::plural(0, "bucket").c_str(), "0 buckets");
    assert_string_equal(cli::plural(1, "bucket").c_str(), "1 bucket");
    assert_string_equal(cli::plural(2, "bucket").c_str(), "2 buckets");
}

static void people_have_a_choice(void **)
{
    std::setlocale(LC_CTYPE, "C.UTF-8");
    cli::Sheet sheet{{"n", "text"}, {debros::Value(7), debros::Value("a|b\nü"),
                                     debros::Value(10), debros::Value("日")}};
    assert_string_equal(cli::render(cli::Format::box, sheet).c_str(),
                        "┌────┬───────┐\n│ n  │ text  │\n├────┼───────┤\n│  7 │ a|b␤ü │\n"
                        "│ 10 │ 日    │\n└────┴───────┘\n");
    assert_string_equal(cli::render(cli::Format::markdown, sheet).c_str(),
                        "| n   | text      |\n|-----|-----------|\n"
                        "|   7 | a\\|b<br>ü |\n|  10 | 日        |\n");
    assert_string_equal(cli::render(cli::Format::line, sheet).c_str(),
                        "   n = 7\ntext = a|b\nü\n\n   n = 10\ntext = 日\n");
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(json_is_an_array_of_objects),
        cmocka_unit_test(jsonl_is_an_object_in_each_line),
        cmocka_unit_test(csv_follows_rfc_4180),
        cmocka_unit_test(safe_csv_has_no_formulas),
        cmocka_unit_test(a_table_aligns_numbers_to_the_right),
        cmocka_unit_test(a_table_knows_widths_and_escapes_for_a_pipe),
        cmocka_unit_test(a_record_stands_upright_in_a_table),
        cmocka_unit_test(reals_read_back_as_themselves),
        cmocka_unit_test(blobs_are_hex_for_people_and_bad_text_is_repaired),
        cmocka_unit_test(numbers_stand_in_a_row),
        cmocka_unit_test(times_are_utc_and_never_is_null),
        cmocka_unit_test(a_terminal_gets_no_control_characters),
        cmocka_unit_test(what_is_not_text_is_marked),
        cmocka_unit_test(columns_of_one_name_get_numbers),
        cmocka_unit_test(numbers_beyond_sqlite_s_are_text),
        cmocka_unit_test(one_is_singular),
        cmocka_unit_test(people_have_a_choice),
        cmocka_unit_test(rows_follow_rows),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
