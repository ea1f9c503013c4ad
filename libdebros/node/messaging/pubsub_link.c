/* Connects pub/sub to the swarm: the streams, the messages on them, and the requests of
 * the application. Between two hubs, the one with the smaller id opens the stream. A
 * leaf opens one to one hub, and a client to one member. */
#include "messaging/pubsub_link.h"

#include "base/event.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "cluster/members/members.h"
#include "dht/link/link.h"
#include "discovery/dht_part.h"
#include "frame/contacts.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "membership/group_view.h"
#include "membership/hubs.h"
#include "membership/membership.h"
#include "membership/tenants.h"
#include "messaging/pubsub_rights.h"
#include "pubsub/pubsub.h"
#include "pubsub/wire/message.h"
#include "swarm/swarm.h"

#define RETRY_MS 500 /* wait after a stream has ended */
#define DIAL_MS  2000 /* a leaf waits so long for a connection to a hub */

static const char nobody_serves[] =
    "no connected member offers pub/sub: update the members to version 0.7 or later";

/* ---- Life ------------------------------------------------------------------------ */

static int send_frame(void *user, uint64_t stream, debros_bytes frame, dbr_time now)
{
    struct dbr_core *core = user;
    return dbr_swarm_send(core->swarm, stream, frame, now);
}

static void reset(void *user, uint64_t stream, dbr_time now)
{
    struct dbr_core *core = user;
    dbr_swarm_reset(core->swarm, stream, now);
}

static bool flush(void *user, uint64_t stream, dbr_time now)
{
    struct dbr_core *core = user;
    return dbr_swarm_flush(core->swarm, stream, now);
}

/* Removes a hub from the silent ones. False: it was not among them. */
static bool take_silent(struct dbr_pubsub_link *link, const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < link->n_silent; i++) {
        if (dbr_peer_id_equal(&link->silent[i], peer)) {
            link->silent[i] = link->silent[--link->n_silent];
            return true;
        }
    }
    return false;
}

static void silent(void *user, uint64_t stream, const struct dbr_peer_id *peer,
                   dbr_time now)
{
    struct dbr_core *core = user;
    struct dbr_pubsub_link *link = core->pubsub;
    if (!dbr_swarm_probe(core->swarm, stream, DBR_PUBSUB_SILENT_MS, now)) {
        return; /* the connection is only slow */
    }
    if (link->is_leaf) {
        dbr_swarm_reset(core->swarm, stream, now);
    } else if (!dbr_hubs_is_leaf(core, peer)) {
        (void)take_silent(link, peer);
        link->n_silent %= DBR_PUBSUB_SILENT_MAX;
        link->silent[link->n_silent++] = *peer;
    }
}

static void rights_changed(struct dbr_core *core, const struct dbr_access *old,
                           dbr_time now)
{
    dbr_pubsub_access_changed(core->pubsub->machine, old, now);
}

static void classes_changed(struct dbr_core *core)
{
    core->pubsub->gossip.has_new_rights = true;
}

static void namespace_dropped(struct dbr_core *core, const char *name)
{
    dbr_pubsub_forget(core->pubsub->machine, dbr_bytes_str(name));
}

const struct dbr_membership_listener dbr_pubsub_link_listener = {
    .members_changed = dbr_pubsub_link_changed,
    .rights_changed = rights_changed,
    .classes_changed = classes_changed,
    .namespace_dropped = namespace_dropped,
};

int dbr_pubsub_link_create(struct dbr_core *core, dbr_time now)
{
    struct dbr_pubsub_config config = {
        .self = core->self,
        .is_client = core->config.mode == DBR_CORE_CLIENT,
        .wire = {core, send_frame, reset, silent, flush},
        .check = dbr_pubsub_rights_check,
        .refused = dbr_pubsub_rights_refused,
        .refresh = dbr_pubsub_rights_refresh,
        .access = core->access,
        .logger = core->config.logger,
    };
    dbr_pubsub_limits_default(&config.limits);
    core->pubsub->look_at = core->pubsub->rights.until = DBR_TIME_NEVER;
    core->pubsub->raw.seen = (struct dbr_gossip_seen){.max = DBR_GOSSIP_SEEN_MAX,
                                                      .ttl_ms = DBR_GOSSIP_SEEN_MS};
    return dbr_pubsub_create(&core->pubsub->machine, &config, core->rng, now);
}

void dbr_pubsub_link_destroy(struct dbr_core *core)
{
    dbr_pubsub_destroy(core->pubsub->machine);
    dbr_gossip_seen_finish(&core->pubsub->raw.seen);
}

/* ---- Whom to have a stream with -------------------------------------------------- */

static bool speaks(const struct dbr_peer_info *info)
{
    for (size_t i = 0; i < info->n_protocols; i++) {
        if (strcmp(info->protocols[i], DBR_PROTOCOL_PUBSUB_ID) == 0) {
            return true;
        }
    }
    return false;
}

static void open_to(struct dbr_core *core, const struct dbr_peer_id *peer,
                    enum dbr_pubsub_peer kind, dbr_time now)
{
    DBR_FAILPOINT("core.pubsub_link.open_to");
    uint64_t stream;
    if (dbr_swarm_open(core->swarm, &stream, peer, DBR_PROTOCOL_PUBSUB, now) == 0) {
        dbr_pubsub_opened(core->pubsub->machine, stream, peer, kind, now);
    } else {
        core->pubsub->look_at = dbr_time_add(now, RETRY_MS);
    }
}

static bool can_open(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(core->swarm, peer, &info) && info.connected &&
           speaks(&info);
}

static void look_for_neighbours(struct dbr_core *core, dbr_time now)
{
    for (size_t i = 0, n = dbr_hubs_count(core); i < n; i++) {
        const struct dbr_peer_id *peer = &core->membership->members.items[i].peer;
        if (dbr_pubsub_has(core->pubsub->machine, peer)) {
            continue;
        }
        bool is_ours = take_silent(core->pubsub, peer) ||
                       memcmp(&core->self, peer, sizeof(*peer)) < 0;
        if (is_ours && can_open(core, peer)) {
            open_to(core, peer, DBR_PUBSUB_MEMBER, now);
        }
    }
}

static void dial_next_hub(struct dbr_core *core, dbr_time now)
{
    struct dbr_pubsub_link *link = core->pubsub;
    const struct dbr_member *hubs = core->membership->members.items;
    struct dbr_multiaddr addr = {0};
    link->hub =
        hubs[dbr_hubs_next(hubs, dbr_hubs_count(core), &core->self, &link->hub)].peer;
    link->dial_until = dbr_time_add(now, DIAL_MS);
    dbr_multiaddr_set_peer(&addr, &link->hub);
    dbr_swarm_connect(core->swarm, &addr, 0, now); /* identify brings the next look */
}

/* A leaf stays with its hub until the stream ends. */
static void look_for_hub(struct dbr_core *core, dbr_time now)
{
    struct dbr_pubsub_link *link = core->pubsub;
    if (dbr_pubsub_has_server(link->machine)) {
        return;
    }
    if (link->opened_at != 0 && now < link->opened_at + RETRY_MS) {
        link->look_at = link->opened_at + RETRY_MS;
        return;
    }
    if (now >= link->dial_until) {
        dial_next_hub(core, now);
    }
    if (!can_open(core, &link->hub)) {
        link->look_at = link->dial_until;
        return;
    }
    link->dial_until = 0;
    link->opened_at = now;
    dbr_dht_link_claim(core->dht->link, &link->hub);
    open_to(core, &link->hub, DBR_PUBSUB_SERVER, now);
}

/* Prefers the member that serves the other requests of this client. */
static void look_for_host(struct dbr_core *core, dbr_time now)
{
    const struct dbr_contact *best = NULL;
    bool may_come = false; /* a member has not announced its services yet */
    bool is_ready = false;
    if (!dbr_pubsub_is_used(core->pubsub->machine) ||
        dbr_pubsub_has_server(core->pubsub->machine)) {
        return;
    }
    for (size_t i = 0; i < core->contacts->n; i++) {
        const struct dbr_contact *contact = &core->contacts->items[i];
        struct dbr_peer_info info;
        if (contact->state != DBR_CONTACT_READY ||
            !dbr_swarm_peer_info(core->swarm, &contact->peer, &info)) {
            continue;
        }
        is_ready = true;
        may_come = may_come || info.n_protocols == 0;
        if (speaks(&info) &&
            (best == NULL || dbr_peer_id_equal(&contact->peer, &core->route))) {
            best = contact;
        }
    }
    if (best != NULL) {
        open_to(core, &best->peer, DBR_PUBSUB_SERVER, now);
    } else if (is_ready && !may_come) {
        dbr_pubsub_give_up(core->pubsub->machine, DEBROS_EUNREACHABLE, nobody_serves,
                           now);
    }
}

static void look(struct dbr_core *core, dbr_time now)
{
    core->pubsub->look_at = DBR_TIME_NEVER;
    if ((core->is_stopping && !core->stop.has_messages) || core->is_fatal) {
        return;
    }
    if (core->config.mode == DBR_CORE_CLIENT) {
        look_for_host(core, now);
    } else if (core->pubsub->is_leaf) {
        look_for_hub(core, now);
    } else {
        look_for_neighbours(core, now);
    }
}

void dbr_pubsub_link_changed(struct dbr_core *core, dbr_time now)
{
    struct dbr_pubsub_link *link = core->pubsub;
    if (core->config.mode == DBR_CORE_MEMBER) {
        size_t n = dbr_hubs_count(core);
        link->is_leaf = dbr_hubs_is_leaf(core, &core->self);
        dbr_pubsub_set_leaf(link->machine, link->is_leaf, now);
        dbr_pubsub_expect(link->machine, n > 0 && !link->is_leaf ? n - 1 : 0, now);
    }
    link->look_at = now;
}

void dbr_pubsub_link_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                                dbr_time now)
{
    if (core->pubsub->is_leaf) { /* a hub dials again if its leaf does not answer */
        dbr_pubsub_verify(core->pubsub->machine, peer, now);
    }
    dbr_gossip_link_identified(core, peer, now);
    core->pubsub->look_at = now;
}

debros_check dbr_pubsub_link_health(const struct dbr_core *core)
{
    bool is_leaf = core->pubsub->is_leaf;
    size_t n = dbr_hubs_count(core);
    debros_check check = {.name = "hubs",
                          .unit = "members",
                          .value = !is_leaf,
                          .limit = is_leaf ? 1 : n / 2 + 1,
                          .is_floor = true,
                          .reason = ""};
    for (size_t i = 0; i < n; i++) {
        check.value += dbr_pubsub_has(core->pubsub->machine,
                                      &core->membership->members.items[i].peer);
    }
    if (check.value < check.limit) {
        check.state = DEBROS_DEGRADED;
        check.reason = is_leaf ? "this leaf reaches no hub: pub/sub messages wait"
                               : "at least half of the pub/sub hubs do not answer: "
                                 "remove members that are gone (debros cluster remove)";
    }
    return check;
}

/* ---- The swarm ------------------------------------------------------------------- */

static void accept(struct dbr_core *core, const struct dbr_swarm_event *event,
                   dbr_time now)
{
    struct dbr_peer_info info = {0};
    dbr_swarm_peer_info(core->swarm, &event->peer, &info);
    enum dbr_pubsub_peer kind = DBR_PUBSUB_CLIENT;
    if (info.cls == DBR_PEER_MEMBER && dbr_tenants_only_leaves(core, &event->peer)) {
        dbr_swarm_reset(core->swarm, event->stream, now);
        return;
    }
    if (info.cls == DBR_PEER_MEMBER) {
        bool are_hubs = !core->pubsub->is_leaf && !dbr_hubs_is_leaf(core, &event->peer);
        kind = are_hubs ? DBR_PUBSUB_MEMBER : DBR_PUBSUB_LEAF;
    }
    dbr_pubsub_opened(core->pubsub->machine, event->stream, &event->peer, kind, now);
}

void dbr_pubsub_link_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now)
{
    dbr_wake(core, DBR_PART_PUBSUB);
    switch (event->type) {
    case DBR_SWARM_STREAM_OPENED:
        accept(core, event, now);
        break;
    case DBR_SWARM_STREAM_MESSAGE:
        if (dbr_pubsub_recv(core->pubsub->machine, event->stream, event->message, now) !=
            0) {
            char peer[DBR_PEER_ID_TEXT_SIZE];
            dbr_peer_id_text(&event->peer, peer);
            dbr_log_peer(core->config.logger, DEBROS_LOG_WARN, "pubsub", peer,
                         "a malformed message of %s", peer);
            dbr_swarm_reset(core->swarm, event->stream, now);
        }
        break;
    case DBR_SWARM_STREAM_WRITABLE:
        dbr_pubsub_writable(core->pubsub->machine, event->stream, now);
        break;
    case DBR_SWARM_STREAM_FINISHED:
        dbr_swarm_reset(core->swarm, event->stream, now);
        break;
    default:
        dbr_pubsub_closed(core->pubsub->machine, event->stream, now);
        core->pubsub->look_at =
            dbr_time_min(core->pubsub->look_at,
                         dbr_time_add(now, core->pubsub->is_leaf ? 0 : RETRY_MS));
        break;
    }
}

/* ---- The application ------------------------------------------------------------- */

static int subscribe(struct dbr_core *core, struct dbr_operation *op, const char **why,
                     dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_pubsub_wish wish = request->wish;
    /* pass_on() unwraps each raw message. */
    wish.takes_series = wish.takes_series && strcmp(request->ns, DBR_RAW_NAMESPACE) != 0;
    if (!dbr_peer_id_is_none(&request->as)) {
        wish.key = request->as;
        wish.block_events = 0; /* it would stop the publishers of all other keys */
    }
    if (!dbr_pubsub_key_has_share(core->pubsub->machine, &wish.key)) {
        request->reason = DEBROS_REASON_QUOTA;
        *why = "this key has its whole share of the subscriptions of this member";
        return DEBROS_ELIMIT;
    }
    return dbr_pubsub_subscribe(core->pubsub->machine, op->token, request->feed,
                                request->ns, request->target, &wish, why, now);
}

static int run(struct dbr_core *core, struct dbr_operation *op, const char **why,
               dbr_time now)
{
    const struct dbr_request *request = op->request;
    uint64_t token = op->token;
    int err = strcmp(request->ns, DEBROS_RAW_TOPICS) == 0
                  ? dbr_raw_wrap(core, op->request, why)
                  : 0;
    if (err != 0) {
        return err;
    }
    switch (request->type) {
    case DBR_REQUEST_SUBSCRIBE:
        return subscribe(core, op, why, now);
    case DBR_REQUEST_PUBLISH:
        return dbr_pubsub_publish(core->pubsub->machine, token, &request->as, request->ns,
                                  request->posts, request->n_posts, why, now);
    case DBR_REQUEST_ASK:
        return dbr_pubsub_ask(core->pubsub->machine, token, &request->as, request->ns,
                              request->posts, why, now);
    default:
        return dbr_pubsub_topics(core->pubsub->machine, token, request->ns, why, now);
    }
}

static void cancel(struct dbr_core *core, struct dbr_operation *op)
{
    if (op->state == DBR_OPERATION_TELLING) {
        dbr_wake(core, DBR_PART_PUBSUB);
        dbr_pubsub_cancel(core->pubsub->machine, op->token, core->now);
        if (op->request->type == DBR_REQUEST_SUBSCRIBE) { /* its DONE may be on the way */
            dbr_pubsub_unsubscribe(core->pubsub->machine, op->request->feed, core->now);
        }
    }
}

void dbr_pubsub_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const char *why = NULL;
    int err;
    bool is_client = core->config.mode == DBR_CORE_CLIENT;
    if (op->request->type == DBR_REQUEST_PUBLISH && op->request->n_posts == 0) {
        dbr_operation_done(core, op, 0, NULL, now);
        return;
    }
    dbr_wake(core, DBR_PART_PUBSUB);
    op->state = DBR_OPERATION_TELLING;
    op->finish = cancel;
    if (is_client && core->contacts->n == 0) {
        err = DEBROS_ESTATE;
        why = "this client has no address of a member: add one to its configuration";
    } else if (dbr_group_is_surely_cut_off(core)) {
        err = DEBROS_EUNREACHABLE;
        why = DBR_MEMBER_IS_REMOVED;
    } else {
        err = run(core, op, &why, now);
    }
    if (err == DEBROS_ELIMIT && op->request->type == DBR_REQUEST_SUBSCRIBE &&
        !dbr_pubsub_has_share(core->pubsub->machine, op->request->ns)) {
        op->request->reason = DEBROS_REASON_QUOTA;
    }
    if (err != 0) {
        op->state = DBR_OPERATION_RUNNING;
        dbr_operation_done(core, op, err, why, now);
    } else if (is_client && !dbr_pubsub_has_server(core->pubsub->machine)) {
        core->pubsub->look_at = now;
    }
}

void dbr_pubsub_link_refuse(struct dbr_core *core, int status, const char *why,
                            dbr_time now)
{
    dbr_wake(core, DBR_PART_PUBSUB);
    dbr_pubsub_end_local(core->pubsub->machine, DBR_GOSSIP_FIRST_FEED, status, why, now);
}

static int copy_topics(struct dbr_request *request, const struct dbr_pubsub_event *event)
{
    debros_topic *topics =
        dbr_arena_calloc(&request->arena, event->n_topics + 1, sizeof(*topics));
    for (size_t i = 0; topics != NULL && i < event->n_topics; i++) {
        const struct dbr_topic_count *from = &event->topics[i];
        topics[i].peers = from->peers;
        topics[i].group = dbr_arena_strndup(
            &request->arena, (const char *)from->group.data, from->group.len);
        char *pattern = dbr_arena_strndup(
            &request->arena, (const char *)from->pattern.data, from->pattern.len);
        if (pattern != NULL && strcmp(request->ns, DBR_RAW_NAMESPACE) == 0) {
            dbr_raw_unescape(pattern);
        }
        topics[i].pattern = pattern;
        topics = topics[i].pattern != NULL && topics[i].group != NULL ? topics : NULL;
    }
    request->topics = topics;
    request->n_topics = topics != NULL ? event->n_topics : 0;
    return topics != NULL ? 0 : DEBROS_ENOMEM;
}

static void done(struct dbr_core *core, const struct dbr_pubsub_event *event,
                 dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, event->token);
    int status = event->status;
    if (op != NULL) {
        struct dbr_request *request = op->request;
        request->subscribers = event->subscribers;
        request->peers_reached = event->peers;
        request->reply = event->event;
        if (event->refusal != NULL) {
            request->reason = DEBROS_REASON_MISSING_ROLE;
        } else if (status == DEBROS_ELIMIT && request->type == DBR_REQUEST_SUBSCRIBE) {
            request->reason = DEBROS_REASON_QUOTA;
        }
        if (status == 0 && request->type == DBR_REQUEST_TOPICS) {
            status = copy_topics(request, event);
        }
        op->state = DBR_OPERATION_RUNNING; /* nothing is left that could be canceled */
        dbr_operation_done(core, op, status, event->detail, now);
    } else {
        dbr_event_destroy(event->event);
    }
    dbr_free(event->topics);
    dbr_free(event->refusal);
}

static void pass_on(struct dbr_core *core, struct dbr_event *event, dbr_time now)
{
    const debros_message *message = event->event.message;
    struct dbr_effect effect = {.type = DBR_CORE_EVENT, .event = event};
    if (message != NULL && strcmp(message->ns, DBR_RAW_NAMESPACE) == 0 &&
        !dbr_raw_unwrap(&core->pubsub->raw, event, now)) {
        dbr_pubsub_drained(core->pubsub->machine, event->event.feed, 1, event->size, now);
        dbr_event_destroy(event);
    } else {
        dbr_core_effect(core, &effect);
    }
}

bool dbr_pubsub_link_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_pubsub_event event;
    bool busy = dbr_pubsub_rights_pump(core, now);
    while (dbr_pubsub_poll(core->pubsub->machine, &event)) {
        busy = true;
        if (dbr_gossip_link_take(core, &event, now)) {
            dbr_wake(core, DBR_PART_GOSSIP);
            continue;
        }
        if (event.type == DBR_PUBSUB_DONE) {
            done(core, &event, now);
        } else {
            pass_on(core, event.event, now);
        }
    }
    if (core->stop.has_messages) {
        bool is_flushed = dbr_gossip_link_flush(core, now);
        is_flushed = dbr_pubsub_flush(core->pubsub->machine, now) && is_flushed;
        core->stop.has_messages = !is_flushed;
    }
    return busy;
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_pubsub_link_deadline(const struct dbr_core *core)
{
    return dbr_time_min(dbr_pubsub_deadline(core->pubsub->machine),
                        dbr_time_min(core->pubsub->look_at, core->pubsub->rights.until));
}

void dbr_pubsub_link_expire(struct dbr_core *core, dbr_time now)
{
    if (core->pubsub->look_at <= now) {
        dbr_wake_all(core); /* it may dial a hub */
        look(core, now);
    }
    (void)dbr_pubsub_rights_pump(core, now);
    dbr_pubsub_expire(core->pubsub->machine, now);
}
