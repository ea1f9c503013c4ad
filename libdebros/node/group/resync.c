#include "group/resync.h"

#include "base/failpoint.h"
#include "consensus/consensus.h"
#include "group/applier.h"
#include "group/feature_level.h"
#include "group/internal.h"
#include "group/status.h"
#include "sql/sql.h"

#define PAUSE_MS 500u /* between two questions */

void dbr_resync_look(struct dbr_group *group, const struct dbr_apply_job *job,
                     dbr_time now)
{
    struct dbr_resync *resync = &group->resync;
    bool was_needed = resync->ns[0] != '\0';
    memcpy(resync->ns, job->resync, sizeof(resync->ns));
    memcpy(resync->why, job->differs, sizeof(resync->why));
    if (!was_needed) {
        resync->ask_at = now;
    }
}

void dbr_resync_answered(struct dbr_group *group, dbr_time now)
{
    group->resync.is_asking = false;
    group->resync.ask_at = dbr_time_add(now, PAUSE_MS);
}

/* Where nothing differs, only the leader looks after the pages. */
dbr_time dbr_resync_deadline(const struct dbr_group *group)
{
    const struct dbr_resync *resync = &group->resync;
    bool is_needed = resync->ns[0] != '\0' &&
                     group->feature_level.used >= DBR_FEATURE_PAGES &&
                     (resync->why[0] != '\0' || dbr_group_leads(group));
    return is_needed && !resync->is_asking && !group->is_stopping ? resync->ask_at
                                                                  : DBR_TIME_NEVER;
}

/* The only server, whose databases get no entry of an earlier term any more. */
static bool is_alone(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    struct dbr_consensus_progress progress;
    dbr_consensus_status(group->consensus, &status);
    dbr_consensus_progress(group->consensus, &progress);
    return status.n_servers == 1 && !status.changing && progress.term == status.term;
}

/* The right pages are the others': one of them has to lead. */
static void hand_over(struct dbr_group *group, dbr_time now)
{
    group->resync.ask_at = dbr_time_add(now, PAUSE_MS);
    if (is_alone(group)) {
        dbr_applier_job(group, DBR_APPLY_SKIP_LOST, 0, 0);
    } else if (dbr_consensus_transfer(group->consensus, 0, now) == 0) {
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
                "another member leads from now on: %s", group->resync.why);
    }
}

void dbr_resync_expire(struct dbr_group *group, dbr_time now)
{
    DBR_FAILPOINT("core.resync.ask");
    static const debros_statement statement = {.sql = DBR_COMMAND(DBR_CMD_IMAGE)};
    struct dbr_resync *resync = &group->resync;
    if (dbr_resync_deadline(group) > now) {
        return;
    }
    if (resync->why[0] != '\0' && dbr_group_leads(group)) {
        hand_over(group, now);
        return;
    }
    int err = dbr_sql_exec(group->sql, DBR_TOKEN_RESYNC, resync->ns, &statement, 1, NULL,
                           DBR_SQL_OF_NODE, dbr_time_add(now, DBR_GROUP_TIMEOUT_MS), now);
    resync->is_asking = err == 0;
    resync->ask_at = dbr_time_add(now, PAUSE_MS);
}
