#include "db/functions/wildcards.h"

#include <string.h>

#include "db/functions/characters.h"
#include "vfs/old_sqlite.h"

#define FLAGS (SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS)

/* 0: there is no such character. */
struct syntax {
    uint32_t many;
    uint32_t one;
    uint32_t set;
    uint32_t escape;
};

struct place {
    const uint8_t *pattern;
    const uint8_t *text;
};

enum outcome { DIFFERS, LACKS_TEXT, MATCHES, HAS_MANY, STOPPED };

/* ---- Matching ---------------------------------------------------------------------- */

static inline uint32_t other_case(const struct syntax *syntax, uint32_t c)
{
    return syntax->set == 0 && (c | 0x20) - 'a' < 26 ? c ^ 0x20 : c;
}

/* `at` is behind the '['. Returns the end of the set. One that is not closed has
 * nothing. */
static const uint8_t *search_set(bool *has, const uint8_t *at, uint32_t c)
{
    bool is_inverse = *at == '^';
    at += is_inverse;
    bool is_listed = *at == ']' && c == ']';
    at += *at == ']';
    for (uint32_t low = 0; *at != ']' && *at != '\0';) {
        bool is_range = low != 0 && at[0] == '-' && at[1] != ']' && at[1] != '\0';
        at += is_range;
        uint32_t high = dbr_character_take(&at);
        is_listed = is_listed || (c >= (is_range ? low : high) && c <= high);
        low = is_range ? 0 : high;
    }
    *has = *at == ']' && is_listed != is_inverse;
    return at + (*at == ']');
}

/* Compares up to the next wildcard for many characters. */
static inline enum outcome compare(struct place *at, const struct syntax *syntax)
{
    while (*at->pattern != '\0') {
        uint32_t wanted = dbr_character_take(&at->pattern);
        bool is_escaped = wanted == syntax->escape;
        if (wanted == syntax->many && !is_escaped) {
            return HAS_MANY;
        }
        if (*at->text == '\0' || (is_escaped && *at->pattern == '\0')) {
            return LACKS_TEXT;
        }
        uint32_t c = dbr_character_take(&at->text);
        bool is_equal = true;
        if (wanted == syntax->set) {
            at->pattern = search_set(&is_equal, at->pattern, c);
        } else if (is_escaped || wanted != syntax->one) {
            wanted = is_escaped ? dbr_character_take(&at->pattern) : wanted;
            is_equal = c == wanted || c == other_case(syntax, wanted);
        }
        if (!is_equal) {
            return DIFFERS;
        }
    }
    return *at->text == '\0' ? MATCHES : DIFFERS;
}

/* Skips the text at which the pattern cannot begin. */
static inline const uint8_t *skip(struct place at, const struct syntax *syntax)
{
    uint32_t first = dbr_character_take(&at.pattern);
    if (first == syntax->escape) {
        first = dbr_character_take(&at.pattern);
    } else if (first == syntax->many || first == syntax->one || first == syntax->set) {
        return at.text;
    }
    if (first < 0x80) {
        const char cases[] = {(char)first, (char)other_case(syntax, first), '\0'};
        return at.text + strcspn((const char *)at.text, cases);
    }
    const uint8_t *next = at.text;
    while (*next != '\0' && dbr_character_take(&next) != first) {
        at.text = next;
    }
    return at.text;
}

/* The piece between two wildcards has a fixed number of characters, so its first match is
 * the best one. Only the last wildcard ever takes more. */
static enum outcome match(struct place at, struct syntax syntax, struct dbr_work *work)
{
    bool may_move = false;
    for (;;) {
        const uint8_t *before = at.text;
        at.text = may_move ? skip(at, &syntax) : at.text;
        const struct place from = at;
        enum outcome outcome = compare(&at, &syntax);
        size_t amount = (size_t)(at.pattern - from.pattern + (at.text - from.text)) +
                        (size_t)(from.text - before) / DBR_WORK_SCAN;
        if (dbr_work_must_stop(work, amount)) {
            return STOPPED;
        }
        if (outcome == DIFFERS && may_move) {
            at = (struct place){from.pattern, from.text + dbr_character_size(from.text)};
        } else if (outcome != HAS_MANY) {
            return outcome;
        } else if (*at.pattern == '\0') {
            return MATCHES;
        }
        may_move = true;
    }
}

static void answer(sqlite3_context *context, enum outcome outcome)
{
    if (outcome == STOPPED) {
        sqlite3_result_error_code(context, SQLITE_INTERRUPT);
    } else {
        sqlite3_result_int(context, outcome == MATCHES);
    }
}

void dbr_wildcards_glob(sqlite3_context *context, struct dbr_work *work,
                        const char *pattern, const char *text)
{
    const struct place at = {(const uint8_t *)pattern, (const uint8_t *)text};
    answer(context, match(at, (struct syntax){'*', '?', '[', 0}, work));
}

/* ---- Indexes ----------------------------------------------------------------------- */

/* The planner searches an index for the prefix of a pattern only if the function has a
 * certain flag, and no call of SQLite sets it. So this uses two private structs: a
 * context has its function as the second pointer, and that begins as below. If other
 * values are there, nothing is written. The results then stay right, and the test of the
 * plans fails. */
struct function_head {
    int16_t n_args;
    uint32_t flags;
    const void *user_data;
};

enum { USES_INDEX = 0x4, KEEPS_CASE = 0x8 };

static void tell_planner(sqlite3_context *context, const struct dbr_wildcards *wildcards)
{
    struct function_head *pointers[2];
    memcpy((void *)pointers, context, sizeof(pointers));
    struct function_head *function = pointers[1];
    if (function->user_data == wildcards &&
        function->flags == (SQLITE_UTF8 | SQLITE_DETERMINISTIC)) {
        function->flags |= USES_INDEX | (wildcards->set != 0 ? KEEPS_CASE : 0);
    }
}

/* ---- The functions ----------------------------------------------------------------- */

/* False: the result is NULL, or an error. */
static bool read_escape(uint32_t *out, sqlite3_context *context, sqlite3_value *value)
{
    const uint8_t *text = sqlite3_value_text(value);
    if (text == NULL) {
        return false;
    }
    *out = dbr_character_take(&text);
    if (*out == 0 || *text != '\0') {
        sqlite3_result_error(context, "ESCAPE expression must be a single character", -1);
        return false;
    }
    return true;
}

static void call(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    const struct dbr_wildcards *w = sqlite3_user_data(context);
    struct syntax syntax = {w->many, w->one, w->set, 0};
    if (w->is_new) {
        tell_planner(context, w);
    } else if (w->skips_blobs && (sqlite3_value_type(argv[0]) == SQLITE_BLOB ||
                                  sqlite3_value_type(argv[1]) == SQLITE_BLOB)) {
        sqlite3_result_int(context, 0);
    } else if (sqlite3_value_bytes(argv[0]) > DBR_WILDCARDS_MAX_PATTERN) {
        sqlite3_result_error(context, "LIKE or GLOB pattern too complex", -1);
    } else if (argc == 2 || read_escape(&syntax.escape, context, argv[2])) {
        struct place at = {sqlite3_value_text(argv[0]), sqlite3_value_text(argv[1])};
        if (at.pattern != NULL && at.text != NULL) {
            answer(context, match(at, syntax, w->work));
        }
    }
}

int dbr_wildcards_add(struct dbr_wildcards out[2], sqlite3 *sql, struct dbr_work *work)
{
    bool skips_blobs = dbr_sqlite_has_option(sql, "LIKE_DOESNT_MATCH_BLOBS");
    out[0] = (struct dbr_wildcards){'*', '?', '[', skips_blobs, false, work};
    out[1] = (struct dbr_wildcards){'%', '_', 0, skips_blobs, false, work};
    int rc = sqlite3_create_function(sql, "glob", 2, FLAGS, &out[0], call, NULL, NULL);
    for (int n = 2; rc == SQLITE_OK && n <= 3; n++) {
        rc = sqlite3_create_function(sql, "like", n, FLAGS, &out[1], call, NULL, NULL);
    }
    return rc;
}

int dbr_wildcards_use_indexes(struct dbr_wildcards both[2], sqlite3 *sql)
{
    both[0].is_new = both[1].is_new = true;
    int rc = sqlite3_exec(sql, "SELECT glob(0, 0), like(0, 0), like(0, 0, 0)", NULL, NULL,
                          NULL);
    both[0].is_new = both[1].is_new = false;
    return rc;
}
