/* Take, acknowledge and retry. A consumer is a number and its pending rows. */
#include <stdio.h>
#include <stdlib.h>

#include "db/streams/work.h"

#define SIZE    "length(CAST(payload AS BLOB))"
#define RECEIPT "consumer || '-' || seq || '-' || take"

/* Of the reserve of a namespace: dead messages leave half of it, or at most this. */
#define SPARED_BYTES (4U << 20U)

/* Its row: see tables.h. */
struct consumer {
    debros_value id;
    int64_t ack_wait_ms;
    int64_t attempts;
    int64_t max_pending;
    int64_t last;
    int64_t pending;
    int64_t due_ms;
    int64_t gap;
};

static struct consumer read_consumer(struct dbr_stream_work *w)
{
    static const char sql[] =
        "SELECT id, ack_wait_ms, attempts, max_pending, last, pending, due_ms, gap "
        "FROM main.debros_consumers WHERE stream = ?1 AND name = ?2";
    if (!dbr_stream_query(w, sql, w->params, 2)) {
        dbr_stream_lack_consumer(w);
    }
    return (struct consumer){.id = DBR_INT(dbr_stream_number(w, 0)),
                             .ack_wait_ms = dbr_stream_number(w, 1),
                             .attempts = dbr_stream_number(w, 2),
                             .max_pending = dbr_stream_number(w, 3),
                             .last = dbr_stream_number(w, 4),
                             .pending = dbr_stream_number(w, 5),
                             .due_ms = dbr_stream_number(w, 6),
                             .gap = dbr_stream_number(w, 7)};
}

/* It reads all pending rows. An index would cost more, for each message. */
static int64_t find_due_time(struct dbr_stream_work *w, const struct consumer *c)
{
    static const char sql[] =
        "SELECT ifnull(min(due_ms), ?2) FROM main.debros_pending WHERE consumer = ?1";
    (void)dbr_stream_query(w, sql, DBR_ARGS(c->id, DBR_INT(DBR_STREAM_NUMBER_MAX)));
    return dbr_stream_number(w, 0);
}

/* ---- A clock that falls ------------------------------------------------------------ */

/* A consumer's noted time may differ so much from the clock. So most takes write no page
 * for it, and leaders whose clocks agree move no due time. */
#define TOLERANCE_MS 5000

/* Its row: see tables.h. */
struct noted_time {
    int64_t time_ms;
    int64_t fallen_ms;
};

static struct noted_time read_noted_time(struct dbr_stream_work *w, debros_value consumer)
{
    static const char sql[] = "SELECT keep_ms, max_messages FROM main.debros_streams "
                              "WHERE name = " DBR_STREAM_CLOCK "?1";
    (void)dbr_stream_query(w, sql, &consumer, 1);
    return (struct noted_time){dbr_stream_number(w, 0), dbr_stream_number(w, 1)};
}

/* Due times fall with the clock, or messages would wait for years after one wrong date.
 * They rise again if the clock returns. A pause that is as long looks the same. */
static int64_t shift_of(struct noted_time noted, int64_t now_ms)
{
    int64_t passed_ms = now_ms - noted.time_ms;
    if (passed_ms < -TOLERANCE_MS) {
        return passed_ms + TOLERANCE_MS;
    }
    return passed_ms > TOLERANCE_MS && passed_ms >= noted.fallen_ms ? noted.fallen_ms : 0;
}

/* Call it whenever due times are set. Returns what it has added to the pending ones. */
static int64_t follow_clock(struct dbr_stream_work *w, debros_value consumer,
                            int64_t now_ms, bool has_pending)
{
    static const char note[] =
        "REPLACE INTO main.debros_streams VALUES(" DBR_STREAM_CLOCK "?1, ?2, ?3)";
    static const char shift[] =
        "UPDATE main.debros_pending SET due_ms = due_ms + ?2 WHERE consumer = ?1";
    struct noted_time noted = read_noted_time(w, consumer);
    if (llabs(now_ms - noted.time_ms) <= TOLERANCE_MS &&
        (has_pending || noted.fallen_ms == 0)) {
        return 0;
    }
    if (!has_pending) { /* a fall ends with its messages */
        noted = (struct noted_time){.time_ms = now_ms};
    }
    int64_t shift_ms = shift_of(noted, now_ms);
    noted.time_ms = shift_ms < 0 ? noted.time_ms + shift_ms : now_ms;
    noted.fallen_ms -= shift_ms;
    (void)dbr_stream_write(
        w, note, DBR_ARGS(consumer, DBR_INT(noted.time_ms), DBR_INT(noted.fallen_ms)));
    if (shift_ms != 0) {
        (void)dbr_stream_write(w, shift, DBR_ARGS(consumer, DBR_INT(shift_ms)));
    }
    return shift_ms;
}

/* ---- Take -------------------------------------------------------------------------- */

struct batch {
    int64_t max;
    int64_t n;
    int64_t bytes;
    int64_t first; /* seq */
};

struct take {
    struct consumer consumer;
    debros_value number;
    int64_t now_ms;
    int64_t due_ms;
    struct batch taken;
    struct batch dead;
    bool lacks_room; /* for a dead message */
};

/* False: the batch is full. */
static bool add(struct batch *batch, int64_t seq, int64_t bytes)
{
    if (batch->n == batch->max ||
        (batch->n > 0 && batch->bytes + bytes > DBR_STREAM_BATCH_BYTES)) {
        return false;
    }
    batch->first = batch->n++ == 0 ? seq : batch->first;
    batch->bytes += bytes;
    return true;
}

static void make_dead_stream(struct dbr_stream_work *w)
{
    char dead[DBR_STREAM_NAME_MAX + sizeof(DBR_STREAM_DEAD)];
    (void)snprintf(dead, sizeof(dead), "%s" DBR_STREAM_DEAD, w->stream);
    if (!dbr_stream_is_live(w->db, dead) && dbr_stream_use(w, dbr_bytes_str(dead))) {
        dbr_stream_make(w, 0, DBR_STREAMS_WITH_DEAD_MAX);
        (void)dbr_stream_use(w, w->params[0].as.bytes);
    }
}

/* A copy beyond the ceiling would fail each take, so nobody could drain the namespace.
 * No later message passes one without room, because a trim frees only the oldest. */
static bool has_room(struct dbr_stream_work *w, struct take *t, int64_t bytes)
{
    const struct dbr_size_limit *size = &w->db->usage.size;
    if (size->ceiling != 0 && !t->lacks_room && dbr_stream_end(w) == SQLITE_OK) {
        uint64_t half = (size->ceiling - size->limit) / 2;
        uint64_t spared = half < SPARED_BYTES ? half : SPARED_BYTES;
        uint64_t used = 0;
        w->rc = dbr_db_size(w->db, &used);
        t->lacks_room = used + (uint64_t)bytes + spared > size->ceiling;
    }
    return !t->lacks_room;
}

/* Its id tells where it comes from. */
static void move_to_dead(struct dbr_stream_work *w, struct take *t, int64_t seq)
{
    static const char copy[] =
        "INSERT INTO main.debros_stream_$" DBR_STREAM_DEAD "(topic, id, payload) "
        "SELECT topic, ?3 || ':' || " RECEIPT ", payload FROM main.debros_pending "
        "CROSS JOIN main.debros_stream_$ USING(seq) WHERE consumer = ?1 AND seq = ?2";
    static const char forget[] =
        "DELETE FROM main.debros_pending WHERE consumer = ?1 AND seq = ?2";
    const debros_value args[] = {t->consumer.id, DBR_INT(seq), w->params[1]};
    make_dead_stream(w);
    (void)dbr_stream_write(w, copy, args, 3);
    t->consumer.pending -= dbr_stream_write(w, forget, args, 2);
}

/* False: some are left, and no new message may pass them. */
static bool take_due(struct dbr_stream_work *w, struct take *t)
{
    static const char next[] =
        "SELECT seq, (SELECT " SIZE " FROM main.debros_stream_$ WHERE seq = p.seq), "
        "attempt, gap FROM main.debros_pending p WHERE consumer = ?1 AND seq > ?2 AND "
        "due_ms <= ?3 ORDER BY seq";
    static const char renew[] =
        "UPDATE main.debros_pending SET take = ?3, due_ms = ?4, attempt = attempt + 1, "
        "gap = gap + ?5 WHERE consumer = ?1 AND seq = ?2";
    struct consumer *c = &t->consumer;
    int64_t seq = 0;
    while (dbr_stream_query(w, next, DBR_ARGS(c->id, DBR_INT(seq), DBR_INT(t->now_ms)))) {
        seq = dbr_stream_number(w, 0);
        int64_t bytes = dbr_stream_number(w, 1);
        int64_t gap = dbr_stream_number(w, 3);
        int64_t attempt = dbr_stream_number(w, 2) + 1;
        bool is_dead = c->attempts > 0 && attempt > c->attempts && has_room(w, t, bytes);
        /* The last attempt is alone, so that no other message can make it fail. But one
         * crash of a worker must not divide its batch. */
        if (attempt == c->attempts && attempt > 2) {
            t->taken.max = t->taken.n > 0 ? t->taken.n : 1;
        }
        if (!add(is_dead ? &t->dead : &t->taken, seq, bytes)) {
            return false;
        }
        if (is_dead) {
            c->gap += gap;
            move_to_dead(w, t, seq);
        } else {
            (void)dbr_stream_write(w, renew,
                                   DBR_ARGS(c->id, DBR_INT(seq), t->number,
                                            DBR_INT(t->due_ms), DBR_INT(c->gap)));
            c->gap = 0;
        }
    }
    c->due_ms = find_due_time(w, c);
    return true;
}

static void take_new(struct dbr_stream_work *w, struct take *t)
{
    static const char next[] =
        "SELECT seq, " SIZE " FROM main.debros_stream_$ WHERE seq > ?1 ORDER BY seq";
    static const char note[] =
        "INSERT INTO main.debros_pending SELECT ?1, seq, ?2, 1, ?3, (seq = ?4) * ?6 "
        "FROM main.debros_stream_$ WHERE seq BETWEEN ?4 AND ?5";
    struct consumer *c = &t->consumer;
    struct dbr_stream_range range = {0};
    int64_t room = c->max_pending - c->pending;
    bool has_row = room > 0 && dbr_stream_query(w, next, DBR_ARGS(DBR_INT(c->last)));
    while (has_row && add(&t->taken, dbr_stream_number(w, 0), dbr_stream_number(w, 1))) {
        range.last = dbr_stream_number(w, 0);
        range.first = range.first == 0 ? range.last : range.first;
        has_row = --room > 0 && t->taken.n < t->taken.max && dbr_stream_next(w);
    }
    if (range.first == 0) {
        return;
    }
    int64_t gap = c->gap + range.first - 1 - c->last;
    c->due_ms = c->pending == 0 || t->due_ms < c->due_ms ? t->due_ms : c->due_ms;
    c->pending += dbr_stream_write(w, note,
                                   DBR_ARGS(c->id, t->number, DBR_INT(t->due_ms),
                                            DBR_INT(range.first), DBR_INT(range.last),
                                            DBR_INT(gap)));
    c->last = range.last;
    c->gap = 0;
}

void dbr_stream_run_take(struct dbr_stream_work *w)
{
    static const char save[] = "UPDATE main.debros_consumers SET last = ?2, "
                               "pending = ?3, due_ms = ?4, gap = ?5 WHERE id = ?1";
    struct take t = {.consumer = read_consumer(w),
                     .number = w->params[2],
                     .taken.max = w->params[3].as.integer,
                     .dead.max = DBR_STREAM_BATCH_MAX};
    struct consumer *c = &t.consumer;
    t.now_ms = dbr_stream_now_ms(w);
    if (follow_clock(w, c->id, t.now_ms, c->pending > 0) != 0) {
        c->due_ms = 0;
    }
    t.due_ms = t.now_ms + c->ack_wait_ms;
    bool has_all_due = c->pending == 0 || c->due_ms > t.now_ms || take_due(w, &t);
    if (has_all_due) {
        take_new(w, &t);
    }
    (void)dbr_stream_write(w, save,
                           DBR_ARGS(c->id, DBR_INT(c->last), DBR_INT(c->pending),
                                    DBR_INT(c->due_ms), DBR_INT(c->gap)));
    w->out->rows_affected = t.taken.n;
    /* Without messages, it tells the caller to go on behind a full batch of dead ones. */
    w->out->last_insert_id = t.taken.n > 0 || has_all_due ? t.taken.first : t.dead.first;
}

void dbr_stream_run_taken(struct dbr_stream_work *w)
{
    static const char sql[] =
        "SELECT seq, time_ms, CAST(topic AS TEXT) AS topic, CAST(id AS TEXT) AS id, "
        "payload, " RECEIPT " AS receipt, attempt, gap FROM main.debros_pending "
        "CROSS JOIN main.debros_stream_$ USING(seq) WHERE consumer = ?1 AND take = ?2 "
        "AND seq >= ?3 ORDER BY seq";
    struct consumer c = read_consumer(w);
    int64_t left = w->params[3].as.integer;
    bool has_row =
        left > 0 && dbr_stream_query(w, sql, DBR_ARGS(c.id, w->params[2], w->params[4]));
    if (has_row) {
        dbr_rows_begin(w->rows, w->stmt);
    }
    for (; has_row; has_row = --left > 0 && !w->rows->too_large && dbr_stream_next(w)) {
        dbr_rows_add(w->rows, w->stmt);
    }
}

void dbr_stream_run_look(struct dbr_stream_work *w)
{
    struct consumer c = read_consumer(w);
    debros_value wait_ms = {.type = DEBROS_NULL};
    if (c.pending < c.max_pending && c.last < dbr_stream_range(w).last) {
        wait_ms = DBR_INT(0);
    } else if (c.pending > 0) {
        int64_t now_ms = dbr_stream_now_ms(w);
        int64_t due_ms = c.due_ms > now_ms ? c.due_ms : find_due_time(w, &c);
        bool needs_take =
            due_ms <= now_ms || shift_of(read_noted_time(w, c.id), now_ms) < 0;
        wait_ms = DBR_INT(needs_take ? 0 : due_ms - now_ms);
    }
    if (dbr_stream_query(w, "SELECT ?1 AS wait_ms", &wait_ms, 1)) {
        dbr_rows_begin(w->rows, w->stmt);
        dbr_rows_add(w->rows, w->stmt);
    }
}

/* ---- Receipts ---------------------------------------------------------------------- */

#define OF_RECEIPT " WHERE consumer = ?1 AND seq = ?2 AND take = ?3"

static debros_bytes text_of(struct dbr_stream_work *w, int column)
{
    bool is_null = sqlite3_column_type(w->stmt, column) == SQLITE_NULL;
    const unsigned char *text = sqlite3_column_text(w->stmt, column);
    if (text == NULL) {
        w->rc = is_null ? w->rc : SQLITE_NOMEM;
        return dbr_bytes_str("");
    }
    return dbr_bytes(text, (size_t)sqlite3_column_bytes(w->stmt, column));
}

/* Runs `sql` on the pending row of the receipt, with `more` as ?4 if it is there. Returns
 * the consumer. */
static debros_value use_receipt(struct dbr_stream_work *w, const char *sql,
                                debros_bytes text, const int64_t *more)
{
    struct dbr_receipt r = {0};
    char shown[DBR_RECEIPT_SIZE];
    if (!dbr_receipt_read(&r, text)) {
        dbr_stream_fail(w, DEBROS_ECONFLICT, DEBROS_REASON_STALE_RECEIPT,
                        DBR_RECEIPT_MALFORMED);
    }
    const debros_value args[] = {DBR_INT(r.consumer), DBR_INT(r.seq), DBR_INT(r.take),
                                 DBR_INT(more != NULL ? *more : 0)};
    if (!dbr_streams_exist(w->db) ||
        dbr_stream_write(w, sql, args, more != NULL ? 4 : 3) == 0) {
        (void)dbr_receipt_write(shown, r);
        dbr_stream_fail(w, DEBROS_ECONFLICT, DEBROS_REASON_STALE_RECEIPT,
                        DBR_STREAM_STALE
                        ": the message of %s was acknowledged, taken again or deleted. "
                        "Nothing has changed: go on with the next message",
                        shown);
    }
    return args[0];
}

static void wake_takers(struct dbr_stream_work *w, debros_value consumer)
{
    static const char sql[] = "SELECT stream FROM main.debros_consumers WHERE id = ?1";
    if (dbr_stream_query(w, sql, &consumer, 1) && dbr_stream_use(w, text_of(w, 0))) {
        dbr_stream_touch(w->db, w->stream, 0, false);
    }
}

#define COUNT_DOWN "UPDATE main.debros_consumers SET pending = pending - 1 WHERE id = ?1"

static void ack(struct dbr_stream_work *w, debros_bytes receipt)
{
    debros_value id =
        use_receipt(w, "DELETE FROM main.debros_pending" OF_RECEIPT, receipt, NULL);
    if (dbr_stream_write(w, COUNT_DOWN " AND pending <> max_pending", &id, 1) == 0) {
        (void)dbr_stream_write(w, COUNT_DOWN, &id, 1);
        wake_takers(w, id); /* a place has become free */
    }
}

void dbr_stream_run_ack(struct dbr_stream_work *w)
{
    ack(w, w->params[0].as.bytes);
    w->out->rows_affected = 1;
}

/* Each round deletes a pending row, or fails. */
void dbr_stream_ack_rows(struct dbr_stream_work *w)
{
    static const char next[] = "SELECT rowid, receipt FROM main.debros_ack";
    static const char forget[] = "DELETE FROM main.debros_ack WHERE rowid = ?1";
    while (dbr_stream_query(w, next, NULL, 0)) {
        debros_value rowid = DBR_INT(sqlite3_column_int64(w->stmt, 0));
        ack(w, text_of(w, 1));
        (void)dbr_stream_write(w, forget, &rowid, 1);
    }
}

void dbr_stream_run_retry(struct dbr_stream_work *w)
{
    static const char move[] = "UPDATE main.debros_pending SET due_ms = ?4" OF_RECEIPT;
    static const char note[] =
        "UPDATE main.debros_consumers SET due_ms = min(due_ms, ?2) WHERE id = ?1";
    int64_t now_ms = dbr_stream_now_ms(w);
    int64_t due_ms = now_ms + w->params[1].as.integer;
    /* The receipt comes first, so that a stale one writes nothing. */
    debros_value id = use_receipt(w, move, w->params[0].as.bytes, &due_ms);
    if (follow_clock(w, id, now_ms, true) != 0) {
        (void)use_receipt(w, move, w->params[0].as.bytes, &due_ms);
        due_ms = 0; /* any other one can be due */
    }
    w->out->rows_affected = dbr_stream_write(w, note, DBR_ARGS(id, DBR_INT(due_ms)));
    wake_takers(w, id);
}
