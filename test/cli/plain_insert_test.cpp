#include "load/plain_insert.hpp"

#include "cmocka.hpp"

static void literals_become_parameters(void **)
{
    cli::PlainInsert insert;
    assert_true(cli::read_plain_insert(
        insert, "INSERT INTO \"a b\" VALUES(-7,'it''s', X'0aFf',NULL,-1.5e+300,'')"));
    assert_string_equal(insert.sql.c_str(),
                        "INSERT INTO \"a b\" VALUES(?,?,?,?,CAST(? AS REAL),?)");
    assert_int_equal(insert.params.size(), 6);
    assert_int_equal(insert.params[0].as<std::int64_t>(), -7);
    assert_true(insert.params[1].as<std::string>() == "it's");
    assert_memory_equal(std::get<debros::Blob>(insert.params[2].variant()).bytes.data(),
                        "\x0a\xff", 2);
    assert_true(insert.params[4].as<std::string>() == "-1.5e+300");
}

static void other_forms_are_left_to_sqlite(void **)
{
    cli::PlainInsert insert;
    for (std::string rest : {"",
                             ")",
                             "1",
                             "1,)",
                             "1+1)",
                             "1),(2)",
                             "1) RETURNING *",
                             "0x10)",
                             "1e5)",
                             "1.0e+)",
                             "9223372036854775808)",
                             "--1)",
                             "'a)",
                             "'a'')",
                             "'a'||'b')",
                             "X'0')",
                             "X'0g')",
                             "X'00",
                             "NULLIF(1,2))",
                             "?)",
                             "Inf)"}) {
        assert_false(cli::read_plain_insert(insert, "INSERT INTO t VALUES(" + rest));
    }
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(literals_become_parameters),
        cmocka_unit_test(other_forms_are_left_to_sqlite),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
