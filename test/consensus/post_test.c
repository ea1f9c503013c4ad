/* What goes to the others, and how it is cut. */
#include "consensus/internal.h"
#include "consensus_sim.h"
#include "rig.h"

static void propose(struct rig *rig, const char *text)
{
    uint64_t index, term;
    rig_propose(rig, dbr_bytes_str(text), &index, &term);
}

/* The newest append to server 3 since the last call. */
static struct dbr_message_append sent_to_3(struct rig *rig)
{
    struct dbr_message_append a = {0};
    struct rig_event *e;
    for (size_t i = 0; (e = rig_event(rig, DBR_CONSENSUS_SEND, i)) != NULL; i++) {
        a = e->e.to == 3 && e->message.type == DBR_MESSAGE_APPEND ? e->message.append : a;
    }
    rig_forget(rig);
    return a; /* but for the entries */
}

static void what_fits_into_no_message_waits_for_the_answer(void **state)
{
    (void)state;
    static const struct {
        uint64_t answer, prev;
        size_t n;
    } steps[] = {{1, 1, 3}, {4, 4, 1}, {5, 5, 1}};
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig.config.max_message = 8;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig); /* entry 2 */
    propose(&rig, "aaaa");
    propose(&rig, "bbbb");
    propose(&rig, "a long one, which fits nowhere");
    propose(&rig, "cccc");
    for (size_t i = 0; i < DBR_COUNT(steps); i++) {
        sent_to_3(&rig);
        assert_int_equal(rig_result(&rig, 3, 2, 0, steps[i].answer), 0);
        struct dbr_message_append a = sent_to_3(&rig);
        assert_int_equal(a.prev_index, steps[i].prev);
        assert_int_equal(a.n_entries, steps[i].n);
    }
    /* All is on its way, and a new one follows at once. */
    assert_int_equal(rig_result(&rig, 3, 2, 0, 6), 0);
    propose(&rig, "dddd");
    assert_int_equal(sent_to_3(&rig).prev_index, 6);
    rig_finish(&rig);
}

/* Server 3 would refuse a new entry, and the leader begin anew. */
static void nothing_overtakes_what_was_cut_off(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig.config.max_message = 8;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    for (int i = 0; i < 4; i++) {
        propose(&rig, "aaaa");
    }
    assert_int_equal(rig_result(&rig, 3, 2, 0, 1), 0); /* it is sent 2 to 4 */
    sent_to_3(&rig);
    propose(&rig, "new");
    struct dbr_message_append a = sent_to_3(&rig);
    assert_int_equal(a.prev_index, 4);
    assert_int_equal(a.prev_term, 2);
    assert_int_equal(a.n_entries, 0);
    /* It was lost. */
    assert_int_equal(rig_result(&rig, 3, 2, 4, 1), 0);
    assert_int_equal(sent_to_3(&rig).prev_index, 1);
    rig_finish(&rig);
}

/* Server 3 has lost the first part, and was silent until the log had moved on. */
static void who_lost_a_part_is_offered_a_snapshot(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig.config.max_message = 8;
    rig.config.snapshot_threshold = 6;
    rig.config.snapshot_trailing = 3;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    for (int i = 0; i < 4; i++) {
        propose(&rig, "aaaa");
    }
    assert_int_equal(rig_result(&rig, 3, 2, 0, 1), 0); /* it is sent 2 to 4 */
    for (int i = 0; i < 25; i++) { /* the leader takes it for lost */
        rig_wait(&rig, 100);
        assert_int_equal(rig_result(&rig, 2, 2, 0, 2), 0);
    }
    assert_int_equal(rig_result(&rig, 2, 2, 0, 6), 0);
    dbr_consensus_checkpointed(rig.c, 0, UINT64_MAX, rig.now);
    rig_drain(&rig);
    assert_int_equal(rig_status(&rig).snapshot_index, 6);
    for (int i = 0; i < 5 && rig_count(&rig, DBR_CONSENSUS_OFFER) == 0; i++) {
        rig_forget(&rig);
        rig_wait(&rig, 100);
        assert_int_equal(rig_result(&rig, 3, 2, sent_to_3(&rig).prev_index, 1), 0);
    }
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_OFFER), 1);
    rig_finish(&rig);
}

static void nothing_leaves_for_nobody_or_from_a_failed_machine(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    struct dbr_message m = {.type = DBR_MESSAGE_TIMEOUT, .term = 1};
    static const uint64_t nobody[] = {0, 1, 9};
    for (size_t i = 0; i < DBR_COUNT(nobody); i++) {
        m.server = nobody[i];
        dbr_post(rig.c, &m);
    }
    m.server = 2;
    dbr_post(rig.c, &m);
    rig_drain(&rig);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_SEND), 1);
    dbr_consensus_fail(rig.c, DEBROS_ENOMEM);
    dbr_post(rig.c, &m);
    rig_drain(&rig);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_SEND), 1);
    rig_finish(&rig);
}

static void a_long_log_travels_in_pieces(void **state)
{
    (void)state;
    struct sim_config config = {
        .seed = 5, .n = 3, .quiet_disk = true, .max_message = 2000};
    struct sim *sim = sim_create(&config);
    int leader = sim_wait_leader(sim);
    int away = (leader + 1) % 3;
    sim_set_side(sim, away, 1);
    for (int i = 0; i < 200; i++) {
        assert_int_equal(sim_propose(sim, leader, 100), 0);
        sim_run_for(sim, 5);
    }
    assert_int_equal(sim_propose(sim, leader, 5000), 0); /* one entry always goes */
    sim_run_for(sim, 100);
    assert_true(sim_applied(sim, away) == 0);
    sim_set_side(sim, away, 0);
    sim_run_for(sim, 2000);
    assert_null(sim_wrong(sim));
    assert_int_equal(sim_applied(sim, away), 201);
    assert_int_equal(sim_leader(sim), leader);
    assert_true(sim_max_message(sim) > 5000 && sim_max_message(sim) < 5200);
    sim_destroy(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_fits_into_no_message_waits_for_the_answer),
        cmocka_unit_test(nothing_overtakes_what_was_cut_off),
        cmocka_unit_test(who_lost_a_part_is_offered_a_snapshot),
        cmocka_unit_test(nothing_leaves_for_nobody_or_from_a_failed_machine),
        cmocka_unit_test(a_long_log_travels_in_pieces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
