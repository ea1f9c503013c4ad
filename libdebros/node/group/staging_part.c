#include "group/staging_part.h"

#include "group/internal.h"
#include "group/streams.h"
#include "sql/route/progress.h"

bool dbr_staging_part_has(void *group, uint64_t term, uint64_t number)
{
    struct dbr_group *g = group;
    bool has = g->staging != NULL &&
               dbr_staging_has(g->staging, (struct dbr_stage_id){term, number});
    g->has_accepted_commit_record = g->has_accepted_commit_record || has;
    return has;
}

int dbr_staging_part_create(struct dbr_group *group,
                            const struct dbr_group_replica *replica, dbr_time now)
{
    const struct dbr_staging_config config = {.consensus = group->consensus,
                                              .repeat_ms = group->config.election_ms / 2,
                                              .chunk = replica->staging_chunk,
                                              .logger = group->config.logger};
    return dbr_staging_create(&group->staging, &config, replica->stages, now);
}

/* ---- Streams ---------------------------------------------------------------------- */

/* A server of which Raft has heard or to which it has sent; else NULL. */
static struct dbr_raft_link *find_link(const struct dbr_group *group, uint64_t server)
{
    struct dbr_raft_link *link = NULL;
    HASH_FIND(hh, group->raft.links, &server, sizeof(server), link);
    return link;
}

static int send_on(struct dbr_group *group, struct dbr_raft_link *link,
                   debros_bytes message, dbr_time now)
{
    struct dbr_swarm *swarm = group->config.swarm;
    if (link == NULL || !dbr_swarm_is_connected(swarm, &link->peer)) {
        return DEBROS_EUNREACHABLE;
    }
    if (link->staging_stream == 0 &&
        dbr_streams_open(group, &link->staging_stream, group->config.protocols.staging,
                         link->server, &link->peer, now) != 0) {
        link->staging_stream = 0;
        return DEBROS_EUNREACHABLE;
    }
    return dbr_swarm_send(swarm, link->staging_stream, message, now);
}

void dbr_staging_part_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                             dbr_time now)
{
    if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        uint64_t server = dbr_streams_server(group, event);
        struct dbr_raft_link *link = find_link(group, server);
        if (link != NULL) {
            link->staging_inbound = event->stream;
        }
        if (dbr_staging_recv(group->staging, server, event->message, now) != 0) {
            char peer[DBR_PEER_ID_TEXT_SIZE];
            dbr_log(group->config.logger, DEBROS_LOG_WARN, "staging",
                    "malformed message of %s: its stream is reset",
                    dbr_peer_id_text(&event->peer, peer));
            dbr_swarm_reset(group->config.swarm, event->stream, now);
        }
    } else if (event->type == DBR_SWARM_STREAM_FINISHED) {
        dbr_swarm_finish(group->config.swarm, event->stream, now);
    } else if (event->type == DBR_SWARM_STREAM_CLOSED) {
        uint64_t server = dbr_streams_server(group, event);
        struct dbr_raft_link *link = find_link(group, server);
        if (link != NULL && link->staging_stream == event->stream) {
            link->staging_stream = 0;
        }
        dbr_staging_lost(group->staging, server);
    }
}

/* ---- Jobs ------------------------------------------------------------------------- */

bool dbr_staging_part_applied(struct dbr_group *group, struct dbr_apply_job *job,
                              dbr_time now)
{
    dbr_staging_applied(group->staging, job, now);
    dbr_staged_list_destroy(job->report.ended_stages); /* a lane uses its job again */
    job->report.ended_stages = NULL;
    if (job->type != DBR_APPLY_STAGE && job->type != DBR_APPLY_UNSTAGE) {
        return false;
    }
    if (job->status == DEBROS_EIO) {
        dbr_group_fail(group, job->status, "the database cannot go on: %s",
                       job->detail.text);
    }
    dbr_applier_drive_checkpoints(group, job);
    dbr_apply_job_destroy(job);
    return true;
}

bool dbr_staging_part_owns(const struct dbr_bulk_job *job)
{
    return job->staged.id.term != 0;
}

bool dbr_staging_part_step(struct dbr_group *group, struct dbr_group_event *out,
                           dbr_time now)
{
    struct dbr_staging_event event;
    if (!dbr_staging_poll(group->staging, &event)) {
        dbr_staging_flush(group->staging, now);
        if (!dbr_staging_poll(group->staging, &event)) {
            return false;
        }
    }
    if (event.type == DBR_STAGING_APPLY) {
        dbr_applier_submit(group, event.apply);
    } else if (event.type == DBR_STAGING_BULK) {
        if (event.bulk->type == DBR_BULK_READ_STAGED) { /* a follower wants more */
            dbr_progress_replicates(group->sql, now);
        }
        event.bulk->group = group->config.id;
        *out = (struct dbr_group_event){.type = DBR_GROUP_BULK, .job = event.bulk};
    } else if (send_on(group, find_link(group, event.to), event.data, now) != 0) {
        dbr_staging_lost(group->staging, event.to);
    }
    return true;
}
