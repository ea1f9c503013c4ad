/* tls.h in a build without QUIC. */
#include "tls/tls.h"

bool dbr_tls_has_quic(void)
{
    return false;
}

struct dbr_quic *dbr_tls_quic_create(const struct dbr_keypair *identity)
{
    (void)identity;
    return NULL;
}

void dbr_tls_quic_destroy(struct dbr_quic *quic)
{
    (void)quic;
}
