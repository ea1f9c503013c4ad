/* Recoveries during `ns move` of "shop", from group 1 to group 2. All groups are on the
 * nodes 0 to 2. sim/move_recovery_sim.c has larger clusters. */
#include "shop.h"

#include "cluster/moves/ns_move.h"
#include "directory/questions.h"
#include "runtime/replicas/folders.h"
#include "sample.h"
#include "sim/disaster.h"

#define FILL "INSERT INTO t VALUES(randomblob(60000))"

static struct sim_world *const w = &f.world;

static int filled_up(void **state)
{
    return shop_up(state) || shop_exec(0, FILL);
}

#define FILLED_TEST(name) cmocka_unit_test_setup_teardown(name, filled_up, shop_down)

/* Until it holds, for a minute at most. */
#define AWAIT(condition)                                                                 \
    for (int waited = 0; !(condition); waited += 2) {                                    \
        assert_true(waited < 60000);                                                     \
        groups_pass(&f, 2);                                                              \
    }

static const struct dbr_access *home(void)
{
    AWAIT(sim_group_leader(w, 0) >= 0);
    return w->nodes[sim_group_leader(w, 0)].core->access;
}

static const struct dbr_access_namespace *shop_at(int node, uint32_t group)
{
    return dbr_access_namespace(dbr_group_access(groups_at(&f, node, group)),
                                dbr_bytes_str("shop"));
}

static bool is_ready(uint32_t group)
{
    const struct dbr_directory *directory = sim_directory(w);
    const struct dbr_directory_group *row =
        directory != NULL ? dbr_directory_find(directory, group) : NULL;
    return row != NULL && row->is_ready;
}

static void ignore(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    (void)core;
    (void)op;
    (void)now;
    dbr_sql_reply_destroy(reply);
}

/* Plans the move of `names`, or else commits `sql`. It does not wait. */
static void propose(const char *names, const char *sql)
{
    int node = sim_group_leader(w, 0);
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    if (names != NULL) {
        (void)dbr_ns_move_plan(&commands, names, DBR_ASSIGNMENTS_MAX);
    } else {
        dbr_commands_add(&commands, NULL, sql, NULL, 0);
    }
    assert_true(dbr_question_propose(w->nodes[node].core, &commands, 0, ignore, w->now));
    dbr_arena_finish(&arena);
    sim_drain(w, node);
}

/* It takes no request until its members restart. */
static void halt(uint32_t group)
{
    for (int node = 0; node < 3; node++) {
        dbr_group_halt(groups_at(&f, node, group));
    }
}

static void switch_to_a_silent_target(void)
{
    propose("shop", NULL);
    AWAIT(is_ready(2));
    halt(2);
    AWAIT(sim_group_of(w, "shop") == 2);
    groups_pass(&f, 2500);
}

static void folder_of(char out[DBR_PATH_MAX], int node, uint32_t group)
{
    dbr_replica_folder_path(out, group, dbr_group_server(groups_at(&f, node, group)));
}

/* The nodes from `first` on lose their folders of the group. All nodes are then off. */
static void lose(uint32_t group, int first)
{
    char path[DBR_PATH_MAX];
    for (int node = 0; node < 3; node++) {
        folder_of(path, node, group);
        sim_turn_off(w, node);
        if (node >= first) {
            struct dbr_fs *fs = sim_disk_fs(w->nodes[node].disk);
            assert_int_equal(dbr_replica_folder_delete(fs, path), 0);
        }
    }
}

static void recover_at_node_0(uint32_t group)
{
    assert_int_equal(sim_recover(w, 0, group, true), 0);
    for (int node = 0; node < 3; node++) {
        sim_turn_on(w, node);
    }
    AWAIT(sim_directory(w) != NULL && sim_directory(w)->n_groups > 0 &&
          dbr_directory_find(sim_directory(w), group) == NULL);
}

static void recover_group_0(int at)
{
    for (int node = 0; node < w->n_nodes; node++) {
        sim_turn_off(w, node);
    }
    w->group[at] = 0;
    assert_int_equal(sim_recover(w, at, 0, false), 0);
    sim_turn_on(w, at);
    groups_pass(&f, 2000);
}

static void rejoin(int at)
{
    sim_rejoin(w, (at + 1) % 3, at);
    sim_rejoin(w, (at + 2) % 3, at);
}

static uint64_t insert(void)
{
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    assert_int_equal(sim_test_run(w, op, 30000), 0);
    uint64_t index = op->request.sql->index;
    sim_op_free(op);
    return index;
}

static bool has_file(int node, uint32_t group)
{
    char folder[DBR_PATH_MAX];
    char path[DBR_PATH_MAX];
    size_t len = 0;
    folder_of(folder, node, group);
    dbr_path_format(path, "%s/db/shop.db", folder);
    return sim_disk_data(w->nodes[node].disk, path, &len) != NULL && len > 60000;
}

/* ---- The target is lost ------------------------------------------------------------ */

/* Another move meanwhile looks for a group without namespaces, to end it. */
static void the_source_takes_the_place_of_a_lost_target(void **state)
{
    (void)state;
    switch_to_a_silent_target();
    propose("default", NULL);
    AWAIT(sim_group_of(w, "default") == 3);
    lose(2, 0);
    recover_at_node_0(2);
    assert_true(insert() > UINT32_MAX);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 2);
    AWAIT(!home()->has_moves);
}

/* The source cannot erase meanwhile. */
static void a_name_that_was_erased_does_not_get_its_old_data(void **state)
{
    (void)state;
    propose("shop", NULL);
    AWAIT(sim_group_of(w, "shop") == 2);
    halt(1);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(create_in(0, "shop", 2), 0);
    lose(2, 0);
    recover_at_node_0(2);
    AWAIT(shop_exec(0, "CREATE TABLE t(id)") == 0);
}

static int exec(const char *ns, const char *sql)
{
    return tenant_sql(&f, 0, DBR_REQUEST_EXEC, ns, sql);
}

static bool has_db(const char *name)
{
    char folder[DBR_PATH_MAX];
    char path[DBR_PATH_MAX];
    struct dbr_fs *fs = sim_disk_fs(w->nodes[2].disk);
    folder_of(folder, 2, 1);
    dbr_path_format(path, "%s/db/%s.db", folder, name);
    return dbr_fs_is_there(fs, path);
}

/* The source may have to list them again. The same holds for `ns undrop`. */
static void a_new_replica_gets_the_files_that_are_not_erased(void **state)
{
    (void)state;
    static const char *const names[] = {"busy", "dropped", "erased"};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(create_in(0, names[i], 1), 0);
        assert_int_equal(
            exec(names[i], i == 1 ? "CREATE VIEW v AS SELECT 1" : "CREATE TABLE t(id)"),
            0);
    }
    assert_int_equal(tenant_drop(&f, 0, "dropped", DBR_DROP_KEEP), 0);
    assert_int_equal(tenant_drop(&f, 0, "erased", DBR_DROP_ERASE), 0);
    switch_to_a_silent_target();
    for (int i = 0; i < 60; i++) {
        assert_int_equal(exec("busy", INSERT), 0);
    }
    char path[DBR_PATH_MAX];
    folder_of(path, 2, 1);
    sim_turn_off(w, 2);
    assert_int_equal(dbr_replica_folder_delete(sim_disk_fs(w->nodes[2].disk), path), 0);
    sim_turn_on(w, 2);
    AWAIT(groups_at(&f, 2, 1) != NULL && has_db("busy"));
    groups_pass(&f, 500);
    assert_true(has_file(2, 1));
    assert_true(has_db("dropped"));
    assert_false(has_db("erased"));
}

/* ---- The source is lost ------------------------------------------------------------ */

static void the_successor_of_the_source_erases_the_file(void **state)
{
    (void)state;
    groups_pass(&f, 15000);
    propose("shop", NULL);
    AWAIT(is_ready(2));
    halt(1);
    groups_pass(&f, 500);
    assert_true(has_file(0, 1));
    lose(1, 1);
    recover_at_node_0(1);
    AWAIT(groups_at(&f, 0, 3) != NULL && !has_file(0, 3));
    assert_int_equal(sim_group_of(w, "shop"), 2);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
}

/* ---- Group 0 is lost --------------------------------------------------------------- */

static void check_target_opens(bool is_behind)
{
    groups_pass(&f, 15000);
    if (is_behind) {
        sim_turn_off(w, 0);
        groups_pass(&f, 2000);
    }
    propose("shop", NULL);
    AWAIT(is_ready(2));
    for (int node = is_behind; node < 3; node++) {
        dbr_group_halt(groups_at(&f, node, 2));
    }
    AWAIT(shop_at(1, 1) == NULL);
    assert_true(has_file(1, 1));
    recover_group_0(0);
    rejoin(0);
    AWAIT(sim_group_of(w, "shop") == 2 && !home()->has_moves);
    (void)insert();
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 2);
    AWAIT(!has_file(1, 1));
}

static void a_target_opens_that_has_not_heard_of_the_switch(void **state)
{
    (void)state;
    check_target_opens(false);
}

static void it_also_opens_if_only_the_source_has_heard_of_it(void **state)
{
    (void)state;
    check_target_opens(true);
}

/* Only the old leader has the entry that ends the reads. The others cancel the move. */
static void a_step_that_was_never_committed_takes_no_namespace(void **state)
{
    (void)state;
    propose("shop", NULL);
    AWAIT(sim_group_leader(w, 2) >= 0);
    dbr_group_halt(groups_at(&f, sim_group_leader(w, 2), 2));
    int old = sim_group_leader(w, 0);
    int other = (old + 1) % 3;
    w->group[old] = 1;
    propose(NULL, "INSERT INTO cluster VALUES('ns:shop:moved', 1)");
    groups_pass(&f, 3000);
    struct sim_op *op = tenant_op(&f, other, DBR_REQUEST_NS_MOVE_CANCEL, "shop");
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(shop_exec(other, INSERT), 0);
    recover_group_0(old);
    assert_int_equal(sim_group_of(w, "shop"), 2);
    rejoin(old);
    AWAIT(!home()->has_moves);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 2);
}

/* As that of an earlier founder. A member deletes no folder while its group is away. */
static void a_replica_that_has_left_can_found_the_successor(void **state)
{
    (void)state;
    groups_pass(&f, 1000);
    recover_group_0(0);
    propose(NULL, "UPDATE replicas SET state = 'left'");
    groups_pass(&f, 500);
    sim_turn_off(w, 0);
    assert_int_equal(sim_recover(w, 0, 1, false), 0);
    sim_turn_on(w, 0);
    AWAIT(sim_group_of(w, "shop") > 1);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
}

/* Group 0 has the old file of "default", and a later group was ended with --empty. */
static void a_group_without_a_successor_does_not_outrank_a_target(void **state)
{
    (void)state;
    groups_pass(&f, 1000);
    sim_turn_off(w, 0);
    groups_pass(&f, 2000);
    propose("default", NULL);
    AWAIT(sim_group_of(w, "default") == 2 && !home()->has_moves);
    recover_group_0(0);
    propose(NULL, "INSERT INTO cluster VALUES('lost:9', 0)");
    rejoin(0);
    AWAIT(sim_group_of(w, "default") == 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FILLED_TEST(the_source_takes_the_place_of_a_lost_target),
        TEST_SOAK(FILLED_TEST(a_name_that_was_erased_does_not_get_its_old_data)),
        FILLED_TEST(a_new_replica_gets_the_files_that_are_not_erased),
        TEST_SOAK(FILLED_TEST(the_successor_of_the_source_erases_the_file)),
        FILLED_TEST(a_target_opens_that_has_not_heard_of_the_switch),
        TEST_SOAK(FILLED_TEST(it_also_opens_if_only_the_source_has_heard_of_it)),
        TEST_SOAK(FILLED_TEST(a_step_that_was_never_committed_takes_no_namespace)),
        FILLED_TEST(a_replica_that_has_left_can_found_the_successor),
        TEST_SOAK(FILLED_TEST(a_group_without_a_successor_does_not_outrank_a_target))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
