/* What a leader refuses before it runs, and what it says. */
#include <sqlite3.h>

#include "base/exhaustion.h"
#include "fixture.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/group.h"
#include "sql/internal.h"
#include "sql/replica.h"

#define NOW      1000
#define CLOCK_MS 5000

static const char insert[] = "INSERT INTO t VALUES(1)";

static struct dbr_router *router;
static struct dbr_sql *sql;
static struct dbr_rng rng;

static int open_sql(void **state)
{
    (void)state;
    dbr_rng_seed(&rng, 1);
    assert_int_equal(dbr_router_create(&router, &(struct dbr_router_config){0}), 0);
    const struct dbr_sql_config config = {.rng = &rng};
    assert_int_equal(dbr_sql_create(&sql, router, &config), 0);
    assert_true(dbr_sql_replica_create(sql)); /* these refusals need no log */
    dbr_sql_set_feature_level(sql, DBR_FEATURE_KNOWN);
    return 0;
}

static int close_sql(void **state)
{
    (void)state;
    dbr_sql_destroy(sql);
    dbr_router_destroy(router);
    return 0;
}

/* A user's write of `count` equal statements. */
static struct dbr_pending *admit_many(const char *ns, const char *text, size_t count)
{
    debros_statement *statements = calloc(count, sizeof(*statements));
    struct dbr_sql_transaction transaction = {
        .ns = ns, .statements = statements, .n_statements = count, .for_user = true};
    for (size_t i = 0; i < count; i++) {
        statements[i].sql = text;
    }
    struct dbr_pending *p = dbr_sql_admit(sql, &transaction, NOW + 5000);
    free(statements);
    assert_non_null(p);
    p->origin.is_local = true;
    return p;
}

static struct dbr_pending *admit(const char *text)
{
    return admit_many("default", text, 1);
}

/* The caller was told so. */
static void assert_told(int status, int reason, const char *words)
{
    struct dbr_sql_event event;
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.type, DBR_SQL_DONE);
    assert_int_equal(event.reply->status, status);
    assert_int_equal(event.reply->reason, reason);
    if (strstr(event.reply->detail, words) == NULL) {
        fail_msg("%s", event.reply->detail);
    }
    dbr_sql_reply_destroy(event.reply);
    assert_false(dbr_sql_poll(sql, &event));
}

static bool refuses(struct dbr_pending *p)
{
    return dbr_sql_refuse_write(sql, p, NOW) ||
           (sql->replica->feature_level < DBR_FEATURE_PAGES &&
            dbr_sql_legacy_refuse(sql, p, NOW));
}

static void assert_refused(struct dbr_pending *p, int status, int reason,
                           const char *words)
{
    assert_true(refuses(p));
    assert_told(status, reason, words);
}

static void assert_taken(struct dbr_pending *p)
{
    struct dbr_sql_event event;
    assert_false(refuses(p));
    assert_false(dbr_sql_poll(sql, &event));
}

static void a_calm_leader_refuses_nothing(void **state)
{
    (void)state;
    assert_taken(admit(insert));
    assert_taken(admit_many("default", insert, DBR_SQL_OLD_STATEMENTS + 1));
    assert_false(
        dbr_sql_lacks_clock(sql, admit(DBR_COMMAND(DBR_CMD_KV_PUT_TTL)), CLOCK_MS, NOW));
}

static void old_rules_take_short_transactions(void **state)
{
    (void)state;
    dbr_sql_set_feature_level(sql, DBR_FEATURE_CLOCK);
    assert_taken(admit_many("default", insert, DBR_SQL_OLD_STATEMENTS));
    assert_refused(admit_many("default", insert, DBR_SQL_OLD_STATEMENTS + 1),
                   DEBROS_ELIMIT, DEBROS_REASON_OLD_VERSION, "more than 1000 statements");
}

static void a_short_leader_refuses_users(void **state)
{
    (void)state;
    dbr_sql_set_short(sql, DEBROS_ENOSPC);
    assert_refused(admit(insert), DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL, "the leader");
    dbr_sql_set_short(sql, DEBROS_ENOMEM);
    assert_refused(admit(insert), DEBROS_ENOMEM, 0, "the leader");
    struct dbr_pending *p = admit(insert);
    p->transaction.for_user = false;
    assert_taken(p);
    p = admit(insert);
    p->sent = true; /* it may be in the log: who refused it could be wrong */
    assert_taken(p);
}

static void at_the_limit_there_are_no_new_namespaces(void **state)
{
    static const char make[] = "INSERT INTO namespaces(name) VALUES('one')";
    (void)state;
    static const struct dbr_access full = {.n_listed = DBR_NAMESPACES_MAX};
    sql->config.access = &full;
    assert_refused(admit_many(DBR_SQL_SYSTEM_NAMESPACE, make, 1), DEBROS_ELIMIT, 0,
                   "has 50000 namespaces");
    struct dbr_pending *copy = admit_many(DBR_SQL_SYSTEM_NAMESPACE, make, 1);
    copy->transaction.is_repeated = true; /* the first one may have reached the limit */
    assert_refused(copy, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN, "sent before");
    assert_taken(admit(make)); /* a user's own table */
    assert_taken(admit(insert));
}

static void a_full_database_refuses_what_grows(void **state)
{
    (void)state;
    struct dbr_full *full = NULL;
    assert_true(dbr_full_add(&full, "default", 700, 600));
    dbr_sql_set_full(sql, full);
    assert_refused(admit(insert), DEBROS_ENOSPC, DEBROS_REASON_DATABASE_FULL,
                   "namespace default has 700 bytes, its limit is 600");
    assert_taken(admit("DELETE FROM t"));
    assert_taken(admit_many("other", insert, 1));
    dbr_sql_set_full(sql, NULL);
    assert_taken(admit(insert));
}

/* Since the leader alone runs statements, they may give what they like. */
static void unequal_functions_are_refused_by_old_rules(void **state)
{
    static const char text[] = "UPDATE t SET a = round(a, 2)";
    static const struct dbr_sql_builds builds = {.oldest = 3040001, .newest = 3046001};
    (void)state;
    dbr_sql_set_builds(sql, &builds);
    assert_taken(admit(text));
    dbr_sql_set_feature_level(sql, DBR_FEATURE_SCRIPTS);
    assert_refused(admit(text), DEBROS_ESTATE, 0,
                   "round() gives unequal results on the members of this cluster, which "
                   "run SQLite 3.40.1 to 3.46.1:");
    struct dbr_pending *p = admit(text);
    p->internal = true;
    assert_taken(p);
}

static void what_needs_a_connection_of_its_own_is_refused(void **state)
{
    (void)state;
    assert_refused(admit("CREATE TEMP TABLE a(b)"), DEBROS_EACCES, SQLITE_AUTH,
                   "TEMP is not allowed");
}

static void keys_that_expire_need_the_clusters_clock(void **state)
{
    (void)state;
    struct dbr_pending *p = admit(DBR_COMMAND(DBR_CMD_KV_PUT_TTL));
    assert_true(dbr_sql_lacks_clock(sql, p, 0, NOW)); /* it begins soon */
    assert_in_range(p->retry_at, NOW + 1, NOW + 100);
    assert_int_equal(p->state, DBR_PENDING_WAITING);
    assert_false(dbr_sql_lacks_clock(sql, admit(insert), 0, NOW));
    dbr_sql_set_feature_level(sql, DBR_FEATURE_DATES);
    assert_true(refuses(p));
    assert_told(DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION, "libdebros 0.3 or later");
}

/* ---- A cluster -------------------------------------------------------------------- */

static struct fixture f;

/* Its answer has no rows: together with others it would be taken for theirs. */
static void all_pages_are_for_the_cluster_only(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    for (int i = 0; i <= f.client; i++) {
        assert_int_equal(
            fixture_status(&f, i, DBR_REQUEST_EXEC, DBR_COMMAND(DBR_CMD_IMAGE)),
            DEBROS_EACCES);
        struct sim_op *op = sim_test_op(&f.world, i, DBR_REQUEST_EXEC);
        op->statements[0].sql = DBR_COMMAND(DBR_CMD_IMAGE);
        op->statements[1].sql = insert;
        op->request.n_statements = 2;
        assert_int_equal(sim_test_run(&f.world, op, 5000), DEBROS_EACCES);
        sim_op_free(op);
    }
    fixture_down(&f);
}

/* A client that does not refuse it itself. */
static void members_refuse_it_to_clients(void **state)
{
    static const debros_statement statement = {.sql = DBR_COMMAND(DBR_CMD_IMAGE)};
    (void)state;
    fixture_up(&f, 3);
    uint64_t runs = f.result.seen[SIM_SEEN_RUN];
    struct dbr_core *core = f.world.nodes[f.client].core;
    assert_int_equal(dbr_sql_exec(dbr_group_sql(core->group), 0, "default", &statement, 1,
                                  NULL, DBR_SQL_OF_NODE, f.world.now + 5000, f.world.now),
                     0);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_int_equal(HASH_COUNT(dbr_group_sql(core->group)->table),
                     0); /* it has its answer */
    assert_int_equal(f.result.seen[SIM_SEEN_RUN], runs);
    fixture_down(&f);
}

#define with_sql(test) cmocka_unit_test_setup_teardown(test, open_sql, close_sql)

static void a_full_disk_refuses_the_writes_that_wait(void **state)
{
    (void)state;
    struct dbr_sql_event event;
    admit(insert)->sent = true; /* it may be in the log */
    admit(insert)->transaction.for_user = false;
    admit("SELECT 1")->is_query = true;
    (void)admit(insert);
    dbr_sql_refuse_waiting(sql, NOW);
    assert_false(dbr_sql_poll(sql, &event));
    dbr_sql_set_short(sql, DEBROS_ENOSPC);
    dbr_sql_refuse_waiting(sql, NOW);
    assert_told(DEBROS_ENOSPC, dbr_exhaustion_reason(DEBROS_ENOSPC), "is full");
}

/* A copy that runs later could find room, after its caller has heard of a refusal. */
static void the_log_refuses_a_write_that_may_have_copies(void **state)
{
    static const struct dbr_room_refusal refusal = {.why = "no room"};
    struct dbr_sql_event event;
    (void)state;
    struct dbr_pending *single = admit(insert);
    struct dbr_pending *repeated = admit(insert);
    struct dbr_pending *first = admit(insert);
    struct dbr_pending *copy = admit(insert);
    single->transaction.key.seq = 1;
    repeated->transaction.key.seq = 2;
    repeated->transaction.is_repeated = true;
    first->transaction.key.seq = 3;
    copy->transaction.key = first->transaction.key;
    dbr_sql_refuse_for_room(sql, repeated, &refusal, NOW);
    dbr_sql_refuse_for_room(sql, first, &refusal, NOW);
    assert_false(dbr_sql_poll(sql, &event));
    assert_string_equal(repeated->write.refusal, refusal.why);
    assert_string_equal(copy->write.refusal, refusal.why);
    dbr_sql_refuse_for_room(sql, single, &refusal, NOW);
    assert_told(DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL, refusal.why);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_full_disk_refuses_the_writes_that_wait,
                                        open_sql, close_sql),
        with_sql(the_log_refuses_a_write_that_may_have_copies),
        with_sql(a_calm_leader_refuses_nothing),
        with_sql(old_rules_take_short_transactions),
        with_sql(a_short_leader_refuses_users),
        with_sql(at_the_limit_there_are_no_new_namespaces),
        with_sql(a_full_database_refuses_what_grows),
        with_sql(unequal_functions_are_refused_by_old_rules),
        with_sql(what_needs_a_connection_of_its_own_is_refused),
        with_sql(keys_that_expire_need_the_clusters_clock),
        cmocka_unit_test(all_pages_are_for_the_cluster_only),
        cmocka_unit_test(members_refuse_it_to_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
