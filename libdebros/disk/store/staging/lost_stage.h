/* Another SQLite that opens the files of a stopped member removes its staged pages. If
 * the log has their commit record, the database differs from then on, and another member
 * repairs it. The only server of a cluster goes on without the change instead.
 *
 * It has not applied the commit record, so it has acknowledged neither that write nor a
 * later one of the namespace. db/NAME.dropped proves this: a start has found the database
 * in the state right below a stage without pages, and no commit has come since. A
 * database that has lost its WAL also meets commit records without pages, but these were
 * acknowledged. */
#ifndef DBR_STORE_STAGING_LOST_STAGE_H
#define DBR_STORE_STAGING_LOST_STAGE_H

struct dbr_namespace;
struct dbr_store;

enum dbr_lost_stage {
    DBR_LOST_NOTHING,
    DBR_LOST_PAGES, /* db/NAME.dropped is there */
    /* and the log has a commit record without pages: the database differs */
    DBR_LOST_COMMIT_RECORD,
    /* The database goes on. Its next entry must have all pages, because a start would
     * leave out any other one behind the commit record. */
    DBR_LOST_SKIPPED
};

/* The job SKIP_LOST. */
void dbr_lost_stage_skip(struct dbr_store *store);
/* Before `ns` gets a commit. */
void dbr_lost_stage_forget(struct dbr_store *store, struct dbr_namespace *ns);

#endif
