#include "cluster/group_report.h"

#include "base/reader.h"

#define HEAD_SIZE 16U
#define ROW_SIZE  14U
#define LEADS     1U /* a bit of the flags; the others are for later versions */

void dbr_group_report_add(struct dbr_buf *report, const struct dbr_group_row *row)
{
    dbr_buf_le32(report, row->group);
    dbr_buf_u8(report, (uint8_t)row->fault);
    dbr_buf_u8(report, row->leads ? LEADS : 0);
    dbr_buf_le64(report, row->term);
}

bool dbr_group_report_is_valid(debros_bytes report, debros_bytes cluster)
{
    struct dbr_reader r;
    dbr_reader_init(&r, report);
    return dbr_bytes_equal(dbr_reader_bytes(&r, HEAD_SIZE), cluster) && !r.bad &&
           dbr_reader_left(&r) % ROW_SIZE == 0;
}

bool dbr_group_report_next(struct dbr_group_row *out, debros_bytes report, size_t *at)
{
    struct dbr_reader r;
    dbr_reader_init(&r, report);
    (void)dbr_reader_bytes(&r, HEAD_SIZE + *at * ROW_SIZE);
    out->group = dbr_reader_le32(&r);
    uint8_t fault = dbr_reader_u8(&r);
    out->fault =
        fault <= DBR_FAULT_NO_MAJORITY ? (enum dbr_group_fault)fault : DBR_FAULT_UNKNOWN;
    out->leads = (dbr_reader_u8(&r) & LEADS) != 0;
    out->term = dbr_reader_le64(&r);
    ++*at;
    return !r.bad;
}
