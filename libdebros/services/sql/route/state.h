/* The state of the router (sql/router.h), for the files of sql/ only. */
#ifndef DBR_SQL_ROUTE_STATE_H
#define DBR_SQL_ROUTE_STATE_H

#include "sql/activity/stats.h"
#include "sql/route/near.h"
#include "sql/route/own_writes.h"
#include "sql/route/pins.h"
#include "sql/route/routes.h"
#include "sql/router.h"

struct dbr_router {
    struct dbr_router_config config;
    bool holds;       /* see dbr_router_hold() */
    bool is_stopping; /* see deaths.h */

    /* See siblings.h. */
    struct dbr_list machines;           /* the oldest first: that of group 0 */
    struct dbr_sql_siblings *table;     /* those above group 0 */
    struct dbr_sibling_stream *streams; /* who has opened which */
    uint32_t n_replicas;                /* in `table` */
    dbr_sql_make_forwarder make_forwarder;
    void *maker_data;
    struct dbr_task *forwarders_task;

    /* The requests of all machines. */
    uint8_t client[DBR_SQL_CLIENT_SIZE];
    uint64_t last_seq;
    uint64_t last_id;
    struct dbr_list own;           /* local writes without an answer, the oldest first */
    struct dbr_pool requests;      /* those of namespaces */
    struct dbr_pool request_bytes; /* of the large ones of tenants */
    size_t n_calls;                /* of all loads */
    struct dbr_pins pins;
    struct dbr_sql_stats stats;

    /* Where a client sends them. Zeroed in a member. */
    struct dbr_routes routes;
    struct dbr_near near;
    struct dbr_own_writes own_writes;
    struct dbr_sql_reply *redirect; /* to be told */
    struct dbr_sql_reply *told;     /* its addresses are being looked at */
};

#endif
