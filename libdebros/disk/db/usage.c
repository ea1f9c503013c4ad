#include "db/usage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "db/db.h"
#include "db/depth.h"
#include "db/run.h"
#include "os/process.h"
#include "vfs/page.h"
#include "vfs/old_sqlite.h"

#define POOL_UNIT (1 << 20)
#define PAUSE_MS  5

/* One step of SQLite can make a large value, and a row of such steps never calls the
 * progress handler. So the allocator calls it, after so many bytes. */
#define BYTES_BETWEEN_LOOKS (4 << 20)
/* The same for a parser, the planner or a search, whose blocks are small. */
#define BLOCKS_BETWEEN_LOOKS 512

/* The temporary files of a namespace grow by so much between two looks at the disk. */
#define DISK_STEP (256 << 10)

/* SQLite writes changed pages when its cache is full. Until then they can be of earlier
 * transactions of the batch. */
#define CACHED_PAGES 1024u

static struct dbr_db *db_of(struct dbr_meter *meter)
{
    return DBR_CONTAINER_OF(meter, struct dbr_db, usage.meter);
}

/* The first reason stays. Returns false. */
static bool refuse(struct dbr_usage *u, enum dbr_excess_kind why)
{
    if (u->excess == DBR_EXCESS_NONE) {
        u->excess = why;
    }
    u->meter.least = 0;
    return false;
}

/* Other requests wait for this thread, and the statement can run again on another one. */
static bool shares_thread(const struct dbr_db *db)
{
    return db->quick || db->budget.now_ms != NULL;
}

/* Returns false. */
static bool leave_thread(struct dbr_db *db)
{
    db->stopped = true;
    return refuse(&db->usage, DBR_EXCESS_INTERRUPT);
}

static bool is_late(const struct dbr_usage *u)
{
    return u->now_ms != NULL && u->spent_ms + u->now_ms(u->clock_data) - u->began_ms >=
                                    (int64_t)u->limits.time_ms;
}

/* ---- The pool ---------------------------------------------------------------------- */

static int64_t memory_limit(const struct dbr_usage *u)
{
    return (int64_t)u->limits.memory + DBR_USAGE_CACHE;
}

/* What a statement with `memory` bytes needs of the pool. */
static int64_t share_of(int64_t memory, int64_t own)
{
    return memory <= own ? 0 : (memory - own + POOL_UNIT - 1) / POOL_UNIT * POOL_UNIT;
}

static int64_t largest_share(const struct dbr_usage *u)
{
    return share_of(memory_limit(u), DBR_USAGE_SMALL);
}

static int64_t pool_size(const struct dbr_usage *u)
{
    return largest_share(u) > DBR_USAGE_POOL ? largest_share(u) : DBR_USAGE_POOL;
}

static void set_mark(struct dbr_usage *u)
{
    int64_t held = DBR_USAGE_SMALL + u->pooled;
    u->meter.memory_mark = u->limits.memory == 0    ? INT64_MAX
                           : held < memory_limit(u) ? held
                                                    : memory_limit(u);
}

/* Makes `share` what the connection holds. False: there is no room. */
static bool hold(struct dbr_db *db, int64_t share)
{
    struct dbr_usage *u = &db->usage;
    struct dbr_vfs_memory *pool = dbr_vfs_memory(db->vfs);
    bool writes = db->kind == DBR_DB_APPLIER;
    _Atomic int64_t *rivals = writes ? &pool->writes : &pool->all;
    int64_t more = share - u->pooled;
    int64_t before = atomic_load(rivals);
    do {
        if (more > 0 && before + more > pool_size(u)) {
            return false;
        }
    } while (!atomic_compare_exchange_weak(rivals, &before, before + more));
    if (writes) {
        atomic_fetch_add(&pool->all, more);
    }
    u->pooled = share;
    set_mark(u);
    return true;
}

/* A read asks for twice as much at each start, so it starts only a few times. */
static bool lack_room(struct dbr_usage *u, int64_t share)
{
    int64_t twice = 2 * share + DBR_USAGE_SMALL;
    u->wanted = twice < largest_share(u) ? twice : largest_share(u);
    return refuse(u, DBR_EXCESS_SHARED_MEMORY);
}

/* Writes have taken more than the reads had left. */
static bool must_give_way(struct dbr_db *db)
{
    struct dbr_usage *u = &db->usage;
    if (u->pooled == 0 || !u->can_restart || u->wanted == largest_share(u)) {
        return false;
    }
    const struct dbr_vfs_memory *pool = dbr_vfs_memory(db->vfs);
    return atomic_load(&pool->writes) > 0 && atomic_load(&pool->all) > pool_size(u);
}

bool dbr_usage_wait(struct dbr_db *db)
{
    struct dbr_usage *u = &db->usage;
    dbr_assert(!u->is_running && u->excess == DBR_EXCESS_SHARED_MEMORY);
    u->n_statements = 0;
    (void)hold(db, 0);
    for (int waited = 0; waited < DBR_USAGE_WAIT_MS; waited += PAUSE_MS) {
        if (hold(db, u->wanted)) {
            return true;
        }
        if (dbr_db_progress(db) != 0) {
            u->excess = DBR_EXCESS_INTERRUPT;
            return false;
        }
        if (is_late(u)) {
            return false;
        }
        (void)sqlite3_sleep(PAUSE_MS);
    }
    return false;
}

/* ---- What the meter asks ----------------------------------------------------------- */

/* The lane of a read may pause it. If SQLite keeps statistics, it holds one lock for all
 * allocations, and all other threads would pause too. */
static bool stops_in_allocator(struct dbr_db *db)
{
    struct dbr_query_lane lane = db->deadline.lane;
    sqlite3_mutex *lock = sqlite3_mutex_alloc(SQLITE_MUTEX_STATIC_MEM);
    if (sqlite3_mutex_try(lock) == SQLITE_OK) {
        sqlite3_mutex_leave(lock);
    } else {
        db->deadline.lane.may_go_on = NULL;
    }
    bool stops = dbr_db_progress(db) != 0;
    db->deadline.lane = lane;
    return stops;
}

static bool may_allocate(struct dbr_meter *meter, int64_t bytes)
{
    struct dbr_db *db = db_of(meter);
    struct dbr_usage *u = &db->usage;
    if (bytes > meter->large && shares_thread(db)) {
        return leave_thread(db); /* nothing could end a function of such a value */
    }
    if (meter->until_look < 0) {
        /* After a refusal, SQLite needs a little memory to end the statement. */
        meter->until_look = BYTES_BETWEEN_LOOKS;
        if (stops_in_allocator(db)) {
            return refuse(u, DBR_EXCESS_INTERRUPT);
        }
    }
    int64_t memory = meter->memory + bytes;
    if (memory <= meter->memory_mark) {
        return true;
    }
    if (memory > memory_limit(u)) {
        return refuse(u, DBR_EXCESS_MEMORY);
    }
    int64_t share = share_of(memory, DBR_USAGE_SMALL);
    return hold(db, share) || lack_room(u, share);
}

static void is_too_deep(struct dbr_meter *meter)
{
    struct dbr_db *db = db_of(meter);
    (void)(db->quick ? leave_thread(db) : refuse(&db->usage, DBR_EXCESS_STACK));
}

/* Of the database, or of its WAL or journal. */
static int64_t file_size(struct dbr_db *db, int which)
{
    sqlite3_file *file = NULL;
    sqlite3_int64 size = 0;
    if (sqlite3_file_control(db->sql, "main", which, (void *)&file) == SQLITE_OK &&
        file != NULL && file->pMethods != NULL) {
        (void)file->pMethods->xFileSize(file, &size);
    }
    return size;
}

static int64_t temp_limit(struct dbr_db *db, const struct dbr_statement_limits *limits)
{
    int64_t fixed = limits->temp != 0 ? (int64_t)limits->temp : INT64_MAX;
    if (limits->temp_beyond_size == 0) {
        return fixed;
    }
    int64_t size = file_size(db, SQLITE_FCNTL_FILE_POINTER);
    if (db->kind == DBR_DB_READER) {
        size += file_size(db, SQLITE_FCNTL_JOURNAL_POINTER);
    }
    int64_t by_size = (int64_t)limits->temp_beyond_size + DBR_TEMP_PER_SIZE * size;
    return by_size < fixed ? by_size : fixed;
}

static bool is_temp(enum dbr_excess_kind kind)
{
    return kind == DBR_EXCESS_TEMP || kind == DBR_EXCESS_SHARED_TEMP ||
           kind == DBR_EXCESS_DISK;
}

/* The limit that `bytes` more of temporary files would pass. */
static enum dbr_excess_kind temp_excess(struct dbr_db *db, int64_t bytes)
{
    struct dbr_usage *u = &db->usage;
    int64_t own = u->meter.temp + bytes;
    int64_t before = dbr_spill_total(&u->spill);
    int64_t total = before + bytes;
    if (own > u->temp_mark || total / DBR_USAGE_TEMPS > u->temp_mark) {
        u->temp_mark = temp_limit(db, &u->limits);
    }
    if (own > u->temp_mark) {
        return DBR_EXCESS_TEMP;
    }
    if (total / DBR_USAGE_TEMPS > u->temp_mark) {
        return DBR_EXCESS_SHARED_TEMP;
    }
    bool is_tenant = u->limits.time_ms != 0;
    if (is_tenant && total / DISK_STEP != before / DISK_STEP &&
        !dbr_spill_leaves_room(db->vfs, (uint64_t)total, (uint64_t)bytes)) {
        return DBR_EXCESS_DISK;
    }
    return DBR_EXCESS_NONE;
}

/* Each of the next two refuses only once, because a rollback writes too. */
static bool may_spill(struct dbr_meter *meter, int64_t bytes)
{
    struct dbr_db *db = db_of(meter);
    struct dbr_usage *u = &db->usage;
    if (meter->spill == NULL || is_temp(u->excess)) {
        return true;
    }
    enum dbr_excess_kind excess = temp_excess(db, bytes);
    if (excess != DBR_EXCESS_NONE) {
        u->excess = excess;
    }
    return excess == DBR_EXCESS_NONE;
}

/* SQLite makes the file longer only if it has no free pages. */
static bool may_write(struct dbr_meter *meter, uint32_t n_pages, uint32_t number)
{
    struct dbr_db *db = db_of(meter);
    struct dbr_usage *u = &db->usage;
    if (db->quick && !db->stopped) {
        return leave_thread(db); /* zeroblob() fills pages without steps or memory */
    }
    if (number <= n_pages) {
        return true;
    }
    if (u->first_size == 0) {
        u->first_size = n_pages;
    }
    if (u->size.ceiling == 0 || number <= u->size.ceiling / DBR_PAGE_SIZE ||
        number <= u->first_size + CACHED_PAGES || u->excess == DBR_EXCESS_SIZE) {
        return true;
    }
    u->excess = DBR_EXCESS_SIZE;
    return false;
}

static const struct dbr_meter_ops meter_ops = {may_allocate, is_too_deep, may_spill,
                                               may_write};

/* ---- Between steps ----------------------------------------------------------------- */

/* Without our allocator, only the memory of all connections is known. A statement counts
 * as the cause of its growth if its thread has touched as many new pages. */
static bool seems_too_large(struct dbr_usage *u)
{
    int64_t memory = sqlite3_memory_used();
    if (u->has_estimate && memory - u->first_memory <= memory_limit(u)) {
        return false;
    }
    int64_t touched = dbr_process_touched_bytes();
    if (!u->has_estimate) {
        u->has_estimate = true;
        u->first_memory = memory;
        u->first_touched = touched;
    }
    return touched - u->first_touched > memory_limit(u);
}

void dbr_usage_note_look(struct dbr_db *db, bool stops)
{
    struct dbr_meter *meter = &db->usage.meter;
    if (!db->quick) {
        meter->until_look = BYTES_BETWEEN_LOOKS;
        meter->least = stops ? 0 : meter->least; /* a rollback needs many blocks */
    }
}

bool dbr_usage_must_stop(struct dbr_db *db)
{
    struct dbr_usage *u = &db->usage;
    if (!u->is_running) {
        return false;
    }
    if (u->excess != DBR_EXCESS_NONE) {
        return true; /* group_concat() would tell of its failure only at its end */
    }
    if (is_late(u)) {
        u->excess = DBR_EXCESS_TIME;
        return true;
    }
    if (must_give_way(db)) {
        return !lack_room(u, u->pooled);
    }
    if (u->is_counted && u->limits.memory != 0 && !dbr_meter_counts_memory() &&
        seems_too_large(u)) {
        return !refuse(u, DBR_EXCESS_MEMORY);
    }
    return false;
}

/* ---- Requests and statements ------------------------------------------------------- */

void dbr_usage_set(struct dbr_db *db, const struct dbr_statement_limits *limits,
                   struct dbr_excess *noted, int64_t (*now_ms)(void *data),
                   void *clock_data)
{
    struct dbr_usage *u = &db->usage;
    u->meter.ops = limits != NULL ? &meter_ops : NULL;
    if (limits == NULL) {
        return;
    }
    u->meter.until_look = db->quick_bytes != 0 ? db->quick_bytes : BYTES_BETWEEN_LOOKS;
    u->meter.spill = (limits->temp | limits->temp_beyond_size) != 0 ? &u->spill : NULL;
    u->limits = *limits;
    u->noted = noted;
    u->n_statements = 0;
    u->temp_mark = 0;
    u->now_ms = limits->time_ms != 0 ? now_ms : NULL;
    if (u->now_ms != NULL) {
        u->clock_data = clock_data;
        u->began_ms = now_ms(clock_data);
    }
    set_mark(u);
}

void dbr_usage_reset(struct dbr_db *db)
{
    struct dbr_usage *u = &db->usage;
    if (u->pooled != 0) {
        (void)hold(db, 0);
    }
    u->meter.memory = u->meter.temp = u->spent_ms = u->wanted = 0;
    u->first_size = 0;
    u->has_estimate = false;
}

bool dbr_usage_enter(struct dbr_db *db, enum dbr_usage_kind kind)
{
    struct dbr_usage *u = &db->usage;
    db->work.done = 0;
    u->excess = DBR_EXCESS_NONE;
    if (u->meter.ops == NULL) {
        return true;
    }
    u->is_running = true;
    u->can_restart = kind == DBR_USAGE_REPEATABLE;
    u->n_statements++;
    u->is_counted = kind != DBR_USAGE_KEYS;
    if (u->is_counted) {
        u->meter.large = BYTES_BETWEEN_LOOKS;
        u->meter.least = db->quick ? 0 : BYTES_BETWEEN_LOOKS / BLOCKS_BETWEEN_LOOKS;
        u->meter.stack_floor = (uintptr_t)__builtin_frame_address(0) -
                               (db->quick ? DBR_DEPTH_QUICK_STACK : DBR_DEPTH_STACK);
        dbr_meter_begin(&u->meter);
    }
    if (u->noted != NULL && u->noted->statement == u->n_statements) {
        u->excess = u->noted->kind;
        return false;
    }
    /* Short statements never call the progress handler, however many they are. */
    if (u->n_statements > 1 && !db->quick && dbr_db_progress(db) != 0) {
        return refuse(u, DBR_EXCESS_INTERRUPT);
    }
    return true;
}

bool dbr_usage_allows_text(struct dbr_db *db, const char *sql)
{
    if (!db->usage.is_counted) {
        return true;
    }
    if (shares_thread(db) && strlen(sql) > DBR_USAGE_SHARED_TEXT) {
        return leave_thread(db);
    }
    bool watches_stack = dbr_meter_counts_memory() && !dbr_sqlite_is_shared(db->sql);
    return !dbr_depth_is_passed_by_text(sql, !watches_stack) ||
           refuse(&db->usage, DBR_EXCESS_DEPTH);
}

bool dbr_usage_allows_values(struct dbr_db *db, const debros_statement *statement)
{
    struct dbr_usage *u = &db->usage;
    if (!u->is_counted || (!db->has_slow_call && db->kind != DBR_DB_READER)) {
        return true;
    }
    if (db->has_slow_call && shares_thread(db)) {
        size_t bytes = strlen(statement->sql);
        for (size_t i = 0; i < statement->n_params; i++) {
            const debros_value *value = &statement->params[i];
            bool has_bytes = value->type == DEBROS_TEXT || value->type == DEBROS_BLOB;
            bytes += has_bytes ? value->as.bytes.len : 0;
        }
        u->meter.large = DBR_USAGE_SHARED_VALUE;
        if (db->quick_bytes != 0 && u->meter.until_look > DBR_QUICK_SLOW_CALL_BYTES) {
            u->meter.until_look = DBR_QUICK_SLOW_CALL_BYTES;
        }
        if (bytes > DBR_USAGE_SHARED_VALUE) {
            return leave_thread(db);
        }
    }
    return !dbr_depth_is_passed_by_values(db->sql, statement) ||
           refuse(u, DBR_EXCESS_DEPTH);
}

static enum dbr_excess_kind stop_counting(struct dbr_usage *u)
{
    if (u->is_counted) {
        dbr_meter_end();
    }
    u->is_running = u->is_counted = false;
    return u->excess;
}

void dbr_usage_end(struct dbr_db *db)
{
    struct dbr_usage *u = &db->usage;
    if (u->pooled != 0) {
        (void)hold(db, 0);
    }
    dbr_cache_trim(&db->cache);
}

void dbr_usage_trim(struct dbr_db *db)
{
    if (db->usage.spill.files != NULL &&
        sqlite3_txn_state(db->sql, NULL) != SQLITE_TXN_WRITE) {
        dbr_vfs_trim_journals(&db->usage.spill);
    }
}

enum dbr_excess_kind dbr_usage_leave(struct dbr_db *db)
{
    if (db->usage.is_counted) {
        dbr_usage_end(db);
    }
    enum dbr_excess_kind excess = stop_counting(&db->usage);
    dbr_usage_trim(db); /* SQLite rolls back after some errors */
    return excess;
}

enum dbr_excess_kind dbr_usage_pause(struct dbr_db *db, bool has_more)
{
    struct dbr_usage *u = &db->usage;
    u->n_statements = 0;
    if (!has_more || !u->is_running) {
        return stop_counting(u);
    }
    u->excess = is_late(u) ? DBR_EXCESS_TIME : DBR_EXCESS_NONE;
    int64_t share = share_of(u->meter.memory, DBR_USAGE_IDLE);
    share = share < largest_share(u) ? share : largest_share(u);
    if (u->limits.memory != 0 && !hold(db, share)) {
        (void)lack_room(u, share);
    } else if (u->now_ms != NULL) {
        u->spent_ms += u->now_ms(u->clock_data) - u->began_ms;
    }
    return stop_counting(u);
}

/* ---- Words ------------------------------------------------------------------------- */

void dbr_usage_explain_size(char *out, size_t len, const struct dbr_db *db, uint64_t size)
{
    const struct dbr_size_limit *limit = &db->usage.size;
    (void)snprintf(out, len,
                   "the database of the namespace %s would have %s%" PRIu64
                   " bytes, its limit is %" PRIu64 ": delete rows or keys, or raise %s",
                   db->ns, size != 0 ? "" : "more than ",
                   size != 0 ? size : limit->ceiling, limit->limit,
                   limit->is_own ? "max_size (debros ns set)"
                                 : "database.max_database_size");
}

static void explain_shared_temp(char *out, size_t len, int64_t max_temp)
{
    (void)snprintf(out, len,
                   "stopped: the temporary files of the namespace on this member need "
                   "more than %d times max_temp, %" PRId64
                   " bytes: end its other statements, streamed results, transactions or "
                   "backups, or raise max_temp (debros ns set)",
                   DBR_USAGE_TEMPS, max_temp);
}

static void explain_disk(char *out, size_t len)
{
    (void)snprintf(out, len,
                   "stopped: the temporary files of the namespace need more than half of "
                   "the free disk of this member, whatever max_temp is: sort fewer rows, "
                   "end its streamed results or backups, or ask the operator for room");
}

int dbr_usage_check_copy(struct dbr_db *db, const struct dbr_statement_limits *limits,
                         uint64_t unwritten, debros_detail *detail)
{
    char why[sizeof(detail->text)];
    int64_t total = dbr_spill_total(&db->usage.spill);
    int64_t max_temp = temp_limit(db, limits);
    if (total / DBR_USAGE_TEMPS > max_temp) {
        explain_shared_temp(why, sizeof(why), max_temp);
    } else if (!dbr_spill_leaves_room(db->vfs, (uint64_t)total, unwritten)) {
        explain_disk(why, sizeof(why));
    } else {
        return 0;
    }
    int err = dbr_detail_set(detail, DEBROS_ELIMIT, "the backup was %s", why);
    return dbr_detail_reason(detail, DEBROS_REASON_MAX_TEMP, err);
}

/* Returns the reason. */
static int explain(char *out, size_t len, struct dbr_db *db)
{
    const struct dbr_usage *u = &db->usage;
    switch (u->excess) {
    case DBR_EXCESS_TIME:
        (void)snprintf(out, len,
                       "stopped: the request took more than max_time, %" PRIu64
                       " ms: divide the work, or ask the operator to raise max_time",
                       u->limits.time_ms);
        return DEBROS_REASON_MAX_TIME;
    case DBR_EXCESS_MEMORY:
        (void)snprintf(out, len,
                       "stopped: it needs more memory than max_memory, %" PRIu64
                       " bytes: use fewer or smaller values at a time, or raise "
                       "max_memory (debros ns set)",
                       u->limits.memory);
        return DEBROS_REASON_MAX_MEMORY;
    case DBR_EXCESS_SHARED_MEMORY:
        (void)snprintf(out, len,
                       "stopped: other large statements hold the memory that it needs; "
                       "they share max_memory, or at least %d MiB: try again later",
                       DBR_USAGE_POOL >> 20);
        return DEBROS_REASON_MAX_MEMORY;
    case DBR_EXCESS_TEMP:
        (void)snprintf(out, len,
                       "stopped: its temporary files need more than max_temp, %" PRId64
                       " bytes: sort fewer rows, use an index, or raise max_temp (debros "
                       "ns set)",
                       u->temp_mark != 0 ? u->temp_mark : temp_limit(db, &u->limits));
        return DEBROS_REASON_MAX_TEMP;
    case DBR_EXCESS_SHARED_TEMP:
        explain_shared_temp(out, len, temp_limit(db, &u->limits));
        return DEBROS_REASON_MAX_TEMP;
    case DBR_EXCESS_DISK:
        explain_disk(out, len);
        return DEBROS_REASON_MAX_TEMP;
    case DBR_EXCESS_STACK:
        (void)snprintf(out, len,
                       "stopped: it passes the depth limit, %u bytes of stack: use fewer "
                       "views, triggers, subqueries or tables of WITH within each other",
                       DBR_DEPTH_STACK);
        return SQLITE_TOOBIG;
    case DBR_EXCESS_DEPTH:
        (void)snprintf(out, len,
                       "the statement, a search text or a JSON path passes the depth "
                       "limit, %u levels: use fewer operators and brackets",
                       DBR_DEPTH_MAX);
        return SQLITE_TOOBIG;
    default:
        dbr_assert(u->excess == DBR_EXCESS_SIZE);
        dbr_usage_explain_size(out, len, db, 0);
        return DEBROS_REASON_DATABASE_FULL;
    }
}

void dbr_usage_fail(struct dbr_run *out, struct dbr_db *db)
{
    struct dbr_usage *u = &db->usage;
    out->err = u->excess == DBR_EXCESS_SIZE ? DEBROS_ENOSPC : DEBROS_ELIMIT;
    out->reason = explain(out->detail, sizeof(out->detail), db);
    if (u->noted != NULL) {
        /* When its batch runs again, a request does not get its time again. */
        u->noted->statement = u->excess == DBR_EXCESS_TIME ? 1 : u->n_statements;
        u->noted->kind = u->excess;
    }
    if (db->kind == DBR_DB_APPLIER && u->meter.temp > 0) {
        db->is_outdated = true; /* SQLite keeps its journals until it is closed */
    }
}
