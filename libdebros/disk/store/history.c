#include "store/history.h"

#include "base/exhaustion.h"
#include "store/internal.h"

#define READ_BYTES (4U << 20) /* of the log, at a time */
#define READ_COUNT 4096U

int dbr_history_visit_one(uint64_t index, debros_bytes bytes, dbr_history_visit *visit,
                          void *data)
{
    struct dbr_arena arena;
    struct dbr_sql_entry entry;
    dbr_arena_init(&arena, 0);
    int err = dbr_sql_entry_decode(&entry, &arena, bytes);
    if (err == 0) {
        err = visit(data, index, &entry);
    } else if (!dbr_is_exhaustion(err)) {
        err = 0;
    }
    dbr_arena_finish(&arena);
    return err;
}

int dbr_history_walk(struct dbr_store *store, uint64_t first, uint64_t last,
                     dbr_history_visit *visit, void *data)
{
    int err = 0;
    while (err == 0 && first <= last) {
        struct dbr_log_read read = {
            .range = {.first = first,
                      .last = last - first < READ_COUNT ? last : first + READ_COUNT - 1,
                      .max_bytes = READ_BYTES}};
        if (!dbr_log_has(store->log, first)) {
            return DEBROS_ENOTFOUND;
        }
        dbr_log_read(store->log, &read);
        if (read.status != 0 || read.n_entries == 0) {
            err = dbr_is_exhaustion(read.status) ? read.status : DEBROS_ENOTFOUND;
        }
        for (size_t i = 0; err == 0 && i < read.n_entries; i++, first++) {
            if (read.entries[i].type == DBR_ENTRY_COMMAND) {
                err = dbr_history_visit_one(first, read.entries[i].data, visit, data);
            }
        }
        dbr_log_read_finish(&read);
    }
    return err;
}
