/* A note of db/idle, as it is and with the right checksum behind it. */
#include "base/buf.h"
#include "crypto/hash.h"
#include "fuzz.h"
#include "store/idle/notes.h"

static void read_note(debros_bytes bytes)
{
    struct dbr_idle_note note;
    struct dbr_idle_note again;
    struct dbr_buf out = {0};
    if (dbr_idle_note_decode(&note, bytes)) {
        dbr_idle_note_encode(&out, &note);
        dbr_assert(out.failed ||
                   (dbr_idle_note_decode(&again, dbr_bytes(out.data, out.len)) &&
                    again.state.sum == note.state.sum));
    }
    dbr_buf_finish(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_buf note = {0};
    read_note(dbr_bytes(data, size));
    dbr_buf_add(&note, data, size);
    dbr_buf_le32(&note, dbr_crc32c(0, data, size));
    if (!note.failed) {
        read_note(dbr_bytes(note.data, note.len));
    }
    dbr_buf_finish(&note);
    return 0;
}
