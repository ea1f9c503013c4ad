/* Gives a call its seal, on the thread of the caller, before the call is submitted.
 * `seal` can be NULL; then nothing happens. After an error the call is freed, and the
 * request has the detail. */
#ifndef DBR_API_SEAL_ATTACH_H
#define DBR_API_SEAL_ATTACH_H

#include "runtime/calls/call.h"

/* For a call without values to encrypt. */
int dbr_seal_attach(struct dbr_call *call, const char *ns, const char *seal);
/* `req` is a copy of the checked request. Its values are replaced by the memory that will
 * hold the ciphertext. */
int dbr_seal_attach_kv(struct dbr_call *call, debros_kv *req,
                       const struct dbr_kv_kind *kind);
/* Replaces the posts of the call in the same way. */
int dbr_seal_attach_pubsub(struct dbr_call *call, const char *seal);

/* Frees a call that was not submitted. Returns `err`; `why` is static. */
int dbr_seal_refuse(struct dbr_call *call, int err, const char *why);

#endif
