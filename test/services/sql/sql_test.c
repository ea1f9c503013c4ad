/* The machine without a route: what waits, what is refused, what ends in time. */
#include "test.h"

#include "crypto/system.h"
#include "sql/replica.h"
#include "sql/router.h"
#include "sql/sql.h"

static struct dbr_rng rng;
static struct dbr_swarm *swarm;
static struct dbr_router *router;
static struct dbr_sql *sql;
static struct dbr_keypair key;
static struct dbr_access table;

static int up(void **state)
{
    struct dbr_swarm_protocol protocol = {"/debros/sql/1.0.0", DBR_PEER_CLIENT, 1000,
                                          2000};
    struct dbr_swarm_config config = {
        .identity = &key, .agent = "t", .protocols = &protocol, .n_protocols = 1};
    (void)state;
    dbr_rng_seed(&rng, 1);
    const struct dbr_router_config router_config = {.access = &table};
    assert_int_equal(dbr_router_create(&router, &router_config), 0);
    dbr_keypair_generate(&key, &rng);
    dbr_swarm_limits_default(&config.limits);
    table = (struct dbr_access){0};
    static const int64_t wall_ms;
    struct dbr_sql_config sql_config = {
        .rng = &rng, .access = &table, .limits = {.pending = 2}};
    assert_int_equal(dbr_swarm_create(&swarm, &config, &rng, 0), 0);
    sql_config.swarm = swarm;
    sql_config.wall_ms = &wall_ms;
    return dbr_sql_create(&sql, router, &sql_config);
}

static int down(void **state)
{
    (void)state;
    dbr_sql_destroy(sql);
    dbr_router_destroy(router);
    dbr_swarm_destroy(swarm);
    return 0;
}

static int exec(uint64_t token, const char *ns, dbr_time deadline)
{
    debros_statement statement = {.sql = "SELECT 1"};
    return dbr_sql_exec(sql, token, ns, &statement, 1, NULL, DBR_SQL_OF_USER, deadline,
                        0);
}

/* The next answer; fails the test when there is none. */
static void expect_done(uint64_t token, int status)
{
    struct dbr_sql_event event;
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.type, DBR_SQL_DONE);
    assert_true(event.token == token);
    assert_int_equal(event.reply->status, status);
    dbr_sql_reply_destroy(event.reply);
}

static void expect_nothing(void)
{
    struct dbr_sql_event event;
    assert_false(dbr_sql_poll(sql, &event));
}

static void a_request_waits_for_a_route_until_its_deadline(void **state)
{
    (void)state;
    assert_int_equal(exec(1, "default", 100), 0);
    dbr_sql_flush(sql, 0);
    expect_nothing();
    assert_true(dbr_sql_deadline(sql) == 100);
    dbr_sql_expire(sql, 99);
    expect_nothing();
    dbr_sql_expire(sql, 100);
    expect_done(1, DEBROS_EUNREACHABLE); /* it never left: nothing can have happened */
}

static void a_namespace_cannot_fill_the_table(void **state)
{
    (void)state;
    assert_int_equal(exec(1, "default", 100), 0);
    assert_int_equal(exec(2, "default", 100), 0);
    assert_int_equal(exec(3, "default", 100), 0);
    expect_done(3, DEBROS_EBUSY);
    assert_int_equal(exec(5, "other", 100), 0);
    expect_nothing();
    dbr_router_cancel(router, 5, 0);
    expect_done(5, DEBROS_ECANCELED);
    dbr_router_cancel(router, 1, 0);
    expect_done(1, DEBROS_ECANCELED);
    assert_int_equal(exec(4, "default", 100), 0);
    dbr_router_abort(router, DEBROS_ECANCELED, 0);
    expect_done(2, DEBROS_ECANCELED);
    expect_done(4, DEBROS_ECANCELED);
    expect_nothing();
}

static void the_clusters_namespace_is_refused(void **state)
{
    (void)state;
    assert_int_equal(exec(1, "_system", 100), 0);
    expect_done(1, DEBROS_EACCES);
    /* And one that nobody can have is not asked for, again and again. */
    char name[65] = "";
    memset(name, 'n', 64);
    assert_int_equal(exec(1, name, 100), 0);
    expect_done(1, DEBROS_ENOTFOUND);
}

static void cancel_of_an_unknown_token_does_nothing(void **state)
{
    (void)state;
    dbr_router_cancel(router, 99, 0);
    expect_nothing();
}

/* A peer that is not connected is no route: the request waits and tries again. */
static void an_unreachable_route_is_retried(void **state)
{
    struct dbr_peer_id peer = {.len = 1, .bytes = {1}};
    (void)state;
    assert_int_equal(exec(1, "default", 1000), 0);
    dbr_sql_set_route(sql, DBR_SQL_ROUTE_PEER, &peer, 0);
    dbr_sql_flush(sql, 0);
    expect_nothing();
    assert_true(dbr_sql_deadline(sql) == 50); /* retry_ms */
    dbr_sql_flush(sql, 50);
    assert_true(dbr_sql_deadline(sql) == 100);
}

static const struct dbr_caller member = {.peer = {.len = 1}};

/* These reads need no log. */
static void become_replica(bool votes)
{
    assert_true(dbr_sql_replica_create(sql));
    dbr_sql_set_replica(sql, true, votes);
}

static void a_replica_answers_reads_of_level_none_itself(void **state)
{
    struct dbr_sql_event event;
    struct dbr_sql_read read = {
        "default", {.sql = "SELECT 1"}, .level = DEBROS_NONE, .caller = member};
    (void)state;
    become_replica(true);
    dbr_router_query(router, 5, &read, false, 100, 0);
    dbr_sql_flush(sql, 0);
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.type, DBR_SQL_QUERY);
    assert_int_equal(event.job->timeout_ms, 100);
    event.job->reply = dbr_sql_reply_create();
    dbr_sql_query_done(sql, event.job, 10);
    expect_done(5, 0);
}

static void a_read_waits_for_the_entry_that_it_names(void **state)
{
    struct dbr_sql_event event;
    struct dbr_sql_read read = {"default",
                                {.sql = "SELECT 1"},
                                .level = DEBROS_NONE,
                                .min_index = 7,
                                .caller = member};
    (void)state;
    become_replica(true);
    dbr_sql_applied(sql, NULL, 6, 0);
    dbr_router_query(router, 5, &read, false, 100, 0);
    dbr_router_query(router, 6, &read, false, 50, 0);
    dbr_sql_flush(sql, 0);
    assert_false(dbr_sql_poll(sql, &event));
    dbr_sql_expire(sql, 50);
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.token, 6);
    assert_int_equal(event.reply->status, DEBROS_ETIMEDOUT);
    assert_string_equal(event.reply->detail,
                        "the read waits for entry 7 of the log, and this node holds "
                        "those up to 6: is the number from this cluster?");
    dbr_sql_reply_destroy(event.reply);
    dbr_sql_applied(sql, NULL, 7, 60);
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.type, DBR_SQL_QUERY);
    event.job->reply = dbr_sql_reply_create();
    dbr_sql_query_done(sql, event.job, 60);
    expect_done(5, 0);
}

static void none(uint64_t token, enum debros_level level, uint32_t freshness,
                 dbr_time now)
{
    struct dbr_sql_read read = {"default",
                                {.sql = "SELECT 1"},
                                .level = level,
                                .freshness_ms = freshness,
                                .caller = member};
    dbr_router_query(router, token, &read, false, 5000, now);
    dbr_sql_flush(sql, now);
}

/* A reader gets it, and answers. */
static void expect_job(uint64_t token)
{
    struct dbr_sql_event event;
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.type, DBR_SQL_QUERY);
    event.job->reply = dbr_sql_reply_create();
    dbr_sql_query_done(sql, event.job, 10);
    expect_done(token, 0);
}

/* The move is canceled before the reader has noticed it. */
static void a_stopped_job_does_not_answer_the_next_run(void **state)
{
    struct dbr_access_namespace ns = {.name = "default", .created = 1};
    struct dbr_sql_event stopped;
    (void)state;
    table.has_groups = table.is_current = true;
    HASH_ADD_KEYPTR(hh, table.namespaces, ns.name, strlen(ns.name), &ns);
    become_replica(true);
    none(1, DEBROS_NONE, 0, 0);
    assert_true(dbr_sql_poll(sql, &stopped));
    ns.moved = true;
    dbr_sql_access_changed(sql, 1);
    assert_true(atomic_load(&stopped.job->canceled));
    ns.moved = false;
    dbr_sql_access_changed(sql, 2);
    dbr_sql_flush(sql, 2);
    stopped.job->reply = dbr_sql_reply_create();
    stopped.job->reply->status = DEBROS_ECANCELED;
    dbr_sql_query_done(sql, stopped.job, 3);
    expect_job(1);
    HASH_CLEAR(hh, table.namespaces);
}

static void a_read_of_a_barrier_waits_for_it_and_the_commands_before(void **state)
{
    struct dbr_sql_event event;
    struct dbr_sql_read read = {.ns = "default",
                                .statement.sql = "SELECT 1",
                                .level = DEBROS_NONE,
                                .caller = member};
    (void)state;
    become_replica(true);
    dbr_sql_applied(sql, NULL, 5, 0);
    for (read.min_index = 7; read.min_index <= 8; read.min_index++) {
        dbr_router_query(router, read.min_index, &read, false, 100, 0);
        dbr_sql_flush(sql, 0);
    }
    dbr_sql_set_given(sql, 6, 7, 0);
    assert_false(dbr_sql_poll(sql, &event));
    dbr_sql_applied(sql, NULL, 6, 0);
    expect_job(7);
    assert_false(dbr_sql_poll(sql, &event));
    dbr_sql_set_given(sql, 6, 8, 0);
    expect_job(8);
}

static void freshness_counts_after_a_wait_for_an_index(void **state)
{
    (void)state;
    struct dbr_sql_read read = {.ns = "default",
                                .statement.sql = "SELECT 1",
                                .level = DEBROS_NONE,
                                .freshness_ms = 300,
                                .caller = member};
    become_replica(false);
    dbr_sql_set_fresh(sql, 1000, 7);
    for (read.min_index = 6; read.min_index <= 7; read.min_index++) {
        dbr_router_query(router, read.min_index, &read, false, 5000, 1000);
        dbr_sql_flush(sql, 1000);
    }
    dbr_sql_applied(sql, NULL, 6, 1010);
    expect_done(6, DEBROS_ESTATE);
    dbr_sql_applied(sql, NULL, 7, 1020);
    expect_job(7);
}

static void a_bound_of_freshness_refuses_older_state(void **state)
{
    (void)state;
    become_replica(false);
    none(1, DEBROS_NONE, 300, 1000);
    expect_done(1, DEBROS_ESTATE); /* no leader has spoken yet */
    dbr_sql_set_fresh(sql, 1000, 7);
    none(2, DEBROS_NONE, 300, 1010);
    expect_done(2, DEBROS_ESTATE); /* what it said is not in the databases */
    dbr_sql_applied(sql, NULL, 7, 1020);
    none(3, DEBROS_NONE, 300, 1300);
    expect_job(3);
    none(4, DEBROS_NONE, 300, 1301);
    expect_done(4, DEBROS_ESTATE);
    none(5, DEBROS_NONE, 0, 9000);
    expect_job(5); /* any age */
    dbr_sql_set_fresh(sql, 9000, 7);
    none(6, DEBROS_NONE, 300, 9000);
    expect_job(6);
}

static void auto_is_none_without_a_vote_and_weak_with_one(void **state)
{
    (void)state;
    become_replica(false);
    none(1, DEBROS_AUTO, 0, 1000);
    expect_job(1);
    dbr_sql_set_replica(sql, true, true);
    none(2, DEBROS_AUTO, 0, 1000);
    expect_nothing(); /* it asks the leader, whom nobody knows */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_read_of_a_barrier_waits_for_it_and_the_commands_before, up, down),
        cmocka_unit_test_setup_teardown(a_request_waits_for_a_route_until_its_deadline,
                                        up, down),
        cmocka_unit_test_setup_teardown(a_namespace_cannot_fill_the_table, up, down),
        cmocka_unit_test_setup_teardown(the_clusters_namespace_is_refused, up, down),
        cmocka_unit_test_setup_teardown(cancel_of_an_unknown_token_does_nothing, up,
                                        down),
        cmocka_unit_test_setup_teardown(an_unreachable_route_is_retried, up, down),
        cmocka_unit_test_setup_teardown(a_read_waits_for_the_entry_that_it_names, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_replica_answers_reads_of_level_none_itself, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_stopped_job_does_not_answer_the_next_run, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_bound_of_freshness_refuses_older_state, up,
                                        down),
        cmocka_unit_test_setup_teardown(freshness_counts_after_a_wait_for_an_index, up,
                                        down),
        cmocka_unit_test_setup_teardown(auto_is_none_without_a_vote_and_weak_with_one, up,
                                        down),
    };
    dbr_crypto_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
