/* Whatever arrives, and in whatever pieces: the splitter writes the same frames, and none
 * is above the limit. The first byte is the limit. */
#include "fuzz.h"

#include "base/reader.h"
#include "swarm/splitter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_splitter whole = {0}, pieces = {0};
    struct dbr_buf out = {0}, again = {0};
    if (size == 0) {
        return 0;
    }
    int err = dbr_splitter_parse(&whole, &out, dbr_bytes(data + 1, size - 1), data[0]);
    int same = 0;
    for (size_t i = 1; same == 0 && i < size; i++) {
        same = dbr_splitter_parse(&pieces, &again, dbr_bytes(data + i, 1), data[0]);
    }
    debros_bytes rest = dbr_bytes(out.data, out.len);
    dbr_assert(err == same && (err == 0 || err == DEBROS_EPROTO));
    dbr_assert(dbr_bytes_equal(rest, dbr_bytes(again.data, again.len)));
    debros_bytes body;
    size_t used;
    int got;
    while ((got = dbr_frame_decode(rest, data[0], &body, &used)) > 0) {
        rest = dbr_bytes(rest.data + used, rest.len - used);
    }
    dbr_assert(got == 0 && (rest.len == 0 || !dbr_splitter_is_idle(&whole)));
    dbr_buf_finish(&out);
    dbr_buf_finish(&again);
    return 0;
}
