/* RFC 4648 base32 (lower case) and base64url, both without padding: the multibases 'b'
 * and 'u' without their prefix. */
#ifndef DBR_MULTI_MULTIBASE_H
#define DBR_MULTI_MULTIBASE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* Encoders write text and NUL, and return the length, or DEBROS_ELIMIT (out too small).
 * Decoders return the number of bytes, or DEBROS_EINVAL or DEBROS_ELIMIT. Unused bits
 * must be zero (EINVAL), so that each value has exactly one text. */
int dbr_base32_encode(char *out, size_t cap, debros_bytes data);
int dbr_base64url_encode(char *out, size_t cap, debros_bytes data);
int dbr_base64url_decode(uint8_t *out, size_t cap, const char *text, size_t len);

/* The ordinary base64, with padding. `out` has room for this size and a NUL. */
#define DBR_BASE64_SIZE(len) (((len) + 2) / 3 * 4)
void dbr_base64_encode(char *out, debros_bytes data);

/* Decodes a text with the prefix of its base: base 2, 8, 10, 16, 32, 36, 58 and 64 in all
 * variants, each with its own case. Not the words and emojis of the table.
 *
 * Spec: github.com/multiformats/multibase, multibase.csv */
int dbr_multibase_decode(uint8_t *out, size_t cap, const char *text, size_t len);

#endif
