/* When the receive window of a stream grows: the same rule for yamux and for QUIC. */
#ifndef DBR_CONN_WINDOW_H
#define DBR_CONN_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#define DBR_WINDOW_LARGE  (1u << 20)
#define DBR_WINDOW_FAR_MS 4u /* below this round trip, a large window carries a gigabit */

/* The bytes to add to `window`, whose half was used up in `lasted_ms`.
 *
 * The same rule as in go-, rust- and js-libp2p: a window that was used up within four
 * round trips limits the stream, so it is doubled. That allows a queue of several round
 * trips, in which heartbeats would wait. So a large window doubles only if its half has
 * lasted less than one round trip, and the clock can measure that. */
static inline uint32_t dbr_window_growth(uint32_t window, uint32_t window_max,
                                         uint64_t lasted_ms, uint32_t rtt_ms)
{
    bool is_large = window >= DBR_WINDOW_LARGE;
    uint64_t fast_ms = (is_large ? 1 : 4) * (uint64_t)rtt_ms;
    uint32_t room = window < window_max ? window_max - window : 0;
    if (lasted_ms > fast_ms || (is_large && rtt_ms < DBR_WINDOW_FAR_MS)) {
        return 0;
    }
    return window < room ? window : room;
}

#endif
