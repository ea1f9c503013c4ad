#include "core/ns_sweep.h"

#include "base/alloc.h"
#include "cluster/tenancy.h"
#include "core/frame.h"
#include "core/operations.h"
#include "core/request.h"
#include "core/requests.h"
#include "directory/state.h"
#include "group/status.h"
#include "membership/tenants.h"

#define LOOK_MS      10000
#define ERASURES_MAX 16 /* that one look begins */

/* It runs like the request of a peer that has left. Without memory, the next look tries
 * again. */
static void erase(struct dbr_core *core, const char *name, dbr_time now)
{
    struct dbr_request *request = dbr_calloc(1, sizeof(*request));
    struct dbr_operation *op = dbr_operation_create(
        core, DBR_OPERATION_REQUEST, dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS));
    if (request == NULL || op == NULL ||
        (request->target = dbr_arena_strdup(&request->arena, name)) == NULL) {
        dbr_operation_destroy(core, op);
        dbr_free(request);
        return;
    }
    request->type = DBR_REQUEST_NS_DROP;
    request->number = DBR_DROP_ERASE_IF_DUE;
    op->request = request;
    op->caller.peer = core->self;
    op->stream = DBR_OPERATION_NO_LISTENER;
    dbr_request_run(core, op, now);
}

dbr_time dbr_ns_sweep_deadline(const struct dbr_core *core)
{
    return core->tenants->sweep_at;
}

void dbr_ns_sweep_expire(struct dbr_core *core, dbr_time now)
{
    size_t n = 0;
    if (now < core->tenants->sweep_at) {
        return;
    }
    core->tenants->sweep_at = DBR_TIME_NEVER;
    for (const struct dbr_access_namespace *ns = core->access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (ns->dropped == 0 && ns->erasing == 0) {
            continue;
        }
        core->tenants->sweep_at = dbr_time_add(now, LOOK_MS);
        bool is_due = ns->erasing != 0 ||
                      ns->dropped + DBR_UNDROP_S <= (uint64_t)core->wall_ms / 1000;
        /* Its group may know that it has come back. */
        const struct dbr_directory_group *group =
            dbr_directory_find(&core->directory->table, ns->group);
        is_due = is_due && (ns->group == 0 || (group != NULL && !group->is_away));
        if (is_due && !core->is_stopping && dbr_group_leads(core->group) &&
            n++ < ERASURES_MAX) {
            erase(core, ns->name, now);
        }
    }
}
