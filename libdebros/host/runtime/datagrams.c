#include "runtime/datagrams.h"

#include <stdio.h>

#include "driver/udp.h"
#include "runtime/node.h"

void dbr_datagrams_routed(void *data, uint64_t conn, const struct dbr_path *path,
                          bool has_more)
{
    debros_node *node = data;
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_core_routed(node->core, conn, path, has_more, dbr_node_now(node));
    }
}

void dbr_datagrams_unreachable(void *data, const struct dbr_datagrams *sent, int reason,
                               const char *detail)
{
    debros_node *node = data;
    if (node->core != NULL) {
        (void)snprintf(node->dial_detail, sizeof(node->dial_detail), "%s", detail);
        dbr_core_unreachable(node->core, sent, reason, detail, dbr_node_now(node));
    }
}

dbr_time dbr_datagrams_leave(debros_node *node)
{
    const struct dbr_datagrams *datagrams;
    dbr_time now = dbr_loop_now();
    if (node->core == NULL) {
        return DBR_TIME_NEVER;
    }
    (void)dbr_core_leave(node->core, now);
    while ((datagrams = dbr_core_take_datagrams(node->core, now)) != NULL) {
        dbr_udp_send(node->loop, datagrams);
    }
    return dbr_core_leave(node->core, now);
}
