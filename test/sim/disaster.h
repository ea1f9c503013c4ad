/* What an operator does after a disaster, in a simulated cluster. The power may fail in
 * the middle of each command; the operator then repeats it. */
#ifndef DBR_TEST_SIM_DISASTER_H
#define DBR_TEST_SIM_DISASTER_H

#include "groups_cluster.h"

/* The power of the node fails, and it stays off until one of the calls below. */
void sim_turn_off(struct sim_world *w, int node);
void sim_turn_on(struct sim_world *w, int node);
/* `debros cluster recover --lose-data` on a node that is off: see debros_recovery.
 * With group 0, all other nodes must be off, and the world gets the new id. */
int sim_recover(struct sim_world *w, int node, uint32_t group, bool may_lose_groups);
int sim_recover_old_copy(struct sim_world *w, int node);
int sim_recover_from(struct sim_world *w, int node, uint32_t group, uint64_t replica);
/* Without --lose-data. The member checks the request when it runs. */
int sim_recover_guarded(struct sim_world *w, int node, uint32_t group, bool is_empty);
/* `debros join --keep-groups` on a node that is off, with a token from `at`. */
void sim_rejoin(struct sim_world *w, int node, int at);

/* The nodes that run a replica of the group, and their number. */
int sim_holders(int *out, const struct sim_world *w, uint32_t group);
/* A bit for each replica below 64 that has a folder with a log on the node's disk. */
uint64_t sim_folders(struct sim_world *w, int node);

#endif
