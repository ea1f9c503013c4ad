/* A cluster in virtual time for the rules of staging. The log and the staging machine are
 * real. The store, the lanes and the snapshots are models that keep to command/staged.h.
 * The store fails the run if a log gets a commit record without its pages, or loses
 * them. */
#ifndef DBR_TEST_STAGING_MODEL_H
#define DBR_TEST_STAGING_MODEL_H

#include "base/list.h"
#include "staging/staging.h"

#define MODEL_NODES   5
#define MODEL_NAMES   6 /* namespaces */
#define MODEL_ENTRIES 4096
#define MODEL_STEP_MS 2

struct model_stage {
    struct dbr_staged staged; /* number 0: there is none */
    bool is_prepared;
    bool has_failed;
    uint32_t n_written;
    uint64_t sum;
};

struct model_state {
    uint64_t index;
    struct {
        uint64_t index;
        uint64_t hash;
    } dbs[MODEL_NAMES];
};

/* What a crash leaves. */
struct model_disk {
    struct dbr_log_state log;
    struct dbr_log_entry entries[MODEL_ENTRIES]; /* by index */
    uint64_t last;
    struct dbr_buf configuration;
    struct model_state state;
    struct model_state installed; /* of the last INSTALL */
    struct model_stage stages[MODEL_NAMES];
    bool has_made_way; /* a snapshot has dropped stages, and is not installed yet */
};

enum model_lane_state { MODEL_FREE, MODEL_RUNNING, MODEL_STAGING, MODEL_RELEASING };

struct model_lane {
    enum model_lane_state state;
    struct dbr_staged staged;
    uint64_t after; /* the last entry that was proposed for the namespace */
    enum dbr_offer_outcome outcome; /* of the last offer */
};

enum model_queue { MODEL_LOG, MODEL_APPLIER, MODEL_BULK, MODEL_OTHER, MODEL_QUEUES };

struct model_node {
    struct model *model;
    uint64_t id;
    struct model_disk disk;
    struct dbr_consensus *consensus; /* NULL: it is down */
    struct dbr_staging *staging;
    struct dbr_list queues[MODEL_QUEUES]; /* of work */
    struct dbr_list inbox[MODEL_NODES];   /* by sender; one connection for all */
    uint64_t busy_until_us[MODEL_NODES];  /* of the link to each node */
    struct model_lane lanes[MODEL_NAMES];
    bool has_input;
    uint32_t bulk_ms; /* the longest time of a job */
    bool lacks_room;  /* for stages */
    bool differs;     /* it refuses all stages */
};

struct model_config {
    uint64_t seed;
    size_t n_nodes;
    size_t n_voters;
    uint32_t chunk;
    uint32_t delay_ms;     /* one way */
    uint32_t bytes_per_us; /* of a link; 0: any */
    bool verbose;
};

struct model {
    struct model_config config;
    struct dbr_rng rng;
    dbr_time now;
    struct model_node nodes[MODEL_NODES];
    bool is_cut[MODEL_NODES][MODEL_NODES]; /* from, to */
    uint64_t hashes[MODEL_ENTRIES];        /* of the database after each command */
    uint64_t last_number;
    uint32_t abort_odds; /* a commit record finds no place in the log; 0: never */
    char why[160];       /* the first failure */
    /* What has happened. */
    uint64_t n_commit_records; /* committed */
    uint64_t n_snapshots;
    uint64_t n_missed;
    uint64_t n_foreign; /* reads of a change of an earlier leader */
    uint64_t longest_raft_ms;
};

/* One item of a queue. */
struct model_work {
    struct dbr_list link;
    dbr_time at;
    enum {
        MODEL_RAFT,
        MODEL_PAGES,
        MODEL_EVENT, /* of the log */
        MODEL_JOB,
        MODEL_HOLD, /* and run the write */
        MODEL_RELEASE,
        MODEL_MAKE_WAY
    } type;
    struct dbr_consensus_event event;
    struct dbr_buf data;
    struct dbr_apply_job *apply;
    struct dbr_bulk_job *bulk;
    size_t ns;
};

/* model.c */
struct model *model_create(const struct model_config *config);
void model_destroy(struct model *m);
void model_start(struct model_node *node);
void model_crash(struct model_node *node);
void model_run(struct model *m, uint64_t ms);
struct model_node *model_leader(struct model *m); /* that is ready; or NULL */
/* False: the namespace is held, or the log refuses it. */
bool model_write(struct model_node *leader, size_t ns);
bool model_stage(struct model_node *leader, size_t ns, uint32_t n_pages);
void model_cancel(struct model_node *leader, size_t ns);

/* model_store.c */
void model_fail(struct model *m, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* A command has one byte for its namespace at its end. */
void model_check_append(struct model_node *node, const struct dbr_log_op *op);
void model_store_log(struct model_node *node, const struct dbr_log_op *op);
void model_store_entry(struct model_node *node, const struct model_work *work,
                       struct dbr_apply_job *out);
void model_store_job(struct model_node *node, struct dbr_apply_job *job);
void model_store_bulk(struct model_node *node, struct dbr_bulk_job *job);
/* The leader has run a write. */
void model_store_prepare(struct model_node *node, size_t ns, struct dbr_apply_job *out);
/* `is_by_rule`: not for a snapshot. */
void model_store_drop(struct model_node *node, size_t ns, bool is_by_rule,
                      struct dbr_apply_job *out);

#endif
