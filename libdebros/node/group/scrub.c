#include "group/scrub.h"

#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "base/check.h"
#include "cluster/server_id.h"
#include "group/internal.h"
#include "transfer/want.h"

#define QUIET_MS     300000U /* the pass leaves the disk to a node that starts */
#define CHUNK_MS     1000U   /* the longest pause of the pass after a chunk */
#define RETRY_MS     1000U
#define FAILURES_MAX 10U
#define LOOK_MS      10U   /* the shortest time between two looks at a damaged chunk */
#define NO_SOURCE_MS 3000U /* the wait for a repair while no replica could help */
#define GIVEN_UP_MAX 4U    /* then a run only counts */

static void move_to(struct dbr_scrub_cursor *at, const char *ns, uint64_t page)
{
    (void)snprintf(at->ns, sizeof(at->ns), "%s", ns);
    at->page = page;
}

static uint64_t all_pages(const struct dbr_group *group)
{
    return group->disk.measured.databases / DBR_TRANSFER_PAGE;
}

static bool is_running(const struct dbr_scrub_run *run, dbr_time now)
{
    return run->until > now && run->state <= DEBROS_VERIFY_REPAIRING;
}

static void begin_run(struct dbr_scrub_run *run, const char *scope, dbr_time now)
{
    *run = (struct dbr_scrub_run){.until = DBR_TIME_NEVER, .at.due_at = now};
    (void)snprintf(run->scope, sizeof(run->scope), "%s", scope);
    move_to(&run->at, scope, 0);
}

/* The cursor that has waited longest is next. The pass waits for the own run. */
static void choose(struct dbr_scrub *scrub, dbr_time now)
{
    if (scrub->is_busy) {
        return;
    }
    struct dbr_scrub_run *own = &scrub->runs[DBR_SCRUB_RUNS];
    if (scrub->has_suspect && !is_running(own, now)) {
        scrub->has_suspect = false;
        begin_run(own, scrub->suspect, now);
    }
    scrub->owner = NULL;
    scrub->due_at = is_running(own, now) ? DBR_TIME_NEVER : scrub->pass.due_at;
    for (size_t i = 0; i < DBR_COUNT(scrub->runs); i++) {
        struct dbr_scrub_run *run = &scrub->runs[i];
        if (is_running(run, now) && run->at.due_at < scrub->due_at) {
            scrub->owner = run;
            scrub->due_at = run->at.due_at;
        }
    }
}

/* ---- Runs ------------------------------------------------------------------------ */

static bool covers(const struct dbr_scrub_run *run, const char *ns)
{
    size_t len = strlen(run->scope);
    return len == 0 || (strncmp(ns, run->scope, len) == 0 &&
                        (ns[len] == '\0' || ns[len] == DBR_PARTITION_MARK));
}

/* `ns` is the next database; "": there is none. Other names can stand between a
 * namespace and its partitions. */
static void enter(struct dbr_scrub_run *run, const char *ns)
{
    char first[DBR_PARTITION_NAME_SIZE] = "";
    if (strlen(run->scope) <= DBR_PARENT_NAME_MAX) {
        dbr_partition_name(first, dbr_bytes_str(run->scope), 0);
    }
    run->state = DEBROS_VERIFY_CHECKING;
    if (ns[0] != '\0' && (covers(run, ns) || strcmp(ns, first) < 0)) {
        move_to(&run->at, covers(run, ns) ? ns : first, 0);
        return;
    }
    run->total = run->pages;
    run->state = run->repaired < run->damaged ? DEBROS_VERIFY_DAMAGED
                 : run->detail[0] != '\0'     ? DEBROS_VERIFY_UNCHECKED
                                              : DEBROS_VERIFY_OK;
}

static void count_faults(const struct dbr_group *group, struct dbr_scrub_run *run,
                         uint32_t n, dbr_time now)
{
    /* Questions in vain have bytes too. */
    bool fetches = run->fetched != group->stats.snapshot_bytes_received &&
                   !group->repair.has_no_source;
    if (run->n_open == 0 || fetches || group->resync.n_restores > 0) {
        run->moved_at = now;
    }
    if (n < run->n_open) {
        run->n_healed += run->n_open - n;
        run->n_given_up = 0;
    }
    /* A repair also takes the pages beside a damaged one, before the run sees them. */
    uint64_t n_all = group->repair.damage.n_repaired - run->repaired_before;
    uint64_t n_left = run->damaged - run->repaired - run->n_open + n;
    run->repaired = run->n_healed > 0 && n_all > run->n_healed ? n_all : run->n_healed;
    run->damaged = run->repaired + n_left;
    run->n_open = n;
    run->fetched = group->stats.snapshot_bytes_received;
}

static bool expects_repair(const struct dbr_group *group, const struct dbr_scrub_run *run,
                           dbr_time now)
{
    /* People erase a namespace on this verdict, and a snapshot may still come. */
    bool is_sure =
        group->repair.has_no_source && (group->repair.is_alone || run->n_given_up > 0);
    uint64_t wait_ms = is_sure ? NO_SOURCE_MS : DBR_SCRUB_WAIT_MS;
    return run->n_given_up < GIVEN_UP_MAX && now - run->moved_at < wait_ms;
}

static void give_up(struct dbr_scrub_run *run, const struct dbr_bulk_job *job)
{
    run->n_given_up++;
    run->n_open = 0;
    if (job->differs || job->status != 0) {
        (void)snprintf(run->detail, sizeof(run->detail), "%.*s",
                       (int)sizeof(run->detail) - 1,
                       job->detail.text[0] != '\0' ? job->detail.text
                                                   : debros_strerror(job->status));
    } else {
        (void)snprintf(run->detail, sizeof(run->detail),
                       "pages of the namespace %s are damaged", job->ns);
    }
}

static void continue_run(struct dbr_group *group, struct dbr_scrub_run *run,
                         const struct dbr_bulk_job *job, dbr_time now)
{
    if (job->status != 0 && job->status != DEBROS_ENOTFOUND) {
        give_up(run, job);
        enter(run, job->next_ns);
        return;
    }
    if (job->status != 0 || strcmp(job->ns, run->at.ns) != 0) { /* it does not exist */
        count_faults(group, run, 0, now);
        enter(run, job->status == 0 ? job->ns : "");
        return;
    }
    count_faults(group, run, job->n_damaged + job->differs, now);
    if (run->n_open > 0 && expects_repair(group, run, now)) {
        run->state = DEBROS_VERIFY_REPAIRING;
        run->at.due_at = now + LOOK_MS + (now - run->moved_at) / 8;
        return;
    }
    if (run->n_open > 0) {
        give_up(run, job);
    }
    run->state = DEBROS_VERIFY_CHECKING;
    run->total = run->scope[0] == '\0' ? all_pages(group)
                 : run->at.page == 0   ? run->pages + job->n_total
                                       : run->total;
    run->pages += job->n_pages;
    run->at.page = job->offset;
    if (job->done || job->differs) {
        enter(run, job->next_ns);
    }
}

static void schedule_run(struct dbr_group *group, struct dbr_scrub_run *run, dbr_time now)
{
    run->at.due_at = run->is_held ? dbr_time_add(now, DBR_SCRUB_WAIT_MS) : now;
    choose(&group->scrub, now);
    dbr_task_wake(group->config.task);
}

const struct dbr_scrub_run *dbr_scrub_ask(struct dbr_group *group, uint64_t id,
                                          const char *scope, bool replays, dbr_time now)
{
    struct dbr_scrub *scrub = &group->scrub;
    struct dbr_scrub_run *oldest = NULL;
    for (size_t i = 0; i < DBR_SCRUB_RUNS; i++) {
        struct dbr_scrub_run *run = &scrub->runs[i];
        if (run->id == id && run->until > now) {
            run->until = dbr_time_add(now, DBR_SCRUB_KEEP_MS);
            if (run->is_held && !replays) {
                run->is_held = false;
                schedule_run(group, run, now);
            }
            return run;
        }
        if (!is_running(run, now) && run != scrub->owner &&
            (oldest == NULL || run->until < oldest->until)) {
            oldest = run;
        }
    }
    if (oldest != NULL) {
        begin_run(oldest, scope, now);
        oldest->id = id;
        oldest->repaired_before = group->repair.damage.n_repaired;
        oldest->until = dbr_time_add(now, DBR_SCRUB_KEEP_MS);
        oldest->is_held = replays;
        schedule_run(group, oldest, now);
    }
    return oldest;
}

/* If two databases wait for a run, the disk is bad, and the run checks all. */
void dbr_scrub_suspect(struct dbr_group *group, const char *ns, dbr_time now)
{
    struct dbr_scrub *scrub = &group->scrub;
    const struct dbr_scrub_run *own = &scrub->runs[DBR_SCRUB_RUNS];
    if (group->config.scrub_ms == 0 ||
        (is_running(own, now) && strcmp(own->at.ns, ns) == 0)) {
        return;
    }
    bool is_second = scrub->has_suspect && strcmp(scrub->suspect, ns) != 0;
    (void)snprintf(scrub->suspect, sizeof(scrub->suspect), "%s", is_second ? "" : ns);
    scrub->has_suspect = true;
    choose(scrub, now);
    dbr_task_wake(group->config.task);
}

/* ---- The pass -------------------------------------------------------------------- */

/* A pass is a little shorter than its setting. So a machine that is off each night does
 * not miss the same steps each week. */
static uint64_t step_ms(const struct dbr_group *group)
{
    return group->config.scrub_ms / (DBR_SCRUB_STRIPES + 4) + 1;
}

static void move_pass(struct dbr_scrub *scrub, const char *ns)
{
    move_to(&scrub->pass, ns, (uint64_t)scrub->stripe * DBR_SCRUB_CHUNK);
}

/* It begins with the step that a restart may have cut short. Replicas have different
 * times for their steps. */
static void begin_pass(struct dbr_group *group, dbr_time now)
{
    struct dbr_scrub *scrub = &group->scrub;
    uint64_t step = step_ms(group);
    uint64_t shift =
        (uint32_t)(dbr_server_id(&group->config.self) * (group->config.id + 1U));
    uint64_t at = (uint64_t)*group->config.wall_ms + shift;
    scrub->stripe = (uint32_t)(at / step % DBR_SCRUB_STRIPES);
    scrub->step_ends_at = now + step - at % step;
    move_pass(scrub, "");
}

/* A step takes at most half of its time, so a late one catches up. */
static uint64_t pause_ms(const struct dbr_group *group, uint32_t n_pages)
{
    uint64_t n_chunks = all_pages(group) / DBR_SCRUB_CHUNK + 1;
    uint64_t chunk_ms = dbr_time_min(group->config.scrub_ms / 2 / n_chunks, CHUNK_MS);
    return chunk_ms * n_pages / DBR_SCRUB_CHUNK + 1;
}

static void continue_pass(struct dbr_group *group, const struct dbr_bulk_job *job,
                          dbr_time now)
{
    struct dbr_scrub *scrub = &group->scrub;
    struct dbr_scrub_cursor *at = &scrub->pass;
    uint64_t next = at->page + (uint64_t)DBR_SCRUB_STRIPES * DBR_SCRUB_CHUNK;
    at->due_at = now + pause_ms(group, job->n_pages);
    if (job->n_damaged > 0 && !group->repair.has_no_source) {
        dbr_scrub_suspect(group, job->ns, now);
    }
    if (job->status == 0 && strcmp(at->ns, job->ns) != 0) {
        move_pass(scrub, job->ns);
    } else if (job->status == 0 && !job->done) {
        move_to(at, job->ns, next);
    } else if (job->next_ns[0] != '\0') {
        move_pass(scrub, job->next_ns);
    } else {
        scrub->stripe = (scrub->stripe + 1) % DBR_SCRUB_STRIPES;
        move_pass(scrub, "");
        at->due_at = at->due_at > scrub->step_ends_at ? at->due_at : scrub->step_ends_at;
        scrub->step_ends_at += step_ms(group);
    }
}

/* ---- Jobs ------------------------------------------------------------------------ */

void dbr_scrub_init(struct dbr_group *group, dbr_time now)
{
    group->scrub.pass.due_at = group->config.scrub_ms == 0
                                   ? DBR_TIME_NEVER
                                   : now + dbr_time_min(QUIET_MS, step_ms(group) / 4);
    choose(&group->scrub, now);
}

static struct dbr_scrub_cursor *cursor_of_owner(struct dbr_scrub *scrub)
{
    return scrub->owner != NULL ? &scrub->owner->at : &scrub->pass;
}

bool dbr_scrub_take_job(struct dbr_group *group, struct dbr_group_event *event)
{
    if (group->scrub.job == NULL || group->has_ended) {
        return false;
    }
    *event = (struct dbr_group_event){.type = DBR_GROUP_BULK, .job = group->scrub.job};
    group->scrub.job = NULL;
    return true;
}

void dbr_scrub_job_done(struct dbr_group *group, struct dbr_bulk_job *job, dbr_time now)
{
    struct dbr_scrub *scrub = &group->scrub;
    struct dbr_scrub_cursor *at = cursor_of_owner(scrub);
    bool has_failed = job->status != 0 && job->status != DEBROS_ENOTFOUND;
    group->stats.pages_scrubbed += job->n_pages;
    if ((job->n_damaged > 0 || job->differs) &&
        (scrub->owner == NULL || scrub->owner->n_open == 0)) {
        dbr_repair_look_now(group);
    }
    at->due_at = now;
    at->n_failures = has_failed && group->resync.n_restores == 0 ? at->n_failures + 1 : 0;
    if (has_failed && at->n_failures < FAILURES_MAX) {
        at->due_at = dbr_time_add(now, RETRY_MS);
    } else if (scrub->owner != NULL) {
        continue_run(group, scrub->owner, job, now);
    } else {
        continue_pass(group, job, now);
    }
    dbr_bulk_job_destroy(job);
    scrub->is_busy = false;
    choose(scrub, now);
    dbr_scrub_expire(group, now);
}

dbr_time dbr_scrub_deadline(const struct dbr_group *group)
{
    bool rests = group->scrub.is_busy || group->is_stopping || group->has_failed;
    return rests ? DBR_TIME_NEVER : group->scrub.due_at;
}

void dbr_scrub_expire(struct dbr_group *group, dbr_time now)
{
    struct dbr_scrub *scrub = &group->scrub;
    if (dbr_scrub_deadline(group) > now) {
        return;
    }
    struct dbr_bulk_job *job = dbr_bulk_job_create(DBR_BULK_SCRUB);
    if (job == NULL) {
        scrub->due_at = dbr_time_add(now, RETRY_MS);
        return;
    }
    if (scrub->owner == NULL && scrub->step_ends_at == 0) {
        begin_pass(group, now);
    }
    const struct dbr_scrub_cursor *at = cursor_of_owner(scrub);
    memcpy(job->ns, at->ns, sizeof(job->ns));
    job->group = group->config.id;
    job->offset = at->page;
    job->len = at->ns[0] != '\0' ? DBR_SCRUB_CHUNK : 0; /* else it only finds a name */
    scrub->job = job;
    scrub->is_busy = true;
}
