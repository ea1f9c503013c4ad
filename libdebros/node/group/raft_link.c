#include "group/raft_link.h"

#include "base/alloc.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "cluster/members/duplicate_identity.h"
#include "consensus/consensus.h"
#include "consensus/messages/pulse.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/status.h"
#include "group/streams.h"
#include "sql/route/progress.h"
#include "swarm/swarm.h"

#define OVERDUE_SHARE 5U /* of the election timeout: two heartbeats */
#define CONGESTED_MS  10000U /* after a backlog has last moved */

static struct dbr_raft_link *link_get(struct dbr_group *group, uint64_t server,
                                      const char *address)
{
    struct dbr_raft_link *link;
    HASH_FIND(hh, group->raft.links, &server, sizeof(server), link);
    if (link != NULL) {
        return link;
    }
    link = dbr_calloc(1, sizeof(*link));
    if (link == NULL || dbr_peer_id_parse(&link->peer, address, strlen(address)) != 0) {
        dbr_free(link);
        return NULL;
    }
    link->server = server;
    HASH_ADD(hh, group->raft.links, server, sizeof(link->server), link);
    if (!dbr_hash_added(link)) {
        dbr_free(link);
        return NULL;
    }
    return link;
}

static int link_open(uint64_t *stream, struct dbr_group *group,
                     const struct dbr_raft_link *link, dbr_time now)
{
    DBR_FAILPOINT("core.raft_link.link_open");
    int err = dbr_streams_open(group, stream, group->config.protocols.raft,
                               link->server, &link->peer, now);
    if (err != 0) {
        *stream = 0;
        return err;
    }
    if (group->config.id != 0) {
        return 0;
    }
    return dbr_swarm_send(group->config.swarm, *stream, group->config.cluster, now);
}

/* It elects itself, so its terms may be those of another leader. A standby of the copy
 * would take its entries. */
static bool may_be_old_copy(const struct dbr_group *group)
{
    return group->config.commons->is_unchecked && group->config.id != 0 &&
           dbr_group_is_sole_voter(group);
}

/* What cannot be sent now is dropped: raft sends again. */
void dbr_raft_send(struct dbr_group *group, uint64_t server, const char *address,
                   debros_bytes message, dbr_time now)
{
    struct dbr_raft_link *link = link_get(group, server, address);
    if (link == NULL || !dbr_swarm_is_connected(group->config.swarm, &link->peer) ||
        may_be_old_copy(group)) {
        return;
    }
    if (link->stream == 0 && link_open(&link->stream, group, link, now) != 0) {
        return;
    }
    int err = dbr_swarm_send(group->config.swarm, link->stream, message, now);
    if (err != 0 && err != DEBROS_EBUSY) {
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, "raft", address,
                     "a message of %zu bytes for %s cannot be sent: %s", message.len,
                     address, debros_strerror(err));
    }
}

bool dbr_raft_overtake(struct dbr_group *group, uint64_t server, debros_bytes message,
                       dbr_time now)
{
    struct dbr_swarm *swarm = group->config.swarm;
    struct dbr_raft_link *link;
    HASH_FIND(hh, group->raft.links, &server, sizeof(server), link);
    if (link == NULL || !link->is_congested) {
        return false;
    }
    if (link->bypass == 0 &&
        (link_open(&link->bypass, group, link, now) != 0 ||
         dbr_swarm_send(swarm, link->bypass, dbr_bytes_str(""), now) != 0)) {
        dbr_swarm_reset(swarm, link->bypass, now);
        link->bypass = 0;
        return false;
    }
    return dbr_swarm_send(swarm, link->bypass, message, now) == 0;
}

/* NULL: the stream is reset. */
static struct dbr_raft_inbound *greet(struct dbr_group *group,
                                      const struct dbr_swarm_event *event, dbr_time now)
{
    DBR_FAILPOINT("core.raft_link.greet");
    char peer[DBR_PEER_ID_TEXT_SIZE];
    debros_bytes ours = group->config.cluster;
    struct dbr_raft_inbound *inbound = NULL;
    if (group->config.id != 0 || dbr_bytes_equal(event->message, ours)) {
        inbound = dbr_calloc(1, sizeof(*inbound));
    } else {
        dbr_peer_id_text(&event->peer, peer);
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, "raft", peer,
                     "%s speaks for another cluster: refused", peer);
    }
    if (inbound != NULL) {
        inbound->stream = event->stream;
        inbound->server = dbr_streams_server(group, event);
        dbr_peer_id_text(&event->peer, inbound->peer);
        HASH_ADD(hh, group->raft.inbound, stream, sizeof(inbound->stream), inbound);
    }
    if (inbound == NULL || !dbr_hash_added(inbound)) {
        dbr_free(inbound);
        dbr_swarm_reset(group->config.swarm, event->stream, now);
        return NULL;
    }
    return inbound;
}

/* Contact, for the checks of health. `stream`: 0, unless it is the usual one. */
static void heard(struct dbr_group *group, uint64_t server, const char *address,
                  uint64_t stream, dbr_time now)
{
    DBR_FAILPOINT("core.raft_link.heard");
    struct dbr_consensus_status status;
    struct dbr_raft_link *link = link_get(group, server, address);
    if (link != NULL) {
        link->heard_at = now;
        if (stream != 0 && dbr_duplicate_hear(&link->duplicate, stream, now)) {
            dbr_log_peer(group->config.logger, DEBROS_LOG_ERROR, "cluster", address,
                         "%s runs twice, in another process with the same key: stop the "
                         "one whose folder is a copy, and let it join with a new folder",
                         address);
        }
    }
    dbr_consensus_status(group->consensus, &status);
    if (status.leader == server || status.role == DBR_CONSENSUS_LEADER) {
        group->raft.leader_heard_at = now;
        group->raft.has_led = status.role == DBR_CONSENSUS_LEADER;
        group->is_replaced = false;
    }
}

static void recv(struct dbr_group *group, const struct dbr_swarm_event *event,
                 dbr_time now)
{
    struct dbr_raft_inbound *inbound;
    HASH_FIND(hh, group->raft.inbound, &event->stream, sizeof(event->stream), inbound);
    if (inbound == NULL) {
        inbound = greet(group, event, now);
        if (inbound == NULL || group->config.id == 0) {
            return;
        }
    }
    inbound->message_at = now;
    if (event->message.len == 0) {
        inbound->is_bypass = true;
        return;
    }
    int err = dbr_consensus_recv(group->consensus, inbound->server, event->message, now);
    heard(group, inbound->server, inbound->peer, inbound->is_bypass ? 0 : event->stream,
          now);
    if (err != 0) {
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, "raft", inbound->peer,
                     "malformed message of %s", inbound->peer);
        dbr_swarm_reset(group->config.swarm, event->stream, now);
    }
}

static void look_at_link(struct dbr_group *group, struct dbr_raft_link *link,
                         dbr_time now)
{
    struct dbr_swarm *swarm = group->config.swarm;
    dbr_time moved_at = dbr_swarm_progress_at(swarm, link->stream, now);
    link->is_congested = moved_at != 0 && now - moved_at < CONGESTED_MS;
    if (link->is_congested) {
        dbr_consensus_congested(group->consensus, link->server, now);
        dbr_progress_replicates(group->sql, moved_at);
    } else if (link->bypass != 0) {
        dbr_swarm_finish(swarm, link->bypass, now);
        link->bypass = 0;
    }
    dbr_staging_arriving(group->staging, link->server,
                         dbr_swarm_progress_at(swarm, link->staging_inbound, now));
}

/* A crowded line loses packets, and then TCP pauses for seconds. */
static void look_at_inbound(struct dbr_group *group, struct dbr_raft_inbound *in,
                            dbr_time now)
{
    uint64_t election_ms = group->config.election_ms;
    dbr_time overdue_at = in->message_at + election_ms / OVERDUE_SHARE;
    if (in->is_bypass || now < overdue_at) {
        return;
    }
    dbr_time bulk_at = dbr_swarm_bulk_at(group->config.swarm, in->stream);
    dbr_time at = bulk_at >= overdue_at ? bulk_at : in->crowded_at;
    if (at != 0 && now < at + DBR_PULSE_GAP_ELECTIONS * election_ms &&
        dbr_consensus_arriving(group->consensus, in->server, now)) {
        in->crowded_at = at;
        heard(group, in->server, in->peer, 0, now);
    }
}

void dbr_raft_links_tick(struct dbr_group *group, dbr_time now)
{
    struct dbr_raft_link *link;
    for (link = group->raft.links; link != NULL; link = link->hh.next) {
        look_at_link(group, link, now);
    }
    dbr_quorum_look(group, now);
    for (struct dbr_raft_inbound *in = group->raft.inbound; in != NULL;
         in = in->hh.next) {
        look_at_inbound(group, in, now);
    }
}

void dbr_raft_connection(struct dbr_group *group, uint64_t server,
                         const struct dbr_peer_id *peer, dbr_time now)
{
    dbr_consensus_connection(group->consensus, server,
                             dbr_swarm_is_connected(group->config.swarm, peer), now);
}

static void closed(struct dbr_group *group, uint64_t stream)
{
    struct dbr_raft_inbound *inbound;
    HASH_FIND(hh, group->raft.inbound, &stream, sizeof(stream), inbound);
    if (inbound != NULL) {
        HASH_DELETE(hh, group->raft.inbound, inbound);
        dbr_free(inbound);
        return;
    }
    struct dbr_raft_link *link;
    struct dbr_raft_link *tmp;
    HASH_ITER(hh, group->raft.links, link, tmp)
    {
        if (link->stream == stream) {
            link->stream = 0;
            link->is_congested = false;
        } else if (link->bypass == stream) {
            link->bypass = 0;
        }
    }
}

void dbr_raft_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                     dbr_time now)
{
    if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        recv(group, event, now);
    } else if (event->type == DBR_SWARM_STREAM_FINISHED) {
        dbr_swarm_finish(group->config.swarm, event->stream, now);
    } else if (event->type == DBR_SWARM_STREAM_CLOSED) {
        closed(group, event->stream);
    }
}

void dbr_raft_links_finish(struct dbr_group *group)
{
    struct dbr_raft_link *link;
    struct dbr_raft_link *link_tmp;
    struct dbr_raft_inbound *inbound;
    struct dbr_raft_inbound *inbound_tmp;
    HASH_ITER(hh, group->raft.links, link, link_tmp)
    {
        HASH_DELETE(hh, group->raft.links, link);
        dbr_free(link);
    }
    HASH_ITER(hh, group->raft.inbound, inbound, inbound_tmp)
    {
        HASH_DELETE(hh, group->raft.inbound, inbound);
        dbr_free(inbound);
    }
}
