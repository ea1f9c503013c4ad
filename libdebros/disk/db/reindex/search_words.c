#include "db/reindex/search_words.h"

#include <stdint.h>

#include "db/reindex/fts4_words.h"
#include "db/reindex/spellings.h"
#include "vfs/old_sqlite.h"

/* The lists of words. Those of the spellings come first. */
enum { PLAIN = DBR_SPELLINGS, ACTUAL, LISTS };
enum { TERM, ROW, COLUMN, OFFSET };

/* Sets of the spellings that do not fit the index. */
#define NOT_OWN (1U << DBR_SPELLING_OWN)
#define NOT_ANY ((1U << DBR_SPELLINGS) - 1)

struct list {
    sqlite3 *sql;
    sqlite3_stmt *insert;
    sqlite3_stmt *fts5;
    struct dbr_fts4_words fts4;
    struct dbr_word word;
    bool has_word;
};

/* A step that fails makes all later ones do nothing. */
struct comparison {
    const struct dbr_search_table *table;
    struct dbr_search_words *out;
    sqlite3_stmt *row;
    sqlite3_stmt *note; /* adds to the set of one value */
    struct list lists[LISTS];
    int rc;
};

/* ---- Steps ------------------------------------------------------------------------- */

static void check(struct comparison *c, int rc)
{
    if (c->rc == SQLITE_OK && rc != SQLITE_ROW && rc != SQLITE_DONE) {
        c->rc = rc;
    }
}

/* Takes `text`. */
static sqlite3_stmt *prepare(struct comparison *c, sqlite3 *sql, char *text)
{
    sqlite3_stmt *stmt = NULL;
    if (c->rc == SQLITE_OK) {
        c->rc =
            text != NULL ? sqlite3_prepare_v2(sql, text, -1, &stmt, NULL) : SQLITE_NOMEM;
    }
    sqlite3_free(text);
    return stmt;
}

static bool step(struct comparison *c, sqlite3_stmt *stmt)
{
    int rc = c->rc == SQLITE_OK ? sqlite3_step(stmt) : c->rc;
    check(c, rc);
    if (rc != SQLITE_ROW) {
        (void)sqlite3_reset(stmt);
    }
    return rc == SQLITE_ROW;
}

/* Takes `text`, which is one statement. True: it has a row. */
static bool run(struct comparison *c, sqlite3 *sql, char *text)
{
    sqlite3_stmt *stmt = prepare(c, sql, text);
    bool has_row = step(c, stmt);
    (void)sqlite3_finalize(stmt);
    return has_row;
}

/* ---- The temporary indexes --------------------------------------------------------- */

static void open_index(struct comparison *c, struct list *list)
{
    const struct dbr_search_table *t = c->table;
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    flags |= dbr_sqlite_is_old(c->lists[ACTUAL].sql) ? DBR_OPEN_OLD_SQLITE : 0;
    sqlite3_vfs *vfs = NULL;
    (void)sqlite3_file_control(c->lists[ACTUAL].sql, "main", SQLITE_FCNTL_VFS_POINTER,
                               (void *)&vfs);
    check(c, sqlite3_open_v2("", &list->sql, flags, vfs->zName));
    (void)run(c, list->sql, sqlite3_mprintf("BEGIN"));
    if (!t->is_fts5) { /* it can take its columns from there */
        const char *quote = t->content.type == DBR_TOKEN_WORD ? "\"" : "";
        (void)run(c, list->sql,
                  sqlite3_mprintf("CREATE TABLE %s%.*s%s(%s)", quote, (int)t->content.len,
                                  t->content.at, quote, t->columns));
    }
    (void)run(c, list->sql, sqlite3_mprintf("%s", t->create));
    sqlite3_str *insert = sqlite3_str_new(NULL);
    sqlite3_str_appendf(insert, "INSERT INTO \"%w\"(_rowid_, %s) VALUES(?", t->name,
                        t->columns);
    for (int i = 1; i < sqlite3_column_count(c->row); i++) {
        sqlite3_str_appendall(insert, ", ?");
    }
    sqlite3_str_appendall(insert, ")");
    list->insert = prepare(c, list->sql, sqlite3_str_finish(insert));
}

static void add_row(struct comparison *c)
{
    int first = PLAIN;
    for (int i = 1; i < sqlite3_column_count(c->row); i++) {
        if (!dbr_spellings_differ(c->row, i, c->table->has_trigrams)) {
            check(c, sqlite3_bind_value(c->lists[PLAIN].insert, i + 1,
                                        sqlite3_column_value(c->row, i)));
            continue;
        }
        first = 0;
        for (enum dbr_spelling s = 0; s < DBR_SPELLINGS; s++) {
            check(c, dbr_spellings_bind(c->lists[s].insert, c->row, i, s));
        }
    }
    for (int i = first; i <= PLAIN; i++) {
        sqlite3_stmt *insert = c->lists[i].insert;
        (void)sqlite3_bind_int64(insert, 1, sqlite3_column_int64(c->row, 0));
        (void)step(c, insert);
        (void)sqlite3_clear_bindings(insert);
    }
}

/* ---- Words ------------------------------------------------------------------------- */

static void open_words(struct comparison *c, struct list *list)
{
    const struct dbr_search_table *t = c->table;
    if (c->rc != SQLITE_OK) {
        return;
    }
    if (!t->is_fts5) {
        c->rc = dbr_fts4_words_open(&list->fts4, list->sql, t->name, t->is_descending);
        return;
    }
    (void)run(c, list->sql,
              sqlite3_mprintf("CREATE VIRTUAL TABLE temp._debros_words "
                              "USING fts5vocab(main, %Q, instance)",
                              t->name));
    sqlite3_str *text = sqlite3_str_new(NULL);
    sqlite3_str_appendall(text, "SELECT term, doc, CASE col");
    for (int i = 1; i < sqlite3_column_count(c->row); i++) {
        sqlite3_str_appendf(text, " WHEN %Q THEN %d", sqlite3_column_name(c->row, i), i);
    }
    sqlite3_str_appendall(text, " END, offset FROM temp._debros_words");
    list->fts5 = prepare(c, list->sql, sqlite3_str_finish(text));
}

static void next_word(struct comparison *c, struct list *list)
{
    sqlite3_stmt *row = list->fts5;
    int rc = c->rc;
    if (rc == SQLITE_OK) {
        rc = row != NULL ? sqlite3_step(row)
                         : dbr_fts4_words_next(&list->word, &list->fts4);
    }
    if (rc == SQLITE_ROW && row != NULL) {
        const void *term = sqlite3_column_text(row, TERM);
        int len = term != NULL ? sqlite3_column_bytes(row, TERM) : 0;
        list->word = (struct dbr_word){.term = dbr_bytes(term, (size_t)len),
                                       .row = sqlite3_column_int64(row, ROW),
                                       .column = sqlite3_column_int64(row, COLUMN),
                                       .offset = sqlite3_column_int64(row, OFFSET)};
    }
    check(c, rc);
    list->has_word = rc == SQLITE_ROW;
}

static void judge(struct comparison *c, const struct dbr_word *word,
                  const bool has_it[LISTS])
{
    unsigned misfits = 0;
    for (unsigned i = 0; i < DBR_SPELLINGS; i++) {
        misfits |= has_it[ACTUAL] != (has_it[PLAIN] || has_it[i]) ? 1U << i : 0;
    }
    if (word->column == 0 && misfits != NOT_ANY) {
        misfits &= NOT_OWN; /* detail=none mixes the values of a row */
    }
    if (misfits != 0) {
        (void)sqlite3_bind_int64(c->note, 1, word->row);
        (void)sqlite3_bind_int64(c->note, 2, word->column);
        (void)sqlite3_bind_int64(c->note, 3, misfits);
        (void)step(c, c->note);
    }
}

/* False: all lists have ended. */
static bool compare_word(struct comparison *c)
{
    const struct dbr_word *least = NULL;
    bool has_it[LISTS] = {false};
    for (const struct list *l = c->lists; l < c->lists + LISTS; l++) {
        if (l->has_word && (least == NULL || dbr_word_compare(&l->word, least) < 0)) {
            least = &l->word;
        }
    }
    if (least == NULL || c->rc != SQLITE_OK) {
        return false;
    }
    for (int i = 0; i < LISTS; i++) {
        has_it[i] =
            c->lists[i].has_word && dbr_word_compare(&c->lists[i].word, least) == 0;
    }
    judge(c, least, has_it);
    for (int i = 0; i < LISTS; i++) {
        if (has_it[i]) {
            next_word(c, &c->lists[i]);
        }
    }
    return true;
}

static void compare_words(struct comparison *c)
{
#define FIND "SELECT 1 FROM _debros_values WHERE "
    sqlite3 *notes = c->lists[PLAIN].sql;
    for (int i = 0; i < LISTS; i++) {
        open_words(c, &c->lists[i]);
    }
    (void)run(c, notes, sqlite3_mprintf("BEGIN"));
    (void)run(c, notes,
              sqlite3_mprintf("CREATE TABLE _debros_values(doc, col, misfits, "
                              "PRIMARY KEY(doc, col)) WITHOUT ROWID"));
    c->note =
        prepare(c, notes,
                sqlite3_mprintf("INSERT INTO _debros_values VALUES(?1, ?2, ?3) "
                                "ON CONFLICT DO UPDATE SET misfits = misfits | ?3"));
    for (int i = 0; i < LISTS; i++) {
        next_word(c, &c->lists[i]);
    }
    while (compare_word(c)) {
    }
    c->out->has_drifted =
        run(c, notes,
            sqlite3_mprintf(FIND "misfits & %u AND misfits <> %u", NOT_OWN, NOT_ANY));
    c->out->has_other_texts =
        run(c, notes, sqlite3_mprintf(FIND "misfits = %u", NOT_ANY));
}

int dbr_search_words_compare(struct dbr_search_words *out, sqlite3 *sql,
                             const struct dbr_search_table *table)
{
    struct comparison c = {.table = table, .out = out, .lists[ACTUAL].sql = sql};
    *out = (struct dbr_search_words){0};
    c.row = prepare(&c, sql, sqlite3_mprintf("%s", table->rows));
    for (int i = 0; i <= PLAIN; i++) {
        open_index(&c, &c.lists[i]);
    }
    while (step(&c, c.row)) {
        add_row(&c);
    }
    for (int i = 0; i <= PLAIN; i++) {
        (void)run(&c, c.lists[i].sql, sqlite3_mprintf("COMMIT"));
    }
    compare_words(&c);
    (void)sqlite3_finalize(c.row);
    (void)sqlite3_finalize(c.note);
    for (int i = 0; i < LISTS; i++) {
        (void)sqlite3_finalize(c.lists[i].insert);
        (void)sqlite3_finalize(c.lists[i].fts5);
        dbr_fts4_words_close(&c.lists[i].fts4);
        (void)sqlite3_close(i != ACTUAL ? c.lists[i].sql : NULL);
    }
    check(&c,
          sqlite3_exec(sql, "DROP TABLE IF EXISTS temp._debros_words", NULL, NULL, NULL));
    return c.rc;
}
