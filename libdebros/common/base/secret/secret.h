/* Secrets as text: join tokens, access codes and keys. Each is a prefix and base64url.
 * People copy them, so white space in them is ignored, and messages never show them. The
 * same holds for HTTP tokens: secret/token.h. */
#ifndef DBR_BASE_SECRET_SECRET_H
#define DBR_BASE_SECRET_SECRET_H

#include "debros.h"

#define DBR_INVITE_PREFIX "debros-invite-"
#define DBR_CODE_PREFIX   "debros-code-"
#define DBR_KEY_PREFIX    "debros-key-"
/* The first bytes of a key file. */
#define DBR_KEY_FILE_START "\x08\x01\x12\x40"

/* Copies `text` without its white space, with a NUL. `out` has room for all of `text`,
 * and can be `text` itself. Returns the length. */
size_t dbr_secret_strip(char *out, const char *text);

/* Whether debros_hide_secrets() would change the text. */
bool dbr_secret_is_in(const char *text);
/* The same, only for HTTP tokens. */
bool dbr_secret_has_token(const char *text);

/* Whether the name of a file or folder is a secret, perhaps a damaged one. No file gets
 * such a name: everybody who can list its folder would see it. */
bool dbr_secret_is_name(const char *name);

#endif
