#include "driver/loan.h"

#include "base/check.h"

#define OPEN_AGAIN_MS 10000u
#define MAX_ALARM_MS  3600000u

void dbr_loan_init(struct dbr_loan *loan)
{
    *loan = (struct dbr_loan){.state = DBR_LOAN_KEPT, .alarm_at = DBR_TIME_NEVER};
    dbr_mutex_init(&loan->lock);
}

void dbr_loan_finish(struct dbr_loan *loan)
{
    dbr_assert(loan->state == DBR_LOAN_KEPT);
    if (loan->has_parking) {
        dbr_parking_close(&loan->parking);
    }
    dbr_mutex_finish(&loan->lock);
}

/* An alarm that is too early stays. It costs one needless turn, but to move it would cost
 * a system call for each request. */
static void ring_by(struct dbr_loan *loan, dbr_time until, dbr_time now)
{
    if (until < loan->alarm_at) {
        loan->alarm_at = until;
        dbr_parking_set_alarm(&loan->parking,
                              until > now ? dbr_time_min(until - now, MAX_ALARM_MS) : 0);
    }
}

bool dbr_loan_offer(struct dbr_loan *loan, int fd, dbr_time until, dbr_time now)
{
    if (loan->n_offers == 0) {
        return false;
    }
    loan->n_offers--;
    if (!loan->has_parking && loan->open_at <= now) {
        loan->has_parking = dbr_parking_open(&loan->parking, fd);
        loan->open_at = dbr_time_add(now, OPEN_AGAIN_MS);
    }
    if (!loan->has_parking) {
        return false;
    }
    dbr_mutex_lock(&loan->lock);
    dbr_assert(loan->state == DBR_LOAN_KEPT);
    ring_by(loan, until, now);
    loan->state = DBR_LOAN_OFFERED;
    dbr_mutex_unlock(&loan->lock);
    return true;
}

bool dbr_loan_reclaim(struct dbr_loan *loan, bool may_sleep)
{
    enum dbr_parking_event event = dbr_parking_wait(&loan->parking, may_sleep);
    if (event == DBR_PARKING_NOTHING) {
        return false;
    }
    dbr_mutex_lock(&loan->lock);
    if (event == DBR_PARKING_ALARM) {
        loan->alarm_at = DBR_TIME_NEVER; /* whoever has the loop sets the next one */
    }
    bool is_back = loan->state != DBR_LOAN_TAKEN;
    if (is_back) {
        loan->state = DBR_LOAN_KEPT;
    }
    dbr_mutex_unlock(&loan->lock);
    return is_back;
}

bool dbr_loan_is_taken(const struct dbr_loan *loan)
{
    return loan->state == DBR_LOAN_TAKEN;
}

bool dbr_loan_take(struct dbr_loan *loan)
{
    atomic_store_explicit(&loan->n_offers, DBR_LOAN_OFFERS, memory_order_relaxed);
    if (loan->state != DBR_LOAN_OFFERED) {
        return false;
    }
    dbr_mutex_lock(&loan->lock);
    bool is_taken = loan->state == DBR_LOAN_OFFERED;
    if (is_taken) {
        loan->state = DBR_LOAN_TAKEN;
        dbr_parking_watch(&loan->parking, false);
    }
    dbr_mutex_unlock(&loan->lock);
    return is_taken;
}

void dbr_loan_return(struct dbr_loan *loan, dbr_time until, dbr_time now)
{
    dbr_mutex_lock(&loan->lock);
    dbr_assert(loan->state == DBR_LOAN_TAKEN);
    loan->state = until <= now ? DBR_LOAN_KEPT : DBR_LOAN_OFFERED;
    dbr_parking_watch(&loan->parking, true);
    ring_by(loan, until, now);
    dbr_mutex_unlock(&loan->lock);
}
