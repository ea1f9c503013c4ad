#include "group/resync.h"

#include "base/failpoint.h"
#include "consensus/consensus.h"
#include "consensus/faults.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/status.h"
#include "group/versions/feature_level.h"
#include "sql/sql.h"
#include "staging/staging.h"
#include "transfer/transfer.h"

#define PAUSE_MS 500u /* between two questions */
/* A replica waits so long for a snapshot. A lost offer comes again before that. */
#define WAIT_MS      15000U
#define STAGES_SHARE 10U /* this part of the time counts while it waits for stages */
#define IMAGES       10U /* questions for an image, until it tries a snapshot again */
#define DAMAGED_RATE 8U  /* the time counts so often if the leader has a damaged page */
#define DOUBLINGS    6U  /* of the pause between two questions for an image */
#define SETTLE_MS    1000U /* a leader with a fault hands over in this time, if it can */
#define TRY_MS       5000U /* for the repair by pages, */
#define TRY_STEP_MS  20U

void dbr_resync_look(struct dbr_group *group, const struct dbr_apply_job *job,
                     dbr_time now)
{
    const struct dbr_store_report *report = &job->report;
    struct dbr_resync *resync = &group->resync;
    bool was_needed = resync->ns[0] != '\0';
    bool is_repaired = resync->why[0] != '\0' && report->differs[0] == '\0';
    if (job->type == DBR_APPLY_MEASURE || resync->why[0] == '\0') {
        memcpy(resync->next, report->resync, sizeof(resync->next));
    }
    if (job->type != DBR_APPLY_MEASURE && strcmp(resync->why, report->differs) != 0) {
        dbr_repair_look_now(group);
    }
    memcpy(resync->ns, report->resync, sizeof(resync->ns));
    memcpy(resync->why, report->differs, sizeof(resync->why));
    if (!was_needed) {
        resync->ask_at = now;
    }
    if (job->type == DBR_APPLY_RESTORE && resync->n_restores > 0) {
        resync->n_restores--;
    }
    if (is_repaired) {
        resync->images_left = resync->waited_ms = resync->tried_ms = resync->faults = 0;
        dbr_consensus_refetch(group->consensus, false);
    }
}

void dbr_resync_answered(struct dbr_group *group, dbr_time now)
{
    struct dbr_resync *resync = &group->resync;
    uint32_t n_differing = group->repair.damage.n_differing;
    resync->is_asking = false;
    resync->ask_at = dbr_time_add(now, PAUSE_MS);
    if (n_differing == 0) {
        return;
    }
    resync->turn++;
    dbr_repair_look_now(group);
    if (resync->leader_faults != 0) {
        unsigned n = resync->n_in_vain++ / n_differing;
        resync->image_at = dbr_time_add(now, PAUSE_MS << (n < DOUBLINGS ? n : DOUBLINGS));
    }
}

/* Without _system it is not known. An older leader offers no snapshot, and is then asked
 * for an image. */
static uint32_t level_of(const struct dbr_group *group)
{
    return !dbr_level_is_set(group->feature_level.used) && dbr_group_lacks_system(group)
               ? DBR_LEVEL_WITHOUT_SYSTEM
               : group->feature_level.used;
}

/* Where nothing differs, only the leader looks after the pages. */
dbr_time dbr_resync_deadline(const struct dbr_group *group)
{
    const struct dbr_resync *resync = &group->resync;
    bool is_needed =
        resync->ns[0] != '\0' && dbr_level_replicates_pages(level_of(group)) &&
        (resync->why[0] != '\0' || (!resync->is_asking && dbr_group_leads(group)));
    return is_needed && !group->is_stopping ? resync->ask_at : DBR_TIME_NEVER;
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

/* A staged image takes as long as its transfer, and a deadline would cancel it. */
static void ask_for_image(struct dbr_group *group, const char *ns, dbr_time now)
{
    static const debros_statement statement = {.sql = DBR_COMMAND(DBR_CMD_IMAGE)};
    struct dbr_resync *resync = &group->resync;
    dbr_time deadline = dbr_level_stages_changes(group->feature_level.used)
                            ? DBR_TIME_NEVER
                            : dbr_time_add(now, DBR_GROUP_TIMEOUT_MS);
    int err = dbr_sql_exec(group->sql, DBR_TOKEN_RESYNC, ns, &statement, 1, NULL,
                           DBR_SQL_OF_NODE, deadline, now);
    resync->is_asking = err == 0;
    resync->images_left -= resync->images_left > 0 && resync->leader_faults == 0;
}

/* The log may count on staged pages, and a snapshot would drop them. So it is asked for
 * between two stages. */
static void ask_for_snapshot(struct dbr_group *group)
{
    struct dbr_resync *resync = &group->resync;
    struct dbr_consensus_progress progress;
    struct dbr_transfer_progress transfer;
    dbr_consensus_progress(group->consensus, &progress);
    dbr_transfer_progress(group->transfer, &transfer);
    if (progress.is_offered && transfer.in_missing == 0) {
        return;
    }
    if (progress.is_restoring) {
        resync->waited_ms += PAUSE_MS * (resync->leader_faults != 0 ? DAMAGED_RATE : 1);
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

/* After a change, the questions begin anew. False: no leader is heard. */
static bool look_at_leader(struct dbr_group *group, dbr_time now)
{
    struct dbr_resync *resync = &group->resync;
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    uint32_t faults = dbr_faults_of(group->consensus, group->server);
    uint32_t leader_faults = dbr_faults_of(group->consensus, status.leader);
    if (leader_faults == DBR_FAULTS_UNKNOWN) {
        return false;
    }
    if (leader_faults == 0 && resync->leader_faults != 0) {
        resync->images_left = resync->waited_ms = 0;
    }
    if (status.term != resync->term || faults != resync->faults ||
        leader_faults != resync->leader_faults) {
        resync->n_in_vain = 0;
        resync->image_at = dbr_time_add(now, leader_faults != 0 ? SETTLE_MS : 0);
    }
    resync->term = status.term;
    resync->faults = faults;
    resync->leader_faults = leader_faults;
    return true;
}

static void ask_leader(struct dbr_group *group, dbr_time now)
{
    struct dbr_resync *resync = &group->resync;
    if (dbr_repair_is_trying(group) && resync->tried_ms < TRY_MS) {
        resync->tried_ms += TRY_STEP_MS;
        resync->ask_at = dbr_time_add(now, TRY_STEP_MS);
        return;
    }
    if (resync->is_asking || resync->n_restores > 0 || !look_at_leader(group, now)) {
        return;
    }
    if (dbr_level_has_range_snapshots(level_of(group)) && resync->images_left == 0 &&
        resync->leader_faults < DBR_FAULT_DATABASE) {
        ask_for_snapshot(group);
        return;
    }
    dbr_consensus_refetch(group->consensus, false);
    if (resync->image_at <= now) {
        ask_for_image(group, resync->next, now);
    }
}

void dbr_resync_expire(struct dbr_group *group, dbr_time now)
{
    DBR_FAILPOINT("core.resync.ask");
    struct dbr_resync *resync = &group->resync;
    if (dbr_resync_deadline(group) > now) {
        return;
    }
    resync->ask_at = dbr_time_add(now, PAUSE_MS);
    if (resync->why[0] == '\0') {
        ask_for_image(group, resync->ns, now);
    } else if (!dbr_group_leads(group)) {
        ask_leader(group, now);
    } else if (is_alone(group)) {
        dbr_applier_job(group, DBR_APPLY_SKIP_LOST);
    }
}
