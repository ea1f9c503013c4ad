/* The requests of the public API and of peers: chooses where each one runs. */
#include "core/requests.h"

#include "access/access.h"
#include "base/exhaustion.h"
#include "client/client.h"
#include "client/client_requests.h"
#include "client/client_route.h"
#include "core/request_kinds.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/wake.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "requests/peer_requests.h"
#include "sessions/tx/transaction.h"

/* The others serve a removed member no longer, so the request would wait for its timeout.
 * Clients are sent away when they say hello. */
static bool is_cut_off(const struct dbr_core *core, const struct dbr_operation *op)
{
    if (op->stream != 0 || !(op->row->reads || op->row->writes) ||
        !dbr_group_is_cut_off(core)) {
        return false;
    }
    return op->row->writes || op->request->level != DEBROS_NONE ||
           core->access->has_groups || !dbr_group_has_replica(core->group);
}

/* When a resource is missing, the leader transfers its role. Until then, or if no other
 * member can take over, no entry would become durable. */
static void run_here(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request_kind *kind = op->row;
    char why[DBR_SHORTAGE_REFUSAL];
    if (is_cut_off(core, op)) {
        dbr_transaction_refuse_call(core, op, now);
        dbr_operation_done(core, op, DEBROS_EUNREACHABLE, DBR_MEMBER_IS_REMOVED, now);
    } else if (kind->writes && core->short_of != 0 && dbr_group_leads(core->group)) {
        int err = dbr_exhaustion_refuse(why, core->short_of, "the leader");
        op->request->reason = dbr_exhaustion_reason(err);
        dbr_operation_done(core, op, err, why, now);
    } else {
        if (kind->needs_seen && op->seen == 0) {
            dbr_operation_see(op, core->access->index);
        }
        kind->run(core, op, now);
    }
}

void dbr_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request_kind *kind = dbr_request_kind(op->request->type);
    debros_detail detail = {{0}};
    bool needs_cluster = kind->is_remote || kind->run != dbr_peer_request_dial;
    op->row = kind;
    if (!kind->wakes_exactly) {
        dbr_wake_all(core);
    }
    if (core->client->is_refused && needs_cluster) {
        dbr_transaction_refuse(core, op->request->tx);
        dbr_operation_done(core, op, DEBROS_EACCES, dbr_client_refusal, now);
        return;
    }
    if (core->config.mode != DBR_CORE_CLIENT || !kind->is_remote) {
        run_here(core, op, now);
        return;
    }
    int err = kind->prepare != NULL ? kind->prepare(core, op, &detail) : 0;
    if (err != 0) {
        dbr_operation_done(core, op, err, detail.text, now);
    } else {
        dbr_client_forward(core, op, now);
    }
}
