/* The size of a namespace, as the databases tell it to the metrics. */
#ifndef DBR_COMMAND_USAGE_H
#define DBR_COMMAND_USAGE_H

#include <stdint.h>

#include "command/types.h"

struct dbr_ns_usage {
    char ns[DBR_SQL_MAX_NAME + 1];
    uint64_t size;  /* bytes of the pages in use */
    uint64_t limit; /* 0: none */
    /* These tell when to read the lag of its consumers. */
    uint64_t applied;
    uint64_t schema; /* changes with its schema */
    bool may_have_streams;
};

#endif
