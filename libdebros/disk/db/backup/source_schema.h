/* What must travel so that statements make the same database again. `restore`, `load` and
 * `dump` all follow it, so the program debros includes this header too.
 *
 * SQLite tells the kind of each table. Nothing here reads the text of a statement. */
#ifndef DBR_DB_BACKUP_SOURCE_SCHEMA_H
#define DBR_DB_BACKUP_SOURCE_SCHEMA_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>

#include "debros.h"

#ifdef __cplusplus
extern "C" {
#endif

/* An admin's statement that begins so may write to a shadow table. A new virtual table
 * has some rows there already. */
#define DBR_SHADOW_INSERT "INSERT OR REPLACE /*shadow*/ INTO "

/* During a restore, triggers with this prefix keep other writers from a table. A copy by
 * rows leaves them out. */
#define DBR_SOURCE_GUARD "restore_is_not_finished:"

enum dbr_source_kind {
    DBR_SOURCE_ORDINARY,
    DBR_SOURCE_VIRTUAL, /* it stores its rows, and they are all that it has */
    DBR_SOURCE_DERIVED, /* any other virtual table. Its shadow tables follow it */
    DBR_SOURCE_SHADOW
};

struct dbr_source_table {
    const struct dbr_source_table *next;
    enum dbr_source_kind kind;
    const char *name;
    const char *create;   /* NULL: its virtual table creates it */
    const char *from;     /* reads its rows, behind FROM; NULL: no rows travel */
    const char *count;    /* a query for their number */
    const char **columns; /* those that travel, as SQL names them */
    const char *list;     /* the same with commas */
    size_t n_columns;
    bool has_rowid;   /* columns[0] is the rowid, which no other column has */
    bool has_parents; /* by foreign keys */
};

struct dbr_source_statement {
    const struct dbr_source_statement *next;
    const char *sql;
    const char *table; /* of an index or a trigger */
};

/* In the order in which to make them: a virtual table can read a table or a view. */
struct dbr_source_schema {
    const struct dbr_source_table *tables;
    const struct dbr_source_statement *views;
    const struct dbr_source_table *virtual_tables;
    const struct dbr_source_statement *indexes;
    /* Of full-text tables, the counters of AUTOINCREMENT, statistics, and PRAGMAs. */
    const struct dbr_source_statement *settings;
    const struct dbr_source_statement *triggers; /* also shadow tables can have some */
    const struct dbr_source_statement *captures; /* only their `table` counts */
    /* Why this SQLite cannot open one of the virtual tables; NULL: it can open all. */
    const char *unreadable;
    /* A full-text index that only its application can fill again; NULL: none. */
    const char *stale_index;
};

/* Leaves out the tables of a node. ENOMEM; EINVAL, with SQLite's message. */
int dbr_source_schema_create(struct dbr_source_schema **out, sqlite3 *sql,
                             debros_detail *detail);
/* Refuses the copy of an unfinished restore. `by_rows`: also a virtual table that cannot
 * be read, since its shadow tables would travel unseen. EINVAL, ESQL. */
int dbr_source_schema_check(const struct dbr_source_schema *schema, sqlite3 *sql,
                            bool by_rows, debros_detail *detail);
void dbr_source_schema_destroy(struct dbr_source_schema *schema); /* NULL is allowed */

#ifdef __cplusplus
}
#endif

#endif
