#include "store/write/reserve.h"

#include "access/partitions.h"
#include "pages/leader_file.h"
#include "store/internal.h"
#include "store/write/batch.h"
#include "vfs/page.h"

static uint64_t part_of(uint64_t bytes, uint32_t partitions)
{
    return bytes / partitions > DBR_RESERVE_PART_MIN ? bytes / partitions
                                                     : DBR_RESERVE_PART_MIN;
}

void dbr_reserve_set(struct dbr_namespace *ns, uint64_t max_size, uint64_t partitions)
{
    ns->partitions = dbr_partitions_are_valid(partitions) ? (uint32_t)partitions : 0;
    ns->max_size = ns->partitions != 0 ? part_of(max_size, ns->partitions) : max_size;
}

/* A lower limit can leave a namespace far beyond it. It needs locks then too. So the
 * reserve begins at the least size since it is full. */
void dbr_reserve_update(struct dbr_namespace *ns)
{
    if (ns->max_size == 0 || ns->size < ns->max_size) {
        ns->reserve_from = 0;
    } else if (ns->reserve_from < ns->max_size || ns->size < ns->reserve_from) {
        ns->reserve_from = ns->size;
    }
}

static uint64_t tenth_of(uint64_t limit, uint64_t least)
{
    return limit / 10 > least ? limit / 10 : least;
}

/* Keys cannot use the room of the statements that make room, and neither can use that of
 * locks. The limit of the node does not count for keys. */
static uint64_t ceiling_of(const struct dbr_namespace *ns, uint64_t limit,
                           enum dbr_full_use use)
{
    static const unsigned shares[] = {
        [DBR_FULL_KEYS] = 1, [DBR_FULL_STATEMENTS] = 2, [DBR_FULL_LOCK] = 3};
    if (use == DBR_FULL_NOTHING || (ns->max_size == 0 && use != DBR_FULL_STATEMENTS)) {
        return 0;
    }
    if (ns->size < limit && ns->reserve_from == 0 && use == DBR_FULL_STATEMENTS) {
        return limit + tenth_of(limit, DBR_RESERVE_MARGIN_MIN);
    }
    uint64_t from = ns->reserve_from != 0 ? ns->reserve_from
                    : ns->size > limit    ? ns->size
                                          : limit;
    uint64_t least =
        ns->partitions != 0 ? part_of(DBR_RESERVE_MIN, ns->partitions) : DBR_RESERVE_MIN;
    return from + shares[use] * tenth_of(limit, least);
}

uint64_t dbr_reserve_limit(const struct dbr_apply *a, struct dbr_namespace *ns,
                           const struct dbr_sql_transaction *transaction)
{
    struct dbr_size_limit *size = &ns->db->usage.size;
    size->limit = dbr_namespace_limit(a->store, ns);
    size->ceiling = 0;
    if (size->limit != 0 && a->mode->limits_size && ns->name[0] != '_') {
        size->ceiling = ceiling_of(ns, size->limit, dbr_full_use_of(transaction));
        size->is_own = ns->max_size != 0;
    }
    return size->ceiling;
}

/* To ask SQLite costs as much as a short write. Each page that came into use since the
 * last commit is in its cache, or has been written. */
int dbr_reserve_size(uint64_t *out, struct dbr_namespace *ns)
{
    struct dbr_db *db = ns->db;
    int cached = 0;
    int unused = 0;
    (void)sqlite3_db_status(db->sql, SQLITE_DBSTATUS_CACHE_USED, &cached, &unused, 0);
    *out = ns->size + (uint64_t)cached +
           (uint64_t)dbr_leader_file_written(dbr_pages_of(db)) * DBR_PAGE_SIZE;
    return ns->size != 0 && *out <= db->usage.size.ceiling ? SQLITE_OK
                                                           : dbr_db_size(db, out);
}
