/* The members of the cluster, from its tables, and the connections that follow from
 * them. */
#ifndef DBR_MEMBERSHIP_MEMBERSHIP_H
#define DBR_MEMBERSHIP_MEMBERSHIP_H

#include <stdbool.h>

#include "base/clock.h"
#include "cluster/members/members.h"
#include "membership/introductions.h"
#include "membership/removed_voters.h"

struct dbr_core;
struct dbr_sql_reply;

struct dbr_access;

/* Pub/sub stands above this folder, and must act before it sends its next message. */
struct dbr_membership_listener {
    void (*members_changed)(struct dbr_core *core, dbr_time now);
    void (*rights_changed)(struct dbr_core *core, const struct dbr_access *old,
                           dbr_time now);
    void (*classes_changed)(struct dbr_core *core); /* of the connected peers */
    void (*namespace_dropped)(struct dbr_core *core, const char *name);
};

struct dbr_membership {
    const struct dbr_membership_listener *listener;
    const struct dbr_directory *directory; /* that of directory/state.h */
    bool has_removed; /* a live assignment in it is that of a removed member */
    struct dbr_members members;
    uint64_t index; /* of group 0, which `members` has */
    uint64_t start_index; /* the last one of its log, at the start */
    struct dbr_removed_voters removed_voters;
    struct dbr_introductions introductions;
    bool is_known;
    bool is_looking;
    bool reads_replica; /* in its own replica, and not at the leader */
    bool reads_access; /* that query reads the access table too */
    /* The leader of group 0 sends the tables and their changes. Then `look_at` is for
     * directory/tables_follower.h. */
    bool is_fed;
    dbr_time fed_until; /* when that has last ended; 0: never */
    uint64_t fed_index; /* of the last tables that came this way */
    dbr_time look_at; /* when to read the table again; NEVER: not needed */
};

void dbr_membership_start(struct dbr_core *core, dbr_time now);
void dbr_membership_changed(struct dbr_core *core, dbr_time now); /* read the table
                                                                     again */
void dbr_membership_loaded(struct dbr_core *core, const struct dbr_sql_reply *reply,
                           dbr_time now);
/* Takes the rows of dbr_members_access_query as of `index`. */
void dbr_membership_take(struct dbr_core *core, const debros_result *rows, uint64_t index,
                         dbr_time now);
/* Keeps connections with the right members after a change of the group or the table. */
void dbr_membership_keep(struct dbr_core *core, dbr_time now);
dbr_time dbr_membership_deadline(const struct dbr_core *core);
void dbr_membership_expire(struct dbr_core *core, dbr_time now);

#endif
