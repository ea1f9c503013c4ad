/* A held namespace: the applier has lent its connection to the long lane. `ns->db` is
 * NULL meanwhile, and the namespace gets no commit. Readers go on.
 *
 * The applier can take the connection back at any moment. It must do so before it writes
 * to the namespace, for example when another member has become the leader. */
#ifndef DBR_STORE_WRITE_HOLD_H
#define DBR_STORE_WRITE_HOLD_H

#include "store/internal.h"
#include "vfs/page.h"

#define DBR_HOLD_DETAIL 450u

/* What became of the statements of a write, for the row of its request. */
struct dbr_hold_result {
    int status;
    bool stays; /* what it has changed; OR FAIL also has a status */
    size_t failed;
    char detail[DBR_HOLD_DETAIL];
    struct dbr_buf pairs;
};

struct dbr_hold {
    struct dbr_hold *next; /* guarded by the store's lock, */
    bool is_running;       /* and so is this: a writer thread works with it */
    atomic_bool ends;      /* the applier wants the connection back */
    uint64_t lane;
    struct dbr_store *store;
    struct dbr_namespace *lender;
    bool may_stage;
    uint64_t base; /* `applied` of the namespace, or `created` of a blank one */
    /* What the applier needs to know meanwhile. */
    uint64_t missing_bytes; /* that its files will take for what is committed */
    bool has_sum;
    uint64_t sum;
    uint8_t first_page[DBR_PAGE_SIZE];
    /* The writer thread's, while it runs. */
    struct dbr_namespace ns; /* a copy of `lender` that has the connection */
    bool needs_image;        /* its entry gets all pages */
    bool must_replay;        /* a trial has begun, and no statement has run in it */
    bool commits_trial;      /* the write is the COMMIT of the trial that was open */
    bool has_run;
    /* its change is a prepared stage, which has no commit record yet */
    bool is_staged;
    int status;             /* of the job that has run it */
    struct dbr_checks *met; /* the damage that has caused it */
    debros_detail detail;
    struct dbr_hold_result result;
    struct dbr_sql_reply *reply;
    struct dbr_changes deletions; /* of keys; their moments come with the index */
    bool lost_deletions;
};

/* Applier thread. Whether no entry is on its way into the namespace. */
bool dbr_hold_is_possible(const struct dbr_namespace *ns);
/* Notes the state of the files. NULL: out of memory, or they cannot be read. */
struct dbr_hold *dbr_hold_create(struct dbr_namespace *ns, uint64_t lane);
/* The connection goes to the hold, with its open transaction. */
void dbr_hold_lend(struct dbr_store *store, struct dbr_hold *hold);
/* Gives the connection back to its namespace. If a writer thread has it, this stops the
 * statement and waits. NULL: it is back already. */
struct dbr_hold *dbr_hold_take_back(struct dbr_store *store, uint64_t lane);
/* Forgets what it has changed, unless that has got an index, or is an open trial. NULL
 * is allowed. */
void dbr_hold_destroy(struct dbr_hold *hold);
/* These two together, for one namespace and for all. */
void dbr_hold_end(struct dbr_store *store, const struct dbr_namespace *ns);
void dbr_holds_end(struct dbr_store *store);

/* Writer thread. NULL: the applier has taken the connection back. */
struct dbr_hold *dbr_hold_enter(struct dbr_store *store, uint64_t lane);
void dbr_hold_leave(struct dbr_store *store, struct dbr_hold *hold);

#endif
