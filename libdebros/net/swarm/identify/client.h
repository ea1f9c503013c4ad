/* The client side of identify: asks peers for their information, and receives their
 * pushes. */
#ifndef DBR_SWARM_IDENTIFY_CLIENT_H
#define DBR_SWARM_IDENTIFY_CLIENT_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "swarm/identify/identify.h"
#include "swarm/token_bucket.h"

#define DBR_IDENTIFY_MS 10000 /* timeout for all messages of a stream */

struct dbr_conn;
struct dbr_stream;
struct dbr_swarm;

/* One stream on which the peer sends its information. */
struct dbr_identify_exchange {
    struct dbr_stream *stream; /* NULL: none */
    struct dbr_identify_info info;
    dbr_time at; /* timeout */
};

/* Asks the peer of a new connection. */
void dbr_identify_client_ask(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* The peer has started a push. */
void dbr_identify_client_pushed(struct dbr_swarm *swarm, struct dbr_stream *stream);
void dbr_identify_client_data(struct dbr_swarm *swarm, struct dbr_stream *stream,
                              debros_bytes data);
/* The peer has sent everything. */
void dbr_identify_client_end(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The stream was closed too early. */
void dbr_identify_client_lost(struct dbr_swarm *swarm, struct dbr_stream *stream,
                              const char *why);
dbr_time dbr_identify_client_deadline(const struct dbr_conn *conn);
void dbr_identify_client_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);

#endif
