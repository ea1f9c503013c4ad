/* Decides when the dirty pages (vfs/dirty.h) go to the WALs:
 *
 *   - at a checkpoint of the log, and when the store is closed;
 *   - when four fifths of their memory are in use;
 *   - when their namespace has had no write between two jobs SHRINK;
 *   - after a few such jobs in any case: a member that has crashed serves reads of the
 *     level none from its files, until it hears from a leader.
 *
 * Only a checkpoint flushes the WALs too.
 *
 * The checkpoint thread writes them, while the applier goes on. If their memory is full
 * in spite of that, the applier writes those of the namespace that needs more.
 *
 * A disk with little room allows fewer of them, or none: see disk.c.
 *
 * The pages of _system never stay dirty: a member must know the others at its start. */
#ifndef DBR_STORE_CHECKPOINT_WRITE_BACK_H
#define DBR_STORE_CHECKPOINT_WRITE_BACK_H

#include "debros.h"
#include "vfs/wal_checkpoint.h"

struct dbr_namespace;
struct dbr_store;

/* Applier thread. */

/* Whether they have much of their memory, and no write is under way. */
bool dbr_write_back_is_due(const struct dbr_store *store);
/* Plans their write, or does it if there is no checkpoint thread. A shortage only puts it
 * off. `which` is DBR_WAL_DIRTY or DBR_WAL_OLD. */
int dbr_write_back_start(struct dbr_store *store, enum dbr_wal_choice which,
                         debros_detail *detail);
/* Before a write of the checkpoint thread: WALs that are backfilled begin anew. */
void dbr_write_back_prepare(struct dbr_store *store);
/* The applier itself writes those of `ns`, which is not held; or all. */
int dbr_write_back_one(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail);
int dbr_write_back_all(struct dbr_store *store, debros_detail *detail);

#endif
