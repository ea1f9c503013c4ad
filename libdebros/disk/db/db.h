/* One SQLite connection to one namespace: limits, pragmas, who may do what, statements
 * kept prepared. An applier's connection writes (pages/leader_file.h), a reader's
 * cannot. */
#ifndef DBR_DB_DB_H
#define DBR_DB_DB_H

#include <sqlite3.h>
#include <stdatomic.h>

#include "base/check.h"
#include "base/rng.h"
#include "db/functions/counters.h"
#include "db/functions/dates.h"
#include "builtin.h"
#include "keyrings.h"
#include "kv.h"
#include "multi/peer_id.h"
#include "quiet.h"
#include "rows.h"
#include "script.h"
#include "command/job.h"
#include "db/reindex/stale.h"
#include "db/statements/cache.h"
#include "db/statements/quick.h"
#include "db/streams/streams.h"
#include "unreadable.h"
#include "usage.h"
#include "vfs/vfs.h"
#include "db/functions/wildcards.h"

#define DBR_DB_MAX_LENGTH (64 << 20)     /* bytes of one value or row */
#define DBR_DB_MAX_ARGS   1000           /* of a function, if SQLite allows so many */
#define DBR_DB_MAX_TRIGGERS 1000         /* within each other */
#define DBR_DB_STEP_UNIT  1000           /* virtual machine steps between looks */
#define DBR_DB_PAGE_UNIT  128u           /* pages that are read between looks */
#define DBR_DB_INTERNAL   "_debros_"     /* our tables begin so */
#define DBR_DB_CLOCK      "debros_clock" /* functions of kv.c, for its statements only */
#define DBR_DB_LEFT       "debros_left"
#define DBR_DB_CHANGED    "debros_changed" /* of changes.c, the same */

#define DBR_DB_CALLER "debros_caller"
#define DBR_DB_CALLER_TOO_EARLY                                                          \
    "all members with a replica must run libdebros 0.7 or later"

/* Begins a read transaction, without the schema. */
#define DBR_DB_PIN "BEGIN; PRAGMA schema_version"

enum dbr_db_kind { DBR_DB_APPLIER, DBR_DB_READER };

/* What lets a query end early. */
struct dbr_db_deadline {
    int64_t (*now_ms)(void *data); /* NULL: never */
    void *data;
    int64_t at_ms;
    const atomic_bool *canceled; /* may be NULL */
    struct dbr_query_lane lane;
};

/* When a statement gives up, to run again on another thread. */
struct dbr_db_budget {
    int64_t (*now_ms)(void *data); /* NULL: never */
    void *data;
    int64_t at_ms;
    uint64_t max_pages; /* that the transaction may write; 0: any number */
    atomic_bool *is_running; /* tells the node thread of it; may be NULL */
};

struct dbr_capture;
struct dbr_dedup;
struct dbr_pages;

struct dbr_db {
    sqlite3 *sql;
    sqlite3 *checkpointer; /* checkpointer.h; NULL: a reader */
    struct dbr_vfs *vfs;
    struct dbr_pages *pages; /* below `sql`; NULL: a reader */
    enum dbr_db_kind kind;
    struct dbr_cache cache;
    uint64_t used_at; /* a reader: number of the store's query */
    uint64_t generation; /* a reader: that of its namespace when it was opened */
    sqlite3_stmt *internal[DBR_BUILTIN_COUNT];
    /* authorizer.c */
    bool trusted;        /* our own statement */
    bool is_restricted;  /* the caller is a writer, and not an admin */
    bool needs_admin;    /* the statement does */
    bool has_slow_call;  /* the statement has one that nothing can stop: usage.h */
    bool asks_version;   /* a PRAGMA of the user names data_version */
    bool is_pragma;      /* the user's statement begins with PRAGMA or EXPLAIN */
    bool changes_schema; /* the statement does */
    bool schema_changed; /* since the transaction began */
    bool is_alter;       /* the user's statement begins with ALTER */
    bool has_like_mark;  /* the user's statement: command/like_mark.h */
    bool trusts_schema;  /* triggers and views may use full text search */
    struct dbr_script script;
    struct dbr_keyrings keyrings;
    char refusal[192]; /* "" or why the last statement was denied */
    struct dbr_unreadable unreadable;
    int64_t build; /* build.h */
    struct dbr_stale stale;
    /* dates_needed.c */
    uint32_t feature_level;           /* of the entry that runs */
    struct dbr_dates_set dates;       /* the functions that the connection has; set at
                                         open */
    bool dates_known;                 /* the next three are as the schema is */
    bool has_virtual_table;
    struct dbr_dates_set schema_dates; /* the functions that it needs */
    unsigned subsec_forms;            /* a reader: those that are ours */
    char dates_fault[120]; /* "index NAME", which is on the current time; or "" */
    struct dbr_kv kv;
    struct dbr_streams streams;
    /* cached_settings.c */
    bool may_set_search; /* FTS5 may have a statement that stores a setting */
    bool is_outdated;    /* the next batch needs a new connection */
    /* changes.c */
    const char *ns;             /* whose file it is; "": nobody's */
    struct dbr_changes changes; /* of keys, since the last commit */
    uint32_t deletions;         /* of keys, in the transaction */
    struct dbr_changes wakes;   /* of streams, each once */
    bool lost_changes;          /* the lists are not exact */
    /* counters.c */
    struct dbr_counters counters;
    bool schema_reads_changes; /* a trigger or view with changes() was compiled */
    bool trigger_inserts;      /* the same with an INSERT, whose defaults may call it */
    struct dbr_quiet_sink sink;
    /* capture/capture.c */
    struct dbr_capture *capture; /* NULL: no stream captures a table */
    bool knows_captures;         /* that is as the database has it */
    /* functions.c */
    bool has_supplied; /* the functions of supplied.h, extra.h and like.h */
    bool has_new_wildcards; /* the planner does not know them yet */
    bool has_catalog;  /* the virtual tables of catalog.h */
    struct dbr_work work;
    struct dbr_wildcards wildcards[2];
    struct dbr_peer_id caller;
    uint16_t number;   /* of the transaction in its entry, */
    uint16_t versions; /* and how many debros_version() has given in it */
    struct dbr_rng rng;
    uint64_t index;          /* of the entry, for debros_index() */
    bool has_large_rowid;    /* the transaction has inserted one that may be random */
    int64_t changes_base;    /* total changes when the transaction began */
    int wal_pages;           /* applier: frames of the WAL that are still needed */
    uint64_t proposes;       /* applier: the entry that its commits propose; 0: they are
                                committed already (pages/proposals.h) */
    struct dbr_dedup *dedup; /* dedup.c; NULL: a reader */
    /* names the open transaction of store/write/tx_trial.c; 0: none */
    uint64_t trial;
    uint32_t trial_ms;       /* that it has run, */
    uint64_t trial_steps;    /* the steps of its statements, */
    uint64_t trial_bytes;    /* and the size of its requests */
                             /* progress */
    unsigned max_steps; /* applier: millions, of one transaction */
    uint64_t units_left;
    uint32_t pages_read;
    uint32_t quick_steps; /* of the transaction's statements so far, if `quick` */
    bool quick;   /* give up at the first look */
    int quick_bytes; /* that look comes after so many allocated bytes; 0: as usual */
    struct dbr_quick_deadline quick_deadline; /* or with the first page after this */
    bool keeps_schema; /* stop instead of preparing a statement, which would load it */
    bool may_stop; /* also our own statement ends by `deadline` */
    bool stopped; /* it did */
    struct dbr_db_budget budget; /* it ends our own statements too, with `stopped` */
    struct dbr_usage usage;
    struct dbr_db_deadline deadline;
    const atomic_bool *ends; /* its statement ends when this is true; may be NULL */
};

struct dbr_db_options {
    enum dbr_db_kind kind;
    bool is_system;
    /* A second applier that sees only committed pages. It uses the files of the first,
     * so it must be closed before that. */
    bool is_shadow;
    bool has_old_sqlite; /* vfs/old_sqlite.h; it is loaded */
    struct dbr_dates_set dates;
};

/* Opens `path`; an applier creates it. 0, ENOMEM, ENOSPC, EIO. */
int dbr_db_open(struct dbr_db **out, struct dbr_vfs *vfs, enum dbr_db_kind kind,
                const char *path, bool system, debros_detail *detail);
int dbr_db_open_with(struct dbr_db **out, struct dbr_vfs *vfs, const char *path,
                     const struct dbr_db_options *options, debros_detail *detail);
void dbr_db_close(struct dbr_db *db); /* NULL allowed */
/* Of the applier's connection. */
static inline struct dbr_pages *dbr_pages_of(const struct dbr_db *db)
{
    dbr_assert(db->pages != NULL);
    return db->pages;
}
/* Whether the connection has left out a part of the schema: see unreadable.h. */
static inline bool dbr_db_is_unreadable(const struct dbr_db *db)
{
    return db->unreadable.why[0] != '\0';
}
/* False: it runs an entry with statements, whose effect must never change. */
static inline bool dbr_db_runs_alone(const struct dbr_db *db)
{
    return db->kind == DBR_DB_READER || db->proposes != 0;
}
/* Why the last call failed: SQLite's words, or which file is damaged and where. */
const char *dbr_db_message(struct dbr_db *db, char out[DBR_VFS_DAMAGE]);

/* An applier's: moves the WAL's pages to the database, as far as readers let it. SQLite's
 * code, and *why it failed. */
int dbr_db_checkpoint(struct dbr_db *db, const char **why, char out[DBR_VFS_DAMAGE]);

/* Whether the transaction has written more pages than its budget allows. */
bool dbr_db_is_too_large(const struct dbr_db *db);
/* Also by the steps of a quick transaction. Sets `stopped` if it is. */
bool dbr_db_is_over_budget(struct dbr_db *db);
/* The progress handler of the connection `data`. Not 0: its statement must stop now. */
int dbr_db_progress(void *data);

/* What the file operation behind SQLite's code failed with; 0: there was none. */
int dbr_db_below(struct dbr_db *db, int rc);

/* A user's statement prepared, from the cache or anew; the cache's. SQLite's code.
 * *out is NULL for a text without a statement, and where script.word says what it is;
 * *more: another one follows, and *out is NULL. */
int dbr_db_prepare(struct dbr_db *db, const char *text, sqlite3_stmt **out, bool *more);
/* The same without the cache. The caller finalizes *out, which is not NULL in these two
 * cases. */
int dbr_db_prepare_once(struct dbr_db *db, const char *text, sqlite3_stmt **out,
                        bool *more);
/* `is_old`: the lower limits with which entries of statements have always run. */
void dbr_db_use_old_limits(struct dbr_db *db, bool is_old);
/* From now on: see DBR_FEATURE_SCRIPTS. */
void dbr_db_trust_schema(struct dbr_db *db, bool trusted);
/* A text is rewritten by these settings, and a text with the letters of a command is
 * not that command. */
static inline struct dbr_cache_key dbr_db_cache_key(const struct dbr_db *db,
                                                    const char *text)
{
    bool is_command = dbr_command_type(text) > DBR_CMD_UNKNOWN;
    return dbr_cache_key_of(text, (uint8_t)(is_command | dbr_db_runs_alone(db) << 1 |
                                            db->script.is_case_sensitive << 2));
}
/* Forgets all prepared statements of users. */
void dbr_db_clear_cache(struct dbr_db *db);

/* Bytes of the pages that hold something, as the connection sees them: also what is not
 * committed yet. SQLite's code. */
int dbr_db_size(struct dbr_db *db, uint64_t *out);
/* The same with the free pages, which a copy has too. */
int dbr_db_full_size(struct dbr_db *db, uint64_t *out);
/* The time that SQL sees, in ms of Julian days. A replay has the same. SQLite's code. */
int dbr_db_time(sqlite3_int64 *out_ms, const struct dbr_db *db);
/* Puts seed, index and change counters to where a transaction begins. */
void dbr_db_begin_transaction(struct dbr_db *db, uint64_t seed, uint64_t index);

/* authorizer.c, functions.c */
int dbr_db_authorize(void *data, int action, const char *a, const char *b,
                     const char *schema, const char *inner);
/* SQLite does not ask about the functions that ALTER TABLE adds, or a new name. */
int dbr_db_authorize_alter(struct dbr_db *db, const char *sql);
/* Notes that the statement needs an admin. SQLITE_DENY: `refusal` names the role. */
int dbr_db_need_admin(struct dbr_db *db, const char *what);
bool dbr_db_allows_module(const char *name); /* of virtual tables */
int dbr_db_add_functions(struct dbr_db *db, bool system);
/* Before a statement is prepared: see wildcards.h. SQLite's code. */
int dbr_db_tell_planner(struct dbr_db *db);
/* Sets `has_supplied`, and adds or removes these functions. SQLite's code. */
int dbr_db_supply(struct dbr_db *db, bool is_on);
/* Sets `proposes`, between transactions, with the functions that belong to it. SQLite's
 * code. */
int dbr_db_propose(struct dbr_db *db, uint64_t index);

#endif
