#include "api/backup/auto_backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/backup/backup.h"
#include "api/backup/folder.h"
#include "api/sql.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/hash.h"
#include "cluster/listings.h"
#include "db/backup/unfinished.h"
#include "files/user_file.h"
#include "os/thread.h"
#include "runtime/node.h"
#include "runtime/storage.h"
#include "runtime/disks.h"

#define MODULE "backup"
/* Wait after a failed backup, unless the next one is due earlier. */
#define RETRY_MS   300000U
#define BUSY_MS    10000U /* all members want their copies at the same time */
#define LOOK_MS    60000U /* longest sleep, because files may go and clocks may change */
#define ROUNDS_MAX 10U    /* in that time, or in a shorter interval */
#define RESTORE_MS 3600000U /* a restore that takes longer appears in the health */
/* Bytes that must stay free, the same limit as in the health check. */
#define KEEP_FREE (256ULL << 20)
#define NOTE_MS   2000
/* Empty namespaces for which one round waits in vain. */
#define SILENT_MAX 5U

/* A namespace of which this member makes backups. */
struct ward {
    UT_hash_handle hh;
    struct dbr_backup_plan plan;
    struct dbr_retention record;
    dbr_time busy_ms; /* its last pause after EBUSY */
    dbr_time look_at;
    uint64_t round;    /* the last one whose plans had it */
    bool knows_origin; /* since its plan has changed */
    bool is_stuck;     /* in a restore */
    bool must_thin_out;
    int save_err;
    struct dbr_backup_trouble trouble;
};

struct keeper {
    debros_node *node;
    struct ward *wards;
    uint64_t round;
    dbr_time clean_at;
    enum dbr_backup_state state; /* of the last round */
    /* A namespace of other members that has no recent backup, and since when. */
    struct dbr_backup_plan forgotten;
    dbr_time forgotten_since;
};

struct round {
    debros_node *node;
    struct dbr_backup_folder folder;
    const char *ns;    /* whose turn it is */
    const char *lacks; /* the folder without enough room; NULL: none */
    /* The cluster has not answered. The other namespaces do not wait for it again. */
    int cut_off;
    debros_detail why_cut_off;
    uint32_t n_silent;
    struct dbr_backup_trouble trouble; /* the first of the worst */
    uint32_t n_troubles;
    enum dbr_backup_state state_before;
    dbr_time next_at;
};

static bool is_quitting(const struct round *r)
{
    return dbr_backup_schedule_is_quitting(&r->node->backup_schedule);
}

static struct dbr_retention_policy policy_of(const struct round *r, const struct ward *w)
{
    const debros_config *c = &r->node->config.c;
    return (struct dbr_retention_policy){.node_interval_ms = c->backup_interval,
                                         .own_interval_ms = (uint32_t)w->plan.interval_ms,
                                         .keep = c->backup_keep};
}

/* The shortest of `ms` and the intervals that are set. */
static uint64_t within_interval(const struct dbr_retention_policy *policy, uint64_t ms)
{
    ms = policy->own_interval_ms != 0 ? dbr_time_min(ms, policy->own_interval_ms) : ms;
    return policy->node_interval_ms != 0 ? dbr_time_min(ms, policy->node_interval_ms)
                                         : ms;
}

/* ---- Troubles --------------------------------------------------------------------- */

static struct dbr_backup_trouble trouble_of(enum dbr_backup_state state, const char *ns,
                                            const char *why)
{
    struct dbr_backup_trouble trouble = {.state = state};
    (void)dbr_detail_set(&trouble.why, DEBROS_EIO, "%s: %s", ns, why);
    return trouble;
}

static void warn(const struct round *r, const struct dbr_backup_trouble *trouble)
{
    if (trouble->state != DBR_BACKUPS_FINE && !is_quitting(r)) {
        dbr_log(&r->node->logger, DEBROS_LOG_WARN, MODULE, "%s%s",
                trouble->state == DBR_BACKUPS_MISSING ? "no backup of " : "",
                trouble->why.text);
    }
}

/* A worse state appears at once, because a round can be long. */
static void report(struct round *r, const struct dbr_backup_trouble *trouble)
{
    r->n_troubles += trouble->state != DBR_BACKUPS_FINE;
    if (trouble->state > r->trouble.state && !is_quitting(r)) {
        r->trouble = *trouble;
        if (trouble->state > r->state_before) {
            dbr_backup_schedule_report(&r->node->backup_schedule, trouble);
        }
    }
}

static void report_all(const struct round *r)
{
    struct dbr_backup_trouble all = r->trouble;
    if (r->n_troubles > 1) {
        (void)dbr_detail_set(&all.why, DEBROS_EIO, "%s (and %" PRIu32 " more)",
                             r->trouble.why.text, r->n_troubles - 1);
    }
    dbr_backup_schedule_report(&r->node->backup_schedule, &all);
}

static void fail(struct round *r, const char *ns, const char *why)
{
    struct dbr_backup_trouble trouble = trouble_of(DBR_BACKUPS_MISSING, ns, why);
    warn(r, &trouble);
    report(r, &trouble);
}

/* ---- Requests --------------------------------------------------------------------- */

/* The tables of this member can be behind the data that it copies, so it asks the leader.
 * ESTATE: the namespace is dropped. */
static int ask_origin(struct dbr_retention_origin *out, struct round *r,
                      debros_detail *why)
{
    const debros_value name = dbr_sql_text(r->ns);
    const debros_statement statement = {dbr_listing_origin, &name, 1};
    debros_sql req = {.ns = r->ns, .statements = &statement, .n_statements = 1};
    if (r->cut_off != 0) {
        *why = r->why_cut_off;
        return r->cut_off;
    }
    dbr_completion_mark_inner(&req.base);
    int err = dbr_sql_query_system(r->node, &req);
    err = err == 0 ? debros_wait(r->node, &req.base) : err;
    if (err != 0) {
        const char *text =
            req.base.detail != NULL ? req.base.detail : debros_strerror(err);
        r->cut_off = dbr_detail_set(why, err, "%s", text);
        r->why_cut_off = *why;
    } else if (req.n_results == 1 && req.results->n_rows == 1 &&
               req.results->n_columns == 2) {
        memcpy(out->cluster_id, r->node->cluster.cluster_id, sizeof(out->cluster_id));
        out->created = (uint64_t)req.results->cells[0].as.integer;
        out->groups = (uint64_t)req.results->cells[1].as.integer;
    } else {
        err = dbr_detail_set(why, DEBROS_ESTATE, "it was dropped a moment ago");
    }
    debros_release(r->node, &req.base);
    return err;
}

/* The one number of a query; -1: there is no answer. */
static int64_t ask_count(const struct round *r, const char *sql, enum debros_level level)
{
    const debros_statement statement = {.sql = sql};
    debros_sql req = {
        .ns = r->ns, .statements = &statement, .n_statements = 1, .level = level};
    dbr_completion_mark_inner(&req.base);
    bool has_answer = debros_sql_query(r->node, &req, NULL) == 0 &&
                      debros_wait(r->node, &req.base) == 0 && req.n_results == 1 &&
                      req.results->n_rows == 1 && req.results->n_columns == 1;
    int64_t count = has_answer ? req.results->cells->as.integer : -1;
    debros_release(r->node, &req.base);
    return count;
}

/* It asks no leader, because there can be thousands of empty namespaces. */
static bool has_data(struct round *r)
{
    debros_kv list = {
        .base.timeout = NOTE_MS, .ns = r->ns, .limit = 1, .level = DEBROS_NONE};
    if (r->n_silent >= SILENT_MAX) {
        return false;
    }
    dbr_completion_mark_inner(&list.base);
    int err = debros_kv_list(r->node, &list, NULL);
    err = err == 0 ? debros_wait(r->node, &list.base) : err;
    bool has_keys = err == 0 && list.n_pairs > 0;
    debros_release(r->node, &list.base);
    r->n_silent += err == DEBROS_ETIMEDOUT;
    return has_keys ||
           (err == 0 && (ask_count(r, DBR_UNFINISHED_TABLES_QUERY, DEBROS_NONE) > 0 ||
                         ask_count(r, DBR_UNFINISHED_STREAMS_QUERY, DEBROS_NONE) > 0));
}

/* The last copy is empty or of an unfinished restore, and a new one would be better. */
static bool has_better_state(struct round *r, const struct dbr_retention *record)
{
    if (record->n_files == 0) {
        return false;
    }
    const struct dbr_kept_backup *last = &record->files[record->n_files - 1];
    return (last->is_unfinished || (last->is_empty && has_data(r))) &&
           ask_count(r, DBR_UNFINISHED_QUERY, DEBROS_LINEARIZABLE) == 0;
}

/* For `debros ns show`. The backup is good without it. */
static void note_backup(const struct round *r, uint64_t wall_ms)
{
    debros_ns set = {.base.timeout = NOTE_MS,
                     .ns = r->ns,
                     .setting = "last_backup",
                     .value = wall_ms / 1000};
    dbr_completion_mark_inner(&set.base);
    if (debros_ns_set(r->node, &set, NULL) == 0) {
        (void)debros_wait(r->node, &set.base);
    }
    debros_release(r->node, &set.base);
}

/* ---- One backup ------------------------------------------------------------------- */

static bool has_room(struct dbr_fs *fs, uint64_t bytes)
{
    struct dbr_fs_space space;
    return fs->ops->space(fs, ".", &space) != 0 || space.free >= KEEP_FREE + bytes;
}

/* Writes would stop. A backup_dir with another size, or with room, is on another disk. */
static bool nears_reserve(const struct round *r, uint64_t bytes)
{
    struct dbr_data_disk disks[DBR_DATA_DISKS_MAX];
    struct dbr_fs_space backups;
    if (r->folder.fs->ops->space(r->folder.fs, ".", &backups) != 0) {
        return false;
    }
    size_t n = dbr_data_disks(disks, r->folder.data_dir, r->node->config.c.disk_reserve);
    for (size_t i = 0; i < n; i++) {
        const struct dbr_fs_space *data = &disks[i].space;
        uint64_t least = disks[i].reserve + KEEP_FREE + bytes;
        if (data->total == backups.total && data->free < least && backups.free < least) {
            return true;
        }
    }
    return false;
}

static bool may_go_on(void *data, uint64_t bytes, uint64_t total)
{
    struct round *r = data;
    dbr_backup_schedule_progress(r->node, r->ns);
    if (!has_room(r->folder.fs, total - bytes) || nears_reserve(r, total - bytes)) {
        r->lacks = r->folder.fs->root;
    } else if (!has_room(r->folder.data_dir, 0)) {
        r->lacks = r->folder.data_dir->root;
    }
    return r->lacks == NULL && !is_quitting(r);
}

static int file_failed(const struct dbr_atomic_file *file, int err, debros_detail *why)
{
    (void)dbr_detail_set(why, err, "%s/%s: %s", file->fs->root, file->name,
                         debros_strerror(err));
    return dbr_fs_local_explain(file->fs, err, why);
}

struct copy {
    struct dbr_atomic_file file;
    uint64_t bytes;
    bool is_unfinished;
    bool is_empty;
};

static int make_copy(struct copy *out, struct round *r, uint64_t wall_ms,
                     debros_detail *why)
{
    char path[2 * DBR_PATH_MAX];
    const char *root = r->folder.fs->root;
    dbr_backup_folder_name(path, r->ns, wall_ms / 1000);
    int err = dbr_atomic_file_open(&out->file, r->folder.fs, path);
    if (err != 0) {
        return file_failed(&out->file, err, why);
    }
    int len = dbr_path_join(path, sizeof(path), root, out->file.temporary);
    if (len < 0 || (size_t)len >= sizeof(path) - DBR_ATOMIC_FILE_ROOM) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "backup_dir has %zu bytes: choose a shorter one",
                              strlen(root));
    }
    debros_backup backup = {.ns = r->ns, .path = path, .progress = may_go_on, .data = r};
    r->lacks = NULL;
    err = dbr_backup_fill(&out->file, r->node, &backup, why);
    out->bytes = backup.bytes;
    if (r->lacks != NULL) {
        return dbr_detail_set(
            why, DEBROS_ENOSPC,
            "a backup would leave less than %llu MiB for writes in '%s': make "
            "room, or choose another backup_dir",
            KEEP_FREE >> 20, r->lacks);
    }
    return err == 0 ? dbr_unfinished_check(&out->is_unfinished, &out->is_empty, path, why)
                    : err;
}

static int back_up(struct round *r, struct ward *w, debros_detail *why)
{
    struct copy copy = {0};
    struct dbr_retention_origin origin = {0};
    const struct dbr_retention_policy policy = policy_of(r, w);
    int err = make_copy(&copy, r, w->record.at.wall_ms, why);
    err = err == 0 ? ask_origin(&origin, r, why) : err;
    if (err == 0 && memcmp(&origin, &w->record.origin, sizeof(origin)) != 0) {
        err = dbr_detail_set(why, DEBROS_ESTATE,
                             "it has moved or begun anew during the backup: the node "
                             "tries again");
    }
    if (err == 0) {
        struct dbr_kept_backup *kept =
            dbr_retention_add(&w->record, &policy, copy.is_unfinished);
        if (kept != NULL) {
            kept->is_empty = copy.is_empty;
        }
        err = kept == NULL
                  ? DEBROS_ENOMEM
                  : dbr_backup_folder_commit(&w->save_err, &r->folder, r->ns, &w->record,
                                             &copy.file);
        err = err == 0 ? 0 : file_failed(&copy.file, err, why);
    }
    dbr_atomic_file_abort(&copy.file);
    if (err != 0) {
        return err;
    }
    w->must_thin_out = true;
    dbr_log(&r->node->logger, DEBROS_LOG_INFO, MODULE, "made %s/%s: %" PRIu64 " bytes%s",
            r->folder.fs->root, copy.file.name, copy.bytes,
            copy.is_unfinished ? " of an unfinished restore" : "");
    return 0;
}

/* ---- One namespace ---------------------------------------------------------------- */

/* The first of the copies of an unfinished restore at the end; NULL: there is none. */
static const struct dbr_kept_backup *first_unfinished(const struct dbr_retention *record)
{
    size_t i = record->n_files;
    while (i > 0 && record->files[i - 1].is_unfinished) {
        i--;
    }
    return i < record->n_files ? &record->files[i] : NULL;
}

static int learn_origin(struct round *r, struct ward *w, debros_detail *why)
{
    struct dbr_retention_origin origin = {0};
    int err = ask_origin(&origin, r, why);
    w->knows_origin = err == 0;
    if (err == 0 && dbr_retention_set_origin(&w->record, &origin) > 0) {
        dbr_log(&r->node->logger, DEBROS_LOG_INFO, MODULE,
                "%s has moved or begun anew: its earlier backups stay in %s until you "
                "delete them",
                r->ns, r->folder.fs->root);
    }
    return err;
}

static int back_up_if_due(bool *is_made, struct round *r, struct ward *w,
                          debros_detail *why)
{
    const struct dbr_retention_policy policy = policy_of(r, w);
    dbr_backup_folder_check_last(&r->folder, r->ns, &w->record);
    bool is_due = dbr_retention_wait_ms(&w->record, &policy) == 0 ||
                  has_better_state(r, &w->record);
    int err = is_due || !w->knows_origin ? learn_origin(r, w, why) : 0;
    if (err == 0 && (is_due || w->record.n_files == 0)) {
        err = back_up(r, w, why);
        *is_made = err == 0;
    }
    return err;
}

static int tidy_up(const struct round *r, struct ward *w, debros_detail *why)
{
    int err = 0;
    if (w->must_thin_out) {
        err = dbr_backup_folder_thin_out(&r->folder, r->ns, &w->record,
                                         policy_of(r, w).keep, why);
        w->must_thin_out = err != 0;
    }
    if (w->save_err != 0) {
        w->save_err = dbr_backup_folder_save(&r->folder, r->ns, &w->record);
    }
    if (w->save_err != 0) {
        err =
            dbr_detail_set(why, w->save_err,
                           "%s/" DBR_BACKUP_RECORDS "/%s cannot be written: %s: check "
                           "its rights and the disk",
                           r->folder.data_dir->root, r->ns, debros_strerror(w->save_err));
    }
    return err;
}

/* A time in the future would hide it from the monitoring when backups stop. */
static void note_last(const struct round *r, const struct ward *w, bool is_made)
{
    const struct dbr_retention *record = &w->record;
    if (is_made) {
        note_backup(r, (uint64_t)dbr_loop_wall_ms());
    } else if (dbr_backup_plan_is_ahead(&w->plan, record->at.wall_ms)) {
        uint64_t age_ms = record->files[record->n_files - 1].max_age_ms;
        dbr_log(&r->node->logger, DEBROS_LOG_WARN, MODULE,
                "last_backup of %s was %" PRIu64 ", which is in the future: compare the "
                "clocks of the members",
                r->ns, w->plan.last_s);
        note_backup(r, record->at.wall_ms - dbr_time_min(age_ms, record->at.wall_ms));
    }
}

static void look_after(struct round *r, struct ward *w)
{
    debros_detail why = {.text = ""};
    const struct dbr_retention_policy policy = policy_of(r, w);
    const struct dbr_retention_time now = {(uint64_t)dbr_loop_wall_ms(), dbr_loop_now()};
    bool is_made = false;
    dbr_retention_advance(&w->record, now);
    w->trouble.state = DBR_BACKUPS_FINE;
    int err = back_up_if_due(&is_made, r, w, &why);
    if (err != 0) {
        dbr_time pause_ms = r->cut_off != 0 ? LOOK_MS : RETRY_MS;
        if (err == DEBROS_EBUSY) {
            pause_ms = w->busy_ms = dbr_time_min(2 * w->busy_ms + BUSY_MS, pause_ms);
        }
        w->look_at = dbr_loop_now() + within_interval(&policy, pause_ms);
        if (dbr_backup_schedule_has(r->node, &w->plan)) { /* else it has gone meanwhile */
            w->trouble = trouble_of(DBR_BACKUPS_MISSING, r->ns, why.text);
        }
        return;
    }
    w->busy_ms = 0;
    const struct dbr_kept_backup *unfinished = first_unfinished(&w->record);
    bool is_good = unfinished == NULL;
    w->is_stuck = !is_good && (w->is_stuck || unfinished->min_age_ms >=
                                                  within_interval(&policy, RESTORE_MS));
    if (tidy_up(r, w, &why) != 0) {
        w->trouble = trouble_of(DBR_BACKUPS_UNTIDY, r->ns, why.text);
    } else if (w->is_stuck) {
        w->trouble = trouble_of(DBR_BACKUPS_UNFINISHED, r->ns,
                                "it has the table " DBR_SCRIPT_RESTORING ", so its "
                                "copies cannot be restored: if no restore runs, erase "
                                "the namespace and restore again, or drop the table");
    }
    if (is_good && w->record.n_files > 0) {
        note_last(r, w, is_made);
    }
    w->look_at = now.monotonic_ms +
                 dbr_time_min(dbr_retention_wait_ms(&w->record, &policy), LOOK_MS);
}

/* ---- One round -------------------------------------------------------------------- */

/* NULL: out of memory. */
static struct ward *ward_of(struct keeper *k, const struct round *r,
                            const struct dbr_backup_plan *plan)
{
    struct ward *w = NULL;
    HASH_FIND_STR(k->wards, plan->ns, w);
    if (w != NULL) {
        return w;
    }
    w = dbr_calloc(1, sizeof(*w));
    if (w == NULL) {
        return NULL;
    }
    w->plan = *plan;
    HASH_ADD_STR(k->wards, plan.ns, w);
    if (!dbr_hash_added(w)) {
        dbr_free(w);
        return NULL;
    }
    int err = dbr_backup_folder_load(&w->record, &r->folder, plan->ns);
    if (err != 0) {
        dbr_log(&r->node->logger, DEBROS_LOG_WARN, MODULE,
                "%s/" DBR_BACKUP_RECORDS "/%s cannot be read: %s: the earlier backups of "
                "this namespace stay until you delete them",
                r->folder.data_dir->root, plan->ns,
                err == DEBROS_EPROTO ? "it is damaged" : debros_strerror(err));
    }
    return w;
}

/* Those that the present round has not visited. */
static void release_wards(struct keeper *k)
{
    struct ward *w = NULL;
    struct ward *next = NULL;
    HASH_ITER(hh, k->wards, w, next)
    {
        if (w->round != k->round) {
            HASH_DEL(k->wards, w);
            dbr_retention_finish(&w->record);
            dbr_free(w);
        }
    }
}

static void visit(struct keeper *k, struct round *r, const struct dbr_backup_plan *plan)
{
    dbr_backup_schedule_progress(r->node, plan->ns);
    struct ward *w = ward_of(k, r, plan);
    if (w == NULL) {
        fail(r, plan->ns, "out of memory");
        return;
    }
    if (!dbr_backup_plan_is_same(&w->plan, plan)) {
        w->knows_origin = false;
        w->look_at = 0;
    }
    w->plan = *plan;
    w->round = k->round;
    if (w->look_at <= dbr_loop_now()) {
        bool was_cut_off = r->cut_off != 0;
        r->ns = w->plan.ns;
        look_after(r, w);
        if (!was_cut_off) {
            warn(r, &w->trouble);
        }
    }
    report(r, &w->trouble);
    r->next_at = dbr_time_min(r->next_at, w->look_at);
}

/* Its members get some time: the namespace may be new, or they may have just started. */
static void look_for_forgotten(struct keeper *k, struct round *r)
{
    struct dbr_backup_plan plan = k->forgotten;
    uint64_t wall_ms = (uint64_t)dbr_loop_wall_ms();
    uint64_t patience_ms = 2 * dbr_time_min(r->node->config.c.backup_interval, RETRY_MS);
    if (!dbr_backup_schedule_find_forgotten(&plan, r->node, wall_ms)) {
        k->forgotten = (struct dbr_backup_plan){0};
    } else if (strcmp(plan.ns, k->forgotten.ns) != 0) {
        k->forgotten = plan;
        k->forgotten_since = dbr_loop_now();
    } else if (dbr_loop_now() - k->forgotten_since >= patience_ms) {
        fail(
            r, plan.ns,
            dbr_backup_plan_is_ahead(&plan, wall_ms)
                ? "only other members hold it, and its last_backup is in the future: "
                  "compare their clocks, and check that they make backups"
                : "only other members hold it, and they make no backups of it: give all "
                  "members the same backup_interval, or the namespace an interval of its "
                  "own");
    }
}

/* The program can change its working directory. Until then, the given path counts: the
 * whole one can be too long for a backup. */
static const char *place_of(const char *given, const char *whole)
{
    char now[DBR_USER_PATH_MAX];
    return whole == NULL ||
                   (dbr_user_file_absolute(now, given) == 0 && strcmp(now, whole) == 0)
               ? given
               : whole;
}

/* Makes the backups that are due. Returns the time of the next round. */
static dbr_time make_round(struct keeper *k)
{
    const struct dbr_config *config = &k->node->config;
    const char *data_dir = place_of(config->c.data_dir, config->whole_folder);
    const char *backup_dir = place_of(config->c.backup_dir, config->whole_backups);
    uint64_t shortest = dbr_backup_schedule_interval(k->node);
    uint64_t pause = shortest != 0 ? dbr_time_min(shortest, LOOK_MS) : LOOK_MS;
    struct round r = {
        .node = k->node, .state_before = k->state, .next_at = DBR_TIME_NEVER};
    struct dbr_backup_plan plan = {.ns = ""};
    debros_detail why = {.text = ""};
    dbr_backup_schedule_progress(k->node, "all namespaces");
    if (dbr_storage_check_place(data_dir, backup_dir, &why) != 0 ||
        dbr_fs_local_create(&r.folder.fs, backup_dir, &why) != 0 ||
        dbr_fs_local_create(&r.folder.data_dir, data_dir, &why) != 0) {
        fail(&r, "all namespaces", why.text);
    } else {
        if (k->clean_at <= dbr_loop_now()) {
            dbr_backup_folder_clean(&r.folder);
            k->clean_at = dbr_loop_now() + RETRY_MS;
        }
        k->round++;
        while (!is_quitting(&r) && dbr_backup_schedule_next(&plan, k->node)) {
            visit(k, &r, &plan);
        }
        release_wards(k);
        look_for_forgotten(k, &r);
    }
    dbr_fs_local_destroy(r.folder.fs);
    dbr_fs_local_destroy(r.folder.data_dir);
    report_all(&r);
    k->state = r.trouble.state;
    /* Many namespaces with a long interval share their rounds. */
    dbr_time now = dbr_loop_now();
    dbr_time earliest = now + pause / ROUNDS_MAX;
    return dbr_time_min(r.next_at > earliest ? r.next_at : earliest, now + pause);
}

/* ---- The thread ------------------------------------------------------------------- */

/* New plans end the wait too. False: the node is stopping. */
static bool wait_until(debros_node *node, dbr_time due)
{
    struct dbr_backup_schedule *b = &node->backup_schedule;
    dbr_time now = dbr_loop_now();
    dbr_backup_schedule_wait(b, due > now ? (int)(due - now) : 0);
    return !dbr_backup_schedule_is_quitting(b) && debros_node_check(node, NULL) == 0;
}

static void *run(void *data)
{
    struct keeper k = {.node = data};
    dbr_thread_reset_floats();
    for (dbr_time due = 0; wait_until(k.node, due);) {
        due = make_round(&k);
    }
    k.round++;
    release_wards(&k);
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
        dbr_thread_join(node->backup_thread);
        node->has_backup_thread = false;
    }
}
