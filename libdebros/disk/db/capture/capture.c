#include "db/capture/capture.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/text.h"
#include "command/streams.h"
#include "db/capture/list.h"
#include "db/db.h"
#include "db/streams/streams.h"
#include "pages/pages.h"
#include "vfs/scratch.h"

#define KEPT_BYTES (16u << 10) /* of the buffer, between statements */

/* It stands before each event in the scratch. */
struct head {
    uint32_t entry;
    uint32_t len;
};

struct dbr_capture {
    struct dbr_capture_list list;
    struct dbr_buf event;
    /* of the statement */
    struct dbr_scratch events;
    bool is_running;
    int rc;                             /* of the hook, which cannot report it */
    const struct dbr_captured *refused; /* with SQLITE_MISMATCH */
    struct {
        struct dbr_captured *table;
        struct dbr_captured_change change;
        uint64_t at;
    } last;
};

static void explain(char *why, size_t size, const struct dbr_captured *table)
{
    (void)snprintf(why, size, DBR_STREAM_NO_CAPTURE "%.80s: %s", table->name,
                   table->refusal != NULL ? table->refusal : DBR_CAPTURED_OLD_ROW);
    dbr_text_clean(why);
}

int dbr_capture_check(struct dbr_db *db, const char *table, char *why, size_t size)
{
    struct dbr_captured *described = NULL;
    int rc = dbr_captured_create(&described, db, table, "CREATE");
    why[0] = '\0';
    if (rc == SQLITE_OK && described->refusal != NULL) {
        explain(why, size, described);
    }
    dbr_captured_destroy(described);
    return rc;
}

static int refuse(struct dbr_capture *c, const struct dbr_captured *table)
{
    c->refused = table;
    return SQLITE_MISMATCH;
}

/* ---- The hook ---------------------------------------------------------------------- */

static int note_bytes(struct dbr_scratch *events, const void *data, size_t len)
{
    int rc = SQLITE_OK;
    for (size_t at = 0; rc == SQLITE_OK && at < len; at += DBR_SCRATCH_CHUNK) {
        size_t n = len - at < DBR_SCRATCH_CHUNK ? len - at : DBR_SCRATCH_CHUNK;
        rc = dbr_scratch_write(events, (const uint8_t *)data + at, n, events->size);
    }
    return rc;
}

static int note(struct dbr_db *db, const struct dbr_capture_entry *entry,
                struct dbr_captured_change change)
{
    struct dbr_capture *c = db->capture;
    if (entry->table->refusal != NULL) {
        return refuse(c, entry->table);
    }
    c->last.table = entry->table;
    c->last.change = change;
    c->last.at = c->events.size;
    dbr_buf_clear(&c->event);
    int rc = dbr_captured_encode(&c->event, entry->table, db, &change);
    if (rc == SQLITE_MISMATCH) {
        return refuse(c, entry->table);
    }
    struct head head = {(uint32_t)(entry - c->list.entries), (uint32_t)c->event.len};
    rc = rc == SQLITE_OK ? note_bytes(&c->events, &head, sizeof(head)) : rc;
    return rc == SQLITE_OK ? note_bytes(&c->events, c->event.data, c->event.len) : rc;
}

static void row_will_change(void *data, sqlite3 *sql, int op, const char *schema,
                            const char *table, sqlite3_int64 old_rowid,
                            sqlite3_int64 new_rowid)
{
    struct dbr_db *db = data;
    struct dbr_capture *c = db->capture;
    (void)sql;
    if (!c->is_running || c->rc != SQLITE_OK || strcmp(schema, "main") != 0) {
        return;
    }
    /* Neither the authorizer nor a trigger sees what REPLACE deletes. */
    bool may_drop = db->changes_schema && db->streams.is_restoring;
    if (op == SQLITE_DELETE && !may_drop && dbr_streams_has_messages(db, table)) {
        (void)snprintf(db->refusal, sizeof(db->refusal),
                       "REPLACE would delete a message of %.77s: use OR IGNORE, or drop "
                       "its UNIQUE index",
                       table);
        c->rc = SQLITE_AUTH;
        return;
    }
    const struct dbr_capture_entry *entry = dbr_capture_list_find(&c->list, table);
    if (entry != NULL && entry->table->create[0] != '\0') {
        c->rc = note(db, entry, (struct dbr_captured_change){op, {old_rowid, new_rowid}});
    }
}

void dbr_capture_close(struct dbr_db *db)
{
    struct dbr_capture *c = db->capture;
    if (c != NULL) {
        (void)sqlite3_preupdate_hook(db->sql, NULL, NULL);
        dbr_capture_list_finish(&c->list);
        dbr_buf_finish(&c->event);
        dbr_free(c);
        db->capture = NULL;
    }
}

int dbr_capture_load(struct dbr_db *db)
{
    if (db->knows_captures || db->proposes == 0) {
        return SQLITE_OK;
    }
    struct dbr_capture_list first = {0};
    struct dbr_capture_list *list = db->capture != NULL ? &db->capture->list : &first;
    int rc = dbr_capture_list_renew(list, db);
    if (list->n == 0 && !(DBR_HAS_PREUPDATE_HOOK && db->streams.has_unique_index)) {
        dbr_capture_close(db);
    } else if (db->capture == NULL) {
        db->capture = dbr_calloc(1, sizeof(*db->capture));
        if (db->capture == NULL) {
            dbr_capture_list_finish(&first);
            return SQLITE_NOMEM;
        }
        db->capture->list = first;
        dbr_scratch_init(&db->capture->events, dbr_pages_of(db)->side);
        db->capture->events.is_metered = true;
        (void)sqlite3_preupdate_hook(db->sql, row_will_change, db);
    }
    db->knows_captures = rc == SQLITE_OK;
    return rc;
}

int dbr_capture_begin(struct dbr_db *db, sqlite3_stmt *stmt)
{
    struct dbr_capture *c = db->capture;
    if (c == NULL || db->kv.is_named || sqlite3_stmt_readonly(stmt)) {
        return SQLITE_OK;
    }
    int rc = dbr_quiet_watch(db);
    c->is_running = rc == SQLITE_OK;
    /* Without the hook, any write may change a captured row. */
    c->rc = DBR_HAS_PREUPDATE_HOOK ? SQLITE_OK : refuse(c, c->list.entries->table);
    return rc;
}

/* ---- After the statement ----------------------------------------------------------- */

/* Appends `event` to each stream. */
static int publish(struct dbr_db *db, const struct dbr_capture_entry *entry)
{
    struct dbr_capture *c = db->capture;
    int rc = c->event.failed ? SQLITE_NOMEM : SQLITE_OK;
    for (size_t at = 0; rc == SQLITE_OK && at < entry->streams.len;) {
        const char *stream = (const char *)entry->streams.data + at;
        rc = dbr_stream_append(db, stream, entry->table->name,
                               dbr_bytes(c->event.data, c->event.len));
        at += strlen(stream) + 1;
    }
    return rc;
}

static int publish_schema(struct dbr_db *db, const struct dbr_capture_entry *entry)
{
    const struct dbr_row_event event = {.table = entry->table->name};
    dbr_buf_finish(&db->capture->event);
    dbr_row_event_encode(&db->capture->event, &event);
    return publish(db, entry);
}

static int publish_rows(struct dbr_db *db)
{
    struct dbr_capture *c = db->capture;
    struct head head = {0};
    int rc = SQLITE_OK;
    for (uint64_t at = 0; rc == SQLITE_OK && at < c->events.size; at += head.len) {
        rc = dbr_scratch_read(&c->events, &head, sizeof(head), at);
        at += sizeof(head);
        dbr_buf_clear(&c->event);
        uint8_t *data = rc == SQLITE_OK ? dbr_buf_extend(&c->event, head.len) : NULL;
        rc = data != NULL ? dbr_scratch_read(&c->events, data, head.len, at) : rc;
        rc = rc == SQLITE_OK ? publish(db, &c->list.entries[head.entry]) : rc;
    }
    return rc;
}

static int publish_new_schemas(struct dbr_db *db)
{
    struct dbr_capture *c = db->capture;
    int rc = dbr_capture_list_renew(&c->list, db);
    for (size_t i = 0; rc == SQLITE_OK && i < c->list.n; i++) {
        const struct dbr_capture_entry *entry = &c->list.entries[i];
        if (entry->has_changed) {
            rc = entry->table->refusal != NULL ? refuse(c, entry->table)
                                               : publish_schema(db, entry);
        }
    }
    db->knows_captures = rc == SQLITE_OK && c->list.n > 0;
    return rc;
}

/* The statement has failed, and its rows stay. REPLACE tells of a deletion that only the
 * new row makes true, and that row can still fail by its size or a STRICT type. */
static int review_last(struct dbr_db *db, int result)
{
    struct dbr_capture *c = db->capture;
    bool is_there = false;
    if (c->events.size == 0 || c->last.change.op != SQLITE_DELETE) {
        return SQLITE_OK;
    }
    int rc = result == SQLITE_TOOBIG /* other deletions may have followed */
                 ? result
                 : dbr_captured_has_rowid(&is_there, c->last.table, db,
                                          c->last.change.rowids[DBR_ROW_BEFORE]);
    c->events.size = is_there ? c->last.at : c->events.size;
    return rc;
}

static int publish_all(struct dbr_db *db, int result, bool is_ddl)
{
    struct dbr_capture *c = db->capture;
    struct dbr_quiet quiet = dbr_quiet_begin(db);
    int rc =
        c->rc == SQLITE_OK && result != SQLITE_DONE ? review_last(db, result) : c->rc;
    if (rc == SQLITE_OK && c->list.has_late_triggers) {
        rc = dbr_builtin_exec(db, "SAVEPOINT debros_words; RELEASE debros_words");
        rc = rc == SQLITE_OK ? c->rc : rc;
    }
    c->is_running = false;
    rc = rc == SQLITE_OK ? dbr_streams_load(db) : rc;
    rc = rc == SQLITE_OK ? publish_rows(db) : rc;
    rc = rc == SQLITE_OK && is_ddl ? publish_new_schemas(db) : rc;
    return rc == SQLITE_OK ? dbr_quiet_end(db, &quiet) : rc;
}

int dbr_capture_end(struct dbr_db *db, int result, char *why, size_t size)
{
    struct dbr_capture *c = db->capture;
    if (c == NULL || !c->is_running) {
        return SQLITE_OK;
    }
    bool stays = result == SQLITE_DONE ? sqlite3_get_autocommit(db->sql) == 0
                                       : !dbr_quiet_was_undone(db);
    bool is_ddl = result == SQLITE_DONE && db->changes_schema;
    int rc = stays ? publish_all(db, result, is_ddl) : SQLITE_OK;
    if (rc == SQLITE_MISMATCH && c->refused != NULL) {
        explain(why, size, c->refused);
    }
    c->refused = NULL;
    c->is_running = false;
    dbr_scratch_clear(&c->events);
    if (c->event.cap > KEPT_BYTES || c->event.failed) {
        dbr_buf_finish(&c->event);
    }
    return rc;
}

int dbr_capture_after_vacuum(struct dbr_db *db)
{
    int rc = dbr_capture_load(db);
    for (size_t i = 0; rc == SQLITE_OK && db->capture != NULL && i < db->capture->list.n;
         i++) {
        const struct dbr_capture_entry *entry = &db->capture->list.entries[i];
        bool shows_rowid = entry->table->n_fields > entry->table->n_columns;
        rc = shows_rowid ? publish_schema(db, entry) : SQLITE_OK;
    }
    return rc;
}
