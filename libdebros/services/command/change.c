#include "command/change.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/proto_writer.h"
#include "base/reader.h"

#define WRITE_SIZE 12u

struct dbr_moment dbr_moment_after(uint64_t index)
{
    return (struct dbr_moment){.index = index, .write = UINT32_MAX};
}

struct dbr_moment dbr_moment_deletion(struct dbr_moment next, uint32_t n)
{
    struct dbr_moment at = next.write == 0 ? dbr_moment_after(next.index - 1) : next;
    at.write -= next.write == 0 ? 0 : 1;
    at.deletion = n;
    return at;
}

int dbr_moment_compare(struct dbr_moment a, struct dbr_moment b)
{
    if (a.index != b.index) {
        return a.index < b.index ? -1 : 1;
    }
    if (a.write != b.write) {
        return a.write < b.write ? -1 : 1;
    }
    return a.deletion < b.deletion ? -1 : a.deletion > b.deletion;
}

static void put(uint8_t *out, uint64_t value, size_t size)
{
    for (size_t i = size; i > 0; i--, value >>= 8) {
        out[i - 1] = (uint8_t)value;
    }
}

static uint64_t get(const uint8_t *from, size_t size)
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++) {
        value = value << 8 | from[i];
    }
    return value;
}

debros_bytes dbr_moment_write(struct dbr_moment moment, uint8_t out[DBR_MOMENT_SIZE])
{
    put(out, moment.index, 8);
    put(out + 8, moment.write, 4);
    put(out + WRITE_SIZE, moment.deletion, 4);
    return dbr_bytes(out, moment.deletion == 0 ? WRITE_SIZE : DBR_MOMENT_SIZE);
}

bool dbr_moment_read(struct dbr_moment *out, debros_bytes version)
{
    *out = (struct dbr_moment){0};
    if (version.len != WRITE_SIZE && version.len != DBR_MOMENT_SIZE) {
        return false;
    }
    out->index = get(version.data, 8);
    out->write = (uint32_t)get(version.data + 8, 4);
    out->deletion = (uint32_t)get(version.data + WRITE_SIZE, version.len - WRITE_SIZE);
    return true;
}

debros_bytes dbr_wake_key(char out[DBR_WAKE_KEY_SIZE], const char *stream,
                          enum dbr_wake_kind kind)
{
    size_t len = 0;
    for (; stream[len] != '\0' && len < DBR_WAKE_KEY_SIZE - 2; len++) {
        out[len] = stream[len];
    }
    out[len] = '/';
    out[len + 1] = 'c';
    return dbr_bytes(out, len + (kind == DBR_WAKE_TAKERS ? 2 : 1));
}

struct dbr_change *dbr_change_create(struct dbr_moment at, const char *ns,
                                     debros_bytes key, const debros_bytes *value)
{
    size_t mark = at.deletion == DBR_WAKE_DELETION; /* no key has the path of a wake */
    size_t name = mark + strlen(ns) + 1;
    size_t len = value != NULL ? value->len : 0;
    size_t size = sizeof(struct dbr_change) + name + key.len + len;
    struct dbr_change *change = dbr_malloc(size);
    if (change == NULL) {
        return NULL;
    }
    uint8_t *data = change->data;
    *change = (struct dbr_change){.at = at,
                                  .is_deletion = value == NULL,
                                  .ns = (const char *)data + mark,
                                  .path = dbr_bytes(data, name + key.len),
                                  .key = dbr_bytes(data + name, key.len),
                                  .value = dbr_bytes(data + name + key.len, len),
                                  .size = size};
    dbr_list_init(&change->link);
    data[0] = '\0';
    memcpy(data + mark, ns, name - mark);
    if (key.len > 0) {
        memcpy(data + name, key.data, key.len);
    }
    if (len > 0 && value->data != NULL) {
        memcpy(data + name + key.len, value->data, len);
    }
    return change;
}

void dbr_changes_add(struct dbr_changes *changes, struct dbr_change *change)
{
    struct dbr_changes one = {change, change};
    change->next = NULL;
    dbr_changes_join(changes, &one);
}

void dbr_changes_join(struct dbr_changes *changes, struct dbr_changes *from)
{
    if (from->first == NULL) {
        return;
    }
    if (changes->first == NULL) {
        changes->first = from->first;
    } else {
        changes->last->next = from->first;
    }
    changes->last = from->last;
    *from = (struct dbr_changes){0};
}

void dbr_changes_cut(struct dbr_changes *changes, struct dbr_change *last)
{
    struct dbr_change *change = last != NULL ? last->next : changes->first;
    while (change != NULL) {
        struct dbr_change *next = change->next;
        dbr_free(change);
        change = next;
    }
    if (last != NULL) {
        last->next = NULL;
    } else {
        changes->first = NULL;
    }
    changes->last = last;
}

/* ---- In entries ------------------------------------------------------------------- */

static const struct dbr_change *first_of(const struct dbr_change *c, const char *ns)
{
    while (c != NULL && strcmp(c->ns, ns) != 0) {
        c = c->next;
    }
    return c;
}

void dbr_changes_encoder_begin(struct dbr_changes_encoder *e,
                               const struct dbr_changes *changes, const char *ns,
                               uint64_t index)
{
    *e = (struct dbr_changes_encoder){first_of(changes->first, ns), 0, ns, index};
}

/* Appends what is left of the next change, `max` bytes at most. True: that was all of
 * it. */
static bool encode_next(struct dbr_changes_encoder *e, struct dbr_buf *out, size_t max)
{
    const struct dbr_change *c = e->next;
    uint8_t numbers[9 * 10]; /* a varint has at most 10 bytes */
    uint8_t *end = numbers + sizeof(numbers);
    uint8_t *middle = end;
    bool is_placed = c->place.page != 0;
    debros_bytes value = dbr_bytes(c->value.data, is_placed ? 0 : c->value.len);
    if (is_placed) {
        dbr_proto_put_varint(&middle, c->place.len);
        dbr_proto_put_varint(&middle, c->place.offset);
        dbr_proto_put_varint(&middle, c->place.page);
        dbr_proto_put_varint(&middle, c->value.len);
    }
    dbr_proto_put_varint(&middle,
                         c->is_deletion || is_placed ? 0 : 1 + (uint64_t)value.len);
    uint8_t *begin = middle;
    dbr_proto_put_varint(&begin, c->key.len);
    dbr_proto_put_varint(&begin, c->at.deletion);
    dbr_proto_put_varint(&begin, c->at.write);
    dbr_proto_put_varint(&begin, e->index - c->at.index);
    const debros_bytes pieces[] = {dbr_bytes(begin, (size_t)(middle - begin)), c->key,
                                   dbr_bytes(middle, (size_t)(end - middle)), value};
    size_t skip = e->done;
    for (size_t i = 0; i < DBR_COUNT(pieces); i++) {
        size_t from = skip < pieces[i].len ? skip : pieces[i].len;
        size_t left = pieces[i].len - from;
        size_t n = left < max ? left : max;
        dbr_buf_add(out, pieces[i].data + from, n);
        e->done += n;
        if (n < left) {
            return false;
        }
        skip -= from;
        max -= n;
    }
    return true;
}

void dbr_changes_encoder_run(struct dbr_changes_encoder *e, struct dbr_buf *out,
                             size_t max)
{
    size_t begin = out->len;
    while (e->next != NULL && !out->failed &&
           encode_next(e, out, max - (out->len - begin))) {
        e->next = first_of(e->next->next, e->ns);
        e->done = 0;
    }
}

/* Returns the length of the value. `left` counts down the bytes of all such values. */
static size_t read_place(struct dbr_value_place *out, struct dbr_reader *r, size_t *left)
{
    uint64_t total = dbr_reader_uvarint(r);
    uint64_t page = dbr_reader_uvarint(r);
    uint64_t offset = dbr_reader_uvarint(r);
    uint64_t len = dbr_reader_uvarint(r);
    if (total > *left || page == 0 || page > UINT32_MAX || offset > UINT16_MAX ||
        len > UINT16_MAX || len > total) {
        dbr_reader_fail(r);
        return 0;
    }
    *out = (struct dbr_value_place){(uint32_t)page, (uint16_t)offset, (uint16_t)len};
    *left -= total;
    return total;
}

int dbr_changes_decode(struct dbr_changes *out, const char *ns, uint64_t index,
                       debros_bytes bytes)
{
    struct dbr_reader r;
    size_t placed_left = DBR_PLACED_MAX;
    dbr_reader_init(&r, bytes);
    while (dbr_reader_left(&r) > 0) {
        struct dbr_moment at = {.index = index - dbr_reader_uvarint(&r)};
        uint64_t write = dbr_reader_uvarint(&r);
        uint64_t deletion = dbr_reader_uvarint(&r);
        debros_bytes key = dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
        uint64_t len = dbr_reader_uvarint(&r);
        debros_bytes value = dbr_reader_bytes(&r, len == 0 ? 0 : len - 1);
        struct dbr_value_place place = {0};
        bool is_deletion = len == 0 && deletion != 0;
        if (len == 0 && !is_deletion) {
            value = dbr_bytes(NULL, read_place(&place, &r, &placed_left));
        }
        if (r.bad || write > UINT32_MAX || deletion > UINT32_MAX) {
            return DEBROS_EPROTO;
        }
        at.write = (uint32_t)write;
        at.deletion = (uint32_t)deletion;
        struct dbr_change *change =
            dbr_change_create(at, ns, key, is_deletion ? NULL : &value);
        if (change == NULL) {
            return DEBROS_ENOMEM;
        }
        change->place = place;
        dbr_changes_add(out, change);
    }
    return 0;
}
