/* Pages that are appended by hand, as SQLite reads them. */
#include "vfs/wal_append.h"

#include "db/db_fixture.h"
#include "lib/look.h"
#include "vfs/internal.h"

#define OLD "the old words"

struct wal_fixture {
    struct db_fixture f;
    struct dbr_wal wal;
    uint32_t page;               /* that holds the words */
    size_t at;                   /* their place in it */
    uint8_t data[DBR_PAGE_SIZE]; /* the page */
};

static struct vfs_file *find_open(const struct dbr_vfs *vfs, enum vfs_kind kind)
{
    struct vfs_file *file = vfs->files;
    while (file != NULL && file->kind != kind) {
        file = file->next;
    }
    assert_non_null(file);
    return file;
}

/* Where SQLite has put the words. */
static void find_words(struct wal_fixture *w)
{
    uint32_t n_pages = 0;
    assert_int_equal(dbr_wal_count_pages(&w->wal, &n_pages), SQLITE_OK);
    for (w->page = 1; w->page <= n_pages; w->page++) {
        assert_int_equal(dbr_wal_read(&w->wal, w->data, w->page, 0, DBR_PAGE_SIZE),
                         SQLITE_OK);
        for (w->at = 0; w->at + sizeof(OLD) < DBR_PAGE_SIZE; w->at++) {
            if (memcmp(w->data + w->at, OLD, sizeof(OLD) - 1) == 0) {
                return;
            }
        }
    }
    fail_msg("the words are nowhere");
}

static void wal_open(struct wal_fixture *w)
{
    memset(w, 0, sizeof(*w));
    db_open(&w->f);
    assert_int_equal(dbr_builtin_exec(w->f.db, "CREATE TABLE t(a);"
                                               "INSERT INTO t VALUES('" OLD "')"),
                     SQLITE_OK);
    w->wal.database = find_open(w->f.vfs, VFS_DATABASE);
    w->wal.file = find_open(w->f.vfs, VFS_WAL);
    find_words(w);
    db_open_reader(&w->f);
}

/* A transaction of `n` versions of the page, of which the last one says `digit`. */
static int append(struct wal_fixture *w, uint32_t n, int digit)
{
    uint32_t n_pages = 0;
    assert_int_equal(dbr_wal_count_pages(&w->wal, &n_pages), SQLITE_OK);
    int err = dbr_wal_begin(&w->wal);
    for (uint32_t i = 0; err == 0 && i < n; i++) {
        uint8_t *data = NULL;
        w->data[w->at] = (uint8_t)(i + 1 == n ? '0' + digit : '?');
        err = dbr_wal_add(&w->wal, w->page, &data);
        if (err == 0) {
            memcpy(data, w->data, DBR_PAGE_SIZE);
        }
    }
    return err == 0 ? dbr_wal_write(&w->wal, n_pages) : err;
}

static char seen(struct wal_fixture *w)
{
    char text[64];
    return db_ask(w->f.reader, "SELECT a FROM t", text)[0];
}

static void what_is_shown_is_seen(void **state)
{
    (void)state;
    struct wal_fixture w;
    wal_open(&w);
    assert_int_equal(seen(&w), 't');
    assert_int_equal(append(&w, 1, 1), 0);
    assert_int_equal(seen(&w), 't');
    dbr_wal_show(&w.wal);
    assert_int_equal(seen(&w), '1');
    assert_int_equal(append(&w, 40, 2), 0);
    dbr_wal_drop(&w.wal);
    assert_int_equal(seen(&w), '1');
    assert_int_equal(append(&w, 2, 3), 0);
    dbr_wal_show(&w.wal);
    assert_int_equal(seen(&w), '3');
    db_close(&w.f);
}

/* The index has several blocks, and frames that were dropped stand in the last ones. */
static void a_long_wal_has_an_index_of_several_blocks(void **state)
{
    (void)state;
    struct wal_fixture w;
    uint8_t word = 0;
    wal_open(&w);
    for (int i = 0; i < 9; i++) {
        assert_int_equal(append(&w, 3000, 8), 0);
        dbr_wal_drop(&w.wal);
        assert_int_equal(append(&w, 1400 + (uint32_t)i, i), 0);
        dbr_wal_show(&w.wal);
        assert_int_equal(seen(&w), '0' + i);
        assert_int_equal(dbr_wal_read(&w.wal, &word, w.page, w.at, 1), SQLITE_OK);
        assert_int_equal(word, '0' + i);
    }
    assert_in_range(dbr_wal_count_frames(&w.wal), 3 * 4096, 4 * 4096);
    db_close(&w.f);
}

static void checkpoint(struct wal_fixture *w, int left)
{
    char words[DBR_VFS_DAMAGE];
    const char *why = NULL;
    assert_int_equal(dbr_db_checkpoint(w->f.db, &why, words), SQLITE_OK);
    assert_int_equal(w->f.db->wal_pages, left);
}

static void it_begins_anew_when_nobody_reads_it(void **state)
{
    (void)state;
    struct wal_fixture w;
    wal_open(&w);
    assert_int_equal(append(&w, 1, 1), 0);
    dbr_wal_show(&w.wal);
    uint32_t frames = dbr_wal_count_frames(&w.wal);
    assert_int_equal(dbr_builtin_exec(w.f.reader, "BEGIN; SELECT a FROM t"), SQLITE_OK);
    checkpoint(&w, 0);
    assert_int_equal(append(&w, 1, 2), 0);
    dbr_wal_show(&w.wal);
    assert_int_equal(dbr_wal_count_frames(&w.wal), frames + 1);
    checkpoint(&w, (int)frames + 1);
    assert_int_equal(seen(&w), '1');
    assert_int_equal(dbr_builtin_exec(w.f.reader, "COMMIT"), SQLITE_OK);
    checkpoint(&w, 0);
    assert_int_equal(append(&w, 1, 3), 0);
    dbr_wal_show(&w.wal);
    assert_int_equal(dbr_wal_count_frames(&w.wal), 1);
    assert_int_equal(seen(&w), '3');
    db_close(&w.f);
}

struct watch {
    struct wal_fixture *w;
    int n_heads;
};

static void look_at_head(void *data, struct sim_disk_io *io)
{
    struct watch *watch = data;
    if (io->is_write && io->offset == 0 && strstr(io->path, "-wal") != NULL) {
        /* A hook cannot read. These are the locks and marks that a reader needs. */
        for (int slot = 3; slot < SQLITE_SHM_NLOCK; slot++) {
            assert_null(watch->w->wal.database->node->shm_exclusive[slot]);
        }
        struct dbr_wal_state now;
        dbr_wal_look(&watch->w->wal, &now);
        assert_int_equal(now.backfilled, now.last);
        watch->n_heads++;
    }
}

static void readers_do_not_wait_for_a_new_header(void **state)
{
    (void)state;
    struct wal_fixture w;
    struct watch watch = {&w, 0};
    wal_open(&w);
    checkpoint(&w, 0);
    sim_disk_set_hook(w.f.disk, look_at_head, &watch);
    assert_int_equal(append(&w, 1, 1), 0);
    sim_disk_set_hook(w.f.disk, NULL, NULL);
    dbr_wal_show(&w.wal);
    assert_int_equal(watch.n_heads, 1);
    assert_int_equal(seen(&w), '1');
    db_close(&w.f);
}

static void begin_anew_during_a_checkpoint(void)
{
    struct wal_fixture w;
    wal_open(&w);
    checkpoint(&w, 0);
    (void)dbr_vfs_shm_lock(&w.wal.database->base, 1, 1,
                           SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE);
    (void)dbr_wal_begin(&w.wal);
}

static void it_must_not_begin_anew_during_a_checkpoint(void **state)
{
    (void)state;
    assert_true(test_aborts(begin_anew_during_a_checkpoint));
}

/* Another SQLite, after a crash. */
static char found(struct sim_disk *disk)
{
    char text[64];
    struct look look;
    look_open(&look, disk, "db/x.db");
    char first = look_ask(&look, "SELECT a FROM t", text)[0];
    assert_string_equal(look_ask(&look, "PRAGMA integrity_check", text), "ok");
    look_close(&look, disk, "db/x.db");
    return first;
}

/* In a WAL that begins anew, and in one that goes on: ENOSPC at each operation, and a
 * look at what a crash would leave there. */
static void a_full_disk_leaves_the_state_before(void **state)
{
    (void)state;
    int failures = 0;
    for (int begins = 0; begins < 2; begins++) {
        for (uint64_t n = 0, ends = 0; ends == 0; n++) {
            struct wal_fixture w;
            wal_open(&w);
            if (begins == 1) {
                checkpoint(&w, 0);
            }
            sim_disk_fail_after(w.f.disk, n, DEBROS_ENOSPC);
            int err = append(&w, 40, 1);
            ends = err == 0;
            failures += err != 0;
            assert_true(err == 0 || err == DEBROS_ENOSPC);
            if (err != 0) {
                struct sim_disk *copy = sim_disk_clone(w.f.disk, 1);
                assert_int_equal(found(copy), 't');
                sim_disk_destroy(copy);
                dbr_wal_drop(&w.wal);
                assert_int_equal(seen(&w), 't');
                assert_int_equal(append(&w, 2, 1), 0);
            }
            dbr_wal_show(&w.wal);
            assert_int_equal(seen(&w), '1');
            struct sim_disk *copy = sim_disk_clone(w.f.disk, 1);
            assert_int_equal(found(copy), '1');
            sim_disk_destroy(copy);
            db_close(&w.f);
            assert_true(n < 100);
        }
    }
    assert_in_range(failures, 6, 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_shown_is_seen),
        cmocka_unit_test(a_long_wal_has_an_index_of_several_blocks),
        cmocka_unit_test(it_begins_anew_when_nobody_reads_it),
        cmocka_unit_test(readers_do_not_wait_for_a_new_header),
        cmocka_unit_test(it_must_not_begin_anew_during_a_checkpoint),
        cmocka_unit_test(a_full_disk_leaves_the_state_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
