/* What tls.c (the node's part) and handshake.c (a session's part) share. */
#ifndef DBR_TLS_INTERNAL_H
#define DBR_TLS_INTERNAL_H

#include <gnutls/gnutls.h>
#include <ngtcp2/ngtcp2_crypto.h>

#include "quic/transport.h"

struct dbr_tls {
    struct dbr_keypair identity;
    /* NULL until the first session. */
    gnutls_certificate_credentials_t credentials;
    gnutls_priority_t priorities;
    struct dbr_quic_transport transport;
};

/* The `tls` of a handshake. */
struct dbr_tls_session {
    ngtcp2_crypto_conn_ref ref; /* its user_data is the handshake */
    gnutls_session_t session;
    unsigned installed; /* a bit for each key that ngtcp2 has got */
};

/* handshake.c */
void dbr_tls_add_callbacks(ngtcp2_callbacks *callbacks);
/* See struct dbr_quic_tls. */
int dbr_tls_start(const struct dbr_tls *tls, struct dbr_quic_handshake *handshake);
void dbr_tls_stop(struct dbr_quic_handshake *handshake);
void dbr_tls_enter(struct dbr_quic_handshake *handshake);

#endif
