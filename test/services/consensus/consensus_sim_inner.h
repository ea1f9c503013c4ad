/* The inside of the simulation: what its files share. */
#ifndef DBR_TEST_CONSENSUS_SIM_INNER_H
#define DBR_TEST_CONSENSUS_SIM_INNER_H

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/rng.h"
#include "consensus/configuration.h"
#include "consensus/messages/message.h"
#include "consensus_sim.h"
#include "timeline.h"

#define INDEX_MAX    100000 /* of the log */
#define TERM_MAX     50000
#define COMMANDS_MAX INDEX_MAX
#define TRAILING     10
#define DEPOSED      UINT64_MAX /* in read_needs: no answer is right */

struct entry {
    uint64_t term;
    enum dbr_entry_type type;
    struct dbr_buf data;
};

/* What survives a crash. */
struct disk {
    uint64_t term, vote;
    uint64_t first;
    struct entry *entries;
    size_t n, cap;
    uint64_t snapshot_index, snapshot_term, configuration_index;
    struct dbr_buf configuration;
    struct dbr_buf terms;
    struct dbr_buf image; /* of the last INSTALL */
    uint64_t image_index;
};

struct command {
    uint64_t index, id;
};

struct node {
    struct dbr_consensus *c;
    struct dbr_rng rng;
    unsigned life;
    uint64_t commit; /* the highest commit index of this life */
    struct disk disk;
    struct dbr_log_op *first, *last; /* the disk's queue */
    size_t queued;
    bool writing, stopped;
    uint64_t lost_below; /* the disk cannot read the entries below it, in this life */
    bool tells_loss;     /* the machine knows it, and the log still has such entries */
    struct command *db; /* the databases */
    size_t n_db;
    uint64_t db_index;      /* the databases are at this entry */
    uint64_t durable_index; /* and would be after a crash, at least */
    uint64_t handed_index;  /* by APPLY in this life */
    dbr_time applied_at;    /* when the databases have taken all that */
    dbr_time timer;
    int side;
    dbr_time link_free[SIM_NODES_MAX];
    uint64_t wire_term;
    uint8_t *votes; /* by term: for whom, on the wire */
    int took[DBR_CONSENSUS_FAILED + 1];
    uint64_t led_term;
    /* With the read lease: */
    uint32_t lease_ms, election_ms;
    const dbr_time *true_now;
    uint64_t clock_base, clock_rate;
    dbr_time crashed_at, stalls_at;
    dbr_time slept_at, wakes_at; /* between them it is suspended */
};

enum action {
    A_TIMER,
    A_MESSAGE,
    A_DISK,
    A_READ,
    A_APPLIED,
    A_CLIENT,
    A_FAULT,
    A_RESTART,
    A_CRASH,
    A_CHECKPOINT,
    A_OFFER,
    A_FETCH,
    A_CONNECTION,
    A_GROW,
    A_ELECTED
};

struct event {
    enum action action;
    int node, from;
    unsigned life;
    uint64_t value;
    struct dbr_log_range range;
    struct dbr_buf data;
};

struct pending {
    uint64_t index, term;
    unsigned life;
    int node;
    bool open;
};

struct sim {
    struct sim_config config;
    struct sim_counts counts;
    struct dbr_rng rng;
    dbr_time now;
    bool healed;
    bool strikes_next; /* the last fault has prepared it */
    bool quiet; /* no more clients */
    struct node nodes[SIM_NODES_MAX];
    struct timeline timeline; /* struct event */
    struct command *truth; /* by index */
    uint64_t *truth_term;
    uint64_t last_truth;
    struct pending *pending; /* by command id */
    uint64_t acked_index;
    uint64_t *read_needs; /* by token */
    uint64_t n_reads;
    uint64_t led_term; /* the highest one */
    uint8_t *leaders; /* by term: who, on the wire */
    uint64_t max_message;
    bool is_short; /* of memory, until the call returns */
    bool was_poor; /* the last call */
    bool bad;
};

#define sim_say(s, ...)                                                                  \
    do {                                                                                 \
        if ((s)->config.verbose) {                                                       \
            printf("%8llu ", (unsigned long long)(s)->now);                              \
            printf(__VA_ARGS__);                                                         \
        }                                                                                \
    } while (0)

/* consensus_sim.c */
__attribute__((format(printf, 2, 3))) void sim_fail(struct sim *s, const char *format,
                                                    ...);
uint64_t sim_below(struct sim *s, uint64_t bound);
void sim_mix(struct sim *s, uint64_t value); /* into the hash of the run */
struct event *sim_schedule(struct sim *s, dbr_time at, enum action action, int node);
void sim_read_at(struct sim *s, int i);

/* consensus_sim_lease.c */
void sim_lease_configure(struct dbr_consensus_config *config, struct sim *s, int i);
void sim_lease_read(struct sim *s);
uint64_t sim_lease_delay_ms(struct sim *s, int from, int type);
bool sim_lease_arrives(struct sim *s, const struct event *e, bool is_connected);
bool sim_lease_fault(struct sim *s); /* false: it is time for an ordinary one */

/* consensus_sim_memory.c */
/* Around each call on a machine. True: it found no memory. */
void sim_short(struct sim *s);
bool sim_enough(struct sim *s);

/* consensus_sim_disk.c */
void sim_copy(struct dbr_buf *to, debros_bytes from);
void sim_disk_append(struct sim *s, struct disk *d, const struct dbr_log_op *op);
void sim_disk_apply(struct sim *s, struct node *node, const struct dbr_log_op *op);
void sim_disk_queue(struct sim *s, int i, struct dbr_log_op *op);
struct dbr_log_op *sim_disk_take(struct node *node);
void sim_disk_done(struct sim *s, int i, uint64_t n);
void sim_disk_read(struct sim *s, int i, const struct dbr_log_range *range);
void sim_disk_lose(struct sim *s, int i);
void sim_disk_tell_room(struct sim *s, int i);
void sim_disk_finish(struct disk *d);

/* consensus_sim_node.c */
void sim_bootstrap(struct sim *s, int i);
void sim_finish_checkpoint(struct sim *s, int i, uint64_t asked);
void sim_finish_offer(struct sim *s, int i);
void sim_finish_fetch(struct sim *s, int i, debros_bytes descriptor);

#endif
