#include "trial_locks.h"

#include "keys.h"

/* The second one outlasts a move. */
static const uint32_t ttl_ms[SIM_LOCKS] = {400, 8000};

static void on_answer(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct sim_holder *holder = call->data;
    struct sim_lock *lock = holder->lock;
    const struct dbr_sql_reply *reply = status == 0 ? call->op->request.sql : NULL;
    holder->is_busy = false;
    if (reply == NULL || reply->results->rows_affected == 0) {
        holder->version.index = reply != NULL ? 0 : holder->version.index;
        return;
    }
    if (holder->version.index == 0) {
        holder->version = (struct dbr_moment){
            .index = reply->index, .write = (uint32_t)reply->results->last_insert_id - 1};
    }
    uint64_t number = holder->version.index;
    dbr_time until = holder->sent_at + ttl_ms[call->id];
    if (number > lock->number ? lock->until > t->w.now
                              : number < lock->number && until > lock->since) {
        sim_fail(&t->w, "the lock %d has the holders %d and %d", (int)call->id,
                 (int)lock->number, (int)number);
    }
    lock->since = number > lock->number ? t->w.now : lock->since;
    if (number >= lock->number) {
        lock->number = number;
        lock->until = until;
    }
}

static void ask(struct sim_trial *t, struct sim_holder *holder, int which)
{
    uint8_t version[DBR_MOMENT_SIZE];
    const char key[] = {'l', (char)('0' + which), '\0'};
    struct sim_call *call = sim_trial_call(t, DBR_REQUEST_EXEC, 0);
    if (call == NULL) {
        return;
    }
    struct sim_op *op = call->op;
    if (holder->version.index == 0 || sim_trial_pick(t, 3) == 0) {
        holder->version.index = 0;
        op->params[1] = dbr_sql_blob("", 1);
        op->params[2] = dbr_sql_integer(ttl_ms[which]);
        keys_command(op, DBR_CMD_KV_CREATE_TTL, key, 3);
    } else {
        op->params[1] = dbr_sql_integer(ttl_ms[which]);
        op->params[2] = keys_blob(op, dbr_moment_write(holder->version, version));
        keys_command(op, DBR_CMD_KV_TOUCH, key, 3);
    }
    holder->sent_at = t->w.now;
    holder->is_busy = true;
    call->id = which;
    call->data = holder;
    sim_trial_send(t, call, on_answer);
}

void sim_locks_tick(struct sim_trial *t, struct sim_locks *locks)
{
    int i = sim_trial_pick(t, 3 * SIM_HOLDERS);
    if (i < SIM_HOLDERS && !locks->holders[i].is_busy) {
        locks->holders[i].lock = &locks->locks[i % SIM_LOCKS];
        ask(t, &locks->holders[i], i % SIM_LOCKS);
    }
}
