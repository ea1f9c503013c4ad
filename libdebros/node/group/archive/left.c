/* A namespace leaves a group by a change of the group's _system. An archiver sees only
 * pages, so it cannot tell this change from a grant or a setting. Each replica notes the
 * last access table that still had the namespace, also before any archiver asks. */
#include <stdio.h>

#include "group/archive/state.h"
#include "group/internal.h"

#define KEPT_BYTES (32U << 10) /* 400 of the longest names */

/* No patch of the table takes a namespace away. */
static bool is_served(const struct dbr_access_namespace *ns)
{
    return ns != NULL && ns->created != 0 && ns->group == 0 && !ns->moved;
}

static void forget_oldest(struct dbr_buf *list)
{
    struct dbr_archive_left item;
    debros_bytes kept = dbr_bytes(list->data, list->len);
    while (kept.len > KEPT_BYTES && dbr_archive_next_left(&item, &kept)) {
    }
    dbr_buf_consume(list, list->len - kept.len);
}

void dbr_group_access_replaced(struct dbr_group *group, const struct dbr_access *old)
{
    struct dbr_buf *list = &group->left;
    for (const struct dbr_access_namespace *was = old->namespaces;
         was != NULL && old->is_current; was = was->hh.next) {
        if (!is_served(was)) {
            continue;
        }
        const struct dbr_access_namespace *ns =
            dbr_access_namespace(group->config.access, dbr_bytes_str(was->name));
        if (!is_served(ns) || ns->created != was->created) {
            struct dbr_archive_left item = {.created = was->created,
                                            .served = old->index};
            (void)snprintf(item.name, sizeof(item.name), "%s", was->name);
            dbr_archive_add_left(list, &item);
        }
    }
    if (list->failed) { /* the spans of these namespaces only end earlier */
        dbr_buf_finish(list);
    } else if (list->len > KEPT_BYTES) {
        forget_oldest(list);
    }
}

void dbr_archive_list_left(struct dbr_buf *out, const struct dbr_group *group,
                           uint64_t after)
{
    struct dbr_archive_left item;
    debros_bytes all = dbr_bytes(group->left.data, group->left.len);
    while (dbr_archive_next_left(&item, &all)) {
        if (item.served > after) {
            dbr_archive_add_left(out, &item);
        }
    }
}
