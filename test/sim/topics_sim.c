/* Topic messages between whole nodes that crash, are cut off and come back, and a light
 * client. Whoever listens gets each author's messages in their order and none twice, and
 * is told of each one that is missing: at the end no count is open.
 *
 *   topics_sim [--nodes N] [--first SEED] [--count N] [--ms TIME] [--verbose]
 *       --public N    only the first N members can be dialed */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "pubsub/topic.h"
#include "questions.h"
#include "swarm/swarm.h"

#define TOPICS        6
#define LISTENERS_MAX 64
#define AUTHORS_MAX   512 /* lives of nodes */
#define LOAD_MS       30
#define HEAL_MS       40000 /* redials, and elections */

static const char *const topics[TOPICS] = {"a", "a.a", "a.b", "b.a", "b.b", "a.b.c"};
static const char *const patterns[] = {">", "a.*", "*.b", "a.b", "a.>"};

/* One life of a node: what it has published on each topic. */
struct author {
    uint64_t n[TOPICS];
};

struct listener {
    int node;
    uint64_t incarnation; /* of the node: another one, and it is gone */
    debros_feed feed;
    const char *pattern;
    uint64_t heard[AUTHORS_MAX][TOPICS]; /* the last one of each */
    uint64_t missing[AUTHORS_MAX][TOPICS];
    uint64_t number[AUTHORS_MAX]; /* among all of the author's messages */
    uint64_t session[AUTHORS_MAX];
};

static struct sim_world w;
static struct sim_result result;
static struct dbr_rng rng;
static struct author authors[AUTHORS_MAX];
static int author_of[SIM_NODES_MAX]; /* its life now */
static int n_authors;
static int n_public;
static struct listener listeners[LISTENERS_MAX];
static int n_listeners;
static struct dbr_list asked; /* requests that are not answered yet */
static uint64_t n_published, n_heard, n_missing, n_crashes, n_cuts;

static bool is_up(int node)
{
    const struct sim_node *n = &w.nodes[node];
    return n->core != NULL && (n->phase == SIM_MEMBER || n->phase == SIM_CLIENT);
}

/* A subscription that could not be made is none. */
static void give_up(const struct sim_op *op)
{
    for (int i = 0; i < n_listeners; i++) {
        if (op->request.type == DBR_REQUEST_SUBSCRIBE &&
            listeners[i].feed == op->request.feed) {
            listeners[i].node = 0;
            listeners[i].incarnation = UINT64_MAX;
        }
    }
}

/* ---- Who talks ------------------------------------------------------------------- */

static void publish(int node, int topic)
{
    struct author *author = &authors[author_of[node]];
    struct sim_question *question = sim_ask(&w, &asked, node, DBR_REQUEST_PUBLISH);
    snprintf(question->text, sizeof(question->text), "%d %d %llu", author_of[node], topic,
             (unsigned long long)++author->n[topic]);
    n_published++;
    if (sim_ask_publish(&w, question, topics[topic]) != 0) {
        author->n[topic]--; /* refused: nobody has counted it */
    }
}

/* ---- Who listens ----------------------------------------------------------------- */

static void hear(struct listener *l, const debros_event *event)
{
    const debros_message *m = event->message;
    int author;
    int topic;
    unsigned long long n;
    char text[64];
    snprintf(text, sizeof(text), "%.*s", (int)m->payload.len,
             (const char *)m->payload.data);
    dbr_assert(sscanf(text, "%d %d %llu", &author, &topic, &n) == 3);
    uint64_t *last = &l->heard[author][topic];
    if (*last != 0 && n != *last + 1 + l->missing[author][topic]) {
        sim_fail(
            &w,
            "node %d, %s: author %d, %s: %llu comes after %llu, and %llu are told to "
            "be missing",
            l->node, l->pattern, author, topics[topic], n, (unsigned long long)*last,
            (unsigned long long)l->missing[author][topic]);
    }
    if (m->number <= l->number[author]) {
        sim_fail(&w, "node %d, %s: author %d: number %llu comes after %llu", l->node,
                 l->pattern, author, (unsigned long long)m->number,
                 (unsigned long long)l->number[author]);
    }
    *last = n;
    l->missing[author][topic] = 0;
    l->number[author] = m->number;
    l->session[author] = m->session;
    n_heard++;
}

static void miss(struct listener *l, const debros_event *event)
{
    for (int a = 0; a < n_authors; a++) {
        for (int t = 0; t < TOPICS && l->session[a] == event->message->session; t++) {
            if (strcmp(topics[t], event->message->topic) == 0) {
                l->missing[a][t] += event->count;
                n_missing += event->count;
            }
        }
    }
}

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    for (int i = 0; i < n_listeners; i++) {
        struct listener *l = &listeners[i];
        if (l->feed == event->feed && l->node == node) {
            if (event->type == DEBROS_EVENT_MESSAGE) {
                hear(l, event);
            } else if (event->type == DEBROS_EVENT_GAP) {
                miss(l, event);
            }
        }
    }
}

static bool is_alive(const struct listener *l)
{
    return is_up(l->node) && w.nodes[l->node].incarnation == l->incarnation;
}

static void listen(int node)
{
    if (n_listeners == LISTENERS_MAX) {
        return;
    }
    struct listener *l = &listeners[n_listeners++];
    *l = (struct listener){
        .node = node,
        .incarnation = w.nodes[node].incarnation,
        .feed = (debros_feed)n_listeners,
        .pattern = patterns[dbr_rng_below(&rng, sizeof(patterns) / sizeof(patterns[0]))]};
    struct sim_question *question = sim_ask(&w, &asked, node, DBR_REQUEST_SUBSCRIBE);
    question->op->request.feed = l->feed;
    question->op->request.target = l->pattern;
    (void)sim_ask_now(&w, question);
}

/* ---- What befalls them ----------------------------------------------------------- */

static void set_blocked(int a, int b, bool blocked)
{
    w.blocked[a][b] = w.blocked[b][a] = blocked;
}

static void torment(void)
{
    int a = (int)dbr_rng_below(&rng, (uint64_t)w.n_nodes);
    int b = (int)dbr_rng_below(&rng, (uint64_t)w.n_nodes);
    switch (dbr_rng_below(&rng, 4)) {
    case 0:
        if (is_up(a) && a != w.n_nodes - 1) {
            n_crashes++;
            sim_crash_node(&w, a, false);
            sim_restart_in(&w, a, 200 + dbr_rng_below(&rng, 3000));
        }
        break;
    case 1:
        n_cuts++;
        set_blocked(a, b, a != b);
        break;
    case 2:
        if (w.nodes[a].is_at_home && b % 2 == 0) {
            sim_forget_mappings(&w, a);
        } else if (is_up(a) && a != b) {
            dbr_swarm_disconnect(w.nodes[a].core->swarm, &w.nodes[b].id, w.now);
            sim_drain(&w, a);
        }
        break;
    default:
        for (int i = 0; i < w.n_nodes; i++) {
            set_blocked(a, i, false);
        }
        break;
    }
}

/* Nodes that have come back are other authors, and listen again. */
static void notice_lives(uint64_t incarnations[SIM_NODES_MAX])
{
    for (int i = 0; i < w.n_nodes; i++) {
        if (is_up(i) && incarnations[i] != w.nodes[i].incarnation) {
            incarnations[i] = w.nodes[i].incarnation;
            dbr_assert(n_authors < AUTHORS_MAX);
            author_of[i] = n_authors++;
            listen(i);
        }
    }
}

/* ---- One run --------------------------------------------------------------------- */

static void heal(void)
{
    memset(w.blocked, 0, sizeof(w.blocked));
    sim_step_until(&w, w.now + 5000);
    for (int i = 0; i < w.n_nodes; i++) {
        if (w.nodes[i].core == NULL) {
            sim_start_node(&w, i);
        }
    }
    sim_step_until(&w, w.now + HEAL_MS);
}

/* Everybody says one more thing: then each count must be closed. */
static void check(void)
{
    for (int i = 0; i < w.n_nodes; i++) {
        for (int t = 0; t < TOPICS; t++) {
            publish(i, t);
        }
    }
    sim_step_until(&w, w.now + 5000);
    for (int i = 0; i < n_listeners; i++) {
        const struct listener *l = &listeners[i];
        for (int n = 0; n < w.n_nodes && is_alive(l); n++) {
            for (int t = 0; t < TOPICS; t++) {
                uint64_t said = authors[author_of[n]].n[t];
                uint64_t heard = l->heard[author_of[n]][t];
                if (dbr_topic_matches(dbr_bytes_str(l->pattern),
                                      dbr_bytes_str(topics[t])) &&
                    heard != said) {
                    sim_fail(&w,
                             "node %d, %s: the last of node %d on %s is %llu, not %llu",
                             l->node, l->pattern, n, topics[t], (unsigned long long)heard,
                             (unsigned long long)said);
                }
            }
        }
    }
}

static bool run(uint64_t seed, int n_nodes, uint32_t ms, bool verbose, bool quic)
{
    uint64_t incarnations[SIM_NODES_MAX];
    struct sim_config config = {
        .seed = seed, .n_nodes = n_nodes, .verbose = verbose, .quic = quic};
    memset(incarnations, 0xff, sizeof(incarnations));
    memset(authors, 0, sizeof(authors));
    n_authors = n_listeners = 0;
    result = (struct sim_result){0};
    dbr_rng_seed(&rng, seed);
    dbr_list_init(&asked);
    config.n_public = n_public;
    sim_init(&w, &config, &result);
    sim_bring_up(&w);
    w.event = on_event;
    dbr_time end = w.now + ms;
    for (dbr_time next = w.now; w.now < end && result.why[0] == '\0';) {
        notice_lives(incarnations);
        int node = (int)dbr_rng_below(&rng, (uint64_t)w.n_nodes);
        if (is_up(node)) {
            publish(node, (int)dbr_rng_below(&rng, TOPICS));
        }
        if (w.now >= next) {
            torment();
            next = w.now + 100 + dbr_rng_below(&rng, 1500);
        }
        sim_step_until(&w, w.now + 1 + dbr_rng_below(&rng, LOAD_MS));
        sim_asked_sweep(&asked, false, give_up);
    }
    heal();
    notice_lives(incarnations);
    sim_step_until(&w, w.now + 5000);
    check();
    sim_finish(&w);
    sim_asked_sweep(&asked, true, give_up);
    if (result.why[0] != '\0') {
        printf("seed %llu failed: %s\n", (unsigned long long)seed, result.why);
    }
    sim_result_finish(&result);
    return result.why[0] == '\0';
}

int main(int argc, char **argv)
{
    unsigned long long first = 1;
    unsigned long long count = 1;
    int nodes = 5;
    uint32_t ms = 20000;
    bool verbose = false;
    bool quic = false;
    unsigned long long failed = 0;
    for (int i = 1; i < argc; i++) {
        const char *value = i + 1 < argc ? argv[i + 1] : "0";
        if (strcmp(argv[i], "--verbose") == 0) {
            verbose = true;
            continue;
        }
        if (strcmp(argv[i], "--quic") == 0) {
            quic = true;
            continue;
        }
        if (strcmp(argv[i], "--first") == 0) {
            first = strtoull(value, NULL, 10);
        } else if (strcmp(argv[i], "--count") == 0) {
            count = strtoull(value, NULL, 10);
        } else if (strcmp(argv[i], "--nodes") == 0) {
            nodes = atoi(value);
        } else if (strcmp(argv[i], "--public") == 0) {
            n_public = atoi(value);
        } else if (strcmp(argv[i], "--ms") == 0) {
            ms = (uint32_t)atoi(value);
        } else {
            fprintf(stderr, "topics_sim: unknown argument %s\n", argv[i]);
            return 2;
        }
        i++;
    }
    for (unsigned long long seed = first; seed < first + count; seed++) {
        failed += !run(seed, nodes, ms, verbose, quic);
    }
    printf("%llu seeds of %d nodes: %llu published, %llu heard, %llu told to be missing; "
           "%llu crashes, %llu cuts; %llu failed\n",
           count, nodes, (unsigned long long)n_published, (unsigned long long)n_heard,
           (unsigned long long)n_missing, (unsigned long long)n_crashes,
           (unsigned long long)n_cuts, failed);
    return failed != 0 || n_heard == 0;
}
