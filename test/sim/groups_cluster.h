/* Commands for a simulated cluster with groups, and what a test can see of its groups. */
#ifndef DBR_TEST_SIM_GROUPS_CLUSTER_H
#define DBR_TEST_SIM_GROUPS_CLUSTER_H

#include "cluster/directory.h"
#include "world.h"

/* A request about the namespace `ns`, which must outlive it. */
struct sim_op *sim_ns_op(struct sim_world *w, int node, enum dbr_request_type type,
                         const char *ns);
/* Gives the request to its node, and does not wait. */
void sim_op_begin(struct sim_world *w, struct sim_op *op, uint32_t timeout_ms);
/* It has its answer, or its node has ended. */
bool sim_op_is_over(const struct sim_op *op);
/* Runs the request and frees it. The run fails if the request does. */
void sim_op_must(struct sim_world *w, struct sim_op *op);
/* `ns set '*' SETTING=VALUE` */
void sim_set_for_all(struct sim_world *w, const char *setting, uint64_t value);

/* The node runs, and takes requests. */
bool sim_is_usable(const struct sim_world *w, int node);
/* -1: no node has this id. */
int sim_node_of(const struct sim_world *w, const struct dbr_peer_id *peer);
/* The node of the newest leader that is ready; -1: none. */
int sim_group_leader(const struct sim_world *w, uint32_t group);
/* As the leader of group 0 has it; NULL: there is no leader. */
const struct dbr_directory *sim_directory(const struct sim_world *w);
/* The same, for the group of a namespace. 0 also if there is no leader. */
uint32_t sim_group_of(const struct sim_world *w, const char *ns);
/* NULL: no replica moves, each group has its voters, and no other replica runs. Else why
 * not; the text is valid until the next call. */
const char *sim_unsettled(const struct sim_world *w);
/* Runs the world until it is settled. The run fails after `ms`. */
void sim_settle(struct sim_world *w, dbr_time ms);
/* The same, until also no replica and no leader has changed for `calm_ms`. */
void sim_rest(struct sim_world *w, dbr_time calm_ms, dbr_time ms);

/* The number behind `name` among the pairs of arguments. */
uint64_t sim_option(int argc, char **argv, const char *name, uint64_t otherwise);

#endif
