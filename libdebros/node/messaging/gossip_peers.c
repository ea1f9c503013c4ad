#include "messaging/gossip_peers.h"

#include "base/detail.h"
#include "base/reader.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "messaging/pubsub_link.h"
#include "swarm/swarm.h"

void dbr_gossip_peers_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_gossip *machine = core->pubsub->gossip.machine;
    struct dbr_request *request = op->request;
    size_t connected = machine != NULL ? dbr_swarm_connected_count(core->swarm) : 0;
    debros_gossip_peer *peers =
        dbr_arena_calloc(&request->arena, connected + 1, sizeof(*peers));
    size_t n = 0;
    for (size_t i = 0; peers != NULL && i < connected; i++) {
        char id[DBR_PEER_ID_TEXT_SIZE];
        struct dbr_peer_info info;
        struct dbr_gossip_stats stats;
        if (dbr_swarm_peer_at(core->swarm, i, &info) &&
            dbr_gossip_stats(machine, &info.id, &stats)) {
            peers[n] = (debros_gossip_peer){
                .id = dbr_arena_strdup(&request->arena, dbr_peer_id_text(&info.id, id)),
                .agent = dbr_arena_strdup(&request->arena,
                                          info.agent != NULL ? info.agent : ""),
                .topics = stats.topics,
                .accepted = stats.accepted,
                .refused = stats.refused,
                .dropped = stats.dropped};
            peers = peers[n].id != NULL && peers[n].agent != NULL ? peers : NULL;
            n++;
        }
    }
    request->gossip_peers = peers;
    request->n_gossip_peers = peers != NULL ? n : 0;
    dbr_operation_done(core, op, peers != NULL ? 0 : DEBROS_ENOMEM, NULL, now);
}

static void put_text(struct dbr_buf *out, const char *text)
{
    dbr_buf_uvarint(out, strlen(text));
    dbr_buf_str(out, text);
}

void dbr_gossip_peers_encode(struct dbr_buf *out, const struct dbr_request *request)
{
    dbr_buf_uvarint(out, request->n_gossip_peers);
    for (size_t i = 0; i < request->n_gossip_peers; i++) {
        const debros_gossip_peer *peer = &request->gossip_peers[i];
        put_text(out, peer->id);
        put_text(out, peer->agent);
        dbr_buf_uvarint(out, peer->topics);
        dbr_buf_uvarint(out, peer->accepted);
        dbr_buf_uvarint(out, peer->refused);
        dbr_buf_uvarint(out, peer->dropped);
    }
}

/* NULL: out of memory. */
static const char *get_text(struct dbr_reader *reader, struct dbr_arena *arena)
{
    debros_bytes text = dbr_reader_bytes(reader, dbr_reader_uvarint(reader));
    return text.len > 0 ? dbr_arena_strndup(arena, (const char *)text.data, text.len)
                        : "";
}

int dbr_gossip_peers_decode(struct dbr_request *request, debros_bytes payload,
                            debros_detail *detail)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, payload);
    uint64_t n = payload.len > 0 ? dbr_reader_uvarint(&reader) : 0;
    reader.bad = reader.bad || n > DBR_GOSSIP_PEERS_MAX;
    debros_gossip_peer *peers =
        reader.bad ? NULL : dbr_arena_calloc(&request->arena, n + 1, sizeof(*peers));
    for (size_t i = 0; peers != NULL && i < n; i++) {
        peers[i].id = get_text(&reader, &request->arena);
        peers[i].agent = get_text(&reader, &request->arena);
        peers[i].topics = dbr_reader_uvarint(&reader);
        peers[i].accepted = dbr_reader_uvarint(&reader);
        peers[i].refused = dbr_reader_uvarint(&reader);
        peers[i].dropped = dbr_reader_uvarint(&reader);
        peers = peers[i].id != NULL && peers[i].agent != NULL ? peers : NULL;
    }
    if (reader.bad) {
        return dbr_detail_set(detail, DEBROS_EPROTO,
                              "the member has sent a malformed list of gossipsub peers");
    }
    request->gossip_peers = peers;
    request->n_gossip_peers = peers != NULL ? n : 0;
    return peers != NULL ? 0 : DEBROS_ENOMEM;
}
