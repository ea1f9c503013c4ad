#include "membership/reach.h"

#include <string.h>

#include "frame/frame.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define LOOK_MS 1000
/* Rows of the table: two ends and a relay. A row can also be that of an admin key. */
#define FEWEST_MEMBERS 3

struct links {
    bool has_relayed; /* a connection needs a relay, or has needed one to begin */
    bool is_dialed;   /* a member has dialed this one without help */
    bool misses_end;  /* a member that needs a relay is away */
};

/* Whether `member` tells others the host of `addr`. A name may stand for any host. */
static bool announces(const struct dbr_member *member, const struct dbr_multiaddr *addr)
{
    struct dbr_endpoint seen;
    struct dbr_endpoint told;
    if (member == NULL || !dbr_multiaddr_endpoint(addr, &seen)) {
        return false;
    }
    for (size_t i = 0; i < member->n_addrs; i++) {
        if (!dbr_multiaddr_endpoint(&member->addrs[i], &told) ||
            (told.is_ip6 == seen.is_ip6 &&
             memcmp(told.ip, seen.ip, seen.is_ip6 ? 16 : 4) == 0)) {
            return true;
        }
    }
    return false;
}

/* Two homes need a relay to meet again, also if they have punched a hole. Public members
 * punch too when a cut ends, but the next time a plain dial finds one of them. */
static bool needs_relay(const struct dbr_core *core, const struct dbr_member *member,
                        const struct dbr_peer_info *info)
{
    if (!info->route.may_be_punched) {
        return info->route.kind == DBR_CONN_CIRCUIT;
    }
    return !announces(member, &info->remote) &&
           !announces(dbr_members_find(&core->membership->members, &core->self),
                      &info->observed);
}

static void add_link(struct links *links, const struct dbr_core *core,
                     const struct dbr_member *member)
{
    struct dbr_peer_info info;
    if (member->is_client || !dbr_swarm_peer_info(core->swarm, &member->peer, &info)) {
        return;
    }
    if (!info.connected) {
        links->misses_end |= info.kept && member->marks.reach != DBR_REACH_DIRECT;
    } else if (needs_relay(core, member, &info)) {
        links->has_relayed = true;
    } else {
        links->is_dialed |= info.inbound;
    }
}

/* A home stays hidden while the other home is switched off. */
static enum dbr_reach observe(const struct dbr_core *core, enum dbr_reach told)
{
    const struct dbr_members *members = &core->membership->members;
    struct links links = {0};
    for (size_t i = 0; i < members->n; i++) {
        add_link(&links, core, &members->items[i]);
    }
    if (links.has_relayed) {
        return links.is_dialed ? DBR_REACH_PARTLY : DBR_REACH_HIDDEN;
    }
    return told == DBR_REACH_HIDDEN && links.misses_end && !links.is_dialed
               ? DBR_REACH_HIDDEN
               : DBR_REACH_DIRECT;
}

static void tell(const struct dbr_core *core, enum dbr_reach reach)
{
    static const char *const texts[] = {
        [DBR_REACH_DIRECT] = "this member needs no relay any more",
        [DBR_REACH_PARTLY] = "this member reaches some members only through a relay",
        [DBR_REACH_HIDDEN] = ("this member needs a relay, and no member dials it: "
                              "others are preferred as voters")};
    dbr_log(core->config.logger, DEBROS_LOG_INFO, "cluster", "%s", texts[reach]);
}

dbr_time dbr_reach_deadline(const struct dbr_own_reach *own, const struct dbr_core *core)
{
    bool is_too_small = core->membership->members.n < FEWEST_MEMBERS;
    return own->is_known && own->told == DBR_REACH_DIRECT && is_too_small ? DBR_TIME_NEVER
                                                                          : own->look_at;
}

bool dbr_reach_look(struct dbr_own_reach *own, const struct dbr_core *core, dbr_time now)
{
    if (!own->is_known) { /* a restart changes nothing */
        const struct dbr_member *me =
            dbr_members_find(&core->membership->members, &core->self);
        own->told = own->seen = me != NULL ? me->marks.reach : DBR_REACH_DIRECT;
        own->is_known = true;
    }
    enum dbr_reach seen = observe(core, own->told);
    own->look_at = dbr_time_add(now, LOOK_MS);
    if (seen != own->seen) {
        own->seen = seen;
        own->since = now;
    }
    uint32_t wait_ms = seen > own->told ? DBR_REACH_WORSE_MS : DBR_REACH_BETTER_MS;
    if (seen == own->told || now < dbr_time_add(own->since, wait_ms)) {
        return false;
    }
    own->told = seen;
    tell(core, seen);
    return true;
}
