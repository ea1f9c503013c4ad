/* The rows of the tables, their differences and their messages. */
#include "base/check.h"
#include "cluster/tables.h"
#include "fuzz.h"

/* Any two strings have a difference. */
static void go(debros_bytes from, debros_bytes to)
{
    uint8_t digest[DBR_SHA256_SIZE];
    struct dbr_buf steps = {0};
    struct dbr_tables made;
    dbr_sha256(digest, to);
    dbr_tables_difference(&steps, from, to);
    const struct dbr_tables_message message = {1, digest,
                                               dbr_bytes(steps.data, steps.len)};
    int err = dbr_tables_apply(&made, from, &message);
    dbr_assert(err == 0 || err == DEBROS_ENOMEM || steps.failed);
    dbr_buf_finish(&made.rows);
    dbr_buf_finish(&steps);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t no_digest[DBR_SHA256_SIZE];
    const debros_bytes all = dbr_bytes(data, size);
    struct dbr_table tables[DBR_TABLES];
    struct dbr_tables_message message;
    struct dbr_tables made;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    (void)dbr_tables_decode(tables, &arena, all);
    dbr_arena_finish(&arena);
    (void)dbr_tables_message_decode(&message, dbr_bytes_str("c"), all);
    message = (struct dbr_tables_message){1, no_digest, all};
    (void)dbr_tables_apply(&made, all, &message);
    dbr_buf_finish(&made.rows);
    if (size > 0) {
        go(dbr_bytes(data, size / 2), all);
        go(all, dbr_bytes(data + size / 2, size - size / 2));
    }
    return 0;
}
