/* The store's inside, for the files of this folder. */
#ifndef DBR_STORE_INTERNAL_H
#define DBR_STORE_INTERNAL_H

#include <stdatomic.h>

#include "os/mutex.h"
#include "store/backup/backup.h"
#include "base/hash.h"
#include "store/read/cursor.h"
#include "command/codec.h"
#include "db/db.h"
#include "db/namespace_file.h"
#include "files/path.h"
#include "log/log.h"
#include "pages/page_encoder.h"
#include "pages/pages.h"
#include "pages/ranges.h"
#include "slots.h"
#include "store.h"
#include "store/clock.h"
#include "store/repair/fault.h"
#include "store/idle/idle.h"
#include "store/checkpoint/background.h"
#include "store/staging/lost_stage.h"
#include "store/staging/stage_list.h"
#include "store/turn.h"
#include "store/checkpoint/wal_plan.h"
#include "vfs/checks.h"

#define DBR_STORE_READERS_KEPT 64u /* connections of one reader, at most */
#define DBR_STORE_PARTITION_READERS                                                      \
    6u                                /* so many connections to partitions count as one */
#define DBR_STORE_PARTITION_CACHE 64u /* pages of each connection to a partition */
#define DBR_STORE_BLANK_PAGES 4u /* of a new or erased database: the tables of dedup.c */

struct dbr_hold;

/* A namespace that has a file. */
struct dbr_namespace {
    UT_hash_handle hh;
    char name[DBR_SQL_MAX_NAME + 1];
    bool is_partition;
    struct dbr_db *db;       /* the applier's; NULL: it is idle, or `hold` has it */
    struct dbr_hold *hold;   /* hold.h; NULL: it is not held */
    struct dbr_db **readers; /* each its own thread's; NULL until it is used, and when
                                others were since */
    bool visible;            /* to readers; guarded by the store's lock */
    uint64_t last_index;     /* the same: `moving`, for readers */
    /* idle.h. The applier changes these two with `opening` and the store's lock. */
    bool is_idle;
    struct dbr_namespace *next_open;
    size_t n_reading; /* queries under way; guarded by the store's lock */
    struct dbr_use use;
    struct dbr_idle_state idle;
    /* the applier's */
    uint64_t created; /* log index that made it; 0: _system does not know it */
    struct dbr_list unpublished; /* its link in that list of the store */
    uint64_t moving;  /* it moves, and no entry behind this one changes it; or 0 */
    uint64_t applied; /* index up to which the file holds everything, committed */
    uint64_t size;    /* bytes of its pages in use, committed; 0: without a limit nobody
                         counts them */
    uint64_t max_size; /* its own limit; 0: that of the node counts */
    uint32_t partitions;   /* among which that limit was divided; 0: it was not */
    uint64_t reserve_from; /* reserve.h; 0: it has not reached its own limit */
                       /* of the batch under way */
    bool begun;
    bool in_entry;    /* the present entry touched it */
    uint64_t reached; /* what `applied` becomes */
    uint64_t spent_in; /* budget.c: in this run of a batch, */
    uint32_t spent_ms; /* its requests have taken so long */
    /* replication by pages */
    bool is_stale;        /* `db` knows another state than the one below it: see
                             dbr_namespace_renew() */
    /* The clock of its keys, as committed. That of `db` can be of a lost write, and other
     * leaders count on without it: with that one, this node would end locks early. */
    uint64_t clock_ms;
    uint64_t proposed_at; /* the newest entry that may have a proposal for it */
    uint64_t image_at;    /* the newest entry that has all of its pages */
    uint64_t erased_at;   /* the newest proposal that has erased it */
    bool is_paged;        /* all replicas hold the same pages */
    atomic_bool differs;  /* this one does not; changed under the store's lock */
    /* The newest commit up to `applied` that the log or a checkpoint has told. */
    struct dbr_committed logged;
    uint64_t durable; /* its index in the checkpoint, when its files were opened */
    /* Its expected checksums give no commit since then, so they may be older than its
     * pages. A repair replaces no page with a good checksum: it may be the only copy. */
    atomic_bool is_unconfirmed;
    struct dbr_stage_id forked_stage; /* fork.h */
    struct dbr_fault fault;
    struct dbr_checks checks;
    /* Expired keys need a damaged page. They wait until so many pages are repaired. */
    uint64_t expires_after;
    enum dbr_lost_stage lost;
    bool is_replaced;     /* by an entry with all pages: the files have the old ones */
    /* Grows after an image or a snapshot. These can bring another schema with the same
     * version, which SQLite would not notice. So older readers are not used again. */
    _Atomic uint64_t generation;
    struct dbr_ranges ranges; /* each commit by pages notes its own before it is made */
    uint64_t ranges_sum;      /* at a start: of the state that `ranges` describes */
    struct dbr_wal_plan wal;
    uint64_t shrink_applied; /* `applied` at the last look of shrink.c */
    struct {
        uint64_t applied; /* `applied` when `size` was read */
        uint64_t size;    /* written under the store's lock; 0: not known yet */
        uint64_t limit;   /* the same */
        uint64_t schema;  /* the same, as is `applied`: see struct dbr_ns_usage */
        uint64_t wal;     /* bytes of its file */
    } noted;              /* for the metrics; see usage.h */
    struct dbr_namespace_incoming {
        uint64_t taken;  /* the newest entry that is here, and readers do not see */
        uint64_t number; /* what `applied` becomes with it */
        uint64_t counted; /* the newest entry that counts in `n_pages` */
        uint64_t n_pages; /* that the entries bring, also those that have found no room */
        bool is_deferred; /* deferred.h */
        bool is_kept;     /* a copy of the database that it replaces was tried: keep.c */
        bool has_image;
        bool gives_up; /* no replica may have had the state that the image replaces */
        uint64_t sum; /* what the sum becomes */
        uint64_t due_ms;
        uint64_t clock_ms;
        struct dbr_buf keys; /* of the entry whose end is missing: Pages.keys */
        struct dbr_changes changes;
    } incoming;
};

/* The entry that is on its way out of the databases: encode.c. */
struct dbr_encoding {
    struct dbr_proposed *proposed; /* NULL: there is none */
    int64_t time_ms;
    uint32_t feature_level;
    struct dbr_namespace *ns; /* whose pages come next, or go on; NULL: that was all */
    bool is_begun;            /* a part of them is out */
    bool ends_together;       /* the last parts of all databases are still to come */
    struct dbr_page_encoder pages;
    struct dbr_changes_encoder keys; /* they come behind the pages */
};

struct dbr_store {
    struct dbr_store_config config;
    struct dbr_fs *fs;
    struct dbr_log *log; /* borrowed: the group's */
    struct dbr_vfs *vfs;
    uint64_t applied_at_open;
    uint64_t committed_at_open;
    bool was_empty;          /* command/damage.h */
    uint64_t logged_at_open; /* the last entry of the log */
    uint64_t durable;        /* the log's snapshot at open, or the last one installed */
    _Atomic uint64_t applied; /* all files hold everything up to here, committed */
    /* The applier holds it while it opens or closes databases, and repair/jobs.h while
     * it uses one. Recursive; take it before `lock`. */
    struct dbr_mutex opening;
    struct dbr_mutex lock;
    struct dbr_cond changed;
    struct dbr_namespace *namespaces; /* hash; the applier alone changes it, under lock */
    struct dbr_namespace *open;       /* the same: those that are not idle */
    struct dbr_buf sorted;            /* pointers to all, by name; guarded by `opening` */
    size_t n_reading;                 /* queries under way; guarded by lock */
    bool swapping;                    /* no query may begin; guarded by lock */
    atomic_bool ends_queries;         /* the same, for those that run */
    bool resting;                     /* nor now, for a moment; the same */
    int64_t rested_ms;                /* when that was last */
    int64_t rest_pause_ms;            /* until it may be again */
    bool ready;                       /* the databases are open; changes while swapping */
    _Atomic uint64_t n_queries;
    atomic_bool has_moving; /* a namespace has a `last_index` */
    struct dbr_turn turn;
    /* the applier's */
    atomic_bool is_applying; /* a thread works as the applier now */
    struct dbr_idle idle;
    struct dbr_db *stand_in; /* fault.h; NULL: no namespace needs it */
    size_t n_stood_in;
    uint64_t failed_at; /* first entry of the job that failed last, or its snapshot; 0:
                               none did */
    bool failed_restore;
    struct dbr_proposed *proposed; /* the oldest first: proposed.h */
    struct dbr_encoding encoding;
    struct dbr_shadow *shadows; /* write/shadow.h */
    struct dbr_hold *holds; /* changed under lock */
    uint64_t n_runs;        /* of batches */
    uint64_t
        partial; /* an entry in parts whose end is missing: its first part; 0: none */
    uint64_t overtaken_at; /* the newest entry that has ended such an entry */
    _Atomic uint64_t checkpointed; /* the last checkpoint has gone up to this entry */
    struct dbr_disk disk;
    int64_t measured_ms;
    int64_t looked_ms; /* the last dbr_repair_look_at_files(), and its last database */
    char looked_at[DBR_SQL_MAX_NAME + 1];
    struct dbr_namespace *system;
    uint64_t changes_from; /* changes of keys up to this entry are known to nobody */
    bool registry_stale;   /* _system was written since `created` and `feature_level` were
                              read */
    struct dbr_list unpublished; /* namespaces whose rows readers may not know yet */
    size_t n_moving;             /* namespaces with a `last_index` */
    struct {
        bool is_wanted;
        /* Rows up to these ids are in the namespaces, and in the access table of the last
         * job. 0: all must be read. */
        uint64_t registry;
        uint64_t access;
    } journal; /* access/journal.h */
    uint32_t feature_level;         /* that the cluster uses */
    atomic_bool replicates_statements; /* that level does; false while it is not known */
    bool is_in_old_entry;              /* the applier replays one of such a level */
    /* the indexes that the log of a successor has skipped */
    uint64_t gap_from, gap_to;
    struct dbr_logged_clock {
        uint64_t index;
        uint64_t ms;
    } logged_clock;                 /* clock.h */
    _Atomic int64_t clock_ahead_ms; /* of config.now_ms: the cluster's clock, about */
    uint64_t n_repaired;            /* databases, and pages of those that were closed */
    char bad_index[DBR_BAD_INDEX];  /* on the current time, from before DBR_FEATURE_DATES;
                                       "": none is known */
    /* No answer of an entry behind it says that there is no such namespace: requests need
     * not be looked for in _system's file, too. 0: none says so. */
    uint64_t last_unknown;
    struct dbr_snapshot_store *snapshots;
    bool expects_snapshot; /* catch_up.h */
    bool has_no_missed;    /* files of missed.h, as far as is known */
    _Atomic size_t n_pins; /* read transactions of snapshots and backups */
    struct dbr_backups backups;
    struct dbr_cursors cursors;
    struct dbr_slots *slots; /* `own_slots`, or those of the neighbor */
    struct dbr_slots own_slots;
    struct dbr_background background;
    struct dbr_stage_list stages;
};

/* The first one from `ns` on that is not held. */
static inline struct dbr_namespace *dbr_namespace_not_held(struct dbr_namespace *ns)
{
    while (ns != NULL && ns->hold != NULL) {
        ns = ns->next_open;
    }
    return ns;
}

/* The namespaces whose connection the applier has. */
#define DBR_FOREACH_NOT_HELD(ns, store)                                                  \
    for (struct dbr_namespace *ns = dbr_namespace_not_held((store)->open);               \
         (ns) != NULL; (ns) = dbr_namespace_not_held((ns)->next_open))

/* Reader connections of a namespace: the readers' own, then the others'. */
static inline size_t dbr_store_connections(const struct dbr_store *store)
{
    return store->config.n_readers + store->config.n_local;
}

/* Whether `ns`, which is not held, has a stage. Then it has no checkpoint. */
static inline bool dbr_namespace_is_staged(const struct dbr_namespace *ns)
{
    return dbr_stage_of(dbr_pages_of(ns->db)) != NULL;
}

/* _system goes back to an earlier state, or is replaced. So ids can come again. */
static inline void dbr_store_forget_journal(struct dbr_store *store)
{
    store->journal.registry = store->journal.access = 0;
}

/* Bytes of all databases and WALs. */
static inline uint64_t dbr_store_size(const struct dbr_store *store)
{
    return dbr_vfs_size(store->vfs) + store->idle.bytes;
}

/* The size at which `ns` is full; 0: it has no limit. */
static inline uint64_t dbr_namespace_limit(const struct dbr_store *store,
                                           const struct dbr_namespace *ns)
{
    return ns->max_size != 0 ? ns->max_size : store->config.max_database_size;
}

/* ---- namespace.c ----------------------------------------------------------------- */

/* Gives a connection to `ns` a cache of at most `pages`. */
void dbr_namespace_limit_cache(const struct dbr_namespace *ns, struct dbr_db *db,
                               uint32_t pages);
struct dbr_namespace *dbr_namespace_find(struct dbr_store *store, const char *name);
/* The first one whose name sorts behind `name`. With `opening`. */
struct dbr_namespace *dbr_namespace_after(const struct dbr_store *store,
                                          const char *name);
/* A new one that is idle, and has no state yet. With `opening`. NULL: out of memory. */
struct dbr_namespace *dbr_namespace_add(struct dbr_store *store, const char *name);
/* Finds one, which may be idle, or opens it. A file that is not there is created, holding
 * everything up to `applied`. */
int dbr_namespace_open(struct dbr_store *store, const char *name, uint64_t applied,
                       struct dbr_namespace **out, debros_detail *detail);
/* The same for one that must have a file. Without it, it differs. */
int dbr_namespace_require(struct dbr_store *store, const char *name,
                          debros_detail *detail);
/* Opens `ns`, if it is idle. If its files are not what they were, it differs, which is no
 * error. After an error it is still idle. */
int dbr_namespace_wake(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail);
/* `ns` becomes idle, with the state in ns->idle. Its files stay as they are. False: a
 * reader uses it, or it has a fault. */
bool dbr_namespace_put_to_sleep(struct dbr_store *store, struct dbr_namespace *ns);
/* For one that differs, and that nobody uses: see `is_closed` in fault.h. If its files
 * are damaged, it stays closed without an error. */
int dbr_namespace_close_files(struct dbr_store *store, struct dbr_namespace *ns,
                              debros_detail *detail);
int dbr_namespace_open_files(struct dbr_store *store, struct dbr_namespace *ns,
                             bool creates, debros_detail *detail);
/* Another connection in the applier's place, with other date functions. No transaction is
 * under way. */
int dbr_namespace_open_again(struct dbr_store *store, struct dbr_namespace *ns,
                             struct dbr_dates_set dates, debros_detail *detail);
/* The same, where entries have brought pages below the connection, or those that it has
 * changed were dropped, or it needs the other SQLite. */
int dbr_namespace_renew(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail);
bool dbr_namespace_needs_renewal(const struct dbr_store *store,
                                 const struct dbr_namespace *ns);
/* Readers need the SQLite that fills the indexes (vfs/old_sqlite.h). Any thread. */
bool dbr_namespace_reads_with_old_sqlite(const struct dbr_store *store,
                                         const struct dbr_namespace *ns);
/* Closes its connections and forgets it. It is not held, and no query runs. */
void dbr_namespace_remove(struct dbr_store *store, struct dbr_namespace *ns);
/* The same, with its files. */
void dbr_namespace_delete(struct dbr_store *store, struct dbr_namespace *ns);
/* Closes all connections and forgets all namespaces. */
void dbr_namespaces_close(struct dbr_store *store);
/* The databases are as files say: nobody has noted how their keys came there. */
void dbr_namespaces_forget_changes(struct dbr_store *store);
/* Whether _system knows it, as committed: the leader's transactions may be ahead. */
bool dbr_namespace_exists(const struct dbr_store *store, const struct dbr_namespace *ns);
/* False: the next change reads all its pages first, and not on the node thread. */
bool dbr_namespace_has_sum(const struct dbr_namespace *ns);
/* These three are also for one that is idle, but not for a held one. The last two return
 * SQLite's code. Blank is a new or erased database; `below` is an index of pages.h. */
bool dbr_namespace_sum(const struct dbr_namespace *ns, uint64_t *out);
int dbr_namespace_used(const struct dbr_namespace *ns, uint64_t *out);
int dbr_namespace_is_blank(const struct dbr_namespace *ns, uint64_t below, bool *out);
/* Makes durable what is in the files of all databases. */
int dbr_store_sync(struct dbr_store *store, debros_detail *detail);
/* The lowest applied index of all files. */
uint64_t dbr_namespaces_applied(const struct dbr_store *store);
uint64_t dbr_namespaces_newest(const struct dbr_store *store); /* the highest */

/* ---- registry.c ------------------------------------------------------------------ */

/* Calls `each` for the namespaces that _system lists and the log cannot create again,
 * until it fails. Damage of _system only ends the list. */
int dbr_namespaces_list_durable(struct dbr_store *store,
                                int (*each)(struct dbr_store *store, const char *name,
                                            debros_detail *detail),
                                debros_detail *detail);
/* Reads `created` of all anew, from the applier's view of _system. */
int dbr_namespaces_reload(struct dbr_store *store, debros_detail *detail);
/* The same for committed entries. If it meets damage, _system differs. */
int dbr_namespaces_follow(struct dbr_store *store, debros_detail *detail);
/* _system has its committed state again: it ends to differ, if it can be read. */
int dbr_namespaces_resume(struct dbr_store *store, debros_detail *detail);
/* The access table, as _system has it now. NULL: it cannot be read. */
struct dbr_access *dbr_namespaces_access(struct dbr_store *store);
/* The same for a job. It may be a patch for the table of the job before. */
struct dbr_access *dbr_namespaces_next_access(struct dbr_store *store);
/* In a transaction of the leader on _system: adds the journal if it is wanted. SQLite's
 * code. */
int dbr_namespaces_add_journal(struct dbr_store *store);
/* Shows readers what _system knows, after a commit. */
void dbr_namespaces_publish(struct dbr_store *store);
/* The namespace that a transaction of the entry at `index` writes to; *out is NULL when
 * there is none. It may be idle. */
int dbr_namespace_for(struct dbr_store *store, const char *name, uint64_t index,
                      struct dbr_namespace **out, debros_detail *detail);

/* ---- query.c --------------------------------------------------------------------- */

/* Between a swap's beginning and end no query runs. */
void dbr_store_stop_queries(struct dbr_store *store);
void dbr_store_resume_queries(struct dbr_store *store);
/* After each commit; `wanted`: a WAL has grown long. Where queries follow each other
 * without a gap it would never begin anew: the next ones of its namespace wait until
 * those that run have ended and a commit has found the gap, a moment at most, and not
 * often. */
void dbr_store_rest_queries(struct dbr_store *store, bool wanted);

/* ---- the applier's jobs ------------------------------------------------------------ */

/* EXECUTE. False, only if it runs inline: it would take longer, and nothing was done. */
bool dbr_execute(struct dbr_store *store, struct dbr_apply_job *job, bool is_inline);
/* HOLD; LONG, on a writer thread. */
void dbr_execute_long(struct dbr_store *store, struct dbr_apply_job *job);
void dbr_apply_entries(struct dbr_store *store, struct dbr_apply_job *job);
/* False: nothing was done. */
bool dbr_apply_entries_inline(struct dbr_store *store, struct dbr_apply_job *job);
void dbr_apply_checkpoint(struct dbr_store *store, struct dbr_apply_job *job);
void dbr_apply_shrink(struct dbr_store *store, struct dbr_apply_job *job);
/* The applier itself copies the WAL's pages, and the file of the WAL becomes empty. A
 * reader or a shortage only puts it off. */
int dbr_apply_cut_wal(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail);
/* At open: cuts what unfinished changes have left in the WALs. */
void dbr_shrink_tails(struct dbr_store *store);
/* Cuts WALs as long as the disk lacks room. */
int dbr_shrink_for_room(struct dbr_store *store, debros_detail *detail);
/* Checkpoints the WALs that have grown, or plans it. A shortage only puts it off. */
int dbr_apply_checkpoint_grown(struct dbr_store *store, debros_detail *detail);
bool dbr_apply_needs_checkpoint(const struct dbr_store *store);
/* The applier itself copies the WAL's pages to the file of one namespace, as far as
 * readers let it. */
int dbr_apply_checkpoint_one(struct dbr_store *store, struct dbr_namespace *ns,
                             debros_detail *detail);

static inline bool dbr_namespace_has_fault(const struct dbr_namespace *ns)
{
    return ns->differs || ns->checks.n_damaged > 0 || ns->checks.is_lost;
}

/* Pages that its connection has committed were dropped. Only the next write renews it. So
 * no wrong size may refuse that write, and a leader must look for expired keys now. */
static inline void dbr_namespace_note_undone(struct dbr_namespace *ns)
{
    ns->is_stale = true;
    if (ns->db->kv.newest_ms != 0) {
        ns->db->kv.due_ms = 1;
    }
    if (ns->size != 0) {
        (void)dbr_pages_used(dbr_pages_of(ns->db), &ns->size);
    }
}

#endif
