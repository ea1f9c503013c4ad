#include "membership/old_image.h"

#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "frame/protocols.h"
#include "frame/wake.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define RETRY_MS 2000U
#define PAUSE_MS 60000U

/* ---- The oldest member ------------------------------------------------------------- */

static void judge(struct dbr_core *core, dbr_time now)
{
    const struct dbr_old_image *image = core->old_image;
    struct dbr_consensus_status status;
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (image->proven_index == 0 || core->groups->commons.is_old_image) {
        return;
    }
    dbr_group_raft_status(core->group, &status);
    if (status.configuration_index >= image->proven_index ||
        status.role != DBR_CONSENSUS_LEADER || !dbr_group_is_sole_voter(core->group)) {
        return;
    }
    core->groups->commons.is_old_image = true;
    DBR_FOREACH_GROUP(group, core)
    {
        dbr_group_members_changed(group, now);
    }
    dbr_log(core->config.logger, DEBROS_LOG_ERROR, "cluster", DBR_OLD_IMAGE_TEXT,
            dbr_peer_id_text(&image->proven_by, id));
}

static bool is_settled(const struct dbr_consensus_status *status)
{
    return status->configuration_index <= status->commit_index &&
           status->configuration_index <= status->stored_index;
}

static void answer(struct dbr_core *core, const struct dbr_swarm_event *event,
                   dbr_time now)
{
    const struct dbr_keypair *identity = core->config.identity;
    const struct dbr_member *member =
        dbr_members_find(&core->membership->members, &event->peer);
    struct dbr_consensus_status status;
    struct dbr_buf stamp = {0};
    dbr_group_raft_status(core->group, &status);
    uint64_t shown = dbr_stamp_decode(event->message, identity, dbr_core_cluster(core));
    if (shown > core->old_image->proven_index) {
        core->old_image->proven_index = shown;
        core->old_image->proven_by = event->peer;
        judge(core, now);
    }
    if (member != NULL && !member->is_client && is_settled(&status) &&
        status.configuration_index >= shown) {
        dbr_stamp_encode(&stamp, status.configuration_index, identity,
                         dbr_core_cluster(core));
    }
    /* A refusal is empty. After a reset, this node would look like an older version. */
    if (!stamp.failed) {
        (void)dbr_swarm_send(core->swarm, event->stream, dbr_bytes(stamp.data, stamp.len),
                             now);
    }
    dbr_buf_finish(&stamp);
}

/* ---- A holder ---------------------------------------------------------------------- */

int dbr_old_image_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    core->old_image->ask_at = DBR_TIME_NEVER;
    return 0;
}

static void ask_at(struct dbr_core *core, dbr_time at, dbr_time now)
{
    struct dbr_old_image *image = core->old_image;
    if (image->stream != 0) {
        dbr_swarm_reset(core->swarm, image->stream, now);
        image->stream = 0;
    }
    image->ask_at = at;
    dbr_wake(core, DBR_PART_OLD_IMAGE);
}

void dbr_old_image_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_old_image *image = core->old_image;
    const struct dbr_members *members = &core->membership->members;
    struct dbr_consensus_status status;
    judge(core, now);
    if (members->n == 0) {
        return;
    }
    const struct dbr_peer_id *oldest = &members->items[0].peer;
    if (image->configuration_index != 0 && !dbr_peer_id_equal(oldest, &image->oldest)) {
        image->oldest = (struct dbr_peer_id){0};
        image->configuration_index = image->len = 0;
        ask_at(core, DBR_TIME_NEVER, now);
    }
    /* A holder that loses its place keeps its stamp: the image may have told it so. */
    dbr_group_raft_status(core->group, &status);
    if (status.configuration_index != image->configuration_index &&
        dbr_group_is_in_group(core->group) && !dbr_peer_id_equal(oldest, &core->self)) {
        image->oldest = *oldest;
        image->configuration_index = status.configuration_index;
        ask_at(core, now, now);
    }
}

void dbr_old_image_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                              dbr_time now)
{
    if (dbr_peer_id_equal(peer, &core->old_image->oldest)) {
        ask_at(core, now, now);
    }
}

void dbr_old_image_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                          dbr_time now)
{
    struct dbr_old_image *image = core->old_image;
    bool is_ours = event->stream == image->stream;
    if (event->type == DBR_SWARM_STREAM_MESSAGE && !is_ours) {
        answer(core, event, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE && event->message.len > 0) {
        image->len = event->message.len; /* the swarm has checked it */
        memcpy(image->stamp, event->message.data, image->len);
        ask_at(core, dbr_time_add(now, PAUSE_MS), now);
    } else if (is_ours && event->type == DBR_SWARM_STREAM_CLOSED &&
               event->status == DEBROS_EPROTO) { /* it runs an older version */
        ask_at(core, dbr_time_add(now, PAUSE_MS), now);
    } else if (is_ours && event->type == DBR_SWARM_STREAM_CLOSED &&
               event->status == DEBROS_EUNREACHABLE) { /* an old connection has ended */
        ask_at(core, dbr_time_add(now, 1), now);
    }
}

dbr_time dbr_old_image_deadline(const struct dbr_core *core)
{
    return core->is_stopping ? DBR_TIME_NEVER : core->old_image->ask_at;
}

void dbr_old_image_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_old_image *image = core->old_image;
    uint64_t stream = 0;
    if (dbr_old_image_deadline(core) > now) {
        return;
    }
    ask_at(core, dbr_time_add(now, RETRY_MS), now);
    if (dbr_swarm_is_connected(core->swarm, &image->oldest) &&
        dbr_swarm_open(core->swarm, &stream, &image->oldest, DBR_PROTOCOL_STAMP, now) ==
            0) {
        image->stream = stream;
        (void)dbr_swarm_send(core->swarm, stream, dbr_bytes(image->stamp, image->len),
                             now);
    }
}
