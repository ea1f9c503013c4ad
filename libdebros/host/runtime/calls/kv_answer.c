/* Converts the rows of the SQL answer to the results of key-value calls. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "runtime/calls/kv_answer.h"
#include "runtime/calls/kv_statement.h"

#define TOO_OLD "a member is too old for this key-value call: update all members"

#define LOST "the operation was applied, but its result was lost on the way back"

/* What it means that no row was changed. */
static int answer_none(struct dbr_call *call, const debros_kv *req, const char **detail)
{
    const struct dbr_command *command = &dbr_commands[call->kv->command];
    if (req->version.len != 0 &&
        dbr_command_place(command, DBR_PARAM_VERSION) != SIZE_MAX) {
        *detail = "the key has another version, or does not exist";
        return DEBROS_ECONFLICT;
    }
    if (call->kv->if_no_row != 0) {
        *detail = call->kv->why;
    }
    if (call->kv->if_no_row == DEBROS_ENOTFOUND) {
        call->request.reason = DEBROS_REASON_NO_SUCH_KEY;
    }
    return call->kv->if_no_row;
}

static int answer_lost(struct dbr_call *call, const char **detail)
{
    *detail = LOST;
    call->request.reason = DEBROS_REASON_RESULT_LOST;
    return DEBROS_EIO;
}

static void put_be(uint8_t *out, uint64_t n, int bytes)
{
    for (int i = 0; i < bytes; i++) {
        out[i] = (uint8_t)(n >> (8 * (bytes - 1 - i)));
    }
}

/* When the first answer to a write was lost, the write is not repeated. Of its rows the
 * members remember only their number and which version of the entry it was (db/kv.h). */
static debros_bytes recall_version(const struct dbr_call *call, const debros_result *rows)
{
    uint8_t *version = dbr_arena_alloc(&((struct dbr_call *)call)->request.arena,
                                       DBR_KV_VERSION_SIZE);
    if (version == NULL || rows->last_insert_id == 0) {
        return dbr_bytes(NULL, 0);
    }
    put_be(version, call->request.sql->index, 8);
    put_be(version + 8, (uint64_t)rows->last_insert_id - 1, 4);
    return dbr_bytes(version, DBR_KV_VERSION_SIZE);
}

/* Rows have key, value, version and time left. After a write they have only the
 * version. */
static debros_pair take_row(const debros_result *rows, size_t i, debros_bytes key)
{
    const debros_value *row = &rows->cells[i * rows->n_columns];
    if (rows->n_columns == 1) {
        return (debros_pair){.key = key, .version = row[0].as.bytes};
    }
    debros_pair pair = {.key = row[0].as.bytes, .version = row[2].as.bytes};
    if (row[1].type == DEBROS_BLOB) {
        pair.value = row[1].as.bytes;
    }
    if (rows->n_columns > 3 && row[3].type == DEBROS_INTEGER) {
        pair.ttl_ms = (uint64_t)row[3].as.integer;
    }
    return pair;
}

static int64_t read_number(debros_bytes digits)
{
    bool is_negative = digits.len > 0 && digits.data[0] == '-';
    uint64_t n = 0;
    for (size_t i = is_negative; i < digits.len; i++) {
        n = 10 * n + (uint64_t)(digits.data[i] - '0');
    }
    return (int64_t)(is_negative ? 0 - n : n);
}

void dbr_kv_match(debros_pair *out, const debros_kv_op *ops, size_t n,
                  const debros_result *rows)
{
    for (size_t i = 0; i < n; i++) {
        out[i] = (debros_pair){.key = ops[i].key};
        for (size_t k = 0; k < rows->n_rows; k++) {
            if (dbr_bytes_equal(rows->cells[k * rows->n_columns].as.bytes, ops[i].key)) {
                out[i] = take_row(rows, k, ops[i].key);
            }
        }
    }
}

static int take_commit(struct dbr_call *call, const debros_kv *req, const char **detail)
{
    size_t end = 0;
    for (size_t i = 0; i < req->n_ops; i++) {
        const debros_kv_op *op = &req->ops[i];
        end += dbr_kv_count_statements(op);
        const debros_result *rows = &call->request.sql->results[end - 1];
        bool has_value = op->type == DEBROS_KV_GET || op->type == DEBROS_KV_ADD;
        call->pairs[i].key = op->key;
        if (rows->n_rows > 0) {
            call->pairs[i] = take_row(rows, 0, op->key);
        } else if (has_value && rows->n_columns == 0) {
            return answer_lost(call, detail);
        } else if (rows->rows_affected > 0 && op->type != DEBROS_KV_DELETE &&
                   op->type != DEBROS_KV_CHECK) {
            call->pairs[i].version = recall_version(call, rows);
        }
    }
    return 0;
}

static int take_rows(struct dbr_call *call, const debros_kv *req, const char **detail)
{
    const debros_result *rows = &call->request.sql->results[0];
    for (size_t i = 0; i < rows->n_rows; i++) {
        call->pairs[i] = take_row(rows, i, req->key);
    }
    call->n_pairs = rows->n_rows;
    if (rows->n_rows > 0) {
        call->number =
            call->kv->command == DBR_CMD_KV_ADD ? read_number(call->pairs[0].value) : 0;
        return 0;
    }
    if (call->kv->shape == DBR_KV_CLEAR) {
        call->number = rows->rows_affected;
        return 0;
    }
    if (rows->rows_affected == 0 || call->kv->command == DBR_CMD_KV_DELETE) {
        return answer_none(call, req, detail);
    }
    if (call->kv->gives_value) {
        return answer_lost(call, detail);
    }
    call->pairs[0] =
        (debros_pair){.key = req->key, .version = recall_version(call, rows)};
    call->n_pairs = 1;
    return 0;
}

int dbr_kv_answer(struct dbr_call *call, const char **detail)
{
    const debros_kv *req = (const debros_kv *)call->req;
    const struct dbr_sql_reply *reply = call->request.sql;
    bool is_commit = call->kv->shape == DBR_KV_COMMIT;
    bool is_many = call->kv->shape == DBR_KV_GET_MANY;
    if ((is_commit || is_many) && req->n_ops == 0) {
        return 0;
    }
    if (call->kv_parts != NULL) {
        call->pairs = call->kv_parts->pairs;
        call->n_pairs = req->n_ops;
        return 0;
    }
    size_t n_results = is_commit ? call->request.n_statements : 1;
    if (reply == NULL || reply->n_results != n_results) {
        return DEBROS_EPROTO;
    }
    size_t n = is_commit || is_many ? req->n_ops : reply->results[0].n_rows + 1;
    call->pairs = dbr_arena_calloc(&call->request.arena, n, sizeof(*call->pairs));
    if (call->pairs == NULL) {
        return DEBROS_ENOMEM;
    }
    if (!is_commit && !is_many) {
        return take_rows(call, req, detail);
    }
    call->n_pairs = n;
    if (is_commit) {
        return take_commit(call, req, detail);
    }
    dbr_kv_match(call->pairs, req->ops, req->n_ops, &reply->results[0]);
    return 0;
}

/* The operation of a commit that has this statement. Both count from 1. */
static size_t operation_of(const debros_kv *req, size_t statement)
{
    size_t i = 0;
    for (size_t end = 0; end < statement && i < req->n_ops; i++) {
        end += dbr_kv_count_statements(&req->ops[i]);
    }
    return i;
}

int dbr_kv_failed(struct dbr_call *call, int status, const char **detail)
{
    const struct dbr_sql_reply *reply = call->request.sql;
    size_t failed = reply == NULL ? 0 : reply->failed;
    char text[120];
    if (status == DEBROS_ESQL && call->request.reason == DEBROS_REASON_OLD_VERSION) {
        *detail = TOO_OLD;
        return DEBROS_ESTATE;
    }
    if (call->kv->shape == DBR_KV_COMMIT && status == DEBROS_ECONFLICT && failed != 0) {
        failed = operation_of((const debros_kv *)call->req, failed);
        call->number = (int64_t)failed;
        (void)snprintf(text, sizeof(text),
                       "operation %zu is not possible in the current state of the keys: "
                       "nothing has changed",
                       failed);
        *detail = dbr_arena_strdup(&call->request.arena, text);
    }
    return status;
}

void dbr_kv_show(struct dbr_call *call)
{
    debros_kv *out = (debros_kv *)call->req;
    out->pairs = call->pairs;
    out->more = call->kv->shape == DBR_KV_LIST && call->n_pairs > call->limit;
    out->n_pairs = out->more ? call->limit : call->n_pairs;
    out->more = out->more || (call->status == 0 && call->request.has_more);
    out->number = call->number;
    out->index = call->request.sql != NULL ? call->request.sql->index : 0;
    if (call->kv->shape == DBR_KV_CLEAR && call->status == 0) {
        out->more = out->more || call->number >= (int64_t)call->limit;
    }
}
