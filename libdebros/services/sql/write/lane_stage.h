/* The state STAGING of a lane (lane.h): the statements have changed more pages than the
 * log should carry, and the store has prepared them. The leader checks the room of the
 * voters, and offers the pages (staging/staging.h). Nothing here ends a request. */
#ifndef DBR_SQL_WRITE_LANE_STAGE_H
#define DBR_SQL_WRITE_LANE_STAGE_H

#include "sql/write/lane.h"
#include "sql/write/room.h"
#include "staging/staging.h"

/* When dbr_lane_stage_step() can do something. */
dbr_time dbr_lane_stage_due_at(const struct dbr_sql *sql, const struct dbr_lane *lane);
/* After NO_ROOM, `refusal` says why. */
enum dbr_offer_outcome dbr_lane_stage_step(struct dbr_sql *sql, struct dbr_lane *lane,
                                           struct dbr_room_refusal *refusal,
                                           dbr_time now);
/* Ends the offer, if there is one. No commit record of it may be proposed afterwards. */
void dbr_lane_stage_end(struct dbr_sql *sql, struct dbr_stage_id *offer);
/* Puts the head of a commit record before the first entry of the job. False: out of
 * memory, or the term of the offer is over. */
bool dbr_lane_stage_mark(const struct dbr_sql *sql, const struct dbr_apply_job *job);
/* What the commit record itself needs. The disks have the staged pages already. */
struct dbr_room_need dbr_lane_stage_need(const struct dbr_apply_job *job);

#endif
