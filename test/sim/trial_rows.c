/* The load of a trial. Each write adds one row, and a read counts the rows. So a
 * namespace is linearizable if no answer shows fewer rows than an earlier one. */
#include "trial.h"

#define LARGE_EACH 16 /* of the writes, in a run with staged changes */

/* ---- Namespaces -------------------------------------------------------------------- */

static void on_created(struct sim_trial *t, const struct sim_call *call, int status)
{
    t->is_creating = false;
    if (call->op->request.type == DBR_REQUEST_NS_CREATE_IN) {
        t->is_created = status == 0 || status == DEBROS_EEXISTS;
    } else if (status == 0) {
        t->is_created = false;
        t->n_ready++;
    }
}

static void create(struct sim_trial *t)
{
    struct sim_call *call = sim_trial_call(
        t, t->is_created ? DBR_REQUEST_EXEC : DBR_REQUEST_NS_CREATE_IN, t->n_ready);
    if (call != NULL) {
        call->op->request.number = t->scenario->groups[t->n_ready];
        call->op->statements[0].sql =
            "CREATE TABLE IF NOT EXISTS t(row INTEGER PRIMARY KEY, id, pad)";
        t->is_creating = true;
        sim_trial_send(t, call, on_created);
    }
}

/* ---- Writes and reads -------------------------------------------------------------- */

static void see_rows(struct sim_trial *t, int space, int64_t rows, int64_t least)
{
    struct sim_trial_space *s = &t->spaces[space];
    if (rows < least) {
        sim_fail(&t->w, "%s: a request found %lld rows, and had to find %lld", s->name,
                 (long long)rows, (long long)least);
    }
    s->floor = rows > s->floor ? rows : s->floor;
}

static void check_status(struct sim_trial *t, const struct sim_call *call, int status)
{
    if (status == DEBROS_ENOTFOUND || status == DEBROS_ESQL) {
        sim_fail(&t->w, "%s: %s", t->spaces[call->space].name, call->op->request.detail);
    }
}

static void on_read(struct sim_trial *t, const struct sim_call *call, int status)
{
    if (status == 0) {
        see_rows(t, call->space, call->op->request.sql->results->cells->as.integer,
                 call->floor);
    }
    check_status(t, call, status);
}

static void on_written(struct sim_trial *t, const struct sim_call *call, int status)
{
    const struct dbr_request *request = &call->op->request;
    struct sim_trial_write *write = &t->writes[call->id];
    write->outcome = call->op->done ? sim_outcome_of(request) : SIM_UNKNOWN;
    if (status == 0) {
        write->row = request->sql->results->last_insert_id;
        see_rows(t, call->space, write->row, call->floor + 1);
        t->spaces[call->space].n_acked++;
    }
    check_status(t, call, status);
}

/* A third of the writes at members are those of the last two keys. */
static void fill_write(struct sim_trial *t, struct sim_call *call)
{
    struct sim_op *op = call->op;
    bool is_of_key =
        t->n_keys > 0 && op->node < t->w.config.n_nodes && sim_trial_pick(t, 3) == 0;
    int key = is_of_key ? t->n_keys - (t->n_keys > 1 ? sim_trial_pick(t, 2) : 0) : 0;
    if (key != 0) {
        op->request.as = t->keys[key].peer;
        call->space = t->keys[key].space;
        op->request.ns = t->spaces[call->space].name;
    }
    call->id = t->n_writes++;
    t->writes[call->id] = (struct sim_trial_write){.space = call->space, .key = key};
    op->params[0] = dbr_sql_integer((uint64_t)call->id);
    op->statements[0] = (debros_statement){"INSERT INTO t(id) VALUES(?)", op->params, 1};
    if (t->w.config.stage_pages != 0 && call->id % LARGE_EACH == 0) {
        op->statements[0].sql = "INSERT INTO t(id, pad) VALUES(?, randomblob(40000))";
    }
}

void sim_trial_rows_tick(struct sim_trial *t)
{
    if (t->n_ready < t->scenario->n_spaces && !t->is_creating &&
        sim_trial_pick(t, 12) == 0) {
        create(t);
    }
    if (t->n_ready == 0 || sim_trial_pick(t, 4) != 0) {
        return;
    }
    bool reads = sim_trial_pick(t, 3) == 0 || t->n_writes == SIM_TRIAL_WRITES;
    struct sim_call *call = sim_trial_call(
        t, reads ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC, sim_trial_pick(t, t->n_ready));
    if (call == NULL) {
        return;
    }
    call->op->statements[0].sql = "SELECT count(*) FROM t";
    if (!reads) {
        fill_write(t, call);
    }
    call->floor = t->spaces[call->space].floor;
    sim_trial_send(t, call, reads ? on_read : on_written);
}

/* ---- At the end -------------------------------------------------------------------- */

static void check_row(struct sim_trial *t, int space, int64_t row, int64_t id)
{
    struct sim_trial_write *write = &t->writes[id];
    int64_t last = write->key != 0 ? t->keys[write->key].last_row : -1;
    const char *why = write->is_found || write->space != space ? "has happened twice"
                      : write->outcome == SIM_REFUSED          ? "was refused"
                      : write->outcome == SIM_ACKED && write->row != row ? "has moved"
                      : last >= 0 && row > last ? "has come after its key was revoked"
                                                : NULL;
    write->is_found = true;
    if (why != NULL) {
        sim_fail(&t->w, "%s: write %lld %s", t->spaces[space].name, (long long)id, why);
    }
}

static void check_space(struct sim_trial *t, int space)
{
    const char *name = t->spaces[space].name;
    struct sim_op *op = sim_ns_op(&t->w, sim_trial_node(t), DBR_REQUEST_QUERY, name);
    op->statements[0].sql = "SELECT row, id FROM t";
    if (sim_test_run(&t->w, op, 20000) != 0) {
        sim_fail(&t->w, "%s cannot be read: %s", name, op->request.detail);
    } else {
        const debros_result *rows = op->request.sql->results;
        for (size_t i = 0; i < rows->n_rows; i++) {
            check_row(t, space, rows->cells[2 * i].as.integer,
                      rows->cells[2 * i + 1].as.integer);
        }
        see_rows(t, space, (int64_t)rows->n_rows, t->spaces[space].floor);
    }
    sim_op_free(op);
}

void sim_trial_rows_check(struct sim_trial *t)
{
    for (int space = 0; space < t->n_ready && t->w.result->why[0] == '\0'; space++) {
        check_space(t, space);
    }
    for (int id = 0; id < t->n_writes; id++) {
        if (t->writes[id].outcome == SIM_ACKED && !t->writes[id].is_found) {
            sim_fail(&t->w, "write %d was acknowledged, and is lost", id);
        }
    }
}
