#include "trial.h"

#include <stdio.h>
#include <stdlib.h>

#define TICK_MS   10
#define FINISH_S  120 /* of load after the faults, at most */
#define SETTLE_MS 120000

/* ---- Calls ------------------------------------------------------------------------- */

int sim_trial_pick(struct sim_trial *t, int n)
{
    return (int)dbr_rng_below(&t->rng, (uint64_t)n);
}

static bool takes_calls(const struct sim_trial *t, int node)
{
    return sim_is_usable(&t->w, node) && !t->w.nodes[node].is_removed;
}

int sim_trial_node(const struct sim_trial *t)
{
    int node = 0;
    while (node < t->w.n_nodes - 1 && !takes_calls(t, node)) {
        node++;
    }
    return node;
}

struct sim_call *sim_trial_call(struct sim_trial *t, enum dbr_request_type type,
                                int space)
{
    bool is_clients = t->client_percent > 0 && sim_trial_pick(t, 100) < t->client_percent;
    int node = is_clients ? t->w.n_nodes - 1 : sim_trial_pick(t, t->w.n_nodes);
    for (size_t i = 0; i < SIM_TRIAL_CALLS && takes_calls(t, node); i++) {
        if (t->calls[i].op == NULL) {
            t->calls[i] = (struct sim_call){
                .op = sim_ns_op(&t->w, node, type, t->spaces[space].name),
                .space = space};
            return &t->calls[i];
        }
    }
    return NULL;
}

void sim_trial_send(struct sim_trial *t, struct sim_call *call, sim_call_cb cb)
{
    call->cb = cb;
    sim_op_begin(&t->w, call->op, SIM_TRIAL_OP_MS);
}

static void end_calls(struct sim_trial *t)
{
    for (size_t i = 0; i < SIM_TRIAL_CALLS; i++) {
        struct sim_call *call = &t->calls[i];
        if (call->op != NULL && sim_op_is_over(call->op)) {
            call->cb(t, call,
                     call->op->done ? call->op->request.status : DEBROS_ETIMEDOUT);
            sim_op_free(call->op);
            call->op = NULL;
        }
    }
}

/* ---- Phases ------------------------------------------------------------------------ */

static bool has_failed(const struct sim_trial *t)
{
    return t->w.result->why[0] != '\0';
}

void sim_trial_pass(struct sim_trial *t, dbr_time ms, bool has_load)
{
    for (dbr_time end = t->w.now + ms; t->w.now < end && !has_failed(t);) {
        sim_step_until(&t->w, t->w.now + TICK_MS);
        end_calls(t);
        if (has_load) {
            sim_trial_rows_tick(t);
            sim_trial_keys_tick(t);
        }
        if (has_load && t->scenario->tick != NULL) {
            t->scenario->tick(t);
        }
    }
}

static bool has_spaces(const struct sim_trial *t)
{
    return t->n_ready == t->scenario->n_spaces;
}

static void run_nemesis(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    w->faults = true;
    sim_push(w, (struct sim_event){
                    .at = w->now + 100, .type = SIM_NEMESIS, .node = -1, .len = 1});
    sim_trial_pass(t, w->config.fault_ms, true);
}

static void torment(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    /* In the other runs, the groups are born under the faults. */
    bool waits = w->config.seed % 3 != 0 || t->scenario->torment != NULL;
    for (int i = 0; i < 120 && waits && !has_spaces(t); i++) {
        sim_trial_pass(t, 500, true);
    }
    (t->scenario->torment != NULL ? t->scenario->torment : run_nemesis)(t);
    sim_heal(w);
    t->is_healed = true;
    for (int i = 0; i < w->n_nodes; i++) {
        if (w->nodes[i].core == NULL && !w->nodes[i].is_lost) {
            sim_start_node(w, i);
        }
    }
}

static bool is_done(struct sim_trial *t)
{
    return has_spaces(t) && (t->scenario->is_done == NULL || t->scenario->is_done(t));
}

static void finish(struct sim_trial *t)
{
    for (int i = 0; i < FINISH_S && !is_done(t); i++) {
        sim_trial_pass(t, 1000, true);
    }
    if (!has_spaces(t)) {
        sim_fail(&t->w, "the namespace %s cannot be created", t->spaces[t->n_ready].name);
    } else if (!is_done(t)) {
        sim_fail(&t->w, "the scenario does not come to its end");
    }
    sim_trial_pass(t, SIM_TRIAL_OP_MS + 500, false);
    sim_settle(&t->w, SETTLE_MS);
    if (!has_failed(t)) {
        sim_trial_rows_check(t);
    }
    if (!has_failed(t) && t->scenario->check != NULL) {
        t->scenario->check(t);
    }
}

/* ---- Runs -------------------------------------------------------------------------- */

static void report(const struct sim_trial *t)
{
    const struct sim_result *result = t->w.result;
    uint64_t n_acked = 0;
    for (int i = 0; i < t->n_ready; i++) {
        n_acked += t->spaces[i].n_acked;
    }
    printf("seed %llu: %d faults, %llu of %d writes, %llu revocations%s%s%s%s\n",
           (unsigned long long)t->w.config.seed, result->n_faults,
           (unsigned long long)n_acked, t->n_writes, (unsigned long long)t->n_revoked,
           t->summary[0] != '\0' ? ", " : "", t->summary,
           has_failed(t) ? "; FAILED: " : "", result->why);
    (void)fflush(stdout);
}

static bool run_seed(const struct sim_scenario *scenario, const struct sim_config *config)
{
    struct sim_trial *t = calloc(1, sizeof(*t));
    struct sim_result result = {0};
    t->scenario = scenario;
    t->data = calloc(1, scenario->data_size + 1);
    for (int i = 0; i < SIM_TRIAL_SPACES; i++) {
        t->spaces[i].name[0] = (char)('a' + i);
    }
    sim_init(&t->w, config, &result);
    dbr_rng_seed(&t->rng, config->seed);
    sim_bring_up(&t->w);
    if (!has_failed(t) && scenario->start != NULL) {
        scenario->start(t);
    }
    if (!has_failed(t)) {
        torment(t);
        finish(t);
    }
    if (scenario->end != NULL) {
        scenario->end(t);
    }
    report(t);
    sim_finish(&t->w);
    for (size_t i = 0; i < SIM_TRIAL_CALLS; i++) {
        if (t->calls[i].op != NULL) {
            sim_op_free(t->calls[i].op);
        }
    }
    sim_result_finish(&result);
    free(t->data);
    free(t);
    return result.why[0] == '\0';
}

int sim_trial_main(const struct sim_scenario *scenario, int argc, char **argv)
{
    uint64_t first = sim_option(argc, argv, "--first", 1);
    bool is_good = true;
    for (uint64_t i = 0; i < sim_option(argc, argv, "--count", 1); i++) {
        struct sim_config config = {
            .seed = first + i,
            .n_nodes = (int)sim_option(argc, argv, "--nodes", 3),
            .n_public = (int)sim_option(argc, argv, "--public", 0),
            .fault_ms = (uint32_t)sim_option(argc, argv, "--ms", 15000),
            .stage_pages = (first + i) % 5 < 3 ? 6 : 0,
            .poor = sim_option(argc, argv, "--poor", 0) != 0,
            .read_lease = sim_option(argc, argv, "--lease", 0) != 0,
            .is_lean = sim_option(argc, argv, "--lean", 0) != 0,
            .verbose = sim_option(argc, argv, "--verbose", 0) != 0};
        if (scenario->configure != NULL) {
            scenario->configure(&config);
        }
        is_good = run_seed(scenario, &config) && is_good;
        if (!is_good && sim_option(argc, argv, "--stop", 0) != 0) {
            break;
        }
    }
    return is_good ? 0 : 1;
}
