#include "command/tx.h"

#include "base/reader.h"
#include "crypto/hash.h"

enum dbr_tx_step dbr_tx_step_of(const debros_statement *s)
{
    if (!dbr_command_is(s, DBR_CMD_TX) || s->n_params == 0 ||
        s->params[0].type != DEBROS_BLOB || s->params[0].as.bytes.len == 0) {
        return DBR_TX_NONE;
    }
    uint8_t step = s->params[0].as.bytes.data[0];
    return step <= DBR_TX_COMMIT ? (enum dbr_tx_step)step : DBR_TX_NONE;
}

void dbr_tx_head_encode(struct dbr_buf *out, const struct dbr_tx_head *head)
{
    dbr_buf_u8(out, (uint8_t)head->step);
    dbr_buf_u8(out, head->hides_insert_id || head->may_try);
    dbr_buf_le64(out, head->seed);
    dbr_buf_le64(out, (uint64_t)head->time_ms);
    dbr_buf_le32(out, head->first);
    dbr_buf_le32(out, head->n_reads);
    dbr_buf_le64(out, head->resumes);
    dbr_buf_add(out, head->digests.data, head->digests.len);
}

debros_statement dbr_tx_head_statement(debros_value params[DBR_TX_HEAD_PARAMS],
                                       const struct dbr_tx_head *head,
                                       const struct dbr_buf *encoded)
{
    params[0] = dbr_sql_blob(encoded->data, encoded->len);
    params[1] = dbr_sql_text("");
    params[2] = dbr_sql_blob(head->predecessors.data, head->predecessors.len);
    return (debros_statement){DBR_COMMAND(DBR_CMD_TX), params,
                              head->keeps_predecessors ? DBR_TX_HEAD_PARAMS : 1};
}

static bool has_predecessors(const debros_value *value)
{
    return value->type == DEBROS_BLOB &&
           value->as.bytes.len % DBR_TX_PREDECESSOR_SIZE == 0 &&
           value->as.bytes.len / DBR_TX_PREDECESSOR_SIZE <= DBR_TX_PREDECESSORS_MAX;
}

bool dbr_tx_head_decode(struct dbr_tx_head *out, const debros_statement *statement)
{
    struct dbr_reader r;
    if (dbr_tx_step_of(statement) == DBR_TX_NONE) {
        return false;
    }
    dbr_reader_init(&r, statement->params[0].as.bytes);
    out->step = (enum dbr_tx_step)dbr_reader_u8(&r);
    out->hides_insert_id = dbr_reader_u8(&r) != 0;
    out->may_try = out->step == DBR_TX_READ && out->hides_insert_id;
    out->keeps_predecessors = out->step != DBR_TX_READ &&
                              statement->n_params >= DBR_TX_HEAD_PARAMS &&
                              has_predecessors(&statement->params[2]);
    out->predecessors =
        out->keeps_predecessors ? statement->params[2].as.bytes : (debros_bytes){0};
    out->seed = dbr_reader_le64(&r);
    out->time_ms = (int64_t)dbr_reader_le64(&r);
    out->first = dbr_reader_le32(&r);
    out->n_reads = dbr_reader_le32(&r);
    out->resumes = dbr_reader_le64(&r);
    out->digests = dbr_reader_bytes(&r, dbr_reader_left(&r));
    return !r.bad && out->seed != 0 && out->digests.len % DBR_TX_DIGEST_SIZE == 0;
}

bool dbr_tx_commits_open_trial(const debros_statement *statement)
{
    struct dbr_tx_head head;
    return dbr_tx_head_decode(&head, statement) && head.step == DBR_TX_COMMIT &&
           head.first > 0;
}

bool dbr_tx_outcome_encode(debros_result *out, struct dbr_arena *arena,
                           const struct dbr_tx_outcome *outcome)
{
    static const char *const names[] = {""};
    struct dbr_buf buf = {0};
    dbr_buf_le64(&buf, (uint64_t)outcome->time_ms);
    dbr_buf_le64(&buf, outcome->state);
    dbr_buf_u8(&buf, (uint8_t)-outcome->status);
    dbr_buf_le32(&buf, (uint32_t)outcome->reason);
    dbr_buf_le32(&buf, (uint32_t)outcome->detail.len);
    dbr_buf_add(&buf, outcome->detail.data, outcome->detail.len);
    dbr_buf_add(&buf, outcome->digests.data, outcome->digests.len);
    debros_value cell = dbr_sql_blob(buf.data, buf.len);
    bool is_kept = !buf.failed && dbr_sql_value_keep(arena, &cell);
    dbr_buf_finish(&buf);
    *out = (debros_result){.columns = names,
                           .types = names,
                           .cells = dbr_arena_memdup(arena, &cell, sizeof(cell)),
                           .n_columns = 1,
                           .n_rows = 1};
    return is_kept && out->cells != NULL;
}

bool dbr_tx_outcome_add_predecessors(struct dbr_sql_reply *reply, debros_bytes list)
{
    static const char *const names[] = {"", ""};
    debros_result *first = reply->results;
    debros_value cells[] = {first->cells[0], dbr_sql_blob(list.data, list.len)};
    const debros_value *kept = dbr_sql_value_keep(&reply->arena, &cells[1])
                                   ? dbr_arena_memdup(&reply->arena, cells, sizeof(cells))
                                   : NULL;
    if (kept != NULL) {
        first->columns = first->types = names;
        first->cells = kept;
        first->n_columns = 2;
    }
    return kept != NULL;
}

bool dbr_tx_outcome_decode(struct dbr_tx_outcome *out, const struct dbr_sql_reply *reply)
{
    struct dbr_reader r;
    const debros_result *first = reply->results;
    if (reply->n_results < 2 || first->n_rows != 1 || first->n_columns == 0 ||
        first->cells->type != DEBROS_BLOB) {
        return false;
    }
    bool is_early = first->n_columns > 1 && has_predecessors(&first->cells[1]);
    out->predecessors = is_early ? first->cells[1].as.bytes : (debros_bytes){0};
    dbr_reader_init(&r, first->cells->as.bytes);
    out->time_ms = (int64_t)dbr_reader_le64(&r);
    out->state = dbr_reader_le64(&r);
    out->status = -(int)dbr_reader_u8(&r);
    out->reason = (int)dbr_reader_le32(&r);
    out->detail = dbr_reader_bytes(&r, dbr_reader_le32(&r));
    out->digests = dbr_reader_bytes(&r, dbr_reader_left(&r));
    return !r.bad && out->digests.len == (reply->n_results - 1) * DBR_TX_DIGEST_SIZE;
}

const char *dbr_tx_loss_words(int reason)
{
    return reason == DEBROS_REASON_LEADER_CHANGED
               ? "the lease of the transaction has ended with a leader change"
               : "the transaction has lost its lease after a pause, a lost connection or "
                 "a write of its own thread";
}

/* Leaders with another byte order would only see conflicts, never a wrong match. */
static void add_numbers(struct dbr_blake2b *hash, int64_t a, int64_t b)
{
    int64_t both[] = {a, b};
    dbr_blake2b_add(hash, dbr_bytes(both, sizeof(both)));
}

uint64_t dbr_tx_digest(int status, int reason, const debros_result *result)
{
    struct dbr_blake2b hash;
    uint8_t bytes[DBR_BLAKE2B_SIZE];
    uint64_t digest;
    dbr_blake2b_begin(&hash);
    add_numbers(&hash, status, reason);
    add_numbers(&hash, result->rows_affected, result->last_insert_id);
    add_numbers(&hash, (int64_t)result->n_rows, (int64_t)result->n_columns);
    for (size_t i = 0; i < result->n_columns; i++) {
        dbr_blake2b_add(&hash,
                        dbr_bytes(result->columns[i], strlen(result->columns[i]) + 1));
    }
    for (size_t i = 0; i < result->n_rows * result->n_columns; i++) {
        const debros_value *cell = &result->cells[i];
        if (cell->type == DEBROS_TEXT || cell->type == DEBROS_BLOB) {
            add_numbers(&hash, cell->type, (int64_t)cell->as.bytes.len);
            dbr_blake2b_add(&hash, cell->as.bytes);
        } else {
            add_numbers(&hash, cell->type,
                        cell->type == DEBROS_NULL ? 0 : cell->as.integer);
        }
    }
    dbr_blake2b_end(&hash, bytes);
    memcpy(&digest, bytes, sizeof(digest));
    return digest;
}

uint64_t dbr_tx_digest_with(uint64_t digest, const char *text)
{
    debros_result of = {
        .last_insert_id = (int64_t)digest, .columns = &text, .n_columns = 1};
    return dbr_tx_digest(0, 0, &of);
}
