#include "gateway/http/certificate.hpp"

#include "gateway/http/refusal.hpp"
#include "gateway/http/setting_file.hpp"

#include <microhttpd.h>

#include <new>

namespace gateway
{

void require_tls()
{
#ifdef HAVE_TLS
    if (MHD_is_feature_supported(MHD_FEATURE_TLS) == MHD_YES) {
        return;
    }
#endif
    throw Refusal(DEBROS_EINVAL,
                  "http.cert_file needs TLS, but this program is built without it: use a "
                  "build with GnuTLS, or http.plain behind a proxy");
}

#ifdef HAVE_TLS

namespace
{

gnutls_datum_t datum_of(std::string &text)
{
    return {reinterpret_cast<unsigned char *>(text.data()),
            static_cast<unsigned>(text.size())};
}

// GnuTLS compares the two when it puts them together.
int check_pair(const gnutls_datum_t &certificates, const gnutls_datum_t &key)
{
    gnutls_certificate_credentials_t pair = nullptr;
    int err = gnutls_certificate_allocate_credentials(&pair);
    if (err == 0) {
        err = gnutls_certificate_set_x509_key_mem(pair, &certificates, &key,
                                                  GNUTLS_X509_FMT_PEM);
        gnutls_certificate_free_credentials(pair);
    }
    return err;
}

} // namespace

void Certificate::Release::operator()(Chain *chain) const
{
    for (unsigned i = 0; i < chain->length; i++) {
        gnutls_pcert_deinit(&chain->certificates[i]);
    }
    delete chain;
}

void Certificate::Release::operator()(gnutls_privkey_t key) const
{
    gnutls_privkey_deinit(key);
}

Certificate::Certificate(const std::string &cert_file, const std::string &key_file)
    : chain_(new Chain)
{
    std::string chain_text = read_setting_file("http.cert_file", cert_file);
    std::string key_text = read_setting_file("http.key_file", key_file);
    gnutls_datum_t chain_pem = datum_of(chain_text);
    gnutls_datum_t key_pem = datum_of(key_text);

    unsigned length = Chain::max_length;
    int err = gnutls_pcert_list_import_x509_raw(chain(), &length, &chain_pem,
                                                GNUTLS_X509_FMT_PEM, 0);
    if (err < 0) {
        throw Refusal(DEBROS_EINVAL,
                      "http.cert_file: " + cert_file +
                          " must have certificates in PEM: " + gnutls_strerror(err));
    }
    chain_->length = length;

    gnutls_privkey_t empty = nullptr;
    if (gnutls_privkey_init(&empty) < 0) {
        throw std::bad_alloc();
    }
    key_.reset(empty);
    err =
        gnutls_privkey_import_x509_raw(key(), &key_pem, GNUTLS_X509_FMT_PEM, nullptr, 0);
    if (err < 0) {
        throw Refusal(DEBROS_EINVAL,
                      "http.key_file: " + key_file +
                          " must have a private key in PEM, without a password: " +
                          gnutls_strerror(err));
    }
    if (err = check_pair(chain_pem, key_pem); err < 0) {
        throw Refusal(DEBROS_EINVAL, "http.key_file: " + key_file +
                                         " is not the key of the first certificate in " +
                                         cert_file + ": " + gnutls_strerror(err));
    }
}

#else

Certificate::Certificate(const std::string &, const std::string &)
{
    require_tls();
}

#endif

} // namespace gateway
