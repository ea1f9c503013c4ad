#include "directory/tables_follower.h"

#include "base/check.h"
#include "directory/directory_part.h"
#include "directory/state.h"
#include "directory/tables_source.h"
#include "directory/tables_state.h"
#include "discovery/peer_cache.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/other_clusters.h"
#include "membership/tenants.h"
#include "swarm/swarm.h"

#define PATIENT_ELECTIONS 3 /* timeouts after the start, in which only a leader counts */
#define ANSWER_MS         30000 /* many members may wait for a whole copy */
#define CHECK_MS          60000 /* between two questions to the leader */
#define AGAIN_MS          1000  /* between two looks for another member */
#define REFUSED_MS        10000 /* before a member that has refused is asked again */
#define READ_MS           3000 /* without a leader, until it reads; up to twice as long */
#define SAVE_MS           500  /* from a change to the disk, */
#define SAVE_PER_MS       1024U /* and one more for so many bytes */

static void save_soon(struct dbr_tables_state *state, dbr_time now)
{
    state->follower.save_at =
        dbr_time_min(state->follower.save_at,
                     dbr_time_add(now, SAVE_MS + state->own.rows.len / SAVE_PER_MS));
}

/* ---- The tables become those of the member ----------------------------------------- */

/* It skips a table that has not changed, and one that the member has read later. */
static bool take_tables(struct dbr_core *core, const struct dbr_table tables[DBR_TABLES],
                        dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_directory_state *directory = core->directory;
    uint8_t digests[DBR_TABLES][DBR_SHA256_SIZE];
    bool is_same[DBR_TABLES];
    uint64_t index = state->own.index;
    for (size_t i = 0; i < DBR_TABLES; i++) {
        dbr_sha256(digests[i], tables[i].bytes);
        is_same[i] = memcmp(digests[i], state->follower.taken[i], DBR_SHA256_SIZE) == 0;
    }
    if (is_same[DBR_TABLE_MEMBERS] && core->access->is_current &&
        core->access->index == state->follower.taken_index) {
        core->access->index = index;
    } else if (index >= core->access->index) {
        dbr_membership_take(core, &tables[DBR_TABLE_MEMBERS].result, index, now);
    }
    if (is_same[DBR_TABLE_DIRECTORY] && directory->index == state->follower.taken_index) {
        directory->index = index;
    } else if (index >= directory->index &&
               !dbr_directory_part_take(core, &tables[DBR_TABLE_DIRECTORY].result, index,
                                        now)) {
        return false;
    }
    memcpy(state->follower.taken, digests, sizeof(digests));
    size_t n_introduced = dbr_introductions_count(core);
    state->follower.taken_index = core->membership->fed_index = index;
    if (n_introduced != dbr_introductions_count(core)) {
        dbr_membership_keep(core, now);
    }
    directory->access_index = core->access->index;
    return core->access->is_current && core->membership->is_known;
}

/* False: they are malformed, or memory is short. */
static bool take(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_table tables[DBR_TABLES];
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    bool is_taken =
        dbr_tables_decode(tables, &arena, dbr_tables_rows(&state->own)) == 0 &&
        take_tables(core, tables, now);
    dbr_arena_finish(&arena);
    if (!is_taken) {
        memset(state->follower.taken, 0, sizeof(state->follower.taken));
    }
    state->follower.take_at = DBR_TIME_NEVER;
    return is_taken;
}

/* ---- The disk ---------------------------------------------------------------------- */

void dbr_tables_follower_start(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    const struct dbr_peer_cache_batch *found = core->config.network;
    struct dbr_tables_message message;
    state->follower.answer_by = state->follower.save_at = DBR_TIME_NEVER;
    state->follower.take_at = DBR_TIME_NEVER;
    state->follower.may_be_old = !dbr_group_has_replica(core->group);
    state->follower.others_at =
        dbr_time_add(now, PATIENT_ELECTIONS * (uint64_t)core->config.election_ms);
    if (found == NULL ||
        !dbr_tables_message_decode(&message, dbr_core_cluster(core),
                                   dbr_bytes(found->tables.data, found->tables.len))) {
        return;
    }
    if (dbr_tables_apply(&state->own, dbr_bytes(NULL, 0), &message) == 0) {
        state->follower.is_on_disk = true;
        state->follower.take_at = state->follower.others_at;
    } else {
        state->own = (struct dbr_tables){0};
    }
}

/* They can have roles that are revoked. So it waits for a leader that it has asked. */
static dbr_time take_deadline(const struct dbr_core *core)
{
    return core->membership->is_fed ? DBR_TIME_NEVER
                                    : core->directory->tables->follower.take_at;
}

/* A replica of group 0 has newer tables, so it leaves none that could come back. */
static void save(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_buf steps = {0};
    struct dbr_buf out = {0};
    state->follower.is_on_disk = !dbr_group_has_replica(core->group);
    state->follower.save_at = DBR_TIME_NEVER;
    if (state->follower.is_on_disk) {
        dbr_tables_difference(&steps, dbr_bytes(NULL, 0), dbr_tables_rows(&state->own));
    }
    const struct dbr_tables_message message = {state->own.index, state->own.digest,
                                               dbr_bytes(steps.data, steps.len)};
    dbr_tables_message_encode(&out, dbr_core_cluster(core), &message);
    if (steps.failed || out.failed) {
        core->peer_cache->tables_are_lost = state->follower.is_on_disk = false;
        state->follower.save_at = core->is_stopping ? DBR_TIME_NEVER : now + AGAIN_MS;
    } else {
        dbr_peer_cache_save_tables(core, &out, now);
    }
    dbr_buf_finish(&steps);
    dbr_buf_finish(&out);
}

static dbr_time save_deadline(const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    bool is_wrong = state->follower.is_on_disk && (core->peer_cache->tables_are_lost ||
                                                   dbr_group_has_replica(core->group));
    return is_wrong || (core->is_stopping && state->follower.save_at != DBR_TIME_NEVER)
               ? 0
               : state->follower.save_at;
}

/* ---- The stream -------------------------------------------------------------------- */

static void set_fed(struct dbr_core *core, bool is_fed, dbr_time now)
{
    struct dbr_membership *membership = core->membership;
    dbr_assert(!is_fed || core->directory->tables->follower.stream != 0);
    if (membership->is_fed && !is_fed) {
        bool is_urgent = !membership->is_known || dbr_group_has_replica(core->group);
        dbr_time at = is_urgent ? now : now + READ_MS + dbr_rng_below(core->rng, READ_MS);
        membership->look_at = dbr_time_min(membership->look_at, at);
        if (core->directory->tables->follower.has_answered) {
            membership->fed_until = now;
        }
    }
    membership->is_fed = is_fed;
}

static void close_stream(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    dbr_swarm_reset(core->swarm, state->follower.stream, now);
    state->follower.stream = 0;
    state->follower.answer_by = DBR_TIME_NEVER;
    set_fed(core, false, now);
}

/* A member of a version with other queries ends each stream. */
static void give_up(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    state->follower.refuser = state->follower.peer;
    state->follower.open_at =
        dbr_time_add(now, state->follower.has_answered ? AGAIN_MS : REFUSED_MS);
    if (!state->follower.has_answered) {
        core->membership->look_at =
            dbr_time_min(core->membership->look_at, now + READ_MS);
    }
    close_stream(core, now);
}

static void ask(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    uint64_t index = core->access->index;
    const struct dbr_tables_message question = {
        index > state->own.index ? index : state->own.index, state->own.digest, {0}};
    struct dbr_buf out = {0};
    dbr_assert(state->follower.stream != 0);
    dbr_tables_message_encode(&out, dbr_core_cluster(core), &question);
    state->follower.answer_by =
        dbr_time_min(state->follower.answer_by, dbr_time_add(now, ANSWER_MS));
    if (out.failed ||
        dbr_swarm_send_buf(core->swarm, state->follower.stream, &out, now) != 0) {
        give_up(core, now);
    } else if (core->membership->is_fed) {
        core->membership->look_at = dbr_time_add(now, CHECK_MS);
    }
    dbr_buf_finish(&out);
}

static bool is_leader(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    return dbr_peer_id_equal(peer, &core->learner->leader);
}

static void open_stream(struct dbr_core *core, const struct dbr_peer_id *peer,
                        dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    if (state->follower.stream != 0) {
        close_stream(core, now);
    }
    dbr_assert(!core->membership->is_fed && state->follower.answer_by == DBR_TIME_NEVER);
    state->follower.peer = *peer;
    state->follower.has_answered = false;
    if (dbr_swarm_open(core->swarm, &state->follower.stream, peer, DBR_PROTOCOL_TABLES,
                       now) != 0) {
        state->follower.stream = 0;
        give_up(core, now);
        return;
    }
    set_fed(core, is_leader(core, peer), now);
    ask(core, now);
}

static bool recv_tables(struct dbr_core *core, debros_bytes bytes, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_tables_message message;
    struct dbr_tables tables;
    if (!dbr_tables_message_decode(&message, dbr_core_cluster(core), bytes)) {
        return false;
    }
    if (dbr_tables_have(&state->own, message.digest)) {
        state->own.index = message.index;
    } else if (dbr_tables_apply(&tables, dbr_tables_rows(&state->own), &message) == 0) {
        dbr_tables_source_replace(core, &tables, message.steps, now);
        save_soon(state, now);
    } else {
        return false;
    }
    if (!state->follower.is_on_disk) {
        save_soon(state, now);
    }
    state->follower.may_be_old &= !core->membership->is_fed;
    state->follower.has_answered = true;
    state->follower.answer_by = DBR_TIME_NEVER;
    return take(core, now);
}

bool dbr_tables_follower_stream(struct dbr_core *core,
                                const struct dbr_swarm_event *event, dbr_time now)
{
    if (event->stream != core->directory->tables->follower.stream) {
        return false;
    }
    if (event->type == DBR_SWARM_STREAM_MESSAGE && dbr_group_has_replica(core->group)) {
        close_stream(core, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE
                   ? !recv_tables(core, event->message, now)
                   : event->type != DBR_SWARM_STREAM_WRITABLE) {
        give_up(core, now);
    }
    return true;
}

/* ---- Whom to follow ---------------------------------------------------------------- */

static bool offers(const struct dbr_peer_info *info)
{
    for (size_t i = 0; info->connected && i < info->n_protocols; i++) {
        if (strcmp(info->protocols[i], DBR_PROTOCOL_TABLES_ID) == 0) {
            return info->cls == DBR_PEER_MEMBER;
        }
    }
    return false;
}

static dbr_time may_ask_at(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_tables_state *state = core->directory->tables;
    return dbr_peer_id_equal(peer, &state->follower.refuser) ? state->follower.open_at
                                                             : 0;
}

/* A voter has the newest tables. */
static void follow_other(struct dbr_core *core, dbr_time now)
{
    struct dbr_peer_id best = {0};
    struct dbr_peer_info info;
    core->directory->tables->follower.others_at = dbr_time_add(now, AGAIN_MS);
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        if (offers(&info) && may_ask_at(core, &info.id) <= now &&
            !dbr_tenants_only_leaves(core, &info.id) &&
            (dbr_peer_id_is_none(&best) || dbr_group_knows_voter(core, &info.id))) {
            best = info.id;
        }
    }
    if (!dbr_peer_id_is_none(&best)) {
        open_stream(core, &best, now);
    }
}

static bool reaches_listed(const struct dbr_core *core)
{
    struct dbr_peer_info info;
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        if (offers(&info)) {
            return true;
        }
    }
    return false;
}

/* Old tables may list nobody who is left. But this peer may also be a removed member,
 * which could send false tables. So it is the last choice. */
static bool may_follow_unlisted(const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    return state->follower.may_be_old && state->own.rows.len > 0 &&
           !dbr_peer_id_is_none(&core->others->unlisted) && !reaches_listed(core);
}

static void follow_unlisted(struct dbr_core *core, dbr_time now)
{
    const struct dbr_peer_id peer = core->others->unlisted;
    core->others->unlisted = (struct dbr_peer_id){0};
    open_stream(core, &peer, now);
}

enum step {
    STEP_CLOSE,
    STEP_FOLLOW_LEADER,
    STEP_FOLLOW_UNLISTED,
    STEP_FOLLOW_OTHER,
    STEP_SET_FED,
    STEP_ASK
};

static dbr_time next_step(enum step *step, const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    bool is_open = state->follower.stream != 0;
    struct dbr_peer_info leader = {0};
    if (core->is_stopping || dbr_group_has_replica(core->group)) {
        *step = STEP_CLOSE;
        return is_open ? 0 : DBR_TIME_NEVER;
    }
    bool follows_leader = is_open && is_leader(core, &state->follower.peer);
    if (follows_leader != core->membership->is_fed) {
        *step = STEP_SET_FED;
        return 0;
    }
    if (follows_leader) {
        *step = STEP_ASK;
        return core->membership->look_at;
    }
    (void)dbr_swarm_peer_info(core->swarm, &core->learner->leader, &leader);
    if (leader.connected) {
        *step = STEP_FOLLOW_LEADER;
        return offers(&leader) ? may_ask_at(core, &leader.id) : DBR_TIME_NEVER;
    }
    if (may_follow_unlisted(core)) {
        *step = STEP_FOLLOW_UNLISTED;
        return 0;
    }
    *step = STEP_FOLLOW_OTHER;
    return is_open ? DBR_TIME_NEVER : state->follower.others_at;
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_tables_follower_deadline(const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    enum step step = STEP_CLOSE;
    dbr_time at = dbr_time_min(state->follower.answer_by, take_deadline(core));
    return dbr_time_min(dbr_time_min(at, save_deadline(core)), next_step(&step, core));
}

void dbr_tables_follower_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    const struct dbr_peer_id leader = core->learner->leader;
    enum step step = STEP_CLOSE;
    if (state->follower.answer_by <= now) {
        give_up(core, now);
    }
    if (take_deadline(core) <= now) {
        state->follower.take_at = DBR_TIME_NEVER;
        if (!core->membership->is_known && !dbr_group_has_replica(core->group)) {
            (void)take(core, now);
        }
    }
    if (save_deadline(core) <= now) {
        save(core, now);
    }
    if (next_step(&step, core) > now) {
        return;
    }
    if (step == STEP_CLOSE) {
        close_stream(core, now);
    } else if (step == STEP_FOLLOW_LEADER) {
        open_stream(core, &leader, now);
    } else if (step == STEP_FOLLOW_UNLISTED) {
        follow_unlisted(core, now);
    } else if (step == STEP_FOLLOW_OTHER) {
        follow_other(core, now);
    } else if (step == STEP_SET_FED) {
        set_fed(core, !core->membership->is_fed, now);
    } else {
        ask(core, now);
    }
}
