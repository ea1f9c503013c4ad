#include "group/repair.h"

#include "group/internal.h"

void dbr_repair_look_now(struct dbr_group *group)
{
    struct dbr_repair *repair = &group->repair;
    repair->looks_again = repair->is_looking;
    if (!repair->is_looking && !group->is_stopping && !group->has_failed) {
        repair->is_looking = true;
        dbr_applier_job(group, DBR_APPLY_MEASURE, 0, 0);
    }
}

void dbr_repair_measured(struct dbr_group *group, const struct dbr_apply_job *job)
{
    struct dbr_repair *repair = &group->repair;
    repair->damage = job->damage;
    repair->is_looking = false;
    if (repair->looks_again) {
        dbr_repair_look_now(group);
    }
}
