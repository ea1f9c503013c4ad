/* The shadow of a trial (tx_trial.h): a second connection that sees only committed pages,
 * and never commits. If the whole transaction has the same results there, they say
 * nothing about proposed entries, and its answer need not wait for these.
 *
 * It keeps the statements, and runs them again after each commit of its namespace. If it
 * fails or passes a limit, the answer only waits. */
#ifndef DBR_STORE_WRITE_SHADOW_H
#define DBR_STORE_WRITE_SHADOW_H

#include "command/tx.h"
#include "store/write/batch.h"

/* Whether a trial that begins with this request can have one. */
bool dbr_shadow_fits(const struct dbr_apply_item *item);
/* Whether `ns` would have to open one, which is too long for the node thread. */
bool dbr_shadow_must_open(const struct dbr_apply *a, const struct dbr_namespace *ns,
                          const struct dbr_apply_item *item);

/* Before a call, while `ns` has proposals. `resumes` names the trial that goes on; 0: one
 * has just begun. NULL: the call has no shadow, which the next two functions allow. */
struct dbr_shadow *dbr_shadow_enter(struct dbr_apply *a, struct dbr_namespace *ns,
                                    const struct dbr_apply_item *item, uint64_t resumes);
/* A statement has run in the trial, and its caller sees `result`. */
void dbr_shadow_note(struct dbr_shadow *shadow, const debros_statement *statement,
                     const struct dbr_run *run, const debros_result *result);
/* After a call with an outcome. */
bool dbr_shadow_agrees(struct dbr_shadow *shadow, struct dbr_apply *a,
                       const struct dbr_apply_item *item, const struct dbr_tx_head *head);

#endif
