#include "db/reindex/old_replicas.h"

#include "command/token.h"
#include "db/db.h"

bool dbr_old_replicas_sees_spellings(void)
{
#ifdef DBR_SYSTEM_SQLITE
    return false;
#else
    return true;
#endif
}

static int count_indexes(size_t *out, struct dbr_db *db)
{
    struct dbr_stale all = {0};
    db->trusted = true;
    int rc = dbr_stale_list(&all, db->sql, db->build, "");
    db->trusted = false;
    *out = 0;
    for (const struct dbr_stale_index *i = all.list; i != NULL; i = i->next) {
        *out += i->search == NULL || !dbr_old_replicas_sees_spellings();
    }
    dbr_stale_finish(&all);
    return rc;
}

int dbr_old_replicas_before(struct dbr_db *db, const char *sql)
{
    struct dbr_old_replicas *old = &db->stale.old_replicas;
    int rc = SQLITE_OK;
    if (!old->exist) {
        return rc;
    }
    old->has_spellings = 0;
#ifndef DBR_SYSTEM_SQLITE
    rc = sqlite3_set_clientdata(db->sql, "debros_spellings", &old->has_spellings, NULL);
#endif
    old->creates = dbr_sql_token_is(dbr_sql_token(sql), "CREATE");
    return rc == SQLITE_OK && old->creates ? count_indexes(&old->n_indexes, db) : rc;
}

int dbr_old_replicas_after(bool *misleads, struct dbr_db *db, bool has_failed)
{
    const struct dbr_old_replicas *old = &db->stale.old_replicas;
    size_t n = 0;
    int rc =
        old->exist && old->creates && !has_failed ? count_indexes(&n, db) : SQLITE_OK;
    *misleads = old->exist && (old->has_spellings != 0 || n > old->n_indexes);
    return rc;
}
