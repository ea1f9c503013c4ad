#include "store/checkpoint/sums.h"

#include <stdio.h>
#include <string.h>

#include "crypto/hash.h"
#include "files/denied.h"
#include "files/path.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "store/internal.h"
#include "store/history.h"
#include "store/write/hold.h"

#define MAGIC      "DBSUMS01"
#define MAGIC_SIZE 8u
#define CRC_SIZE   4u
#define HAS_RANGES 65536u

bool dbr_sums_decode(struct dbr_reader *items, debros_bytes file)
{
    struct dbr_reader r;
    if (file.len < MAGIC_SIZE + CRC_SIZE) {
        return false;
    }
    dbr_reader_init(&r, file);
    bool has_magic =
        dbr_bytes_equal(dbr_reader_bytes(&r, MAGIC_SIZE), dbr_bytes_str(MAGIC));
    dbr_reader_init(items, dbr_reader_bytes(&r, dbr_reader_left(&r) - CRC_SIZE));
    return has_magic &&
           dbr_reader_le32(&r) == dbr_crc32c(0, file.data, file.len - CRC_SIZE);
}

bool dbr_sums_next(struct dbr_reader *items, struct dbr_sums_item *out)
{
    uint32_t head = dbr_reader_le32(items);
    debros_bytes name = dbr_reader_bytes(items, head & ~HAS_RANGES);
    out->applied = dbr_reader_le64(items);
    out->sum = dbr_reader_le64(items);
    out->ranges =
        dbr_reader_bytes(items, (head & HAS_RANGES) != 0 ? dbr_reader_le32(items) : 0);
    if (items->bad || name.len == 0 || name.len > DBR_SQL_MAX_NAME) {
        return false;
    }
    memcpy(out->name, name.data, name.len);
    out->name[name.len] = '\0';
    return true;
}

static void encode_item(struct dbr_buf *out, const struct dbr_sums_item *item)
{
    dbr_buf_le32(out, (uint32_t)strlen(item->name) | HAS_RANGES);
    dbr_buf_str(out, item->name);
    dbr_buf_le64(out, item->applied);
    dbr_buf_le64(out, item->sum);
    dbr_buf_le32(out, (uint32_t)item->ranges.len);
    dbr_buf_add(out, item->ranges.data, item->ranges.len);
}

static void encode_namespace(struct dbr_buf *out, struct dbr_namespace *ns)
{
    struct dbr_buf ranges = {0};
    struct dbr_sums_item item = {.applied = ns->applied,
                                 .sum = ns->hold != NULL ? ns->hold->sum : 0};
    if (ns->fault.is_closed) {
        return;
    }
    if (ns->hold != NULL ? ns->hold->has_sum : dbr_namespace_sum(ns, &item.sum)) {
        memcpy(item.name, ns->name, sizeof(item.name));
        dbr_ranges_check(&ns->ranges, ns->applied);
        dbr_ranges_encode(&ranges, &ns->ranges);
        item.ranges = dbr_bytes(ranges.data, ranges.failed ? 0 : ranges.len);
        encode_item(out, &item);
        dbr_buf_finish(&ranges);
    }
}

void dbr_sums_encode(struct dbr_buf *out, struct dbr_store *store)
{
    struct dbr_buf buf = {0};
    dbr_buf_add(&buf, MAGIC, MAGIC_SIZE);
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        encode_namespace(&buf, ns);
    }
    dbr_buf_le32(&buf, dbr_crc32c(0, buf.data, buf.len));
    *out = buf;
}

void dbr_sums_write(struct dbr_fs *fs, const struct dbr_buf *content)
{
    dbr_fs_write_cache(fs, DBR_SUMS_PATH, content);
}

static bool read_stamped(struct dbr_reader *items, struct dbr_buf *file,
                         struct dbr_fs *fs)
{
    return !dbr_fs_is_missing(fs, DBR_SUMS_STAMPED_PATH) &&
           dbr_fs_read_file(fs, DBR_SUMS_STAMPED_PATH, file, DBR_SUMS_MAX) == 0 &&
           dbr_sums_decode(items, dbr_bytes(file->data, file->len));
}

void dbr_sums_save_stamped(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_buf old = {0};
    struct dbr_buf buf = {0};
    struct dbr_reader items;
    struct dbr_sums_item item;
    bool has_items = read_stamped(&items, &old, store->fs);
    dbr_buf_add(&buf, MAGIC, MAGIC_SIZE);
    while (has_items && dbr_sums_next(&items, &item)) {
        if (item.applied > atomic_load(&store->checkpointed) &&
            strcmp(item.name, ns->name) != 0) {
            encode_item(&buf, &item);
        }
    }
    encode_namespace(&buf, ns);
    dbr_buf_le32(&buf, dbr_crc32c(0, buf.data, buf.len));
    dbr_fs_write_cache(store->fs, DBR_SUMS_STAMPED_PATH, &buf);
    dbr_buf_finish(&buf);
    dbr_buf_finish(&old);
}

void dbr_sums_save(struct dbr_store *store)
{
    struct dbr_buf content;
    dbr_sums_encode(&content, store);
    dbr_sums_write(store->fs, &content);
    dbr_buf_finish(&content);
}

static void take(struct dbr_store *store, const char *name, uint64_t applied,
                 uint64_t sum)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, name);
    if (ns == NULL || !ns->is_paged || ns->applied != applied) {
        return;
    }
    if (!ns->is_idle) {
        dbr_page_sum_set(dbr_pages_of(ns->db), sum);
    } else if (ns->idle.n_pages == 0) { /* else its checksums have given the sum */
        ns->idle.has_sum = true;
        ns->idle.sum = sum;
    }
}

static void take_ranges(struct dbr_store *store, const struct dbr_sums_item *item)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, item->name);
    if (ns != NULL && item->applied <= ns->applied) {
        dbr_ranges_finish(&ns->ranges);
        (void)dbr_ranges_decode(&ns->ranges, item->applied, item->ranges);
        ns->ranges_sum = item->sum;
    }
}

static void warn_denied(struct dbr_store *store)
{
    char path[DBR_PATH_MAX + sizeof(DBR_SUMS_PATH)];
    debros_detail why;
    (void)snprintf(path, sizeof(path), "%s/" DBR_SUMS_PATH, store->fs->root);
    (void)dbr_denied(path, &why);
    dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
            "%s; until then, members that are behind fetch whole databases", why.text);
}

static bool load_file(struct dbr_store *store)
{
    struct dbr_buf buf = {0};
    struct dbr_reader items;
    struct dbr_sums_item item;
    int err = dbr_fs_read_file(store->fs, DBR_SUMS_PATH, &buf, DBR_SUMS_MAX);
    if (err == DEBROS_EACCES) {
        warn_denied(store);
    }
    bool is_good = err == 0 && dbr_sums_decode(&items, dbr_bytes(buf.data, buf.len));
    while (is_good && dbr_sums_next(&items, &item)) {
        take(store, item.name, item.applied, item.sum);
        take_ranges(store, &item);
    }
    dbr_buf_finish(&buf);
    return is_good;
}

static void load_stamped(struct dbr_store *store)
{
    struct dbr_buf file = {0};
    struct dbr_reader items;
    struct dbr_sums_item item;
    bool has_items = read_stamped(&items, &file, store->fs);
    while (has_items && dbr_sums_next(&items, &item)) {
        const struct dbr_namespace *ns = dbr_namespace_find(store, item.name);
        if (ns != NULL && item.applied > ns->ranges.index) {
            take(store, item.name, item.applied, item.sum);
            take_ranges(store, &item);
        }
    }
    dbr_buf_finish(&file);
}

/* If the sums do not follow each other, the log lacks a change, or it was staged. */
static void load_ranges(struct dbr_store *store, const struct dbr_sql_pages *part)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, part->ns);
    if (ns == NULL || part->number > ns->applied || part->number < ns->ranges.index ||
        (part->number == ns->ranges.index && part->is_first)) {
        return;
    }
    if (part->is_first && part->sum_before == ns->ranges_sum) {
        dbr_ranges_begin(&ns->ranges, ns->ranges.index, part->number, part->n_pages);
    }
    dbr_ranges_check(&ns->ranges, part->number);
    dbr_ranges_note_changes(&ns->ranges, part->changes, part->n_pages);
    ns->ranges_sum = part->is_last ? part->sum_after : ns->ranges_sum;
}

/* A database that holds an entry proves that this entry is committed. */
static int load_entry(void *store, uint64_t index, const struct dbr_sql_entry *entry)
{
    for (size_t i = 0; i < entry->n_pages; i++) {
        const struct dbr_sql_pages *part = &entry->pages[i];
        struct dbr_namespace *ns = dbr_namespace_find(store, part->ns);
        load_ranges(store, part);
        if (ns != NULL && part->is_last) {
            dbr_fault_learn(ns,
                            (struct dbr_committed){part->number, true, part->sum_after});
        }
    }
    (void)index;
    return 0;
}

/* The newest entry that a database has and the cache lacks; 0: there is none. */
static uint64_t newest_missing(const struct dbr_store *store)
{
    uint64_t newest = 0;
    for (const struct dbr_namespace *ns = store->namespaces; ns != NULL;
         ns = ns->hh.next) {
        bool is_missing = !ns->is_paged || ns->ranges.index != ns->applied;
        newest = is_missing && ns->applied > newest ? ns->applied : newest;
    }
    return newest;
}

void dbr_sums_load(struct dbr_store *store)
{
    const struct dbr_log_state *log = dbr_log_state(store->log);
    if (!load_file(store)) {
        (void)dbr_fs_remove_if_there(store->fs, DBR_SUMS_STAMPED_PATH);
        dbr_sums_save(store);
    }
    load_stamped(store);
    bool must_read = newest_missing(store) > log->snapshot_index;
    for (size_t i = 0; i < log->n_entries; i++) {
        const struct dbr_log_entry *entry = &log->entries[i];
        uint64_t index = log->first_index + i;
        if (entry->type == DBR_ENTRY_COMMAND && dbr_log_entry_has_data(entry)) {
            (void)dbr_history_visit_one(index, entry->data, load_entry, store);
        } else if (entry->type == DBR_ENTRY_COMMAND && must_read &&
                   index > log->snapshot_index) { /* the start has not kept its data */
            (void)dbr_history_walk(store, index, store->logged_at_open, load_entry,
                                   store);
            return;
        }
    }
}
