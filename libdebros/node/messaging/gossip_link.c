#include "messaging/gossip_link.h"

#include "base/alloc.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "frame/wake.h"
#include "messaging/pubsub_link.h"
#include "messaging/raw_topics.h"
#include "swarm/swarm.h"

#define LIST_MS         500
#define LIST_TIMEOUT_MS 5000
/* No request and no feed of the application has such numbers. */
#define LIST_TOKEN UINT64_MAX

/* ---- What the machine needs -------------------------------------------------------- */

static uint64_t open_stream(void *user, const struct dbr_peer_id *peer,
                            enum dbr_gossip_version version, dbr_time now)
{
    struct dbr_core *core = user;
    uint64_t stream;
    return dbr_swarm_open(core->swarm, &stream, peer,
                          DBR_PROTOCOL_MESHSUB_1_0 + (uint32_t)version, now) == 0
               ? stream
               : 0;
}

static int send_rpc(void *user, uint64_t stream, debros_bytes rpc, dbr_time now)
{
    struct dbr_core *core = user;
    return dbr_swarm_send(core->swarm, stream, rpc, now);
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

static bool may(void *user, const struct dbr_peer_id *peer, enum dbr_gossip_right right)
{
    debros_detail why;
    return dbr_pubsub_rights_check(user, peer,
                                   right == DBR_GOSSIP_READ ? DBR_PUBSUB_TO_SUBSCRIBE
                                                            : DBR_PUBSUB_TO_PUBLISH,
                                   dbr_bytes_str(DBR_RAW_NAMESPACE), &why) == 0;
}

static bool deliver(void *user, const struct dbr_gossip_message *message, dbr_time now)
{
    struct dbr_core *core = user;
    char word[DBR_TOPIC_MAX + 1];
    const debros_post post = {.topic = word, .payload = message->bytes};
    return dbr_raw_escape(word, message->topic) &&
           dbr_pubsub_inject(core->pubsub->machine, DBR_RAW_NAMESPACE, &post, now) == 0;
}

static uint64_t subscribe(void *user, debros_bytes topic, dbr_time now)
{
    struct dbr_pubsub_link *link = ((struct dbr_core *)user)->pubsub;
    const struct dbr_pubsub_wish wish = {0};
    debros_feed feed = DBR_GOSSIP_FIRST_FEED + link->gossip.n_feeds++;
    char word[DBR_TOPIC_MAX + 1];
    const char *why;
    return dbr_raw_escape(word, topic) &&
                   dbr_pubsub_subscribe(link->machine, 0, feed, DBR_RAW_NAMESPACE, word,
                                        &wish, &why, now) == 0
               ? feed
               : 0;
}

static void unsubscribe(void *user, uint64_t handle, dbr_time now)
{
    struct dbr_core *core = user;
    dbr_pubsub_unsubscribe(core->pubsub->machine, handle, now);
}

/* ---- Peers ------------------------------------------------------------------------- */

int dbr_gossip_link_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    for (uint32_t i = DBR_PROTOCOL_MESHSUB_1_0;
         core->config.disable_gossipsub && i <= DBR_PROTOCOL_MESHSUB_1_2; i++) {
        dbr_swarm_offer(core->swarm, i, false);
    }
    return 0;
}

void dbr_gossip_link_destroy(struct dbr_core *core)
{
    dbr_gossip_destroy(core->pubsub->gossip.machine);
}

static void meet(struct dbr_core *core, const struct dbr_peer_id *peer,
                 enum dbr_gossip_version version, uint64_t stream, dbr_time now)
{
    const struct dbr_gossip_config config = {.user = core,
                                             .open = open_stream,
                                             .send = send_rpc,
                                             .reset = reset,
                                             .may = may,
                                             .deliver = deliver,
                                             .subscribe = subscribe,
                                             .unsubscribe = unsubscribe,
                                             .flush = flush};
    struct dbr_gossip_link *link = &core->pubsub->gossip;
    struct dbr_peer_info info = {0};
    if (link->machine == NULL &&
        dbr_gossip_create(&link->machine, &config, core->rng) != 0) {
        dbr_swarm_reset(core->swarm, stream, now);
        return;
    }
    dbr_swarm_peer_info(core->swarm, peer, &info);
    dbr_gossip_meet(link->machine, peer, version, info.agent, stream, now);
}

/* Nodes of libdebros do not start gossipsub with each other. */
void dbr_gossip_link_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                                dbr_time now)
{
    static const char *const ids[] = {DBR_PROTOCOL_MESHSUB_ID(0),
                                      DBR_PROTOCOL_MESHSUB_ID(1),
                                      DBR_PROTOCOL_MESHSUB_ID(2)};
    struct dbr_peer_info info;
    int best = -1;
    if (!dbr_swarm_is_offered(core->swarm, DBR_PROTOCOL_MESHSUB_1_0) ||
        !dbr_swarm_peer_info(core->swarm, peer, &info)) {
        return;
    }
    for (size_t i = 0; i < info.n_protocols; i++) {
        if (strcmp(info.protocols[i], DBR_PROTOCOL_PUBSUB_ID) == 0) {
            return;
        }
        for (int version = best + 1; version <= DBR_GOSSIP_1_2; version++) {
            best = strcmp(info.protocols[i], ids[version]) == 0 ? version : best;
        }
    }
    if (best >= 0) {
        meet(core, peer, (enum dbr_gossip_version)best, 0, now);
    }
}

bool dbr_gossip_link_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_gossip_link *link = &core->pubsub->gossip;
    struct dbr_peer_info info;
    bool is_due = link->has_new_rights && link->machine != NULL;
    link->has_new_rights = false;
    for (size_t i = 0;
         is_due && dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        dbr_gossip_link_identified(core, &info.id, now);
    }
    return is_due;
}

static void recv(struct dbr_core *core, const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_gossip *machine = core->pubsub->gossip.machine;
    char peer[DBR_PEER_ID_TEXT_SIZE];
    if (event->n_too_large > 0) {
        dbr_peer_id_text(&event->peer, peer);
        dbr_log_peer(core->config.logger, DEBROS_LOG_WARN, "gossip", peer,
                     "a message of %s is dropped: it has more than %u bytes", peer,
                     DBR_GOSSIP_RPC_MAX);
        dbr_gossip_too_large(machine, &event->peer, event->n_too_large);
    }
    dbr_gossip_recv(machine, &event->peer, event->stream, event->message, now);
}

/* If the swarm has reset the stream of js-libp2p, that opens no new one. It would be
 * connected and silent for ever. */
static void closed(struct dbr_core *core, const struct dbr_swarm_event *event,
                   dbr_time now)
{
    struct dbr_peer_info info;
    dbr_gossip_closed(core->pubsub->gossip.machine, &event->peer, event->stream,
                      event->status, now);
    if ((event->status == DEBROS_ELIMIT || event->status == DEBROS_ENOMEM) &&
        dbr_swarm_peer_info(core->swarm, &event->peer, &info) &&
        dbr_gossip_form_of(info.agent) == DBR_GOSSIP_JS) {
        dbr_swarm_disconnect(core->swarm, &event->peer, now);
    }
}

void dbr_gossip_link_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now)
{
    struct dbr_gossip *machine = core->pubsub->gossip.machine;
    dbr_wake(core, DBR_PART_GOSSIP);
    dbr_wake(core, DBR_PART_PUBSUB);
    if (event->type == DBR_SWARM_STREAM_OPENED) {
        meet(core, &event->peer,
             (enum dbr_gossip_version)(event->protocol - DBR_PROTOCOL_MESHSUB_1_0),
             event->stream, now);
    } else if (event->type == DBR_SWARM_STREAM_FINISHED) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE && machine != NULL) {
        recv(core, event, now);
    } else if (event->type == DBR_SWARM_STREAM_CLOSED && machine != NULL) {
        closed(core, event, now);
    }
}

/* ---- The cluster ------------------------------------------------------------------- */

static void take_topics(struct dbr_gossip *machine, const struct dbr_pubsub_event *event,
                        dbr_time now)
{
    char words[DBR_GOSSIP_PEER_TOPICS][DBR_TOPIC_MAX + 1] = {0};
    debros_bytes names[DBR_GOSSIP_PEER_TOPICS] = {0};
    size_t n = 0;
    for (; n < event->n_topics && n < DBR_GOSSIP_PEER_TOPICS; n++) {
        memcpy(words[n], event->topics[n].pattern.data, event->topics[n].pattern.len);
        dbr_raw_unescape(words[n]);
        names[n] = dbr_bytes_str(words[n]);
    }
    dbr_gossip_want(machine, names, n, now);
}

bool dbr_gossip_link_take(struct dbr_core *core, const struct dbr_pubsub_event *event,
                          dbr_time now)
{
    struct dbr_gossip_link *link = &core->pubsub->gossip;
    struct dbr_gossip_message message;
    if (event->type == DBR_PUBSUB_DONE && event->token == LIST_TOKEN) {
        link->list_at = dbr_time_add(now, LIST_MS);
        if (event->status == 0) {
            take_topics(link->machine, event, now);
        }
        dbr_free(event->topics);
        return true;
    }
    if (event->type != DBR_PUBSUB_EVENT ||
        event->event->event.feed - DBR_GOSSIP_FIRST_FEED >= link->n_feeds) {
        return false;
    }
    if (dbr_raw_message(&message, &event->event->event)) {
        dbr_gossip_give(link->machine, &message, now);
    }
    dbr_event_destroy(event->event);
    return true;
}

bool dbr_gossip_link_flush(struct dbr_core *core, dbr_time now)
{
    struct dbr_gossip *machine = core->pubsub->gossip.machine;
    return machine == NULL || dbr_gossip_flush(machine, now);
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_gossip_link_deadline(const struct dbr_core *core)
{
    const struct dbr_gossip_link *link = &core->pubsub->gossip;
    if (link->machine == NULL) {
        return DBR_TIME_NEVER;
    }
    dbr_time at = dbr_gossip_deadline(link->machine);
    return dbr_gossip_has_peers(link->machine) ? dbr_time_min(at, link->list_at) : at;
}

/* A peer that only publishes must learn what the cluster subscribes to. A leaf does not
 * know that, so the link asks for the list as an application does. */
void dbr_gossip_link_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_gossip_link *link = &core->pubsub->gossip;
    const char *why;
    if (link->machine == NULL) {
        return;
    }
    dbr_gossip_expire(link->machine, now);
    if (dbr_gossip_has_peers(link->machine) && link->list_at <= now) {
        link->list_at = dbr_time_add(now, LIST_TIMEOUT_MS);
        dbr_pubsub_cancel(core->pubsub->machine, LIST_TOKEN, now);
        (void)dbr_pubsub_topics(core->pubsub->machine, LIST_TOKEN, DBR_RAW_NAMESPACE,
                                &why, now);
    }
}
