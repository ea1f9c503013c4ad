#include "store/usage.h"

#include <string.h>

#include "command/usage.h"
#include "pages/pages.h"
#include "store/internal.h"

#define SCHEMA_COOKIE 40U /* its place in the header of a database */

/* An entry with all pages can bring another schema with the same cookie. */
static int read_schema(uint64_t *out, const struct dbr_namespace *ns)
{
    uint32_t cookie = 0;
    int rc = ns->is_idle ? SQLITE_OK
                         : dbr_pages_read(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, 1,
                                          &cookie, SCHEMA_COOKIE, sizeof(cookie));
    *out = ns->image_at << 32U | cookie;
    return rc;
}

void dbr_store_note_usage_of(struct dbr_store *store, struct dbr_namespace *ns)
{
    uint64_t size = ns->noted.size;
    uint64_t applied = ns->noted.applied;
    uint64_t schema = ns->noted.schema;
    uint64_t limit = dbr_namespace_limit(store, ns);
    if (ns->created == 0 && ns != store->system) {
        size = 0; /* it is dropped, and another group may have the name by now */
    } else if (ns->hold == NULL && (size == 0 || ns->noted.applied != ns->applied)) {
        if (dbr_namespace_used(ns, &size) != SQLITE_OK ||
            (size != 0 && read_schema(&schema, ns) != SQLITE_OK)) {
            return; /* the next call tries again */
        }
        applied = ns->applied;
    }
    if (size != ns->noted.size || limit != ns->noted.limit ||
        applied != ns->noted.applied) {
        dbr_mutex_lock(&store->lock);
        ns->noted.size = size;
        ns->noted.limit = limit;
        ns->noted.applied = applied;
        ns->noted.schema = schema;
        dbr_mutex_unlock(&store->lock);
    }
}

void dbr_store_note_usage(struct dbr_store *store)
{
    if (!dbr_turn_try(store)) {
        return;
    }
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        dbr_store_note_usage_of(store, ns);
    }
    dbr_turn_end(store);
}

void dbr_store_list_usage(struct dbr_buf *out, struct dbr_store *store)
{
    dbr_mutex_lock(&store->lock);
    for (const struct dbr_namespace *ns = store->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (ns->noted.size != 0) {
            struct dbr_ns_usage usage = {.size = ns->noted.size,
                                         .limit = ns->noted.limit,
                                         .applied = ns->noted.applied,
                                         .schema = ns->noted.schema};
            usage.may_have_streams = !ns->is_idle || ns->idle.has_streams;
            memcpy(usage.ns, ns->name, sizeof(usage.ns));
            dbr_buf_add(out, &usage, sizeof(usage));
        }
    }
    dbr_mutex_unlock(&store->lock);
}
