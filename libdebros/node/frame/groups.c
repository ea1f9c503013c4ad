#include "frame/groups.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "frame/frame.h"
#include "frame/group_table.h"

#define LINE_SIZE 1048 /* a line of the log, with the name of a group */

/* ---- Searches -------------------------------------------------------------------- */

struct dbr_group_slot *dbr_groups_slot(const struct dbr_core *core, uint32_t id)
{
    dbr_assert(id != 0);
    for (size_t i = 0; i < core->groups->n_used; i++) {
        if (core->groups->slots[i].id == id) {
            return &core->groups->slots[i];
        }
    }
    return NULL;
}

struct dbr_group *dbr_groups_find(const struct dbr_core *core, uint32_t id)
{
    if (id == 0) {
        return core->group;
    }
    const struct dbr_group_slot *slot = dbr_groups_slot(core, id);
    return slot != NULL && !slot->has_ended ? slot->group : NULL;
}

static uint32_t id_of(const struct dbr_core *core, const struct dbr_group *group)
{
    for (size_t i = 0; i < core->groups->n_used; i++) {
        if (core->groups->slots[i].group == group) {
            return core->groups->slots[i].id;
        }
    }
    return 0;
}

struct dbr_group *dbr_groups_next(const struct dbr_core *core,
                                  const struct dbr_group *after)
{
    const struct dbr_group_slot *next = NULL;
    if (after == NULL) {
        return core->group;
    }
    uint32_t above = id_of(core, after);
    for (size_t i = 0; i < core->groups->n_used; i++) {
        const struct dbr_group_slot *slot = &core->groups->slots[i];
        if (slot->id > above && !slot->has_ended &&
            (next == NULL || slot->id < next->id)) {
            next = slot;
        }
    }
    return next != NULL ? next->group : NULL;
}

/* ---- Counters -------------------------------------------------------------------- */

static void add_transfers(struct dbr_group_stats *stats,
                          struct dbr_staging_stats *staging,
                          const struct dbr_group_stats *more,
                          const struct dbr_staging_stats *more_staging)
{
    stats->snapshots_sent += more->snapshots_sent;
    stats->snapshots_received += more->snapshots_received;
    stats->snapshot_bytes_sent += more->snapshot_bytes_sent;
    stats->snapshot_bytes_received += more->snapshot_bytes_received;
    stats->pages_scrubbed += more->pages_scrubbed;
    stats->damage_found += more->damage_found;
    stats->damage_repaired += more->damage_repaired;
    staging->offered += more_staging->offered;
    staging->received += more_staging->received;
    staging->missed += more_staging->missed;
    staging->sent_bytes += more_staging->sent_bytes;
    staging->received_bytes += more_staging->received_bytes;
}

void dbr_groups_count_transfers(const struct dbr_core *core,
                                struct dbr_group_stats *stats,
                                struct dbr_staging_stats *staging)
{
    add_transfers(stats, staging, &core->groups->ended, &core->groups->ended_staging);
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL; group = dbr_groups_next(core, group)) {
        add_transfers(stats, staging, dbr_group_stats(group),
                      dbr_group_staging_stats(group));
    }
}

/* ---- Slots ----------------------------------------------------------------------- */

static void name_group(void *data, const debros_log_record *record, const char *site)
{
    const struct dbr_group_slot *slot = data;
    debros_log_record named = *record;
    char line[LINE_SIZE];
    (void)snprintf(line, sizeof(line), "group %" PRIu32 ": %s", slot->id,
                   record->message);
    named.message = line;
    slot->node_logger->sink(slot->node_logger->data, &named, site);
}

struct dbr_group_slot *dbr_groups_take_slot(struct dbr_core *core, uint32_t id)
{
    struct dbr_groups *groups = core->groups;
    const struct dbr_logger *logger = core->config.logger;
    size_t i = 0;
    dbr_assert(dbr_groups_slot(core, id) == NULL);
    while (i < groups->n_used && groups->slots[i].id != 0) {
        i++;
    }
    dbr_assert(i < DBR_GROUP_SLOTS);
    struct dbr_group_slot *slot = &groups->slots[i];
    *slot = (struct dbr_group_slot){.id = id,
                                    .task = &core->wakeups->tasks[DBR_PARTS + i],
                                    .access.time = core->access->time,
                                    .node_logger = logger};
    if (logger != NULL && logger->sink != NULL) {
        slot->logger = (struct dbr_logger){logger->level, name_group, slot};
    }
    if (i == groups->n_used) {
        groups->n_used++;
        dbr_schedule_add(&core->wakeups->schedule, slot->task, false);
    }
    return slot;
}

void dbr_groups_end_slot(struct dbr_core *core, struct dbr_group_slot *slot)
{
    slot->has_ended = true;
    add_transfers(&core->groups->ended, &core->groups->ended_staging,
                  dbr_group_stats(slot->group), dbr_group_staging_stats(slot->group));
}

void dbr_groups_free_slot(struct dbr_group_slot *slot)
{
    dbr_group_destroy(slot->group);
    dbr_access_finish(&slot->access);
    *slot = (struct dbr_group_slot){0};
}

bool dbr_groups_set_access(struct dbr_group_slot *slot, struct dbr_access *table,
                           dbr_time now)
{
    struct dbr_access old = slot->access;
    if (table->is_patch) {
        (void)dbr_access_patch(&slot->access, table);
    } else {
        slot->access = *table;
        slot->access.time = old.time;
        *table = old;
        dbr_group_access_replaced(slot->group, &old);
    }
    dbr_access_destroy(table);
    dbr_sql_access_changed(dbr_group_sql(slot->group), now);
    return slot->access.is_current;
}

void dbr_groups_tell_time(struct dbr_core *core)
{
    for (size_t i = 0; i < core->groups->n_used; i++) {
        core->groups->slots[i].access.time = core->access->time;
    }
}
