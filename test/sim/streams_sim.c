/* A stream under faults and moves (trial.h). All nodes append orders, some of them twice.
 * Workers take them, and are often too slow. Each writes an invoice, a mail and the
 * acknowledgement in one transaction. Some take a batch, and see only its first order.
 * A reader follows the orders. Others follow the last mail (trial_readers.h).
 *
 * No confirmed order is lost, numbers follow real time, and never change. Each order gets
 * exactly one invoice and one mail, or else it is dead. No last attempt is shared. */
#include <stdio.h>

#include "frame/frame.h"
#include "lib/stream_script.h"
#include "trial_readers.h"

#define ORDERS      4000
#define WORKERS     4
#define ACK_WAIT_MS 300
#define ATTEMPTS    3
#define SCRIPT_SIZE 512

enum step { TAKE, FETCH, BILL };

struct worker {
    enum step step;
    char script[SCRIPT_SIZE]; /* of FETCH or BILL */
    uint64_t index;           /* of its take */
    dbr_time ready_at;
    bool is_busy;
};

struct shop {
    bool is_ready, is_busy, is_moving, is_drained;
    int n_orders, n_appending;
    int64_t seq_of[ORDERS]; /* as an answer or the reader has told it; 0: none has */
    int64_t newest;         /* of these */
    int64_t read;           /* the reader has all up to it */
    struct worker workers[WORKERS];
    int n_stale, n_billed;
    struct sim_readers readers;
};

static void fill(struct sim_op *op, const char *script)
{
    struct dbr_request *r = &op->request;
    r->statements = stream_script(&r->n_statements, &r->arena, script);
}

static struct sim_call *call_with(struct sim_trial *t, enum dbr_request_type type,
                                  const char *script)
{
    struct sim_call *call = sim_trial_call(t, type, 0);
    if (call != NULL) {
        fill(call->op, script);
    }
    return call;
}

/* NULL: it has failed, which only a fault may cause. */
static const debros_result *result_of(struct sim_trial *t, const struct sim_call *call,
                                      int status)
{
    const struct dbr_sql_reply *reply = call->op->done ? call->op->request.sql : NULL;
    if (reply != NULL &&
        (status == DEBROS_ESQL || status == DEBROS_EINVAL ||
         reply->reason == DEBROS_REASON_OLD_VERSION ||
         reply->reason == DEBROS_REASON_NO_SUCH_STREAM ||
         (status == DEBROS_EIO && reply->reason == DEBROS_REASON_RESULT_LOST))) {
        sim_fail(&t->w, "%s: %s", call->op->request.statements->sql, reply->detail);
    }
    return status == 0 && reply != NULL ? reply->results : NULL;
}

/* ---- Orders ------------------------------------------------------------------------ */

static void note_seq(struct sim_trial *t, int64_t order, int64_t seq)
{
    struct shop *s = t->data;
    if (s->seq_of[order] != 0 && s->seq_of[order] != seq) {
        sim_fail(&t->w, "the order %d has two numbers", (int)order);
    }
    s->seq_of[order] = seq;
    s->newest = seq > s->newest ? seq : s->newest;
}

/* Returns the order of a message. */
static int64_t note_message(struct sim_trial *t, const debros_value *row)
{
    char text[16];
    debros_bytes payload = row[DBR_MESSAGE_PAYLOAD].as.bytes;
    (void)snprintf(text, sizeof(text), "%.*s", (int)payload.len,
                   (const char *)payload.data);
    int64_t order = strtoll(text, NULL, 10);
    note_seq(t, order, row[DBR_MESSAGE_SEQ].as.integer);
    return order;
}

static void on_append(struct sim_trial *t, const struct sim_call *call, int status)
{
    const debros_result *result = result_of(t, call, status);
    ((struct shop *)t->data)->n_appending--;
    if (result != NULL) {
        note_seq(t, call->id, result->last_insert_id);
        if (result->rows_affected > 0 && result->last_insert_id <= call->floor) {
            sim_fail(&t->w, "the order %d has passed an earlier one", (int)call->id);
        }
    }
}

/* Only even orders have an id, and can be sent again. */
static void append(struct sim_trial *t)
{
    struct shop *s = t->data;
    char script[SCRIPT_SIZE];
    char id[16] = "-";
    bool repeats = s->n_orders > 1 && sim_trial_pick(t, 4) == 0;
    int order = repeats ? 2 * sim_trial_pick(t, s->n_orders / 2) : s->n_orders++;
    if (order % 2 == 0) {
        (void)snprintf(id, sizeof(id), "i%d", order);
    }
    (void)snprintf(script, sizeof(script), "@stream.append orders t %s +%d", id, order);
    struct sim_call *call = call_with(t, DBR_REQUEST_EXEC, script);
    if (call != NULL) {
        call->id = order;
        call->floor = s->newest;
        s->n_appending++;
        sim_trial_send(t, call, on_append);
    }
}

static void on_read(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct shop *s = t->data;
    const debros_result *rows = result_of(t, call, status);
    s->is_busy = false;
    if (rows != NULL && rows->cells[DBR_HEAD_LAST_SEQ].as.integer < call->floor) {
        sim_fail(&t->w, "the message %d is lost", (int)call->floor);
    }
    for (size_t i = 1; rows != NULL && i < rows->n_rows; i++) {
        note_seq(t, note_message(t, &rows->cells[i * DBR_READ_COLUMNS]), ++s->read);
    }
}

/* ---- Workers ----------------------------------------------------------------------- */

static void check_attempts(struct sim_trial *t, const debros_result *taken)
{
    for (size_t i = 0; taken->n_rows > 1 && i < taken->n_rows; i++) {
        const debros_value *row = &taken->cells[i * DBR_TAKEN_COLUMNS];
        if (row[DBR_MESSAGE_ATTEMPT].as.integer == ATTEMPTS) {
            sim_fail(&t->w, "the message %d has shared its last attempt",
                     (int)row[DBR_MESSAGE_SEQ].as.integer);
        }
    }
}

static void on_work(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct shop *s = t->data;
    struct worker *w = call->data;
    const debros_result *result = result_of(t, call, status);
    enum step step = w->step;
    w->is_busy = false;
    w->step = TAKE;
    if (step == TAKE && result != NULL && result->rows_affected > 0) {
        (void)snprintf(w->script, SCRIPT_SIZE,
                       "@stream.taken orders billing %lld %d %lld", (long long)call->id,
                       (int)result->rows_affected, (long long)result->last_insert_id);
        w->index = call->op->request.sql->index;
        w->step = FETCH;
    } else if (step == FETCH && result != NULL && result->n_rows > 0) {
        check_attempts(t, result);
        debros_bytes receipt = result->cells[DBR_MESSAGE_RECEIPT].as.bytes;
        (void)snprintf(w->script, SCRIPT_SIZE,
                       "INSERT INTO invoice VALUES (%d)\n"
                       "INSERT INTO debros_stream_mails(payload) VALUES (1)\n"
                       "INSERT INTO debros_ack VALUES ('%.*s')",
                       (int)note_message(t, result->cells), (int)receipt.len,
                       (const char *)receipt.data);
        w->ready_at = t->w.now + (sim_trial_pick(t, 5) == 0 ? 2 * ACK_WAIT_MS : 0);
        w->step = BILL;
    } else if (step == BILL) {
        s->n_billed += status == 0;
        s->n_stale += status == DEBROS_ECONFLICT;
        w->step = status == 0 || status == DEBROS_ECONFLICT ? TAKE : BILL;
    } else {
        w->ready_at = t->w.now + 100;
    }
}

static void work(struct sim_trial *t, struct worker *w)
{
    long long number = (long long)(dbr_rng_u64(&t->rng) >> 1U);
    if (w->step == TAKE) {
        (void)snprintf(w->script, SCRIPT_SIZE, "@stream.take orders billing %lld %d",
                       number, number % 4 == 0 ? 3 : 1);
    }
    struct sim_call *call =
        call_with(t, w->step == FETCH ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC, w->script);
    if (call == NULL) {
        return;
    }
    if (w->step == FETCH) {
        call->op->request.level = DEBROS_NONE;
        call->op->request.min_index = w->index;
    }
    call->id = number;
    call->data = w;
    w->is_busy = true;
    sim_trial_send(t, call, on_work);
}

/* ---- The scenario ------------------------------------------------------------------ */

static void on_setup(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct shop *s = t->data;
    s->is_busy = false;
    s->is_ready = result_of(t, call, status) != NULL;
    s->readers = (struct sim_readers){.stream = "mails", .kept = 1};
}

static void on_list(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct shop *s = t->data;
    const debros_result *rows = result_of(t, call, status);
    const debros_value *row = rows != NULL ? &rows->cells[DBR_LISTED_COLUMNS] : NULL;
    s->is_busy = false;
    s->is_drained =
        row != NULL && row[DBR_LISTED_LAST_SEQ].as.integer == s->read &&
        row[DBR_LISTED_LAG].as.integer + row[DBR_LISTED_PENDING].as.integer == 0;
}

/* Also a run in which the faults have let nothing through gets some orders. */
static bool takes_orders(const struct sim_trial *t)
{
    const struct shop *s = t->data;
    return s->n_orders < ORDERS && (!t->is_healed || s->n_stale == 0);
}

static void set_up_or_read(struct sim_trial *t)
{
    struct shop *s = t->data;
    char script[SCRIPT_SIZE] = "@stream.list orders";
    sim_call_cb cb = on_list;
    if (!s->is_ready) {
        (void)snprintf(script, sizeof(script),
                       "@stream.create orders 0 -\n@stream.create mails - 1\n"
                       "@consumer orders billing - %d %d 6\n"
                       "CREATE TABLE IF NOT EXISTS invoice(n)",
                       ACK_WAIT_MS, ATTEMPTS);
        cb = on_setup;
    } else if (takes_orders(t) || s->n_appending > 0 || sim_trial_pick(t, 2) == 0) {
        (void)snprintf(script, sizeof(script), "@stream.read orders %d 50 9999",
                       (int)s->read);
        cb = on_read;
    }
    struct sim_call *call =
        call_with(t, s->is_ready ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC, script);
    if (call != NULL) {
        call->floor = s->newest;
        s->is_busy = true;
        sim_trial_send(t, call, cb);
    }
}

static void on_move(struct sim_trial *t, const struct sim_call *call, int status)
{
    (void)call;
    (void)status;
    ((struct shop *)t->data)->is_moving = false;
}

static void tick(struct sim_trial *t)
{
    struct shop *s = t->data;
    if (t->n_ready > 0 && !s->is_busy && sim_trial_pick(t, 10) == 0) {
        set_up_or_read(t);
    }
    if (!s->is_ready) {
        return;
    }
    sim_readers_tick(t, &s->readers);
    if (takes_orders(t) && sim_trial_pick(t, 6) == 0) {
        append(t);
    }
    for (struct worker *w = s->workers; w < s->workers + WORKERS; w++) {
        if (!w->is_busy && w->ready_at <= t->w.now) {
            work(t, w);
        }
    }
    bool moves = !s->is_moving && !t->is_healed && sim_trial_pick(t, 300) == 0;
    struct sim_call *call = moves ? sim_trial_call(t, DBR_REQUEST_NS_MOVE, 0) : NULL;
    if (call != NULL) {
        call->op->request.subject = t->spaces[0].name;
        s->is_moving = true;
        sim_trial_send(t, call, on_move);
    }
}

static bool is_done(struct sim_trial *t)
{
    const struct shop *s = t->data;
    int leader = sim_group_leader(&t->w, 0);
    return s->is_drained && !s->is_moving && leader >= 0 &&
           !t->w.nodes[leader].core->access->has_moves;
}

static void check(struct sim_trial *t)
{
    static const char script[] = "@stream.create orders_dead - -\n"
                                 "SELECT n FROM invoice UNION ALL SELECT payload + 0 "
                                 "FROM debros_stream_orders_dead\n"
                                 "SELECT ifnull(max(seq), 0), (SELECT count(*) FROM "
                                 "invoice) FROM debros_stream_mails";
    struct shop *s = t->data;
    int effects[ORDERS] = {0};
    struct sim_op *op =
        sim_ns_op(&t->w, sim_trial_node(t), DBR_REQUEST_EXEC, t->spaces[0].name);
    fill(op, script);
    if (sim_test_run(&t->w, op, 30000) != 0) {
        sim_fail(&t->w, "the invoices cannot be read");
        sim_op_free(op);
        return;
    }
    const debros_result *results = op->request.sql->results;
    int n_invoices = (int)results[2].cells[1].as.integer;
    for (size_t i = 0; i < results[1].n_rows; i++) {
        effects[results[1].cells[i].as.integer]++;
    }
    for (int i = 0; i < s->n_orders; i++) {
        if (effects[i] != (s->seq_of[i] != 0)) {
            sim_fail(&t->w, "the order %d has %d effects", i, effects[i]);
        }
    }
    if (results[2].cells[0].as.integer != n_invoices || n_invoices < s->n_billed) {
        sim_fail(&t->w, "%d invoices do not fit the mails and the answers", n_invoices);
    }
    (void)snprintf(t->summary, sizeof(t->summary),
                   "%d orders, %d invoices, %d stale receipts, now in group %u",
                   (int)s->read, n_invoices, s->n_stale,
                   sim_group_of(&t->w, t->spaces[0].name));
    sim_op_free(op);
    sim_readers_check(t, &s->readers);
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {.n_spaces = 1,
                                                 .data_size = sizeof(struct shop),
                                                 .tick = tick,
                                                 .is_done = is_done,
                                                 .check = check};
    return sim_feeds_main(scenario, argc, argv);
}
