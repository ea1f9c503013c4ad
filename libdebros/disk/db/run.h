/* One statement of a user on a connection, from text to result or to words. */
#ifndef DBR_DB_RUN_H
#define DBR_DB_RUN_H

#include "db.h"

struct dbr_run {
    int err;          /* 0 or DEBROS_E* */
    int reason;       /* SQLite's extended code, or DEBROS_REASON_* */
    bool trouble;     /* not the statement's fault: memory, disk, a damaged file */
    bool undone;      /* SQLite has rolled back everything, also what came before */
    bool is_torn;     /* it may have left rows that SQLite has not counted */
    char detail[400]; /* for people, without the statement's number */
    int64_t rows_affected;
    int64_t last_insert_id;
    const debros_result *described; /* DBR_CMD_DESCRIBE: see description.h */
};

/* Runs to the end. `rows` may be NULL: rows are not wanted. Returns out->err. */
int dbr_run(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
            const debros_statement *statement, struct dbr_rows *rows);

/* After the last statement of a transaction that is to commit, if it has touched streams.
 * Returns out->err. */
int dbr_run_end_transaction(struct dbr_run *out, struct dbr_db *db);
/* It borrows the parameters. SQLite's code. */
int dbr_run_bind(sqlite3_stmt *stmt, const debros_statement *statement);

/* A reader's statement whose rows are taken in parts. */
struct dbr_run_cursor {
    struct dbr_db *db;
    struct dbr_vfs *vfs;
    sqlite3_stmt *stmt;
    bool has_begun; /* a part was read */
    bool has_row; /* the statement stands on a row that no part had room for */
    bool is_over; /* there are no more rows */
};

/* `statement` is borrowed until dbr_run_end(). Returns out->err. */
int dbr_run_begin(struct dbr_run *out, struct dbr_run_cursor *cursor,
                  const debros_statement *statement);
/* Adds rows until these have about `size` bytes. Returns out->err. */
int dbr_run_part(struct dbr_run *out, struct dbr_run_cursor *cursor,
                 struct dbr_rows *rows, size_t size);
/* Its read transaction ends. Harmless twice. */
void dbr_run_end(struct dbr_run_cursor *cursor);

/* What SQLite's code means beyond the statement: EIO, ENOSPC, ENOMEM; 0: it is about the
 * statement. `disk` is the error that the files had, or 0. */
int dbr_run_trouble(int rc, int disk);

#endif
