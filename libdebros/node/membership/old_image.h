/* An image from the time when a member was the only voter elects itself. It would serve
 * old data, and take writes that the cluster never gets. The members that have joined
 * since are strangers to it, so it cannot take their word. But it can take its own.
 *
 * So the servers of group 0 hold a stamp of the oldest member, which may have been
 * alone. They show it on each new connection, and change it for a newer one. A sole voter
 * with an older configuration than that of its stamp leads no group any more. Its own
 * writes and restarts do not change that.
 *
 * Nothing is stored. So an operator can stop all members, and go back to any image. */
#ifndef DBR_MEMBERSHIP_OLD_IMAGE_H
#define DBR_MEMBERSHIP_OLD_IMAGE_H

#include "base/clock.h"
#include "cluster/members/stamp.h"
#include "multi/peer_id.h"

#define DBR_OLD_IMAGE_TEXT                                                               \
    "the folder of this node is an old copy: %s has proven that the cluster went on "    \
    "after it, so this node leads no more; stop it, keep the folder, and replace it "    \
    "like a lost member: run `debros cluster doctor` on a newer one"

struct dbr_core;
struct dbr_swarm_event;

struct dbr_old_image {
    uint64_t proven_index; /* the highest of the stamps that it was shown */
    struct dbr_peer_id proven_by;
    /* Of a holder: */
    struct dbr_peer_id oldest;
    uint64_t configuration_index; /* its own, at the last look; 0: it is no holder */
    uint8_t stamp[DBR_STAMP_MAX];
    size_t len;
    uint64_t stream; /* of the open question; 0: none */
    dbr_time ask_at;
};

int dbr_old_image_create(struct dbr_core *core, dbr_time now);
/* After a change of the role, the servers or the table. It can set
 * dbr_group_commons.is_old_image. */
void dbr_old_image_look(struct dbr_core *core, dbr_time now);
/* A peer has a new connection. */
void dbr_old_image_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                              dbr_time now);
void dbr_old_image_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                          dbr_time now);
dbr_time dbr_old_image_deadline(const struct dbr_core *core);
void dbr_old_image_expire(struct dbr_core *core, dbr_time now);

#endif
