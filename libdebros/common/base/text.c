#include "text.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "check.h"

/* The length of the UTF-8 character that begins with `first`; 1 for a byte that begins
 * none. */
static size_t char_size(uint8_t first)
{
    if (first >= 0xf0) {
        return 4;
    }
    if (first >= 0xe0) {
        return 3;
    }
    return first >= 0xc0 ? 2 : 1;
}

/* The length without an incomplete character at the end. */
static size_t whole_chars(const char *text, size_t len)
{
    for (size_t back = 1; back <= 3 && back <= len; back++) {
        uint8_t byte = (uint8_t)text[len - back];
        bool is_continuation = (byte & 0xc0) == 0x80;
        if (!is_continuation) {
            return char_size(byte) > back ? len - back : len;
        }
    }
    return len;
}

size_t dbr_text_format(char *out, size_t cap, const char *format, va_list args)
{
    dbr_assert(cap > 0);
    int n = vsnprintf(out, cap, format, args);
    if (n < 0) {
        out[0] = '\0';
        return 0;
    }
    size_t len = (size_t)n;
    if (len >= cap) {
        len = whole_chars(out, cap - 1);
        out[len] = '\0';
    }
    return len;
}

/* The length of the valid character at `c` (RFC 3629); 0: it is not valid. The range of
 * the second byte excludes overlong forms, surrogates and code points above U+10FFFF. */
static size_t character(const uint8_t *c)
{
    uint8_t low = 0x80, high = 0xbf;
    if (c[0] < 0x80) {
        return 1;
    }
    if (c[0] < 0xc2 || c[0] > 0xf4) {
        return 0;
    }
    size_t size = char_size(c[0]);
    low = c[0] == 0xe0 ? 0xa0 : c[0] == 0xf0 ? 0x90 : low;
    high = c[0] == 0xed ? 0x9f : c[0] == 0xf4 ? 0x8f : high;
    if (c[1] < low || c[1] > high) {
        return 0;
    }
    for (size_t i = 2; i < size; i++) {
        if ((c[i] & 0xc0) != 0x80) { /* the NUL at the end fails this test too */
            return 0;
        }
    }
    return size;
}

bool dbr_text_is_utf8(const char *text, size_t len)
{
    size_t size = 1;
    for (size_t at = 0; size > 0 && at < len; at += size) {
        size = character((const uint8_t *)text + at);
    }
    return size > 0;
}

static bool is_control(const uint8_t *c)
{
    return c[0] < 0x20 || c[0] == 0x7f || (c[0] == 0xc2 && c[1] < 0xa0);
}

void dbr_text_clean(char *text)
{
    uint8_t *c = (uint8_t *)text;
    while (*c != '\0') {
        size_t size = character(c);
        if (size == 0) {
            *c++ = '?';
            continue;
        }
        if (is_control(c)) {
            for (size_t i = 0; i < size; i++) {
                c[i] = ' ';
            }
        }
        c += size;
    }
}

bool dbr_text_is_plain(const void *data, size_t len)
{
    const uint8_t *c = data;
    for (size_t at = 0; at < len;) {
        if (c[at] != 0 && c[at] < 0x80) {
            at++;
        } else if (c[at] != 0 && char_size(c[at]) <= len - at && character(&c[at]) > 0) {
            at += char_size(c[at]);
        } else {
            return false;
        }
    }
    return true;
}
