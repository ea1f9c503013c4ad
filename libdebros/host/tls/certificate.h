/* The certificate of libp2p: self-signed with a key of its own, which the identity signs
 * in an extension.
 *
 * Spec: github.com/libp2p/specs/blob/master/tls/tls.md */
#ifndef DBR_TLS_CERTIFICATE_H
#define DBR_TLS_CERTIFICATE_H

#include <gnutls/x509.h>

#include "multi/peer_id.h"

#define DBR_CERTIFICATE_OID "1.3.6.1.4.1.53594.1.1"
#define DBR_CERTIFICATE_MAX 4096 /* bytes */

/* Generates `key`, and fills and signs `certificate`. Both are new objects of GnuTLS. The
 * certificate is valid from 1970 to 4096, so no clock can make it invalid. */
bool dbr_certificate_make(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key,
                          const struct dbr_keypair *identity);
/* Returns NULL and the peer that `der` proves. Or else what is wrong, as the words after
 * "the certificate". */
const char *dbr_certificate_verify(struct dbr_peer_id *peer, debros_bytes der,
                                   int64_t now_s);

#endif
