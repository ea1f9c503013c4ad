/* A row change as JSON: docs/use/streams.md has the format. */
#ifndef DBR_DB_CAPTURE_EVENT_H
#define DBR_DB_CAPTURE_EVENT_H

#include "base/buf.h"
#include "command/streams.h"

#define DBR_ROW_EVENT_MAX    DBR_STREAM_PAYLOAD_MAX
#define DBR_ROW_EVENT_BASE64 "_base64" /* behind the name of a blob */
/* Bytes of the names of all columns. Then an event fits, whatever its values are. */
#define DBR_ROW_EVENT_NAMES (40u << 10)

enum dbr_row_side { DBR_ROW_BEFORE, DBR_ROW_AFTER, DBR_ROW_SIDES };

struct dbr_row_cell {
    debros_value value; /* a text ends with a zero byte behind its length */
    /* dbr_row_event_encode() sets these. */
    size_t size;
    bool is_omitted;
};

struct dbr_row_field {
    const char *name; /* valid UTF-8 */
    bool is_key;      /* it is omitted last */
    struct dbr_row_cell cells[DBR_ROW_SIDES];
};

struct dbr_row_event {
    const char *table;
    bool has[DBR_ROW_SIDES]; /* neither: the schema has changed */
    struct dbr_row_field *fields;
    size_t n_fields;
};

/* Appends at most DBR_ROW_EVENT_MAX bytes. */
void dbr_row_event_encode(struct dbr_buf *out, const struct dbr_row_event *event);

#endif
