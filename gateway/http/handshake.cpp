#include "gateway/http/handshake.hpp"

#include "gateway/http/limits.hpp"

#ifdef HAVE_TLS
#include <gnutls/gnutls.h>
#endif

namespace gateway
{

Handshake::Handshake(Loop &loop, MHD_Connection *http, Connection &connection,
                     Task resumed)
    : http_(http), connection_(connection), resumed_(std::move(resumed)), timeout_(loop)
{
    timeout_.start(idle_timeout_s * 1000, [this] { connection_.cut(); });
}

void Handshake::suspend_unless_complete()
{
#ifdef HAVE_TLS
    auto *session = static_cast<gnutls_session_t>(
        MHD_get_connection_info(http_, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
    // GnuTLS describes a session only after its handshake.
    char *description = gnutls_session_get_desc(session);
    if (description != nullptr || !connection_.is_idle()) {
        gnutls_free(description);
        timeout_.stop();
        return;
    }
    bool writes = gnutls_record_get_direction(session) == 1;
    if (connection_.await(writes ? POLLOUT : POLLIN, [this] { resume(); })) {
        is_suspended_ = true;
        MHD_suspend_connection(http_);
    } else {
        connection_.cut();
    }
#endif
}

void Handshake::resume()
{
    if (std::exchange(is_suspended_, false)) {
        MHD_resume_connection(http_);
        resumed_();
    }
}

} // namespace gateway
