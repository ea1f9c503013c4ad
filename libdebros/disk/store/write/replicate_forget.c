/* Drops what entries have brought for a database: replicate.h. */
#include "pages/incoming.h"
#include "pages/pages.h"
#include "store/write/replicate.h"

void dbr_replicate_forget(struct dbr_namespace *ns)
{
    dbr_incoming_drop(dbr_pages_of(ns->db));
    dbr_changes_cut(&ns->incoming.changes, NULL);
    dbr_buf_finish(&ns->incoming.keys);
    ns->incoming = (struct dbr_namespace_incoming){0};
}

void dbr_replicate_leave_out(struct dbr_namespace *ns)
{
    dbr_fault_miss(ns, dbr_fault_committed(ns));
    if (ns->incoming.number != 0) {
        dbr_fault_miss(
            ns, (struct dbr_committed){ns->incoming.number, true, ns->incoming.sum});
    }
    dbr_replicate_forget(ns);
}
