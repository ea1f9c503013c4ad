/* Finds HTTP tokens in texts, also damaged ones. Names often begin with "dbt_" too, so
 * the characters behind this prefix decide. */
#ifndef DBR_BASE_SECRET_TOKEN_H
#define DBR_BASE_SECRET_TOKEN_H

#include <stddef.h>

#define DBR_HTTP_TOKEN_PREFIX "dbt_"
#define DBR_HTTP_TOKEN_CHARS  32u /* of base32, behind the prefix */

/* The end of the token whose prefix ends at `body`; NULL: this is a name. */
const char *dbr_secret_token_end(const char *body);

/* Finds the first token that has at least `min_len` bytes, also one that has lost its
 * prefix. Returns its start without the prefix, or NULL. */
const char *dbr_secret_token_find(const char **end, const char *text, size_t min_len);

#endif
