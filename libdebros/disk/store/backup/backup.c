#include "store/backup/backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "db/backup/pages.h"
#include "db/backup/copy.h"
#include "db/backup/label.h"
#include "db/dedup/dedup.h"
#include "db/run.h"
#include "multi/base58.h"
#include "vfs/page.h"
#include "store/internal.h"
#include "store/backup/signer.h"
#include "store/backup/upload.h"

struct dbr_backup {
    struct dbr_backup *next;
    int64_t id;
    char ns[DBR_SQL_MAX_NAME + 1];
    uint64_t index;
    uint64_t clock_ms;  /* of the group, at that moment */
    struct dbr_db *pin; /* its read transaction; NULL: copied */
    struct dbr_copy copy;
    uint64_t size;         /* of the file, once it is ready */
    struct dbr_file *file; /* while it is read */
    int64_t asked_ms;
    struct dbr_slot slot;
    struct dbr_spill spill; /* the whole copy, if a tenant makes it */
    struct dbr_signer signer;
    struct dbr_upload *upload; /* not NULL: it has this in the place of a copy */
};

/* One step, on its way. */
struct step {
    struct dbr_store *store;
    struct dbr_query_job *job;
    debros_detail detail;
};

void dbr_backups_init(struct dbr_backups *backups)
{
    backups->list = NULL;
    dbr_mutex_init(&backups->lock);
}

/* ---- One --------------------------------------------------------------------------- */

static void path_of(char out[DBR_PATH_MAX], const struct dbr_backup *b)
{
    dbr_path_format(out, DBR_VFS_TEMPORARY "/backup-%016" PRIx64, (uint64_t)b->id);
}

static int64_t now_ms(const struct dbr_store *store)
{
    return store->config.now_ms == NULL ? 0
                                        : store->config.now_ms(store->config.clock_data);
}

static void unpin(struct dbr_store *store, struct dbr_backup *b)
{
    if (b->pin != NULL) {
        dbr_db_close(b->pin);
        b->pin = NULL;
        atomic_fetch_sub(&store->n_pins, 1);
    }
}

void dbr_backup_destroy(struct dbr_store *store, struct dbr_backup *b)
{
    char path[DBR_PATH_MAX];
    if (b == NULL) {
        return;
    }
    dbr_upload_destroy(b->upload);
    dbr_signer_finish(&b->signer);
    dbr_slot_give_back(store, &b->slot);
    dbr_copy_finish(&b->copy);
    unpin(store, b);
    if (b->file != NULL) {
        store->fs->ops->close(store->fs, b->file);
    }
    path_of(path, b);
    (void)store->fs->ops->remove(store->fs, path);
    dbr_spill_close(&b->spill);
    dbr_free(b);
}

static struct dbr_backup **find_backup(struct dbr_store *store, int64_t id)
{
    struct dbr_backup **at = &store->backups.list;
    while (*at != NULL && (*at)->id != id) {
        at = &(*at)->next;
    }
    return at;
}

static void remove_at(struct dbr_store *store, struct dbr_backup **at)
{
    struct dbr_backup *b = *at;
    *at = b->next;
    dbr_backup_destroy(store, b);
}

/* ---- Answers ----------------------------------------------------------------------- */

static void answer_row(struct step *s, const char *const *columns,
                       const debros_value *cells, size_t n)
{
    struct dbr_sql_reply *reply = s->job->reply;
    struct dbr_arena *arena = &reply->arena;
    static const char *const types[2] = {"", ""};
    debros_result *result = dbr_arena_calloc(arena, 1, sizeof(*result));
    const debros_value *copy = dbr_arena_memdup(arena, cells, n * sizeof(*cells));
    if (result == NULL || copy == NULL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory for the result");
        return;
    }
    *result = (debros_result){.columns = columns,
                              .types = types,
                              .cells = copy,
                              .n_columns = n,
                              .n_rows = n > 0 ? 1 : 0};
    reply->results = result;
    reply->n_results = 1;
}

static debros_value number(uint64_t n)
{
    return (debros_value){.type = DEBROS_INTEGER, .as.integer = (int64_t)n};
}

/* ---- Begin ------------------------------------------------------------------------- */

static int freeze(struct step *s, struct dbr_backup *b)
{
    char path[DBR_PATH_MAX];
    uint64_t floor = atomic_load(&s->store->applied); /* the file holds at least this */
    uint64_t seen = 0;
    sqlite3_stmt *meta = NULL;
    dbr_namespace_path(path, b->ns);
    int err = dbr_db_open(&b->pin, s->store->vfs, DBR_DB_READER, path, false, &s->detail);
    if (err != 0) {
        return err;
    }
    atomic_fetch_add(&s->store->n_pins, 1);
    if (dbr_spill_open(&b->spill, s->store->vfs, path) != 0) {
        return dbr_detail_set(&s->detail, DEBROS_ENOMEM, "out of memory");
    }
    int rc = dbr_builtin_exec(b->pin, DBR_DB_PIN);
    if (rc == SQLITE_OK) {
        rc = dbr_dedup_applied(b->pin, &meta, &seen);
        (void)sqlite3_reset(meta);
    }
    b->index = seen > floor ? seen : floor;
    b->clock_ms = dbr_store_clock(s->store);
    if (rc == SQLITE_OK) {
        rc = dbr_signer_init(&b->signer, s->store, b->pin);
    }
    if (rc == SQLITE_OK) {
        return 0;
    }
    err = dbr_run_trouble(rc, dbr_db_below(b->pin, rc));
    return dbr_detail_set(&s->detail, err == 0 ? DEBROS_EIO : err, "%s: %s", path,
                          sqlite3_errmsg(b->pin->sql));
}

static int begin_upload(struct step *s, struct dbr_backup *b)
{
    char path[DBR_PATH_MAX];
    path_of(path, b);
    b->index = atomic_load(&s->store->applied);
    return dbr_upload_create(&b->upload, s->store, s->job, path, &s->detail);
}

static int begin_backup(struct step *s, bool is_upload)
{
    static const char *const columns[] = {"id", "log_index"};
    struct dbr_store *store = s->store;
    struct dbr_rng rng;
    struct dbr_backup *b = dbr_calloc(1, sizeof(*b));
    if (b == NULL) {
        return dbr_detail_set(&s->detail, DEBROS_ENOMEM, "out of memory");
    }
    int err = dbr_slot_take(store, &b->slot, DBR_POOL_BACKUPS, s->job, &s->detail);
    if (err != 0) {
        dbr_free(b);
        return err;
    }
    dbr_rng_seed(&rng, store->config.seed + atomic_fetch_add(&store->n_queries, 1));
    b->id = (int64_t)(dbr_rng_u64(&rng) >> 1);
    b->asked_ms = now_ms(store);
    (void)snprintf(b->ns, sizeof(b->ns), "%s", s->job->ns);
    err = is_upload ? begin_upload(s, b) : freeze(s, b);
    if (err != 0) {
        dbr_backup_destroy(store, b);
        return err;
    }
    b->next = store->backups.list;
    store->backups.list = b;
    s->job->reply->index = b->index;
    answer_row(s, columns, (debros_value[]){number((uint64_t)b->id), number(b->index)},
               2);
    return 0;
}

/* ---- Copy -------------------------------------------------------------------------- */

/* The copy becomes a file that needs no second one beside it. */
static int label(const struct step *s, const struct dbr_backup *b, const char *path)
{
    char cluster[2 * 16 + 1] = "";
    const struct dbr_store_config *config = &s->store->config;
    int64_t wall = config->wall_ms == NULL ? 0 : config->wall_ms(config->clock_data);
    sqlite3 *to = NULL;
    if (config->cluster_id != NULL) {
        dbr_hex_encode(cluster, dbr_bytes(config->cluster_id, sizeof(cluster) / 2));
    }
    const struct dbr_backup_label what = {.ns = b->ns,
                                          .cluster_id = cluster,
                                          .group = config->group,
                                          .index = b->index,
                                          .time_ms = wall,
                                          .clock_ms = b->clock_ms};
    int rc = dbr_copy_open_file(&to, s->store->vfs, path);
    rc = rc == SQLITE_OK ? dbr_backup_label_write(to, &what) : rc;
    int closed = sqlite3_close(to);
    return rc == SQLITE_OK ? closed : rc;
}

static bool mark(struct dbr_fs *fs, struct dbr_file *file)
{
    uint8_t first[DBR_PAGE_SIZE];
    if (fs->ops->read(fs, file, first, sizeof(first), 0) != DBR_PAGE_SIZE ||
        !dbr_page_ok(first, 1)) {
        return false;
    }
    dbr_backup_pages_mark(first);
    return fs->ops->write(fs, file, first, sizeof(first), 0) == 0;
}

static int finish_copy(struct step *s, struct dbr_backup *b, const char *path)
{
    struct dbr_fs *fs = s->store->fs;
    int rc = label(s, b, path);
    if (rc == SQLITE_OK && (fs->ops->open(fs, &b->file, path, 0) != 0 ||
                            !mark(fs, b->file) ||
                            dbr_signer_begin(&b->signer, b->file, &b->size) != 0)) {
        rc = SQLITE_IOERR;
    }
    return rc;
}

/* The copy is a temporary file. Only the backups of tenants can fail by that: they have a
 * limit for their time. Each step is small, so it cannot reach the other limits. */
static int check_temp(struct step *s, struct dbr_backup *b)
{
    const struct dbr_statement_limits *limits = &s->job->limits;
    uint64_t size = 0;
    if (limits->time_ms == 0) {
        return 0;
    }
    if (b->copy.to != NULL) {
        uint64_t left =
            (uint64_t)sqlite3_backup_remaining(b->copy.backup) * DBR_PAGE_SIZE;
        return dbr_usage_check_copy(b->pin, limits, left, &s->detail);
    }
    int rc = dbr_db_full_size(b->pin, &size);
    if (rc != SQLITE_OK) {
        int err = dbr_run_trouble(rc, dbr_db_below(b->pin, rc));
        return dbr_detail_set(&s->detail, err == 0 ? DEBROS_EIO : err,
                              "copying the namespace %s: %s", b->ns, sqlite3_errstr(rc));
    }
    if (limits->temp == 0 || size <= limits->temp) {
        dbr_spill_add(&b->spill, (int64_t)size);
        return dbr_usage_check_copy(b->pin, limits, size, &s->detail);
    }
    int err = dbr_detail_set(&s->detail, DEBROS_ELIMIT,
                             "the backup needs a copy of %" PRIu64 " bytes, and max_temp "
                             "is %" PRIu64 ": raise max_temp (debros ns set)",
                             size, limits->temp);
    return dbr_detail_reason(&s->detail, DEBROS_REASON_MAX_TEMP, err);
}

static int copy_pages(struct step *s, struct dbr_backup *b)
{
    static const char *const columns[] = {"left", "size"};
    struct dbr_store *store = s->store;
    char path[DBR_PATH_MAX];
    int rc = SQLITE_OK;
    uint64_t left = 0;
    path_of(path, b);
    int refusal = b->pin != NULL ? check_temp(s, b) : 0;
    if (refusal != 0) {
        return refusal;
    }
    if (b->pin != NULL && b->copy.to == NULL) {
        rc = dbr_copy_begin(&b->copy, store->vfs, store->fs, path, b->pin);
    }
    for (size_t done = 0;
         b->pin != NULL && rc == SQLITE_OK && done < store->config.bulk_step;
         done += DBR_COPY_STEP) {
        uint64_t size =
            (uint64_t)sqlite3_backup_pagecount(b->copy.backup) * DBR_PAGE_SIZE;
        rc = dbr_copy_step(&b->copy, b->pin,
                           size > DBR_BACKUP_UNSYNCED ? store->config.bulk_sync
                                                      : UINT64_MAX);
    }
    if (rc == SQLITE_DONE) {
        unpin(store, b);
        rc = finish_copy(s, b, path);
    } else if (rc == SQLITE_OK && b->pin != NULL) {
        /* Not 0: the last step has still to be made. */
        left = (uint64_t)sqlite3_backup_remaining(b->copy.backup) * DBR_PAGE_SIZE + 1;
        b->size = (uint64_t)sqlite3_backup_pagecount(b->copy.backup) * DBR_PAGE_SIZE;
    }
    if (rc != SQLITE_OK) {
        int err = (rc & 0xff) == SQLITE_FULL ? DEBROS_ENOSPC : DEBROS_EIO;
        return dbr_detail_set(&s->detail, err, "%s/%s: copying the namespace %s: %s",
                              store->fs->root, path, b->ns, sqlite3_errstr(rc));
    }
    answer_row(s, columns, (debros_value[]){number(left), number(b->size)}, 2);
    return 0;
}

/* ---- Read -------------------------------------------------------------------------- */

static int read_some(struct step *s, struct dbr_backup *b)
{
    static const char *const columns[] = {"data"};
    const debros_value *params = s->job->statement.params;
    const struct dbr_fs *fs = s->store->fs;
    int64_t at = params[1].as.integer;
    int64_t len = params[2].as.integer;
    if (b->file == NULL || at < 0 || len < 1 || len > DBR_BACKUP_READ) {
        return dbr_detail_set(&s->detail, DEBROS_EINVAL,
                              "a backup is read when it is ready, and in parts");
    }
    uint8_t *data = dbr_arena_alloc(&s->job->reply->arena, (size_t)len);
    if (data == NULL) {
        return dbr_detail_set(&s->detail, DEBROS_ENOMEM, "out of memory for a part");
    }
    int64_t got = dbr_signer_read(&b->signer, b->file, data, (size_t)len, (uint64_t)at);
    if (got < 0) {
        char path[DBR_PATH_MAX];
        path_of(path, b);
        return dbr_detail_set(&s->detail, (int)got, "%s/%s: %s", fs->root, path,
                              debros_strerror((int)got));
    }
    debros_value cell = {.type = DEBROS_BLOB, .as.bytes = dbr_bytes(data, (size_t)got)};
    answer_row(s, columns, &cell, 1);
    return 0;
}

/* ---- Uploads ----------------------------------------------------------------------- */

static int write_part(struct step *s, struct dbr_backup *b)
{
    const debros_value *params = s->job->statement.params;
    if (b->upload == NULL) {
        return dbr_detail_set(&s->detail, DEBROS_EINVAL, "this backup is not an upload");
    }
    int err = dbr_upload_write(b->upload, (uint64_t)params[1].as.integer,
                               params[2].as.bytes, &s->detail);
    if (err == 0) {
        answer_row(s, NULL, NULL, 0);
    }
    return err;
}

struct dbr_backup *dbr_backup_take_upload(struct dbr_store *store, const char *ns,
                                          int64_t id, struct dbr_upload **upload)
{
    dbr_mutex_lock(&store->backups.lock);
    struct dbr_backup **at = find_backup(store, id);
    struct dbr_backup *b = *at;
    bool is_found = b != NULL && b->upload != NULL && strcmp(b->ns, ns) == 0;
    if (is_found) {
        *at = b->next;
        *upload = b->upload;
    }
    dbr_mutex_unlock(&store->backups.lock);
    return is_found ? b : NULL;
}

/* ---- Steps ------------------------------------------------------------------------- */

static int run_step(struct step *s)
{
    const debros_statement *statement = &s->job->statement;
    enum dbr_command_type type = dbr_command_type(statement->sql);
    if (type == DBR_CMD_BACKUP_BEGIN || type == DBR_CMD_UPLOAD_BEGIN) {
        return begin_backup(s, type == DBR_CMD_UPLOAD_BEGIN);
    }
    struct dbr_backup **at = find_backup(s->store, statement->params[0].as.integer);
    if (*at == NULL || strcmp((*at)->ns, s->job->ns) != 0) {
        return dbr_detail_set(&s->detail, DEBROS_ENOTFOUND,
                              "this node has no such backup (any more)");
    }
    (*at)->asked_ms = now_ms(s->store);
    s->job->reply->index = (*at)->index;
    if (type != DBR_CMD_BACKUP_END) {
        int err =
            dbr_slot_take(s->store, &(*at)->slot, DBR_POOL_BACKUPS, s->job, &s->detail);
        if (err != 0) {
            return err;
        }
        err = type == DBR_CMD_BACKUP_COPY   ? copy_pages(s, *at)
              : type == DBR_CMD_BACKUP_READ ? read_some(s, *at)
                                            : write_part(s, *at);
        if (dbr_fault_met(err) != NULL && (*at)->pin != NULL) {
            dbr_copy_finish(&(*at)->copy); /* it begins again after the repair */
        } else if (err != 0 && (err != DEBROS_EINVAL || (*at)->upload != NULL)) {
            remove_at(s->store, at);
        }
        return err;
    }
    remove_at(s->store, at);
    answer_row(s, NULL, NULL, 0);
    return 0;
}

static void expire_backups(struct dbr_store *store)
{
    int64_t now = now_ms(store);
    struct dbr_backup **at = &store->backups.list;
    while (*at != NULL) {
        if (now - (*at)->asked_ms >= DBR_BACKUP_KEEP_MS ||
            dbr_slot_is_over(store, &(*at)->slot)) {
            remove_at(store, at);
        } else {
            at = &(*at)->next;
        }
    }
}

void dbr_backup_query(struct dbr_store *store, struct dbr_query_job *job)
{
    struct step s = {.store = store, .job = job};
    dbr_mutex_lock(&store->backups.lock);
    expire_backups(store);
    int err = run_step(&s);
    dbr_mutex_unlock(&store->backups.lock);
    if (err != 0) {
        (void)dbr_sql_reply_fail(job->reply, err, "%s", s.detail.text);
        job->reply->reason = debros_detail_reason(&s.detail);
    }
}

bool dbr_backups_expire(struct dbr_store *store)
{
    if (!dbr_mutex_try_lock(&store->backups.lock)) {
        return true;
    }
    expire_backups(store);
    bool has_some = store->backups.list != NULL;
    dbr_mutex_unlock(&store->backups.lock);
    return has_some;
}

void dbr_backups_cancel(struct dbr_store *store)
{
    dbr_mutex_lock(&store->backups.lock);
    struct dbr_backup **at = &store->backups.list;
    while (*at != NULL) {
        if ((*at)->pin != NULL) {
            remove_at(store, at);
        } else {
            at = &(*at)->next;
        }
    }
    dbr_mutex_unlock(&store->backups.lock);
}

void dbr_backups_finish(struct dbr_store *store)
{
    while (store->backups.list != NULL) {
        remove_at(store, &store->backups.list);
    }
    dbr_mutex_finish(&store->backups.lock);
}
