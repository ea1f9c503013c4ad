#include "transfer/want.h"

#include <string.h>

#define NAMED_PAGE_SIZE 8U

void dbr_want_encode(struct dbr_buf *out, const struct dbr_want *want, uint32_t next_file)
{
    dbr_buf_uvarint(out, want->file - next_file);
    dbr_buf_uvarint(out, want->since);
    dbr_buf_uvarint(out, want->after);
}

void dbr_want_reader_init(struct dbr_want_reader *reader, debros_bytes bytes,
                          uint32_t n_files)
{
    *reader = (struct dbr_want_reader){.n_files = n_files};
    dbr_reader_init(&reader->bytes, bytes);
}

bool dbr_want_next(struct dbr_want_reader *reader, struct dbr_want *out)
{
    struct dbr_reader *r = &reader->bytes;
    if (r->bad || dbr_reader_left(r) == 0) {
        return false;
    }
    uint64_t left_out = dbr_reader_uvarint(r);
    uint64_t since = dbr_reader_uvarint(r);
    uint64_t after = dbr_reader_uvarint(r);
    if (r->bad || left_out >= reader->n_files - reader->next_file || after > UINT32_MAX) {
        r->bad = true;
        return false;
    }
    *out = (struct dbr_want){.file = reader->next_file + (uint32_t)left_out,
                             .since = since,
                             .after = (uint32_t)after};
    reader->next_file = out->file + 1;
    return true;
}

void dbr_named_want_encode(struct dbr_buf *out, const char *ns,
                           const struct dbr_named_page *pages, size_t n)
{
    dbr_buf_uvarint(out, strlen(ns));
    dbr_buf_str(out, ns);
    for (size_t i = 0; i < n; i++) {
        dbr_buf_le32(out, pages[i].number);
        dbr_buf_le32(out, pages[i].checksum);
    }
}

bool dbr_named_want_decode(struct dbr_named_want *out, debros_bytes bytes)
{
    struct dbr_reader r;
    dbr_reader_init(&r, bytes);
    debros_bytes name = dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
    size_t left = dbr_reader_left(&r);
    if (r.bad || name.len == 0 || name.len > DBR_SQL_MAX_NAME || left == 0 ||
        left % NAMED_PAGE_SIZE != 0 || left / NAMED_PAGE_SIZE > DBR_DAMAGE_PAGES) {
        return false;
    }
    *out = (struct dbr_named_want){.n_pages = (uint32_t)(left / NAMED_PAGE_SIZE),
                                   .pages = dbr_reader_bytes(&r, left)};
    memcpy(out->ns, name.data, name.len);
    return strlen(out->ns) == name.len;
}

struct dbr_named_page dbr_named_want_page(const struct dbr_named_want *want, uint32_t i)
{
    struct dbr_reader r;
    dbr_reader_init(&r, want->pages);
    (void)dbr_reader_bytes(&r, (size_t)i * NAMED_PAGE_SIZE);
    uint32_t number = dbr_reader_le32(&r);
    return (struct dbr_named_page){.number = number, .checksum = dbr_reader_le32(&r)};
}
