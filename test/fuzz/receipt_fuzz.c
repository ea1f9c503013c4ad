/* A receipt has only one spelling. */
#include "fuzz.h"

#include "command/streams.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_receipt receipt;
    char text[DBR_RECEIPT_SIZE];
    debros_bytes input = dbr_bytes(data, size);
    if (dbr_receipt_read(&receipt, input)) {
        dbr_assert(dbr_bytes_equal(dbr_receipt_write(text, receipt), input));
    }
    return 0;
}
