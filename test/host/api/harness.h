/* Nodes in separate folders, for tests of the public API. */
#ifndef DBR_TEST_API_HARNESS_H
#define DBR_TEST_API_HARNESS_H

#include "debros.h"
#include "test.h"

#define HARNESS_PATH 256

/* A new folder that is deleted after the test. */
struct harness_folder {
    char path[HARNESS_PATH];
};

void harness_folder_make(struct harness_folder *folder);
void harness_folder_remove(struct harness_folder *folder);
void harness_mkdir(const struct harness_folder *folder, const char *name);
/* FOLDER/NAME; valid until the next call. */
const char *harness_path(const struct harness_folder *folder, const char *name);

/* The configuration of a node: the folder, a loopback address with a port that the kernel
 * chooses, and the shortest election timeout. */
debros_config harness_config(const struct harness_folder *folder);
/* The configuration of a client whose only member is the node `member`, which must be
 * running. */
debros_config harness_client(const debros_node *member, const char **addr);

/* Runs init and start. The node is the leader when this returns. */
debros_node *harness_lead(const struct harness_folder *folder);
debros_node *harness_create(const debros_config *config);
/* Starts the node, waits, and returns the status. */
int harness_start(debros_node *node);
int harness_stop(debros_node *node);
/* A leader, and a client of it with the admin key. */
struct harness_pair {
    struct harness_folder folder;
    debros_node *node;
    debros_node *client;
};
void harness_pair_make(struct harness_pair *pair);
void harness_pair_end(struct harness_pair *pair);
/* Runs one statement without parameters and returns the status. */
int harness_exec(debros_node *node, const char *sql);
/* Returns one integer from a query. An error fails the test. */
int64_t harness_count(debros_node *node, const char *sql);

/* Runs callbacks until `*n` has reached `wanted`; waits on the node's file descriptor. */
void harness_dispatch_until(debros_node *node, const int *n, int wanted);
/* Waits until that descriptor is readable. */
bool harness_has_events(debros_node *node, int timeout_ms);
void harness_sleep_ms(unsigned ms);

/* Of this process. -1: the system does not tell. */
int harness_count_descriptors(void);
bool harness_has_thread(const char *name);

#endif
