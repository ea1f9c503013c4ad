// A real node inside the program: rows, waiting in callbacks, and a second start.
#include <debros/debros.hpp>

#include <cfenv>
#include <cstdlib>
#include <filesystem>

#include "cmocka.hpp"
#include "folder.h"

#include <sys/stat.h>
#ifndef _WIN32
#include <sys/wait.h>
#endif

namespace
{

using debros::Node;
using debros::Rows;
using debros::Value;

std::string folder;

int set_up(void ** /*state*/)
{
    char path[256];
    test_folder_make(path, sizeof(path));
    folder = path;
    return 0;
}

int tear_down(void ** /*state*/)
{
    test_folder_remove(folder.c_str());
    return 0;
}

debros::Config new_cluster(const char *name)
{
    debros::Config config;
    config.data_dir = folder + "/" + name;
    config.listen = {"/ip4/127.0.0.1/tcp/0"};
    debros::init(config);
    return config;
}

Node start(const debros::Config &config)
{
    Node node(config);
    node.start().get();
    return node;
}

template <typename E, typename F> bool throws(F work, std::string_view words)
{
    try {
        work();
    } catch (const E &error) {
        return std::string_view(error.what()).find(words) != std::string_view::npos;
    }
    return false;
}

template <typename F> auto in_callback(Node &node, F work)
{
    auto task = std::make_shared<std::packaged_task<decltype(work())()>>(work);
    auto result = task->get_future();
    node.status().then([task](const auto &) { (*task)(); });
    return result;
}

void a_stream_goes_on_after_a_break(void ** /*state*/)
{
    Node node = start(new_cluster("break"));
    const char *sql = "WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT 5000) "
                      "SELECT i, zeroblob(1000) FROM n";
    debros::Stream rows = node.sql().stream(sql).get();
    std::int64_t expected = 0;
    for (int round = 0; rows.begin() != rows.end() && round < 5000; round++) {
        for (const auto &row : rows) {
            assert_int_equal(row[0].as<std::int64_t>(), expected);
            if (++expected % 7 == 0) {
                break;
            }
        }
        Rows part = round % 50 == 9 ? rows.next().value_or(Rows()) : Rows();
        for (const auto &row : part) {
            assert_int_equal(row[0].as<std::int64_t>(), expected);
            expected++;
        }
    }
    assert_int_equal(expected, 5000);
}

void rows_outlive_their_result(void ** /*state*/)
{
    Node node = start(new_cluster("rows"));
    const std::string title = "The Left Hand of Darkness";
    const debros::Statement select("SELECT ? AS title", {title});
    auto query = [&] { return node.sql().query(select); };
    std::vector<Rows::Row> kept{query().get()[0]};
    for (const auto &row : *query().wait()) {
        kept.push_back(row);
    }
    for (const auto &row : node.sql().stream(select).get()) {
        kept.push_back(row);
    }
    Rows rows = query().get();
    assert_ptr_equal(&rows[0][0], rows.cells.data());
    kept.push_back(rows[0]);
    kept.push_back(Rows(rows)[0]);
    const auto &text = query().get()[0]["title"].as<std::string>();
    rows = node.sql().query("SELECT 'A Wizard of Earthsea, 1968' AS other").get();
    assert_true(text == title);
    assert_int_equal(kept.size(), 5);
    for (const auto &row : kept) {
        assert_true(row["title"] == title);
    }
}

void rows_check_their_index(void ** /*state*/)
{
    Rows rows{{"a", "b"}, {"", ""}, {1, 2, 3, 4}, 2};
    assert_true(rows[1][1] == 4);
    assert_true(throws<std::out_of_range>([&] { rows[0][2]; }, "no column 2"));
    assert_true(throws<std::out_of_range>([&] { rows[2]; }, "no row 2"));
    assert_true(throws<std::out_of_range>([] { Rows()[0]; }, "no row 0"));
}

void a_whole_number_has_both_types(void ** /*state*/)
{
    assert_true(Value(12).as<double>() == 12.0);
    assert_true(Value(-12.0).as<std::int64_t>() == -12);
    for (const Value &value : {Value(12.5), Value(0x1p63), Value(), Value("12")}) {
        assert_true(throws<std::bad_variant_access>([&] { value.as<std::int64_t>(); },
                                                    "not an integer"));
    }
}

void a_callback_waits_for_a_lock_of_another_thread(void ** /*state*/)
{
    Node node = start(new_cluster("lock"));
    debros::Kv kv = node.ns("default").kv();
    debros::Lock held(kv, "lock", std::chrono::hours(1));
    auto seen = in_callback(node, [&] {
        debros::Lock next(kv, "lock");
        return kv.get("a").get().value;
    });
    kv.put("a", "written").get();
    assert_true(held.release());
    assert_true(seen.get() == "written");
}

void the_end_of_a_node_ends_the_wait_of_a_callback(void ** /*state*/)
{
    std::future<bool> has_rows;
    {
        Node node = start(new_cluster("end"));
        has_rows = in_callback(node, [sql = node.sql()] {
            const char *endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i "
                                  "FROM n) SELECT count(*) FROM n";
            return sql.query(endless).wait().has_value();
        });
        node.status().get();
    }
    assert_false(has_rows.get());
}

void an_inline_callback_cannot_wait(void ** /*state*/)
{
    debros::Config config = new_cluster("inline");
    config.inline_callbacks = true;
    Node node = start(config);
    debros::Kv kv = node.ns("default").kv();
    debros::Subscription orders = node.pubsub().subscribe("orders").get();
    auto is_refused = in_callback(node, [&] {
        return throws<debros::Error>([&] { kv.put("a", "1").get(); }, "use then()") &&
               throws<debros::Error>([&] { orders.next(); }, "use then()");
    });
    assert_true(is_refused.get());
    assert_false(kv.exists("a").get());
}

void port_0_is_the_last_port_if_that_is_free(void ** /*state*/)
{
    debros::Config config = new_cluster("ports");
    config.listen.push_back(config.listen[0]);
    config.listen.emplace_back("/ip4/127.0.0.1/udp/0/quic-v1");
    const std::vector<std::string> first = start(config).listen_addrs();
    debros::Config silent = config;
    silent.listen.clear();
    start(silent);
    assert_true(start(config).listen_addrs() == first);

    debros::Config other = new_cluster("other");
    other.listen = {first[0].substr(0, first[0].find("/p2p/"))};
    Node taker = start(other);
    const std::vector<std::string> later = start(config).listen_addrs();
    assert_int_equal(later.size(), first.size());
    assert_int_equal(std::count(later.begin(), later.end(), first[0]), 0);
    assert_int_equal(std::count(later.begin(), later.end(), first[1]), 1);
}

void only_a_token_of_the_own_cluster_is_ignored(void ** /*state*/)
{
    debros::Config config = new_cluster("founder");
    Node founder = start(config);
    config.data_dir = folder + "/joiner";
    config.invite = founder.invite().get();
    const std::vector<std::string> first = start(config).listen_addrs();
    assert_true(start(config).listen_addrs() == first);
    config.data_dir = new_cluster("stranger").data_dir;
    assert_int_equal(Node(config).start().wait().error().err(), DEBROS_EEXISTS);
}

void a_temporary_file_takes_a_backup_and_goes(void ** /*state*/)
{
    Node node = start(new_cluster("temporary"));
    node.sql().exec("CREATE TABLE t(a)").get();
    struct stat info{};
    std::string path;
    {
        debros::detail::TemporaryFile file;
        path = file.path();
        node.backup(debros::Backup{path});
        assert_int_equal(stat(path.c_str(), &info), 0);
    }
    assert_int_equal(stat(path.substr(0, path.rfind('/')).c_str(), &info), -1);
}

void an_assigned_node_ends_before_its_log(void ** /*state*/)
{
    debros::Config config = new_cluster("assigned");
    config.callback_thread = false;
    auto file = std::make_shared<int>();
    std::weak_ptr<int> seen = file;
    config.log = [file = std::move(file)](const debros::LogRecord &) {};
    Node node = start(config);
    config.log = nullptr;
    bool was_whole = false;
    node.status().then([&, old = node.handle()](const auto &) {
        was_whole = !seen.expired() && node.handle() == old;
    });
    node = Node(config);
    assert_true(was_whole && seen.expired());
    node.start().get();
}

void a_text_is_not_cut_at_a_nul(void ** /*state*/)
{
    using namespace std::string_literals;
    Node node = start(new_cluster("cut"));
    node.sql().exec("CREATE TABLE t AS SELECT ? AS a", "a\0b"s).get();
    auto is_refused = [](auto operation) {
        auto result = std::move(operation).wait();
        return !result && result.error().err() == DEBROS_EINVAL;
    };
    const std::string sql = "DELETE FROM t\0 WHERE 0"s;
    const std::string ns = "default\0x"s;
    assert_true(is_refused(node.sql().exec(sql)));
    assert_true(is_refused(node.sql().begin().get().run(sql)));
    assert_true(is_refused(node.ns(ns).kv().put("a", "")));
    assert_true(is_refused(node.set_namespace(ns, "read_only", 1)));
    assert_true(is_refused(node.pubsub().publish("a\0b"s, "")));
    assert_true(is_refused(node.streams().append("s", "", "", "a\0"s)));
    assert_true(node.ns("default\0"s).sql().query("SELECT 1\0\0"s).wait().has_value());
    assert_true(throws<debros::Error>([&] { node.backup({folder + "/b", ns}); }, "NUL"));
    assert_true(node.sql().query("SELECT a FROM t").get()[0][0] == "a\0b"s);
}

void a_time_that_has_passed_ends_the_call(void ** /*state*/)
{
    using namespace std::chrono_literals;
    Node node = start(new_cluster("late"));
    auto endless = node.sql().query("WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL "
                                    "SELECT 1 FROM c) SELECT count(*) FROM c");
    std::chrono::milliseconds left = 10s;
    auto result =
        std::move(endless).timeout(-5ms).wait([&] { return std::exchange(left, 0ms); });
    // The code depends on the step at which the time ends. Only `left` cancels.
    assert_int_not_equal(result.error().err(), DEBROS_ECANCELED);
    assert_int_equal(debros::detail::to_timeout(-1ms), UINT32_MAX);
    assert_false(node.ns("default").kv().watch("quiet").get().next(-5ms).has_value());
}

template <typename T> int status_of(debros::Operation<T> operation)
{
    debros::Result<T> result = std::move(operation).wait();
    return result ? 0 : result.error().err();
}

void a_negative_freshness_is_refused(void ** /*state*/)
{
    using debros::Level;
    using Time = std::chrono::milliseconds;
    Node node = start(new_cluster("fresh"));
    debros::Sql sql = node.sql();
    debros::Statement read("SELECT 1");
    for (Level level : {Level::none, Level::automatic}) {
        for (Time time : {Time{-1}, Time{-(1LL << 32)}, Time::min(), Time::max()}) {
            int status = time.count() < 0 ? DEBROS_EINVAL : 0;
            assert_int_equal(status_of(sql.query(read, level, time)), status);
            assert_int_equal(status_of(sql.run(read, level, time)), status);
            assert_int_equal(status_of(sql.stream(read, level, time)), status);
            assert_int_equal(status_of(sql.schema(level, time)), status);
            assert_int_equal(status_of(sql.describe(read.sql, level, time)), status);
        }
    }
    assert_true(throws<debros::Error>(
        [&] { sql.query(read, Level::none, Time{-5}).get(); }, "freshness is -5 ms"));
    debros::Statement write("CREATE TABLE t(a)");
    assert_int_equal(status_of(sql.run(write, Level::none, Time{-1})), 0);
}

void a_negative_time_does_not_wrap(void ** /*state*/)
{
    Node node = start(new_cluster("negative"));
    debros::Streams streams = node.streams();
    streams.create("s").get();
    streams.create_consumer("s", "c").get();
    streams.append("s", "").get();
    std::string receipt = streams.take("s", "c").get().messages.at(0).receipt;
    for (std::int64_t count : {-1LL, -(1LL << 32), 5000 - (1LL << 32)}) {
        std::chrono::milliseconds time{count};
        std::chrono::seconds ttl{count};
        debros::SubscribeOptions replay;
        replay.since = time;
        for (int status : {
                 status_of(node.pubsub().subscribe("t", replay)),
                 status_of(node.ns("default").kv().put("k", "", time)),
                 status_of(streams.create("s", {time})),
                 status_of(streams.trim("s", time)),
                 status_of(streams.create_consumer("s", "c", {false, time})),
                 status_of(streams.retry(receipt, time)),
                 status_of(node.invite(ttl)),
                 status_of(node.dht().put("k", "", ttl)),
                 status_of(node.access_code("default", "reader", 1, ttl)),
                 status_of(node.http_token("default", "reader", "", ttl)),
             }) {
            assert_true(status == DEBROS_EINVAL || status == DEBROS_ELIMIT);
        }
    }
}

void a_negative_setting_does_not_wrap(void ** /*state*/)
{
    using Time = std::chrono::milliseconds;
    const debros::Config valid = new_cluster("settings");
    int n_times = 0;
    debros::detail::for_each_setting([&](const char *name, auto member, auto... /*out*/) {
        if constexpr (std::is_same_v<decltype(member), Time debros::Config::*>) {
            for (Time time : {Time{-2}, Time{1000 - (1LL << 32)}, Time::min()}) {
                debros::Config config = valid;
                config.*member = time;
                assert_true(throws<debros::Error>([&] { debros::check(config); }, name));
            }
            n_times++;
        }
    });
    assert_true(n_times > 0);
    debros::Config patient = valid;
    patient.request_timeout = Time{-1};
    assert_int_equal(debros::detail::ConfigView(patient, nullptr).get()->request_timeout,
                     UINT32_MAX);
}

void an_end_that_was_not_started_still_happens(void ** /*state*/)
{
    Node node = start(new_cluster("unstarted"));
    debros::Sql sql = node.sql();
    sql.exec("CREATE TABLE t(a)").get();
    debros_tx id = 0;
    auto insert = [&id](debros::Tx &tx, int a) -> debros::Tx & {
        id = tx.id();
        tx.run("INSERT INTO t VALUES (?)", a).get();
        return tx;
    };
    sql.transaction([&](debros::Tx &tx) { (void)insert(tx, 1).commit(); });
    sql.transaction([&](debros::Tx &tx) { insert(tx, 2).commit().get(); });
    sql.transaction([&](debros::Tx &tx) { return insert(tx, 4).commit(); }).get();
    sql.transaction([&](debros::Tx &tx) { (void)insert(tx, 8).rollback(); });
    int n_runs = 0;
    try {
        sql.transaction([&](debros::Tx &tx) {
            n_runs++;
            debros::Tx(std::move(tx)).commit().get();
            throw debros::Error(DEBROS_ECONFLICT, "of a later call");
        });
    } catch (const debros::Error &) {
        assert_int_equal(n_runs, 1);
    }
    try {
        sql.transaction(
            [&](debros::Tx &tx) { debros::Tx other = std::move(insert(tx, 16)); });
        fail();
    } catch (const debros::Error &error) {
        assert_int_equal(error.err(), DEBROS_ESTATE);
    }
    assert_true(sql.query("SELECT sum(a) FROM t").get()[0][0] == 7);
    assert_false(debros_tx_is_open(node.handle(), id));
}

void a_full_node_takes_the_end_of_a_transaction(void ** /*state*/)
{
    debros::Config config = new_cluster("full");
    config.callback_thread = false;
    config.max_pending = 1;
    Node node = start(config);
    debros::Tx kept = node.sql().begin().get();
    debros_tx id = 0;
    {
        debros::Tx tx = node.sql().begin().get();
        id = tx.id();
        node.status().then([](const auto &) {});
        assert_int_equal(tx.run("SELECT 1").wait().error().err(), DEBROS_EBUSY);
    }
    assert_true(kept.commit().wait().has_value());
    assert_false(debros_tx_is_open(node.handle(), id));
}

void a_lock_has_nothing_to_do_with_callbacks(void ** /*state*/)
{
    debros::Config config = new_cluster("slow");
    for (bool has_thread : {true, false}) {
        config.callback_thread = has_thread;
        Node node = start(config);
        debros::Kv kv = node.ns("default").kv();
        debros::Lock lock(kv, "lock", std::chrono::hours(1));
        std::promise<void> lost;
        lock.on_lost([&] { lost.set_value(); });
        auto has_heard = in_callback(node, [&] {
            kv.remove("lock").then([](const auto &) {});
            return lost.get_future().wait_for(std::chrono::seconds(10)) ==
                   std::future_status::ready;
        });
        if (!has_thread) { // meanwhile the thread of the lock makes its first calls
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
            node.status().get();
        }
        assert_true(has_heard.get());
    }
}

void an_exception_of_progress_cancels_the_backup(void ** /*state*/)
{
    Node node = start(new_cluster("progress"));
    node.sql().exec("CREATE TABLE t AS SELECT zeroblob(2000000)").get();
    const std::string target = folder + "/target";
    assert_true(std::filesystem::create_directory(target));
    debros::Backup backup{target + "/a.db"};
    backup.progress = [](std::uint64_t bytes, std::uint64_t) {
        return bytes == 0 ? true : throw std::range_error("enough");
    };
    assert_true(throws<std::range_error>([&] { node.backup(backup); }, "enough"));
    assert_true(std::filesystem::is_empty(target));
    node.backup({backup.path});
}

void a_result_in_a_forked_child_is_an_error(void ** /*state*/)
{
#ifndef _WIN32
    Node node = start(new_cluster("fork"));
    debros::Stream rows = node.sql().stream("SELECT 1").get();
    pid_t child = fork();
    if (child == 0) {
        _exit(throws<debros::Error>([&] { rows.next(); }, "fork()") ? 0 : 1);
    }
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
#endif
}

void a_stream_keeps_its_error(void ** /*state*/)
{
    Node node = start(new_cluster("error"));
    const char *sql = "WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n) "
                      "SELECT iif(i < 200000, i, json('{')) FROM n";
    debros::Stream rows = node.sql().stream(sql).get();
    auto count = [&] { return std::distance(rows.begin(), rows.end()); };
    assert_true(throws<debros::Error>(count, "JSON"));
    assert_true(throws<debros::Error>(count, "JSON"));
    assert_true(throws<debros::Error>([&] { rows.next(); }, "JSON"));
}

std::uint32_t reached(Node &node)
{
    return node.pubsub().publish("jobs", "x").get().subscribers;
}

void an_assignment_closes_the_old_subscription(void ** /*state*/)
{
    Node node = start(new_cluster("replaced"));
    debros::Subscription current = node.pubsub().subscribe("jobs").get();
    debros::Subscription fresh = node.pubsub().subscribe("jobs").get();
    current = std::move(fresh);
    assert_int_equal(reached(node), 1);
    assert_true(current.next().value().type == DEBROS_EVENT_MESSAGE);
}

// `first` runs while the operation is under way.
template <typename T, typename F> void interrupt(debros::Operation<T> operation, F first)
{
    auto patience = [&]() -> std::chrono::milliseconds {
        first();
        throw std::range_error("signal");
    };
    auto wait = [&] { (void)std::move(operation).wait(patience); };
    assert_true(throws<std::range_error>(wait, "signal"));
}

void an_interrupted_wait_leaves_nothing_open(void ** /*state*/)
{
    Node node = start(new_cluster("interrupted"));
    auto until_subscribed = [&] {
        for (int i = 0; i < 10000 && node.pubsub().topics().get().empty(); i++) {
        }
    };
    interrupt(node.pubsub().subscribe("jobs"), until_subscribed);
    assert_int_equal(reached(node), 0);
    std::atomic<int> n_events{0};
    auto count = [&](const auto &) { n_events++; };
    interrupt(node.pubsub().subscribe("jobs", count), until_subscribed);
    assert_int_equal(reached(node), 0);
    assert_int_equal(n_events, 0);

    debros::Transaction batch = node.sql().transaction();
    batch.add("INSERT INTO missing VALUES(1)");
    interrupt(batch.commit(), [] {});
    assert_true(throws<debros::Error>([&] { batch.commit().get(); }, "add them again"));
}

void a_canceled_reader_leaves_the_node_usable(void ** /*state*/)
{
#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__) // see borrow_test.c
    Node node = start(new_cluster("canceled"));
    debros::Subscription jobs = node.pubsub().subscribe("jobs").get();
    std::thread reader([&] { jobs.next(); });
    assert_int_equal(pthread_cancel(reader.native_handle()), 0);
    reader.join();
    assert_int_equal(reached(node), 1);
    assert_true(jobs.next().has_value());
#endif
}

void a_lock_with_late_answers_keeps_its_patience(void ** /*state*/)
{
    using std::chrono::milliseconds;
    int n_delays = 100;
    std::function<void()> delay;
    debros::Config config = new_cluster("answers");
    config.callback_thread = false; // Each wait runs the callbacks before its answer.
    Node node = start(config);
    delay = [&] {
        node.status().then([&](const auto &) {
            if (--n_delays > 0) {
                std::this_thread::sleep_for(milliseconds(110));
                delay();
            }
        });
    };
    delay();
    auto take = [&] {
        debros::Lock(node.ns("default").kv(), "lock", milliseconds(100), milliseconds(0));
    };
    bool has_given_up = throws<debros::Error>(take, "give it more than 100 ms");
    n_delays = 0;
    assert_true(has_given_up);
}

void the_program_does_not_set_how_a_node_rounds(void ** /*state*/)
{
    assert_int_equal(std::fesetround(FE_UPWARD), 0);
    Node node = start(new_cluster("rounding"));
    node.sql().exec("CREATE TABLE t AS SELECT ? + ? AS sum", 1.0, 1e-30).get();
    // In the default mode, this thread would run it.
    const debros::Statement read("SELECT sum + 1e-30 FROM t");
    Rows rows = node.sql().query(read, debros::Level::none).get();
    assert_int_equal(std::fesetround(FE_TONEAREST), 0);
    assert_true(rows[0][0].as<double>() == 1.0);
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_goes_on_after_a_break),
        cmocka_unit_test(rows_outlive_their_result),
        cmocka_unit_test(rows_check_their_index),
        cmocka_unit_test(a_whole_number_has_both_types),
        cmocka_unit_test(a_callback_waits_for_a_lock_of_another_thread),
        cmocka_unit_test(the_end_of_a_node_ends_the_wait_of_a_callback),
        cmocka_unit_test(an_inline_callback_cannot_wait),
        cmocka_unit_test(port_0_is_the_last_port_if_that_is_free),
        cmocka_unit_test(only_a_token_of_the_own_cluster_is_ignored),
        cmocka_unit_test(a_temporary_file_takes_a_backup_and_goes),
        cmocka_unit_test(an_assigned_node_ends_before_its_log),
        cmocka_unit_test(a_text_is_not_cut_at_a_nul),
        cmocka_unit_test(a_time_that_has_passed_ends_the_call),
        cmocka_unit_test(a_negative_freshness_is_refused),
        cmocka_unit_test(a_negative_time_does_not_wrap),
        cmocka_unit_test(a_negative_setting_does_not_wrap),
        cmocka_unit_test(an_end_that_was_not_started_still_happens),
        cmocka_unit_test(a_full_node_takes_the_end_of_a_transaction),
        cmocka_unit_test(a_lock_has_nothing_to_do_with_callbacks),
        cmocka_unit_test(an_exception_of_progress_cancels_the_backup),
        cmocka_unit_test(a_result_in_a_forked_child_is_an_error),
        cmocka_unit_test(a_stream_keeps_its_error),
        cmocka_unit_test(an_assignment_closes_the_old_subscription),
        cmocka_unit_test(an_interrupted_wait_leaves_nothing_open),
        cmocka_unit_test(a_canceled_reader_leaves_the_node_usable),
        cmocka_unit_test(a_lock_with_late_answers_keeps_its_patience),
        cmocka_unit_test(the_program_does_not_set_how_a_node_rounds),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
