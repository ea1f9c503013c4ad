/* A thread that waits for a call of a client runs the client's loop itself, so that no
 * other thread must wake up. The caller holds the lock of the completions. */
#ifndef DBR_RUNTIME_CALLS_BORROW_H
#define DBR_RUNTIME_CALLS_BORROW_H

#include "driver/busy_poll.h"
#include "os/mutex.h"
#include "runtime/calls/call.h"

/* A longer wait gains nothing, so the thread gives the loop back and sleeps. */
#define DBR_BORROW_MS 100u
/* With more pending calls the node thread is better: it sends several in one write. It
 * then keeps the loop for DBR_BORROW_CALM calls, because a crowd has short gaps. */
#define DBR_BORROW_PENDING 2u
#define DBR_BORROW_CALM    8u

struct dbr_loop;
struct dbr_mailbox;

/* Each kind learns by itself whether polling pays. Otherwise the long waits of a
 * transaction, for the lease and the commit, would end the polling for its short ones. */
enum dbr_wait_kind {
    DBR_WAIT_READ,
    DBR_WAIT_FIRST_STATEMENT,
    DBR_WAIT_STATEMENT,
    DBR_WAIT_WRITE,
    DBR_WAIT_OTHER,
    DBR_WAIT_KINDS
};

/* Zeroed: the loop is never borrowed. */
struct dbr_borrow {
    struct dbr_loop *loop;
    struct dbr_mailbox *mailbox;
    bool is_running;    /* a caller has the loop */
    size_t n_submitted; /* calls since the last wait */
    bool is_serial;     /* the program has waited after a single call */
    unsigned n_barred;  /* calls for which nobody borrows, after a crowd */
    /* These belong to the thread that has the loop. */
    debros_tx last_tx;
    struct dbr_busy_poll polls[DBR_WAIT_KINDS];
};

void dbr_borrow_init(struct dbr_borrow *b, struct dbr_loop *loop,
                     struct dbr_mailbox *mailbox, uint32_t poll_us);
/* `n_pending` includes the new call. */
void dbr_borrow_note_call(struct dbr_borrow *b, size_t n_pending);
/* A thread begins to wait. */
void dbr_borrow_note_wait(struct dbr_borrow *b);

/* Both release `lock` while they work. False: the loop was not available. */

/* Starts the calls in the mailbox, and does not wait. */
bool dbr_borrow_send(struct dbr_borrow *b, struct dbr_mutex *lock);
/* The same, but it runs the loop while goes_on(data), at most until `until`. It may end
 * earlier. `goes_on` runs with the lock. */
bool dbr_borrow_wait(struct dbr_borrow *b, struct dbr_mutex *lock,
                     const struct dbr_call *call, dbr_time until,
                     bool (*goes_on)(const void *data), const void *data);

#endif
