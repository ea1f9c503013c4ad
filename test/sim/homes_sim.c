/* A cluster of a few public members, and others behind routers. Everybody publishes and
 * subscribes, and no message may be lost. sim_test and topics_sim add faults with
 * `--public`.
 *
 *   homes_sim [SEED]          each member leads; a snapshot; relays fail; a way opens
 *   homes_sim SEED N PUBLIC   only messages and costs, among N members */
#include <stdio.h>
#include <stdlib.h>

#include "frame/frame.h"
#include "frame/request.h"
#include "health/health.h"
#include "questions.h"
#include "swarm/internal.h"

static struct sim_world w;
static struct sim_result result;
static struct dbr_list asked;
static uint64_t n_published;
static uint64_t n_heard[SIM_NODES_MAX];

#define EXPECT(condition) expect((condition), #condition, __LINE__)

static void expect(bool holds, const char *text, int line)
{
    if (!holds) {
        sim_fail(&w, "line %d: %s", line, text);
    }
}

static void run(uint32_t ms)
{
    sim_step_until(&w, w.now + ms);
}

static struct dbr_swarm_stats stats_of(int node)
{
    struct dbr_swarm_stats stats;
    dbr_swarm_get_stats(w.nodes[node].core->swarm, &stats);
    return stats;
}

/* ---- Requests -------------------------------------------------------------------- */

static int ask(int node, enum dbr_request_type type, const char *text)
{
    struct sim_op *op = sim_test_op(&w, node, type);
    op->request.target = op->statements[0].sql = text;
    int status = sim_test_run(&w, op, 10000);
    sim_op_free(op);
    return status;
}

static int write_at(int node)
{
    return ask(node, DBR_REQUEST_EXEC, "INSERT INTO homes VALUES (1)");
}

static void lead(int node)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (sim_leader(&w) != node) {
        dbr_peer_id_text(&w.nodes[node].id, id);
        EXPECT(ask(node, DBR_REQUEST_TRANSFER, id) == 0);
        run(500);
    }
    EXPECT(sim_leader(&w) == node);
}

/* Whether the check `peers` has a complaint with these words. */
static bool complains(int node, const char *words)
{
    struct sim_op *op = sim_test_op(&w, node, DBR_REQUEST_HEALTH);
    bool is_found = false;
    EXPECT(sim_test_run(&w, op, 5000) == 0);
    const debros_health *health = op->request.health;
    for (size_t i = 0; health != NULL && i < health->n_checks; i++) {
        const debros_check *check = &health->checks[i];
        is_found = is_found ||
                   (strcmp(check->name, "peers") == 0 && check->state != DEBROS_HEALTHY &&
                    strstr(check->reason, words) != NULL);
    }
    sim_op_free(op);
    return is_found;
}

/* ---- Messages -------------------------------------------------------------------- */

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    n_heard[node] += event->type == DEBROS_EVENT_MESSAGE;
    EXPECT(event->type != DEBROS_EVENT_GAP);
}

static void on_error(const struct sim_op *op)
{
    sim_fail(&w, "node %d: a request has failed: %s", op->node,
             debros_err_name(op->request.status));
}

static void publish_everywhere(void)
{
    for (int i = 0; i < w.config.n_nodes; i++) {
        if (w.nodes[i].core != NULL) {
            struct sim_question *question = sim_ask(&w, &asked, i, DBR_REQUEST_PUBLISH);
            EXPECT(sim_ask_publish(&w, question, "news") == 0);
            n_published++;
        }
    }
}

static void expect_all_heard(void)
{
    run(2000);
    sim_asked_sweep(&asked, false, on_error);
    for (int i = 0; i < w.config.n_nodes; i++) {
        if (w.nodes[i].core != NULL && n_heard[i] != n_published) {
            sim_fail(&w, "node %d has %llu of %llu messages", i,
                     (unsigned long long)n_heard[i], (unsigned long long)n_published);
        }
    }
}

static void begin(uint64_t seed, int n_nodes, int n_public, int n_late)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = n_nodes,
                                      .n_public = n_public,
                                      .n_late = n_late,
                                      .max_retained_log = 1,
                                      .verbose = getenv("SIM_VERBOSE") != NULL};
    result = (struct sim_result){0};
    n_published = 0;
    memset(n_heard, 0, sizeof(n_heard));
    dbr_list_init(&asked);
    sim_init(&w, &config, &result);
    sim_bring_up(&w);
    w.event = on_event;
    run(15000);
    EXPECT(ask(0, DBR_REQUEST_EXEC, "CREATE TABLE homes (n)") == 0);
    for (int i = 0; i < n_nodes - n_late && result.why[0] == '\0'; i++) {
        struct sim_question *question = sim_ask(&w, &asked, i, DBR_REQUEST_SUBSCRIBE);
        question->op->request.feed = 1;
        question->op->request.target = "news";
        EXPECT(sim_ask_now(&w, question) == 0);
    }
    run(3000);
}

static bool end(const char *name)
{
    sim_finish(&w);
    sim_asked_sweep(&asked, true, on_error);
    printf("%s: %s\n", name, result.why[0] == '\0' ? "ok" : result.why);
    sim_result_finish(&result);
    return result.why[0] == '\0';
}

/* ---- Scenes ---------------------------------------------------------------------- */

static void each_leads(void)
{
    for (int leader = 2; leader >= 0; leader--) {
        lead(leader);
        for (int i = 0; i < w.n_nodes; i++) {
            EXPECT(write_at(i) == 0);
            EXPECT(ask(i, DBR_REQUEST_QUERY, "SELECT count(*) FROM homes") == 0);
        }
        publish_everywhere();
        expect_all_heard();
    }
    EXPECT(stats_of(0).relaying == 1 && !complains(1, "") && !complains(2, ""));
}

/* Node 2 starts again, far behind a leader that it cannot dial. */
static void a_snapshot_comes_by_relay(void)
{
    lead(1);
    sim_crash_node(&w, 2, false);
    for (int i = 0; i < 100; i++) {
        EXPECT(write_at(1) == 0);
    }
    uint64_t restored = result.seen[SIM_SEEN_RESTORE];
    sim_start_node(&w, 2);
    run(8000);
    EXPECT(sim_leader(&w) == 1 && stats_of(2).circuits == 1);
    EXPECT(result.seen[SIM_SEEN_RESTORE] > restored);
}

/* Node 2 returns with a log and a table that do not have the leader. */
static void a_member_returns_to_an_unknown_leader(void)
{
    sim_crash_node(&w, 2, false);
    sim_submit(&w, 0, SIM_OP_INVITE, 5000);
    run(30000);
    lead(3);
    sim_start_node(&w, 2);
    run(15000);
    EXPECT(sim_leader(&w) == 3 && !complains(2, "") && !complains(3, ""));
    EXPECT(write_at(2) == 0);
}

static void a_direct_way_opens(void)
{
    lead(1);
    uint64_t term = w.nodes[1].term;
    w.nodes[2].is_at_home = false;
    for (dbr_time until = w.now + 25000; w.now < until && stats_of(0).relaying > 0;) {
        publish_everywhere();
        EXPECT(write_at(2) == 0);
    }
    EXPECT(stats_of(0).relaying == 0 && w.nodes[1].term == term);
    expect_all_heard();
}

static bool have_talked(int a, int b, dbr_time since)
{
    const struct dbr_peer *peer =
        dbr_peers_find(&w.nodes[a].core->swarm->peers, &w.nodes[b].id);
    return dbr_peer_is_connected(peer) && dbr_conn_of(peer)->secured_at > since;
}

/* The relay of the two homes loses its network, and closes nothing. */
static void a_relay_falls_silent(void)
{
    struct dbr_route route;
    EXPECT(dbr_swarm_route(w.nodes[2].core->swarm, &w.nodes[3].id, &route));
    int relay = dbr_peer_id_equal(&route.relay, &w.nodes[0].id) ? 0 : 1;
    dbr_time since = w.now;
    w.group[relay] = 1;
    publish_everywhere();
    run(5000);
    EXPECT(have_talked(2, 3, since) && have_talked(3, 2, since));
    EXPECT(write_at(3) == 0);
    w.group[relay] = 0;
    run(5000);
    expect_all_heard();
}

static void a_router_forgets(void)
{
    dbr_time since = w.now;
    sim_forget_mappings(&w, 3);
    publish_everywhere();
    run(5000);
    EXPECT(have_talked(2, 3, since) && have_talked(3, 2, since));
    run(5000);
    expect_all_heard();
}

/* Nodes 5 and 6 have no place in the Raft group, so only pub/sub misses their circuit. */
static void a_full_relay_is_reported(void)
{
    struct dbr_swarm *relay = w.nodes[0].core->swarm;
    uint32_t limit = relay->limits.circuits;
    relay->limits.circuits = 0;
    dbr_swarm_disconnect(w.nodes[5].core->swarm, &w.nodes[6].id, w.now);
    sim_drain(&w, 5);
    run(3000);
    publish_everywhere();
    EXPECT(complains(5, "cannot reach") && complains(6, "cannot reach"));
    relay->limits.circuits = limit;
    run(10000);
    expect_all_heard();
    sim_crash_node(&w, 6, false);
    run(3000);
    EXPECT(!complains(5, ""));
}

static void count_costs(void)
{
    uint64_t circuits = 0;
    uint64_t most = 0;
    uint64_t bytes = 0;
    uint64_t connects = 0;
    publish_everywhere();
    expect_all_heard();
    int last = w.config.n_nodes - 1;
    int dead = last < 60 ? last : 60; /* a hub */
    sim_crash_node(&w, dead, false);
    run(10000);
    for (int round = 0; round < 2; round++) { /* the difference within ten seconds */
        bytes = 0 - bytes;
        connects = 0 - connects;
        for (int i = 0; i <= last; i++) {
            struct dbr_swarm_stats stats = stats_of(i != dead ? i : last + 1);
            bytes += stats.relayed_bytes;
            connects += stats.circuits_asked;
            circuits += round == 1 ? stats.relaying : 0;
            most = stats.relaying > most ? stats.relaying : most;
            EXPECT(stats.relay_full == 0);
        }
        run(round == 0 ? 10000 : 0);
    }
    printf("%llu circuits, at most %llu at one relay. In 10 quiet seconds with a dead "
           "member: %llu relayed bytes, %llu CONNECTs\n",
           (unsigned long long)circuits, (unsigned long long)most,
           (unsigned long long)bytes, (unsigned long long)connects);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        int n_nodes, n_public, n_late;
        void (*play[2])(void);
    } scenes[] = {
        {"leaders and a snapshot", 3, 1, 0, {each_leads, a_snapshot_comes_by_relay}},
        {"a return", 4, 1, 1, {a_member_returns_to_an_unknown_leader}},
        {"a direct way", 3, 1, 0, {a_direct_way_opens}},
        {"silence", 4, 2, 0, {a_relay_falls_silent, a_router_forgets}},
        {"a full relay", 7, 1, 0, {a_full_relay_is_reported}},
    };
    uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    bool ok = true;
    if (argc == 4) {
        long n = strtol(argv[2], NULL, 10);
        if (n < 3 || n >= SIM_NODES_MAX) {
            return 2;
        }
        begin(seed, (int)n, (int)strtol(argv[3], NULL, 10), 0);
        if (result.why[0] == '\0') {
            count_costs();
        }
        return !end("many members");
    }
    for (size_t i = 0; i < DBR_COUNT(scenes); i++) {
        begin(seed, scenes[i].n_nodes, scenes[i].n_public, scenes[i].n_late);
        for (size_t k = 0; k < 2 && scenes[i].play[k] != NULL && result.why[0] == '\0';
             k++) {
            scenes[i].play[k]();
        }
        ok = end(scenes[i].name) && ok;
    }
    return !ok;
}
