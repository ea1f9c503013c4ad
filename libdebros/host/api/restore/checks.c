#include "api/restore/checks.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/detail.h"
#include "command/command.h"
#include "db/backup/unload.h"
#include "db/streams/tables.h"

#define SHOWN_KEY 60 /* bytes in a message */

/* ---- Keys -------------------------------------------------------------------------- */

static int look_for_any_key(const struct dbr_talk *t, bool *has_one)
{
    debros_kv req = {.base.timeout = t->backup->timeout, .ns = t->ns, .limit = 1};
    int err = debros_kv_list(t->node, &req, NULL);
    err = err == 0 ? debros_wait(t->node, &req.base) : err;
    *has_one = err == 0 && req.n_pairs > 0;
    return dbr_talk_explain(t, &req.base, err);
}

/* `shown` is filled with zeros. */
static void show_key(char shown[SHOWN_KEY + 1], debros_bytes key)
{
    for (size_t i = 0; i < key.len && i < SHOWN_KEY; i++) {
        shown[i] = (char)(key.data[i] >= ' ' && key.data[i] <= '~' ? key.data[i] : '?');
    }
}

static int refuse_key(const struct dbr_talk *t, debros_bytes key)
{
    char shown[SHOWN_KEY + 1] = "";
    show_key(shown, key);
    return dbr_detail_set(t->detail, DEBROS_EEXISTS,
                          "the namespace %s is not empty, and the file would overwrite "
                          "its key %s: delete the key, or use another namespace",
                          t->ns, shown);
}

static int check_puts(const struct dbr_talk *t, const debros_statement *puts, size_t n)
{
    debros_kv_op gets[DBR_KV_MANY] = {0};
    debros_kv req = {
        .base.timeout = t->backup->timeout, .ns = t->ns, .ops = gets, .n_ops = n};
    dbr_assert(n <= DBR_COUNT(gets));
    for (size_t i = 0; i < n; i++) {
        const debros_value *key = puts[i].params;
        gets[i].type = DEBROS_KV_GET;
        gets[i].key = key->type == DEBROS_BLOB ? key->as.bytes : dbr_bytes(NULL, 0);
    }
    int err = debros_kv_get_many(t->node, &req, NULL);
    err = err == 0 ? debros_wait(t->node, &req.base) : err;
    size_t at = 0;
    while (err == 0 && at < n && req.pairs[at].version.len == 0) {
        at++;
    }
    err = dbr_talk_explain(t, &req.base, err);
    return err == 0 && at < n ? refuse_key(t, gets[at].key) : err;
}

int dbr_restore_check_keys(const struct dbr_talk *t, struct dbr_unload *from)
{
    bool has_more = false;
    int err = look_for_any_key(t, &has_more);
    dbr_unload_begin_keys(from);
    while (err == 0 && has_more) {
        struct dbr_unload_batch batch;
        err = dbr_unload_next(from, &batch, t->detail);
        has_more = batch.n > 0;
        for (size_t at = 0; err == 0 && at < batch.n; at += DBR_KV_MANY) {
            size_t n = batch.n - at < DBR_KV_MANY ? batch.n - at : DBR_KV_MANY;
            err = check_puts(t, batch.statements + at, n);
        }
        dbr_unload_batch_finish(&batch);
        err = err == 0 ? dbr_talk_report(t, 0, t->progress->total) : err;
    }
    return err;
}

int dbr_restore_check_created(const struct dbr_talk *t, const debros_sql *req)
{
    for (size_t i = 0; i < req->n_results && i < req->n_statements; i++) {
        const debros_statement *s = &req->statements[i];
        if (req->results[i].rows_affected == 0 &&
            dbr_command_is_kv(dbr_command_type(s->sql))) {
            char shown[SHOWN_KEY + 1] = "";
            show_key(shown, s->params->as.bytes);
            return dbr_detail_set(t->detail, DEBROS_EEXISTS,
                                  "the key %s of %s was written during the restore, and "
                                  "keeps that value: stop all writers, erase the "
                                  "namespace, and restore again",
                                  shown, t->ns);
        }
    }
    return 0;
}

/* ---- Streams ----------------------------------------------------------------------- */

int dbr_restore_check_streams(const struct dbr_talk *t, struct dbr_unload *from)
{
    static const char count[] =
        "SELECT count(*) FROM sqlite_schema WHERE " DBR_STREAMS_IS_MARKED;
    uint64_t n = 0;
    int err = dbr_unload_count(from, &n, count, t->detail);
    if (err != 0 || n == 0) {
        return err;
    }
    const char *receipt = DBR_STREAMS_PROBE;
    debros_streams req = {.base.timeout = t->backup->timeout,
                          .ns = t->ns,
                          .receipts = &receipt,
                          .n_receipts = 1};
    err = debros_stream_ack(t->node, &req, NULL);
    err = err == 0 ? debros_wait(t->node, &req.base) : err;
    int reason = debros_reason(&req.base);
    err = dbr_talk_explain(t, &req.base, err == DEBROS_ECONFLICT ? 0 : err);
    if (reason == DEBROS_REASON_OLD_VERSION) {
        dbr_detail_set(t->detail, err, DBR_STREAMS_NOT_RESTORED);
    }
    return err == 0 ? 0 : dbr_detail_reason(t->detail, reason, err);
}

/* ---- Rows -------------------------------------------------------------------------- */

static int check_table(const struct dbr_talk *t, struct dbr_unload *from,
                       const struct dbr_source_table *table)
{
    uint64_t wanted = 0;
    const debros_statement count = {.sql = table->count};
    debros_sql req = {.base.timeout = dbr_talk_long_timeout(t),
                      .ns = t->ns,
                      .statements = &count,
                      .n_statements = 1};
    int err = debros_sql_query(t->node, &req, NULL);
    if (err != 0) {
        return dbr_talk_complain(t, &req, err);
    }
    /* Both count at the same time. */
    int own_err = dbr_unload_count(from, &wanted, table->count, t->detail);
    err = dbr_talk_await(t, &req);
    if (err != 0) {
        return err;
    }
    bool has_cell =
        req.n_results == 1 && req.results->n_rows == 1 && req.results->n_columns == 1;
    uint64_t found = has_cell ? (uint64_t)req.results->cells->as.integer : 0;
    debros_release(t->node, &req.base);
    return own_err != 0 || found >= wanted
               ? own_err
               : dbr_detail_set(t->detail, DEBROS_ECONFLICT,
                                "the table %.60s has only %" PRIu64 " of the %" PRIu64
                                " rows of the file: stop all writers of the namespace, "
                                "check the file with PRAGMA integrity_check, and "
                                "restore again",
                                table->name, found, wanted);
}

static int check_tables(const struct dbr_talk *t, struct dbr_unload *from,
                        const struct dbr_source_table *table)
{
    int err = 0;
    for (; err == 0 && table != NULL; table = table->next) {
        err = table->count != NULL ? check_table(t, from, table) : 0;
    }
    return err;
}

int dbr_restore_check_rows(const struct dbr_talk *t, struct dbr_unload *from)
{
    const struct dbr_source_schema *schema = dbr_unload_schema(from);
    int err = check_tables(t, from, schema->tables);
    return err == 0 ? check_tables(t, from, schema->virtual_tables) : err;
}
