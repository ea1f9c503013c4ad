/* A query of _system in a folder whose node does not run. */
#ifndef DBR_API_RECOVER_QUERY_H
#define DBR_API_RECOVER_QUERY_H

#include "store/store.h"

struct dbr_recover_query {
    int status;
    const char *detail;        /* of an error */
    const debros_result *rows; /* NULL after an error */
    struct dbr_query_job *job;
};

struct dbr_recover_query dbr_recover_query_run(struct dbr_store *store,
                                               debros_statement statement);
void dbr_recover_query_finish(struct dbr_recover_query *query);

#endif
