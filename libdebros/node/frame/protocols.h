/* The protocols of the node. core/parts.c has a row for each. */
#ifndef DBR_FRAME_PROTOCOLS_H
#define DBR_FRAME_PROTOCOLS_H

#define DBR_PROTOCOL_SQL_ID    "/debros/sql/1.0.0"
#define DBR_PROTOCOL_PUBSUB_ID "/debros/pubsub/1.0.0"
#define DBR_PROTOCOL_TABLES_ID "/debros/tables/1.0.0"

#define DBR_PROTOCOL_MESHSUB_ID(minor) "/meshsub/1." #minor ".0"

enum {
    DBR_PROTOCOL_RAFT,
    DBR_PROTOCOL_SQL,
    DBR_PROTOCOL_CLUSTER,
    DBR_PROTOCOL_SNAPSHOT,
    DBR_PROTOCOL_DHT,
    DBR_PROTOCOL_PUBSUB,
    DBR_PROTOCOL_MESHSUB_1_0,
    DBR_PROTOCOL_MESHSUB_1_1,
    DBR_PROTOCOL_MESHSUB_1_2,
    DBR_PROTOCOL_STAGING,
    DBR_PROTOCOL_GROUPS, /* only in a cluster with groups */
    DBR_PROTOCOL_RAFT_2, /* of the groups above 0 */
    DBR_PROTOCOL_SNAPSHOT_2,
    DBR_PROTOCOL_STAGING_2,
    DBR_PROTOCOL_TABLES, /* only in a cluster with groups */
    DBR_PROTOCOL_RPC,    /* only if the program accepts calls */
    DBR_PROTOCOL_CLOCK,
    DBR_PROTOCOL_STAMP,
    DBR_PROTOCOLS
};

#endif
