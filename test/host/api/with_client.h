/* For all tests of a file: a cluster of one, and a light client of it. */
#ifndef DBR_TEST_API_WITH_CLIENT_H
#define DBR_TEST_API_WITH_CLIENT_H

#include "harness.h"

static struct harness_pair pair;
static debros_node *node;
static debros_node *client;

static int set_up(void **state)
{
    (void)state;
    harness_pair_make(&pair);
    node = pair.node;
    client = pair.client;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    harness_pair_end(&pair);
    return 0;
}

#endif
