#include "api/auto_backup.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "api/backup.h"
#include "base/check.h"
#include "base/detail.h"
#include "driver/thread.h"
#include "files/atomic_file.h"
#include "files/fs.h"
#include "files/path.h"
#include "runtime/node.h"

#define MODULE    "backup"
/* Wait after a failed backup, unless the next one is due earlier. */
#define RETRY_MS 300000
#define LOOK_MS 60000 /* longest sleep, because the clock may be changed */
/* Bytes that must stay free, the same limit as in the health check. */
#define KEEP_FREE (256ull << 20)
#define ENDING    "-20261231T235959Z.db"
#define NOTE_MS   2000
#define TIME_SIZE 32

/* ---- Files ------------------------------------------------------------------------ */

static void format_time(char out[TIME_SIZE], int64_t wall_ms)
{
    struct tm utc;
    time_t seconds = (time_t)(wall_ms / 1000);
    (void)strftime(out, TIME_SIZE, "%Y%m%dT%H%M%SZ", gmtime_r(&seconds, &utc));
}

/* Returns the time in a file name like "20261231T235959Z.db"; NULL: it is not a backup of
 * `ns` (NULL: of any namespace). */
static const char *time_of(const char *name, const char *ns)
{
    size_t len = strlen(name);
    size_t end = sizeof(ENDING) - 1;
    if (len <= end || (ns != NULL && (strlen(ns) != len - end ||
                                      strncmp(name, ns, len - end) != 0))) {
        return NULL;
    }
    const char *at = name + len - end;
    for (size_t i = 0; i < end; i++) {
        bool is_digit = at[i] >= '0' && at[i] <= '9';
        if (ENDING[i] >= '0' && ENDING[i] <= '9' ? !is_digit : at[i] != ENDING[i]) {
            return NULL;
        }
    }
    return at + 1;
}

struct files {
    const char *ns;
    size_t n;
    char oldest[DBR_PATH_MAX];
    char newest[DBR_PATH_MAX];
};

static void note(char out[DBR_PATH_MAX], const char *name, const char *ns, int sign)
{
    const char *time = time_of(out, ns);
    if (time == NULL || strcmp(time_of(name, ns), time) * sign > 0) {
        (void)snprintf(out, DBR_PATH_MAX, "%s", name);
    }
}

static void see(void *data, const char *name)
{
    struct files *files = data;
    if (strlen(name) < DBR_PATH_MAX && time_of(name, files->ns) != NULL) {
        files->n++;
        note(files->oldest, name, files->ns, -1);
        note(files->newest, name, files->ns, 1);
    }
}

static void look(struct dbr_fs *fs, const char *ns, struct files *files)
{
    *files = (struct files){.ns = ns};
    (void)fs->ops->list(fs, ".", see, files);
}

struct crashed {
    struct dbr_fs *fs;
    const char *ns;
};

/* Another member may be writing to the same folder. */
static void clean(void *data, const char *name)
{
    const struct crashed *crashed = data;
    char whole[DBR_PATH_MAX];
    if (dbr_atomic_file_name_of(whole, name) && time_of(whole, crashed->ns) != NULL) {
        dbr_atomic_file_clean(crashed->fs, name);
    }
}

/* Removes unfinished files of a crash, and the oldest backups above the limit. */
static void thin_out(struct dbr_fs *fs, const char *ns, uint32_t keep)
{
    struct files files;
    struct crashed crashed = {fs, ns};
    (void)fs->ops->list(fs, ".", clean, &crashed);
    look(fs, ns, &files);
    for (size_t left = files.n; left > keep; left--) {
        if (fs->ops->remove(fs, files.oldest) != 0) {
            return;
        }
        look(fs, ns, &files);
    }
}

/* ---- One round -------------------------------------------------------------------- */

struct round {
    debros_node *node;
    struct dbr_fs *to;
    struct dbr_fs *home; /* the folder of the copy */
    const char *lacks;   /* the folder without enough room; NULL: none */
    debros_detail why;   /* message of the first backup that failed */
    bool failed;
};

static bool has_room(struct dbr_fs *fs, uint64_t bytes)
{
    struct dbr_fs_space space;
    return fs->ops->space(fs, &space) != 0 || space.free >= KEEP_FREE + bytes;
}

static bool may_go_on(void *data, uint64_t bytes, uint64_t total)
{
    struct round *r = data;
    if (!has_room(r->to, total - bytes)) {
        r->lacks = r->to->root;
    } else if (!has_room(r->home, 0)) {
        r->lacks = r->home->root;
    }
    return r->lacks == NULL &&
           !dbr_backup_schedule_is_quitting(&r->node->backup_schedule);
}

static void fail(struct round *r, const char *ns, const char *why)
{
    if (dbr_backup_schedule_is_quitting(&r->node->backup_schedule)) {
        return;
    }
    dbr_log(&r->node->logger, DEBROS_LOG_WARN, MODULE, "no backup of %s: %s", ns, why);
    if (!r->failed) {
        (void)dbr_detail_set(&r->why, DEBROS_EIO, "%s: %s", ns, why);
    }
    r->failed = true;
}

/* For `debros ns show`. The backup is good without it. */
static void note_backup(debros_node *node, const char *name)
{
    debros_ns set = {.base.timeout = NOTE_MS,
                     .ns = name,
                     .setting = "last_backup",
                     .value = (uint64_t)dbr_loop_wall_ms() / 1000};
    dbr_completion_mark_inner(&set.base);
    if (debros_ns_set(node, &set, NULL) == 0) {
        (void)debros_wait(node, &set.base);
    }
    debros_release(node, &set.base);
}

static void back_up(struct round *r, const char *ns)
{
    char path[DBR_PATH_MAX];
    char when[TIME_SIZE];
    debros_detail detail = {.text = ""};
    format_time(when, dbr_loop_wall_ms());
    dbr_path_format(path, "%s/%s-%s.db", r->to->root, ns, when);
    debros_backup backup = {
        .ns = ns, .path = path, .replace = true, .progress = may_go_on, .data = r};
    r->lacks = NULL;
    int err = dbr_backup_make(r->node, &backup, true, &detail);
    if (err == 0) {
        thin_out(r->to, ns, r->node->config.c.backup_keep);
        dbr_log(&r->node->logger, DEBROS_LOG_INFO, MODULE, "made %s: %llu bytes", path,
                (unsigned long long)backup.bytes);
        note_backup(r->node, ns);
    } else if (r->lacks != NULL) {
        (void)dbr_detail_set(&detail, DEBROS_ENOSPC,
                             "a backup would leave less than %llu MiB free in '%s': make "
                             "room, or choose another backup_dir",
                             KEEP_FREE >> 20, r->lacks);
        fail(r, ns, detail.text);
    } else if (dbr_backup_schedule_interval(r->node, ns) != 0) {
        fail(r, ns, detail.text); /* else it has moved away meanwhile */
    }
}

/* The names of the files are the schedule, so it survives a restart. */
static bool is_due(const struct round *r, const char *ns)
{
    struct files files;
    char limit[TIME_SIZE];
    int64_t interval = dbr_backup_schedule_interval(r->node, ns);
    if (interval == 0) {
        return false;
    }
    look(r->to, ns, &files);
    format_time(limit, dbr_loop_wall_ms() - interval);
    return files.n == 0 || strncmp(time_of(files.newest, ns), limit, strlen(limit)) <= 0;
}

static void back_up_all(struct round *r)
{
    debros_net names = {.target = NULL};
    dbr_completion_mark_inner(&names.base);
    int err = debros_ns_list(r->node, &names, NULL);
    err = err == 0 ? debros_wait(r->node, &names.base) : err;
    if (err != 0) {
        fail(r, "all namespaces",
             names.base.detail != NULL ? names.base.detail : debros_strerror(err));
    }
    for (size_t i = 0; err == 0 && i < names.n_names; i++) {
        if (!dbr_backup_schedule_is_quitting(&r->node->backup_schedule) &&
            is_due(r, names.names[i])) {
            back_up(r, names.names[i]);
        }
    }
    debros_release(r->node, &names.base);
}

/* A namespace of other members that has no recent backup, and since when. */
struct forgotten {
    struct dbr_backup_plan plan;
    dbr_time since;
};

/* Its members get some time: the namespace may be new, or they may have just started. */
static void look_for_forgotten(struct round *r, struct forgotten *known)
{
    struct dbr_backup_plan plan;
    uint64_t interval = r->node->config.c.backup_interval;
    if (!dbr_backup_schedule_find_forgotten(&plan, r->node, dbr_loop_wall_ms())) {
        *known = (struct forgotten){0};
    } else if (strcmp(plan.ns, known->plan.ns) != 0) {
        *known = (struct forgotten){plan, dbr_loop_now()};
    } else if (dbr_loop_now() - known->since >=
               2 * (interval < RETRY_MS ? interval : RETRY_MS)) {
        fail(r, plan.ns,
             "only other members hold it, and they make no backups of it: give all "
             "members the same backup_interval, or the namespace an interval of its own");
    }
}

/* Makes the backups that are due. False: at least one is missing. */
static bool make_round(debros_node *node, struct forgotten *forgotten)
{
    struct round r = {.node = node};
    const debros_config *c = &node->config.c;
    if (dbr_fs_posix_create(&r.to, c->backup_dir, &r.why) != 0 ||
        dbr_fs_posix_create(&r.home, c->data_dir, &r.why) != 0) {
        debros_detail why = r.why;
        fail(&r, "all namespaces", why.text);
    } else {
        back_up_all(&r);
        look_for_forgotten(&r, forgotten);
    }
    dbr_fs_posix_destroy(r.to);
    dbr_fs_posix_destroy(r.home);
    dbr_backup_schedule_report(&node->backup_schedule, r.failed ? &r.why : NULL);
    return !r.failed;
}

/* ---- The thread ------------------------------------------------------------------- */

/* New plans end the wait too. False: the node is stopping. */
static bool wait_until(debros_node *node, int64_t wall_ms)
{
    struct dbr_backup_schedule *b = &node->backup_schedule;
    for (;;) {
        int64_t left = wall_ms - dbr_loop_wall_ms();
        int ms = left > LOOK_MS ? LOOK_MS : left > 0 ? (int)left : 0;
        bool has_new_plans = dbr_backup_schedule_wait(b, ms);
        if (dbr_backup_schedule_is_quitting(b) || debros_node_check(node, NULL) != 0) {
            return false;
        }
        if (left <= 0 || has_new_plans) {
            return true;
        }
    }
}

static void *run(void *data)
{
    debros_node *node = data;
    int64_t due = dbr_loop_wall_ms();
    struct forgotten forgotten = {0};
    while (wait_until(node, due)) {
        int64_t pause = make_round(node, &forgotten) ? LOOK_MS : RETRY_MS;
        int64_t shortest = dbr_backup_schedule_interval(node, NULL);
        due = dbr_loop_wall_ms() + (shortest != 0 && shortest < pause ? shortest : pause);
    }
    return NULL;
}

int dbr_auto_backup_start(debros_node *node)
{
    dbr_assert(!node->has_backup_thread);
    if (node->config.c.client) {
        return 0;
    }
    dbr_backup_schedule_set_quitting(&node->backup_schedule, false);
    int err = dbr_thread_start(&node->backup_thread, "debros-backup", run, node);
    node->has_backup_thread = err == 0;
    return err;
}

void dbr_auto_backup_quit(debros_node *node)
{
    dbr_backup_schedule_set_quitting(&node->backup_schedule, true);
}

void dbr_auto_backup_join(debros_node *node)
{
    dbr_assert(dbr_backup_schedule_is_quitting(&node->backup_schedule));
    if (node->has_backup_thread) {
        pthread_join(node->backup_thread, NULL);
        node->has_backup_thread = false;
    }
}
