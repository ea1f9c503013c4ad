/* The repairs of a leader: its first entry, and what its followers answer. */
#include "consensus/internal.h"
#include "rig.h"

static void a_leader_begins_with_an_entry_of_its_own(void **state)
{
    (void)state;
    for (int old = 0; old < 2; old++) { /* entries that may not be committed */
        struct rig rig;
        uint64_t index, term;
        rig_init(&rig, 3, 1);
        if (old) {
            rig_entry(&rig, 1, "old");
        }
        assert_int_equal(rig_start(&rig), 0);
        rig_elect(&rig);
        uint64_t last = rig_status(&rig).last_index;
        assert_int_equal(last, 2 + old);
        assert_int_equal(dbr_entries_at(&rig.c->entries, last)->type, DBR_ENTRY_BARRIER);
        /* Two of three hold the old entry: by counting it would be committed. */
        assert_int_equal(rig_result(&rig, 2, 2, 0, last - 1), 0);
        assert_int_equal(rig_status(&rig).commit_index, 1);
        assert_false(rig_status(&rig).ready);
        assert_int_equal(
            dbr_consensus_propose(rig.c, dbr_bytes("x", 1), &index, &term, rig.now),
            DEBROS_ENOTLEADER);
        assert_int_equal(dbr_consensus_add(rig.c, 9, "n9", rig.now), DEBROS_ENOTLEADER);
        assert_int_equal(dbr_consensus_remove(rig.c, 4, rig.now), DEBROS_ENOTLEADER);
        assert_int_equal(rig_result(&rig, 2, 2, 0, last), 0);
        assert_int_equal(rig_status(&rig).commit_index, last);
        assert_true(rig_status(&rig).ready);
        assert_int_equal(dbr_consensus_remove(rig.c, 4, rig.now), 0);
        rig_finish(&rig);
    }
}

static void commits_need_no_pause(void **state)
{
    (void)state;
    struct rig rig;
    uint64_t index, term;
    rig_begin_leading(&rig, 3, 0);
    uint64_t before = rig_status(&rig).commit_index;
    for (int i = 0; i < 3; i++) {
        rig_propose(&rig, dbr_bytes_str("x"), &index, &term);
    }
    assert_int_equal(rig_result(&rig, 2, term, 0, before + 1), 0);
    assert_int_equal(rig_status(&rig).commit_index, before + 1);
    assert_int_equal(rig_result(&rig, 3, term, 0, before + 2), 0);
    assert_int_equal(rig_status(&rig).commit_index, before + 2);
    rig_finish(&rig);
}

/* The newest append to server 2 since rig_forget(). */
static const struct dbr_message_append *append_to_2(struct rig *rig)
{
    const struct dbr_message_append *a = NULL;
    struct rig_event *e;
    for (size_t i = 0; (e = rig_event(rig, DBR_CONSENSUS_SEND, i)) != NULL; i++) {
        a = e->e.to == 2 && e->message.type == DBR_MESSAGE_APPEND ? &e->message.append
                                                                  : a;
    }
    assert_non_null(a);
    return a;
}

/* Server 2 has taken entry 1, was away, and now an old refusal of that entry arrives. */
static void a_late_refusal_starves_nobody(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig_elect(&rig);
    assert_int_equal(rig_result(&rig, 2, 2, 0, 1), 0);
    for (int i = 0; i < 30; i++) {
        rig_wait(&rig, 100);
        assert_int_equal(rig_result(&rig, 3, 2, 0, 1), 0); /* keeps the leader */
    }
    assert_int_equal(rig_result(&rig, 2, 2, 1, 0), 0);
    rig_forget(&rig);
    for (int i = 0; i < 5; i++) {
        rig_wait(&rig, 100);
        assert_int_equal(rig_result(&rig, 3, 2, 0, 1), 0);
    }
    assert_int_equal(append_to_2(&rig)->prev_index, 2); /* it has not gone back */
    assert_int_equal(rig_result(&rig, 2, 2, 2, 1), 0);
    rig_wait(&rig, 100);
    assert_int_equal(append_to_2(&rig)->prev_index, 1);
    assert_int_equal(rig_result(&rig, 2, 2, 0, 1), 0);
    assert_int_equal(append_to_2(&rig)->prev_index, 1);
    assert_int_equal(append_to_2(&rig)->n_entries, 1);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_begins_with_an_entry_of_its_own),
        cmocka_unit_test(commits_need_no_pause),
        cmocka_unit_test(a_late_refusal_starves_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
