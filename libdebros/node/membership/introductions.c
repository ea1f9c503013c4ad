#include "membership/introductions.h"

#include "cluster/message.h"
#include "frame/frame.h"
#include "membership/membership.h"
#include "membership/tenants.h"

static uint64_t own_index(const struct dbr_core *core)
{
    const struct dbr_membership *m = core->membership;
    return m->fed_index > m->index ? m->fed_index : m->index;
}

size_t dbr_introductions_count(const struct dbr_core *core)
{
    const struct dbr_introductions *all = &core->membership->introductions;
    return all->index > own_index(core) ? all->n : 0;
}

static bool is_member(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(core->swarm, peer, &info) && info.cls == DBR_PEER_MEMBER;
}

static bool may_introduce(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < dbr_introductions_count(core); i++) {
        if (dbr_peer_id_equal(&core->membership->introductions.peers[i], peer)) {
            return true;
        }
    }
    return is_member(core, peer) && !dbr_tenants_only_leaves(core, peer);
}

/* Once, and only for a while: the peer may be removed later. */
static bool is_named_by_operator(const struct dbr_core *core,
                                 const struct dbr_peer_id *peer, dbr_time now)
{
    struct dbr_peer_id named;
    bool is_open = !core->membership->introductions.has_used_trusted &&
                   now < dbr_time_add(core->started, DBR_TRUSTED_MS);
    for (size_t i = 0; is_open && i < core->config.n_trusted; i++) {
        if (dbr_multiaddr_peer(&core->bootstrap.addrs[i], &named) &&
            dbr_peer_id_equal(&named, peer)) {
            return true;
        }
    }
    return false;
}

void dbr_introductions_note_removals(struct dbr_core *core, const struct dbr_members *old)
{
    struct dbr_membership *m = core->membership;
    struct dbr_peer_id named;
    for (size_t i = 0; i < core->config.n_trusted; i++) {
        if (dbr_multiaddr_peer(&core->bootstrap.addrs[i], &named) &&
            dbr_members_find(old, &named) != NULL &&
            dbr_members_find(&m->members, &named) == NULL) {
            m->introductions = (struct dbr_introductions){.has_used_trusted = true};
        }
    }
}

static void add(struct dbr_core *core, const struct dbr_listed_member *member,
                const struct dbr_peer_id *from, dbr_time now)
{
    struct dbr_introductions *all = &core->membership->introductions;
    char id[DBR_PEER_ID_TEXT_SIZE];
    char by[DBR_PEER_ID_TEXT_SIZE];
    if (all->n == DBR_INTRODUCED_MAX || dbr_peer_id_equal(&member->peer, &core->self)) {
        return;
    }
    all->peers[all->n++] = member->peer;
    if (!is_member(core, &member->peer)) {
        dbr_peer_id_text(&member->peer, id);
        dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, "cluster", id,
                     "%s counts as a member, by the newer table of %s", id,
                     dbr_peer_id_text(from, by));
        dbr_swarm_set_class(core->swarm, &member->peer, DBR_PEER_MEMBER, now);
        dbr_swarm_give_addrs(core->swarm, &member->peer, member->addrs, member->n_addrs,
                             now);
    }
}

bool dbr_introductions_take(struct dbr_core *core, const struct dbr_peer_id *from,
                            const struct dbr_cluster_frame *reply, dbr_time now)
{
    struct dbr_introductions *all = &core->membership->introductions;
    bool is_known = may_introduce(core, from);
    if (!dbr_bytes_equal(reply->cluster_id, dbr_core_cluster(core)) ||
        reply->members_index <= own_index(core) || reply->members_index < all->index ||
        !(is_known || is_named_by_operator(core, from, now))) {
        return false;
    }
    uint64_t end = is_known ? own_index(core) + 1 : reply->members_index;
    all->index = end > all->index ? end : all->index;
    all->n = 0;
    for (size_t i = 0; i < reply->n_listed; i++) {
        add(core, &reply->listed[i], from, now);
    }
    if (!is_known) {
        all->has_used_trusted = true;
        add(core, &(struct dbr_listed_member){.peer = *from}, from, now);
    }
    return true;
}
