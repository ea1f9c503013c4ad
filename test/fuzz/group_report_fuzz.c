/* A message of /debros/groups/1.0.0. */
#include "base/check.h"
#include "cluster/group_report.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    debros_bytes report = dbr_bytes(data, size);
    debros_bytes cluster = dbr_bytes_str("0123456789abcdef");
    struct dbr_group_row row;
    struct dbr_buf again = {0};
    dbr_buf_add(&again, cluster.data, cluster.len);
    for (size_t at = 0; dbr_group_report_next(&row, report, &at);) {
        dbr_assert(row.fault <= DBR_FAULT_NO_MAJORITY);
        dbr_group_report_add(&again, &row);
    }
    dbr_assert(!dbr_group_report_is_valid(report, cluster) || again.len == size);
    dbr_buf_finish(&again);
    return 0;
}
