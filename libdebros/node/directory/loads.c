#include "directory/loads.h"

#include "cluster/groups.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/status.h"
#include "membership/membership.h"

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

static void count_all(struct dbr_core *core)
{
    struct dbr_directory *table = &core->directory->table;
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

void dbr_loads_count_groups(struct dbr_core *core)
{
    if (dbr_group_leads(core->group) && has_marks(&core->membership->members)) {
        count_all(core);
    }
}

/* Requests that are under way have chosen by the same table. */
static void count_requests(struct dbr_core *core)
{
    for (const struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        if (op->kind == DBR_OPERATION_REQUEST) {
            count_in(&core->directory->table, op->group);
        }
    }
}

void dbr_loads_suggest(struct dbr_commands *commands, struct dbr_core *core,
                       struct dbr_operation *op)
{
    const struct dbr_directory *table = &core->directory->table;
    const struct dbr_directory_group *best = NULL;
    if (!table->is_auto || core->access->n_listed <= DBR_NAMESPACES_MANY) {
        return;
    }
    count_all(core);
    count_requests(core);
    for (size_t i = 0; i < table->n_groups; i++) {
        const struct dbr_directory_group *group = &table->groups[i];
        if (!group->is_seeded && !group->is_away &&
            (best == NULL || group->n_namespaces < best->n_namespaces)) {
            best = group;
        }
    }
    if (best != NULL) {
        op->group = best->id;
        dbr_groups_suggest(commands, op->request->target, best->id);
    }
}
