#include "group/resync.h"

#include <stdio.h>

#include "fixture.h"

#include "frame/frame.h"
#include "frame/request.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "look.h"
#include "group/internal.h"
#include "store/internal.h"
#include "store/write/replicate.h"

#define DATABASE "db/default.db"
#define KEPT     "differed/default.db"

static struct fixture f;

static int exec(int node, const char *sql)
{
    return fixture_status(&f, node, DBR_REQUEST_EXEC, sql);
}

static const struct dbr_resync *resync_of(int node)
{
    return &f.world.nodes[node].core->group->resync;
}

/* Else the log would write it anew after a crash. */
static void make_durable(int node)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_CHECKPOINT);
    dbr_store_apply(f.world.nodes[node].store, job);
    assert_int_equal(job->status, 0);
    dbr_apply_job_destroy(job);
    for (bool needs_step = true; needs_step;) {
        struct dbr_apply_job step = {.type = DBR_APPLY_CHECKPOINT_STEP};
        dbr_store_checkpoint_step(f.world.nodes[node].store, &step);
        assert_int_equal(step.status, 0);
        needs_step = step.report.needs_step;
    }
}

/* The node ends, somebody writes to its database, and it comes back cut off. Without its
 * checksums it cannot ask for single pages. */
static void change_behind_its_back(int node, const char *sql)
{
    struct sim_disk *disk = f.world.nodes[node].disk;
    struct dbr_vfs_clock clock = {0};
    struct dbr_vfs *vfs = NULL;
    struct dbr_db *db = NULL;
    make_durable(node);
    sim_crash_node(&f.world, node, false);
    sim_disk_revive(disk);
    assert_int_equal(dbr_vfs_create(&vfs, sim_disk_fs(disk), &clock), 0);
    assert_int_equal(dbr_db_open(&db, vfs, DBR_DB_APPLIER, DATABASE, false, NULL), 0);
    if (dbr_builtin_exec(db, sql) != SQLITE_OK) {
        fail_msg("%s", sqlite3_errmsg(db->sql));
    }
    dbr_db_close(db);
    dbr_vfs_destroy(vfs);
    struct dbr_fs *fs = sim_disk_fs(disk);
    (void)fs->ops->remove(fs, "db/default.checksums"); /* a small one has none */
    f.world.nodes[node].has_bad_disk = true;
    f.world.group[node] = 1;
    sim_start_node(&f.world, node);
    sim_step_until(&f.world, f.world.now + 2000);
}

/* What the node itself holds: its status, and the sum of its rows, or -1. */
static int read_here(int node, int64_t *sum)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_QUERY);
    op->statements[0].sql = "SELECT sum(id) FROM t";
    op->request.level = DEBROS_NONE;
    int status = sim_test_run(&f.world, op, 2000);
    *sum = status == 0 ? op->request.sql->results[0].cells[0].as.integer : -1;
    sim_op_free(op);
    return status;
}

/* The words of the health check, "" where there is none. */
static void read_check(int node, char out[256])
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 2000);
    const debros_health *health = op->request.health;
    out[0] = '\0';
    for (size_t i = 0; i < health->n_checks; i++) {
        if (strcmp(health->checks[i].name, "replica") == 0) {
            assert_int_equal(health->checks[i].state, DEBROS_DEGRADED);
            (void)snprintf(out, 256, "%s", health->checks[i].reason);
        }
    }
    sim_op_free(op);
}

static void write_while_it_differs(int leader, int node)
{
    assert_int_equal(exec(leader, "INSERT INTO t(id) VALUES(20)"), 0);
    assert_string_equal(resync_of(node)->ns, "default");
}

static void assert_old_row_is_kept(int node)
{
    struct look look;
    char text[64];
    look_open(&look, f.world.nodes[node].disk, KEPT);
    assert_string_equal(look_ask(&look, "SELECT group_concat(id) FROM t", text), "666");
    look_close(&look, f.world.nodes[node].disk, KEPT);
}

static void a_replica_that_differs_gets_all_pages(void **state)
{
    (void)state;
    char words[256];
    int64_t sum = 0;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % 3;
    assert_int_equal(exec(leader, "INSERT INTO t(id) VALUES(10)"), 0);
    sim_step_until(&f.world, f.world.now + 500);
    change_behind_its_back(node, "UPDATE t SET id = 666");
    write_while_it_differs(leader, node);
    assert_int_equal(read_here(node, &sum), DEBROS_ESTATE);
    read_check(node, words);
    assert_non_null(strstr(words, DATABASE));

    uint64_t runs = f.result.seen[SIM_SEEN_RUN];
    f.world.group[node] = 0;
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(f.result.seen[SIM_SEEN_REFETCH], 1);
    assert_int_equal(f.result.seen[SIM_SEEN_RUN], runs); /* no image */
    assert_string_equal(resync_of(node)->ns, "");
    read_check(node, words);
    assert_string_equal(words, "");
    for (int i = 0; i < 3; i++) {
        assert_int_equal(read_here(i, &sum), 0);
        assert_int_equal(sum, 30);
    }
    assert_old_row_is_kept(node);
    fixture_down(&f);
}

/* As a start notes it, when a stage of a snapshot is gone. */
static void a_repair_does_not_wait_for_an_entry(void **state)
{
    (void)state;
    int64_t sum = 0;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % 3;
    assert_int_equal(exec(leader, "INSERT INTO t(id) VALUES(10)"), 0);
    sim_step_until(&f.world, f.world.now + 5000);
    struct dbr_store *store = f.world.nodes[node].store;
    dbr_replicate_differs(store, dbr_namespace_find(store, "default"), 1);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(f.result.seen[SIM_SEEN_REFETCH], 1);
    assert_int_equal(read_here(node, &sum), 0);
    assert_int_equal(sum, 10);
    fixture_down(&f);
}

/* With two members left it may be elected, and the rows of the other one are right. */
static void it_does_not_lead_the_others_astray(void **state)
{
    (void)state;
    int64_t sum = 0;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % 3;
    assert_int_equal(exec(leader, "INSERT INTO t(id) VALUES(10)"), 0);
    sim_step_until(&f.world, f.world.now + 500);
    change_behind_its_back(node, "DELETE FROM t");
    write_while_it_differs(leader, node);
    sim_crash_node(&f.world, leader, false);
    f.world.group[node] = 0;
    sim_step_until(&f.world, f.world.now + 15000);
    assert_string_equal(resync_of(node)->ns, "");
    assert_int_equal(exec(node, "INSERT INTO t(id) VALUES(300)"), 0);
    sim_step_until(&f.world, f.world.now + 1000);
    for (int i = 0; i < 3; i++) {
        if (i != leader) {
            assert_int_equal(read_here(i, &sum), 0);
            assert_int_equal(sum, 330);
        }
    }
    fixture_down(&f);
}

/* The leader needs it for each commit. Its own clients are served too. */
static void it_counts_for_the_majority_while_it_fetches(void **state)
{
    (void)state;
    int64_t sum = 0;
    int64_t written = 30;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % 3;
    assert_int_equal(exec(leader, "INSERT INTO t(id, v) VALUES(10, zeroblob(300000))"),
                     0);
    sim_step_until(&f.world, f.world.now + 500);
    change_behind_its_back(node, "UPDATE t SET id = 666");
    write_while_it_differs(leader, node);
    f.world.group[node] = 0;
    sim_crash_node(&f.world, (leader + 2) % 3, false);
    int n_paused = 0;
    for (int i = 0; i < 500 && resync_of(node)->why[0] != '\0'; i++) {
        struct dbr_consensus_progress before;
        struct dbr_consensus_progress after;
        char sql[64];
        (void)snprintf(sql, sizeof(sql), "INSERT INTO t(id) VALUES(%d)", 1000 + i);
        dbr_consensus_progress(f.world.nodes[node].core->group->consensus, &before);
        assert_int_equal(exec(node, sql), 0);
        written += 1000 + i;
        assert_int_equal(fixture_number(&f, node, "SELECT sum(id) FROM t"), written);
        dbr_consensus_progress(f.world.nodes[node].core->group->consensus, &after);
        n_paused += before.is_restoring && after.is_restoring;
    }
    assert_true(n_paused > 0);
    assert_int_equal(f.result.seen[SIM_SEEN_REFETCH], 1);
    sim_step_until(&f.world, f.world.now + 500);
    assert_int_equal(read_here(node, &sum), 0);
    assert_int_equal(sum, written);
    fixture_down(&f);
}

static bool has_stage(int node)
{
    struct dbr_staged_list *list = NULL;
    assert_int_equal(dbr_store_stages(&list, f.world.nodes[node].store), 0);
    bool has = list != NULL;
    dbr_staged_list_destroy(list);
    return has;
}

static int exec_in(int node, const char *ns, const char *sql)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_EXEC);
    op->request.ns = ns;
    op->statements[0].sql = sql;
    int status = sim_test_run(&f.world, op, 10000);
    sim_op_free(op);
    return status;
}

/* The log may count on the staged pages of another namespace. */
static void a_repair_waits_for_a_stage(void **state)
{
    struct sim_config config = {.seed = 42, .n_nodes = 3, .stage_pages = 8};
    (void)state;
    f = (struct fixture){.client = 3};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % 3;
    assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_CREATE, "a"), 0);
    assert_int_equal(exec_in(leader, "a", "CREATE TABLE t(id)"), 0);
    struct sim_op *op = sim_test_op(&f.world, leader, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(v) VALUES(randomblob(600000))";
    op->request.deadline = f.world.now + 60000;
    dbr_list_push_back(&f.world.nodes[leader].ops, &op->link);
    sim_act(&f.world, leader);
    dbr_core_request(f.world.nodes[leader].core, &op->request, f.world.now);
    sim_drain(&f.world, leader);
    for (int i = 0; i < 5000 && !has_stage(node); i++) {
        sim_step_until(&f.world, f.world.now + 1);
    }
    struct dbr_store *store = f.world.nodes[node].store;
    f.world.nodes[node].may_lack_pages = true;
    dbr_replicate_differs(store, dbr_namespace_find(store, "a"), 1);
    int n_waits = 0;
    for (int i = 0; i < 60000 && has_stage(node); i++) {
        struct dbr_consensus_progress progress;
        dbr_consensus_progress(f.world.nodes[node].core->group->consensus, &progress);
        assert_false(progress.is_restoring);
        n_waits += resync_of(node)->why[0] != '\0';
        sim_step_until(&f.world, f.world.now + 1);
    }
    assert_true(n_waits > 0);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_true(op->done && op->request.status == 0);
    sim_op_free(op);
    assert_int_equal(f.result.seen[SIM_SEEN_REFETCH], 1);
    assert_string_equal(resync_of(node)->why, "");
    fixture_down(&f);
}

/* Each member differs in another namespace, so nobody can give a snapshot. */
static void images_repair_where_no_snapshot_comes(void **state)
{
    static const char *const names[] = {"a", "b", "c"};
    (void)state;
    fixture_up(&f, 3);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, names[i]), 0);
        assert_int_equal(exec_in(0, names[i], "CREATE TABLE t(id)"), 0);
    }
    sim_step_until(&f.world, f.world.now + 500);
    for (int i = 0; i < 3; i++) {
        struct dbr_store *store = f.world.nodes[i].store;
        dbr_replicate_differs(store, dbr_namespace_find(store, names[i]), 1);
    }
    assert_int_equal(exec(0, "INSERT INTO t(id) VALUES(10)"), 0);
    sim_step_until(&f.world, f.world.now + 60000);
    for (int i = 0; i < 3; i++) {
        assert_string_equal(resync_of(i)->why, "");
        assert_int_equal(exec_in(0, names[i], "INSERT INTO t VALUES(1)"), 0);
    }
    fixture_down(&f);
}

/* Where nothing differs, a replica asks for nothing, and the log stays as it is. */
static void equal_replicas_are_left_alone(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 5000);
    uint64_t runs = f.result.seen[SIM_SEEN_RUN];
    sim_step_until(&f.world, f.world.now + 20000);
    assert_int_equal(f.result.seen[SIM_SEEN_RUN], runs);
    for (int i = 0; i < 3; i++) {
        assert_string_equal(resync_of(i)->ns, "");
        assert_int_equal(dbr_resync_deadline(f.world.nodes[i].core->group),
                         DBR_TIME_NEVER);
    }
    fixture_down(&f);
}

/* Changes in parts go on while a member that was away gets a copy. */
static void a_snapshot_between_two_parts_fits(void **state)
{
    struct sim_config config = {.seed = 44, .n_nodes = 3}; /* with small parts */
    (void)state;
    f = (struct fixture){.client = 3};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % 3;
    sim_crash_node(&f.world, node, false);
    for (int i = 0; i < 12; i++) {
        if (i == 6) {
            sim_step_until(&f.world, f.world.now + 8000); /* the log is cut */
            sim_start_node(&f.world, node);
        }
        assert_int_equal(exec(leader, "INSERT INTO t(v) VALUES(randomblob(20000))"), 0);
    }
    sim_step_until(&f.world, f.world.now + 5000);
    assert_true(f.result.seen[SIM_SEEN_RESTORE] > 0);
    assert_false(dbr_namespace_find(f.world.nodes[node].store, "default")->differs);
    assert_int_equal(f.world.nodes[node].store->n_repaired, 0);
    fixture_down(&f);
}

static uint64_t page_sum(int node)
{
    struct dbr_store *store = f.world.nodes[node].store;
    struct dbr_namespace *ns = dbr_namespace_find(store, "default");
    uint64_t sum = 0;
    assert_int_equal(dbr_page_sum(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &sum),
                     SQLITE_OK);
    return sum;
}

/* Its replicas have filled their databases by statements. Nobody writes after that. */
static void an_upgraded_cluster_gets_equal_pages(void **state)
{
    (void)state;
    struct sim_config config = {.seed = 42, .n_nodes = 3, .is_old = true};
    f = (struct fixture){.client = 3};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    assert_int_equal(exec(0, "INSERT INTO t(id) VALUES(10)"), 0);
    uint64_t runs = f.result.seen[SIM_SEEN_RUN];
    assert_int_equal(exec(0, "INSERT INTO t(id) VALUES(20)"), 0);
    assert_int_equal(f.result.seen[SIM_SEEN_RUN], runs);
    for (int i = 0; i < 3; i++) {
        sim_crash_node(&f.world, i, false);
        f.world.nodes[i].agent = NULL;
        sim_start_node(&f.world, i);
        sim_step_until(&f.world, f.world.now + 3000);
    }
    sim_step_until(&f.world, f.world.now + 10000);
    assert_true(f.result.seen[SIM_SEEN_RUN] > runs);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(dbr_resync_deadline(f.world.nodes[i].core->group),
                         DBR_TIME_NEVER);
        assert_int_equal(page_sum(i), page_sum(0));
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_that_differs_gets_all_pages),
        cmocka_unit_test(a_repair_does_not_wait_for_an_entry),
        cmocka_unit_test(it_does_not_lead_the_others_astray),
        cmocka_unit_test(it_counts_for_the_majority_while_it_fetches),
        cmocka_unit_test(a_repair_waits_for_a_stage),
        cmocka_unit_test(images_repair_where_no_snapshot_comes),
        cmocka_unit_test(equal_replicas_are_left_alone),
        cmocka_unit_test(a_snapshot_between_two_parts_fits),
        cmocka_unit_test(an_upgraded_cluster_gets_equal_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
