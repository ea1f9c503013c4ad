/* A client sends a write again if a member is silent. The first copy can then be stuck
 * for any time, on a line or in a member that was stopped, and it does not know its age.
 * It must not run after the database has forgotten the write (dedup.h).
 *
 * So each client that has repeated a write gets a fence, which outlives the horizon and
 * an erasure. A fence is a row of _debros_meta, which earlier versions leave alone:
 *
 *   id       bit 62, and a hash of the client
 *   format   `below` and the spans, as varints
 *   applied  `index`
 *
 * Only a leader that replicates pages uses them. Functions return SQLite's code. */
#ifndef DBR_DB_DEDUP_FENCES_H
#define DBR_DB_DEDUP_FENCES_H

#include "command/types.h"

#define DBR_FENCES_MAX  4096U /* of a database; the oldest ones go */
#define DBR_FENCES_KEPT 90U   /* by an erasure: a blank database has one page for them */

struct dbr_db;

/* Repeated writes that the client may still wait for, so lower numbers may still come. */
struct dbr_fence_span {
    uint64_t below; /* above their numbers; 0: there are none */
    uint64_t since; /* their lowest index */
};

struct dbr_fence {
    int64_t id;
    uint64_t below; /* no write with a lower number may run */
    /* Higher numbers go to the second one. So the first ends, also if repeats do not. */
    struct dbr_fence_span spans[2];
    uint64_t index; /* of the newest repeated write */
};

int dbr_fence_load(struct dbr_fence *out, struct dbr_db *db, const uint8_t *client);
/* The lowest number that may run, if the requests below the index `oldest` are gone. */
uint64_t dbr_fence_height(const struct dbr_fence *fence, uint64_t oldest);
/* `t` was repeated, and has run at `index`. */
int dbr_fence_raise(struct dbr_fence *fence, struct dbr_db *db,
                    const struct dbr_sql_transaction *t, uint64_t index, uint64_t oldest);

struct dbr_fences {
    struct dbr_fence items[DBR_FENCES_KEPT];
    size_t n;
};

/* Before an erasure: the newest fences. Recent clients get one too, because they may
 * still repeat a write. */
int dbr_fences_save(struct dbr_fences *out, struct dbr_db *db);
/* After it, within a transaction. */
int dbr_fences_restore(struct dbr_db *db, const struct dbr_fences *fences);

#endif
