#include "driver/busy_poll.h"

#define LATE_US      500u /* less is a short job of another thread, not a time slice */
#define PAUSE_FACTOR 32u  /* so polling loses about 3 % of the time at most */
#define PAUSE_MAX_US 500000u

static uint32_t grown(const struct dbr_busy_poll *poll)
{
    uint32_t next = poll->us < DBR_BUSY_POLL_FIRST ? DBR_BUSY_POLL_FIRST : 2 * poll->us;
    return next < poll->max_us ? next : poll->max_us;
}

static uint32_t shrunk(const struct dbr_busy_poll *poll)
{
    return poll->us / 2 < DBR_BUSY_POLL_FIRST ? 0 : poll->us / 2;
}

void dbr_busy_poll_waited(struct dbr_busy_poll *poll, uint64_t us)
{
    if (us > (uint64_t)DBR_BUSY_POLL_LONG * poll->max_us) {
        poll->us = 0;
    } else if (us > poll->max_us) {
        poll->us = shrunk(poll);
    } else if (us > poll->us) {
        poll->us = grown(poll);
    }
}

uint64_t dbr_busy_poll_pause_us(uint64_t late_us)
{
    if (late_us < LATE_US) {
        return 0;
    }
    return late_us < PAUSE_MAX_US / PAUSE_FACTOR ? late_us * PAUSE_FACTOR : PAUSE_MAX_US;
}
