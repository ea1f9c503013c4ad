/* Pub/sub on the network of tree_net.h, with small rings and short catch-ups. Nodes
 * stall, lose connections and stay away. Then all is calm, and no further message comes.
 * Each subscription must have got each message once and in order, or a gap for it.
 *
 * A gap is exact if the subscription has had a message of this author on this topic.
 * Before that, its count may be too small.
 *
 * A second run of each seed has the same faults, and the default limits. Subscribers with
 * names come and go, and nodes ask. When all is calm, each subscriber must know exactly
 * the others, and each request must have its own reply, or be in a gap. In the
 * last round a node dies, and nobody asks.
 *
 *   gaps_sim [--first SEED] [--count N] */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "tree_net.h"

enum { HUBS = 3, MEMBERS = 5, NODES = 9, FEEDS = 2, GROUPS = 3, TOPICS = 24 };

#define STEPS     300
#define STEP_MS   200
#define BURST_MAX 40
#define STALL_MS  6000
#define AWAY_MS   45000
#define CALM_MS   900000
#define EARLY_MS  100000     /* no gap counts a message so long before the subscription */
#define PUBLISH   UINT64_MAX /* a token; that of a subscription is its feed */

enum fault { SILENT, SILENT_FIRST, FALSE_GAP, DISORDER, RESTLESS, ROOM, REPLY, FAULTS };

static const char *const fault_names[FAULTS] = {
    "silent loss", "silent first loss", "false gap",  "disorder",
    "restless",    "wrong presence",    "wrong reply"};

/* What a subscription has of one author and topic. Places count from 1. */
struct account {
    int older;  /* the last place before the subscription began, */
    int before; /* and before it was complete */
    int first, last;
    uint64_t first_number;
    int gaps_before; /* `first` */
    int gaps_after;  /* `last` */
};

struct feed {
    bool has_begun, is_complete;
    int group; /* GROUPS: all */
    uint64_t number[NODES];
    struct account accounts[NODES][TOPICS];
};

struct label {
    int place;
    debros_post post;
};

static struct {
    int seed;
    struct dbr_rng rng; /* apart from the network's, so a change keeps the faults */
    struct feed feeds[NODES][FEEDS];
    char authors[NODES][DBR_PEER_ID_TEXT_SIZE];
    int places[NODES][TOPICS];
    int early[NODES][TOPICS];
    struct label labels[(STEPS + 1 + 2 * NODES) * (BURST_MAX + 1)];
    int n_labels;
    bool has[FAULTS];
} run;

static char topics[TOPICS][16];
static unsigned long long n_delivered, n_older, n_told, n_uncounted, n_earlier;

static int below(int n)
{
    return (int)dbr_rng_below(&run.rng, (uint64_t)n);
}

/* ---- The oracle -------------------------------------------------------------------- */

static void fail(enum fault fault, int node, int feed, int author, int topic)
{
    const struct account *a = &run.feeds[node][feed].accounts[author][topic];
    if (!run.has[fault]) {
        printf("seed %d: %s: node %d, feed %d, author %d, %s: due %d to %d; got gap %d, "
               "%d to %d, gap %d\n",
               run.seed, fault_names[fault], node, feed + 1, author, topics[topic],
               a->before + 1, run.places[author][topic], a->gaps_before, a->first,
               a->last, a->gaps_after);
    }
    run.has[fault] = true;
}

static void hear(int node, const debros_event *event)
{
    const debros_message *m = event->message;
    int index = (int)event->feed - 1;
    int topic = (int)strtol(m->topic + 2, NULL, 10);
    int author = 0;
    int place;
    while (strcmp(run.authors[author], m->author) != 0) {
        author++;
    }
    struct feed *feed = &run.feeds[node][index];
    struct account *a = &feed->accounts[author][topic];
    if (event->type == DEBROS_EVENT_GAP) {
        bool is_before = a->first == 0 || m->number <= a->first_number;
        *(is_before ? &a->gaps_before : &a->gaps_after) += (int)event->count;
        n_told += event->count;
        return;
    }
    memcpy(&place, m->payload.data, sizeof(place));
    int next = a->last + a->gaps_after + 1;
    if (m->number <= feed->number[author]) {
        fail(DISORDER, node, index, author, topic);
    } else if (a->first == 0) {
        a->first = place;
        a->first_number = m->number;
    } else if (place != next) {
        fail(place > next ? SILENT : FALSE_GAP, node, index, author, topic);
    }
    feed->number[author] = m->number;
    a->last = place;
    a->gaps_after = 0;
    n_delivered++;
    n_older += place <= a->older;
}

static void on_event(int node, const struct dbr_pubsub_event *event)
{
    dbr_assert(event->status == 0);
    if (event->type == DBR_PUBSUB_EVENT) {
        hear(node, &event->event->event);
    } else if (event->token != PUBLISH) {
        struct feed *feed = &run.feeds[node][event->token - 1];
        feed->is_complete = true;
        for (int i = 0; i < NODES * TOPICS; i++) {
            feed->accounts[i / TOPICS][i % TOPICS].before =
                run.places[i / TOPICS][i % TOPICS];
        }
    }
}

static void close_account(int node, int feed, int author, int topic)
{
    const struct account *a = &run.feeds[node][feed].accounts[author][topic];
    int all = run.places[author][topic];
    int unseen = a->first != 0 ? a->first - 1 : all;
    int due = unseen > a->before ? unseen - a->before : 0;
    int known = a->last + a->gaps_after;
    if (a->first != 0 && (known > all || (known < all && all > a->before))) {
        fail(known < all ? SILENT : FALSE_GAP, node, feed, author, topic);
    }
    if (a->gaps_before > unseen - run.early[author][topic]) {
        fail(FALSE_GAP, node, feed, author, topic);
    } else if (due > 0 && a->gaps_before == 0) {
        fail(SILENT_FIRST, node, feed, author, topic);
    }
    int possible = unseen > a->older ? unseen - a->older : 0;
    n_uncounted += due > a->gaps_before ? (unsigned)(due - a->gaps_before) : 0;
    n_earlier += a->gaps_before > possible ? (unsigned)(a->gaps_before - possible) : 0;
}

static void close_feed(int node, int index)
{
    const struct feed *feed = &run.feeds[node][index];
    dbr_assert(feed->is_complete == feed->has_begun);
    for (int i = 0; i < NODES * TOPICS && feed->has_begun; i++) {
        if (feed->group == GROUPS || feed->group == i % TOPICS % GROUPS) {
            close_account(node, index, i / TOPICS, i % TOPICS);
        }
    }
}

/* ---- The load ---------------------------------------------------------------------- */

/* A subscription completes without a silent member, and begins there later. */
static bool is_stalled(void)
{
    bool is = false;
    for (int i = 1; i < tree.n_links; i++) {
        const struct tree_link *link = &tree.links[i];
        is |= !link->is_cut &&
              (link->stalled_until > tree.now || link->is_full[0] || link->is_full[1]);
    }
    return is;
}

static void subscribe(int node, int index)
{
    static const char *const patterns[GROUPS + 1] = {"a.*", "b.*", "c.*", ">"};
    const struct dbr_pubsub_wish wish = {0};
    struct feed *feed = &run.feeds[node][index];
    debros_feed id = (debros_feed)index + 1;
    const char *why;
    if (!feed->has_begun) {
        feed->has_begun = true;
        for (int i = 0; i < NODES * TOPICS; i++) {
            feed->accounts[i / TOPICS][i % TOPICS].older =
                run.places[i / TOPICS][i % TOPICS];
        }
        feed->group = below(GROUPS + 1);
        dbr_assert(dbr_pubsub_subscribe(tree.nodes[node].machine, id, id, "default",
                                        patterns[feed->group], &wish, &why,
                                        tree.now) == 0);
        tree_poll(node);
    }
}

/* Low topics are busy, and high ones are quiet. */
static void publish(int node, int n)
{
    struct dbr_pubsub *machine = tree.nodes[node].machine;
    const char *why;
    dbr_pubsub_wall(machine, (int64_t)tree.now + (int64_t)node * 700);
    for (int i = 0; i < n; i++) {
        int topic = below(1 + below(TOPICS));
        struct label *label = &run.labels[run.n_labels++];
        label->place = run.places[node][topic] + 1;
        label->post = (debros_post){.topic = topics[topic],
                                    .payload = dbr_bytes(&label->place, sizeof(int))};
        int err = dbr_pubsub_publish(machine, PUBLISH, NULL, "default", &label->post, 1,
                                     &why, tree.now);
        dbr_assert(err == 0 || err == DEBROS_EBUSY);
        run.places[node][topic] += err == 0;
        tree_poll(node);
    }
}

/* It hits all streams of a node, or those with one peer. */
static void torment(void)
{
    enum { STALL, CUT, SILENT_CUT, AWAY, KINDS };
    int kind = below(KINDS);
    int node = below(kind == STALL ? MEMBERS + 1 : NODES);
    int peer = node < MEMBERS && below(2) == 0 ? below(HUBS) : node;
    dbr_time until = tree.now + (dbr_time)below(kind == STALL ? STALL_MS : AWAY_MS);
    if (kind == AWAY) {
        tree.nodes[node].away_until = until;
    }
    for (int i = 1; i < tree.n_links; i++) {
        struct tree_link *link = &tree.links[i];
        if (link->is_cut || (link->node[0] != node && link->node[1] != node) ||
            (link->node[0] != peer && link->node[1] != peer)) {
            continue;
        }
        if (kind != STALL) {
            tree_cut(i, kind == SILENT_CUT);
        } else if (until > link->stalled_until) {
            link->stalled_until = until;
        }
    }
}

static void start(int seed)
{
    memset(&run, 0, sizeof(run));
    run.seed = seed;
    dbr_rng_seed(&run.rng, ~(uint64_t)seed);
    tree_init((uint64_t)seed, HUBS);
    tree.event = on_event;
    tree.room = (size_t)1000 << below(6);
    tree.limits.recent = (size_t)16000 << 2 * below(4);
    tree.limits.replayed = 16u << 2 * below(4);
    for (int i = 0; i < NODES; i++) {
        dbr_peer_id_text(&tree.nodes[tree_add(i >= MEMBERS)].id, run.authors[i]);
    }
    tree_run(10000);
    for (int i = 0; i < NODES; i++) {
        publish(i, 4);
    }
    memcpy(run.early, run.places, sizeof(run.early));
    tree_run(EARLY_MS);
    for (int i = below(MEMBERS); i < NODES; i++) {
        subscribe(i, 0);
    }
    tree_run(1000);
}

static void run_seed(int seed)
{
    start(seed);
    for (int step = 0; step < STEPS; step++) {
        int n = below(20) == 0 ? below(BURST_MAX) : 1;
        publish(below(NODES), n);
        if (below(20) == 0) {
            torment();
        }
        int node = below(50 * NODES);
        if (node < NODES && !is_stalled()) {
            bool is_new = !run.feeds[node][1].has_begun;
            subscribe(node, 1);
            tree_run(STEP_MS);
            if (below(2) == 0 && is_new) { /* in its first moments */
                publish(below(NODES), below(BURST_MAX));
                torment();
                publish(below(NODES), below(BURST_MAX));
            }
        }
        tree_run(STEP_MS);
    }
    tree_run(CALM_MS);
    for (int i = 0; i < NODES * FEEDS; i++) {
        close_feed(i / FEEDS, i % FEEDS);
    }
    tree.frames = 0;
    tree_run(CALM_MS);
    if (tree.frames > 0) {
        fail(RESTLESS, 0, 0, 0, 0);
    }
    tree_finish();
}

/* ---- Presence and requests --------------------------------------------------------- */

enum {
    ROUNDS = 10,
    ROUND_STEPS = 100,
    NAMES = ROUNDS * ROUND_STEPS + 1,
    SERVICE = NAMES
};

#define ROUND_CALM_MS 150000

struct request {
    debros_post post;
    int id;
    bool is_open, is_heard;
    char reply_to[256]; /* not empty: the reply is due */
};

/* The step is a subscriber's name and feed. NAMES + step is the token of a request. */
static struct {
    int names[NODES]; /* 0: it has no subscriber */
    bool knows[NODES][NAMES];
    struct request requests[NAMES];
    int service; /* the node that replies */
    int n_told;  /* requests in its gaps */
} room;

static unsigned long long n_joins, n_replies;

static void expect(bool is_right, enum fault fault, int node, const char *what, int id)
{
    if (!is_right && !run.has[fault]) {
        printf("seed %d: %s: node %d %s %d\n", run.seed, fault_names[fault], node, what,
               id);
        run.has[fault] = true;
    }
}

static int id_of(const debros_message *message)
{
    int id;
    memcpy(&id, message->payload.data, sizeof(id));
    return id;
}

static void on_room_event(int node, const struct dbr_pubsub_event *event)
{
    const debros_event *e = event->event != NULL ? &event->event->event : NULL;
    if (event->type == DBR_PUBSUB_DONE && event->token > NAMES &&
        event->token != PUBLISH) {
        int id = (int)event->token - NAMES;
        expect(
            room.requests[id].is_open &&
                (e != NULL ? id_of(e->message) == id : event->status == DEBROS_ENOTFOUND),
            REPLY, node, "has a wrong answer to", id);
        room.requests[id].is_open = false;
        n_replies += e != NULL;
    } else if (e != NULL && e->presence != NULL) {
        int name = (int)strtol(e->presence->member, NULL, 10);
        bool joins = e->type == DEBROS_EVENT_JOIN;
        expect(room.knows[node][name] != joins, ROOM, node, "is told twice of", name);
        room.knows[node][name] = joins;
        n_joins += joins;
    } else if (e != NULL && e->type == DEBROS_EVENT_GAP) {
        room.n_told += (int)e->count;
    } else if (e != NULL && e->type == DEBROS_EVENT_MESSAGE) {
        struct request *request = &room.requests[id_of(e->message)];
        expect(!request->is_heard, REPLY, node, "is asked twice for", request->id);
        request->is_heard = true;
        snprintf(request->reply_to, sizeof(request->reply_to), "%s",
                 e->message->reply_to);
    }
}

static void enter(int node, int feed, const char *pattern, const char *name)
{
    const struct dbr_pubsub_wish wish = {.presence = name != NULL, .member = name};
    const char *why;
    dbr_assert(dbr_pubsub_subscribe(tree.nodes[node].machine, (uint64_t)feed,
                                    (debros_feed)feed, "default", pattern, &wish, &why,
                                    tree.now) == 0);
    tree_poll(node);
}

static void come_or_go(int node, int step)
{
    char name[12];
    int old = room.names[node];
    room.names[node] = old == 0 || below(2) == 0 ? step : 0;
    if (old != 0) {
        dbr_pubsub_unsubscribe(tree.nodes[node].machine, (debros_feed)old, tree.now);
        tree_poll(node);
        memset(room.knows[node], 0, sizeof(room.knows[node]));
    }
    if (room.names[node] != 0) {
        snprintf(name, sizeof(name), "%d", step);
        enter(node, step, "room", name);
    }
}

static void ask(int node, int step)
{
    struct request *request = &room.requests[step];
    const char *why;
    *request = (struct request){
        .post = {.topic = "service", .payload = dbr_bytes(&request->id, sizeof(int))},
        .id = step,
        .is_open = true};
    dbr_assert(dbr_pubsub_ask(tree.nodes[node].machine, (uint64_t)(NAMES + step), NULL,
                              "default", &request->post, &why, tree.now) == 0);
    tree_poll(node);
}

static void reply_and_run(uint32_t ms)
{
    for (int i = 0; i < NAMES; i++) {
        struct request *request = &room.requests[i];
        const debros_post post = {.topic = request->reply_to,
                                  .payload = request->post.payload};
        const char *why;
        if (request->reply_to[0] != '\0') {
            dbr_assert(dbr_pubsub_publish(tree.nodes[room.service].machine, PUBLISH, NULL,
                                          "default", &post, 1, &why, tree.now) == 0);
            request->reply_to[0] = '\0';
            tree_poll(room.service);
        }
    }
    tree_run(ms);
}

static void check_room(void)
{
    bool is_there[NAMES] = {false};
    int n_unheard = 0;
    for (int node = 0; node < NODES; node++) {
        is_there[room.names[node]] = true;
    }
    for (int id = 1; id < NAMES; id++) {
        for (int node = 0; node < NODES; node++) {
            int own = room.names[node];
            expect(own == 0 || room.knows[node][id] == (is_there[id] && id != own), ROOM,
                   node, is_there[id] ? "lacks" : "still has", id);
        }
        const struct request *request = &room.requests[id];
        n_unheard += request->is_open && !request->is_heard;
        expect(!request->is_open || (!request->is_heard && n_unheard <= room.n_told),
               REPLY, room.service,
               request->is_heard ? "has replied in vain to" : "has not got", id);
    }
}

static void run_room(int seed)
{
    memset(&room, 0, sizeof(room));
    tree_init((uint64_t)seed, HUBS);
    tree.event = on_room_event;
    tree.room = (size_t)1000 << below(6);
    for (int i = 0; i < NODES; i++) {
        (void)tree_add(i >= MEMBERS);
    }
    room.service = below(NODES);
    enter(room.service, SERVICE, "service", NULL);
    tree_run(10000);
    for (int step = 1; step < NAMES; step++) {
        int action = below(10);
        int node = below(NODES);
        if (step == NAMES - ROUND_STEPS / 2) {
            room.names[node] = 0;
            (node < MEMBERS && action < 5 ? tree_remove : tree_kill)(node);
        } else if (action < 2 && tree.nodes[node].machine != NULL) {
            come_or_go(node, step);
        } else if (action == 2 && step < NAMES - ROUND_STEPS) {
            ask(node, step);
        } else if (action == 3) {
            torment();
        }
        reply_and_run(STEP_MS);
        if (step % ROUND_STEPS == 0) {
            tree_run(ROUND_CALM_MS);
            reply_and_run(10000);
            check_room();
        }
    }
    tree_run(CALM_MS);
    tree.frames = 0;
    tree_run(CALM_MS);
    expect(tree.frames == 0, RESTLESS, 0, "and others send frames:", (int)tree.frames);
    tree_finish();
}

int main(int argc, char **argv)
{
    int first = 1;
    int count = 1;
    int seeds[FAULTS] = {0};
    int failed = 0;
    for (int i = 1; i < argc; i += 2) {
        bool is_first = strcmp(argv[i], "--first") == 0;
        if (i + 1 == argc || (!is_first && strcmp(argv[i], "--count") != 0)) {
            fprintf(stderr, "usage: gaps_sim [--first SEED] [--count N]\n");
            return 2;
        }
        *(is_first ? &first : &count) = (int)strtol(argv[i + 1], NULL, 10);
    }
    for (int i = 0; i < TOPICS; i++) {
        snprintf(topics[i], sizeof(topics[i]), "%c.%d", 'a' + i % GROUPS, i);
    }
    for (int seed = first; seed < first + count; seed++) {
        run_seed(seed);
        run_room(seed);
        for (int i = 0; i < FAULTS; i++) {
            seeds[i] += run.has[i];
        }
    }
    printf("%llu delivered (%llu too old), %llu in gaps (%llu too old), %llu first "
           "ones not counted; %llu joins, %llu replies; %d seeds",
           n_delivered, n_older, n_told, n_earlier, n_uncounted, n_joins, n_replies,
           count);
    for (int i = 0; i < FAULTS; i++) {
        printf(", %d %s", seeds[i], fault_names[i]);
        failed += seeds[i];
    }
    printf("\n");
    return failed != 0 || n_delivered == 0 || n_joins == 0 || n_replies == 0;
}
