#include "base/secret/secret.h"

#include <string.h>

#include "base/check.h"
#include "base/secret/token.h"

#define HIDDEN     "(not shown)"
#define HIDDEN_LEN (sizeof(HIDDEN) - 1)
/* The text of every key begins like this. Other texts with its prefix are file names. */
#define KEY_START     DBR_KEY_PREFIX "CAESQ"
#define KEY_FILE_SIZE 68u
#define PEER_ID_START "12D3KooW"
/* A random word of this length is a secret that has lost its prefix. Peer ids are
 * shorter; the lines of a mail are longer. */
#define NAMELESS_MIN 60u
/* A shorter name is that of a file, such as debros-key-WebServer1. */
#define SECRET_NAME_MIN 48u
/* So many ordinary words in a row end a secret that white space has split. */
#define WORDS_AFTER 3u

/* ---- White space ---- */

/* The bytes of the white space at `text`; 0: there is none. Mail programs, browsers and
 * editors also add spaces and invisible characters of Unicode. */
static size_t space_size(const char *text)
{
    static const char *const wide[] = {
        "\xc2\x85",     "\xc2\xa0",     "\xc2\xad",     "\xe2\x80\xa8", "\xe2\x80\xa9",
        "\xe2\x80\xaf", "\xe2\x81\x9f", "\xe2\x81\xa0", "\xe3\x80\x80", "\xef\xbb\xbf"};
    const uint8_t *c = (const uint8_t *)text;
    if (c[0] < 0x80) {
        return c[0] == ' ' || (c[0] >= '\t' && c[0] <= '\r');
    }
    if (c[0] == 0xe2 && c[1] == 0x80 && c[2] >= 0x80 && c[2] <= 0x8f) {
        return 3; /* U+2000 to U+200F */
    }
    for (size_t i = 0; i < DBR_COUNT(wide); i++) {
        if (strncmp(text, wide[i], strlen(wide[i])) == 0) {
            return strlen(wide[i]);
        }
    }
    return 0;
}

static const char *skip_space(const char *text)
{
    for (size_t n; (n = space_size(text)) > 0;) {
        text += n;
    }
    return text;
}

size_t dbr_secret_strip(char *out, const char *text)
{
    size_t len = 0;
    while (*(text = skip_space(text)) != '\0') {
        out[len++] = *text++;
    }
    out[len] = '\0';
    return len;
}

/* The text behind `prefix`; NULL: it begins in another way. */
static const char *behind(const char *text, const char *prefix)
{
    for (; *prefix != '\0'; prefix++, text++) {
        text = skip_space(text);
        if (*text != *prefix) {
            return NULL;
        }
    }
    return text;
}

static bool is_http_token(const char *text)
{
    const char *body = behind(text, DBR_HTTP_TOKEN_PREFIX);
    const char *end = body != NULL ? dbr_secret_token_end(body) : NULL;
    return end != NULL && (size_t)(end - body) >= HIDDEN_LEN;
}

enum debros_secret debros_secret_kind(const char *text)
{
    return behind(text, DBR_INVITE_PREFIX) != NULL ? DEBROS_SECRET_JOIN_TOKEN
           : behind(text, DBR_CODE_PREFIX) != NULL ? DEBROS_SECRET_ACCESS_CODE
           : behind(text, KEY_START) != NULL       ? DEBROS_SECRET_KEY
           : is_http_token(text)                   ? DEBROS_SECRET_HTTP_TOKEN
                                                   : DEBROS_SECRET_NONE;
}

/* ---- Secrets in messages ---- */

/* Characters of base64url in a row. */
struct word {
    const char *end;
    size_t len;
    size_t upper; /* without the first character */
    size_t lower;
    size_t initials; /* those of `upper` that a small letter follows */
    size_t digits;
    bool has_peer_id;
};

static bool is_in_word(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           c == '-' || c == '_';
}

static struct word read_word(const char *text)
{
    struct word word = {.end = text};
    for (; is_in_word(*word.end); word.end++, word.len++) {
        char c = *word.end;
        bool is_upper = word.len > 0 && c >= 'A' && c <= 'Z';
        word.upper += is_upper;
        word.initials += is_upper && word.end[1] >= 'a' && word.end[1] <= 'z';
        word.lower += c >= 'a' && c <= 'z';
        word.digits += c >= '0' && c <= '9';
        word.has_peer_id |=
            c == '1' && strncmp(word.end, PEER_ID_START, strlen(PEER_ID_START)) == 0;
    }
    return word;
}

/* The end of the secret that continues at `text`. A line break or a wrong character can
 * have split it into several words. */
static const char *end_of_secret(const char *text)
{
    const char *end = text;
    for (unsigned ordinary = 0; ordinary < WORDS_AFTER && *text != '\0';) {
        struct word word = read_word(text);
        if (word.len == 0) {
            text++;
        } else if (word.has_peer_id) {
            break;
        } else if (word.upper > 0) {
            end = text = word.end;
            ordinary = 0;
        } else {
            text = word.end;
            ordinary++;
        }
    }
    return end;
}

static const char *behind_a_prefix(const char *text)
{
    static const char *const prefixes[] = {DBR_INVITE_PREFIX, DBR_CODE_PREFIX,
                                           DBR_KEY_PREFIX};
    const char *body = NULL;
    for (size_t i = 0; *text == 'd' && body == NULL && i < DBR_COUNT(prefixes); i++) {
        body = behind(text, prefixes[i]);
    }
    return body;
}

/* Whether a secret follows a prefix, and not the rest of a name: debros-code-review. */
static bool is_body(const char *text)
{
    for (size_t i = 0; i < HIDDEN_LEN && is_in_word(*(text = skip_space(text))); i++) {
        if (i > 0 && *text >= 'A' && *text <= 'Z') {
            return true;
        }
        text++;
    }
    return false;
}

/* In a name such as OrderLines2024, most capitals are initials; at random, 2 of 5 are. */
static bool is_random(const struct word *word)
{
    return word->len >= NAMELESS_MIN && !word->has_peer_id &&
           word->upper >= word->len / 6 && word->lower >= word->len / 6 &&
           word->digits >= 2 && 4 * word->initials <= 3 * word->upper;
}

/* Whether a long word begins with the rest of a prefix. Then chance must not decide. */
static bool has_cut_prefix(const struct word *word)
{
    static const struct {
        const char *text;
        size_t max_lost;
    } starts[] = {{DBR_INVITE_PREFIX, sizeof("debros") - 1},
                  {DBR_CODE_PREFIX, sizeof("debros") - 1},
                  {KEY_START, sizeof(DBR_KEY_PREFIX) - 1}};
    if (word->len < NAMELESS_MIN || word->upper < 2 || word->has_peer_id) {
        return false;
    }
    for (size_t i = 0; i < DBR_COUNT(starts); i++) {
        for (size_t lost = 1; lost <= starts[i].max_lost; lost++) {
            if (behind(word->end - word->len, starts[i].text + lost) != NULL) {
                return true;
            }
        }
    }
    return false;
}

/* Finds the first secret: at least HIDDEN_LEN bytes, without the prefix. Returns its
 * start, or NULL. */
static const char *find(const char **end, const char *text)
{
    const char *nameless = NULL; /* this word, if no prefix is found in it */
    struct word word = {.end = text};
    for (const char *at = text;; at++) {
        if (at >= word.end) {
            if (nameless != NULL || *at == '\0') {
                *end = end_of_secret(word.end);
                return nameless;
            }
            word = read_word(at);
            nameless = is_random(&word) || has_cut_prefix(&word) ? at : NULL;
        }
        const char *body = behind_a_prefix(at);
        *end = at;
        if (body != NULL && is_body(body)) {
            *end = end_of_secret(read_word(body).end);
        } else if (*at == DBR_KEY_FILE_START[0] &&
                   strncmp(at, DBR_KEY_FILE_START, strlen(DBR_KEY_FILE_START)) == 0) {
            for (body = at; **end != '\0' && *end < at + KEY_FILE_SIZE;) {
                ++*end;
            }
        }
        if (*end > at && (size_t)(*end - body) >= HIDDEN_LEN) {
            bool follows_another = nameless != NULL && at - nameless >= NAMELESS_MIN / 2;
            return follows_another ? nameless : body;
        }
    }
}

static const char *find_token(const char **end, const char *text)
{
    return dbr_secret_token_find(end, text, HIDDEN_LEN);
}

bool dbr_secret_has_token(const char *text)
{
    const char *end;
    return find_token(&end, text) != NULL;
}

bool dbr_secret_is_in(const char *text)
{
    const char *end;
    return find(&end, text) != NULL || dbr_secret_has_token(text);
}

#ifdef _WIN32
#define PATH_MARKS "/.\\"
#else
#define PATH_MARKS "/."
#endif

bool dbr_secret_is_name(const char *name)
{
    const char *end;
    bool is_one_word = strpbrk(name, PATH_MARKS) == NULL;
    return strncmp(name, DBR_KEY_FILE_START, strlen(DBR_KEY_FILE_START)) == 0 ||
           (is_one_word && strlen(name) >= SECRET_NAME_MIN && find(&end, name) != NULL) ||
           (is_one_word && strlen(name) >= DBR_HTTP_TOKEN_CHARS && is_http_token(name));
}

static void hide(char *text, const char *(*find_next)(const char **, const char *))
{
    const char *start, *end, *rest = text;
    char *out = text;
    while ((start = find_next(&end, rest)) != NULL) {
        memmove(out, rest, (size_t)(start - rest));
        out += start - rest;
        memcpy(out, HIDDEN, HIDDEN_LEN);
        out += HIDDEN_LEN;
        rest = end;
    }
    if (out != rest) {
        memmove(out, rest, strlen(rest) + 1);
    }
}

void debros_hide_secrets(char *text)
{
    hide(text, find);
    hide(text, find_token);
}
