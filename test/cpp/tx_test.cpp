// Interactive transactions with a real node.
#include <debros/debros.hpp>

#include <filesystem>
#include <stdlib.h>

#include "cmocka.hpp"

using debros::Tx;
using debros::TxMode;

static std::string folder;
static std::unique_ptr<debros::Node> node;

static int set_up(void **)
{
    char path[] = "/tmp/debros-cpp-XXXXXX";
    folder = mkdtemp(path);
    debros::Config config;
    config.data_dir = folder + "/node";
    debros::init(config);
    node = std::make_unique<debros::Node>(config);
    node->start().get();
    return 0;
}

static int tear_down(void **)
{
    node.reset();
    std::filesystem::remove_all(folder);
    return 0;
}

static debros::Sql counter(const char *ns)
{
    node->create_namespace(ns).get();
    debros::Sql sql = node->ns(ns).sql();
    sql.exec("CREATE TABLE t AS SELECT 0 AS n").get();
    return sql;
}

template <typename From> static std::int64_t count(const From &from)
{
    return from.run("SELECT n FROM t").get()[0][0].template as<std::int64_t>();
}

template <typename F> static int error_of(F work)
{
    try {
        work();
    } catch (const debros::Error &error) {
        return error.err();
    }
    return 0;
}

static void others_see_writes_after_the_commit(void **)
{
    debros::Sql sql = counter("commit");
    Tx tx = sql.begin().get();
    tx.run("UPDATE t SET n = ?", 5).get();
    auto failed = tx.run(std::vector<debros::Statement>{{"SELECT 1"}, {"wrong"}}).wait();
    assert_int_equal(failed.error().statement(), 2);
    assert_int_equal(count(tx), 5);
    assert_int_equal(count(sql), 0);
    assert_true(tx.commit().get() > 0);
    assert_int_equal(count(sql), 5);
}

static void the_last_owner_rolls_back(void **)
{
    debros::Sql sql = counter("owner");
    Tx tx = sql.begin().get();
    debros::TxRef replaced(node->handle(), tx.id());
    tx.run("UPDATE t SET n = 1").get();
    tx = sql.begin().get();
    assert_int_equal(error_of([&] { replaced.commit().get(); }), DEBROS_ESTATE);
    assert_int_equal(count(tx), 0);
}

static void a_read_only_transaction_sees_one_state(void **)
{
    debros::Sql sql = counter("snapshot");
    auto work = [&](Tx &tx) {
        assert_int_equal(count(tx), 0);
        sql.exec("UPDATE t SET n = 1").get();
        assert_int_equal(count(tx), 0);
        tx.run("DELETE FROM t").get();
    };
    assert_int_equal(error_of([&] { sql.transaction(work, TxMode::read_only); }),
                     DEBROS_EACCES);
}

static void a_function_runs_again_after_a_conflict(void **)
{
    debros::Sql sql = counter("again");
    int n_runs = 0;
    auto work = [&](Tx &tx) {
        tx.run("UPDATE t SET n = ?", count(tx) + 100).get();
        if (++n_runs < 5) {
            sql.exec("UPDATE t SET n = n + 1").get();
        }
        return std::make_unique<int>(n_runs);
    };
    assert_int_equal(error_of([&] { sql.transaction(work, TxMode::read_write, 2); }),
                     DEBROS_ECONFLICT);
    assert_int_equal(n_runs, 2);
    assert_int_equal(*sql.transaction(work), 5);
    assert_int_equal(count(sql), 104);
}

static void a_hidden_insert_id_does_not_conflict(void **)
{
    debros::Sql sql = counter("hidden");
    debros::Statement insert("INSERT INTO t VALUES (1)");
    Tx sees = sql.begin().get();
    Tx hides = sql.begin().get();
    sees.run(insert).get();
    hides.run(insert, debros::InsertId::hidden).get();
    sql.exec(insert).get();
    assert_int_equal(error_of([&] { sees.commit().get(); }), DEBROS_ECONFLICT);
    assert_int_equal(hides.commit_result().get().last_insert_id, 3);
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(others_see_writes_after_the_commit),
        cmocka_unit_test(the_last_owner_rolls_back),
        cmocka_unit_test(a_read_only_transaction_sees_one_state),
        cmocka_unit_test(a_function_runs_again_after_a_conflict),
        cmocka_unit_test(a_hidden_insert_id_does_not_conflict),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
