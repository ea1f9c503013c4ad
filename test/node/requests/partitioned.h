/* A simulated cluster with two more groups, and the namespace "kv" with partitions. */
#ifndef DBR_TEST_REQUESTS_PARTITIONED_H
#define DBR_TEST_REQUESTS_PARTITIONED_H

#include <stdio.h>

#include "access/access.h"
#include "access/partitions.h"
#include "directory/shop.h"
#include "sample.h"
#include "sim/keys.h"

static inline int kv_create(uint32_t partitions)
{
    struct sim_op *op = create_op(f.client, "kv", DEBROS_ANY_GROUP);
    op->request.partitions = partitions;
    return tenant_run(&f, op);
}

static inline struct sim_op *kv_op(int node, enum dbr_request_type type)
{
    return tenant_op(&f, node, type, "kv");
}

static inline struct sim_op *put_op(int node, const char *key, const char *value)
{
    return keys_put(kv_op(node, DBR_REQUEST_EXEC), key, dbr_bytes_str(value));
}

static inline int kv_put(int node, const char *key, const char *value)
{
    return tenant_run(&f, put_op(node, key, value));
}

/* The first byte of the value; 0: there is no such key; or the error. */
static inline int kv_get_in(int node, const char *ns, const char *key)
{
    struct sim_op *op =
        keys_command(tenant_op(&f, node, DBR_REQUEST_QUERY, ns), DBR_CMD_KV_GET, key, 1);
    int status = sim_test_run(&f.world, op, 10000);
    if (status == 0 && keys_row(op, 0) != NULL) {
        status = keys_row(op, 0)[1].as.bytes.data[0];
    }
    sim_op_free(op);
    return status;
}

static inline const char *key_of(int i)
{
    static char key[16];
    (void)snprintf(key, sizeof(key), "k/%04d", i);
    return key;
}

static inline void kv_wait_for(struct sim_op *op)
{
    for (int i = 0; i < 2000 && !op->done; i++) {
        groups_pass(&f, 5);
    }
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
}

/* Puts key_of(0) to key_of(n - 1), all at once. */
static inline void kv_fill(int node, int n, const char *value)
{
    struct sim_op *ops[1200];
    assert_true((size_t)n <= DBR_COUNT(ops));
    for (int i = 0; i < n; i++) {
        ops[i] = begin(put_op(node, key_of(i), value), 10000);
    }
    for (int i = 0; i < n; i++) {
        kv_wait_for(ops[i]);
    }
}

/* The rows of one list of all keys, or the error. */
static inline int kv_count(int node)
{
    struct sim_op *op =
        keys_list(kv_op(node, DBR_REQUEST_QUERY), "", dbr_bytes(NULL, 0), 1000);
    int n = sim_test_run(&f.world, op, 10000);
    n = n == 0 ? (int)op->request.sql->results->n_rows : n;
    sim_op_free(op);
    return n;
}

static inline int kv_up(void **state)
{
    return shop_up(state) || create_in(f.client, "other", DEBROS_NEW_GROUP) ||
           kv_create(8);
}

#define KV_TEST(name) cmocka_unit_test_setup_teardown(name, kv_up, shop_down)

#endif
