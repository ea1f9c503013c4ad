/* What every other file of a session changes: the first error, and the time. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "quic/internal.h"

#define TLS_ALERTS 256u

int dbr_quic_fail(struct dbr_quic_session *q, int err, uint64_t close_code,
                  const char *format, ...)
{
    if (q->err == 0) {
        va_list args;
        va_start(args, format);
        vsnprintf(q->reason, sizeof(q->reason), format, args);
        va_end(args);
        q->err = err;
        q->close_code = close_code;
    }
    return q->err;
}

int dbr_quic_fail_memory(struct dbr_quic_session *q)
{
    return dbr_quic_fail(q, DEBROS_ENOMEM, NGTCP2_INTERNAL_ERROR, "out of memory");
}

static int closed_by_peer(struct dbr_quic_session *q)
{
    ngtcp2_ccerr error = dbr_ngtcp2_peer_close(q->handshake.conn);
    uint64_t code = error.error_code;
    bool is_of_quic = error.type == NGTCP2_CCERR_TYPE_TRANSPORT;
    if (is_of_quic && code - NGTCP2_CRYPTO_ERROR < TLS_ALERTS) {
        return dbr_quic_fail(q, DEBROS_EAUTH, 0,
                             "the peer refused the handshake with the TLS alert %" PRIu64,
                             code - NGTCP2_CRYPTO_ERROR);
    }
    if (is_of_quic && code == NGTCP2_CONNECTION_REFUSED) {
        return dbr_quic_fail(q, DEBROS_EUNREACHABLE, 0,
                             "the peer refused the connection");
    }
    if (code != 0) {
        return dbr_quic_fail(q, DEBROS_EUNREACHABLE, 0,
                             "the peer closed the connection with the code 0x%" PRIx64,
                             code);
    }
    return dbr_quic_fail(q, DEBROS_EUNREACHABLE, 0, "the peer closed the connection");
}

static int tls_failed(struct dbr_quic_session *q)
{
    unsigned alert = ngtcp2_conn_get_tls_alert(q->handshake.conn);
    if (q->handshake.err != 0) {
        return dbr_quic_fail(q, q->handshake.err, NGTCP2_CRYPTO_ERROR + alert, "%s",
                             q->handshake.reason);
    }
    return dbr_quic_fail(q, DEBROS_EPROTO, NGTCP2_CRYPTO_ERROR + alert,
                         "the TLS handshake failed with the alert %u", alert);
}

int dbr_quic_check(struct dbr_quic_session *q, int result)
{
    switch (result) {
    case 0:
        return q->err;
    case NGTCP2_ERR_NOMEM:
        return dbr_quic_fail_memory(q);
    case NGTCP2_ERR_CRYPTO:
        return tls_failed(q);
    case NGTCP2_ERR_DRAINING:
        q->is_closed = true;
        return closed_by_peer(q);
    case NGTCP2_ERR_IDLE_CLOSE:
        q->is_closed = true;
        return dbr_quic_fail(q, DEBROS_ETIMEDOUT, 0, "the peer has stopped to answer");
    case NGTCP2_ERR_DROP_CONN:
        q->is_closed = true;
        return dbr_quic_fail(q, DEBROS_EUNREACHABLE, 0,
                             "the first datagram does not begin a handshake");
    case NGTCP2_ERR_RECV_VERSION_NEGOTIATION:
        q->is_closed = true;
        return dbr_quic_fail(q, DEBROS_EPROTO, 0, "the peer does not speak QUIC v1");
    default:
        return dbr_quic_fail(
            q, DEBROS_EPROTO, ngtcp2_err_infer_quic_transport_error_code(result),
            "the QUIC connection failed with %s", ngtcp2_strerror(result));
    }
}

/* The time of ngtcp2 must never go back. It starts above 0, which means "none" there. */
void dbr_quic_set_now(struct dbr_quic_session *q, dbr_time now)
{
    q->now = now > q->now ? now : q->now;
    ngtcp2_tstamp ts = NGTCP2_SECONDS + (q->now - q->created_at) * NGTCP2_MILLISECONDS;
    q->ts = ts > q->ts ? ts : q->ts;
}

dbr_time dbr_quic_time_of(const struct dbr_quic_session *q, ngtcp2_tstamp ts)
{
    if (ts == UINT64_MAX) {
        return DBR_TIME_NEVER;
    }
    if (ts <= q->ts) {
        return q->now;
    }
    return dbr_time_add(q->created_at,
                        (ts - NGTCP2_SECONDS - 1) / NGTCP2_MILLISECONDS + 1);
}
