/* A staged change: its pages bypass the log, and lie behind the ends of the files of one
 * database. A small entry, the commit record, commits them. This is the contract between
 * the store and the machine that stages. A namespace has at most one stage.
 *
 * The leader:
 *   EXECUTE  with `may_stage`: a request that passes the limit asks for the long lane.
 *   HOLD     with `may_stage`. It drops an older stage of the namespace, so give it only
 *            when no commit record of an earlier term can be committed any more. EBUSY:
 *            the last large change still needs its WAL checkpoint; give the job again
 *            soon.
 *   LONG     with a new `staged.id`. If the change has passed the limit, the job prepares
 *            it, and sets `is_staged`, the rest of `staged`, and `need`.
 *   RELEASE  drops the stage. So does an EXECUTE of the lane that ends without a commit
 *            record.
 *   EXECUTE  of the lane makes the commit record, and sets `is_staged`. From then on the
 *            stage stays, also if the entry is lost.
 *
 * A follower:
 *   STAGE    (applier) with the leader's `staged`. 0, also if it is here already; then
 *            `is_prepared` says that it is whole. EAGAIN: the base is not applied yet,
 *            or the last large change needs its checkpoint; give the job again soon.
 *            ESTATE: the database is not in the state of the base. EBUSY: it has another
 *            prepared stage, and `staged` is now that one. ENOSPC: no room.
 *   WRITE_STAGED, then PREPARE_STAGED until it is done (bulk thread). After an error,
 *            give UNSTAGE.
 *
 * Any member:
 *   READ_STAGED (bulk thread) reads the pages of a prepared stage.
 *   UNSTAGE  (applier) drops the stage `staged.id`, if it is there.
 *   ENTRIES  A commit record commits its stage. Without it, the replica differs. Any
 *            other entry for the namespace drops the stage, and so does a snapshot.
 *
 * Each job of the applier lists in `ended_stages` the prepared stages that it has
 * committed or dropped. dbr_store_stages() lists those that a start has found. */
#ifndef DBR_COMMAND_STAGED_H
#define DBR_COMMAND_STAGED_H

#include "command/types.h"

/* In the data of READ_STAGED and WRITE_STAGED: le32 number, then the page. */
#define DBR_STAGED_ITEM (4u + 4096u)

struct dbr_staged {
    struct dbr_stage_id id;
    char ns[DBR_SQL_MAX_NAME + 1];
    uint64_t base;     /* the last entry that has changed the database before */
    uint32_t n_before; /* pages of the database at the base, */
    uint32_t n_pages;  /* and with the change */
    uint32_t n_staged; /* pages that READ_STAGED gives */
    bool is_image;     /* these are all pages: what the database held does not matter */
    uint64_t sum;      /* of the database with the change: pages/page_sum.h */
};

struct dbr_staged_list {
    struct dbr_staged_list *next;
    struct dbr_staged staged;
};

static inline bool dbr_stage_id_equal(struct dbr_stage_id a, struct dbr_stage_id b)
{
    return a.term == b.term && a.number == b.number;
}

void dbr_staged_list_destroy(struct dbr_staged_list *list); /* NULL is allowed */

#endif
