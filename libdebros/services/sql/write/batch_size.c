#include "sql/write/batch_size.h"

/* All stages together need at least so many times as long as the applier. */
#define STAGES_FACTOR 2u
#define MEASURED_MIN 8u /* writes; the time of fewer is mostly that of the batch itself */
#define WEIGHT       8u /* of an average against a new time */

static uint64_t since(uint64_t then_us, uint64_t now_us)
{
    return now_us > then_us ? now_us - then_us : 0;
}

/* One long time must not decide for many batches, so it counts as three usual ones. */
static void average(uint64_t *mean, uint64_t value)
{
    if (*mean == 0) {
        *mean = value;
        return;
    }
    uint64_t most = 3 * *mean + WEIGHT;
    *mean = (*mean * (WEIGHT - 1) + (value < most ? value : most)) / WEIGHT;
}

uint32_t dbr_batch_size_get(const struct dbr_batch_size *s, uint32_t n_requests,
                            uint32_t max)
{
    uint64_t work_us = STAGES_FACTOR * s->write_ns * n_requests / 1000;
    uint32_t part = (n_requests + DBR_BATCH_PARTS - 1) / DBR_BATCH_PARTS;
    part = part > DBR_BATCH_MIN ? part : DBR_BATCH_MIN;
    return s->commit_us < work_us && part < max ? part : max;
}

void dbr_batch_size_started(struct dbr_batch_size *s, uint64_t now_us)
{
    s->run_began = now_us;
}

void dbr_batch_size_ran(struct dbr_batch_size *s, uint32_t n_writes, uint64_t now_us)
{
    if (n_writes >= MEASURED_MIN) {
        average(&s->write_ns, since(s->run_began, now_us) * 1000 / n_writes);
    }
}

void dbr_batch_size_proposed(struct dbr_batch_size *s, uint64_t index, bool is_behind,
                             uint64_t now_us)
{
    if (s->index == 0 || !is_behind) {
        s->index = index;
        s->proposed_at = now_us;
        s->is_behind = is_behind;
    }
}

void dbr_batch_size_committed(struct dbr_batch_size *s, uint64_t index, uint64_t now_us)
{
    if (s->index != 0 && index >= s->index) {
        /* Behind another entry, it may have waited for two flushes. */
        average(&s->commit_us, since(s->proposed_at, now_us) / (s->is_behind ? 2 : 1));
        s->index = 0;
    }
}
