#include "transfer/transfer.h"

#include "base/alloc.h"
#include "base/check.h"
#include "transfer/internal.h"

void dbr_transfer_limits_default(struct dbr_transfer_limits *limits)
{
    *limits = (struct dbr_transfer_limits){.rate = 64u << 20,
                                           .chunk = DBR_TRANSFER_CHUNK,
                                           .window = 4,
                                           .reads = 4,
                                           .fetches = 512,
                                           .streams = 16,
                                           .keep_ms = 60000,
                                           .retry_ms = 500,
                                           .stall_ms = 10000,
                                           .give_up_ms = 60000};
}

int dbr_transfer_create(struct dbr_transfer **out,
                        const struct dbr_transfer_config *config, dbr_time now)
{
    const struct dbr_transfer_limits *limits = &config->limits;
    dbr_assert(limits->rate > 0 && limits->chunk > 0 &&
               limits->chunk <= DBR_TRANSFER_CHUNK && limits->window > 0 &&
               limits->reads > 0 && limits->streams <= DBR_TRANSFER_STREAMS_MAX);
    struct dbr_transfer *t = dbr_calloc(1, sizeof(*t));
    *out = t;
    if (t == NULL) {
        return DEBROS_ENOMEM;
    }
    t->config = *config;
    t->now = now;
    dbr_ring_init(&t->events, sizeof(struct dbr_transfer_item), DBR_TRANSFER_EVENTS_MAX);
    dbr_ring_init(&t->sender.fetches, sizeof(struct dbr_fetch), DBR_TRANSFER_FETCHES_MAX);
    t->sender.next_number = 1;
    t->sender.refilled = now;
    t->sender.rate = config->limits.rate;
    t->sender.credit = DBR_TRANSFER_CREDIT_LEAST;
    t->receiver.open_at = t->receiver.stage_at = DBR_TIME_NEVER;
    return 0;
}

void dbr_transfer_destroy(struct dbr_transfer *t)
{
    struct dbr_transfer_item item;
    if (t == NULL) {
        return;
    }
    if (t->sender.is_counted) {
        --*t->config.n_senders;
    }
    while (dbr_ring_pop(&t->events, &item)) {
        dbr_bulk_job_destroy(item.event.job);
        dbr_buf_finish(&item.data);
    }
    dbr_ring_finish(&t->events);
    dbr_buf_finish(&t->shown);
    dbr_sender_finish(t);
    dbr_receiver_finish(t);
    dbr_free(t);
}

static void begin(struct dbr_transfer *t, dbr_time now)
{
    t->now = now > t->now ? now : t->now;
}

int dbr_transfer_recv(struct dbr_transfer *t, uint64_t stream,
                      const struct dbr_peer_id *peer, debros_bytes message, dbr_time now)
{
    struct dbr_transfer_message decoded;
    begin(t, now);
    if (dbr_transfer_decode(&decoded, message) != 0) {
        return DEBROS_EPROTO;
    }
    return stream == t->receiver.stream ? dbr_receiver_recv(t, &decoded)
                                        : dbr_sender_recv(t, stream, peer, &decoded);
}

void dbr_transfer_stream_closed(struct dbr_transfer *t, uint64_t stream, dbr_time now)
{
    begin(t, now);
    if (stream == t->receiver.stream) {
        dbr_receiver_stream_closed(t);
    } else {
        dbr_sender_stream_closed(t, stream);
    }
}

void dbr_transfer_job_done(struct dbr_transfer *t, struct dbr_bulk_job *job, dbr_time now)
{
    begin(t, now);
    switch (job->type) {
    case DBR_BULK_COPY:
    case DBR_BULK_READ:
    case DBR_BULK_READ_NAMED:
    case DBR_BULK_DROP:
    case DBR_BULK_PLAN:
        dbr_sender_job_done(t, job);
        break;
    case DBR_BULK_STAGE:
    case DBR_BULK_WRITE:
    case DBR_BULK_VERIFY:
    case DBR_BULK_WANT:
    case DBR_BULK_ROOM:
    case DBR_BULK_WRITE_PAGES:
    case DBR_BULK_WRITE_NAMED:
    case DBR_BULK_PREPARE:
        dbr_receiver_job_done(t, job);
        break;
    default:
        dbr_unreachable();
    }
}

dbr_time dbr_transfer_deadline(const struct dbr_transfer *t)
{
    return dbr_time_min(dbr_sender_deadline(t), dbr_receiver_deadline(t));
}

void dbr_transfer_expire(struct dbr_transfer *t, dbr_time now)
{
    begin(t, now);
    dbr_sender_expire(t);
    dbr_receiver_expire(t);
}
