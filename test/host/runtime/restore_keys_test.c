#include "api/restore/keys.h"

#include <string.h>

#include "access/partitions.h"
#include "command/command.h"
#include "test.h"

#define N_KEYS 3000U

static unsigned seen[N_KEYS];

static void take(struct dbr_restore_keys *keys, uint32_t number)
{
    struct dbr_unload_batch batch;
    dbr_restore_keys_take(&batch, keys, number);
    assert_true(batch.n <= DBR_KV_MANY);
    for (size_t i = 0; i < batch.n; i++) {
        debros_bytes key = batch.statements[i].params[0].as.bytes;
        uint32_t own = 0;
        memcpy(&own, key.data, sizeof(own));
        seen[own]++;
        assert_int_equal(dbr_partition_of(key, keys->partitions), number);
    }
    dbr_unload_batch_finish(&batch);
}

static void sort(uint32_t partitions, size_t value_size)
{
    static const uint8_t value[10000];
    struct dbr_restore_keys keys = {.partitions = partitions};
    memset(seen, 0, sizeof(seen));
    for (uint32_t i = 0; i < N_KEYS; i++) {
        const debros_value params[] = {
            {.type = DEBROS_BLOB, .as.bytes = {(const uint8_t *)&i, sizeof(i)}},
            {.type = DEBROS_BLOB, .as.bytes = {value, value_size}}};
        const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2};
        uint32_t due = 0;
        assert_int_equal(dbr_restore_keys_add(&due, &keys, &put), 0);
        if (due != UINT32_MAX) {
            take(&keys, due);
        }
        assert_true(keys.bytes <= DBR_RESTORE_KEYS_BYTES);
    }
    for (uint32_t i = 0; i < partitions; i++) {
        take(&keys, i);
    }
    assert_int_equal(keys.bytes, 0);
    dbr_restore_keys_finish(&keys);
    for (uint32_t i = 0; i < N_KEYS; i++) {
        assert_int_equal(seen[i], 1);
    }
}

static void each_key_goes_to_its_partition_once(void **state)
{
    (void)state;
    sort(2, 0);
}

static void many_partitions_need_no_more_memory(void **state)
{
    (void)state;
    sort(DBR_PARTITIONS_MAX, 10000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_key_goes_to_its_partition_once),
        cmocka_unit_test(many_partitions_need_no_more_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
