/* Topic messages in a large cluster in which nodes die for good and new ones take their
 * places. Of each message it is known who must get it: whoever listens from five seconds
 * before it to five seconds after it. Nearly all do; each author's messages come in their
 * order; and who misses one that anybody alive knows of has been told.
 *
 *   churn_sim [--nodes N] [--hubs N] [--replaced PER_MINUTE] [--seconds S]
 *             [--first SEED] [--count N]
 *
 * Without churn everybody gets everything. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "frame/frame.h"
#include "pubsub/topic.h"
#include "questions.h"
#include "messaging/pubsub_link.h"

#define TOPICS       8
#define MESSAGES_MAX 20000
#define TALK_MS      40 /* between two messages, all in all */
#define AWAY_MS      5000
#define DYING_MS     300
#define SETTLE_MS    12000 /* until the last messages of who has died are asked for */

static const char *const topics[TOPICS] = {"a",   "b",   "c",   "d.a",
                                           "d.b", "d.c", "e.a", "e.b"};
static const char *const patterns[] = {"a", "b", "c", "d.*", "*.a", "*.b", "e.>", ">"};

struct message {
    int author; /* its node: none of them has two lives */
    int topic;
    uint64_t place; /* among the author's on that topic */
    dbr_time at;
};

struct listener {
    const char *pattern;
    dbr_time since; /* 0: it does not listen */
    dbr_time until; /* its death */
    bool had[MESSAGES_MAX];
    uint64_t last[SIM_NODES_MAX][TOPICS];    /* of each author */
    uint64_t missing[SIM_NODES_MAX][TOPICS]; /* behind that one, as it was told */
    uint64_t number[SIM_NODES_MAX];
    uint64_t session[SIM_NODES_MAX];
};

static struct sim_world w;
static struct sim_result result;
static struct dbr_rng rng;
static struct dbr_list asked;
static struct message messages[MESSAGES_MAX];
static size_t n_messages;
static struct listener listeners[SIM_NODES_MAX]; /* by node */
static uint64_t said[SIM_NODES_MAX][TOPICS];
static int doomed; /* a node that dies soon; -1: none */
static dbr_time dies_at;
static uint32_t hubs; /* 0: the default */
static uint64_t n_published, n_due, n_had, n_told, n_deaths;

static bool is_up(int node)
{
    const struct sim_node *n = &w.nodes[node];
    return n->core != NULL && n->phase == SIM_MEMBER;
}

/* ---- Who talks and who listens ----------------------------------------------------- */

static void refused(const struct sim_op *op)
{
    if (op->request.type == DBR_REQUEST_SUBSCRIBE) {
        sim_fail(&w, "node %d: no subscription: %s", op->node,
                 debros_err_name(op->request.status));
    }
}

static void publish(int node, int topic)
{
    struct sim_question *question = sim_ask(&w, &asked, node, DBR_REQUEST_PUBLISH);
    dbr_assert(n_messages < MESSAGES_MAX);
    snprintf(question->text, sizeof(question->text), "%zu", n_messages);
    messages[n_messages++] = (struct message){node, topic, ++said[node][topic], w.now};
    n_published++;
    if (sim_ask_publish(&w, question, topics[topic]) != 0) {
        sim_fail(&w, "node %d: a message was refused", node);
    }
}

static void listen(int node)
{
    struct sim_question *question = sim_ask(&w, &asked, node, DBR_REQUEST_SUBSCRIBE);
    listeners[node].pattern =
        patterns[(size_t)node % (sizeof(patterns) / sizeof(*patterns))];
    listeners[node].since = w.now;
    listeners[node].until = DBR_TIME_NEVER;
    question->op->request.feed = 1;
    question->op->request.target = listeners[node].pattern;
    (void)sim_ask_now(&w, question);
}

static void hear(struct listener *l, int node, const debros_message *m)
{
    size_t id = 0;
    for (size_t i = 0; i < m->payload.len; i++) {
        id = id * 10 + (m->payload.data[i] - '0');
    }
    dbr_assert(id < n_messages);
    int author = messages[id].author;
    int topic = messages[id].topic;
    uint64_t *last = &l->last[author][topic];
    if (l->had[id] || m->number <= l->number[author] ||
        (*last != 0 && messages[id].place != *last + 1 + l->missing[author][topic])) {
        sim_fail(&w,
                 "node %d, %s: message %llu of node %d on %s comes after %llu, and %llu "
                 "were told to be missing",
                 node, l->pattern, (unsigned long long)messages[id].place, author,
                 topics[topic], (unsigned long long)*last,
                 (unsigned long long)l->missing[author][topic]);
    }
    l->had[id] = true;
    *last = messages[id].place;
    l->missing[author][topic] = 0;
    l->number[author] = m->number;
    l->session[author] = m->session;
}

static void miss(struct listener *l, const debros_event *event)
{
    for (int a = 0; a < w.n_nodes; a++) {
        for (int t = 0; t < TOPICS && l->session[a] == event->message->session; t++) {
            if (strcmp(topics[t], event->message->topic) == 0) {
                l->missing[a][t] += event->count;
                n_told += event->count;
            }
        }
    }
}

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    if (event->type == DEBROS_EVENT_MESSAGE) {
        hear(&listeners[node], node, event->message);
    } else if (event->type == DEBROS_EVENT_GAP) {
        miss(&listeners[node], event);
    }
}

/* ---- Who comes and goes ------------------------------------------------------------ */

static int pick(void)
{
    int node;
    do {
        node = (int)dbr_rng_below(&rng, (uint64_t)w.n_nodes - 1);
    } while (!is_up(node));
    return node;
}

/* Before it dies half of the others hear nothing of it any more. */
static void doom(void)
{
    doomed = pick();
    dies_at = w.now + DYING_MS;
    for (int i = 0; i < w.n_nodes; i++) {
        w.blocked[doomed][i] = w.blocked[i][doomed] = dbr_rng_below(&rng, 2) == 0;
    }
}

static void replace(void)
{
    for (struct sim_link *link = w.links; link != NULL; link = link->next) {
        bool is_its = link->node[0] == doomed || link->node[1] == doomed;
        if (is_its && w.blocked[link->node[0]][link->node[1]]) {
            sim_cut(&w, link); /* what is under way never arrives */
        }
    }
    memset(w.blocked, 0, sizeof(w.blocked));
    listeners[doomed].until = w.now;
    n_deaths++;
    sim_crash_node(&w, doomed, false);
    doomed = -1;
    sim_submit(&w, pick(), SIM_OP_INVITE, 5000); /* for the next one */
}

static void welcome(void)
{
    for (int i = 0; i < w.n_nodes - 1; i++) {
        if (listeners[i].since == 0 && is_up(i)) {
            listen(i);
        }
    }
}

/* ---- The end ----------------------------------------------------------------------- */

static bool is_due(const struct listener *l, const struct message *m)
{
    /* A dying leaf can be cut off from its only hub, and a hub from the few others. */
    bool may_be_lost = hubs != 0 && listeners[m->author].until <= m->at + 2 * DYING_MS;
    return !may_be_lost && l->since != 0 && l->since + AWAY_MS <= m->at &&
           l->until >= m->at + AWAY_MS &&
           dbr_topic_matches(dbr_bytes_str(l->pattern), dbr_bytes_str(topics[m->topic]));
}

static void count_due(uint64_t *due, uint64_t *had)
{
    for (int i = 0; i < w.n_nodes - 1; i++) {
        for (size_t id = 0; id < n_messages; id++) {
            if (is_due(&listeners[i], &messages[id])) {
                ++*due;
                *had += listeners[i].had[id];
            }
        }
    }
}

/* The last message of an author on a topic that it or a living hub knows of. */
static uint64_t known(int author, int topic)
{
    uint64_t most = is_up(author) ? said[author][topic] : 0;
    for (int i = 0; i < w.n_nodes - 1; i++) {
        uint64_t last = listeners[i].last[author][topic];
        most = is_up(i) && !w.nodes[i].core->pubsub->is_leaf && last > most ? last : most;
    }
    return most;
}

static void check_told(int node, int author, int topic)
{
    const struct listener *l = &listeners[node];
    uint64_t last = l->last[author][topic];
    uint64_t told = last + l->missing[author][topic];
    uint64_t most = known(author, topic);
    if (last != 0 && (hubs == 0 ? told != most : told < most)) {
        sim_fail(&w, "node %d, %s: of node %d on %s it knows %llu messages, others %llu",
                 node, l->pattern, author, topics[topic], (unsigned long long)told,
                 (unsigned long long)most);
    }
}

static void check(int replaced)
{
    uint64_t due = 0;
    uint64_t had = 0;
    for (int i = 0; i < w.n_nodes - 1; i++) {
        for (int a = 0; a < w.n_nodes - 1 && is_up(i); a++) {
            for (int t = 0; t < TOPICS; t++) {
                check_told(i, a, t);
            }
        }
    }
    count_due(&due, &had);
    if (due == 0 || (due - had) * 1000 > (replaced == 0 ? 0 : due)) {
        sim_fail(&w, "%llu of %llu messages have arrived", (unsigned long long)had,
                 (unsigned long long)due);
    }
    n_due += due;
    n_had += had;
}

/* ---- One run ----------------------------------------------------------------------- */

static void talk(int replaced, dbr_time ms)
{
    dbr_time end = w.now + ms;
    dbr_time pause = replaced > 0 ? 60000 / (dbr_time)replaced : ms + 1;
    dbr_time next = w.now + pause;
    while ((w.now < end || doomed >= 0) && result.why[0] == '\0') {
        welcome();
        publish(doomed >= 0 ? doomed : pick(), (int)dbr_rng_below(&rng, TOPICS));
        if (doomed >= 0 && w.now >= dies_at) {
            replace();
        } else if (doomed < 0 && w.now >= next) {
            doom();
            next += pause;
        }
        sim_step_until(&w, w.now + 1 + dbr_rng_below(&rng, 2 * TALK_MS));
        sim_asked_sweep(&asked, false, refused);
    }
    sim_step_until(&w, w.now + SETTLE_MS);
    sim_asked_sweep(&asked, false, refused);
}

static bool run(uint64_t seed, int nodes, int replaced, int seconds)
{
    int late = replaced * seconds / 60;
    const struct sim_config config = {
        .seed = seed, .n_nodes = nodes + late, .n_late = late, .mesh = hubs};
    memset(listeners, 0, sizeof(listeners));
    memset(said, 0, sizeof(said));
    n_messages = 0;
    doomed = -1;
    result = (struct sim_result){0};
    dbr_rng_seed(&rng, seed);
    dbr_list_init(&asked);
    sim_init(&w, &config, &result);
    sim_bring_up(&w);
    w.event = on_event;
    welcome();
    sim_step_until(&w, w.now + AWAY_MS);
    talk(replaced, (dbr_time)seconds * 1000);
    if (result.why[0] == '\0') {
        check(replaced);
    }
    sim_finish(&w);
    sim_asked_sweep(&asked, true, refused);
    if (result.why[0] != '\0') {
        printf("seed %llu failed: %s\n", (unsigned long long)seed, result.why);
    }
    sim_result_finish(&result);
    return result.why[0] == '\0';
}

int main(int argc, char **argv)
{
    uint64_t first = 1;
    uint64_t count = 1;
    int nodes = 50;
    int replaced = 5;
    int seconds = 15;
    uint64_t failed = 0;
    for (int i = 1; i + 1 < argc; i += 2) {
        uint64_t value = strtoull(argv[i + 1], NULL, 10);
        first = strcmp(argv[i], "--first") == 0 ? value : first;
        count = strcmp(argv[i], "--count") == 0 ? value : count;
        nodes = strcmp(argv[i], "--nodes") == 0 ? (int)value : nodes;
        hubs = strcmp(argv[i], "--hubs") == 0 ? (uint32_t)value : hubs;
        replaced = strcmp(argv[i], "--replaced") == 0 ? (int)value : replaced;
        seconds = strcmp(argv[i], "--seconds") == 0 ? (int)value : seconds;
    }
    if (nodes < 2 || replaced < 0 || seconds < 1 ||
        nodes + replaced * seconds / 60 >= SIM_NODES_MAX) {
        fprintf(stderr, "churn_sim: at most %d nodes with those that come later\n",
                SIM_NODES_MAX - 1);
        return 2;
    }
    for (uint64_t seed = first; seed < first + count; seed++) {
        failed += !run(seed, nodes, replaced, seconds);
    }
    printf(
        "%llu seeds of %d nodes, %llu deaths: %llu published, %llu of %llu have arrived, "
        "%llu told to be missing; %llu failed\n",
        (unsigned long long)count, nodes, (unsigned long long)n_deaths,
        (unsigned long long)n_published, (unsigned long long)n_had,
        (unsigned long long)n_due, (unsigned long long)n_told,
        (unsigned long long)failed);
    return failed != 0;
}
