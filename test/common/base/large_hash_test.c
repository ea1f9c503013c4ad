#include "test.h"

#include "base/large_hash.h"

struct item {
    uint32_t key[3];
    UT_hash_handle hh;
};

#define N_ITEMS 1000u

/* Each new key takes the place of the oldest one, as in the log of watches. */
static void keys_that_come_and_go_do_not_grow_the_table(void **state)
{
    (void)state;
    static struct item items[N_ITEMS];
    struct item *table = NULL;
    for (uint32_t i = 0; i < 200 * N_ITEMS; i++) {
        struct item *item = &items[i % N_ITEMS];
        if (i >= N_ITEMS) {
            HASH_DEL(table, item);
        }
        item->key[0] = i;
        HASH_ADD(hh, table, key, sizeof(item->key), item);
        assert_true(dbr_hash_added(item));
        dbr_large_hash_limit(&item->hh);
    }
    assert_in_range(table->hh.tbl->num_buckets, 2 * N_ITEMS, 4 * N_ITEMS);
    HASH_CLEAR(hh, table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_that_come_and_go_do_not_grow_the_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
