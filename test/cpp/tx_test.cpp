// Interactive transactions with a real node.
#include <debros/debros.hpp>

#include <algorithm>

#include "cmocka.hpp"
#include "folder.h"

using debros::Tx;
using debros::TxMode;

static std::string folder;
static std::unique_ptr<debros::Node> node;

static int set_up(void **)
{
    char path[256];
    test_folder_make(path, sizeof(path));
    folder = path;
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
    test_folder_remove(folder.c_str());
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

static bool has_lease(const std::string &ns)
{
    std::vector<debros::Lease> leases = node->status().get().leases;
    return std::any_of(leases.begin(), leases.end(), [&](const debros::Lease &lease) {
        return lease.ns == ns && lease.holder == node->peer_id();
    });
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
        // The third attempt has the lease from its first statement.
        assert_int_equal(has_lease("again"), ++n_runs == 5);
        if (n_runs < 5) {
            sql.exec("UPDATE t SET n = n + 1").get();
        }
        return std::make_unique<int>(n_runs);
    };
    assert_int_equal(error_of([&] { sql.transaction(work, TxMode::read_write, 2); }),
                     DEBROS_ECONFLICT);
    assert_int_equal(n_runs, 2);
    assert_int_equal(*sql.transaction(work), 5);
    assert_int_equal(count(sql), 104);
    auto commits_itself = [&](Tx &tx) {
        tx.run("UPDATE t SET n = n + 1").get();
        tx.commit().get();
        throw debros::Error(DEBROS_ECONFLICT, "of another call");
    };
    assert_int_equal(error_of([&] { sql.transaction(commits_itself); }),
                     DEBROS_ECONFLICT);
    assert_int_equal(count(sql), 105);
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

static void the_mode_says_when_it_takes_the_lease(void **)
{
    struct Case {
        const char *ns;
        TxMode mode;
        bool after_read, after_write;
    };
    for (const Case &c : {Case{"optimistic", TxMode::read_write, false, false},
                          Case{"deferred", TxMode::deferred, false, true},
                          Case{"committed", TxMode::read_committed, false, true},
                          Case{"immediate", TxMode::immediate, true, true}}) {
        Tx tx = counter(c.ns).begin(c.mode).get();
        count(tx);
        assert_int_equal(has_lease(c.ns), c.after_read);
        tx.run("UPDATE t SET n = 1").get();
        assert_int_equal(has_lease(c.ns), c.after_write);
        tx.commit().get();
    }
}

static void read_committed_sees_new_rows_until_for_update(void **)
{
    debros::Sql sql = counter("update");
    Tx tx = sql.begin(TxMode::read_committed).get();
    assert_int_equal(count(tx), 0);
    sql.exec("UPDATE t SET n = 1").get();
    assert_int_equal(count(tx), 1);
    debros::Statement select("SELECT n FROM t");
    tx.run(select, debros::InsertId::hidden, debros::ForUpdate::yes).get();
    assert_true(has_lease("update"));
}

// A write that waited for the lease would time out.
static void its_own_thread_and_callbacks_pass_a_holder(void **)
{
    const char *write = "CREATE TABLE IF NOT EXISTS log(x)";
    std::vector<debros::Sql> sql;
    std::vector<Tx> txs;
    for (const char *ns : {"callback", "future", "blocking"}) {
        sql.push_back(counter(ns));
        node->set_namespace(ns, "max_pause", 300000).get();
        txs.push_back(sql.back().begin(TxMode::immediate).get());
    }
    std::promise<std::future<debros::Rows>> started;
    txs[0].run("UPDATE t SET n = 1").then([&](const debros::Result<debros::Rows> &) {
        started.set_value(sql[0].exec(write).future());
    });
    txs[1].run("UPDATE t SET n = 1").future().get();
    txs[2].run("UPDATE t SET n = 1").get();
    sql[2].exec(write).get();
    sql[1].exec(write).future().get();
    started.get_future().get().get();
    for (Tx &tx : txs) {
        tx.commit().get();
    }
}

static void only_modes_that_check_reads_change_with_the_attempt(void **)
{
    for (TxMode mode : {TxMode::read_write, TxMode::deferred}) {
        assert_true(debros::mode_of_attempt(mode, 2) == mode);
        assert_true(debros::mode_of_attempt(mode, 3) == TxMode::immediate);
    }
    for (TxMode mode : {TxMode::read_only, TxMode::read_committed, TxMode::immediate}) {
        assert_true(debros::mode_of_attempt(mode, 3) == mode);
    }
}

static void a_stale_receipt_is_not_repeated(void **)
{
    debros::Sql sql = counter("streams");
    debros::Streams streams = node->ns("streams").streams();
    streams.create("s").get();
    streams.create_consumer("s", "c").get();
    streams.append("s", "order").get();
    std::string receipt = streams.take("s", "c").get().messages.at(0).receipt;
    int calls = 0;
    auto bill = [&](Tx &tx) {
        calls++;
        tx.append("s", "+mail").get();
        tx.ack(receipt).get();
    };
    sql.transaction(bill);
    assert_int_equal(error_of([&] { sql.transaction(bill); }), DEBROS_ECONFLICT);
    assert_int_equal(calls, 2);
    std::string all;
    auto closed = std::make_shared<std::promise<void>>();
    std::future<void> end = closed->get_future();
    auto collect = [&all, closed](const debros::Event &event) {
        if (event.stream_message) {
            all += event.stream_message->payload;
        } else {
            closed->set_value();
        }
    };
    streams.read("s", collect, {}).get();
    end.get();
    assert_string_equal(all.c_str(), "order+mail");
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(others_see_writes_after_the_commit),
        cmocka_unit_test(the_last_owner_rolls_back),
        cmocka_unit_test(a_read_only_transaction_sees_one_state),
        cmocka_unit_test(a_function_runs_again_after_a_conflict),
        cmocka_unit_test(a_stale_receipt_is_not_repeated),
        cmocka_unit_test(a_hidden_insert_id_does_not_conflict),
        cmocka_unit_test(the_mode_says_when_it_takes_the_lease),
        cmocka_unit_test(read_committed_sees_new_rows_until_for_update),
        cmocka_unit_test(its_own_thread_and_callbacks_pass_a_holder),
        cmocka_unit_test(only_modes_that_check_reads_change_with_the_attempt),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
