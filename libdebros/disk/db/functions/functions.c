/* SQL functions whose answers must be the same on every replica. */
#include "base/alloc.h"
#include "db/changes.h"
#include "db/db.h"
#include "db/functions/extra.h"
#include "db/functions/substrings.h"
#include "db/functions/supplied.h"
#include "db/rewrite/like.h"
#include "db/tokenizers.h"

static struct dbr_db *db_of(sqlite3_context *context)
{
    return sqlite3_user_data(context);
}

static void random_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    sqlite3_result_int64(context, (sqlite3_int64)dbr_rng_u64(&db_of(context)->rng));
}

/* As SQLite's: fewer than 1 means 1. */
static void randomblob_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    sqlite3_int64 len = sqlite3_value_int64(argv[0]);
    len = len < 1 ? 1 : len;
    if (len > sqlite3_limit(db_of(context)->sql, SQLITE_LIMIT_LENGTH, -1)) {
        sqlite3_result_error_toobig(context);
        return;
    }
    void *blob = sqlite3_malloc64((sqlite3_uint64)len);
    if (blob == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    dbr_rng_fill(&db_of(context)->rng, blob, (size_t)len);
    sqlite3_result_blob64(context, blob, (sqlite3_uint64)len, sqlite3_free);
}

static void index_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    sqlite3_result_int64(context, (sqlite3_int64)db_of(context)->index);
}

static void caller_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    char id[DBR_PEER_ID_TEXT_SIZE];
    const struct dbr_db *db = db_of(context);
    if (dbr_peer_id_is_none(&db->caller)) {
        sqlite3_result_error(context, DBR_DB_CALLER "(): " DBR_DB_CALLER_TOO_EARLY, -1);
    } else {
        sqlite3_result_text(context, dbr_peer_id_text(&db->caller, id), -1,
                            SQLITE_TRANSIENT);
    }
}

/* No two writes have the same: entry, transaction of it, number in that. */
static void version_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    struct dbr_db *db = db_of(context);
    uint8_t version[12];
    if (db->proposes != 0 && !db->kv.is_named) { /* a long write has no index yet */
        sqlite3_result_error(context, "debros_version() is the store's own", -1);
        return;
    }
    uint16_t n = db->versions++;
    db->kv.given = ((uint32_t)db->number << 16 | n) + 1;
    for (int i = 0; i < 8; i++) {
        version[i] = (uint8_t)(db->index >> (56 - 8 * i));
    }
    version[8] = (uint8_t)(db->number >> 8);
    version[9] = (uint8_t)db->number;
    version[10] = (uint8_t)(n >> 8);
    version[11] = (uint8_t)n;
    sqlite3_result_blob(context, version, sizeof(version), SQLITE_TRANSIENT);
}

int dbr_db_add_functions(struct dbr_db *db, bool system)
{
    struct {
        const char *name;
        int n_args;
        void (*call)(sqlite3_context *, int, sqlite3_value **);
        bool wanted;
    } functions[] = {
        {"random", 0, random_function, true},
        {"randomblob", 1, randomblob_function, true},
        {DBR_DB_CALLER, 0, caller_function, true},
        {"debros_version", 0, version_function, db->kind == DBR_DB_APPLIER},
        {"debros_index", 0, index_function, system && db->kind == DBR_DB_APPLIER},
    };
    int rc = dbr_counters_add_functions(db);
    for (size_t i = 0; rc == SQLITE_OK && i < sizeof(functions) / sizeof(functions[0]);
         i++) {
        if (functions[i].wanted) {
            rc = sqlite3_create_function(db->sql, functions[i].name, functions[i].n_args,
                                         SQLITE_UTF8 | SQLITE_INNOCUOUS, db,
                                         functions[i].call, NULL, NULL);
        }
    }
    if (rc == SQLITE_OK && db->kind == DBR_DB_APPLIER) {
        rc = dbr_changes_add_function(db);
    }
    return rc == SQLITE_OK ? dbr_tokenizers_repair(db->sql) : rc;
}

/* Entries of statements count only steps. */
static int progress_of_call(void *data)
{
    return dbr_db_runs_alone(data) ? dbr_db_progress(data) : 0;
}

/* SQLite cannot get its own back, so these stay. They have the same results. */
static int replace_slow_functions(struct dbr_db *db)
{
    db->work = (struct dbr_work){.progress = progress_of_call, .data = db};
    int rc = dbr_supplied_bound_unhex(db->sql, &db->work);
    rc = rc == SQLITE_OK ? dbr_substrings_add(db->sql, &db->work) : rc;
    rc = rc == SQLITE_OK ? dbr_wildcards_add(db->wildcards, db->sql, &db->work) : rc;
    db->has_new_wildcards = rc == SQLITE_OK;
    return rc;
}

/* Not at the open: a reader meets its schema in a read, with the limits of that. */
int dbr_db_tell_planner(struct dbr_db *db)
{
    if (!db->has_new_wildcards) {
        return SQLITE_OK;
    }
    bool was_trusted = db->trusted;
    db->trusted = true;
    int rc = dbr_wildcards_use_indexes(db->wildcards, db->sql);
    db->trusted = was_trusted;
    db->has_new_wildcards = rc != SQLITE_OK;
    return rc;
}

int dbr_db_supply(struct dbr_db *db, bool is_on)
{
    if (is_on == db->has_supplied) {
        return SQLITE_OK;
    }
    struct dbr_regexp_progress progress = {dbr_db_progress, db};
    int rc = dbr_supplied_switch(db->sql, is_on);
    rc = rc == SQLITE_OK ? dbr_extra_switch(db->sql, &progress, is_on) : rc;
    rc = rc == SQLITE_OK ? dbr_like_switch(db->sql, &db->work, is_on) : rc;
    rc = rc == SQLITE_OK && is_on ? replace_slow_functions(db) : rc;
    if (rc == SQLITE_OK) {
        db->has_supplied = is_on;
    }
    return rc;
}

/* Every member runs an entry with statements, and some have run it without the supplied
 * functions. So only the leader's own runs have them. */
int dbr_db_propose(struct dbr_db *db, uint64_t index)
{
    db->proposes = index;
    return dbr_db_supply(db, index != 0);
}
