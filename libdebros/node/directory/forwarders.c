#include "directory/forwarders.h"

#include "base/alloc.h"
#include "base/check.h"
#include "dht/link/link.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "discovery/dht_part.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/tenants.h"
#include "sql/route/siblings.h"
#include "sql/router.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define TRUST_MS    30000 /* without an answer of the leader, then a probe looks for it */
#define IDLE_MS     (2 * DBR_ROWS_KEEP_MS) /* no result is open by then */
#define DIAL_MS     250U   /* after the first dial; each pause is twice as long, */
#define DIAL_MAX_MS 10000U /* up to this */

struct dbr_forwarder {
    UT_hash_handle hh;
    uint32_t group;
    struct dbr_sql *sql;
    struct dbr_task task;
    struct dbr_peer_id peer;   /* none: there is no route */
    struct dbr_peer_id leader; /* that has answered last; none: not known */
    bool is_active;            /* it has had a request in the last IDLE_MS */
    bool is_lost;              /* it reaches no replica */
    bool is_in_doubt;          /* the last probe has failed */
    bool has_news;             /* of the directory or the connections */
    bool is_probing;
    size_t n_probes;
    uint32_t dial_pause_ms; /* 0: it has not dialed since it had the leader */
    dbr_time dial_at;
    dbr_time probed_at;
    dbr_time trusted_until;
    dbr_time lost_at;
    dbr_time used_at;
};

struct dbr_forwarder_tasks {
    struct dbr_schedule schedule;
    struct dbr_task *heap[DBR_FORWARDERS_MAX];
};

static struct dbr_forwarder *find(const struct dbr_core *core, uint32_t group)
{
    struct dbr_forwarder *f = NULL;
    HASH_FIND(hh, core->directory->forwarders, &group, sizeof(group), f);
    return f;
}

/* NULL: out of memory, or there are too many. */
static struct dbr_forwarder *allocate(struct dbr_directory_state *state)
{
    if (state->forwarder_tasks == NULL) {
        struct dbr_forwarder_tasks *tasks = dbr_calloc(1, sizeof(*tasks));
        if (tasks == NULL) {
            return NULL;
        }
        dbr_schedule_init(&tasks->schedule, tasks->heap, DBR_COUNT(tasks->heap));
        state->forwarder_tasks = tasks;
    }
    return HASH_COUNT(state->forwarders) < DBR_FORWARDERS_MAX
               ? dbr_calloc(1, sizeof(struct dbr_forwarder))
               : NULL;
}

static struct dbr_sql *make(void *data, uint32_t group)
{
    struct dbr_core *core = data;
    struct dbr_forwarder *f = allocate(core->directory);
    if (f == NULL) {
        return NULL;
    }
    const struct dbr_sql_config config = {.swarm = core->swarm,
                                          .protocol = DBR_PROTOCOL_SQL,
                                          .rng = core->rng,
                                          .self = core->self,
                                          .access = core->access,
                                          .limits.no_leader_ms =
                                              core->config.no_leader_ms,
                                          .limits.slow_ms = core->config.slow_ms,
                                          .logger = core->config.logger,
                                          .now_us = &core->now_us,
                                          .group = group,
                                          .wall_ms = &core->sql_wall_ms,
                                          .task = &f->task};
    if (dbr_sql_create(&f->sql, core->router, &config) != 0) {
        dbr_free(f);
        return NULL;
    }
    f->group = group;
    HASH_ADD(hh, core->directory->forwarders, group, sizeof(f->group), f);
    if (!dbr_hash_added(f)) {
        dbr_sql_destroy(f->sql);
        dbr_free(f);
        return NULL;
    }
    dbr_sql_set_route_keeps_caller(f->sql, true);
    dbr_schedule_add(&core->directory->forwarder_tasks->schedule, &f->task, false);
    dbr_wake(core, DBR_PART_FORWARDERS);
    dbr_wake(core, DBR_PART_DIRECTORY);
    return f->sql;
}

int dbr_forwarders_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    dbr_router_set_maker(core->router, make, core,
                         &core->wakeups->tasks[DBR_PART_FORWARDERS]);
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
    dbr_free(core->directory->forwarder_tasks);
}

void dbr_forwarders_wake(struct dbr_core *core)
{
    for (struct dbr_forwarder *f = core->directory->forwarders; f != NULL;
         f = f->hh.next) {
        if (f->is_active) {
            f->has_news = true;
            dbr_siblings_wake(f->sql);
        }
    }
}

void dbr_forwarders_connection(struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    if (core->directory->forwarders != NULL &&
        (!dbr_swarm_peer_info(core->swarm, peer, &info) || !info.connected ||
         info.cls == DBR_PEER_MEMBER)) {
        for (struct dbr_forwarder *f = core->directory->forwarders; f != NULL;
             f = f->hh.next) {
            if (f->is_active && (f->is_lost || dbr_peer_id_equal(peer, &f->peer) ||
                                 dbr_peer_id_equal(peer, &f->leader))) {
                f->has_news = true;
                dbr_siblings_wake(f->sql);
            }
        }
    }
}

/* ---- The route --------------------------------------------------------------------- */

static bool is_other_assignment(const struct dbr_core *core,
                                const struct dbr_assignment *assignment, uint32_t group)
{
    return assignment->group == group && dbr_assignment_is_live(assignment) &&
           !dbr_peer_id_equal(&assignment->peer, &core->self);
}

static bool serves(const struct dbr_core *core, const struct dbr_assignment *assignment,
                   uint32_t group)
{
    return is_other_assignment(core, assignment, group) &&
           dbr_swarm_is_connected(core->swarm, &assignment->peer) &&
           !dbr_tenants_only_leaves(core, &assignment->peer);
}

/* The connected replicas take turns, the oldest first. NULL: there is none. */
static const struct dbr_peer_id *replica_at(const struct dbr_core *core, uint32_t group,
                                            size_t turn)
{
    const struct dbr_directory *table = &core->directory->table;
    size_t n = 0;
    for (size_t i = 0; i < table->n_assignments; i++) {
        n += serves(core, &table->assignments[i], group);
    }
    turn = n > 0 ? turn % n : 0;
    for (size_t i = 0; i < table->n_assignments; i++) {
        if (serves(core, &table->assignments[i], group) && turn-- == 0) {
            return &table->assignments[i].peer;
        }
    }
    return NULL;
}

/* The member that the directory wants as the leader; else none. */
static struct dbr_peer_id planned_leader(const struct dbr_core *core, uint32_t group)
{
    const struct dbr_directory *table = &core->directory->table;
    const struct dbr_directory_group *row = dbr_directory_find(table, group);
    for (size_t i = 0; row != NULL && i < table->n_assignments; i++) {
        if (table->assignments[i].number == row->leader &&
            is_other_assignment(core, &table->assignments[i], group)) {
            return table->assignments[i].peer;
        }
    }
    return (struct dbr_peer_id){0};
}

static bool reaches(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    return !dbr_peer_id_is_none(peer) && dbr_swarm_is_connected(core->swarm, peer);
}

/* The others also name a leader whose link to this member is cut. On a slow line, the
 * ping waits behind the requests, and a second copy of these would only add to that. */
static bool hears_leader(const struct dbr_core *core, const struct dbr_forwarder *f,
                         dbr_time now)
{
    uint32_t ms = core->config.election_ms;
    if (!dbr_swarm_is_silent(core->swarm, &f->leader, ms, now)) {
        return reaches(core, &f->leader);
    }
    size_t bytes = dbr_sql_unanswered_bytes(f->sql, &f->leader);
    ms += (uint32_t)dbr_time_min(bytes / DBR_FORWARDERS_BYTES_PER_MS, TRUST_MS);
    return !dbr_swarm_is_silent(core->swarm, &f->leader, ms, now);
}

static void choose_peer(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    const struct dbr_peer_id *peer = NULL;
    if (!dbr_directory_has_peer(table, f->group, &f->leader)) {
        f->leader = planned_leader(core, f->group);
    }
    if (hears_leader(core, f, now) && !f->is_in_doubt) {
        peer = &f->leader;
    } else if (reaches(core, &f->peer) &&
               dbr_directory_has_peer(table, f->group, &f->peer)) {
        peer = &f->peer;
    } else {
        peer = replica_at(core, f->group, 0);
    }
    f->lost_at = f->is_lost ? f->lost_at : now;
    f->is_lost = peer == NULL;
    f->has_news = false;
    f->peer = peer != NULL ? *peer : (struct dbr_peer_id){0};
    if (peer != NULL && core->dht->link != NULL) {
        dbr_dht_link_claim(core->dht->link, &f->peer);
    }
}

static dbr_time detour_at(const struct dbr_core *core, const struct dbr_forwarder *f)
{
    return dbr_time_add(f->lost_at, core->config.election_ms);
}

static void route(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    struct dbr_peer_id leader;
    if (dbr_siblings_take_leader(f->sql, &leader)) {
        f->has_news |= f->is_in_doubt || !dbr_peer_id_equal(&leader, &f->leader);
        f->leader = leader;
        f->has_news |=
            !dbr_peer_id_equal(&leader, &f->peer) && hears_leader(core, f, now);
        f->is_in_doubt = false;
        f->trusted_until = dbr_time_add(now, TRUST_MS);
    }
    if (f->has_news) {
        choose_peer(core, f, now);
    }
    if (f->is_lost && detour_at(core, f) <= now) {
        f->peer = *dbr_sql_route_peer(dbr_group_sql_view(core->group));
    }
    dbr_sql_set_route(
        f->sql, dbr_peer_id_is_none(&f->peer) ? DBR_SQL_ROUTE_NONE : DBR_SQL_ROUTE_PEER,
        &f->peer, now);
}

/* ---- Dials ------------------------------------------------------------------------- */

static bool lacks_connection(const struct dbr_forwarder *f)
{
    return f->is_lost || f->is_in_doubt ||
           (!dbr_peer_id_is_none(&f->leader) && !dbr_peer_id_equal(&f->leader, &f->peer));
}

static void connect_to(struct dbr_core *core, const struct dbr_peer_id *peer,
                       dbr_time now)
{
    struct dbr_multiaddr addr = {0};
    if (!dbr_peer_id_is_none(peer) && !dbr_swarm_is_connected(core->swarm, peer)) {
        dbr_multiaddr_set_peer(&addr, peer);
        dbr_swarm_connect(core->swarm, &addr, 0, now);
    }
}

/* First only the leader, so that a group in use costs one connection. */
static void dial(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    bool is_first = f->dial_pause_ms == 0 && !dbr_peer_id_is_none(&f->leader);
    bool needs_any = f->is_in_doubt || (f->is_lost && !is_first);
    connect_to(core, &f->leader, now);
    for (size_t i = 0; needs_any && i < table->n_assignments; i++) {
        if (is_other_assignment(core, &table->assignments[i], f->group)) {
            connect_to(core, &table->assignments[i].peer, now);
        }
    }
    uint32_t pause = f->dial_pause_ms == 0 ? DIAL_MS : 2 * f->dial_pause_ms;
    uint32_t most = f->is_lost || f->is_in_doubt ? core->config.election_ms : DIAL_MAX_MS;
    f->dial_pause_ms = pause < most ? pause : most;
    f->dial_at = dbr_time_add(now, f->dial_pause_ms);
}

static dbr_time dial_deadline(const struct dbr_core *core, const struct dbr_forwarder *f)
{
    if (dbr_sql_count_pending(f->sql) == 0 || !lacks_connection(f) || core->is_stopping) {
        return DBR_TIME_NEVER;
    }
    bool is_urgent =
        (f->is_lost || f->is_in_doubt) && f->dial_pause_ms > core->config.election_ms;
    return f->dial_pause_ms == 0 || is_urgent ? 0 : f->dial_at;
}

/* ---- Probes ------------------------------------------------------------------------ */

static void doubt_directory(struct dbr_core *core)
{
    core->directory->is_doubted = true;
    dbr_wake(core, DBR_PART_DIRECTORY);
}

/* The machine has noted the leader, as for any answer. */
static void probed(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_forwarder *f = find(core, (uint32_t)op->id);
    dbr_assert(f != NULL && f->is_probing);
    f->is_probing = false;
    f->is_in_doubt = dbr_question_rows(reply) == NULL;
    if (f->is_in_doubt) {
        doubt_directory(core);
    } else {
        f->peer = reply->by; /* this one reaches the leader */
        f->has_news = true;
        dbr_sql_close_directs(f->sql, now);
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
    dbr_assert(f->is_active && !f->is_probing);
    f->probed_at = now;
    /* The requests wait for that one already. */
    if (peer != NULL && !f->is_in_doubt && dbr_peer_id_equal(peer, &f->peer)) {
        peer = replica_at(core, f->group, f->n_probes++);
    }
    if (peer == NULL) {
        doubt_directory(core);
        return;
    }
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    f->is_probing =
        op != NULL &&
        dbr_router_probe(core->router, op->token, peer, &read,
                         dbr_time_add(now, core->config.election_ms), now) == 0;
    if (f->is_probing) {
        op->id = f->group;
        op->answered = probed;
    } else {
        dbr_operation_destroy(core, op);
    }
}

/* While requests wait: if the leader has not answered for long, or one of them waits long
 * or was sent back. */
static dbr_time probe_deadline(const struct dbr_core *core, const struct dbr_forwarder *f)
{
    if (f->is_probing || dbr_sql_count_pending(f->sql) == 0) {
        return DBR_TIME_NEVER;
    }
    dbr_time pause = core->config.election_ms / 2;
    dbr_time at =
        dbr_time_min(f->trusted_until, dbr_time_add(dbr_sql_silent_since(f->sql), pause));
    at = f->is_lost || dbr_sql_is_sent_back(f->sql) ? 0 : at;
    dbr_time earliest = f->n_probes == 0 ? 0 : dbr_time_add(f->probed_at, pause);
    return at > earliest ? at : earliest;
}

/* ---- Turns ------------------------------------------------------------------------- */

/* The first answer names the leader, so a probe can wait. */
static void activate(const struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    dbr_time soon = dbr_time_add(now, core->config.election_ms);
    if (dbr_time_add(f->used_at, core->config.election_ms) < now &&
        f->trusted_until < soon) {
        f->trusted_until = soon;
    }
    f->has_news |= !f->is_active;
    f->is_active = true;
    f->used_at = now;
}

static void rest(struct dbr_forwarder *f, dbr_time now)
{
    f->is_active = f->is_lost = f->is_in_doubt = false;
    f->peer = (struct dbr_peer_id){0};
    f->dial_pause_ms = 0;
    dbr_sql_set_route(f->sql, DBR_SQL_ROUTE_NONE, NULL, now);
    dbr_sql_close_directs(f->sql, now);
}

static void steer(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now)
{
    if (dbr_sql_count_pending(f->sql) > 0) {
        activate(core, f, now);
    } else if (f->is_active && dbr_time_add(f->used_at, IDLE_MS) <= now) {
        rest(f, now);
    }
    if (!f->is_active) {
        return;
    }
    route(core, f, now);
    if (!lacks_connection(f)) {
        f->dial_pause_ms = 0;
    } else if (dial_deadline(core, f) <= now) {
        dial(core, f, now);
    }
    if (probe_deadline(core, f) <= now) {
        probe(core, f, now);
    }
}

static bool pump(struct dbr_core *core, struct dbr_forwarder *f, dbr_time now,
                 dbr_answer_cb take)
{
    struct dbr_sql_event event;
    bool busy = false;
    steer(core, f, now);
    dbr_sql_flush(f->sql, now);
    if (!f->is_active && dbr_sql_count_pending(f->sql) > 0) {
        dbr_siblings_wake(f->sql); /* the flush has made a request */
    }
    while (dbr_sql_poll(f->sql, &event)) {
        dbr_assert(event.type == DBR_SQL_DONE);
        take(core, &event, now);
        busy = true;
    }
    return busy;
}

static struct dbr_schedule *schedule_of(const struct dbr_core *core)
{
    struct dbr_forwarder_tasks *tasks = core->directory->forwarder_tasks;
    return tasks != NULL && !core->is_fatal ? &tasks->schedule : NULL;
}

static struct dbr_forwarder *owner_of(struct dbr_task *task)
{
    return DBR_CONTAINER_OF(task, struct dbr_forwarder, task);
}

bool dbr_forwarders_pump(struct dbr_core *core, dbr_time now, dbr_answer_cb take)
{
    struct dbr_schedule *schedule = schedule_of(core);
    bool busy = false;
    for (size_t n = schedule != NULL ? schedule->n_ready : 0; n > 0 && !core->is_fatal;
         n--) {
        busy = pump(core, owner_of(dbr_schedule_take_ready(schedule)), now, take) || busy;
    }
    return busy;
}

static dbr_time deadline_of(const struct dbr_core *core, const struct dbr_forwarder *f)
{
    dbr_time at = dbr_time_min(dbr_sql_deadline(f->sql), probe_deadline(core, f));
    at = dbr_time_min(at, dial_deadline(core, f));
    if (f->is_active && dbr_sql_count_pending(f->sql) == 0) {
        at = dbr_time_min(at, dbr_time_add(f->used_at, IDLE_MS));
    }
    return at;
}

dbr_time dbr_forwarders_deadline(const struct dbr_core *core)
{
    struct dbr_schedule *schedule = schedule_of(core);
    struct dbr_task *task = NULL;
    if (schedule == NULL) {
        return DBR_TIME_NEVER;
    }
    while ((task = dbr_schedule_untimed(schedule)) != NULL) {
        dbr_task_set_deadline(task, deadline_of(core, owner_of(task)));
    }
    return dbr_schedule_deadline(schedule);
}

void dbr_forwarders_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_task *task = NULL;
    if (dbr_forwarders_deadline(core) > now) {
        return;
    }
    while ((task = dbr_schedule_take_due(schedule_of(core), now)) != NULL) {
        dbr_siblings_wake(owner_of(task)->sql);
        dbr_sql_expire(owner_of(task)->sql, now);
    }
}
