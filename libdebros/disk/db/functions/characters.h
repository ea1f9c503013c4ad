/* The characters of a text that ends with a 0, as SQLite's functions see them. They
 * accept any bytes. */
#ifndef DBR_DB_FUNCTIONS_CHARACTERS_H
#define DBR_DB_FUNCTIONS_CHARACTERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

static inline bool dbr_character_continues(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* Bytes of the first one. */
static inline size_t dbr_character_size(const void *text)
{
    const uint8_t *bytes = text;
    size_t size = 1;
    while (bytes[0] >= 0xc0 && dbr_character_continues(bytes[size])) {
        size++;
    }
    return size;
}

/* The code of the first one. *text moves behind it. */
static inline uint32_t dbr_character_take(const uint8_t **text)
{
    uint32_t code = *(*text)++;
    if (code < 0xc0) {
        return code;
    }
    code &= 0x3f;
    for (uint32_t bit = 0x20; (code & bit) != 0; bit >>= 1) {
        code ^= bit;
    }
    for (; dbr_character_continues(**text); ++*text) {
        code = code << 6 | (**text & 0x3fU);
    }
    bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
    return code < 0x80 || is_surrogate || code == 0xfffe || code == 0xffff ? 0xfffd
                                                                           : code;
}

#endif
