/* Two connected sockets that wake the event loop of a program. No call blocks. On Windows
 * they use TCP on loopback, and their handles fit into an int. */
#ifndef DBR_OS_WAKE_PAIR_H
#define DBR_OS_WAKE_PAIR_H

#include <stdbool.h>

/* -1: closed. */
struct dbr_wake_pair {
    int reader;
    int writer;
};

/* False: the system has no room, and `pair` is unchanged. */
bool dbr_wake_pair_open(struct dbr_wake_pair *pair);
void dbr_wake_pair_close(struct dbr_wake_pair *pair);
/* Makes `reader` readable. */
void dbr_wake_pair_signal(const struct dbr_wake_pair *pair);
bool dbr_wake_pair_is_signaled(const struct dbr_wake_pair *pair);
void dbr_wake_pair_clear(const struct dbr_wake_pair *pair);

/* In a child after fork(): new sockets with the same numbers. */
bool dbr_wake_pair_renew(struct dbr_wake_pair *pair);
/* In such a child: `reader` keeps its number, and is never readable. */
void dbr_wake_pair_silence(struct dbr_wake_pair *pair);

#endif
