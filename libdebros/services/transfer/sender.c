/* The sender: makes copies, answers fetches, limits the rate. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "transfer/internal.h"

/* The rate's amount for this time may be sent at once after a pause. */
#define CREDIT_MS 100
#define DOUBLINGS_MAX 6 /* see await_fetch() */

static const uint8_t named_id[DBR_SNAPSHOT_ID_SIZE] = {0};

/* ---- Copies ------------------------------------------------------------------------ */

static struct dbr_copy *copy_by_number(struct dbr_transfer *t, uint64_t number)
{
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        struct dbr_copy *copy = &t->sender.copies[i];
        if (copy->state != DBR_COPY_NONE && copy->number == number) {
            return copy;
        }
    }
    return NULL;
}

/* Two copies of the same state have the same id. */
static struct dbr_copy *copy_by_id(struct dbr_transfer *t, const uint8_t *id)
{
    struct dbr_copy *newest = NULL;
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        struct dbr_copy *copy = &t->sender.copies[i];
        if (copy->state == DBR_COPY_READY &&
            memcmp(copy->id, id, sizeof(copy->id)) == 0 &&
            (newest == NULL || copy->number > newest->number)) {
            newest = copy;
        }
    }
    return newest;
}

static void offer(struct dbr_transfer *t, int status, const struct dbr_copy *copy)
{
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_OFFER, .status = status};
    struct dbr_buf data = {0};
    if (!t->sender.asked) {
        return;
    }
    t->sender.asked = false;
    if (copy != NULL) {
        event.index = copy->index;
        dbr_buf_add(&data, copy->descriptor.data, copy->descriptor.len);
        event.status = data.failed ? DEBROS_ENOMEM : status;
    }
    dbr_transfer_push(t, &event, &data);
}

/* Deletes the copy's files. A receiver that asks for more is told. */
static void drop(struct dbr_transfer *t, struct dbr_copy *copy)
{
    struct dbr_bulk_job *job = dbr_bulk_job_create(DBR_BULK_DROP);
    if (job != NULL) {
        job->freeze = copy->number;
        job->is_damaged = copy->is_damaged;
        dbr_transfer_push_job(t, job);
    }
    dbr_buf_finish(&copy->descriptor);
    *copy = (struct dbr_copy){.state = DBR_COPY_NONE};
}

/* Returns a free place, or the place of the copy that was not used for longest. */
static struct dbr_copy *take_place(struct dbr_transfer *t)
{
    struct dbr_copy *oldest = NULL;
    struct dbr_copy *unused = NULL;
    size_t n_whole = 0;
    for (size_t i = DBR_TRANSFER_COPIES_MAX; i-- > 0;) {
        struct dbr_copy *copy = &t->sender.copies[i];
        if (copy->state == DBR_COPY_NONE) {
            unused = copy;
            continue;
        }
        n_whole += !copy->by_ranges;
        if (oldest == NULL || copy->used <= oldest->used) {
            oldest = copy;
        }
    }
    if (unused != NULL && n_whole < DBR_TRANSFER_WHOLE_MAX) {
        return unused;
    }
    dbr_assert(oldest->state == DBR_COPY_READY); /* at most one copy is being made */
    drop(t, oldest);
    return oldest;
}

static void freeze(struct dbr_transfer *t)
{
    DBR_FAILPOINT("transfer.sender.freeze");
    struct dbr_copy *copy = take_place(t);
    *copy = (struct dbr_copy){.state = DBR_COPY_FREEZING,
                              .number = t->sender.next_number++,
                              .asked = t->sender.asked_index,
                              .used = t->now};
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_FREEZE,
                                       .freeze = copy->number,
                                       .index = t->sender.asked_index};
    dbr_transfer_push(t, &event, NULL);
}

static struct dbr_copy *copy_in_the_making(struct dbr_transfer *t)
{
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        struct dbr_copy *copy = &t->sender.copies[i];
        if (copy->state == DBR_COPY_FREEZING || copy->state == DBR_COPY_COPYING) {
            return copy;
        }
    }
    return NULL;
}

void dbr_transfer_ask(struct dbr_transfer *t, uint64_t index, dbr_time now)
{
    t->now = now > t->now ? now : t->now;
    t->sender.asked = true;
    t->sender.asked_index = index;
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        struct dbr_copy *copy = &t->sender.copies[i];
        /* An existing copy that a follower has partly received is as good as a new
         * one. */
        if (copy->state == DBR_COPY_READY && copy->index >= index && !copy->is_spent) {
            copy->used = t->now;
            offer(t, 0, copy);
            return;
        }
    }
    if (copy_in_the_making(t) == NULL) {
        freeze(t);
    }
}

void dbr_transfer_drop_copies(struct dbr_transfer *t)
{
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        struct dbr_copy *copy = &t->sender.copies[i];
        if (copy->state == DBR_COPY_COPYING) {
            offer(t, DEBROS_ENOSPC, NULL);
        }
        /* The store itself ends a snapshot by ranges if that takes room. */
        if (copy->state == DBR_COPY_COPYING ||
            (copy->state == DBR_COPY_READY && !copy->by_ranges)) {
            drop(t, copy);
        }
    }
}

static void give_copy_job(struct dbr_transfer *t, struct dbr_copy *copy)
{
    struct dbr_bulk_job *job = dbr_bulk_job_create(DBR_BULK_COPY);
    if (job == NULL) {
        drop(t, copy);
        offer(t, DEBROS_ENOMEM, NULL);
        return;
    }
    job->freeze = copy->number;
    dbr_transfer_push_job(t, job);
}

void dbr_transfer_frozen(struct dbr_transfer *t, uint64_t number, int status,
                         dbr_time now)
{
    DBR_FAILPOINT("transfer.sender.frozen");
    t->now = now > t->now ? now : t->now;
    struct dbr_copy *copy = copy_by_number(t, number);
    if (copy == NULL) {
        return;
    }
    if (status != 0) {
        *copy = (struct dbr_copy){.state = DBR_COPY_NONE};
        offer(t, status, NULL);
        return;
    }
    copy->state = DBR_COPY_COPYING;
    give_copy_job(t, copy);
}

static void copy_ready(struct dbr_transfer *t, struct dbr_copy *copy,
                       struct dbr_bulk_job *job)
{
    DBR_FAILPOINT("transfer.sender.copy_ready");
    struct dbr_descriptor descriptor;
    char size[32];
    int err =
        dbr_descriptor_decode(&descriptor, dbr_bytes(job->data.data, job->data.len));
    if (err != 0) {
        drop(t, copy);
        offer(t, err, NULL);
        return;
    }
    copy->state = DBR_COPY_READY;
    copy->index = descriptor.index;
    copy->total = descriptor.total;
    copy->by_ranges = descriptor.by_ranges;
    memcpy(copy->id, descriptor.id, sizeof(copy->id));
    copy->descriptor = dbr_buf_take(&job->data);
    copy->used = t->now;
    dbr_descriptor_finish(&descriptor);
    dbr_log(t->config.logger, DEBROS_LOG_INFO, DBR_TRANSFER_MODULE,
            "created a snapshot of %s at entry %llu for a member that is far behind",
            dbr_transfer_size_text(size, copy->total), (unsigned long long)copy->index);
    if (t->sender.asked && copy->asked < t->sender.asked_index &&
        copy->index < t->sender.asked_index) {
        freeze(t); /* a later snapshot was requested meanwhile */
        return;
    }
    offer(t, 0, copy);
}

static void copy_done(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    struct dbr_copy *copy = copy_by_number(t, job->freeze);
    if (copy == NULL || copy->state != DBR_COPY_COPYING) {
        return;
    }
    if (job->status != 0) {
        dbr_log(t->config.logger, DEBROS_LOG_WARN, DBR_TRANSFER_MODULE,
                "cannot create a snapshot: %s", job->detail.text);
        drop(t, copy);
        offer(t, job->status, NULL);
    } else if (job->done) {
        copy_ready(t, copy, job);
    } else {
        give_copy_job(t, copy);
    }
}

/* ---- Fetches --------------------------------------------------------------------- */

static struct dbr_outgoing *outgoing(struct dbr_transfer *t, uint64_t stream)
{
    for (size_t i = 0; i < t->config.limits.streams; i++) {
        if (t->sender.streams[i].stream == stream) {
            return &t->sender.streams[i];
        }
    }
    return NULL;
}

uint64_t dbr_transfer_rate(const struct dbr_transfer *t)
{
    return t->config.limits.rate;
}

/* It counts among the senders while fetches wait. */
static void share_rate(struct dbr_transfer *t)
{
    struct dbr_sender *s = &t->sender;
    uint32_t *n = t->config.n_senders;
    if (n != NULL) {
        uint32_t others = *n - s->is_counted;
        s->is_counted = s->fetches.len > 0;
        *n = others + s->is_counted;
        s->rate = (t->config.limits.rate + others) / (others + 1);
    }
}

static void refill(struct dbr_transfer *t)
{
    struct dbr_sender *s = &t->sender;
    uint64_t rate = s->rate;
    uint64_t most = rate / 1000 * CREDIT_MS;
    most = most < DBR_TRANSFER_CREDIT_LEAST ? DBR_TRANSFER_CREDIT_LEAST : most;
    uint64_t passed = t->now - s->refilled;
    uint64_t more = passed >= 1000 ? rate : rate * passed / 1000;
    if (more == 0 && passed < 1000) {
        return; /* with a low rate, credit collects first */
    }
    s->refilled = t->now;
    s->credit += (int64_t)more;
    s->credit = s->credit > (int64_t)most ? (int64_t)most : s->credit;
}

static void tell_gone(struct dbr_transfer *t, struct dbr_outgoing *out, const uint8_t *id)
{
    struct dbr_transfer_message message = {.type = DBR_TRANSFER_GONE};
    memcpy(message.id, id, sizeof(message.id));
    dbr_transfer_push_message(t, out->stream, &message);
    if (out->is_lost || out->named.len > 0) {
        return; /* the log knows it already, or has no part in it */
    }
    out->is_lost = true;
    struct dbr_transfer_event lost = {.type = DBR_TRANSFER_LOST, .peer = out->peer};
    dbr_transfer_push(t, &lost, NULL);
}

static void serve_one(struct dbr_transfer *t, const struct dbr_fetch *fetch)
{
    struct dbr_outgoing *out = outgoing(t, fetch->stream);
    struct dbr_copy *copy = copy_by_number(t, fetch->copy);
    if (out == NULL || (copy == NULL && out->named.len == 0)) {
        return; /* the next fetch on the stream will be told that the copy is gone */
    }
    struct dbr_bulk_job *job =
        dbr_bulk_job_create(copy != NULL ? DBR_BULK_READ : DBR_BULK_READ_NAMED);
    if (job != NULL && copy == NULL) {
        dbr_buf_add(&job->data, out->named.data, out->named.len);
    }
    if (job == NULL || job->data.failed) {
        dbr_bulk_job_destroy(job);
        return; /* the receiver will ask again */
    }
    job->freeze = fetch->copy;
    job->offset = fetch->offset;
    job->len = fetch->length;
    job->stream = fetch->stream;
    job->receiver = out->receiver;
    if (copy != NULL) {
        copy->used = t->now;
        copy->fetch_due = 0;
        t->sender.doublings = 0;
    }
    t->sender.reading++;
    t->sender.credit -= fetch->length;
    dbr_transfer_push_job(t, job);
}

static void serve(struct dbr_transfer *t)
{
    struct dbr_sender *s = &t->sender;
    struct dbr_fetch fetch;
    refill(t);
    while (s->reading < t->config.limits.reads && s->credit > 0 &&
           dbr_ring_pop(&s->fetches, &fetch)) {
        serve_one(t, &fetch);
    }
    share_rate(t);
}

static void damaged(struct dbr_transfer *t, struct dbr_copy *copy, const char *who)
{
    dbr_log(t->config.logger, DEBROS_LOG_ERROR, DBR_TRANSFER_MODULE,
            "%s: the snapshot at entry %llu is damaged on the disk of this node, and was "
            "deleted",
            who, (unsigned long long)copy->index);
    drop(t, copy);
}

/* Of READ or PLAN. After a shortage, the receiver asks again. */
static void job_failed(struct dbr_transfer *t, struct dbr_copy *copy,
                       struct dbr_outgoing *out, const struct dbr_bulk_job *job)
{
    bool is_lost = job->status == DEBROS_ENOTFOUND || job->status == DEBROS_ECANCELED;
    if (job->status == DEBROS_ENOMEM ||
        (copy->by_ranges && dbr_is_exhaustion(job->status))) {
        return;
    }
    if (job->status == DEBROS_EPROTO) {
        struct dbr_transfer_event reset = {.type = DBR_TRANSFER_RESET,
                                           .stream = job->stream};
        dbr_transfer_push(t, &reset, NULL);
        return;
    }
    if (out != NULL) {
        tell_gone(t, out, copy->id);
    }
    if (!copy->by_ranges || !is_lost) {
        damaged(t, copy, job->detail.text);
        return;
    }
    if (!copy->is_spent) {
        dbr_log(t->config.logger, DEBROS_LOG_INFO, DBR_TRANSFER_MODULE,
                "a member needs a newer snapshot than that at entry %llu: %s",
                (unsigned long long)copy->index, job->detail.text);
    }
    copy->is_spent = true;
    if (job->status == DEBROS_ECANCELED) {
        drop(t, copy);
    }
}

static void plan_done(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    struct dbr_copy *copy = copy_by_number(t, job->freeze);
    struct dbr_outgoing *out = outgoing(t, job->stream);
    if (copy != NULL && job->status != 0) {
        job_failed(t, copy, out, job);
    } else if (copy != NULL && out != NULL) {
        struct dbr_transfer_message message = {
            .type = DBR_TRANSFER_PLAN,
            .offset = job->offset,
            .data = dbr_bytes(job->data.data, job->data.len)};
        memcpy(message.id, copy->id, sizeof(message.id));
        dbr_transfer_push_message(t, out->stream, &message);
        out->total = job->offset;
    }
}

static void send_chunk(struct dbr_transfer *t, const struct dbr_bulk_job *job,
                       const uint8_t *id)
{
    struct dbr_transfer_message message = {
        .type = DBR_TRANSFER_CHUNK_OF,
        .offset = job->offset,
        .takes_more = t->config.limits.fetches >= DBR_TRANSFER_ASKED_MAX,
        .data = dbr_bytes(job->data.data, job->data.len)};
    memcpy(message.id, id, sizeof(message.id));
    dbr_transfer_push_message(t, job->stream, &message);
}

static void read_done(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    DBR_FAILPOINT("transfer.sender.read_done");
    struct dbr_copy *copy = copy_by_number(t, job->freeze);
    struct dbr_outgoing *out = outgoing(t, job->stream);
    dbr_assert(t->sender.reading > 0);
    t->sender.reading--;
    if (out != NULL) {
        out->waiting -= out->waiting > 0;
    }
    if (job->type == DBR_BULK_READ_NAMED && out != NULL) {
        if (job->status == 0) {
            send_chunk(t, job, named_id);
        } else {
            tell_gone(t, out, named_id);
        }
    } else if (copy != NULL && job->status == 0 && out != NULL) {
        send_chunk(t, job, copy->id);
        out->sent = job->offset + job->data.len;
        struct dbr_transfer_event event = {.type = DBR_TRANSFER_SERVED,
                                           .is_last = out->sent == out->total,
                                           .peer = out->peer};
        dbr_transfer_push(t, &event, NULL);
    } else if (copy != NULL && job->status != 0) {
        job_failed(t, copy, out, job);
    }
    serve(t);
}

static struct dbr_outgoing *outgoing_add(struct dbr_transfer *t, uint64_t stream,
                                         const struct dbr_peer_id *peer)
{
    struct dbr_outgoing *out = outgoing(t, stream);
    if (out == NULL && (out = outgoing(t, 0)) != NULL) {
        *out = (struct dbr_outgoing){.stream = stream, .peer = *peer};
    }
    return out;
}

static int fetch(struct dbr_transfer *t, struct dbr_outgoing *out,
                 const struct dbr_transfer_message *message)
{
    struct dbr_copy *copy =
        out->has_wanted ? copy_by_number(t, out->copy) : copy_by_id(t, message->id);
    if (copy == NULL && out->named.len == 0) {
        tell_gone(t, out, message->id);
        return 0;
    }
    bool has_plan = copy == NULL || copy->by_ranges;
    out->total = has_plan ? out->total : copy->total;
    if (has_plan &&
        (!out->has_wanted || message->offset % DBR_TRANSFER_RECORD != 0 ||
         message->length % DBR_TRANSFER_RECORD != 0)) {
        return DEBROS_EPROTO;
    }
    struct dbr_fetch fetch = {.stream = out->stream,
                              .copy = copy != NULL ? copy->number : 0,
                              .offset = message->offset,
                              .length = message->length};
    if (message->offset >= out->total || out->waiting >= t->config.limits.fetches ||
        !dbr_ring_push(&t->sender.fetches, &fetch)) {
        return DEBROS_EPROTO;
    }
    out->waiting++;
    out->copy = fetch.copy;
    serve(t);
    return 0;
}

static uint64_t receiver_of(const struct dbr_peer_id *peer)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    uint8_t digest[DBR_SHA256_SIZE];
    uint64_t id = 0;
    dbr_sha256(digest, dbr_bytes_str(dbr_peer_id_text(peer, text)));
    memcpy(&id, digest, sizeof(id));
    return id;
}

/* A receiver without room asks for its plan for ever. The data can shrink meanwhile, so
 * the copy ends. Each next one lives longer, for a receiver that is slow to begin. */
static void await_fetch(struct dbr_transfer *t, struct dbr_copy *copy)
{
    struct dbr_sender *s = &t->sender;
    if (copy->fetch_due == 0) {
        uint64_t ms = (uint64_t)t->config.limits.keep_ms << s->doublings;
        copy->fetch_due = dbr_time_add(t->now, ms);
    }
}

static int want(struct dbr_transfer *t, struct dbr_outgoing *out,
                const struct dbr_transfer_message *message)
{
    struct dbr_copy *copy = copy_by_id(t, message->id);
    if (copy == NULL) {
        tell_gone(t, out, message->id);
        return 0;
    }
    if (!copy->by_ranges || out->has_wanted) {
        return DEBROS_EPROTO;
    }
    struct dbr_bulk_job *job = dbr_bulk_job_create(DBR_BULK_PLAN);
    if (job != NULL) {
        dbr_buf_add(&job->data, message->data.data, message->data.len);
    }
    if (job == NULL || job->data.failed) {
        dbr_bulk_job_destroy(job);
        return 0; /* the receiver will ask again */
    }
    out->has_wanted = true;
    out->total = 0;
    out->sent = job->offset = message->offset;
    out->copy = job->freeze = copy->number;
    out->receiver = job->receiver = receiver_of(&out->peer);
    job->stream = out->stream;
    copy->used = t->now;
    await_fetch(t, copy);
    dbr_transfer_push_job(t, job);
    return 0;
}

/* The plan has one record for each page, so it needs no job. */
static int want_named(struct dbr_transfer *t, struct dbr_outgoing *out, debros_bytes want)
{
    struct dbr_named_want named;
    struct dbr_buf plan = {0};
    if (out->has_wanted || out->copy != 0 || !dbr_named_want_decode(&named, want)) {
        return DEBROS_EPROTO;
    }
    dbr_buf_add(&out->named, want.data, want.len);
    dbr_buf_uvarint(&plan, named.n_pages);
    if (out->named.failed || plan.failed) {
        dbr_buf_finish(&out->named); /* the receiver will ask another replica */
    } else {
        out->has_wanted = true;
        out->total = (uint64_t)named.n_pages * DBR_TRANSFER_RECORD;
        const struct dbr_transfer_message message = {
            .type = DBR_TRANSFER_PLAN,
            .offset = out->total,
            .data = dbr_bytes(plan.data, plan.len)};
        dbr_transfer_push_message(t, out->stream, &message);
    }
    dbr_buf_finish(&plan);
    return 0;
}

int dbr_sender_recv(struct dbr_transfer *t, uint64_t stream,
                    const struct dbr_peer_id *peer,
                    const struct dbr_transfer_message *message)
{
    bool asks = message->type == DBR_TRANSFER_FETCH || message->type == DBR_TRANSFER_WANT;
    struct dbr_outgoing *out = NULL;
    struct dbr_copy *copy = copy_by_id(t, message->id);
    char text[DBR_PEER_ID_TEXT_SIZE];
    if (message->type == DBR_TRANSFER_DAMAGED || message->type == DBR_TRANSFER_NAMED ||
        asks) {
        out = outgoing_add(t, stream, peer);
    }
    if (out == NULL) {
        return DEBROS_EPROTO;
    }
    if (message->type == DBR_TRANSFER_NAMED) {
        return want_named(t, out, message->data);
    }
    if (asks) {
        return message->type == DBR_TRANSFER_WANT ? want(t, out, message)
                                                  : fetch(t, out, message);
    }
    if (copy != NULL) {
        copy->is_damaged = true;
        damaged(t, copy, dbr_peer_id_text(peer, text));
    }
    tell_gone(t, out, message->id);
    return 0;
}

void dbr_sender_stream_closed(struct dbr_transfer *t, uint64_t stream)
{
    struct dbr_outgoing *out = outgoing(t, stream);
    if (out != NULL) {
        dbr_buf_finish(&out->named);
        *out = (struct dbr_outgoing){.stream = 0};
    }
}

void dbr_sender_job_done(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    if (job->type == DBR_BULK_COPY) {
        copy_done(t, job);
    } else if (job->type == DBR_BULK_READ || job->type == DBR_BULK_READ_NAMED) {
        read_done(t, job);
    } else if (job->type == DBR_BULK_PLAN) {
        plan_done(t, job);
    }
    dbr_bulk_job_destroy(job);
}

/* ---- Time ------------------------------------------------------------------------ */

static dbr_time end_of(const struct dbr_transfer *t, const struct dbr_copy *copy)
{
    dbr_time at = dbr_time_add(copy->used, t->config.limits.keep_ms);
    return copy->fetch_due != 0 ? dbr_time_min(at, copy->fetch_due) : at;
}

dbr_time dbr_sender_deadline(const struct dbr_transfer *t)
{
    const struct dbr_sender *s = &t->sender;
    dbr_time at = DBR_TIME_NEVER;
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        if (s->copies[i].state == DBR_COPY_READY) {
            at = dbr_time_min(at, end_of(t, &s->copies[i]));
        }
    }
    if (s->fetches.len > 0 && s->reading < t->config.limits.reads) {
        uint64_t missing = s->credit > 0 ? 0 : (uint64_t)(1 - s->credit);
        uint64_t wait = missing * 1000 / s->rate + 1;
        at = dbr_time_min(at, dbr_time_add(s->refilled, wait));
    }
    return at;
}

void dbr_sender_expire(struct dbr_transfer *t)
{
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        struct dbr_copy *copy = &t->sender.copies[i];
        if (copy->state == DBR_COPY_READY && end_of(t, copy) <= t->now) {
            if (copy->fetch_due != 0 && t->sender.doublings < DOUBLINGS_MAX) {
                t->sender.doublings++;
            }
            drop(t, copy);
        }
    }
    serve(t);
}

void dbr_sender_finish(struct dbr_transfer *t)
{
    for (size_t i = 0; i < DBR_TRANSFER_COPIES_MAX; i++) {
        dbr_buf_finish(&t->sender.copies[i].descriptor);
    }
    for (size_t i = 0; i < DBR_TRANSFER_STREAMS_MAX; i++) {
        dbr_buf_finish(&t->sender.streams[i].named);
    }
    dbr_ring_finish(&t->sender.fetches);
}
