#include "runtime/workers/local_read.h"

#include "access/partitions.h"
#include "os/thread.h"
#include "runtime/node.h"

void dbr_local_reads_init(struct dbr_local_reads *reads)
{
    for (size_t i = 0; i < DBR_LOCAL_READERS; i++) {
        dbr_mutex_init(&reads->locks[i]);
    }
}

void dbr_local_reads_finish(struct dbr_local_reads *reads)
{
    for (size_t i = 0; i < DBR_LOCAL_READERS; i++) {
        dbr_mutex_finish(&reads->locks[i]);
    }
}

void dbr_local_reads_open(struct dbr_local_reads *reads, uint32_t places)
{
    uint32_t before = atomic_load_explicit(&reads->places, memory_order_relaxed);
    if (before == places) {
        return;
    }
    atomic_store(&reads->places, places);
    for (size_t i = 0; (before & ~places) != 0 && i < DBR_LOCAL_READERS; i++) {
        dbr_mutex_lock(&reads->locks[i]);
        dbr_mutex_unlock(&reads->locks[i]);
    }
}

void dbr_local_reads_close_one(struct dbr_local_reads *reads, size_t place)
{
    dbr_local_reads_open(reads, atomic_load(&reads->places) & ~(1U << place));
}

void dbr_local_reads_count(struct dbr_request_stats *out, struct dbr_local_reads *reads)
{
    for (size_t i = 0; i < DBR_LOCAL_READERS; i++) {
        dbr_mutex_lock(&reads->locks[i]);
        const struct dbr_histogram answered = reads->answered[i];
        dbr_mutex_unlock(&reads->locks[i]);
        dbr_histogram_merge(&out->duration[DBR_STATS_SQL_READ], &answered);
        for (size_t k = 0; k < DBR_HISTOGRAM_BUCKETS; k++) {
            out->ended[DBR_STATS_SQL_READ][0] += answered.counts[k];
        }
    }
}

/* False: it cannot be read now, or not quickly enough. After an error the node thread
 * answers again, with the right message. */
static bool read_now(debros_node *node, struct dbr_query_job *job, uint64_t min_index)
{
    struct dbr_local_reads *reads = &node->local_reads;
    uint64_t begin_us = dbr_loop_now_us();
    for (size_t i = 0; i < DBR_LOCAL_READERS; i++) {
        if (!dbr_mutex_try_lock(&reads->locks[i])) {
            continue;
        }
        /* A store that does not have the namespace gives no reply. */
        uint32_t places = atomic_load(&reads->places);
        for (size_t at = 0; places >> at != 0 && job->reply == NULL; at++) {
            if ((places >> at & 1) != 0) {
                dbr_store_query_local(dbr_workers_at(node, at)->store, job, i);
            }
        }
        const struct dbr_sql_reply *reply = job->reply;
        bool is_good = reply != NULL && reply->status == 0 && reply->index >= min_index;
        if (is_good) {
            dbr_histogram_add(&reads->answered[i], dbr_loop_now_us() - begin_us);
        }
        dbr_mutex_unlock(&reads->locks[i]);
        return is_good;
    }
    return false;
}

bool dbr_local_read(debros_node *node, debros_sql *req, const debros_statement *statement)
{
    /* Only the node thread knows the rights and limits of another key. */
    if (dbr_is_handle(node) || req->level != DEBROS_NONE || req->freshness != 0 ||
        atomic_load_explicit(&node->local_reads.places, memory_order_relaxed) == 0 ||
        !dbr_thread_may_run_sql()) {
        return false;
    }
    struct dbr_query_job job = {.ns = req->ns == NULL ? DBR_API_NAMESPACE : req->ns,
                                .statement = *statement};
    struct dbr_call *call = NULL;
    int state = dbr_thread_defer_cancel(); /* it reads files while it holds a lock */
    if (strchr(job.ns, DBR_PARTITION_MARK) == NULL &&
        read_now(node, &job, req->base.min_index)) {
        call = dbr_call_begin(DBR_CALL_SQL, &req->base, DBR_REQUEST_QUERY, false);
    }
    dbr_thread_allow_cancel(state);
    if (call == NULL) {
        dbr_sql_reply_destroy(job.reply);
        return false;
    }
    call->request.sql = job.reply;
    return dbr_call_answered(node, call);
}
