/* A cluster in which some members have bad disks.
 *
 *   disks_sim.c     the rounds of a run: who is hit, and in which situation
 *   disks_faults.c  what happens to the files
 *   disks_load.c    requests, and the model that checks each answer
 *   disks_end.c     the replicas become equal without a command */
#ifndef DBR_TEST_SIM_DISKS_H
#define DBR_TEST_SIM_DISKS_H

#include "groups_cluster.h"

#define DISKS_NODES    5
#define DISKS_SPACES   3
#define DISKS_SCRUB_MS 4000

enum disks_fault {
    /* Of what a file has. */
    FAULT_BIT,
    FAULT_OLD_PAGE,
    FAULT_OTHER_PAGE,
    FAULT_MISSING,
    FAULT_EMPTY,
    FAULT_CUT,
    FAULT_OTHER_FILE,
    FAULT_OLD,
    FAULT_NO_FOLDER,
    FAULT_OLD_FOLDER,
    /* Of a later operation. */
    FAULT_LOST_WRITE,
    FAULT_STRAY_WRITE,
    FAULT_READ_ERROR,
    FAULT_BAD_SECTOR,
    FAULTS
};

enum disks_kind {
    KIND_TMP,
    KIND_RECEIVED,
    KIND_IMAGE,
    KIND_STAGE,
    KIND_CHECKPOINT,
    KIND_VOTE,
    KIND_LOG,
    KIND_IDENTITY,
    KIND_PEERS,
    KIND_CHECKSUMS,
    KIND_SUMS,
    KIND_SYSTEM_WAL,
    KIND_SYSTEM,
    KIND_WAL,
    KIND_DATABASE,
    KIND_OTHER,
    KINDS
};

struct disks_member {
    struct disks *run;
    int node;
    struct sim_disk *old; /* its files at an earlier time */
    bool may_end;         /* its log, its vote or its identity was hit */
    /* A database that is ahead of the log looks exactly like an old log, if it is a whole
     * other one, or if the log has lost its note of the snapshot that brought it. */
    bool may_doubt_log;
    bool had_other_database;
    bool has_copy;  /* of disks_copy_aside() */
    bool is_needed; /* for a while, no other running member has its newest entries */
    int n_ends;
    struct {
        enum disks_fault fault;
        int countdown; /* operations until it hits; 0: it does not */
    } traps[KINDS];
};

struct disks {
    struct sim_world w;
    struct sim_result result;
    struct dbr_rng rng;
    struct disks_member members[DISKS_NODES];
    struct disks_load *load;
    bool spares_logs;
    bool mixes_files;    /* each fault is the database of another namespace or group */
    bool keys_expire;    /* those of one namespace, long after the run */
    bool may_refuse;     /* no good majority runs */
    bool writes_large;   /* most writes are staged */
    int resting;         /* this namespace gets no requests; or DISKS_SPACES */
    unsigned n_worn_out; /* requests that have used up their attempts */
    char story[200];     /* the faults so far */
};

extern const char *const disks_spaces[DISKS_SPACES];

static inline int disks_pick(struct disks *d, size_t n)
{
    return (int)dbr_rng_below(&d->rng, n);
}

static inline bool disks_is_good(const struct disks *d)
{
    return d->result.why[0] == '\0';
}

/* disks_faults.c */
enum disks_kind disks_kind_of(const char *path);
bool disks_has_kind(const struct disks_member *m, enum disks_kind kind);
/* Any fault, in a file of any kind. */
void disks_strike(struct disks_member *m);
/* One fault in a log of a stopped member, which its next start can notice. */
void disks_strike_log(struct disks_member *m, bool has_crashed);
/* One of the next reads or writes of such a file goes wrong. */
void disks_set_trap(struct disks_member *m, enum disks_kind kind);
/* A person copies a database of this member to db/old.db. */
void disks_copy_aside(struct disks *d, int node);
/* `page` counts from 0. */
void disks_damage_page(struct disks_member *m, const char *path, size_t page);
/* Of all runs. False: some fault has never hit. */
bool disks_print_hits(void);

/* disks_load.c */
void disks_load_create(struct disks *d);
void disks_load_destroy(struct disks *d); /* after sim_finish() */
void disks_pass(struct disks *d, dbr_time ms, bool has_load);
/* Waits for all answers. */
void disks_load_drain(struct disks *d);
/* Each node reads all rows and keys. */
void disks_read_all(struct disks *d);

/* disks_end.c */
void disks_check_end(struct disks *d);

#endif
