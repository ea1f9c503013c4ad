#include "swarm/peer_store/peer_store.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

void dbr_peer_store_limits_default(struct dbr_peer_store_limits *limits)
{
    *limits = (struct dbr_peer_store_limits){.peers = 8192,
                                             .hinted = 2048,
                                             .addrs = DBR_ADDRS_LEARNED,
                                             .addrs_read = 64,
                                             .hint_ms = 600000,
                                             .identified_ms = 24u * 3600 * 1000,
                                             .signed_ms = 48u * 3600 * 1000,
                                             .sweep_ms = 60000};
}

void dbr_peer_store_init(struct dbr_peer_store *store,
                         const struct dbr_peer_store_config *config)
{
    const struct dbr_peer_store_limits *limits = &config->limits;
    dbr_assert(limits->peers > 0 && limits->hinted > 0 && limits->addrs > 0 &&
               limits->addrs <= DBR_ADDRS_LEARNED && limits->sweep_ms > 0);
    *store = (struct dbr_peer_store){.config = *config};
    dbr_list_init(&store->hinted);
    dbr_list_init(&store->known);
}

void dbr_peer_store_set_reach(struct dbr_peer_store *store, bool loopback, bool is_public)
{
    store->config.loopback = loopback;
    store->config.is_public = is_public;
}

static void leave_order(struct dbr_peer_store *store, struct dbr_stored_peer *peer)
{
    dbr_list_remove(&peer->in_order);
    store->n_hinted -= peer->is_hinted ? 1 : 0;
    peer->is_hinted = false;
}

static void drop_peer(struct dbr_peer_store *store, struct dbr_stored_peer *peer)
{
    HASH_DEL(store->table, peer);
    store->n--;
    leave_order(store, peer);
    dbr_addrs_finish(&peer->addrs);
    dbr_free(peer);
}

void dbr_peer_store_finish(struct dbr_peer_store *store)
{
    struct dbr_stored_peer *peer;
    struct dbr_stored_peer *tmp;
    HASH_ITER(hh, store->table, peer, tmp)
    {
        drop_peer(store, peer);
    }
}

static struct dbr_stored_peer *find_peer(const struct dbr_peer_store *store,
                                         const struct dbr_peer_id *id)
{
    struct dbr_stored_peer *peer;
    HASH_FIND(hh, store->table, id, sizeof(*id), peer);
    return peer;
}

const struct dbr_stored_peer *dbr_peer_store_find(const struct dbr_peer_store *store,
                                                  const struct dbr_peer_id *id)
{
    return find_peer(store, id);
}

/* ---- Room ------------------------------------------------------------------ */

static void evict_peer(struct dbr_peer_store *store, struct dbr_stored_peer *peer)
{
    drop_peer(store, peer);
    store->stats.evicted++;
}

/* Peers that were never connected are removed first, because anybody can invent ids. */
static bool goes_before(const struct dbr_stored_peer *a, const struct dbr_stored_peer *b)
{
    if ((a->seen_ms == 0) != (b->seen_ms == 0)) {
        return a->seen_ms == 0;
    }
    if (a->failures != b->failures) {
        return a->failures > b->failures;
    }
    return a->seen_ms < b->seen_ms;
}

static bool make_room(struct dbr_peer_store *store, enum dbr_addr_source source)
{
    bool is_hinted = source == DBR_ADDR_HINT;
    bool is_full = store->n >= store->config.limits.peers;
    if (!is_full && !(is_hinted && store->n_hinted >= store->config.limits.hinted)) {
        return true;
    }
    if (store->n_hinted > 0) {
        evict_peer(store,
                   DBR_LIST_ENTRY(store->hinted.next, struct dbr_stored_peer, in_order));
        return true;
    }
    struct dbr_stored_peer *worst = NULL;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &store->known)
    {
        struct dbr_stored_peer *peer =
            DBR_LIST_ENTRY(item, struct dbr_stored_peer, in_order);
        if (worst == NULL || goes_before(peer, worst)) {
            worst = peer;
        }
    }
    /* A record of an unknown peer does not replace a peer that works. */
    bool is_sound = worst != NULL && worst->seen_ms != 0 && worst->failures == 0;
    if (is_hinted || worst == NULL || (is_sound && source == DBR_ADDR_SIGNED)) {
        store->stats.full++;
        return false;
    }
    evict_peer(store, worst);
    return true;
}

static bool is_self(struct dbr_peer_store *store, const struct dbr_peer_id *id)
{
    bool self = dbr_peer_id_is_none(id) || dbr_peer_id_equal(id, &store->config.self);
    store->stats.self += self ? 1 : 0;
    return self;
}

int dbr_peer_store_get(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                       enum dbr_addr_source source, struct dbr_stored_peer **out)
{
    if (is_self(store, id)) {
        return DEBROS_EINVAL;
    }
    *out = find_peer(store, id);
    if (*out != NULL) {
        return 0;
    }
    if (!make_room(store, source)) {
        return DEBROS_ELIMIT;
    }
    struct dbr_stored_peer *peer = dbr_calloc(1, sizeof(*peer));
    if (peer == NULL) {
        return DEBROS_ENOMEM;
    }
    peer->id = *id;
    dbr_list_init(&peer->in_order);
    HASH_ADD(hh, store->table, id, sizeof(peer->id), peer);
    if (!dbr_hash_added(peer)) {
        dbr_free(peer);
        return DEBROS_ENOMEM;
    }
    store->n++;
    *out = peer;
    return 0;
}

void dbr_peer_store_settle(struct dbr_peer_store *store, struct dbr_stored_peer *peer)
{
    enum dbr_addr_source source = dbr_addrs_source(&peer->addrs);
    bool is_pinned = peer->is_protected || peer->is_connected || source == DBR_ADDR_GIVEN;
    store->changes++;
    if (!is_pinned && peer->addrs.n == 0) {
        drop_peer(store, peer);
        return;
    }
    bool is_hinted = !is_pinned && source == DBR_ADDR_HINT;
    if (!is_pinned && is_hinted == peer->is_hinted &&
        !dbr_list_is_empty(&peer->in_order)) {
        return;
    }
    leave_order(store, peer);
    if (!is_pinned) {
        dbr_list_push_back(is_hinted ? &store->hinted : &store->known, &peer->in_order);
        store->n_hinted += is_hinted ? 1 : 0;
        peer->is_hinted = is_hinted;
    }
}

/* ---- Addresses ------------------------------------------------------------- */

uint32_t dbr_peer_store_ttl(const struct dbr_peer_store *store,
                            enum dbr_addr_source source)
{
    return source == DBR_ADDR_HINT         ? store->config.limits.hint_ms
           : source == DBR_ADDR_IDENTIFIED ? store->config.limits.identified_ms
                                           : store->config.limits.signed_ms;
}

static dbr_time end_of(const struct dbr_peer_store *store, enum dbr_addr_source source,
                       dbr_time now)
{
    return source == DBR_ADDR_GIVEN
               ? DBR_TIME_NEVER
               : dbr_time_add(now, dbr_peer_store_ttl(store, source));
}

bool dbr_peer_store_accepts(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                            struct dbr_multiaddr *addr, enum dbr_addr_source source,
                            bool local)
{
    bool is_given = source == DBR_ADDR_GIVEN;
    struct dbr_addr_filter_rules rules = {
        .names = is_given,
        .loopback = is_given || local || store->config.loopback,
        .is_private = is_given || !store->config.is_public};
    enum dbr_addr_filter fit = dbr_addr_filter_check(addr, id, rules);
    store->stats.fit[fit]++;
    return fit == DBR_ADDR_FILTER_PASS;
}

/* The usable addresses, without duplicates, up to the limit for a peer. */
struct gathered {
    struct dbr_multiaddr addrs[DBR_ADDRS_GIVEN(DBR_ADDRS_LEARNED)];
    size_t n;
};

static bool is_among(const struct gathered *g, const struct dbr_multiaddr *addr)
{
    for (size_t i = 0; i < g->n; i++) {
        if (dbr_multiaddr_equal(&g->addrs[i], addr)) {
            return true;
        }
    }
    return false;
}

static void gather_addrs(struct dbr_peer_store *store, struct gathered *g,
                         const struct dbr_peer_id *id, enum dbr_addr_source source,
                         const struct dbr_multiaddr *addrs, size_t n, bool local)
{
    size_t most = store->config.limits.addrs_read;
    size_t read = n < most ? n : most;
    size_t max = store->config.limits.addrs;
    max = source == DBR_ADDR_GIVEN ? DBR_ADDRS_GIVEN(max) : max;
    g->n = 0;
    store->stats.excess += n - read;
    for (size_t i = 0; i < read; i++) {
        struct dbr_multiaddr addr = addrs[i];
        if (!dbr_peer_store_accepts(store, id, &addr, source, local) ||
            is_among(g, &addr)) {
            continue;
        }
        if (g->n < max) {
            g->addrs[g->n++] = addr;
            continue;
        }
        store->stats.excess++;
        /* TCP takes the place of QUIC, which not every node dials. */
        for (size_t k = g->n; k > 0 && !dbr_multiaddr_is_quic(&addr); k--) {
            if (dbr_multiaddr_is_quic(&g->addrs[k - 1])) {
                g->addrs[k - 1] = addr;
                break;
            }
        }
    }
}

static int add_gathered(struct dbr_peer_store *store, struct dbr_stored_peer *peer,
                        enum dbr_addr_source source, const struct gathered *g,
                        dbr_time now)
{
    int err = 0;
    /* From the last to the first, because the newest ones are better. */
    for (size_t i = g->n; i > 0 && err == 0; i--) {
        enum dbr_addrs_added added =
            dbr_addrs_add(&peer->addrs, store->config.limits.addrs, &g->addrs[i - 1],
                          source, end_of(store, source, now));
        err = added == DBR_ADDRS_NO_MEMORY ? DEBROS_ENOMEM : 0;
        store->stats.excess += added == DBR_ADDRS_FULL ? 1 : 0;
    }
    dbr_peer_store_settle(store, peer);
    return err;
}

/* A peer without a usable address is not stored. */
static int get_for(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                   enum dbr_addr_source source, const struct gathered *g,
                   struct dbr_stored_peer **out)
{
    *out = find_peer(store, id);
    return g->n == 0 && *out == NULL ? 0 : dbr_peer_store_get(store, id, source, out);
}

int dbr_peer_store_add(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                       enum dbr_addr_source source, const struct dbr_multiaddr *addrs,
                       size_t n, bool local, dbr_time now)
{
    struct dbr_stored_peer *peer;
    struct gathered g;
    dbr_assert(source != DBR_ADDR_SIGNED);
    if (is_self(store, id)) {
        return DEBROS_EINVAL;
    }
    gather_addrs(store, &g, id, source, addrs, n, local);
    int err = get_for(store, id, source, &g, &peer);
    if (err != 0 || peer == NULL) {
        return err;
    }
    if (source == DBR_ADDR_IDENTIFIED) {
        dbr_addrs_replace(&peer->addrs, DBR_ADDR_IDENTIFIED, g.addrs, g.n);
    }
    return add_gathered(store, peer, source, &g, now);
}

int dbr_peer_store_add_record(struct dbr_peer_store *store,
                              const struct dbr_peer_record *record, bool local,
                              dbr_time now)
{
    struct dbr_stored_peer *peer;
    struct gathered g;
    if (is_self(store, &record->peer)) {
        return DEBROS_EINVAL;
    }
    gather_addrs(store, &g, &record->peer, DBR_ADDR_SIGNED, record->addrs,
                 record->n_addrs, local);
    int err = get_for(store, &record->peer, DBR_ADDR_SIGNED, &g, &peer);
    if (err != 0 || peer == NULL) {
        return err;
    }
    if (record->seq < peer->seq) {
        store->stats.old_records++;
        return DEBROS_ECONFLICT;
    }
    peer->seq = record->seq;
    dbr_addrs_replace(&peer->addrs, DBR_ADDR_HINT, g.addrs, g.n);
    dbr_addrs_replace(&peer->addrs, DBR_ADDR_IDENTIFIED, g.addrs, g.n);
    dbr_addrs_replace(&peer->addrs, DBR_ADDR_SIGNED, g.addrs, g.n);
    return add_gathered(store, peer, DBR_ADDR_SIGNED, &g, now);
}

/* An address that is no longer configured stays only if this node also learned it by
 * itself. */
static void take_back(struct dbr_peer_store *store, struct dbr_stored_peer *peer,
                      const struct gathered *kept, dbr_time now)
{
    for (size_t i = peer->addrs.n; i > 0; i--) {
        struct dbr_addr *addr = peer->addrs.items[i - 1];
        struct dbr_multiaddr plain = {.len = addr->len};
        memcpy(plain.bytes, addr->bytes, addr->len);
        if (addr->source != DBR_ADDR_GIVEN || is_among(kept, &plain)) {
            continue;
        }
        if (addr->worked) {
            addr->source = DBR_ADDR_IDENTIFIED;
            addr->until = end_of(store, DBR_ADDR_IDENTIFIED, now);
        } else {
            dbr_addrs_remove(&peer->addrs, addr);
        }
    }
}

int dbr_peer_store_give(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                        const struct dbr_multiaddr *addrs, size_t n, dbr_time now)
{
    struct dbr_stored_peer *peer;
    struct gathered g;
    if (is_self(store, id)) {
        return DEBROS_EINVAL;
    }
    gather_addrs(store, &g, id, DBR_ADDR_GIVEN, addrs, n, true);
    int err = get_for(store, id, DBR_ADDR_GIVEN, &g, &peer);
    if (err != 0 || peer == NULL) {
        return err;
    }
    take_back(store, peer, &g, now);
    return add_gathered(store, peer, DBR_ADDR_GIVEN, &g, now);
}

/* ---- How it went ----------------------------------------------------------- */

static int note_found(struct dbr_peer_store *store, struct dbr_stored_peer *peer,
                      const struct dbr_multiaddr *at, dbr_time now)
{
    struct dbr_multiaddr plain = *at;
    dbr_multiaddr_cut_peer(&plain);
    struct dbr_addr *addr = dbr_addrs_find(&peer->addrs, &plain);
    if (addr == NULL || addr->source == DBR_ADDR_HINT) {
        enum dbr_addrs_added added = DBR_ADDRS_FULL;
        if (dbr_peer_store_accepts(store, &peer->id, &plain, DBR_ADDR_IDENTIFIED,
                                   false)) {
            added = dbr_addrs_add(&peer->addrs, store->config.limits.addrs, &plain,
                                  DBR_ADDR_IDENTIFIED,
                                  end_of(store, DBR_ADDR_IDENTIFIED, now));
        }
        if (added == DBR_ADDRS_NO_MEMORY) {
            return DEBROS_ENOMEM;
        }
        addr = dbr_addrs_find(&peer->addrs, &plain);
    }
    if (addr != NULL) {
        addr->fails = 0;
        addr->worked = true;
        for (size_t i = 0; i < peer->addrs.n; i++) {
            struct dbr_addr *other = peer->addrs.items[i];
            other->is_last_good = other->is_last_good && other->is_quic != addr->is_quic;
        }
        addr->is_last_good = true;
    }
    return 0;
}

int dbr_peer_store_connected(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                             const struct dbr_multiaddr *at, dbr_time now,
                             uint64_t wall_ms)
{
    struct dbr_stored_peer *peer;
    int err = dbr_peer_store_get(store, id, DBR_ADDR_IDENTIFIED, &peer);
    if (err != 0) {
        return err;
    }
    peer->is_connected = true;
    peer->seen_ms = wall_ms;
    peer->failures = 0;
    peer->successes += peer->successes < UINT32_MAX ? 1 : 0;
    err = at != NULL ? note_found(store, peer, at, now) : 0;
    dbr_peer_store_settle(store, peer);
    return err;
}

void dbr_peer_store_disconnected(struct dbr_peer_store *store,
                                 const struct dbr_peer_id *id, dbr_time now,
                                 uint64_t wall_ms)
{
    struct dbr_stored_peer *peer = find_peer(store, id);
    if (peer == NULL || !peer->is_connected) {
        return;
    }
    peer->is_connected = false;
    peer->seen_ms = wall_ms;
    for (size_t i = 0; i < peer->addrs.n; i++) {
        struct dbr_addr *addr = peer->addrs.items[i];
        if (addr->source != DBR_ADDR_HINT) {
            addr->until = end_of(store, (enum dbr_addr_source)addr->source, now);
        }
    }
    dbr_peer_store_settle(store, peer);
}

void dbr_peer_store_failed(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                           const struct dbr_multiaddr *at)
{
    struct dbr_stored_peer *peer = find_peer(store, id);
    struct dbr_multiaddr plain = *at;
    if (peer == NULL) {
        return;
    }
    dbr_multiaddr_cut_peer(&plain);
    struct dbr_addr *addr = dbr_addrs_find(&peer->addrs, &plain);
    peer->failures += peer->failures < UINT32_MAX ? 1 : 0;
    if (addr != NULL && addr->source == DBR_ADDR_HINT) {
        dbr_addrs_remove(&peer->addrs, addr);
    } else if (addr != NULL) {
        addr->fails =
            addr->fails < UINT16_MAX ? (uint16_t)(addr->fails + 1) : addr->fails;
        addr->worked = false;
    }
    dbr_peer_store_settle(store, peer);
}

void dbr_peer_store_rtt(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                        uint32_t rtt_us)
{
    struct dbr_stored_peer *peer = find_peer(store, id);
    if (peer != NULL) {
        peer->rtt_us = rtt_us;
    }
}

int dbr_peer_store_protect(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                           bool is_protected)
{
    struct dbr_stored_peer *peer = find_peer(store, id);
    if (peer == NULL && !is_protected) {
        return 0;
    }
    int err = dbr_peer_store_get(store, id, DBR_ADDR_GIVEN, &peer);
    if (err == 0) {
        peer->is_protected = is_protected;
        dbr_peer_store_settle(store, peer);
    }
    return err;
}

static size_t best(const struct dbr_peer_store *store, const struct dbr_peer_id *id,
                   struct dbr_multiaddr *out, size_t n, enum dbr_addr_source least,
                   dbr_time now)
{
    const struct dbr_stored_peer *peer = find_peer(store, id);
    if (peer == NULL) {
        return 0;
    }
    /* While the peer is connected, its addresses do not expire. */
    return dbr_addrs_best(&peer->addrs, out, n, least, peer->is_connected ? 0 : now);
}

size_t dbr_peer_store_dial_addrs(const struct dbr_peer_store *store,
                                 const struct dbr_peer_id *id, struct dbr_multiaddr *out,
                                 size_t n, dbr_time now)
{
    struct dbr_multiaddr all[DBR_ADDRS_MAX];
    const struct dbr_stored_peer *peer = find_peer(store, id);
    size_t n_all = best(store, id, all, DBR_ADDRS_MAX, DBR_ADDR_HINT, now);
    size_t found = 0;
    for (size_t i = 0; i < n_all && found < n; i++) {
        const struct dbr_addr *addr = dbr_addrs_find(&peer->addrs, &all[i]);
        if (!addr->is_quic || store->listens_on_quic || addr->worked ||
            addr->source == DBR_ADDR_GIVEN) {
            out[found++] = all[i];
        }
    }
    return found;
}

size_t dbr_peer_store_known_addrs(const struct dbr_peer_store *store,
                                  const struct dbr_peer_id *id, struct dbr_multiaddr *out,
                                  size_t n, dbr_time now)
{
    struct dbr_multiaddr all[DBR_ADDRS_MAX];
    struct dbr_addr_filter_rules rules = {.names = true,
                                          .loopback = store->config.loopback,
                                          .is_private = !store->config.is_public};
    size_t n_all = best(store, id, all, DBR_ADDRS_MAX, DBR_ADDR_IDENTIFIED, now);
    size_t found = 0;
    for (size_t i = 0; i < n_all && found < n; i++) {
        if (dbr_addr_filter_check(&all[i], id, rules) == DBR_ADDR_FILTER_PASS) {
            out[found++] = all[i];
        }
    }
    return found;
}

/* ---- Time passes ----------------------------------------------------------- */

dbr_time dbr_peer_store_deadline(const struct dbr_peer_store *store)
{
    return store->n == 0 ? DBR_TIME_NEVER
                         : dbr_time_add(store->swept, store->config.limits.sweep_ms);
}

void dbr_peer_store_expire(struct dbr_peer_store *store, dbr_time now)
{
    struct dbr_stored_peer *peer;
    struct dbr_stored_peer *tmp;
    if (now < dbr_peer_store_deadline(store)) {
        return;
    }
    store->swept = now;
    HASH_ITER(hh, store->table, peer, tmp)
    {
        if (!peer->is_connected) {
            dbr_addrs_expire(&peer->addrs, now);
            dbr_peer_store_settle(store, peer);
        }
    }
}
