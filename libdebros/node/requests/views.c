/* The list of peers, for people and programs. */
#include "requests/views.h"

#include <stdio.h>

#include "cluster/members/members.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "frame/request.h"
#include "frame/services.h"
#include "membership/advertised.h"
#include "swarm/swarm.h"

debros_bytes dbr_view_route(char out[DBR_ROUTE_TEXT_SIZE],
                            const struct dbr_peer_info *info)
{
    char relay[DBR_PEER_ID_TEXT_SIZE];
    if (!info->connected) {
        return dbr_bytes_str("");
    }
    if (info->route.kind != DBR_CONN_CIRCUIT) {
        return dbr_bytes_str(info->route.kind == DBR_CONN_QUIC ? "quic" : "tcp");
    }
    snprintf(out, DBR_ROUTE_TEXT_SIZE, "relay %s",
             dbr_peer_id_text(&info->route.relay, relay));
    return dbr_bytes_str(out);
}

static const char *id_with_route(struct dbr_arena *arena,
                                 const struct dbr_peer_info *info)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    char route[DBR_ROUTE_TEXT_SIZE];
    return dbr_route_text_attach(arena, dbr_peer_id_text(&info->id, id),
                                 dbr_view_route(route, info));
}

static const char **copy_texts(struct dbr_arena *arena, const char *const *from, size_t n)
{
    const char **out = dbr_arena_calloc(arena, n + 1, sizeof(*out));
    for (size_t i = 0; out != NULL && i < n; i++) {
        out[i] = dbr_arena_strdup(arena, from[i]);
        if (out[i] == NULL) {
            return NULL;
        }
    }
    return out;
}

static const char *addr_text(struct dbr_arena *arena, const struct dbr_multiaddr *addr)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    return dbr_arena_strdup(arena, addr->len > 0 ? dbr_multiaddr_text(addr, text) : "");
}

static const char **service_names(const struct dbr_core *core, struct dbr_arena *arena,
                                  const struct dbr_peer_info *info, size_t *n)
{
    enum dbr_service services[DBR_SERVICES];
    const char **names = dbr_arena_calloc(arena, DBR_SERVICES, sizeof(*names));
    *n = dbr_services_of(core, info->protocols, info->n_protocols, services);
    for (size_t i = 0; names != NULL && i < *n; i++) {
        names[i] = dbr_service_name(services[i]);
    }
    return names;
}

static const char **addr_texts(struct dbr_arena *arena, const struct dbr_multiaddr *from,
                               size_t n)
{
    const char **out = dbr_arena_calloc(arena, n + 1, sizeof(*out));
    for (size_t i = 0; out != NULL && i < n; i++) {
        out[i] = addr_text(arena, &from[i]);
        if (out[i] == NULL) {
            return NULL;
        }
    }
    return out;
}

static int fill_peer(const struct dbr_core *core, struct dbr_arena *arena,
                     const struct dbr_peer_info *info, const struct dbr_multiaddr *addrs,
                     size_t n_addrs, debros_peer *out)
{
    out->addrs = addr_texts(arena, addrs, n_addrs);
    out->n_addrs = n_addrs;
    out->id = id_with_route(arena, info);
    out->agent = dbr_arena_strdup(arena, info->agent != NULL ? info->agent : "");
    out->protocols = copy_texts(arena, info->protocols, info->n_protocols);
    out->n_protocols = info->n_protocols;
    out->observed = addr_text(arena, &info->observed);
    out->rtt_us = info->rtt_us;
    out->connected = info->connected;
    out->inbound = info->inbound;
    out->member = info->cls == DBR_PEER_MEMBER;
    out->client = info->cls == DBR_PEER_CLIENT || info->cls == DBR_PEER_TENANT;
    out->since = info->connected ? core->wall_ms - (int64_t)(core->now - info->since) : 0;
    out->services = service_names(core, arena, info, &out->n_services);
    return out->addrs == NULL || out->id == NULL || out->agent == NULL ||
                   out->protocols == NULL || out->observed == NULL ||
                   out->services == NULL
               ? DEBROS_ENOMEM
               : 0;
}

static int fill(const struct dbr_core *core, struct dbr_arena *arena,
                const struct dbr_peer_info *info, debros_peer *out)
{
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    size_t n = dbr_swarm_dial_addrs(core->swarm, &info->id, addrs, DBR_MEMBER_ADDRS);
    return fill_peer(core, arena, info, addrs, n, out);
}

struct peers_view {
    const struct dbr_core *core;
    struct dbr_arena *arena;
    debros_peer *peers;
    size_t n;
    int err;
};

/* When a client has left, only its key is known, and nobody can connect to it. */
static bool is_there(const struct dbr_core *core, const struct dbr_peer_info *info)
{
    struct dbr_multiaddr addr;
    return info->connected || info->cls == DBR_PEER_MEMBER ||
           (info->cls == DBR_PEER_STRANGER &&
            dbr_swarm_dial_addrs(core->swarm, &info->id, &addr, 1) > 0);
}

struct peer_count {
    const struct dbr_core *core;
    size_t n;
};

static void count_one(void *user, const struct dbr_peer_info *info)
{
    struct peer_count *count = user;
    count->n += is_there(count->core, info);
}

size_t dbr_view_count_peers(const struct dbr_core *core)
{
    struct peer_count count = {.core = core};
    dbr_swarm_each_known(core->swarm, count_one, &count);
    return count.n;
}

static void view_one(void *user, const struct dbr_peer_info *info)
{
    struct peers_view *view = user;
    if (view->err == 0 && is_there(view->core, info)) {
        view->err = fill(view->core, view->arena, info, &view->peers[view->n++]);
    }
}

int dbr_view_peers(const struct dbr_core *core, struct dbr_request *request)
{
    struct peers_view view = {.core = core, .arena = &request->arena};
    size_t n = dbr_swarm_known_count(core->swarm);
    view.peers = dbr_arena_calloc(&request->arena, n + 1, sizeof(*view.peers));
    if (view.peers == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_swarm_each_known(core->swarm, view_one, &view);
    request->peers = view.peers;
    request->n_peers = view.n;
    return view.err;
}

int dbr_view_peer(const struct dbr_core *core, struct dbr_request *request,
                  const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    debros_peer *out = dbr_arena_calloc(&request->arena, 1, sizeof(*out));
    if (out == NULL || !dbr_swarm_peer_info(core->swarm, peer, &info)) {
        return out == NULL ? DEBROS_ENOMEM : DEBROS_EUNREACHABLE;
    }
    request->peers = out;
    request->n_peers = 1;
    return fill_peer(core, &request->arena, &info, info.told, info.n_told, out);
}

int dbr_view_addrs(struct dbr_request *request, debros_peer *peer,
                   const struct dbr_multiaddr *addrs, size_t n)
{
    const char **texts = dbr_arena_calloc(&request->arena, n + 1, sizeof(*texts));
    for (size_t i = 0; texts != NULL && i < n; i++) {
        char text[DBR_MULTIADDR_TEXT_SIZE];
        struct dbr_multiaddr plain = addrs[i];
        dbr_multiaddr_cut_peer(&plain);
        texts[i] = dbr_arena_strdup(&request->arena, dbr_multiaddr_text(&plain, text));
        if (texts[i] == NULL) {
            return DEBROS_ENOMEM;
        }
    }
    peer->addrs = texts;
    peer->n_addrs = n;
    return texts != NULL ? 0 : DEBROS_ENOMEM;
}

/* What this node tells other peers about itself. */
static int fill_self(const struct dbr_core *core, struct dbr_request *request,
                     debros_peer *out)
{
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    const char *protocols[DBR_PROTOCOLS];
    struct dbr_peer_info info = {.id = core->self,
                                 .cls = DBR_PEER_MEMBER,
                                 .agent = core->config.agent,
                                 .protocols = protocols,
                                 .n_protocols =
                                     dbr_swarm_offered(core->swarm, protocols)};
    int err = fill(core, &request->arena, &info, out);
    size_t n = dbr_advertised_addrs(core, addrs, DBR_COUNT(addrs));
    return err != 0 ? err : dbr_view_addrs(request, out, addrs, n);
}

int dbr_view_found(const struct dbr_core *core, struct dbr_request *request,
                   const struct dbr_peer_id *ids, size_t n)
{
    debros_peer *peers = dbr_arena_calloc(&request->arena, n + 1, sizeof(*peers));
    for (size_t i = 0; peers != NULL && i < n; i++) {
        struct dbr_peer_info info = {.id = ids[i]};
        bool is_self = dbr_peer_id_equal(&ids[i], &core->self);
        (void)dbr_swarm_peer_info(core->swarm, &ids[i], &info);
        int err = is_self ? fill_self(core, request, &peers[i])
                          : fill(core, &request->arena, &info, &peers[i]);
        if (err != 0) {
            return err;
        }
    }
    request->peers = peers;
    request->n_peers = n;
    return peers != NULL ? 0 : DEBROS_ENOMEM;
}
