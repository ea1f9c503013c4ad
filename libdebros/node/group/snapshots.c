/* Snapshots on their way between members: the log says who needs one, the databases are
 * frozen and copied beside, the bytes travel on streams of their own. */
#include "group/snapshots.h"

#include "base/failpoint.h"
#include "command/job.h"
#include "consensus/consensus.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/news.h"
#include "group/streams.h"
#include "swarm/swarm.h"
#include "transfer/transfer.h"

static void recv(struct dbr_group *group, const struct dbr_swarm_event *event,
                 dbr_time now)
{
    char peer[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_info info;
    group->stats.snapshot_bytes_received += event->message.len;
    if (dbr_swarm_peer_info(group->config.swarm, &event->peer, &info)) {
        dbr_transfer_set_rtt(group->transfer, event->stream, info.rtt_us / 1000);
    }
    if (dbr_transfer_recv(group->transfer, event->stream, &event->peer, event->message,
                          now) == 0) {
        return;
    }
    dbr_log(group->config.logger, DEBROS_LOG_WARN, "snapshot",
            "unexpected message of %s: its stream is reset",
            dbr_peer_id_text(&event->peer, peer));
    dbr_swarm_reset(group->config.swarm, event->stream, now);
}

/* A peer that sends no more gets its answers and then our end. */
void dbr_snapshots_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                          dbr_time now)
{
    if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        recv(group, event, now);
    } else if (event->type == DBR_SWARM_STREAM_FINISHED) {
        dbr_swarm_finish(group->config.swarm, event->stream, now);
    } else if (event->type == DBR_SWARM_STREAM_CLOSED) {
        dbr_transfer_stream_closed(group->transfer, event->stream, now);
    }
}

void dbr_snapshots_fetch(struct dbr_group *group, const struct dbr_consensus_event *event,
                         dbr_time now)
{
    DBR_FAILPOINT("core.snapshots.fetch");
    struct dbr_peer_id peer;
    if (event->index == 0 && event->status != 0) {
        dbr_transfer_stop(group->transfer);
        return;
    }
    if (event->index == 0) {
        dbr_transfer_abandon(group->transfer, now);
        return;
    }
    int err = dbr_peer_id_parse(&peer, event->address, strlen(event->address));
    if (err == 0 && dbr_group_server_of(group, &peer) != event->to) {
        err = DEBROS_EPROTO;
    }
    if (err == 0) {
        err = dbr_transfer_fetch(group->transfer, &peer, event->index, event->data, now);
    }
    if (err != 0) {
        dbr_log(group->config.logger, DEBROS_LOG_ERROR, "snapshot",
                "what %s says of its snapshot of entry %llu makes no sense",
                event->address, (unsigned long long)event->index);
        dbr_consensus_fetched(group->consensus, err, event->data, now);
    }
}

static void open_stream(struct dbr_group *group, const struct dbr_peer_id *peer,
                        dbr_time now)
{
    uint64_t stream = 0;
    int err = dbr_streams_open(group, &stream, group->config.protocols.snapshot,
                               dbr_group_server_of(group, peer), peer, now);
    dbr_transfer_opened(group->transfer, stream, err, now);
}

static void send(struct dbr_group *group, const struct dbr_transfer_event *event,
                 dbr_time now)
{
    int err = dbr_swarm_send(group->config.swarm, event->stream, event->data, now);
    group->stats.snapshot_bytes_sent += err == 0 ? event->data.len : 0;
    if (err != 0 && err != DEBROS_ENOTFOUND) {
        /* It asks for much and reads nothing, or memory is short. */
        dbr_swarm_reset(group->config.swarm, event->stream, now);
    }
}

static void offer(struct dbr_group *group, const struct dbr_transfer_event *event,
                  dbr_time now)
{
    DBR_FAILPOINT("core.snapshots.offer");
    struct dbr_buf descriptor = {0};
    dbr_buf_add(&descriptor, event->data.data, event->data.len);
    dbr_consensus_offer(group->consensus,
                        descriptor.failed ? DEBROS_ENOMEM : event->status, event->index,
                        &descriptor, now);
}

/* A page that nobody repairs would end the next snapshot too. Then the log waits, as for
 * an offer that was lost. */
static void offer_again(struct dbr_group *group, const struct dbr_peer_id *peer,
                        dbr_time now)
{
    if (dbr_repair_is_trying(group)) {
        dbr_consensus_lost(group->consensus, dbr_group_server_of(group, peer), now);
    }
}

static void prepare(struct dbr_group *group, debros_bytes descriptor)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_PREPARE);
    if (job != NULL) {
        dbr_buf_add(&job->prepare.descriptor, descriptor.data, descriptor.len);
    }
    if (job == NULL || job->prepare.descriptor.failed) {
        dbr_apply_job_destroy(job);
        dbr_group_fail(group, DEBROS_ENOMEM, "out of memory for a job of the databases");
        return;
    }
    job->prepare.has_accepted_commit_record = group->has_accepted_commit_record;
    dbr_applier_submit(group, job);
}

static void transfer_event(struct dbr_group *group,
                           const struct dbr_transfer_event *event,
                           struct dbr_group_event *out, dbr_time now)
{
    switch (event->type) {
    case DBR_TRANSFER_FREEZE:
        dbr_applier_submit_copy(
            group, &(struct dbr_apply_job){
                       .type = DBR_APPLY_FREEZE,
                       .snapshot = {.index = event->index, .freeze = event->freeze}});
        break;
    case DBR_TRANSFER_PREPARE:
        prepare(group, event->data);
        break;
    case DBR_TRANSFER_JOB:
        event->job->group = group->config.id;
        *out = (struct dbr_group_event){.type = DBR_GROUP_BULK, .job = event->job};
        break;
    case DBR_TRANSFER_OFFER:
        offer(group, event, now);
        break;
    case DBR_TRANSFER_OPEN:
        open_stream(group, &event->peer, now);
        break;
    case DBR_TRANSFER_SEND:
        send(group, event, now);
        break;
    case DBR_TRANSFER_RESET:
        dbr_swarm_reset(group->config.swarm, event->stream, now);
        break;
    case DBR_TRANSFER_FINISH:
        dbr_swarm_finish(group->config.swarm, event->stream, now);
        break;
    case DBR_TRANSFER_SERVED:
        group->stats.snapshots_sent += event->is_last;
        dbr_consensus_fetching(group->consensus, dbr_group_server_of(group, &event->peer),
                               now);
        break;
    case DBR_TRANSFER_LOST:
        offer_again(group, &event->peer, now);
        break;
    case DBR_TRANSFER_FETCHED:
        group->stats.snapshots_received += event->status == 0;
        dbr_consensus_fetched(group->consensus, event->status, event->data, now);
        break;
    case DBR_TRANSFER_REPAIRED:
        if (event->n_pages > 0) {
            dbr_scrub_suspect(group, group->repair.ns, now);
        }
        dbr_repair_fetched(group, event);
        break;
    case DBR_TRANSFER_BROKEN:
        dbr_group_fail(group, event->status, "a snapshot cannot be received: %.*s",
                       (int)event->data.len, (const char *)event->data.data);
        break;
    }
}

bool dbr_snapshots_step(struct dbr_group *group, struct dbr_group_event *out,
                        dbr_time now)
{
    struct dbr_transfer_event event;
    if (!dbr_transfer_poll(group->transfer, &event)) {
        return false;
    }
    transfer_event(group, &event, out, now);
    return true;
}
