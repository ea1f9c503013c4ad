#include "directory/tables_source.h"

#include "base/alloc.h"
#include "base/check.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "directory/tables_state.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define AGAIN_MS     100    /* if a reader could not be served */
#define PAUSE_MS     10     /* between two reads, */
#define READ_PER_MS  4096U  /* and one more for so many bytes */
#define WHOLE_PER_MS 32768U /* bytes of whole copies */

struct dbr_tables_reader {
    UT_hash_handle hh;
    uint64_t stream;
    uint8_t digest[DBR_SHA256_SIZE]; /* of the tables that it has, or will have */
    uint64_t index;                  /* it wants none that are older */
    bool is_asking;                  /* it waits for an answer, also if nothing is new */
};

static struct dbr_tables_reader *find(const struct dbr_tables_state *state,
                                      uint64_t stream)
{
    struct dbr_tables_reader *reader = NULL;
    HASH_FIND(hh, state->source.readers, &stream, sizeof(stream), reader);
    return reader;
}

static void forget(struct dbr_tables_state *state, struct dbr_tables_reader *reader)
{
    dbr_assert(find(state, reader->stream) == reader);
    HASH_DELETE(hh, state->source.readers, reader);
    dbr_free(reader);
}

void dbr_tables_source_finish(struct dbr_core *core)
{
    struct dbr_tables_state *state = core->directory->tables;
    while (state->source.readers != NULL) {
        forget(state, state->source.readers);
    }
    dbr_buf_finish(&state->source.rows);
}

void dbr_tables_source_replace(struct dbr_core *core, struct dbr_tables *tables,
                               debros_bytes steps, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    dbr_buf_finish(&state->steps);
    if (state->source.readers != NULL) {
        dbr_buf_add(&state->steps, steps.data, steps.len);
    }
    memcpy(state->before, state->own.digest, sizeof(state->before));
    dbr_buf_finish(&state->own.rows);
    state->own = *tables;
    state->source.is_read = false;
    state->source.send_at = now;
}

/* ---- Reading ----------------------------------------------------------------------- */

static bool is_behind(const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    return dbr_group_has_replica(core->group) &&
           (!state->source.is_read || state->source.is_reading ||
            state->source.access_index != core->access->index);
}

/* False: out of memory. */
static bool take_rows(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_tables tables = {.index = state->source.rows_index};
    struct dbr_buf steps = {0};
    if (state->source.rows.failed) {
        return false;
    }
    tables.rows = dbr_buf_take(&state->source.rows);
    dbr_sha256(tables.digest, dbr_tables_rows(&tables));
    if (dbr_tables_have(&state->own, tables.digest)) {
        dbr_buf_finish(&tables.rows);
        state->own.index = tables.index;
        state->source.send_at = now;
        return true;
    }
    dbr_tables_difference(&steps, dbr_tables_rows(&state->own), dbr_tables_rows(&tables));
    dbr_tables_source_replace(core, &tables,
                              dbr_bytes(steps.data, steps.failed ? 0 : steps.len), now);
    dbr_buf_finish(&steps);
    return true;
}

static void end_read(struct dbr_core *core, bool is_whole, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    dbr_assert(state->source.is_reading);
    dbr_assert(!is_whole || state->source.n_read == DBR_TABLES);
    bool is_read = is_whole && take_rows(core, now);
    state->source.is_read = is_read;
    state->source.is_reading = false;
    state->source.read_at = dbr_time_add(
        now, is_read ? PAUSE_MS + state->own.rows.len / READ_PER_MS : AGAIN_MS);
    dbr_buf_finish(&state->source.rows);
}

static void read_next(struct dbr_core *core, dbr_time now);

/* The first table has the index, so the directory is at least as new as `at:`. */
static void table_read(struct dbr_core *core, const struct dbr_operation *op,
                       struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    const debros_result *rows = dbr_question_rows(reply);
    (void)op;
    dbr_assert(state->source.is_reading && state->source.n_read < DBR_TABLES);
    if (rows != NULL) {
        dbr_tables_add(&state->source.rows, rows);
        if (state->source.n_read++ == 0) {
            state->source.rows_index = reply->index;
        }
    }
    if (rows != NULL && state->source.n_read < DBR_TABLES) {
        read_next(core, now);
    } else {
        end_read(core, rows != NULL && dbr_group_has_replica(core->group), now);
    }
    dbr_sql_reply_destroy(reply);
}

static void read_next(struct dbr_core *core, dbr_time now)
{
    const struct dbr_sql_read read = {
        .statement = dbr_tables_query(core->directory->tables->source.n_read),
        .level = DEBROS_NONE};
    if (dbr_question_ask(core, read, 0, dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS),
                         table_read, now) == NULL) {
        end_read(core, false, now);
    }
}

static dbr_time read_deadline(const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    return !state->source.is_reading && is_behind(core) ? state->source.read_at
                                                        : DBR_TIME_NEVER;
}

/* ---- Sending ----------------------------------------------------------------------- */

/* False: not now. */
static bool send_to(struct dbr_core *core, const struct dbr_tables_reader *reader,
                    dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_tables_message message = {state->own.index, state->own.digest, {0}};
    struct dbr_buf whole = {0};
    struct dbr_buf out = {0};
    if (dbr_tables_have(&state->own, reader->digest)) {
        message.steps = dbr_bytes(NULL, 0);
    } else if (state->steps.len > 0 && !state->steps.failed &&
               memcmp(reader->digest, state->before, sizeof(state->before)) == 0) {
        message.steps = dbr_bytes(state->steps.data, state->steps.len);
    } else if (state->source.whole_at <= now) {
        dbr_tables_difference(&whole, dbr_bytes(NULL, 0), dbr_tables_rows(&state->own));
        message.steps = dbr_bytes(whole.data, whole.len);
        state->source.whole_at = dbr_time_add(now, whole.len / WHOLE_PER_MS);
    } else {
        state->source.send_at =
            dbr_time_min(state->source.send_at, state->source.whole_at);
        return false;
    }
    dbr_tables_message_encode(&out, dbr_core_cluster(core), &message);
    int err = whole.failed || out.failed
                  ? DEBROS_ENOMEM
                  : dbr_swarm_send_buf(core->swarm, reader->stream, &out, now);
    if (err != 0) { /* it asks again on a new stream */
        dbr_swarm_reset(core->swarm, reader->stream, now);
    }
    dbr_buf_finish(&whole);
    dbr_buf_finish(&out);
    return true;
}

static void send_all(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    bool is_current = !is_behind(core);
    uint64_t applied = dbr_group_applied(core->group);
    state->source.send_at = DBR_TIME_NEVER;
    if (is_current && dbr_group_has_replica(core->group) && applied > state->own.index) {
        state->own.index = applied; /* no later entry has changed _system */
    }
    for (struct dbr_tables_reader *reader = state->source.readers; reader != NULL;
         reader = reader->hh.next) {
        bool has_them = dbr_tables_have(&state->own, reader->digest);
        bool may_send = state->own.rows.len > 0 && state->own.index >= reader->index &&
                        (is_current || (!has_them && state->source.is_read));
        if ((!has_them || reader->is_asking) && may_send && send_to(core, reader, now)) {
            memcpy(reader->digest, state->own.digest, sizeof(reader->digest));
            reader->is_asking = reader->is_asking && !is_current;
        } else if (reader->is_asking) {
            state->source.send_at =
                dbr_time_min(state->source.send_at, dbr_time_add(now, AGAIN_MS));
        }
    }
}

/* ---- In ---------------------------------------------------------------------------- */

/* Only the first question of a stream names the tables: later ones may cross a change. */
static struct dbr_tables_reader *reader_of(struct dbr_tables_state *state,
                                           uint64_t stream, const uint8_t *digest)
{
    struct dbr_tables_reader *reader = find(state, stream);
    if (reader != NULL || (reader = dbr_calloc(1, sizeof(*reader))) == NULL) {
        return reader;
    }
    reader->stream = stream;
    memcpy(reader->digest, digest, sizeof(reader->digest));
    HASH_ADD(hh, state->source.readers, stream, sizeof(reader->stream), reader);
    if (!dbr_hash_added(reader)) {
        dbr_free(reader);
        return NULL;
    }
    return reader;
}

void dbr_tables_source_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                              dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    struct dbr_tables_reader *reader = find(state, event->stream);
    struct dbr_tables_message question;
    if (event->type == DBR_SWARM_STREAM_CLOSED && reader != NULL) {
        forget(state, reader);
    } else if (event->type == DBR_SWARM_STREAM_FINISHED) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        reader =
            dbr_tables_message_decode(&question, dbr_core_cluster(core), event->message)
                ? reader_of(state, event->stream, question.digest)
                : NULL;
        if (reader == NULL) {
            dbr_swarm_reset(core->swarm, event->stream, now);
            return;
        }
        reader->index = question.index;
        reader->is_asking = true;
        state->source.send_at = now;
    }
}

/* ---- Time -------------------------------------------------------------------------- */

static bool should_offer(const struct dbr_core *core)
{
    return core->access->has_groups && core->membership->is_known &&
           !dbr_swarm_is_offered(core->swarm, DBR_PROTOCOL_TABLES) &&
           (core->directory->tables->own.rows.len > 0 ||
            dbr_group_has_replica(core->group));
}

dbr_time dbr_tables_source_deadline(const struct dbr_core *core)
{
    const struct dbr_tables_state *state = core->directory->tables;
    if (should_offer(core)) {
        return 0;
    }
    return state->source.readers == NULL || core->is_stopping
               ? DBR_TIME_NEVER
               : dbr_time_min(state->source.send_at, read_deadline(core));
}

void dbr_tables_source_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_tables_state *state = core->directory->tables;
    if (should_offer(core)) {
        dbr_swarm_offer(core->swarm, DBR_PROTOCOL_TABLES, true);
    }
    if (dbr_tables_source_deadline(core) > now) {
        return;
    }
    if (state->source.send_at <= now) {
        send_all(core, now);
    }
    if (read_deadline(core) <= now) {
        dbr_assert(!state->source.is_reading && state->source.rows.len == 0);
        state->source.is_reading = true;
        state->source.access_index = core->access->index;
        state->source.n_read = 0;
        read_next(core, now);
    }
}
