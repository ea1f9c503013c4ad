/* Positions in a stream, and its rows as messages. */
#ifndef DBR_SESSIONS_STREAMS_MESSAGE_H
#define DBR_SESSIONS_STREAMS_MESSAGE_H

#include "debros.h"

#define DBR_POSITION_SIZE 48U

/* After a restore a number can return, but with another time. As a text: SEQ-TIME, or
 * only SEQ. */
struct dbr_position {
    uint64_t seq;
    uint64_t time_ms;
    bool has_time;
};

const char *dbr_position_write(char out[DBR_POSITION_SIZE], struct dbr_position position);
bool dbr_position_read(struct dbr_position *out, debros_bytes text);

/* A cell of another type counts as 0, or as empty. */
uint64_t dbr_cell_number(const debros_value *cell);
debros_bytes dbr_cell_bytes(const debros_value *cell);

/* `row` has `n_columns` of enum dbr_stream_column. */
struct dbr_position dbr_stream_row_position(const debros_value *row);
size_t dbr_stream_row_texts_size(const debros_value *row, size_t n_columns);
/* Copies the texts to `texts`, which has that size. The payload stays in the row. */
debros_stream_message dbr_stream_row_message(char *texts, const debros_value *row,
                                             size_t n_columns);

#endif
