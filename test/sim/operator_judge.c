#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "operator.h"

/* Sets of nodes. */
struct servers {
    unsigned all;
    unsigned voters;
};

static struct servers servers_of(const struct sim_operator *o,
                                 const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    struct servers found = {0};
    dbr_group_raft_status(group, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        for (int k = 0; k < SIM_OPERATOR_NODES; k++) {
            unsigned bit = strcmp(status.servers[i].address, o->machines[k].id) == 0;
            found.all |= bit << k;
            found.voters |= status.servers[i].role == DBR_SERVER_VOTER ? bit << k : 0;
        }
    }
    return found;
}

static bool has_majority(unsigned voters, unsigned without)
{
    return 2 * __builtin_popcount(voters & ~without) > __builtin_popcount(voters);
}

/* A group that shrinks to two voters, or grows from one, survives no loss. */
bool sim_judge_may_lose(const struct sim_trial *t, int node)
{
    const struct sim_operator *o = t->data;
    unsigned without = 1U << node;
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        without |= (unsigned)(o->machines[i].is_gone || o->machines[i].may_leave) << i;
    }
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        if (o->machines[i].is_gone || !t->w.nodes[i].has_cluster) {
            continue;
        }
        if (t->w.nodes[i].phase != SIM_MEMBER ||
            t->w.nodes[i].core->started + 500 > t->w.now) {
            return false; /* its logs are not open */
        }
        DBR_FOREACH_GROUP(group, t->w.nodes[i].core)
        {
            struct servers s = servers_of(o, group);
            if ((s.all >> node & 1) != 0 &&
                !has_majority(s.voters | 1U << node, without)) {
                return false;
            }
        }
    }
    return true;
}

void sim_judge_majorities(struct sim_trial *t, const char *cause)
{
    const struct sim_operator *o = t->data;
    const struct dbr_directory *directory = sim_directory(&t->w);
    unsigned gone = 0;
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        gone |= (unsigned)o->machines[i].is_gone << i;
    }
    for (size_t i = 0; gone != 0 && directory != NULL && i <= directory->n_groups; i++) {
        uint32_t id = i > 0 ? directory->groups[i - 1].id : 0;
        int leader = sim_group_leader(&t->w, id);
        if (leader < 0 || (i > 0 && !directory->groups[i - 1].is_open) ||
            !sim_is_usable(&t->w, leader)) {
            continue;
        }
        const struct dbr_group *group = dbr_groups_find(t->w.nodes[leader].core, id);
        const struct dbr_assignment *assignment =
            dbr_directory_find_assignment(directory, dbr_group_server(group));
        struct servers s = servers_of(o, group);
        /* A founder that was replaced still leads a log that serves nothing. */
        bool serves =
            id == 0 || (assignment != NULL && dbr_assignment_is_live(assignment));
        if (serves && !has_majority(s.voters, gone)) {
            sim_fail(&t->w, "%s has cost group %u its majority: voters %#x, gone %#x",
                     cause, id, s.voters, gone);
        }
    }
}

void sim_judge_room(struct sim_trial *t, unsigned stopped)
{
    struct sim_operator *o = t->data;
    unsigned full = sim_steady_machines(t, true);
    unsigned roomy = sim_steady_machines(t, false);
    for (uint32_t id = 0; id < SIM_OPERATOR_GROUPS && o->fills_disks; id++) {
        struct sim_votes before = o->votes[id];
        int leader = sim_group_leader(&t->w, id);
        unsigned voters =
            leader < 0
                ? 0
                : servers_of(o, dbr_groups_find(t->w.nodes[leader].core, id)).voters;
        o->votes[id] = (struct sim_votes){leader, voters};
        if (leader == before.leader && (voters & full) != 0 &&
            has_majority(before.voters, ~roomy) &&
            !has_majority(voters, full | stopped)) {
            sim_fail(&t->w,
                     "group %u now needs a full disk: voters %#x, before %#x, full %#x, "
                     "stopped %#x",
                     id, voters, before.voters, full, stopped);
        }
    }
}
