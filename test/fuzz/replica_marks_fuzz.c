/* The name of a request in groups/, and the line in it or in `made`. Each has one
 * form. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "fuzz.h"
#include "runtime/replicas/folders.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char name[DBR_PATH_MAX] = "";
    char again[DBR_PATH_MAX];
    struct dbr_recovery_request request;
    struct dbr_replica_info info;
    uint64_t number = dbr_replica_line_parse(dbr_bytes(data, size));
    if (number != 0) {
        (void)snprintf(again, sizeof(again), "%" PRIu64 "\n", number);
        dbr_assert(dbr_bytes_equal(dbr_bytes_str(again), dbr_bytes(data, size)));
    }
    if (size == 0 || size >= sizeof(name)) {
        return 0;
    }
    memcpy(name, data, size);
    if (dbr_recovery_request_parse(&request, name)) { /* else it could never be removed */
        dbr_recovery_request_path(again, &request);
        dbr_assert(strcmp(strchr(again, '/') + 1, name) == 0);
        dbr_assert(!dbr_replica_folders_parse(&info, name));
    }
    return 0;
}
