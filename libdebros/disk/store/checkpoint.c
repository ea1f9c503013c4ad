#include "checkpoint.h"

#include <inttypes.h>
#include <string.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "crypto/hash.h"
#include "internal.h"
#include "snapshot/install.h"

#define MAGIC      "DBCHECK1"
#define MAGIC_SIZE 8u

/* ---- The file's bytes -----------------------------------------------------------------
 */

static bool read_item(struct dbr_reader *r, struct dbr_checkpoint_item *out)
{
    uint32_t len = dbr_reader_le32(r);
    if (r->bad || len > DBR_SQL_MAX_NAME) {
        return false;
    }
    debros_bytes name = dbr_reader_bytes(r, len);
    out->applied = dbr_reader_le64(r);
    if (r->bad) {
        return false;
    }
    memcpy(out->name, name.data, name.len);
    out->name[name.len] = '\0';
    return strlen(out->name) == name.len && dbr_namespace_name_ok(out->name);
}

int dbr_checkpoint_decode(struct dbr_checkpoint *out, debros_bytes bytes)
{
    struct dbr_reader r;
    if (bytes.len < MAGIC_SIZE + 8 || memcmp(bytes.data, MAGIC, MAGIC_SIZE) != 0) {
        return DEBROS_EIO;
    }
    size_t body = bytes.len - 4;
    dbr_reader_init(&r, dbr_bytes(bytes.data + body, 4));
    if (dbr_reader_le32(&r) != dbr_crc32c(0, bytes.data, body)) {
        return DEBROS_EIO;
    }
    dbr_reader_init(&r, dbr_bytes(bytes.data + MAGIC_SIZE, body - MAGIC_SIZE));
    out->n_left = dbr_reader_le32(&r);
    out->rest = r;
    struct dbr_checkpoint_item item;
    for (uint32_t i = 0; i < out->n_left; i++) {
        if (!read_item(&r, &item)) {
            return DEBROS_EIO;
        }
    }
    return dbr_reader_left(&r) == 0 ? 0 : DEBROS_EIO;
}

bool dbr_checkpoint_next(struct dbr_checkpoint *checkpoint,
                         struct dbr_checkpoint_item *out)
{
    if (checkpoint->n_left == 0) {
        return false;
    }
    checkpoint->n_left--;
    return read_item(&checkpoint->rest, out);
}

/* ---- The file -------------------------------------------------------------------------
 */

void dbr_checkpoint_encode(struct dbr_buf *out, const struct dbr_store *store)
{
    struct dbr_buf buf;
    const struct dbr_namespace *ns = store != NULL ? store->namespaces : NULL;
    dbr_buf_init(&buf);
    dbr_buf_add(&buf, MAGIC, MAGIC_SIZE);
    dbr_buf_le32(&buf, (uint32_t)HASH_COUNT(ns));
    for (; ns != NULL; ns = ns->hh.next) {
        dbr_buf_le32(&buf, (uint32_t)strlen(ns->name));
        dbr_buf_str(&buf, ns->name);
        dbr_buf_le64(&buf, ns->applied);
    }
    dbr_buf_le32(&buf, dbr_crc32c(0, buf.data, buf.len));
    *out = buf;
}

int dbr_checkpoint_write(struct dbr_fs *fs, const struct dbr_buf *content,
                         debros_detail *detail)
{
    DBR_FAILPOINT("store.checkpoint.write");
    int err = content->failed ? DEBROS_ENOMEM
              : content->len > DBR_CHECKPOINT_MAX
                  ? DEBROS_ELIMIT
                  : dbr_fs_write_file(fs, DBR_CHECKPOINT_PATH,
                                      dbr_bytes(content->data, content->len));
    if (err == 0) {
        dbr_fs_write_cache(fs, DBR_CHECKPOINT_COPY, content);
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: %s", fs->root,
                                     DBR_CHECKPOINT_PATH, debros_strerror(err));
}

static int refuse_missing(const struct dbr_store *store, const char *name,
                          debros_detail *detail)
{
    return dbr_detail_set(detail, DEBROS_EIO,
                          "%s/db/%s.db: is missing or empty: restore this node from the "
                          "others (a new folder, then join)",
                          store->fs->root, name);
}

static int check_one(struct dbr_store *store, const struct dbr_checkpoint_item *item,
                     debros_detail *detail)
{
    const struct dbr_namespace *ns = dbr_namespace_find(store, item->name);
    if (ns == NULL) {
        return refuse_missing(store, item->name, detail);
    }
    if (ns->applied < item->applied) {
        return dbr_detail_set(
            detail, DEBROS_EIO,
            "%s/db/%s.db-wal: damaged: the database ends at entry %" PRIu64
            ", a checkpoint had made entry %" PRIu64 " durable: restore this node from "
            "the others (a new folder, then join)",
            store->fs->root, item->name, ns->applied, item->applied);
    }
    return 0;
}

/* Beside db/checkpoint, the copy can be from before a snapshot. That may have removed
 * databases, or replaced those of 0.4, whose indexes differ between the replicas. */
static int check_copy(struct dbr_store *store, bool is_alone, debros_detail *detail)
{
    struct dbr_buf buf = {0};
    struct dbr_checkpoint copy;
    struct dbr_checkpoint_item item;
    int err = 0;
    bool is_good =
        dbr_fs_read_file(store->fs, DBR_CHECKPOINT_COPY, &buf, DBR_CHECKPOINT_MAX) == 0 &&
        dbr_checkpoint_decode(&copy, dbr_bytes(buf.data, buf.len)) == 0;
    while (is_good && err == 0 && dbr_checkpoint_next(&copy, &item)) {
        const struct dbr_namespace *ns = dbr_namespace_find(store, item.name);
        if (is_alone || (ns != NULL && ns->is_paged)) {
            err = check_one(store, &item, detail);
        }
    }
    dbr_buf_finish(&buf);
    return err;
}

/* For the founder of a group. Without room, its first checkpoint writes the file. */
static int write_first(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_buf content;
    int err = dbr_vfs_sync(store->vfs);
    dbr_checkpoint_encode(&content, store);
    err = err == 0 ? dbr_checkpoint_write(store->fs, &content, detail)
                   : dbr_detail_set(detail, err, "%s/%s: sync: %s", store->fs->root,
                                    DBR_DB_FOLDER, debros_strerror(err));
    dbr_buf_finish(&content);
    return dbr_is_exhaustion(err) ? 0 : err;
}

/* The log does not begin with entry 1, so it cannot make the databases again. */
static int check_forgotten(struct dbr_store *store, bool has_file, bool names_some,
                           debros_detail *detail)
{
    if (!has_file && store->system->applied == 0) {
        return refuse_missing(store, DBR_SQL_SYSTEM_NAMESPACE, detail);
    }
    int err = check_copy(store, !names_some, detail);
    return err == 0 && !names_some ? write_first(store, detail) : err;
}

int dbr_checkpoint_check(struct dbr_store *store, debros_detail *detail)
{
    DBR_FAILPOINT("store.checkpoint.check");
    struct dbr_buf buf;
    struct dbr_checkpoint checkpoint;
    struct dbr_checkpoint_item item;
    dbr_buf_init(&buf);
    int err = dbr_fs_read_file(store->fs, DBR_CHECKPOINT_PATH, &buf, DBR_CHECKPOINT_MAX);
    bool has_file = err == 0;
    if (err == 0 &&
        dbr_checkpoint_decode(&checkpoint, dbr_bytes(buf.data, buf.len)) != 0) {
        err = dbr_detail_set(detail, DEBROS_EIO,
                             "%s/%s: damaged: restore this node from the others (a new "
                             "folder, then join)",
                             store->fs->root, DBR_CHECKPOINT_PATH);
    } else if (err == DEBROS_ENOTFOUND) {
        err = 0; /* none was made since the databases came */
        checkpoint = (struct dbr_checkpoint){0};
    } else if (err != 0) {
        dbr_detail_set(detail, err, "%s/%s: cannot be read: %s", store->fs->root,
                       DBR_CHECKPOINT_PATH, debros_strerror(err));
    }
    bool names_some = err == 0 && checkpoint.n_left > 0;
    while (err == 0 && dbr_checkpoint_next(&checkpoint, &item)) {
        err = check_one(store, &item, detail);
    }
    dbr_buf_finish(&buf);
    /* A snapshot that is being installed names its databases itself. */
    bool needs_them = dbr_log_state(store->log)->snapshot_index != 0 &&
                      !dbr_snapshot_install_has_begun(store->snapshots);
    return err == 0 && needs_them ? check_forgotten(store, has_file, names_some, detail)
                                  : err;
}
