/* Hiding never makes a text longer, and white space never changes what a secret means. */
#include "fuzz.h"

#include "access/http_token.h"
#include "base/secret/secret.h"
#include "cluster/invite.h"
#include "runtime/identity.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[1000] = "", plain[1000];
    struct dbr_keypair pair;
    struct dbr_invite invite;
    if (size > 0) {
        memcpy(text, data, size < sizeof(text) ? size : sizeof(text) - 1);
    }
    size_t len = strlen(text);
    dbr_assert(dbr_secret_strip(plain, text) <= len);
    bool is_key = dbr_identity_parse(&pair, text) == 0;
    bool is_invite = dbr_invite_decode(&invite, text, NULL) == 0;
    dbr_assert(!is_key || dbr_identity_parse(&pair, plain) == 0);
    dbr_assert(!is_invite || dbr_invite_decode(&invite, plain, NULL) == 0);
    dbr_assert(!is_key || dbr_secret_is_in(plain));
    struct dbr_peer_id peer;
    bool is_token = dbr_http_token_peer(&peer, text) == 0;
    dbr_assert(!is_token || debros_secret_kind(plain) == DEBROS_SECRET_HTTP_TOKEN);
    dbr_assert(!is_token || dbr_secret_is_in(plain));
    debros_hide_secrets(text);
    dbr_assert(strlen(text) <= len);
    return 0;
}
