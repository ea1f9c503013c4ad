#include "db/dedup/fences.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/reader.h"
#include "crypto/hash.h"
#include "db/db.h"

#define FIRST_ID (INT64_C(1) << 62)
/* The ids are in buckets, so a new fence looks at only a few others. */
#define BUCKET_SIZE 64
#define BUCKET_IDS  (FIRST_ID / (DBR_FENCES_MAX / BUCKET_SIZE))
/* Of _debros_requests, at an erasure. They leave room for the clients with a fence. */
#define RECENT_ROWS    4096
#define RECENT_CLIENTS (DBR_FENCES_KEPT / 3)

static uint64_t higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static int64_t id_of(debros_bytes client)
{
    uint8_t digest[DBR_SHA256_SIZE];
    struct dbr_reader reader;
    dbr_sha256(digest, client);
    dbr_reader_init(&reader, dbr_bytes(digest, sizeof(digest)));
    return FIRST_ID | (int64_t)(dbr_reader_le64(&reader) >> 2);
}

static int step_with(sqlite3_stmt **stmt, struct dbr_db *db, enum dbr_builtin which,
                     const int64_t *params, int n_params)
{
    int rc = dbr_builtin_get(db, which, stmt);
    for (int i = 0; rc == SQLITE_OK && i < n_params; i++) {
        (void)sqlite3_bind_int64(*stmt, i + 1, params[i]);
    }
    return rc == SQLITE_OK ? dbr_builtin_step(db, *stmt) : rc;
}

static int end(sqlite3_stmt *stmt, int rc)
{
    (void)sqlite3_reset(stmt);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static debros_bytes column_bytes(sqlite3_stmt *stmt, int column)
{
    const void *data = sqlite3_column_blob(stmt, column);
    return dbr_bytes(data, data != NULL ? (size_t)sqlite3_column_bytes(stmt, column) : 0);
}

static struct dbr_fence read_row(sqlite3_stmt *stmt)
{
    struct dbr_fence fence = {.id = sqlite3_column_int64(stmt, 0),
                              .index = (uint64_t)sqlite3_column_int64(stmt, 2)};
    struct dbr_reader reader;
    dbr_reader_init(&reader, column_bytes(stmt, 1));
    fence.below = dbr_reader_uvarint(&reader);
    for (size_t i = 0; i < DBR_COUNT(fence.spans); i++) {
        fence.spans[i].below = dbr_reader_uvarint(&reader);
        fence.spans[i].since = dbr_reader_uvarint(&reader);
    }
    return fence;
}

static int write_row(struct dbr_db *db, const struct dbr_fence *fence)
{
    struct dbr_buf numbers = {0};
    sqlite3_stmt *stmt = NULL;
    dbr_buf_uvarint(&numbers, fence->below);
    for (size_t i = 0; i < DBR_COUNT(fence->spans); i++) {
        dbr_buf_uvarint(&numbers, fence->spans[i].below);
        dbr_buf_uvarint(&numbers, fence->spans[i].since);
    }
    int rc =
        numbers.failed ? SQLITE_NOMEM : dbr_builtin_get(db, DBR_BUILTIN_FENCE_SET, &stmt);
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_int64(stmt, 1, fence->id);
        (void)sqlite3_bind_blob(stmt, 2, numbers.data, (int)numbers.len, SQLITE_STATIC);
        (void)sqlite3_bind_int64(stmt, 3, (int64_t)fence->index);
        rc = end(stmt, dbr_builtin_step(db, stmt));
    }
    dbr_buf_finish(&numbers);
    return rc;
}

int dbr_fence_load(struct dbr_fence *out, struct dbr_db *db, const uint8_t *client)
{
    sqlite3_stmt *stmt = NULL;
    int64_t id = id_of(dbr_bytes(client, DBR_SQL_CLIENT_SIZE));
    int rc = step_with(&stmt, db, DBR_BUILTIN_FENCE_GET, &id, 1);
    *out = rc == SQLITE_ROW ? read_row(stmt) : (struct dbr_fence){.id = id};
    return end(stmt, rc);
}

/* It also runs for a known fence: that may have gone since it was loaded. */
static int make_room(struct dbr_db *db, int64_t id)
{
    sqlite3_stmt *stmt = NULL;
    int64_t first = id - (id % BUCKET_IDS);
    const int64_t params[] = {first, first + (BUCKET_IDS - 1), id, BUCKET_SIZE};
    int rc = step_with(&stmt, db, DBR_BUILTIN_FENCE_PRUNE, params, 4);
    return end(stmt, rc);
}

uint64_t dbr_fence_height(const struct dbr_fence *fence, uint64_t oldest)
{
    uint64_t height = fence->below;
    for (size_t i = 0; i < DBR_COUNT(fence->spans); i++) {
        height =
            higher(height, fence->spans[i].since < oldest ? fence->spans[i].below : 0);
    }
    return height;
}

int dbr_fence_raise(struct dbr_fence *fence, struct dbr_db *db,
                    const struct dbr_sql_transaction *t, uint64_t index, uint64_t oldest)
{
    struct dbr_fence_span *spans = fence->spans;
    fence->below = higher(dbr_fence_height(fence, oldest), t->confirmed);
    while (spans[0].below != 0 && spans[0].below <= fence->below) {
        spans[0] = spans[1];
        spans[1] = (struct dbr_fence_span){0};
    }
    struct dbr_fence_span *span =
        &spans[spans[0].below != 0 && t->key.seq >= spans[0].below];
    if (t->key.seq >= fence->below) {
        span->since = span->below != 0 && span->since < index ? span->since : index;
        span->below = higher(span->below, t->key.seq + 1);
    }
    fence->index = higher(fence->index, index);
    int rc = make_room(db, fence->id);
    return rc == SQLITE_OK ? write_row(db, fence) : rc;
}

/* ---- Through an erasure ---- */

static void keep(struct dbr_fences *all, struct dbr_fence fence)
{
    size_t i = 0;
    while (i < all->n && all->items[i].id != fence.id) {
        i++;
    }
    if (i == DBR_FENCES_KEPT) {
        return;
    }
    struct dbr_fence *kept = &all->items[i];
    all->n += i == all->n;
    kept->id = fence.id;
    kept->below = higher(kept->below, dbr_fence_height(&fence, UINT64_MAX));
    kept->index = higher(kept->index, fence.index);
}

int dbr_fences_save(struct dbr_fences *out, struct dbr_db *db)
{
    const int64_t params[] = {FIRST_ID, RECENT_ROWS, RECENT_CLIENTS};
    sqlite3_stmt *stmt = NULL;
    *out = (struct dbr_fences){0};
    int rc = step_with(&stmt, db, DBR_BUILTIN_FENCES_TO_KEEP, params, 3);
    for (; rc == SQLITE_ROW; rc = dbr_builtin_step(db, stmt)) {
        if (sqlite3_column_type(stmt, 0) == SQLITE_INTEGER) {
            keep(out, read_row(stmt));
        } else {
            keep(out,
                 (struct dbr_fence){.id = id_of(column_bytes(stmt, 0)),
                                    .below = (uint64_t)sqlite3_column_int64(stmt, 1),
                                    .index = (uint64_t)sqlite3_column_int64(stmt, 2)});
        }
    }
    return end(stmt, rc);
}

int dbr_fences_restore(struct dbr_db *db, const struct dbr_fences *fences)
{
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < fences->n; i++) {
        rc = write_row(db, &fences->items[i]);
    }
    return rc;
}
