/* A frame of /debros/rpc/1.0.0. What decodes gives the same bytes again. */
#include <string.h>

#include "base/check.h"
#include "fuzz.h"
#include "requests/rpc_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_rpc_frame frame;
    struct dbr_buf again = {0};
    if (dbr_rpc_frame_decode(&frame, dbr_bytes(data, size)) == 0) {
        dbr_rpc_frame_encode(&again, &frame);
        dbr_assert(again.len == size && memcmp(again.data, data, size) == 0);
    }
    dbr_buf_finish(&again);
    return 0;
}
