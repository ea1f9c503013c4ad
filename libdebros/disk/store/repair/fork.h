/* A *fork*: the log has committed a change that does not follow the committed state
 * before it. Its leader had a wrong database and did not know: it ran an older version,
 * or had lost its checkpoints too.
 *
 * Both sides of a fork may have acknowledged writes, so only a person can join them. The
 * replica moves its copy to forked/NAME-INDEX.db, which no code replaces or deletes, and
 * then follows the log. The health is degraded while that folder has a file. */
#ifndef DBR_STORE_REPAIR_FORK_H
#define DBR_STORE_REPAIR_FORK_H

#include "command/staged.h"

struct dbr_namespace;
struct dbr_store;

/* Applier thread. */

/* Whether this part begins a fork. If changes have gathered, show them and ask again. */
bool dbr_fork_begins(const struct dbr_store *store, const struct dbr_namespace *ns,
                     const struct dbr_sql_pages *part);
/* The same for an offer whose base is applied. Its commit record would begin the fork. */
bool dbr_fork_note_stage(const struct dbr_store *store, struct dbr_namespace *ns,
                         const struct dbr_staged *staged);
/* Afterwards `ns` differs, and is closed. After a shortage, call it again. */
int dbr_fork_keep(struct dbr_store *store, struct dbr_namespace *ns, uint64_t index,
                  debros_detail *detail);
bool dbr_fork_exists(struct dbr_store *store);

#endif
