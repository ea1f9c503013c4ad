/* Replication by pages, a follower's part: what entries have changed at the leader goes
 * into the databases, without SQL. */
#ifndef DBR_STORE_WRITE_REPLICATE_H
#define DBR_STORE_WRITE_REPLICATE_H

#include "store/write/batch.h"

/* Takes the pages of an entry. 0 or a trouble. */
int dbr_replicate_entry(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                        const struct dbr_sql_entry *decoded);
/* Readers see all entries that are whole. 0 or a trouble. */
int dbr_replicate_show(struct dbr_apply *a);
/* Before statements run: the same, and an entry whose last part never came is forgotten.
 */
int dbr_replicate_settle(struct dbr_apply *a);
/* Forgets what entries have brought for `ns`, and readers do not see yet. */
void dbr_replicate_forget(struct dbr_namespace *ns);

/* The same for one that differs. It notes the state that it has missed. */
void dbr_replicate_leave_out(struct dbr_namespace *ns);
/* Takes a part that `ns` has left out, for resume.h. */
int dbr_replicate_again(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                        const struct dbr_sql_pages *part);
/* Readers are refused, and nothing is written, until all pages have come. */
void dbr_replicate_differs(struct dbr_store *store, struct dbr_namespace *ns,
                           uint64_t index);
/* 0, or EBUSY with the job's detail: a database differs from the leader's. No other node
 * may get it, and the log must keep the entries that it lacks. */
int dbr_replicate_check(const struct dbr_store *store, struct dbr_apply_job *job);

/* keep.c: copies a database that differs to DBR_KEPT_FOLDER, in the place of an older
 * copy, for people who want to know why. Without room there is none, nor of a database
 * whose pages are staged: the applier would pause too long. For `is_last`, see
 * keep_files.h. */
#define DBR_KEPT_FOLDER "differed"
void dbr_keep_different(struct dbr_store *store, const struct dbr_namespace *ns,
                        bool is_last);
/* A snapshot replaces it: dbr_namespace_remove(), and its files move there. */
void dbr_keep_and_remove(struct dbr_store *store, struct dbr_namespace *ns);
/* An image replaces one that is closed: its files move there, and it gets empty ones. */
int dbr_keep_and_empty(struct dbr_store *store, struct dbr_namespace *ns, bool is_last,
                       debros_detail *detail);

#endif
