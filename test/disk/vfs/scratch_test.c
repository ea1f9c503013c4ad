#include "vfs/scratch.h"

#include "db/db_fixture.h"
#include "vfs/internal.h"

#define IN_MEMORY ((uint64_t)DBR_SCRATCH_CHUNK * DBR_SCRATCH_CHUNKS)
#define AROUND    300000u /* bytes before and behind the limit of memory */

/* Pieces of any size at any place near the limit, and what a file would hold. */
static void it_is_as_a_file(void **state)
{
    (void)state;
    struct db_fixture f;
    struct dbr_scratch scratch;
    struct dbr_rng rng;
    static uint8_t expected[2 * AROUND];
    static uint8_t piece[20000];
    const uint64_t base = IN_MEMORY - AROUND;
    db_open(&f);
    dbr_rng_seed(&rng, 1);
    dbr_scratch_init(&scratch, &f.vfs->applier_side);
    for (int life = 0; life < 3; life++) {
        size_t end = 0;
        memset(expected, 0, sizeof(expected));
        for (int i = 0; i < 300; i++) {
            size_t len = (size_t)dbr_rng_below(&rng, sizeof(piece)) + 1;
            size_t at = (size_t)dbr_rng_below(&rng, sizeof(expected) - len);
            memset(piece, i + 1, len);
            assert_int_equal(dbr_scratch_write(&scratch, piece, len, base + at),
                             SQLITE_OK);
            memcpy(expected + at, piece, len);
            end = at + len > end ? at + len : end;
            assert_int_equal(scratch.size, base + end);
            at = (size_t)dbr_rng_below(&rng, sizeof(expected) - len);
            assert_int_equal(dbr_scratch_read(&scratch, piece, len, base + at),
                             at + len > end ? SQLITE_IOERR_SHORT_READ : SQLITE_OK);
            assert_memory_equal(piece, expected + at, len);
        }
        assert_int_equal(dbr_scratch_read(&scratch, piece, 100, 5000), SQLITE_OK);
        assert_int_equal(piece[0] | piece[99], 0); /* nobody has written there */
        assert_int_equal(db_count_files(sim_disk_fs(f.disk), DBR_VFS_TEMPORARY), 0);
        dbr_scratch_clear(&scratch);
        assert_int_equal(scratch.size, 0);
    }
    db_close(&f);
}

/* And what was written before can be read. */
static void a_full_disk_is_told(void **state)
{
    (void)state;
    struct db_fixture f;
    struct dbr_scratch scratch;
    uint8_t bytes[100] = {1};
    db_open(&f);
    dbr_scratch_init(&scratch, &f.vfs->applier_side);
    sim_disk_fail_after(f.disk, 0, DEBROS_ENOSPC);
    assert_int_equal(dbr_scratch_write(&scratch, bytes, 100, 0), SQLITE_OK);
    assert_int_equal(dbr_scratch_write(&scratch, bytes, 100, IN_MEMORY), SQLITE_OK);
    assert_int_equal(
        dbr_scratch_write(&scratch, bytes, 100, IN_MEMORY + DBR_SCRATCH_CHUNK),
        SQLITE_FULL);
    assert_int_equal(dbr_vfs_error(f.vfs, true), DEBROS_ENOSPC);
    bytes[0] = 0;
    assert_int_equal(dbr_scratch_read(&scratch, bytes, 100, IN_MEMORY), SQLITE_OK);
    assert_int_equal(bytes[0], 1);
    assert_int_equal(
        dbr_scratch_write(&scratch, bytes, 100, IN_MEMORY + DBR_SCRATCH_CHUNK),
        SQLITE_OK);
    dbr_scratch_clear(&scratch);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_as_a_file),
        cmocka_unit_test(a_full_disk_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
