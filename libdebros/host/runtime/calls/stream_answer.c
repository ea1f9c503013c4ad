#include "runtime/calls/stream_answer.h"

#include "command/reason.h"
#include "runtime/calls/call.h"
#include "sessions/streams/message.h"
#include "sessions/streams/steps.h"

struct dbr_stream_answer {
    debros_stream_appended appended;
    debros_stream_taken taken;
    debros_stream_info *streams;
    size_t n_streams;
    uint64_t trimmed;
};

static int read_written(struct dbr_stream_answer *out, const struct dbr_request *request)
{
    const struct dbr_sql_reply *reply = request->sql;
    if (reply->n_results != request->n_statements) {
        return DEBROS_EPROTO;
    }
    out->appended.index = reply->index;
    for (size_t i = 0; i < reply->n_results; i++) {
        const debros_result *result = &reply->results[i];
        if (dbr_command_is(request->statements, DBR_CMD_STREAM_APPEND)) {
            out->appended.seq = (uint64_t)result->last_insert_id;
            out->appended.duplicates += result->rows_affected == 0;
        } else if (dbr_command_is(request->statements, DBR_CMD_STREAM_TRIM)) {
            out->trimmed = (uint64_t)result->rows_affected;
        }
    }
    return 0;
}

static int read_taken(debros_stream_taken *out, struct dbr_request *request)
{
    const debros_result *rows = dbr_stream_result(request->sql, 1, DBR_TAKEN_COLUMNS);
    if (rows == NULL) {
        return DEBROS_EPROTO;
    }
    debros_stream_message *messages =
        dbr_arena_calloc(&request->arena, rows->n_rows, sizeof(*messages));
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[i * rows->n_columns];
        char *texts = dbr_arena_calloc(&request->arena, 1,
                                       dbr_stream_row_texts_size(row, rows->n_columns));
        if (messages == NULL || texts == NULL) {
            return DEBROS_ENOMEM;
        }
        messages[i] = dbr_stream_row_message(texts, row, rows->n_columns);
        out->gap += dbr_cell_number(&row[DBR_MESSAGE_GAP]);
    }
    out->messages = messages;
    out->n_messages = rows->n_rows;
    return 0;
}

static debros_stream_info stream_of(const debros_value *row, const char *name)
{
    uint64_t first = dbr_cell_number(&row[DBR_LISTED_FIRST_SEQ]);
    uint64_t last = dbr_cell_number(&row[DBR_LISTED_LAST_SEQ]);
    uint64_t keep_ms = dbr_cell_number(&row[DBR_LISTED_KEEP_MS]);
    return (debros_stream_info){.name = name,
                                .messages = first != 0 ? last - first + 1 : 0,
                                .first_seq = first,
                                .last_seq = last,
                                .keep_ms = keep_ms != 0 ? keep_ms : DEBROS_STREAM_FOREVER,
                                .max_messages =
                                    dbr_cell_number(&row[DBR_LISTED_MAX_MESSAGES])};
}

static debros_consumer_info consumer_of(const debros_value *row, const char *name)
{
    return (debros_consumer_info){
        .name = name,
        .lag = dbr_cell_number(&row[DBR_LISTED_LAG]),
        .pending = dbr_cell_number(&row[DBR_LISTED_PENDING]),
        .ack_wait_ms = dbr_cell_number(&row[DBR_LISTED_ACK_WAIT_MS]),
        .attempts = (uint32_t)dbr_cell_number(&row[DBR_LISTED_ATTEMPTS]),
        .max_pending = (uint32_t)dbr_cell_number(&row[DBR_LISTED_MAX_PENDING])};
}

/* It skips the kinds of rows that a later version may add. */
static int read_list(struct dbr_stream_answer *out, struct dbr_request *request)
{
    struct dbr_arena *arena = &request->arena;
    const debros_result *rows = dbr_stream_result(request->sql, 0, DBR_LISTED_COLUMNS);
    if (rows == NULL) {
        return DEBROS_EPROTO;
    }
    size_t n = rows->n_rows;
    debros_consumer_info *consumer = dbr_arena_calloc(arena, n, sizeof(*consumer));
    const char **table = (const char **)dbr_arena_calloc(arena, n, sizeof(*table));
    debros_stream_info *stream = NULL;
    out->streams = dbr_arena_calloc(arena, n, sizeof(*stream));
    for (size_t i = 0; i < n; i++) {
        const debros_value *row = &rows->cells[i * rows->n_columns];
        uint64_t kind = dbr_cell_number(&row[DBR_LISTED_KIND]);
        debros_bytes text = dbr_cell_bytes(&row[DBR_LISTED_NAME]);
        char *name = dbr_arena_calloc(arena, 1, text.len + 1);
        if (name == NULL || out->streams == NULL || consumer == NULL || table == NULL) {
            return DEBROS_ENOMEM;
        }
        memcpy(name, text.data, text.len);
        if (kind == DBR_LISTED_STREAM) {
            stream = &out->streams[out->n_streams++];
            *stream = stream_of(row, name);
            stream->consumers = consumer;
            stream->tables = table;
        } else if (kind == DBR_LISTED_CONSUMER && stream != NULL) {
            *consumer++ = consumer_of(row, name);
            stream->n_consumers++;
        } else if (kind == DBR_LISTED_TABLE && stream != NULL) {
            *table++ = name;
            stream->n_tables++;
        }
    }
    bool names_one = request->statements->params->type != DEBROS_NULL;
    return names_one && out->n_streams != 1 ? DEBROS_EPROTO : 0;
}

static int read_reply(struct dbr_stream_answer *out, struct dbr_request *request)
{
    if (request->sql == NULL) {
        return 0;
    }
    if (request->type == DBR_REQUEST_STREAM_TAKE) {
        return read_taken(&out->taken, request);
    }
    return request->type == DBR_REQUEST_QUERY ? read_list(out, request)
                                              : read_written(out, request);
}

int dbr_stream_answer(struct dbr_call *call, int status, const char **detail)
{
    struct dbr_request *request = &call->request;
    if (status == DEBROS_ESQL && request->reason == DEBROS_REASON_OLD_VERSION) {
        *detail = "a member is too old for streams: update all members";
        return DEBROS_ESTATE;
    }
    if (status != 0 && *detail != NULL) { /* the caller has written no statement */
        *detail = dbr_sql_detail_message(*detail);
    }
    if (status != 0 || request->type == DBR_REQUEST_STREAM_READ) {
        return status;
    }
    struct dbr_stream_answer *answer =
        dbr_arena_calloc(&request->arena, 1, sizeof(*answer));
    status = answer != NULL ? read_reply(answer, request) : DEBROS_ENOMEM;
    call->stream_answer = status == 0 ? answer : NULL;
    *detail = status == DEBROS_EPROTO ? DBR_STREAM_MALFORMED : *detail;
    return status;
}

void dbr_stream_answer_show(const struct dbr_call *call)
{
    static const struct dbr_stream_answer none;
    const struct dbr_request *request = &call->request;
    const struct dbr_stream_answer *answer =
        call->stream_answer != NULL ? call->stream_answer : &none;
    if (call->kind == DBR_CALL_STREAM_SETUP) {
        debros_stream_setup *setup = (debros_stream_setup *)call->req;
        setup->streams = answer->streams;
        setup->n_streams = answer->n_streams;
        setup->trimmed = answer->trimmed;
        return;
    }
    debros_streams *out = (debros_streams *)call->req;
    bool has_items = request->type == DBR_REQUEST_EXEC && request->sql != NULL;
    out->appended = &answer->appended;
    out->taken = &answer->taken;
    out->feed = call->status == 0 ? request->feed : 0;
    out->position = request->text;
    out->failed = has_items ? request->sql->failed : 0;
}
