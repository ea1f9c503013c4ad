#include "db/functions/string_agg.h"

#include <stdint.h>
#include <string.h>

#include "base/buf.h"

/* Separators that follow each other, and have the same size. */
struct run {
    uint32_t size;
    uint32_t count;
};

/* SQLite sets it to zero. A window drops its oldest value and the separator behind it. */
struct joined {
    struct dbr_buf text;
    struct dbr_buf runs; /* of the separators in `text` */
    uint64_t n_values;
};

static void note_separator(struct dbr_buf *runs, uint32_t size)
{
    struct run run = {0};
    if (runs->len > 0) {
        memcpy(&run, runs->data + runs->len - sizeof(run), sizeof(run));
    }
    if (run.count > 0 && run.count < UINT32_MAX && run.size == size) {
        run.count++;
        memcpy(runs->data + runs->len - sizeof(run), &run, sizeof(run));
    } else {
        dbr_buf_add(runs, &(struct run){.size = size, .count = 1}, sizeof(run));
    }
}

/* The size of the oldest one; 0 if there is none. */
static size_t take_separator(struct dbr_buf *runs)
{
    struct run run = {0};
    if (runs->len > 0) {
        memcpy(&run, runs->data, sizeof(run));
        run.count--;
        memcpy(runs->data, &run, sizeof(run));
        dbr_buf_consume(runs, run.count == 0 ? sizeof(run) : 0);
    }
    return run.size;
}

/* Returns the number of bytes. */
static uint32_t append(struct dbr_buf *out, sqlite3_value *value)
{
    const unsigned char *text = sqlite3_value_text(value);
    uint32_t size = text == NULL ? 0 : (uint32_t)sqlite3_value_bytes(value);
    dbr_buf_add(out, text, size);
    return size;
}

static void add_row(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    if (sqlite3_value_type(argv[0]) == SQLITE_NULL) {
        return;
    }
    struct joined *joined = sqlite3_aggregate_context(context, sizeof(*joined));
    if (joined == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    if (joined->n_values++ > 0) {
        note_separator(&joined->runs, append(&joined->text, argv[1]));
    }
    (void)append(&joined->text, argv[0]);
    int max = sqlite3_limit(sqlite3_context_db_handle(context), SQLITE_LIMIT_LENGTH, -1);
    if (joined->text.failed || joined->runs.failed) {
        sqlite3_result_error_nomem(context);
    } else if (joined->text.len > (size_t)max) {
        sqlite3_result_error_toobig(context);
    }
}

static void remove_row(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    struct joined *joined = sqlite3_aggregate_context(context, 0);
    if (joined == NULL || joined->n_values == 0 ||
        sqlite3_value_type(argv[0]) == SQLITE_NULL) {
        return;
    }
    size_t size = (size_t)sqlite3_value_bytes(argv[0]) + take_separator(&joined->runs);
    dbr_buf_consume(&joined->text, size < joined->text.len ? size : joined->text.len);
    joined->n_values--;
}

static void give_value(sqlite3_context *context)
{
    const struct joined *joined = sqlite3_aggregate_context(context, 0);
    if (joined != NULL && joined->n_values > 0) {
        const struct dbr_buf *text = &joined->text;
        sqlite3_result_text64(context, text->len == 0 ? "" : (const char *)text->data,
                              text->len, SQLITE_TRANSIENT, SQLITE_UTF8);
    }
}

/* SQLite also calls it after an error. */
static void finish(sqlite3_context *context)
{
    struct joined *joined = sqlite3_aggregate_context(context, 0);
    if (joined != NULL) {
        give_value(context);
        dbr_buf_finish(&joined->text);
        dbr_buf_finish(&joined->runs);
    }
}

int dbr_string_agg_switch(sqlite3 *sql, bool is_on)
{
    static const char name[] = "string_agg";
    int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS;
    return is_on ? sqlite3_create_window_function(sql, name, 2, flags, NULL, add_row,
                                                  finish, give_value, remove_row, NULL)
                 : sqlite3_create_function(sql, name, 2, flags, NULL, NULL, NULL, NULL);
}
