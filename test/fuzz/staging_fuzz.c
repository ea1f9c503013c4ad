/* A message of /debros/staging/1.0.0, or the head of a commit record. What decodes can be
 * encoded, and decodes to the same. */
#include "base/check.h"
#include "consensus/commit_record.h"
#include "fuzz.h"
#include "staging/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_staging_message m;
    struct dbr_staging_message again;
    struct dbr_commit_record commit_record;
    struct dbr_buf bytes = {0};
    if (dbr_commit_record_decode(&commit_record, dbr_bytes(data, size))) {
        dbr_commit_record_encode(&bytes, &commit_record);
        dbr_assert(bytes.len <= size && memcmp(bytes.data, data, bytes.len) == 0);
        dbr_buf_clear(&bytes);
    }
    if (dbr_staging_decode(&m, dbr_bytes(data, size)) == 0) {
        dbr_assert(dbr_staging_encode(&bytes, &m) == 0);
        dbr_assert(bytes.len <= DBR_STAGING_MESSAGE);
        dbr_assert(dbr_staging_decode(&again, dbr_bytes(bytes.data, bytes.len)) == 0);
        dbr_assert(again.type == m.type && again.limit == m.limit &&
                   strcmp(again.staged.ns, m.staged.ns) == 0 &&
                   dbr_bytes_equal(again.data, m.data));
    }
    dbr_buf_finish(&bytes);
    return 0;
}
