#include "db/keyrings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "crypto/hash.h"
#include "db/db.h"

#define TABLE   "debros_seals"
#define ID_SIZE 16U

/* Byte `at` of the keyring, without its name: see seal/keyring.h. */
#define BYTE(at) "hex(substr(keyring, length(name) + " #at ", 1))"
#define REVISION BYTE(21) " || " BYTE(20) " || " BYTE(19) " || " BYTE(18)

struct keyring {
    uint8_t id[ID_SIZE]; /* a hash of the full name */
    uint8_t content[ID_SIZE];
    uint32_t revision;
    bool stays;
};

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, ID_SIZE);
}

static size_t count_noted(const struct dbr_keyrings *keyrings)
{
    return keyrings->noted.len / sizeof(struct keyring);
}

static bool add(struct dbr_keyrings *keyrings, const struct keyring *row)
{
    dbr_buf_add(&keyrings->noted, row, sizeof(*row));
    return !keyrings->noted.failed && count_noted(keyrings) < DBR_KEYRINGS_MAX;
}

static bool mark(struct dbr_keyrings *keyrings, const struct keyring *row)
{
    struct keyring *noted =
        bsearch(row, keyrings->noted.data, count_noted(keyrings), sizeof(*row), compare);
    if (noted != NULL && (row->revision > noted->revision ||
                          memcmp(row->content, noted->content, ID_SIZE) == 0)) {
        noted->stays = true;
    }
    return true;
}

/* Until `take` returns false. A view has no keyrings, and neither has a table without
 * the columns that seals need. */
static int read_rows(struct dbr_db *db,
                     bool (*take)(struct dbr_keyrings *, const struct keyring *))
{
    static const char sql[] =
        "SELECT ifnull(creator || '/' || name, ''), max(" REVISION "), keyring, "
        "count(owners) FROM main." TABLE " GROUP BY creator, name";
    sqlite3_stmt *stmt = NULL;
    db->trusted = true;
    int rc = sqlite3_table_column_metadata(db->sql, "main", TABLE, NULL, NULL, NULL, NULL,
                                           NULL, NULL);
    rc = rc == SQLITE_OK ? sqlite3_prepare_v2(db->sql, sql, -1, &stmt, NULL) : rc;
    db->trusted = false;
    if (rc != SQLITE_OK) {
        return rc == SQLITE_ERROR ? SQLITE_OK : rc;
    }
    for (bool goes_on = true; goes_on;) {
        uint8_t hash[DBR_SHA256_SIZE];
        rc = dbr_builtin_step(db, stmt);
        if (rc != SQLITE_ROW) {
            break;
        }
        const char *name = (const char *)sqlite3_column_text(stmt, 0);
        const char *revision = (const char *)sqlite3_column_text(stmt, 1);
        if (name == NULL || revision == NULL) {
            rc = SQLITE_NOMEM;
            break;
        }
        struct keyring row = {.revision = (uint32_t)strtoul(revision, NULL, 16)};
        dbr_sha256(hash, dbr_bytes_str(name));
        memcpy(row.id, hash, ID_SIZE);
        const void *content = sqlite3_column_blob(stmt, 2);
        size_t len = content != NULL ? (size_t)sqlite3_column_bytes(stmt, 2) : 0;
        dbr_sha256(hash, dbr_bytes(content, len));
        memcpy(row.content, hash, ID_SIZE);
        goes_on = take(&db->keyrings, &row);
    }
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

void dbr_keyrings_see(struct dbr_db *db, const char *table)
{
    db->keyrings.is_at_risk = db->keyrings.is_at_risk || strcasecmp(table, TABLE) == 0;
}

int dbr_keyrings_note(struct dbr_db *db)
{
    struct dbr_keyrings *keyrings = &db->keyrings;
    /* Entries of old logs must run as they did. */
    if (!keyrings->is_at_risk || !db->changes_schema || db->proposes == 0 ||
        keyrings->noted.len > 0) {
        return SQLITE_OK;
    }
    int rc = read_rows(db, add);
    rc = keyrings->noted.failed ? SQLITE_NOMEM : rc;
    if (rc != SQLITE_OK) {
        dbr_keyrings_forget(keyrings);
    } else if (keyrings->noted.len > 0) {
        qsort(keyrings->noted.data, count_noted(keyrings), sizeof(struct keyring),
              compare);
    }
    return rc;
}

int dbr_keyrings_check(struct dbr_db *db, char *words, int size)
{
    const struct keyring *noted = (const void *)db->keyrings.noted.data;
    size_t n = count_noted(&db->keyrings);
    size_t n_lost = 0;
    int rc = n > 0 ? read_rows(db, mark) : SQLITE_OK;
    for (size_t i = 0; i < n; i++) {
        n_lost += !noted[i].stays;
    }
    if (rc == SQLITE_OK && n_lost > 0) {
        (void)snprintf(words, (size_t)size,
                       "the table " TABLE " would lose keys of %zu seal%s, and nobody "
                       "could open the sealed values: leave this table alone. To give "
                       "these values up, DELETE its rows first",
                       n_lost, n_lost == 1 ? "" : "s");
    }
    return rc;
}

void dbr_keyrings_forget(struct dbr_keyrings *keyrings)
{
    dbr_buf_finish(&keyrings->noted);
}
