#include "runtime/calls/borrow.h"

#include "driver/loop.h"
#include "driver/mailbox.h"

void dbr_borrow_init(struct dbr_borrow *b, struct dbr_loop *loop,
                     struct dbr_mailbox *mailbox, uint32_t poll_us)
{
    *b = (struct dbr_borrow){.loop = loop, .mailbox = mailbox};
    for (size_t i = 0; i < DBR_WAIT_KINDS; i++) {
        b->polls[i].max_us = poll_us;
    }
}

void dbr_borrow_note_call(struct dbr_borrow *b, size_t n_pending)
{
    b->n_submitted++;
    if (n_pending > DBR_BORROW_PENDING) {
        b->n_barred = DBR_BORROW_CALM;
    } else if (b->n_barred > 0) {
        b->n_barred--;
    }
}

void dbr_borrow_note_wait(struct dbr_borrow *b)
{
    if (b->n_submitted > 0) {
        b->is_serial = b->n_submitted == 1;
        b->n_submitted = 0;
    }
}

static enum dbr_wait_kind next_kind(struct dbr_borrow *b,
                                    const struct dbr_request *request)
{
    debros_tx last_tx = b->last_tx;
    switch (request->type) {
    case DBR_REQUEST_QUERY:
        return DBR_WAIT_READ;
    case DBR_REQUEST_TX_RUN:
        b->last_tx = request->tx;
        return request->tx == last_tx ? DBR_WAIT_STATEMENT : DBR_WAIT_FIRST_STATEMENT;
    case DBR_REQUEST_EXEC:
    case DBR_REQUEST_TX_COMMIT:
        return DBR_WAIT_WRITE;
    default:
        return DBR_WAIT_OTHER;
    }
}

static bool take(struct dbr_borrow *b)
{
    if (!dbr_loop_borrow(b->loop)) {
        return false;
    }
    b->is_running = true;
    return true;
}

static void give_back(struct dbr_borrow *b)
{
    b->is_running = false;
    dbr_loop_give_back(b->loop);
}

/* False: the loop must go back. */
static bool start_calls(struct dbr_borrow *b)
{
    return !dbr_mailbox_deliver(b->mailbox) || dbr_loop_tick(b->loop);
}

bool dbr_borrow_send(struct dbr_borrow *b, struct dbr_mutex *lock)
{
    if (!take(b)) {
        return false;
    }
    dbr_mutex_unlock(lock);
    /* A member on the same processor has answered before the write returns. */
    if (start_calls(b) && dbr_loop_has_events(b->loop)) {
        (void)dbr_loop_turn(b->loop, &b->polls[DBR_WAIT_OTHER], 0);
    }
    dbr_mutex_lock(lock);
    give_back(b);
    return true;
}

bool dbr_borrow_wait(struct dbr_borrow *b, struct dbr_mutex *lock,
                     const struct dbr_call *call, dbr_time until,
                     bool (*goes_on)(const void *data), const void *data)
{
    if (!take(b)) {
        return false;
    }
    struct dbr_busy_poll *busy = &b->polls[next_kind(b, &call->request)];
    dbr_mutex_unlock(lock);
    bool may_stay = start_calls(b);
    dbr_mutex_lock(lock);
    while (may_stay && goes_on(data)) {
        dbr_mutex_unlock(lock);
        may_stay = dbr_loop_turn(b->loop, busy, until);
        dbr_mutex_lock(lock);
    }
    give_back(b);
    return true;
}
