#include "cluster/recovery/census.h"
#include "disaster.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/internal.h"
#include "group/status.h"
#include "membership/membership.h"
#include "operator.h"

#define PATIENCE_MS 12000 /* in which the cluster can help itself */

static bool is_listed(const struct sim_world *w, int at, int node)
{
    return w->nodes[node].phase == SIM_MEMBER &&
           dbr_members_find(&w->nodes[at].core->membership->members,
                            &w->nodes[node].id) != NULL;
}

static bool has_unreported_group(const struct sim_world *w, int node)
{
    const struct dbr_directory *directory = sim_directory(w);
    bool found = false;
    for (size_t i = 0; i < directory->n_groups; i++) {
        found |= directory->groups[i].is_away;
    }
    DBR_FOREACH_GROUP(group, w->nodes[node].core)
    {
        uint32_t id = dbr_group_id(group);
        found |= id != 0 && dbr_directory_find(directory, id) == NULL;
    }
    return found;
}

bool sim_doctor_is_needed(const struct sim_trial *t)
{
    const struct sim_operator *o = t->data;
    const struct sim_world *w = &t->w;
    int leader = sim_group_leader(w, 0);
    for (int i = 0; leader >= 0 && i < SIM_OPERATOR_NODES; i++) {
        if (is_listed(w, leader, i) &&
            (!is_listed(w, i, leader) ||
             (o->n_done[SIM_RECOVER_CLUSTER] > 0 && has_unreported_group(w, i)))) {
            return true;
        }
    }
    return leader < 0;
}

static int node_of(const struct sim_operator *o, const char *id)
{
    int node = 0;
    while (node < SIM_OPERATOR_NODES - 1 && strcmp(o->machines[node].id, id) != 0) {
        node++;
    }
    return node;
}

static bool lists(const debros_survey *survey, const char *id)
{
    const debros_survey_member *member = dbr_census_member(survey, id);
    return member != NULL && member->is_listed;
}

/* For a group that has not, the finding `away` advises --empty. */
static bool has_opened(const struct sim_world *w, uint32_t id)
{
    int leader = sim_group_leader(w, id);
    return leader < 0 ||
           dbr_groups_find(w->nodes[leader].core, id)->config.access->is_open;
}

/* Never with --lose-data, so the guard still refuses a wrong step. */
static void mend_group(struct sim_trial *t, const debros_survey *survey,
                       const debros_survey_group *group)
{
    struct sim_operator *o = t->data;
    bool has_data = group->n_replicas > 0 && group->replicas->index > 0;
    const char *best = has_data ? group->replicas->member : survey->member;
    int node = node_of(o, best);
    bool has_listed_voter = false;
    for (size_t i = 0; i < group->n_replicas; i++) {
        const debros_survey_replica *replica = &group->replicas[i];
        has_listed_voter |= dbr_census_votes(replica) && replica->index > 0 &&
                            lists(survey, replica->member);
    }
    if (!has_data && !dbr_census_is(group->state, "away")) {
        return;
    }
    if (!lists(survey, best) && (group->leader[0] == '\0' || !has_listed_voter)) {
        sim_trace(&t->w, "doctor: cancel the removal of n%d", node);
        o->machines[node].must_return = true;
        return;
    }
    if (has_data && group->n_namespaces > 0 && group->leader[0] != '\0' &&
        has_opened(&t->w, (uint32_t)group->id)) {
        return; /* it must report by itself, and a restart would hide that it does not */
    }
    node = lists(survey, best) ? node : node_of(o, survey->member);
    if (t->w.nodes[node].phase == SIM_MEMBER) {
        sim_turn_off(&t->w, node);
        (void)sim_recover_guarded(&t->w, node, (uint32_t)group->id, true);
        sim_turn_on(&t->w, node);
    }
}

static void on_survey(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct sim_operator *o = t->data;
    const debros_survey *survey = call->op->request.census;
    bool has_foreign = false;
    for (size_t i = 0; status == 0 && i < survey->n_members; i++) {
        const debros_survey_member *member = &survey->members[i];
        int node = node_of(o, member->id);
        if (member->is_listed && dbr_census_is(member->state, "foreign") &&
            t->w.nodes[node].phase == SIM_MEMBER) {
            has_foreign = true;
            if (!lists(survey, survey->member)) {
                continue; /* a removed member prints no such step */
            }
            sim_trace(&t->w, "doctor: n%d trusts n%d", node, node_of(o, survey->member));
            sim_turn_off(&t->w, node);
            t->w.nodes[node].trusted = &t->w.nodes[node_of(o, survey->member)].addr;
            sim_turn_on(&t->w, node);
        }
    }
    for (size_t i = 0; status == 0 && !has_foreign && i < survey->n_groups; i++) {
        const debros_survey_group *group = &survey->groups[i];
        if (o->n_done[SIM_RECOVER_CLUSTER] > 0 &&
            (dbr_census_is(group->state, "away") ||
             dbr_census_is(group->state, "unlisted"))) {
            mend_group(t, survey, group);
        }
    }
}

void sim_doctor_tick(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    struct sim_call *call = NULL;
    for (int i = 0; i < SIM_OPERATOR_NODES && o->n_open == 0; i++) {
        if (o->machines[i].must_return) {
            sim_operator_give(t, SIM_CANCEL_REMOVE, i);
            o->machines[i].must_return = o->n_open == 0;
        }
    }
    if (o->doctor_at == 0 || !sim_doctor_is_needed(t)) {
        o->doctor_at = t->w.now + PATIENCE_MS;
    }
    if (o->doctor_at > t->w.now ||
        (call = sim_trial_call(t, DBR_REQUEST_SURVEY, 0)) == NULL) {
        return;
    }
    int leader = sim_group_leader(&t->w, 0);
    if (leader >= 0 && sim_is_usable(&t->w, leader)) {
        call->op->node = leader;
    }
    o->doctor_at = t->w.now + PATIENCE_MS;
    sim_trial_send(t, call, on_survey);
}

/* `id` has the machines that were full at the question, and `floor` those with room. */
static void check_disks(struct sim_trial *t, const struct sim_call *call, int status)
{
    const debros_survey *survey = call->op->request.census;
    unsigned full = sim_steady_machines(t, true) & (unsigned)call->id;
    unsigned roomy = sim_steady_machines(t, false) & (unsigned)call->floor;
    for (size_t i = 0; status == 0 && i < survey->n_groups; i++) {
        for (size_t k = 0; k < survey->groups[i].n_replicas; k++) {
            const debros_survey_replica *replica = &survey->groups[i].replicas[k];
            int node = node_of(t->data, replica->member);
            if (dbr_census_is(replica->state, "running") && dbr_census_votes(replica) &&
                ((replica->is_full ? roomy : full) >> node & 1) != 0) {
                sim_fail(&t->w, "doctor is wrong about the disk of node %d in group %d",
                         node, (int)survey->groups[i].id);
            }
        }
    }
}

void sim_doctor_ask_for_disks(struct sim_trial *t)
{
    struct sim_call *call = sim_trial_call(t, DBR_REQUEST_SURVEY, 0);
    if (call != NULL) {
        call->id = sim_steady_machines(t, true);
        call->floor = sim_steady_machines(t, false);
        sim_trial_send(t, call, check_disks);
    }
}
