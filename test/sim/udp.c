/* Datagrams of QUIC: they are lost, repeated and reordered. Each node has one port. */
#include <stdlib.h>

#include "world.h"

#define LOST_ONE_IN     30
#define REPEATED_ONE_IN 50
#define LATE_ONE_IN     20
#define LATE_MS         60
#define MTU             1500
#define QUEUE_MS        100 /* of an uplink */

struct sim_datagram {
    struct dbr_list link; /* of the world, which frees what is still on its way */
    int from;
    bool is_returned; /* ICMP brings it back to its sender */
    size_t len;
    uint8_t bytes[];
};

static struct dbr_path path_of(const struct sim_world *w, int node, int remote)
{
    struct dbr_path path = {.socket = 1,
                            .is_listener = w->nodes[node].phase == SIM_MEMBER};
    (void)dbr_multiaddr_endpoint(&w->nodes[node].addr, &path.local);
    (void)dbr_multiaddr_endpoint(&w->nodes[remote].addr, &path.remote);
    return path;
}

static bool happens(struct sim_world *w, uint64_t one_in)
{
    return dbr_rng_below(&w->net_rng, one_in) == 0;
}

/* When the datagram has passed the line of its sender; NEVER: it is lost. */
static dbr_time pass_line(struct sim_world *w, struct sim_node *from, size_t len)
{
    const struct sim_line *line = &w->config.line;
    uint64_t now_us = w->now * 1000;
    uint64_t begin_us = from->uplink_free_us > now_us ? from->uplink_free_us : now_us;
    if (begin_us - now_us > QUEUE_MS * 1000) {
        return DBR_TIME_NEVER;
    }
    from->uplink_free_us = begin_us + len * 8000 / line->kbit;
    from->sent_bytes += len;
    return line->lost_one_in != 0 && happens(w, line->lost_one_in)
               ? DBR_TIME_NEVER
               : from->uplink_free_us / 1000 + line->delay_ms;
}

static dbr_time pass_by_chance(struct sim_world *w)
{
    if (happens(w, LOST_ONE_IN)) {
        return DBR_TIME_NEVER;
    }
    return w->now + dbr_rng_below(&w->net_rng, happens(w, LATE_ONE_IN) ? LATE_MS : 3);
}

static void transmit(struct sim_world *w, int from, int to, debros_bytes bytes,
                     bool is_returned)
{
    if (w->blocked[from][to] || w->group[from] != w->group[to] || bytes.len > MTU) {
        return;
    }
    dbr_time at = w->config.line.kbit != 0 ? pass_line(w, &w->nodes[from], bytes.len)
                                           : pass_by_chance(w);
    if (at == DBR_TIME_NEVER) {
        return;
    }
    struct sim_datagram *datagram = malloc(sizeof(*datagram) + bytes.len);
    *datagram =
        (struct sim_datagram){.from = from, .is_returned = is_returned, .len = bytes.len};
    memcpy(datagram->bytes, bytes.data, bytes.len);
    dbr_list_init(&datagram->link);
    dbr_list_push_back(&w->datagrams, &datagram->link);
    sim_push(w, (struct sim_event){.at = at + 1 + (dbr_time)((from + to) % 8),
                                   .type = SIM_DATAGRAM,
                                   .node = to,
                                   .datagram = datagram});
}

void sim_udp_dial(struct sim_world *w, int node, const struct dbr_effect *effect)
{
    struct dbr_path path = path_of(w, node, node);
    path.remote = effect->endpoint;
    sim_seen(w, SIM_SEEN_DIAL);
    sim_short(w);
    dbr_core_routed(w->nodes[node].core, effect->conn, &path, false, w->now);
    sim_enough(w);
}

void sim_send_to(struct sim_world *w, int node, const struct dbr_datagrams *datagrams)
{
    int to = datagrams->path.remote.ip[3] - 1;
    if (to < 0 || to >= w->n_nodes) {
        return;
    }
    for (size_t at = 0; at < datagrams->bytes.len; at += datagrams->segment) {
        for (int n = happens(w, REPEATED_ONE_IN) ? 2 : 1; n > 0; n--) {
            transmit(w, node, to, dbr_datagrams_at(datagrams, at), false);
        }
    }
}

void sim_datagram_arrives(struct sim_world *w, int i, struct sim_datagram *datagram)
{
    struct dbr_core *core = w->nodes[i].core;
    struct dbr_datagrams arrived = {.path = path_of(w, i, datagram->from),
                                    .bytes = dbr_bytes(datagram->bytes, datagram->len),
                                    .segment = datagram->len};
    if (core != NULL) {
        sim_short(w);
        if (datagram->is_returned) {
            dbr_core_unreachable(core, &arrived, DEBROS_REASON_CONNECTION_REFUSED,
                                 "connection refused", w->now);
        } else {
            dbr_core_datagram(core, &arrived, w->now);
        }
        sim_enough(w);
        sim_drain(w, i);
    } else if (!datagram->is_returned && w->config.seed % 3 != 0) {
        /* With the other seeds, a firewall drops ICMP. */
        transmit(w, i, datagram->from, arrived.bytes, true);
    }
    dbr_list_remove(&datagram->link);
    free(datagram);
}

void sim_datagrams_finish(struct sim_world *w)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&w->datagrams)) != NULL) {
        free(DBR_LIST_ENTRY(item, struct sim_datagram, link));
    }
}
