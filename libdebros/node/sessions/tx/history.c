#include "sessions/tx/history.h"

#include "base/check.h"
#include "command/tx.h"

/* With room for the head, and for one short statement that the library adds. */
#define SIZE_MAX_BYTES (DBR_SQL_MAX_REQUEST - 4096)
#define OVERHEAD       16u /* bytes of a statement or a value on the wire, at most */

static size_t count(const struct dbr_tx_history *history)
{
    return history->statements.len / sizeof(debros_statement);
}

size_t dbr_tx_history_size_of(const debros_statement *statements, size_t n)
{
    size_t size = 0;
    for (size_t i = 0; i < n; i++) {
        size += OVERHEAD + DBR_TX_DIGEST_SIZE + strlen(statements[i].sql);
        for (size_t k = 0; k < statements[i].n_params; k++) {
            const debros_value *v = &statements[i].params[k];
            bool has_bytes = v->type == DEBROS_TEXT || v->type == DEBROS_BLOB;
            size += OVERHEAD + (has_bytes ? v->as.bytes.len : 0);
        }
    }
    return size;
}

void dbr_tx_history_finish(struct dbr_tx_history *history)
{
    dbr_buf_finish(&history->statements);
    dbr_buf_finish(&history->digests);
    dbr_arena_finish(&history->arena);
}

bool dbr_tx_history_fits(const struct dbr_tx_history *history,
                         const debros_statement *statements, size_t n)
{
    return count(history) + n < DBR_SQL_MAX_STATEMENTS &&
           history->size + dbr_tx_history_size_of(statements, n) <= SIZE_MAX_BYTES;
}

bool dbr_tx_history_add(struct dbr_tx_history *history,
                        const debros_statement *statements, size_t n,
                        debros_bytes digests)
{
    if (history->is_dropped || !dbr_tx_history_fits(history, statements, n)) {
        dbr_tx_history_finish(history);
        *history = (struct dbr_tx_history){.is_dropped = true};
        return true;
    }
    for (size_t i = 0; i < n; i++) {
        debros_statement copy = {0};
        if (!dbr_sql_statement_copy(&history->arena, &copy, &statements[i])) {
            return false;
        }
        dbr_buf_add(&history->statements, &copy, sizeof(copy));
    }
    dbr_buf_add(&history->digests, digests.data, digests.len);
    history->size += dbr_tx_history_size_of(statements, n);
    return !history->statements.failed && !history->digests.failed;
}

const debros_statement *dbr_tx_history_at(const struct dbr_tx_history *history, size_t i)
{
    dbr_assert(i < count(history));
    return (const debros_statement *)(const void *)history->statements.data + i;
}

bool dbr_tx_history_saw(const struct dbr_tx_history *history, size_t i,
                        debros_bytes digest)
{
    dbr_assert(i < count(history));
    return dbr_bytes_equal(
        dbr_bytes(history->digests.data + i * DBR_TX_DIGEST_SIZE, DBR_TX_DIGEST_SIZE),
        digest);
}
