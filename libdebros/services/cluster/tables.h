/* What a member needs of _system of group 0, as one string of bytes: the members with the
 * access table, and the directory. A member without a replica of group 0 keeps such a
 * string, and gets each change as a difference. docs/internals/protocols.md has the
 * format. */
#ifndef DBR_CLUSTER_TABLES_H
#define DBR_CLUSTER_TABLES_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "crypto/hash.h"

#define DBR_TABLES_MAX (20U << 20) /* bytes of the rows, and of a message */

enum { DBR_TABLE_MEMBERS, DBR_TABLE_DIRECTORY, DBR_TABLES };

/* The query for one table. It has no pointer into the stack. */
debros_statement dbr_tables_query(size_t table);

/* Zeroed: none. */
struct dbr_tables {
    struct dbr_buf rows;
    uint8_t digest[DBR_SHA256_SIZE]; /* of `rows` */
    uint64_t index;                  /* they have all changes up to this entry */
};

/* Appends the result of the next query. */
void dbr_tables_add(struct dbr_buf *rows, const debros_result *result);

struct dbr_table {
    debros_result result; /* in the arena */
    debros_bytes bytes;   /* its part of the rows */
};
/* 0, EPROTO or ENOMEM. */
int dbr_tables_decode(struct dbr_table out[DBR_TABLES], struct dbr_arena *arena,
                      debros_bytes rows);

/* Appends the steps that make `to` from `from`, which may be empty. */
void dbr_tables_difference(struct dbr_buf *steps, debros_bytes from, debros_bytes to);

/* "I have these tables", and the steps that lead there. */
struct dbr_tables_message {
    uint64_t index;
    const uint8_t *digest;
    debros_bytes steps;
};

void dbr_tables_message_encode(struct dbr_buf *out, debros_bytes cluster,
                               const struct dbr_tables_message *message);
/* False: it is malformed, of another cluster, or of a version with other queries. */
bool dbr_tables_message_decode(struct dbr_tables_message *out, debros_bytes cluster,
                               debros_bytes bytes);
/* Fills `out` by the steps of the message. 0, ENOMEM, or EPROTO: they are malformed, or
 * do not begin at `from`. */
int dbr_tables_apply(struct dbr_tables *out, debros_bytes from,
                     const struct dbr_tables_message *message);

static inline debros_bytes dbr_tables_rows(const struct dbr_tables *tables)
{
    return dbr_bytes(tables->rows.data, tables->rows.len);
}

static inline bool dbr_tables_have(const struct dbr_tables *tables, const uint8_t *digest)
{
    return memcmp(tables->digest, digest, sizeof(tables->digest)) == 0;
}

#endif
