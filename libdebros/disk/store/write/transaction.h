/* The transactions of a batch or an entry, and the answers that need no statement: the
 * request was applied before, or its namespace does not exist. */
#ifndef DBR_STORE_WRITE_TRANSACTION_H
#define DBR_STORE_WRITE_TRANSACTION_H

#include "store/write/batch.h"

/* Gives each transaction to a->mode. They are not committed yet. `wanted`: somebody
 * waits for the answers. */
int dbr_apply_transactions(struct dbr_apply *a, const struct dbr_sql_entry *entry,
                           uint64_t index, bool wanted);

/* Sets *is_answered if `ns` is NULL, or holds the entry already. */
int dbr_apply_skip_item(struct dbr_apply *a, const struct dbr_apply_item *item,
                        struct dbr_namespace *ns, bool *is_answered);
/* Begins the transaction of SQLite. Sets *is_answered if the request has run before. */
int dbr_apply_begin_item(struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns, bool *is_answered);
/* Whether it is certain that the request has not run before. It begins nothing. */
bool dbr_apply_is_new_item(const struct dbr_apply *a, const struct dbr_apply_item *item,
                           struct dbr_namespace *ns);
/* Before an item uses its database: dbr_idle_use() for `ns`, which may be NULL. */
int dbr_apply_use(struct dbr_apply *a, struct dbr_namespace *ns);

#endif
