/* ngtcp2 0.12 (Debian 12) with the names of 1.x (Debian 13). Include this header instead
 * of ngtcp2.h. */
#ifndef DBR_QUIC_COMPAT_H
#define DBR_QUIC_COMPAT_H

#include <ngtcp2/ngtcp2.h>
#include <stdbool.h>

#include "base/bytes.h"

#define DBR_NGTCP2_IS_OLD (NGTCP2_VERSION_NUM < 0x010000)

#if DBR_NGTCP2_IS_OLD
#define ngtcp2_ccerr                      ngtcp2_connection_close_error
#define ngtcp2_conn_info                  ngtcp2_conn_stat
#define ngtcp2_conn_get_conn_info         ngtcp2_conn_get_conn_stat
#define ngtcp2_encryption_level           ngtcp2_crypto_level
#define preferred_addr_present            preferred_address_present
#define NGTCP2_ENCRYPTION_LEVEL_HANDSHAKE NGTCP2_CRYPTO_LEVEL_HANDSHAKE
#define NGTCP2_ENCRYPTION_LEVEL_1RTT      NGTCP2_CRYPTO_LEVEL_APPLICATION
#define NGTCP2_CCERR_TYPE_TRANSPORT NGTCP2_CONNECTION_CLOSE_ERROR_CODE_TYPE_TRANSPORT
#define ngtcp2_conn_shutdown_stream_read(conn, flags, id, code)                          \
    ngtcp2_conn_shutdown_stream_read(conn, id, code)
#define ngtcp2_conn_shutdown_stream_write(conn, flags, id, code)                         \
    ngtcp2_conn_shutdown_stream_write(conn, id, code)
#endif

static inline debros_bytes dbr_ngtcp2_token(const ngtcp2_pkt_hd *header)
{
#if DBR_NGTCP2_IS_OLD
    return dbr_bytes(header->token.base, header->token.len);
#else
    return dbr_bytes(header->token, header->tokenlen);
#endif
}

/* The listener has verified the token of a Retry in `header`. */
static inline void dbr_ngtcp2_set_token(ngtcp2_settings *settings,
                                        const ngtcp2_pkt_hd *header)
{
    settings->token = header->token;
#if !DBR_NGTCP2_IS_OLD
    settings->tokenlen = header->tokenlen;
    settings->token_type = NGTCP2_TOKEN_TYPE_RETRY;
#endif
}

static inline void dbr_ngtcp2_set_original_dcid(ngtcp2_transport_params *params,
                                                const ngtcp2_cid *id)
{
    params->original_dcid = *id;
#if !DBR_NGTCP2_IS_OLD
    params->original_dcid_present = 1;
#endif
}

static inline size_t dbr_ngtcp2_count_ids(ngtcp2_conn *conn)
{
#if DBR_NGTCP2_IS_OLD
    return ngtcp2_conn_get_num_scid(conn);
#else
    return ngtcp2_conn_get_scid(conn, NULL);
#endif
}

/* The CONNECTION_CLOSE of the peer. */
static inline ngtcp2_ccerr dbr_ngtcp2_peer_close(ngtcp2_conn *conn)
{
#if DBR_NGTCP2_IS_OLD
    ngtcp2_ccerr error;
    ngtcp2_conn_get_connection_close_error(conn, &error);
    return error;
#else
    return *ngtcp2_conn_get_ccerr(conn);
#endif
}

#endif
