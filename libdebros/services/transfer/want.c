#include "transfer/want.h"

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
