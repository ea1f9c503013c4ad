/* What goes to the outbox. */
#include "consensus/internal.h"
#include "rig.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_leaves_for_nobody_or_from_a_failed_machine),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
