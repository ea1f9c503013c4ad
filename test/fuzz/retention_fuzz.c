/* The record of the automatic backups of a namespace. The target adds the checksum. */
#include "base/check.h"
#include "crypto/hash.h"
#include "fuzz.h"
#include "runtime/backup/retention.h"

static void use_record(struct dbr_retention *r)
{
    const struct dbr_retention_policy policy = {.own_interval_ms = 1000, .keep = 1};
    dbr_retention_advance(r, (struct dbr_retention_time){1000000, 1000});
    /* No record ends the backups, or gives up the last one. */
    dbr_assert(dbr_retention_wait_ms(r, &policy) <= policy.own_interval_ms);
    const struct dbr_kept_backup *last = dbr_retention_add(r, &policy, false);
    (void)dbr_retention_mark(r, policy.keep);
    dbr_assert(last != NULL && !last->may_go);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_retention r;
    struct dbr_buf in = {0};
    struct dbr_buf again = {0};
    dbr_buf_add(&in, data, size);
    dbr_buf_le32(&in, dbr_crc32c(0, data, size));
    debros_bytes bytes = dbr_bytes(in.data, in.len);
    if (dbr_retention_decode(&r, bytes) == 0) {
        dbr_retention_encode(&again, &r);
        dbr_assert(dbr_bytes_equal(bytes, dbr_bytes(again.data, again.len)));
        use_record(&r);
    }
    dbr_retention_finish(&r);
    dbr_buf_finish(&in);
    dbr_buf_finish(&again);
    return 0;
}
