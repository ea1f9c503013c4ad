/* A program before 0.9.6 uses each index, whoever has filled it. So while a replica has
 * such a program and another SQLite, the leader puts no value into an index that the two
 * may compute differently. reindex.h leaves stale indexes as they are, and stale.h keeps
 * statements from them. This file finds the statements that would make another one. */
#ifndef DBR_DB_REINDEX_OLD_REPLICAS_H
#define DBR_DB_REINDEX_OLD_REPLICAS_H

#include <stdbool.h>
#include <stddef.h>

struct dbr_db;

/* Of the applier's connection. */
struct dbr_old_replicas {
    bool exist;
    /* Of the statement that runs. */
    bool creates;
    size_t n_indexes;  /* that may drift, before it */
    int has_spellings; /* sqlite/spellings.sed sets it */
};

/* False with the system's SQLite. Then each value of a full-text index may mislead. */
bool dbr_old_replicas_sees_spellings(void);
/* Around a statement. *misleads: it must be undone. SQLite's code. */
int dbr_old_replicas_before(struct dbr_db *db, const char *sql);
int dbr_old_replicas_after(bool *misleads, struct dbr_db *db, bool has_failed);

#endif
