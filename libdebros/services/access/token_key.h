/* The key of an HTTP token: see http_token.h. The program debros includes this header
 * too. Its process for an HTTP backup or load is a client with this key. */
#ifndef DBR_ACCESS_TOKEN_KEY_H
#define DBR_ACCESS_TOKEN_KEY_H

#ifdef __cplusplus
extern "C" {
#endif

#define DBR_TOKEN_KEY_SIZE 128

/* Writes the key as debros_identity_export() does. 0 or DEBROS_EINVAL. */
int dbr_http_token_key(char out[DBR_TOKEN_KEY_SIZE], const char *text);

#ifdef __cplusplus
}
#endif

#endif
