/* Connects multicast DNS to the node. It announces this node's addresses on the local
 * network, and adds addresses from others for peers that are already known. Packets prove
 * nothing; only the handshake shows who is at an address. On an open cluster, unknown
 * peers are added too. */
#include "discovery/mdns_link.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "discovery/discovery.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "frame/wake.h"
#include "swarm/mdns/mdns.h"
#include "swarm/swarm.h"

int dbr_mdns_link_create(struct dbr_core *core, dbr_time now)
{
    struct dbr_mdns_limits limits;
    if (!core->config.mdns) {
        return 0;
    }
    struct dbr_mdns *mdns = dbr_calloc(1, sizeof(*mdns));
    if (mdns == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_mdns_limits_default(&limits);
    int err = dbr_mdns_init(mdns, &core->self, NULL, &limits, core->rng, now);
    if (err != 0) {
        dbr_free(mdns);
        return err;
    }
    core->mdns->machine = mdns;
    core->mdns->again_at = dbr_time_add(now, DBR_MDNS_AGAIN_MS);
    return 0;
}

void dbr_mdns_link_destroy(struct dbr_core *core)
{
    if (core->mdns->machine != NULL) {
        dbr_mdns_finish(core->mdns->machine);
        dbr_free(core->mdns->machine);
        core->mdns->machine = NULL;
    }
}

static bool is_quiet(const struct dbr_core *core)
{
    return core->mdns->machine == NULL || core->is_stopping || core->is_fatal ||
           core->is_joined;
}

/* Whether the node needs addresses of `peer`. */
static bool is_wanted(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    if (core->config.mode != DBR_CORE_MEMBER) {
        return dbr_contacts_find(core->contacts, peer) != NULL;
    }
    return core->config.open || (dbr_swarm_peer_info(core->swarm, peer, &info) &&
                                 info.cls == DBR_PEER_MEMBER);
}

void dbr_mdns_link_lost(struct dbr_core *core, const struct dbr_peer_id *peer,
                        dbr_time now)
{
    if (!is_quiet(core) && core->mdns->again_at <= now && is_wanted(core, peer)) {
        core->mdns->again_at = dbr_time_add(now, DBR_MDNS_AGAIN_MS);
        dbr_mdns_restart(core->mdns->machine, now);
    }
}

void dbr_mdns_link_restart(struct dbr_core *core, dbr_time now)
{
    if (!is_quiet(core)) {
        dbr_wake(core, DBR_PART_MDNS);
        dbr_mdns_restart(core->mdns->machine, now);
    }
}

void dbr_mdns_link_recv(struct dbr_core *core, debros_bytes packet, bool same_host,
                        dbr_time now)
{
    if (!is_quiet(core)) {
        dbr_wake(core, DBR_PART_MDNS);
        dbr_mdns_recv(core->mdns->machine, packet, same_host, now);
    }
}

static bool has_quic(const struct dbr_contact *contact)
{
    bool found = false;
    for (size_t i = 0; contact != NULL && i < contact->n_addrs; i++) {
        found = found || dbr_multiaddr_is_quic(&contact->addrs[i]);
    }
    return found;
}

/* Anybody can send a packet of mDNS, so it does not make a client begin to use UDP. */
static void hint_contact(struct dbr_core *core, const struct dbr_peer_id *peer,
                         const struct dbr_multiaddr *addr, dbr_time now)
{
    if (dbr_multiaddr_is_quic(addr) &&
        !has_quic(dbr_contacts_find(core->contacts, peer))) {
        return;
    }
    dbr_contacts_hint(core->contacts, peer, addr, now);
    if (dbr_contact_should_leave(dbr_contacts_find(core->contacts, peer), now)) {
        dbr_swarm_disconnect(core->swarm, peer, now);
    }
}

/* A connected peer reports its addresses itself, and these are more reliable. */
static void found(struct dbr_core *core, const struct dbr_peer_id *peer,
                  const struct dbr_multiaddr *addr, dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    char text[DBR_MULTIADDR_TEXT_SIZE];
    if (!is_wanted(core, peer) || dbr_swarm_is_connected(core->swarm, peer)) {
        return;
    }
    dbr_wake_all(core);
    dbr_peer_id_text(peer, id);
    dbr_log_peer(core->config.logger, DEBROS_LOG_DEBUG, "core", id,
                 "mDNS has found %s at %s", id, dbr_multiaddr_text(addr, text));
    if (core->config.mode == DBR_CORE_MEMBER) {
        dbr_swarm_hint(core->swarm, peer, addr, 1, now);
        dbr_discovery_soon(core, now);
    } else {
        hint_contact(core, peer, addr, now);
    }
}

bool dbr_mdns_link_poll(struct dbr_core *core, struct dbr_effect *effect, dbr_time now)
{
    struct dbr_mdns_event event;
    while (!is_quiet(core) && dbr_mdns_poll(core->mdns->machine, &event)) {
        if (event.type == DBR_MDNS_SEND) {
            *effect = (struct dbr_effect){.type = DBR_CORE_MULTICAST,
                                          .packet = event.packet,
                                          .same_host = event.same_host,
                                          .detail = ""};
            return true;
        }
        found(core, &event.peer, &event.addr, now);
    }
    return false;
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_mdns_link_deadline(const struct dbr_core *core)
{
    return is_quiet(core) ? DBR_TIME_NEVER : dbr_mdns_deadline(core->mdns->machine);
}

void dbr_mdns_link_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_mdns_link_deadline(core) <= now) {
        dbr_mdns_expire(core->mdns->machine, now);
    }
}
