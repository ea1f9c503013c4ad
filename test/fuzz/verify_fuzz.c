/* The arguments and results of debros_cluster_verify(). */
#include "base/check.h"
#include "frame/request.h"
#include "fuzz.h"
#include "requests/verify.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_request request = {0};
    struct dbr_request copy = {0};
    struct dbr_buf again = {0};
    (void)dbr_verify_read_arguments(&request, dbr_bytes(data, size));
    if (dbr_verify_read_result(&request, dbr_bytes(data, size), NULL) == 0) {
        dbr_verify_write_result(&again, &request);
        int err = dbr_verify_read_result(&copy, dbr_bytes(again.data, again.len), NULL);
        dbr_assert(err == 0 && copy.verify->n_rows == request.verify->n_rows);
    }
    dbr_buf_finish(&again);
    dbr_arena_finish(&copy.arena);
    dbr_arena_finish(&request.arena);
    return 0;
}
