#include "sessions/streams/message.h"

#include <inttypes.h>
#include <stdio.h>

#include "command/streams.h"

const char *dbr_position_write(char out[DBR_POSITION_SIZE], struct dbr_position position)
{
    if (position.has_time) {
        (void)snprintf(out, DBR_POSITION_SIZE, "%" PRIu64 "-%" PRIu64, position.seq,
                       position.time_ms);
    } else {
        (void)snprintf(out, DBR_POSITION_SIZE, "%" PRIu64, position.seq);
    }
    return out;
}

bool dbr_position_read(struct dbr_position *out, debros_bytes text)
{
    *out = (struct dbr_position){0};
    uint64_t *number = &out->seq;
    bool has_digit = false;
    for (size_t i = 0; i < text.len; i++) {
        unsigned digit = (unsigned)text.data[i] - '0';
        if (text.data[i] == '-' && has_digit && !out->has_time) {
            out->has_time = true;
            number = &out->time_ms;
            has_digit = false;
        } else if (digit <= 9 && *number <= (UINT64_MAX - digit) / 10) {
            *number = *number * 10 + digit;
            has_digit = true;
        } else {
            return false;
        }
    }
    return has_digit && out->seq <= INT64_MAX;
}

uint64_t dbr_cell_number(const debros_value *cell)
{
    return cell->type == DEBROS_INTEGER ? (uint64_t)cell->as.integer : 0;
}

debros_bytes dbr_cell_bytes(const debros_value *cell)
{
    bool has_bytes = cell->type == DEBROS_TEXT || cell->type == DEBROS_BLOB;
    return has_bytes && cell->as.bytes.len > 0 ? cell->as.bytes : dbr_bytes_str("");
}

struct dbr_position dbr_stream_row_position(const debros_value *row)
{
    return (struct dbr_position){dbr_cell_number(&row[DBR_MESSAGE_SEQ]),
                                 dbr_cell_number(&row[DBR_MESSAGE_TIME]), true};
}

static size_t text_size(const debros_value *cell)
{
    return dbr_cell_bytes(cell).len + 1;
}

size_t dbr_stream_row_texts_size(const debros_value *row, size_t n_columns)
{
    return DBR_POSITION_SIZE + text_size(&row[DBR_MESSAGE_TOPIC]) +
           text_size(&row[DBR_MESSAGE_ID]) +
           (n_columns >= DBR_TAKEN_COLUMNS ? text_size(&row[DBR_MESSAGE_RECEIPT]) : 0);
}

static const char *put_text(char **to, const debros_value *cell)
{
    debros_bytes bytes = dbr_cell_bytes(cell);
    char *text = memcpy(*to, bytes.data, bytes.len);
    text[bytes.len] = '\0';
    *to += bytes.len + 1;
    return text;
}

debros_stream_message dbr_stream_row_message(char *texts, const debros_value *row,
                                             size_t n_columns)
{
    struct dbr_position at = dbr_stream_row_position(row);
    debros_stream_message out = {.seq = at.seq,
                                 .position = dbr_position_write(texts, at),
                                 .time_ms = (int64_t)at.time_ms,
                                 .payload = dbr_cell_bytes(&row[DBR_MESSAGE_PAYLOAD]),
                                 .receipt = ""};
    texts += DBR_POSITION_SIZE;
    out.topic = put_text(&texts, &row[DBR_MESSAGE_TOPIC]);
    out.id = put_text(&texts, &row[DBR_MESSAGE_ID]);
    if (n_columns >= DBR_TAKEN_COLUMNS) {
        out.receipt = put_text(&texts, &row[DBR_MESSAGE_RECEIPT]);
        out.attempt = (uint32_t)dbr_cell_number(&row[DBR_MESSAGE_ATTEMPT]);
    }
    return out;
}
