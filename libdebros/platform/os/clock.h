/* The clocks of the system, for any thread. */
#ifndef DBR_OS_CLOCK_H
#define DBR_OS_CLOCK_H

#include <stdint.h>

#define DBR_CLOCK_WAIT_MAX_US UINT64_C(3600000000) /* it fits each system's timeouts */

/* Monotonic. It may stand still while the machine is suspended. */
uint64_t dbr_clock_now_us(void);
/* What that clock shows in `ms`. */
uint64_t dbr_clock_after_ms(uint32_t ms);
/* The time until it shows `until_us`: from 0 to DBR_CLOCK_WAIT_MAX_US. */
uint64_t dbr_clock_wait_us(uint64_t until_us);
/* Monotonic, and it runs while the machine is suspended. Leases depend on that. */
uint64_t dbr_clock_boot_ms(void);
/* Unix time. */
int64_t dbr_clock_wall_ms(void);
/* At least this long, also if signals arrive. */
void dbr_clock_sleep_us(uint64_t us);

#endif
