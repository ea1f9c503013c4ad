#include "store/repair/quarantine.h"

#include "snapshot/legacy/take.h"
#include "snapshot/send_pages.h"
#include "store/internal.h"
#include "store/staging/stages.h"
#include "store/write/replicate.h"
#include "store/write/tx_trial.h"

void dbr_quarantine_begin(struct dbr_store *store)
{
    dbr_background_cancel(store);
    dbr_store_stop_queries(store);
    dbr_snapshot_take_cancel(store->snapshots);
    dbr_snapshot_view_cancel(store->snapshots);
    dbr_backups_cancel(store);
    dbr_cursors_cancel(store);
}

int dbr_quarantine(struct dbr_store *store, struct dbr_namespace *ns,
                   debros_detail *detail)
{
    if (ns->fault.is_closed) {
        return 0;
    }
    dbr_stages_drop(store, ns);
    dbr_tx_drop(ns);
    dbr_replicate_leave_out(ns);
    dbr_quarantine_begin(store);
    /* A WAL that has only lost its name still gets its checkpoint. */
    bool was_lost = atomic_exchange(&ns->checks.is_lost, false);
    int err = dbr_namespace_close_files(store, ns, detail);
    atomic_store(&ns->checks.is_lost, was_lost && err != 0);
    dbr_store_resume_queries(store);
    return err;
}
