#include "requests/partitions/merged_rows.h"

#include <stdlib.h>

#include "base/alloc.h"

enum { KEY, VALUE, VERSION, TIME_LEFT, N_COLUMNS };

int dbr_merged_compare(debros_bytes a, debros_bytes b)
{
    size_t len = a.len < b.len ? a.len : b.len;
    int order = len > 0 ? memcmp(a.data, b.data, len) : 0;
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static int by_key(const void *a, const void *b)
{
    const struct dbr_merged_row *x = a;
    const struct dbr_merged_row *y = b;
    return dbr_merged_compare(x->cells[KEY].as.bytes, y->cells[KEY].as.bytes);
}

static bool is_sound(const struct dbr_sql_reply *reply)
{
    const debros_result *result = reply->results;
    bool is_good = reply->n_results == 1;
    for (size_t i = 0; is_good && i < result->n_rows; i++) {
        const debros_value *row = &result->cells[i * result->n_columns];
        is_good = result->n_columns > VERSION && row[KEY].type == DEBROS_BLOB &&
                  row[VERSION].type == DEBROS_BLOB;
    }
    return is_good;
}

int dbr_merged_rows_init(struct dbr_merged_rows *rows, const struct dbr_fan *fan)
{
    size_t n = 0;
    *rows = (struct dbr_merged_rows){0};
    for (uint32_t i = 0; i < fan->count; i++) {
        const struct dbr_sql_reply *reply = fan->parts[i].reply;
        if (reply != NULL && !is_sound(reply)) {
            return DEBROS_EPROTO;
        }
        n += reply != NULL ? reply->results->n_rows : 0;
    }
    rows->items = dbr_calloc(n + 1, sizeof(*rows->items));
    if (rows->items == NULL) {
        return DEBROS_ENOMEM;
    }
    for (uint32_t i = 0; i < fan->count; i++) {
        const struct dbr_sql_reply *reply = fan->parts[i].reply;
        for (size_t k = 0; reply != NULL && k < reply->results->n_rows; k++) {
            rows->items[rows->n++] = (struct dbr_merged_row){
                &reply->results->cells[k * reply->results->n_columns], i};
        }
    }
    qsort(rows->items, rows->n, sizeof(*rows->items), by_key);
    return 0;
}

void dbr_merged_rows_finish(struct dbr_merged_rows *rows)
{
    dbr_free(rows->items);
}

struct dbr_sql_reply *dbr_merged_reply_create(debros_value **cells, size_t n_rows,
                                              size_t n_columns)
{
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply == NULL) {
        return NULL;
    }
    reply->results = dbr_arena_calloc(&reply->arena, 1, sizeof(*reply->results));
    *cells = dbr_arena_calloc(&reply->arena, n_rows * n_columns + 1, sizeof(**cells));
    if (reply->results == NULL || *cells == NULL) {
        dbr_sql_reply_destroy(reply);
        return NULL;
    }
    reply->n_results = 1;
    *reply->results =
        (debros_result){.cells = *cells, .n_rows = n_rows, .n_columns = n_columns};
    return reply;
}

struct dbr_sql_reply *dbr_merged_rows_reply(const struct dbr_merged_rows *rows,
                                            const struct dbr_fan *fan, size_t n, int err)
{
    debros_value *cells = NULL;
    struct dbr_sql_reply *reply =
        err != DEBROS_ENOMEM ? dbr_merged_reply_create(&cells, n, N_COLUMNS) : NULL;
    if (reply != NULL && err != 0) {
        dbr_sql_reply_fail(reply, err, "the member's answer is malformed");
    }
    for (size_t i = 0; reply != NULL && i < n * N_COLUMNS; i++) {
        const struct dbr_merged_row *row = &rows->items[i / N_COLUMNS];
        if (i % N_COLUMNS < fan->parts[row->part].reply->results->n_columns) {
            cells[i] = row->cells[i % N_COLUMNS];
        }
        if (!dbr_sql_value_keep(&reply->arena, &cells[i])) {
            dbr_sql_reply_destroy(reply);
            return NULL;
        }
    }
    /* As a `min_index`, it makes a later read linearizable, and so not older. */
    for (uint32_t i = 0; reply != NULL && i < fan->count; i++) {
        const struct dbr_sql_reply *part = fan->parts[i].reply;
        if (part != NULL && part->index > reply->index) {
            reply->index = part->index;
        }
    }
    return reply;
}
