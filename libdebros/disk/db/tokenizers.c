#include "tokenizers.h"

#include <string.h>

#include "base/alloc.h"
#include "vfs/old_sqlite.h"

static const char trigram[] = "trigram";

struct original {
    fts5_tokenizer calls;
    void *data;
};

/* Options are pairs of a name and a value. */
static int create(void *data, const char **options, int n, Fts5Tokenizer **out)
{
    const struct original *original = data;
    return n % 2 != 0 ? SQLITE_ERROR
                      : original->calls.xCreate(original->data, options, n, out);
}

/* NULL: this SQLite has no FTS5. */
static fts5_api *find_api(sqlite3 *sql)
{
    fts5_api *api = NULL;
    sqlite3_stmt *stmt = NULL;
    if (sqlite3_prepare_v2(sql, "SELECT fts5(?1)", -1, &stmt, NULL) == SQLITE_OK) {
        (void)sqlite3_bind_pointer(stmt, 1, (void *)&api, "fts5_api_ptr", NULL);
        (void)sqlite3_step(stmt);
    }
    (void)sqlite3_finalize(stmt);
    return api;
}

static int repair_trigram(sqlite3 *sql)
{
    fts5_api *api = dbr_sqlite_version(sql) < 3041000 ? find_api(sql) : NULL;
    struct original *original = NULL;
    if (api == NULL) {
        return SQLITE_OK;
    }
    original = dbr_malloc(sizeof(*original));
    if (original == NULL) {
        return SQLITE_NOMEM;
    }
    int rc = api->xFindTokenizer(api, trigram, &original->data, &original->calls);
    if (rc == SQLITE_OK) {
        fts5_tokenizer ours = original->calls;
        ours.xCreate = create;
        rc = api->xCreateTokenizer(api, trigram, original, &ours, dbr_free);
    }
    if (rc != SQLITE_OK) {
        dbr_free(original);
    }
    return rc;
}

static void refuse_call(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    sqlite3_result_error(
        context, "fts3_tokenizer is not allowed: it reaches outside the database", -1);
}

int dbr_tokenizers_repair(sqlite3 *sql)
{
    int rc = repair_trigram(sql);
    for (int n_args = 1; rc == SQLITE_OK && n_args <= 2; n_args++) {
        rc = sqlite3_create_function(sql, "fts3_tokenizer", n_args,
                                     SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL, refuse_call,
                                     NULL, NULL);
    }
    return rc;
}
