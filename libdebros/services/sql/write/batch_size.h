/* How many of the waiting writes the leader takes into one batch.
 *
 * If it took all, the writes of a busy client would stay together: the node thread, the
 * applier, the disk and the client would work one after the other, and each would wait
 * most of the time. So the leader divides them into two batches, which pass these
 * stages at the same time.
 *
 * But each batch needs its own flush. If a commit takes longer than the work on all
 * writes, one batch is faster. So both times are measured. */
#ifndef DBR_SQL_WRITE_BATCH_SIZE_H
#define DBR_SQL_WRITE_BATCH_SIZE_H

#include <stdbool.h>
#include <stdint.h>

#define DBR_BATCH_PARTS 2u
#define DBR_BATCH_MIN   24u /* a batch itself costs as much as several writes */

/* All zeroes: nothing is measured yet. Times are in microseconds. */
struct dbr_batch_size {
    uint64_t run_began;
    /* One entry at a time is timed. */
    uint64_t index; /* 0: none */
    uint64_t proposed_at;
    bool is_behind; /* of another one, which was not committed yet */
    /* Moving averages. */
    uint64_t write_ns; /* that the applier needs for one write */
    uint64_t commit_us;
};

/* `n_requests`: those that the leader has not answered yet. */
uint32_t dbr_batch_size_get(const struct dbr_batch_size *s, uint32_t n_requests,
                            uint32_t max);

void dbr_batch_size_started(struct dbr_batch_size *s, uint64_t now_us);
void dbr_batch_size_ran(struct dbr_batch_size *s, uint32_t n_writes, uint64_t now_us);
void dbr_batch_size_proposed(struct dbr_batch_size *s, uint64_t index, bool is_behind,
                             uint64_t now_us);
void dbr_batch_size_committed(struct dbr_batch_size *s, uint64_t index, uint64_t now_us);

#endif
