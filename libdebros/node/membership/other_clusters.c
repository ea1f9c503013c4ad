/* Bootstrap peers that belong to another cluster. A bootstrap peer that is not in our
 * table gets a HELLO like one from a client. The answer contains the id of its cluster;
 * other peers are told nothing more. */
#include "membership/other_clusters.h"

#include "base/failpoint.h"
#include "cluster/members/members.h"
#include "cluster/message.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define ANSWER_MS    10000u /* members of version 0.4 take three seconds */
#define PAUSE_MIN_MS 5000u  /* time between two rounds, */
#define PAUSE_MAX_MS 300000u

static bool is_foreign(const struct dbr_core *core, size_t i, struct dbr_peer_id *peer)
{
    return dbr_multiaddr_peer(&core->bootstrap.addrs[i], peer) &&
           !dbr_peer_id_equal(peer, &core->self) &&
           dbr_members_find(&core->membership->members, peer) == NULL;
}

void dbr_other_clusters_start(struct dbr_core *core, dbr_time now)
{
    core->others->ask_at = core->bootstrap.n > 0 ? now : DBR_TIME_NEVER;
    core->others->pause_ms = PAUSE_MIN_MS;
}

dbr_time dbr_other_clusters_deadline(const struct dbr_core *core)
{
    return core->is_stopping || core->is_fatal ? DBR_TIME_NEVER : core->others->ask_at;
}

/* ---- Questions ------------------------------------------------------------------- */

/* Continues with the next peer, or later with the first. */
static void go_on(struct dbr_core *core, dbr_time now)
{
    struct dbr_other_clusters *others = core->others;
    uint64_t stream = others->stream;
    others->token = others->stream = 0;
    others->ask_at = now;
    if (++others->next >= core->bootstrap.n) {
        others->next = 0;
        others->ask_at = dbr_time_add(now, others->pause_ms);
        others->pause_ms = others->pause_ms < PAUSE_MAX_MS / 2 ? 2 * others->pause_ms
                                                               : PAUSE_MAX_MS;
    }
    if (stream != 0) {
        dbr_swarm_reset(core->swarm, stream, now);
    }
}

void dbr_other_clusters_expire(struct dbr_core *core, dbr_time now)
{
    DBR_FAILPOINT("core.other_clusters.ask");
    struct dbr_other_clusters *others = core->others;
    struct dbr_peer_id peer;
    if (dbr_other_clusters_deadline(core) > now) {
        return;
    }
    if (others->token != 0 || !is_foreign(core, others->next, &peer)) {
        go_on(core, now); /* no answer has come, or none is needed */
        return;
    }
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_BOOTSTRAP, DBR_TIME_NEVER);
    others->ask_at = dbr_time_add(now, ANSWER_MS);
    if (op != NULL) {
        others->token = op->token;
        dbr_swarm_connect(core->swarm, &core->bootstrap.addrs[others->next], op->token,
                          now);
    }
}

void dbr_other_clusters_dialed(struct dbr_core *core, struct dbr_operation *op,
                               const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_other_clusters *others = core->others;
    const struct dbr_cluster_frame hello = {.id = 1, .kind = DBR_CLUSTER_HELLO};
    bool is_awaited = op->token == others->token;
    dbr_operation_destroy(core, op);
    if (!is_awaited) {
        return;
    }
    if (event->status != 0 || dbr_swarm_open(core->swarm, &others->stream, &event->peer,
                                             DBR_PROTOCOL_CLUSTER, now) != 0) {
        go_on(core, now);
        return;
    }
    (void)dbr_cluster_frame_send(core->swarm, others->stream, &hello, now);
}

/* ---- Answers --------------------------------------------------------------------- */

static void remember(struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_other_clusters *others = core->others;
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (size_t i = 0; i < others->n; i++) {
        if (dbr_peer_id_equal(&others->peers[i], peer)) {
            return;
        }
    }
    if (others->n == DBR_OTHER_CLUSTERS_MAX) {
        return;
    }
    others->peers[others->n++] = *peer;
    dbr_peer_id_text(peer, id);
    dbr_log_peer(
        core->config.logger, core->config.open ? DEBROS_LOG_INFO : DEBROS_LOG_WARN,
        "cluster", id,
        "bootstrap peer %s belongs to another cluster than this node. To join its "
        "cluster, get an invite there (debros invite) and run `debros join INVITE` with "
        "a new folder; if it was recovered from this cluster, keep the folder and add "
        "--keep-groups. Otherwise remove the peer from the bootstrap peers",
        id);
}

bool dbr_other_clusters_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                             const struct dbr_cluster_frame *frame, dbr_time now)
{
    if (core->others->stream == 0 || event->stream != core->others->stream) {
        return false;
    }
    if (frame->kind == DBR_CLUSTER_HELLO_REPLY &&
        frame->cluster_id.len == DBR_CLUSTER_ID_SIZE &&
        !dbr_bytes_equal(frame->cluster_id, dbr_core_cluster(core))) {
        remember(core, &event->peer);
    } else if (frame->kind == DBR_CLUSTER_HELLO_REPLY &&
               frame->cls != DBR_PEER_STRANGER) {
        core->others->unlisted = event->peer;
    }
    go_on(core, now);
    return true;
}

bool dbr_other_clusters_closed(struct dbr_core *core, uint64_t stream, dbr_time now)
{
    if (core->others->stream == 0 || core->others->stream != stream) {
        return false;
    }
    core->others->stream = 0;
    go_on(core, now);
    return true;
}
