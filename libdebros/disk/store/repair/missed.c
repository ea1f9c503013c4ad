#include "store/repair/missed.h"

#include <string.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "log/record.h"
#include "store/checkpoint/write_back.h"
#include "store/internal.h"

#define RECORD_MAX (64U << 20)

struct missed {
    struct dbr_fs *fs;
    struct dbr_file *file;
    const char *ns;
    uint64_t end;   /* of its good records */
    uint64_t index; /* of the last one */
};

static void path_of(char out[DBR_PATH_MAX], const struct dbr_namespace *ns)
{
    dbr_path_format(out, DBR_DB_FOLDER "/%s.missed", ns->name);
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* The log has the entries behind this one. */
static uint64_t floor_of(const struct dbr_store *store)
{
    return later(store->checkpointed, store->durable);
}

/* ENOTFOUND: the file ends before. */
static int read_bytes(const struct missed *m, struct dbr_buf *buf, size_t len)
{
    dbr_buf_clear(buf);
    uint8_t *place = dbr_buf_reserve(buf, len);
    int64_t got =
        place != NULL ? dbr_fs_read(m->fs, m->file, place, len, m->end) : DEBROS_ENOMEM;
    if (got < (int64_t)len) {
        return got < 0 ? (int)got : DEBROS_ENOTFOUND;
    }
    buf->len = len;
    return 0;
}

/* ENOTFOUND: no good record follows. `entry` points into `buf`. */
static int read_record(struct missed *m, struct dbr_buf *buf, debros_bytes *entry)
{
    struct dbr_reader r;
    struct dbr_record record;
    int err = read_bytes(m, buf, DBR_RECORD_HEAD);
    dbr_reader_init(&r, dbr_bytes(buf->data, buf->len));
    uint32_t len = dbr_reader_le32(&r);
    if (err == 0) {
        err = len <= RECORD_MAX ? read_bytes(m, buf, dbr_record_size(len))
                                : DEBROS_ENOTFOUND;
    }
    if (err != 0 ||
        !dbr_record_parse(&record, dbr_bytes(buf->data, buf->len), 0, m->end)) {
        return err != 0 ? err : DEBROS_ENOTFOUND;
    }
    dbr_reader_init(&r, record.payload);
    m->index = dbr_reader_le64(&r);
    m->end += record.size;
    *entry = dbr_reader_bytes(&r, dbr_reader_left(&r));
    return 0;
}

int dbr_missed_walk(struct dbr_store *store, const struct dbr_namespace *ns,
                    dbr_history_visit *visit, void *data)
{
    char path[DBR_PATH_MAX];
    struct missed m = {.fs = store->fs};
    struct dbr_buf buf = {0};
    debros_bytes entry = {0};
    int err = 0;
    path_of(path, ns);
    int status = m.fs->ops->open(m.fs, &m.file, path, DBR_FS_READONLY);
    if (status == 0) {
        while (err == 0 && (status = read_record(&m, &buf, &entry)) == 0 &&
               m.index <= floor_of(store)) {
            err = dbr_history_visit_one(m.index, entry, visit, data);
        }
        m.fs->ops->close(m.fs, m.file);
        dbr_buf_finish(&buf);
    }
    if (err != 0 || dbr_is_exhaustion(status)) {
        return err != 0 ? err : status;
    }
    return dbr_history_walk(store, later(floor_of(store), ns->applied) + 1,
                            store->applied, visit, data);
}

static int append(void *data, uint64_t index, const struct dbr_sql_entry *entry)
{
    struct missed *m = data;
    struct dbr_buf payload = {0};
    struct dbr_buf record = {0};
    size_t i = 0;
    while (i < entry->n_pages && strcmp(entry->pages[i].ns, m->ns) != 0) {
        i++;
    }
    if (i == entry->n_pages) {
        return 0;
    }
    dbr_buf_le64(&payload, index);
    dbr_sql_entry_add_pages(&payload, &entry->pages[i]);
    dbr_record_add(&record, &(struct dbr_record_place){.offset = m->end},
                   DBR_RECORD_ENTRY, dbr_bytes(payload.data, payload.len),
                   dbr_bytes_str(""));
    int err = payload.failed || record.failed
                  ? DEBROS_ENOMEM
                  : m->fs->ops->write(m->fs, m->file, record.data, record.len, m->end);
    m->end += record.len;
    dbr_buf_finish(&payload);
    dbr_buf_finish(&record);
    return err;
}

/* What the log still has is written again, because its flush may have failed. */
static int append_all(struct dbr_store *store, struct missed *m)
{
    struct dbr_buf buf = {0};
    debros_bytes entry;
    uint64_t floor = floor_of(store);
    uint64_t end = 0;
    int err = 0;
    while ((err = read_record(m, &buf, &entry)) == 0 && m->index <= floor) {
        end = m->end;
    }
    dbr_buf_finish(&buf);
    m->end = end;
    if (err == 0 || err == DEBROS_ENOTFOUND) {
        /* A recovery goes on behind databases that are ahead of the log. */
        bool has_gap = store->committed_at_open > store->logged_at_open &&
                       !dbr_log_has(store->log, store->applied);
        uint64_t last = has_gap ? store->logged_at_open : store->applied;
        err = dbr_history_walk(store, floor + 1, last, append, m);
    }
    err = err == 0 ? m->fs->ops->sync(m->fs, m->file) : err;
    return err == 0 ? m->fs->ops->sync_dir(m->fs, DBR_DB_FOLDER) : err;
}

/* Only pages can be applied later: statements need _system as it was. */
static int save(struct dbr_store *store, const struct dbr_namespace *ns)
{
    char path[DBR_PATH_MAX];
    struct missed m = {.fs = store->fs, .ns = ns->name};
    struct dbr_committed state = dbr_fault_committed(ns);
    if (ns == store->system || ns->lost != DBR_LOST_NOTHING || ns->checks.is_lost ||
        ns->fault.is_erased || ns->fault.forked_at != 0 ||
        (state.index > floor_of(store) && !state.has_sum)) {
        return DEBROS_EBUSY;
    }
    if (state.index <= floor_of(store)) {
        return 0;
    }
    path_of(path, ns);
    store->has_no_missed = false;
    int err = m.fs->ops->open(m.fs, &m.file, path, DBR_FS_CREATE);
    if (err == 0) {
        err = append_all(store, &m);
        m.fs->ops->close(m.fs, m.file);
    }
    return err;
}

int dbr_missed_save(struct dbr_store *store, debros_detail *detail)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (ns->differs && save(store, ns) != 0) {
            return dbr_detail_set(detail, DEBROS_EBUSY, "%s: its repair needs the log",
                                  ns->fault.why);
        }
    }
    return 0;
}

/* The file goes when the database is durable without it. */
int dbr_missed_tidy(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    bool is_left = false;
    for (struct dbr_namespace *ns = store->namespaces;
         ns != NULL && !store->has_no_missed; ns = ns->hh.next) {
        path_of(path, ns);
        int found = dbr_fs_find(fs, path);
        if (found == DEBROS_ENOTFOUND) {
            continue;
        }
        if (found != 0 || ns->differs || ns->hold != NULL) {
            is_left = true;
            continue;
        }
        int err = ns->is_idle ? 0 : dbr_write_back_one(store, ns, detail);
        err = err == 0 ? dbr_store_sync(store, detail) : err;
        if (err != 0) {
            return err;
        }
        is_left = fs->ops->remove(fs, path) != 0 || is_left;
    }
    store->has_no_missed = !is_left;
    return 0;
}
