/* The first message of a stream of a group above 0. */
#include "base/check.h"
#include "fuzz.h"
#include "group/stream_head.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_stream_head head;
    struct dbr_buf again = {0};
    if (dbr_stream_head_decode(&head, dbr_bytes(data, size))) {
        dbr_assert(head.group != 0 && head.from != 0 && head.to != 0);
        dbr_stream_head_encode(&again, &head);
        dbr_assert(
            dbr_bytes_equal(dbr_bytes(again.data, again.len), dbr_bytes(data, size)));
    }
    dbr_buf_finish(&again);
    return 0;
}
