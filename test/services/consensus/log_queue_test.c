#include "consensus/log/queue.h"

#include "fault.h"
#include "test.h"

static void ops_are_numbered_and_come_back_in_order(void **state)
{
    (void)state;
    struct dbr_log_queue q = {0};
    static const enum dbr_log_op_type types[] = {DBR_LOG_TERM, DBR_LOG_VOTE,
                                                 DBR_LOG_APPEND, DBR_LOG_SNAPSHOT};
    for (uint64_t i = 0; i < DBR_COUNT(types); i++) {
        struct dbr_log_item *item = dbr_log_queue_add(&q, types[i]);
        assert_int_equal(item->op.seq, i + 1);
        assert_int_equal(item->op.type, types[i]);
    }
    for (uint64_t seq = 1; seq <= 3; seq++) {
        struct dbr_log_item *item = dbr_log_queue_take(&q, 3);
        assert_int_equal(item->op.seq, seq);
        assert_int_equal(q.durable_seq, seq);
        dbr_log_item_free(item);
    }
    assert_null(dbr_log_queue_take(&q, 3));
    dbr_log_item_free(dbr_log_queue_take(&q, UINT64_MAX));
    assert_null(dbr_log_queue_take(&q, UINT64_MAX));
    assert_int_equal(dbr_log_queue_add(&q, DBR_LOG_TERM)->op.seq, 5);
    dbr_log_item_free(dbr_log_queue_take(&q, 5));
    dbr_log_queue_finish(&q);
}

static void a_message_can_wait_for_the_last_term_or_vote(void **state)
{
    (void)state;
    struct dbr_log_queue q = {0};
    dbr_log_queue_add(&q, DBR_LOG_APPEND);
    assert_int_equal(q.last_meta_seq, 0);
    dbr_log_queue_add(&q, DBR_LOG_VOTE);
    dbr_log_queue_add(&q, DBR_LOG_APPEND);
    assert_int_equal(q.last_meta_seq, 2);
    dbr_log_queue_finish(&q);
}

/* What is durable of an op counts only as far as the log still holds it. */
static void ops_forget_the_entries_that_are_cut_off(void **state)
{
    (void)state;
    struct dbr_log_queue q = {0};
    struct dbr_log_item *item[3];
    for (uint64_t i = 0; i < 3; i++) { /* 1 to 5, 6 to 10, 11 to 15 */
        item[i] = dbr_log_queue_add(&q, DBR_LOG_APPEND);
        item[i]->op.index = i * 5 + 1;
        item[i]->holds = i * 5 + 5;
    }
    dbr_log_queue_cut(&q, 8);
    assert_int_equal(item[0]->holds, 5);
    assert_int_equal(item[1]->holds, 7);
    assert_int_equal(item[2]->holds, 0);
    dbr_log_queue_cut(&q, 6);
    assert_int_equal(item[0]->holds, 5);
    assert_int_equal(item[1]->holds, 0);
    dbr_log_queue_cut(&q, 1);
    assert_int_equal(item[0]->holds, 0);
    dbr_log_queue_finish(&q);
}

static void it_counts_what_changes_the_log(void **state)
{
    (void)state;
    struct dbr_log_queue q = {0};
    dbr_log_queue_add(&q, DBR_LOG_TERM);
    dbr_log_queue_add(&q, DBR_LOG_SNAPSHOT);
    assert_int_equal(q.changes, 0);
    dbr_log_queue_add(&q, DBR_LOG_APPEND);
    dbr_log_queue_add(&q, DBR_LOG_TRUNCATE);
    dbr_log_queue_add(&q, DBR_LOG_INSTALL);
    assert_int_equal(q.changes, 3);
    for (int i = 0; i < 5; i++) {
        dbr_log_item_free(dbr_log_queue_take(&q, 5));
    }
    assert_int_equal(q.changes, 0);
    dbr_log_item_free(NULL);
    dbr_log_queue_finish(&q);
}

static void an_op_without_memory_is_not_counted(void **state)
{
    (void)state;
    struct dbr_log_queue q = {0};
    fault_after(0);
    struct dbr_log_item *item = dbr_log_queue_add(&q, DBR_LOG_APPEND);
    assert_true(fault_off());
    assert_null(item);
    assert_int_equal(q.last_seq, 0);
    assert_int_equal(q.changes, 0);
    dbr_log_queue_finish(&q);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ops_are_numbered_and_come_back_in_order),
        cmocka_unit_test(a_message_can_wait_for_the_last_term_or_vote),
        cmocka_unit_test(ops_forget_the_entries_that_are_cut_off),
        cmocka_unit_test(it_counts_what_changes_the_log),
        cmocka_unit_test(an_op_without_memory_is_not_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
