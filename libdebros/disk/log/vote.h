/* Term and vote beside the log, in two slots of the file log/vote that are written in
 * turns, each in a block of its own:
 *
 *   "DBVOTE01" | le64 seq | le64 term | le64 vote | le64 segment | le64 offset |
 *   le32 CRC-32C of everything before | le64 size | le32 that CRC, continued with `size`
 *   | le64 differs | le32 the last CRC, continued with `differs`
 *   | le32 length of the terms | le32 their CRC-32C | terms
 *
 * Versions before 0.10.6 do not know `size`, those before 0.10.15 not `differs`, and
 * those before 0.10.16 not the terms. These can span sectors. If they are torn, those of
 * the other slot count. So does its `differs`, whose changes go to both slots.
 *
 * A term and a vote are records of the log, so that they share its sync with the appends
 * around them. The log's end is the one place where a lost write looks like one that a
 * crash cut short; a vote that vanishes there is a second vote in one term. So each batch
 * that changes term or vote or begins a segment is followed by a slot that says what they
 * are and how far the log was durable then (one more sync), and so is a clean end. A log
 * that is shorter than its newest slot says has lost something: an error, whatever it
 * was. What is longer is written again by the next start (log_settle.c). One damaged slot
 * does no harm, the other one and the log still know; both damaged are an error. */
#ifndef DBR_LOG_VOTE_H
#define DBR_LOG_VOTE_H

#include "base/bytes.h"

#define DBR_VOTE_BLOCK 4096u /* more than a disk writes at once */
#define DBR_VOTE_SLOT  84U   /* bytes before the terms */
#define DBR_VOTE_BASE  52U   /* of these, each version knows */
#define DBR_VOTE_FILE  (2 * DBR_VOTE_BLOCK)

struct dbr_vote {
    uint64_t seq; /* 1, 2, 3, ...: slot seq % 2 */
    uint64_t term;
    uint64_t vote;
    uint64_t
        segment; /* everything before `offset` in this segment was durable; 0: none */
    uint64_t offset;
    uint64_t size; /* of the segment's file; 0: not known */
    uint64_t differs; /* see dbr_log_state */
    debros_bytes terms; /* the same */
};

/* Writes DBR_VOTE_SLOT bytes, and the terms. */
void dbr_vote_encode(uint8_t *out, const struct dbr_vote *vote);

/* The newer valid slot of the file's bytes. EIO: none is valid; *empty: because nothing
 * was ever written. *damaged: slots that are neither valid nor empty. The terms point
 * into `file`. */
int dbr_vote_choose(struct dbr_vote *out, debros_bytes file, size_t *damaged,
                    bool *empty);

#endif
