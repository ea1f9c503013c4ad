/* Two transfer machines that are connected by one stream. The disks are arrays with the
 * files "a" (A_SIZE bytes) and "b" (B_SIZE bytes). Something happens only in the steps of
 * rig_run(). */
#ifndef DBR_TEST_TRANSFER_RIG_H
#define DBR_TEST_TRANSFER_RIG_H

#include <stdbool.h>
#include <stdio.h>

#include "test.h"

#include "base/alloc.h"
#include "transfer/transfer.h"
#include "transfer/want.h"

#define A_SIZE 5000
#define B_SIZE 12345
#define TOTAL  (A_SIZE + B_SIZE)
#define RANGES_TOTAL (4 * DBR_TRANSFER_RECORD)

struct side {
    struct dbr_transfer *t;
    struct dbr_peer_id id;
    uint64_t stream; /* 0: closed */
    struct dbr_bulk_job *jobs[256];
    size_t n_jobs;
    size_t counts[DBR_TRANSFER_BROKEN + 1]; /* number of events */
    size_t n_bulk[DBR_BULK_SCRUB + 1];      /* number of jobs */
    int status;                             /* of the last OFFER or FETCHED */
    int named_status;                       /* of the last REPAIRED */
    uint32_t n_repaired;
    uint64_t index;
    struct dbr_buf descriptor; /* of the last OFFER */
    uint8_t disk[TOTAL];
    uint64_t staged; /* valid bytes in `disk` */
    int fail_write;  /* the error of the next WRITE */
    bool by_ranges;  /* the plan has RANGES_TOTAL bytes of `disk` */
    int fail_read;   /* the error of the next PLAN or READ */
    size_t n_files;  /* so many small files instead of "a" and "b"; 0: these */
};

struct rig {
    dbr_time now;
    struct side from, to;
    uint64_t next_stream;
    bool unreachable;
    bool busy; /* the sender's disk does not answer */
    uint64_t bytes;
};

static inline debros_bytes rig_descriptor(const struct rig *rig)
{
    return dbr_bytes(rig->from.descriptor.data, rig->from.descriptor.len);
}

static inline void rig_init_side(struct side *side, uint8_t key,
                                 const struct dbr_transfer_limits *limits)
{
    struct dbr_transfer_config config = {.limits = *limits};
    uint8_t bytes[DBR_PUBLIC_KEY_SIZE] = {key};
    dbr_peer_id_from_key(&side->id, bytes);
    assert_int_equal(dbr_transfer_create(&side->t, &config, 1000), 0);
}

static inline void rig_init(struct rig *rig, struct dbr_transfer_limits *limits)
{
    struct dbr_transfer_limits standard;
    memset(rig, 0, sizeof(*rig));
    if (limits == NULL) {
        limits = &standard;
        dbr_transfer_limits_default(limits);
        limits->chunk = 1000;
    }
    rig->now = 1000;
    rig->next_stream = 1;
    rig_init_side(&rig->from, 1, limits);
    rig_init_side(&rig->to, 2, limits);
    for (size_t i = 0; i < TOTAL; i++) {
        rig->from.disk[i] = (uint8_t)(i * 7 + i / 256);
    }
}

static inline void rig_finish_side(struct side *side)
{
    for (size_t i = 0; i < side->n_jobs; i++) {
        dbr_bulk_job_destroy(side->jobs[i]);
    }
    dbr_transfer_destroy(side->t);
    dbr_buf_finish(&side->descriptor);
}

static inline void rig_finish(struct rig *rig)
{
    rig_finish_side(&rig->from);
    rig_finish_side(&rig->to);
}

static inline void rig_hang_up(struct rig *rig)
{
    uint64_t stream = rig->to.stream;
    rig->to.stream = rig->from.stream = 0;
    if (stream != 0) {
        dbr_transfer_stream_closed(rig->from.t, stream, rig->now);
        dbr_transfer_stream_closed(rig->to.t, stream, rig->now);
    }
}

static inline struct side *rig_other(struct rig *rig, struct side *side)
{
    return side == &rig->from ? &rig->to : &rig->from;
}

static inline void rig_send(struct rig *rig, struct side *side,
                            const struct dbr_transfer_event *event)
{
    struct side *other = rig_other(rig, side);
    if (other->stream == 0 || event->stream != other->stream) {
        return;
    }
    rig->bytes += event->data.len;
    if (dbr_transfer_recv(other->t, event->stream, &side->id, event->data, rig->now) !=
        0) {
        rig_hang_up(rig);
    }
}

static inline void rig_open(struct rig *rig, struct side *side)
{
    if (rig->unreachable) {
        dbr_transfer_opened(side->t, 0, DEBROS_EUNREACHABLE, rig->now);
        return;
    }
    side->stream = rig_other(rig, side)->stream = rig->next_stream++;
    dbr_transfer_opened(side->t, side->stream, 0, rig->now);
}

static inline void rig_event(struct rig *rig, struct side *side,
                             const struct dbr_transfer_event *event)
{
    side->counts[event->type]++;
    switch (event->type) {
    case DBR_TRANSFER_FREEZE:
        dbr_transfer_frozen(side->t, event->freeze, 0, rig->now);
        break;
    case DBR_TRANSFER_PREPARE:
        if (event->data.len > 0) {
            dbr_transfer_prepared(side->t, 0, NULL, rig->now);
        }
        break;
    case DBR_TRANSFER_JOB:
        assert_true(side->n_jobs < DBR_COUNT(side->jobs));
        side->n_bulk[event->job->type]++;
        side->jobs[side->n_jobs++] = event->job;
        break;
    case DBR_TRANSFER_OFFER:
        side->status = event->status;
        side->index = event->index;
        dbr_buf_clear(&side->descriptor);
        dbr_buf_add(&side->descriptor, event->data.data, event->data.len);
        break;
    case DBR_TRANSFER_OPEN:
        rig_open(rig, side);
        break;
    case DBR_TRANSFER_SEND:
        rig_send(rig, side, event);
        break;
    case DBR_TRANSFER_RESET:
        rig_hang_up(rig);
        break;
    case DBR_TRANSFER_FETCHED:
        side->status = event->status;
        break;
    case DBR_TRANSFER_REPAIRED:
        side->named_status = event->status;
        side->n_repaired = event->n_pages;
        break;
    case DBR_TRANSFER_FINISH:
    case DBR_TRANSFER_SERVED:
    case DBR_TRANSFER_LOST:
    case DBR_TRANSFER_BROKEN:
        break;
    }
}

static inline void rig_describe_small_files(const struct side *side,
                                            struct dbr_bulk_job *job)
{
    size_t n = side->n_files;
    struct dbr_descriptor_file *files = dbr_calloc(n, sizeof(*files));
    for (size_t i = 0; i < n; i++) {
        snprintf(files[i].name, sizeof(files[i].name), "%05zu", i);
        files[i].size = TOTAL / n + (i == 0 ? TOTAL % n : 0);
    }
    assert_int_equal(dbr_descriptor_encode(&job->data, 10, files, n), 0);
    dbr_free(files);
}

static inline void rig_copy(struct side *side, struct dbr_bulk_job *job)
{
    struct dbr_descriptor_file files[2] = {{.name = "a", .size = A_SIZE},
                                           {.name = "b", .size = B_SIZE}};
    struct dbr_blake2b b;
    job->done = side->n_bulk[DBR_BULK_COPY] % 3 == 0; /* the job needs three steps */
    dbr_blake2b_begin(&b);
    dbr_blake2b_add(&b, dbr_bytes(side->disk, A_SIZE));
    dbr_blake2b_end(&b, files[0].hash);
    dbr_blake2b_begin(&b);
    dbr_blake2b_add(&b, dbr_bytes(side->disk + A_SIZE, B_SIZE));
    dbr_blake2b_end(&b, files[1].hash);
    job->index = 10;
    if (job->done && side->by_ranges) {
        files[0].size = files[1].size = (uint64_t)100 * DBR_TRANSFER_PAGE;
        assert_int_equal(dbr_descriptor_encode_ranges(&job->data, 10, files, 2), 0);
    } else if (job->done && side->n_files > 0) {
        rig_describe_small_files(side, job);
    } else if (job->done) {
        assert_int_equal(dbr_descriptor_encode(&job->data, 10, files, 2), 0);
    }
}

static inline void rig_verify(struct rig *rig, struct side *side,
                              struct dbr_bulk_job *job)
{
    job->done = memcmp(side->disk, rig->from.disk, TOTAL) == 0;
    job->offset = side->staged;
    if (!job->done) {
        job->status = DEBROS_EPROTO;
        job->offset = side->staged = A_SIZE; /* the second file is fetched again */
    }
}

static inline void rig_named(struct side *side, struct dbr_bulk_job *job)
{
    struct dbr_named_want want;
    debros_bytes data = dbr_bytes(job->data.data, job->data.len);
    if (job->type == DBR_BULK_READ_NAMED) {
        assert_true(dbr_named_want_decode(&want, data));
        dbr_buf_clear(&job->data);
        dbr_buf_add(&job->data, side->disk + job->offset, job->len);
        job->status = side->fail_read;
    } else {
        assert_string_equal(job->ns, "a");
        memcpy(side->disk + job->offset, data.data, data.len);
        job->n_pages = (uint32_t)(data.len / DBR_TRANSFER_RECORD);
        job->status = side->fail_write;
    }
}

static inline void rig_job(struct rig *rig, struct side *side, struct dbr_bulk_job *job)
{
    switch (job->type) {
    case DBR_BULK_COPY:
        rig_copy(side, job);
        break;
    case DBR_BULK_PLAN:
        job->offset = RANGES_TOTAL;
        job->status = side->fail_read;
        side->fail_read = 0;
        break;
    case DBR_BULK_WANT:
        side->staged = 0;
        break;
    case DBR_BULK_ROOM:
        break;
    case DBR_BULK_PREPARE:
        job->done = memcmp(side->disk, rig->from.disk, RANGES_TOTAL) == 0;
        job->status = job->done ? 0 : DEBROS_EPROTO;
        break;
    case DBR_BULK_READ:
        dbr_buf_add(&job->data, side->disk + job->offset, job->len);
        break;
    case DBR_BULK_READ_NAMED:
    case DBR_BULK_WRITE_NAMED:
        rig_named(side, job);
        break;
    case DBR_BULK_DROP:
        break;
    case DBR_BULK_STAGE:
        side->staged = job->data.len == 0 ? 0 : side->staged;
        job->offset = side->staged;
        break;
    case DBR_BULK_WRITE:
    case DBR_BULK_WRITE_PAGES:
        job->status = job->offset == side->staged ? side->fail_write : DEBROS_ECANCELED;
        if (job->status == 0) {
            memcpy(side->disk + job->offset, job->data.data, job->data.len);
            side->staged += job->data.len;
        }
        side->fail_write = 0;
        break;
    case DBR_BULK_VERIFY:
        rig_verify(rig, side, job);
        break;
    default:
        fail();
    }
}

static inline bool rig_step(struct rig *rig, struct side *side)
{
    struct dbr_transfer_event event;
    if (dbr_transfer_poll(side->t, &event)) {
        rig_event(rig, side, &event);
        return true;
    }
    if (side->n_jobs == 0 || (rig->busy && side == &rig->from)) {
        return false;
    }
    struct dbr_bulk_job *job = side->jobs[0];
    memmove(side->jobs, side->jobs + 1, --side->n_jobs * sizeof(side->jobs[0]));
    rig_job(rig, side, job);
    dbr_transfer_job_done(side->t, job, rig->now);
    return true;
}

/* Runs until nothing happens any more, or for `steps`. */
static inline void rig_run(struct rig *rig, size_t steps)
{
    bool more = true;
    for (size_t i = 0; more && i < steps; i++) {
        more = rig_step(rig, &rig->from);
        more = rig_step(rig, &rig->to) || more;
    }
}

static inline void rig_wait(struct rig *rig, uint32_t ms)
{
    dbr_time end = rig->now + ms;
    rig_run(rig, 100000);
    for (int i = 0; i < 10000; i++) {
        dbr_time from = dbr_transfer_deadline(rig->from.t);
        dbr_time to = dbr_transfer_deadline(rig->to.t);
        if (dbr_time_min(from, to) > end) {
            break;
        }
        rig->now = dbr_time_min(from, to) > rig->now ? dbr_time_min(from, to) : rig->now;
        dbr_transfer_expire(rig->from.t, rig->now);
        dbr_transfer_expire(rig->to.t, rig->now);
        rig_run(rig, 100000);
    }
    rig->now = end;
}

static inline void rig_offer(struct rig *rig)
{
    dbr_transfer_ask(rig->from.t, 10, rig->now);
    rig_run(rig, 100000);
    assert_int_equal(rig->from.counts[DBR_TRANSFER_OFFER], 1);
    assert_int_equal(rig->from.status, 0);
    assert_int_equal(rig->from.index, 10);
}

static inline void rig_fetch(struct rig *rig)
{
    rig->to.status = 1;
    assert_int_equal(
        dbr_transfer_fetch(rig->to.t, &rig->from.id, 10, rig_descriptor(rig), rig->now),
        0);
}

/* Starts a fetch. */
static inline void rig_begin(struct rig *rig)
{
    rig_init(rig, NULL);
    rig_offer(rig);
    rig_fetch(rig);
}

static inline void assert_received(const struct rig *rig)
{
    assert_int_equal(rig->to.counts[DBR_TRANSFER_FETCHED], 1);
    assert_int_equal(rig->to.status, 0);
    assert_memory_equal(rig->to.disk, rig->from.disk, TOTAL);
}

#endif
