#include "runtime/backup_schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "core/groups.h"
#include "group/status.h"
#include "runtime/cond.h"
#include "runtime/node.h"

#define FORGOTTEN_INTERVALS 3

void dbr_backup_schedule_init(struct dbr_backup_schedule *b)
{
    *b = (struct dbr_backup_schedule){0};
    pthread_mutex_init(&b->lock, NULL);
    dbr_cond_init(&b->changed);
}

void dbr_backup_schedule_finish(struct dbr_backup_schedule *b)
{
    dbr_free(b->plans);
    pthread_cond_destroy(&b->changed);
    pthread_mutex_destroy(&b->lock);
}

void dbr_backup_schedule_set_quitting(struct dbr_backup_schedule *b, bool quitting)
{
    pthread_mutex_lock(&b->lock);
    b->quitting = quitting;
    pthread_cond_broadcast(&b->changed);
    pthread_mutex_unlock(&b->lock);
}

bool dbr_backup_schedule_is_quitting(struct dbr_backup_schedule *b)
{
    pthread_mutex_lock(&b->lock);
    bool quitting = b->quitting;
    pthread_mutex_unlock(&b->lock);
    return quitting;
}

/* ---- The plans -------------------------------------------------------------------- */

/* The name is the first field of a plan. */
static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static bool holds(const struct dbr_backup_schedule *b, const struct dbr_backup_plan *plan)
{
    for (size_t i = 0; i < b->held.n; i++) {
        if (b->held.ids[i] == plan->group) {
            return true;
        }
    }
    return false;
}

/* `plan` can be NULL. The other members would each fetch every namespace. */
static uint64_t interval_of(const struct dbr_backup_schedule *b,
                            const struct dbr_backup_plan *plan, uint64_t of_node)
{
    if (plan == NULL || !holds(b, plan)) {
        return b->has_groups ? 0 : of_node;
    }
    return plan->interval_ms != 0 ? plan->interval_ms : of_node;
}

int64_t dbr_backup_schedule_interval(debros_node *node, const char *ns)
{
    struct dbr_backup_schedule *b = &node->backup_schedule;
    uint64_t ms = node->config.c.backup_interval;
    pthread_mutex_lock(&b->lock);
    if (ns != NULL) {
        const struct dbr_backup_plan *plan =
            b->n_plans == 0
                ? NULL
                : bsearch(ns, b->plans, b->n_plans, sizeof(*plan), compare_names);
        ms = interval_of(b, plan, ms);
    }
    for (size_t i = 0; ns == NULL && i < b->n_plans; i++) {
        uint64_t own = interval_of(b, &b->plans[i], 0);
        ms = own != 0 && (ms == 0 || own < ms) ? own : ms;
    }
    pthread_mutex_unlock(&b->lock);
    return (int64_t)ms;
}

bool dbr_backup_schedule_find_forgotten(struct dbr_backup_plan *out, debros_node *node,
                                        int64_t wall_ms)
{
    struct dbr_backup_schedule *b = &node->backup_schedule;
    uint64_t age_ms = FORGOTTEN_INTERVALS * (uint64_t)node->config.c.backup_interval;
    bool is_found = false;
    pthread_mutex_lock(&b->lock);
    for (size_t i = 0; age_ms != 0 && i < b->n_plans && !is_found; i++) {
        *out = b->plans[i];
        is_found = out->interval_ms == 0 && !holds(b, out) &&
                   out->last_s < ((uint64_t)wall_ms - age_ms) / 1000;
    }
    pthread_mutex_unlock(&b->lock);
    return is_found;
}

/* The backup of another member is no reason for a round. */
static bool has_same_work(const struct dbr_backup_schedule *b,
                          const struct dbr_backup_plan *plans, size_t n)
{
    for (size_t i = 0; i < n && n == b->n_plans; i++) {
        if (memcmp(&plans[i], &b->plans[i], offsetof(struct dbr_backup_plan, last_s)) !=
            0) {
            return false;
        }
    }
    return n == b->n_plans;
}

/* Without memory the old plans stay, until the next change. */
static void take_plans(struct dbr_backup_schedule *b, const struct dbr_access *access,
                       bool needs_all)
{
    struct dbr_buf plans = {0};
    for (const struct dbr_access_namespace *ns = access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (ns->backup != 0 || (needs_all && ns->created != 0 && !ns->is_partition)) {
            struct dbr_backup_plan plan = {
                .interval_ms = ns->backup, .group = ns->group, .last_s = ns->last_backup};
            (void)snprintf(plan.ns, sizeof(plan.ns), "%s", ns->name);
            dbr_buf_add(&plans, &plan, sizeof(plan));
        }
    }
    size_t n = plans.len / sizeof(*b->plans);
    if (plans.failed) {
        dbr_buf_finish(&plans);
        return;
    }
    if (n > 1) {
        qsort(plans.data, n, sizeof(*b->plans), compare_names);
    }
    pthread_mutex_lock(&b->lock);
    if (!has_same_work(b, (void *)plans.data, n)) {
        b->has_new_plans = true;
        pthread_cond_broadcast(&b->changed);
    }
    dbr_free(b->plans);
    b->plans = (void *)plans.data;
    b->n_plans = n;
    b->has_groups = access->has_groups;
    pthread_mutex_unlock(&b->lock);
}

/* False: they are the same. */
static bool take_groups(struct dbr_backup_schedule *b, const struct dbr_core *core)
{
    struct dbr_backup_groups held = {0};
    DBR_FOREACH_GROUP(group, core)
    {
        if (dbr_group_has_replica(group) && held.n < DBR_COUNT(held.ids)) {
            held.ids[held.n++] = dbr_group_id(group);
        }
    }
    if (memcmp(&held, &b->held, sizeof(held)) == 0) {
        return false;
    }
    pthread_mutex_lock(&b->lock);
    b->held = held;
    b->has_new_plans = true;
    pthread_cond_broadcast(&b->changed);
    pthread_mutex_unlock(&b->lock);
    return true;
}

static void activate(debros_node *node)
{
    struct dbr_backup_schedule *b = &node->backup_schedule;
    if (!b->is_active && dbr_backup_schedule_interval(node, NULL) != 0) {
        pthread_mutex_lock(&b->lock);
        b->is_active = true;
        pthread_cond_broadcast(&b->changed);
        pthread_mutex_unlock(&b->lock);
    }
}

void dbr_backup_schedule_update(debros_node *node)
{
    if (node->config.c.client) {
        return;
    }
    const struct dbr_access *access = dbr_core_access(node->core);
    (void)take_groups(&node->backup_schedule, node->core);
    take_plans(&node->backup_schedule, access,
               access->has_groups && node->config.c.backup_interval != 0);
    /* Else it would not know which namespaces it holds. */
    if (access->is_current) {
        activate(node);
    }
}

void dbr_backup_schedule_look(debros_node *node)
{
    if (node->phase == DBR_PHASE_RUNNING &&
        take_groups(&node->backup_schedule, node->core)) {
        dbr_backup_schedule_update(node);
    }
}

/* ---- The outcome ------------------------------------------------------------------ */

void dbr_backup_schedule_measure(struct dbr_backup_schedule *b, struct dbr_host *host,
                                 debros_detail *why, dbr_time now)
{
    pthread_mutex_lock(&b->lock);
    dbr_time since = b->failed_since;
    *why = b->why;
    host->makes_backups = b->is_active;
    pthread_mutex_unlock(&b->lock);
    host->backup_late_ms = since == 0 ? 0 : now > since ? now - since : 1;
    host->backup_detail = why->text;
}

bool dbr_backup_schedule_wait(struct dbr_backup_schedule *b, int ms)
{
    dbr_assert(ms >= 0);
    struct timespec until = dbr_cond_time_after(ms);
    pthread_mutex_lock(&b->lock);
    while (!b->is_active && !b->quitting) {
        pthread_cond_wait(&b->changed, &b->lock);
    }
    if (ms > 0 && !b->quitting && !b->has_new_plans) {
        (void)pthread_cond_timedwait(&b->changed, &b->lock, &until);
    }
    bool has_new_plans = b->has_new_plans;
    b->has_new_plans = false;
    pthread_mutex_unlock(&b->lock);
    return has_new_plans;
}

void dbr_backup_schedule_report(struct dbr_backup_schedule *b,
                                const debros_detail *failure)
{
    pthread_mutex_lock(&b->lock);
    if (failure == NULL) {
        b->failed_since = 0;
    } else if (b->failed_since == 0) {
        b->failed_since = dbr_loop_now();
    }
    b->why = failure != NULL ? *failure : (debros_detail){.text = ""};
    pthread_mutex_unlock(&b->lock);
}
