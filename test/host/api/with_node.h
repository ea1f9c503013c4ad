/* For all tests of a file: a node that leads, in a folder of its own. */
#ifndef DBR_TEST_API_WITH_NODE_H
#define DBR_TEST_API_WITH_NODE_H

#include "harness.h"

static struct harness_folder folder;
static debros_node *node;

static int set_up(void **state)
{
    (void)state;
    harness_folder_make(&folder);
    node = harness_lead(&folder);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    debros_node_destroy(node);
    harness_folder_remove(&folder);
    return 0;
}

#endif
