/* The certificate of a QUIC peer. */
#include "crypto/system.h"
#include "fuzz.h"
#include "tls/certificate.h"

#define YEAR_2000_S 946684800

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_peer_id peer = {0};
    dbr_assert(dbr_crypto_init() == 0);
    const char *wrong = dbr_certificate_verify(&peer, dbr_bytes(data, size), YEAR_2000_S);
    dbr_assert((wrong == NULL) != dbr_peer_id_is_none(&peer));
    return 0;
}
