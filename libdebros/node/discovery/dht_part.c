/* The hash table as a part of the node. Its link to the swarm does nearly everything;
 * here is only what needs the core. */
#include "discovery/dht_part.h"

#include "base/check.h"
#include "dht/dht.h"
#include "dht/link/link.h"
#include "discovery/peer_cache.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "frame/wake.h"
#include "swarm/swarm.h"

int dbr_dht_part_create(struct dbr_core *core, dbr_time now)
{
    struct dbr_dht_link_config config = {
        .swarm = core->swarm,
        .protocol = DBR_PROTOCOL_DHT,
        .protocol_id = core->config.dht_protocol,
        .open = core->config.open,
        .identity = core->config.identity,
        .wall_ms = (uint64_t)core->wall_ms,
    };
    dbr_dht_link_limits_default(&config.limits);
    dbr_dht_limits_default(&config.dht);
    if (!core->config.open) {
        /* Members are known by their keys, so the limits for IP groups are off: all
         * members may be in one network, and all of them may be closest to a key. */
        config.dht.table.per_group = 0;
        config.dht.table.per_group_bucket = 0;
        config.dht.query.per_group = 0;
        /* A member stores for all of its clients, and a refused record waits long. */
        config.dht.records.puts_per_s = 0;
    }
    return dbr_dht_link_create(&core->dht->link, &config, core->rng, now);
}

void dbr_dht_part_destroy(struct dbr_core *core)
{
    dbr_peer_cache_finish(core);
    dbr_dht_link_destroy(core->dht->link);
}

bool dbr_dht_part_event(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now)
{
    if (core->dht->link == NULL || !dbr_dht_link_swarm(core->dht->link, event, now)) {
        return false;
    }
    dbr_dht_part_pump(core, now);
    return true;
}

void dbr_dht_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                         dbr_time now)
{
    (void)dbr_dht_link_swarm(core->dht->link, event, now);
    (void)dbr_dht_part_pump(core, now);
}

void dbr_dht_part_tell_wall(struct dbr_core *core, dbr_time now)
{
    if (core->dht->wall_is_old) {
        core->dht->wall_is_old = false;
        dbr_dht_set_wall(core->dht->link->dht, (uint64_t)core->wall_ms, now);
    }
}

static void cancel_lookup(struct dbr_core *core, struct dbr_operation *op)
{
    if (op->state == DBR_OPERATION_LOOKING) {
        dbr_wake_all(core);
        dbr_dht_cancel(core->dht->link->dht, op->token);
    }
}

void dbr_dht_part_await(struct dbr_operation *op, dbr_lookup_cb found)
{
    dbr_assert(op->finish == NULL || op->finish == cancel_lookup);
    op->state = DBR_OPERATION_LOOKING;
    op->found = found;
    op->finish = cancel_lookup;
}

bool dbr_dht_part_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_dht_event event;
    bool busy = false;
    while (dbr_dht_link_poll(core->dht->link, &event, now)) {
        busy = true;
        struct dbr_operation *op = event.type == DBR_DHT_EVENT_DONE
                                       ? dbr_operation_find(core, event.token)
                                       : NULL;
        if (op != NULL && op->state == DBR_OPERATION_LOOKING) {
            op->state = DBR_OPERATION_RUNNING;
            op->found(core, op, &event, now);
        }
    }
    return busy;
}

dbr_time dbr_dht_part_deadline(const struct dbr_core *core)
{
    return dbr_dht_link_deadline(core->dht->link);
}

void dbr_dht_part_expire(struct dbr_core *core, dbr_time now)
{
    dbr_dht_link_expire(core->dht->link, now);
}
