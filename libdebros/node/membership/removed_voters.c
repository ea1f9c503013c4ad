#include "membership/removed_voters.h"

#include "access/access.h"
#include "cluster/server_id.h"
#include "frame/frame.h"
#include "group/status.h"
#include "membership/membership.h"

static const struct dbr_unlisted_server *find(const struct dbr_core *core,
                                              const struct dbr_peer_id *peer)
{
    const struct dbr_removed_voters *all = &core->membership->removed_voters;
    for (size_t i = 0; i < all->n; i++) {
        if (dbr_peer_id_equal(&all->items[i].peer, peer)) {
            return &all->items[i];
        }
    }
    return NULL;
}

void dbr_removed_voters_look(struct dbr_core *core, const struct dbr_members *old)
{
    struct dbr_removed_voters all = {0};
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    for (size_t i = 0; i < status.n_servers && all.n < DBR_UNLISTED_SERVERS_MAX; i++) {
        const char *address = status.servers[i].address;
        struct dbr_unlisted_server server = {0};
        if (dbr_peer_id_parse(&server.peer, address, strlen(address)) != 0 ||
            dbr_members_find(&core->membership->members, &server.peer) != NULL) {
            continue;
        }
        const struct dbr_unlisted_server *known = find(core, &server.peer);
        if (old == NULL || dbr_members_find(old, &server.peer) == NULL) {
            server.index = known != NULL ? known->index : status.last_index;
        }
        all.items[all.n++] = server;
    }
    core->membership->removed_voters = all;
}

bool dbr_members_are_as_new(const struct dbr_core *core,
                            const struct dbr_consensus_status *status, uint64_t index)
{
    uint64_t read = core->membership->index;
    uint64_t applied = dbr_group_applied(core->group);
    bool is_applied = applied >= index ||
                      (status->given_index >= index && applied >= status->last_command);
    return read >= index || (is_applied && read >= core->access->index);
}

bool dbr_removed_voters_has(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_unlisted_server *server = find(core, peer);
    struct dbr_consensus_status status;
    if (server == NULL || !core->membership->is_known) {
        return false;
    }
    dbr_group_raft_status(core->group, &status);
    return status.leader != dbr_server_id(peer) &&
           dbr_members_are_as_new(core, &status, server->index);
}
