#include "group/lead.h"

#include <inttypes.h>

#include "group/internal.h"
#include "group/quorum.h"
#include "group/versions/sqlite_builds.h"

#define GAP_MS    1200U   /* between two looks at which it is fit */
#define FORGET_MS 600000U /* after a pause: the next one is short again */

/* It would keep the leadership, and no write would wait for it. */
static bool is_fit(const struct dbr_group *group,
                   const struct dbr_group_assignment *assignment, dbr_time now)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    const struct dbr_server *server = dbr_group_find(&status, assignment->number);
    struct dbr_disk_room room =
        dbr_consensus_room_of(group->consensus, assignment->number);
    return server != NULL && dbr_quorum_may_lead(group, server) &&
           dbr_quorum_reaches(group, &status, server, now) &&
           dbr_consensus_match_index(group->consensus, assignment->number) != 0 &&
           !dbr_consensus_lags(group->consensus, assignment->number) &&
           room.index + DBR_VOTERS_LAG_MAX >= group->applier.applied &&
           !dbr_disk_room_is_filled(&room) && !room.is_denied &&
           !dbr_repair_is_worse(group, assignment->number) &&
           dbr_sqlite_builds_is_ours(group, &assignment->peer);
}

/* The next leader would begin these again. */
static bool has_long_work(const struct dbr_group *group)
{
    struct dbr_transfer_progress snapshot;
    dbr_transfer_progress(group->transfer, &snapshot);
    return snapshot.out_total > 0 || dbr_sql_has_long_writes(group->sql);
}

void dbr_lead_look(struct dbr_group *group, const struct dbr_group_assignment *assignment,
                   dbr_time now)
{
    struct dbr_lead *lead = &group->lead;
    if (assignment->number == group->server || !is_fit(group, assignment, now)) {
        lead->fit_at = 0;
        return;
    }
    if (lead->server != assignment->number) {
        *lead = (struct dbr_lead){.server = assignment->number};
    }
    if (lead->fit_at == 0 || dbr_time_add(lead->fit_at, GAP_MS) < now) {
        lead->fit_since = now;
    }
    lead->fit_at = now;
    if (now < dbr_time_add(lead->fit_since, DBR_LEAD_CALM_MS) || now < lead->again_at ||
        has_long_work(group) ||
        dbr_consensus_transfer(group->consensus, assignment->number, now) != 0) {
        return;
    }
    bool repeats = lead->pause_ms != 0 && now < dbr_time_add(lead->again_at, FORGET_MS);
    lead->pause_ms = repeats ? 4 * lead->pause_ms : DBR_LEAD_PAUSE_MS;
    lead->pause_ms =
        lead->pause_ms < DBR_LEAD_PAUSE_MAX_MS ? lead->pause_ms : DBR_LEAD_PAUSE_MAX_MS;
    lead->again_at = dbr_time_add(now, lead->pause_ms);
    if (group->config.id == 0) {
        dbr_log(group->config.logger, DEBROS_LOG_INFO, "cluster",
                "a voter in the leader_zone leads from now on");
        return;
    }
    dbr_log(group->config.logger, DEBROS_LOG_INFO, "cluster",
            "replica %" PRIu64 " leads from now on, so that the leaders are spread",
            assignment->number);
}
