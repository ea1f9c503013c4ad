/* The stages that other threads can find, and that the group knows. That of a long write
 * is not among them until it is prepared. */
#ifndef DBR_STORE_STAGING_STAGE_LIST_H
#define DBR_STORE_STAGING_STAGE_LIST_H

#include "command/job.h"
#include "pages/stage.h"

struct dbr_namespace;
struct dbr_store;

struct dbr_stage_item {
    /* The first member, so the item can become a part of `ended_stages`. It says what the
     * stage is to become, until it is closed. */
    struct dbr_staged_list head;
    struct dbr_stage *stage;
    bool is_prepared; /* when it was closed */
    /* the start has found it, and no commit record of it in the log */
    bool had_no_commit_record;
    bool is_borrowed;
    bool is_closed; /* nobody can borrow it any more */
};

struct dbr_stage_list {
    struct dbr_staged_list *items; /* guarded by the store's lock */
    struct dbr_staged_list *ended; /* the applier's: no job has told of these yet */
};

/* The thread that has the connection. 0 or ENOMEM. */
int dbr_stage_list_add(struct dbr_store *store, struct dbr_stage *stage,
                       const struct dbr_staged *staged);

/* ---- Applier thread ---- */

/* NULL: the namespace has none in the list. */
struct dbr_stage_item *dbr_stage_list_find(struct dbr_store *store, const char *ns);
/* What the stage of `ns` is, if it is prepared; else NULL. */
const struct dbr_staged *dbr_stages_prepared(struct dbr_store *store,
                                             const struct dbr_namespace *ns);
/* Before `ns` gets a commit. If this is the commit record of its stage, the applier gets
 * the stage for itself. Any other commit shows that the stage is dead, and drops it. */
void dbr_stage_list_before_commit(struct dbr_store *store, struct dbr_namespace *ns);
void dbr_stage_list_after_commit(struct dbr_store *store, struct dbr_namespace *ns);
/* Waits until nobody has borrowed the stage of `ns`. NULL: it has none. */
struct dbr_stage_item *dbr_stage_list_close(struct dbr_store *store,
                                            const struct dbr_namespace *ns);
/* `ns` is not held, and no commit record lies on the stage. Harmless if it has none. */
void dbr_stage_list_drop(struct dbr_store *store, struct dbr_namespace *ns);
/* The same before `ns` is closed. The files keep a prepared stage. */
void dbr_stage_list_keep(struct dbr_store *store, struct dbr_namespace *ns);
/* Moves `ended` to the job. */
void dbr_stage_list_tell(struct dbr_store *store, struct dbr_apply_job *job);

/* ---- Bulk thread ---- */

/* NULL: there is no such stage. */
struct dbr_stage *dbr_stages_borrow(struct dbr_store *store, const char *ns,
                                    struct dbr_stage_id id);
void dbr_stages_give_back(struct dbr_store *store, struct dbr_stage *stage);

#endif
