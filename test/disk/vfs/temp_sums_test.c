#include "vfs/temp_sums.h"

#include "base/rng.h"
#include "sim_disk.h"
#include "test.h"

#define SIZE  40000U
#define PIECE 10000U

/* Random writes, reads and cuts, and perhaps a flipped bit. Returns the first error. */
static int play(uint64_t seed, bool flips)
{
    static uint8_t model[SIZE + PIECE];
    uint8_t data[PIECE];
    struct sim_disk *disk = sim_disk_create(seed);
    struct dbr_fs *fs = sim_disk_fs(disk);
    struct dbr_file *file = NULL;
    struct dbr_temp_sums sums = {0};
    struct dbr_rng rng;
    dbr_rng_seed(&rng, seed);
    memset(model, 1, sizeof(model));
    assert_int_equal(fs->ops->open(fs, &file, "t", DBR_FS_CREATE), 0);
    int err = dbr_temp_sums_write(&sums, fs, file, dbr_bytes(model, sizeof(model)), 0);
    for (int i = 0; i < 100 && err == 0; i++) {
        size_t at = (size_t)dbr_rng_below(&rng, SIZE);
        size_t len = 1 + (size_t)dbr_rng_below(&rng, PIECE);
        if (i == 50 && flips) {
            sim_disk_data(disk, "t", &len)[at] ^= 1;
        } else if (i == 50) {
            assert_int_equal(fs->ops->truncate(fs, file, at), 0);
            dbr_temp_sums_cut(&sums, at);
            memset(model + at, 0, sizeof(model) - at);
        } else if (dbr_rng_below(&rng, 2) == 0) {
            memset(model + at, i, len);
            err = dbr_temp_sums_write(&sums, fs, file, dbr_bytes(model + at, len), at);
        } else {
            err = dbr_temp_sums_read(&sums, fs, file, data, len, at);
            assert_true(err != 0 || memcmp(data, model + at, len) == 0);
        }
    }
    dbr_temp_sums_cut(&sums, 0);
    fs->ops->close(fs, file);
    sim_disk_destroy(disk);
    return err;
}

static void a_read_gives_what_was_written_or_an_error(void **state)
{
    (void)state;
    int n_found = 0;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        assert_int_equal(play(seed, false), 0);
        n_found += play(seed, true) == DEBROS_EIO;
    }
    assert_true(n_found > 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_gives_what_was_written_or_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
