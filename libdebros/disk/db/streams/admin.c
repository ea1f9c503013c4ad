/* Creates, changes, lists and drops streams, consumers and captures. */
#include "db/capture/capture.h"
#include "db/streams/work.h"

static size_t count_streams(const struct dbr_db *db)
{
    size_t n = 0;
    for (size_t at = 0; dbr_streams_next(db, &at) != NULL;) {
        n++;
    }
    return n;
}

/* ---- Streams ----------------------------------------------------------------------- */

static void check_names(struct dbr_stream_work *w)
{
    static const char sql[] =
        "SELECT name FROM main.sqlite_schema WHERE lower(name) IN ('" DBR_STREAM_TABLE
        "$', '" DBR_STREAM_INDEX "$', '" DBR_STREAM_TRIGGER "$') OR (NOT ?1 AND "
        "lower(name) IN ('debros_streams', 'debros_consumers', 'debros_pending', "
        "'debros_captures', 'debros_ack'))";
    if (dbr_stream_query(w, sql, DBR_ARGS(DBR_INT(dbr_streams_exist(w->db))))) {
        const char *name = (const char *)sqlite3_column_text(w->stmt, 0);
        dbr_stream_fail(w, DEBROS_EEXISTS, DEBROS_REASON_NAME_IN_USE,
                        DBR_STREAM_NAME_IN_USE "%s, which this namespace already uses: "
                                               "rename that, or use another namespace",
                        name != NULL ? name : "");
    }
}

/* `name` NULL: all of the stream. Returns how many. */
static int64_t delete_consumers(struct dbr_stream_work *w, debros_value name)
{
#define CONSUMERS                                                                        \
    " FROM main.debros_consumers WHERE stream = ?1 AND name = ifnull(?2, name)"
    static const char pending[] =
        "DELETE FROM main.debros_pending WHERE consumer IN (SELECT id" CONSUMERS ")";
    static const char clocks[] = "DELETE FROM main.debros_streams WHERE name IN "
                                 "(SELECT " DBR_STREAM_CLOCK "id" CONSUMERS ")";
    const debros_value args[] = {dbr_sql_text(w->stream), name};
    (void)dbr_stream_write(w, clocks, args, DBR_COUNT(args));
    (void)dbr_stream_write(w, pending, args, DBR_COUNT(args));
    return dbr_stream_write(w, "DELETE" CONSUMERS, args, DBR_COUNT(args));
}

static void delete_rows(struct dbr_stream_work *w)
{
    static const char captures[] = "DELETE FROM main.debros_captures WHERE stream = ?1";
    static const char settings[] =
        "DELETE FROM main.debros_streams WHERE name IN (?1, " DBR_STREAM_TRIMMED ")";
    (void)delete_consumers(w, (debros_value){.type = DEBROS_NULL});
    (void)dbr_stream_write(w, captures, DBR_ARGS(dbr_sql_text(w->stream)));
    (void)dbr_stream_write(w, settings, DBR_ARGS(dbr_sql_text(w->stream)));
}

void dbr_stream_make(struct dbr_stream_work *w, int64_t keep_ms, size_t max)
{
    if (count_streams(w->db) >= max) {
        dbr_stream_fail(w, DEBROS_ELIMIT, 0,
                        "the namespace has no room for the stream '%s', because it has "
                        "%zu: drop one, or use another namespace",
                        w->stream, count_streams(w->db));
    }
    check_names(w);
    if (!dbr_streams_exist(w->db)) {
        dbr_stream_change_schema(w, DBR_STREAMS_SCHEMA);
    }
    delete_rows(w); /* an unfinished restore can leave some */
    (void)dbr_stream_write(w, "INSERT INTO main.debros_streams VALUES(?1, ?2, 0)",
                           DBR_ARGS(dbr_sql_text(w->stream), DBR_INT(keep_ms)));
    dbr_stream_change_schema(w, DBR_STREAM_SCHEMA);
}

void dbr_stream_run_create(struct dbr_stream_work *w)
{
    static const char sql[] =
        "UPDATE main.debros_streams SET keep_ms = ifnull(?2, keep_ms), "
        "max_messages = ifnull(?3, max_messages) WHERE name = ?1";
    if (!dbr_stream_is_live(w->db, w->stream)) {
        dbr_stream_make(w, DBR_STREAM_KEEP_MS, DBR_STREAMS_MAX);
        w->out->rows_affected = 1;
    }
    (void)dbr_stream_write(w, sql, w->params, 3);
}

void dbr_stream_run_drop(struct dbr_stream_work *w)
{
    static const char common[] =
        "DROP TABLE main.debros_streams; DROP TABLE main.debros_consumers; "
        "DROP TABLE main.debros_pending; DROP TABLE main.debros_captures; "
        "DROP TABLE main.debros_ack";
    bool is_whole = w->params[1].type == DEBROS_NULL;
    dbr_stream_touch(w->db, w->stream, 0, is_whole);
    w->out->rows_affected = 1;
    if (!is_whole) {
        if (delete_consumers(w, w->params[1]) == 0) {
            dbr_stream_lack_consumer(w);
        }
        return;
    }
    delete_rows(w);
    dbr_stream_change_schema(w, "DROP TABLE main.debros_stream_$");
    if (count_streams(w->db) == 0) {
        dbr_stream_change_schema(w, common);
    }
}

/* ---- Consumers --------------------------------------------------------------------- */

void dbr_stream_lack_consumer(struct dbr_stream_work *w)
{
    debros_bytes name = w->params[1].as.bytes;
    dbr_stream_fail(w, DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_CONSUMER,
                    "the stream '%s'" DBR_STREAM_NO_CONSUMER
                    "'%.*s': create it (debros stream consumer)",
                    w->stream, (int)name.len, (const char *)name.data);
}

static void add_consumer(struct dbr_stream_work *w)
{
    static const char count[] =
        "SELECT count(*) FROM main.debros_consumers WHERE stream = ?1";
    static const char add[] = "INSERT INTO main.debros_consumers "
                              "VALUES(NULL, ?1, ?2, ?3, ?4, ?5, max(?6, 0), 0, 0, 0)";
    const debros_value *p = w->params;
    if (dbr_stream_query(w, count, p, 1) &&
        dbr_stream_number(w, 0) >= DBR_STREAM_CONSUMERS_MAX) {
        dbr_stream_fail(w, DEBROS_ELIMIT, 0,
                        "the stream '%s' has %u consumers, which is the most: drop one",
                        w->stream, DBR_STREAM_CONSUMERS_MAX);
    }
    struct dbr_stream_range range = dbr_stream_range(w);
    bool is_from_new = p[2].type != DEBROS_NULL && p[2].as.integer != 0;
    w->out->rows_affected = dbr_stream_write(
        w, add,
        DBR_ARGS(p[0], p[1], DBR_INT(DBR_STREAM_ACK_WAIT_MS),
                 DBR_INT(DBR_STREAM_ATTEMPTS), DBR_INT(DBR_STREAM_PENDING),
                 DBR_INT(is_from_new ? range.last : range.first - 1)));
}

void dbr_stream_run_consumer(struct dbr_stream_work *w)
{
    static const char set[] =
        "UPDATE main.debros_consumers SET ack_wait_ms = ifnull(?4, ack_wait_ms), "
        "attempts = ifnull(?5, attempts), max_pending = ifnull(?6, max_pending) "
        "WHERE stream = ?1 AND name = ?2";
    static const char gives_up[] =
        "SELECT 1 FROM main.debros_consumers WHERE stream = ?1 AND attempts > 0";
    if (dbr_stream_write(w, set, w->params, 6) == 0) {
        add_consumer(w);
        (void)dbr_stream_write(w, set, w->params, 6);
    }
    if (strlen(w->stream) + strlen(DBR_STREAM_DEAD) > DBR_STREAM_NAME_MAX &&
        dbr_stream_query(w, gives_up, w->params, 1)) {
        dbr_stream_fail(w, DEBROS_ELIMIT, 0,
                        "the name '%s" DBR_STREAM_DEAD "' is too long for the stream of "
                        "dead messages: use a shorter name, or no limit of attempts",
                        w->stream);
    }
    dbr_stream_touch(w->db, w->stream, 0, false);
}

/* ---- Captures ---------------------------------------------------------------------- */

static void check_capture(struct dbr_stream_work *w)
{
    char table[DBR_STREAM_LABEL_MAX + 1] = "";
    char why[sizeof(w->out->detail)] = "";
    debros_bytes name = w->params[1].as.bytes;
    if (name.len > 0) {
        memcpy(table, name.data, name.len);
    }
    w->rc = dbr_capture_check(w->db, table, why, sizeof(why));
    if (why[0] != '\0') {
        dbr_stream_fail(w, DEBROS_EINVAL, DEBROS_REASON_CANNOT_CAPTURE, "%s", why);
    }
}

void dbr_stream_run_capture(struct dbr_stream_work *w)
{
    static const char on[] = "INSERT OR IGNORE INTO main.debros_captures VALUES(?1, ?2)";
    static const char off[] =
        "DELETE FROM main.debros_captures WHERE stream = ?1 AND name = ?2";
    static const char count[] = "SELECT count(*) FROM main.debros_captures";
    bool is_on = w->params[2].as.integer != 0;
    if (is_on) {
        check_capture(w);
    }
    w->out->rows_affected = dbr_stream_write(w, is_on ? on : off, w->params, 2);
    if (!is_on && w->out->rows_affected == 0) {
        debros_bytes name = w->params[1].as.bytes;
        dbr_stream_fail(w, DEBROS_ENOTFOUND, 0,
                        "the stream '%s' does not capture the table '%.*s': look up its "
                        "tables (debros stream show)",
                        w->stream, (int)name.len,
                        name.len > 0 ? (const char *)name.data : "");
    }
    if (is_on && dbr_stream_query(w, count, NULL, 0) &&
        dbr_stream_number(w, 0) > DBR_STREAM_CAPTURES_MAX) {
        dbr_stream_fail(w, DEBROS_ELIMIT, 0,
                        "the namespace has %u captures, which is the most: drop one",
                        DBR_STREAM_CAPTURES_MAX);
    }
    /* A new version of the schema tells the other connections. */
    if (w->out->rows_affected > 0) {
        dbr_stream_change_schema(w, "DROP TABLE main.debros_ack;" DBR_STREAMS_ACK_SCHEMA);
    }
}

/* ---- The list ---------------------------------------------------------------------- */

static void add_rows(struct dbr_stream_work *w, const char *sql, const debros_value *args,
                     size_t n_args)
{
    bool has_row = dbr_stream_query(w, sql, args, n_args);
    if (has_row && w->rows->n_columns == 0) {
        dbr_rows_begin(w->rows, w->stmt);
    }
    for (; has_row; has_row = !w->rows->too_large && dbr_stream_next(w)) {
        dbr_rows_add(w->rows, w->stmt);
    }
}

static void list_stream(struct dbr_stream_work *w)
{
    static const char stream[] =
        "SELECT 0 AS kind, ?1 AS stream, ?1 AS name, ?3 AS last_seq, ?2 AS first_seq, "
        "ifnull(max(keep_ms), 0) AS keep_ms, ifnull(max_messages, 0) AS max_messages, "
        "NULL AS lag, NULL AS pending, NULL AS ack_wait_ms, NULL AS attempts, "
        "NULL AS max_pending FROM main.debros_streams s WHERE s.name = ?1";
    static const char consumers[] =
        "SELECT 1, stream, name, last, NULL, NULL, NULL, max(0, ?3 - max(last, ?2 - 1)), "
        "pending, ack_wait_ms, attempts, max_pending FROM main.debros_consumers "
        "WHERE stream = ?1 ORDER BY name";
    static const char tables[] =
        "SELECT 2, stream, name, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL "
        "FROM main.debros_captures WHERE stream = ?1 ORDER BY name";
    struct dbr_stream_range range = dbr_stream_range(w);
    const debros_value args[] = {dbr_sql_text(w->stream), DBR_INT(range.first),
                                 DBR_INT(range.last)};
    add_rows(w, stream, args, 3);
    add_rows(w, consumers, args, 3);
    add_rows(w, tables, args, 1);
}

void dbr_stream_run_list(struct dbr_stream_work *w)
{
    if (w->params[0].type != DEBROS_NULL) {
        list_stream(w);
        return;
    }
    const char *name = NULL;
    for (size_t at = 0; (name = dbr_streams_next(w->db, &at)) != NULL;) {
        (void)dbr_stream_use(w, dbr_bytes_str(name));
        list_stream(w);
    }
}
