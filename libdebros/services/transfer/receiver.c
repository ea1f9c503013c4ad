/* The receiver: prepares the files, fetches chunks, writes them and verifies the
 * result. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "transfer/internal.h"

#define TELL_MS 5000 /* between two progress messages in the log */
#define WARN_MS 60000 /* between two warnings that the snapshot waits */
#define AGAIN_SHARE 10    /* of retry_ms: the pause before the next want */
#define NAMED_MS    2000U /* of silence; then another replica is the better source */

static void ended(struct dbr_transfer *t, int status);

static bool is_named(const struct dbr_receiver *r)
{
    return r->named.ns[0] != '\0';
}

static bool has_snapshot(const struct dbr_receiver *r)
{
    return r->state != DBR_RECEIVER_IDLE && !is_named(r);
}

/* ---- Jobs ------------------------------------------------------------------------ */

static void give_job(struct dbr_transfer *t, enum dbr_bulk_job_type type, uint64_t offset,
                     debros_bytes data)
{
    struct dbr_bulk_job *job = dbr_bulk_job_create(type);
    if (job == NULL) {
        ended(t, DEBROS_ENOMEM);
        return;
    }
    job->offset = offset;
    memcpy(job->ns, t->receiver.named.ns, sizeof(job->ns));
    dbr_buf_add(&job->data, data.data, data.len);
    if (job->data.failed) {
        dbr_bulk_job_destroy(job);
        ended(t, DEBROS_ENOMEM);
        return;
    }
    t->receiver.jobs++;
    dbr_transfer_push_job(t, job);
}

static void prepare(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_PREPARE};
    struct dbr_buf copy = {0};
    dbr_buf_add(&copy, r->bytes.data, r->bytes.len);
    if (copy.failed) {
        dbr_buf_finish(&copy);
        ended(t, DEBROS_ENOMEM);
        return;
    }
    r->jobs++;
    r->is_prepared = true;
    dbr_transfer_push(t, &event, &copy);
}

/* The databases get their stages back. */
static void unprepare(struct dbr_transfer *t)
{
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_PREPARE};
    if (t->receiver.is_prepared) {
        t->receiver.is_prepared = false;
        dbr_transfer_push(t, &event, NULL);
    }
}

/* No other disk job runs, so the prepared snapshot can change. */
static void stage(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    if (r->jobs > 0 || r->stage_at > t->now) {
        return;
    }
    r->stage_at = DBR_TIME_NEVER;
    if (r->state == DBR_RECEIVER_WAITING && r->descriptor.by_ranges) {
        r->sweep = false;
        r->state = DBR_RECEIVER_PREPARING;
        prepare(t);
    } else if (r->state == DBR_RECEIVER_WAITING) {
        r->sweep = false;
        r->state = DBR_RECEIVER_STAGING;
        give_job(t, DBR_BULK_STAGE, 0, dbr_bytes(r->bytes.data, r->bytes.len));
    } else if (r->state == DBR_RECEIVER_IDLE && r->sweep) {
        r->sweep = false;
        give_job(t, DBR_BULK_STAGE, 0, dbr_bytes(NULL, 0));
    }
}

/* ---- The stream ------------------------------------------------------------------ */

static void hang_up(struct dbr_transfer *t, enum dbr_transfer_event_type how)
{
    struct dbr_receiver *r = &t->receiver;
    if (r->stream != 0) {
        struct dbr_transfer_event event = {.type = how, .stream = r->stream};
        dbr_transfer_push(t, &event, NULL);
    }
    r->stream = 0;
    r->open_at = DBR_TIME_NEVER;
}

static void open_stream(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    if (r->stream != 0 || r->opening) {
        return;
    }
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_OPEN, .peer = r->peer};
    r->open_at = DBR_TIME_NEVER;
    r->opening = true;
    r->opening_peer = r->peer;
    dbr_transfer_push(t, &event, NULL);
}

/* Not more than the rest of the file, so that the length of every chunk is known
 * before. */
static uint32_t chunk_at(const struct dbr_transfer *t, uint64_t offset)
{
    const struct dbr_descriptor *d = &t->receiver.descriptor;
    if (d->by_ranges) {
        uint32_t n = t->config.limits.chunk / DBR_TRANSFER_RECORD;
        uint32_t most = (n > 0 ? n : 1) * DBR_TRANSFER_RECORD;
        uint64_t rest = t->receiver.total - offset;
        return rest < most ? (uint32_t)rest : most;
    }
    uint64_t inside;
    size_t file = dbr_descriptor_at(d, offset, &inside);
    uint64_t left = file < d->n_files ? d->files[file].size - inside : 0;
    return left < t->config.limits.chunk ? (uint32_t)left : t->config.limits.chunk;
}

static uint64_t window_bytes(const struct dbr_transfer *t)
{
    const struct dbr_receiver *r = &t->receiver;
    uint64_t least = (uint64_t)t->config.limits.window * t->config.limits.chunk;
    uint64_t most = (uint64_t)DBR_TRANSFER_WINDOW_MAX * t->config.limits.chunk;
    uint64_t wanted = r->window.bytes < most ? r->window.bytes : most;
    return r->may_grow && wanted > least ? wanted : least;
}

/* Small files fill the window with many fetches, so their number has a limit too. */
static void ask_for_more(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    uint64_t window = window_bytes(t);
    uint32_t fetches = r->may_grow ? DBR_TRANSFER_ASKED_MAX : DBR_TRANSFER_ASKED_FIRST;
    while (r->stream != 0 && r->state == DBR_RECEIVER_FETCHING && r->may_fetch &&
           r->has_room && r->asked < r->total && r->asked - r->written < window &&
           r->n_asked < fetches) {
        struct dbr_transfer_message message = {.type = DBR_TRANSFER_FETCH,
                                               .offset = r->asked,
                                               .length = chunk_at(t, r->asked)};
        memcpy(message.id, r->descriptor.id, sizeof(message.id));
        r->asked += message.length;
        r->n_asked++;
        dbr_transfer_push_message(t, r->stream, &message);
    }
}

void dbr_transfer_opened(struct dbr_transfer *t, uint64_t stream, int status,
                         dbr_time now)
{
    struct dbr_receiver *r = &t->receiver;
    t->now = now > t->now ? now : t->now;
    bool fetches = r->state == DBR_RECEIVER_FETCHING;
    r->opening = false;
    r->open_at =
        fetches ? dbr_time_add(t->now, t->config.limits.retry_ms) : DBR_TIME_NEVER;
    if (status != 0) {
        if (is_named(r)) {
            ended(t, status);
        }
        return;
    }
    if (!fetches || !dbr_peer_id_equal(&r->peer, &r->opening_peer)) {
        struct dbr_transfer_event reset = {.type = DBR_TRANSFER_RESET, .stream = stream};
        dbr_transfer_push(t, &reset, NULL);
        return;
    }
    r->stream = stream;
    r->open_at = DBR_TIME_NEVER;
    r->talked = t->now;
    r->asked = r->received;
    r->n_asked = 0;
    r->may_grow = false;
    r->window = (struct dbr_transfer_window){0};
    r->may_fetch = !r->descriptor.by_ranges;
    if (!r->may_fetch) {
        struct dbr_transfer_message want = {.type = is_named(r) ? DBR_TRANSFER_NAMED
                                                                : DBR_TRANSFER_WANT,
                                            .offset = r->received,
                                            .data = dbr_bytes(r->want.data, r->want.len)};
        memcpy(want.id, r->descriptor.id, sizeof(want.id));
        dbr_transfer_push_message(t, r->stream, &want);
    }
    ask_for_more(t);
}

void dbr_transfer_set_rtt(struct dbr_transfer *t, uint64_t stream, uint32_t rtt_ms)
{
    if (stream == t->receiver.stream) {
        dbr_transfer_window_rtt(&t->receiver.window, rtt_ms);
    }
}

uint64_t dbr_transfer_stream(const struct dbr_transfer *t)
{
    return t->receiver.stream;
}

void dbr_transfer_arriving(struct dbr_transfer *t, dbr_time at)
{
    struct dbr_receiver *r = &t->receiver;
    r->heard = at > r->heard ? at : r->heard;
    r->talked = at > r->talked ? at : r->talked;
}

void dbr_receiver_stream_closed(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    r->stream = 0;
    r->asked = r->received; /* what was given to the disk still counts */
    if (is_named(r)) {
        ended(t, DEBROS_EUNREACHABLE);
    } else if (r->state == DBR_RECEIVER_FETCHING) {
        r->open_at = dbr_time_add(t->now, t->config.limits.retry_ms);
    }
}

/* ---- Begin and end --------------------------------------------------------------- */

static void forget(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    hang_up(t, DBR_TRANSFER_RESET);
    dbr_descriptor_finish(&r->descriptor);
    dbr_buf_finish(&r->bytes);
    dbr_buf_finish(&r->want);
    r->state = DBR_RECEIVER_IDLE;
    r->stage_at = DBR_TIME_NEVER;
    r->written = r->received = r->asked = r->missing = r->total = 0;
    r->damages = 0;
    r->named = (struct dbr_named_fetch){0};
}

static void report_named(struct dbr_transfer *t, int status)
{
    const struct dbr_transfer_event event = {.type = DBR_TRANSFER_REPAIRED,
                                             .status = status,
                                             .peer = t->receiver.peer,
                                             .n_pages = t->receiver.named.n_repaired};
    dbr_transfer_push(t, &event, NULL);
    forget(t);
}

/* It waits for its jobs, so that their pages count, and the next fetch can begin. */
static void end_named(struct dbr_transfer *t, int status)
{
    struct dbr_receiver *r = &t->receiver;
    r->named.status = r->named.status != 0 ? r->named.status : status;
    hang_up(t, r->named.status == 0 ? DBR_TRANSFER_FINISH : DBR_TRANSFER_RESET);
    if (r->jobs == 0) {
        report_named(t, r->named.status);
    }
}

static void ended(struct dbr_transfer *t, int status)
{
    struct dbr_receiver *r = &t->receiver;
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_FETCHED, .status = status};
    char peer[DBR_PEER_ID_TEXT_SIZE];
    char size[32];
    char fetched[32];
    if (r->state == DBR_RECEIVER_IDLE) {
        return;
    }
    if (is_named(r)) {
        end_named(t, status);
        return;
    }
    if (status == 0) {
        dbr_log(t->config.logger, DEBROS_LOG_INFO, DBR_TRANSFER_MODULE,
                "received a snapshot of %s from %s in %.1f s; %s were fetched",
                dbr_transfer_size_text(size, r->descriptor.total),
                dbr_peer_id_text(&r->peer, peer), (double)(t->now - r->begun) / 1000,
                dbr_transfer_size_text(fetched, r->fetched));
    } else {
        unprepare(t);
        dbr_log(t->config.logger, DEBROS_LOG_WARN, DBR_TRANSFER_MODULE,
                "the snapshot of %s cannot be received from %s: %s; the leader will "
                "offer another one",
                dbr_transfer_size_text(size, r->descriptor.total),
                dbr_peer_id_text(&r->peer, peer),
                status == DEBROS_ENOTFOUND ? "it no longer exists"
                                           : debros_strerror(status));
    }
    DBR_FAILPOINT("transfer.receiver.ended");
    dbr_transfer_push(t, &event, &r->bytes);
    forget(t);
}

static void begin(struct dbr_transfer *t, const struct dbr_peer_id *peer,
                  struct dbr_descriptor *descriptor, struct dbr_buf *bytes)
{
    struct dbr_receiver *r = &t->receiver;
    char id[DBR_PEER_ID_TEXT_SIZE];
    char size[32];
    DBR_FAILPOINT("transfer.receiver.begin");
    if (is_named(r)) {
        report_named(t, DEBROS_ECANCELED);
    }
    forget(t);
    r->peer = *peer;
    r->descriptor = *descriptor;
    r->total = descriptor->total;
    r->fetched = 0;
    r->has_room = !descriptor->by_ranges;
    r->bytes = dbr_buf_take(bytes);
    r->state = DBR_RECEIVER_WAITING;
    r->begun = r->heard = r->told = r->warn_at = r->stage_at = t->now;
    dbr_log(t->config.logger, DEBROS_LOG_INFO, DBR_TRANSFER_MODULE,
            "receiving a snapshot of %s at entry %llu from %s",
            dbr_transfer_size_text(size, descriptor->total),
            (unsigned long long)descriptor->index, dbr_peer_id_text(peer, id));
    stage(t);
}

int dbr_transfer_fetch(struct dbr_transfer *t, const struct dbr_peer_id *peer,
                       uint64_t index, debros_bytes bytes, dbr_time now)
{
    struct dbr_receiver *r = &t->receiver;
    struct dbr_descriptor descriptor;
    struct dbr_buf copy = {0};
    t->now = now > t->now ? now : t->now;
    if (has_snapshot(r) && dbr_peer_id_equal(&r->peer, peer) &&
        dbr_bytes_equal(bytes, dbr_bytes(r->bytes.data, r->bytes.len))) {
        return 0;
    }
    int err = dbr_descriptor_decode(&descriptor, bytes);
    if (err != 0) {
        return err;
    }
    dbr_buf_add(&copy, bytes.data, bytes.len);
    if (copy.failed || descriptor.index < index) {
        dbr_descriptor_finish(&descriptor);
        err = copy.failed ? DEBROS_ENOMEM : DEBROS_EPROTO;
        dbr_buf_finish(&copy);
        return err;
    }
    begin(t, peer, &descriptor, &copy);
    return 0;
}

int dbr_transfer_fetch_named(struct dbr_transfer *t, const struct dbr_peer_id *peer,
                             debros_bytes want, dbr_time now)
{
    struct dbr_receiver *r = &t->receiver;
    struct dbr_named_want named;
    t->now = now > t->now ? now : t->now;
    if (r->state != DBR_RECEIVER_IDLE || r->jobs > 0 || r->sweep || r->opening) {
        return DEBROS_EBUSY;
    }
    if (!dbr_named_want_decode(&named, want)) {
        return DEBROS_EPROTO;
    }
    dbr_buf_add(&r->want, want.data, want.len);
    if (r->want.failed) {
        dbr_buf_finish(&r->want);
        return DEBROS_ENOMEM;
    }
    memcpy(r->named.ns, named.ns, sizeof(r->named.ns));
    r->peer = *peer;
    r->descriptor = (struct dbr_descriptor){.by_ranges = true};
    r->total = (uint64_t)named.n_pages * DBR_TRANSFER_RECORD;
    r->has_total = r->has_room = true;
    r->state = DBR_RECEIVER_FETCHING;
    r->heard = t->now;
    open_stream(t);
    return 0;
}

void dbr_transfer_abandon(struct dbr_transfer *t, dbr_time now)
{
    t->now = now > t->now ? now : t->now;
    unprepare(t);
    if (!has_snapshot(&t->receiver)) {
        return;
    }
    forget(t);
    t->receiver.sweep = true;
    t->receiver.stage_at = t->now;
    stage(t);
}

void dbr_transfer_stop(struct dbr_transfer *t)
{
    unprepare(t);
    if (has_snapshot(&t->receiver)) {
        forget(t);
    }
}

/* ---- Messages -------------------------------------------------------------------- */

static int take_chunk(struct dbr_transfer *t, const struct dbr_transfer_message *message)
{
    struct dbr_receiver *r = &t->receiver;
    if (r->state != DBR_RECEIVER_FETCHING) {
        return 0; /* an answer to an earlier fetch */
    }
    if (message->offset != r->received || r->received >= r->asked ||
        message->data.len != chunk_at(t, r->received)) {
        return DEBROS_EPROTO;
    }
    DBR_FAILPOINT("transfer.receiver.take_chunk");
    r->heard = r->talked = t->now;
    r->received += message->data.len;
    r->fetched += message->data.len;
    r->n_asked--;
    r->may_grow = message->takes_more;
    give_job(t,
             is_named(r)               ? DBR_BULK_WRITE_NAMED
             : r->descriptor.by_ranges ? DBR_BULK_WRITE_PAGES
                                       : DBR_BULK_WRITE,
             message->offset, message->data);
    return 0;
}

/* A later stream gets the same plan again. */
static int take_plan(struct dbr_transfer *t, const struct dbr_transfer_message *message)
{
    struct dbr_receiver *r = &t->receiver;
    if (r->state != DBR_RECEIVER_FETCHING) {
        return 0;
    }
    if (r->may_fetch || (r->has_total && message->offset != r->total)) {
        return DEBROS_EPROTO;
    }
    r->may_fetch = true;
    r->talked = t->now;
    if (!r->has_total) {
        r->has_total = true;
        r->total = message->offset;
        give_job(t, DBR_BULK_ROOM, message->offset, message->data);
    }
    ask_for_more(t);
    return 0;
}

int dbr_receiver_recv(struct dbr_transfer *t, const struct dbr_transfer_message *message)
{
    struct dbr_receiver *r = &t->receiver;
    if (memcmp(message->id, r->descriptor.id, sizeof(message->id)) != 0) {
        return DEBROS_EPROTO;
    }
    switch (message->type) {
    case DBR_TRANSFER_CHUNK_OF:
        return take_chunk(t, message);
    case DBR_TRANSFER_GONE:
        ended(t, DEBROS_ENOTFOUND);
        return 0;
    case DBR_TRANSFER_PLAN:
        return take_plan(t, message);
    case DBR_TRANSFER_FETCH:
    case DBR_TRANSFER_WANT:
    case DBR_TRANSFER_NAMED:
    case DBR_TRANSFER_DAMAGED:
        break;
    }
    return DEBROS_EPROTO;
}

/* ---- Done jobs ------------------------------------------------------------------- */

static void tell_progress(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    char peer[DBR_PEER_ID_TEXT_SIZE];
    char size[32];
    if (t->now - r->told < TELL_MS) {
        return;
    }
    r->told = t->now;
    dbr_log(t->config.logger, DEBROS_LOG_INFO, DBR_TRANSFER_MODULE,
            "receiving snapshot: %u %% of %s from %s",
            (unsigned)(r->written / (r->total / 100 + 1)),
            dbr_transfer_size_text(size, r->total), dbr_peer_id_text(&r->peer, peer));
}

static void verify(struct dbr_transfer *t)
{
    give_job(t, t->receiver.descriptor.by_ranges ? DBR_BULK_PREPARE : DBR_BULK_VERIFY, 0,
             dbr_bytes(NULL, 0));
}

/* Either everything has arrived, or the next chunks are requested. */
static void go_on(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    if (!r->has_room || r->written < r->total) {
        r->state = DBR_RECEIVER_FETCHING;
        if (r->stream == 0 && r->open_at == DBR_TIME_NEVER) {
            open_stream(t);
        }
        ask_for_more(t);
    } else if (r->jobs == 0) {
        r->state = DBR_RECEIVER_VERIFYING;
        verify(t);
    }
}

static void begin_at(struct dbr_transfer *t, uint64_t offset)
{
    struct dbr_receiver *r = &t->receiver;
    r->written = r->received = r->asked = offset;
    r->heard = t->now;
    go_on(t);
}

static void take_want(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    struct dbr_receiver *r = &t->receiver;
    dbr_buf_finish(&r->want);
    r->want = dbr_buf_take(&job->data);
    r->has_total = r->has_room = r->want.len == 0;
    r->total = r->has_total ? 0 : r->descriptor.total;
    begin_at(t, 0);
}

/* When the later jobs have come back. */
static void begin_again(struct dbr_transfer *t, uint32_t pause_ms)
{
    hang_up(t, DBR_TRANSFER_RESET);
    t->receiver.state = DBR_RECEIVER_WAITING;
    t->receiver.stage_at = dbr_time_add(t->now, pause_ms);
}

/* The damaged files were deleted: fetch again from their beginning. */
static void damaged(struct dbr_transfer *t, const struct dbr_bulk_job *job)
{
    struct dbr_receiver *r = &t->receiver;
    dbr_log(t->config.logger, DEBROS_LOG_WARN, DBR_TRANSFER_MODULE, "%s",
            job->detail.text);
    if (++r->damages < DBR_TRANSFER_DAMAGES_MAX) {
        if (r->descriptor.by_ranges) {
            begin_again(t, 0);
        } else {
            begin_at(t, job->offset);
        }
        return;
    }
    /* The fault is not on this disk, so the sender makes a new copy. */
    struct dbr_transfer_message message = {.type = DBR_TRANSFER_DAMAGED};
    memcpy(message.id, r->descriptor.id, sizeof(message.id));
    if (r->stream != 0) {
        dbr_transfer_push_message(t, r->stream, &message);
        hang_up(t, DBR_TRANSFER_FINISH);
    }
    ended(t, DEBROS_EPROTO);
    r->sweep = true;
    r->stage_at = t->now;
}

static void broken(struct dbr_transfer *t, const struct dbr_bulk_job *job)
{
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_BROKEN,
                                       .status = job->status};
    struct dbr_buf text = {0};
    dbr_buf_add(&text, job->detail.text, strlen(job->detail.text));
    dbr_transfer_push(t, &event, &text);
    ended(t, job->status);
}

static bool is_awaited(const struct dbr_receiver *r, enum dbr_bulk_job_type type)
{
    switch (r->state) {
    case DBR_RECEIVER_STAGING:
        return type == DBR_BULK_STAGE || type == DBR_BULK_WANT;
    case DBR_RECEIVER_FETCHING:
        return type == DBR_BULK_WRITE || type == DBR_BULK_WRITE_PAGES ||
               type == DBR_BULK_ROOM;
    case DBR_RECEIVER_VERIFYING:
        return type == DBR_BULK_VERIFY || type == DBR_BULK_PREPARE;
    default:
        return false;
    }
}

static void wait_for(struct dbr_transfer *t, int status, const debros_detail *detail)
{
    struct dbr_receiver *r = &t->receiver;
    uint32_t retry_ms = t->config.limits.retry_ms;
    if (status == DEBROS_EAGAIN) {
        dbr_log(t->config.logger, DEBROS_LOG_INFO, DBR_TRANSFER_MODULE, "%s",
                detail->text);
    } else if (r->warn_at <= t->now) {
        r->warn_at = dbr_time_add(t->now, WARN_MS);
        dbr_log(t->config.logger, DEBROS_LOG_WARN, DBR_TRANSFER_MODULE,
                "the snapshot waits: %s", detail->text);
    }
    begin_again(t, status == DEBROS_EAGAIN ? retry_ms / AGAIN_SHARE + 1 : retry_ms);
}

void dbr_transfer_prepared(struct dbr_transfer *t, int status,
                           const debros_detail *detail, dbr_time now)
{
    struct dbr_receiver *r = &t->receiver;
    t->now = now > t->now ? now : t->now;
    dbr_assert(r->jobs > 0);
    r->jobs--;
    if (r->state != DBR_RECEIVER_PREPARING) {
        stage(t);
    } else if (status == 0) {
        r->state = DBR_RECEIVER_STAGING;
        give_job(t, DBR_BULK_WANT, 0, dbr_bytes(r->bytes.data, r->bytes.len));
    } else if (status == DEBROS_EPROTO) {
        ended(t, status);
    } else {
        wait_for(t, status, detail);
    }
}

/* True: the result of the job counts. */
static bool check_job(struct dbr_transfer *t, const struct dbr_bulk_job *job)
{
    struct dbr_receiver *r = &t->receiver;
    bool counts = is_awaited(r, job->type);
    bool keeps_missing = !counts || (job->type == DBR_BULK_WANT && job->status == 0);
    r->missing = keeps_missing ? r->missing : job->missing;
    r->free = keeps_missing ? r->free : job->free;
    if (job->status == 0 || (job->status == DEBROS_EPROTO && counts)) {
        return counts;
    }
    if (job->status == DEBROS_EAGAIN || dbr_is_exhaustion(job->status)) {
        if (counts) {
            wait_for(t, job->status, &job->detail);
        }
        return false;
    }
    if (job->status == DEBROS_EPROTO && job->type != DBR_BULK_VERIFY) {
        return false; /* of a snapshot that was given up */
    }
    if (job->status != DEBROS_ECANCELED) { /* a write after one that failed */
        broken(t, job);
    }
    return false;
}

/* A page that cannot be written stays damaged, and the node goes on. */
static void named_written(struct dbr_transfer *t, const struct dbr_bulk_job *job)
{
    struct dbr_receiver *r = &t->receiver;
    if (!is_named(r)) { /* a snapshot has taken its place */
        stage(t);
        return;
    }
    if (job->status != 0 && r->named.status == 0) {
        dbr_log(t->config.logger, DEBROS_LOG_WARN, DBR_TRANSFER_MODULE,
                "pages of the namespace %s cannot be repaired: %s", r->named.ns,
                job->detail.text);
    }
    r->named.n_repaired += job->status == 0 ? job->n_pages : 0;
    r->written += chunk_at(t, r->written);
    r->heard = t->now; /* a slow disk here is no silence of the peer */
    if (job->status != 0 || r->named.status != 0 || r->written == r->total) {
        end_named(t, job->status);
    } else {
        ask_for_more(t);
    }
}

void dbr_receiver_job_done(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    DBR_FAILPOINT("transfer.receiver.job_done");
    struct dbr_receiver *r = &t->receiver;
    dbr_assert(r->jobs > 0);
    r->jobs--;
    if (job->type == DBR_BULK_WRITE_NAMED) {
        named_written(t, job);
    } else if (!check_job(t, job)) {
        stage(t);
    } else if (job->status == DEBROS_EPROTO) {
        if (job->type == DBR_BULK_VERIFY || job->type == DBR_BULK_PREPARE) {
            damaged(t, job);
        } else {
            ended(t, DEBROS_EPROTO);
        }
        stage(t);
    } else if (job->type == DBR_BULK_STAGE) {
        begin_at(t, job->offset);
    } else if (job->type == DBR_BULK_WANT) {
        take_want(t, job);
    } else if (job->type == DBR_BULK_ROOM) {
        r->has_room = true;
        go_on(t);
    } else if (job->type == DBR_BULK_WRITE || job->type == DBR_BULK_WRITE_PAGES) {
        r->written = job->offset + job->data.len;
        dbr_transfer_window_add(&r->window, job->data.len, t->now);
        tell_progress(t);
        go_on(t);
    } else if (job->done) {
        hang_up(t, DBR_TRANSFER_FINISH);
        ended(t, 0);
    } else {
        r->heard = t->now;
        verify(t);
    }
    dbr_bulk_job_destroy(job);
}

/* ---- Time, progress -------------------------------------------------------------- */

static dbr_time stall_at(const struct dbr_transfer *t)
{
    const struct dbr_receiver *r = &t->receiver;
    bool waits = r->state == DBR_RECEIVER_FETCHING && r->jobs == 0;
    if (!waits) {
        return DBR_TIME_NEVER;
    }
    if (is_named(r)) {
        return dbr_time_add(r->heard, NAMED_MS);
    }
    dbr_time give_up = dbr_time_add(r->heard, t->config.limits.give_up_ms);
    return r->stream == 0
               ? give_up
               : dbr_time_min(give_up,
                              dbr_time_add(r->talked, t->config.limits.stall_ms));
}

dbr_time dbr_receiver_deadline(const struct dbr_transfer *t)
{
    const struct dbr_receiver *r = &t->receiver;
    dbr_time at = dbr_time_min(r->open_at, stall_at(t));
    return r->jobs == 0 ? dbr_time_min(at, r->stage_at) : at;
}

void dbr_receiver_expire(struct dbr_transfer *t)
{
    struct dbr_receiver *r = &t->receiver;
    stage(t);
    if (r->open_at <= t->now) {
        r->open_at = DBR_TIME_NEVER;
        if (r->state == DBR_RECEIVER_FETCHING) {
            open_stream(t);
        }
    }
    if (stall_at(t) > t->now) {
        return;
    }
    if (is_named(r) || dbr_time_add(r->heard, t->config.limits.give_up_ms) <= t->now) {
        ended(t, DEBROS_ETIMEDOUT);
    } else {
        hang_up(t, DBR_TRANSFER_RESET);
        dbr_receiver_stream_closed(t);
    }
}

void dbr_receiver_finish(struct dbr_transfer *t)
{
    dbr_descriptor_finish(&t->receiver.descriptor);
    dbr_buf_finish(&t->receiver.bytes);
    dbr_buf_finish(&t->receiver.want);
}

void dbr_transfer_progress(const struct dbr_transfer *t,
                           struct dbr_transfer_progress *out)
{
    const struct dbr_receiver *r = &t->receiver;
    *out = (struct dbr_transfer_progress){.in_done = is_named(r) ? 0 : r->written,
                                          .in_total = is_named(r) ? 0 : r->total,
                                          .in_missing = r->missing,
                                          .in_free = r->free};
    for (size_t i = 0; i < t->config.limits.streams; i++) {
        const struct dbr_outgoing *o = &t->sender.streams[i];
        for (size_t k = 0; o->stream != 0 && k < DBR_TRANSFER_COPIES_MAX; k++) {
            const struct dbr_copy *copy = &t->sender.copies[k];
            if (copy->state == DBR_COPY_READY && copy->number == o->copy &&
                o->total != 0 && (out->out_total == 0 || o->sent < out->out_done)) {
                out->out_done = o->sent;
                out->out_total = o->total;
            }
        }
    }
}
