#include "consensus/lag.h"

#include "rig.h"

/* The servers in `answering` have all entries, and say so with each heartbeat. */
static void lead_for(struct rig *rig, uint32_t ms, const char *answering)
{
    for (uint32_t passed = 0; passed < ms; passed += rig->config.heartbeat_ms) {
        rig_forget(rig);
        for (const char *id = answering; *id != '\0'; id++) {
            struct dbr_consensus_status status = rig_status(rig);
            rig_result(rig, (uint64_t)(*id - '0'), status.term, 0, status.last_index);
        }
        rig_wait(rig, rig->config.heartbeat_ms);
    }
}

static void a_leader_knows_who_lags_and_counts_the_voters(void **state)
{
    struct rig rig;
    (void)state;
    rig_begin_leading(&rig, 3, 1);
    lead_for(&rig, 3 * rig.config.election_ms, "2");
    assert_false(dbr_consensus_lags(rig.c, 1));
    assert_false(dbr_consensus_lags(rig.c, 2));
    assert_true(dbr_consensus_lags(rig.c, 3));
    assert_true(dbr_consensus_lags(rig.c, 4));
    assert_int_equal(rig_sent(&rig, DBR_MESSAGE_APPEND)->message.append.lagging, 1);
    lead_for(&rig, 2 * rig.config.heartbeat_ms, "23");
    assert_false(dbr_consensus_lags(rig.c, 3));
    assert_int_equal(rig_sent(&rig, DBR_MESSAGE_APPEND)->message.append.lagging, 0);
    rig_finish(&rig);
}

static void an_entry_under_way_is_no_lag(void **state)
{
    struct rig rig;
    uint64_t index, term;
    (void)state;
    rig_begin_leading(&rig, 3, 0);
    lead_for(&rig, 3 * rig.config.election_ms, "23");
    rig_propose(&rig, dbr_bytes_str("x"), &index, &term);
    lead_for(&rig, rig.config.election_ms / 2, "2");
    assert_int_equal(rig_status(&rig).commit_index, index);
    assert_false(dbr_consensus_lags(rig.c, 3));
    rig_finish(&rig);
}

static void a_follower_hears_it_even_if_it_lacks_entries(void **state)
{
    struct rig rig;
    const struct dbr_message heartbeat = {
        .type = DBR_MESSAGE_APPEND,
        .term = 2,
        .append = {.prev_index = 90, .prev_term = 2, .commit = 80, .lagging = 1}};
    (void)state;
    rig_begin(&rig, 3, 0);
    assert_int_equal(rig_status(&rig).leader_commit, 0);
    assert_int_equal(rig_recv(&rig, 2, &heartbeat), 0);
    assert_int_equal(rig_status(&rig).leader_commit, 80);
    assert_int_equal(dbr_consensus_lagging_voters(rig.c), 1);
    assert_false(dbr_consensus_lags(rig.c, 3));
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_knows_who_lags_and_counts_the_voters),
        cmocka_unit_test(an_entry_under_way_is_no_lag),
        cmocka_unit_test(a_follower_hears_it_even_if_it_lacks_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
