#include "db/db_fixture.h"
#include "vfs/internal.h"

#define LOCK_SHARED      (SQLITE_SHM_LOCK | SQLITE_SHM_SHARED)
#define UNLOCK_SHARED    (SQLITE_SHM_UNLOCK | SQLITE_SHM_SHARED)
#define LOCK_EXCLUSIVE   (SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE)
#define UNLOCK_EXCLUSIVE (SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE)

/* Two handles of one file. */
struct pair {
    struct dbr_vfs vfs;
    struct vfs_side side;
    struct vfs_file a;
    struct vfs_file b;
};

static void pair_open(struct pair *p)
{
    memset(p, 0, sizeof(*p));
    dbr_mutex_init(&p->vfs.lock);
    dbr_mutex_init(&p->vfs.dirty.lock);
    p->side.vfs = &p->vfs;
    p->a.side = &p->side;
    p->b.side = &p->side;
    dbr_path_format(p->a.path, "x");
    dbr_path_format(p->b.path, "x");
    assert_int_equal(dbr_vfs_node_acquire(&p->a), SQLITE_OK);
    assert_int_equal(dbr_vfs_node_acquire(&p->b), SQLITE_OK);
    assert_ptr_equal(p->a.node, p->b.node);
}

static void pair_close(struct pair *p)
{
    (void)dbr_vfs_shm_unmap(&p->a.base, 0);
    (void)dbr_vfs_shm_unmap(&p->b.base, 0);
    dbr_vfs_node_release(&p->a);
    dbr_vfs_node_release(&p->b);
    assert_null(p->vfs.nodes);
    dbr_mutex_finish(&p->vfs.lock);
    dbr_mutex_finish(&p->vfs.dirty.lock);
}

static void one_writer_and_many_readers(void **state)
{
    (void)state;
    struct pair p;
    int reserved = 0;
    pair_open(&p);
    assert_int_equal(dbr_vfs_lock(&p.a.base, SQLITE_LOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_lock(&p.b.base, SQLITE_LOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_lock(&p.a.base, SQLITE_LOCK_RESERVED), SQLITE_OK);
    assert_int_equal(dbr_vfs_lock(&p.b.base, SQLITE_LOCK_RESERVED), SQLITE_BUSY);
    assert_int_equal(dbr_vfs_check_reserved(&p.b.base, &reserved), SQLITE_OK);
    assert_true(reserved);
    assert_int_equal(dbr_vfs_lock(&p.a.base, SQLITE_LOCK_EXCLUSIVE), SQLITE_BUSY);
    assert_int_equal(dbr_vfs_unlock(&p.b.base, SQLITE_LOCK_NONE), SQLITE_OK);
    assert_int_equal(dbr_vfs_lock(&p.b.base, SQLITE_LOCK_SHARED),
                     SQLITE_BUSY); /* one waits */
    assert_int_equal(dbr_vfs_lock(&p.a.base, SQLITE_LOCK_EXCLUSIVE), SQLITE_OK);
    assert_int_equal(dbr_vfs_unlock(&p.a.base, SQLITE_LOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_lock(&p.b.base, SQLITE_LOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_unlock(&p.a.base, SQLITE_LOCK_NONE), SQLITE_OK);
    assert_int_equal(dbr_vfs_unlock(&p.b.base, SQLITE_LOCK_NONE), SQLITE_OK);
    pair_close(&p);
}

static void slots_are_shared_or_exclusive(void **state)
{
    (void)state;
    struct pair p;
    void volatile *page = NULL;
    pair_open(&p);
    assert_int_equal(dbr_vfs_shm_map(&p.a.base, 0, 32768, 1, &page), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.a.base, 3, 1, LOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.b.base, 3, 1, LOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.b.base, 2, 3, LOCK_EXCLUSIVE), SQLITE_BUSY);
    assert_int_equal(dbr_vfs_shm_lock(&p.a.base, 3, 1, UNLOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.b.base, 3, 1, UNLOCK_SHARED), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.b.base, 2, 3, LOCK_EXCLUSIVE), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.a.base, 4, 1, LOCK_SHARED), SQLITE_BUSY);
    assert_int_equal(dbr_vfs_shm_lock(&p.a.base, 4, 1, LOCK_EXCLUSIVE), SQLITE_BUSY);
    assert_int_equal(dbr_vfs_shm_lock(&p.b.base, 2, 3, UNLOCK_EXCLUSIVE), SQLITE_OK);
    assert_int_equal(dbr_vfs_shm_lock(&p.a.base, 4, 1, LOCK_EXCLUSIVE), SQLITE_OK);
    pair_close(&p); /* gives back what is held */
}

static void memory_is_the_same_for_both(void **state)
{
    (void)state;
    struct pair p;
    void volatile *x = NULL;
    void volatile *y = NULL;
    pair_open(&p);
    assert_int_equal(dbr_vfs_shm_map(&p.a.base, 1, 32768, 0, &x), SQLITE_OK);
    assert_null((void *)(uintptr_t)x); /* not there, and not asked for */
    assert_int_equal(dbr_vfs_shm_map(&p.a.base, 1, 32768, 1, &x), SQLITE_OK);
    ((uint8_t volatile *)x)[32767] = 7;
    assert_int_equal(dbr_vfs_shm_map(&p.b.base, 1, 32768, 0, &y), SQLITE_OK);
    assert_true(x == y);
    assert_int_equal(((uint8_t volatile *)y)[32767], 7);
    dbr_vfs_shm_barrier(&p.b.base);
    pair_close(&p);
}

/* Another program's lock on the database, which goes after a while. */
struct other {
    struct dbr_fs *fs;
    struct dbr_file *file;
};

static void other_opens(struct other *other, struct db_fixture *f)
{
    char holder[DBR_FS_HOLDER];
    other->fs = sim_disk_fs(f->disk);
    assert_int_equal(other->fs->ops->open(other->fs, &other->file, "db/x.db", 0), 0);
    assert_int_equal(other->fs->ops->hold(other->fs, other->file, holder), 0);
}

static void *close_soon(void *data)
{
    struct other *other = data;
    (void)sqlite3_sleep(100);
    other->fs->ops->close(other->fs, other->file);
    return NULL;
}

static void other_programs_are_waited_for_and_kept_out(void **state)
{
    (void)state;
    struct db_fixture f;
    struct other other;
    pthread_t thread;
    sqlite3 *sql = NULL;
    char words[DBR_VFS_DAMAGE];
    db_open(&f);
    other.fs = sim_disk_fs(f.disk);
    assert_int_equal(other.fs->ops->open(other.fs, &other.file, "db/x.db", 0), 0);
    assert_int_equal(other.fs->ops->hold(other.fs, other.file, words), DEBROS_EBUSY);
    other.fs->ops->close(other.fs, other.file);
    dbr_db_close(f.db);

    other_opens(&other, &f);
    assert_int_equal(
        sqlite3_open_v2("db/x.db", &sql, SQLITE_OPEN_READWRITE, dbr_vfs_applier(f.vfs)),
        SQLITE_OK);
    assert_int_equal(sqlite3_exec(sql, "PRAGMA user_version", NULL, NULL, NULL),
                     SQLITE_BUSY); /* it has no patience */
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    assert_string_equal(dbr_vfs_damage(f.vfs, words),
                        "another program has it open: close it there, then start the "
                        "node again");
    assert_int_equal(pthread_create(&thread, NULL, close_soon, &other), 0);
    assert_int_equal(dbr_db_open(&f.db, f.vfs, DBR_DB_APPLIER, "db/x.db", false, NULL),
                     0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_writer_and_many_readers),
        cmocka_unit_test(slots_are_shared_or_exclusive),
        cmocka_unit_test(memory_is_the_same_for_both),
        cmocka_unit_test(other_programs_are_waited_for_and_kept_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
