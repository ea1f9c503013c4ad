/* The folder of a replica, with a power failure at each step. */
#include "runtime/replicas/storage.h"

#include "base/bytes.h"
#include "log/vote.h"
#include "runtime/replicas/runs.h"
#include "sim_disk.h"
#include "test.h"

#define PATH "groups/7-41"

static struct sim_disk *disk;
static struct dbr_replica_storage storage;
static uint64_t found_term;
static struct dbr_log_op *second_op; /* of a creation */

static int run(enum dbr_replica_job_type type)
{
    struct dbr_log_op term = {.type = DBR_LOG_TERM, .seq = 1, .value = 3};
    struct dbr_replica_job *job = dbr_replica_job_create(type, 7, 41);
    struct dbr_store_config config;
    dbr_store_config_default(&config);
    config.fs = sim_disk_fs(disk);
    config.segment_size = 4096;
    term.next = second_op;
    job->first = &term;
    dbr_replica_storage_run(&storage, job, &config);
    int status = job->status;
    found_term = job->content.log_state != NULL ? job->content.log_state->term : 0;
    dbr_replica_job_destroy(job);
    dbr_replica_storage_close(&storage);
    return status;
}

static bool has(const char *path)
{
    return dbr_fs_is_there(sim_disk_fs(disk), path);
}

/* What the next start finds. */
static enum dbr_replica_state restart(uint64_t *made)
{
    struct dbr_replica_folders folders;
    sim_disk_crash(disk);
    sim_disk_revive(disk);
    assert_int_equal(dbr_replica_folders_find(&folders, sim_disk_fs(disk), NULL), 0);
    assert_int_equal(dbr_replica_runs_begin(&folders, sim_disk_fs(disk), NULL, NULL), 0);
    assert_true(folders.n <= 1);
    enum dbr_replica_state state =
        folders.n > 0 ? folders.items[0].state : DBR_REPLICA_NONE;
    *made = folders.made;
    dbr_replica_folders_finish(&folders);
    return state;
}

static void a_replica_is_whole_or_can_be_created_again(void **state)
{
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    for (uint64_t step = 0; status != 0; step++) {
        assert_true(step < 1000);
        disk = sim_disk_create(step);
        sim_disk_crash_after(disk, step);
        status = run(DBR_REPLICA_CREATE);
        bool is_whole = restart(&made) == DBR_REPLICA_STARTING;
        assert_true(is_whole || status != 0);
        assert_int_equal(made, is_whole ? 41 : 0);
        assert_int_equal(run(is_whole ? DBR_REPLICA_OPEN : DBR_REPLICA_CREATE), 0);
        assert_int_equal(found_term, 3);
        sim_disk_destroy(disk);
    }
}

static void a_replica_is_whole_or_never_runs_again(void **state)
{
    struct sim_disk *whole = disk = sim_disk_create(1);
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
    for (uint64_t seed = 0; status != 0; seed++) {
        assert_true(seed < 1000);
        disk = sim_disk_clone(whole, seed);
        sim_disk_crash_after(disk, seed / 4);
        status = run(DBR_REPLICA_DELETE);
        enum dbr_replica_state found = restart(&made);
        assert_int_equal(made, 41);
        if (found == DBR_REPLICA_STARTING) {
            assert_true(has(PATH "/db/_system.db") && has(PATH "/log/vote"));
            assert_int_equal(run(DBR_REPLICA_OPEN), 0);
        } else if (found == DBR_REPLICA_DELETING) {
            assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        }
        assert_true(found == DBR_REPLICA_NONE || status != 0);
        assert_int_equal(has(PATH), found == DBR_REPLICA_STARTING);
        sim_disk_destroy(disk);
    }
    sim_disk_destroy(whole);
}

/* The store removes files from tmp/ without a flush, and leaves that folder empty. */
static void a_deleted_replica_stays_away_after_a_power_failure(void **state)
{
    struct sim_disk *whole = disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    uint64_t made = 0;
    (void)state;
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
    assert_int_equal(dbr_fs_write_file(fs, PATH "/tmp/part", dbr_bytes_str("x")), 0);
    for (uint64_t seed = 0; seed < 16; seed++) {
        disk = sim_disk_clone(whole, seed);
        fs = sim_disk_fs(disk);
        assert_int_equal(fs->ops->remove(fs, PATH "/tmp/part"), 0);
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_int_equal(restart(&made), DBR_REPLICA_NONE);
        sim_disk_destroy(disk);
    }
    sim_disk_destroy(whole);
}

static void a_shortage_at_any_step_only_delays_the_creation(void **state)
{
    int status = DEBROS_ENOSPC;
    (void)state;
    for (uint64_t step = 0; status != 0; step++) {
        assert_true(step < 1000);
        disk = sim_disk_create(step);
        sim_disk_fail_after(disk, step, DEBROS_ENOSPC);
        status = run(DBR_REPLICA_CREATE);
        sim_disk_fail_after(disk, UINT64_MAX, 0);
        assert_int_equal(run(DBR_REPLICA_CREATE), 0);
        assert_int_equal(found_term, 3);
        sim_disk_destroy(disk);
    }
}

static void files_that_are_missing_never_start_an_empty_replica(void **state)
{
    struct dbr_replica_folders folders;
    uint64_t made = 0;
    (void)state;
    disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
    assert_int_equal(dbr_fs_remove_tree(fs, PATH "/log"), 0);
    assert_int_equal(dbr_fs_remove_tree(fs, DBR_MADE_FILE), 0);
    assert_int_equal(dbr_fs_remove_tree(fs, "log/runs-41"), 0); /* else it only stops */
    assert_int_equal(restart(&made), DBR_REPLICA_STARTING);
    assert_int_equal(made, 41);
    assert_int_equal(run(DBR_REPLICA_OPEN), DEBROS_EIO);
    assert_int_equal(dbr_fs_write_file(fs, "groups/7-42/copy", dbr_bytes_str("")), 0);
    assert_int_equal(dbr_replica_folders_find(&folders, fs, NULL), DEBROS_ESTATE);
    assert_int_equal(dbr_fs_write_file(fs, DBR_MADE_FILE, dbr_bytes_str("4x\n")), 0);
    assert_int_equal(dbr_replica_folders_find(&folders, fs, NULL), DEBROS_EIO);
    sim_disk_destroy(disk);
}

static void a_failed_flush_does_not_blame_made(void **state)
{
    struct dbr_replica_folders folders;
    debros_detail detail = {{0}};
    (void)state;
    disk = sim_disk_create(1);
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
    sim_disk_fail_after(disk, 0, DEBROS_EIO);
    assert_int_equal(dbr_replica_folders_find(&folders, sim_disk_fs(disk), &detail),
                     DEBROS_EIO);
    assert_non_null(strstr(detail.text, "sim/groups cannot be flushed"));
    sim_disk_destroy(disk);
}

static void a_number_stays_used_without_the_folder_groups(void **state)
{
    struct dbr_replica_folders folders;
    (void)state;
    disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(fs->ops->mkdir(fs, "log"), 0);
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
    assert_int_equal(dbr_fs_remove_tree(fs, PATH), 0);
    assert_int_equal(dbr_fs_remove_tree(fs, DBR_GROUPS_FOLDER), 0);
    assert_int_equal(dbr_replica_folders_find(&folders, fs, NULL), 0);
    assert_int_equal(folders.made, 41);
    dbr_replica_folders_finish(&folders);
    sim_disk_destroy(disk);
}

static void create_beside_group_0(uint64_t seed)
{
    disk = sim_disk_create(seed);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(dbr_fs_make_again(fs, "log"), 0);
    assert_int_equal(dbr_fs_make_again(fs, "db"), 0);
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
}

static void no_failure_in_a_count_makes_a_replica_old(void **state)
{
    uint64_t made = 0;
    (void)state;
    for (uint64_t seed = 0; seed < 64; seed++) {
        create_beside_group_0(seed);
        if (seed % 2 == 0) {
            sim_disk_crash_after(disk, seed / 4);
        } else {
            sim_disk_fail_after(disk, seed / 4,
                                seed % 4 == 1 ? DEBROS_ENOSPC : DEBROS_EIO);
        }
        dbr_replica_runs_count(sim_disk_fs(disk), 7, 41, false);
        sim_disk_fail_after(disk, UINT64_MAX, 0);
        assert_int_equal(restart(&made), DBR_REPLICA_STARTING);
        assert_int_equal(restart(&made), DBR_REPLICA_STARTING);
        sim_disk_destroy(disk);
    }
}

static void only_an_older_count_stops_a_replica(void **state)
{
    static const struct {
        const char *line; /* NULL: the file is missing */
        bool is_old;
    } cases[] = {
        {NULL, true}, {"1\n", true}, {"2\n", false}, {"3\n", false}, {"?", false}};
    uint64_t made = 0;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        create_beside_group_0(i);
        struct dbr_fs *fs = sim_disk_fs(disk);
        assert_int_equal(restart(&made), DBR_REPLICA_STARTING);
        assert_int_equal(dbr_fs_remove_tree(fs, PATH "/log/runs"), 0);
        if (cases[i].line != NULL) {
            debros_bytes line = dbr_bytes_str(cases[i].line);
            assert_int_equal(dbr_fs_write_file(fs, PATH "/log/runs", line), 0);
        }
        dbr_replica_runs_count(fs, 7, 41, false); /* a stop must not hide it */
        assert_int_equal(restart(&made),
                         cases[i].is_old ? DBR_REPLICA_STOPPED : DBR_REPLICA_STARTING);
        assert_int_equal(has(PATH ".stopped"), cases[i].is_old);
        assert_true(has(PATH "/db/_system.db") && has("log/runs-41"));
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_false(has("log/runs-41"));
        sim_disk_destroy(disk);
    }
}

static void a_log_that_was_replaced_is_old_at_the_next_start(void **state)
{
    uint64_t made = 0;
    (void)state;
    create_beside_group_0(1);
    dbr_replica_runs_count(sim_disk_fs(disk), 7, 41, true);
    assert_int_equal(restart(&made), DBR_REPLICA_STOPPED);
    assert_int_equal(dbr_replica_runs_check(sim_disk_fs(disk), NULL), 0);
    dbr_replica_runs_count(sim_disk_fs(disk), 0, 0, true);
    assert_int_equal(dbr_replica_runs_check(sim_disk_fs(disk), NULL), DEBROS_EIO);
    sim_disk_destroy(disk);
}

static void a_fork_outlives_its_replica(void **state)
{
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    for (uint64_t seed = 0; status != 0; seed++) {
        assert_true(seed < 1000);
        disk = sim_disk_create(seed);
        struct dbr_fs *fs = sim_disk_fs(disk);
        assert_int_equal(run(DBR_REPLICA_CREATE), 0);
        assert_int_equal(fs->ops->mkdir(fs, PATH "/forked"), 0);
        assert_int_equal(fs->ops->sync_dir(fs, PATH), 0);
        assert_int_equal(dbr_fs_write_file(fs, PATH "/forked/a", dbr_bytes_str("a")), 0);
        sim_disk_crash_after(disk, seed / 2);
        status = run(DBR_REPLICA_DELETE);
        (void)restart(&made);
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_true(has("forked/7-41/a") && !has(PATH));
        sim_disk_destroy(disk);
    }
}

static void put(const char *path)
{
    char folder[DBR_PATH_MAX];
    struct dbr_fs *fs = sim_disk_fs(disk);
    dbr_path_parent(folder, path);
    assert_int_equal(fs->ops->mkdir(fs, folder), 0);
    assert_int_equal(dbr_fs_write_file(fs, path, dbr_bytes_str("a")), 0);
    while (strcmp(folder, ".") != 0) {
        char inner[DBR_PATH_MAX];
        dbr_path_format(inner, "%s", folder);
        dbr_path_parent(folder, inner);
        assert_int_equal(fs->ops->sync_dir(fs, folder), 0);
    }
}

static void only_last_copies_outlive_their_replica(void **state)
{
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    for (uint64_t seed = 0; status != 0; seed++) {
        assert_true(seed < 1000);
        disk = sim_disk_create(seed);
        assert_int_equal(run(DBR_REPLICA_CREATE), 0);
        put(PATH "/differed/a.db");
        put(PATH "/differed/a.last-1.db");
        put(PATH "/db/differed/b.db.foreign-1");
        put("differed/7-6/a.last-1.db");
        sim_disk_crash_after(disk, seed / 2);
        status = run(DBR_REPLICA_DELETE);
        (void)restart(&made);
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_true(!has("differed/7-41/a.db") && has("differed/7-41/a.last-1.db"));
        assert_true(has("differed/7-41.spare/b.db.foreign-1") && !has(PATH));
        assert_true(has("differed/7-6/a.last-1.db"));
        sim_disk_destroy(disk);
    }
}

static void a_replica_whose_log_differs_is_kept(void **state)
{
    static struct dbr_log_op differs = {.type = DBR_LOG_DIFFERS, .value = 5};
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    for (uint64_t seed = 0; status != 0; seed++) {
        assert_true(seed < 1000);
        disk = sim_disk_create(seed);
        second_op = &differs;
        assert_int_equal(run(DBR_REPLICA_CREATE), 0);
        second_op = NULL;
        sim_disk_crash_after(disk, seed / 2);
        status = run(DBR_REPLICA_DELETE);
        (void)restart(&made);
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_true(has("forked/7-41/log/vote") && !has(PATH));
        sim_disk_destroy(disk);
    }
}

enum harm { REMOVED, EMPTIED, BOTH_SLOTS, NEWEST_SLOT, HARMS };

static void harm_vote(enum harm harm)
{
    struct dbr_fs *fs = sim_disk_fs(disk);
    size_t len = 0;
    uint8_t *vote = sim_disk_data(disk, PATH "/log/vote", &len);
    if (harm == REMOVED) {
        assert_int_equal(fs->ops->remove(fs, PATH "/log/vote"), 0);
        assert_int_equal(fs->ops->sync_dir(fs, PATH "/log"), 0);
        return;
    }
    uint8_t bytes[DBR_VOTE_FILE];
    assert_int_equal(len, sizeof(bytes));
    memcpy(bytes, vote, len);
    if (harm == NEWEST_SLOT) { /* the other one is from before the finding */
        dbr_vote_encode(bytes, &(struct dbr_vote){.seq = 2, .term = 3});
    } else {
        bytes[0] ^= 1;
    }
    bytes[DBR_VOTE_BLOCK] ^= 1;
    sim_disk_put(disk, PATH "/log/vote", dbr_bytes(bytes, harm == EMPTIED ? 0 : len));
}

/* Health advises to restore what is in forked/. So only the proven fork goes there. */
static void a_replica_that_cannot_tell_whether_it_differs_is_kept(void **state)
{
    static struct dbr_log_op differs = {.type = DBR_LOG_DIFFERS, .value = 5};
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    for (uint64_t seed = 0; status != 0 || seed % HARMS != 0; seed++) {
        assert_true(seed < 1000);
        bool has_fork = seed / HARMS % 2 == 0;
        disk = sim_disk_create(seed);
        struct dbr_fs *fs = sim_disk_fs(disk);
        second_op = &differs;
        assert_int_equal(run(DBR_REPLICA_CREATE), 0);
        second_op = NULL;
        harm_vote((enum harm)(seed % HARMS));
        if (has_fork) {
            assert_int_equal(fs->ops->mkdir(fs, PATH "/forked"), 0);
            assert_int_equal(fs->ops->sync_dir(fs, PATH), 0);
            assert_int_equal(dbr_fs_write_file(fs, PATH "/forked/a", dbr_bytes_str("a")),
                             0);
        }
        sim_disk_crash_after(disk, seed / HARMS / 2);
        status = run(DBR_REPLICA_DELETE);
        (void)restart(&made);
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_int_equal(restart(&made), DBR_REPLICA_NONE);
        assert_true(has(PATH ".damaged/db/_system.db") && !has(PATH));
        assert_int_equal(has(has_fork ? "forked/7-41/a" : "forked"), has_fork);
        sim_disk_destroy(disk);
    }
}

static void no_damage_of_one_slot_hides_a_fork(void **state)
{
    static struct dbr_log_op differs = {.type = DBR_LOG_DIFFERS, .value = 5};
    uint8_t good[DBR_VOTE_FILE];
    size_t len = 0;
    (void)state;
    disk = sim_disk_create(1);
    second_op = &differs;
    assert_int_equal(run(DBR_REPLICA_CREATE), 0);
    second_op = NULL;
    memcpy(good, sim_disk_data(disk, PATH "/log/vote", &len), sizeof(good));
    for (size_t i = 0; i < (size_t)2 * (DBR_VOTE_SLOT + 1); i++) {
        uint8_t *file = sim_disk_data(disk, PATH "/log/vote", &len);
        uint8_t *slot = file + (i % 2 * DBR_VOTE_BLOCK);
        enum dbr_log_history history = DBR_HISTORY_SAME;
        memcpy(file, good, sizeof(good));
        if (i / 2 < DBR_VOTE_SLOT) {
            slot[i / 2] ^= 1U;
        } else {
            memset(slot, 0, DBR_VOTE_BLOCK);
        }
        assert_int_equal(dbr_log_history(sim_disk_fs(disk), PATH, &history), 0);
        assert_int_equal(history, DBR_HISTORY_DIFFERS);
    }
    sim_disk_destroy(disk);
}

/* A creation or a deletion that was cut off leaves a folder without log/vote too. */
static void a_partial_folder_is_not_kept(void **state)
{
    int status = DEBROS_EIO;
    uint64_t made = 0;
    (void)state;
    for (uint64_t step = 0; status != 0; step++) {
        assert_true(step < 1000);
        disk = sim_disk_create(step);
        sim_disk_crash_after(disk, step);
        status = run(DBR_REPLICA_CREATE);
        status = status == 0 ? run(DBR_REPLICA_DELETE) : status;
        (void)restart(&made);
        assert_int_equal(run(DBR_REPLICA_DELETE), 0);
        assert_false(has(PATH) || has(PATH ".damaged") || has("forked"));
        sim_disk_destroy(disk);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_is_whole_or_can_be_created_again),
        cmocka_unit_test(a_replica_is_whole_or_never_runs_again),
        cmocka_unit_test(a_deleted_replica_stays_away_after_a_power_failure),
        cmocka_unit_test(a_failed_flush_does_not_blame_made),
        cmocka_unit_test(a_number_stays_used_without_the_folder_groups),
        cmocka_unit_test(no_failure_in_a_count_makes_a_replica_old),
        cmocka_unit_test(only_an_older_count_stops_a_replica),
        cmocka_unit_test(a_log_that_was_replaced_is_old_at_the_next_start),
        cmocka_unit_test(a_fork_outlives_its_replica),
        cmocka_unit_test(only_last_copies_outlive_their_replica),
        cmocka_unit_test(a_replica_whose_log_differs_is_kept),
        cmocka_unit_test(a_replica_that_cannot_tell_whether_it_differs_is_kept),
        cmocka_unit_test(no_damage_of_one_slot_hides_a_fork),
        cmocka_unit_test(a_partial_folder_is_not_kept),
        cmocka_unit_test(a_shortage_at_any_step_only_delays_the_creation),
        cmocka_unit_test(files_that_are_missing_never_start_an_empty_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
