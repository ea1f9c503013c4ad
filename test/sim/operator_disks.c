#include "operator.h"

#define FULL_MS   20000 /* at most */
#define NOTICE_MS 2000  /* until a node has measured its disk, and its leaders know it */

unsigned sim_steady_machines(const struct sim_trial *t, bool are_full)
{
    const struct sim_operator *o = t->data;
    unsigned found = 0;
    for (int i = 0; i < SIM_OPERATOR_NODES && o->fills_disks; i++) {
        const struct sim_machine *machine = &o->machines[i];
        if ((machine->full_until != 0) == are_full && t->w.nodes[i].phase == SIM_MEMBER &&
            machine->changed_at + NOTICE_MS <= t->w.now) {
            found |= 1U << i;
        }
    }
    return found;
}

/* With the first two amounts, the logs go on and do not lag. */
static void fill(struct sim_trial *t, int node)
{
    static const uint64_t amounts[] = {8U << 20, 1U << 19, 0};
    struct sim_operator *o = t->data;
    struct sim_disk *disk = t->w.nodes[node].disk;
    uint64_t left = amounts[sim_trial_pick(t, DBR_COUNT(amounts))];
    sim_trace(&t->w, "operator: n%d has %d bytes free", node, (int)left);
    sim_disk_set_size(disk, sim_disk_used(disk) + left);
    o->machines[node].full_until = t->w.now + (dbr_time)sim_trial_pick(t, FULL_MS);
    o->machines[node].changed_at = t->w.now;
}

void sim_full_disks_start(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    o->fills_disks = true;
    fill(t, sim_trial_pick(t, SIM_OPERATOR_NODES - t->w.config.n_late));
    sim_trial_pass(t, NOTICE_MS, false);
}

void sim_full_disks_tick(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    for (int i = 0; i < SIM_OPERATOR_NODES && o->fills_disks; i++) {
        struct sim_machine *machine = &o->machines[i];
        const struct sim_node *node = &t->w.nodes[i];
        if (machine->full_until != 0 &&
            (machine->full_until <= t->w.now || t->is_healed)) {
            sim_trace(&t->w, "operator: n%d has room", i);
            sim_disk_set_size(node->disk, 0);
            machine->full_until = 0;
            machine->changed_at = t->w.now;
        } else if (node->phase != SIM_MEMBER) {
            machine->changed_at = t->w.now;
        } else if (!t->is_healed && machine->full_until == 0 &&
                   sim_trial_pick(t, 1500) == 0) {
            fill(t, i);
        }
    }
}
