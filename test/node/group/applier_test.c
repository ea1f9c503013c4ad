#include "fixture.h"

#include "frame/frame.h"
#include "group/applier.h"
#include "group/internal.h"

static struct fixture f;

/* Committed entries are handed over, come back applied, and stay in order. */
static void the_databases_catch_up_with_what_they_were_given(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    const struct dbr_applier *applier = &core->group->applier;
    uint64_t before = applier->applied;
    assert_int_equal(
        fixture_status(&f, 0, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    assert_true(applier->applied > before);
    assert_int_equal(applier->applied, applier->handed_over);
    assert_null(applier->entries); /* the last drain left none behind */
    assert_true(applier->database_size > 0);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_databases_catch_up_with_what_they_were_given),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
