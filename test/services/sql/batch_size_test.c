#include "test.h"

#include "sql/write/batch_size.h"

#define MAX 256u

struct leader {
    struct dbr_batch_size size;
    uint64_t now_us;
    uint64_t index;
};

/* `n` batches of 20 writes, each of which takes the applier 10 us. */
static void run(struct leader *l, int n, uint64_t commit_us, bool is_behind)
{
    for (int i = 0; i < n; i++) {
        dbr_batch_size_started(&l->size, l->now_us);
        dbr_batch_size_ran(&l->size, 20, l->now_us += 200);
        dbr_batch_size_proposed(&l->size, ++l->index, is_behind, l->now_us);
        dbr_batch_size_committed(&l->size, l->index, l->now_us += commit_us);
    }
}

static void a_quick_disk_gets_several_batches(void **state)
{
    (void)state;
    struct leader l = {0};
    assert_int_equal(dbr_batch_size_get(&l.size, 64, MAX), MAX); /* nobody knows */
    run(&l, 1, 200, false);
    assert_int_equal(dbr_batch_size_get(&l.size, 64, MAX), 32);
    assert_int_equal(dbr_batch_size_get(&l.size, 300, MAX), 150);
    assert_int_equal(dbr_batch_size_get(&l.size, 30, MAX), DBR_BATCH_MIN);
    assert_int_equal(dbr_batch_size_get(&l.size, 3000, MAX), MAX);
    assert_int_equal(dbr_batch_size_get(&l.size, 64, 1), 1);
}

static void a_slow_disk_gets_one(void **state)
{
    (void)state;
    struct leader l = {0};
    run(&l, 1, 5000, false);
    assert_int_equal(dbr_batch_size_get(&l.size, 64, MAX), MAX);
    assert_int_equal(dbr_batch_size_get(&l.size, 300, MAX),
                     150); /* more work than that */
}

/* Also if each entry is behind another one, as it is with several batches. */
static void it_follows_the_disk(void **state)
{
    (void)state;
    struct leader l = {0};
    run(&l, 10, 200, false);
    run(&l, 1, 100000, false);
    assert_int_equal(dbr_batch_size_get(&l.size, 64, MAX), 32);
    run(&l, 20, 10000, true);
    assert_int_equal(dbr_batch_size_get(&l.size, 64, MAX), MAX);
    run(&l, 20, 200, false);
    assert_int_equal(dbr_batch_size_get(&l.size, 64, MAX), 32);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quick_disk_gets_several_batches),
        cmocka_unit_test(a_slow_disk_gets_one),
        cmocka_unit_test(it_follows_the_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
