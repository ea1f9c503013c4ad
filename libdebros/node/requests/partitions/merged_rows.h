/* The rows of keys in the replies of a fan, in the order of the keys. */
#ifndef DBR_REQUESTS_PARTITIONS_MERGED_ROWS_H
#define DBR_REQUESTS_PARTITIONS_MERGED_ROWS_H

#include "requests/partitions/fan_out.h"

struct dbr_merged_row {
    const debros_value *cells; /* key, value, version, and maybe the time left */
    uint32_t part;
};

struct dbr_merged_rows {
    struct dbr_merged_row *items;
    size_t n;
};

/* They borrow from the replies. 0, ENOMEM or EPROTO; then there are none. */
int dbr_merged_rows_init(struct dbr_merged_rows *rows, const struct dbr_fan *fan);
void dbr_merged_rows_finish(struct dbr_merged_rows *rows);
/* A reply with copies of the first `n` rows, or with `err` of dbr_merged_rows_init().
 * NULL: out of memory. */
struct dbr_sql_reply *dbr_merged_rows_reply(const struct dbr_merged_rows *rows,
                                            const struct dbr_fan *fan, size_t n, int err);

/* A reply with one result, whose cells are NULL. NULL: out of memory. */
struct dbr_sql_reply *dbr_merged_reply_create(debros_value **cells, size_t n_rows,
                                              size_t n_columns);
/* < 0, 0, > 0 */
int dbr_merged_compare(debros_bytes a, debros_bytes b);

#endif
