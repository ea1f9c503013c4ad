#include "group/resync.h"

#include "base/failpoint.h"
#include "consensus/consensus.h"
#include "group/applier.h"
#include "group/feature_level.h"
#include "group/internal.h"
#include "group/status.h"
#include "sql/sql.h"
#include "staging/staging.h"
#include "transfer/transfer.h"

#define PAUSE_MS 500u /* between two questions */
/* A replica waits so long for a snapshot. A lost offer comes again before that. */
#define WAIT_MS      15000U
#define STAGES_SHARE 10U /* this part of the time counts while it waits for stages */
#define IMAGES       10U /* questions for an image, until it tries a snapshot again */

void dbr_resync_look(struct dbr_group *group, const struct dbr_apply_job *job,
                     dbr_time now)
{
    struct dbr_resync *resync = &group->resync;
    bool was_needed = resync->ns[0] != '\0';
    bool is_repaired = resync->why[0] != '\0' && job->differs[0] == '\0';
    memcpy(resync->ns, job->resync, sizeof(resync->ns));
    memcpy(resync->why, job->differs, sizeof(resync->why));
    if (!was_needed) {
        resync->ask_at = now;
    }
    if (job->type == DBR_APPLY_RESTORE && resync->n_restores > 0) {
        resync->n_restores--;
    }
    if (is_repaired) {
        /* If it differs again, the sum that the leader keeps may be wrong. Only an image
         * makes all members count theirs. */
        resync->images_left = job->type == DBR_APPLY_RESTORE ? IMAGES : 0;
        resync->waited_ms = 0;
        dbr_consensus_refetch(group->consensus, false);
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
    bool is_needed =
        resync->ns[0] != '\0' && group->feature_level.used >= DBR_FEATURE_PAGES &&
        (resync->why[0] != '\0' || (!resync->is_asking && dbr_group_leads(group)));
    return is_needed && !group->is_stopping ? resync->ask_at : DBR_TIME_NEVER;
}

/* The voters take turns. Else two that differ could choose each other for ever. */
static uint64_t next_voter(struct dbr_group *group)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        size_t turn = group->resync.turn++ % status.n_servers;
        uint64_t id = status.servers[turn].id;
        if (id != group->server && status.servers[turn].role == DBR_SERVER_VOTER &&
            dbr_consensus_match_index(group->consensus, id) != 0 &&
            !dbr_consensus_lags(group->consensus, id)) {
            return id;
        }
    }
    return 0;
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
static bool hand_over(struct dbr_group *group, dbr_time now)
{
    if (is_alone(group)) {
        dbr_applier_job(group, DBR_APPLY_SKIP_LOST, 0, 0);
        return false;
    }
    if (dbr_consensus_transfer(group->consensus, next_voter(group), now) != 0) {
        return false;
    }
    dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
            "another member leads from now on: %s", group->resync.why);
    return true;
}

/* A staged image takes as long as its transfer, and a deadline would cancel it. */
static void ask_for_image(struct dbr_group *group, dbr_time now)
{
    static const debros_statement statement = {.sql = DBR_COMMAND(DBR_CMD_IMAGE)};
    struct dbr_resync *resync = &group->resync;
    dbr_time deadline = group->feature_level.used >= DBR_FEATURE_STAGED
                            ? DBR_TIME_NEVER
                            : dbr_time_add(now, DBR_GROUP_TIMEOUT_MS);
    int err = dbr_sql_exec(group->sql, DBR_TOKEN_RESYNC, resync->ns, &statement, 1, NULL,
                           DBR_SQL_OF_NODE, deadline, now);
    resync->is_asking = err == 0;
    resync->images_left -= resync->images_left > 0;
}

/* The log may count on staged pages, and a snapshot would drop them. So it is asked for
 * between two stages. */
static void ask_for_snapshot(struct dbr_group *group)
{
    struct dbr_resync *resync = &group->resync;
    struct dbr_consensus_status status;
    struct dbr_consensus_progress progress;
    struct dbr_transfer_progress transfer;
    dbr_consensus_status(group->consensus, &status);
    dbr_consensus_progress(group->consensus, &progress);
    dbr_transfer_progress(group->transfer, &transfer);
    bool leads = status.role == DBR_CONSENSUS_LEADER;
    if ((status.leader == 0 && !leads) || resync->n_restores > 0 ||
        (progress.is_offered && transfer.in_missing == 0)) {
        return;
    }
    if (progress.is_restoring || leads) {
        resync->waited_ms += PAUSE_MS;
    } else if (dbr_staging_is_idle(group->staging)) {
        dbr_consensus_refetch(group->consensus, true);
    } else {
        resync->waited_ms += PAUSE_MS / STAGES_SHARE;
    }
    if (resync->waited_ms >= WAIT_MS) {
        resync->waited_ms = 0;
        resync->images_left = IMAGES;
        dbr_consensus_refetch(group->consensus, false);
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
                "no snapshot has repaired the namespace %s: the leader is asked to send "
                "its pages to all members",
                resync->ns);
    }
}

void dbr_resync_expire(struct dbr_group *group, dbr_time now)
{
    DBR_FAILPOINT("core.resync.ask");
    struct dbr_resync *resync = &group->resync;
    bool differs = resync->why[0] != '\0';
    if (dbr_resync_deadline(group) > now) {
        return;
    }
    resync->ask_at = dbr_time_add(now, PAUSE_MS);
    bool is_staged = group->feature_level.used >= DBR_FEATURE_STAGED;
    /* If all members differ, this one may lead at each look: it asks the next leader. */
    if (differs && dbr_group_leads(group) && (!hand_over(group, now) || !is_staged)) {
        return;
    }
    if (resync->is_asking) {
        return;
    }
    if (differs && is_staged && resync->images_left == 0) {
        ask_for_snapshot(group);
    } else {
        ask_for_image(group, now);
    }
}
