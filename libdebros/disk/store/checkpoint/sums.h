/* The sums of pages (pages/page_sum.h) over a restart. Without its sum, a start reads
 * all pages of a database. A checkpoint notes the sums in a file, and the entries
 * in the log have the newer ones. The file is only a cache: it is not flushed, and a sum
 * counts only if its database is at exactly that entry. The same holds for the changed
 * ranges (pages/ranges.h).
 *
 *   "DBSUMS01", for each database (le32 length, name, le64 entry, le64 sum), le32 CRC-32C
 *
 * If 65,536 is added to the length, le32 length and ranges follow the sum.
 *
 * The log does not name the pages of a staged change. So a second file of this format has
 * each database as its last commit record has left it, until a checkpoint has passed
 * that.
 */
#ifndef DBR_STORE_CHECKPOINT_SUMS_H
#define DBR_STORE_CHECKPOINT_SUMS_H

#include "base/reader.h"
#include "command/types.h"

#define DBR_SUMS_PATH         "db/sums"
#define DBR_SUMS_STAMPED_PATH "db/sums-stamped"
#define DBR_SUMS_MAX          (1u << 30) /* bytes of the file */

struct dbr_buf;
struct dbr_fs;
struct dbr_namespace;
struct dbr_store;

struct dbr_sums_item {
    char name[DBR_SQL_MAX_NAME + 1];
    uint64_t applied;
    uint64_t sum;
    debros_bytes ranges; /* empty before version 0.9 */
};

/* False: the file is damaged. Otherwise `items` is for dbr_sums_next(). */
bool dbr_sums_decode(struct dbr_reader *items, debros_bytes file);
bool dbr_sums_next(struct dbr_reader *items, struct dbr_sums_item *out);

/* None can fail: a sum that is missing is counted when it is needed. */
void dbr_sums_encode(struct dbr_buf *out, struct dbr_store *store); /* applier thread */
void dbr_sums_write(struct dbr_fs *fs, const struct dbr_buf *content); /* any thread */
/* These two together. */
void dbr_sums_save(struct dbr_store *store);
/* Applier thread: `ns` has just committed a commit record, which is durable. */
void dbr_sums_save_stamped(struct dbr_store *store, struct dbr_namespace *ns);
void dbr_sums_load(struct dbr_store *store); /* at open, while the log has its state */

#endif
