/* Where the work on streams begins: a command, and the end of a statement or of a
 * transaction. */
#include "db/streams/streams.h"

#include "command/check.h"
#include "db/changes.h"
#include "db/quiet.h"
#include "db/streams/work.h"

#define DELETED_PER_APPENDED 2

static void (*const commands[DBR_COMMANDS])(struct dbr_stream_work *w) = {
    [DBR_CMD_STREAM_APPEND] = dbr_stream_run_append,
    [DBR_CMD_STREAM_TAKE] = dbr_stream_run_take,
    [DBR_CMD_STREAM_ACK] = dbr_stream_run_ack,
    [DBR_CMD_STREAM_RETRY] = dbr_stream_run_retry,
    [DBR_CMD_STREAM_CREATE] = dbr_stream_run_create,
    [DBR_CMD_STREAM_CONSUMER] = dbr_stream_run_consumer,
    [DBR_CMD_STREAM_CAPTURE] = dbr_stream_run_capture,
    [DBR_CMD_STREAM_TRIM] = dbr_stream_run_trim,
    [DBR_CMD_STREAM_DROP] = dbr_stream_run_drop,
    [DBR_CMD_STREAM_READ] = dbr_stream_run_read,
    [DBR_CMD_STREAM_TAKEN] = dbr_stream_run_taken,
    [DBR_CMD_STREAM_LOOK] = dbr_stream_run_look,
    [DBR_CMD_STREAM_LIST] = dbr_stream_run_list,
};

static struct dbr_stream_work begin(struct dbr_run *out, struct dbr_db *db)
{
    db->refusal[0] = '\0';
    return (struct dbr_stream_work){.db = db, .out = out, .rc = dbr_streams_load(db)};
}

static void admit(struct dbr_stream_work *w, const debros_statement *statement)
{
    const struct dbr_command *command = dbr_command_of(statement);
    bool reads = w->db->kind == DBR_DB_READER;
    int err = DEBROS_EINVAL;
    const char *wrong = command->in_query == reads ? dbr_command_check(statement, &err)
                                                   : "it cannot run here";
    if (wrong != NULL) {
        dbr_stream_fail(w, err, 0, "%s: %s", command->name, wrong);
    } else if (!reads && !dbr_level_has_streams(w->db->feature_level)) {
        dbr_stream_fail(w, DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                        DBR_STREAM_TOO_EARLY);
    } else if (command->params[0] == DBR_PARAM_STREAM &&
               w->params[0].type != DEBROS_NULL &&
               dbr_stream_use(w, w->params[0].as.bytes) &&
               !dbr_command_is(statement, DBR_CMD_STREAM_CREATE) &&
               !dbr_stream_is_live(w->db, w->stream)) {
        dbr_stream_fail(w, DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_STREAM,
                        DBR_STREAM_NO_STREAM "'%s': create it (debros stream create)",
                        w->stream);
    }
}

int dbr_streams_run(struct dbr_run *out, struct dbr_db *db,
                    const debros_statement *command, struct dbr_rows *rows)
{
    enum dbr_command_type type = dbr_command_type(command->sql);
    dbr_assert(dbr_command_is_stream(type));
    dbr_assert(rows != NULL || db->kind == DBR_DB_APPLIER);
    db->needs_admin = db->has_slow_call = false;
    struct dbr_stream_work w = begin(out, db);
    struct dbr_quick_start start = dbr_quick_before_run(db);
    w.params = command->params;
    w.rows = rows;
    if (rows != NULL) {
        dbr_rows_none(rows);
    }
    admit(&w, command);
    if (dbr_stream_is_ok(&w)) {
        commands[type](&w);
    }
    bool is_quick = dbr_stream_end(&w) == SQLITE_OK &&
                    dbr_commands[type].right != DBR_FOR_ADMIN &&
                    !dbr_quick_was_long(db, w.steps, start);
    db->streams.quick_steps[type - DBR_CMD_STREAM_APPEND] = is_quick ? w.steps : 0;
    return w.rc;
}

int dbr_stream_append(struct dbr_db *db, const char *stream, const char *topic,
                      debros_bytes text)
{
    const debros_value params[] = {dbr_sql_text(stream),
                                   dbr_sql_text(topic),
                                   {.type = DEBROS_NULL},
                                   {.type = DEBROS_TEXT, .as.bytes = text}};
    struct dbr_run run = {0};
    struct dbr_stream_work w = begin(&run, db);
    w.params = params;
    if (!dbr_stream_use(&w, params[0].as.bytes)) {
        return SQLITE_MISUSE;
    }
    dbr_stream_run_append(&w);
    return dbr_stream_end(&w);
}

int dbr_streams_use_receipts(struct dbr_run *out, struct dbr_db *db)
{
    struct dbr_quiet quiet = dbr_quiet_begin(db);
    struct dbr_stream_work w = begin(out, db);
    dbr_stream_ack_rows(&w);
    if (dbr_stream_end(&w) != SQLITE_OK || out->err != 0) {
        return w.rc; /* the receipts stay, so the commit would meet the same error */
    }
    db->streams.has_receipts = false;
    return dbr_quiet_end(db, &quiet);
}

int dbr_streams_end_transaction(struct dbr_run *out, struct dbr_db *db)
{
    const struct dbr_buf *touched = &db->streams.touched;
    struct dbr_stream_work w = begin(out, db);
    struct dbr_stream_touch touch;
    if (db->streams.has_receipts) { /* of a statement that has failed */
        dbr_stream_ack_rows(&w);
    }
    for (size_t at = 0; at < touched->len; at += sizeof(touch)) {
        memcpy(&touch, touched->data + at, sizeof(touch));
        if (touch.n_appended > 0 && dbr_stream_is_live(db, touch.name)) {
            memcpy(w.stream, touch.name, sizeof(w.stream));
            dbr_stream_retain(&w, DELETED_PER_APPENDED * touch.n_appended);
        }
        dbr_changes_wake(db, touch.name,
                         touch.wakes_readers ? DBR_WAKE_READERS : DBR_WAKE_TAKERS);
    }
    return dbr_stream_end(&w) == SQLITE_OK && touched->failed ? SQLITE_NOMEM : w.rc;
}
