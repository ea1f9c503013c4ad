#include "requests/groups/placement_requests.h"

#include <inttypes.h>

#include "base/detail.h"
#include "cluster/group_end.h"
#include "cluster/members/names.h"
#include "cluster/placement/rows.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/peer_requests.h"

#define REPLACE_MIN_MS 1000U

static int check_setting(const struct dbr_request *r, debros_detail *why)
{
    if (strcmp(r->subject, "groups") == 0) {
        return r->number <= 1 ? 0
                              : dbr_detail_set(why, DEBROS_EINVAL,
                                               "groups cannot be %" PRIu64
                                               ": use 1 for auto, or 0 for off",
                                               r->number);
    }
    if (strcmp(r->subject, "leader_zone") == 0) {
        return r->number == 0 ? dbr_name_check("leader_zone", r->note, why)
                              : dbr_detail_set(why, DEBROS_EINVAL,
                                               "leader_zone cannot be the number %" PRIu64
                                               ": give the zone as a text",
                                               r->number);
    }
    if (strcmp(r->subject, "replace_after") != 0) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "\"%.64s\" is not a setting of the cluster: use groups, "
                              "replace_after or leader_zone, or the name of a namespace",
                              r->subject);
    }
    return r->number == 0 || (r->number >= REPLACE_MIN_MS && r->number <= UINT32_MAX)
               ? 0
               : dbr_detail_set(why, DEBROS_EINVAL,
                                "replace_after cannot be %" PRIu64
                                " ms: use 1 second to 49 days, or 0 for 5 minutes",
                                r->number);
}

void dbr_placement_request_set(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    debros_detail why;
    int err = check_setting(r, &why);
    if (err != 0) {
        dbr_operation_done(core, op, err, why.text, now);
        return;
    }
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    if (strcmp(r->subject, "groups") == 0) {
        dbr_placement_set_auto(&commands, r->number != 0);
    } else if (strcmp(r->subject, "leader_zone") == 0) {
        dbr_placement_set_leader_zone(&commands, r->note);
    } else {
        dbr_placement_set_replace_after(&commands, r->number);
    }
    (void)dbr_operation_propose(core, op, &commands, now);
}

void dbr_placement_request_move(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    struct dbr_peer_id from;
    struct dbr_peer_id to;
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    debros_detail why;
    int err = r->number != 0 ? dbr_peer_request_member(&from, core, r->subject, &why)
                             : dbr_detail_set(&why, DEBROS_EINVAL,
                                              "group 0 chooses its members itself: name "
                                              "another one from `debros group list`");
    err = err != 0 ? err : dbr_peer_request_member(&to, core, r->note, &why);
    if (err != 0) {
        dbr_operation_done(core, op, err, why.text, now);
        return;
    }
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    dbr_placement_request(&commands, r->number, dbr_peer_id_text(&from, ids[0]),
                          dbr_peer_id_text(&to, ids[1]));
    (void)dbr_operation_propose(core, op, &commands, now);
}

void dbr_placement_request_end(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now)
{
    struct dbr_commands commands;
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    dbr_group_end_named(&commands, op->request->number, op->request->want != 0);
    (void)dbr_operation_propose(core, op, &commands, now);
}
