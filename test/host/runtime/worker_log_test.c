/* dbr_store_write_log() is wrapped at link time: the disk fails as the test says. */
#include "runtime/workers/workers.h"

#include <stdatomic.h>
#include <stdio.h>
#include <sys/prctl.h>

#include "api/harness.h"
#include "runtime/node.h"
#include "store/store.h"

static char writer[16]; /* the thread that wrote last, under the node's own order */
static atomic_int disk; /* what a write of the log returns; 0: ask the real one */

int __real_dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                               debros_detail *detail);
int __wrap_dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                               debros_detail *detail);

int __wrap_dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                               debros_detail *detail)
{
    int err = atomic_load(&disk);
    prctl(PR_GET_NAME, writer);
    if (err == 0) {
        return __real_dbr_store_write_log(store, ops, detail);
    }
    if (detail != NULL) {
        strcpy(detail->text, "the disk is broken");
    }
    return err;
}

static struct harness_folder folder;
static debros_node *node;

static int set_up(void **state)
{
    (void)state;
    atomic_store(&disk, 0);
    harness_folder_make(&folder);
    node = harness_lead(&folder);
    assert_int_equal(harness_exec(node, "CREATE TABLE t (a INTEGER)"), 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    debros_node_destroy(node);
    harness_folder_remove(&folder);
    return 0;
}

static const debros_statement insert = {.sql = "INSERT INTO t VALUES (1)"};

static void a_full_disk_delays_and_loses_nothing(void **state)
{
    (void)state;
    debros_sql held = {.statements = &insert, .n_statements = 1};
    debros_sql refused = {.statements = &insert, .n_statements = 1};
    atomic_store(&disk, DEBROS_ENOSPC);
    assert_int_equal(debros_sql_exec(node, &held, NULL), 0);
    /* Once the log waits for room, other writes are refused at once; reads go on. */
    int status;
    do {
        refused.base.timeout = 1000;
        assert_int_equal(debros_sql_exec(node, &refused, NULL), 0);
        status = debros_wait(node, &refused.base);
        assert_true(status == DEBROS_ENOSPC || status == DEBROS_ETIMEDOUT);
    } while (status != DEBROS_ENOSPC);
    assert_non_null(strstr(refused.base.detail, " is full: make room"));
    debros_release(node, &refused.base);
    debros_net invite = {.base.timeout = 2000}; /* it writes a row, too */
    assert_int_equal(debros_invite(node, &invite, NULL), 0);
    assert_int_equal(debros_wait(node, &invite.base), DEBROS_ENOSPC);
    debros_release(node, &invite.base);
    atomic_store(&disk, 0);
    /* Refused only when a write of the cluster's own met the full disk before it. */
    status = debros_wait(node, &held.base);
    assert_true(status == 0 || status == DEBROS_ENOSPC);
    debros_release(node, &held.base);
    assert_int_equal(debros_node_check(node, NULL), 0);
    assert_true(harness_count(node, "SELECT count(*) FROM t") >= (status == 0));
    /* The node sees the room at its next try, which may come after the refusal above. */
    do {
        status = harness_exec(node, insert.sql);
    } while (status == DEBROS_ENOSPC);
    assert_int_equal(status, 0);
}

static void a_broken_disk_stops_the_node_with_its_reason(void **state)
{
    (void)state;
    debros_detail detail;
    debros_sql req = {.statements = &insert, .n_statements = 1};
    atomic_store(&disk, DEBROS_EIO);
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), DEBROS_EIO);
    assert_non_null(req.base.detail);
    debros_release(node, &req.base);
    assert_int_equal(debros_sql_exec(node, &req, NULL), DEBROS_ESTATE);
    assert_int_equal(debros_node_check(node, &detail), DEBROS_EIO);
    assert_string_equal(detail.text, "the disk is broken");
}

static void a_node_with_a_full_disk_can_go(void **state)
{
    (void)state;
    static debros_sql req = {.statements = &insert, .n_statements = 1};
    atomic_store(&disk, DEBROS_ENOSPC);
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    /* tear_down destroys the node with it. */
}

/* `flush_us`: how long the disk took so far. */
static const char *who_writes(uint32_t flush_us, const char *sql)
{
    for (unsigned i = 0; i < 2 * DBR_WORKERS_CALM; i++) {
        assert_int_equal(harness_exec(node, insert.sql), 0);
    }
    atomic_store(&node->workers.first.flush_us, flush_us);
    assert_int_equal(harness_exec(node, sql), 0);
    return writer;
}

/* On a busy machine, a write of the node itself can keep the thread of the log in use. */
static bool is_ever_in_line(const char *sql)
{
    for (int i = 0; i < 20; i++) {
        if (strcmp(who_writes(0, sql), "debros-node") == 0) {
            return true;
        }
    }
    return false;
}

static void a_small_batch_is_flushed_in_line(void **state)
{
    (void)state;
    assert_true(is_ever_in_line(insert.sql));
    assert_true(is_ever_in_line("INSERT INTO t VALUES (randomblob(9000))"));
}

static void a_slow_disk_has_its_own_thread(void **state)
{
    (void)state;
    assert_string_equal(who_writes(1000000, insert.sql), "debros-log");
}

static void a_large_batch_has_it_too(void **state)
{
    (void)state;
    char sql[64];
    (void)snprintf(sql, sizeof(sql), "INSERT INTO t VALUES (randomblob(%u))",
                   2 * DBR_WORKERS_LONE_BYTES);
    assert_string_equal(who_writes(0, sql), "debros-log");
}

/* A calm replica has a small batch, and a call waits behind an entry. Its worker has no
 * thread and its disk is full, so the batch stays. True: this thread has tried it. */
static bool flushes_before_call(bool wants_shadow)
{
    static const struct dbr_loop_handler handler;
    static debros_node idle;
    const struct dbr_worker_config config = {
        .n_threads = 1, .n_later = 1, .link_offset = offsetof(struct dbr_log_op, next)};
    struct dbr_replica_workers *replica = &idle.workers.first;
    struct dbr_worker **worker = &replica->worker[DBR_JOB_LOG];
    struct dbr_apply_request request = {.wants_shadow = wants_shadow};
    struct dbr_apply_job entry = {.type = DBR_APPLY_ENTRIES};
    struct dbr_apply_job call = {.type = DBR_APPLY_EXECUTE,
                                 .write = {.requests = &request, .n_requests = 1}};
    struct dbr_log_op op = {.type = DBR_LOG_APPEND};
    idle = (debros_node){0};
    dbr_gauges_init(&idle.gauges);
    dbr_workers_init_replica(replica, &idle, &idle.gauges);
    assert_int_equal(dbr_loop_create(&idle.loop, &handler, NULL), 0);
    assert_int_equal(dbr_worker_create(worker, idle.loop, &config), 0);
    dbr_chain_push(&replica->queue[DBR_JOB_LOG], &op);
    dbr_chain_push(&replica->queue[DBR_JOB_APPLY], &entry);
    dbr_chain_push(&replica->queue[DBR_JOB_APPLY], &call);
    replica->calm = DBR_WORKERS_CALM;
    writer[0] = '\0';
    atomic_store(&disk, DEBROS_ENOSPC);
    assert_false(dbr_worker_log_inline(replica, true));
    assert_int_equal(dbr_workers_are_flushing(&idle), !wants_shadow);
    dbr_worker_stop(*worker, false);
    assert_ptr_equal(dbr_worker_take(*worker), &op);
    dbr_loop_destroy(idle.loop);
    dbr_worker_free(*worker);
    dbr_gauges_finish(&idle.gauges);
    return writer[0] != '\0';
}

static void an_early_call_waits_for_no_flush(void **state)
{
    (void)state;
    assert_true(flushes_before_call(false));
    assert_false(flushes_before_call(true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_early_call_waits_for_no_flush),
        cmocka_unit_test_setup_teardown(a_full_disk_delays_and_loses_nothing, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_broken_disk_stops_the_node_with_its_reason,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_node_with_a_full_disk_can_go, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_small_batch_is_flushed_in_line, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_slow_disk_has_its_own_thread, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_large_batch_has_it_too, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
