/* The replicated log of a group. */
#include "group/raft_part.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "command/job.h"
#include "consensus/consensus.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/news.h"
#include "group/raft_link.h"
#include "group/snapshots.h"
#include "group/staging_part.h"
#include "sql/sql.h"
#include "transfer/transfer.h"

#define INSTALL_MS 10000 /* time after which a lost snapshot is sent again */

int dbr_raft_part_create(struct dbr_group *group, const struct dbr_group_replica *replica,
                         dbr_time now)
{
    struct dbr_consensus_config config = replica->consensus;
    char address[DBR_PEER_ID_TEXT_SIZE];
    config.id = group->server;
    config.address = dbr_peer_id_text(&group->config.self, address);
    config.has_pages = dbr_staging_part_has;
    config.pages_data = group;
    config.install_ms = INSTALL_MS;
    config.election_ms = group->config.election_ms;
    config.heartbeat_ms = config.election_ms / 10;
    return dbr_consensus_create(&group->consensus, &config, replica->log_state,
                                group->config.rng, now);
}

static void read_log(struct dbr_group *group, const struct dbr_log_range *range,
                     struct dbr_group_event *out, dbr_time now)
{
    struct dbr_log_read *read = dbr_calloc(1, sizeof(*read));
    if (read == NULL) {
        const struct dbr_log_read failed = {.range = *range, .status = DEBROS_ENOMEM};
        dbr_consensus_log_read(group->consensus, &failed, now);
        return;
    }
    read->group = group->config.id;
    read->range = *range;
    *out = (struct dbr_group_event){.type = DBR_GROUP_LOG_READ, .job = read};
}

static void tell_operator(struct dbr_group *group)
{
    const struct dbr_logger *logger = group->config.logger;
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    bool leads = status.role == DBR_CONSENSUS_LEADER;
    uint64_t leader = leads ? group->server : status.leader;
    if (leader != 0 && status.term != group->raft.counted_term) {
        group->raft.counted_term = status.term;
        group->stats.leader_changes++;
    }
    if (leader == group->raft.told_leader) {
        return;
    }
    group->raft.told_leader = leader;
    if (leads) {
        dbr_log(logger, DEBROS_LOG_INFO, "raft", "leads %s in term %" PRIu64,
                group->config.id == 0 ? "the cluster" : "the group", status.term);
    } else if (leader != 0) {
        dbr_log_peer(logger, DEBROS_LOG_INFO, "raft", status.leader_address,
                     "follows %s, the leader of term %" PRIu64, status.leader_address,
                     status.term);
    } else {
        dbr_log(logger, DEBROS_LOG_INFO, "raft",
                "no leader is known in term %" PRIu64 ": writes wait for an election",
                status.term);
    }
}

static void consensus_event(struct dbr_group *group,
                            const struct dbr_consensus_event *event,
                            struct dbr_group_event *out, dbr_time now)
{
    switch (event->type) {
    case DBR_CONSENSUS_SEND:
        if (!event->may_overtake ||
            !dbr_raft_overtake(group, event->to, event->data, now)) {
            dbr_raft_send(group, event->to, event->address, event->data, now);
        }
        break;
    case DBR_CONSENSUS_LOG:
        event->op->group = group->config.id;
        *out = (struct dbr_group_event){.type = DBR_GROUP_LOG, .job = event->op};
        break;
    case DBR_CONSENSUS_READ_LOG:
        read_log(group, &event->range, out, now);
        break;
    case DBR_CONSENSUS_APPLY:
        dbr_applier_add(group, event, now);
        break;
    case DBR_CONSENSUS_ROLE:
        tell_operator(group);
        group->voters.look_at = now;
        out->type = DBR_GROUP_CHANGED;
        break;
    case DBR_CONSENSUS_CHANGED:
        group->voters.look_at = now;
        out->type = DBR_GROUP_CHANGED;
        break;
    case DBR_CONSENSUS_READ:
        dbr_sql_read_ready(group->sql, event->token, event->status, event->index, now);
        break;
    case DBR_CONSENSUS_TRANSFERRED:
        out->type = DBR_GROUP_TRANSFERRED;
        out->status = event->status;
        break;
    case DBR_CONSENSUS_CHECKPOINT:
        dbr_applier_checkpoint(group, event->index);
        break;
    case DBR_CONSENSUS_OFFER:
        dbr_transfer_ask(group->transfer, event->index, now);
        break;
    case DBR_CONSENSUS_FETCH:
        dbr_snapshots_fetch(group, event, now);
        break;
    case DBR_CONSENSUS_RESTORE:
        group->resync.n_restores++;
        dbr_applier_submit_copy(group,
                                &(struct dbr_apply_job){.type = DBR_APPLY_RESTORE,
                                                        .snapshot.index = event->index});
        break;
    case DBR_CONSENSUS_FAILED:
        dbr_group_fail(group, event->status, "consensus stopped: %s; restart the node",
                       event->detail);
        break;
    }
}

bool dbr_raft_part_step(struct dbr_group *group, struct dbr_group_event *out,
                        dbr_time now)
{
    struct dbr_consensus_event event;
    if (group->config.commons->is_old_image) {
        dbr_consensus_retire(group->consensus, now);
    }
    if (!dbr_consensus_poll(group->consensus, &event)) {
        return false;
    }
    consensus_event(group, &event, out, now);
    return true;
}
