/* The DHT as a part of the node. */
#ifndef DBR_DISCOVERY_DHT_PART_H
#define DBR_DISCOVERY_DHT_PART_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "dht/link/link.h"
#include "frame/operations.h"

struct dbr_core;

struct dbr_dht_part {
    struct dbr_dht_link *link; /* MEMBER */
    bool wall_is_old;          /* it has not received core->wall_ms yet */
    uint64_t put_version;      /* of the last value that this node signed */
};

int dbr_dht_part_create(struct dbr_core *core, dbr_time now);
void dbr_dht_part_destroy(struct dbr_core *core);
/* True: the event concerns only the DHT. */
bool dbr_dht_part_event(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now);
void dbr_dht_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                         dbr_time now);
/* Also while the part sleeps, so that its next input finds the right time. */
void dbr_dht_part_tell_wall(struct dbr_core *core, dbr_time now);
/* Waits for the lookup that has the token of `op`. The end of `op` cancels it. */
void dbr_dht_part_await(struct dbr_operation *op, dbr_lookup_cb found);
bool dbr_dht_part_pump(struct dbr_core *core, dbr_time now);
dbr_time dbr_dht_part_deadline(const struct dbr_core *core);
void dbr_dht_part_expire(struct dbr_core *core, dbr_time now);

#endif
