/* What is wrong with the database of a namespace, and what it must hold:
 * command/damage.h. */
#ifndef DBR_STORE_REPAIR_FAULT_H
#define DBR_STORE_REPAIR_FAULT_H

#include "command/job.h"

struct dbr_namespace;
struct dbr_store;

/* A state of a database. */
struct dbr_committed {
    uint64_t index; /* of its last change */
    bool has_sum;
    uint64_t sum;
};

/* Of a database that differs; all zero otherwise. */
struct dbr_fault {
    char why[DBR_DIFFERS];          /* changed under the store's lock */
    struct dbr_committed committed; /* the newest state that it has missed */
    /* Its files are not open, and stay as they are. The applier has a connection to an
     * empty stand-in in tmp/, which all such namespaces share. */
    bool is_closed;
    /* If so: the entry that its database file is taken to have. It is the one with the
     * sum of its checksums, or else the oldest one known. A snapshot checks the guess. */
    uint64_t base;
    uint64_t sum_of_file;
    uint64_t sum_with_wal; /* 0: not known */
    bool is_behind;        /* it has an earlier committed state */
    bool is_replaying;     /* resume.h */
    bool is_due;           /* for the same */
    uint64_t n_repaired;   /* pages, when it last tried to go on */
    uint64_t forked_at;    /* its files have still to move: fork.h */
    bool is_erased;        /* erase.h has emptied it, and may write it */
};

/* Applier thread. From now on `ns` differs: its requests are refused. */
void dbr_fault_begin(struct dbr_store *store, struct dbr_namespace *ns,
                     const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The same, for work that cannot go on without a damaged page. */
void dbr_fault_stall(struct dbr_store *store, struct dbr_namespace *ns);
/* Before all its pages go to others: it differs unless they give its committed sum. Then
 * the result is that of dbr_fault_refuse(). */
int dbr_fault_look(struct dbr_store *store, struct dbr_namespace *ns,
                   debros_detail *detail);
void dbr_fault_end(struct dbr_store *store, struct dbr_namespace *ns);

/* `ns` has a committed state now. Only if it is paged do all replicas have its sum. */
void dbr_fault_note_state(struct dbr_namespace *ns, bool is_paged);
/* For files that were just opened: this state was committed. Of two sums for one
 * entry, the first one counts. */
void dbr_fault_learn(struct dbr_namespace *ns, struct dbr_committed state);
/* `ns` is closed. Its checksums are confirmed if they give this committed state. */
void dbr_fault_confirm(struct dbr_namespace *ns, struct dbr_committed state);
/* The newest state that `ns` has, or should have. */
struct dbr_committed dbr_fault_committed(const struct dbr_namespace *ns);
/* `ns` differs, and should have this state. */
void dbr_fault_miss(struct dbr_namespace *ns, struct dbr_committed state);

/* Any thread. The namespace whose damage has caused `err` in this job; NULL: none. */
struct dbr_namespace *dbr_fault_met(int err);
/* For work that cannot run because `ns` differs. Returns EIO. */
int dbr_fault_refuse(struct dbr_namespace *ns, debros_detail *detail);

#endif
