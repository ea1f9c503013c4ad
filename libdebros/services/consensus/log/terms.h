/* Where the newest terms of a log begin. This outlives the entries, so that two logs can
 * be compared without a common entry (divergence.h). A snapshot carries it.
 *
 * Members that went back to older images use a term again. So a term also has an id: the
 * random data of its first entry, which is a barrier.
 *
 * Memory, disk and messages have the same records, oldest first:
 *
 *   le64 index of the first entry | le64 term | le64 term of the entry before | le32 id
 *
 * Each record is true by itself. Any may be missing, as before version 0.10.16. */
#ifndef DBR_CONSENSUS_LOG_TERMS_H
#define DBR_CONSENSUS_LOG_TERMS_H

#include "consensus/log_op.h"

#define DBR_TERM_ID_SIZE 4U

struct dbr_term {
    uint64_t first;
    uint64_t term;
    uint64_t before;
    uint32_t id; /* 0: not known */
};

size_t dbr_terms_count(debros_bytes terms);
struct dbr_term dbr_terms_at(debros_bytes terms, size_t i);
/* Whether the records are whole and in order, and fit a log that ends with this entry. */
bool dbr_terms_ok(debros_bytes terms, uint64_t last_index, uint64_t last_term);
/* Those that begin at `index` or before it. */
debros_bytes dbr_terms_up_to(debros_bytes terms, uint64_t index);
/* All zero: it has no record. */
struct dbr_term dbr_terms_find(debros_bytes terms, uint64_t term);
/* Whether this log cannot have an entry of `term` at `index`. */
bool dbr_terms_exclude(debros_bytes terms, uint64_t index, uint64_t term);
/* The log has got `entry`. `before`: the term of the entry before it, 0 if not known. */
void dbr_terms_note(struct dbr_buf *terms, uint64_t index,
                    const struct dbr_log_entry *entry, uint64_t before);

#endif
