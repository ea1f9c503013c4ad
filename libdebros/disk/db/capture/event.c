#include "db/capture/event.h"

#include <float.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "multi/multibase.h"

#define NUMBER_SIZE 32u
#define FRAME_SIZE  80u /* op, the names of the parts, and their brackets */
#define FIELD_SIZE  16u /* quotes, signs and DBR_ROW_EVENT_BASE64 */

/* ---- Values ------------------------------------------------------------------------ */

/* 0: it needs no escape. */
static char escape_of(uint8_t c)
{
    static const char letters[256] = {
        ['"'] = '"', ['\\'] = '\\', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'};
    return (char)(letters[c] == 0 && c < 0x20 ? 'u' : letters[c]);
}

static size_t escaped_size(debros_bytes text)
{
    size_t size = text.len;
    for (size_t i = 0; i < text.len; i++) {
        char letter = escape_of(text.data[i]);
        size += letter == 'u' ? 5 : letter != 0;
    }
    return size;
}

/* Without its last quote. */
static void begin_string(struct dbr_buf *out, debros_bytes text)
{
    size_t done = 0;
    dbr_buf_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        char letter = escape_of(c);
        if (letter != 0) {
            static const char hex[] = "0123456789abcdef";
            const char escape[] = {'\\', letter, '0', '0', hex[c >> 4], hex[c & 15]};
            dbr_buf_add(out, text.data + done, i - done);
            dbr_buf_add(out, escape, letter == 'u' ? sizeof(escape) : 2);
            done = i + 1;
        }
    }
    dbr_buf_add(out, text.data + done, text.len - done);
}

static void add_string(struct dbr_buf *out, debros_bytes text)
{
    begin_string(out, text);
    dbr_buf_u8(out, '"');
}

static void add_base64(struct dbr_buf *out, debros_bytes data)
{
    size_t size = DBR_BASE64_SIZE(data.len);
    char *text = (char *)dbr_buf_extend(out, size + 2);
    if (text != NULL) {
        dbr_base64_encode(text + 1, data);
        text[0] = text[size + 1] = '"';
    }
}

/* It reads back as the same number, and never as an integer. */
static void add_real(struct dbr_buf *out, double real)
{
    char text[NUMBER_SIZE];
    if (real > DBL_MAX || real < -DBL_MAX) {
        dbr_buf_str(out, real < 0 ? "-9e999" : "9e999");
        return;
    }
    for (int digits = 15; digits <= 17; digits++) {
        (void)snprintf(text, sizeof(text), "%.*g", digits, real);
        if (strtod(text, NULL) == real) {
            break;
        }
    }
    /* The locale of the program chooses the decimal point. */
    size_t whole = strspn(text, "-0123456789");
    size_t point = strcspn(text + whole, "0123456789e");
    dbr_buf_add(out, text, whole);
    dbr_buf_str(out, point > 0 ? "." : ".0");
    dbr_buf_str(out, text + whole + point);
}

static void add_value(struct dbr_buf *out, const debros_value *value)
{
    char digits[NUMBER_SIZE];
    switch (value->type) {
    case DEBROS_INTEGER:
        dbr_buf_str(out, sqlite3_snprintf(sizeof(digits), digits, "%lld",
                                          (sqlite3_int64)value->as.integer));
        break;
    case DEBROS_REAL:
        add_real(out, value->as.real);
        break;
    case DEBROS_TEXT:
        add_string(out, value->as.bytes);
        break;
    case DEBROS_BLOB:
        add_base64(out, value->as.bytes);
        break;
    case DEBROS_NULL:
    default:
        dbr_buf_str(out, "null");
        break;
    }
}

/* ---- What fits --------------------------------------------------------------------- */

/* JSON cannot hold a text that is not UTF-8, so that becomes a blob. */
static size_t measure_value(debros_value *value)
{
    if (value->type != DEBROS_TEXT && value->type != DEBROS_BLOB) {
        return NUMBER_SIZE;
    }
    debros_bytes bytes = value->as.bytes;
    if (bytes.len > DBR_ROW_EVENT_MAX) {
        return DBR_ROW_EVENT_MAX;
    }
    if (value->type == DEBROS_TEXT &&
        dbr_text_is_utf8((const char *)bytes.data, bytes.len)) {
        return escaped_size(bytes);
    }
    value->type = DEBROS_BLOB;
    return DBR_BASE64_SIZE(bytes.len);
}

/* An upper bound. The name of a value stands either beside it, or in `omitted`. */
static uint64_t measure(const struct dbr_row_event *event)
{
    uint64_t size = FRAME_SIZE + escaped_size(dbr_bytes_str(event->table));
    for (size_t i = 0; i < event->n_fields; i++) {
        struct dbr_row_field *field = &event->fields[i];
        size_t name_size = FIELD_SIZE + escaped_size(dbr_bytes_str(field->name));
        for (int side = 0; side < DBR_ROW_SIDES; side++) {
            struct dbr_row_cell *cell = &field->cells[side];
            cell->is_omitted = false;
            cell->size = event->has[side] ? measure_value(&cell->value) : 0;
            size += name_size + cell->size;
        }
    }
    return size;
}

/* NULL: all are small. */
static struct dbr_row_cell *find_largest(const struct dbr_row_event *event, bool is_key)
{
    struct dbr_row_cell *largest = NULL;
    for (int side = 0; side < DBR_ROW_SIDES; side++) {
        for (size_t i = 0; i < event->n_fields; i++) {
            struct dbr_row_cell *cell = &event->fields[i].cells[side];
            if (event->fields[i].is_key == is_key && !cell->is_omitted &&
                cell->size > (largest != NULL ? largest->size : NUMBER_SIZE)) {
                largest = cell;
            }
        }
    }
    return largest;
}

/* Returns whether a value is omitted. */
static bool make_fit(const struct dbr_row_event *event)
{
    uint64_t size = measure(event);
    bool omits = size > DBR_ROW_EVENT_MAX;
    while (size > DBR_ROW_EVENT_MAX) {
        struct dbr_row_cell *cell = find_largest(event, false);
        cell = cell != NULL ? cell : find_largest(event, true);
        dbr_assert(cell != NULL); /* by DBR_ROW_EVENT_NAMES */
        cell->is_omitted = true;
        size -= cell->size;
    }
    return omits;
}

/* ---- The event --------------------------------------------------------------------- */

static void add_row(struct dbr_buf *out, const struct dbr_row_event *event, int side)
{
    const char *comma = "";
    dbr_buf_str(out, side == DBR_ROW_BEFORE ? ",\"before\":{" : ",\"after\":{");
    for (size_t i = 0; i < event->n_fields; i++) {
        const struct dbr_row_cell *cell = &event->fields[i].cells[side];
        if (!cell->is_omitted) {
            bool is_blob = cell->value.type == DEBROS_BLOB;
            dbr_buf_str(out, comma);
            begin_string(out, dbr_bytes_str(event->fields[i].name));
            dbr_buf_str(out, is_blob ? DBR_ROW_EVENT_BASE64 "\":" : "\":");
            add_value(out, &cell->value);
            comma = ",";
        }
    }
    dbr_buf_u8(out, '}');
}

static void add_omitted(struct dbr_buf *out, const struct dbr_row_event *event)
{
    const char *front = ",\"omitted\":[";
    for (size_t i = 0; i < event->n_fields; i++) {
        const struct dbr_row_cell *cells = event->fields[i].cells;
        if (cells[DBR_ROW_BEFORE].is_omitted || cells[DBR_ROW_AFTER].is_omitted) {
            dbr_buf_str(out, front);
            add_string(out, dbr_bytes_str(event->fields[i].name));
            front = ",";
        }
    }
    dbr_buf_u8(out, ']');
}

void dbr_row_event_encode(struct dbr_buf *out, const struct dbr_row_event *event)
{
    static const char *const ops[2][2] = {{"schema", "insert"}, {"delete", "update"}};
    bool omits = make_fit(event);
    dbr_buf_str(out, "{\"op\":\"");
    dbr_buf_str(out, ops[event->has[DBR_ROW_BEFORE]][event->has[DBR_ROW_AFTER]]);
    dbr_buf_str(out, "\",\"table\":");
    add_string(out, dbr_bytes_str(event->table));
    for (int side = 0; side < DBR_ROW_SIDES; side++) {
        if (event->has[side]) {
            add_row(out, event, side);
        }
    }
    if (omits) {
        add_omitted(out, event);
    }
    dbr_buf_u8(out, '}');
}
