#include "gossip/ids.h"

#include "test.h"
#include "vectors.h"

#define PEER "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp"

static void three_forms_name_one_message(void **state)
{
    (void)state;
    json_t *all = vectors_load("js-vectors.json");
    struct test_bytes go = vectors_hex(vectors_get(all, "pubsub"), "goMsgId");
    struct test_bytes js = vectors_hex(vectors_get(all, "pubsub"), "jsStockMsgId");
    const debros_bytes forms[] = {dbr_bytes(go.data, go.len), dbr_bytes(js.data, js.len),
                                  dbr_bytes_str(PEER "1")};
    for (int i = 0; i < 9; i++) {
        uint8_t memory[DBR_GOSSIP_ID_MAX];
        struct dbr_gossip_id id;
        enum dbr_gossip_form form;
        assert_true(dbr_gossip_id_decode(&id, &form, forms[i / 3]));
        assert_int_equal(form, i / 3);
        form = (enum dbr_gossip_form)(i % 3);
        assert_true(
            dbr_bytes_equal(dbr_gossip_id_encode(memory, &id, form), forms[form]));
    }
    json_decref(all);
}

static void other_forms_are_recognized(void **state)
{
    (void)state;
    struct dbr_gossip_id id;
    enum dbr_gossip_form form;
    assert_true(
        dbr_gossip_id_decode(&id, &form, dbr_bytes_str(PEER "18446744073709551615")));
    assert_false(
        dbr_gossip_id_decode(&id, &form, dbr_bytes_str(PEER "18446744073709551616")));
    assert_false(dbr_gossip_id_decode(&id, &form, dbr_bytes_str(PEER "-1")));
    for (size_t len = 0; len < sizeof(PEER); len++) {
        assert_false(dbr_gossip_id_decode(&id, &form, dbr_bytes(PEER, len)));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_forms_name_one_message),
        cmocka_unit_test(other_forms_are_recognized),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
