#include "group/archive/archive.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/detail.h"
#include "group/archive/state.h"
#include "group/internal.h"
#include "transfer/want.h"

#define READS_A_SECOND 4U /* at least, so a low rate lets no request time out */

/* ---- Answers ---- */

static debros_bytes bytes_of(const struct dbr_buf *buf)
{
    return dbr_bytes(buf->data, buf->len);
}

static void fail(struct dbr_group *group, struct dbr_query_job *job, int err,
                 const debros_detail *why, dbr_time now)
{
    job->reply = dbr_sql_reply_create();
    if (job->reply != NULL) {
        (void)dbr_sql_reply_fail(job->reply, err, "%s",
                                 why->text[0] != '\0' ? why->text : debros_strerror(err));
        job->reply->reason = debros_detail_reason(why);
    }
    dbr_sql_query_done(group->sql, job, now);
}

static bool add_result(struct dbr_sql_reply *reply, const struct dbr_buf *bytes)
{
    static const char *const names[] = {""};
    debros_result *result = dbr_arena_alloc(&reply->arena, sizeof(*result));
    debros_value *cell = dbr_arena_alloc(&reply->arena, sizeof(*cell));
    if (result == NULL || cell == NULL || bytes->failed) {
        return false;
    }
    *cell = dbr_sql_blob(bytes->data, bytes->len);
    *result = (debros_result){
        .columns = names, .types = names, .cells = cell, .n_columns = 1, .n_rows = 1};
    reply->results = result;
    reply->n_results = 1;
    return dbr_sql_value_keep(&reply->arena, cell);
}

static void succeed(struct dbr_group *group, struct dbr_query_job *job,
                    struct dbr_archive_answer *answer, dbr_time now)
{
    struct dbr_buf bytes = {0};
    answer->cluster = group->config.cluster;
    dbr_archive_answer_encode(&bytes, answer);
    job->reply = dbr_sql_reply_create();
    if (job->reply != NULL && !add_result(job->reply, &bytes)) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_ENOMEM, "out of memory");
    }
    dbr_buf_finish(&bytes);
    dbr_sql_query_done(group->sql, job, now);
}

static void forget_call(struct dbr_archive *a)
{
    struct dbr_buf *const lists[] = {&a->databases, &a->homes, &a->left, &a->entries,
                                     &a->pages};
    for (size_t i = 0; i < DBR_COUNT(lists); i++) {
        dbr_buf_finish(lists[i]);
        dbr_buf_init(lists[i]);
    }
    a->answer = (struct dbr_archive_answer){0};
    memset(&a->detail, 0, sizeof(a->detail));
    a->call.job = NULL;
    a->view = NULL;
}

/* `status` is that of a step of the call that runs. */
static void settle(struct dbr_group *group, int status, dbr_time now)
{
    struct dbr_archive *a = group->archive;
    if (status == DBR_ARCHIVE_GOES_ON) {
        return;
    }
    if (status != 0 || a->databases.failed || a->homes.failed || a->left.failed ||
        a->entries.failed) {
        fail(group, a->call.job, status != 0 ? status : DEBROS_ENOMEM, &a->detail, now);
    } else {
        a->answer.databases = bytes_of(&a->databases);
        a->answer.homes = bytes_of(&a->homes);
        a->answer.left = bytes_of(&a->left);
        a->answer.entries = bytes_of(&a->entries);
        a->answer.pages = bytes_of(&a->pages);
        succeed(group, a->call.job, &a->answer, now);
    }
    forget_call(a);
}

void dbr_archive_destroy(struct dbr_group *group)
{
    struct dbr_archive *a = group->archive;
    dbr_buf_finish(&group->left);
    if (a == NULL) {
        return;
    }
    for (size_t i = 0; i < a->n_waiting; i++) {
        dbr_query_job_destroy(a->waiting[i].job);
    }
    for (size_t i = 0; i < DBR_ARCHIVE_VIEWS; i++) {
        dbr_archive_view_free(&a->views[i]);
    }
    dbr_query_job_destroy(a->call.job);
    forget_call(a);
    dbr_free(a->read);
    dbr_free(a);
}

/* ---- New requests ---- */

/* A member that starts keeps the log until it knows. */
void dbr_archive_tell_log(struct dbr_group *group, dbr_time now)
{
    const struct dbr_access *cluster = group->config.cluster_access;
    bool is_held = group->archive != NULL && group->archive->held_until > now;
    dbr_consensus_set_archive(group->consensus, is_held || !cluster->is_current ||
                                                    cluster->archived_until != 0);
}

static int admit(struct dbr_group *group, struct dbr_archive_call *call,
                 debros_detail *why)
{
    debros_bytes bytes = call->job->statement.params->as.bytes;
    if (!call->job->internal) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "@archive is no query for the namespace '%s': use "
                              "`debros archive run`",
                              call->job->ns);
    }
    if (group->archive == NULL) {
        group->archive = dbr_calloc(1, sizeof(*group->archive));
    }
    if (group->archive == NULL) {
        return DEBROS_ENOMEM;
    }
    if (!dbr_archive_request_decode(&call->request, bytes) ||
        call->request.group != group->config.id) {
        return dbr_detail_set(why, DEBROS_EINVAL, "the request is not for group %" PRIu32,
                              group->config.id);
    }
    if (group->config.id != 0 && !group->config.access->is_open) {
        return DEBROS_EAGAIN; /* another founder can still begin its log again */
    }
    /* A new group has the level of the cluster only after all its replicas have run. */
    const struct dbr_access *cluster = group->config.cluster_access;
    if (!dbr_level_has_archive(group->feature_level.used) &&
        !dbr_level_has_archive(cluster->feature_level)) {
        if (!cluster->is_current) {
            return DEBROS_EAGAIN;
        }
        (void)dbr_detail_set(why, DEBROS_ESTATE, DBR_ARCHIVE_TOO_OLD);
        return dbr_detail_reason(why, DEBROS_REASON_OLD_VERSION, DEBROS_ESTATE);
    }
    return group->archive->n_waiting < DBR_ARCHIVE_WAITING ? 0 : DEBROS_EAGAIN;
}

/* False: the group belongs to another archiver. */
static bool hold(struct dbr_archive *a, const struct dbr_archive_call *call, dbr_time now)
{
    dbr_assert(a != NULL);
    if (call->request.archiver != a->archiver && a->held_until > now) {
        return false;
    }
    a->archiver = call->request.archiver;
    a->owner = call->job->owner;
    a->held_until = now + dbr_time_min(call->request.hold_ms, DBR_ARCHIVE_HOLD_MS);
    return true;
}

/* The archive gets as much of `snapshot_rate` as one more sender would, for all groups.
 */
static void pace(struct dbr_group *group, struct dbr_archive_call *call, dbr_time now)
{
    struct dbr_group_commons *commons = group->config.commons;
    uint64_t rate = dbr_transfer_rate(group->transfer) / (commons->n_senders + 1) + 1;
    uint64_t most = rate / READS_A_SECOND / DBR_TRANSFER_RECORD + 1;
    uint64_t *count = &call->request.count;
    most = most < DBR_ARCHIVE_READ_PAGES ? most : DBR_ARCHIVE_READ_PAGES;
    *count = *count < most ? *count : most;
    uint64_t left = dbr_archive_view_left(group->archive, &call->request);
    *count = *count < left ? *count : left;
    call->start_at = commons->archive_read_at > now ? commons->archive_read_at : now;
    commons->archive_read_at =
        call->start_at + *count * DBR_TRANSFER_RECORD * 1000 / rate;
}

bool dbr_archive_take_query(struct dbr_group *group, struct dbr_query_job *job,
                            dbr_time now)
{
    if (group->archive != NULL && dbr_command_is(&job->statement, DBR_CMD_ROWS_LEAVE) &&
        (uint64_t)job->statement.params->as.integer == group->archive->owner) {
        group->archive->held_until = 0;
    }
    if (!dbr_command_is(&job->statement, DBR_CMD_ARCHIVE)) {
        return false;
    }
    struct dbr_archive_call call = {.job = job, .start_at = now};
    debros_detail why = {0};
    int err = admit(group, &call, &why);
    if (err != 0) {
        fail(group, job, err, &why, now);
    } else if (!hold(group->archive, &call, now)) {
        succeed(group, job, &(struct dbr_archive_answer){.is_taken = true}, now);
    } else {
        if (call.request.step == DBR_ARCHIVE_READ) {
            pace(group, &call, now);
        }
        group->archive->waiting[group->archive->n_waiting++] = call;
    }
    return true;
}

/* ---- Jobs that come back ---- */

/* Writes are acknowledged in the order of the applier's jobs. So the state is the newest
 * one at this moment, unless there is another leader. */
static int take_state(struct dbr_group *group, const struct dbr_apply_job *job,
                      dbr_time now)
{
    struct dbr_archive *a = group->archive;
    if (!dbr_group_leads(group) || dbr_consensus_is_unsure(group->consensus, now) ||
        !group->config.access->is_current) {
        return DEBROS_EAGAIN;
    }
    /* The index of a replica that has got a snapshot also counts barriers. */
    a->told = job->report.applied > a->told ? job->report.applied : a->told;
    a->answer.applied = a->told;
    a->answer.time_ms = *group->config.wall_ms;
    if (a->view == NULL) {
        return dbr_archive_entries_applied(group, &job->archive);
    }
    return dbr_archive_serves(&group->config, job->archive.ns)
               ? dbr_archive_view_send(a, DBR_BULK_COPY)
               : dbr_detail_set(&a->detail, DEBROS_ENOTFOUND, DBR_ARCHIVE_NOT_HERE,
                                job->archive.ns);
}

void dbr_archive_applied(struct dbr_group *group, const struct dbr_apply_job *job,
                         dbr_time now)
{
    struct dbr_archive *a = group->archive;
    if (job->status != 0 && a->view != NULL) {
        dbr_archive_view_free(a->view);
    }
    a->detail = job->detail;
    settle(group, job->status != 0 ? job->status : take_state(group, job, now), now);
}

bool dbr_archive_log_read(struct dbr_group *group, const struct dbr_log_read *read,
                          dbr_time now)
{
    if (read->range.is_for_archive) {
        settle(group, dbr_archive_entries_read(group, read), now);
    }
    return read->range.is_for_archive;
}

bool dbr_archive_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job,
                           dbr_time now)
{
    struct dbr_archive *a = group->archive;
    if (!dbr_archive_view_owns(job)) {
        return false;
    }
    a->view->job = job;
    if (job->type == DBR_BULK_DROP) {
        dbr_archive_view_free(a->view);
        a->view = NULL;
    } else {
        settle(group, dbr_archive_view_go_on(a, now), now);
    }
    return true;
}

/* ---- Out ---- */

static int run(struct dbr_group *group, dbr_time now)
{
    struct dbr_archive *a = group->archive;
    enum dbr_archive_step step = a->call.request.step;
    if (atomic_load(&a->call.job->canceled)) {
        return DEBROS_ECANCELED;
    }
    if (step == DBR_ARCHIVE_READ || step == DBR_ARCHIVE_END) {
        return dbr_archive_view_use(a, now);
    }
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_ARCHIVE);
    if (job == NULL) {
        return DEBROS_ENOMEM;
    }
    int err = step == DBR_ARCHIVE_LOG
                  ? dbr_archive_entries_begin(&job->archive, group, now)
                  : dbr_archive_view_begin(&job->archive, group);
    if (err != 0) {
        dbr_apply_job_destroy(job);
        return err;
    }
    dbr_applier_submit(group, job);
    return DBR_ARCHIVE_GOES_ON;
}

static bool start_next(struct dbr_group *group, dbr_time now)
{
    struct dbr_archive *a = group->archive;
    for (size_t i = 0; i < DBR_ARCHIVE_VIEWS; i++) {
        if (a->views[i].id != 0 && a->views[i].ends_at <= now) {
            a->view = &a->views[i];
            (void)dbr_archive_view_send(a, DBR_BULK_DROP);
            return true;
        }
    }
    size_t i = 0;
    while (i < a->n_waiting && a->waiting[i].start_at > now) {
        i++;
    }
    if (i == a->n_waiting) {
        return false;
    }
    struct dbr_archive_view *place = dbr_archive_view_next(a);
    if (a->waiting[i].request.step == DBR_ARCHIVE_BEGIN && place->id != 0) {
        place->ends_at = 0;
        return true;
    }
    a->call = a->waiting[i];
    memmove(a->waiting + i, a->waiting + i + 1, (--a->n_waiting - i) * sizeof(a->call));
    settle(group, run(group, now), now);
    return true;
}

static bool may_start(const struct dbr_group *group)
{
    const struct dbr_archive *a = group->archive;
    return a != NULL && a->call.job == NULL && a->view == NULL && !group->has_failed;
}

bool dbr_archive_step(struct dbr_group *group, struct dbr_group_event *out, dbr_time now)
{
    struct dbr_archive *a = group->archive;
    if (a->read != NULL) {
        *out = (struct dbr_group_event){.type = DBR_GROUP_LOG_READ, .job = a->read};
        a->read = NULL;
        return true;
    }
    if (a->is_bulk_due) {
        *out = (struct dbr_group_event){.type = DBR_GROUP_BULK, .job = a->view->job};
        a->view->job = NULL;
        a->is_bulk_due = false;
        return true;
    }
    return may_start(group) && start_next(group, now);
}

dbr_time dbr_archive_deadline(const struct dbr_group *group)
{
    const struct dbr_archive *a = group->archive;
    dbr_time at = DBR_TIME_NEVER;
    if (!may_start(group)) {
        return at;
    }
    for (size_t i = 0; i < DBR_ARCHIVE_VIEWS; i++) {
        at = a->views[i].id != 0 ? dbr_time_min(at, a->views[i].ends_at) : at;
    }
    for (size_t i = 0; i < a->n_waiting; i++) {
        at = dbr_time_min(at, a->waiting[i].start_at);
    }
    return at;
}
