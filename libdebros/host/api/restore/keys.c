#include "api/restore/keys.h"

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/check.h"
#include "command/command.h"

#define BATCH_BYTES (1U << 20) /* and the put that passes it */

void dbr_restore_keys_finish(struct dbr_restore_keys *keys)
{
    for (uint32_t i = 0; keys->batches != NULL && i < dbr_restore_keys_count(keys); i++) {
        dbr_unload_batch_finish(&keys->batches[i]);
    }
    dbr_free(keys->batches);
    *keys = (struct dbr_restore_keys){0};
}

/* False: out of memory. */
static bool append(struct dbr_unload_batch *batch, const debros_statement *put)
{
    struct dbr_arena *arena = &batch->arena;
    dbr_assert(batch->n < DBR_KV_MANY);
    if (batch->statements == NULL) {
        batch->statements = dbr_arena_calloc(arena, DBR_KV_MANY, sizeof(*put));
    }
    debros_value *params =
        dbr_arena_memdup(arena, put->params, put->n_params * sizeof(*params));
    if (batch->statements == NULL || params == NULL) {
        return false;
    }
    for (size_t i = 0; i < put->n_params; i++) {
        debros_bytes *bytes = &params[i].as.bytes;
        if (params[i].type == DEBROS_BLOB || params[i].type == DEBROS_TEXT) {
            bytes->data = dbr_arena_memdup(arena, bytes->data, bytes->len);
            if (bytes->data == NULL) {
                return false;
            }
        }
    }
    batch->statements[batch->n++] = (debros_statement){put->sql, params, put->n_params};
    return true;
}

static uint32_t largest(const struct dbr_restore_keys *keys)
{
    uint32_t found = 0;
    for (uint32_t i = 1; i < dbr_restore_keys_count(keys); i++) {
        found = keys->batches[i].arena.used > keys->batches[found].arena.used ? i : found;
    }
    return found;
}

int dbr_restore_keys_add(uint32_t *due, struct dbr_restore_keys *keys,
                         const debros_statement *put)
{
    const debros_value *key = &put->params[0]; /* the member refuses one that is NULL */
    uint32_t number = keys->partitions != 0 && key->type == DEBROS_BLOB
                          ? dbr_partition_of(key->as.bytes, keys->partitions)
                          : 0;
    *due = UINT32_MAX;
    if (keys->batches == NULL) {
        keys->batches = dbr_calloc(dbr_restore_keys_count(keys), sizeof(*keys->batches));
        if (keys->batches == NULL) {
            return DEBROS_ENOMEM;
        }
    }
    struct dbr_unload_batch *batch = &keys->batches[number];
    size_t before = batch->arena.used;
    bool has_memory = append(batch, put);
    keys->bytes += batch->arena.used - before;
    if (batch->n == DBR_KV_MANY || batch->arena.used >= BATCH_BYTES) {
        *due = number;
    } else if (keys->bytes > DBR_RESTORE_KEYS_BYTES) {
        *due = largest(keys); /* it has at least as much as was added */
    }
    return has_memory ? 0 : DEBROS_ENOMEM;
}

void dbr_restore_keys_take(struct dbr_unload_batch *out, struct dbr_restore_keys *keys,
                           uint32_t number)
{
    dbr_assert(number < dbr_restore_keys_count(keys));
    *out = (struct dbr_unload_batch){0};
    if (keys->batches != NULL) {
        *out = keys->batches[number];
        keys->batches[number] = (struct dbr_unload_batch){0};
        keys->bytes -= out->arena.used;
    }
}
