/* Requests about roles, access codes and the life of a namespace. */
#ifndef DBR_REQUESTS_NS_REQUESTS_H
#define DBR_REQUESTS_NS_REQUESTS_H

#include "base/buf.h"
#include "base/clock.h"
#include "frame/request.h"

struct dbr_core;
struct dbr_operation;

#define DBR_NS_NOTE_MAX 200u /* bytes */

void dbr_ns_request_grant(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_revoke(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_code(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_show(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_set(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_drop(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_undrop(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_ns_request_cancel_invite(struct dbr_core *core, struct dbr_operation *op,
                                  dbr_time now);

/* Whether `target` can have roles, and whether `subject` is a peer id. If not, the
 * request has ended. */
bool dbr_ns_request_has_scope(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now);
bool dbr_ns_request_has_peer(char id[DBR_PEER_ID_TEXT_SIZE], struct dbr_core *core,
                             struct dbr_operation *op, dbr_time now);

void dbr_ns_request_write_arguments(struct dbr_buf *out,
                                    const struct dbr_request *request);
int dbr_ns_request_read_arguments(struct dbr_request *request, debros_bytes payload);
/* The result of show and of the lists is request->sql: see cluster/listings.h. */
void dbr_ns_request_write_rows(struct dbr_buf *out, const struct dbr_request *request);
int dbr_ns_request_read_rows(struct dbr_request *request, debros_bytes payload,
                             debros_detail *detail);

#endif
