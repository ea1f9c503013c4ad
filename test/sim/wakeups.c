/* A node visits only the parts that were woken. After each turn this file visits all the
 * others: none may have work, or an earlier deadline than the node knows. */
#include "world.h"

#include "core/group_part.h"
#include "core/parts.h"
#include "frame/frame.h"
#include "frame/wake.h"
#include "swarm/internal.h"

static void check_deadline(struct sim_world *w, int i, const struct dbr_part *part,
                           dbr_time known)
{
    dbr_time deadline = part->deadline(w->nodes[i].core);
    if (deadline < known) {
        sim_fail(w, "node %d: nobody woke the part '%s': its deadline is %llu, not %llu",
                 i, part->name, (unsigned long long)deadline, (unsigned long long)known);
    }
}

static void check_work(struct sim_world *w, int i, const struct dbr_part *part)
{
    struct dbr_core *core = w->nodes[i].core;
    struct dbr_swarm_event event;
    if (part->pump(core, w->now) || core->wakeups->schedule.n_ready > 0 ||
        core->effects.len > 0 || dbr_swarm_poll(core->swarm, &event)) {
        sim_fail(w, "node %d: nobody woke the part '%s': it has work", i, part->name);
    }
}

static void check_group(struct sim_world *w, int i, size_t slot)
{
    struct dbr_core *core = w->nodes[i].core;
    const struct dbr_task *task = &core->wakeups->tasks[DBR_PARTS + slot];
    struct dbr_swarm_event event;
    if (task->schedule == NULL || task->deadline <= w->now) {
        return;
    }
    if (dbr_group_slot_pump(core, slot, w->now) || core->wakeups->schedule.n_ready > 0 ||
        dbr_swarm_poll(core->swarm, &event) ||
        dbr_group_slot_deadline(core, slot) < task->deadline) {
        sim_fail(w, "node %d: nobody woke the group in slot %zu", i, slot);
    }
}

/* The swarm remembers its earliest deadlines too. */
static void check_swarm(struct sim_world *w, int i)
{
    struct dbr_swarm *swarm = w->nodes[i].core->swarm;
    dbr_time known = dbr_timers_deadline(swarm);
    dbr_time at = dbr_dialer_deadline(swarm);
    for (struct dbr_conn *conn = swarm->conns; conn != NULL; conn = conn->hh.next) {
        at = dbr_time_min(at, dbr_conn_deadline(swarm, conn));
    }
    if (at != known) {
        sim_fail(w, "node %d: the deadline of the swarm is %llu, not %llu", i,
                 (unsigned long long)at, (unsigned long long)known);
    }
}

void sim_check_wakeups(struct sim_world *w, int i)
{
    struct dbr_core *core = w->nodes[i].core;
    struct dbr_wakeups *wakeups = core->wakeups;
    if (wakeups->schedule.n_ready > 0 || wakeups->route_is_old) {
        return; /* the turn is not over: it has reached its limit, or mDNS came last */
    }
    check_swarm(w, i);
    (void)dbr_parts_deadline(core);
    if (core->is_fatal) {
        return; /* the node stops, and a group that has failed tells nothing more */
    }
    dbr_group_part_route(core);
    if (wakeups->schedule.n_ready > 0) {
        sim_fail(w, "node %d: nobody told the group its new route", i);
    }
    for (size_t slot = 0; slot < DBR_GROUP_SLOTS; slot++) {
        check_group(w, i, slot);
    }
    for (int id = 0; id < DBR_PARTS && w->result->why[0] == '\0'; id++) {
        const struct dbr_part *part = dbr_part((enum dbr_part_id)id);
        const struct dbr_task *task = &wakeups->tasks[id];
        if (task->schedule == NULL || task->deadline <= w->now) {
            continue; /* a part that is due gets its visit */
        }
        if (part->pump != NULL) {
            check_work(w, i, part);
        }
        check_deadline(w, i, part, task->deadline);
    }
}
