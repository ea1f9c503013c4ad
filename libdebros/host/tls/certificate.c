#include "tls/certificate.h"

#include <gnutls/abstract.h>
#include <string.h>

#include "base/check.h"
#include "base/reader.h"

#define PREFIX       "libp2p-tls-handshake:"
#define TEXT_MAX     1024
#define KEY_BITS_MAX 4096u /* larger keys of RSA need too much time */
#define OID_SIZE     128
#define YEAR_4096_S  INT64_C(67090118400)
#define MALFORMED    "is malformed"

enum { DER_OCTETS = 0x04, DER_SEQUENCE = 0x30, DER_LONG = 0x80 };

/* What the identity signs. Returns its size; 0: failed. */
static size_t signed_text(uint8_t out[TEXT_MAX], gnutls_pubkey_t key)
{
    const size_t prefix_len = sizeof(PREFIX) - 1;
    size_t len = TEXT_MAX - prefix_len;
    memcpy(out, PREFIX, prefix_len);
    return gnutls_pubkey_export(key, GNUTLS_X509_FMT_DER, out + prefix_len, &len) < 0
               ? 0
               : prefix_len + len;
}

/* ---- Ours ---------------------------------------------------------------------- */

/* SEQUENCE { OCTET STRING publicKey, OCTET STRING signature } */
static bool add_signed_key(gnutls_x509_crt_t certificate,
                           const struct dbr_keypair *identity)
{
    struct {
        uint8_t head[4];
        uint8_t key[DBR_PUBLIC_KEY_MESSAGE_SIZE];
        uint8_t signature_head[2];
        uint8_t signature[DBR_SIGNATURE_SIZE];
    } der = {.head = {DER_SEQUENCE, sizeof(der) - 2, DER_OCTETS, sizeof(der.key)},
             .signature_head = {DER_OCTETS, sizeof(der.signature)}};
    uint8_t text[TEXT_MAX];
    gnutls_pubkey_t key;
    if (gnutls_pubkey_init(&key) < 0) {
        return false;
    }
    size_t len =
        gnutls_pubkey_import_x509(key, certificate, 0) < 0 ? 0 : signed_text(text, key);
    gnutls_pubkey_deinit(key);
    dbr_public_key_encode(der.key, identity->public_key);
    dbr_sign(der.signature, dbr_bytes(text, len), identity);
    return len > 0 && gnutls_x509_crt_set_extension_by_oid(
                          certificate, DBR_CERTIFICATE_OID, &der, sizeof(der), 0) >= 0;
}

/* Ed25519: its signatures have one size, so simulations repeat. */
bool dbr_certificate_make(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key,
                          const struct dbr_keypair *identity)
{
    const time_t last_s = sizeof(time_t) < 8 ? INT32_MAX : (time_t)YEAR_4096_S;
    return gnutls_x509_privkey_generate(key, GNUTLS_PK_EDDSA_ED25519, 256, 0) >= 0 &&
           gnutls_x509_crt_set_version(certificate, 3) >= 0 &&
           gnutls_x509_crt_set_serial(certificate, "\1", 1) >= 0 &&
           gnutls_x509_crt_set_activation_time(certificate, 0) >= 0 &&
           gnutls_x509_crt_set_expiration_time(certificate, last_s) >= 0 &&
           gnutls_x509_crt_set_dn(certificate, "CN=libp2p", NULL) >= 0 &&
           gnutls_x509_crt_set_key(certificate, key) >= 0 &&
           add_signed_key(certificate, identity) &&
           gnutls_x509_crt_sign2(certificate, certificate, key, GNUTLS_DIG_SHA512, 0) >=
               0;
}

/* ---- The peer's ---------------------------------------------------------------- */

/* The content of the next element, which has at most 65,535 bytes. */
static debros_bytes read_der(struct dbr_reader *r, uint8_t tag)
{
    bool has_tag = dbr_reader_u8(r) == tag;
    size_t len = dbr_reader_u8(r);
    if (len == DER_LONG + 1) {
        len = dbr_reader_u8(r);
    } else if (len == DER_LONG + 2) {
        len = dbr_reader_be16(r);
    } else if (len >= DER_LONG) {
        dbr_reader_fail(r);
    }
    if (!has_tag) {
        dbr_reader_fail(r);
    }
    return dbr_reader_bytes(r, len);
}

/* Sets `r` to the content of the SEQUENCE that is all of `der`. */
static void enter_sequence(struct dbr_reader *r, debros_bytes der)
{
    dbr_reader_init(r, der);
    debros_bytes content = read_der(r, DER_SEQUENCE);
    bool is_whole = !r->bad && dbr_reader_left(r) == 0;
    dbr_reader_init(r, content);
    if (!is_whole) {
        dbr_reader_fail(r);
    }
}

/* gnutls_x509_crt_verify() does not check the signature of a certificate that it is told
 * to trust. */
static const char *check_self_signature(gnutls_x509_crt_t certificate,
                                        gnutls_pubkey_t key, debros_bytes der)
{
    uint8_t bytes[KEY_BITS_MAX / 8];
    size_t len = sizeof(bytes);
    unsigned bits = 0;
    struct dbr_reader r;
    enter_sequence(&r, der);
    gnutls_datum_t text = {(uint8_t *)r.pos, 0};
    (void)read_der(&r, DER_SEQUENCE);
    if (r.bad) {
        return MALFORMED;
    }
    text.size = (unsigned)(r.pos - text.data);
    int algorithm = gnutls_x509_crt_get_signature_algorithm(certificate);
    if (algorithm <= 0 ||
        !gnutls_sign_is_secure2(algorithm, GNUTLS_SIGN_FLAG_SECURE_FOR_CERTS) ||
        gnutls_pubkey_get_pk_algorithm(key, &bits) <= 0 || bits > KEY_BITS_MAX ||
        gnutls_x509_crt_get_signature(certificate, (char *)bytes, &len) < 0) {
        return "is signed with an unsupported algorithm";
    }
    const gnutls_datum_t signature = {bytes, (unsigned)len};
    return gnutls_pubkey_verify_data2(key, algorithm, 0, &text, &signature) < 0
               ? "has a wrong self-signature"
               : NULL;
}

static const char *check_dates(gnutls_x509_crt_t certificate, int64_t now_s)
{
    time_t first_s = gnutls_x509_crt_get_activation_time(certificate);
    time_t last_s = gnutls_x509_crt_get_expiration_time(certificate);
    if (first_s == -1 || last_s == -1) {
        return MALFORMED;
    }
    if (now_s < first_s) {
        return "is not valid yet: compare the clocks of both machines";
    }
    return now_s > last_s ? "has expired: compare the clocks of both machines" : NULL;
}

/* The usual ones say nothing about a libp2p peer, and go-libp2p accepts them too. */
static bool is_understood(const char *oid)
{
    static const char *const known[] = {
        DBR_CERTIFICATE_OID, GNUTLS_X509EXT_OID_KEY_USAGE, GNUTLS_X509EXT_OID_SAN,
        GNUTLS_X509EXT_OID_BASIC_CONSTRAINTS, GNUTLS_X509EXT_OID_EXTENDED_KEY_USAGE};
    for (size_t i = 0; i < DBR_COUNT(known); i++) {
        if (strcmp(oid, known[i]) == 0) {
            return true;
        }
    }
    return false;
}

static const char *check_extensions(gnutls_x509_crt_t certificate)
{
    unsigned n_ours = 0;
    for (unsigned i = 0; i < DBR_CERTIFICATE_MAX; i++) {
        char oid[OID_SIZE];
        size_t size = sizeof(oid);
        unsigned is_critical = 0;
        int result =
            gnutls_x509_crt_get_extension_info(certificate, i, oid, &size, &is_critical);
        if (result == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE) {
            break;
        }
        if (result < 0) {
            return MALFORMED;
        }
        if (is_critical && !is_understood(oid)) {
            return "has an unknown critical extension";
        }
        n_ours += strcmp(oid, DBR_CERTIFICATE_OID) == 0;
    }
    return n_ours == 1 ? NULL : "does not have exactly one libp2p key";
}

static const char *check_signed_key(struct dbr_peer_id *peer,
                                    gnutls_x509_crt_t certificate, gnutls_pubkey_t key)
{
    uint8_t der[DBR_CERTIFICATE_MAX];
    uint8_t text[TEXT_MAX];
    uint8_t identity[DBR_PUBLIC_KEY_SIZE];
    size_t len = sizeof(der);
    unsigned is_critical;
    struct dbr_reader r;
    if (gnutls_x509_crt_get_extension_by_oid(certificate, DBR_CERTIFICATE_OID, 0, der,
                                             &len, &is_critical) < 0) {
        return MALFORMED;
    }
    enter_sequence(&r, dbr_bytes(der, len));
    debros_bytes message = read_der(&r, DER_OCTETS);
    debros_bytes signature = read_der(&r, DER_OCTETS);
    int err = r.bad || dbr_reader_left(&r) > 0 ? DEBROS_EPROTO
                                               : dbr_public_key_decode(identity, message);
    if (err != 0) {
        return err == DEBROS_EAUTH
                   ? "has an identity that is not an Ed25519 key, the only supported type"
                   : "has a malformed libp2p key";
    }
    len = signed_text(text, key);
    if (len == 0 ||
        !dbr_verify(signature.data, signature.len, dbr_bytes(text, len), identity)) {
        return "is not signed by the libp2p key in it";
    }
    dbr_peer_id_from_key(peer, identity);
    return NULL;
}

const char *dbr_certificate_verify(struct dbr_peer_id *peer, debros_bytes der,
                                   int64_t now_s)
{
    const gnutls_datum_t datum = {(uint8_t *)der.data, (unsigned)der.len};
    gnutls_x509_crt_t certificate = NULL;
    gnutls_pubkey_t key = NULL;
    const char *wrong = NULL;
    if (der.len > DBR_CERTIFICATE_MAX) {
        return "is too large";
    }
    if (gnutls_x509_crt_init(&certificate) < 0 || gnutls_pubkey_init(&key) < 0) {
        wrong = "could not be read: out of memory";
    } else if (der.len == 0 ||
               gnutls_x509_crt_import(certificate, &datum, GNUTLS_X509_FMT_DER) < 0 ||
               gnutls_pubkey_import_x509(key, certificate, 0) < 0) {
        wrong = MALFORMED;
    }
    wrong = wrong != NULL ? wrong : check_dates(certificate, now_s);
    wrong = wrong != NULL ? wrong : check_extensions(certificate);
    wrong = wrong != NULL ? wrong : check_self_signature(certificate, key, der);
    wrong = wrong != NULL ? wrong : check_signed_key(peer, certificate, key);
    gnutls_pubkey_deinit(key);
    gnutls_x509_crt_deinit(certificate);
    return wrong;
}
