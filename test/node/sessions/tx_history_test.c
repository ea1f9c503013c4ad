#include "test.h"

#include "command/tx.h"
#include "sessions/tx/history.h"

static void it_keeps_copies_with_their_digests(void **state)
{
    (void)state;
    struct dbr_tx_history history = {0};
    char text[] = "SELECT 1";
    debros_statement both[] = {{.sql = text}, {.sql = "SELECT 2"}};
    assert_true(dbr_tx_history_add(&history, both, 2, dbr_bytes_str("firstonesecond..")));
    text[0] = 'x';
    assert_string_equal(dbr_tx_history_at(&history, 0)->sql, "SELECT 1");
    assert_true(dbr_tx_history_saw(&history, 1, dbr_bytes_str("second..")));
    assert_false(dbr_tx_history_saw(&history, 0, dbr_bytes_str("second..")));
    dbr_tx_history_finish(&history);
}

static void it_is_dropped_when_no_request_could_hold_it(void **state)
{
    (void)state;
    static const uint8_t large[6 << 20];
    struct dbr_tx_history history = {0};
    debros_value value = dbr_sql_blob(large, sizeof(large));
    debros_statement statement = {"SELECT ?", &value, 1};
    for (int i = 0; i < 4; i++) {
        assert_int_equal(dbr_tx_history_fits(&history, &statement, 1), i != 2);
        assert_true(dbr_tx_history_add(&history, &statement, 1,
                                       dbr_bytes(large, DBR_TX_DIGEST_SIZE)));
        assert_int_equal(history.is_dropped, i >= 2);
    }
    assert_int_equal(history.statements.len, 0);
    dbr_tx_history_finish(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_keeps_copies_with_their_digests),
        cmocka_unit_test(it_is_dropped_when_no_request_could_hold_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
