/* Which steps of interactive transactions the node thread may run.
 *
 * A step that passes a limit of db/statements/quick.h drops its trial. The applier then
 * replays it, with the statements of the client. So the trial must be light: its client
 * still has all statements, they give the same results again, and a rollback, a replay or
 * a commit takes only a moment. */
#ifndef DBR_STORE_WRITE_LIGHT_H
#define DBR_STORE_WRITE_LIGHT_H

#include "store/write/batch.h"

/* Of all calls of a trial, on any thread. */
#define DBR_LIGHT_BYTES (32u << 10)
#define DBR_LIGHT_STEPS 8000u
#define DBR_LIGHT_MS    10u

/* False: the batch has a step that the node thread must leave to the applier. */
bool dbr_light_admits(struct dbr_store *store, const struct dbr_apply_job *job);

#endif
