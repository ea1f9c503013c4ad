#include "multibase.h"

#include "base/check.h"
#include "base58.h"

static const char alphabet32[] = "abcdefghijklmnopqrstuvwxyz234567";
static const char alphabet64[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/* Each letter encodes `bits` bits. */
static int encode(char *out, size_t cap, debros_bytes data, const char *alphabet,
                  uint32_t bits)
{
    uint32_t mask = (1u << bits) - 1;
    uint32_t held = 0; /* bits that were not written yet; older bits above them */
    uint32_t n_held = 0;
    size_t len = 0;
    if (data.len >= cap || (data.len * 8 + bits - 1) / bits >= cap) {
        return DEBROS_ELIMIT;
    }
    for (size_t i = 0; i < data.len; i++) {
        held = held << 8 | data.data[i];
        n_held += 8;
        while (n_held >= bits) {
            n_held -= bits;
            out[len++] = alphabet[held >> n_held & mask];
        }
    }
    if (n_held > 0) {
        out[len++] = alphabet[held << (bits - n_held) & mask];
    }
    out[len] = '\0';
    return (int)len;
}

static int decode(uint8_t *out, size_t cap, const char *text, size_t len,
                  const char *alphabet, uint32_t bits)
{
    uint32_t held = 0;
    uint32_t n_held = 0;
    size_t n = 0;
    for (size_t i = 0; i < len; i++) {
        const char *letter = memchr(alphabet, text[i], (size_t)1 << bits);
        if (letter == NULL) {
            return DEBROS_EINVAL;
        }
        held = held << bits | (uint32_t)(letter - alphabet);
        n_held += bits;
        if (n_held >= 8) {
            if (n == cap) {
                return DEBROS_ELIMIT;
            }
            n_held -= 8;
            out[n++] = (uint8_t)(held >> n_held);
        }
    }
    uint32_t rest = held & ((1u << n_held) - 1);
    return n_held >= bits || rest != 0 ? DEBROS_EINVAL : (int)n;
}

int dbr_base32_encode(char *out, size_t cap, debros_bytes data)
{
    return encode(out, cap, data, alphabet32, 5);
}

int dbr_base64url_encode(char *out, size_t cap, debros_bytes data)
{
    return encode(out, cap, data, alphabet64, 6);
}

int dbr_base64url_decode(uint8_t *out, size_t cap, const char *text, size_t len)
{
    return decode(out, cap, text, len, alphabet64, 6);
}

/* ---- Any base ------------------------------------------------------------------ */

#define DIGITS  "0123456789"
#define LOWER   "abcdefghijklmnopqrstuvwxyz"
#define UPPER   "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define HEX32   DIGITS "abcdefghijklmnopqrstuv"
#define HEX32_U DIGITS "ABCDEFGHIJKLMNOPQRSTUV"

void dbr_base64_encode(char *out, debros_bytes data)
{
    size_t size = DBR_BASE64_SIZE(data.len);
    size_t len = (size_t)encode(out, size + 1, data, UPPER LOWER DIGITS "+/", 6);
    memset(out + len, '=', size - len);
    out[size] = '\0';
}

struct base {
    char letter;
    uint8_t bits;  /* in one digit; 0: the text is one large number */
    uint8_t group; /* digits in a group that is filled up with '='; 0: no groups */
    const char *digits;
};

static const struct base bases[] = {
    {'0', 1, 0, "01"},
    {'7', 3, 0, "01234567"},
    {'9', 0, 0, DIGITS},
    {'f', 4, 0, DIGITS "abcdef"},
    {'F', 4, 0, DIGITS "ABCDEF"},
    {'v', 5, 0, HEX32},
    {'V', 5, 0, HEX32_U},
    {'t', 5, 8, HEX32},
    {'T', 5, 8, HEX32_U},
    {'b', 5, 0, alphabet32},
    {'B', 5, 0, UPPER "234567"},
    {'c', 5, 8, alphabet32},
    {'C', 5, 8, UPPER "234567"},
    {'h', 5, 0, "ybndrfg8ejkmcpqxot1uwisza345h769"},
    {'k', 0, 0, DIGITS LOWER},
    {'K', 0, 0, DIGITS UPPER},
    {'z', 0, 0, "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"},
    {'Z', 0, 0, "123456789abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ"},
    {'m', 6, 0, UPPER LOWER DIGITS "+/"},
    {'M', 6, 4, UPPER LOWER DIGITS "+/"},
    {'u', 6, 0, alphabet64},
    {'U', 6, 4, alphabet64},
};

/* The length without the '=' that fill up the last group, or -1. */
static int cut_padding(const char *text, size_t len, uint8_t group)
{
    size_t left = len;
    while (left > 0 && text[left - 1] == '=') {
        left--;
    }
    return len % group == 0 && len - left < group ? (int)left : -1;
}

int dbr_multibase_decode(uint8_t *out, size_t cap, const char *text, size_t len)
{
    for (size_t i = 0; len > 0 && i < DBR_COUNT(bases); i++) {
        const struct base *base = &bases[i];
        if (base->letter != text[0]) {
            continue;
        }
        if (base->bits == 0) {
            return dbr_number_decode(out, cap, text + 1, len - 1, base->digits);
        }
        int n = base->group == 0 ? (int)len - 1
                                 : cut_padding(text + 1, len - 1, base->group);
        return n < 0 ? DEBROS_EINVAL
                     : decode(out, cap, text + 1, (size_t)n, base->digits, base->bits);
    }
    return DEBROS_EINVAL;
}
