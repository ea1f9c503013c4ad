/* Pub/sub between hubs, leaves and clients, while connections are cut, half of them
 * silently. Every living subscriber must get every message of a living author: once, in
 * order and without a gap. At the end the network must fall silent. `options` lists the
 * arguments; each takes a number. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "tree_net.h"

#define MESSAGES_MAX 4096
#define PAUSE_MS     200 /* between two messages */
#define SETTLE_MS    30000
#define SUBSCRIBE    UINT64_MAX /* a token */

static int members = 40, hubs = 6, clients = 10, seconds = 60, cuts = 1;
static int sparse, changes, sends, first = 1, count = 1;

static const struct {
    const char *name;
    int *value;
} options[] = {
    {"--members", &members}, {"--hubs", &hubs}, {"--clients", &clients},
    {"--seconds", &seconds}, {"--cuts", &cuts}, /* percent of all connections in a minute
                                                 */
    {"--sparse", &sparse},   /* 1: each node subscribes to its own topic */
    {"--changes", &changes}, /* 1: members die, join and are removed */
    {"--sends", &sends},     /* the most sends for 100 deliveries; 0: any number */
    {"--first", &first},     /* seed */
    {"--count", &count},     /* of seeds */
};

static struct {
    struct message {
        int id;
        int author;
        int to; /* with --sparse */
        dbr_time at;
        char topic[16];
        debros_post post;
        bool had[TREE_NODES_MAX];
    } messages[MESSAGES_MAX];
    int n_messages;
    dbr_time subscribed_at[TREE_NODES_MAX];
    uint64_t session[TREE_NODES_MAX];
    uint16_t last[TREE_NODES_MAX][TREE_NODES_MAX]; /* number, by subscriber and author */
    uint64_t took[SETTLE_MS + 1];                  /* deliveries by ms */
    uint64_t deliveries;
    uint64_t faults; /* errors, gaps, duplicates, wrong order */
} run;

/* A node cannot always tell that the message before its first one of an author is older
 * than its subscription. It then reports a gap, so that no loss is silent. */
static bool is_gap_of_older(int node, const debros_event *event)
{
    if (event->type != DEBROS_EVENT_GAP || event->count != 1) {
        return false;
    }
    for (int id = 0; id < run.n_messages && run.messages[id].at < run.subscribed_at[node];
         id++) {
        int author = run.messages[id].author;
        if (run.session[author] == event->message->session) {
            return run.last[node][author] == 0;
        }
    }
    return false;
}

static void on_event(int node, const struct dbr_pubsub_event *event)
{
    int id;
    if (event->type == DBR_PUBSUB_DONE) {
        run.faults += event->status != 0;
        run.subscribed_at[node] =
            event->token == SUBSCRIBE ? tree.now : run.subscribed_at[node];
        return;
    }
    if (event->event->event.type != DEBROS_EVENT_MESSAGE) {
        run.faults += !is_gap_of_older(node, &event->event->event);
        return;
    }
    const debros_message *got = event->event->event.message;
    memcpy(&id, got->payload.data, sizeof(id));
    struct message *message = &run.messages[id];
    run.faults += got->number <= run.last[node][message->author];
    run.last[node][message->author] = (uint16_t)got->number;
    run.session[message->author] = got->session;
    message->had[node] = true;
    run.took[dbr_time_min(tree.now - message->at, SETTLE_MS)]++;
    run.deliveries++;
}

static int pick(void)
{
    int node;
    do {
        node = (int)dbr_rng_below(&tree.rng, (uint64_t)tree.n_nodes);
    } while (tree.nodes[node].machine == NULL);
    return node;
}

static void subscribe(int node)
{
    const struct dbr_pubsub_wish wish = {0};
    const char *why;
    char topic[16];
    snprintf(topic, sizeof(topic), "t.%d", sparse ? node : 0);
    dbr_assert(dbr_pubsub_subscribe(tree.nodes[node].machine, SUBSCRIBE, 1, "default",
                                    topic, &wish, &why, tree.now) == 0);
    tree_poll(node);
}

static void publish(int node)
{
    struct message *m = &run.messages[run.n_messages];
    const char *why;
    m->id = run.n_messages++;
    m->author = node;
    m->to = sparse ? pick() : 0;
    m->at = tree.now;
    snprintf(m->topic, sizeof(m->topic), "t.%d", m->to);
    m->post =
        (debros_post){.topic = m->topic, .payload = dbr_bytes(&m->id, sizeof(m->id))};
    dbr_pubsub_wall(tree.nodes[node].machine, (int64_t)tree.now);
    dbr_assert(dbr_pubsub_publish(tree.nodes[node].machine, 1, NULL, "default", &m->post,
                                  1, &why, tree.now) == 0);
    tree_poll(node);
}

static void cut_some(void)
{
    for (int i = 1; i < tree.n_links; i++) {
        if (!tree.links[i].is_cut && tree.links[i].is_open[0] &&
            dbr_rng_below(&tree.rng, 100 * 60000 / PAUSE_MS) < (uint64_t)cuts) {
            tree_cut(i, dbr_rng_below(&tree.rng, 2) == 0);
        }
    }
}

/* A hub dies, ten members join, and twenty are removed, the oldest first. */
static void change(int second)
{
    if (second == 5) {
        tree_kill(0);
    } else if (second >= 10 && second < 20) {
        subscribe(tree_add(false));
    } else if (second >= 30 && second < 50) {
        tree_remove(second - 29);
    }
}

static uint64_t count_lost(void)
{
    uint64_t lost = 0;
    for (int id = 0; id < run.n_messages; id++) {
        const struct message *m = &run.messages[id];
        for (int i = 0; i < tree.n_nodes && tree.nodes[m->author].machine != NULL; i++) {
            lost += tree.nodes[i].machine != NULL && run.subscribed_at[i] <= m->at &&
                    (!sparse || m->to == i) && !m->had[i];
        }
    }
    return lost;
}

static int percentile(uint64_t permille)
{
    int ms = 0;
    for (uint64_t n = run.took[0]; n * 1000 < run.deliveries * permille;) {
        n += run.took[++ms];
    }
    return ms;
}

static void start(void)
{
    for (int i = 0; i < members + clients; i++) {
        tree_add(i >= members);
    }
    tree_run(10000);
    tree.bytes = 0;
    for (int i = 0; i < tree.n_nodes; i++) {
        subscribe(i);
    }
    tree_run(600);
    for (int i = 0; i < tree.n_nodes; i++) {
        run.faults += run.subscribed_at[i] == 0;
    }
    printf("subscribed with %d bytes a node; ", (int)tree.bytes / tree.n_nodes);
}

static bool run_seed(int seed)
{
    memset(&run, 0, sizeof(run));
    tree_init((uint64_t)seed, hubs);
    tree.event = on_event;
    printf("seed %d: ", seed);
    start();
    for (int ms = 0; ms < seconds * 1000; ms += PAUSE_MS) {
        if (changes && ms % 1000 == 0) {
            change(ms / 1000);
        }
        publish(pick());
        tree_run(PAUSE_MS / 4); /* the cuts hit messages on their way */
        cut_some();
        tree_run(PAUSE_MS - PAUSE_MS / 4);
    }
    tree_run(SETTLE_MS);
    uint64_t lost = count_lost();
    tree_run(25 * SETTLE_MS); /* the wait for a dead hub ends */
    tree.frames = 0;
    tree_run(10 * SETTLE_MS);
    printf("%d deliveries, %d lost, %d faults, %.3f sends each; p50 %d, p99 %d, p99.9 "
           "%d, longest %d ms; %d frames when idle\n",
           (int)run.deliveries, (int)lost, (int)run.faults,
           (double)tree.sends / (double)run.deliveries, percentile(500), percentile(990),
           percentile(999), percentile(1000), (int)tree.frames);
    tree_finish();
    return lost + run.faults + tree.frames == 0 && run.deliveries > 0 &&
           (sends == 0 || tree.sends * 100 <= run.deliveries * (uint64_t)sends);
}

int main(int argc, char **argv)
{
    int failed = 0;
    int taken = 1;
    for (int i = 1; i + 1 < argc; i += 2) {
        for (size_t k = 0; k < sizeof(options) / sizeof(*options); k++) {
            if (strcmp(argv[i], options[k].name) == 0) {
                *options[k].value = atoi(argv[i + 1]);
                taken += 2;
            }
        }
    }
    if (taken != argc || members < 25 || members + clients > 2000 || seconds > 800) {
        fprintf(stderr,
                "tree_sim: at least 25 members, at most 2000 nodes and 800 seconds\n");
        return 2;
    }
    for (int seed = first; seed < first + count; seed++) {
        failed += !run_seed(seed);
    }
    return failed != 0;
}
