/* An *idle* namespace has no open file and no cache. Its database file has all its pages
 * and is durable, so no checkpoint needs it. Its expected checksums (vfs/checks.h) stay
 * in force, so each later read finds a page that has changed meanwhile.
 *
 * A database is closed
 *   - after some *looks* without a use. A look is a job SHRINK;
 *   - when many *newcomers* are open, the oldest of them. So a walk through all
 *     namespaces keeps few open. One that is needed again soon is no newcomer;
 *   - when the node has `max_open` of them, the one with the oldest use.
 * In the first two cases the checkpoint thread does the flushes.
 *
 * Snapshots, the scrub and repairs of other members read an idle file as it is. */
#ifndef DBR_STORE_IDLE_IDLE_H
#define DBR_STORE_IDLE_IDLE_H

#include "command/job.h"

#define DBR_IDLE_LOOKS     4U
#define DBR_IDLE_KEPT      8U   /* so many databases of a store stay open without a use */
#define DBR_IDLE_NEWCOMERS 128U /* of a node */

struct dbr_namespace;
struct dbr_store;

/* Of each namespace. */
struct dbr_use {
    _Atomic uint64_t number; /* of the last one, among those of the store */
    _Atomic uint64_t look;   /* the last one before it */
    uint64_t leaves_after;   /* unless it has a later use than this one; 0: it stays */
    uint64_t closing;        /* the number of its last one; 0: there was none */
    bool is_regular;         /* it is no newcomer */
};

/* Its WAL needs no further plan: it is about to be removed. */
static inline bool dbr_idle_is_leaving(const struct dbr_use *use)
{
    return use->leaves_after != 0 && use->leaves_after == use->number;
}

/* What the connection knew when it was closed. */
struct dbr_idle_state {
    uint32_t n_pages;
    uint64_t used; /* bytes of the pages that hold something */
    bool has_sum;
    uint64_t sum;
    uint64_t due_ms; /* these two as in struct dbr_kv */
    uint64_t newest_ms;
    bool is_blank;                       /* as a new or erased database */
    bool has_streams;                    /* else the metrics do not open it */
    char unreadable[DBR_UNREADABLE_WHY]; /* db/unreadable.h */
    uint32_t place;                      /* of its note (idle/notes.h), from 1; 0: none */
    struct dbr_namespace *next_full;
};

/* The idle namespaces that each job tells of. NULL: there is no such one. */
struct dbr_idle_summary {
    const struct dbr_namespace *first_due;
    const struct dbr_namespace *newest; /* by the clock of its keys */
    const struct dbr_namespace *unpaged;
    const struct dbr_namespace *unreadable;
    uint32_t n_unreadable;
    struct dbr_namespace *full; /* a list */
};

/* Of a store. */
struct dbr_idle {
    _Atomic uint64_t n_uses;
    _Atomic uint64_t n_looks;
    uint64_t n_closings;
    size_t n_open;                      /* databases; a stand-in is none */
    const struct dbr_namespace *spared; /* the present job needs it */
    bool has_faults;                    /* an idle one may have damage */
    uint32_t n_places;
    /* Of the idle ones. */
    uint64_t bytes;
    uint64_t largest; /* bytes; the maximum over time */
    struct dbr_idle_summary summary;
    bool is_summary_old;
};

/* ---- idle.c, for the applier ---- */

/* Closes `ns` if nothing needs it. It waits for the flushes. */
bool dbr_idle_close(struct dbr_store *store, struct dbr_namespace *ns);
/* Closes databases until one more may be opened. False: all are needed now. */
bool dbr_idle_make_room(struct dbr_store *store);
/* Notes a use of `ns`, and opens it if it is idle, also beyond the bound. It may close
 * each database that has no work under way. See dbr_namespace_wake(). */
int dbr_idle_use(struct dbr_store *store, struct dbr_namespace *ns,
                 debros_detail *detail);
/* Closes a few: other parts of the process have taken files that the bound counts on. */
void dbr_idle_give_files_back(struct dbr_store *store);
/* After a job of the apply thread: closes what is due, or prepares that. */
void dbr_idle_tidy(struct dbr_store *store, struct dbr_apply_job *job);
/* Opens those in which other threads have found damage, so that they are repaired. */
void dbr_idle_wake_damaged(struct dbr_store *store);

/* ---- idle/set.c ---- */

/* Any thread. */
void dbr_idle_touch(struct dbr_store *store, struct dbr_namespace *ns);
/* The part of `max_open` for one store; at least 1. */
size_t dbr_idle_share(const struct dbr_store *store);
/* Applier thread: */
void dbr_idle_count_open(struct dbr_store *store, int change);
/* Whether the node has as many open databases as it may, and this store has its part. */
bool dbr_idle_is_at_bound(const struct dbr_store *store);
size_t dbr_idle_max_newcomers(const struct dbr_store *store);
/* `ns` counts among the idle ones from now on, or no longer. */
void dbr_idle_add(struct dbr_store *store, struct dbr_namespace *ns);
void dbr_idle_remove(struct dbr_store *store, const struct dbr_namespace *ns);
/* Set `is_summary_old` if the settings of an idle namespace change. */
const struct dbr_idle_summary *dbr_idle_summary(struct dbr_store *store);

#endif
