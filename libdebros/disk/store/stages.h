/* The stages (pages/stage.h) of the namespaces. command/staged.h has the order of their
 * jobs. The applier begins and ends a stage; in between, the bulk thread borrows it for
 * one job at a time. */
#ifndef DBR_STORE_STAGES_H
#define DBR_STORE_STAGES_H

#include "command/job.h"
#include "pages/stage.h"

struct dbr_namespace;
struct dbr_store;

/* ---- Applier thread ---- */

/* At a start, for all namespaces. */
int dbr_stages_recover(struct dbr_store *store, debros_detail *detail);
/* An empty stage for `ns`, in the place of the one that it has. It ends a hold and an
 * open trial. Other threads find the stage by staged->ns and staged->id. An id with the
 * term 0 belongs to a snapshot, and the group does not hear of it. */
int dbr_stages_begin(struct dbr_store *store, struct dbr_namespace *ns,
                     const struct dbr_staged *staged, debros_detail *detail);
/* What the stage of `ns` is, if it is sealed; else NULL. */
const struct dbr_staged *dbr_stages_sealed(struct dbr_store *store,
                                           const struct dbr_namespace *ns);
/* Commits the sealed stage of `ns` without a stamp. The database gets its sum, and the
 * connection is stale. The caller sets ns->applied. After a shortage, call it again. */
int dbr_stages_commit(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail);
/* Harmless if `ns` has none. It waits for the job that has borrowed the stage. */
void dbr_stages_drop(struct dbr_store *store, struct dbr_namespace *ns);

/* ---- Bulk thread ---- */

/* NULL: there is no such stage. */
struct dbr_stage *dbr_stages_borrow(struct dbr_store *store, const char *ns,
                                    struct dbr_stage_id id);
void dbr_stages_give_back(struct dbr_store *store, struct dbr_stage *stage);

#endif
