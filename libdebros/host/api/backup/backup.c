/* Makes backups. It uses only queries; the file is on this machine.
 * store/backup/backup.h is the other side. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "api/backup/backup.h"
#include "api/life.h"
#include "api/talk.h"
#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/secret/secret.h"
#include "files/atomic_file.h"
#include "files/fs.h"
#include "files/journal.h"
#include "files/node_file.h"
#include "files/path.h"
#include "files/user_file.h"
#include "os/thread.h"
#include "runtime/handle.h"
#include "db/backup/file.h"
#include "db/backup/keys.h"
#include "db/backup/unfinished.h"
#include "vfs/page.h"

#define TRIES 3u /* another member answers when the first one is lost */
#define READS 4u /* reads that run at the same time */

static int file_failed(const struct dbr_talk *t, const struct dbr_atomic_file *to,
                       int err)
{
    dbr_detail_set(t->detail, err, "%s%s %s", t->backup->path,
                   err == DEBROS_EEXISTS ? "" : ":", debros_strerror(err));
    return dbr_fs_local_explain(to->fs, err, t->detail);
}

/* Opens the folder of the path; the file name in it is returned. */
static int open_folder(const struct dbr_talk *t, struct dbr_fs **fs, const char **name)
{
    char folder[DBR_PATH_MAX];
    const char *path = t->backup->path;
    *name = dbr_path_name(path);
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
    int number = dbr_user_file_find(folder);
    if (dbr_user_file_error_may_pass(number)) {
        return dbr_detail_set(t->detail, DEBROS_EIO, "%s: cannot be looked up: %s",
                              folder, strerror(number));
    }
    if (number != 0) { /* otherwise opening would create it */
        return dbr_detail_set(t->detail, DEBROS_ENOTFOUND, "the folder %s does not exist",
                              folder);
    }
    return dbr_fs_local_create(fs, folder, t->detail);
}

static int open_target(const struct dbr_talk *t, struct dbr_atomic_file *to)
{
    const char *name = NULL;
    int err = open_folder(t, &to->fs, &name);
    if (err != 0) {
        return err;
    }
    if (!t->backup->replace && dbr_fs_is_there(to->fs, name)) {
        return file_failed(t, to, DEBROS_EEXISTS);
    }
    if (dbr_user_file_is_pipe(t->backup->path)) {
        return dbr_detail_set(t->detail, DEBROS_EINVAL,
                              "\"%.200s\" is a pipe or a device: a backup needs a file",
                              t->backup->path);
    }
    err = dbr_node_file_refuse(t->backup->path, t->detail);
    err = err == 0 ? dbr_journal_refuse(t->backup->path, t->detail) : err;
    if (err == 0 && !dbr_fs_is_missing(to->fs, name)) {
        char peer_id[64];
        debros_detail why = {{0}};
        err = debros_identity_read(t->backup->path, peer_id, &why);
        err = dbr_node_file_refuse_key(t->backup->path, err, &why, t->detail);
    }
    if (err != 0) {
        return err;
    }
    err = dbr_atomic_file_open(to, to->fs, name);
    return err == 0 ? 0 : file_failed(t, to, err);
}

/* Reads the whole copy; a few reads run ahead. */
static int fetch(const struct dbr_talk *t, struct dbr_atomic_file *to, uint64_t id,
                 uint64_t size)
{
    struct dbr_talk_question parts[READS] = {0};
    uint64_t asked = 0;
    int err = 0;
    for (uint64_t done = 0, i = 0; err == 0 && done < size; i++) {
        for (uint64_t k = i; err == 0 && k < i + READS && asked < size; k++) {
            if (!parts[k % READS].asked) {
                uint64_t params[] = {id, asked, DBR_BACKUP_PART};
                err = dbr_talk_ask(t, &parts[k % READS], DBR_COMMAND(DBR_CMD_BACKUP_READ),
                                   params, 3);
                asked += DBR_BACKUP_PART;
            }
        }
        const debros_value *cell = NULL;
        struct dbr_talk_question *q = &parts[i % READS];
        err = err == 0 ? dbr_talk_hear(t, q, 1, &cell) : err;
        if (err != 0) {
            break;
        }
        uint64_t len = size - done < DBR_BACKUP_PART ? size - done : DBR_BACKUP_PART;
        if (cell->type != DEBROS_BLOB || cell->as.bytes.len != len) {
            err = dbr_detail_set(t->detail, DEBROS_EPROTO, "the backup is incomplete");
        } else {
            err = to->fs->ops->write(to->fs, to->file, cell->as.bytes.data, len, done);
            err = err == 0 ? 0 : file_failed(t, to, err);
        }
        debros_release(t->node, &q->req.base);
        done += len;
        err = err == 0 ? dbr_talk_report(t, done, size) : err;
    }
    dbr_talk_cancel(t, parts, READS);
    return err;
}

/* Checks what is on the disk now: each page ends with its checksum. */
static int verify(const struct dbr_talk *t, const struct dbr_atomic_file *to,
                  uint64_t size)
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
static int make(const struct dbr_talk *t, struct dbr_atomic_file *to)
{
    uint64_t begun[2];
    uint64_t state[2] = {1, 0}; /* pages left, size */
    int err = dbr_talk_ask_two(t, DBR_COMMAND(DBR_CMD_BACKUP_BEGIN), NULL, 0, begun);
    if (err != 0) {
        return err;
    }
    t->backup->index = begun[1];
    while (err == 0 && state[0] > 0) {
        err = dbr_talk_ask_two(t, DBR_COMMAND(DBR_CMD_BACKUP_COPY), begun, 1, state);
        err = err == 0 ? dbr_talk_report(t, 0, state[1]) : err;
    }
    if (err == 0) {
        err = to->fs->ops->truncate(to->fs, to->file, 0);
        err = err == 0 ? fetch(t, to, begun[0], state[1]) : file_failed(t, to, err);
    }
    t->backup->bytes = state[1];
    dbr_talk_end(t, begun[0]);
    return err;
}

/* Fills `to` with the database of t->ns, and checks it. */
static int download(const struct dbr_talk *t, struct dbr_atomic_file *to, bool syncs)
{
    int err = 0;
    bool is_lost = true; /* another member has answered in between */
    for (size_t i = 0; i < TRIES && is_lost; i++) {
        t->backup->index = 0;
        err = make(t, to);
        is_lost = err == DEBROS_ENOTFOUND && t->backup->index > 0;
    }
    if (is_lost) {
        return dbr_detail_set(t->detail, DEBROS_EBUSY,
                              "the member changed or restarted during each of %u copies: "
                              "try again",
                              TRIES);
    }
    if (err == 0 && syncs) {
        err = to->fs->ops->sync(to->fs, to->file);
        err = err == 0 ? 0 : file_failed(t, to, err);
    }
    return err == 0 ? verify(t, to, t->backup->bytes) : err;
}

/* ---- Partitions -------------------------------------------------------------------- */

static const char *path_of(char out[2 * DBR_PATH_MAX], const struct dbr_atomic_file *file)
{
    (void)dbr_path_join(out, 2 * DBR_PATH_MAX, file->fs->root, file->temporary);
    return out;
}

/* SQLite recurses over the schema of the namespace, so these steps need our stack. */
struct merge {
    struct dbr_backup_keys *keys;
    const struct dbr_atomic_file *to;
    struct dbr_atomic_file part;
    debros_detail *detail;
};

static int open_keys(void *data)
{
    struct merge *m = data;
    char path[2 * DBR_PATH_MAX];
    return dbr_backup_keys_open(&m->keys, path_of(path, m->to), m->detail);
}

static int add_keys(void *data)
{
    struct merge *m = data;
    char path[2 * DBR_PATH_MAX];
    return dbr_backup_keys_add(m->keys, path_of(path, &m->part), m->detail);
}

static int renew_seals(void *data)
{
    struct merge *m = data;
    char path[2 * DBR_PATH_MAX];
    return dbr_backup_keys_renew_seals(m->keys, path_of(path, &m->part), m->detail);
}

static int end_keys(void *data)
{
    struct merge *m = data;
    return dbr_backup_keys_end(m->keys, m->detail);
}

static int close_keys(void *keys)
{
    dbr_backup_keys_close(keys);
    return 0;
}

/* One partition at a time goes through `part`, so the disk needs little more room. */
static int add_partitions(const struct dbr_talk *parent, struct merge *m)
{
    char name[DBR_PARTITION_NAME_SIZE];
    debros_backup backup = *parent->backup;
    struct dbr_talk t = *parent;
    uint64_t sum = 0;
    int err = 0;
    t.backup = &backup;
    for (uint32_t i = 0; err == 0 && i < t.partitions; i++) {
        t.ns = dbr_partition_name(name, dbr_bytes_str(parent->ns), i);
        t.before = parent->backup->bytes + sum;
        t.after = i > 0 ? sum / i * (t.partitions - i - 1) : 0;
        err = download(&t, &m->part, false);
        err = err == 0 ? dbr_thread_call(add_keys, m, t.detail) : err;
        sum += backup.bytes;
    }
    /* A value can have a newer key than the keyrings of the first copy. */
    if (err == 0 && dbr_backup_keys_have_seals(m->keys)) {
        t.ns = parent->ns;
        t.before = parent->backup->bytes + sum;
        err = download(&t, &m->part, false);
        err = err == 0 ? dbr_thread_call(renew_seals, m, t.detail) : err;
    }
    return err;
}

/* Whether the namespace has got its first seal after the copy of its tables. */
static int find_first_seal(bool *is_new, const struct dbr_talk *parent,
                           const struct merge *m)
{
    struct dbr_talk t = *parent;
    uint64_t count[2] = {0};
    t.partitions = 0;
    int err = dbr_backup_keys_have_seals(m->keys)
                  ? 0
                  : dbr_talk_ask_two(&t, "SELECT (" DBR_BACKUP_HAS_SEALS("main") "), 0",
                                     NULL, 0, count);
    *is_new = count[0] != 0;
    return err;
}

static int download_with_partitions(bool *lacks_seals, const struct dbr_talk *t,
                                    struct dbr_atomic_file *to)
{
    struct merge m = {.to = to, .detail = t->detail};
    int err = download(t, to, false);
    if (err == 0) {
        err = dbr_atomic_file_open(&m.part, to->fs, to->name);
        err = err == 0 ? 0 : file_failed(t, to, err);
    }
    err = err == 0 ? dbr_thread_call(open_keys, &m, t->detail) : err;
    err = err == 0 ? add_partitions(t, &m) : err;
    err = err == 0 ? find_first_seal(lacks_seals, t, &m) : err;
    if (err == 0) { /* else SQLite may have it open, and Windows would not remove it */
        dbr_atomic_file_abort(&m.part);
    }
    err = err == 0 ? dbr_thread_call(end_keys, &m, t->detail) : err;
    if (err == 0) {
        err = to->fs->ops->sync(to->fs, to->file);
        err = err == 0 ? to->fs->ops->size(to->fs, to->file, &t->backup->bytes) : err;
        err = err == 0 ? verify(t, to, t->backup->bytes) : file_failed(t, to, err);
    }
    if (dbr_thread_call(close_keys, m.keys, NULL) != 0) {
        dbr_backup_keys_close(m.keys);
    }
    dbr_atomic_file_abort(&m.part);
    return err;
}

/* ---- The calls --------------------------------------------------------------------- */

static int fill(struct dbr_talk *t, struct dbr_atomic_file *to)
{
    int err = download(t, to, true);
    /* Members refuse a backup that would lack the keys of partitions. */
    if (err == 0 || t->progress->missed_partitions == 0) {
        return err;
    }
    t->partitions = t->progress->missed_partitions;
    uint64_t life = t->is_inner ? 0 : dbr_life_ask(t); /* auto_backup.c has its origin */
    for (size_t i = 0; i < TRIES; i++) {
        bool lacks_seals = false;
        err = download_with_partitions(&lacks_seals, t, to);
        if (err != 0 || !lacks_seals) {
            return err == 0 ? dbr_life_check(t, life) : err;
        }
    }
    return dbr_detail_set(t->detail, DEBROS_EBUSY,
                          "the table debros_seals came during each copy: try again");
}

struct replacement {
    const struct dbr_talk *t;
    const struct dbr_atomic_file *to;
};

/* A copy that a restore would refuse does not replace one that it takes. */
static int keep_better_file(void *data)
{
    const struct replacement *r = data;
    char path[2 * DBR_PATH_MAX];
    bool is_unfinished = false;
    bool is_empty = false;
    debros_detail why;
    path_of(path, r->to);
    int err = dbr_unfinished_check(&is_unfinished, &is_empty, path, &why);
    if (err == DEBROS_EIO) { /* SQLite's absolute path can be refused where ours works */
        return dbr_detail_set(r->t->detail, err, "%s", why.text);
    }
    if (err != 0 || !is_unfinished) {
        return 0;
    }
    /* An older file that cannot be read may be good. */
    err = dbr_unfinished_check(&is_unfinished, &is_empty, r->t->backup->path, &why);
    if (err == DEBROS_EINVAL || (err == 0 && (is_unfinished || is_empty))) {
        return 0;
    }
    return dbr_detail_set(r->t->detail, DEBROS_ESTATE,
                          "the namespace %s has an unfinished restore, so its copy does "
                          "not replace %.200s: finish the restore, or use another name",
                          r->t->ns, r->t->backup->path);
}

int dbr_backup_fill(struct dbr_atomic_file *to, debros_node *node, debros_backup *backup,
                    debros_detail *detail)
{
    struct dbr_talk_progress progress = {0};
    struct dbr_talk t = {.node = node,
                         .backup = backup,
                         .detail = detail,
                         .ns = backup->ns,
                         .is_inner = true,
                         .progress = &progress};
    return fill(&t, to);
}

int debros_backup_make(debros_node *node, debros_backup *backup, debros_detail *detail)
{
    dbr_assert(node != NULL && backup != NULL && backup->path != NULL);
    struct dbr_talk_progress progress = {0};
    const char *ns = backup->ns == NULL ? DBR_TALK_DEFAULT_NS : backup->ns;
    struct dbr_talk t = {.node = node,
                         .backup = backup,
                         .detail = detail,
                         .ns = ns,
                         .progress = &progress};
    struct dbr_atomic_file to = {0};
    backup->index = backup->bytes = 0;
    if (strchr(ns, DBR_PARTITION_MARK) != NULL) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "\"%.64s\" is a partition: back up the name before the '~'",
                              ns);
    }
    int err = open_target(&t, &to);
    err = err == 0 ? fill(&t, &to) : err;
    if (err == 0 && backup->replace && !dbr_fs_is_missing(to.fs, to.name)) {
        err = dbr_thread_call(keep_better_file, &(struct replacement){&t, &to}, detail);
    }
    if (err == 0) {
        err = dbr_atomic_file_commit(&to, backup->replace);
        err = err == 0 ? 0 : file_failed(&t, &to, err);
    }
    dbr_atomic_file_abort(&to);
    dbr_fs_local_destroy(to.fs);
    return err;
}
