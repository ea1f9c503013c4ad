#include <stdlib.h>

#include "world.h"

#define LINKS_KEPT 64 /* events until dead links are looked for */
#define TURN_MS    20 /* of an uplink */
#define SEGMENT    1400

static bool is_of(const struct sim_world *w, const struct sim_link *link, int node,
                  uint64_t conn, int *side)
{
    for (int s = 0; s < 2; s++) {
        if (link->node[s] == node && link->conn[s] == conn && link->open[s] &&
            link->incarnation[s] == w->nodes[node].incarnation) {
            *side = s;
            return true;
        }
    }
    return false;
}

static struct sim_link **last_found(struct sim_world *w, int node, uint64_t conn)
{
    return &w->found[((uint64_t)node * 127 + conn) % SIM_FOUND];
}

static struct sim_link *find_link(struct sim_world *w, int node, uint64_t conn, int *side)
{
    struct sim_link **last = last_found(w, node, conn);
    struct sim_link *link = w->links;
    if (*last != NULL && is_of(w, *last, node, conn, side)) {
        return *last;
    }
    while (link != NULL && !is_of(w, link, node, conn, side)) {
        link = link->next;
    }
    *last = link;
    return link;
}

/* Nothing gets to that side. */
static bool is_parted(const struct sim_world *w, const struct sim_link *link, int side)
{
    int from = link->node[1 - side];
    int to = link->node[side];
    return w->blocked[from][to] || w->group[from] != w->group[to];
}

/* An event on the link; it keeps the link's memory until it has happened. */
static void push_on(struct sim_world *w, struct sim_link *link, int side,
                    enum sim_event_type type, dbr_time at)
{
    link->n_events++;
    sim_push(w, (struct sim_event){.at = at,
                                   .type = type,
                                   .node = link->node[side],
                                   .incarnation = link->incarnation[side],
                                   .link = link,
                                   .side = side});
}

/* Bytes keep their order whatever happens to the events that deliver them. */
static void queue_push(struct sim_link *link, int side, struct dbr_buf bytes)
{
    struct sim_chunk **tail = &link->queue[side];
    while (*tail != NULL) {
        tail = &(*tail)->next;
    }
    *tail = calloc(1, sizeof(**tail));
    (*tail)->bytes = bytes;
}

static struct dbr_buf queue_pop(struct sim_link *link, int side)
{
    struct sim_chunk *chunk = link->queue[side];
    if (chunk == NULL) {
        return (struct dbr_buf){0};
    }
    struct dbr_buf bytes = chunk->bytes;
    link->queue[side] = chunk->next;
    free(chunk);
    return bytes;
}

static void link_free(struct sim_link *link)
{
    for (int side = 0; side < 2; side++) {
        dbr_buf_finish(&link->unsent[side]);
        while (link->queue[side] != NULL) {
            struct dbr_buf bytes = queue_pop(link, side);
            dbr_buf_finish(&bytes);
        }
    }
    free(link);
}

static dbr_time arrival(struct sim_world *w, struct sim_link *link, int side)
{
    uint64_t jitter = dbr_rng_below(&w->net_rng, 20) == 0 && !w->config.is_shipped
                          ? dbr_rng_below(&w->net_rng, 200)
                          : dbr_rng_below(&w->net_rng, 5);
    dbr_time at = w->now + link->delay_ms + w->config.line.delay_ms + jitter;
    link->last[side] = at > link->last[side] ? at : link->last[side];
    return link->last[side];
}

static int node_at(const struct sim_world *w, const struct dbr_endpoint *endpoint)
{
    int i = endpoint->ip[3] - 1;
    struct dbr_endpoint now;
    if (i < 0 || i >= w->n_nodes || !dbr_multiaddr_endpoint(&w->nodes[i].addr, &now) ||
        now.port != endpoint->port || memcmp(now.ip, endpoint->ip, sizeof(now.ip)) != 0) {
        return -1; /* nobody, or whoever it was has moved */
    }
    return i;
}

void sim_dial(struct sim_world *w, int node, const struct dbr_effect *effect)
{
    int to = node_at(w, &effect->endpoint);
    struct sim_link *link = calloc(1, sizeof(*link));
    link->next = w->links;
    w->links = link;
    sim_seen(w, SIM_SEEN_DIAL);
    link->node[0] = node;
    link->node[1] = to < 0 ? node : to;
    link->conn[0] = effect->conn;
    link->incarnation[0] = w->nodes[node].incarnation;
    link->incarnation[1] = w->nodes[link->node[1]].incarnation;
    link->open[0] = true;
    link->delay_ms = 1 + (uint32_t)dbr_rng_below(&w->net_rng, 10);
    push_on(w, link, 1, SIM_ACCEPT, arrival(w, link, 1));
}

static void plan_turn(struct sim_world *w, int node, dbr_time at)
{
    if (!w->nodes[node].has_uplink_turn) {
        w->nodes[node].has_uplink_turn = true;
        sim_push(w, (struct sim_event){.at = at, .type = SIM_UPLINK, .node = node});
    }
}

/* A lost segment comes a round trip later, and holds up those behind it. */
static size_t send_segment(struct sim_world *w, struct sim_link *link, int side)
{
    const struct sim_line *line = &w->config.line;
    struct dbr_buf *unsent = &link->unsent[side];
    struct dbr_buf segment = {0};
    dbr_buf_add(&segment, unsent->data, unsent->len < SEGMENT ? unsent->len : SEGMENT);
    dbr_buf_consume(unsent, segment.len);
    if (line->lost_one_in != 0 && dbr_rng_below(&w->net_rng, line->lost_one_in) == 0) {
        dbr_time at = w->now + 3 * (dbr_time)line->delay_ms;
        link->last[side] = at > link->last[side] ? at : link->last[side];
    }
    queue_push(link, side, segment);
    push_on(w, link, side, SIM_BYTES, arrival(w, link, side));
    return segment.len;
}

/* The links of a node share its uplink equally. Its kernel takes any number of bytes. */
void sim_uplink_turn(struct sim_world *w, int node)
{
    size_t bytes_per_ms = w->config.line.kbit / 8;
    size_t sent = 0;
    size_t before = 1;
    while (sent != before && sent < bytes_per_ms * TURN_MS) {
        before = sent;
        for (struct sim_link *link = w->links; link != NULL; link = link->next) {
            int side = link->node[0] == node;
            if (link->node[1 - side] == node && link->unsent[side].len > 0) {
                sent += send_segment(w, link, side);
            }
        }
    }
    w->nodes[node].has_uplink_turn = false;
    if (sent > 0) {
        plan_turn(w, node, w->now + (sent + bytes_per_ms - 1) / bytes_per_ms);
    }
}

void sim_write(struct sim_world *w, int node, uint64_t conn)
{
    int side;
    struct sim_link *link = find_link(w, node, conn, &side);
    struct dbr_buf bytes = dbr_core_take_output(w->nodes[node].core, conn);
    if (bytes.len == 0 || link == NULL) {
        dbr_buf_finish(&bytes);
        return;
    }
    struct sim_event written = {.at = w->now + 1,
                                .type = SIM_WRITTEN,
                                .node = node,
                                .incarnation = w->nodes[node].incarnation,
                                .link = link,
                                .side = side,
                                .len = bytes.len};
    link->n_events++;
    sim_push(w, written);
    w->nodes[node].sent_bytes += bytes.len;
    if (w->config.line.kbit != 0) {
        dbr_buf_add(&link->unsent[1 - side], bytes.data, bytes.len);
        dbr_buf_finish(&bytes);
        plan_turn(w, node, w->now);
        return;
    }
    queue_push(link, 1 - side, bytes);
    push_on(w, link, 1 - side, SIM_BYTES, arrival(w, link, 1 - side));
}

void sim_close(struct sim_world *w, int node, uint64_t conn)
{
    int side;
    struct sim_link *link = find_link(w, node, conn, &side);
    if (link != NULL) {
        link->open[side] = false;
        push_on(w, link, 1 - side, SIM_HANGUP, arrival(w, link, 1 - side));
    }
}

/* Both sides see it end at once; what is in flight is lost. */
void sim_cut(struct sim_world *w, struct sim_link *link)
{
    for (int side = 0; side < 2; side++) {
        struct sim_node *node = &w->nodes[link->node[side]];
        if (link->open[side] && link->incarnation[side] == node->incarnation &&
            node->core != NULL) {
            link->open[side] = false;
            sim_act(w, link->node[side]);
            sim_short(w);
            dbr_core_closed(node->core, link->conn[side], w->now);
            sim_enough(w);
            sim_drain(w, link->node[side]);
        }
        link->open[side] = false;
    }
}

void sim_forget_mappings(struct sim_world *w, int node)
{
    for (struct sim_link *link = w->links; link != NULL; link = link->next) {
        link->is_forgotten = link->is_forgotten || link->node[0] == node;
    }
}

void sim_node_links_die(struct sim_world *w, int node)
{
    for (struct sim_link *link = w->links; link != NULL; link = link->next) {
        for (int side = 0; side < 2; side++) {
            if (link->node[side] == node && link->open[side]) {
                link->open[side] = false;
                push_on(w, link, 1 - side, SIM_HANGUP, arrival(w, link, 1 - side));
            }
        }
    }
}

static void accept_dial(struct sim_world *w, struct sim_link *link)
{
    struct sim_node *node = &w->nodes[link->node[1]];
    bool is_silent = is_parted(w, link, 0) || is_parted(w, link, 1);
    bool can = link->node[0] != link->node[1] && node->phase == SIM_MEMBER && !is_silent;
    dbr_time answer_at = arrival(w, link, 0) + (is_silent ? 1000 : 0);
    if (node->is_at_home && link->node[0] != link->node[1] &&
        (w->config.seed + (uint64_t)link->node[1]) % 3 != 0) {
        return; /* most routers drop the dial; the others refuse it */
    }
    if (can && !node->is_at_home) {
        struct dbr_multiaddr from = w->nodes[link->node[0]].addr;
        dbr_multiaddr_cut_peer(&from);
        link->conn[1] = node->next_conn;
        link->incarnation[1] = node->incarnation;
        link->open[1] = true;
        node->next_conn += 2;
        push_on(w, link, 0, SIM_DIALED, answer_at);
        sim_act(w, link->node[1]);
        sim_short(w);
        dbr_core_accepted(node->core, link->conn[1], &from, w->now);
        sim_enough(w);
        sim_drain(w, link->node[1]);
    } else {
        push_on(w, link, 0, SIM_DIALED, answer_at);
    }
}

static void dialed(struct sim_world *w, struct sim_link *link)
{
    struct sim_node *node = &w->nodes[link->node[0]];
    if (node->core == NULL || link->incarnation[0] != node->incarnation ||
        !link->open[0]) {
        return;
    }
    if (link->open[1]) {
        sim_short(w);
        dbr_core_dialed(node->core, link->conn[0], w->now);
        sim_enough(w);
    } else {
        link->open[0] = false;
        sim_seen(w, SIM_SEEN_DIAL_REFUSED);
        sim_short(w);
        dbr_core_dial_failed(node->core, link->conn[0], DEBROS_REASON_CONNECTION_REFUSED,
                             "connection refused", w->now);
        sim_enough(w);
    }
    sim_drain(w, link->node[0]);
}

#define MAX_RECEIVED (1U << 20U) /* between two drains, as in host/runtime/effects.h */

/* TCP keeps no borders: what has been written apart may arrive as one, and in pieces. */
static void deliver(struct sim_world *w, struct sim_node *node, struct sim_link *link,
                    int side)
{
    struct dbr_buf bytes = queue_pop(link, side);
    uint64_t style = w->config.line.kbit != 0 ? 0 : dbr_rng_below(&w->net_rng, 3);
    while (style == 1 && link->queue[side] != NULL) {
        struct dbr_buf more = queue_pop(link, side);
        dbr_buf_add(&bytes, more.data, more.len);
        dbr_buf_finish(&more);
    }
    size_t cut = style == 2 ? dbr_rng_below(&w->net_rng, bytes.len + 1) : 0;
    uint64_t conn = link->conn[side];
    for (size_t at = 0; at < bytes.len && node->core != NULL;) {
        size_t limit = at - at % MAX_RECEIVED + MAX_RECEIVED;
        size_t end = at < cut ? cut : bytes.len;
        end = end < limit ? end : limit;
        sim_short(w);
        dbr_core_recv(node->core, conn, dbr_bytes(bytes.data + at, end - at), w->now);
        sim_enough(w);
        at = end;
        if (at == limit) {
            sim_drain(w, link->node[side]);
        }
    }
    dbr_buf_finish(&bytes);
}

static void on_side(struct sim_world *w, struct sim_event *event)
{
    struct sim_link *link = event->link;
    struct sim_node *node = &w->nodes[event->node];
    uint64_t conn = link->conn[event->side];
    if (!link->open[event->side] || node->core == NULL) {
        return;
    }
    if (event->type == SIM_BYTES) {
        deliver(w, node, link, event->side);
    } else if (event->type == SIM_WRITTEN) {
        sim_short(w);
        dbr_core_written(node->core, conn, event->len, w->now);
        sim_enough(w);
    } else {
        link->open[event->side] = false;
        sim_short(w);
        dbr_core_closed(node->core, conn, w->now);
        sim_enough(w);
    }
    sim_drain(w, event->node);
}

static void forget_found(struct sim_world *w, const struct sim_link *link)
{
    for (int side = 0; side < 2; side++) {
        struct sim_link **last = last_found(w, link->node[side], link->conn[side]);
        *last = *last != link ? *last : NULL;
    }
}

static void free_dead_links(struct sim_world *w)
{
    struct sim_link **at = &w->links;
    while (*at != NULL) {
        struct sim_link *link = *at;
        if (link->n_events == 0 && !link->open[0] && !link->open[1]) {
            *at = link->next;
            forget_found(w, link);
            link_free(link);
        } else {
            at = &link->next;
        }
    }
}

void sim_net_event(struct sim_world *w, struct sim_event *event)
{
    struct sim_link *link = event->link;
    bool waits = event->type == SIM_BYTES
                     ? is_parted(w, link, event->side)
                     : event->type == SIM_HANGUP && (link->queue[event->side] != NULL ||
                                                     link->unsent[event->side].len > 0 ||
                                                     is_parted(w, link, event->side));
    if (link->is_forgotten && (event->type == SIM_BYTES || event->type == SIM_HANGUP)) {
        link->n_events--;
        return;
    }
    if (waits && link->open[event->side]) {
        event->at = w->now + 10; /* in a partition; the end waits for the bytes, too */
        sim_push(w, *event);
        return;
    }
    link->n_events--;
    if (event->type == SIM_ACCEPT) {
        accept_dial(w, link);
    } else if (event->type == SIM_DIALED) {
        dialed(w, link);
    } else if (event->incarnation == w->nodes[event->node].incarnation ||
               event->type == SIM_HANGUP) {
        on_side(w, event);
    }
    if (++w->n_on_links % (w->n_nodes < 64 ? LINKS_KEPT : 64 * LINKS_KEPT) == 0) {
        free_dead_links(w);
    }
}

void sim_links_finish(struct sim_world *w)
{
    while (w->links != NULL) {
        struct sim_link *next = w->links->next;
        link_free(w->links);
        w->links = next;
    }
}
