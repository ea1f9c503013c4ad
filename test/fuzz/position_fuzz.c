/* A position in a stream is plain text, and stays the same when it is written again. */
#include "fuzz.h"

#include "base/bytes.h"
#include "base/text.h"
#include "sessions/streams/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_position at;
    struct dbr_position again;
    char text[DBR_POSITION_SIZE];
    bool is_plain = dbr_text_is_plain(data, size);
    if (dbr_position_read(&at, dbr_bytes(data, size))) {
        bool is_read =
            dbr_position_read(&again, dbr_bytes_str(dbr_position_write(text, at)));
        dbr_assert(is_plain && is_read && at.seq == again.seq);
        dbr_assert(at.has_time == again.has_time && at.time_ms == again.time_ms);
    }
    return 0;
}
