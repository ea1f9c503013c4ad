#include "store/checkpoint/checkpoint.h"

#include <string.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "crypto/hash.h"
#include "snapshot/source.h"
#include "snapshot/snapshot_file.h"
#include "store/checkpoint/sums.h"
#include "store/internal.h"

#define MAGIC      "DBCHECK2"
#define OLD_MAGIC  "DBCHECK1"
#define MAGIC_SIZE 8u

/* ---- The file's bytes -----------------------------------------------------------------
 */

static bool read_item(struct dbr_reader *r, bool has_sum, struct dbr_checkpoint_item *out)
{
    uint32_t len = dbr_reader_le32(r);
    if (r->bad || len > DBR_SQL_MAX_NAME) {
        return false;
    }
    debros_bytes name = dbr_reader_bytes(r, len);
    out->state.index = dbr_reader_le64(r);
    out->state.sum = has_sum ? dbr_reader_le64(r) : 0;
    out->state.has_sum = out->state.sum != 0;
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
    if (bytes.len < MAGIC_SIZE + 8) {
        return DEBROS_EIO;
    }
    out->has_sums = memcmp(bytes.data, MAGIC, MAGIC_SIZE) == 0;
    if (!out->has_sums && memcmp(bytes.data, OLD_MAGIC, MAGIC_SIZE) != 0) {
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
        if (!read_item(&r, out->has_sums, &item)) {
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
    return read_item(&checkpoint->rest, checkpoint->has_sums, out);
}

/* ---- The file -------------------------------------------------------------------------
 */

static void begin(struct dbr_buf *out, size_t n)
{
    dbr_buf_init(out);
    dbr_buf_add(out, MAGIC, MAGIC_SIZE);
    dbr_buf_le32(out, (uint32_t)n);
}

static void add_state(struct dbr_buf *out, const char *name, struct dbr_committed state)
{
    dbr_buf_le32(out, (uint32_t)strlen(name));
    dbr_buf_str(out, name);
    dbr_buf_le64(out, state.index);
    dbr_buf_le64(out, state.has_sum ? state.sum : 0);
}

static void add(struct dbr_buf *out, const struct dbr_namespace *ns)
{
    add_state(out, ns->name, dbr_fault_committed(ns));
}

void dbr_checkpoint_encode(struct dbr_buf *out, const struct dbr_store *store)
{
    const struct dbr_namespace *ns = store != NULL ? store->namespaces : NULL;
    begin(out, HASH_COUNT(ns));
    for (; ns != NULL; ns = ns->hh.next) {
        add(out, ns);
    }
    dbr_buf_le32(out, dbr_crc32c(0, out->data, out->len));
}

static const struct dbr_namespace *find(const struct dbr_store *store, const char *name)
{
    struct dbr_namespace *ns = NULL;
    HASH_FIND_STR(store->namespaces, name, ns);
    return ns;
}

void dbr_checkpoint_encode_some(struct dbr_buf *out, struct dbr_store *store,
                                const struct dbr_snapshot_source *sources, size_t n)
{
    begin(out, n);
    for (size_t i = 0; i < n; i++) {
        add(out, find(store, sources[i].name));
    }
    dbr_buf_le32(out, dbr_crc32c(0, out->data, out->len));
}

static bool has_state(const struct dbr_namespace *ns, struct dbr_committed wanted)
{
    struct dbr_committed own = dbr_fault_committed(ns);
    return !ns->differs && ns->checks.n_damaged == 0 && own.index == wanted.index &&
           (!wanted.has_sum || (own.has_sum && own.sum == wanted.sum));
}

int dbr_checkpoint_compare(struct dbr_store *store, debros_bytes content,
                           debros_detail *detail)
{
    struct dbr_checkpoint checkpoint;
    struct dbr_checkpoint_item item;
    int err = dbr_checkpoint_decode(&checkpoint, content);
    while (err == 0 && dbr_checkpoint_next(&checkpoint, &item)) {
        const struct dbr_namespace *ns = find(store, item.name);
        if (ns == NULL || !has_state(ns, item.state)) {
            err = dbr_detail_set(detail, DEBROS_EIO,
                                 "%s/" DBR_DB_FOLDER "/%s.db: the copy differs from its "
                                 "source (check the disk)",
                                 store->fs->root, item.name);
        }
    }
    return err;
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
        (void)dbr_fs_write_file(fs, DBR_CHECKPOINT_COPY,
                                dbr_bytes(content->data, content->len));
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: %s", fs->root,
                                     DBR_CHECKPOINT_PATH, debros_strerror(err));
}

static int read_one(struct dbr_checkpoint *out, struct dbr_buf *content,
                    struct dbr_fs *fs, const char *path)
{
    int err = dbr_fs_read_file(fs, path, content, DBR_CHECKPOINT_MAX);
    err = err == 0 ? dbr_checkpoint_decode(out, dbr_bytes(content->data, content->len))
                   : err;
    *out = err == 0 ? *out : (struct dbr_checkpoint){0};
    return err;
}

static uint64_t newest_index(struct dbr_checkpoint checkpoint)
{
    struct dbr_checkpoint_item item;
    uint64_t newest = 0;
    while (dbr_checkpoint_next(&checkpoint, &item)) {
        newest = item.state.index > newest ? item.state.index : newest;
    }
    return newest;
}

int dbr_checkpoint_read(struct dbr_checkpoint *out, struct dbr_buf *content,
                        struct dbr_fs *fs)
{
    struct dbr_checkpoint copy;
    struct dbr_buf bytes = {0};
    int err = read_one(out, content, fs, DBR_CHECKPOINT_PATH);
    bool is_useless = err == DEBROS_EIO || err == DEBROS_ENOTFOUND || err == DBR_EDENIED;
    if ((err == 0 || is_useless) &&
        read_one(&copy, &bytes, fs, DBR_CHECKPOINT_COPY) == 0 &&
        (err != 0 || newest_index(copy) > newest_index(*out))) {
        dbr_buf_finish(content);
        *content = bytes;
        *out = copy;
        return 0;
    }
    dbr_buf_finish(&bytes);
    return err;
}

static int write_without(struct dbr_fs *fs, struct dbr_checkpoint old, const char *name,
                         debros_detail *detail)
{
    struct dbr_checkpoint_item item;
    struct dbr_buf content;
    size_t n = 0;
    for (struct dbr_checkpoint at = old; dbr_checkpoint_next(&at, &item);) {
        n += strcmp(item.name, name) != 0;
    }
    if (n == old.n_left) {
        return 0;
    }
    begin(&content, n);
    while (dbr_checkpoint_next(&old, &item)) {
        if (strcmp(item.name, name) != 0) {
            add_state(&content, item.name, item.state);
        }
    }
    dbr_buf_le32(&content, dbr_crc32c(0, content.data, content.len));
    int err = dbr_checkpoint_write(fs, &content, detail);
    dbr_buf_finish(&content);
    return err;
}

int dbr_checkpoint_forget(struct dbr_store *store, const char *name,
                          debros_detail *detail)
{
    struct dbr_background *background = &store->background;
    struct dbr_checkpoint old;
    struct dbr_buf content = {0};
    dbr_mutex_lock(&background->lock); /* its thread writes the file too */
    while (background->running != NULL) {
        dbr_cond_wait(&background->changed, &background->lock);
    }
    int err = dbr_checkpoint_read(&old, &content, store->fs);
    err = dbr_is_exhaustion(err) ? err : write_without(store->fs, old, name, detail);
    dbr_mutex_unlock(&background->lock);
    dbr_buf_finish(&content);
    return err;
}

/* The sums stay out: that of a database which is not paged was never committed. */
int dbr_checkpoint_from_sums(struct dbr_checkpoint *out, struct dbr_buf *content,
                             const struct dbr_store *store)
{
    struct dbr_buf file = {0};
    struct dbr_reader items;
    struct dbr_sums_item item;
    int err = dbr_fs_read_file(store->fs, DBR_SUMS_PATH, &file, DBR_SUMS_MAX);
    bool is_good = err == 0 && dbr_sums_decode(&items, dbr_bytes(file.data, file.len));
    *out = (struct dbr_checkpoint){.has_sums = true};
    dbr_buf_clear(content);
    while (is_good && dbr_sums_next(&items, &item)) {
        if (item.applied != 0 && item.applied <= store->durable) {
            add_state(content, item.name, (struct dbr_committed){.index = item.applied});
            out->n_left++;
        }
    }
    dbr_buf_finish(&file);
    dbr_reader_init(&out->rest, dbr_bytes(content->data, content->len));
    return content->failed ? DEBROS_ENOMEM : dbr_is_worth_waiting(err) ? err : 0;
}

/* A snapshot can bring databases that are ahead of its index. Then the copy in log/ knows
 * that, or it is still empty. */
int dbr_checkpoint_check_log(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_checkpoint copy;
    struct dbr_buf bytes = {0};
    uint64_t newest = dbr_namespaces_newest(store);
    uint64_t last =
        store->durable > store->logged_at_open ? store->durable : store->logged_at_open;
    if (newest <= last || last == 0 || dbr_log_state(store->log)->term == 0) {
        return 0; /* the core refuses an empty log */
    }
    int err = read_one(&copy, &bytes, store->fs, DBR_CHECKPOINT_COPY);
    bool is_old = (err == 0 || err == DEBROS_ENOTFOUND) && newest_index(copy) < newest;
    dbr_buf_finish(&bytes);
    return is_old ? dbr_detail_set(detail, DEBROS_EIO,
                                   "%s/log is older than the databases, which have entry "
                                   "%llu: restore this node from the others (a new "
                                   "folder, then join)",
                                   store->fs->root, (unsigned long long)newest)
                  : 0;
}
