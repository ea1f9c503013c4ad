#include "fixture.h"

#include "core/pump.h"
#include "frame/frame.h"
#include "frame/jobs.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/versions/feature_level.h"

static struct fixture f;

/* The applier's job comes back with `status`. True: the node goes on. */
static bool goes_on_after(enum dbr_apply_job_type type, int status)
{
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    struct dbr_apply_job *job = dbr_apply_job_create(type);
    job->status = status;
    job->report.applied = core->group->applier.applied;
    job->report.feature_level = core->group->feature_level.used;
    dbr_core_job_done(core, DBR_JOB_APPLY, job, f.world.now);
    dbr_core_pump(core, f.world.now);
    bool goes_on = !core->is_fatal;
    fixture_down(&f);
    return goes_on;
}

static void an_applier_that_fails_stops_the_node(void **state)
{
    (void)state;
    assert_true(goes_on_after(DBR_APPLY_ENTRIES, 0));
    assert_false(goes_on_after(DBR_APPLY_ENTRIES, DEBROS_EIO));
    /* Asked for again, unless the disk itself has failed. */
    assert_true(goes_on_after(DBR_APPLY_CHECKPOINT, DEBROS_ENOSPC));
    assert_false(goes_on_after(DBR_APPLY_CHECKPOINT, DEBROS_EIO));
    assert_true(goes_on_after(DBR_APPLY_FREEZE, DEBROS_EIO));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_applier_that_fails_stops_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
