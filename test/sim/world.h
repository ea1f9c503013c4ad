/* Whole nodes in virtual time: core, consensus and store as they are in life, over
 * simulated links and disks, everything from one seed. Only the loop, the sockets and
 * the files are replaced.
 *
 *   world.c     events, time, the trace
 *   node.c      a node's lives: start, join, crash
 *   lanes.c     a node's effects, and the jobs of its store
 *   replicas.c  the same for its replicas of groups above 0
 *   wakeups.c   no part of a node was forgotten in a turn
 *   invariants.c  the rows of _system fit together after each commit
 *   network.c   what is known of the network: some of it is made, kept, found again
 *   bulk.c      jobs on the files of snapshots, and what befalls these
 *   commit_records.c  no log has a commit record without its pages
 *   net.c       links: delay, bandwidth, cuts, stalls, partitions, routers
 *   udp.c       datagrams: lost, repeated, reordered
 *   load.c      requests and their answers
 *   workload.c  what the requests write, and the model of it
 *   history.c   the committed log against the model and the answers
 *   nemesis.c   faults
 *   memory.c    and a heap that fails
 *   points.c    nodes that die at a failpoint
 *   run.c       one run: bring up, torment, heal, check
 *
 * groups_cluster.h and trial.h stand on it, for clusters with several groups. */
#ifndef DBR_TEST_SIM_WORLD_H
#define DBR_TEST_SIM_WORLD_H

#include "base/hash.h"
#include "core/core.h"
#include "seen.h"
#include "sim_disk.h"
#include "runtime/storage.h"
#include "timeline.h"

#define SIM_NODES_MAX  104
#define SIM_TERMS_MAX  100000
#define SIM_WALL_MS    1790000000000
#define SIM_TRACE_KEPT 200 /* lines that a failure tells */
#define SIM_POINTS_MAX 256
#define SIM_FAULTS_MAX 512 /* of one run, numbered */
#define SIM_KEYS       4   /* of a workload's table */
#define SIM_FOUND      8192

enum sim_workload {
    SIM_WORK_SET,      /* rows */
    SIM_WORK_APPEND,   /* texts that grow, two at a time */
    SIM_WORK_BANK,     /* transfers between accounts that must not go below zero */
    SIM_WORK_REGISTER, /* compare-and-set */
    SIM_WORK_COUNT,
    SIM_WORK_ANY = SIM_WORK_COUNT /* by the seed */
};

enum sim_nemesis {
    SIM_NEMESIS_MIXED, /* all of the below */
    SIM_NEMESIS_NONE,
    SIM_NEMESIS_HALVES,
    SIM_NEMESIS_ISOLATE, /* the leader */
    SIM_NEMESIS_RING,    /* each node sees its neighbours only */
    SIM_NEMESIS_ONE_WAY,
    SIM_NEMESIS_CRASH,
    SIM_NEMESIS_CRASH_ALL,
    SIM_NEMESIS_PAUSE,
    SIM_NEMESIS_SLOW_DISK,
    SIM_NEMESIS_FULL_DISK,
    SIM_NEMESIS_BAD_DISK,
    SIM_NEMESIS_CLOCK,
    SIM_NEMESIS_FLAP,
    SIM_NEMESIS_CUT,
    SIM_NEMESIS_MEMBERS, /* joins, stops */
    SIM_NEMESIS_COUNT
};

extern const char *const sim_workload_names[SIM_WORK_COUNT];
extern const char *const sim_nemesis_names[SIM_NEMESIS_COUNT];
extern const char *const sim_seen_names[SIM_SEEN_COUNT];

/* The uplink of each node. A test may set it while the world runs. */
struct sim_line {
    uint32_t kbit;        /* per second, at least 8; 0: no limit */
    uint32_t delay_ms;    /* in each direction */
    uint32_t lost_one_in; /* packets; 0: none */
};

struct sim_config {
    uint64_t seed;
    int n_nodes;       /* members; one light client beside them */
    uint32_t fault_ms; /* how long the nemesis works */
    enum sim_workload workload;
    enum sim_nemesis nemesis;
    int voters;    /* the setting of the members; 0: default */
    int n_late;    /* so many of the last members join while the nemesis works */
    bool is_old;   /* begins as a cluster of 0.4, whose log has statements */
    bool bare;     /* libraft without the repairs */
    int n_public;  /* the other members are behind routers; 0: nobody is */
    uint32_t mesh; /* dbr_discovery_limits.mesh; 0: default */
    uint64_t request_horizon;   /* of the stores; 0: default */
    uint64_t max_database_size; /* 0: none */
    uint64_t max_retained_log;  /* 0: by the seed */
    uint64_t disk_reserve;      /* 0: by the size of the disk */
    uint64_t disk_size;         /* of each member; 0: any */
    uint32_t stage_pages;       /* a larger change is staged; 0: default */
    uint32_t scrub_ms;          /* for one pass over all pages; 0: none */
    const char *agent;          /* of an older program, which begins the cluster */
    struct sim_line line;
    bool read_lease;            /* with clocks that drift */
    bool is_calm;               /* each fault meets an idle cluster */
    bool has_true_clocks;       /* no fault changes a wall clock */
    bool quic;                  /* all addresses are those of QUIC */
    bool mdns;                  /* nodes ask the local network, which a test has to be */
    bool poor;                  /* now and then a node finds no memory */
    bool verbose;               /* print the trace */
    /* For many nodes: the trace has no single events, nobody looks for forgotten
     * wake-ups, and several members join at once. */
    bool is_lean;
    bool is_shipped; /* default timers and limits, and a network without hiccups */
    /* Faults by number that do not happen, to find those that matter. [0]: crashes at
     * votes. NULL: all happen. */
    const bool *skip;
    /* Nodes die there; with several, between commas, once at each. NULL: nowhere. */
    const char *failpoint;
};

struct sim_fault {
    dbr_time at;
    char text[64];
    enum sim_nemesis kind;
    int a, b; /* nodes */
};

struct sim_result {
    bool ok;
    char why[256];
    uint64_t trace; /* hash of everything that happened */
    uint64_t seen[SIM_SEEN_COUNT];
    uint64_t point_hits;          /* nodes that died at a failpoint */
    bool died_at[SIM_POINTS_MAX]; /* of several, in their order */
    struct sim_fault faults[SIM_FAULTS_MAX];
    int n_faults;      /* faults[1 .. n_faults] have happened */
    char (*tail)[200]; /* malloc'd ring of the last lines, when it failed */
    uint64_t n_tail;
};

enum sim_event_type {
    SIM_BYTES,  /* on a link, towards side `side` */
    SIM_HANGUP, /* the other side has closed */
    SIM_ACCEPT, /* a dial arrives */
    SIM_DIALED, /* its answer */
    SIM_WRITTEN,
    SIM_LOG, /* the node's log lane finishes its batch */
    SIM_LOG_READ,
    SIM_APPLY,
    SIM_QUERY,
    SIM_WRITER, /* phase `len` of a long write */
    SIM_CHECKPOINT_STEP,
    SIM_BULK,
    SIM_NETWORK,
    SIM_RESTART,
    SIM_CRASH,
    SIM_CANCEL, /* operation `len` */
    SIM_LOAD,
    SIM_NEMESIS, /* the next fault, number `len` */
    SIM_RELIEF,  /* the end of fault `len` */
    SIM_DATAGRAM,
    SIM_UPLINK, /* the links of the node get their next turn */
    SIM_REPLICA /* a job of replicas.c; `len` says which */
};

struct sim_event {
    dbr_time at;
    enum sim_event_type type;
    int node;
    uint64_t incarnation; /* of the node; another one: the event is void */
    struct sim_link *link;
    int side;
    size_t len;
    struct dbr_query_job *query;
    struct dbr_log_read *read;
    struct dbr_apply_job *write;
    struct sim_datagram *datagram;
};

struct sim_chunk {
    struct sim_chunk *next;
    struct dbr_buf bytes;
};

/* One TCP connection; side 0 has dialed. */
struct sim_link {
    struct sim_link *next;
    int node[2];
    uint64_t conn[2];
    uint64_t incarnation[2];
    bool open[2];
    struct dbr_buf unsent[2];   /* towards that side; it waits for the uplink */
    struct sim_chunk *queue[2]; /* towards that side, oldest first */
    dbr_time last[2];           /* arrival of the newest of them */
    uint32_t delay_ms;
    bool is_forgotten; /* by a router: nothing passes, not even the end */
    int n_events; /* in flight, they hold the link's memory */
};

enum sim_phase { SIM_DOWN, SIM_JOINING, SIM_MEMBER, SIM_CLIENT };

#define SIM_PARAMS 8

struct sim_op {
    struct dbr_list link; /* of its node, while in flight */
    struct dbr_request request;
    int kind;
    int64_t id;          /* of its record */
    uint64_t floor;      /* the log index that it must at least see, or come after */
    uint64_t began_at;   /* the index that was acknowledged then */
    bool outlived;       /* its leader lost the leadership meanwhile */
    bool began_deserted; /* the client's first member was down */
    debros_value params[SIM_PARAMS];
    debros_statement statements[4];
    char text[24];
    int node;
    bool done; /* TEST */
};

/* LOST: it is done, but its rows are gone. */
enum sim_outcome { SIM_IN_FLIGHT, SIM_ACKED, SIM_UNKNOWN, SIM_REFUSED, SIM_LOST };

/* What one operation of the load was, and what was answered. */
struct sim_record {
    bool is_read;
    enum debros_level level;
    enum sim_outcome outcome;
    int status;
    bool returns;        /* the number of its row */
    int kind;            /* of the workload */
    int key, other;      /* rows of the workload's table */
    int64_t a, b;        /* values */
    uint64_t index;      /* log index: of the write; that the read saw */
    int64_t changes;     /* rows that the write changed, but for the common ones */
    uint64_t rows;       /* read: how many there are */
    uint64_t hash;       /* read: of the table */
    uint64_t term;       /* of the leader when it began */
    bool applied;        /* it is in the log, */
    uint64_t applied_in; /* in an entry of this term */
};

struct sim_ack {
    dbr_time at;
    uint64_t floor;
};

/* A committed entry, as the first node that knew gave it to its databases. */
struct sim_entry {
    bool is_skipped; /* in the namespace "default": store/staging/lost_stage.h */
    uint64_t term;
    struct dbr_buf data;
};

/* The clock by which keys expire, as a leader has named it in an entry. */
struct sim_key_clock {
    uint64_t ms;
    dbr_time at;
};

/* Transactions that a leader has run before it proposed their entry. */
struct sim_run {
    uint64_t index;
    uint64_t term;
    struct dbr_buf data;
    struct sim_key_clock clock;
    struct dbr_buf fates; /* a byte for each transaction: */
};
enum { SIM_RUN_DONE, SIM_RUN_ABANDONED, SIM_RUN_REFUSED /* only its key counts */ };

struct sim_node {
    struct dbr_core *core;
    struct dbr_quic *quic; /* of this core, if the world has QUIC */
    const char *agent; /* the program that it runs; NULL: this one */
    const char *http_url;
    const char *member_name;
    const char *zone;
    int voters; /* its setting; 0: that of the world */
    struct dbr_log *log;
    struct dbr_store *store;
    struct dbr_peer_cache_db peer_cache;
    struct sim_replicas *replicas; /* NULL: it has had none in this life */
    uint32_t hanging_group;        /* by a test: its log is not flushed */
    dbr_time group_hangs_until;
    struct sim_disk *disk;
    struct dbr_rng rng;
    struct dbr_keypair key;
    struct dbr_peer_id id;
    struct dbr_multiaddr addr; /* with /p2p */
    enum sim_phase phase;
    uint64_t incarnation;
    uint64_t next_conn;
    uint64_t sent_bytes;
    bool has_uplink_turn;    /* SIM_UPLINK is planned */
    uint64_t uplink_free_us; /* when its last datagram has left */
    bool has_cluster;
    bool is_at_home; /* behind a router: nobody can dial it */
    bool is_apart; /* in a cluster of its own, by a test */
    bool is_removed; /* a test removes it from the cluster, and asks it nothing */
    bool is_lost;    /* by a test: it never starts again */
    bool is_stopping;
    bool stopped_as_leader;
    bool is_doomed; /* it has met the failpoint */
    bool was_full;  /* its log waits for room */
    bool apply_lacks_room;
    bool has_bad_disk;
    bool has_met_eio;    /* a database that it cannot open counts as different */
    bool has_lost_database; /* in that way. A later start says it in other words */
    bool may_lack_pages; /* of a commit record, by no fault of its own */
    char *invite;
    struct dbr_multiaddr members[8];
    size_t n_members;
    const struct dbr_multiaddr *trusted; /* trust.info, for the next start */
    struct dbr_log_op *log_head, **log_tail; /* queued */
    struct dbr_log_op *log_batch;            /* at the disk */
    struct dbr_apply_job *apply_head, **apply_tail;
    bool apply_running;
    uint32_t apply_ms; /* by a test: each job of group 0 takes so much longer */
    dbr_time gathered_at; /* its last batch of writes */
    size_t n_writers; /* threads that have a long write */
    struct dbr_bulk_job *bulk_head, **bulk_tail;
    bool bulk_running;
    bool is_bulk_held;                     /* by a test: it begins no job */
    struct dbr_apply_job *checkpoint_step; /* of the checkpoint thread */
    bool has_step_run;                     /* it is on its way back */
    struct dbr_peer_cache_job *network;    /* at the disk; NULL: none */
    struct dbr_list ops;
    dbr_time disk_slow_until;
    dbr_time disk_hangs_until; /* by a test */
    dbr_time disk_full_until; /* told as measured, by a test */
    dbr_time paused_until;
    dbr_time not_before; /* its next deadline */
    dbr_time deadline;   /* as its core told it, */
    bool is_timed;       /* and nobody has called that since */
    bool slept_leading;
    const dbr_time *true_now;
    uint64_t clock_rate;     /* of the read lease: milliseconds in a true second */
    int64_t clock_ms;        /* how far its wall clock is wrong */
    uint64_t led_term, term; /* as last seen */
    bool leads;
    size_t n_voters;
    uint64_t members_index;   /* of its table, as last seen in this life */
    struct dbr_peer_id route; /* CLIENT: the member that serves it */
};

struct sim_world {
    struct sim_config config;
    struct sim_result *result;
    struct dbr_rng net_rng, load_rng, disk_rng, poor_rng;
    bool is_short;              /* of memory, until the call returns */
    struct dbr_rng nemesis_rng; /* of the fault under way */
    struct dbr_rng aim_rng;     /* of crashes at votes and snapshots */
    struct dbr_rng writer_rng;
    int64_t budget_ms;           /* the clock of writers.c */
    int64_t look_ms;             /* by a test: each look at it adds so much */
    dbr_time writers_busy_until; /* by a test */
    dbr_time ended_at[2];        /* the last two nodes that have ended, the older first */
    uint64_t invariants_index; /* of group 0, at the last check */
    dbr_time now;
    struct timeline timeline; /* struct sim_event */
    struct sim_node nodes[SIM_NODES_MAX];
    int n_nodes; /* with the client */
    struct sim_link *links;
    struct dbr_list datagrams;         /* on their way */
    uint64_t n_on_links;               /* events */
    struct sim_link *found[SIM_FOUND]; /* that were looked for last, by node and number */
    bool blocked[SIM_NODES_MAX][SIM_NODES_MAX]; /* from, to */
    int group[SIM_NODES_MAX]; /* by hand: only nodes of one group see each other */
    size_t parted_by;         /* number of the partition's fault; 0: none */
    uint8_t cluster_id[DBR_CLUSTER_ID_SIZE];
    struct dbr_keypair operator_key;
    bool is_up; /* the first members and the client are */
    bool faults;
    bool stop_load;
    enum sim_workload workload;
    struct sim_record *records; /* [1 .. next_id - 1] */
    int64_t next_id, cap_records;
    int64_t guess[SIM_KEYS]; /* REGISTER: the value last acknowledged */
    struct sim_entry
        *entries; /* committed, by index; data.len 0: unknown or no command */
    size_t n_entries;
    struct sim_run *runs;
    size_t n_runs, cap_runs;
    struct sim_key_clock key_clock; /* of the last committed entry that has one */
    uint64_t committed;   /* the highest commit index that a member has had */
    uint64_t floor;       /* newest index that was acknowledged */
    struct sim_ack *acks; /* when it rose */
    size_t n_acks, cap_acks;
    int *leader_of;  /* term: node + 1, of the first SIM_TERMS_MAX terms */
    int *stood_in;   /* term: the node + 1 that stood for election first */
    int last_leader; /* node + 1 */
    struct sim_reign {
        uint32_t group;
        uint64_t term, server;
    } reigns[1024]; /* recent leaders of the groups above 0 */
    uint64_t n_acked_rows;
    uint64_t point_countdown; /* hits until one kills */
    dbr_time next_death_at;   /* of several failpoints: not earlier */
    char (*tail)[200];
    uint64_t n_tail;
    struct dbr_logger logger;
    /* A test's local network: what node `from` sends. */
    void (*multicast)(void *data, int from, const struct dbr_effect *effect);
    void *multicast_data;
    /* What a feed of node `node` gives a test. */
    void (*event)(void *data, int node, const debros_event *event);
    void *event_data;
    /* A node ends by an error, or refuses to start. The test judges that. */
    void (*gives_up)(struct sim_world *w, int node, const char *why);
};

/* world.c */
void sim_fail(struct sim_world *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void sim_trace(struct sim_world *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* For what happens in each turn. */
#define SIM_TRACE_TURN(w, ...) ((w)->config.is_lean ? (void)0 : sim_trace(w, __VA_ARGS__))
void sim_seen(struct sim_world *w, enum sim_seen what);
void sim_push(struct sim_world *w, struct sim_event event);
bool sim_step(struct sim_world *w, dbr_time until); /* false: nothing before `until` */
void sim_node_event(struct sim_world *w, struct sim_event *event);

/* memory.c: around each call of a node's core. */
void sim_short(struct sim_world *w);
void sim_enough(struct sim_world *w);

/* node.c */
void sim_close_node(struct sim_world *w, int i); /* its files then have all pages */
void sim_start_node(struct sim_world *w, int i);
/* Makes a cluster of this node alone, with the id that the world has now. */
void sim_bootstrap_node(struct sim_world *w, int i);
void sim_crash_node(struct sim_world *w, int i, bool torn);
/* False: no test has taken this news. */
bool sim_gives_up(struct sim_world *w, int i, const char *why);
void sim_restart_in(struct sim_world *w, int i, dbr_time delay);
int64_t sim_wall(const struct sim_world *w, int i);

void sim_store_config(struct dbr_store_config *out, struct sim_world *w, int i);

/* replicas.c */
void sim_replicas_add(struct sim_world *w, int i, enum dbr_job_kind kind, void *job);
bool sim_replicas_lack_room(const struct sim_node *node);
void sim_replicas_event(struct sim_world *w, int i, size_t which);
/* True: the power goes in the middle of one of their jobs. */
bool sim_replicas_crash(struct sim_world *w, int i);
void sim_replicas_drop(struct sim_world *w, int i);
/* After a turn: at most one replica leads a term of its group. */
void sim_replicas_look(struct sim_world *w, int i);
/* NULL: it is not open. */
struct dbr_store *sim_replica_store(struct sim_world *w, int i, uint32_t group);

/* lanes.c */
void sim_drain(struct sim_world *w, int i);
/* After a turn: fails if a part that the node has not visited needed a visit. */
void sim_check_wakeups(struct sim_world *w, int i);
void sim_check_invariants(struct sim_world *w, int i, struct dbr_store *store,
                          const struct dbr_apply_job *applied);
void sim_tell_short(struct sim_world *w, int i);
void sim_log_done(struct sim_world *w, int i);
void sim_log_read_done(struct sim_world *w, int i, struct dbr_log_read *read);
void sim_apply_done(struct sim_world *w, int i);
void sim_query_done(struct sim_world *w, int i, struct dbr_query_job *query);
int64_t sim_budget_ms(void *world);
void sim_writer_add(struct sim_world *w, int i, struct dbr_apply_job *job);
void sim_writer_event(struct sim_world *w, int i, struct dbr_apply_job *job,
                      size_t phase);
void sim_writers_drop(struct sim_world *w, int i);
void sim_drop_jobs(struct sim_world *w, int i);

/* bulk.c */
/* Whether faults may be aimed at single jobs. */
bool sim_torments(const struct sim_world *w);
void sim_checkpoint_add(struct sim_world *w, int i, struct dbr_apply_job *job);
void sim_checkpoint_event(struct sim_world *w, int i);
void sim_checkpoint_drop(struct sim_world *w, int i);
/* The power goes in the middle of the step. */
void sim_checkpoint_crash(struct sim_world *w, int i);
void sim_bulk_add(struct sim_world *w, int i, struct dbr_bulk_job *job);
void sim_bulk_start(struct sim_world *w, int i);
void sim_bulk_done(struct sim_world *w, int i);
void sim_bulk_drop(struct sim_world *w, int i);
/* The power goes in the middle of its job. */
void sim_bulk_crash(struct sim_world *w, int i);

/* commit_records.c: before an operation of the log, and after a job. */
void sim_commit_records_logged(struct sim_world *w, int i, const struct dbr_log_op *op);
void sim_commit_records_applied(struct sim_world *w, int i,
                                const struct dbr_apply_job *job);
/* Whether another SQLite may open its databases, and so drop staged pages. */
bool sim_commit_records_may_lose(struct sim_world *w, int i);
void sim_commit_records_bulk(struct sim_world *w, int i, const struct dbr_bulk_job *job);

/* network.c */
void sim_network_add(struct sim_world *w, int i, struct dbr_peer_cache_job *job);
void sim_network_done(struct sim_world *w, int i);
void sim_network_drop(struct sim_world *w, int i);
void sim_network_crash(struct sim_world *w, int i); /* in the middle of its job */
/* The store was opened: no power cut has damaged its file. */
void sim_network_opened(struct sim_world *w, int i);
/* A member of the load provides a key, or no longer. */
void sim_network_load(struct sim_world *w);

/* net.c */
void sim_dial(struct sim_world *w, int node, const struct dbr_effect *effect);
void sim_write(struct sim_world *w, int node, uint64_t conn);
void sim_uplink_turn(struct sim_world *w, int node);
void sim_close(struct sim_world *w, int node, uint64_t conn);
void sim_net_event(struct sim_world *w, struct sim_event *event);
void sim_cut(struct sim_world *w, struct sim_link *link);
/* The router of `node` forgets all its connections, and tells nobody. */
void sim_forget_mappings(struct sim_world *w, int node);
void sim_node_links_die(struct sim_world *w, int node);
void sim_links_finish(struct sim_world *w);

/* udp.c */
void sim_udp_dial(struct sim_world *w, int node, const struct dbr_effect *effect);
void sim_send_to(struct sim_world *w, int node, const struct dbr_datagrams *datagrams);
void sim_datagram_arrives(struct sim_world *w, int i, struct sim_datagram *datagram);
void sim_datagrams_finish(struct sim_world *w);

/* load.c */
/* TEST: filled and freed by a test, which reads the answer. */
enum {
    SIM_OP_TEST,
    SIM_OP_INVITE,
    SIM_OP_SETUP,
    SIM_OP_WRITE,
    SIM_OP_COUNT, /* of any level under faults */
    SIM_OP_DUMP,
    SIM_OP_STATUS
};
struct sim_op *sim_submit(struct sim_world *w, int node, int kind, uint32_t timeout_ms);
struct sim_op *sim_test_op(struct sim_world *w, int node, enum dbr_request_type type);
/* Lends it to its node and runs the world until it is answered, `timeout_ms` at most. */
int sim_test_run(struct sim_world *w, struct sim_op *op, uint32_t timeout_ms);
void sim_op_free(struct sim_op *op);
/* What its answer promises, by docs/reference/errors.md. */
enum sim_outcome sim_outcome_of(const struct dbr_request *request);
void sim_op_done(struct sim_world *w, struct sim_op *op);
void sim_ops_lost(struct sim_world *w, int node);
void sim_ops_outlive(struct sim_world *w, int node); /* it leads no more */
void sim_cancel(struct sim_world *w, int node, int64_t id);
void sim_load(struct sim_world *w);
/* What the last DUMP, STATUS, SETUP gave. */
extern struct sim_answer {
    bool done;
    int status;
    uint64_t hash, rows, counter;
    uint64_t applied;
    enum debros_role role;
} sim_answer[SIM_NODES_MAX];
bool sim_check_dump(struct sim_world *w, int node, const debros_result *rows);

/* workload.c */
struct sim_model {
    enum sim_workload workload;
    uint64_t rows;
    int64_t number[SIM_KEYS];
    struct dbr_buf text[SIM_KEYS];
};
void sim_work_setup(struct sim_world *w, struct sim_op *op);
void sim_work_write(struct sim_world *w, struct sim_op *op, struct sim_record *record);
void sim_model_init(struct sim_model *model, enum sim_workload workload);
void sim_model_finish(struct sim_model *model);
/* What the write must answer: its status, and the rows that it changes. */
int sim_model_write(struct sim_model *model, const struct sim_record *record, int64_t id,
                    int64_t *changes);
uint64_t sim_model_hash(const struct sim_model *model);
uint64_t sim_hash(uint64_t hash, const void *data, size_t len);
#define SIM_HASH_START 0xcbf29ce484222325

/* history.c */
void sim_history_committed(struct sim_world *w, int node,
                           const struct dbr_apply_entry *entries);
/* After a start, the index of a replica can be that of a barrier. It has the same rows
 * as the command before. */
uint64_t sim_last_command(const struct sim_world *w, uint64_t index);
/* A leader has run the job's entry, and proposes the pages that it has changed. */
void sim_history_ran(struct sim_world *w, int node, const struct dbr_apply_job *job);
/* At the end: every answer is what the log, run by the model, says. */
void sim_history_check(struct sim_world *w);
void sim_history_finish(struct sim_world *w);

/* nemesis.c */
void sim_nemesis(struct sim_world *w, size_t number);
void sim_relief(struct sim_world *w, size_t number);
void sim_heal(struct sim_world *w);
/* A node has queued an operation for its disk: sometimes it dies before that is
 * durable. */
void sim_nemesis_aim(struct sim_world *w, int node, const struct dbr_log_op *op);
void sim_crash_and_return(struct sim_world *w, int node);
int sim_leader(const struct sim_world *w); /* -1 */

/* points.c */
/* What follows is the work of `node` (-1: nobody's). */
void sim_act(struct sim_world *w, int node);
void sim_points_begin(struct sim_world *w);
void sim_points_end(struct sim_world *w);

/* run.c */
void sim_init(struct sim_world *w, const struct sim_config *config,
              struct sim_result *result);
void sim_finish(struct sim_world *w);
void sim_bring_up(struct sim_world *w); /* members joined, places taken, client ready */
void sim_step_until(struct sim_world *w, dbr_time until);
bool sim_run(const struct sim_config *config, struct sim_result *result);
void sim_result_finish(struct sim_result *result);

#endif
