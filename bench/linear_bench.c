/* Does the work of a member grow with the cluster? Simulated clusters with groups=auto,
 * in which each member writes at the same rate to all namespaces in turn. It counts what
 * the busiest member sends, receives and flushes. The counts are the same on any machine.
 *
 *   linear_bench [--members N]... [--seconds S] [--idle S] [--rate PER_S] [--seed SEED]
 *
 * Without --members: 10, 30 and 100. It fails if a count of a cluster is more than 15 %
 * above that of the first one, if the load adds an entry to group 0, or if a member
 * forwards a write of a client that knows the leaders. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "groups_cluster.h"
#include "traffic.h"

#define SPACES_EACH   2 /* namespaces for each member */
#define SPACES_MAX    (SPACES_EACH * SIM_NODES_MAX)
#define ROWS          16 /* of a namespace */
#define VALUE_SIZE    256
#define CALLS_MAX     8192
#define CLIENT_GROUPS 16 /* whose leaders a client dials */
#define SIZES_MAX     8
#define GOAL          1.15
#define WRITE_SQL     "REPLACE INTO t VALUES(?, ?)"

struct call {
    struct sim_op *op;
    uint8_t value[VALUE_SIZE];
};

/* For each second. The three can be of different members. */
struct peak {
    double messages, bytes, flushes;
};

static struct sim_world w;
static struct dbr_rng rng;
static char names[SPACES_MAX][16];
static int n_spaces;
static struct call calls[CALLS_MAX]; /* a ring */
static size_t n_begun, n_ended;
static uint64_t seconds, idle_seconds, rate;

static bool is_good(void)
{
    return w.result->why[0] == '\0';
}

/* ---- Requests ---------------------------------------------------------------------- */

static void end_calls(void)
{
    for (; n_ended < n_begun && sim_op_is_over(calls[n_ended % CALLS_MAX].op);
         n_ended++) {
        struct sim_op *op = calls[n_ended % CALLS_MAX].op;
        if (!op->done || op->request.status != 0) {
            sim_fail(&w, "%s at node %d: %s", op->request.ns, op->node,
                     op->request.detail);
        }
        sim_op_free(op);
    }
}

static void await_calls(size_t n_left)
{
    while (n_begun - n_ended > n_left && is_good()) {
        sim_step_until(&w, w.now + 10);
        end_calls();
    }
}

static struct call *new_call(int node, enum dbr_request_type type, int space)
{
    struct call *call = &calls[n_begun++ % CALLS_MAX];
    dbr_assert(n_begun - n_ended <= CALLS_MAX);
    call->op = sim_ns_op(&w, node, type, names[space]);
    return call;
}

static void write_row(int node, int space)
{
    struct call *call = new_call(node, DBR_REQUEST_EXEC, space);
    struct sim_op *op = call->op;
    dbr_rng_fill(&rng, call->value, VALUE_SIZE);
    op->params[0] = dbr_sql_integer(dbr_rng_below(&rng, ROWS));
    op->params[1] =
        (debros_value){.type = DEBROS_BLOB, .as.bytes = {call->value, VALUE_SIZE}};
    op->statements[0] = (debros_statement){WRITE_SQL, op->params, 2};
    sim_op_begin(&w, op, 10000);
}

/* Each member goes round the namespaces, and begins at another one. */
static void run_load(dbr_time ms)
{
    int n = w.config.n_nodes;
    uint64_t sent = 0;
    for (dbr_time t = 1; t <= ms && is_good(); t++) {
        for (; sent < t * rate * (uint64_t)n / 1000; sent++) {
            int node = (int)(sent % (uint64_t)n);
            uint64_t turn = sent / (uint64_t)n + (uint64_t)node * SPACES_EACH;
            write_row(node, (int)(turn % (uint64_t)n_spaces));
        }
        sim_step_until(&w, w.now + 1);
        end_calls();
        await_calls(CALLS_MAX / 2);
    }
}

/* ---- The cluster ------------------------------------------------------------------- */

static void create_spaces(void)
{
    n_spaces = SPACES_EACH * w.config.n_nodes;
    for (int i = 0; i < n_spaces; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "n%d", i);
        sim_op_begin(&w, new_call(0, DBR_REQUEST_NS_CREATE, i)->op, 120000);
        await_calls(16);
    }
    await_calls(0);
    for (int i = 0; i < n_spaces && is_good(); i++) {
        struct sim_op *op = new_call(0, DBR_REQUEST_EXEC, i)->op;
        op->statements[0].sql = "CREATE TABLE t(id INTEGER PRIMARY KEY, value)";
        sim_op_begin(&w, op, 30000);
    }
    await_calls(0);
}

static void bring_up(void)
{
    sim_bring_up(&w);
    sim_step_until(&w, w.now + 5000);
    sim_set_for_all(&w, "groups", 1);
    sim_rest(&w, 20000, 900000);
    create_spaces();
    sim_rest(&w, 20000, 900000);
}

static uint64_t entries_of_group_0(void)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(w.nodes[0].core->group, &status);
    return status.commit_index;
}

/* ---- Figures ----------------------------------------------------------------------- */

static void print_member(const char *title, int node, double s)
{
    const struct traffic *t = traffic_of(node);
    int n_replicas = 0;
    int n_led = 0;
    DBR_FOREACH_GROUP(group, w.nodes[node].core)
    {
        n_replicas += group != w.nodes[node].core->group;
        n_led += group != w.nodes[node].core->group && dbr_group_leads(group);
    }
    printf("    %s: member %d, with %d replicas above group 0, of which %d lead\n", title,
           node, n_replicas, n_led);
    for (size_t i = 0; i < TRAFFIC_KINDS; i++) {
        if (t->kinds[i].messages > 0) {
            printf("      %-28s %9.1f messages %10.0f bytes\n", traffic_name(i),
                   (double)t->kinds[i].messages / s, (double)t->kinds[i].bytes / s);
        }
    }
}

static struct peak report(const char *title, uint64_t lasted_s)
{
    double s = (double)lasted_s;
    struct peak peak = {0};
    struct peak sum = {0};
    int busiest = 0;
    for (int i = 0; i < w.config.n_nodes; i++) {
        const struct traffic *t = traffic_of(i);
        struct peak own = {(double)t->messages / s, (double)t->bytes / s,
                           (double)traffic_flushes(&w, i) / s};
        busiest = own.messages > peak.messages ? i : busiest;
        peak =
            (struct peak){fmax(peak.messages, own.messages), fmax(peak.bytes, own.bytes),
                          fmax(peak.flushes, own.flushes)};
        sum = (struct peak){sum.messages + own.messages, sum.bytes + own.bytes,
                            sum.flushes + own.flushes};
    }
    double n = w.config.n_nodes;
    printf("  %s, each second: at most %.0f messages, %.0f bytes, %.1f flushes; "
           "on average %.0f, %.0f, %.1f\n",
           title, peak.messages, peak.bytes, peak.flushes, sum.messages / n,
           sum.bytes / n, sum.flushes / n);
    print_member("most messages", busiest, s);
    if (sim_group_leader(&w, 0) >= 0 && sim_group_leader(&w, 0) != busiest) {
        print_member("the leader of group 0", sim_group_leader(&w, 0), s);
    }
    return peak;
}

/* The first rounds teach it the leaders. */
static void check_client(void)
{
    for (int round = 0; round < 5 && is_good(); round++) {
        traffic_reset(&w, WRITE_SQL);
        for (int i = 0; i < n_spaces; i++) {
            write_row(w.n_nodes - 1, i);
        }
        await_calls(0);
        sim_step_until(&w, w.now + 500);
    }
    uint64_t n = 0;
    for (int i = 0; i < w.config.n_nodes; i++) {
        n += traffic_of(i)->marked;
    }
    printf("  members have forwarded %llu of %d writes of a client\n",
           (unsigned long long)n, n_spaces);
    if (n > 0 || traffic_of(w.n_nodes - 1)->marked == 0) {
        sim_fail(&w, "the client does not write at the leaders");
    }
}

static struct peak measure(void)
{
    uint64_t entries = entries_of_group_0();
    traffic_reset(&w, NULL);
    sim_step_until(&w, w.now + 1000 * idle_seconds);
    (void)report("idle", idle_seconds);
    run_load(1000 * (uint64_t)n_spaces / rate + 500); /* all routes are found */
    traffic_reset(&w, NULL);
    run_load(1000 * seconds);
    struct peak peak = report("under load", seconds);
    await_calls(0);
    entries = entries_of_group_0() - entries;
    printf("  %llu new entries in group 0\n", (unsigned long long)entries);
    if (entries > 0) {
        sim_fail(&w, "group 0 has written");
    }
    return peak;
}

static bool run(struct peak *peak, int members, uint64_t seed, bool verbose)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = members,
                                      .is_lean = true,
                                      .is_shipped = true,
                                      .verbose = verbose};
    struct sim_result result = {0};
    n_begun = n_ended = 0;
    dbr_rng_seed(&rng, seed);
    sim_init(&w, &config, &result);
    traffic_reset(&w, NULL);
    bring_up();
    if (is_good()) {
        size_t n_groups = sim_directory(&w)->n_groups;
        printf("%d members, %zu groups above 0, %d namespaces\n", members, n_groups,
               n_spaces);
        *peak = measure();
        if (n_groups < CLIENT_GROUPS) {
            check_client();
        }
    }
    if (!is_good()) {
        printf("FAILED: %s\n", result.why);
    }
    (void)fflush(stdout);
    sim_finish(&w);
    for (; n_ended < n_begun; n_ended++) {
        sim_op_free(calls[n_ended % CALLS_MAX].op);
    }
    sim_result_finish(&result);
    return result.why[0] == '\0';
}

static bool compare(const int *sizes, const struct peak *peaks, size_t n)
{
    bool is_linear = true;
    printf("\nthe busiest member, each second\n%8s %17s %19s %16s\n", "members",
           "messages", "bytes", "flushes");
    for (size_t i = 0; i < n; i++) {
        struct peak ratio = {peaks[i].messages / peaks[0].messages,
                             peaks[i].bytes / peaks[0].bytes,
                             peaks[i].flushes / peaks[0].flushes};
        printf("%8d %10.0f (%.2f) %12.0f (%.2f) %9.0f (%.2f)\n", sizes[i],
               peaks[i].messages, ratio.messages, peaks[i].bytes, ratio.bytes,
               peaks[i].flushes, ratio.flushes);
        is_linear &=
            ratio.messages <= GOAL && ratio.bytes <= GOAL && ratio.flushes <= GOAL;
    }
    return is_linear;
}

int main(int argc, char **argv)
{
    int sizes[SIZES_MAX] = {10, 30, 100};
    struct peak peaks[SIZES_MAX] = {0};
    size_t n = 0;
    seconds = sim_option(argc, argv, "--seconds", 4);
    idle_seconds = sim_option(argc, argv, "--idle", 60);
    rate = sim_option(argc, argv, "--rate", 100);
    bool is_valid =
        argc % 2 == 1 && seconds > 0 && idle_seconds > 0 && rate > 0 && rate <= 1000;
    for (int i = 1; i + 1 < argc && n < SIZES_MAX; i += 2) {
        uint64_t members = sim_option(3, argv + i - 1, "--members", 0);
        if (members != 0) {
            is_valid &= members >= 3 && members < SIM_NODES_MAX;
            sizes[n++] = (int)members;
        }
    }
    if (!is_valid) {
        (void)fprintf(stderr,
                      "usage: linear_bench [--members 3-%d]... [--seconds S] "
                      "[--idle S] [--rate 1-1000] [--seed SEED]\n",
                      SIM_NODES_MAX - 1);
        return 2;
    }
    n = n > 0 ? n : 3;
    bool has_passed = true;
    for (size_t i = 0; i < n; i++) {
        has_passed &= run(&peaks[i], sizes[i], sim_option(argc, argv, "--seed", 1),
                          sim_option(argc, argv, "--verbose", 0) != 0);
    }
    return compare(sizes, peaks, n) && has_passed ? 0 : 1;
}
