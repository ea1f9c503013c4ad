#include "db/functions/regexp.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdarg.h>
#include <string.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "base/text.h"

/* A match is one step for SQLite, and PCRE2's limit of steps begins again at each place
 * in the text. So PCRE2 calls back before each item of the pattern. The work of an item
 * is at most its length, as of a class, times the rest of the text. */
#define WORK_BETWEEN_LOOKS (UINT64_C(1) << 22)
#define MIN_ITEM_WORK      1024u
#define MAX_ITEM_WORK      (UINT64_C(1) << 32)

#define OPTIONS                                                                          \
    (PCRE2_UTF | PCRE2_UCP | PCRE2_ALT_CIRCUMFLEX | PCRE2_NEVER_BACKSLASH_C |            \
     PCRE2_AUTO_CALLOUT)

struct pattern {
    char *text;
    size_t len;
    pcre2_code *code; /* NULL: the place is free */
    uint64_t used;
};

/* A connection's. The contexts are made for the first call. */
struct matcher {
    struct dbr_regexp_progress progress;
    pcre2_general_context *memory;
    pcre2_compile_context *compiling;
    pcre2_match_context *matching;
    struct pattern cache[DBR_REGEXP_CACHED];
    uint64_t uses;
    uint64_t work; /* since the last look at the deadline */
};

/* ---- From Python's syntax to that of PCRE2 ----------------------------------------- */

/* These return the bytes that they have read. The pattern ends with a 0. */
static size_t add_escape(struct dbr_buf *out, const char *at, size_t left)
{
    size_t digits = at[1] == 'u' ? 4 : at[1] == 'U' ? 8 : 0;
    if (digits > 0 && strspn(at + 2, "0123456789abcdefABCDEF") >= digits) {
        dbr_buf_printf(out, "\\x{%.*s}", (int)digits, at + 2);
        return 2 + digits;
    }
    if (at[1] == 'Z' || at[1] == 'v') {
        dbr_buf_str(out, at[1] == 'Z' ? "\\z" : "\\x0b");
        return 2;
    }
    size_t len = left < 2 ? left : 2;
    dbr_buf_add(out, at, len);
    return len;
}

/* A ']' at the start of a class does not end it. */
static size_t add_class_start(struct dbr_buf *out, const char *at)
{
    size_t len = at[1] == '^' ? 2 : 1;
    len += at[len] == ']' ? 1 : 0;
    dbr_buf_add(out, at, len);
    return len;
}

/* {,3} */
static bool lacks_minimum(const char *at)
{
    return at[0] == '{' && at[1] == ',' && at[2 + strspn(at + 2, "0123456789")] == '}';
}

/* Rewrites what PCRE2 does not know, or would understand in another way. */
static void translate(struct dbr_buf *out, const char *pattern, size_t len)
{
    bool is_in_class = false;
    for (size_t i = 0; i < len;) {
        const char *at = pattern + i;
        if (*at == '\\') {
            i += add_escape(out, at, len - i);
        } else if (*at == '[' && !is_in_class) {
            i += add_class_start(out, at);
            is_in_class = true;
        } else {
            dbr_buf_add(out, at, 1);
            dbr_buf_str(out, !is_in_class && lacks_minimum(at) ? "0" : "");
            is_in_class = is_in_class && *at != ']';
            i++;
        }
    }
    dbr_buf_u8(out, 0);
}

/* ---- Matching ---------------------------------------------------------------------- */

static bool must_stop(struct matcher *m, uint64_t work)
{
    m->work += work;
    if (m->work < WORK_BETWEEN_LOOKS) {
        return false;
    }
    m->work = 0;
    return m->progress.call != NULL && m->progress.call(m->progress.data) != 0;
}

static int before_item(pcre2_callout_block *block, void *data)
{
    uint64_t work = (uint64_t)block->next_item_length *
                    (block->subject_length - block->current_position);
    return work > MAX_ITEM_WORK                    ? PCRE2_ERROR_MATCHLIMIT
           : must_stop(data, MIN_ITEM_WORK + work) ? PCRE2_ERROR_CALLOUT
                                                   : 0;
}

/* With SQLite's allocator, it counts as memory of the statement. */
static void *allocate(size_t size, void *data)
{
    (void)data;
    return sqlite3_malloc64(size);
}

static void release(void *memory, void *data)
{
    (void)data;
    sqlite3_free(memory);
}

static bool make_contexts(struct matcher *m)
{
    if (m->memory == NULL) {
        m->memory = pcre2_general_context_create(allocate, release, NULL);
    }
    if (m->memory != NULL && m->compiling == NULL) {
        m->compiling = pcre2_compile_context_create(m->memory);
    }
    if (m->compiling != NULL && m->matching == NULL) {
        m->matching = pcre2_match_context_create(m->memory);
    }
    if (m->matching == NULL) {
        return false;
    }
    (void)pcre2_set_newline(m->compiling, PCRE2_NEWLINE_LF);
    (void)pcre2_set_match_limit(m->matching, DBR_REGEXP_MAX_STEPS);
    (void)pcre2_set_heap_limit(m->matching, DBR_REGEXP_MAX_MIB * 1024);
    (void)pcre2_set_callout(m->matching, before_item, m);
    return true;
}

#ifdef __GNUC__
__attribute__((format(printf, 2, 3)))
#endif
static void fail(sqlite3_context *context, const char *format, ...)
{
    char text[320];
    va_list args;
    va_start(args, format);
    dbr_text_format(text, sizeof(text), format, args);
    va_end(args);
    dbr_text_clean(text);
    sqlite3_result_error(context, text, -1);
}

/* `code` is PCRE2's: positive from compiling, negative from matching. */
static void report(sqlite3_context *context, const char *pattern, int code)
{
    PCRE2_UCHAR words[128] = "";
    bool is_limit = code == PCRE2_ERROR_MATCHLIMIT || code == PCRE2_ERROR_HEAPLIMIT ||
                    code == PCRE2_ERROR_DEPTHLIMIT;
    if (code == PCRE2_ERROR_NOMEMORY || code == PCRE2_ERROR_HEAP_FAILED) {
        sqlite3_result_error_nomem(context);
    } else if (code == PCRE2_ERROR_CALLOUT) {
        sqlite3_result_error_code(context, SQLITE_INTERRUPT);
    } else {
        (void)pcre2_get_error_message(code, words, sizeof(words));
        fail(context, "REGEXP '%.80s': %s%s", pattern, (const char *)words,
             is_limit ? ": use a simpler pattern, or a shorter text" : "");
    }
}

static void forget(struct pattern *pattern)
{
    pcre2_code_free(pattern->code);
    dbr_free(pattern->text);
    *pattern = (struct pattern){0};
}

/* 0 or PCRE2's code. */
static int compile(struct pattern *out, struct matcher *m, const char *text, size_t len)
{
    struct dbr_buf translated = {0};
    int code = PCRE2_ERROR_NOMEMORY;
    PCRE2_SIZE offset = 0;
    if (must_stop(m, WORK_BETWEEN_LOOKS)) {
        return PCRE2_ERROR_CALLOUT;
    }
    forget(out);
    translate(&translated, text, len);
    out->text = dbr_memdup(text, len + 1);
    out->len = len;
    if (!translated.failed && out->text != NULL && make_contexts(m)) {
        out->code = pcre2_compile(translated.data, translated.len - 1, OPTIONS, &code,
                                  &offset, m->compiling);
    }
    dbr_buf_finish(&translated);
    return out->code == NULL ? code : 0;
}

/* From the cache, or in the place of the least recently used. 0 or PCRE2's code. */
static int find(struct pattern **out, struct matcher *m, const char *text, size_t len)
{
    *out = &m->cache[0];
    for (size_t i = 0; i < DBR_REGEXP_CACHED; i++) {
        struct pattern *p = &m->cache[i];
        if (p->code != NULL && p->len == len && memcmp(p->text, text, len) == 0) {
            *out = p;
            return 0;
        }
        *out = p->used < (*out)->used ? p : *out;
    }
    return compile(*out, m, text, len);
}

/* PCRE2's code. The match data keeps the memory of backtracking, so it is not kept. */
static int match(struct matcher *m, struct pattern *pattern, debros_bytes text)
{
    pattern->used = ++m->uses;
    if (must_stop(m, text.len)) { /* PCRE2 checks and searches it without an item */
        return PCRE2_ERROR_CALLOUT;
    }
    pcre2_match_data *data = pcre2_match_data_create(1, m->memory);
    if (data == NULL) {
        return PCRE2_ERROR_NOMEMORY;
    }
    int code = pcre2_match(pattern->code, text.data, text.len, 0, 0, data, m->matching);
    pcre2_match_data_free(data);
    return code;
}

static void regexp(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    struct matcher *m = sqlite3_user_data(context);
    if (sqlite3_value_type(argv[0]) == SQLITE_NULL ||
        sqlite3_value_type(argv[1]) == SQLITE_NULL) {
        return;
    }
    const char *source = (const char *)sqlite3_value_text(argv[0]);
    const unsigned char *text = sqlite3_value_text(argv[1]);
    size_t len = (size_t)sqlite3_value_bytes(argv[0]);
    if (source == NULL || text == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    if (len > DBR_REGEXP_MAX_PATTERN) {
        fail(context, "REGEXP: the pattern has %zu bytes, and may have %u", len,
             DBR_REGEXP_MAX_PATTERN);
        return;
    }
    struct pattern *pattern = NULL;
    int code = find(&pattern, m, source, len);
    if (code != 0) {
        report(context, source, code);
        return;
    }
    code = match(m, pattern, dbr_bytes(text, (size_t)sqlite3_value_bytes(argv[1])));
    if (code >= 0 || code == PCRE2_ERROR_NOMATCH) {
        sqlite3_result_int(context, code >= 0);
    } else {
        report(context, source, code);
    }
}

static void destroy(void *data)
{
    struct matcher *m = data;
    for (size_t i = 0; i < DBR_REGEXP_CACHED; i++) {
        forget(&m->cache[i]);
    }
    pcre2_match_context_free(m->matching);
    pcre2_compile_context_free(m->compiling);
    pcre2_general_context_free(m->memory);
    dbr_free(m);
}

int dbr_regexp_switch(sqlite3 *sql, const struct dbr_regexp_progress *progress,
                      bool is_on)
{
    int flags =
        SQLITE_UTF8 | SQLITE_INNOCUOUS | (progress == NULL ? SQLITE_DETERMINISTIC : 0);
    if (!is_on) {
        return sqlite3_create_function(sql, "regexp", 2, flags, NULL, NULL, NULL, NULL);
    }
    struct matcher *m = dbr_calloc(1, sizeof(*m));
    if (m == NULL) {
        return SQLITE_NOMEM;
    }
    if (progress != NULL) {
        m->progress = *progress;
    }
    /* SQLite calls destroy() also if this fails. */
    return sqlite3_create_function_v2(sql, "regexp", 2, flags, m, regexp, NULL, NULL,
                                      destroy);
}
