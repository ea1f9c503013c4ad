/* The properties of each kind of request: one row of the table in core/request_kinds.c.
 * docs/internals/architecture.md explains how to add a kind. */
#ifndef DBR_FRAME_REQUEST_KIND_H
#define DBR_FRAME_REQUEST_KIND_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/clock.h"
#include "frame/request.h"

struct dbr_core;
struct dbr_operation;

#define DBR_ANY_ROLE UINT32_MAX

struct dbr_request_kind {
    /* Does the work on this node. Must call dbr_operation_done(), at once or later. */
    void (*run)(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
    /* A client sends this request to its member, which runs it. Without this, every node
     * runs its own requests, and peers cannot send them. */
    bool is_remote;
    /* A client that sends it needs one of these rights (enum dbr_right) for `*`, or
     * DBR_ANY_ROLE. 0: only operators may send it. */
    uint32_t needs;
    /* The right in the namespace `target` is enough. */
    bool is_for_namespace;
    /* A second run has no effect. So a client sends the request again if the connection
     * with its member is lost. */
    bool may_repeat;
    /* It changes a record of the DHT, which only one member keeps. So a client sends it
     * to the same member each time (`keeper` in client/client.h). */
    bool goes_to_keeper;
    /* It needs a log entry: it is refused while the disk of this node is full. */
    bool writes;
    /* It changes the namespace `target`, but not a later one with that name. */
    bool needs_seen;
    /* It asks a database. A removed member refuses it, as it refuses writes. */
    bool reads;
    /* Other groups copy what it changes, and its answer waits for them: see
     * directory/sync.h. */
    bool is_copied;
    /* It is frequent, so its code wakes the parts that it changes (wake.h). Without
     * this, the node wakes all parts when it runs, and for each answer of sql. */
    bool wakes_exactly;
    /* The other members are for remote requests, and can be NULL. A client calls
     * `prepare` to check the arguments before it sends the request. 0, or an error with
     * detail. */
    int (*prepare)(struct dbr_core *core, struct dbr_operation *op,
                   debros_detail *detail);
    /* Arguments and results without a field in cluster.proto are sent as a payload: at
     * most 64 KiB for arguments, 4 MiB for results. The client writes the arguments, and
     * the member reads them. The member writes the results, with any status, and the
     * client reads them if the status is 0. The data is read into the arena of the
     * request. 0; EPROTO, ENOMEM: the detail can be empty. */
    void (*write_arguments)(struct dbr_buf *out, const struct dbr_request *request);
    int (*read_arguments)(struct dbr_request *request, debros_bytes payload);
    void (*write_result)(struct dbr_buf *out, const struct dbr_request *request);
    int (*read_result)(struct dbr_request *request, debros_bytes payload,
                       debros_detail *detail);
    /* The answer was ECONFLICT. True: it has changed the request, which is sent again. */
    bool (*resolve_conflict)(struct dbr_core *core, struct dbr_request *request,
                             debros_bytes payload);
    /* A member that has asked the leader adds what it knows itself. */
    void (*amend_result)(const struct dbr_core *core, struct dbr_request *request);
};

#endif
