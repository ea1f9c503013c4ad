/* The first steps of the removals and of CAN_STOP: whom does the target name? These
 * requests need the newest tables, and those also have the removed members. */
#ifndef DBR_REQUESTS_MEMBERS_ROSTER_H
#define DBR_REQUESTS_MEMBERS_ROSTER_H

#include "cluster/members/names.h"
#include "requests/survey.h"

#define DBR_ROSTER_NAMED_MAX 64

typedef void (*dbr_roster_step)(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now);

struct dbr_named_member {
    struct dbr_peer_id peer;
    char label[DBR_LABEL_SIZE];
    bool is_listed;
    bool is_removed; /* it has a row in `removals` */
};

/* It is in the arena of the request, which points to it. */
struct dbr_roster {
    struct dbr_named_member named[DBR_ROSTER_NAMED_MAX];
    size_t n_named; /* at least 1 */
    uint32_t n_members;
    bool has_groups;
    dbr_time since;    /* the first read; or what the request sets */
    dbr_time deadline; /* of the request, during a pause */
    dbr_roster_step then;
    /* The question of a removal to the leader, and its answer. */
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_survey survey;
    int verdict;
    debros_detail why;
};

/* Fills request->roster, also again. An error ends the request; else `then` follows. */
void dbr_roster_read(struct dbr_core *core, struct dbr_operation *op,
                     dbr_roster_step then, dbr_time now);
/* `then` follows after a moment. False: it would be later than `patience_ms` after
 * `since`, or too late for the request. */
bool dbr_roster_pause(struct dbr_core *core, struct dbr_operation *op,
                      uint32_t patience_ms, dbr_roster_step then, dbr_time now);

#endif
