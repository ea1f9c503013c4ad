/* Nodes whose disk is full or broken: real files, faults at chosen operations. */
#define _GNU_SOURCE /* unshare */
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#ifdef __linux__
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#endif
#include <time.h>
#include <unistd.h>

#include "harness.h"
#include "fault_fs.h"

static struct harness_folder folder;
static debros_node *node;

static uint8_t blob[50000];
static debros_value params[] = {{.type = DEBROS_BLOB, .as.bytes = {blob, sizeof(blob)}}};
static const debros_statement insert = {"INSERT INTO t VALUES (1, ?)", params, 1};

static int put(void)
{
    debros_sql req = {.statements = &insert, .n_statements = 1};
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    int status = debros_wait(node, &req.base);
    debros_release(node, &req.base);
    return status;
}

static int set_up(void **state)
{
    (void)state;
    fault_fs_reset();
    for (uint32_t i = 0; i < sizeof(blob); i++) { /* the log leaves zeros out */
        blob[i] = (uint8_t)(i * 2654435761u >> 24);
    }
    harness_folder_make(&folder);
    node = harness_lead(&folder);
    assert_int_equal(harness_exec(node, "CREATE TABLE t (a INTEGER, b)"), 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fault_fs_reset();
    debros_node_destroy(node);
    harness_folder_remove(&folder);
    return 0;
}

static int64_t rows(void)
{
    return harness_count(node, "SELECT count(*) FROM t");
}

static void start_again(void)
{
    debros_node_destroy(node);
    debros_config config = harness_config(&folder);
    node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
}

/* Writes until one is refused for want of room; what was acknowledged, and one that
 * waits. */
static int64_t fill(debros_sql *waiting)
{
    int64_t done = 0;
    int status = 0;
    *waiting = (debros_sql){.statements = &insert, .n_statements = 1};
    for (;; done++) {
        waiting->base.timeout = 120000;
        assert_int_equal(debros_sql_exec(node, waiting, NULL), 0);
        debros_sql other = {.statements = &insert, .n_statements = 1};
        other.base.timeout = 1000;
        assert_int_equal(debros_sql_exec(node, &other, NULL), 0);
        status = debros_wait(node, &other.base);
        if (status == DEBROS_ENOSPC) {
            assert_non_null(strstr(other.base.detail, "make room"));
        }
        debros_release(node, &other.base);
        if (status == DEBROS_ENOSPC || status == DEBROS_ETIMEDOUT) {
            return done;
        }
        assert_int_equal(status, 0);
        assert_int_equal(debros_wait(node, &waiting->base), 0);
        debros_release(node, &waiting->base);
        done++;
        assert_true(done < 20000);
    }
}

/* The node sees the room at its next try, and refuses until then. */
static void put_once_there_is_room(void)
{
    int status;
    do {
        status = put();
    } while (status == DEBROS_ENOSPC || status == DEBROS_ENOMEM);
    assert_int_equal(status, 0);
}

/* `done` rows and those of a request that waited are there; reads and writes go on. */
static void go_on(debros_sql *waiting, int64_t done)
{
    int status = debros_wait(node, &waiting->base);
    assert_true(status == 0 || status == DEBROS_ENOSPC);
    debros_release(node, &waiting->base);
    assert_int_equal(debros_node_check(node, NULL), 0);
    put_once_there_is_room();
    int64_t least = done + (status == 0) + 1;
    assert_true(rows() >= least);
    int64_t before = rows();
    start_again();
    assert_int_equal(rows(), before);
}

static void the_databases_wait_for_room(void **state)
{
    (void)state;
    debros_sql waiting;
    fault_fs_fail_growth("db/", DEBROS_ENOSPC);
    int64_t done = fill(&waiting);
    assert_int_equal(debros_node_check(node, NULL), 0);
    fault_fs_fail_growth(NULL, 0);
    go_on(&waiting, done);
}

/* Whether health says that writes wait, and with these words. */
static bool health_names(const char *words)
{
    debros_net req = {0};
    bool named = false;
    assert_int_equal(debros_health_get(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    for (size_t i = 0; i < req.health->n_checks; i++) {
        const debros_check *check = &req.health->checks[i];
        named = named || (strcmp(check->name, "disk_writes") == 0 &&
                          strstr(check->reason, words) != NULL);
    }
    debros_release(node, &req.base);
    return named;
}

#define PENDING 1

static int held_status; /* its callback runs in debros_wait() */

static void held_done(debros_sql *req, int status)
{
    (void)req;
    held_status = status;
}

/* A committed entry that finds no memory, or no descriptor, is tried again: it can
 * neither be refused nor end the node, whose next start would meet it again. The first
 * ones need no file, because their pages wait in memory. */
static void wait_for(int err, const char *words)
{
    static const debros_statement large = {
        .sql = "INSERT INTO t VALUES (1, zeroblob(8000000))"};
    static debros_sql held[100];
    int64_t n = 0;
    time_t began = time(NULL);
    fault_fs_fail_growth("db/", err);
    for (held_status = 0; !health_names(words);) {
        assert_true(time(NULL) - began < 60 && n < 100);
        if (held_status == 0) {
            held_status = PENDING;
            held[n] = (debros_sql){.statements = &large, .n_statements = 1};
            held[n].base.timeout = 120000;
            assert_int_equal(debros_sql_exec(node, &held[n++], held_done), 0);
        }
        (void)usleep(1000);
    }
    assert_int_equal(put(), DEBROS_ENOMEM); /* refused meanwhile */
    assert_int_equal(debros_node_check(node, NULL), 0);
    fault_fs_fail_growth(NULL, 0);
    if (held_status == PENDING) {
        (void)debros_wait(node, &held[n - 1].base);
        debros_release(node, &held[n - 1].base);
    }
    /* An entry of the node's own may be the first that waits: then ours is refused. */
    int status = held_status;
    assert_true(status == 0 || status == DEBROS_ENOMEM);
    put_once_there_is_room();
    assert_int_equal(rows(), n + (status == 0));
}

static void the_databases_wait_for_memory(void **state)
{
    (void)state;
    wait_for(DEBROS_ENOMEM, "out of memory");
}

static void the_databases_wait_for_descriptors(void **state)
{
    (void)state;
    wait_for(DEBROS_ELIMIT, "too many open files");
}

static void the_log_waits_for_room(void **state)
{
    (void)state;
    debros_sql waiting;
    fault_fs_fail_growth("log/", DEBROS_ENOSPC); /* the next segment */
    int64_t done = fill(&waiting);
    fault_fs_fail_growth(NULL, 0);
    go_on(&waiting, done);
}

/* The node ends, and says which file it was; what it acknowledged is there later. */
static void assert_ends_at(const char *path, int64_t least)
{
    debros_detail detail = {.text = ""};
    debros_sql req = {.statements = &insert, .n_statements = 1};
    for (int i = 0; i < 5000 && debros_sql_exec(node, &req, NULL) == 0; i++) {
        int status = debros_wait(node, &req.base);
        debros_release(node, &req.base);
        least += status == 0;
    }
    assert_int_equal(debros_sql_exec(node, &req, NULL), DEBROS_ESTATE);
    assert_int_equal(debros_node_check(node, &detail), DEBROS_EIO);
    if (strstr(detail.text, path) == NULL) {
        fail_msg("%s does not name %s", detail.text, path);
    }
    fault_fs_reset();
    start_again();
    assert_true(rows() >= least);
}

static void a_failed_sync_of_the_log_ends_the_node(void **state)
{
    (void)state;
    assert_int_equal(put(), 0);
    fault_fs_fail_syncs("log/", DEBROS_EIO);
    assert_ends_at("/log/0000000000000001.seg", 1);
}

static void a_failed_write_of_a_database_ends_the_node(void **state)
{
    (void)state;
    assert_int_equal(put(), 0);
    fault_fs_fail_growth("db/default.db", DEBROS_EIO);
    assert_ends_at("/db/default.db", 1);
}

static void a_failed_sync_of_a_database_ends_the_node(void **state)
{
    (void)state;
    /* The pages go to the files when they take much memory. */
    fault_fs_fail_syncs("db/default.db", DEBROS_EIO);
    assert_ends_at("/db/default.db", 0);
}

/* ---- A real disk that is full ---------------------------------------------------- */

#ifdef __linux__

#define SKIPPED 77

static void ballast(bool add)
{
    const char *path = harness_path(&folder, "ballast");
    static const char block[65536];
    if (!add) {
        assert_int_equal(unlink(path), 0);
        return;
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    while (fwrite(block, sizeof(block), 1, file) == 1) {
    }
    (void)fclose(file);
}

/* This user is root in a namespace of its own. */
static bool become_root(void)
{
    unsigned uid = (unsigned)geteuid();
    if (uid == 0) {
        return unshare(CLONE_NEWNS) == 0;
    }
    if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) {
        return false;
    }
    FILE *map = fopen("/proc/self/uid_map", "w");
    return map != NULL && fprintf(map, "0 %u 1", uid) > 0 && fclose(map) == 0;
}

/* Its room comes back before the transaction ends. */
static void overfill_a_transaction(void)
{
    const debros_statement large = {
        .sql = "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
               "FROM n LIMIT 2000) SELECT i, randomblob(50000) FROM n"};
    struct statvfs space;
    debros_tx tx;
    debros_sql req = {0};
    assert_int_equal(debros_tx_begin(node, &tx, 0, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    debros_release(node, &req.base);
    req = (debros_sql){.statements = &large, .n_statements = 1, .base.timeout = 120000};
    assert_int_equal(debros_tx_run(node, tx, 0, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), DEBROS_ENOSPC);
    assert_int_equal(debros_reason(&req.base), DEBROS_REASON_DISK_FULL);
    debros_release(node, &req.base);
    assert_int_equal(statvfs(folder.path, &space), 0);
    assert_true(space.f_bavail > space.f_blocks / 2);
}

/* In a mount namespace of its own. */
static int on_tmpfs(void)
{
    if (!become_root() || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        return SKIPPED;
    }
    harness_folder_make(&folder);
    if (mount("tmpfs", folder.path, "tmpfs", 0, "size=80m") != 0) {
        return SKIPPED;
    }
    debros_sql waiting;
    node = harness_lead(&folder);
    assert_int_equal(harness_exec(node, "CREATE TABLE t (a INTEGER, b)"), 0);
    overfill_a_transaction();
    for (int i = 0; i < 20; i++) {
        assert_int_equal(put(), 0);
    }
    ballast(true);
    int64_t done = 20 + fill(&waiting);
    /* Reads go on, those that need not wait for what waits itself. */
    debros_statement select = {.sql = "SELECT count(*) FROM t"};
    debros_sql read = {.statements = &select, .n_statements = 1, .level = DEBROS_NONE};
    assert_int_equal(debros_sql_query(node, &read, NULL), 0);
    assert_int_equal(debros_wait(node, &read.base), 0);
    assert_true(read.results[0].cells[0].as.integer >= 20);
    debros_release(node, &read.base);
    ballast(false);
    go_on(&waiting, done);
    assert_int_equal(harness_stop(node), 0);
    debros_node_destroy(node);
    if (umount(folder.path) != 0 || rmdir(folder.path) != 0) {
        perror(folder.path);
        return 1;
    }
    return 0;
}

static void a_full_tmpfs_delays_and_loses_nothing(void **state)
{
    (void)state;
    (void)fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        _exit(on_tmpfs());
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    if (WIFEXITED(status) && WEXITSTATUS(status) == SKIPPED) {
        print_message("no mount namespace can be made here: it takes root or "
                      "unprivileged user namespaces\n");
        skip();
    }
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
}

#else

static void a_full_tmpfs_delays_and_loses_nothing(void **state)
{
    (void)state;
    skip(); /* it needs fork() and a mount namespace */
}

#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_tmpfs_delays_and_loses_nothing),
        cmocka_unit_test_setup_teardown(the_databases_wait_for_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_databases_wait_for_memory, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_databases_wait_for_descriptors, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_log_waits_for_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_sync_of_the_log_ends_the_node, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_failed_write_of_a_database_ends_the_node,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_sync_of_a_database_ends_the_node, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
