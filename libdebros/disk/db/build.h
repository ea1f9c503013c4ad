/* What this machine's SQLite is, in words that members tell each other. */
#ifndef DBR_DB_BUILD_H
#define DBR_DB_BUILD_H

#include <stdbool.h>
#include <stdint.h>

#define DBR_DB_BUILD_MAX 64u

/* "sqlite/3.40.1 math/1a2b3c4d". The second word is a checksum of what its mathematical
 * functions give: processors and C libraries differ in the last digits. */
void dbr_db_build(char out[DBR_DB_BUILD_MAX]);

struct dbr_vfs;
struct sqlite3;

/* The same as a number, never 0. The first connection of a store counts it. */
int64_t dbr_db_build_number(struct dbr_vfs *vfs);

/* That of a connection, which can be of the old SQLite. */
int64_t dbr_db_build_of(struct dbr_vfs *vfs, const struct sqlite3 *sql);

/* Whether two builds differ at most in their mathematical functions. */
static inline bool dbr_db_is_same_version(int64_t a, int64_t b)
{
    return a >> 32 == b >> 32;
}

#endif
