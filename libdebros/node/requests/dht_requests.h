/* DHT requests of the public API and of clients. */
#ifndef DBR_REQUESTS_DHT_REQUESTS_H
#define DBR_REQUESTS_DHT_REQUESTS_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/clock.h"
#include "frame/request.h"

struct dbr_core;
struct dbr_operation;

#define DBR_DHT_TTL_S         86400u  /* default time to live of a value */
#define DBR_DHT_TTL_MAX_S     604800u /* maximum time to live */
#define DBR_DHT_CLIENT_VALUES 256u    /* values that a member stores for one client */
#define DBR_DHT_WANT_MAX      64u

/* Runs FIND_PEER and all requests that begin with DHT, on a member. */
void dbr_dht_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

/* Completes the key and signs the value. A client does this before it sends the request.
 * 0, or an error with detail. */
int dbr_dht_request_prepare(struct dbr_core *core, struct dbr_operation *op,
                            debros_detail *detail);
/* A put was answered with ECONFLICT, because there is the value `newer`. True: the value
 * was signed again with a higher version, and can be put again. */
bool dbr_dht_request_raise(struct dbr_core *core, struct dbr_request *request,
                           debros_bytes newer);
/* Payloads: the value of a put or the result of a get, and the newer value that has
 * refused a put. */
void dbr_dht_request_write_value(struct dbr_buf *out, const struct dbr_request *request);
int dbr_dht_request_read_value(struct dbr_request *request, debros_bytes payload);
void dbr_dht_request_write_newer(struct dbr_buf *out, const struct dbr_request *request);
/* Checks the value in the answer to a put or a get. 0; EPROTO, with detail; ENOMEM. */
int dbr_dht_request_answered(struct dbr_request *request, debros_bytes envelope,
                             debros_detail *detail);

#endif
