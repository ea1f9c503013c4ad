/* Rows about roles and namespaces, and the arguments of the requests that make them. */
#include "access/access.h"
#include "access/partitions.h"
#include "base/check.h"
#include "base/reader.h"
#include "fuzz.h"
#include "requests/ns_requests.h"
#include "requests/partitions/ns_partitions.h"
#include "runtime/calls/ns_info.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_request request = {0};
    struct dbr_reader reader;
    const debros_ns_info *info;
    uint32_t rights;
    uint32_t again;
    dbr_reader_init(&reader, dbr_bytes(data, size));
    debros_value row[3] = {dbr_sql_integer(dbr_reader_u8(&reader) % 8)};
    for (int i = 1; i < 3; i++) {
        row[i] = (debros_value){DEBROS_TEXT, .as.bytes = dbr_reader_until(&reader, '\n')};
    }
    debros_result rows = {.cells = row, .n_columns = 3, .n_rows = 1};
    dbr_access_destroy(dbr_access_create(&rows, 1));
    rows = (debros_result){.cells = row + 1, .n_columns = 2, .n_rows = 1};
    (void)dbr_ns_info_decode(&info, &request.arena,
                             &(struct dbr_sql_reply){.results = &rows, .n_results = 1});
    dbr_assert(dbr_access_expiry_of(row[2].as.bytes) <= INT64_MAX);
    (void)dbr_roles_parse(&rights, row[2].as.bytes);
    (void)dbr_roles_parse(&again, dbr_bytes_str(dbr_roles_text(rights)));
    dbr_assert(again == rights);
    (void)dbr_ns_request_read_arguments(&request, dbr_bytes(data, size));
    int err = dbr_ns_partitions_read_arguments(&request, dbr_bytes(data, size));
    dbr_assert((err == 0) == (size >= 12));
    if (dbr_partition_number(&again, row[1].as.bytes)) {
        dbr_assert(again < DBR_PARTITIONS_MAX);
    }
    dbr_arena_finish(&request.arena);
    return 0;
}
