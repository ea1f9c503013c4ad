#include "tree_net.h"

#include <stdlib.h>

#include "base/check.h"
#include "membership/hubs.h"

#define HUBS_MAX       64
#define RETRY_MS       500
#define DIAL_MS        2000 /* until a node gives up a dead server */
#define DIAL_HOPS      6    /* TCP, Noise and identify */
#define CLIENT_PING_MS 5000 /* until a ping ends a silent connection */
#define MEMBER_PING_MS 25000

struct event {
    enum { FRAME, CLOSED, TIMER, LOOK, OPEN, TABLE, VERIFY } type;
    int node;
    int other; /* a link; for OPEN and VERIFY a node */
    uint8_t *data;
    size_t len;
};

struct tree tree;

static void plan(dbr_time ms, struct event event)
{
    *(struct event *)timeline_add(&tree.timeline, tree.now + ms) = event;
}

static dbr_time delay(int a, int b)
{
    return (dbr_time)(1 + abs(tree.nodes[a].x - tree.nodes[b].x) +
                      abs(tree.nodes[a].y - tree.nodes[b].y));
}

static int far_end(uint64_t stream, int node)
{
    return tree.links[stream].node[tree.links[stream].node[0] == node];
}

static int number_of(const struct tree_node *node)
{
    return (int)(node - tree.nodes);
}

static void close_in(dbr_time ms, int node, uint64_t stream)
{
    plan(ms, (struct event){.type = CLOSED, .node = node, .other = (int)stream});
}

/* ---- The wire ---------------------------------------------------------------------- */

static int send_frame(void *user, uint64_t stream, debros_bytes bytes, dbr_time now)
{
    struct tree_link *link = &tree.links[stream];
    int to = link->node[0] == number_of(user);
    if (link->waiting[to] >= tree.room) {
        link->is_full[to] = true;
        return DEBROS_EBUSY;
    }
    struct event event = {FRAME, link->node[to], (int)stream, malloc(bytes.len),
                          bytes.len};
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    dbr_time stall = link->stalled_until > now ? link->stalled_until - now : 0;
    link->waiting[to] += bytes.len;
    dbr_arena_init(&arena, 0);
    dbr_assert(dbr_pubsub_frame_decode(&frame, &arena, bytes) == 0);
    dbr_arena_finish(&arena);
    tree.frames++;
    tree.bytes += frame.type != DBR_PUBSUB_BEAT ? bytes.len : 0;
    tree.sends += frame.message.number > 0 || (frame.inner.len > 0 && !frame.is_tail);
    memcpy(event.data, bytes.data, bytes.len);
    plan(stall + delay(number_of(user), event.node), event);
    return 0;
}

static void reset(void *user, uint64_t stream, dbr_time now)
{
    int node = number_of(user);
    (void)now;
    close_in(0, node, stream);
    if (!tree.links[stream].is_cut) {
        close_in(delay(node, far_end(stream, node)), far_end(stream, node), stream);
    }
}

static void silent(void *user, uint64_t stream, const struct dbr_peer_id *peer,
                   dbr_time now)
{
    int node = number_of(user);
    int other = far_end(stream, node);
    dbr_time dial = DIAL_HOPS * delay(node, other);
    (void)peer;
    if (!tree.links[stream].is_cut) {
        dbr_assert(tree.links[stream].stalled_until != 0 || tree.room != SIZE_MAX);
        return;
    }
    if (tree.nodes[node].is_leaf) {
        reset(user, stream, now);
    } else if (tree.nodes[other].machine != NULL && !tree.links[stream].is_probed) {
        tree.links[stream].is_probed = true;
        close_in(dial, node, stream);
        plan(dial, tree.nodes[other].is_leaf
                       ? (struct event){.type = VERIFY, .node = other, .other = node}
                       : (struct event){.type = OPEN, .node = node, .other = other});
    }
}

void tree_cut(int link, bool is_silent)
{
    tree.links[link].is_cut = true;
    for (int side = 0; side < 2; side++) {
        int node = tree.links[link].node[side];
        dbr_time ms = tree.nodes[node].is_client ? CLIENT_PING_MS : MEMBER_PING_MS;
        close_in(is_silent ? ms : 0, node, (uint64_t)link);
    }
}

/* ---- Streams ----------------------------------------------------------------------- */

static size_t list_hubs(int numbers[HUBS_MAX])
{
    int n = 0;
    for (int i = 0; i < tree.n_nodes && n < tree.n_hubs; i++) {
        if (tree.nodes[i].is_listed) {
            numbers[n++] = i;
        }
    }
    return (size_t)n;
}

static void dial(int node, int other)
{
    plan(tree.nodes[other].machine != NULL ? DIAL_HOPS * delay(node, other) : DIAL_MS,
         (struct event){.type = OPEN, .node = node, .other = other});
}

static void look(int number)
{
    struct tree_node *node = &tree.nodes[number];
    struct dbr_member hubs[HUBS_MAX] = {0};
    int numbers[HUBS_MAX];
    size_t n = list_hubs(numbers);
    for (size_t i = 0; i < n; i++) {
        hubs[i].peer = tree.nodes[numbers[i]].id;
        if (!node->is_client && !node->is_leaf && number < numbers[i] &&
            !dbr_pubsub_has(node->machine, &hubs[i].peer)) {
            dial(number, numbers[i]);
        }
    }
    if ((!node->is_client && !node->is_leaf) || dbr_pubsub_has_server(node->machine)) {
        return;
    }
    do {
        node->server =
            node->is_leaf
                ? numbers[dbr_hubs_next(hubs, n, &node->id, &tree.nodes[node->server].id)]
                : (int)dbr_rng_below(&tree.rng, (uint64_t)tree.n_nodes);
    } while (!tree.nodes[node->server].is_listed);
    dial(number, node->server);
}

static void open_stream(int from, int to)
{
    struct tree_node *a = &tree.nodes[from];
    struct tree_node *b = &tree.nodes[to];
    bool is_below = a->is_client || a->is_leaf;
    if (dbr_pubsub_has(a->machine, &b->id) || dbr_pubsub_has_server(a->machine)) {
        return;
    }
    if (a->away_until > tree.now || b->away_until > tree.now) {
        plan(RETRY_MS, (struct event){is_below ? LOOK : OPEN, from, to, NULL, 0});
        return;
    }
    if (b->machine == NULL || from == to) {
        if (is_below) {
            look(from);
        }
        return;
    }
    uint64_t stream = (uint64_t)tree.n_links++;
    dbr_assert(stream < TREE_LINKS_MAX);
    tree.links[stream] = (struct tree_link){.node = {from, to}, .is_open = {true, true}};
    dbr_pubsub_opened(a->machine, stream, &b->id,
                      is_below ? DBR_PUBSUB_SERVER : DBR_PUBSUB_MEMBER, tree.now);
    dbr_pubsub_opened(b->machine, stream, &a->id,
                      a->is_client               ? DBR_PUBSUB_CLIENT
                      : a->is_leaf || b->is_leaf ? DBR_PUBSUB_LEAF
                                                 : DBR_PUBSUB_MEMBER,
                      tree.now);
    tree_poll(to);
}

static void read_table(int number)
{
    struct tree_node *node = &tree.nodes[number];
    int hubs[HUBS_MAX];
    size_t n = list_hubs(hubs);
    if (!node->is_client) {
        node->is_leaf = number > hubs[n - 1];
        dbr_pubsub_set_leaf(node->machine, node->is_leaf, tree.now);
        dbr_pubsub_expect(node->machine, node->is_leaf ? 0 : n - 1, tree.now);
    }
    look(number);
}

/* ---- Nodes ------------------------------------------------------------------------- */

/* Each hub learns of it at another time. */
static void table_changed(void)
{
    int hubs[HUBS_MAX];
    for (size_t i = 0, n = list_hubs(hubs); i < n; i++) {
        plan(dbr_rng_below(&tree.rng, 1000),
             (struct event){.type = TABLE, .node = hubs[i]});
    }
}

int tree_add(bool is_client)
{
    int number = tree.n_nodes++;
    struct tree_node *node = &tree.nodes[number];
    uint8_t key[DBR_PUBLIC_KEY_SIZE];
    struct dbr_pubsub_config config = {.is_client = is_client,
                                       .wire = {node, send_frame, reset, silent}};
    *node = (struct tree_node){.is_client = is_client,
                               .is_listed = !is_client,
                               .server = number,
                               .timer = DBR_TIME_NEVER};
    node->x = (int)dbr_rng_below(&tree.rng, 41);
    node->y = (int)dbr_rng_below(&tree.rng, 40);
    dbr_rng_fill(&tree.rng, key, sizeof(key));
    dbr_peer_id_from_key(&node->id, key);
    config.self = node->id;
    config.limits = tree.limits;
    dbr_assert(dbr_pubsub_create(&node->machine, &config, &tree.rng, tree.now) == 0);
    plan(100, (struct event){.type = TABLE, .node = number});
    if (tree.n_links > 1) {
        table_changed();
    }
    return number;
}

void tree_kill(int node)
{
    dbr_pubsub_destroy(tree.nodes[node].machine);
    tree.nodes[node].machine = NULL;
    for (int i = 1; i < tree.n_links; i++) {
        if (tree.links[i].node[0] == node || tree.links[i].node[1] == node) {
            tree_cut(i, true);
        }
    }
}

void tree_remove(int node)
{
    tree_kill(node);
    for (int i = 1; i < tree.n_links; i++) {
        if (tree.links[i].node[0] == node || tree.links[i].node[1] == node) {
            tree_cut(i, false);
        }
    }
    tree.nodes[node].is_listed = false;
    table_changed();
}

void tree_poll(int number)
{
    struct tree_node *node = &tree.nodes[number];
    struct dbr_pubsub_event event;
    while (dbr_pubsub_poll(node->machine, &event)) {
        tree.event(number, &event);
        dbr_event_destroy(event.event);
    }
    dbr_time at = dbr_pubsub_deadline(node->machine);
    if (at < node->timer) {
        node->timer = at > tree.now ? at : tree.now + 1;
        plan(node->timer - tree.now, (struct event){.type = TIMER, .node = number});
    }
}

static void make_room(const struct event *frame)
{
    struct tree_link *link = &tree.links[frame->other];
    int to = link->node[1] == frame->node;
    link->waiting[to] -= frame->len;
    if (link->is_full[to] && link->waiting[to] <= tree.room / 2) {
        link->is_full[to] = false;
        dbr_pubsub_writable(tree.nodes[link->node[!to]].machine, (uint64_t)frame->other,
                            tree.now);
        tree_poll(link->node[!to]);
    }
}

static void happen(const struct event *event)
{
    struct tree_node *node = &tree.nodes[event->node];
    struct tree_link *link = &tree.links[event->other];
    bool *is_open = &link->is_open[link->node[1] == event->node];
    uint64_t stream = (uint64_t)event->other;
    if (event->type == FRAME && *is_open && !link->is_cut) {
        dbr_assert(dbr_pubsub_recv(node->machine, stream,
                                   dbr_bytes(event->data, event->len), tree.now) == 0);
        make_room(event);
    } else if (event->type == CLOSED && *is_open) {
        *is_open = false;
        dbr_pubsub_closed(node->machine, stream, tree.now);
        plan(node->is_leaf ? 0 : RETRY_MS,
             (struct event){.type = LOOK, .node = event->node});
    } else if (event->type == TIMER && node->timer == tree.now) {
        node->timer = DBR_TIME_NEVER;
        dbr_pubsub_expire(node->machine, tree.now);
    } else if (event->type == LOOK) {
        look(event->node);
    } else if (event->type == OPEN) {
        open_stream(event->node, event->other);
    } else if (event->type == TABLE) {
        read_table(event->node);
    } else if (event->type == VERIFY) {
        dbr_pubsub_verify(node->machine, &tree.nodes[event->other].id, tree.now);
    }
    tree_poll(event->node);
}

void tree_run(uint32_t ms)
{
    dbr_time end = tree.now + ms;
    while (timeline_next(&tree.timeline) <= end) {
        struct event event;
        tree.now = timeline_take(&tree.timeline, &event);
        if (tree.nodes[event.node].machine != NULL) {
            happen(&event);
        }
        free(event.data);
    }
    tree.now = end;
}

void tree_init(uint64_t seed, int n_hubs)
{
    dbr_assert(n_hubs > 0 && n_hubs <= HUBS_MAX);
    memset(&tree, 0, sizeof(tree));
    tree.n_links = 1;
    tree.n_hubs = n_hubs;
    tree.room = SIZE_MAX;
    dbr_pubsub_limits_default(&tree.limits);
    tree.now = 1000000;
    dbr_rng_seed(&tree.rng, seed);
    timeline_init(&tree.timeline, sizeof(struct event));
}

void tree_finish(void)
{
    for (int i = 0; i < tree.n_nodes; i++) {
        dbr_pubsub_destroy(tree.nodes[i].machine);
    }
    for (size_t i = 0; i < tree.timeline.n; i++) {
        free(((struct event *)timeline_event(&tree.timeline, i))->data);
    }
    timeline_finish(&tree.timeline);
}
