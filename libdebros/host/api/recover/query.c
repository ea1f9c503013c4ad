#include "api/recover/query.h"

struct dbr_recover_query dbr_recover_query_run(struct dbr_store *store,
                                               debros_statement statement)
{
    struct dbr_query_job *job =
        dbr_query_job_create(1, DBR_SQL_SYSTEM_NAMESPACE, &statement);
    struct dbr_recover_query query = {DEBROS_ENOMEM, "out of memory", NULL, job};
    if (job != NULL) {
        job->internal = true;
        dbr_store_query(store, job, 0);
    }
    if (job != NULL && job->reply != NULL) {
        query.status = job->reply->status;
        query.detail = job->reply->detail;
        query.rows = query.status == 0 ? job->reply->results : NULL;
    }
    return query;
}

void dbr_recover_query_finish(struct dbr_recover_query *query)
{
    dbr_query_job_destroy(query->job);
    *query = (struct dbr_recover_query){0};
}
