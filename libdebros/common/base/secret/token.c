#include "base/secret/token.h"

#include <stdbool.h>
#include <string.h>

#define PREFIX_LEN (sizeof(DBR_HTTP_TOKEN_PREFIX) - 1)
/* No name has so many letters in a row, and few have half as many. */
#define LONG_PIECE 24u
/* The bytes between two pieces, such as a line break and "> ". */
#define GAP_MAX 4u
/* A token that has so many characters is complete: other words follow it. */
#define COMPLETE (DBR_HTTP_TOKEN_CHARS - 3)

/* Letters and digits in a row. */
struct piece {
    const char *end;
    size_t len;
    size_t foreign; /* digits that base32 does not have, and letters in the rarer case */
    size_t mixes;   /* digits of base32 that a letter follows: they are rare in names */
    bool has_digit;
    bool is_hex;
};

static bool is_between(char c, char first, char last)
{
    return c >= first && c <= last;
}

static bool is_letter(char c)
{
    return is_between(c, 'a', 'z') || is_between(c, 'A', 'Z');
}

static bool is_in_piece(char c)
{
    return is_letter(c) || is_between(c, '0', '9');
}

static struct piece read_piece(const char *text)
{
    struct piece piece = {.end = text, .is_hex = true};
    size_t upper = 0;
    size_t lower = 0;
    for (; is_in_piece(*piece.end); piece.end++, piece.len++) {
        char c = *piece.end;
        upper += is_between(c, 'A', 'Z');
        lower += is_between(c, 'a', 'z');
        piece.foreign += !is_letter(c) && !is_between(c, '2', '7');
        piece.mixes += is_between(c, '2', '7') && is_letter(piece.end[1]);
        piece.has_digit |= !is_letter(c);
        piece.is_hex &= !is_between(c, 'g', 'z') && !is_between(c, 'G', 'Z');
    }
    piece.foreign += upper < lower ? upper : lower;
    return piece;
}

/* The start of the next piece; NULL: the text ends, or the gap is that of a name. */
static const char *next_piece(size_t *underscores, const char *text)
{
    for (size_t gap = 0; !is_in_piece(*text); gap++, text++) {
        *underscores += *text == '_';
        if (*text == '\0' || gap == GAP_MAX || *underscores > 1) {
            return NULL;
        }
    }
    return text;
}

/* White space or a wrong character can have split a token into pieces. */
const char *dbr_secret_token_end(const char *body)
{
    const char *end = NULL;
    size_t underscores = 0;
    size_t total = 0;
    size_t longest = 0;
    size_t mixes = 0;
    bool is_split_once = false;
    const char *at = next_piece(&underscores, body);
    for (size_t n = 0; at != NULL && total < COMPLETE; n++) {
        struct piece piece = read_piece(at);
        if (piece.foreign > (piece.len < LONG_PIECE ? 1 : piece.len / 8)) {
            break;
        }
        total += piece.len;
        bool completes = n <= 2 && total + 1 >= DBR_HTTP_TOKEN_CHARS &&
                         total <= DBR_HTTP_TOKEN_CHARS + 1;
        if (n == 0 || piece.has_digit || completes || piece.len >= LONG_PIECE) {
            end = piece.end;
            longest = piece.len > longest ? piece.len : longest;
            mixes += piece.mixes;
            is_split_once = n == 1 && completes;
        }
        at = next_piece(&underscores, piece.end);
    }
    bool is_random =
        longest >= LONG_PIECE || mixes >= (longest >= LONG_PIECE / 2 ? 1 : 2);
    return is_random || is_split_once ? end : NULL;
}

static bool has_prefix(const char *text)
{
    return strncmp(text, DBR_HTTP_TOKEN_PREFIX, PREFIX_LEN) == 0 ||
           strncmp(text, "DBT_", PREFIX_LEN) == 0;
}

/* A rest of the prefix can stick to it. */
static bool is_without_prefix(const struct piece *piece)
{
    return piece->len >= DBR_HTTP_TOKEN_CHARS &&
           piece->len <= DBR_HTTP_TOKEN_CHARS + PREFIX_LEN && piece->foreign == 0 &&
           piece->mixes > 0 && !piece->is_hex;
}

const char *dbr_secret_token_find(const char **end, const char *text, size_t min_len)
{
    const size_t letters = PREFIX_LEN - 1;
    for (const char *at = text; *at != '\0';) {
        struct piece piece = read_piece(at);
        if (is_without_prefix(&piece)) {
            *end = piece.end;
            return at;
        }
        /* With "(" behind the prefix, it is hidden already. */
        if (piece.len >= letters && has_prefix(piece.end - letters) &&
            strncmp(piece.end + 1, "(not ", strlen("(not ")) != 0) {
            const char *body = piece.end + 1;
            *end = dbr_secret_token_end(body);
            if (*end != NULL && (size_t)(*end - body) >= min_len) {
                return body;
            }
        }
        at = piece.len > 0 ? piece.end : at + 1;
    }
    return NULL;
}
