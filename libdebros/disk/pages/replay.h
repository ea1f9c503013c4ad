/* Entries of the log for a database outside of a node. The program debros includes this
 * header, so its archive reads and applies entries with the code of a follower. */
#ifndef DBR_PAGES_REPLAY_H
#define DBR_PAGES_REPLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "debros.h"

#ifdef __cplusplus
extern "C" {
#endif

#define DBR_REPLAY_PAGE 4096U

/* What one entry does to one database. A large change has several parts with one
 * `number`, and no other command between them. If another number comes before its last
 * part, its leader was lost, and the change has never happened. */
struct dbr_replay_part {
    const char *ns;
    int64_t time_ms;   /* the leader's Unix time */
    uint64_t clock_ms; /* by which keys expire; 0: it did not run */
    uint64_t number;   /* the index of the entry with the first part */
    bool is_first;
    bool is_last;
    bool is_image;       /* it has all pages, so it follows any state */
    bool is_gap;         /* the log lacks its pages: they were staged, or it has SQL */
    uint32_t n_pages;    /* after the change */
    uint64_t sum_before; /* in the first part */
    uint64_t sum_after;  /* in the last part; 0 for SQL */
    /* In the first part of an image: the sum before it. 0: it erases the database. */
    uint64_t sum_replaced;
    debros_bytes changes;
};

/* Calls `take` for each part of the entry. The part is valid only during that call, which
 * must not throw. Returns its first error, or: EPROTO malformed; ESTATE of a newer
 * version; ENOMEM. */
int dbr_replay_read(uint64_t index, debros_bytes entry, void *data,
                    int (*take)(void *data, const struct dbr_replay_part *part));

/* The caller keeps the pages. Those behind `n_pages` do not count. */
struct dbr_replay {
    uint32_t n_pages;
    uint64_t sum;
    uint64_t partial; /* the number of a change that lacks its last part; or 0 */
    void *data;
    /* 0 or DEBROS_E*. Numbers count from 1, and each page ends with its checksum. */
    int (*read)(void *data, uint32_t number, uint8_t *page);
    int (*write)(void *data, uint32_t number, const uint8_t *page);
};

/* It cannot undo, so begin only a change whose last part exists.
 * ESTATE: the part does not follow this state, and nothing has changed.
 * EPROTO: a page or the sum is wrong. After this or an error of a callback, the pages are
 * of no use. */
int dbr_replay_apply(struct dbr_replay *replay, const struct dbr_replay_part *part);

/* The checksum at the end of a page. False: it is wrong. */
bool dbr_replay_checksum(uint32_t *out, uint32_t number, const uint8_t *page);
/* What a page adds to the sum of its database, modulo 2^64. */
uint64_t dbr_replay_sum_of(uint32_t number, uint32_t checksum);

#ifdef __cplusplus
}
#endif

#endif
