#include "directory/own_files.h"

#include "core/frame.h"
#include "core/groups.h"
#include "core/wake.h"
#include "directory/state.h"
#include "group/status.h"
#include "membership/advertised.h"
#include "membership/membership.h"

/* Connections come and go, and each new mark is an entry in the log of group 0. */
#define STEP 8U
#define RISE 32U

/* A replica opens the files of a namespace before its table has the name. */
static uint64_t count_held(const struct dbr_core *core)
{
    uint64_t n = 0;
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL; group = dbr_groups_next(core, group)) {
        for (const struct dbr_access_namespace *ns = dbr_group_access(group)->namespaces;
             ns != NULL; ns = ns->hh.next) {
            n += ns->created != 0;
        }
    }
    return n;
}

void dbr_own_files_look(struct dbr_core *core, uint64_t room, dbr_time now)
{
    struct dbr_advertised_addrs *told = core->advertised;
    uint32_t max = 0;
    if (room < DBR_OWN_FILES_PLENTY - (told->max_namespaces == 0 ? RISE : 0)) {
        uint32_t total = (uint32_t)(count_held(core) + room);
        if (told->max_namespaces != 0 && total >= told->max_namespaces &&
            total < told->max_namespaces + RISE) {
            return;
        }
        max = total >= STEP ? total / STEP * STEP : 1;
    }
    if (max != told->max_namespaces) {
        told->max_namespaces = max;
        told->announce_at = now;
        dbr_wake_all(core);
    }
}

static bool has_marks(const struct dbr_members *members)
{
    for (size_t i = 0; i < members->n; i++) {
        if (members->items[i].marks.max_namespaces != 0) {
            return true;
        }
    }
    return false;
}

static void count_in(struct dbr_directory *table, uint32_t group)
{
    const struct dbr_directory_group *row = dbr_directory_find(table, group);
    if (row != NULL) {
        table->groups[row - table->groups].n_namespaces++;
    }
}

void dbr_own_files_count_groups(struct dbr_core *core)
{
    struct dbr_directory *table = &core->directory->table;
    if (!dbr_group_leads(core->group) || !has_marks(&core->membership->members)) {
        return;
    }
    for (size_t i = 0; i < table->n_groups; i++) {
        table->groups[i].n_namespaces = 0;
    }
    for (const struct dbr_access_namespace *ns = core->access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (ns->created != 0) {
            count_in(table, ns->group);
            count_in(table, ns->moves_to);
        }
    }
}
