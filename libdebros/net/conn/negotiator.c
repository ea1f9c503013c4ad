#include "conn/negotiator.h"

#include "base/alloc.h"
#include "base/check.h"
#include "conn/multistream.h"

/* A stream whose protocol is not agreed yet; the `user` of the muxer's stream. */
struct dbr_negotiation {
    struct dbr_list item;
    dbr_time deadline;
    void *stream;
    uint32_t id;
    bool is_ours; /* this side has opened it */
    struct dbr_multistream ms;
};

/* ---- Negotiations -------------------------------------------------------------- */

static struct dbr_negotiation *negotiation_of(struct dbr_negotiator *n, void *stream)
{
    return *n->ops->user(stream);
}

static struct dbr_negotiation *begin(struct dbr_negotiator *n, void *stream, uint32_t id,
                                     dbr_time now)
{
    struct dbr_negotiation *negotiation = dbr_calloc(1, sizeof(*negotiation));
    if (negotiation == NULL) {
        return NULL;
    }
    negotiation->stream = stream;
    negotiation->id = id;
    negotiation->deadline = dbr_time_add(now, n->negotiate_ms);
    dbr_list_push_back(&n->negotiating, &negotiation->item);
    *n->ops->user(stream) = negotiation;
    return negotiation;
}

static void end(struct dbr_negotiator *n, struct dbr_negotiation *negotiation)
{
    if (negotiation == NULL) {
        return;
    }
    if (n->asked == negotiation) {
        n->asked = NULL;
    }
    *n->ops->user(negotiation->stream) = NULL;
    dbr_list_remove(&negotiation->item);
    dbr_free(negotiation);
}

static int send_extra(struct dbr_negotiator *n, void *stream, struct dbr_buf *buf)
{
    int err = buf->failed ? DEBROS_ENOMEM : 0;
    if (err == 0 && buf->len > 0) {
        err = n->ops->send_extra(n->muxer, stream, dbr_bytes(buf->data, buf->len));
    }
    dbr_buf_finish(buf);
    return err;
}

void dbr_negotiator_init(struct dbr_negotiator *n, const struct dbr_stack_limits *limits)
{
    *n = (struct dbr_negotiator){.negotiate_ms = limits->negotiate_ms};
    dbr_list_init(&n->negotiating);
    /* SECURED occurs once, and each of our streams ends at most once. */
    dbr_ring_init(&n->events, sizeof(struct dbr_session_event),
                  1 + (size_t)limits->streams_out);
}

void dbr_negotiator_finish(struct dbr_negotiator *n)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &n->negotiating)
    {
        dbr_free(DBR_LIST_ENTRY(item, struct dbr_negotiation, item));
    }
    dbr_ring_finish(&n->events);
}

int dbr_negotiator_start(struct dbr_negotiator *n, const struct dbr_muxer_ops *ops,
                         void *muxer, const struct dbr_peer_id *peer)
{
    struct dbr_session_event event = {.type = DBR_SESSION_SECURED, .peer = *peer};
    n->ops = ops;
    n->muxer = muxer;
    n->peer = *peer;
    return dbr_ring_push(&n->events, &event) ? 0 : DEBROS_ENOMEM;
}

void dbr_negotiator_reset(struct dbr_negotiator *n, void *stream)
{
    if (n->current.stream == stream) {
        n->current = (struct dbr_muxer_event){0};
    }
    end(n, negotiation_of(n, stream));
    n->ops->reset(n->muxer, stream);
}

/* ---- From events of the muxer to ours ------------------------------------------ */

static bool give(struct dbr_session_event *event, enum dbr_session_event_type type,
                 uint32_t id)
{
    *event = (struct dbr_session_event){.type = type, .stream = id};
    return true;
}

/* A negotiation has failed: the owner is told if it opened the stream. */
static bool give_up(struct dbr_negotiator *n, struct dbr_negotiation *negotiation,
                    struct dbr_session_event *event, enum dbr_session_event_type type)
{
    bool is_ours = negotiation->is_ours;
    uint32_t id = negotiation->id;
    dbr_negotiator_reset(n, negotiation->stream);
    return is_ours && give(event, type, id);
}

/* Reads from n->current up to the next decision. */
static bool negotiate(struct dbr_negotiator *n, struct dbr_negotiation *negotiation,
                      struct dbr_session_event *event)
{
    debros_bytes *data = &n->current.data;
    debros_bytes protocol = {NULL, 0};
    struct dbr_buf answer = {0};
    size_t used = 0;

    int step = dbr_multistream_recv(&negotiation->ms, *data, &used, &protocol, &answer);
    *data = dbr_bytes(data->data + used, data->len - used);
    n->ops->consume(n->muxer, negotiation->stream, used);
    if (send_extra(n, negotiation->stream, &answer) != 0) {
        step = DEBROS_ENOMEM;
    }
    switch (step) {
    case DBR_MULTISTREAM_MORE:
        return false;
    case DBR_MULTISTREAM_AGREED:
        end(n, negotiation);
        return give(event, DBR_SESSION_OPENED, n->current.id);
    case DBR_MULTISTREAM_REFUSED:
        return give_up(n, negotiation, event, DBR_SESSION_REFUSED);
    case DBR_MULTISTREAM_PROPOSED:
        n->asked = negotiation;
        give(event, DBR_SESSION_INCOMING, negotiation->id);
        event->peer = n->peer;
        event->protocol = protocol;
        return true;
    default: /* only this stream has failed, not the connection */
        return give_up(n, negotiation, event, DBR_SESSION_RESET);
    }
}

static bool take_data(struct dbr_negotiator *n, struct dbr_session_event *event)
{
    struct dbr_negotiation *negotiation = negotiation_of(n, n->current.stream);
    if (negotiation != NULL) {
        return negotiate(n, negotiation, event);
    }
    give(event, DBR_SESSION_DATA, n->current.id);
    event->data = n->current.data;
    n->current.data = dbr_bytes(NULL, 0);
    return true;
}

static bool take_last(struct dbr_negotiator *n, struct dbr_session_event *event)
{
    struct dbr_negotiation *negotiation = negotiation_of(n, n->current.stream);
    bool is_known = negotiation == NULL || negotiation->is_ours;
    end(n, negotiation);
    n->ops->forget(n->muxer, n->current.stream);
    n->current.stream = NULL;
    return is_known && give(event, n->current.type, n->current.id);
}

/* False: n->current has nothing to report to the owner. */
static bool take(struct dbr_negotiator *n, struct dbr_session_event *event, dbr_time now)
{
    const struct dbr_muxer_event *current = &n->current;
    struct dbr_negotiation *negotiation;
    switch (current->type) {
    case DBR_SESSION_INCOMING:
        negotiation = begin(n, current->stream, current->id, now);
        if (negotiation == NULL) {
            dbr_negotiator_reset(n, current->stream);
        } else {
            dbr_multistream_listen(&negotiation->ms);
        }
        return false;
    case DBR_SESSION_DATA:
        return take_data(n, event);
    case DBR_SESSION_FINISHED:
        /* The protocol was not agreed before the stream ended, so it cannot be used. */
        negotiation = negotiation_of(n, current->stream);
        return negotiation != NULL ? give_up(n, negotiation, event, DBR_SESSION_RESET)
                                   : give(event, current->type, current->id);
    case DBR_SESSION_RESET:
    case DBR_SESSION_CLOSED:
        return take_last(n, event);
    default:
        return give(event, current->type, current->id);
    }
}

bool dbr_negotiator_poll(struct dbr_negotiator *n, struct dbr_session_event *event,
                         dbr_time now)
{
    dbr_assert(n->asked == NULL); /* the owner has to answer INCOMING first */
    bool found = dbr_ring_pop(&n->events, event);
    while (!found && n->muxer != NULL) {
        if (n->current.data.len > 0) {
            found = take_data(n, event);
        } else if (n->ops->poll(n->muxer, &n->current)) {
            found = take(n, event, now);
        } else {
            break;
        }
    }
    return found;
}

/* ---- The owner's streams ------------------------------------------------------- */

int dbr_negotiator_open(struct dbr_negotiator *n, uint32_t *id, debros_bytes protocol,
                        dbr_time now)
{
    struct dbr_buf proposal = {0};
    void *stream;
    uint32_t opened;

    if (n->muxer == NULL) {
        return DEBROS_ESTATE;
    }
    if (protocol.len == 0 || protocol.len > DBR_MULTISTREAM_PROTOCOL_MAX) {
        return DEBROS_EINVAL;
    }
    int err = n->ops->open(n->muxer, &stream, &opened, now);
    if (err != 0) {
        return err;
    }
    struct dbr_negotiation *negotiation = begin(n, stream, opened, now);
    err = DEBROS_ENOMEM;
    if (negotiation != NULL) {
        negotiation->is_ours = true;
        dbr_multistream_dial(&negotiation->ms, protocol, &proposal);
        err = send_extra(n, stream, &proposal);
    }
    if (err != 0) {
        dbr_negotiator_reset(n, stream);
        return err;
    }
    *id = opened;
    return 0;
}

int dbr_negotiator_answer(struct dbr_negotiator *n, uint32_t id, bool accepts)
{
    struct dbr_negotiation *negotiation = n->asked;
    struct dbr_buf answer = {0};
    if (negotiation == NULL) { /* the stream was reset meanwhile */
        return 0;
    }
    dbr_assert(negotiation->id == id);
    n->asked = NULL;
    (accepts ? dbr_multistream_accept : dbr_multistream_refuse)(&negotiation->ms,
                                                                &answer);
    int err = send_extra(n, negotiation->stream, &answer);
    if (accepts) {
        end(n, negotiation);
    }
    /* It is not an error if the owner has finished the stream before it answered. */
    return err == DEBROS_ENOMEM ? err : 0;
}

bool dbr_negotiator_can_send(const struct dbr_negotiation *user)
{
    return user == NULL || user->is_ours;
}

/* ---- Time ---------------------------------------------------------------------- */

dbr_time dbr_negotiator_deadline(const struct dbr_negotiator *n)
{
    return dbr_list_is_empty(&n->negotiating)
               ? DBR_TIME_NEVER
               : DBR_LIST_ENTRY(n->negotiating.next, struct dbr_negotiation, item)
                     ->deadline;
}

int dbr_negotiator_expire(struct dbr_negotiator *n, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    int err = 0;
    DBR_LIST_FOREACH(item, tmp, &n->negotiating)
    {
        struct dbr_negotiation *oldest =
            DBR_LIST_ENTRY(item, struct dbr_negotiation, item);
        struct dbr_session_event event;
        if (oldest->deadline > now) {
            break;
        }
        if (give_up(n, oldest, &event, DBR_SESSION_RESET) &&
            !dbr_ring_push(&n->events, &event)) {
            err = DEBROS_ENOMEM;
        }
    }
    return err;
}
