#include "directory/directory_part.h"

#include "base/alloc.h"
#include "cluster/placement.h"
#include "cluster/server_id.h"
#include "core/frame.h"
#include "directory/copies.h"
#include "directory/forwarders.h"
#include "directory/group_limits.h"
#include "directory/own_replicas.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/membership.h"

#define LOOK_MS    500  /* between two looks, if no event asks for one */
#define DOUBT_MS   200  /* between two reads that only a doubt asks for */
#define REFRESH_MS 5000 /* between two reads of a member without a replica of group 0 */

void dbr_directory_part_destroy(struct dbr_core *core)
{
    dbr_copies_finish(core);
    dbr_directory_finish(&core->directory->table);
}

/* ---- Placement --------------------------------------------------------------------- */

/* If it has changed the directory, the next read brings the next step. */
static void placed(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    (void)op;
    core->directory->is_placing = false;
    if (reply != NULL && reply->status == 0) {
        core->directory->look_at = now;
    }
    dbr_sql_reply_destroy(reply);
}

static size_t list_places(struct dbr_place *out, const struct dbr_core *core,
                          const struct dbr_consensus_status *status)
{
    const struct dbr_members *members = &core->membership->members;
    size_t n = 0;
    for (size_t i = 0; i < members->n && !members->items[i].is_client; i++) {
        const struct dbr_peer_id *peer = &members->items[i].peer;
        const struct dbr_server *server = dbr_group_find(status, dbr_server_id(peer));
        out[n++] = (struct dbr_place){
            .peer = *peer,
            .has_group_0 = server != NULL && server->role != DBR_SERVER_SPARE,
            .is_online = dbr_group_peer_knows(core->group, peer, DBR_FEATURE_GROUPS)};
    }
    return n;
}

/* A new leader may hold old tables, in which newer members are missing. */
static bool may_place(struct dbr_core *core, const struct dbr_consensus_status *status)
{
    const struct dbr_membership *membership = core->membership;
    struct dbr_directory_state *state = core->directory;
    if (status->role != DBR_CONSENSUS_LEADER || !status->ready) {
        return false;
    }
    if (state->ready_term != status->term) {
        state->ready_term = status->term;
        state->ready_index = status->last_command;
    }
    return dbr_group_applied(core->group) >= state->ready_index && !status->changing &&
           membership->is_known && !membership->is_looking &&
           membership->look_at == DBR_TIME_NEVER && !state->is_placing;
}

static void place(struct dbr_core *core, dbr_time now)
{
    struct dbr_consensus_status status;
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_group_raft_status(core->group, &status);
    if (!may_place(core, &status)) {
        return;
    }
    struct dbr_place *places =
        dbr_calloc(core->membership->members.n + 1, sizeof(*places));
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    if (places != NULL &&
        dbr_placement_next(&commands, &core->directory->table, places,
                           list_places(places, core, &status), core->config.voters)) {
        core->directory->is_placing =
            dbr_question_propose(core, &commands, 0, placed, now);
    }
    dbr_arena_finish(&arena);
    dbr_free(places);
}

/* ---- Reading ----------------------------------------------------------------------- */

bool dbr_directory_part_take(struct dbr_core *core, const debros_result *rows,
                             uint64_t index, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    if (index < state->index || dbr_directory_take(&state->table, rows) != 0) {
        return false;
    }
    state->index = index;
    state->look_at = now;
    dbr_membership_keep(core, now);
    dbr_forwarders_wake(core);
    return true;
}

static void take(struct dbr_core *core, const struct dbr_operation *op,
                 struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const debros_result *rows = dbr_question_rows(reply);
    (void)op;
    state->is_reading = false;
    if (rows == NULL || !dbr_directory_part_take(core, rows, reply->index, now)) {
        state->is_doubted = true;
    }
    dbr_sql_reply_destroy(reply);
}

static void read_table(struct dbr_core *core, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const debros_value counts = dbr_sql_integer(0);
    /* A replica that is behind a peer's request may not have the tables yet. */
    bool is_local = dbr_group_has_replica(core->group) && core->access->has_groups;
    const struct dbr_sql_read read = {.statement = {dbr_directory_query, &counts, 1},
                                      .level =
                                          is_local ? DEBROS_NONE : DEBROS_LINEARIZABLE};
    state->access_index = core->access->index;
    state->read_at = now;
    state->is_reading =
        dbr_question_ask(core, dbr_group_sql(core->group), read, 0,
                         dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), take, now) != NULL;
    state->is_doubted = !state->is_reading;
}

static dbr_time read_deadline(const struct dbr_core *core)
{
    const struct dbr_directory_state *state = core->directory;
    if (state->is_reading || core->membership->is_fed) {
        return DBR_TIME_NEVER;
    }
    if (state->access_index != core->access->index) {
        return 0;
    }
    return state->is_doubted ? dbr_time_add(state->read_at, DOUBT_MS) : DBR_TIME_NEVER;
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_directory_part_deadline(const struct dbr_core *core)
{
    const struct dbr_directory_state *state = core->directory;
    if (core->is_stopping || (!core->access->has_groups && state->forwarders == NULL)) {
        return DBR_TIME_NEVER;
    }
    return dbr_time_min(state->look_at, read_deadline(core));
}

void dbr_directory_part_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    if (dbr_directory_part_deadline(core) > now) {
        return;
    }
    if (core->membership->is_fed) {
        state->read_at = now;
        state->is_doubted = false;
    } else if (!dbr_group_has_replica(core->group) &&
               dbr_time_add(state->read_at, REFRESH_MS) <= now) {
        state->is_doubted = true;
    }
    if (state->look_at <= now) {
        state->look_at = dbr_time_add(now, LOOK_MS);
        dbr_own_replicas_look(core, now);
        dbr_copies_look(core, now);
        dbr_group_limits_look(core, now);
        if (state->access_index == core->access->index && !state->is_reading) {
            place(core, now);
        }
    }
    if (read_deadline(core) <= now) {
        read_table(core, now);
    }
}
