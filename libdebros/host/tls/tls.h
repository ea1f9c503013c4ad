/* QUIC for a node, with the TLS 1.3 of GnuTLS. It stands above the line, because GnuTLS
 * reads the clock and the random source of the system. */
#ifndef DBR_TLS_TLS_H
#define DBR_TLS_TLS_H

#include "conn/quic.h"

/* False: this is a build without QUIC. */
bool dbr_tls_has_quic(void);
/* It is cheap: the first session makes the certificate. `identity` is copied. NULL: this
 * is a build without QUIC, or there is no memory. */
struct dbr_quic *dbr_tls_quic_create(const struct dbr_keypair *identity);
/* Call it after its sessions are destroyed. NULL is allowed. */
void dbr_tls_quic_destroy(struct dbr_quic *quic);

#endif
