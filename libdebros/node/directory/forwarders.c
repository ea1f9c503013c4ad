#include "directory/forwarders.h"

#include "base/alloc.h"
#include "base/check.h"
#include "core/frame.h"
#include "core/parts.h"
#include "core/sql_answers.h"
#include "core/wake.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "group/group.h"
#include "sql/siblings.h"
#include "sql/sql.h"

#define TRUST_MS                                                                         \
    30000 /* for so long a leader is taken to be the same, while it answers */

struct dbr_forwarder {
    UT_hash_handle hh;
    uint32_t group;
    struct dbr_sql *sql;
    struct dbr_peer_id peer; /* none: there is no route */
    bool is_probing;
    size_t n_probes;
    dbr_time probed_at;
    dbr_time trusted_until;
    dbr_time deadline;
};

static struct dbr_forwarder *find(const struct dbr_core *core, uint32_t group)
{
    struct dbr_forwarder *f = NULL;
    HASH_FIND(hh, core->directory->forwarders, &group, sizeof(group), f);
    return f;
}

static struct dbr_sql *make(void *data, uint32_t group)
{
    struct dbr_core *core = data;
    const struct dbr_sql_config config = {
        .swarm = core->swarm,
        .protocol = DBR_PROTOCOL_SQL,
        .rng = core->rng,
        .self = core->self,
        .access = core->access,
        .limits.no_leader_ms = core->config.no_leader_ms,
        .limits.pending_bytes = core->config.max_memory,
        .limits.slow_ms = core->config.slow_ms,
        .logger = core->config.logger,
        .now_us = &core->now_us,
        .group = group,
        .home = dbr_group_sql(core->group),
        .task = &core->wakeups->tasks[DBR_PART_FORWARDERS]};
    bool has_room = HASH_COUNT(core->directory->forwarders) < DBR_FORWARDERS_MAX;
    struct dbr_forwarder *f = has_room ? dbr_calloc(1, sizeof(*f)) : NULL;
    if (f == NULL || dbr_sql_create(&f->sql, &config) != 0) {
        dbr_free(f);
        return NULL;
    }
    f->group = group;
    f->deadline = DBR_TIME_NEVER;
    HASH_ADD(hh, core->directory->forwarders, group, sizeof(f->group), f);
    if (!dbr_hash_added(f)) {
        dbr_sql_destroy(f->sql);
        dbr_free(f);
        return NULL;
    }
    dbr_sql_set_route_keeps_caller(f->sql, true);
    dbr_wake(core, DBR_PART_DIRECTORY);
    return f->sql;
}

int dbr_forwarders_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    dbr_siblings_set_maker(dbr_group_sql(core->group), make, core);
    return 0;
}

void dbr_forwarders_destroy(struct dbr_core *core)
{
    struct dbr_forwarder *f = core->directory->forwarders;
    HASH_CLEAR(hh, core->directory->forwarders);
    while (f != NULL) {
        struct dbr_forwarder *next = f->hh.next;
        dbr_sql_destroy(f->sql);
        dbr_free(f);
        f = next;
    }
}

void dbr_forwarders_wake(struct dbr_core *core)
{
    for (struct dbr_forwarder *f = core->directory->forwarders; f != NULL;
         f = f->hh.next) {
        dbr_siblings_wake(f->sql);
    }
}

/* ---- The route --------------------------------------------------------------------- */

static bool serves(const struct dbr_core *core, const struct dbr_seat *seat,
                   uint32_t group)
{
    return seat->group == group && dbr_seat_is_live(seat) &&
           dbr_swarm_is_connected(core->swarm, &seat->peer);
}

/* The connected replicas take turns, the oldest first. NULL: there is none. */
static const struct dbr_peer_id *replica_at(const struct dbr_core *core, uint32_t group,
                                            size_t turn)
{
    const struct dbr_directory *table = &core->directory->table;
    size_t n = 0;
    for (size_t i = 0; i < table->n_seats; i++) {
        n += serves(core, &table->seats[i], group);
    }
    turn = n > 0 ? turn % n : 0;
    for (size_t i = 0; i < table->n_seats; i++) {
        if (serves(core, &table->seats[i], group) && turn-- == 0) {
            return &table->seats[i].peer;
        }
    }
    return NULL;
}

static void route(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    if (dbr_peer_id_is_none(&f->peer) || !dbr_swarm_is_connected(core->swarm, &f->peer)) {
        const struct dbr_peer_id *peer = replica_at(core, f->group, 0);
        f->peer = peer != NULL ? *peer : (struct dbr_peer_id){0};
        f->trusted_until = 0;
    }
    dbr_sql_set_route(
        f->sql, dbr_peer_id_is_none(&f->peer) ? DBR_SQL_ROUTE_NONE : DBR_SQL_ROUTE_PEER,
        &f->peer, now);
}

static void doubt_directory(struct dbr_core *core)
{
    core->directory->is_doubted = true;
    dbr_wake(core, DBR_PART_DIRECTORY);
}

static void probed(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_forwarder *f = find(core, (uint32_t)op->id);
    f->is_probing = false;
    if (dbr_question_rows(reply) == NULL) {
        doubt_directory(core);
    } else if (dbr_swarm_is_connected(core->swarm, &reply->leader)) {
        f->peer = reply->leader;
        f->trusted_until = dbr_time_add(now, TRUST_MS);
    } else { /* this one reaches the leader */
        f->peer = reply->by;
        f->trusted_until = dbr_time_add(now, TRUST_MS);
    }
    dbr_siblings_wake(f->sql);
    dbr_sql_reply_destroy(reply);
}

/* Only the leader answers it, and the member that passes it on names that one. */
static void probe(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    const struct dbr_peer_id *peer = replica_at(core, f->group, f->n_probes++);
    const struct dbr_sql_read read = {
        .ns = DBR_SQL_SYSTEM_NAMESPACE, .statement.sql = "SELECT 1", .group = f->group};
    f->probed_at = now;
    if (peer == NULL) {
        doubt_directory(core);
        return;
    }
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    f->is_probing =
        op != NULL &&
        dbr_sql_query_at(f->sql, op->token, peer, &read,
                         dbr_time_add(now, core->config.election_ms), now) == 0;
    if (f->is_probing) {
        op->id = f->group;
        op->answered = probed;
    } else {
        dbr_operation_destroy(core, op);
    }
}

/* While requests wait: if the route is not known to be good, or one of them waits long or
 * was sent back. */
static dbr_time probe_deadline(const struct dbr_core *core, const struct dbr_forwarder *f)
{
    if (f->is_probing || dbr_sql_count_pending(f->sql) == 0) {
        return DBR_TIME_NEVER;
    }
    dbr_time pause = core->config.election_ms / 2;
    dbr_time at = dbr_time_min(f->trusted_until,
                               dbr_time_add(dbr_sql_waits_since(f->sql), 2 * pause));
    at = dbr_sql_is_sent_back(f->sql) ? 0 : at;
    dbr_time earliest = f->n_probes == 0 ? 0 : dbr_time_add(f->probed_at, pause);
    return at > earliest ? at : earliest;
}

/* ---- Turns ------------------------------------------------------------------------- */

static bool pump(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    struct dbr_sql_event event;
    bool busy = false;
    route(core, f, now);
    if (probe_deadline(core, f) <= now) {
        probe(core, f, now);
    }
    dbr_sql_flush(f->sql, now);
    while (dbr_sql_poll(f->sql, &event)) {
        if (event.type == DBR_SQL_DONE) {
            dbr_sql_answer_take(core, &event, now);
        } else {
            dbr_assert(event.type == DBR_SQL_QUERY); /* to free what no store has here */
            dbr_query_job_destroy(event.job);
        }
        busy = true;
    }
    f->deadline = dbr_time_min(dbr_sql_deadline(f->sql), probe_deadline(core, f));
    return busy;
}

bool dbr_forwarders_pump(struct dbr_core *core, dbr_time now)
{
    bool busy = false;
    for (struct dbr_forwarder *f = core->directory->forwarders;
         f != NULL && !core->is_fatal; f = f->hh.next) {
        if (dbr_siblings_take_wake(f->sql)) {
            busy = pump(core, f, now) || busy;
        }
    }
    return busy;
}

dbr_time dbr_forwarders_deadline(const struct dbr_core *core)
{
    dbr_time at = DBR_TIME_NEVER;
    for (const struct dbr_forwarder *f = core->directory->forwarders;
         f != NULL && !core->is_fatal; f = f->hh.next) {
        at = dbr_time_min(at, f->deadline);
    }
    return at;
}

void dbr_forwarders_expire(struct dbr_core *core, dbr_time now)
{
    for (struct dbr_forwarder *f = core->directory->forwarders; f != NULL;
         f = f->hh.next) {
        if (f->deadline <= now) {
            f->deadline = DBR_TIME_NEVER;
            dbr_siblings_wake(f->sql);
            dbr_sql_expire(f->sql, now);
        }
    }
}
