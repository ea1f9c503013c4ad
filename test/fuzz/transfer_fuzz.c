/* Messages of /debros/snapshot/1.0.0 to a node that receives one snapshot and offers
 * another: byte 0 of each is the stream, byte 1 its length. All input is played
 * three times: with whole files, by ranges, and while the node fetches named pages. */
#include "base/check.h"
#include "base/reader.h"
#include "fuzz.h"
#include "transfer/transfer.h"
#include "transfer/want.h"

#define STREAM 1 /* of the receiver's half */

static bool by_ranges;

static void describe(struct dbr_buf *out)
{
    struct dbr_descriptor_file file = {.name = "_system",
                                       .size = by_ranges ? 4096 : 3000};
    dbr_assert((by_ranges ? dbr_descriptor_encode_ranges(out, 5, &file, 1)
                          : dbr_descriptor_encode(out, 5, &file, 1)) == 0);
}

/* 0: the want is malformed. */
static uint32_t count_named(debros_bytes bytes)
{
    struct dbr_named_want want;
    if (!dbr_named_want_decode(&want, bytes)) {
        return 0;
    }
    dbr_assert(want.n_pages > 0 && want.n_pages <= DBR_DAMAGE_PAGES);
    (void)dbr_named_want_page(&want, want.n_pages - 1);
    return want.n_pages;
}

static void carry_out(struct dbr_transfer *t, struct dbr_bulk_job *job)
{
    if (job->type == DBR_BULK_COPY) {
        job->done = true;
        describe(&job->data);
    } else if (job->type == DBR_BULK_PLAN) {
        job->offset = DBR_TRANSFER_RECORD;
    } else if (job->type == DBR_BULK_READ) {
        dbr_assert(job->offset < 3000 && job->len <= DBR_TRANSFER_CHUNK);
        dbr_buf_extend(&job->data, 1 + job->offset % 100);
    } else if (job->type == DBR_BULK_READ_NAMED) {
        uint32_t n = count_named(dbr_bytes(job->data.data, job->data.len));
        dbr_assert(job->offset < (uint64_t)n * DBR_TRANSFER_RECORD);
    } else if (job->type == DBR_BULK_VERIFY || job->type == DBR_BULK_PREPARE) {
        job->status = DEBROS_EPROTO;
    }
    dbr_transfer_job_done(t, job, 1000);
}

static void drain(struct dbr_transfer *t)
{
    struct dbr_transfer_event e;
    for (int i = 0; i < 1000 && dbr_transfer_poll(t, &e); i++) {
        if (e.type == DBR_TRANSFER_FREEZE) {
            dbr_transfer_frozen(t, e.freeze, 0, 1000);
        } else if (e.type == DBR_TRANSFER_PREPARE && e.data.len > 0) {
            dbr_transfer_prepared(t, 0, NULL, 1000);
        } else if (e.type == DBR_TRANSFER_JOB) {
            carry_out(t, e.job);
        } else if (e.type == DBR_TRANSFER_OPEN) {
            dbr_transfer_opened(t, STREAM, 0, 1000);
        }
    }
}

static void play(const uint8_t *data, size_t size, bool is_named)
{
    struct dbr_transfer *t;
    struct dbr_transfer_config config = {0};
    struct dbr_peer_id peer = {0};
    struct dbr_buf bytes = {0};
    struct dbr_reader r;
    dbr_transfer_limits_default(&config.limits);
    config.limits.chunk = 1000;
    dbr_assert(dbr_transfer_create(&t, &config, 1000) == 0);
    describe(&bytes);
    dbr_transfer_ask(t, 5, 1000);
    int err = is_named
                  ? dbr_transfer_fetch_named(t, &peer, dbr_bytes_str("\1a12345678"), 1000)
                  : dbr_transfer_fetch(t, &peer, 5, dbr_bytes(bytes.data, bytes.len),
                                       1000);
    dbr_assert(err == 0);
    drain(t);
    dbr_reader_init(&r, dbr_bytes(data, size));
    while (dbr_reader_left(&r) > 1) {
        uint64_t stream = (dbr_reader_u8(&r) + 3U) % 4 + 1;
        size_t len = dbr_reader_u8(&r) * 8u;
        len = len < dbr_reader_left(&r) ? len : dbr_reader_left(&r);
        if (dbr_transfer_recv(t, stream, &peer, dbr_reader_bytes(&r, len), 1000) != 0) {
            dbr_transfer_stream_closed(t, stream, 1000);
        }
        drain(t);
    }
    dbr_transfer_destroy(t);
    dbr_buf_finish(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    by_ranges = false;
    play(data, size, false);
    by_ranges = true;
    play(data, size, false);
    play(data, size, true);
    (void)count_named(dbr_bytes(data, size));
    return 0;
}
