/* One connection on a simulated disk. */
#ifndef DBR_TEST_DB_DB_FIXTURE_H
#define DBR_TEST_DB_DB_FIXTURE_H

#include "db/run.h"
#include "lib/sim_disk.h"
#include "lib/test.h"

struct db_fixture {
    struct sim_disk *disk;
    struct dbr_vfs *vfs;
    struct dbr_db *db;     /* an applier's */
    struct dbr_db *reader; /* NULL until it is opened */
};

static inline void db_open(struct db_fixture *f)
{
    struct dbr_vfs_clock clock = {0};
    *f = (struct db_fixture){.disk = sim_disk_create(1)};
    assert_int_equal(dbr_vfs_create(&f->vfs, sim_disk_fs(f->disk), &clock), 0);
    assert_int_equal(dbr_db_open(&f->db, f->vfs, DBR_DB_APPLIER, "db/x.db", false, NULL),
                     0);
    f->db->max_steps = 100;
}

static inline void db_open_reader(struct db_fixture *f)
{
    assert_int_equal(
        dbr_db_open(&f->reader, f->vfs, DBR_DB_READER, "db/x.db", false, NULL), 0);
}

static inline void db_close(struct db_fixture *f)
{
    dbr_db_close(f->reader);
    dbr_db_close(f->db);
    dbr_vfs_destroy(f->vfs);
    sim_disk_destroy(f->disk);
}

/* The first value of its first row. */
static inline const char *db_ask(struct dbr_db *db, const char *sql, char out[64])
{
    sqlite3_stmt *stmt = NULL;
    assert_int_equal(sqlite3_prepare_v2(db->sql, sql, -1, &stmt, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    memset(out, 0, 64);
    strncpy(out, (const char *)sqlite3_column_text(stmt, 0), 63);
    assert_int_equal(sqlite3_finalize(stmt), SQLITE_OK);
    return out;
}

static inline void db_count_name(void *data, const char *name)
{
    (void)name;
    ++*(size_t *)data;
}

static inline size_t db_count_files(struct dbr_fs *fs, const char *folder)
{
    size_t n = 0;
    assert_int_equal(fs->ops->list(fs, folder, db_count_name, &n), 0);
    return n;
}

#endif
