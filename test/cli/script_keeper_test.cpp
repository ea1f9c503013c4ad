#include "sqltext/script_keeper.hpp"

#include "cmocka.hpp"

// How many statements go together, for each time that some are sent.
static std::string groups(const std::vector<std::string> &statements)
{
    cli::ScriptKeeper keeper;
    std::string out;
    for (const auto &statement : statements) {
        if (keeper.add(session::parse(statement))) {
            out += std::to_string(keeper.all().size()) + " ";
        }
    }
    return out + (keeper.is_empty() ? "" : "...");
}

static void what_belongs_together_is_kept(void **)
{
    assert_string_equal(
        groups({"SELECT 1", "begin", "SELECT 2", "Commit", "SELECT 3"}).c_str(),
        "1 3 1 ");
    assert_string_equal(
        groups({"BEGIN", "SELECT 2", "ROLLBACK TO a", "ROLLBACK"}).c_str(), "4 ");
    assert_string_equal(
        groups({"PRAGMA foreign_keys = OFF", "BEGIN TRANSACTION", "SELECT 1", "COMMIT"})
            .c_str(),
        "1 3 ");
    assert_string_equal(groups({"PRAGMA foreign_keys=0", "DELETE FROM t",
                                "PRAGMA foreign_keys=ON", "PRAGMA foreign_keys"})
                            .c_str(),
                        "1 2 1 ");
    assert_string_equal(groups({"COMMIT", "BEGIN"}).c_str(), "1 ...");
}

static void writes_without_foreign_keys_wait_for_the_end(void **)
{
    assert_string_equal(groups({"pragma main.foreign_keys('no')", "SELECT 1",
                                "DROP TABLE t", "SELECT 1",
                                "PRAGMA foreign_keys = /* on */ yes", "DROP TABLE t"})
                            .c_str(),
                        "1 1 3 1 ");
    assert_string_equal(
        groups({"BEGIN", "PRAGMA foreign_keys=0", "COMMIT", "DROP TABLE t"}).c_str(),
        "3 1 ");
}

static void a_savepoint_can_begin_the_transaction(void **)
{
    assert_string_equal(
        groups({"SAVEPOINT a", "savepoint A", "RELEASE a", "ROLLBACK TO a", "RELEASE b",
                "release savepoint [a]", "SELECT 1"})
            .c_str(),
        "8 1 ");
    assert_string_equal(groups({"SAVEPOINT a", "ROLLBACK /* to */"}).c_str(), "3 ");
    assert_string_equal(groups({"BEGIN", "SAVEPOINT a", "RELEASE a"}).c_str(), "...");
}

static void a_missing_semicolon_ends_nothing(void **)
{
    for (const char *sql :
         {"COMMIT DELETE FROM t", "ROLLBACK TO", "'END'", "END '", ""}) {
        assert_true(session::parse(sql)->kind == session::Kind::ordinary);
    }
    assert_true(session::parse("begin immediate transaction t")->kind ==
                session::Kind::begin);
}

static bool is_immediate(const char *sql)
{
    return session::parse(sql)->begin == session::Begin::immediate;
}

static void begin_says_when_it_takes_the_lease(void **)
{
    assert_true(is_immediate("begin immediate"));
    assert_true(is_immediate("BEGIN /**/ EXCLUSIVE TRANSACTION"));
    assert_false(is_immediate("BEGIN"));
    assert_false(is_immediate("BEGIN DEFERRED TRANSACTION immediate"));
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(what_belongs_together_is_kept),
        cmocka_unit_test(writes_without_foreign_keys_wait_for_the_end),
        cmocka_unit_test(a_savepoint_can_begin_the_transaction),
        cmocka_unit_test(a_missing_semicolon_ends_nothing),
        cmocka_unit_test(begin_says_when_it_takes_the_lease),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
