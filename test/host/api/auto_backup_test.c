/* Backups that a node makes by itself, while the application dispatches nothing. */
#include <dirent.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "sample.h"
#include "with_folder.h"

#define DEADLINE 30 /* seconds: only a failure meets it */

static void touch(const char *name)
{
    FILE *file = fopen(harness_path(&folder, name), "w");
    assert_non_null(file);
    fclose(file);
}

/* Files with `part` in their names; `last` is one of them. */
static int count(const char *part, char last[HARNESS_PATH])
{
    int n = 0;
    DIR *dir = opendir(harness_path(&folder, "backups"));
    for (struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        if (strstr(entry->d_name, part) != NULL) {
            n++;
            snprintf(last, HARNESS_PATH, "%s", entry->d_name);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return n;
}

static debros_node *start(uint32_t interval, const char *dir)
{
    debros_config config = harness_config(&folder);
    config.backup_interval = interval;
    config.backup_dir = dir;
    config.backup_keep = 2;
    debros_node *node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    return node;
}

static void pause_a_moment(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
}

/* The check, copied; `text` holds its reason. */
static debros_check check_of(debros_node *node, char text[512])
{
    debros_net req = {.target = NULL};
    debros_check found = {.name = NULL};
    assert_int_equal(debros_health_get(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    for (size_t i = 0; i < req.health->n_checks; i++) {
        if (strcmp(req.health->checks[i].name, "backup") == 0) {
            found = req.health->checks[i];
            snprintf(text, 512, "%s", found.reason);
        }
    }
    debros_release(node, &req.base);
    return found;
}

static void a_backup_spares_other_files_and_is_restored(void **state)
{
    (void)state;
    char name[HARNESS_PATH] = "";
    char path[2 * HARNESS_PATH];
    char text[512];
    debros_node *node = harness_lead(&folder);
    assert_null(check_of(node, text).name); /* it makes none */
    assert_int_equal(harness_exec(node, "CREATE TABLE t AS SELECT 7 AS a"), 0);
    debros_node_destroy(node);
    harness_mkdir(&folder, "backups");
    touch("backups/default-20200101T000000Z.db");
    touch("backups/default-20210101T000000Z.db");
    touch("backups/default-20210101T000001Z.db.unfinished");
    touch("backups/default-old-20200101T000000Z.db"); /* another namespace's */
    touch("backups/default-20200101.db");             /* somebody's own */
    node = start(3600000, NULL);
    time_t end = time(NULL) + DEADLINE;
    while (count("T000001Z.db.unfinished", name) != 0 || count("Z.db", name) != 4 ||
           count(".unfinished", name) != 0) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    assert_int_equal(count("default-old-2020", name), 1);
    assert_int_equal(count("default-2021", name), 1);
    assert_int_equal(count("Z.db", name), 4);
    assert_int_equal(check_of(node, text).state, DEBROS_HEALTHY);
    debros_node_destroy(node);
    /* The next one is due in an hour. */
    node = start(3600000, NULL);
    assert_int_equal(harness_count(node, "SELECT a FROM t"), 7);
    assert_int_equal(count("Z.db", name), 4);
    DIR *dir = opendir(harness_path(&folder, "backups"));
    for (struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        if (strncmp(entry->d_name, "default-2", 9) == 0 &&
            strcmp(entry->d_name, "default-2022") > 0) {
            snprintf(name, sizeof(name), "%s", entry->d_name);
        }
    }
    closedir(dir);
    snprintf(path, sizeof(path), "%s/%s", harness_path(&folder, "backups"), name);
    debros_backup restore = {.path = path, .ns = "copy"};
    debros_detail detail = {{0}};
    assert_int_equal(debros_backup_restore(node, &restore, &detail), 0);
    debros_node_destroy(node);
}

static void check_failure_in(const char *name)
{
    char text[512];
    char dir[HARNESS_PATH];
    snprintf(dir, sizeof(dir), "%s", harness_path(&folder, name));
    debros_node *node = start(1000, dir);
    time_t end = time(NULL) + DEADLINE;
    while (check_of(node, text).state != DEBROS_DEGRADED) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    assert_non_null(strstr(text, "no backup could be made for"));
    assert_non_null(strstr(text, dir));
    assert_int_equal(harness_exec(node, "CREATE TABLE IF NOT EXISTS t (a)"), 0);
    assert_int_equal(harness_stop(node), 0);
    debros_node_destroy(node);
}

static void a_failure_is_told_and_harms_nobody(void **state)
{
    (void)state;
    debros_node_destroy(harness_lead(&folder));
    check_failure_in(".//tmp/copies"); /* a start empties tmp/ */
    touch("file");
    check_failure_in("file");
}

static int64_t last_backup_of(debros_node *node)
{
    debros_ns show = {.ns = "default"};
    assert_int_equal(debros_ns_show(node, &show, NULL), 0);
    assert_int_equal(debros_wait(node, &show.base), 0);
    int64_t last = show.info->last_backup;
    debros_release(node, &show.base);
    return last;
}

static void a_backup_leaves_the_reserve_alone(void **state)
{
    (void)state;
    char text[512];
    char name[HARNESS_PATH];
    debros_node *node = harness_lead(&folder);
    assert_int_equal(harness_exec(node, "CREATE TABLE t AS SELECT 7 AS a"), 0);
    debros_node_destroy(node);
    debros_config config = harness_config(&folder);
    config.backup_interval = 1000;
    config.disk_reserve = UINT64_C(16) << 40U;
    node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    time_t end = time(NULL) + DEADLINE;
    while (check_of(node, text).state != DEBROS_DEGRADED) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    assert_non_null(strstr(text, "would leave less than"));
    debros_node_destroy(node);
    assert_int_equal(count("Z.db", name), 0);
}

static void a_last_backup_in_the_future_is_corrected(void **state)
{
    (void)state;
    char name[HARNESS_PATH];
    debros_ns sets[] = {{.ns = "default", .setting = "last_backup", .value = INT64_MAX},
                        {.ns = "default", .setting = "backup", .value = 7200000}};
    debros_node_destroy(harness_lead(&folder));
    debros_node *node = start(3600000, NULL);
    time_t end = time(NULL) + DEADLINE;
    while (last_backup_of(node) == 0) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    for (size_t i = 0; i < 2; i++) { /* the second one wakes the thread */
        assert_int_equal(debros_ns_set(node, &sets[i], NULL), 0);
        assert_int_equal(debros_wait(node, &sets[i].base), 0);
        debros_release(node, &sets[i].base);
    }
    while (last_backup_of(node) > end) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    assert_int_equal(count("Z.db", name), 1);
    debros_node_destroy(node);
}

static void the_thread_ends_when_the_node_stops(void **state)
{
    (void)state;
    debros_node_destroy(harness_lead(&folder));
    debros_node *node = start(0, NULL);
    assert_true(harness_has_thread("debros-backup"));
    assert_int_equal(harness_stop(node), 0);
    time_t end = time(NULL) + DEADLINE;
    while (harness_has_thread("debros-backup")) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    debros_node_destroy(node);
}

/* Runs inside other backups, until these have all places of the namespace. */
static bool crowd_out(void *node, uint64_t bytes, uint64_t total)
{
    static int depth;
    char text[512] = "";
    (void)bytes;
    (void)total;
    if (depth < 2) {
        char path[HARNESS_PATH];
        const char *name = depth++ == 0 ? "a.db" : "b.db";
        snprintf(path, sizeof(path), "%s", harness_path(&folder, name));
        debros_backup backup = {.path = path, .progress = crowd_out, .data = node};
        assert_int_equal(debros_backup_make(node, &backup, NULL), 0);
    } else if (depth++ == 2) {
        debros_ns set = {.ns = "default", .setting = "backup", .value = 3600000};
        assert_int_equal(debros_ns_set(node, &set, NULL), 0);
        assert_int_equal(debros_wait(node, &set.base), 0);
        debros_release(node, &set.base);
        time_t end = time(NULL) + DEADLINE;
        while (strstr(text, "share") == NULL) {
            assert_true(time(NULL) < end);
            pause_a_moment();
            (void)check_of(node, text);
        }
    }
    return true;
}

static void a_backup_follows_soon_after_others_have_made_room(void **state)
{
    (void)state;
    debros_node *node = harness_lead(&folder);
    (void)crowd_out(node, 0, 0);
    time_t end = time(NULL) + DEADLINE;
    while (last_backup_of(node) == 0) {
        assert_true(time(NULL) < end);
        pause_a_moment();
    }
    debros_node_destroy(node);
}

static void backups_do_not_follow_the_working_directory(void **state)
{
    (void)state;
    char name[HARNESS_PATH];
    char before[4096];
    debros_node_destroy(harness_lead(&folder));
    harness_mkdir(&folder, "other");
    debros_config config = harness_config(&folder);
    config.backup_interval = 3600000;
    config.backup_dir = "backups";
    assert_non_null(getcwd(before, sizeof(before)));
    assert_int_equal(chdir(config.data_dir), 0);
    debros_node *node = harness_create(&config);
    assert_int_equal(chdir("other"), 0);
    assert_int_equal(harness_start(node), 0);
    time_t end = time(NULL) + DEADLINE;
    while (count("Z.db", name) == 0 && time(NULL) < end) {
        pause_a_moment();
    }
    int n = count("Z.db", name);
    debros_node_destroy(node);
    assert_int_equal(chdir(before), 0);
    assert_true(n > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_backup_spares_other_files_and_is_restored,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(backups_do_not_follow_the_working_directory,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failure_is_told_and_harms_nobody, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_backup_leaves_the_reserve_alone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_last_backup_in_the_future_is_corrected, set_up,
                                        tear_down),
        TEST_SOAK(cmocka_unit_test_setup_teardown(
            a_backup_follows_soon_after_others_have_made_room, set_up, tear_down)),
        cmocka_unit_test_setup_teardown(the_thread_ends_when_the_node_stops, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
