/* Runs the queries of cluster/invariants.h on a replica. */
#include "cluster/invariants.h"
#include "store/write/proposed.h"
#include "world.h"

/* NULL: it has no row, or the disk has failed. */
static struct dbr_query_job *ask(struct sim_world *w, struct dbr_store *store,
                                 const char *sql)
{
    const debros_statement statement = {.sql = sql};
    struct dbr_query_job *job =
        dbr_query_job_create(1, DBR_SQL_SYSTEM_NAMESPACE, &statement);
    if (job == NULL) {
        return NULL;
    }
    job->internal = true;
    dbr_store_query(store, job, 0);
    int status = job->reply != NULL ? job->reply->status : DEBROS_ENOMEM;
    if (status == DEBROS_ESQL) {
        sim_fail(w, "%s: %s", job->reply->detail, sql);
    }
    if (status != 0 || job->reply->results->n_rows == 0) {
        dbr_query_job_destroy(job);
        return NULL;
    }
    return job;
}

static void check(struct sim_world *w, int i, struct dbr_store *store,
                  const struct dbr_invariant *invariant)
{
    struct dbr_query_job *job = ask(w, store, invariant->query);
    if (job == NULL) {
        return;
    }
    const debros_value *cell = job->reply->results->cells;
    if (cell->type == DEBROS_TEXT) {
        sim_fail(w, "node %d: %s: %.*s", i, invariant->fault, (int)cell->as.bytes.len,
                 (const char *)cell->as.bytes.data);
    } else {
        sim_fail(w, "node %d: %s: %lld", i, invariant->fault,
                 (long long)cell->as.integer);
    }
    dbr_query_job_destroy(job);
}

/* A start takes the index of each file for committed. */
static void check_files(struct sim_world *w, int i, const struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (!ns->is_paged && store->proposed != NULL &&
            ns->applied >= store->proposed->index) {
            sim_fail(w, "node %d: %s has an entry that is only proposed", i, ns->name);
        }
    }
}

void sim_check_invariants(struct sim_world *w, int i, struct dbr_store *store,
                          const struct dbr_apply_job *applied)
{
    const struct sim_node *node = &w->nodes[i];
    if (applied->status == 0 && !node->has_bad_disk) {
        check_files(w, i, store);
    }
    /* A read must not find damage for the node. */
    if (!applied->system_changed || applied->status != 0 || node->is_doomed ||
        node->has_bad_disk) {
        return;
    }
    if (store == node->store) { /* its replicas have the same rows */
        if (applied->report.applied == w->invariants_index) {
            return;
        }
        w->invariants_index = applied->report.applied;
    }
    struct dbr_query_job *scopes = ask(w, store, dbr_invariant_scopes_query);
    if (scopes == NULL) {
        return;
    }
    const struct dbr_invariant *invariant = NULL;
    for (size_t k = 0; (invariant = dbr_invariant_at(k)) != NULL; k++) {
        if ((scopes->reply->results->cells->as.integer & invariant->scope) != 0) {
            check(w, i, store, invariant);
        }
    }
    dbr_query_job_destroy(scopes);
}
