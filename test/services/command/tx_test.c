#include "base/check.h"
#include "command/tx.h"
#include "test.h"

static void a_digest_tells_types_and_borders_apart(void **state)
{
    (void)state;
    debros_value rows[][2] = {{dbr_sql_text("ab"), dbr_sql_text("")},
                              {dbr_sql_text("a"), dbr_sql_text("b")},
                              {dbr_sql_blob("a", 1), dbr_sql_text("b")},
                              {dbr_sql_integer(0)},
                              {{DEBROS_REAL}},
                              {{DEBROS_NULL}}};
    uint64_t digests[DBR_COUNT(rows)];
    for (size_t i = 0; i < DBR_COUNT(rows); i++) {
        debros_result result = {.columns = (const char *[]){"c"},
                                .cells = rows[i],
                                .n_columns = 1,
                                .n_rows = 2};
        digests[i] = dbr_tx_digest(0, 0, &result);
        for (size_t k = 0; k < i; k++) {
            assert_int_not_equal(digests[k], digests[i]);
        }
    }
}

static void a_head_that_is_cut_is_refused(void **state)
{
    (void)state;
    struct dbr_buf buf = {0};
    struct dbr_tx_head head;
    dbr_tx_head_encode(&buf,
                       &(struct dbr_tx_head){.step = DBR_TX_TRY, .seed = 3, .first = 5});
    for (size_t len = 0; len <= buf.len; len++) {
        debros_value param = dbr_sql_blob(buf.data, len);
        assert_int_equal(
            dbr_tx_head_decode(&head,
                               &(debros_statement){DBR_COMMAND(DBR_CMD_TX), &param, 1}),
            len == buf.len);
    }
    assert_int_equal(head.first, 5);
    dbr_buf_finish(&buf);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_digest_tells_types_and_borders_apart),
        cmocka_unit_test(a_head_that_is_cut_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
