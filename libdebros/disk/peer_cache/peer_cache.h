/* What this node knows of the network, so that it outlives the process: values and
 * providers that it holds for the hash table, and the peer store, in network.db beside
 * the cluster's databases. It is this node's alone, never replicated, and can be learned
 * again. So a write is flushed only if it has the cluster's tables: after a power cut the
 * file holds an earlier state, whole. A file that is damaged or of another format is
 * moved aside and begun anew; nothing here keeps a node from starting.
 *
 * One thread at a time. The file is made by the first write. */
#ifndef DBR_PEER_CACHE_PEER_CACHE_H
#define DBR_PEER_CACHE_PEER_CACHE_H

#include "base/logger.h"
#include "dht/job.h"
#include "files/fs.h"

#define DBR_PEER_CACHE_DB_FILE "network.db"
#define DBR_PEER_CACHE_DB_OLD  "network.db.old" /* what was set aside last */
/* Rows and bytes of them that a start reads; the stores in memory hold less. */
#define DBR_PEER_CACHE_DB_READ_ROWS  (1u << 16)
#define DBR_PEER_CACHE_DB_READ_BYTES (64u << 20)

struct sqlite3;
struct sqlite3_stmt;
struct dbr_vfs;

enum dbr_peer_cache_db_statement {
    DBR_PEER_CACHE_DB_BEGIN,
    DBR_PEER_CACHE_DB_COMMIT,
    DBR_PEER_CACHE_DB_ROLLBACK,
    DBR_PEER_CACHE_DB_PUT_VALUE,
    DBR_PEER_CACHE_DB_PUT_PROVIDER,
    DBR_PEER_CACHE_DB_DELETE_VALUE,
    DBR_PEER_CACHE_DB_DELETE_PROVIDER,
    DBR_PEER_CACHE_DB_CLEAR_VALUES,
    DBR_PEER_CACHE_DB_CLEAR_PROVIDERS,
    DBR_PEER_CACHE_DB_PUT_PEER_STORE,
    DBR_PEER_CACHE_DB_READ_VALUES,
    DBR_PEER_CACHE_DB_READ_PROVIDERS,
    DBR_PEER_CACHE_DB_READ_PEER_STORE,
    DBR_PEER_CACHE_DB_STATEMENTS
};

struct dbr_peer_cache_db {
    struct dbr_fs *fs;
    const struct dbr_logger *logger;
    struct dbr_vfs *vfs;
    struct sqlite3 *sql; /* NULL: not open */
    struct sqlite3_stmt *statements[DBR_PEER_CACHE_DB_STATEMENTS];
    bool is_known; /* the file holds what jobs have told and nothing else */
    debros_detail detail;
    /* What the file held at open. The owner may finish it as soon as it has used it. */
    struct dbr_peer_cache_batch found;
};

/* Reads what there is into network->found; a warning says what could not be
 * read and why. `fs` and `logger` are borrowed. 0, or EBUSY: another program has the file
 * open, which network->detail names. */
int dbr_peer_cache_db_open(struct dbr_peer_cache_db *network, struct dbr_fs *fs,
                           const struct dbr_logger *logger);
/* Fills the job's outputs. */
void dbr_peer_cache_db_write(struct dbr_peer_cache_db *network,
                             struct dbr_peer_cache_job *job);
void dbr_peer_cache_db_close(struct dbr_peer_cache_db *network); /* zeroed allowed */

/* peer_cache_rows.c. These return 0, EPROTO the file is damaged or of another format,
 * EBUSY, ENOSPC, EIO, ENOMEM, with words in network->detail. */

/* Makes the tables in an empty file, prepares the statements. */
int dbr_peer_cache_db_prepare(struct dbr_peer_cache_db *network);
int dbr_peer_cache_db_read(struct dbr_peer_cache_db *network,
                           struct dbr_peer_cache_batch *out);
/* All of it or nothing. */
int dbr_peer_cache_db_change(struct dbr_peer_cache_db *network,
                             const struct dbr_peer_cache_batch *changes);
/* The error of SQLite's code, with SQLite's words. */
int dbr_peer_cache_db_failed(struct dbr_peer_cache_db *network, int rc);

#endif
