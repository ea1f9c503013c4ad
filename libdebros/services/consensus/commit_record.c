#include "consensus/commit_record.h"

#include "base/reader.h"

#define TAG  0x7aU /* field 15, bytes */
#define SIZE 16U

void dbr_commit_record_encode(struct dbr_buf *out,
                              const struct dbr_commit_record *commit_record)
{
    dbr_buf_u8(out, TAG);
    dbr_buf_u8(out, SIZE);
    dbr_buf_le64(out, commit_record->number);
    dbr_buf_le64(out, commit_record->committed);
}

bool dbr_commit_record_decode(struct dbr_commit_record *out, debros_bytes command)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, command);
    if (dbr_reader_u8(&reader) != TAG) {
        return false;
    }
    uint8_t size = dbr_reader_u8(&reader);
    out->number = dbr_reader_le64(&reader);
    out->committed = dbr_reader_le64(&reader);
    return !reader.bad && size == SIZE && out->number != 0;
}
