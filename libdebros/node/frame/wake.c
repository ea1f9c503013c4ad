#include "frame/wake.h"

#include "frame/frame.h"

void dbr_wake(struct dbr_core *core, enum dbr_part_id part)
{
    struct dbr_task *task = &core->wakeups->tasks[part];
    if (task->schedule != NULL) {
        dbr_task_wake(task);
    }
}

void dbr_wake_all(struct dbr_core *core)
{
    for (int part = DBR_PART_GROUP + 1; part < DBR_PARTS; part++) {
        dbr_wake(core, (enum dbr_part_id)part);
    }
    core->wakeups->route_is_old = true;
}
