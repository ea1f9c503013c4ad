#include "store/write/vacuum.h"

#include <strings.h>

#include "command/token.h"
#include "db/capture/capture.h"

bool dbr_vacuum_is(const struct dbr_apply_item *item, const struct dbr_namespace *ns)
{
    const struct dbr_sql_transaction *t = item->transaction;
    if (!dbr_level_has_vacuum(item->feature_level) || t->n_statements != 1 ||
        t->is_restricted || dbr_db_is_unreadable(ns->db)) {
        return false;
    }
    const char *word = dbr_sql_skip_blanks(t->statements[0].sql);
    if (strncasecmp(word, "VACUUM", 6) != 0) {
        return false;
    }
    const char *rest = dbr_sql_skip_blanks(word + 6);
    if (dbr_level_has_vacuum_main(item->feature_level) &&
        strncasecmp(rest, "main", 4) == 0) {
        rest = dbr_sql_skip_blanks(rest + 4);
    }
    return *rest == '\0';
}

/* It stops only where the leader runs it before the log has it. Its time grows only with
 * the size of the namespace, so the time limit of tenants does not count. */
static int rewrite(struct dbr_db *db, const struct dbr_apply_request *request)
{
    db->may_stop = request != NULL;
    db->deadline = (struct dbr_db_deadline){
        .canceled = db->may_stop ? &request->is_abandoned : NULL};
    dbr_db_clear_cache(db);
    (void)sqlite3_limit(db->sql, SQLITE_LIMIT_ATTACHED, 1); /* the new file */
    int rc = dbr_builtin_exec(db, "VACUUM");
    (void)sqlite3_limit(db->sql, SQLITE_LIMIT_ATTACHED, 0);
    db->may_stop = false;
    return rc;
}

int dbr_vacuum_run(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns)
{
    if (a->is_inline) {
        return DBR_APPLY_LATER;
    }
    int err = dbr_apply_commit(a);
    return err == 0 ? dbr_vacuum_rewrite(a, item, ns) : err;
}

int dbr_vacuum_rewrite(struct dbr_apply *a, const struct dbr_apply_item *item,
                       struct dbr_namespace *ns)
{
    int rc = rewrite(ns->db, item->request);
    if (rc != SQLITE_OK && dbr_apply_is_abandoned(item)) {
        ns->is_stale = true; /* SQLite may have stopped in the middle of its copy */
        return dbr_apply_abandon(a, ns);
    }
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, ns, rc);
}

int dbr_vacuum_tell_streams(struct dbr_apply *a, const struct dbr_apply_item *item,
                            struct dbr_namespace *ns)
{
    struct dbr_db *db = ns->db;
    struct dbr_run unused = {0};
    db->deadline = (struct dbr_db_deadline){0}; /* it is too late to stop */
    db->feature_level = item->feature_level;
    db->number = item->number;
    dbr_db_begin_transaction(db, item->seed, item->index);
    int rc = dbr_capture_after_vacuum(db);
    rc = rc == SQLITE_OK ? dbr_streams_end_transaction(&unused, db) : rc;
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, ns, rc);
}
