/* A key's time to live begins when its write is done, but its deadline counts from the
 * making of the entry. So the leader deletes a key later, by the time that its write has
 * taken. Keys go in the order of their deadlines, so those right behind it wait too, and
 * no others. All times are milliseconds of the cluster's clock. */
#ifndef DBR_SQL_WRITE_DELAYS_H
#define DBR_SQL_WRITE_DELAYS_H

#include <stddef.h>
#include <stdint.h>

#define DBR_DELAYS_SHORT_MS 250u /* up to this, the longest delay counts for all keys */
#define DBR_DELAYS_SPANS    16u  /* with more, the nearest two become one */

/* All zero: none. */
struct dbr_delays {
    uint64_t short_ms;
    size_t n;
    struct dbr_delay {
        uint64_t first; /* deadlines */
        uint64_t last;
        uint64_t ms;
    } spans[DBR_DELAYS_SPANS];
};

/* While a write runs: one of its keys has this deadline. */
void dbr_delays_note(struct dbr_delays *write, uint64_t deadline);
/* The write is done, and has taken `ms`. */
void dbr_delays_add(struct dbr_delays *delays, const struct dbr_delays *write,
                    uint64_t ms);
/* When a key with this deadline can go. */
uint64_t dbr_delays_end_of(const struct dbr_delays *delays, uint64_t deadline);
/* The last deadline whose keys can go `now`. Forgets the delays that are over. */
uint64_t dbr_delays_expire(struct dbr_delays *delays, uint64_t now);

#endif
