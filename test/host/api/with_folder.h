/* For all tests of a file: a folder, removed at the end. */
#ifndef DBR_TEST_API_WITH_FOLDER_H
#define DBR_TEST_API_WITH_FOLDER_H

#include "harness.h"

static struct harness_folder folder;

static int set_up(void **state)
{
    (void)state;
    harness_folder_make(&folder);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    harness_folder_remove(&folder);
    return 0;
}

#endif
