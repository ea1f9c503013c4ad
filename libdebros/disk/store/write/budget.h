/* The short lane: how long the applier works for one namespace while the others wait.
 * It has two limits (command/job.h). A request that passes its budget stops, and the
 * leader runs it again in the long lane. A namespace that has used its share of a batch
 * gets no more of it, and its other requests are put off. So are those whose database
 * cannot be opened before the batch has ended (idle.h). */
#ifndef DBR_STORE_WRITE_BUDGET_H
#define DBR_STORE_WRITE_BUDGET_H

#include "store/write/batch.h"

/* Of one batch. If it takes several entries, a follower needs all of them open. */
#define DBR_BUDGET_NAMESPACES 256u

/* True: the item does not run now, and its request says so. */
bool dbr_budget_puts_off(struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns);
/* Whether the item can move to the long lane. A put cannot: its version needs the
 * index of the entry. */
bool dbr_budget_applies(const struct dbr_apply *a, const struct dbr_apply_item *item,
                        const struct dbr_namespace *ns);
/* Whether a change above config.stage_pages is staged, in the long lane. */
bool dbr_budget_may_stage(const struct dbr_apply *a, const struct dbr_apply_item *item);
/* Around its statements. If the budget ends them, ns->db->stopped is set. The node
 * thread has the budget of db/statements/quick.h. */
void dbr_budget_begin(struct dbr_apply *a, const struct dbr_apply_item *item,
                      struct dbr_namespace *ns);
void dbr_budget_end(struct dbr_namespace *ns);
/* Milliseconds that the present item has taken on the applier or the node thread. */
uint32_t dbr_budget_used(const struct dbr_apply *a);
/* Asks for the long lane. */
void dbr_budget_move(struct dbr_apply *a, const struct dbr_apply_item *item);
/* Whether any write of `ns` could move to the long lane. */
bool dbr_budget_has_lanes(const struct dbr_apply *a, const struct dbr_namespace *ns);

#endif
