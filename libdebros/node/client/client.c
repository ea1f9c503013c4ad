/* The cluster protocol on the side of clients and joining nodes. A client connects to a
 * few members and keeps the connections; one of the members serves it. A joining node
 * asks one member after the other. Both try until the connect timeout; a client that was
 * served once tries for ever. The other side is remote_requests.c. */
#include "client/client.h"

#include <stdio.h>

#include "client/client_hello.h"
#include "client/client_requests.h"
#include "client/client_route.h"
#include "client/leaders.h"
#include "cluster/message.h"
#include "frame/contacts.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/status.h"
#include "messaging/pubsub_link.h"
#include "pubsub/pubsub.h"
#include "sessions/result_cursor.h"
#include "sql/route/streams.h"
#include "sql/route/upstream.h"
#include "sql/router.h"
#include "swarm/swarm.h"

#define SUSPECT_MS   10000 /* a member that was too slow is not preferred for this time */
#define ROOM_MS      1000  /* between two checks for connections that are not needed */
#define EXPLAIN_SIZE 400

static size_t pool_size(const struct dbr_core *core)
{
    /* The join token is given to one member at a time. */
    return dbr_client_is_joiner(core) || core->client->has_code ? 1 : core->config.pool;
}

void dbr_client_redirected(struct dbr_core *core, const struct dbr_peer_id *leader,
                           const struct dbr_multiaddr *addrs, size_t n_addrs,
                           dbr_time now)
{
    for (size_t i = 0; i < n_addrs; i++) {
        struct dbr_peer_id peer;
        if (dbr_multiaddr_peer(&addrs[i], &peer) && dbr_peer_id_equal(&peer, leader)) {
            dbr_contacts_add(core->contacts, &addrs[i]);
        }
    }
    /* The leader may be out of reach, so any other member is better than this one. */
    struct dbr_contact *asked = dbr_contacts_find(core->contacts, &core->route);
    if (asked != NULL) {
        asked->redirects = true;
    }
    core->client->leader = *leader;
    core->client->grow_at = now;
    dbr_client_choose_route(core, now);
}

/* ---- Connections ----------------------------------------------------------------- */

static void dial(struct dbr_core *core, struct dbr_contact *contact, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_REACH, DBR_TIME_NEVER);
    if (op == NULL) {
        contact->until = dbr_time_add(now, core->config.retry_delay_ms);
        return;
    }
    op->peer = contact->peer;
    contact->state = DBR_CONTACT_DIALING;
    contact->dialed_at = now;
    dbr_swarm_set_class(core->swarm, &contact->peer, DBR_PEER_MEMBER, now);
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    size_t n = dbr_contact_addrs(addrs, contact);
    dbr_swarm_connect_any(core->swarm, addrs, n, op->token, now);
}

/* A slow dial can succeed after the next one. A pool of one has no place for both. */
static void greet(struct dbr_core *core, struct dbr_contact *contact, dbr_time now)
{
    const struct dbr_contacts *contacts = core->contacts;
    if (pool_size(core) == 1 && dbr_contacts_active(contacts) >
                                    dbr_contacts_count(contacts, DBR_CONTACT_DIALING)) {
        contact->state = DBR_CONTACT_IDLE;
        contact->until = now;
        dbr_swarm_disconnect(core->swarm, &contact->peer, now);
    } else {
        dbr_client_greet(core, contact, now);
    }
}

void dbr_client_reached(struct dbr_core *core, const struct dbr_peer_id *peer,
                        const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_contact *contact = dbr_contacts_find(core->contacts, peer);
    if (contact == NULL || contact->state != DBR_CONTACT_DIALING) {
        return;
    }
    if (event->status == 0) {
        greet(core, contact, now);
    } else {
        dbr_client_failed(core, contact, event->status, event->reason, event->detail,
                          now);
    }
}

void dbr_client_connected(struct dbr_core *core, const struct dbr_peer_id *peer,
                          dbr_time now)
{
    struct dbr_contact *contact = dbr_contacts_find(core->contacts, peer);
    if (contact != NULL && contact->state == DBR_CONTACT_DIALING) {
        greet(core, contact, now);
    }
}

static void lost(struct dbr_core *core, struct dbr_contact *contact, int status,
                 dbr_time now)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    char why[EXPLAIN_SIZE];
    bool was_greeting = contact->state == DBR_CONTACT_GREETING;
    const char *words = status == DEBROS_EPROTO ? "it is not a node of a debros cluster"
                        : was_greeting
                            ? "it closes connections at once: it may have reached its "
                              "limit of connections, in total or for this key"
                            : "the connection was lost";
    /* A new client tries often, because others will be served quickly and then leave.
     * Clients that stay would flood the member with handshakes for ever. */
    if (was_greeting && !core->client->is_ready) {
        contact->delay_ms = 0;
    }
    snprintf(why, sizeof(why), "%.250s: %s", dbr_client_place(contact, text), words);
    dbr_client_failed(core, contact,
                      status == DEBROS_EPROTO ? status : DEBROS_EUNREACHABLE, 0, why,
                      now);
}

void dbr_client_disconnected(struct dbr_core *core, const struct dbr_peer_id *peer,
                             dbr_time now)
{
    struct dbr_contact *contact = dbr_contacts_find(core->contacts, peer);
    if (contact != NULL && contact->stream != 0) {
        lost(core, contact, DEBROS_EUNREACHABLE, now);
    }
}

bool dbr_client_stream_closed(struct dbr_core *core, const struct dbr_swarm_event *event,
                              dbr_time now)
{
    struct dbr_contact *contact = dbr_contacts_of_stream(core->contacts, event->stream);
    if (contact == NULL) {
        return false;
    }
    lost(core, contact, event->status, now);
    return true;
}

bool dbr_client_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                     const struct dbr_cluster_frame *frame, dbr_time now)
{
    struct dbr_contact *contact = dbr_contacts_of_stream(core->contacts, event->stream);
    struct dbr_operation *op;
    if (contact == NULL) {
        return false;
    }
    core->client->seen = frame->seen != 0 ? frame->seen : core->client->seen;
    switch (frame->kind) {
    case DBR_CLUSTER_HELLO_REPLY:
        dbr_client_recv_hello(core, contact, frame, now);
        break;
    case DBR_CLUSTER_JOIN_REPLY:
        dbr_client_recv_join(core, contact, frame, now);
        break;
    case DBR_CLUSTER_RESPONSE:
        op = dbr_operation_find(core, frame->id);
        if (op != NULL && op->state == DBR_OPERATION_FORWARDED &&
            dbr_peer_id_equal(&op->peer, &contact->peer)) {
            dbr_client_recv_reply(core, op, event->message, now);
        }
        break;
    default:
        dbr_swarm_reset(core->swarm, event->stream, now);
        break;
    }
    return true;
}

/* ---- Time ------------------------------------------------------------------------ */

/* From this time on, another member could do what the present one is too slow for. */
static dbr_time has_choice_at(const struct dbr_core *core)
{
    const struct dbr_contact *present = dbr_contacts_find(core->contacts, &core->route);
    dbr_time at = DBR_TIME_NEVER;
    for (size_t i = 0; present != NULL && i < core->contacts->n; i++) {
        const struct dbr_contact *contact = &core->contacts->items[i];
        if (contact->state == DBR_CONTACT_READY && contact != present &&
            dbr_contact_rank(contact) >= dbr_contact_rank(present)) {
            at = dbr_time_min(at, contact->suspect_until);
        }
    }
    return at;
}

static dbr_time stall_at(const struct dbr_core *core)
{
    dbr_time since = core->group != NULL
                         ? dbr_sql_waits_since(dbr_group_sql_view(core->group))
                         : DBR_TIME_NEVER;
    if (since == DBR_TIME_NEVER) {
        return DBR_TIME_NEVER;
    }
    dbr_time slow_at = dbr_time_add(since, core->config.retry_delay_ms);
    dbr_time choice_at = has_choice_at(core);
    return slow_at > choice_at ? slow_at : choice_at;
}

/* A member can be alive and still be useless, for example on the wrong side of a
 * partition. */
static void turn_from_the_slow(struct dbr_core *core, dbr_time now)
{
    struct dbr_contact *slow = dbr_contacts_find(core->contacts, &core->route);
    if (slow != NULL) {
        slow->suspect_until = dbr_time_add(now, SUSPECT_MS);
        dbr_client_choose_route(core, now);
    }
}

static dbr_time later(dbr_time a, dbr_time b)
{
    return a > b ? a : b;
}

/* From this time on, the pool takes another contact. */
static dbr_time grows_at(const struct dbr_core *core)
{
    return core->is_stopping || core->is_joined
               ? DBR_TIME_NEVER
               : later(core->client->grow_at,
                       dbr_contacts_room_at(core->contacts, pool_size(core)));
}

/* The leader is dialed even if the pool is full. It may be behind a router, so a reserve
 * is closed only when it has answered. */
static struct dbr_contact *lost_leader(const struct dbr_core *core)
{
    struct dbr_contact *leader = dbr_contacts_find(core->contacts, &core->client->leader);
    return leader != NULL && leader->state == DBR_CONTACT_IDLE && pool_size(core) > 1 &&
                   !core->is_stopping
               ? leader
               : NULL;
}

/* The near member is dialed even if the pool is full. It may be down for long, so a
 * reserve is closed only when it has answered. */
static struct dbr_contact *lost_near(const struct dbr_core *core)
{
    return pool_size(core) > 1 && !core->is_stopping &&
                   dbr_router_wants_near(core->router)
               ? dbr_contacts_lost_near(core->contacts)
               : NULL;
}

static bool is_crowded(const struct dbr_core *core)
{
    size_t n = 0;
    for (size_t i = 0; i < core->contacts->n; i++) {
        const struct dbr_contact *contact = &core->contacts->items[i];
        n += contact->state == DBR_CONTACT_READY && !contact->lead.has_place;
    }
    return n > pool_size(core);
}

/* The member has a call, a request or the rest of a result to answer, or it sends pub/sub
 * messages. */
static bool is_at_work(const struct dbr_core *core, const struct dbr_contact *contact)
{
    const struct dbr_operation *op;
    for (op = core->operations->table; op != NULL; op = op->hh.next) {
        if (op->state == DBR_OPERATION_FORWARDED &&
            dbr_peer_id_equal(&op->peer, &contact->peer)) {
            return true;
        }
    }
    return dbr_upstream_is_busy(dbr_group_sql_view(core->group), &contact->peer) ||
           dbr_route_streams_is_busy(dbr_group_sql_view(core->group), &contact->peer) ||
           dbr_result_cursor_reads_from(core, &contact->peer) ||
           dbr_pubsub_has(core->pubsub->machine, &contact->peer);
}

/* Closes a connection that is only a reserve. */
static void drop_reserve(struct dbr_core *core, dbr_time now)
{
    struct dbr_contacts *contacts = core->contacts;
    const struct dbr_contact *near =
        dbr_router_wants_near(core->router) ? dbr_contacts_near(contacts) : NULL;
    struct dbr_contact *reserve = NULL;
    for (size_t i = 0; i < contacts->n && reserve == NULL; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        if (contact->state == DBR_CONTACT_READY && contact != near &&
            !contact->lead.has_place &&
            !dbr_peer_id_equal(&contact->peer, &core->client->leader) &&
            !dbr_peer_id_equal(&contact->peer, &core->client->keeper) &&
            !dbr_peer_id_equal(&contact->peer, &core->route) &&
            !is_at_work(core, contact)) {
            reserve = contact;
        }
    }
    if (reserve == NULL) {
        core->client->grow_at = dbr_time_add(now, ROOM_MS);
        return;
    }
    reserve->state = DBR_CONTACT_IDLE;
    reserve->stream = 0;
    reserve->until = dbr_time_add(now, core->config.retry_delay_ms);
    dbr_swarm_disconnect(core->swarm, &reserve->peer, now);
    dbr_leaders_choose(core, now);
}

static void dial_leaders(struct dbr_core *core, dbr_time now)
{
    struct dbr_peer_id peers[DBR_LEADERS_MAX];
    dbr_client_choose_route(core, now);
    size_t n = dbr_leaders_look(peers, core, now);
    for (size_t i = 0; i < n; i++) {
        dial(core, dbr_contacts_find(core->contacts, &peers[i]), now);
    }
}

static void drop_silent(struct dbr_core *core, dbr_time now)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    for (size_t i = 0; i < core->contacts->n; i++) {
        struct dbr_contact *contact = &core->contacts->items[i];
        if (contact->state == DBR_CONTACT_GREETING && contact->until <= now) {
            dbr_client_drop(core, contact, DEBROS_ETIMEDOUT, 0, now,
                            "%.200s: connected, but no answer",
                            dbr_client_place(contact, text));
        }
    }
}

dbr_time dbr_client_deadline(const struct dbr_core *core)
{
    dbr_time at = core->client->is_ready || core->is_joined
                      ? DBR_TIME_NEVER
                      : dbr_time_min(core->client->connect_by, core->client->fallback_at);
    dbr_time idle = dbr_contacts_deadline(core->contacts);
    if (core->is_fatal) {
        return DBR_TIME_NEVER;
    }
    for (size_t i = 0; i < core->contacts->n; i++) {
        const struct dbr_contact *contact = &core->contacts->items[i];
        if (contact->state == DBR_CONTACT_GREETING) {
            at = dbr_time_min(at, contact->until);
        }
    }
    if (core->is_stopping || core->is_joined) {
        return at;
    }
    at = dbr_time_min(at, later(idle, grows_at(core)));
    const struct dbr_contact *leader = lost_leader(core);
    if (leader != NULL) {
        at = dbr_time_min(at, later(leader->until, core->client->grow_at));
    }
    const struct dbr_contact *near = lost_near(core);
    at = near != NULL ? dbr_time_min(at, near->until) : at;
    at = is_crowded(core) ? dbr_time_min(at, core->client->grow_at) : at;
    at = dbr_time_min(at, dbr_leaders_deadline(core));
    return dbr_time_min(at, stall_at(core));
}

static void give_up(struct dbr_core *core)
{
    char why[EXPLAIN_SIZE];
    const struct dbr_contact *refusal = dbr_contacts_refusal(core->contacts);
    if (refusal != NULL) {
        dbr_core_fatal_for(core, refusal->status, refusal->reason, "%s", refusal->why);
        return;
    }
    dbr_contacts_explain(core->contacts, why, sizeof(why));
    dbr_core_fatal_for(core, DEBROS_EUNREACHABLE, dbr_contacts_reason(core->contacts),
                       "no member could be reached in %u ms: %s", core->config.connect_ms,
                       why);
}

static void act(struct dbr_core *core, dbr_time now)
{
    if (!core->client->is_ready && !core->is_joined && core->client->connect_by <= now) {
        give_up(core);
    }
    if (core->is_fatal) {
        return;
    }
    dbr_client_fall_back(core, now);
    drop_silent(core, now);
    if (stall_at(core) <= now) {
        turn_from_the_slow(core, now);
    }
    if (dbr_leaders_deadline(core) <= now && !core->is_stopping) {
        dial_leaders(core, now);
    }
    struct dbr_contact *next = lost_leader(core);
    if (next != NULL && later(next->until, core->client->grow_at) <= now) {
        dial(core, next, now);
    }
    /* After the leader, because it moves `grow_at` on if it finds no reserve. */
    if (core->client->grow_at <= now && is_crowded(core)) {
        drop_reserve(core, now);
    }
    while (grows_at(core) <= now &&
           (next = dbr_contacts_next(core->contacts, &core->client->leader, now)) !=
               NULL) {
        dial(core, next, now);
    }
    next = lost_near(core);
    if (next != NULL && next->until <= now) {
        dial(core, next, now);
    }
}

void dbr_client_start(struct dbr_core *core, dbr_time now)
{
    core->client->connect_by = dbr_time_add(now, core->config.connect_ms);
    core->client->grow_at = now;
    dbr_client_plan_fallback(core, now);
    for (size_t i = 0; i < core->bootstrap.n - core->config.n_fallback; i++) {
        struct dbr_contact *contact =
            dbr_contacts_add(core->contacts, &core->bootstrap.addrs[i]);
        if (contact != NULL) {
            contact->given = true;
        }
    }
    if (core->contacts->n == 0) {
        dbr_client_set_ready(core); /* there is no member to wait for: ping and identify
                                       work */
    }
    act(core, now);
}

void dbr_client_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_client_deadline(core) <= now) {
        act(core, now);
    }
}

void dbr_client_finish(struct dbr_core *core)
{
    dbr_contacts_finish(core->contacts);
}
