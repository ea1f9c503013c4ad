#include "access/access.h"
#include "access/journal.h"
#include "builtin.h"

#include <string.h>

#include "access/store_queries.h"
#include "base/check.h"
#include "db.h"

static const char *const texts[DBR_BUILTIN_COUNT] = {
    [DBR_BUILTIN_BEGIN] = "BEGIN IMMEDIATE",
    [DBR_BUILTIN_COMMIT] = "COMMIT",
    [DBR_BUILTIN_ROLLBACK] = "ROLLBACK",
    [DBR_BUILTIN_SAVEPOINT] = "SAVEPOINT debros",
    [DBR_BUILTIN_RELEASE] = "RELEASE debros",
    [DBR_BUILTIN_ROLLBACK_TO] = "ROLLBACK TO debros",
    [DBR_BUILTIN_META_GET] =
        "SELECT format, CASE WHEN applied < 0 THEN -1 - applied ELSE max(applied, ifnull("
        "(SELECT idx FROM _debros_requests ORDER BY id DESC LIMIT 1), 0)) END"
        " FROM _debros_meta WHERE id = 1",
    [DBR_BUILTIN_META_SET] = "UPDATE _debros_meta SET applied = ?1 WHERE id = 1",
    [DBR_BUILTIN_PAGED_GET] =
        "SELECT applied, id = 2 FROM _debros_meta WHERE id BETWEEN 2 AND 3 ORDER BY id",
    [DBR_BUILTIN_PAGED_SET] = "INSERT INTO _debros_meta VALUES(2, 3, 0)",
    [DBR_BUILTIN_FILLED_SET] = "REPLACE INTO _debros_meta VALUES(iif(?2, 2, 3), 3, ?1)",
    [DBR_BUILTIN_INDEX_MARKS] =
        "SELECT applied FROM _debros_meta WHERE id BETWEEN 2 AND " DBR_STALE_BROKEN_ROW
        " ORDER BY id",
    [DBR_BUILTIN_PAGED_CLEAR] = "DELETE FROM _debros_meta WHERE id BETWEEN 2 AND 3",
    [DBR_BUILTIN_KEYS_OFF] = "SELECT format, applied FROM _debros_meta WHERE id = ?1",
    [DBR_BUILTIN_SINK] =
        "INSERT OR IGNORE INTO _debros_sink SELECT 1 FROM _debros_source",
    [DBR_BUILTIN_REQUEST_LAST] = "SELECT seq + count - 1 FROM _debros_requests WHERE "
                                 "client = ?1 ORDER BY seq DESC LIMIT 1",
    [DBR_BUILTIN_REQUEST_NEXT_CLIENT] =
        "SELECT client FROM _debros_requests WHERE client > ?1 AND length(client) = 16"
        " ORDER BY client LIMIT 1",
    [DBR_BUILTIN_REQUEST_FIND] =
        "SELECT seq, count, idx, outcomes FROM _debros_requests"
        " WHERE client = ?1 AND seq <= ?2 ORDER BY seq DESC LIMIT 8",
    [DBR_BUILTIN_REQUEST_ADD] =
        "INSERT OR REPLACE INTO _debros_requests(client, seq, count, idx, outcomes, id)"
        " VALUES(?1, ?2, ?3, ?4, ?5, ?6)",
    [DBR_BUILTIN_REQUEST_GROW] =
        "UPDATE _debros_requests SET count = ?2, idx = ?3, outcomes = ?4 WHERE id = ?1",
    [DBR_BUILTIN_REQUEST_NEWEST] =
        "SELECT id, client, seq, count, idx, outcomes FROM _debros_requests"
        " ORDER BY id DESC LIMIT 1",
    [DBR_BUILTIN_REQUEST_OLDEST] =
        "SELECT id, idx FROM _debros_requests ORDER BY id LIMIT 1",
    [DBR_BUILTIN_REQUEST_PRUNE] =
        "DELETE FROM _debros_requests WHERE idx < ?2 AND id <= (SELECT max(id) - ?3 FROM"
        " (SELECT id, idx FROM _debros_requests ORDER BY id LIMIT ?1) WHERE idx < ?2)",
    [DBR_BUILTIN_FENCE_GET] = "SELECT * FROM _debros_meta WHERE id = ?1",
    [DBR_BUILTIN_FENCE_SET] = "REPLACE INTO _debros_meta VALUES(?1, ?2, ?3)",
    [DBR_BUILTIN_FENCE_PRUNE] =
        "DELETE FROM _debros_meta WHERE id = (SELECT id FROM (SELECT id, min(applied),"
        " count(*) AS n FROM _debros_meta WHERE id BETWEEN ?1 AND ?2 AND id <> ?3)"
        " WHERE n >= ?4)",
    [DBR_BUILTIN_FENCES_TO_KEEP] =
        "SELECT * FROM _debros_meta WHERE id >= ?1 UNION ALL SELECT * FROM (SELECT"
        " client, max(next), max(idx) FROM (SELECT client, seq + count AS next, idx"
        " FROM _debros_requests ORDER BY id DESC LIMIT ?2) GROUP BY client"
        " ORDER BY 3 DESC LIMIT ?3) ORDER BY 3 DESC",
    [DBR_BUILTIN_ANSWER_CONFIRM] =
        "DELETE FROM _debros_answers WHERE client = ?1 AND seq < ?2",
    [DBR_BUILTIN_ANSWER_ADD] =
        "INSERT OR REPLACE INTO _debros_answers(client, seq, reply) VALUES(?1, ?2, ?3)",
    [DBR_BUILTIN_ANSWER_PRUNE] = "DELETE FROM _debros_answers WHERE rowid <= ?1",
    [DBR_BUILTIN_ANSWER_FIND] =
        "SELECT reply FROM _debros_answers WHERE client = ?1 AND seq = ?2",
    [DBR_BUILTIN_NAMESPACES] = "SELECT name, created FROM namespaces",
    [DBR_BUILTIN_OWN_NAMESPACES] = DBR_QUERY_OWN_NAMESPACES,
    [DBR_BUILTIN_FEATURE_LEVEL] =
        "SELECT value, (SELECT value FROM cluster WHERE key = 'gap_from'), "
        "(SELECT value FROM cluster WHERE key = 'gap_to') FROM cluster WHERE key = "
        "'rules'",
    [DBR_BUILTIN_SIZE_LIMITS] = DBR_QUERY_SIZE_LIMITS,
    [DBR_BUILTIN_IS_ERASING] = DBR_QUERY_IS_ERASING,
    [DBR_BUILTIN_MOVING] = DBR_QUERY_MOVING,
    [DBR_BUILTIN_JOURNAL_LOOK] = DBR_JOURNAL_LOOK,
    [DBR_BUILTIN_JOURNAL_ACCESS] = DBR_JOURNAL_ACCESS,
    [DBR_BUILTIN_JOURNAL_REGISTRY] = DBR_JOURNAL_REGISTRY,
    [DBR_BUILTIN_ACCESS] = DBR_ACCESS_QUERY,
    [DBR_BUILTIN_SCHEMA_VERSION] = "PRAGMA schema_version",
    [DBR_BUILTIN_KV_CLOCK] = "UPDATE _debros_kv_clock SET ms = max(ms, ?1)",
    [DBR_BUILTIN_KV_DUE] =
        "SELECT ms, (SELECT deadline FROM _debros_kv WHERE deadline IS NOT NULL ORDER BY "
        "deadline LIMIT 1) FROM _debros_kv_clock",
    [DBR_BUILTIN_PAGES] = "PRAGMA page_count",
    [DBR_BUILTIN_FREE_PAGES] = "PRAGMA freelist_count",
};

int dbr_builtin_get(struct dbr_db *db, enum dbr_builtin which, struct sqlite3_stmt **out)
{
    dbr_assert(which < DBR_BUILTIN_COUNT);
    int rc = SQLITE_OK;
    if (db->internal[which] == NULL) {
        db->trusted = true;
        rc = sqlite3_prepare_v3(db->sql, texts[which], -1, SQLITE_PREPARE_PERSISTENT,
                                &db->internal[which], NULL);
        db->trusted = false;
    }
    *out = db->internal[which];
    return rc;
}

int dbr_builtin_step(struct dbr_db *db, struct sqlite3_stmt *stmt)
{
    /* A step prepares anew when the schema has changed. */
    db->trusted = true;
    int rc = sqlite3_step(stmt);
    db->trusted = false;
    return rc;
}

int dbr_builtin_run(struct dbr_db *db, enum dbr_builtin which)
{
    struct sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, which, &stmt);
    if (rc != SQLITE_OK) {
        return rc;
    }
    rc = dbr_builtin_step(db, stmt);
    (void)sqlite3_reset(stmt);
    dbr_usage_trim(db);
    return rc == SQLITE_DONE || rc == SQLITE_ROW ? SQLITE_OK : rc;
}

int dbr_builtin_exec(struct dbr_db *db, const char *text)
{
    db->trusted = true;
    int rc = sqlite3_exec(db->sql, text, NULL, NULL, NULL);
    db->trusted = false;
    return rc;
}
