#include "test.h"

#include "base/alloc.h"
#include "dht/records/row_changes.h"
#include "fault.h"
#include "peers.h"

static void gone_rows_are_told_before_dirty_ones_each_once(void **state)
{
    (void)state;
    struct dbr_dht_row_changes changes;
    struct dbr_dht_row_change a;
    struct dbr_dht_row_change b;
    struct dbr_dht_row row;
    struct dbr_peer_id peer = peer_of(1);
    dbr_dht_row_changes_init(&changes, 10);
    dbr_dht_row_change_init(&a);
    dbr_dht_row_change_init(&b);
    dbr_dht_row_change_dirty(&changes, &a);
    dbr_dht_row_change_dirty(&changes, &b);
    dbr_dht_row_change_dirty(&changes, &a);
    dbr_dht_row_change_gone(&changes, &b, dbr_bytes_str("b"), &peer);
    assert_true(dbr_dht_row_changes_poll_gone(&changes, &row));
    assert_int_equal(row.type, DBR_DHT_ROW_DELETE);
    assert_true(dbr_bytes_equal(row.key, dbr_bytes_str("b")));
    assert_true(dbr_peer_id_equal(&row.peer, &peer));
    assert_false(dbr_dht_row_changes_poll_gone(&changes, &row));
    assert_ptr_equal(dbr_dht_row_changes_poll_dirty(&changes), &a);
    assert_null(dbr_dht_row_changes_poll_dirty(&changes));
    dbr_dht_row_changes_finish(&changes);
}

static void too_many_gone_rows_clear_the_table(void **state)
{
    (void)state;
    struct dbr_dht_row_changes changes;
    struct dbr_dht_row_change change;
    struct dbr_dht_row row;
    dbr_dht_row_changes_init(&changes, 2);
    dbr_dht_row_change_init(&change);
    for (int i = 0; i < 4; i++) {
        dbr_dht_row_change_gone(&changes, &change, dbr_bytes_str("x"), NULL);
    }
    assert_int_equal(changes.n_gone, 0);
    assert_true(dbr_dht_row_changes_poll_gone(&changes, &row));
    assert_int_equal(row.type, DBR_DHT_ROW_CLEAR);
    assert_false(dbr_dht_row_changes_poll_gone(&changes, &row));
    fault_after(0); /* or no memory to remember one */
    dbr_dht_row_change_gone(&changes, &change, dbr_bytes_str("x"), NULL);
    fault_off();
    assert_true(dbr_dht_row_changes_poll_gone(&changes, &row));
    assert_int_equal(row.type, DBR_DHT_ROW_CLEAR);
    dbr_dht_row_change_gone(&changes, &change, dbr_bytes_str("x"), NULL);
    dbr_dht_row_changes_finish(&changes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gone_rows_are_told_before_dirty_ones_each_once),
        cmocka_unit_test(too_many_gone_rows_clear_the_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
