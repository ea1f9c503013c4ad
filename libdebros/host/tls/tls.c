#include "tls/tls.h"

#if defined(__aarch64__)
#include <sys/auxv.h>
#elif defined(__x86_64__)
#include <cpuid.h>
#endif

#include "base/alloc.h"
#include "base/check.h"
#include "crypto/hash.h"
#include "tls/certificate.h"
#include "tls/internal.h"

#define PRIORITIES                                                                       \
    "NORMAL:%DISABLE_TLS13_COMPAT_MODE:-VERS-ALL:+VERS-TLS1.3:"                          \
    "-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1:-CIPHER-ALL:"
/* AES is chosen only if both processors have it. */
#define WITH_AES    PRIORITIES "+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305"
#define WITHOUT_AES PRIORITIES "+CHACHA20-POLY1305:+AES-128-GCM:%SERVER_PRECEDENCE"

static bool has_aes(void)
{
#if defined(__x86_64__)
    unsigned features = 0;
    unsigned unused;
    (void)__get_cpuid(1, &unused, &unused, &features, &unused);
    return (features & bit_AES) != 0;
#elif defined(__aarch64__)
    return (getauxval(AT_HWCAP) & HWCAP_AES) != 0;
#else
    return false;
#endif
}

/* NULL: failed. */
static gnutls_certificate_credentials_t
make_credentials(const struct dbr_keypair *identity)
{
    gnutls_certificate_credentials_t credentials = NULL;
    gnutls_x509_crt_t certificate = NULL;
    gnutls_x509_privkey_t key = NULL;
    if (gnutls_x509_crt_init(&certificate) >= 0 && gnutls_x509_privkey_init(&key) >= 0 &&
        dbr_certificate_make(certificate, key, identity) &&
        gnutls_certificate_allocate_credentials(&credentials) >= 0 &&
        gnutls_certificate_set_x509_key(credentials, &certificate, 1, key) < 0) {
        gnutls_certificate_free_credentials(credentials);
        credentials = NULL;
    }
    gnutls_x509_privkey_deinit(key);
    gnutls_x509_crt_deinit(certificate);
    return credentials;
}

static int on_start(struct dbr_quic_transport *transport,
                    struct dbr_quic_handshake *handshake)
{
    struct dbr_tls *tls = DBR_CONTAINER_OF(transport, struct dbr_tls, transport);
    if (tls->credentials == NULL) {
        tls->credentials = make_credentials(&tls->identity);
    }
    if (tls->priorities == NULL &&
        gnutls_priority_init(&tls->priorities, has_aes() ? WITH_AES : WITHOUT_AES, NULL) <
            0) {
        tls->priorities = NULL;
    }
    return tls->credentials == NULL || tls->priorities == NULL
               ? DEBROS_EINTERNAL
               : dbr_tls_start(tls, handshake);
}

bool dbr_tls_has_quic(void)
{
    return true;
}

struct dbr_quic *dbr_tls_quic_create(const struct dbr_keypair *identity)
{
    struct dbr_quic_tls table = {.start = on_start,
                                 .stop = dbr_tls_stop,
                                 .enter = dbr_tls_enter,
                                 .write_retry = ngtcp2_crypto_write_retry,
                                 .write_close = ngtcp2_crypto_write_connection_close};
    /* Not zeroed: the pages of the reserve stay untouched. */
    struct dbr_tls *tls = dbr_malloc(sizeof(*tls));
    /* GnuTLS counts its users. Without us it would clean up when the program returns from
     * main(), but nodes can still run then. */
    if (tls == NULL || gnutls_global_init() < 0) {
        dbr_free(tls);
        return NULL;
    }
    tls->identity = *identity;
    tls->credentials = NULL;
    tls->priorities = NULL;
    dbr_tls_add_callbacks(&table.callbacks);
    dbr_quic_transport_init(&tls->transport, &table, identity);
    return &tls->transport.quic;
}

void dbr_tls_quic_destroy(struct dbr_quic *quic)
{
    if (quic == NULL) {
        return;
    }
    struct dbr_tls *tls = DBR_CONTAINER_OF(quic, struct dbr_tls, transport.quic);
    if (tls->credentials != NULL) {
        gnutls_certificate_free_credentials(tls->credentials);
    }
    if (tls->priorities != NULL) {
        gnutls_priority_deinit(tls->priorities);
    }
    gnutls_global_deinit();
    dbr_keypair_wipe(&tls->identity);
    dbr_wipe(tls->transport.secret, sizeof(tls->transport.secret));
    dbr_free(tls);
}
