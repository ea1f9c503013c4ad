#include "requests/groups/group_requests.h"

#include "cluster/groups.h"
#include "cluster/listings.h"
#include "cluster/partitions.h"
#include "directory/loads.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "membership/membership.h"
#include "requests/partitions/ns_partitions.h"
#include "requests/system_requests.h"

static void tell_group(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    debros_value ns = dbr_sql_text(op->request->target);
    if (op->request->sql->status != 0) {
        op->request->reason = op->request->sql->reason;
        dbr_operation_done(core, op, DEBROS_ETIMEDOUT, DBR_GROUP_IS_NOT_OPEN, now);
        return;
    }
    op->then = dbr_operation_sql_done;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_listing_group, &ns, 1}, now);
}

static void wait_for_partitions(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now)
{
    if (op->request->sql->status != 0 || op->request->partitions == 0) {
        tell_group(core, op, now);
        return;
    }
    op->then = tell_group;
    dbr_ns_partitions_wait(core, op, now);
}

/* A read of the namespace waits until its group is open. */
static void wait_for_group(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (op->request->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    op->has_committed = true;
    op->then = wait_for_partitions;
    dbr_operation_query(core, op, op->request->target,
                        (debros_statement){.sql = "SELECT 1"}, now);
}

void dbr_group_request_create(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now)
{
    struct dbr_commands commands;
    const struct dbr_request *r = op->request;
    uint32_t max = dbr_groups_max(&core->membership->members, core->config.voters);
    if (!dbr_system_request_has_new_name(core, op, now) ||
        !dbr_ns_partitions_are_possible(core, op, now)) {
        return;
    }
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    if (r->partitions != 0) {
        dbr_partitions_create(&commands, r->target, r->partitions, r->number, max);
    } else {
        if (r->number == DEBROS_ANY_GROUP) {
            dbr_loads_suggest(&commands, core, op);
        }
        dbr_groups_place_namespace(&commands, r->target, r->number, max);
        dbr_system_request_add_namespace(&commands, core, r->target);
    }
    op->then = wait_for_group;
    (void)dbr_operation_propose(core, op, &commands, now);
}
