#include "discovery/peer_cache.h"

#include "base/failpoint.h"
#include "dht/dht.h"
#include "dht/job.h"
#include "dht/records/row_changes.h"
#include "discovery/dht_part.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/jobs.h"
#include "frame/wake.h"
#include "swarm/swarm.h"

#define MODULE "core"

/* ---- The way back ---------------------------------------------------------------- */

static void load_row(struct dbr_dht *dht, const struct dbr_peer_cache_row *item,
                     dbr_time now)
{
    struct dbr_peer_id peer;
    const struct dbr_dht_row *row = &item->row;
    if (item->table == DBR_PEER_CACHE_VALUES) {
        (void)dbr_dht_load_value(dht, row, now);
    } else if (dbr_peer_id_from_bytes(&peer, dbr_bytes(row->peer.bytes, row->peer.len)) ==
               0) {
        (void)dbr_dht_load_provider(dht, row, now);
    } else {
        dbr_dht_tell_rows_again(dht); /* the row is damaged: write the others again */
    }
}

static void load_peer_store(struct dbr_core *core,
                            const struct dbr_peer_cache_batch *found, dbr_time now)
{
    struct dbr_peer_cache *network = core->peer_cache;
    debros_bytes peer_store = dbr_bytes(found->peer_store.data, found->peer_store.len);
    int err =
        peer_store.len > 0 ? dbr_swarm_load_peer_store(core->swarm, peer_store, now) : 0;
    if (err != 0) {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, MODULE,
                "the peer store on disk cannot be used, the node learns the addresses "
                "again: %s",
                debros_strerror(err));
    }
    network->peer_store_changes = dbr_swarm_peer_store_changes(core->swarm);
    network->peer_store_is_lost = err != 0;
    network->peer_store_given = now;
    network->peer_store_at = dbr_time_add(now, DBR_PEER_CACHE_PEER_STORE_FIRST_MS);
}

void dbr_peer_cache_start(struct dbr_core *core, const struct dbr_peer_cache_batch *found,
                          dbr_time now)
{
    *core->peer_cache = (struct dbr_peer_cache){.at = DBR_TIME_NEVER};
    if (found == NULL) {
        return;
    }
    core->peer_cache->is_kept = true;
    load_peer_store(core, found, now);
    for (const struct dbr_peer_cache_row *item = found->first; item != NULL;
         item = item->next) {
        load_row(core->dht->link->dht, item, now);
    }
    if (found->is_partial) {
        dbr_dht_tell_rows_again(core->dht->link->dht);
        core->peer_cache->peer_store_is_lost = true;
    }
}

/* ---- The way there --------------------------------------------------------------- */

/* Adds the changes of the table to the batch, as far as there is room. */
static int gather(struct dbr_dht *dht, struct dbr_peer_cache_batch *batch)
{
    struct dbr_dht_event event;
    while (batch->n < DBR_PEER_CACHE_BATCH_ROWS &&
           batch->bytes < DBR_PEER_CACHE_BATCH_BYTES && dbr_dht_poll_row(dht, &event)) {
        int err = dbr_peer_cache_batch_add(batch,
                                           event.type == DBR_DHT_EVENT_VALUE_ROW
                                               ? DBR_PEER_CACHE_VALUES
                                               : DBR_PEER_CACHE_PROVIDERS,
                                           &event.row);
        if (err != 0) {
            dbr_dht_tell_rows_again(dht); /* the row that was just read is lost */
            return err;
        }
    }
    return 0;
}

/* The expiry times of connected peers' addresses change even when nothing else does. */
static bool is_peer_store_due(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_peer_cache *network = core->peer_cache;
    uint64_t changes = dbr_swarm_peer_store_changes(core->swarm);
    return network->peer_store_is_lost || changes != network->peer_store_changes ||
           (changes > 0 && now >= dbr_time_add(network->peer_store_given,
                                               DBR_PEER_CACHE_PEER_STORE_OLD_MS));
}

/* Adds the peer store to the job when it is due. */
static void gather_peer_store(struct dbr_core *core, struct dbr_peer_cache_batch *batch,
                              dbr_time now)
{
    struct dbr_peer_cache *network = core->peer_cache;
    if (network->peer_store_at > now) {
        return;
    }
    network->peer_store_at = core->is_stopping
                                 ? DBR_TIME_NEVER
                                 : dbr_time_add(now, DBR_PEER_CACHE_PEER_STORE_MS);
    if (!is_peer_store_due(core, now)) {
        return;
    }
    if (dbr_swarm_save_peer_store(core->swarm, &batch->peer_store, now) != 0) {
        dbr_buf_finish(&batch->peer_store); /* memory is short, so the next check does
                                               it */
        return;
    }
    network->peer_store_is_lost = false;
    network->peer_store_changes = dbr_swarm_peer_store_changes(core->swarm);
    network->peer_store_given = now;
}

static void try_later(struct dbr_core *core, const char *why, dbr_time now)
{
    struct dbr_peer_cache *network = core->peer_cache;
    network->at = dbr_time_add(now, DBR_PEER_CACHE_RETRY_MS);
    network->has_given_up = core->is_stopping;
    if (!network->has_failed) {
        network->has_failed = true;
        dbr_log(core->config.logger, DEBROS_LOG_WARN, MODULE,
                "the peer cache cannot be written to disk, the node tries again: %s",
                why);
    }
}

/* NULL: there is nothing to write, or memory is short. */
static struct dbr_peer_cache_job *next_job(struct dbr_core *core, dbr_time now)
{
    struct dbr_peer_cache *network = core->peer_cache;
    struct dbr_peer_cache_job *job = network->job;
    if (job != NULL) {
        network->job = NULL;
        return job;
    }
    job = dbr_peer_cache_job_create();
    if (job == NULL || gather(core->dht->link->dht, &job->changes) != 0) {
        dbr_peer_cache_job_destroy(job);
        try_later(core, "out of memory", now);
        return NULL;
    }
    gather_peer_store(core, &job->changes, now);
    job->changes.tables = dbr_buf_take(&network->tables);
    if (job->changes.n == 0 && job->changes.peer_store.len == 0 &&
        job->changes.tables.len == 0) {
        dbr_peer_cache_job_destroy(job);
        network->at = DBR_TIME_NEVER;
        return NULL;
    }
    return job;
}

static dbr_time due_at(const struct dbr_peer_cache *network)
{
    return network->job != NULL ? network->at
                                : dbr_time_min(network->at, network->peer_store_at);
}

void dbr_peer_cache_save_tables(struct dbr_core *core, struct dbr_buf *tables,
                                dbr_time now)
{
    struct dbr_peer_cache *network = core->peer_cache;
    dbr_buf_finish(&network->tables);
    network->tables = dbr_buf_take(tables);
    network->tables_are_lost = false;
    network->at = network->job == NULL ? now : network->at;
}

bool dbr_peer_cache_pump(struct dbr_core *core, dbr_time now)
{
    DBR_FAILPOINT("core.peer_cache.pump");
    struct dbr_peer_cache *network = core->peer_cache;
    if (!network->is_kept || network->is_writing || network->has_given_up) {
        return false;
    }
    if (network->at == DBR_TIME_NEVER && dbr_dht_has_rows(core->dht->link->dht)) {
        network->at =
            core->is_stopping ? now : dbr_time_add(now, DBR_PEER_CACHE_GATHER_MS);
    }
    if (due_at(network) > now) {
        return false;
    }
    struct dbr_peer_cache_job *job = next_job(core, now);
    if (job != NULL) {
        network->is_writing = true;
        dbr_core_job(core, DBR_JOB_PEER_CACHE, job);
    }
    return job != NULL;
}

void dbr_peer_cache_done(struct dbr_core *core, struct dbr_peer_cache_job *job,
                         dbr_time now)
{
    DBR_FAILPOINT("core.peer_cache.done");
    struct dbr_peer_cache *network = core->peer_cache;
    network->is_writing = false;
    if (job->is_lost) {
        dbr_dht_tell_rows_again(core->dht->link->dht);
        network->peer_store_is_lost = true;
        network->peer_store_at = now;
        network->tables_are_lost = true;
        dbr_wake(core, DBR_PART_TABLES);
    }
    if (job->status != 0) {
        network->job = job;
        try_later(core, job->detail.text, now);
        return;
    }
    if (network->has_failed) {
        network->has_failed = false;
        dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
                "the peer cache is on disk again");
    }
    dbr_peer_cache_job_destroy(job);
    /* Else until the pump looks for changes. */
    network->at = network->tables.len > 0 ? now : DBR_TIME_NEVER;
}

dbr_time dbr_peer_cache_deadline(const struct dbr_core *core)
{
    const struct dbr_peer_cache *network = core->peer_cache;
    bool is_idle = !network->is_kept || network->is_writing || network->has_given_up;
    return is_idle ? DBR_TIME_NEVER : due_at(network);
}

/* ---- The end --------------------------------------------------------------------- */

void dbr_peer_cache_stop(struct dbr_core *core, dbr_time now)
{
    /* The job has failed: try again. */
    core->peer_cache->at = core->peer_cache->peer_store_at = now;
}

bool dbr_peer_cache_is_saved(const struct dbr_core *core)
{
    const struct dbr_peer_cache *network = core->peer_cache;
    return !network->is_kept || network->has_given_up ||
           (!network->is_writing && network->job == NULL && network->tables.len == 0 &&
            network->peer_store_at == DBR_TIME_NEVER &&
            !dbr_dht_has_rows(core->dht->link->dht));
}

void dbr_peer_cache_finish(struct dbr_core *core)
{
    dbr_peer_cache_job_destroy(core->peer_cache->job);
    core->peer_cache->job = NULL;
    dbr_buf_finish(&core->peer_cache->tables);
}
