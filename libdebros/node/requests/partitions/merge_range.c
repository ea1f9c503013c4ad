#include "requests/partitions/merge_range.h"

#include "access/partitions.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/partitions/merged_rows.h"

#define SMALL_VALUE 256 /* bytes */
#define SPARE_ROWS  8U  /* for partitions with more than their share */
#define GROWTH      4U
#define PAGE_SIZE   (14U << 20) /* so that the values of one partition fit into a reply */
#define ROW_HEAD    64U

/* The parameters of DBR_CMD_KV_LIST. */
enum { START, AFTER, END, LIMIT, WITH_VALUES, LIST_PARAMS };

struct range {
    debros_value params[LIST_PARAMS]; /* LIMIT: the rows of a whole page */
    bool is_clear;
    bool has_more;                    /* there are keys behind the page */
    uint8_t last[DBR_KV_KEY_MAX + 1]; /* then its last key, and a 0: the next key */
    size_t last_len;
    uint8_t after[DBR_KV_KEY_MAX];
    debros_value asked[][LIST_PARAMS]; /* of each partition */
};

static size_t min_size(size_t a, size_t b)
{
    return a < b ? a : b;
}

static size_t page_rows(const struct range *range)
{
    return (size_t)range->params[LIMIT].as.integer;
}

/* Returns the parameters. */
static debros_value *plan_list(struct dbr_fan *fan, uint32_t number, size_t limit)
{
    struct range *range = fan->data;
    struct dbr_fan_part *part = &fan->parts[number];
    debros_value *params = range->asked[number];
    memcpy(params, range->params, sizeof(range->params));
    part->limit = min_size(limit, page_rows(range));
    params[LIMIT] = dbr_sql_integer(part->limit);
    part->statement =
        (debros_statement){DBR_COMMAND(DBR_CMD_KV_LIST), params, LIST_PARAMS};
    return params;
}

/* The last key of a partition that may have more; NULL: it has given all. */
static const debros_bytes *reach_of(const struct dbr_fan_part *part)
{
    const debros_result *rows = part->reply->results;
    return rows->n_rows > 0 && rows->n_rows >= part->limit
               ? &rows->cells[(rows->n_rows - 1) * rows->n_columns].as.bytes
               : NULL;
}

/* ---- The end ----------------------------------------------------------------------- */

static void answer(struct dbr_core *core, struct dbr_operation *op,
                   struct dbr_merged_rows *rows, size_t n, int err, dbr_time now)
{
    const struct dbr_fan *fan = op->work;
    const struct range *range = fan->data;
    struct dbr_sql_reply *reply = dbr_merged_rows_reply(rows, fan, n, err);
    op->request->has_more = range->has_more;
    dbr_merged_rows_finish(rows);
    dbr_fan_end(core, op, reply, now);
}

static void cleared(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_fan *fan = op->work;
    const struct range *range = fan->data;
    debros_value *cells = NULL;
    struct dbr_sql_reply *reply = dbr_merged_reply_create(&cells, 0, 0);
    op->request->has_more = range->has_more;
    for (uint32_t i = 0; reply != NULL && i < fan->count; i++) {
        const struct dbr_fan_part *part = &fan->parts[i];
        if (part->reply != NULL && part->reply->n_results == 1) {
            int64_t n = part->reply->results->rows_affected;
            reply->results->rows_affected += n;
            op->request->has_more |= n >= (int64_t)part->limit;
        }
    }
    dbr_fan_end(core, op, reply, now);
}

/* A partition may have new keys by now, so it gets a part of what the page leaves. */
static void plan_clear(struct dbr_fan *fan, const struct dbr_merged_rows *rows, size_t n)
{
    struct range *range = fan->data;
    size_t counts[DBR_PARTITIONS_MAX] = {0};
    size_t n_parts = 0;
    n = min_size(n, page_rows(range) - 1);
    for (size_t i = 0; i < n; i++) {
        n_parts += counts[rows->items[i].part]++ == 0;
    }
    size_t spare = (page_rows(range) - 1 - n) / (n_parts > 0 ? n_parts : 1);
    for (uint32_t i = 0; i < fan->count; i++) {
        struct dbr_fan_part *part = &fan->parts[i];
        dbr_sql_reply_destroy(part->reply);
        part->reply = NULL;
        /* Also without keys, a member must check that the caller may write. */
        if (counts[i] > 0 || (n == 0 && i == 0)) {
            debros_value *params = range->asked[i];
            part->limit = counts[i] + spare;
            params[0] = range->params[START];
            params[1] = range->params[END];
            params[2] = dbr_sql_integer(part->limit);
            part->statement =
                (debros_statement){DBR_COMMAND(DBR_CMD_KV_CLEAR), params, 3};
        }
    }
    fan->writes = true;
}

/* ---- Large values ------------------------------------------------------------------ */

static void ask_all(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

/* False: all rows of the page have their values. */
static bool plan_values(struct dbr_fan *fan, const struct dbr_merged_rows *rows, size_t n)
{
    struct range *range = fan->data;
    size_t counts[DBR_PARTITIONS_MAX] = {0};
    bool lacks[DBR_PARTITIONS_MAX] = {false};
    bool any = false;
    for (size_t i = 0; i < n; i++) {
        counts[rows->items[i].part]++;
        lacks[rows->items[i].part] |= rows->items[i].cells[1].type == DEBROS_INTEGER;
    }
    for (uint32_t i = 0; i < fan->count; i++) {
        if (!lacks[i]) {
            continue;
        }
        debros_value *params = plan_list(fan, i, counts[i] + SPARE_ROWS);
        params[WITH_VALUES] = dbr_sql_integer(1);
        if (range->has_more) {
            params[END] = dbr_sql_blob(range->last, range->last_len + 1);
        }
        any = true;
    }
    return any;
}

static size_t count_up_to(const struct dbr_merged_rows *rows, size_t n, debros_bytes key)
{
    while (n > 0 && dbr_merged_compare(rows->items[n - 1].cells->as.bytes, key) > 0) {
        n--;
    }
    return n;
}

/* Keys may have come and gone. The page ends where all partitions are known. */
static void take_values(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    struct range *range = fan->data;
    struct dbr_merged_rows rows;
    int err = dbr_merged_rows_init(&rows, fan);
    size_t n = min_size(rows.n, page_rows(range));
    if (range->has_more) {
        n = count_up_to(&rows, n, dbr_bytes(range->last, range->last_len));
    }
    for (uint32_t i = 0; err == 0 && i < fan->count; i++) {
        const debros_bytes *reach = reach_of(&fan->parts[i]);
        if (reach != NULL) {
            n = count_up_to(&rows, n, *reach);
            range->has_more = true;
        }
    }
    range->has_more = range->has_more || n < rows.n;
    if (err != 0 || n > 0 || !range->has_more) {
        answer(core, op, &rows, n, err, now);
        return;
    }
    dbr_merged_rows_finish(&rows); /* the caller could not go on from an empty page */
    memcpy(range->after, range->last, range->last_len);
    range->params[AFTER] = dbr_sql_blob(range->after, range->last_len);
    ask_all(core, op, now);
}

/* ---- The keys of the page ---------------------------------------------------------- */

static size_t size_of(const struct dbr_merged_row *row)
{
    const debros_value *value = &row->cells[1];
    size_t len = value->type == DEBROS_BLOB      ? value->as.bytes.len
                 : value->type == DEBROS_INTEGER ? (size_t)value->as.integer
                                                 : 0;
    return ROW_HEAD + row->cells->as.bytes.len + min_size(len, DBR_KV_VALUE_MAX);
}

/* Returns how many of the rows are in the page. */
static size_t cut_page(struct range *range, const struct dbr_merged_rows *rows)
{
    size_t n = 0;
    for (size_t size = 0; n < min_size(rows->n, page_rows(range)) && size < PAGE_SIZE;) {
        size += size_of(&rows->items[n++]);
    }
    range->has_more = n > 0 && (n < rows->n || n == page_rows(range));
    if (range->has_more) {
        debros_bytes key = rows->items[n - 1].cells->as.bytes;
        range->last_len = min_size(key.len, DBR_KV_KEY_MAX);
        memcpy(range->last, key.data, range->last_len);
        range->last[range->last_len] = 0;
    }
    return n;
}

/* False: no partition can have another key within the page. */
static bool plan_more_keys(struct dbr_fan *fan)
{
    const struct range *range = fan->data;
    debros_bytes last = dbr_bytes(range->last, range->last_len);
    bool any = false;
    for (uint32_t i = 0; i < fan->count; i++) {
        const debros_bytes *reach = reach_of(&fan->parts[i]);
        if (reach != NULL && fan->parts[i].limit < page_rows(range) &&
            (!range->has_more || dbr_merged_compare(*reach, last) < 0)) {
            plan_list(fan, i, GROWTH * fan->parts[i].limit);
            any = true;
        }
    }
    return any;
}

static void take_keys(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    struct range *range = fan->data;
    struct dbr_merged_rows rows;
    int err = dbr_merged_rows_init(&rows, fan);
    size_t n = cut_page(range, &rows);
    dbr_fan_step next = NULL;
    if (err == 0 && plan_more_keys(fan)) {
        next = take_keys;
    } else if (err == 0 && range->is_clear) {
        plan_clear(fan, &rows, n);
        op->request->reason = DEBROS_REASON_OUTCOME_UNKNOWN; /* if it is canceled */
        next = cleared;
    } else if (err == 0 && plan_values(fan, &rows, n)) {
        next = take_values;
    } else {
        answer(core, op, &rows, n, err, now);
        return;
    }
    dbr_merged_rows_finish(&rows);
    dbr_fan_run(core, op, next, now);
}

static void ask_all(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    size_t share = page_rows(fan->data) / fan->count;
    for (uint32_t i = 0; i < fan->count; i++) {
        plan_list(fan, i, share + share / 4 + SPARE_ROWS);
    }
    dbr_fan_run(core, op, take_keys, now);
}

void dbr_merge_range_begin(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    const debros_value *params = op->request->statements->params;
    struct range *range = dbr_arena_calloc(
        &fan->arena, 1, sizeof(*range) + fan->count * sizeof(*range->asked));
    if (range == NULL) {
        dbr_fan_end(core, op, NULL, now);
        return;
    }
    fan->data = range;
    range->is_clear = dbr_command_is(op->request->statements, DBR_CMD_KV_CLEAR);
    if (range->is_clear) {
        range->params[START] = params[0];
        range->params[AFTER] = dbr_sql_blob(NULL, 0);
        range->params[END] = params[1];
        range->params[LIMIT] = dbr_sql_integer((uint64_t)params[2].as.integer + 1);
        range->params[WITH_VALUES] = dbr_sql_integer(0);
    } else {
        memcpy(range->params, params, sizeof(range->params));
        range->params[WITH_VALUES].as.integer =
            params[WITH_VALUES].as.integer != 0 ? -SMALL_VALUE : 0;
    }
    ask_all(core, op, now);
}
