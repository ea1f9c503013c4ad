/* What the store tells of itself when a job of the applier ends (job.h). */
#ifndef DBR_COMMAND_STORE_REPORT_H
#define DBR_COMMAND_STORE_REPORT_H

#include "command/full.h"
#include "command/staged.h"
#include "command/types.h"

#define DBR_BAD_INDEX 240U /* "index NAME of the namespace NS" */
#define DBR_DIFFERS   200U

#define DBR_UNREADABLE_WHY 112U

/* Namespaces whose schema this member's SQLite cannot read (db/unreadable.h). */
struct dbr_unreadable_schemas {
    uint32_t n;
    char ns[DBR_SQL_MAX_NAME + 1]; /* one of them */
    char why[DBR_UNREADABLE_WHY];  /* SQLite's words about it */
};

/* What the databases know of keys that expire, by the cluster's clock
 * (sql/write/expiry.c). */
struct dbr_expiry {
    uint64_t clock_ms;             /* the newest that any of them was counted by */
    bool lacks_clock;              /* one of them cannot tell its own */
    uint64_t logged_ms;            /* of the last entry with a clock; 0: none is known */
    uint64_t due_ms;               /* when the first one ends; 0: none does */
    char ns[DBR_SQL_MAX_NAME + 1]; /* where that one is */
};

/* The disk of the node, in bytes; see store/disk.h. */
struct dbr_disk {
    uint64_t free;
    uint64_t wal;        /* all WAL files */
    uint64_t excess_log; /* above its usual size */
    uint64_t excess_wal; /* that the databases give back when they are idle */
    uint64_t owed;       /* to the log's usual size, and to the next checkpoints */
    uint64_t temporary;  /* of changes that are on their way to the databases */
    uint64_t reserve;
    uint64_t databases;
    uint64_t unpaged;    /* the largest database, before DBR_FEATURE_PAGES */
    uint64_t index;      /* the databases held this entry */
    uint64_t lost_below; /* with `lacks_log`: see struct dbr_log_loss */
    bool is_full;        /* almost nothing is free */
    bool lacks_log;      /* it has lost a file */
    bool is_denied;      /* this process may not use log/ or db/ */
    bool has_fault;      /* a job MEASURE tells which: damage.h */
};

/* MEASURE fills only `disk`, `expiry`, `resync` and `differs`. The other threads cannot
 * look at the store: CHECKPOINT_STEP fills only `needs_step`, and LONG nothing. */
struct dbr_store_report {
    uint64_t applied;       /* index of the last entry that the databases hold */
    uint64_t changes_from;  /* the changes of keys up to this entry are not known here */
    uint64_t database_size; /* bytes of all namespaces on disk */
    uint32_t feature_level; /* that the cluster uses now, as _system says */
    bool is_partial;        /* the databases wait for the rest of an entry in parts */
    bool needs_step;        /* the checkpoint thread needs a job */
    bool tells_full;
    struct dbr_full *full; /* if so: the databases that have reached their limit */
    struct dbr_staged_list *ended_stages; /* since the last report: staged.h */
    struct dbr_expiry expiry;
    struct dbr_disk disk; /* as it was measured last */
    /* A namespace whose database is not known to be equal on all replicas; "": none. */
    char resync[DBR_SQL_MAX_NAME + 1];
    char differs[DBR_DIFFERS];     /* how it differs, in words; "": it may not */
    char bad_index[DBR_BAD_INDEX]; /* one that makes writes fail, in words; "": none */
    struct dbr_unreadable_schemas unreadable;
};

#endif
