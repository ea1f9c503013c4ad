/* Append, read and retention. */
#include "db/streams/work.h"

#define FOR_EVER (-1)
#define TRIMMED_TIME                                                                     \
    "SELECT keep_ms FROM main.debros_streams WHERE name = " DBR_STREAM_TRIMMED           \
    " AND max_messages = (SELECT min(seq) FROM main.debros_stream_$) - 1"

void dbr_stream_run_append(struct dbr_stream_work *w)
{
    static const char find[] =
        "SELECT seq FROM main.debros_stream_$ WHERE id = ?1 AND id <> ''";
    static const char add[] =
        "INSERT INTO main.debros_stream_$(time_ms, topic, id, payload) "
        "VALUES(?1, ?2, ?3, ?4)";
    const debros_value *p = w->params;
    int64_t now_ms = dbr_stream_now_ms(w);
    w->out->rows_affected =
        dbr_stream_write(w, add, DBR_ARGS(DBR_INT(now_ms), p[1], p[2], p[3]));
    if (w->out->rows_affected > 0) {
        w->out->last_insert_id = sqlite3_last_insert_rowid(w->db->sql);
    } else if (dbr_stream_query(w, find, DBR_ARGS(p[2]))) {
        w->out->last_insert_id = dbr_stream_number(w, 0);
    }
}

void dbr_stream_run_read(struct dbr_stream_work *w)
{
    static const char head[] =
        "SELECT ifnull((SELECT min(seq) FROM main.debros_stream_$), 0) AS seq, "
        "ifnull(max(seq), 0) AS time_ms, ifnull(time_ms, 0) AS topic, "
        "ifnull((SELECT time_ms FROM main.debros_stream_$ WHERE seq = ?1), "
        "(" TRIMMED_TIME " AND max_messages = ?1)) AS id, "
        "(" TRIMMED_TIME ") AS payload FROM main.debros_stream_$";
    static const char messages[] =
        "SELECT seq, time_ms, CAST(topic AS TEXT), CAST(id AS TEXT), payload "
        "FROM main.debros_stream_$ WHERE seq > ?1 ORDER BY seq";
    int64_t count = w->params[2].as.integer;
    int64_t room = w->params[3].as.integer;
    room = room < DBR_STREAM_BATCH_BYTES ? room : DBR_STREAM_BATCH_BYTES;
    if (!dbr_stream_query(w, head, DBR_ARGS(w->params[1]))) {
        return;
    }
    dbr_rows_begin(w->rows, w->stmt);
    dbr_rows_add(w->rows, w->stmt);
    bool has_row = count > 0 && dbr_stream_query(w, messages, DBR_ARGS(w->params[1]));
    for (int64_t n = 0; has_row; has_row = ++n < count && dbr_stream_next(w)) {
        room -= sqlite3_column_bytes(w->stmt, DBR_MESSAGE_PAYLOAD);
        if (room < 0 && n > 0) {
            break;
        }
        dbr_rows_add(w->rows, w->stmt);
    }
}

/* ---- Retention --------------------------------------------------------------------- */

struct retention {
    int64_t keep_ms;      /* or FOR_EVER */
    int64_t max_messages; /* 0: any number */
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static struct retention read_retention(struct dbr_stream_work *w)
{
    static const char sql[] =
        "SELECT keep_ms, max_messages FROM main.debros_streams WHERE name = ?1";
    (void)dbr_stream_query(w, sql, DBR_ARGS(dbr_sql_text(w->stream)));
    int64_t keep_ms = dbr_stream_number(w, 0);
    return (struct retention){keep_ms > 0 ? keep_ms : FOR_EVER, dbr_stream_number(w, 1)};
}

/* The last message up to which all are old and acknowledged: `after` to `last`. A time of
 * 0 also takes those that a wrong clock has put into the future. */
static int64_t find_expired(struct dbr_stream_work *w, int64_t keep_ms, int64_t after,
                            int64_t last)
{
    static const char young[] = "SELECT seq FROM main.debros_stream_$ WHERE seq > ?1 AND "
                                "seq <= ?2 AND time_ms > ?3 ORDER BY seq";
    static const char done[] =
        "SELECT ifnull(min(ifnull((SELECT min(seq) - 1 FROM main.debros_pending WHERE "
        "consumer = id), last)), ?2) FROM main.debros_consumers WHERE stream = ?1";
    int64_t old_ms = dbr_stream_now_ms(w) - keep_ms;
    if (keep_ms > 0 &&
        dbr_stream_query(w, young,
                         DBR_ARGS(DBR_INT(after), DBR_INT(last), DBR_INT(old_ms)))) {
        last = dbr_stream_number(w, 0) - 1;
    }
    if (last > after &&
        dbr_stream_query(w, done, DBR_ARGS(dbr_sql_text(w->stream), DBR_INT(last)))) {
        last = least(last, dbr_stream_number(w, 0));
    }
    return last > after ? last : after;
}

/* A take finds by itself what a consumer has lost before it was taken. */
static void lose_pending(struct dbr_stream_work *w, int64_t last)
{
    static const char find[] =
        "SELECT id FROM main.debros_consumers WHERE stream = ?1 AND EXISTS "
        "(SELECT 1 FROM main.debros_pending WHERE consumer = id AND seq <= ?2)";
    static const char count[] =
        "UPDATE main.debros_consumers AS c SET (pending, gap) = (SELECT c.pending - "
        "count(*), c.gap + sum(p.gap + 1) FROM main.debros_pending p WHERE "
        "consumer = ?1 AND seq <= ?2) WHERE id = ?1";
    static const char forget[] =
        "DELETE FROM main.debros_pending WHERE consumer = ?1 AND seq <= ?2";
    for (size_t i = 0;
         i < DBR_STREAM_CONSUMERS_MAX &&
         dbr_stream_query(w, find, DBR_ARGS(dbr_sql_text(w->stream), DBR_INT(last)));
         i++) {
        const debros_value args[] = {DBR_INT(dbr_stream_number(w, 0)), DBR_INT(last)};
        (void)dbr_stream_write(w, count, args, DBR_COUNT(args));
        (void)dbr_stream_write(w, forget, args, DBR_COUNT(args));
        dbr_stream_touch(w->db, w->stream, 0, false);
    }
}

/* The newest message stays, so no number returns. Returns how many it has deleted. */
static int64_t trim(struct dbr_stream_work *w, struct retention retention, int64_t max)
{
    static const char sql[] = "DELETE FROM main.debros_stream_$ WHERE seq <= ?1";
    static const char note[] =
        "REPLACE INTO main.debros_streams VALUES(" DBR_STREAM_TRIMMED ", "
        "ifnull((SELECT time_ms FROM main.debros_stream_$ WHERE seq = ?1), 0), ?1)";
    if (retention.keep_ms == FOR_EVER && retention.max_messages == 0) {
        return 0;
    }
    struct dbr_stream_range range = dbr_stream_range(w);
    int64_t cut = range.first - 1; /* the last message that goes */
    int64_t bound = least(range.last - 1, cut + max);
    if (retention.max_messages > 0 && range.last - retention.max_messages > cut) {
        cut = least(range.last - retention.max_messages, bound);
        lose_pending(w, cut);
    }
    if (retention.keep_ms != FOR_EVER && cut < bound) {
        cut = find_expired(w, retention.keep_ms, cut, bound);
    }
    if (cut < range.first) {
        return 0;
    }
    (void)dbr_stream_write(w, note, DBR_ARGS(DBR_INT(cut)));
    return dbr_stream_write(w, sql, DBR_ARGS(DBR_INT(cut)));
}

void dbr_stream_retain(struct dbr_stream_work *w, int64_t max)
{
    (void)trim(w, read_retention(w), max);
}

void dbr_stream_run_trim(struct dbr_stream_work *w)
{
    struct retention retention = read_retention(w);
    if (w->params[1].type != DEBROS_NULL) {
        retention.keep_ms = w->params[1].as.integer;
    }
    w->out->rows_affected = trim(w, retention, DBR_STREAM_NUMBER_MAX);
}
