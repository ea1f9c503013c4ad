/* The input is the leaf of one segment, and its first half that of a newer one. */
#include "base/check.h"
#include "db/reindex/fts4_words.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    sqlite3 *sql = NULL;
    sqlite3_stmt *create = NULL;
    struct dbr_fts4_words words;
    struct dbr_word word;
    (void)sqlite3_open(":memory:", &sql);
    (void)sqlite3_prepare_v2(sql,
                             "CREATE TABLE f_segdir AS SELECT 0 level, 0 idx, "
                             "0 start_block, 0 leaves_end_block, ?1 root UNION ALL "
                             "SELECT 0, 1, 0, 0, substr(?1, 1, length(?1) / 2)",
                             -1, &create, NULL);
    (void)sqlite3_bind_blob64(create, 1, data, size, SQLITE_STATIC);
    (void)sqlite3_step(create);
    (void)sqlite3_finalize(create);
    int rc = dbr_fts4_words_open(&words, sql, "f", size % 2 != 0);
    for (size_t n = 0; rc == SQLITE_OK || rc == SQLITE_ROW; n++) {
        rc = dbr_fts4_words_next(&word, &words);
        dbr_assert(rc != SQLITE_ROW || (n < 2 * size && word.term.len < size));
    }
    dbr_assert(rc == SQLITE_DONE || rc == SQLITE_CORRUPT_VTAB);
    dbr_fts4_words_close(&words);
    (void)sqlite3_close(sql);
    return 0;
}
