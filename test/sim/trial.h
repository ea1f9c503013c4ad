/* A trial: one run of a cluster with groups under the nemesis. Namespaces are created,
 * all nodes write and read rows in them, and keys get a role and lose it. A scenario adds
 * its own commands and checks; groups_sim.c is an example.
 *
 *   trial.c       the phases, and the calls that are under way
 *   trial_rows.c  each namespace is linearizable, and each write happens once
 *   trial_keys.c  no write of a key commits after its revocation has answered */
#ifndef DBR_TEST_SIM_TRIAL_H
#define DBR_TEST_SIM_TRIAL_H

#include "groups_cluster.h"

#define SIM_TRIAL_SPACES 16
#define SIM_TRIAL_WRITES 8000
#define SIM_TRIAL_KEYS   200
#define SIM_TRIAL_CALLS  256
#define SIM_TRIAL_OP_MS  3000

struct sim_trial;
struct sim_call;

/* `status` is ETIMEDOUT if the node has ended. The request is freed afterwards. */
typedef void (*sim_call_cb)(struct sim_trial *t, const struct sim_call *call, int status);

struct sim_call {
    struct sim_op *op; /* NULL: the slot is free */
    sim_call_cb cb;
    int space;
    int64_t id, floor; /* for the caller, */
    void *data;        /* and this too */
};

/* Each function can be NULL. */
struct sim_scenario {
    int n_spaces;
    uint64_t groups[SIM_TRIAL_SPACES]; /* of each: as for debros_ns_create_in() */
    size_t data_size;                  /* of `data`, which begins with zeros */
    void (*configure)(struct sim_config *config);
    /* The cluster is up, and has no namespace yet. */
    void (*start)(struct sim_trial *t);
    /* Each 10 ms of the load, with and without faults. */
    void (*tick)(struct sim_trial *t);
    /* Instead of the nemesis. It lets the time pass with sim_trial_pass(). */
    void (*torment)(struct sim_trial *t);
    /* After the faults, the load goes on until this is true. */
    bool (*is_done)(struct sim_trial *t);
    /* All is at rest, and the rows were right. */
    void (*check)(struct sim_trial *t);
    /* Before the world ends, also after a failure. */
    void (*end)(struct sim_trial *t);
};

struct sim_trial_space {
    char name[8];
    int64_t floor; /* rows that some answer has shown */
    uint64_t n_acked;
};

struct sim_trial_write {
    int space;
    int key; /* 0: of the node itself */
    enum sim_outcome outcome;
    int64_t row; /* that its answer names */
    bool is_found;
};

struct sim_trial_key {
    struct dbr_peer_id peer;
    char text[DBR_PEER_ID_TEXT_SIZE];
    int space;
    const char *scope;
    int64_t last_row; /* when its revocation had answered; -1: not known */
};

enum sim_key_step {
    SIM_KEY_NEW,
    SIM_KEY_ADMIT,
    SIM_KEY_GRANT,
    SIM_KEY_REVOKE,
    SIM_KEY_COUNT
};

struct sim_trial {
    struct sim_world w;
    const struct sim_scenario *scenario;
    void *data;
    struct dbr_rng rng;
    bool is_healed;     /* the faults are over */
    int client_percent; /* by the scenario: so many more calls are the client's */
    struct sim_call calls[SIM_TRIAL_CALLS];
    struct sim_trial_space spaces[SIM_TRIAL_SPACES];
    int n_ready;     /* so many of them have their table */
    bool is_created; /* the next one, but for its table */
    bool is_creating;
    struct sim_trial_write writes[SIM_TRIAL_WRITES];
    int n_writes;
    struct sim_trial_key keys[SIM_TRIAL_KEYS]; /* from 1 on; the last one is at work */
    int n_keys;
    enum sim_key_step key_step;
    bool is_key_busy;
    uint64_t n_revoked;
    char summary[120]; /* by the scenario, for the line of this run */
};

/* trial.c */
/* 0 .. n - 1 */
int sim_trial_pick(struct sim_trial *t, int n);
/* A request about the namespace `space`, at any node. Fill `op->request`, and pass it to
 * sim_trial_send(). NULL: the chosen node cannot take it now. */
struct sim_call *sim_trial_call(struct sim_trial *t, enum dbr_request_type type,
                                int space);
void sim_trial_send(struct sim_trial *t, struct sim_call *call, sim_call_cb cb);
/* A node that takes requests; the faults must be over. */
int sim_trial_node(const struct sim_trial *t);
void sim_trial_pass(struct sim_trial *t, dbr_time ms, bool has_load);
/* --nodes N --first SEED --count COUNT [--ms MS] [--poor 1] [--lean 1] [--verbose 1]
 * [--lease 1]: the members have the read lease.
 * [--stop 1]: it ends at the first failure.
 * [--public N]: all members but the first N are behind routers, and so is the client. */
int sim_trial_main(const struct sim_scenario *scenario, int argc, char **argv);

/* trial_rows.c */
void sim_trial_rows_tick(struct sim_trial *t);
void sim_trial_rows_check(struct sim_trial *t);

/* trial_keys.c */
void sim_trial_keys_tick(struct sim_trial *t);

#endif
