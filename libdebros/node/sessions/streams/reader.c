/* Each reader has its own copy of a message. So those of handles (debros_node_as) share
 * the pool of bytes with the watches, and only some of them read at a time. Without room
 * in that pool, one with a short queue still gets small messages.
 *
 * After a wait without a wake, or an error, a reader *probes*: it reads only the head.
 * That needs no slot, so a group without a leader keeps none from the other groups. */
#include "sessions/streams/reader.h"

#include "access/losses.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/event.h"
#include "command/reason.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "sessions/streams/message.h"
#include "sessions/streams/steps.h"
#include "sessions/watch.h"
#include "sql/read/watch.h"

#define READERS_MAX 4096U
#define READS_MAX   128U                              /* of handles at one time: a pool */
#define READ_EVENTS (DBR_READER_QUEUE_EVENTS / 2 - 1) /* a gap can come before them */
#define READ_SIZE   (256U << 10U)
#define ANSWER_MS   10000U
#define ROOM_MS     10U /* between two looks for room in the pools */

struct dbr_stream_reader {
    UT_hash_handle hh; /* by steps.id, which is its feed */
    struct dbr_stream_steps steps;
    struct dbr_position at;
    uint64_t last_seq; /* it ends there; UINT64_MAX: it follows */
    bool has_all;      /* the next step is a wait */
    bool probes;       /* with its next read */
    bool lacks_room;   /* in the pools: it tries at each turn */
    bool meets_large;  /* the next message needs room in the pool of bytes */
    dbr_time ask_at;
    size_t events; /* number and total size of the events in the feed's queue */
    size_t size;
    struct dbr_watch_share share;
    struct dbr_pool_holder *read; /* its slot in core->stream_reads; or NULL */
};

static struct dbr_stream_reader *find(const struct dbr_core *core, debros_feed feed)
{
    struct dbr_stream_reader *reader = NULL;
    HASH_FIND(hh, core->stream_readers, &feed, sizeof(feed), reader);
    return reader;
}

static bool is_pooled(const struct dbr_stream_reader *reader)
{
    return reader->steps.caller.kind != DBR_CALLER_MEMBER;
}

/* A feed may not report that a small rest is taken, so that does not count. */
static void set_size(struct dbr_core *core, struct dbr_stream_reader *reader, size_t size)
{
    bool counts = is_pooled(reader) && size >= DBR_WATCH_SMALL_SIZE;
    reader->size = size;
    dbr_watch_share_set(core, &reader->share, reader->steps.ns, counts ? size : 0);
}

static bool feed_has_room(const struct dbr_stream_reader *reader)
{
    return reader->events <= DBR_READER_QUEUE_EVENTS / 2 &&
           reader->size <= DBR_READER_QUEUE_SIZE / 2;
}

static bool pool_has_room(const struct dbr_core *core,
                          const struct dbr_stream_reader *reader)
{
    return !is_pooled(reader) ||
           (reader->size < DBR_WATCH_SMALL_SIZE && !reader->meets_large) ||
           dbr_watch_share_has_room(core, reader->steps.ns);
}

static bool take_slot(struct dbr_core *core, struct dbr_stream_reader *reader)
{
    struct dbr_pool *pool = &core->stream_reads;
    debros_bytes ns = dbr_bytes_str(reader->steps.ns);
    if (is_pooled(reader) &&
        dbr_pool_allows(dbr_pool_held(pool, ns), pool->used, READS_MAX)) {
        reader->read = dbr_pool_add(pool, ns, 1);
    }
    return !is_pooled(reader) || reader->read != NULL;
}

static void free_slot(struct dbr_core *core, struct dbr_stream_reader *reader)
{
    if (reader->read != NULL) {
        dbr_pool_remove(&core->stream_reads, reader->read, 1);
        reader->read = NULL;
    }
}

static void destroy(struct dbr_core *core, struct dbr_stream_reader *reader)
{
    set_size(core, reader, 0);
    free_slot(core, reader);
    HASH_DELETE(hh, core->stream_readers, reader);
    dbr_free(reader);
}

/* Without memory it goes on, and its next read ends it. */
static void end(struct dbr_core *core, struct dbr_stream_reader *reader, int err,
                int reason, const char *detail)
{
    reader->has_all = false;
    if (dbr_core_end_feed(core, reader->steps.id, err, reason, detail)) {
        dbr_stream_steps_cancel(core, &reader->steps);
        destroy(core, reader);
    }
}

/* ---- Questions ------------------------------------------------------------------- */

static int send_read(struct dbr_core *core, struct dbr_stream_reader *reader,
                     dbr_time now)
{
    const debros_value params[] = {
        dbr_sql_text(reader->steps.stream), dbr_sql_integer(reader->at.seq),
        dbr_sql_integer(reader->probes ? 0 : READ_EVENTS), dbr_sql_integer(READ_SIZE)};
    debros_statement read = {DBR_COMMAND(DBR_CMD_STREAM_READ), params, DBR_COUNT(params)};
    enum debros_level level =
        reader->steps.index != 0 ? DEBROS_NONE : DEBROS_LINEARIZABLE;
    return dbr_stream_steps_read(core, &reader->steps, read, level, now);
}

/* True: a step has begun. */
static bool ask(struct dbr_core *core, struct dbr_stream_reader *reader, dbr_time now)
{
    reader->lacks_room = !reader->has_all && !reader->probes &&
                         !(pool_has_room(core, reader) && take_slot(core, reader));
    if (reader->lacks_room) {
        reader->ask_at = dbr_time_add(now, ROOM_MS);
        return false;
    }
    int err = reader->has_all
                  ? dbr_stream_steps_wait(core, &reader->steps, DBR_WAKE_READERS,
                                          DBR_TIME_NEVER, now)
                  : send_read(core, reader, now);
    if (err != 0) {
        free_slot(core, reader);
        reader->ask_at = dbr_stream_steps_pause(&reader->steps, now);
    }
    return err == 0;
}

static bool may_ask(const struct dbr_core *core, const struct dbr_stream_reader *reader)
{
    return reader->steps.token == 0 && feed_has_room(reader) && !core->is_stopping &&
           !core->is_fatal;
}

dbr_time dbr_stream_readers_deadline(const struct dbr_core *core)
{
    dbr_time at = DBR_TIME_NEVER;
    for (const struct dbr_stream_reader *reader = core->stream_readers; reader != NULL;
         reader = reader->hh.next) {
        at = may_ask(core, reader) ? dbr_time_min(at, reader->ask_at) : at;
    }
    return at;
}

/* It begins with the first one that has got no slot, so that all get their turn. */
bool dbr_stream_readers_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_stream_reader *reader = find(core, core->next_stream_reader);
    bool busy = false;
    core->next_stream_reader = 0;
    for (size_t n = HASH_COUNT(core->stream_readers); n > 0; n--) {
        reader = reader != NULL ? reader : core->stream_readers;
        if (may_ask(core, reader) && (reader->ask_at <= now || reader->lacks_room)) {
            busy = ask(core, reader, now) || busy;
            if (reader->lacks_room && core->next_stream_reader == 0 &&
                pool_has_room(core, reader)) {
                core->next_stream_reader = reader->steps.id;
            }
        }
        reader = reader->hh.next;
    }
    return busy;
}

/* ---- Answers --------------------------------------------------------------------- */

/* The data of `event` begins with its message. */
static void tell(struct dbr_core *core, struct dbr_stream_reader *reader,
                 struct dbr_event *event, struct dbr_position at)
{
    struct dbr_effect effect = {.type = DBR_CORE_EVENT, .event = event};
    event->event.stream_message = (const void *)event->data;
    reader->at = at;
    reader->events++;
    set_size(core, reader, reader->size + event->size);
    dbr_core_effect(core, &effect);
}

/* A gap or a resync. False: out of memory. */
static bool tell_jump(struct dbr_core *core, struct dbr_stream_reader *reader,
                      enum debros_event_type type, struct dbr_position to)
{
    struct dbr_event *event = dbr_event_create(
        type, reader->steps.id, sizeof(debros_stream_message) + DBR_POSITION_SIZE);
    if (event == NULL) {
        return false;
    }
    debros_stream_message *message = (void *)event->data;
    *message = (debros_stream_message){.seq = to.seq,
                                       .topic = "",
                                       .id = "",
                                       .payload = dbr_bytes_str(""),
                                       .receipt = ""};
    message->position = dbr_position_write((char *)(message + 1), to);
    event->event.count = type == DEBROS_EVENT_STREAM_GAP ? to.seq - reader->at.seq : 0;
    tell(core, reader, event, to);
    return true;
}

/* The position before the message `seq`. */
static struct dbr_position position_before(uint64_t seq, const debros_value *head)
{
    const debros_value *time = &head[DBR_HEAD_TRIMMED_TIME];
    bool is_first = seq == dbr_cell_number(&head[DBR_HEAD_FIRST_SEQ]);
    return (struct dbr_position){seq > 0 ? seq - 1 : 0, dbr_cell_number(time),
                                 is_first && time->type != DEBROS_NULL};
}

/* False: there is no room or no memory, and the row is read again. */
static bool tell_row(struct dbr_core *core, struct dbr_stream_reader *reader,
                     const debros_value *head, const debros_value *row)
{
    struct dbr_position at = dbr_stream_row_position(row);
    debros_bytes payload = dbr_cell_bytes(&row[DBR_MESSAGE_PAYLOAD]);
    size_t texts_size = dbr_stream_row_texts_size(row, DBR_READ_COLUMNS);
    reader->meets_large = payload.len > DBR_WATCH_SMALL_SIZE;
    if (at.seq <= reader->at.seq || reader->events + 2 > DBR_READER_QUEUE_EVENTS ||
        reader->size > DBR_READER_QUEUE_SIZE / 2 || !pool_has_room(core, reader)) {
        return false;
    }
    reader->meets_large = false;
    if (at.seq - 1 > reader->at.seq && !tell_jump(core, reader, DEBROS_EVENT_STREAM_GAP,
                                                  position_before(at.seq, head))) {
        return false;
    }
    struct dbr_event *event =
        dbr_event_create(DEBROS_EVENT_STREAM_MESSAGE, reader->steps.id,
                         sizeof(debros_stream_message) + texts_size + payload.len);
    if (event == NULL) {
        return false;
    }
    debros_stream_message *message = (void *)event->data;
    char *texts = (char *)(message + 1);
    *message = dbr_stream_row_message(texts, row, DBR_READ_COLUMNS);
    message->payload.data = memcpy(texts + texts_size, payload.data, payload.len);
    /* A restored table can have a larger row, and a feed above its limit drops events. */
    if (event->size > DBR_READER_QUEUE_SIZE / 3) {
        event->size = DBR_READER_QUEUE_SIZE / 3;
    }
    tell(core, reader, event, at);
    return true;
}

static struct dbr_position newest_of(const debros_value *head)
{
    uint64_t seq = dbr_cell_number(&head[DBR_HEAD_LAST_SEQ]);
    return (struct dbr_position){seq, dbr_cell_number(&head[DBR_HEAD_LAST_TIME]),
                                 seq != 0};
}

/* `head` is of a read after `at`. */
static bool is_of_other_history(struct dbr_position at, const debros_value *head)
{
    const debros_value *time = &head[DBR_HEAD_AFTER_TIME];
    return at.seq > newest_of(head).seq || (at.has_time && time->type != DEBROS_NULL &&
                                            dbr_cell_number(time) != at.time_ms);
}

static void take_rows(struct dbr_core *core, struct dbr_stream_reader *reader,
                      const debros_result *rows)
{
    struct dbr_position newest = newest_of(rows->cells);
    if (!is_of_other_history(reader->at, rows->cells)) {
        size_t i = 1;
        while (i < rows->n_rows && reader->at.seq < reader->last_seq &&
               tell_row(core, reader, rows->cells, &rows->cells[i * rows->n_columns])) {
            i++;
        }
    } else if (!tell_jump(core, reader, DEBROS_EVENT_STREAM_RESYNC, newest)) {
        return;
    }
    reader->has_all = reader->at.seq >= newest.seq || reader->at.seq >= reader->last_seq;
}

static void end_if_complete(struct dbr_core *core, struct dbr_stream_reader *reader)
{
    if (reader->has_all && reader->last_seq != UINT64_MAX) {
        end(core, reader, 0, 0, "there are no more messages");
    }
}

/* Whether reading again would be useless. */
static bool is_final(const struct dbr_sql_reply *reply)
{
    int err = reply->status;
    return err == DEBROS_ENOTFOUND || err == DEBROS_EACCES || err == DEBROS_EINVAL ||
           err == DEBROS_ESQL || err == DEBROS_EPROTO ||
           reply->reason == DEBROS_REASON_RESULT_TOO_LARGE ||
           reply->reason == DEBROS_REASON_MAX_MEMORY;
}

/* NULL: `reply` is an error now. */
static const debros_result *rows_of(struct dbr_sql_reply *reply)
{
    const debros_result *rows = dbr_stream_result(reply, 1, DBR_READ_COLUMNS);
    if (reply->status == 0 && rows == NULL) {
        dbr_sql_reply_fail(reply, DEBROS_EPROTO, DBR_STREAM_MALFORMED);
    }
    return reply->status == 0 ? rows : NULL;
}

/* A replica can be wrong about a namespace that moves, so only the error of a
 * linearizable read ends the reader. */
static void advance(struct dbr_core *core, struct dbr_stream_reader *reader,
                    struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_stream_steps *steps = &reader->steps;
    bool is_read = reply != NULL && !steps->is_waiting;
    bool is_certain = is_read && steps->index == 0;
    const debros_result *rows = is_read ? rows_of(reply) : NULL;
    int err = dbr_stream_steps_end(steps, reply);
    size_t events = reader->events;
    free_slot(core, reader);
    reader->has_all = false;
    if (rows != NULL) {
        take_rows(core, reader, rows);
    }
    bool has_moved = reader->events != events || (err == 0 && steps->is_waiting);
    bool has_found = rows != NULL && reader->probes && !reader->has_all;
    reader->probes = steps->index == 0 && !(is_read && is_final(reply));
    steps->index = has_found ? 0 : steps->index; /* the read goes the way of the probe */
    steps->pauses = has_moved ? 0 : steps->pauses;
    reader->ask_at = has_moved || has_found || reader->has_all
                         ? now
                         : dbr_stream_steps_pause(steps, now);
    dbr_wake(core, DBR_PART_STREAM_READERS);
    if (is_certain && is_final(reply)) {
        end(core, reader, err, reply->reason, dbr_sql_detail_message(reply->detail));
    } else {
        end_if_complete(core, reader);
    }
}

static void answered(struct dbr_core *core, const struct dbr_operation *step,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_stream_reader *reader = find(core, step->id);
    if (reader != NULL) {
        advance(core, reader, reply, now);
    }
    dbr_sql_reply_destroy(reply);
}

/* ---- Life ------------------------------------------------------------------------ */

static struct dbr_position start_of(const char *after, const debros_value *head)
{
    struct dbr_position at = {0};
    if (after == NULL || after[0] == '\0') {
        at = position_before(dbr_cell_number(&head[DBR_HEAD_FIRST_SEQ]), head);
    } else if (!dbr_position_read(&at, dbr_bytes_str(after))) {
        at = newest_of(head); /* DEBROS_STREAM_NOW */
    } else if (!at.has_time && head[DBR_HEAD_AFTER_TIME].type != DEBROS_NULL) {
        at.time_ms = dbr_cell_number(&head[DBR_HEAD_AFTER_TIME]);
        at.has_time = true;
    }
    return at;
}

/* One key that this member acts for must leave room for the others. */
static void check_limits(const struct dbr_core *core, const struct dbr_caller *caller,
                         struct dbr_sql_reply *reply)
{
    size_t used = HASH_COUNT(core->stream_readers);
    size_t held = 0;
    for (const struct dbr_stream_reader *reader = core->stream_readers; reader != NULL;
         reader = reader->hh.next) {
        held += dbr_peer_id_equal(&reader->steps.caller.peer, &caller->peer);
    }
    if (used >= READERS_MAX) {
        dbr_sql_reply_fail(reply, DEBROS_ELIMIT,
                           "this node has 4,096 readers of streams: close some");
    } else if (caller->kind != DBR_CALLER_MEMBER &&
               !dbr_pool_allows(held, used, READERS_MAX)) {
        dbr_sql_reply_fail(reply, DEBROS_ELIMIT,
                           "this key has its whole share of the readers of streams at "
                           "this member: close some");
        reply->reason = DEBROS_REASON_QUOTA;
    }
}

/* NULL: out of memory. */
static struct dbr_stream_reader *
create(struct dbr_core *core, const struct dbr_operation *op, const debros_value *head)
{
    struct dbr_request *request = op->request;
    char text[DBR_POSITION_SIZE];
    struct dbr_position at = start_of(request->streams->after, head);
    request->text = dbr_arena_strdup(&request->arena, dbr_position_write(text, at));
    struct dbr_stream_reader *reader =
        request->text != NULL ? dbr_calloc(1, sizeof(*reader)) : NULL;
    if (reader == NULL) {
        return NULL;
    }
    dbr_stream_steps_init(&reader->steps, op, request->feed, ANSWER_MS, answered);
    reader->at = at;
    reader->last_seq = request->streams->follow ? UINT64_MAX : newest_of(head).seq;
    HASH_ADD(hh, core->stream_readers, steps.id, sizeof(reader->steps.id), reader);
    if (!dbr_hash_added(reader)) {
        dbr_free(reader);
        return NULL;
    }
    return reader;
}

void dbr_stream_reader_begin(struct dbr_core *core, struct dbr_operation *op,
                             struct dbr_sql_reply *reply, dbr_time now)
{
    if (reply->status == 0) {
        check_limits(core, &op->caller, reply);
    }
    const debros_result *rows = rows_of(reply);
    if (rows == NULL) {
        op->request->sql = reply;
        dbr_operation_sql_done(core, op, now);
        return;
    }
    struct dbr_stream_reader *reader = create(core, op, rows->cells);
    dbr_operation_done(core, op, reader != NULL ? 0 : DEBROS_ENOMEM, NULL, now);
    if (reader != NULL) {
        reader->steps.index = reply->index;
        reader->steps.log = reply->log;
        take_rows(core, reader, rows);
        end_if_complete(core, reader);
        dbr_wake(core, DBR_PART_STREAM_READERS);
    }
    dbr_sql_reply_destroy(reply);
}

void dbr_stream_reader_close(struct dbr_core *core, debros_feed feed)
{
    struct dbr_stream_reader *reader = find(core, feed);
    if (reader != NULL) {
        dbr_stream_steps_cancel(core, &reader->steps);
        destroy(core, reader);
    }
}

void dbr_stream_reader_drained(struct dbr_core *core, debros_feed feed, size_t events,
                               size_t size)
{
    struct dbr_stream_reader *reader = find(core, feed);
    if (reader != NULL) {
        reader->events -= events < reader->events ? events : reader->events;
        set_size(core, reader, size < reader->size ? reader->size - size : 0);
        dbr_wake(core, DBR_PART_STREAM_READERS);
    }
}

void dbr_stream_readers_refuse(struct dbr_core *core, int status, int reason,
                               const char *detail)
{
    struct dbr_stream_reader *reader = NULL;
    struct dbr_stream_reader *next = NULL;
    HASH_ITER(hh, core->stream_readers, reader, next)
    {
        end(core, reader, status, reason, detail);
    }
}

void dbr_stream_readers_access_changed(struct dbr_core *core,
                                       const struct dbr_access *before)
{
    struct dbr_stream_reader *reader = NULL;
    struct dbr_stream_reader *next = NULL;
    debros_detail why;
    HASH_ITER(hh, core->stream_readers, reader, next)
    {
        const struct dbr_stream_steps *steps = &reader->steps;
        if (is_pooled(reader) &&
            dbr_access_check_kept(before, core->access, &steps->caller.peer,
                                  DBR_RIGHT_READ, dbr_bytes_str(steps->ns), &why) != 0) {
            end(core, reader, DEBROS_EACCES, debros_detail_reason(&why), why.text);
        }
    }
}

void dbr_stream_readers_finish(struct dbr_core *core)
{
    struct dbr_stream_reader *reader = NULL;
    struct dbr_stream_reader *next = NULL;
    HASH_ITER(hh, core->stream_readers, reader, next)
    {
        destroy(core, reader);
    }
    dbr_pool_finish(&core->stream_reads);
}
