/* Which thread has a loop. Its own thread offers it while it has nothing to do, and a
 * borrower takes it and returns it. The own thread sleeps through all that. It wakes only
 * for an event or a deadline that comes while nobody has the loop. */
#ifndef DBR_DRIVER_LOAN_H
#define DBR_DRIVER_LOAN_H

#include <stdatomic.h>

#include "base/clock.h"
#include "os/mutex.h"
#include "os/parking.h"

/* An offer costs a system call. So the own thread makes only so many after a borrower has
 * asked, and none in a program that never blocks. */
#define DBR_LOAN_OFFERS 64u

enum dbr_loan_state { DBR_LOAN_KEPT, DBR_LOAN_OFFERED, DBR_LOAN_TAKEN };

struct dbr_loan {
    struct dbr_mutex lock; /* for changes of `state`, and for `alarm_at` */
    _Atomic enum dbr_loan_state state;
    atomic_uint n_offers; /* that are left */
    dbr_time alarm_at;
    struct dbr_parking parking;
    bool has_parking;
    dbr_time open_at; /* after a failure to open it */
};

void dbr_loan_init(struct dbr_loan *loan);
void dbr_loan_finish(struct dbr_loan *loan);

/* Own thread. The loop needs a turn when `fd` is readable, and at `until`. True: it is
 * offered, so touch nothing of it until dbr_loan_reclaim() has returned true. */
bool dbr_loan_offer(struct dbr_loan *loan, int fd, dbr_time until, dbr_time now);
/* Own thread. True: the loop needs a turn, and this thread has it again. */
bool dbr_loan_reclaim(struct dbr_loan *loan, bool may_sleep);
bool dbr_loan_is_taken(const struct dbr_loan *loan);

/* Any thread. It never waits for the loop. False: another thread has it. */
bool dbr_loan_take(struct dbr_loan *loan);
/* If `until` has come, the own thread gets the loop before any other borrower. */
void dbr_loan_return(struct dbr_loan *loan, dbr_time until, dbr_time now);

#endif
