/* db/NAME.staged, as it is and with the right checksum behind it. */
#include "crypto/hash.h"
#include "fuzz.h"
#include "pages/stage_record.h"

static void read_record(debros_bytes file)
{
    struct dbr_stage_record record;
    struct dbr_stage_record again;
    struct dbr_buf encoded = {0};
    if (dbr_stage_record_decode(&record, file)) {
        dbr_assert(record.staged.ns[DBR_SQL_MAX_NAME] == '\0');
        dbr_stage_record_encode(&encoded, &record);
        bool is_valid =
            dbr_stage_record_decode(&again, dbr_bytes(encoded.data, encoded.len));
        dbr_assert(encoded.failed || (is_valid && again.staged.sum == record.staged.sum));
    }
    dbr_buf_finish(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_buf file = {0};
    read_record(dbr_bytes(data, size));
    dbr_buf_add(&file, data, size);
    dbr_buf_le32(&file, dbr_crc32c(0, data, size));
    if (!file.failed) {
        read_record(dbr_bytes(file.data, file.len));
    }
    dbr_buf_finish(&file);
    return 0;
}
