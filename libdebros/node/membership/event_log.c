/* Log messages for operators: members that join, leave or are lost. One line for each
 * event of the cluster, none for requests. */
#include "membership/event_log.h"

#include "cluster/members/names.h"
#include "cluster/server_id.h"
#include "consensus/consensus.h"
#include "frame/frame.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define CLUSTER "cluster"

/* Until the tables are known, bootstrap peers count as members. */
static bool is_listed(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    return dbr_members_find(&core->membership->members, peer) != NULL ||
           dbr_group_find(&status, dbr_server_id(peer)) != NULL;
}

void dbr_event_log_connection(const struct dbr_core *core, const struct dbr_peer_id *peer,
                              bool is_open)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    char label[DBR_LABEL_SIZE];
    struct dbr_peer_info info = {0};
    bool is_member = dbr_swarm_peer_info(core->swarm, peer, &info) &&
                     info.cls == DBR_PEER_MEMBER && core->config.mode == DBR_CORE_MEMBER;
    /* Two connections with one peer count as one. */
    if (!is_member || info.connected != is_open) {
        return;
    }
    dbr_log_peer(
        core->config.logger, DEBROS_LOG_INFO, CLUSTER, dbr_peer_id_text(peer, id),
        is_open ? "%s %s is connected"
                : "the connection with %s %s is lost: the node dials it until it answers",
        is_listed(core, peer) ? "member" : "bootstrap peer",
        dbr_member_label(label, &core->membership->members, peer));
}

static void compare(const struct dbr_core *core, const struct dbr_members *a,
                    const struct dbr_members *b, const char *word)
{
    for (size_t i = 0; i < a->n; i++) {
        const struct dbr_member *member = &a->items[i];
        char id[DBR_PEER_ID_TEXT_SIZE];
        char label[DBR_LABEL_SIZE];
        if (dbr_members_find(b, &member->peer) == NULL) {
            dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, CLUSTER,
                         dbr_peer_id_text(&member->peer, id), "%s %s %s",
                         member->is_client ? "client" : "member",
                         dbr_member_label(label, a, &member->peer), word);
        }
    }
}

void dbr_event_log_members(const struct dbr_core *core, const struct dbr_members *old)
{
    if (core->membership->is_known) {
        compare(core, &core->membership->members, old, "belongs to the cluster now");
        compare(core, old, &core->membership->members,
                "no longer belongs to the cluster");
    }
}

void dbr_event_log_unlisted(struct dbr_core *core)
{
    bool is_unlisted = dbr_group_is_unlisted(core);
    if (is_unlisted && !core->learner->was_unlisted) {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, CLUSTER,
                "the cluster does not list this node: it was removed, or has just "
                "joined. Send requests to another member, and ask there with "
                "`debros cluster can-stop` before you stop this one");
    }
    core->learner->was_unlisted = is_unlisted;
}
