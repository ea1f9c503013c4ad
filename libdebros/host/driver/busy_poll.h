/* How long a loop polls before it sleeps. To wake a sleeping thread takes 25 to 50 us on
 * an idle processor: a fifth of the time of a single write. The loop learns the best
 * time, as the halt polling of Linux and KVM does: the window doubles while waits are at
 * most `max_us` long; a longer wait halves it, and a very long wait closes it. A loop
 * that has little to do sleeps at once. */
#ifndef DBR_DRIVER_BUSY_POLL_H
#define DBR_DRIVER_BUSY_POLL_H

#include <stdint.h>

#define DBR_BUSY_POLL_FIRST 8u /* microseconds; a smaller window counts as closed */
#define DBR_BUSY_POLL_LONG  8u /* a wait is very long after so many times max_us */

struct dbr_busy_poll {
    uint32_t max_us; /* 0: never poll */
    uint32_t us;     /* the present window */
};

/* Reports that a wait of that length has ended. */
void dbr_busy_poll_waited(struct dbr_busy_poll *poll, uint64_t us);
/* A thread that polls gives its processor to others, and an answer does not bring it
 * back, as it does for one that sleeps. So polling harms where processors are scarce.
 * Returns for how long not to poll, after a poll has ended `late_us` too late. */
uint64_t dbr_busy_poll_pause_us(uint64_t late_us);

#endif
