/* What the files of the stack machine share: stack.c (the connection, its phases, time),
 * stack_streams.c (streams), stack_input.c. */
#ifndef DBR_CONN_STACK_INTERNAL_H
#define DBR_CONN_STACK_INTERNAL_H

#include "base/buf.h"
#include "base/list.h"
#include "multistream.h"
#include "negotiator.h"
#include "noise.h"
#include "stack.h"
#include "yamux.h"

#define DBR_STACK_REASON_SIZE 200

enum dbr_stack_phase {
    DBR_STACK_PHASE_SECURITY, /* multistream for /noise */
    DBR_STACK_PHASE_NOISE,
    DBR_STACK_PHASE_MUXER, /* multistream for yamux, inside Noise */
    DBR_STACK_PHASE_OPEN
};

/* Input with events that the owner has not polled yet. */
struct dbr_stack_retired {
    struct dbr_list item;
    struct dbr_buf buf;
};

struct dbr_stack {
    struct dbr_session session; /* used only by stack_session.c */
    struct dbr_stack_config config;
    struct dbr_rng *rng;
    enum dbr_stack_phase phase;
    int err;
    char reason[DBR_STACK_REASON_SIZE];
    dbr_time now; /* the latest time that was passed in */
    dbr_time handshake_deadline;
    dbr_time asked_at; /* when our last handshake message was created */

    struct dbr_buf in;
    struct dbr_list retired;
    size_t retired_len;
    struct dbr_buf out;
    uint64_t framed; /* bytes in `out` since the muxer is ready, in total */

    struct dbr_multistream ms; /* of the connection */
    struct dbr_noise noise;
    struct dbr_yamux *yamux;

    struct dbr_negotiator negotiator;
};

/* stack_input.c */
/* Stores the first error and returns it. */
int dbr_stack_fail(struct dbr_stack *stack, int err, const char *reason);
/* Appends received bytes to the input. Bytes that events point to stay where they are. */
int dbr_stack_add_input(struct dbr_stack *stack, debros_bytes bytes);
/* Frees input without events. */
void dbr_stack_release_input(struct dbr_stack *stack);

/* stack_streams.c */
extern const struct dbr_muxer_ops dbr_stack_muxer_ops;

#endif
