/* A trial (trial.h) with a careless operator. It gives random commands at random moments,
 * to any member and about any member. It stops a node for good as soon as a command says
 * that it may. It uses no option that says that data will be lost. So no acknowledged
 * write may be lost, and no group may lose its majority.
 *
 *   operator_sim.c       the scenario, and the machines that fail
 *   operator_commands.c  the commands
 *   operator_disks.c     another program fills disks for a while
 *   operator_doctor.c    the steps of `cluster doctor`, after the faults
 *   operator_judge.c     the majorities, as the logs of the replicas have them */
#ifndef DBR_TEST_SIM_OPERATOR_H
#define DBR_TEST_SIM_OPERATOR_H

#include "trial.h"

#define SIM_OPERATOR_NODES   6
#define SIM_OPERATOR_NS      "spare"    /* is dropped, and comes back */
#define SIM_OPERATOR_RESERVE (1U << 30) /* of disks that get full */
#define SIM_OPERATOR_GROUPS  64         /* whose votes are followed */

enum sim_command {
    SIM_JOIN,
    SIM_REMOVE,
    SIM_FORCE_REMOVE,
    SIM_CANCEL_REMOVE,
    SIM_WAIT, /* for the end of a removal */
    SIM_CAN_STOP,
    SIM_TRANSFER,
    SIM_DROP,
    SIM_UNDROP,
    SIM_WRITE, /* in SIM_OPERATOR_NS */
    /* Only with groups: */
    SIM_MOVE_REPLICA,
    SIM_MOVE_NAMESPACE,
    SIM_END_GROUP,
    SIM_REQUESTS,
    /* On the folder of a stopped node: */
    SIM_RECOVER_GROUP = SIM_REQUESTS,
    SIM_RECOVER_CLUSTER,
    SIM_COMMANDS
};

struct sim_machine {
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool is_gone;           /* for ever */
    bool may_leave;         /* a command may have removed it */
    bool is_awaited;        /* its removal was confirmed */
    bool must_return;       /* doctor says: cancel its removal */
    dbr_time back_at;       /* 0: it is not away */
    dbr_time fetches_until; /* its snapshot of group 0 takes so long */
    dbr_time full_until;    /* 0: its disk has room */
    dbr_time changed_at;    /* its disk, or it did not run */
};

/* Of one group, at the last look. */
struct sim_votes {
    int leader;
    unsigned voters;
};

struct sim_operator {
    struct sim_machine machines[SIM_OPERATOR_NODES];
    struct sim_votes votes[SIM_OPERATOR_GROUPS];
    bool has_groups;
    bool fills_disks;
    int wrong_clock; /* the node; -1: none */
    int64_t wrong_ms;
    dbr_time calm_until;
    dbr_time doctor_at; /* the next survey, if the need lasts */
    /* Open commands about members. can-stop reserves nothing, so it runs alone. */
    int n_open;
    bool asks_to_stop; /* the last one does */
    int named[2];      /* by the last one */
    char names[2 * DBR_PEER_ID_TEXT_SIZE];
    int n_done[SIM_COMMANDS]; /* that have succeeded */
};

/* operator_commands.c */
const char *sim_command_name(enum sim_command command);
/* Sends a request about `node` to any node, if that runs. */
void sim_operator_give(struct sim_trial *t, enum sim_command command, int node);
void sim_operator_give_any(struct sim_trial *t);
void sim_operator_recover_group(struct sim_trial *t);
void sim_operator_recover_cluster(struct sim_trial *t);
void sim_operator_end_machine(struct sim_trial *t, int node);

/* operator_disks.c */
/* One disk is full before the first command. */
void sim_full_disks_start(struct sim_trial *t);
void sim_full_disks_tick(struct sim_trial *t);
/* The set of those that have run for so long with a full disk, or with room, that the
 * cluster must know it. It is empty without `fills_disks`. */
unsigned sim_steady_machines(const struct sim_trial *t, bool are_full);

/* operator_doctor.c */
/* Whether a member does not know the leader, or a group has not reported. */
bool sim_doctor_is_needed(const struct sim_trial *t);
/* If that lasts, the operator asks for a survey, and acts on it. */
void sim_doctor_tick(struct sim_trial *t);
/* The run fails if the survey is wrong about the disk of a voter. */
void sim_doctor_ask_for_disks(struct sim_trial *t);

/* operator_judge.c */
/* Whether the loss of this machine is one that the cluster must survive. */
bool sim_judge_may_lose(const struct sim_trial *t, int node);
/* The run fails if half of the voters of a leader are gone. */
void sim_judge_majorities(struct sim_trial *t, const char *cause);
/* It fails if a group needs a full disk for its majority, because the set `stopped` stops
 * now, or because its voters have changed. */
void sim_judge_room(struct sim_trial *t, unsigned stopped);

#endif
