/* Entries of changed pages, on a replica with a small database: as they are, and with
 * their checksums and sums made right, so that what lies behind them is reached. Then
 * the database has to become what a plain copy of its pages becomes. */
#include <sqlite3.h>
#include <string.h>

#include "../lib/sim_disk.h"
#include "base/reader.h"
#include "db/db.h"
#include "pages/incoming.h"
#include "pages/page_delta.h"
#include "pages/page_set.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/replay.h"
#include "fuzz.h"
#include "command/change.h"
#include "command/codec.h"

#define ARENA_CAP (16u << 20)
#define MAX_PAGES 16u

struct copy {
    uint32_t n_pages;
    uint8_t pages[MAX_PAGES + 1][DBR_PAGE_SIZE];
    uint8_t old[DBR_PAGE_NEAR][DBR_PAGE_SIZE]; /* of this entry, the last one first */
    size_t n_old;
};

/* Opened once: after an input that has changed the database it becomes what it was. */
static struct dbr_db *db;
static struct dbr_pages *pages;
static struct copy first;
static bool is_changed;

/* ---- The copy --------------------------------------------------------------------- */

static uint64_t sum_up(const struct copy *copy)
{
    uint64_t sum = 0;
    for (uint32_t i = 1; i <= copy->n_pages; i++) {
        sum += dbr_page_sum_of(i, dbr_page_checksum(copy->pages[i], i));
    }
    return sum;
}

static uint32_t change_page(struct copy *copy, uint32_t number, bool is_whole,
                            debros_bytes change)
{
    uint8_t next[DBR_PAGE_SIZE] = {0};
    uint8_t *page = copy->pages[number];
    const struct dbr_page_near near = {
        .pages = {copy->old[0], copy->old[1], copy->old[2]}, .n = copy->n_old};
    if (dbr_page_delta_decode(next, is_whole ? NULL : page, &near, change) != 0) {
        return 0;
    }
    if (!is_whole) {
        memmove(copy->old + 1, copy->old, sizeof(copy->old) - DBR_PAGE_SIZE);
        memcpy(copy->old, page, DBR_PAGE_SIZE);
        copy->n_old += copy->n_old < DBR_PAGE_NEAR;
    }
    memcpy(page, next, DBR_PAGE_SIZE);
    return dbr_page_checksum(next, number);
}

/* The part as the leader of this copy would send it. `out` has its changes. */
static void mend(struct copy *copy, struct dbr_sql_pages *part, struct dbr_buf *out)
{
    struct dbr_reader r;
    part->n_pages = (part->n_pages - 1) % MAX_PAGES + 1;
    part->sum_before = part->is_image ? 0 : sum_up(copy);
    copy->n_old = 0;
    dbr_reader_init(&r, part->changes);
    while (dbr_reader_left(&r) > 0) {
        uint64_t head = dbr_reader_uvarint(&r);
        (void)dbr_reader_le32(&r);
        debros_bytes change = dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
        uint32_t number = (uint32_t)(head >> 1) % (MAX_PAGES + 1);
        dbr_buf_uvarint(out, 2 * number + (head & 1));
        dbr_buf_le32(out, change_page(copy, number, (head & 1) != 0, change));
        dbr_buf_uvarint(out, change.len);
        dbr_buf_add(out, change.data, change.len);
    }
    dbr_assert(!out->failed);
    part->changes = dbr_bytes(out->data, out->len);
    if (part->is_last) {
        copy->n_pages = part->n_pages;
        part->sum_after = sum_up(copy);
    }
}

/* ---- The replica ------------------------------------------------------------------ */

static void load(struct copy *copy)
{
    memset(copy, 0, sizeof(*copy));
    dbr_assert(dbr_pages_count(pages, DBR_PAGES_COMMITTED, &copy->n_pages) == SQLITE_OK);
    dbr_assert(copy->n_pages <= MAX_PAGES);
    for (uint32_t i = 1; i <= copy->n_pages; i++) {
        dbr_assert(dbr_pages_get(pages, DBR_PAGES_COMMITTED, i, copy->pages[i]) ==
                   SQLITE_OK);
    }
}

/* Page 1 is read as it was written only where it is one of SQLite: hence the guard. */
static void compare(const struct copy *copy)
{
    static struct copy found;
    uint8_t expected[DBR_PAGE_SIZE];
    uint64_t sum = 0;
    load(&found);
    dbr_assert(found.n_pages == copy->n_pages);
    for (uint32_t i = 1; i <= found.n_pages; i++) {
        memcpy(expected, copy->pages[i], sizeof(expected));
        dbr_page_guard(expected, i);
        dbr_page_guard(found.pages[i], i);
        dbr_assert(memcmp(found.pages[i], expected, DBR_PAGE_BODY) == 0);
    }
    dbr_assert(dbr_page_sum(pages, DBR_PAGES_NEWEST, &sum) == SQLITE_OK);
    dbr_assert(sum == sum_up(copy));
}

static void open_once(void)
{
    static struct dbr_vfs_clock clock;
    struct dbr_vfs *vfs = NULL;
    if (db != NULL) {
        return;
    }
    dbr_assert(dbr_vfs_create(&vfs, sim_disk_fs(sim_disk_create(1)), &clock) == 0);
    dbr_assert(dbr_db_open(&db, vfs, DBR_DB_APPLIER, "db/x.db", false, NULL) == 0);
    dbr_assert(dbr_builtin_exec(db, "CREATE TABLE t(a); INSERT INTO t VALUES('a row'),"
                                    "(zeroblob(9000))") == SQLITE_OK);
    pages = dbr_pages_of(db);
    load(&first);
}

static void restore(void)
{
    struct dbr_page_set set;
    char words[DBR_VFS_DAMAGE];
    const char *why = NULL;
    dbr_page_set_init(&set, pages->side);
    for (uint32_t i = 1; i <= first.n_pages; i++) {
        dbr_assert(dbr_page_set_write(&set, i, first.pages[i]) == SQLITE_OK);
    }
    dbr_assert(dbr_pages_write(pages, &set, first.n_pages) == SQLITE_OK);
    dbr_pages_show(pages);
    dbr_page_set_clear(&set);
    dbr_assert(dbr_db_checkpoint(db, &why, words) == SQLITE_OK);
    is_changed = false;
}

static void show(const struct copy *copy)
{
    if (dbr_incoming_is_there(pages) && !dbr_incoming_is_partial(pages)) {
        dbr_assert(dbr_incoming_show(pages) == SQLITE_OK);
        is_changed = true;
        if (copy != NULL) {
            compare(copy);
        }
    }
}

static void fill_values(debros_bytes keys)
{
    struct dbr_changes changes = {0};
    if (dbr_changes_decode(&changes, "x", 1, keys) == 0) {
        int rc = dbr_incoming_fill_values(pages, &changes);
        dbr_assert(rc == SQLITE_OK || rc == SQLITE_MISMATCH);
    }
    dbr_changes_cut(&changes, NULL);
}

static int read_page(void *copy, uint32_t number, uint8_t *page)
{
    memcpy(page, ((struct copy *)copy)->pages[number], DBR_PAGE_SIZE);
    dbr_page_seal(page, number);
    return 0;
}

static int write_page(void *copy, uint32_t number, const uint8_t *page)
{
    memcpy(((struct copy *)copy)->pages[number], page, DBR_PAGE_SIZE);
    return 0;
}

static int replay_part(void *replay, const struct dbr_replay_part *part)
{
    return part->n_pages <= MAX_PAGES ? dbr_replay_apply(replay, part) : DEBROS_ELIMIT;
}

/* The archive must take a whole change that the replica takes. */
static void replay_too(struct dbr_sql_pages part, bool is_right)
{
    static struct copy copy;
    struct dbr_buf entry = {0};
    struct dbr_replay replay = {first.n_pages, sum_up(&first), 0,
                                &copy,         read_page,      write_page};
    copy = first;
    part.number = 1;
    dbr_sql_entry_head(&entry, DBR_FEATURE_KNOWN, 1, 0);
    dbr_sql_entry_add_pages(&entry, &part);
    int err = dbr_replay_read(1, dbr_bytes(entry.data, entry.len), &replay, replay_part);
    copy.n_pages = replay.n_pages;
    dbr_assert(!is_right || (err == 0 && sum_up(&copy) == part.sum_after));
    dbr_buf_finish(&entry);
}

/* Each part stands for an entry of its own, as store/write/replicate.c takes them. `copy`
 * is NULL for parts as they are. */
static void take(const struct dbr_sql_entry *entry, struct copy *copy)
{
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < entry->n_pages; i++) {
        struct dbr_sql_pages part = entry->pages[i];
        struct dbr_buf changes = {0};
        if (part.is_first && !part.is_last) {
            show(copy);
        }
        if (copy != NULL) {
            mend(copy, &part, &changes);
        }
        rc = dbr_incoming_add(pages, i + 1, &part);
        dbr_assert(rc == SQLITE_OK || rc == SQLITE_MISMATCH);
        if (i == 0 && copy != NULL) {
            replay_too(part, rc == SQLITE_OK && part.is_last);
        }
        if (rc == SQLITE_OK && part.is_last) {
            fill_values(part.keys);
        }
        dbr_buf_finish(&changes);
    }
    if (rc == SQLITE_OK) {
        show(copy);
    }
    dbr_incoming_drop(pages);
    if (is_changed) {
        restore();
    }
    compare(&first);
}

/* ---- Keys of the key-value store that came with them ------------------------------ */

static struct dbr_buf encode_again(debros_bytes keys)
{
    struct dbr_changes changes = {0};
    struct dbr_buf out = {0};
    if (dbr_changes_decode(&changes, "x", 1, keys) == 0) {
        struct dbr_changes_encoder e;
        dbr_changes_encoder_begin(&e, &changes, "x", 1);
        for (size_t max = 1; e.next != NULL && !out.failed; max++) { /* cut everywhere */
            dbr_changes_encoder_run(&e, &out, max);
        }
    }
    dbr_changes_cut(&changes, NULL);
    return out;
}

static void check_keys(debros_bytes keys)
{
    struct dbr_buf once = encode_again(keys);
    struct dbr_buf twice = encode_again(dbr_bytes(once.data, once.len));
    dbr_assert(dbr_bytes_equal(dbr_bytes(once.data, once.len),
                               dbr_bytes(twice.data, twice.len)));
    dbr_buf_finish(&once);
    dbr_buf_finish(&twice);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_arena arena;
    struct dbr_sql_entry entry;
    dbr_arena_init(&arena, ARENA_CAP);
    if (dbr_sql_entry_decode(&entry, &arena, dbr_bytes(data, size)) == 0 &&
        entry.n_pages > 0) {
        static struct copy copy;
        for (size_t i = 0; i < entry.n_pages; i++) {
            check_keys(entry.pages[i].keys);
        }
        open_once();
        take(&entry, NULL);
        copy = first;
        take(&entry, &copy);
    }
    dbr_arena_finish(&arena);
    return 0;
}
