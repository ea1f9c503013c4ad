#include "command/redact.h"

#include <stdint.h>
#include <string.h>

#include "base/check.h"
#include "base/reader.h"
#include "base/text.h"
#include "command/token.h"

#define DOTS "..."
#define ROOM (DBR_REDACT_MAX - (sizeof(DOTS) - 1))

struct scan {
    struct dbr_reader in;
    debros_bytes last; /* the two tokens before this one */
    debros_bytes before_last;
};

/* 0 behind the end. */
static uint8_t peek(const struct dbr_reader *in, size_t ahead)
{
    struct dbr_reader copy = *in;
    (void)dbr_reader_bytes(&copy, ahead);
    return dbr_reader_u8(&copy);
}

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static bool is_word(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) || c == '_' ||
           c == '$' || c >= 0x80;
}

/* ---- Tokens; one without an end reaches to the end of the input -------------------- */

/* Skips blanks, control characters and comments. False: there were none. */
static bool skip_blanks(struct dbr_reader *in)
{
    size_t left = dbr_reader_left(in);
    while (dbr_reader_left(in) > 0) {
        uint8_t c = peek(in, 0);
        if (c <= ' ' || c == 0x7f) {
            (void)dbr_reader_u8(in);
        } else if (c == '-' && peek(in, 1) == '-') {
            (void)dbr_reader_until(in, '\n');
        } else if (c == '/' && peek(in, 1) == '*') {
            (void)dbr_reader_bytes(in, 2);
            do {
                (void)dbr_reader_until(in, '*');
            } while (dbr_reader_left(in) > 0 && peek(in, 0) != '/');
            (void)dbr_reader_u8(in);
        } else {
            break;
        }
    }
    return dbr_reader_left(in) < left;
}

static void skip_quoted(struct dbr_reader *in)
{
    uint8_t quote = peek(in, 0);
    do {
        (void)dbr_reader_u8(in);
        (void)dbr_reader_until(in, quote == '[' ? ']' : quote);
    } while (quote != '[' && peek(in, 0) == quote);
}

static void skip_number(struct dbr_reader *in)
{
    uint8_t last = 0;
    for (;;) {
        uint8_t c = peek(in, 0);
        bool is_exponent = (c == '+' || c == '-') && (last == 'e' || last == 'E') &&
                           is_digit(peek(in, 1));
        if (!is_word(c) && c != '.' && !is_exponent) {
            return;
        }
        last = dbr_reader_u8(in);
    }
}

static bool is_keyword(debros_bytes token, const char *word)
{
    struct dbr_sql_token t = {DBR_TOKEN_WORD, (const char *)token.data, token.len};
    return token.len > 0 && dbr_sql_token_is(t, word);
}

/* Of the word in double quotes that was just read. */
static bool must_be_name(const struct scan *s)
{
    static const char *const words[] = {"FROM", "JOIN",    "INTO", "UPDATE", "TABLE",
                                        "VIEW", "TRIGGER", "SET",  "INDEX",  "."};
    for (size_t i = 0; i < DBR_COUNT(words); i++) {
        if (is_keyword(s->last, words[i])) {
            return !is_keyword(s->before_last, "DISTINCT"); /* IS DISTINCT FROM */
        }
    }
    return peek(&s->in, 0) == '.';
}

/* Reads one token, and returns what stands for it. */
static debros_bytes next_token(struct scan *s)
{
    struct dbr_reader start = s->in;
    uint8_t c = peek(&s->in, 0);
    bool is_literal = false;
    if ((c == 'x' || c == 'X') && peek(&s->in, 1) == '\'') {
        (void)dbr_reader_u8(&s->in);
        c = '\'';
    }
    if (c == '\'' || c == '"' || c == '`' || c == '[') {
        skip_quoted(&s->in);
        is_literal = c == '\'' || (c == '"' && !must_be_name(s));
    } else if (is_digit(c) || (c == '.' && is_digit(peek(&s->in, 1)))) {
        skip_number(&s->in);
        is_literal = true;
    } else {
        do {
            (void)dbr_reader_u8(&s->in);
        } while ((is_word(c) && is_word(peek(&s->in, 0))) ||
                 (c == '?' && is_digit(peek(&s->in, 0))));
    }
    s->before_last = s->last;
    s->last = dbr_reader_bytes(&start, dbr_reader_left(&start) - dbr_reader_left(&s->in));
    return is_literal ? dbr_bytes_str("?") : s->last;
}

/* ---- The result -------------------------------------------------------------------- */

/* False: it did not fit whole. */
static bool put(struct dbr_redacted *out, debros_bytes bytes)
{
    size_t n = bytes.len < ROOM - out->len ? bytes.len : ROOM - out->len;
    while (n > 0 && n < bytes.len && (bytes.data[n] & 0xc0) == 0x80) {
        n--; /* not inside a character */
    }
    for (size_t i = 0; i < n; i++) {
        out->text[out->len++] = (char)(bytes.data[i] != 0 ? bytes.data[i] : ' ');
    }
    return n == bytes.len;
}

void dbr_redact(struct dbr_redacted *out, debros_bytes sql)
{
    if (out->is_cut) {
        return;
    }
    size_t left = DBR_REDACT_READ - out->n_read;
    size_t len = sql.len < left ? sql.len : left;
    struct scan s = {0};
    bool fits = true;
    dbr_reader_init(&s.in, dbr_bytes(sql.data, len));
    out->n_read += len;
    (void)skip_blanks(&s.in);
    const char *gap = "";
    if (out->len > 0) {
        gap = out->text[out->len - 1] == ';' ? " " : "; ";
    }
    while (fits && dbr_reader_left(&s.in) > 0) {
        fits = put(out, dbr_bytes_str(gap)) && put(out, next_token(&s));
        gap = skip_blanks(&s.in) ? " " : "";
    }
    out->is_cut = !fits || len < sql.len;
    if (out->is_cut) {
        memcpy(&out->text[out->len], DOTS, sizeof(DOTS) - 1);
        out->len += sizeof(DOTS) - 1;
    }
    out->text[out->len] = '\0';
    dbr_text_clean(out->text);
}
