#include "group/streams.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "cluster/server_id.h"
#include "group/internal.h"
#include "group/stream_head.h"

struct dbr_group_stream {
    UT_hash_handle hh; /* by `id` */
    uint64_t id;
    struct dbr_group *group;
    uint64_t server; /* at the other end */
};

static struct dbr_group_stream *find(const struct dbr_group_commons *commons, uint64_t id)
{
    struct dbr_group_stream *stream = NULL;
    HASH_FIND(hh, commons->streams, &id, sizeof(id), stream);
    return stream;
}

/* False: out of memory. */
static bool add(struct dbr_group *group, uint64_t id, uint64_t server)
{
    struct dbr_group_stream *stream = dbr_calloc(1, sizeof(*stream));
    if (stream == NULL) {
        return false;
    }
    *stream = (struct dbr_group_stream){.id = id, .group = group, .server = server};
    HASH_ADD(hh, group->config.commons->streams, id, sizeof(stream->id), stream);
    if (!dbr_hash_added(stream)) {
        dbr_free(stream);
        return false;
    }
    return true;
}

static void forget(struct dbr_group *group, struct dbr_group_stream *stream)
{
    HASH_DELETE(hh, group->config.commons->streams, stream);
    dbr_free(stream);
}

static int send_head(struct dbr_group *group, uint64_t stream, uint64_t server,
                     dbr_time now)
{
    const struct dbr_stream_head head = {.cluster = group->config.cluster,
                                         .group = group->config.id,
                                         .from = group->server,
                                         .to = server};
    struct dbr_buf message = {0};
    dbr_stream_head_encode(&message, &head);
    int err = message.failed
                  ? DEBROS_ENOMEM
                  : dbr_swarm_send_buf(group->config.swarm, stream, &message, now);
    dbr_buf_finish(&message);
    return err;
}

int dbr_streams_open(struct dbr_group *group, uint64_t *stream, uint32_t protocol,
                     uint64_t server, const struct dbr_peer_id *peer, dbr_time now)
{
    int err = dbr_swarm_open(group->config.swarm, stream, peer, protocol, now);
    if (err != 0 || group->config.id == 0) {
        return err;
    }
    err = send_head(group, *stream, server, now);
    if (err == 0 && !add(group, *stream, server)) {
        err = DEBROS_ENOMEM;
    }
    if (err != 0) {
        dbr_swarm_reset(group->config.swarm, *stream, now);
    }
    return err;
}

/* A replica never moves to another member. One that the log does not list may be newer
 * than the log. */
static bool may_be_at(const struct dbr_group *group, uint64_t server,
                      const struct dbr_peer_id *peer)
{
    char address[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    const struct dbr_server *known = dbr_group_find(&status, server);
    return known == NULL || strcmp(known->address, dbr_peer_id_text(peer, address)) == 0;
}

bool dbr_streams_accept(struct dbr_group *group, const struct dbr_swarm_event *event,
                        const struct dbr_stream_head *head)
{
    dbr_assert(head->group == group->config.id);
    return group->consensus != NULL && head->to == group->server &&
           dbr_bytes_equal(head->cluster, group->config.cluster) &&
           may_be_at(group, head->from, &event->peer) &&
           add(group, event->stream, head->from);
}

struct dbr_group *dbr_streams_owner(const struct dbr_group_commons *commons,
                                    uint64_t stream)
{
    const struct dbr_group_stream *found = find(commons, stream);
    return found != NULL ? found->group : NULL;
}

uint64_t dbr_streams_server(const struct dbr_group *group,
                            const struct dbr_swarm_event *event)
{
    if (group->config.id == 0) {
        return dbr_server_id(&event->peer);
    }
    const struct dbr_group_stream *stream = find(group->config.commons, event->stream);
    dbr_assert(stream != NULL && stream->group == group);
    return stream->server;
}

void dbr_streams_closed(struct dbr_group *group, uint64_t stream)
{
    struct dbr_group_stream *found = find(group->config.commons, stream);
    if (found != NULL) {
        forget(group, found);
    }
}

void dbr_streams_reset(struct dbr_group *group, dbr_time now)
{
    for (const struct dbr_group_stream *stream = group->config.commons->streams;
         stream != NULL; stream = stream->hh.next) {
        if (stream->group == group) {
            dbr_swarm_reset(group->config.swarm, stream->id, now);
        }
    }
    dbr_streams_finish(group);
}

void dbr_streams_finish(struct dbr_group *group)
{
    struct dbr_group_stream *stream = NULL;
    struct dbr_group_stream *tmp = NULL;
    HASH_ITER(hh, group->config.commons->streams, stream, tmp)
    {
        if (stream->group == group) {
            forget(group, stream);
        }
    }
}
