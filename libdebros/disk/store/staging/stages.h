/* The stages (pages/stage.h) of the namespaces. command/staged.h has the order of their
 * jobs. The applier begins and ends a stage; in between, the bulk thread borrows it for
 * one job at a time. stage_list.h is below this. */
#ifndef DBR_STORE_STAGING_STAGES_H
#define DBR_STORE_STAGING_STAGES_H

#include "store/staging/stage_list.h"
#include "transfer/job.h"

/* ---- Applier thread ---- */

/* At a start, for all namespaces. */
int dbr_stages_recover(struct dbr_store *store, debros_detail *detail);
int dbr_stages_recover_one(struct dbr_store *store, struct dbr_namespace *ns,
                           debros_detail *detail);
/* Then, while the log has its state: sets `had_no_commit_record`. */
void dbr_stages_look_for_commit_records(struct dbr_store *store);
/* An empty stage for `ns`, in the place of the one that it has. It ends a hold and an
 * open trial. Other threads find the stage by staged->ns and staged->id. An id with the
 * term 0 belongs to a snapshot, and the group does not hear of it. */
int dbr_stages_begin(struct dbr_store *store, struct dbr_namespace *ns,
                     const struct dbr_staged *staged, debros_detail *detail);
/* Commits the prepared stage of `ns` without a commit record. The database gets its sum,
 * and the connection is stale. The caller sets ns->applied. After a shortage, call it
 * again. */
int dbr_stages_commit(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail);
/* Harmless if `ns` has none. It waits for the job that has borrowed the stage. A commit
 * record that is not committed yet goes with it, and so do the later proposals. */
void dbr_stages_drop(struct dbr_store *store, struct dbr_namespace *ns);
/* A stage keeps the WAL from beginning anew. So a long WAL gets a checkpoint first, and a
 * dropped stage is cut. EBUSY: this work goes on, ask again soon. */
int dbr_stages_shorten_wal(struct dbr_store *store, struct dbr_namespace *ns,
                           debros_detail *detail);
/* A committed entry needs the room of those that are not prepared, or dropped. */
void dbr_stages_give_room(struct dbr_store *store);
/* The jobs STAGE and UNSTAGE. */
void dbr_stages_apply(struct dbr_store *store, struct dbr_apply_job *job);

/* ---- Bulk thread: staging/jobs.c ---- */

/* False: the job is not for a stage. */
bool dbr_stages_bulk(struct dbr_store *store, struct dbr_bulk_job *job);

#endif
