#include <stdio.h>

#include "disaster.h"
#include "frame/groups.h"
#include "operator.h"

#define FETCH_MS   8000 /* at most, for the data of a new member */
#define REQUEST_MS 5000 /* until a member has decided on a recovery */

static const struct {
    const char *name;
    enum dbr_request_type type;
    int weight;
} commands[SIM_COMMANDS] = {
    [SIM_JOIN] = {"join", DBR_REQUEST_INVITE, 4},
    [SIM_REMOVE] = {"remove", DBR_REQUEST_REMOVE, 6},
    [SIM_FORCE_REMOVE] = {"remove --force", DBR_REQUEST_FORCE_REMOVE, 2},
    [SIM_CANCEL_REMOVE] = {"remove --cancel", DBR_REQUEST_CANCEL_REMOVE, 4},
    [SIM_WAIT] = {"remove --wait", DBR_REQUEST_CAN_STOP, 0},
    [SIM_CAN_STOP] = {"can-stop", DBR_REQUEST_CAN_STOP, 2},
    [SIM_TRANSFER] = {"transfer", DBR_REQUEST_TRANSFER, 4},
    [SIM_DROP] = {"drop", DBR_REQUEST_NS_DROP, 2},
    [SIM_UNDROP] = {"undrop", DBR_REQUEST_NS_UNDROP, 1},
    [SIM_WRITE] = {"write", DBR_REQUEST_EXEC, 4},
    [SIM_MOVE_REPLICA] = {"group move", DBR_REQUEST_GROUP_MOVE, 6},
    [SIM_MOVE_NAMESPACE] = {"ns move", DBR_REQUEST_NS_MOVE, 1},
    [SIM_END_GROUP] = {"group end", DBR_REQUEST_GROUP_END, 2},
    [SIM_RECOVER_GROUP] = {.name = "recover --group"},
    [SIM_RECOVER_CLUSTER] = {.name = "recover"}};

const char *sim_command_name(enum sim_command command)
{
    return commands[command].name;
}

static bool is_about_members(enum sim_command command)
{
    return command >= SIM_REMOVE && command <= SIM_CAN_STOP;
}

static bool asks_to_stop(enum sim_command command)
{
    return commands[command].type == DBR_REQUEST_CAN_STOP;
}

/* ---- Answers ----------------------------------------------------------------------- */

void sim_operator_end_machine(struct sim_trial *t, int node)
{
    struct sim_operator *o = t->data;
    sim_trace(&t->w, "operator: n%d is gone", node);
    o->machines[node].is_gone = true;
    o->machines[node].back_at = 0;
    t->w.nodes[node].is_lost = true;
    if (t->w.nodes[node].core != NULL) {
        sim_crash_node(&t->w, node, true);
    }
}

static void stop_named(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    for (size_t i = 0; i < DBR_COUNT(o->named); i++) {
        o->machines[o->named[i]].is_gone = true;
        o->machines[o->named[i]].is_awaited = false;
    }
    sim_judge_majorities(t, "a stop that was allowed");
    sim_judge_room(t, 1U << o->named[0] | 1U << o->named[1]);
    for (size_t i = 0; i < DBR_COUNT(o->named); i++) {
        sim_operator_end_machine(t, o->named[i]);
    }
}

/* False: no machine is left for it. */
static bool join(struct sim_trial *t, const char *invite)
{
    struct sim_operator *o = t->data;
    for (int i = 0; i < SIM_OPERATOR_NODES && !t->is_healed; i++) {
        struct sim_node *node = &t->w.nodes[i];
        if (!node->has_cluster && node->invite == NULL && !node->is_lost) {
            node->invite = strdup(invite);
            o->machines[i].fetches_until =
                t->w.now +
                (dbr_time)(sim_trial_pick(t, FETCH_MS) >> sim_trial_pick(t, 4));
            sim_restart_in(&t->w, i, 1);
            return true;
        }
    }
    return false;
}

static void on_answer(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct sim_operator *o = t->data;
    const struct dbr_request *request = &call->op->request;
    enum sim_command command = (enum sim_command)call->id;
    struct sim_machine *machine = call->data;
    bool is_done = status == 0 && request->n_obstacles == 0;
    sim_trace(&t->w, "operator: %s: %s %s", commands[command].name,
              debros_err_name(status),
              status == 0 && !is_done   ? request->obstacles[0].detail
              : request->detail != NULL ? request->detail
                                        : "");
    o->n_open -= is_about_members(command);
    if (!is_done || (command == SIM_JOIN && !join(t, request->text))) {
        return;
    }
    o->n_done[command]++;
    if (command == SIM_REMOVE || command == SIM_FORCE_REMOVE) {
        machine->is_awaited = true;
    } else if (command == SIM_CANCEL_REMOVE) {
        machine->is_awaited = false;
    } else if (asks_to_stop(command)) {
        stop_named(t);
    }
}

/* ---- Requests ---------------------------------------------------------------------- */

static void name_members(struct sim_trial *t, enum sim_command command, int node)
{
    struct sim_operator *o = t->data;
    bool names_two = command == SIM_CAN_STOP && sim_trial_pick(t, 2) == 0;
    o->n_open++;
    o->asks_to_stop = asks_to_stop(command);
    o->named[0] = node;
    o->named[1] = names_two ? sim_trial_pick(t, SIM_OPERATOR_NODES) : node;
    o->machines[node].may_leave |= command == SIM_REMOVE || command == SIM_FORCE_REMOVE;
    (void)snprintf(o->names, sizeof(o->names), "%.52s%s%.52s", o->machines[node].id,
                   names_two ? " " : "", names_two ? o->machines[o->named[1]].id : "");
}

static uint32_t pick_group(struct sim_trial *t)
{
    const struct dbr_directory *directory = sim_directory(&t->w);
    return directory != NULL && directory->n_groups > 0
               ? directory->groups[sim_trial_pick(t, (int)directory->n_groups)].id
               : 1;
}

void sim_operator_give(struct sim_trial *t, enum sim_command command, int node)
{
    struct sim_operator *o = t->data;
    bool is_busy = o->n_open > (o->asks_to_stop || asks_to_stop(command) ? 0 : 1);
    struct sim_call *call = is_busy && is_about_members(command)
                                ? NULL
                                : sim_trial_call(t, commands[command].type, 0);
    if (call == NULL) {
        return;
    }
    struct dbr_request *request = &call->op->request;
    request->ns = request->target = SIM_OPERATOR_NS;
    if (is_about_members(command)) {
        name_members(t, command, node);
        request->target = o->asks_to_stop ? o->names : o->machines[node].id;
    } else if (command == SIM_TRANSFER) {
        request->target = o->machines[node].id;
    } else if (command == SIM_WRITE) {
        call->op->statements[0].sql = "INSERT INTO t VALUES(1)";
    } else if (command == SIM_MOVE_NAMESPACE) {
        request->subject = node < t->n_ready ? t->spaces[node].name : SIM_OPERATOR_NS;
    } else if (command == SIM_MOVE_REPLICA || command == SIM_END_GROUP) {
        request->number = pick_group(t);
        request->subject = o->machines[node].id;
        request->note = o->machines[sim_trial_pick(t, SIM_OPERATOR_NODES)].id;
    }
    sim_trace(&t->w, "operator: %s n%d at n%d", commands[command].name, node,
              call->op->node);
    call->id = command;
    call->data = &o->machines[node];
    sim_trial_send(t, call, on_answer);
}

void sim_operator_give_any(struct sim_trial *t)
{
    const struct sim_operator *o = t->data;
    enum sim_command command = 0;
    int sum = 0;
    for (int i = 0; i < (o->has_groups ? SIM_REQUESTS : SIM_MOVE_REPLICA); i++) {
        sum += commands[i].weight;
    }
    for (int at = sim_trial_pick(t, sum); at >= commands[command].weight; command++) {
        at -= commands[command].weight;
    }
    sim_operator_give(t, command,
                      command == SIM_CANCEL_REMOVE
                          ? o->named[0]
                          : sim_trial_pick(t, SIM_OPERATOR_NODES));
    if (command == SIM_REMOVE && sim_trial_pick(t, 3) == 0) { /* two at the same moment */
        sim_operator_give(t, command, sim_trial_pick(t, SIM_OPERATOR_NODES));
    }
}

/* ---- Recoveries -------------------------------------------------------------------- */

/* Only the replica of the leader runs for a while, and `node` has none. */
static void take_majority(struct sim_trial *t, uint32_t group, int node)
{
    struct sim_operator *o = t->data;
    int holders[SIM_OPERATOR_NODES];
    int leader = sim_group_leader(&t->w, group);
    if (leader < 0 || o->n_open > 0 ||
        dbr_groups_find(t->w.nodes[node].core, group) != NULL) {
        return;
    }
    for (int i = sim_holders(holders, &t->w, group); i-- > 0;) {
        if (holders[i] != leader) {
            o->machines[holders[i]].back_at = o->calm_until + REQUEST_MS;
            sim_turn_off(&t->w, holders[i]);
        }
    }
    o->calm_until += 2 * REQUEST_MS;
}

/* On any member: the group needs no recovery, or this is the wrong member for it. No
 * further machine fails meanwhile: a recovery cannot know that one will return. */
void sim_operator_recover_group(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    int node = sim_trial_pick(t, SIM_OPERATOR_NODES);
    uint32_t group = pick_group(t);
    if (t->w.nodes[node].phase != SIM_MEMBER) {
        return;
    }
    o->calm_until = t->w.now + REQUEST_MS;
    if (sim_trial_pick(t, 3) != 0) {
        take_majority(t, group, node);
    }
    sim_turn_off(&t->w, node);
    o->n_done[SIM_RECOVER_GROUP] +=
        sim_recover_guarded(&t->w, node, group, sim_trial_pick(t, 2) == 0) == 0;
    sim_turn_on(&t->w, node);
}

/* The command needs all members stopped, and the folder with the newest log. */
void sim_operator_recover_cluster(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    struct sim_world *w = &t->w;
    int leader = sim_group_leader(w, 0);
    if (leader < 0) {
        return;
    }
    for (int i = 0; i < w->n_nodes; i++) {
        sim_turn_off(w, i);
        w->nodes[i].clock_ms = 0; /* the command warns of a wrong one */
    }
    o->wrong_clock = -1;
    if (sim_recover(w, leader, 0, false) != 0) {
        sim_fail(w, "node %d cannot recover the cluster", leader);
    }
    sim_turn_on(w, leader);
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        struct sim_machine *machine = &o->machines[i];
        machine->is_gone |= !w->nodes[i].has_cluster;
        machine->is_awaited = machine->may_leave = false;
        if (i != leader && !machine->is_gone) {
            sim_rejoin(w, i, leader);
        }
    }
    o->n_done[SIM_RECOVER_CLUSTER]++;
}
