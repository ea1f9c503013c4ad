#include "db/statements/quick.h"

#include "db/db.h"
#include "pages/leader_file.h"

static const struct dbr_cached *find(const struct dbr_db *db, const char *text)
{
    struct dbr_cache_key key = dbr_db_cache_key(db, text);
    return dbr_cache_find(&db->cache, &key);
}

uint32_t dbr_quick_steps(struct dbr_db *db, const char *text, bool is_trial)
{
    enum dbr_command_type type = dbr_command_type(text);
    if (dbr_command_is_stream(type)) {
        return db->streams.quick_steps[type - DBR_CMD_STREAM_APPEND];
    }
    const struct dbr_cached *cached = find(db, text);
    if (cached == NULL || cached->changes_schema || cached->was_long ||
        (is_trial && (cached->has_slow_call || cached->pause > 0))) {
        return 0;
    }
    return cached->steps;
}

bool dbr_quick_was_slow(struct dbr_db *db, const char *text)
{
    const struct dbr_cached *cached = find(db, text);
    return cached != NULL && cached->steps >= DBR_DB_STEP_UNIT;
}

void dbr_quick_begin(struct dbr_db *db, struct dbr_quick_deadline deadline)
{
    db->quick = true;
    db->stopped = false;
    db->pages_read = db->quick_steps = 0;
    db->usage.meter.until_look = db->quick_bytes = DBR_QUICK_BYTES;
    db->quick_deadline = deadline;
}

void dbr_quick_end(struct dbr_db *db)
{
    if (db->quick && db->stopped && db->cache.current != NULL) {
        db->cache.current->pause = DBR_QUICK_PAUSE;
    }
    db->quick = false;
    db->quick_bytes = 0;
    db->quick_deadline.now_ms = NULL;
}

bool dbr_quick_is_late(const struct dbr_db *db)
{
    const struct dbr_quick_deadline *deadline = &db->quick_deadline;
    return deadline->now_ms != NULL &&
           deadline->now_ms(deadline->data) >= deadline->at_ms;
}

struct dbr_quick_start dbr_quick_before_run(const struct dbr_db *db)
{
    return (struct dbr_quick_start){
        .allocated = db->usage.meter.allocated,
        .pages_read = db->pages_read,
        .pages_written = db->pages != NULL ? dbr_leader_file_written(db->pages) : 0};
}

bool dbr_quick_was_long(const struct dbr_db *db, uint32_t steps,
                        struct dbr_quick_start start)
{
    struct dbr_quick_start end = dbr_quick_before_run(db);
    int64_t max_bytes = db->has_slow_call ? DBR_QUICK_SLOW_CALL_BYTES : DBR_QUICK_BYTES;
    return steps >= DBR_DB_STEP_UNIT || end.allocated - start.allocated > max_bytes ||
           end.pages_read - start.pages_read >= DBR_DB_PAGE_UNIT ||
           end.pages_written != start.pages_written;
}

void dbr_quick_after_run(struct dbr_db *db, sqlite3_stmt *stmt,
                         struct dbr_quick_start start)
{
    struct dbr_cached *cached = db->cache.current;
    uint32_t steps = (uint32_t)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 0);
    dbr_assert(cached != NULL && cached->stmt == stmt);
    cached->steps = steps > 0 ? steps : 1;
    cached->was_long = dbr_quick_was_long(db, steps, start);
    cached->pause -= cached->pause > 0;
    db->quick_steps += db->quick && db->kind == DBR_DB_APPLIER ? steps : 0;
    db->trial_steps += steps;
}
