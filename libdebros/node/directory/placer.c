#include "directory/placer.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/members/names.h"
#include "cluster/members/zones.h"
#include "cluster/placement/rows.h"
#include "cluster/server_id.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "group/status.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define STANDSTILL_MS 2000U /* between two looks */
#define AGAIN_MS      20U   /* while the table of members is read */

/* A group can use any feature level up to that of group 0. */
static bool is_connected(const void *data, const struct dbr_peer_id *peer)
{
    const struct dbr_core *core = data;
    const char *agent = dbr_group_peer_agent(core->group, peer);
    return dbr_agent_has_groups(agent) &&
           dbr_agent_supports(agent, core->access->feature_level);
}

size_t dbr_placer_list(struct dbr_place *out, const struct dbr_core *core)
{
    const struct dbr_members *members = &core->membership->members;
    struct dbr_consensus_status status;
    size_t n = 0;
    dbr_group_raft_status(core->group, &status);
    for (size_t i = 0; i < members->n && !members->items[i].is_client; i++) {
        const struct dbr_peer_id *peer = &members->items[i].peer;
        const struct dbr_server *server = dbr_group_find(&status, dbr_server_id(peer));
        out[n++] = (struct dbr_place){
            .peer = *peer,
            .marks = members->items[i].marks,
            .has_group_0 = server != NULL && server->role != DBR_SERVER_SPARE,
            .has_reserve = dbr_agent_has_reserve(dbr_group_peer_agent(core->group, peer)),
            .is_online = is_connected(core, peer)};
        out[n - 1].is_far = dbr_zone_is_far(out[n - 1].marks.zone, members->leader_zone);
    }
    return n;
}

int dbr_placer_show(struct dbr_placement *placement, const struct dbr_core *core,
                    const struct dbr_directory *table, const struct dbr_peer_id *without,
                    dbr_time now)
{
    struct dbr_place *places =
        dbr_calloc(core->membership->members.n + 1, sizeof(*places));
    size_t n_all = places != NULL ? dbr_placer_list(places, core) : 0;
    size_t n = 0;
    for (size_t i = 0; i < n_all; i++) {
        if (without == NULL || !dbr_peer_id_equal(&places[i].peer, without)) {
            places[n++] = places[i];
        }
    }
    const struct dbr_placement_view view = {.directory = table,
                                            .places = places,
                                            .n_places = n,
                                            .voters = core->config.voters,
                                            .is_connected = is_connected,
                                            .data = core};
    int err = places != NULL ? dbr_placement_look(placement, &view, now) : DEBROS_ENOMEM;
    dbr_free(places);
    return err;
}

/* A new leader has not listened before, and one that was suspended has heard nobody in
 * that time. So their clocks begin again. */
struct dbr_placement *dbr_placer_look(struct dbr_core *core,
                                      const struct dbr_directory *table, dbr_time now)
{
    struct dbr_placer *placer = &core->directory->placer;
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    if (!status.ready || placer->ready_term != status.term ||
        dbr_time_add(placer->looked_at, STANDSTILL_MS) < now) {
        dbr_placement_finish(&placer->placement);
    }
    if (!status.ready || !core->membership->is_known) {
        return NULL;
    }
    if (placer->ready_term != status.term) {
        placer->ready_term = status.term;
        placer->ready_index = status.last_command;
    }
    placer->looked_at = now;
    int err = dbr_placer_show(&placer->placement, core, table, NULL, now);
    return err == 0 ? &placer->placement : NULL;
}

static bool reads_members(const struct dbr_core *core)
{
    return core->membership->is_looking || core->membership->look_at != DBR_TIME_NEVER;
}

/* A new leader may hold old tables, in which newer members are missing. */
bool dbr_placer_may_decide(struct dbr_core *core)
{
    const struct dbr_directory_state *state = core->directory;
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    return status.ready && !status.changing && state->placer.ready_term == status.term &&
           dbr_group_applied(core->group) >= state->placer.ready_index &&
           core->membership->is_known && !reads_members(core) &&
           state->access_index == core->access->index && !state->is_reading;
}

/* If it has changed the directory, the next read brings the next step. */
static void placed(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    (void)op;
    dbr_assert(core->directory->placer.is_placing);
    core->directory->placer.is_placing = false;
    if (reply != NULL && reply->status == 0) {
        core->directory->look_at = now;
    }
    dbr_sql_reply_destroy(reply);
}

static void tell(const struct dbr_core *core, const struct dbr_placement_step *step)
{
    static const char *const causes[] = {
        [DBR_CAUSE_REMOVED] = "that member was removed from the cluster",
        [DBR_CAUSE_SILENT] = "that member was silent for too long",
        [DBR_CAUSE_NO_ROOM] = "the disk of that member has no room",
        [DBR_CAUSE_REQUEST] = "an operator has moved it",
        [DBR_CAUSE_SURPLUS] = "there are enough others (database.voters)",
        [DBR_CAUSE_ZONE] = "the group needs a voter in another zone",
        [DBR_CAUSE_RELAY] = "that member needs a relay",
        [DBR_CAUSE_BALANCE] = "another member has fewer replicas"};
    const struct dbr_logger *logger = core->config.logger;
    const struct dbr_members *members = &core->membership->members;
    char peer[DBR_LABEL_SIZE];
    if (step->leaving != NULL) {
        dbr_log(logger, DEBROS_LOG_INFO, "groups",
                "replica %" PRIu64 " of group %u leaves %s, because %s",
                step->leaving->number, step->group->id,
                dbr_member_label(peer, members, &step->leaving->peer),
                causes[step->cause]);
    }
    for (size_t i = 0; i < step->n_added; i++) {
        dbr_log(logger, DEBROS_LOG_INFO, "groups", "%s gets a replica of group %u",
                dbr_member_label(peer, members, &step->added[i]), step->group->id);
    }
    if (step->type == DBR_STEP_DROP_REQUEST) {
        dbr_log(logger, DEBROS_LOG_WARN, "groups",
                "replica %" PRIu64
                " of group %u does not move to %s: that member is gone, "
                "or has a replica of the group by now",
                step->assignment->number, step->group->id,
                dbr_member_label(peer, members, &step->assignment->moves_to));
    }
}

void dbr_placer_place(struct dbr_core *core, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    struct dbr_placement *placement = dbr_placer_look(core, &state->table, now);
    struct dbr_placement_step step;
    struct dbr_commands commands;
    struct dbr_arena arena;
    if (placement != NULL && core->membership->is_looking) {
        state->look_at = dbr_time_min(state->look_at, dbr_time_add(now, AGAIN_MS));
    }
    if (placement == NULL || state->placer.is_placing || !dbr_placer_may_decide(core) ||
        !dbr_placement_next(&step, placement)) {
        return;
    }
    tell(core, &step);
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_placement_write_step(&commands, &step);
    state->placer.is_placing = dbr_question_propose(core, &commands, 0, placed, now);
    dbr_arena_finish(&arena);
}
