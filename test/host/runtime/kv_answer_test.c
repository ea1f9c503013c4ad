/* A write whose answer was lost on its way is sent again, and not done again: the member
 * remembers what it affected, and no rows. */
#include "runtime/calls/kv_answer.h"

#include "lib/test.h"

static debros_result result = {.rows_affected = 1, .last_insert_id = 0x00020003 + 1};

static int recall(struct dbr_kv_kind kind, debros_kv *req, uint8_t version[12])
{
    const char *detail = NULL;
    struct dbr_call *call = dbr_call_create(DBR_CALL_KV, &req->base);
    call->kv = &kind;
    call->request.n_statements = 1;
    call->request.sql = dbr_sql_reply_create();
    call->request.sql->index = 0x0102;
    call->request.sql->results = &result;
    call->request.sql->n_results = 1;
    int err = dbr_kv_answer(call, &detail);
    dbr_kv_show(call);
    if (err == 0) {
        assert_int_equal(req->n_pairs, 1);
        assert_int_equal(req->pairs[0].version.len, 12);
        memcpy(version, req->pairs[0].version.data, 12);
    }
    dbr_call_destroy(call);
    return err;
}

static void who_was_first_is_told_so_again(void **state)
{
    (void)state;
    static const uint8_t expected[12] = {0, 0, 0, 0, 0, 0, 1, 2, 0, 2, 0, 3};
    static const struct dbr_kv_kind ops[] = {
        {.command = DBR_CMD_KV_PUT},
        {.command = DBR_CMD_KV_CREATE, .if_no_row = DEBROS_EEXISTS},
        {.command = DBR_CMD_KV_CAS}};
    uint8_t version[12];
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        debros_kv req = {.key = dbr_bytes("k", 1)};
        assert_int_equal(recall(ops[i], &req, version), 0);
        assert_memory_equal(version, expected, sizeof(expected));
    }
}

static void a_value_that_is_gone_is_no_missing_key(void **state)
{
    (void)state;
    uint8_t version[12];
    debros_kv req = {.key = dbr_bytes("k", 1)};
    const struct dbr_kv_kind take = {
        .command = DBR_CMD_KV_TAKE, .gives_value = true, .if_no_row = DEBROS_ENOTFOUND};
    assert_int_equal(recall(take, &req, version), DEBROS_EIO);
    debros_kv_op get = {.type = DEBROS_KV_GET, .key = dbr_bytes("k", 1)};
    debros_kv commit = {.ops = &get, .n_ops = 1};
    assert_int_equal(recall((struct dbr_kv_kind){DBR_KV_COMMIT}, &commit, version),
                     DEBROS_EIO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_was_first_is_told_so_again),
        cmocka_unit_test(a_value_that_is_gone_is_no_missing_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
