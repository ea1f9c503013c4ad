#include "changes.h"

#include "db.h"

/* A trigger of the applier's connection alone: no other file or member knows it. Unlike
 * SQLite's hooks it costs nothing where other tables are written. */
static const char trigger[] =
    "CREATE TEMP TRIGGER IF NOT EXISTS _debros_kv_deleted AFTER DELETE ON "
    "main._debros_kv BEGIN SELECT " DBR_DB_CHANGED "(OLD.key); END;";

struct dbr_moment dbr_changes_version(const struct dbr_db *db)
{
    return (struct dbr_moment){.index = db->index, .write = db->kv.given - 1};
}

/* NULL: out of memory. The write must fail, or no follower would know of the loss. */
static bool add(struct dbr_db *db, struct dbr_change *change)
{
    if (change != NULL) {
        dbr_changes_add(&db->changes, change);
    }
    return change != NULL;
}

static bool note_write(struct dbr_db *db, debros_bytes key, debros_bytes value)
{
    return add(db, dbr_change_create(dbr_changes_version(db), db->ns, key, &value));
}

static bool note_deletion(struct dbr_db *db, debros_bytes key)
{
    struct dbr_moment next = {.index = db->index,
                              .write = (uint32_t)db->number << 16 | db->versions};
    struct dbr_moment at = dbr_moment_deletion(next, ++db->deletions);
    return add(db, dbr_change_create(at, db->ns, key, NULL));
}

static bool has_bytes(const debros_value *value)
{
    return value->type == DEBROS_BLOB || value->type == DEBROS_TEXT;
}

bool dbr_changes_note(struct dbr_db *db, const debros_value *key,
                      const debros_value *value)
{
    if (has_bytes(key) && has_bytes(value)) {
        return note_write(db, key->as.bytes, value->as.bytes);
    }
    db->lost_changes = true; /* old versions did not check the types */
    return true;
}

void dbr_changes_wake(struct dbr_db *db, const char *stream, enum dbr_wake_kind kind)
{
    char text[DBR_WAKE_KEY_SIZE];
    debros_bytes key = dbr_wake_key(text, stream, kind);
    for (const struct dbr_change *c = db->wakes.first; c != NULL; c = c->next) {
        if (dbr_bytes_equal(c->key, key)) {
            return;
        }
    }
    struct dbr_moment at = {.deletion = DBR_WAKE_DELETION};
    struct dbr_change *wake = dbr_change_create(at, db->ns, key, NULL);
    if (wake != NULL) {
        dbr_changes_add(&db->wakes, wake);
    } else {
        db->lost_changes = true;
    }
}

static debros_bytes blob(sqlite3_value *value)
{
    const void *data = sqlite3_value_blob(value);
    return dbr_bytes(data, (size_t)sqlite3_value_bytes(value));
}

/* With a key: it was deleted. With a key and a value: it was written, and the function
 * returns the value. */
static void changed_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    struct dbr_db *db = sqlite3_user_data(context);
    if (!db->kv.is_named || (argc != 1 && argc != 2)) {
        sqlite3_result_error(context, "debros_changed() is the store's own", -1);
    } else if (argc == 1 ? !note_deletion(db, blob(argv[0]))
                         : !note_write(db, blob(argv[0]), blob(argv[1]))) {
        sqlite3_result_error_nomem(context);
    } else if (argc == 2) {
        sqlite3_result_value(context, argv[1]);
    }
}

int dbr_changes_add_function(struct dbr_db *db)
{
    return sqlite3_create_function(db->sql, DBR_DB_CHANGED, -1,
                                   SQLITE_UTF8 | SQLITE_INNOCUOUS, db, changed_function,
                                   NULL, NULL);
}

int dbr_changes_begin(struct dbr_db *db)
{
    return dbr_builtin_exec(db, trigger);
}

void dbr_changes_take(struct dbr_db *db, struct dbr_changes *out)
{
    struct dbr_moment entry = {.index = db->index};
    for (struct dbr_change *c = db->wakes.first; c != NULL; c = c->next) {
        c->at = dbr_moment_deletion(entry, DBR_WAKE_DELETION);
    }
    dbr_changes_join(out, &db->wakes);
    dbr_changes_join(out, &db->changes);
    db->lost_changes = false;
}

void dbr_changes_drop(struct dbr_db *db)
{
    dbr_changes_cut(&db->wakes, NULL);
    dbr_changes_cut(&db->changes, NULL);
    db->lost_changes = false;
}

void dbr_changes_lose(struct dbr_db *db)
{
    db->lost_changes = db->lost_changes || db->changes.first != NULL;
}
