#include "traffic.h"

#include "conn/yamux.h"
#include "groups_cluster.h"
#include "swarm/internal.h"
#include "swarm/stream.h"

static const struct sim_world *world;
static const char *marker;
static int acting = -1;
static struct traffic counts[SIM_NODES_MAX];
static uint64_t flushes_before[SIM_NODES_MAX];
static char names[TRAFFIC_KINDS][48] = {[DBR_PROTOCOLS] = "ping, identify"};

void traffic_reset(const struct sim_world *w, const char *mark)
{
    world = w;
    marker = mark;
    memset(counts, 0, sizeof(counts));
    for (int i = 0; i < w->config.n_nodes; i++) {
        flushes_before[i] = sim_disk_syncs(w->nodes[i].disk);
    }
}

const struct traffic *traffic_of(int node)
{
    return &counts[node];
}

uint64_t traffic_flushes(const struct sim_world *w, int node)
{
    return sim_disk_syncs(w->nodes[node].disk) - flushes_before[node];
}

const char *traffic_name(size_t kind)
{
    return names[kind];
}

static void count(int node, size_t kind, size_t bytes)
{
    dbr_assert(node >= 0 && kind < TRAFFIC_KINDS);
    counts[node].messages++;
    counts[node].kinds[kind].messages++;
    counts[node].kinds[kind].bytes += bytes;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#define WRAPPED(name) __typeof__(name) __real_##name, __wrap_##name
WRAPPED(sim_act);
WRAPPED(dbr_stream_send);
WRAPPED(dbr_yamux_send);
WRAPPED(dbr_core_recv);
WRAPPED(dbr_core_take_output);

void __wrap_sim_act(struct sim_world *w, int node)
{
    acting = node;
    __real_sim_act(w, node);
}

int __wrap_dbr_stream_send(struct dbr_swarm *swarm, struct dbr_stream *stream,
                           debros_bytes message, struct dbr_buf *owner)
{
    size_t kind = stream->protocol;
    int to = sim_node_of(world, &stream->peer);
    bool is_marked = marker != NULL && kind == DBR_PROTOCOL_SQL &&
                     memmem(message.data, message.len, marker, strlen(marker)) != NULL;
    if (names[kind][0] == '\0') {
        strncpy(names[kind], swarm->protocols[kind].id, sizeof(names[kind]) - 1);
    }
    int err = __real_dbr_stream_send(swarm, stream, message, owner);
    if (err == 0) {
        count(acting, kind, message.len);
        count(to, kind, message.len);
        counts[acting].marked += is_marked;
    }
    return err;
}

/* The messages of the swarm itself. Each ping has an echo, so one comes for each that
 * goes. */
int __wrap_dbr_yamux_send(struct dbr_yamux *y, struct dbr_yamux_stream *s,
                          debros_bytes data)
{
    count(acting, DBR_PROTOCOLS, data.len);
    count(acting, DBR_PROTOCOLS, data.len);
    return __real_dbr_yamux_send(y, s, data);
}

void __wrap_dbr_core_recv(struct dbr_core *core, uint64_t conn, debros_bytes bytes,
                          dbr_time now)
{
    counts[acting].bytes += bytes.len;
    __real_dbr_core_recv(core, conn, bytes, now);
}

struct dbr_buf __wrap_dbr_core_take_output(struct dbr_core *core, uint64_t conn)
{
    struct dbr_buf bytes = __real_dbr_core_take_output(core, conn);
    counts[acting].bytes += bytes.len;
    return bytes;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
