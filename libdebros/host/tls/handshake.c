/* The TLS handshake of one QUIC session: RFC 9001, with the rules of libp2p. */
#include <ngtcp2/ngtcp2_crypto_gnutls.h>
#include <stdio.h>
#include <time.h>

#include "base/alloc.h"
#include "tls/certificate.h"
#include "tls/internal.h"

#define ALPN          "libp2p"
#define HANDSHAKE_MAX 32768u /* bytes of TLS with the same keys */

/* See dbr_quic_tls.enter. */
static _Thread_local struct dbr_quic_handshake *entered;

static struct dbr_quic_handshake *handshake_of(gnutls_session_t session)
{
    return ((ngtcp2_crypto_conn_ref *)gnutls_session_get_ptr(session))->user_data;
}

static int refuse(struct dbr_quic_handshake *handshake, int err, const char *subject,
                  const char *wrong)
{
    handshake->err = err;
    snprintf(handshake->reason, sizeof(handshake->reason), "%s %s", subject, wrong);
    return GNUTLS_E_CERTIFICATE_ERROR;
}

/* ---- Callbacks of GnuTLS ------------------------------------------------------- */

/* Afterwards GnuTLS checks that the peer has the key of the certificate. */
static int on_certificate(gnutls_session_t session)
{
    struct dbr_quic_handshake *handshake = handshake_of(session);
    struct dbr_peer_id peer;
    gnutls_datum_t protocol;
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &n);
    if (gnutls_alpn_get_selected_protocol(session, &protocol) < 0 ||
        !dbr_bytes_equal(dbr_bytes(protocol.data, protocol.size), dbr_bytes_str(ALPN))) {
        refuse(handshake, DEBROS_EPROTO, "the peer", "does not speak libp2p over QUIC");
        return GNUTLS_E_NO_APPLICATION_PROTOCOL;
    }
    if (chain == NULL || n != 1) {
        return refuse(handshake, DEBROS_EAUTH, "the peer",
                      "did not send exactly one certificate");
    }
    const char *wrong =
        dbr_certificate_verify(&peer, dbr_bytes(chain->data, chain->size), time(NULL));
    if (wrong != NULL) {
        return refuse(handshake, DEBROS_EAUTH, "the certificate of the peer", wrong);
    }
    if (!dbr_peer_id_is_none(&handshake->expected) &&
        !dbr_peer_id_equal(&peer, &handshake->expected)) {
        char got[DBR_PEER_ID_TEXT_SIZE];
        char wanted[DBR_PEER_ID_TEXT_SIZE];
        handshake->err = DEBROS_EAUTH;
        snprintf(handshake->reason, sizeof(handshake->reason),
                 "peer %s answered, expected %s", dbr_peer_id_text(&peer, got),
                 dbr_peer_id_text(&handshake->expected, wanted));
        return GNUTLS_E_CERTIFICATE_ERROR;
    }
    handshake->peer = peer;
    return 0;
}

/* ngtcp2 fails an assertion if it gets a key twice. */
static bool install(struct dbr_quic_handshake *handshake, bool is_final, bool receives,
                    const void *secret, size_t len)
{
    struct dbr_tls_session *own = handshake->tls;
    unsigned bit = 1u << (2 * (unsigned)is_final + (unsigned)receives);
    if (secret == NULL || (own->installed & bit) != 0) {
        return secret == NULL;
    }
    own->installed |= bit;
    return (receives ? ngtcp2_crypto_derive_and_install_rx_key
                     : ngtcp2_crypto_derive_and_install_tx_key)(
               handshake->conn, NULL, NULL, NULL,
               is_final ? NGTCP2_ENCRYPTION_LEVEL_1RTT
                        : NGTCP2_ENCRYPTION_LEVEL_HANDSHAKE,
               secret, len) == 0;
}

static int refuse_without_parameters(struct dbr_quic_handshake *handshake)
{
    refuse(handshake, DEBROS_EPROTO, "the peer", "sent no QUIC transport parameters");
    return GNUTLS_E_MISSING_EXTENSION;
}

/* ngtcp2 uses the transport parameters before it checks that the peer has sent them. A
 * listener learns the version from them, and a dialer gets them with the final key. */
static int on_secret(gnutls_session_t session, gnutls_record_encryption_level_t level,
                     const void *receiving, const void *sending, size_t len)
{
    struct dbr_quic_handshake *handshake = handshake_of(session);
    bool is_final = level == GNUTLS_ENCRYPTION_LEVEL_APPLICATION;
    if (!is_final && level != GNUTLS_ENCRYPTION_LEVEL_HANDSHAKE) {
        return GNUTLS_E_UNEXPECTED_PACKET;
    }
    if (ngtcp2_conn_get_negotiated_version(handshake->conn) == 0) {
        return refuse_without_parameters(handshake);
    }
    if (!install(handshake, is_final, true, receiving, len) ||
        !install(handshake, is_final, false, sending, len)) {
        return GNUTLS_E_UNEXPECTED_PACKET;
    }
    if (is_final && handshake->is_dialer && receiving != NULL &&
        ngtcp2_conn_get_remote_transport_params(handshake->conn) == NULL) {
        return refuse_without_parameters(handshake);
    }
    return 0;
}

/* ---- Callbacks of ngtcp2 ------------------------------------------------------- */

/* After the handshake, TLS can only bring tickets, which we do not use, or a KeyUpdate,
 * which QUIC forbids. */
static int on_crypto_data(ngtcp2_conn *conn, ngtcp2_encryption_level level,
                          uint64_t offset, const uint8_t *data, size_t len,
                          void *user_data)
{
    if (ngtcp2_conn_get_handshake_completed(conn)) {
        return 0;
    }
    if (offset + len > HANDSHAKE_MAX) {
        refuse(user_data, DEBROS_ELIMIT, "the TLS handshake of the peer", "is too large");
        return NGTCP2_ERR_CRYPTO;
    }
    return ngtcp2_crypto_recv_crypto_data_cb(conn, level, offset, data, len, user_data);
}

static int on_decrypt(uint8_t *out, const ngtcp2_crypto_aead *aead,
                      const ngtcp2_crypto_aead_ctx *key, const uint8_t *cipher,
                      size_t ciphertextlen, const uint8_t *nonce, size_t noncelen,
                      const uint8_t *header, size_t aadlen)
{
    bool passes = entered != NULL &&
                  ngtcp2_crypto_decrypt(out, aead, key, cipher, ciphertextlen, nonce,
                                        noncelen, header, aadlen) == 0 &&
                  entered->screen(entered, key, dbr_bytes(header, aadlen), out,
                                  ciphertextlen - aead->max_overhead);
    return passes ? 0 : NGTCP2_ERR_DECRYPT;
}

static ngtcp2_conn *on_get_conn(ngtcp2_crypto_conn_ref *ref)
{
    return ((struct dbr_quic_handshake *)ref->user_data)->conn;
}

void dbr_tls_add_callbacks(ngtcp2_callbacks *callbacks)
{
    callbacks->client_initial = ngtcp2_crypto_client_initial_cb;
    callbacks->recv_client_initial = ngtcp2_crypto_recv_client_initial_cb;
    callbacks->recv_retry = ngtcp2_crypto_recv_retry_cb;
    callbacks->recv_crypto_data = on_crypto_data;
    callbacks->encrypt = ngtcp2_crypto_encrypt_cb;
    callbacks->decrypt = on_decrypt;
    callbacks->hp_mask = ngtcp2_crypto_hp_mask_cb;
    callbacks->update_key = ngtcp2_crypto_update_key_cb;
    callbacks->delete_crypto_aead_ctx = ngtcp2_crypto_delete_crypto_aead_ctx_cb;
    callbacks->delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb;
    callbacks->version_negotiation = ngtcp2_crypto_version_negotiation_cb;
}

/* ---- Life ---------------------------------------------------------------------- */

int dbr_tls_start(const struct dbr_tls *tls, struct dbr_quic_handshake *handshake)
{
    const gnutls_datum_t protocol = {(uint8_t *)ALPN, sizeof(ALPN) - 1};
    bool is_dialer = handshake->is_dialer;
    struct dbr_tls_session *own = dbr_calloc(1, sizeof(*own));
    gnutls_session_t session;
    handshake->tls = own;
    if (own == NULL ||
        gnutls_init(&session, GNUTLS_NO_TICKETS | GNUTLS_KEY_SHARE_TOP |
                                  (is_dialer ? GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT
                                             : GNUTLS_SERVER)) < 0) {
        return DEBROS_ENOMEM;
    }
    own->session = session;
    own->ref = (ngtcp2_crypto_conn_ref){on_get_conn, handshake};
    if (gnutls_priority_set(session, tls->priorities) < 0 ||
        gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, tls->credentials) < 0 ||
        gnutls_alpn_set_protocols(session, &protocol, 1, GNUTLS_ALPN_MANDATORY) < 0 ||
        (is_dialer ? ngtcp2_crypto_gnutls_configure_client_session(session)
                   : ngtcp2_crypto_gnutls_configure_server_session(session)) != 0) {
        return DEBROS_EINTERNAL;
    }
    if (!is_dialer) {
        gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUIRE);
    }
    gnutls_session_set_ptr(session, &own->ref);
    gnutls_session_set_verify_function(session, on_certificate);
    gnutls_handshake_set_secret_function(session, on_secret);
    gnutls_handshake_set_timeout(session, 0); /* the session has its own */
    ngtcp2_conn_set_tls_native_handle(handshake->conn, session);
    return 0;
}

void dbr_tls_stop(struct dbr_quic_handshake *handshake)
{
    struct dbr_tls_session *own = handshake->tls;
    if (own != NULL && own->session != NULL) {
        gnutls_deinit(own->session);
    }
    dbr_free(own);
}

void dbr_tls_enter(struct dbr_quic_handshake *handshake)
{
    entered = handshake;
}
