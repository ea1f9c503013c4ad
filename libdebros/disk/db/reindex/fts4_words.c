#include "db/reindex/fts4_words.h"

#include <string.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/reader.h"

#define MAX_SEGMENTS 1024 /* a level has 16, and each level is larger than the last */

enum { END_OF_ROW, NEXT_COLUMN, FIRST_OFFSET };

struct dbr_fts4_segment {
    struct dbr_fts4_segment *next;
    sqlite3_stmt *leaves;
    struct dbr_reader leaf;
    struct dbr_reader rows;   /* of the term */
    struct dbr_reader places; /* in the row; none: it is deleted */
    struct dbr_buf term;
    struct dbr_word at; /* only the term and the row */
    bool has_ended;
};

static int sign_of(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

int dbr_word_compare(const struct dbr_word *a, const struct dbr_word *b)
{
    size_t len = a->term.len < b->term.len ? a->term.len : b->term.len;
    int sign = len > 0 ? memcmp(a->term.data, b->term.data, len) : 0;
    sign = sign != 0 ? sign : sign_of((int64_t)a->term.len, (int64_t)b->term.len);
    sign = sign != 0 ? sign : sign_of(a->row, b->row);
    sign = sign != 0 ? sign : sign_of(a->column, b->column);
    return sign != 0 ? sign : sign_of(a->offset, b->offset);
}

/* ---- One segment ------------------------------------------------------------------- */

/* A leaf begins with its height, 0. So its first term shares nothing with the last. */
static int next_term(struct dbr_fts4_segment *s)
{
    if (dbr_reader_left(&s->leaf) == 0) {
        int rc = sqlite3_step(s->leaves);
        if (rc != SQLITE_ROW) {
            return rc;
        }
        const void *leaf = sqlite3_column_blob(s->leaves, 0);
        if (leaf == NULL) {
            rc = sqlite3_errcode(sqlite3_db_handle(s->leaves));
            return rc == SQLITE_NOMEM ? rc : SQLITE_CORRUPT_VTAB;
        }
        dbr_reader_init(&s->leaf,
                        dbr_bytes(leaf, (size_t)sqlite3_column_bytes(s->leaves, 0)));
    }
    uint64_t shared = dbr_reader_varint(&s->leaf);
    debros_bytes rest = dbr_reader_bytes(&s->leaf, dbr_reader_varint(&s->leaf));
    dbr_reader_init(&s->rows, dbr_reader_bytes(&s->leaf, dbr_reader_varint(&s->leaf)));
    if (s->leaf.bad || shared > s->term.len) {
        return SQLITE_CORRUPT_VTAB;
    }
    s->term.len = shared;
    dbr_buf_add(&s->term, rest.data, rest.len);
    s->at.term = dbr_bytes(s->term.data, s->term.len);
    return s->term.failed ? SQLITE_NOMEM : SQLITE_OK;
}

static int next_row(struct dbr_fts4_segment *s, bool is_descending)
{
    bool is_first = dbr_reader_left(&s->rows) == 0;
    int rc = is_first ? next_term(s) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        s->has_ended = true;
        return rc == SQLITE_DONE ? SQLITE_OK : rc;
    }
    uint64_t n = dbr_reader_varint(&s->rows);
    s->at.row = (int64_t)(!is_first ? (uint64_t)s->at.row + n : is_descending ? ~n : n);
    s->places = s->rows;
    while (dbr_reader_varint(&s->rows) != END_OF_ROW) {
    }
    return s->rows.bad ? SQLITE_CORRUPT_VTAB : SQLITE_OK;
}

/* ---- All of them ------------------------------------------------------------------- */

/* Takes `text`. */
static int prepare(sqlite3_stmt **out, sqlite3 *sql, char *text)
{
    int rc = text != NULL ? sqlite3_prepare_v2(sql, text, -1, out, NULL) : SQLITE_NOMEM;
    sqlite3_free(text);
    return rc;
}

/* The only leaf of a small segment is its root. */
static int add_segment(struct dbr_fts4_words *words, sqlite3_stmt *row, const char *table)
{
    struct dbr_fts4_segment *s = dbr_calloc(1, sizeof(*s));
    if (s == NULL) {
        return SQLITE_NOMEM;
    }
    s->next = words->segments;
    words->segments = s;
    sqlite3_int64 first = sqlite3_column_int64(row, 1);
    char *text =
        first == 0
            ? sqlite3_mprintf("SELECT root FROM main.\"%w_segdir\" WHERE rowid = %lld",
                              table, sqlite3_column_int64(row, 0))
            : sqlite3_mprintf("SELECT block FROM main.\"%w_segments\" WHERE blockid "
                              "BETWEEN %lld AND %lld ORDER BY blockid",
                              table, first, sqlite3_column_int64(row, 2));
    int rc = prepare(&s->leaves, sqlite3_db_handle(row), text);
    return rc == SQLITE_OK ? next_row(s, words->is_descending) : rc;
}

int dbr_fts4_words_open(struct dbr_fts4_words *words, sqlite3 *sql, const char *table,
                        bool is_descending)
{
    static const char oldest_first[] =
        "SELECT rowid, start_block, leaves_end_block FROM main.\"%w_segdir\" "
        "WHERE level < 1024 ORDER BY level DESC, idx";
    sqlite3_stmt *row = NULL;
    *words = (struct dbr_fts4_words){.is_descending = is_descending};
    int rc = prepare(&row, sql, sqlite3_mprintf(oldest_first, table));
    for (int n = 0; rc == SQLITE_OK && (rc = sqlite3_step(row)) == SQLITE_ROW; n++) {
        rc = n < MAX_SEGMENTS ? add_segment(words, row, table) : SQLITE_CORRUPT_VTAB;
    }
    (void)sqlite3_finalize(row);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* If several segments have a term in the same row, only the newest one counts. */
static int choose_row(struct dbr_fts4_words *words)
{
    struct dbr_fts4_segment *least = NULL;
    int rc = words->current != NULL ? next_row(words->current, words->is_descending)
                                    : SQLITE_OK;
    for (struct dbr_fts4_segment *s = words->segments; rc == SQLITE_OK && s != NULL;
         s = s->next) {
        if (s->has_ended) {
            continue;
        }
        int sign = least != NULL ? dbr_word_compare(&s->at, &least->at) : -1;
        least = sign < 0 ? s : least;
        rc = sign == 0 ? next_row(s, words->is_descending) : rc;
    }
    words->current = least;
    if (rc != SQLITE_OK || least == NULL) {
        return rc != SQLITE_OK ? rc : SQLITE_DONE;
    }
    words->word = least->at;
    words->word.column = 1;
    return SQLITE_OK;
}

int dbr_fts4_words_next(struct dbr_word *out, struct dbr_fts4_words *words)
{
    struct dbr_word *word = &words->word;
    int rc = SQLITE_OK;
    while (rc == SQLITE_OK) {
        struct dbr_fts4_segment *s = words->current;
        uint64_t n = s != NULL ? dbr_reader_varint(&s->places) : END_OF_ROW;
        if (n == END_OF_ROW) {
            rc = choose_row(words);
        } else if (n == NEXT_COLUMN) {
            word->column = (int64_t)(dbr_reader_varint(&s->places) + 1);
            word->offset = 0;
            rc = word->column > 1 ? SQLITE_OK : SQLITE_CORRUPT_VTAB;
        } else {
            word->offset = (int64_t)((uint64_t)word->offset + n - FIRST_OFFSET);
            *out = *word;
            rc = SQLITE_ROW;
        }
    }
    return rc;
}

void dbr_fts4_words_close(struct dbr_fts4_words *words)
{
    while (words->segments != NULL) {
        struct dbr_fts4_segment *s = words->segments;
        words->segments = s->next;
        (void)sqlite3_finalize(s->leaves);
        dbr_buf_finish(&s->term);
        dbr_free(s);
    }
}
