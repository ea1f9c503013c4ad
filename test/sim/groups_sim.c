/* Groups under faults. Namespaces are created in groups, written and read at all nodes,
 * keys get a role and lose it, and a voter is removed, so that its replicas move.
 *
 *   groups_sim --nodes N --first SEED --count COUNT [--ms MS] [--poor 1] [--verbose 1] */
#include <stdio.h>
#include <stdlib.h>

#include "world.h"

#include "core/frame.h"
#include "core/groups.h"
#include "directory/state.h"
#include "group/status.h"

#define N_SPACES   3
#define WRITES_MAX 4000
#define KEYS_MAX   200
#define OPEN_MAX   256
#define TICK_MS    10
#define OP_MS      3000
#define LARGE_EACH 16 /* of the writes, in a run with staged changes */

static const char *const names[N_SPACES] = {"a", "b", "c"};
static const uint64_t places[N_SPACES] = {DEBROS_NEW_GROUP, DEBROS_NEW_GROUP, 1};

enum job { WRITE, READ, CREATE, TABLE, ADMIT, GRANT, REVOKE, BARRIER, REMOVE };

struct write {
    int space;
    int key; /* 0: of the node itself */
    enum sim_outcome outcome;
    int64_t row; /* that its answer names */
    bool is_found;
};

struct key {
    struct dbr_peer_id peer;
    char text[DBR_PEER_ID_TEXT_SIZE];
    int space;
    const char *scope;
    int64_t last_row; /* when its revocation had answered; -1: not known */
};

struct call {
    struct sim_op *op;
    enum job job;
    int space;
    int id;        /* of the write */
    int64_t floor; /* rows that were known when it began */
};

struct run {
    struct sim_world w;
    struct dbr_rng rng;
    struct call calls[OPEN_MAX];
    struct write writes[WRITES_MAX];
    int n_writes;
    int64_t floor[N_SPACES];
    struct key keys[KEYS_MAX]; /* from 1 on; the admin works on the last one */
    int n_keys;
    int n_ready;    /* namespaces that have their table */
    enum job admin; /* its next step */
    bool is_admin_busy;
    int removed; /* -1: no node is to be removed */
    bool is_removed;
    uint64_t n_acked, n_revoked;
};

/* ---- Requests ---------------------------------------------------------------------- */

static int pick(struct run *r, int n)
{
    return (int)dbr_rng_below(&r->rng, (uint64_t)n);
}

static bool is_usable(const struct run *r, int i)
{
    const struct sim_node *node = &r->w.nodes[i];
    return node->core != NULL && node->phase != SIM_JOINING && !node->is_stopping &&
           node->paused_until <= r->w.now && i != r->removed;
}

static void fill_write(struct run *r, struct call *call, struct sim_op *op)
{
    bool is_of_key = r->n_keys > 0 && op->node < r->w.config.n_nodes && pick(r, 3) == 0;
    int key = is_of_key ? r->n_keys - (r->n_keys > 1 ? pick(r, 2) : 0) : 0;
    if (key != 0) {
        op->request.as = r->keys[key].peer;
        call->space = r->keys[key].space;
    }
    call->id = r->n_writes++;
    r->writes[call->id] = (struct write){.space = call->space, .key = key};
    op->params[0] = dbr_sql_integer((uint64_t)call->id);
    op->statements[0] = (debros_statement){"INSERT INTO t(id) VALUES(?)", op->params, 1};
    if (r->w.config.stage_pages != 0 && call->id % LARGE_EACH == 0) {
        op->statements[0].sql = "INSERT INTO t(id, pad) VALUES(?, randomblob(40000))";
    }
}

static void fill(struct run *r, struct call *call, struct sim_op *op)
{
    struct dbr_request *request = &op->request;
    const struct key *key = &r->keys[r->n_keys];
    static char removed[DBR_PEER_ID_TEXT_SIZE];
    request->subject = key->text;
    request->note = "";
    request->rights = DBR_RIGHTS_ALL;
    request->target = call->job == ADMIT ? "default" : key->scope;
    op->statements[0].sql = "SELECT count(*) FROM t";
    if (call->job == WRITE) {
        fill_write(r, call, op);
    } else if (call->job == CREATE) {
        request->target = names[call->space];
        request->number = places[call->space];
    } else if (call->job == TABLE) {
        op->statements[0].sql =
            "CREATE TABLE IF NOT EXISTS t(row INTEGER PRIMARY KEY, id, pad)";
    } else if (call->job == REMOVE) {
        request->target = dbr_peer_id_text(&r->w.nodes[r->removed].id, removed);
    }
    request->ns = names[call->space];
    call->floor = r->floor[call->space];
}

/* False: the chosen node cannot take it now. */
static bool begin(struct run *r, enum job job, int space)
{
    static const enum dbr_request_type types[] = {
        [WRITE] = DBR_REQUEST_EXEC,          [READ] = DBR_REQUEST_QUERY,
        [CREATE] = DBR_REQUEST_NS_CREATE_IN, [TABLE] = DBR_REQUEST_EXEC,
        [ADMIT] = DBR_REQUEST_NS_GRANT,      [GRANT] = DBR_REQUEST_NS_GRANT,
        [REVOKE] = DBR_REQUEST_NS_REVOKE,    [BARRIER] = DBR_REQUEST_QUERY,
        [REMOVE] = DBR_REQUEST_REMOVE};
    int i = pick(r, r->w.n_nodes);
    struct call *call = r->calls;
    while (call < r->calls + OPEN_MAX && call->op != NULL) {
        call++;
    }
    if (call == r->calls + OPEN_MAX || !is_usable(r, i) || r->n_writes == WRITES_MAX) {
        return false;
    }
    *call = (struct call){sim_test_op(&r->w, i, types[job]), job, space, 0, 0};
    fill(r, call, call->op);
    call->op->request.deadline = r->w.now + OP_MS;
    dbr_list_push_back(&r->w.nodes[i].ops, &call->op->link);
    sim_act(&r->w, i);
    dbr_core_request(r->w.nodes[i].core, &call->op->request, r->w.now);
    sim_drain(&r->w, i);
    return true;
}

/* ---- Answers ----------------------------------------------------------------------- */

static void see_rows(struct run *r, const struct call *call, int64_t rows, int64_t least)
{
    if (rows < least) {
        sim_fail(&r->w, "%s: a request found %lld rows, after one that had found %lld",
                 names[call->space], (long long)rows, (long long)call->floor);
    }
    r->floor[call->space] = rows > r->floor[call->space] ? rows : r->floor[call->space];
}

static void end_write(struct run *r, const struct call *call, int status)
{
    const struct dbr_request *request = &call->op->request;
    struct write *write = &r->writes[call->id];
    bool is_refused =
        status == DEBROS_EQUORUM || status == DEBROS_EACCES || status == DEBROS_ENOTFOUND;
    write->outcome = is_refused && request->reason != DEBROS_REASON_OUTCOME_UNKNOWN
                         ? SIM_REFUSED
                         : SIM_UNKNOWN;
    if (status == 0) {
        write->outcome = SIM_ACKED;
        write->row = request->sql->results->last_insert_id;
        see_rows(r, call, write->row, call->floor + 1);
        r->n_acked++;
    }
}

static void new_key(struct run *r)
{
    struct dbr_keypair pair;
    struct key *key = &r->keys[++r->n_keys];
    dbr_keypair_generate(&pair, &r->rng);
    dbr_peer_id_from_key(&key->peer, pair.public_key);
    dbr_peer_id_text(&key->peer, key->text);
    key->space = pick(r, r->n_ready);
    key->scope = pick(r, 3) == 0 ? "*" : names[key->space];
    key->last_row = -1;
    r->admin = ADMIT;
}

/* A key whose grant is in doubt is given up: that could come after its revocation. */
static void end_admin(struct run *r, const struct call *call, int status)
{
    r->is_admin_busy = false;
    if (call->job == CREATE && (status == 0 || status == DEBROS_EEXISTS)) {
        r->admin = TABLE;
    } else if (call->job == TABLE && status == 0) {
        r->n_ready++;
        new_key(r);
    } else if (call->job == ADMIT && status == 0) {
        r->admin = GRANT;
    } else if (call->job == GRANT && status == 0) {
        r->admin = REVOKE;
    } else if (call->job == REVOKE && (status == 0 || status == DEBROS_ENOTFOUND)) {
        r->admin = BARRIER;
    } else if (call->job == BARRIER && status == 0) {
        r->keys[r->n_keys].last_row = call->op->request.sql->results->cells->as.integer;
        r->n_revoked++;
        r->admin = r->n_ready < N_SPACES ? CREATE : REMOVE;
    } else if (call->job == GRANT || call->job == REMOVE) {
        r->is_removed |=
            call->job == REMOVE && (status == 0 || status == DEBROS_ENOTFOUND);
        new_key(r);
    }
}

static void end(struct run *r, struct call *call)
{
    int status = call->op->done ? call->op->request.status : DEBROS_ETIMEDOUT;
    if (call->job == WRITE) {
        end_write(r, call, status);
    } else if (call->job != READ) {
        end_admin(r, call, status);
    } else if (status == 0) {
        see_rows(r, call, call->op->request.sql->results->cells->as.integer, call->floor);
    }
    bool is_of_rows = call->job == WRITE || call->job == READ;
    if (is_of_rows && (status == DEBROS_ENOTFOUND || status == DEBROS_ESQL)) {
        sim_fail(&r->w, "%s: %s", names[call->space], call->op->request.detail);
    }
    sim_op_free(call->op);
    call->op = NULL;
}

/* ---- One run ----------------------------------------------------------------------- */

static void step_admin(struct run *r)
{
    if (r->admin == REMOVE && (r->removed < 0 || r->is_removed)) {
        new_key(r);
    }
    bool is_of_key = r->admin >= ADMIT;
    int space = is_of_key ? r->keys[r->n_keys].space : r->n_ready;
    r->is_admin_busy = begin(r, r->admin, space);
}

static void tick(struct run *r, bool has_load)
{
    sim_step_until(&r->w, r->w.now + TICK_MS);
    for (size_t i = 0; i < OPEN_MAX; i++) {
        struct sim_op *op = r->calls[i].op;
        if (op != NULL && (op->done || dbr_list_is_empty(&op->link))) {
            end(r, &r->calls[i]);
        }
    }
    if (has_load && r->n_ready > 0 && pick(r, 4) == 0) {
        (void)begin(r, pick(r, 3) == 0 ? READ : WRITE, pick(r, r->n_ready));
    }
    bool waits = r->admin != BARRIER && pick(r, 12) != 0;
    if (has_load && !r->is_admin_busy && !waits && r->n_keys + 2 < KEYS_MAX) {
        step_admin(r);
    }
}

static void pass(struct run *r, dbr_time ms, bool has_load)
{
    for (dbr_time end = r->w.now + ms; r->w.now < end && r->w.result->why[0] == '\0';) {
        tick(r, has_load);
    }
}

static void check_row(struct run *r, int space, int64_t row, int64_t id)
{
    struct write *write = &r->writes[id];
    int64_t last = write->key != 0 ? r->keys[write->key].last_row : -1;
    const char *why = write->is_found || write->space != space ? "has happened twice"
                      : write->outcome == SIM_REFUSED          ? "was refused"
                      : write->outcome == SIM_ACKED && write->row != row ? "has moved"
                      : last >= 0 && row > last ? "has come after its key was revoked"
                                                : NULL;
    write->is_found = true;
    if (why != NULL) {
        sim_fail(&r->w, "%s: write %lld %s", names[space], (long long)id, why);
    }
}

static void check_space(struct run *r, int space)
{
    struct sim_op *op = sim_test_op(&r->w, 0, DBR_REQUEST_QUERY);
    op->request.ns = names[space];
    op->statements[0].sql = "SELECT row, id FROM t";
    if (sim_test_run(&r->w, op, 20000) != 0) {
        sim_fail(&r->w, "%s cannot be read: %s", names[space], op->request.detail);
    } else {
        const debros_result *rows = op->request.sql->results;
        for (size_t i = 0; i < rows->n_rows; i++) {
            check_row(r, space, rows->cells[2 * i].as.integer,
                      rows->cells[2 * i + 1].as.integer);
        }
        see_rows(r, &(struct call){.space = space}, (int64_t)rows->n_rows,
                 r->floor[space]);
    }
    sim_op_free(op);
}

/* Exactly the voters of group 0 have a replica of each group, and vote in it. */
static bool are_seated(const struct run *r)
{
    for (int i = 0; i < r->w.config.n_nodes; i++) {
        const struct dbr_core *core = r->w.nodes[i].core;
        struct dbr_consensus_status status;
        size_t n_groups = 0;
        size_t n_votes = 0;
        if (core == NULL || (i == r->removed && r->is_removed)) {
            continue;
        }
        DBR_FOREACH_GROUP(group, core)
        {
            dbr_group_raft_status(group, &status);
            const struct dbr_server *self = dbr_group_place(group, &status);
            n_groups++;
            n_votes += self != NULL && self->role == DBR_SERVER_VOTER;
        }
        bool has_all = n_groups == 1 + core->directory->table.n_groups;
        if (!(has_all && n_votes == n_groups) && !(n_groups == 1 && n_votes == 0)) {
            return false;
        }
    }
    return true;
}

static void check(struct run *r)
{
    struct sim_world *w = &r->w;
    for (int i = 0; i < 90 && !are_seated(r); i++) {
        pass(r, 1000, false);
    }
    if (!are_seated(r)) {
        sim_fail(w, "the replicas have not followed the voters");
    }
    for (int space = 0; space < r->n_ready; space++) {
        check_space(r, space);
    }
    for (int id = 0; id < r->n_writes; id++) {
        if (r->writes[id].outcome == SIM_ACKED && !r->writes[id].is_found) {
            sim_fail(w, "write %d was acknowledged, and is lost", id);
        }
    }
}

static void torment(struct run *r)
{
    struct sim_world *w = &r->w;
    /* In the other runs, the groups are born under the faults. */
    for (int i = 0; i < 60 && w->config.seed % 3 != 0 && r->n_ready < N_SPACES; i++) {
        pass(r, 500, true);
    }
    w->faults = true;
    sim_push(w, (struct sim_event){
                    .at = w->now + 100, .type = SIM_NEMESIS, .node = -1, .len = 1});
    pass(r, w->config.fault_ms, true);
    sim_heal(w);
    for (int i = 0; i < w->n_nodes; i++) {
        if (w->nodes[i].core == NULL) {
            sim_start_node(w, i);
        }
    }
    for (int i = 0;
         i < 60 && (r->n_ready < N_SPACES || (r->removed >= 0 && !r->is_removed)); i++) {
        pass(r, 1000, true);
    }
    if (r->n_ready < N_SPACES) {
        sim_fail(w, "the namespace %s cannot be created", names[r->n_ready]);
    }
    pass(r, OP_MS + 500, false);
}

static bool run_seed(const struct sim_config *config)
{
    struct run *r = calloc(1, sizeof(*r));
    struct sim_result result = {0};
    sim_init(&r->w, config, &result);
    dbr_rng_seed(&r->rng, config->seed);
    r->admin = CREATE;
    r->removed = config->n_nodes > 3 && config->seed % 2 == 0 ? 2 : -1;
    sim_bring_up(&r->w);
    torment(r);
    if (result.why[0] == '\0') {
        check(r);
    }
    printf("seed %llu: %d faults, %llu of %d writes, %llu revocations%s%s\n",
           (unsigned long long)config->seed, result.n_faults,
           (unsigned long long)r->n_acked, r->n_writes, (unsigned long long)r->n_revoked,
           result.why[0] != '\0' ? "; FAILED: " : "", result.why);
    sim_finish(&r->w);
    for (size_t i = 0; i < OPEN_MAX; i++) {
        if (r->calls[i].op != NULL) {
            sim_op_free(r->calls[i].op);
        }
    }
    sim_result_finish(&result);
    free(r);
    return result.why[0] == '\0';
}

static uint64_t option(int argc, char **argv, const char *name, uint64_t otherwise)
{
    for (int i = 1; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], name) == 0) {
            return strtoull(argv[i + 1], NULL, 10);
        }
    }
    return otherwise;
}

int main(int argc, char **argv)
{
    struct sim_config config = {.n_nodes = (int)option(argc, argv, "--nodes", 3),
                                .fault_ms = (uint32_t)option(argc, argv, "--ms", 15000),
                                .poor = option(argc, argv, "--poor", 0) != 0,
                                .verbose = option(argc, argv, "--verbose", 0) != 0};
    uint64_t first = option(argc, argv, "--first", 1);
    bool is_good = true;
    for (uint64_t i = 0; i < option(argc, argv, "--count", 1); i++) {
        config.seed = first + i;
        config.stage_pages = config.seed % 5 < 3 ? 6 : 0;
        is_good = run_seed(&config) && is_good;
    }
    return is_good ? 0 : 1;
}
