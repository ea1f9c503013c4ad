#include "sql/write/lane_stage.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "consensus/commit_record.h"
#include "sql/internal.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

#define ROOM_AGAIN_MS       250U
#define ROOM_WAITS          12U          /* for room that comes back */
#define COMMIT_RECORD_BYTES (64U << 10U) /* its pages in the WAL */

/* What the changes that other lanes are sending take of each disk. */
static uint64_t bytes_of_others(const struct dbr_sql *sql)
{
    const struct dbr_list *list = &sql->writes->lanes.list;
    uint64_t bytes = 0;
    for (const struct dbr_list *item = list->next; item != list; item = item->next) {
        const struct dbr_lane *lane = DBR_LIST_ENTRY(item, struct dbr_lane, link);
        if (lane->state == DBR_LANE_STAGING && lane->offer.number != 0) {
            bytes += lane->job->write.need.bytes;
        }
    }
    return bytes;
}

/* The own disk has these bytes already. Voters that have not told their room check it
 * themselves, and the commit record checks all disks again. */
static bool fits(struct dbr_sql *sql, struct dbr_room_refusal *refusal,
                 enum dbr_room_rank rank, uint64_t bytes)
{
    struct dbr_room room;
    dbr_room_look(&room, sql->config.consensus, &sql->writes->debts);
    room.voters[0].disk.free_bytes += bytes;
    return dbr_room_fits(refusal, &room, rank, bytes) ||
           refusal->outlook == DBR_ROOM_NOT_KNOWN;
}

static enum dbr_offer_outcome offer(struct dbr_sql *sql, struct dbr_lane *lane,
                                    struct dbr_room_refusal *refusal, dbr_time now)
{
    DBR_FAILPOINT("sql.lane.offer");
    const struct dbr_job_write *write = &lane->job->write;
    enum dbr_room_rank rank =
        dbr_room_rank_of(write->batch.entry.transactions, &write->need);
    lane->again_at = dbr_time_add(now, ROOM_AGAIN_MS);
    if (!fits(sql, refusal, rank, write->need.bytes)) {
        bool waits =
            refusal->outlook != DBR_ROOM_LACKS && lane->room_waits++ < ROOM_WAITS;
        return waits ? DBR_OFFER_OPEN : DBR_OFFER_NO_ROOM;
    }
    if (!fits(sql, refusal, rank, write->need.bytes + bytes_of_others(sql))) {
        return DBR_OFFER_OPEN;
    }
    if (dbr_staging_offer(sql->config.staging, &write->staged, lane->run_ms, now) != 0) {
        return DBR_OFFER_FAILED;
    }
    lane->offer = write->staged.id;
    return DBR_OFFER_OPEN;
}

dbr_time dbr_lane_stage_due_at(const struct dbr_sql *sql, const struct dbr_lane *lane)
{
    if (lane->offer.number == 0) {
        return lane->again_at;
    }
    return dbr_staging_outcome(sql->config.staging, lane->offer, NULL) == DBR_OFFER_OPEN
               ? DBR_TIME_NEVER
               : 0;
}

enum dbr_offer_outcome dbr_lane_stage_step(struct dbr_sql *sql, struct dbr_lane *lane,
                                           struct dbr_room_refusal *refusal, dbr_time now)
{
    uint64_t server = 0;
    dbr_assert(lane->state == DBR_LANE_STAGING && dbr_lane_own(lane) != NULL);
    if (lane->offer.number == 0) {
        return offer(sql, lane, refusal, now);
    }
    enum dbr_offer_outcome outcome =
        dbr_staging_outcome(sql->config.staging, lane->offer, &server);
    if (outcome == DBR_OFFER_NO_ROOM) {
        dbr_room_explain_other(refusal, sql->config.consensus, server,
                               lane->job->write.need.bytes);
    }
    return outcome;
}

void dbr_lane_stage_end(struct dbr_sql *sql, struct dbr_stage_id *offer)
{
    if (offer->number != 0) {
        dbr_staging_end(sql->config.staging, *offer);
        *offer = (struct dbr_stage_id){0};
    }
}

bool dbr_lane_stage_mark(const struct dbr_sql *sql, const struct dbr_apply_job *job)
{
    struct dbr_consensus_status status;
    struct dbr_buf *data = &job->write.parts->data;
    struct dbr_buf marked = {0};
    dbr_assert(sql->writes->execution.offer.number != 0);
    dbr_consensus_status(sql->config.consensus, &status);
    dbr_commit_record_encode(&marked, &(struct dbr_commit_record){
                                          .number = sql->writes->execution.offer.number,
                                          .committed = status.commit_index});
    dbr_buf_add(&marked, data->data, data->len);
    dbr_buf_finish(data);
    *data = marked;
    return !data->failed && status.term == sql->writes->execution.offer.term;
}

struct dbr_room_need dbr_lane_stage_need(const struct dbr_apply_job *job)
{
    uint64_t bytes = COMMIT_RECORD_BYTES;
    for (const struct dbr_apply_part *p = job->write.parts; p != NULL; p = p->next) {
        bytes += p->data.len;
    }
    return (struct dbr_room_need){
        .bytes = bytes,
        .growth = job->write.need.growth < bytes ? job->write.need.growth : bytes};
}
