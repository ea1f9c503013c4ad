// The certificate chain of the server and its private key, for GnuTLS.
#pragma once
#ifdef HAVE_TLS
#include <gnutls/abstract.h>
#endif

#include <memory>
#include <string>
#include <type_traits>

namespace gateway
{

// Throws Refusal if the program is built without TLS.
void require_tls();

class Certificate
{
  public:
    // Both files are PEM. Throws Refusal, also if the key is not that of the certificate.
    Certificate(const std::string &cert_file, const std::string &key_file);

#ifdef HAVE_TLS
    gnutls_pcert_st *chain() const
    {
        return chain_->certificates;
    }
    unsigned length() const
    {
        return chain_->length;
    }
    gnutls_privkey_t key() const
    {
        return key_.get();
    }

  private:
    struct Chain {
        static constexpr unsigned max_length = 16;
        gnutls_pcert_st certificates[max_length];
        unsigned length = 0;
    };
    struct Release {
        void operator()(Chain *chain) const;
        void operator()(gnutls_privkey_t key) const;
    };

    std::unique_ptr<Chain, Release> chain_;
    std::unique_ptr<std::remove_pointer_t<gnutls_privkey_t>, Release> key_;
#endif
};

} // namespace gateway
