/* The pages that the writer's open transaction has written (leader_file.h). They are in a
 * set, until there are `limit` of them. Then they move to a stage, and all later ones go
 * straight there. Functions return SQLite's codes. */
#ifndef DBR_PAGES_WRITTEN_H
#define DBR_PAGES_WRITTEN_H

#include "pages/page_set.h"

struct dbr_pages;
struct dbr_stage;

struct dbr_written {
    struct dbr_pages *pages;
    uint32_t limit; /* 0: none */
    struct dbr_page_set set;
    struct dbr_stage *stage; /* NULL: the set has them */
};

void dbr_written_init(struct dbr_written *written, struct dbr_pages *pages);
void dbr_written_clear(struct dbr_written *written);
uint32_t dbr_written_count(const struct dbr_written *written);
int dbr_written_write(struct dbr_written *written, uint32_t number, const void *data);
/* A page that it does not have comes from below. */
int dbr_written_read(struct dbr_written *written, uint32_t number, void *out, size_t from,
                     size_t len);
int dbr_written_cut(struct dbr_written *written, uint32_t n_pages);
/* Moves to a stage now, together with the unnumbered proposal below it. */
int dbr_written_stage(struct dbr_written *written);
/* The pages become a proposal for the entry `index`, without those that the transaction
 * has freed. A stage needs the index DBR_PROPOSAL_UNNUMBERED, and then a preparation. */
int dbr_written_propose(struct dbr_written *written, uint64_t index, uint32_t n_pages);

#endif
