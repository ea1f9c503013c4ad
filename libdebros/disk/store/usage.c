#include "store/usage.h"

#include <string.h>

#include "command/usage.h"
#include "pages/pages.h"
#include "store/internal.h"

void dbr_store_note_usage(struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        uint64_t size = ns->noted.size;
        uint64_t limit = dbr_namespace_limit(store, ns);
        if (ns->created == 0 && ns != store->system) {
            size = 0; /* it is dropped, and another group may have the name by now */
        } else if (ns->db != NULL && (size == 0 || ns->noted.applied != ns->applied)) {
            /* Without `db`, another thread has the namespace. */
            if (dbr_pages_used(dbr_pages_of(ns->db), &size) != SQLITE_OK) {
                continue; /* the next call tries again */
            }
            ns->noted.applied = ns->applied;
        }
        if (size != ns->noted.size || limit != ns->noted.limit) {
            pthread_mutex_lock(&store->lock);
            ns->noted.size = size;
            ns->noted.limit = limit;
            pthread_mutex_unlock(&store->lock);
        }
    }
}

void dbr_store_list_usage(struct dbr_buf *out, struct dbr_store *store)
{
    pthread_mutex_lock(&store->lock);
    for (const struct dbr_namespace *ns = store->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (ns->noted.size != 0) {
            struct dbr_ns_usage usage = {.size = ns->noted.size,
                                         .limit = ns->noted.limit};
            memcpy(usage.ns, ns->name, sizeof(usage.ns));
            dbr_buf_add(out, &usage, sizeof(usage));
        }
    }
    pthread_mutex_unlock(&store->lock);
}
