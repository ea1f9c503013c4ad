/* The certificate of libp2p: its vectors, and forged ones in whole handshakes. */
#define _GNU_SOURCE /* NOLINT: RTLD_NEXT */
#include <dlfcn.h>
#include <gnutls/abstract.h>

#include "steps.h"
#include "tls/certificate.h"
#include "tls/internal.h"
#include "vectors.h"

#define YEAR_2000_S INT64_C(946684800)
#define YEAR_4000_S INT64_C(64060588800)

static void assert_wrong(const char *wrong, const char *words)
{
    assert_non_null(wrong);
    assert_string_equal(strstr(wrong, words) == NULL ? wrong : words, words);
}

static struct test_bytes vector(const char *name)
{
    json_t *vectors = vectors_load("libp2p-tls.json");
    struct test_bytes der = vectors_hex(vectors, name);
    json_decref(vectors);
    return der;
}

static void the_vectors_of_the_spec_hold(void **state)
{
    (void)state;
    static const char *const others[] = {"ecdsa", "secp256k1", "invalid_ecdsa"};
    char text[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id peer;
    struct test_bytes der = vector("ed25519");
    assert_null(dbr_certificate_verify(&peer, test_view(der), YEAR_2000_S));
    assert_string_equal(dbr_peer_id_text(&peer, text),
                        "12D3KooWM6CgA9iBFZmcYAHA6A2qvbAxqfkmrYiRQuz3XEsk4Ksv");
    assert_wrong(dbr_certificate_verify(&peer, test_view(der), 0), "not valid yet");
    assert_wrong(dbr_certificate_verify(&peer, test_view(der), 2 * YEAR_4000_S),
                 "expired");
    der.data[der.len++] = 0;
    assert_wrong(dbr_certificate_verify(&peer, test_view(der), YEAR_2000_S), "malformed");
    for (size_t i = 0; i < DBR_COUNT(others); i++) {
        der = vector(others[i]);
        assert_wrong(dbr_certificate_verify(&peer, test_view(der), YEAR_2000_S),
                     "not an Ed25519 key");
    }
}

/* ---- Forgeries ----------------------------------------------------------------- */

struct forgery {
    struct link *l;
    int side; /* of the forger */
    gnutls_x509_crt_t certificate;
    gnutls_x509_privkey_t key;
};

static struct dbr_tls *tls_of(struct link *l, int side)
{
    return DBR_CONTAINER_OF(link_transport(l, side), struct dbr_tls, transport);
}

/* It starts as the true certificate of `side`. */
static struct forgery begin(struct link *l, int side)
{
    struct forgery f = {l, side};
    assert_int_equal(gnutls_x509_crt_init(&f.certificate), 0);
    assert_int_equal(gnutls_x509_privkey_init(&f.key), 0);
    assert_true(dbr_certificate_make(f.certificate, f.key, &l->side[side].keys));
    return f;
}

static void end(struct forgery *f)
{
    gnutls_x509_crt_deinit(f->certificate);
    gnutls_x509_privkey_deinit(f->key);
}

static void sign(struct forgery *f, gnutls_x509_privkey_t key)
{
    assert_int_equal(
        gnutls_x509_crt_sign2(f->certificate, f->certificate, key, GNUTLS_DIG_SHA512, 0),
        0);
}

/* The forger sends `n` copies of its certificate. */
static void use(struct forgery *f, int n)
{
    gnutls_certificate_credentials_t *credentials = &tls_of(f->l, f->side)->credentials;
    gnutls_pcert_st chain[2];
    gnutls_privkey_t key;
    assert_int_equal(gnutls_certificate_allocate_credentials(credentials), 0);
    gnutls_certificate_set_flags(*credentials, GNUTLS_CERTIFICATE_SKIP_KEY_CERT_MATCH);
    for (int i = 0; i < n; i++) {
        assert_int_equal(gnutls_pcert_import_x509(&chain[i], f->certificate, 0), 0);
    }
    if (n > 0) {
        assert_int_equal(gnutls_privkey_init(&key), 0);
        assert_int_equal(
            gnutls_privkey_import_x509(key, f->key, GNUTLS_PRIVKEY_IMPORT_COPY), 0);
        assert_int_equal(gnutls_certificate_set_key(*credentials, NULL, 0, chain, n, key),
                         0);
    }
    end(f);
}

static void assert_refused(struct link *l, int forger, int err, const char *words)
{
    (void)link_connect(l);
    assert_ended(l, 1 - forger, err, words);
    assert_events(l, 0, SECURED, 0);
    assert_events(l, 1, SECURED, 0);
    assert_int_not_equal(l->side[forger].err, 0);
    assert_int_not_equal(l->side[forger].err, DEBROS_ETIMEDOUT); /* it is told */
    link_destroy(l);
}

static void copy_extension(struct forgery *to, const struct forgery *from, size_t flip)
{
    uint8_t der[200];
    size_t len = sizeof(der);
    unsigned is_critical;
    assert_int_equal(gnutls_x509_crt_get_extension_by_oid(from->certificate,
                                                          DBR_CERTIFICATE_OID, 0, der,
                                                          &len, &is_critical),
                     0);
    der[flip] ^= flip != 0;
    assert_int_equal(gnutls_x509_crt_set_extension_by_oid(
                         to->certificate, DBR_CERTIFICATE_OID, der, len, 1),
                     0);
}

/* A new certificate for the same key. GnuTLS cannot change the dates of an old one. */
static void rebuild(struct forgery *f, time_t first_s, time_t last_s, bool has_extension)
{
    const struct forgery old = *f;
    assert_int_equal(gnutls_x509_crt_init(&f->certificate), 0);
    assert_int_equal(gnutls_x509_crt_set_version(f->certificate, 3), 0);
    assert_int_equal(gnutls_x509_crt_set_serial(f->certificate, "\1", 1), 0);
    assert_int_equal(gnutls_x509_crt_set_activation_time(f->certificate, first_s), 0);
    assert_int_equal(gnutls_x509_crt_set_expiration_time(f->certificate, last_s), 0);
    assert_int_equal(gnutls_x509_crt_set_dn(f->certificate, "CN=libp2p", NULL), 0);
    assert_int_equal(gnutls_x509_crt_set_key(f->certificate, f->key), 0);
    if (has_extension) {
        copy_extension(f, &old, 0);
    }
    gnutls_x509_crt_deinit(old.certificate);
}

enum form {
    EXPIRED,
    NOT_YET_VALID,
    SIGNED_BY_ANOTHER_KEY,
    CHANGED_SIGNATURE,
    CHANGED_IDENTITY,
    STOLEN_EXTENSION,
    UNKNOWN_CRITICAL,
    NO_EXTENSION,
    N_FORMS
};

static const char *forge(struct forgery *f, const struct forgery *other, enum form form)
{
    switch (form) {
    case EXPIRED:
        rebuild(f, 0, 1, true);
        return "has expired";
    case NOT_YET_VALID:
        rebuild(f, YEAR_4000_S, YEAR_4000_S + 1, true);
        return "is not valid yet";
    case SIGNED_BY_ANOTHER_KEY:
        return "wrong self-signature";
    case CHANGED_SIGNATURE:
    case CHANGED_IDENTITY:
        copy_extension(f, f, form == CHANGED_SIGNATURE ? 50 : 20);
        return "not signed by the libp2p key";
    case STOLEN_EXTENSION:
        copy_extension(f, other, 0);
        return "not signed by the libp2p key";
    case UNKNOWN_CRITICAL:
        gnutls_x509_crt_set_extension_by_oid(f->certificate, "1.2.3.4", "\5\0", 2, 1);
        return "unknown critical extension";
    default:
        rebuild(f, 0, YEAR_4000_S, false);
        return "exactly one libp2p key";
    }
}

static void a_forged_certificate_is_refused_by_both_sides(void **state)
{
    (void)state;
    for (int i = 0; i < 2 * N_FORMS; i++) {
        enum form form = i / 2;
        struct link *l = link_create(LINK_QUIC, 1);
        struct forgery f = begin(l, i % 2);
        struct forgery other = begin(l, i % 2);
        const char *words = forge(&f, &other, form);
        sign(&f, form == SIGNED_BY_ANOTHER_KEY ? other.key : f.key);
        end(&other);
        use(&f, 1);
        assert_refused(l, i % 2, DEBROS_EAUTH, words);
    }
}

static void a_stolen_certificate_is_useless_without_its_key(void **state)
{
    (void)state;
    for (int side = 0; side < 2; side++) {
        struct link *l = link_create(LINK_QUIC, 1);
        struct forgery f = begin(l, side);
        gnutls_x509_privkey_deinit(f.key);
        assert_int_equal(gnutls_x509_privkey_init(&f.key), 0);
        assert_int_equal(
            gnutls_x509_privkey_generate(f.key, GNUTLS_PK_EDDSA_ED25519, 256, 0), 0);
        use(&f, 1);
        assert_refused(l, side, DEBROS_EPROTO, "TLS handshake failed");
    }
}

static void exactly_one_certificate_is_required(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct link *l = link_create(LINK_QUIC, 1);
        struct forgery f = begin(l, i % 2);
        use(&f, i < 2 ? 2 : 0);
        assert_refused(l, i % 2, i < 2 ? DEBROS_EAUTH : DEBROS_EPROTO,
                       i < 2 ? "exactly one certificate" : "TLS handshake failed");
    }
}

static void other_extensions_and_a_critical_libp2p_key_are_accepted(void **state)
{
    (void)state;
    struct link *l = link_create(LINK_QUIC, 1);
    struct forgery f = begin(l, 0);
    copy_extension(&f, &f, 0);
    gnutls_x509_crt_set_extension_by_oid(f.certificate, "1.2.3.4", "\5\0", 2, 0);
    sign(&f, f.key);
    use(&f, 1);
    assert_true(link_connect(l));
    link_destroy(l);
}

static void our_certificate_is_valid_at_any_date_and_is_made_late(void **state)
{
    (void)state;
    struct link *l = link_create(LINK_QUIC, 1);
    struct forgery f = begin(l, 0);
    struct test_bytes der = {sizeof(der.data)};
    struct dbr_peer_id peer;
    assert_null(tls_of(l, 0)->credentials);
    assert_int_equal(
        gnutls_x509_crt_export(f.certificate, GNUTLS_X509_FMT_DER, der.data, &der.len),
        0);
    assert_null(dbr_certificate_verify(&peer, test_view(der), 0));
    assert_null(dbr_certificate_verify(&peer, test_view(der), YEAR_4000_S));
    assert_true(dbr_peer_id_equal(&peer, &l->side[0].id));
    end(&f);
    link_destroy(l);
}

/* ---- Other parts of the handshake ---------------------------------------------- */

static void a_dialer_accepts_only_the_expected_peer(void **state)
{
    (void)state;
    struct link *l = link_create(LINK_QUIC, 1);
    l->side[0].config.expected = l->side[1].id;
    assert_true(link_connect(l));
    link_destroy(l);
    l = link_create(LINK_QUIC, 1);
    l->side[0].config.expected = l->side[0].id;
    assert_refused(l, 1, DEBROS_EAUTH, "answered, expected");
}

static int sessions_until_wrong; /* below 1: none is wrong */
static unsigned n_protocols;

/* Replaces the function of GnuTLS. */
int gnutls_alpn_set_protocols(gnutls_session_t session, const gnutls_datum_t *protocols,
                              unsigned protocols_size, unsigned flags)
{
    const gnutls_datum_t other = {(uint8_t *)"h3", 2};
    int (*set)(gnutls_session_t, const gnutls_datum_t *, unsigned, unsigned);
    *(void **)&set = dlsym(RTLD_NEXT, __func__);
    if (sessions_until_wrong-- == 1) {
        return n_protocols == 0 ? 0 : set(session, &other, 1, 0);
    }
    return set(session, protocols, protocols_size, flags);
}

static void a_peer_must_speak_libp2p(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct link *l = link_create(LINK_QUIC, 1);
        sessions_until_wrong = i % 2 == 0 ? 1 : 2;
        n_protocols = i / 2;
        assert_false(link_connect(l));
        assert_events(l, 0, SECURED, 0);
        assert_events(l, 1, SECURED, 0);
        assert_true(l->side[0].err == DEBROS_EPROTO || l->side[1].err == DEBROS_EPROTO);
        link_destroy(l);
    }
}

static int side_without_parameters = -1;

/* Replaces the function of ngtcp2, which its library for GnuTLS calls. */
__attribute__((visibility("default"))) ngtcp2_ssize
ngtcp2_conn_encode_local_transport_params(ngtcp2_conn *conn, uint8_t *dest,
                                          size_t destlen)
{
    ngtcp2_ssize (*encode)(ngtcp2_conn *, uint8_t *, size_t);
    *(void **)&encode = dlsym(RTLD_NEXT, __func__);
    return side_without_parameters == (ngtcp2_conn_is_server(conn) != 0)
               ? 0
               : encode(conn, dest, destlen);
}

static void a_peer_must_send_transport_parameters(void **state)
{
    (void)state;
    for (side_without_parameters = 1; side_without_parameters >= 0;
         side_without_parameters--) {
        assert_refused(link_create(LINK_QUIC, 1), side_without_parameters, DEBROS_EPROTO,
                       "no QUIC transport parameters");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_vectors_of_the_spec_hold),
        cmocka_unit_test(a_forged_certificate_is_refused_by_both_sides),
        cmocka_unit_test(a_stolen_certificate_is_useless_without_its_key),
        cmocka_unit_test(exactly_one_certificate_is_required),
        cmocka_unit_test(other_extensions_and_a_critical_libp2p_key_are_accepted),
        cmocka_unit_test(our_certificate_is_valid_at_any_date_and_is_made_late),
        cmocka_unit_test(a_dialer_accepts_only_the_expected_peer),
        cmocka_unit_test(a_peer_must_speak_libp2p),
        cmocka_unit_test(a_peer_must_send_transport_parameters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
