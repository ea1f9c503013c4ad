/* The streams of the stack: yamux as the muxer of a negotiator. */
#include "stack_internal.h"

static bool on_poll(void *muxer, struct dbr_muxer_event *event)
{
    static const enum dbr_session_event_type types[] = {
        [DBR_YAMUX_OPENED] = DBR_SESSION_INCOMING,
        [DBR_YAMUX_DATA] = DBR_SESSION_DATA,
        [DBR_YAMUX_WRITABLE] = DBR_SESSION_WRITABLE,
        [DBR_YAMUX_FINISHED] = DBR_SESSION_FINISHED,
        [DBR_YAMUX_RESET] = DBR_SESSION_RESET,
        [DBR_YAMUX_CLOSED] = DBR_SESSION_CLOSED,
        [DBR_YAMUX_GOAWAY] = DBR_SESSION_GOAWAY,
    };
    struct dbr_yamux_event own;
    if (!dbr_yamux_poll(muxer, &own)) {
        return false;
    }
    *event = (struct dbr_muxer_event){types[own.type], own.id,
                                      dbr_yamux_event_stream(muxer, &own), own.data};
    return true;
}

static void **on_user(void *stream)
{
    return dbr_yamux_user(stream);
}

static int on_open(void *muxer, void **stream, uint32_t *id, dbr_time now)
{
    struct dbr_yamux_stream *s;
    int err = dbr_yamux_open(muxer, &s, now);
    if (err == 0) {
        *stream = s;
        *id = dbr_yamux_id(s);
    }
    return err;
}

static int on_send_extra(void *muxer, void *stream, debros_bytes data)
{
    return dbr_yamux_send_extra(muxer, stream, data);
}

static void on_consume(void *muxer, void *stream, size_t len)
{
    dbr_yamux_consume(muxer, stream, len);
}

static void on_reset(void *muxer, void *stream)
{
    dbr_yamux_reset(muxer, stream);
}

static void on_forget(void *muxer, void *stream)
{
    dbr_yamux_forget(muxer, stream);
}

const struct dbr_muxer_ops dbr_stack_muxer_ops = {
    .poll = on_poll,
    .user = on_user,
    .open = on_open,
    .send_extra = on_send_extra,
    .consume = on_consume,
    .reset = on_reset,
    .forget = on_forget,
};

bool dbr_stack_poll(struct dbr_stack *stack, struct dbr_session_event *event)
{
    if (dbr_negotiator_poll(&stack->negotiator, event, stack->now)) {
        return true;
    }
    if (stack->yamux != NULL) {
        dbr_stack_release_input(stack);
    }
    return false;
}

/* ---- The owner's streams ------------------------------------------------------- */

static struct dbr_yamux_stream *find(const struct dbr_stack *stack, uint32_t stream)
{
    return stack->yamux == NULL ? NULL : dbr_yamux_find(stack->yamux, stream);
}

/* An error is returned by the next recv or expire. */
static void answer(struct dbr_stack *stack, uint32_t stream, bool accepts)
{
    if (dbr_negotiator_answer(&stack->negotiator, stream, accepts) != 0) {
        dbr_stack_fail(stack, DEBROS_ENOMEM, "out of memory");
    }
}

int dbr_stack_open(struct dbr_stack *stack, uint32_t *stream, debros_bytes protocol,
                   dbr_time now)
{
    if (stack->err != 0) {
        return DEBROS_ESTATE;
    }
    stack->now = now;
    return dbr_negotiator_open(&stack->negotiator, stream, protocol, now);
}

void dbr_stack_accept(struct dbr_stack *stack, uint32_t stream)
{
    answer(stack, stream, true);
}

void dbr_stack_refuse(struct dbr_stack *stack, uint32_t stream)
{
    answer(stack, stream, false);
}

static struct dbr_yamux_stream *find_writable(struct dbr_stack *stack, uint32_t stream)
{
    struct dbr_yamux_stream *s = find(stack, stream);
    return s != NULL && dbr_negotiator_can_send(*dbr_yamux_user(s)) ? s : NULL;
}

int dbr_stack_send(struct dbr_stack *stack, uint32_t stream, debros_bytes data)
{
    struct dbr_yamux_stream *s = find_writable(stack, stream);
    return s == NULL ? DEBROS_ENOTFOUND : dbr_yamux_send(stack->yamux, s, data);
}

int dbr_stack_send_message(struct dbr_stack *stack, uint32_t stream, debros_bytes data)
{
    struct dbr_yamux_stream *s = find_writable(stack, stream);
    return s == NULL ? DEBROS_ENOTFOUND : dbr_yamux_send_message(stack->yamux, s, data);
}

void dbr_stack_consume(struct dbr_stack *stack, uint32_t stream, size_t len)
{
    struct dbr_yamux_stream *s = find(stack, stream);
    if (s != NULL) {
        dbr_yamux_consume(stack->yamux, s, len);
    }
}

void dbr_stack_finish(struct dbr_stack *stack, uint32_t stream)
{
    struct dbr_yamux_stream *s = find(stack, stream);
    if (s != NULL) {
        dbr_yamux_finish(stack->yamux, s);
    }
}

void dbr_stack_reset(struct dbr_stack *stack, uint32_t stream)
{
    struct dbr_yamux_stream *s = find(stack, stream);
    if (s != NULL) {
        dbr_negotiator_reset(&stack->negotiator, s);
    }
}

void dbr_stack_goaway(struct dbr_stack *stack)
{
    if (stack->yamux != NULL) {
        dbr_yamux_goaway(stack->yamux);
    }
}

void dbr_stack_urge(struct dbr_stack *stack, uint32_t stream)
{
    struct dbr_yamux_stream *s = find(stack, stream);
    if (s != NULL) {
        dbr_yamux_urge(stack->yamux, s);
    }
}

size_t dbr_stack_queued(const struct dbr_stack *stack, uint32_t stream)
{
    const struct dbr_yamux_stream *s = find(stack, stream);
    return s == NULL ? 0 : dbr_yamux_queued(s);
}
