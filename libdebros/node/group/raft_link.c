/* Consensus messages over streams of /debros/raft: each node sends on streams that it
 * opened, one for each server. In group 0 every stream begins with the cluster's id, and
 * in the others with the head of streams.h. */
#include "group/raft_link.h"

#include "base/alloc.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "cluster/duplicate_identity.h"
#include "consensus/consensus.h"
#include "group/internal.h"
#include "group/streams.h"
#include "swarm/swarm.h"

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

static int link_open(struct dbr_group *group, struct dbr_raft_link *link, dbr_time now)
{
    DBR_FAILPOINT("core.raft_link.link_open");
    int err = dbr_streams_open(group, &link->stream, group->config.protocols.raft,
                               link->server, &link->peer, now);
    if (err != 0) {
        link->stream = 0;
        return err;
    }
    if (group->config.id != 0) {
        return 0;
    }
    return dbr_swarm_send(group->config.swarm, link->stream, group->config.cluster, now);
}

/* What cannot be sent now is dropped: raft sends again. */
void dbr_raft_send(struct dbr_group *group, uint64_t server, const char *address,
                   debros_bytes message, dbr_time now)
{
    struct dbr_raft_link *link = link_get(group, server, address);
    if (link == NULL || !dbr_swarm_is_connected(group->config.swarm, &link->peer)) {
        return;
    }
    if (link->stream == 0 && link_open(group, link, now) != 0) {
        return;
    }
    int err = dbr_swarm_send(group->config.swarm, link->stream, message, now);
    if (err != 0 && err != DEBROS_EBUSY) {
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, "raft", address,
                     "a message of %zu bytes for %s cannot be sent: %s", message.len,
                     address, debros_strerror(err));
    }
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

/* Contact, for the checks of health. */
static void heard(struct dbr_group *group, uint64_t server, const char *address,
                  uint64_t stream, dbr_time now)
{
    DBR_FAILPOINT("core.raft_link.heard");
    struct dbr_consensus_status status;
    struct dbr_raft_link *link = link_get(group, server, address);
    if (link != NULL) {
        link->heard_at = now;
        if (dbr_duplicate_hear(&link->duplicate, stream, now)) {
            dbr_log_peer(group->config.logger, DEBROS_LOG_ERROR, "cluster", address,
                         "%s runs twice, in another process with the same key: stop the "
                         "one whose folder is a copy, and let it join with a new folder",
                         address);
        }
    }
    dbr_consensus_status(group->consensus, &status);
    if (status.leader == server || status.role == DBR_CONSENSUS_LEADER) {
        group->raft.leader_heard_at = now;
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
    int err = dbr_consensus_recv(group->consensus, inbound->server, event->message, now);
    heard(group, inbound->server, inbound->peer, event->stream, now);
    if (err != 0) {
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, "raft", inbound->peer,
                     "malformed message of %s", inbound->peer);
        dbr_swarm_reset(group->config.swarm, event->stream, now);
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
