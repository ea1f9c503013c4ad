/* The messages of /debros/groups/1.0.0: the cluster's id, and a row for some groups. A
 * member reports its replicas to the leader of group 0, and that leader reports the
 * groups with a fault. Each message replaces the one before it. */
#ifndef DBR_CLUSTER_GROUP_REPORT_H
#define DBR_CLUSTER_GROUP_REPORT_H

#include "base/buf.h"
#include "base/bytes.h"

#define DBR_GROUP_REPORT_MAX (1U << 20) /* bytes */

/* From good to bad. The numbers are on the wire. */
enum dbr_group_fault {
    DBR_FAULT_NONE,
    DBR_FAULT_UNKNOWN, /* also a fault that only a later version knows */
    DBR_FAULT_NEW,
    DBR_FAULT_MOVES,
    DBR_FAULT_LACKS_VOTER,
    DBR_FAULT_NO_LEADER,
    DBR_FAULT_NO_MAJORITY,
    DBR_FAULT_AWAY /* after a recovery of group 0; only the directory tells it */
};

struct dbr_group_row {
    uint32_t group;
    enum dbr_group_fault fault;
    bool leads;    /* only of a replica */
    uint64_t term; /* the same */
};

/* `report` begins with the cluster's id. */
void dbr_group_report_add(struct dbr_buf *report, const struct dbr_group_row *row);
/* False: it is malformed, or of another cluster. */
bool dbr_group_report_is_valid(debros_bytes report, debros_bytes cluster);
/* Takes the row at `*at`, which begins with 0. False: there are no more. */
bool dbr_group_report_next(struct dbr_group_row *out, debros_bytes report, size_t *at);

#endif
