#include "store/staging/lost_stage.h"

#include "pages/stage_record.h"
#include "store/internal.h"

void dbr_lost_stage_skip(struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (ns->lost != DBR_LOST_COMMIT_RECORD || !ns->differs || ns->fault.is_closed) {
            continue;
        }
        dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
                "the namespace %s goes on from entry %llu, without the large write whose "
                "pages are lost and without the writes behind it; this member has "
                "acknowledged none of them",
                ns->name, (unsigned long long)ns->applied);
        ns->lost = DBR_LOST_SKIPPED;
        dbr_fault_end(store, ns);
    }
}

void dbr_lost_stage_forget(struct dbr_store *store, struct dbr_namespace *ns)
{
    char path[DBR_PATH_MAX];
    if (ns->lost != DBR_LOST_NOTHING) {
        dbr_namespace_path(path, ns->name);
        dbr_stage_record_forget_lost(store->fs, path);
        ns->lost = DBR_LOST_NOTHING;
    }
}
