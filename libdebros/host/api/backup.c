/* Backups. They use only queries and writes; the file is on
 * this machine. store/backup.h is the other side. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "api/backup.h"
#include "api/sql.h"
#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/detail.h"
#include "base/secret.h"
#include "db/script.h"
#include "db/unload.h"
#include "files/atomic_file.h"
#include "files/fs.h"
#include "files/path.h"
#include "runtime/handle.h"
#include "store/backup.h"
#include "vfs/page.h"

#define DEFAULT_NS "default"
#define UNFINISHED DBR_SCRIPT_RESTORING
#define TRIES      3u /* another member answers when the first one is lost */
#define READS      2u /* reads that run at the same time */
#define WRITES     4u
#define REPORT_MS  100 /* while a write runs */

struct progress {
    uint64_t bytes;
    uint64_t total;
    bool is_stopped; /* by the caller */
};

struct talk {
    debros_node *node;
    debros_backup *backup;
    debros_detail *detail;
    const char *ns;
    bool is_inner; /* the caller is a thread of the library */
    struct progress *progress;
};

/* Copies the error message of a request and frees its results. */
static int complain(const struct talk *t, debros_sql *req, int err)
{
    int reason = debros_reason(&req->base);
    if (reason == DEBROS_REASON_OLD_VERSION) {
        dbr_detail_set(
            t->detail, err,
            "the member that answered has a version without backups: update it");
    } else {
        dbr_detail_set(t->detail, err, "%s",
                       req->base.detail != NULL ? req->base.detail
                                                : debros_strerror(err));
    }
    debros_release(t->node, &req->base);
    return dbr_detail_reason(t->detail, reason, err);
}

static int report(const struct talk *t, uint64_t bytes, uint64_t total)
{
    const debros_backup *b = t->backup;
    bool is_stopped = t->progress->is_stopped ||
                      (b->progress != NULL && !b->progress(b->data, bytes, total));
    *t->progress = (struct progress){bytes, total, is_stopped};
    return is_stopped
               ? dbr_detail_set(t->detail, DEBROS_ECANCELED, "stopped by the caller")
               : 0;
}

/* ---- Questions --------------------------------------------------------------------- */

struct question {
    debros_sql req;
    debros_statement statement;
    debros_value params[3];
    bool asked;
};

static int ask(const struct talk *t, struct question *q, const char *text,
               const uint64_t *params, size_t n)
{
    *q = (struct question){0};
    for (size_t i = 0; i < n; i++) {
        q->params[i] =
            (debros_value){.type = DEBROS_INTEGER, .as.integer = (int64_t)params[i]};
    }
    q->statement = (debros_statement){text, q->params, n};
    q->req = (debros_sql){.base.timeout = t->backup->timeout,
                          .ns = t->ns,
                          .statements = &q->statement,
                          .n_statements = 1};
    if (t->is_inner) {
        dbr_completion_mark_inner(&q->req.base);
    }
    int err = debros_sql_query(t->node, &q->req, NULL);
    q->asked = err == 0;
    return err == 0 ? 0 : complain(t, &q->req, err);
}

/* Waits for the answer and returns its first row, which is valid until
 * debros_release(). */
static int hear(const struct talk *t, struct question *q, size_t n_columns,
                const debros_value **row)
{
    int err = debros_wait(t->node, &q->req.base);
    q->asked = false;
    if (err != 0) {
        return complain(t, &q->req, err);
    }
    const debros_result *result = q->req.n_results == 1 ? &q->req.results[0] : NULL;
    if (result == NULL || result->n_columns != n_columns ||
        (n_columns > 0 && result->n_rows != 1)) {
        debros_release(t->node, &q->req.base);
        return dbr_detail_set(t->detail, DEBROS_EPROTO,
                              "the answer of the member is not valid");
    }
    *row = result->cells;
    return 0;
}

/* Runs a query that returns two numbers. */
static int ask_two(const struct talk *t, const char *text, const uint64_t *params,
                   size_t n, uint64_t out[2])
{
    struct question q;
    const debros_value *row = NULL;
    int err = ask(t, &q, text, params, n);
    if (err == 0) {
        err = hear(t, &q, 2, &row);
    }
    if (err == 0) {
        out[0] = (uint64_t)row[0].as.integer;
        out[1] = (uint64_t)row[1].as.integer;
        debros_release(t->node, &q.req.base);
    }
    return err;
}

/* ---- Make -------------------------------------------------------------------------- */

static int file_failed(const struct talk *t, const struct dbr_atomic_file *to, int err)
{
    dbr_detail_set(t->detail, err, "%s%s %s", t->backup->path,
                   err == DEBROS_EEXISTS ? "" : ":", debros_strerror(err));
    return dbr_fs_posix_explain(to->fs, err, t->detail);
}

/* Opens the folder of the path; the file name in it is returned. */
static int open_folder(const struct talk *t, struct dbr_fs **fs, const char **name)
{
    char folder[DBR_PATH_MAX];
    const char *path = t->backup->path;
    const char *slash = strrchr(path, '/');
    *name = slash == NULL ? path : slash + 1;
    if (*name[0] == '\0' || strlen(path) >= DBR_PATH_MAX - DBR_ATOMIC_FILE_ROOM) {
        return dbr_detail_set(t->detail, DEBROS_EINVAL,
                              "\"%.200s\" is not the name of a file", path);
    }
    if (dbr_secret_is_name(path)) {
        return dbr_detail_set(t->detail, DEBROS_EINVAL,
                              "the name of the backup is a secret: choose a name such as "
                              "shop.db");
    }
    dbr_path_parent(folder, path);
    if (folder[0] == '\0') {
        dbr_path_format(folder, "/");
    }
    if (access(folder, F_OK) != 0) { /* otherwise opening would create it */
        return dbr_detail_set(t->detail, DEBROS_ENOTFOUND, "the folder %s does not exist",
                              folder);
    }
    return dbr_fs_posix_create(fs, folder, t->detail);
}

static int open_target(const struct talk *t, struct dbr_atomic_file *to)
{
    const char *name = NULL;
    int err = open_folder(t, &to->fs, &name);
    if (err != 0) {
        return err;
    }
    if (!t->backup->replace && to->fs->ops->exists(to->fs, name)) {
        return file_failed(t, to, DEBROS_EEXISTS);
    }
    err = dbr_atomic_file_open(to, to->fs, name);
    return err == 0 ? 0 : file_failed(t, to, err);
}

/* Reads the whole copy; a few reads run ahead. */
static int fetch(const struct talk *t, struct dbr_atomic_file *to, uint64_t id,
                 uint64_t size)
{
    struct question parts[READS] = {0};
    uint64_t asked = 0;
    int err = 0;
    for (uint64_t done = 0, i = 0; err == 0 && done < size; i++) {
        for (uint64_t k = i; err == 0 && k < i + READS && asked < size; k++) {
            if (!parts[k % READS].asked) {
                uint64_t params[] = {id, asked, DBR_BACKUP_READ};
                err = ask(t, &parts[k % READS], DBR_COMMAND(DBR_CMD_BACKUP_READ), params,
                          3);
                asked += DBR_BACKUP_READ;
            }
        }
        const debros_value *cell = NULL;
        struct question *q = &parts[i % READS];
        err = err == 0 ? hear(t, q, 1, &cell) : err;
        if (err != 0) {
            break;
        }
        uint64_t len = size - done < DBR_BACKUP_READ ? size - done : DBR_BACKUP_READ;
        if (cell->type != DEBROS_BLOB || cell->as.bytes.len != len) {
            err = dbr_detail_set(t->detail, DEBROS_EPROTO, "the backup is incomplete");
        } else {
            err = to->fs->ops->write(to->fs, to->file, cell->as.bytes.data, len, done);
            err = err == 0 ? 0 : file_failed(t, to, err);
        }
        debros_release(t->node, &q->req.base);
        done += len;
        err = err == 0 ? report(t, done, size) : err;
    }
    for (size_t i = 0; i < READS; i++) {
        if (parts[i].asked) {
            debros_cancel(t->node, &parts[i].req.base);
            (void)debros_wait(t->node, &parts[i].req.base);
            debros_release(t->node, &parts[i].req.base);
        }
    }
    return err;
}

/* Checks what is on the disk now: each page ends with its checksum. */
static int verify(const struct talk *t, const struct dbr_atomic_file *to, uint64_t size)
{
    const uint32_t some = 64;
    uint8_t *pages = dbr_malloc((size_t)some * DBR_PAGE_SIZE);
    int err = pages == NULL ? DEBROS_ENOMEM : 0;
    for (uint64_t at = 0; err == 0 && at < size; at += some * DBR_PAGE_SIZE) {
        int64_t got =
            to->fs->ops->read(to->fs, to->file, pages, (size_t)some * DBR_PAGE_SIZE, at);
        err = got < 0 ? (int)got : got == 0 ? DEBROS_EIO : 0;
        for (int64_t i = 0; err == 0 && i < got; i += DBR_PAGE_SIZE) {
            uint32_t number = (uint32_t)((at + (uint64_t)i) / DBR_PAGE_SIZE) + 1;
            if (got - i < DBR_PAGE_SIZE || !dbr_page_ok(pages + i, number)) {
                err = DEBROS_EIO;
            }
        }
    }
    dbr_free(pages);
    return err == 0
               ? 0
               : dbr_detail_set(t->detail, err,
                                "%s: the file on disk differs from what was written: %s",
                                t->backup->path, debros_strerror(err));
}

/* Makes a copy on one member, reads it and removes it. */
static int make(const struct talk *t, struct dbr_atomic_file *to)
{
    uint64_t begun[2];
    uint64_t state[2] = {1, 0}; /* pages left, size */
    struct question q;
    const debros_value *none = NULL;
    int err = ask_two(t, DBR_COMMAND(DBR_CMD_BACKUP_BEGIN), NULL, 0, begun);
    if (err != 0) {
        return err;
    }
    t->backup->index = begun[1];
    while (err == 0 && state[0] > 0) {
        err = ask_two(t, DBR_COMMAND(DBR_CMD_BACKUP_COPY), begun, 1, state);
        err = err == 0 ? report(t, 0, state[1]) : err;
    }
    if (err == 0) {
        err = to->fs->ops->truncate(to->fs, to->file, 0);
        err = err == 0 ? fetch(t, to, begun[0], state[1]) : file_failed(t, to, err);
    }
    t->backup->bytes = state[1];
    /* An error does not matter here: the copy is removed after a minute anyway, and this
     * answer must not replace the message of an earlier error. */
    struct talk quiet = *t;
    quiet.detail = NULL;
    if (ask(&quiet, &q, DBR_COMMAND(DBR_CMD_BACKUP_END), begun, 1) == 0 &&
        hear(&quiet, &q, 0, &none) == 0) {
        debros_release(t->node, &q.req.base);
    }
    return err;
}

int dbr_backup_make(debros_node *node, debros_backup *backup, bool is_inner,
                    debros_detail *detail)
{
    struct progress progress = {0};
    const char *ns = backup->ns == NULL ? DEFAULT_NS : backup->ns;
    const struct talk t = {node, backup, detail, ns, is_inner, &progress};
    struct dbr_atomic_file to = {0};
    backup->index = backup->bytes = 0;
    int err = open_target(&t, &to);
    if (err == 0) {
        err = make(&t, &to);
        for (size_t i = 1; i < TRIES && err == DEBROS_ENOTFOUND && backup->index > 0;
             i++) {
            err = make(&t, &to); /* another member has answered in between */
        }
    }
    if (err == 0) {
        err = to.fs->ops->sync(to.fs, to.file);
        err = err == 0 ? verify(&t, &to, backup->bytes) : file_failed(&t, &to, err);
    }
    if (err == 0) {
        err = dbr_atomic_file_commit(&to, backup->replace);
        err = err == 0 ? 0 : file_failed(&t, &to, err);
    }
    dbr_atomic_file_abort(&to);
    dbr_fs_posix_destroy(to.fs);
    return err;
}

int debros_backup_make(debros_node *node, debros_backup *backup, debros_detail *detail)
{
    dbr_assert(node != NULL && backup != NULL && backup->path != NULL);
    return dbr_backup_make(node, backup, false, detail);
}

/* ---- Restore ----------------------------------------------------------------------- */

struct writes {
    struct write {
        debros_sql req;
        struct dbr_unload_batch batch;
        bool asked;
    } list[WRITES];
    size_t next;
};

/* An index or a check of all rows takes longer with the size of the backup, and the
 * leader stops a write at its deadline. */
static debros_msec write_timeout(const struct talk *t)
{
    return t->backup->timeout != 0 ? t->backup->timeout : DEBROS_NO_DEADLINE;
}

/* The caller can stop a long write. Frees the results. */
static int await_write(const struct talk *t, debros_sql *req)
{
    while (!dbr_completion_await(dbr_handle_completion(t->node), &req->base, REPORT_MS)) {
        if (report(t, t->progress->bytes, t->progress->total) != 0) {
            debros_cancel(t->node, &req->base);
        }
    }
    int err = debros_wait(t->node, &req->base);
    if (err != 0 && !(err == DEBROS_ECANCELED && t->progress->is_stopped)) {
        return complain(t, req, err);
    }
    if (err == 0 && req->index > t->backup->index) {
        t->backup->index = req->index;
    }
    debros_release(t->node, &req->base);
    return err;
}

static int write_done(const struct talk *t, struct write *w)
{
    if (!w->asked) {
        return 0;
    }
    int err = await_write(t, &w->req);
    w->asked = false;
    dbr_unload_batch_finish(&w->batch);
    return err;
}

static int all_done(const struct talk *t, struct writes *writes)
{
    int err = 0;
    for (size_t i = 0; i < WRITES; i++) {
        struct talk after = *t;
        after.detail = err == 0 ? t->detail : NULL; /* the first message counts */
        int one = write_done(&after, &writes->list[i]);
        err = err == 0 ? one : err;
    }
    return err;
}

/* Takes over the batch. */
static int write_batch(const struct talk *t, struct writes *writes,
                       struct dbr_unload_batch *batch)
{
    struct write *w = &writes->list[writes->next++ % WRITES];
    int err = batch->alone ? all_done(t, writes) : write_done(t, w);
    w->batch = *batch;
    if (err != 0) {
        dbr_unload_batch_finish(&w->batch);
        return err;
    }
    w->req = (debros_sql){.base.timeout = write_timeout(t),
                          .ns = t->ns,
                          .statements = w->batch.statements,
                          .n_statements = w->batch.n};
    err = dbr_sql_exec_as_is(t->node, &w->req);
    w->asked = err == 0;
    if (err != 0) {
        dbr_unload_batch_finish(&w->batch);
        return complain(t, &w->req, err);
    }
    return w->batch.alone ? write_done(t, w) : 0;
}

/* Adds or removes the marker of an unfinished import. Because of the PRAGMA, it is
 * removed only when all foreign keys are valid. */
static int mark(const struct talk *t, bool begins)
{
    const debros_statement begin = {
        .sql = "CREATE TABLE " UNFINISHED "(since TEXT DEFAULT CURRENT_TIMESTAMP)"};
    const debros_statement end[] = {{.sql = "PRAGMA foreign_keys = OFF"},
                                    {.sql = "DROP TABLE " UNFINISHED}};
    debros_sql req = {.base.timeout = write_timeout(t),
                      .ns = t->ns,
                      .statements = begins ? &begin : end,
                      .n_statements = begins ? 1 : DBR_COUNT(end)};
    int err = debros_sql_exec(t->node, &req, NULL);
    return err == 0 ? await_write(t, &req) : complain(t, &req, err);
}

/* Creates the namespace if necessary, and checks that it is empty. */
static int prepare(const struct talk *t)
{
    debros_net net = {.base.timeout = t->backup->timeout, .target = t->ns};
    uint64_t n[2] = {0};
    int err = debros_ns_create(t->node, &net, NULL);
    err = err == 0 ? debros_wait(t->node, &net.base) : err;
    /* The admin of one namespace cannot create it, but can restore into it. */
    if (err == DEBROS_EEXISTS || debros_reason(&net.base) == DEBROS_REASON_MISSING_ROLE) {
        err = 0;
    }
    if (err != 0) {
        dbr_detail_set(t->detail, err, "%s",
                       net.base.detail != NULL ? net.base.detail : debros_strerror(err));
    }
    debros_release(t->node, &net.base);
    if (err != 0) {
        return err;
    }
    err = ask_two(t,
                  "SELECT count(*), ifnull(sum(name = '" UNFINISHED "'), 0) FROM "
                  "sqlite_schema WHERE name NOT LIKE '!_debros!_%' ESCAPE '!' AND name "
                  "NOT LIKE 'sqlite!_%' ESCAPE '!'",
                  NULL, 0, n);
    if (err == 0 && n[0] > 0) {
        err = dbr_detail_set(t->detail, DEBROS_EEXISTS,
                             n[1] > 0
                                 ? "the namespace %s has the result of an unfinished "
                                   "restore: use another namespace"
                                 : "the namespace %s is not empty: use another namespace",
                             t->ns);
    }
    return err == 0 ? mark(t, true) : err;
}

static int write_all(const struct talk *t, struct dbr_unload *from)
{
    struct writes writes = {0};
    struct dbr_unload_batch batch;
    uint64_t done = 0;
    uint64_t total = 0;
    int err = 0;
    int rest = 0;
    do {
        err = dbr_unload_next(from, &batch, t->detail);
        if (err != 0 || batch.n == 0) {
            dbr_unload_batch_finish(&batch);
            break;
        }
        err = write_batch(t, &writes, &batch);
        dbr_unload_progress(from, &done, &total);
        err = err == 0 ? report(t, done, total) : err;
    } while (err == 0);
    struct talk last = *t;
    last.detail = err == 0 ? t->detail : NULL;
    rest = all_done(&last, &writes);
    return err == 0 ? rest : err;
}

int debros_backup_restore(debros_node *node, debros_backup *backup, debros_detail *detail)
{
    dbr_assert(node != NULL && backup != NULL && backup->path != NULL);
    struct progress progress = {0};
    const char *ns = backup->ns == NULL ? DEFAULT_NS : backup->ns;
    const struct talk t = {node, backup, detail, ns, false, &progress};
    struct dbr_unload *from = NULL;
    int err = dbr_unload_open(&from, backup->path, detail);
    if (err != 0) {
        return err;
    }
    backup->index = 0;
    dbr_unload_progress(from, &progress.bytes, &progress.total);
    backup->bytes = progress.total;
    err = prepare(&t);
    if (err == 0) {
        err = write_all(&t, from);
    }
    dbr_unload_close(from);
    return err == 0 ? mark(&t, false) : err;
}
