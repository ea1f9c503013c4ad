/* The requests of an archiver, and their answers. */
#include "base/buf.h"
#include "base/bytes.h"
#include "base/check.h"
#include "command/archive.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_archive_request request;
    struct dbr_archive_answer answer;
    if (dbr_archive_request_decode(&request, dbr_bytes(data, size))) {
        uint8_t again[DBR_ARCHIVE_REQUEST_MAX];
        size_t len = dbr_archive_request_encode(again, &request);
        dbr_assert(len <= size && memcmp(again, data, len) == 0);
    }
    if (dbr_archive_answer_decode(&answer, dbr_bytes(data, size))) {
        const size_t flags = 8; /* unknown ones are skipped */
        struct dbr_buf again = {0};
        dbr_archive_answer_encode(&again, &answer);
        dbr_assert(!again.failed && again.len <= size &&
                   memcmp(again.data + flags, data + flags, again.len - flags) == 0);
        dbr_buf_finish(&again);
    }
    return 0;
}
