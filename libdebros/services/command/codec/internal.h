/* Writes and reads sql.proto's Value, and reads fields of protobuf, for codec/reply.c and
 * codec/statement.c. The functions are inline, because they run for each value. */
#ifndef DBR_COMMAND_CODEC_INTERNAL_H
#define DBR_COMMAND_CODEC_INTERNAL_H

#include <string.h>

#include "base/arena.h"
#include "base/proto_writer.h"
#include "base/reader.h"

/* Fields of Value. */
enum { INTEGER = 1, REAL, TEXT, BLOB };
#define FIELDS 9 /* above all field numbers that are counted */

static inline uint64_t zigzag(int64_t n)
{
    return ((uint64_t)n << 1) ^ (n < 0 ? UINT64_MAX : 0);
}

static inline int64_t unzigzag(uint64_t n)
{
    return (int64_t)((n >> 1) ^ (~(n & 1) + 1));
}

/* ---- Writing ----------------------------------------------------------------------- */

static inline size_t value_size(const debros_value *value)
{
    switch (value->type) {
    case DEBROS_INTEGER:
        return 1 + dbr_uvarint_size(zigzag(value->as.integer));
    case DEBROS_REAL:
        return DBR_PROTO_FIXED64_SIZE;
    case DEBROS_TEXT:
    case DEBROS_BLOB:
        return dbr_proto_bytes_size(value->as.bytes.len);
    case DEBROS_NULL:
        break;
    }
    return 0;
}

static inline void put_value(uint8_t **at, unsigned field, const debros_value *value)
{
    const uint8_t *end = *at;
    uint64_t bits;
    switch (value->type) {
    case DEBROS_INTEGER:
        dbr_proto_put_varint(at, zigzag(value->as.integer));
        dbr_proto_put_tag(at, INTEGER, DBR_PROTO_VARINT);
        break;
    case DEBROS_REAL:
        memcpy(&bits, &value->as.real, sizeof(bits));
        dbr_proto_put_fixed64(at, REAL, bits);
        break;
    case DEBROS_TEXT:
    case DEBROS_BLOB:
        dbr_proto_put_bytes(at, value->type == DEBROS_TEXT ? TEXT : BLOB,
                            value->as.bytes.data, value->as.bytes.len);
        break;
    case DEBROS_NULL:
        break;
    }
    dbr_proto_put_length(at, field, end);
}

/* ---- Reading ----------------------------------------------------------------------- */

struct field {
    uint64_t number;
    unsigned type;
    uint64_t value;     /* VARINT, FIXED64 */
    debros_bytes bytes; /* BYTES */
};

/* False at the message's end, or where it is malformed. It runs three times for each
 * cell. No call gets the address of the reader, so that it stays in registers. */
__attribute__((always_inline)) static inline bool next_field(struct dbr_reader *r,
                                                             struct field *out)
{
    if (dbr_reader_left(r) == 0) {
        return false;
    }
    uint64_t tag = dbr_reader_varint(r);
    *out = (struct field){.number = tag >> 3, .type = (unsigned)(tag & 7)};
    if (out->type == DBR_PROTO_BYTES) {
        uint64_t len = dbr_reader_varint(r);
        out->bytes = dbr_reader_bytes(r, len > SIZE_MAX ? SIZE_MAX : (size_t)len);
    } else if (out->type == DBR_PROTO_VARINT) {
        out->value = dbr_reader_varint(r);
    } else if (out->type == DBR_PROTO_FIXED64) {
        struct dbr_reader fixed;
        dbr_reader_init(&fixed, dbr_reader_bytes(r, 8));
        out->value = dbr_reader_le64(&fixed);
    } else if (out->type == DBR_PROTO_FIXED32) {
        (void)dbr_reader_bytes(r, 4); /* no field of ours */
    } else {
        r->bad = true;
    }
    r->bad = r->bad || out->number == 0;
    return !r->bad;
}

/* A field that we know, with its own type. */
static inline bool is(const struct field *f, unsigned number, unsigned type)
{
    return f->number == number && f->type == type;
}

/* How often each field is there that has bytes. */
static inline void count(size_t counts[FIELDS], debros_bytes message)
{
    struct dbr_reader r;
    struct field f;
    memset(counts, 0, FIELDS * sizeof(*counts));
    dbr_reader_init(&r, message);
    while (next_field(&r, &f)) {
        if (f.type == DBR_PROTO_BYTES && f.number < FIELDS) {
            counts[f.number]++;
        }
    }
}

/* Borrows from the message. Returns 0, EPROTO, or ESTATE after it has skipped an unknown
 * field. */
static inline int read_value(debros_value *out, debros_bytes message)
{
    int err = 0;
    struct dbr_reader r;
    struct field f;
    dbr_reader_init(&r, message);
    while (next_field(&r, &f)) {
        if (is(&f, INTEGER, DBR_PROTO_VARINT)) {
            *out = (debros_value){DEBROS_INTEGER, .as.integer = unzigzag(f.value)};
        } else if (is(&f, REAL, DBR_PROTO_FIXED64)) {
            out->type = DEBROS_REAL;
            memcpy(&out->as.real, &f.value, sizeof(f.value));
        } else if (is(&f, TEXT, DBR_PROTO_BYTES)) {
            *out = (debros_value){DEBROS_TEXT, .as.bytes = f.bytes};
        } else if (is(&f, BLOB, DBR_PROTO_BYTES)) {
            *out = (debros_value){DEBROS_BLOB, .as.bytes = f.bytes};
        } else {
            r.bad = f.number <= BLOB; /* ours, with another type */
            err = DEBROS_ESTATE;
        }
    }
    return r.bad ? DEBROS_EPROTO : err;
}

/* A text of ours ends with NUL and has no other. */
static inline int read_text(const char **out, struct dbr_arena *arena, debros_bytes bytes,
                            size_t max)
{
    if (bytes.len > max ||
        (bytes.len > 0 && memchr(bytes.data, '\0', bytes.len) != NULL)) {
        return DEBROS_EPROTO;
    }
    *out = dbr_arena_strndup(arena, (const char *)bytes.data, bytes.len);
    return *out == NULL ? DEBROS_ENOMEM : 0;
}

#endif
