/* What the leader's transactions have changed in a database while the log has not
 * committed it yet: one set of pages for each entry, on top of the one before. The
 * applier's connection sees them, readers do not. Functions return SQLite's codes. */
#ifndef DBR_PAGES_PROPOSALS_H
#define DBR_PAGES_PROPOSALS_H

#include <stdbool.h>

#include "pages/page_set.h"

struct dbr_pages;

/* The index of a proposal that gets its entry later. */
#define DBR_PROPOSAL_UNNUMBERED (UINT64_MAX - 1)

struct dbr_proposal {
    struct dbr_proposal *below; /* of an entry before; NULL: the oldest */
    uint64_t index;             /* of the entry */
    uint64_t clock_ms;          /* of its keys after it; the store sets it */
    uint32_t n_pages;           /* of the database after it */
    bool is_image;              /* its entry has all pages; the store sets it */
    bool has_sum;
    uint64_t sum; /* of the database after it: page_sum.h */
    struct dbr_page_set pages;
};

/* Puts `set` on top, which is empty afterwards: it changes the database once more for the
 * entry `index`, which is the newest. After an error the entry's proposal has to be
 * dropped. */
int dbr_proposals_add(struct dbr_pages *pages, uint64_t index, struct dbr_page_set *set,
                      uint32_t n_pages);
/* The stage of the database takes the place of the unnumbered proposal. The entry that
 * gets it is its commit record. It lies below the proposal of this entry, and commits
 * with it. */
void dbr_proposals_add_stage(struct dbr_pages *pages, uint32_t n_pages);
/* The entry that is to commit the stage, here or in incoming.h; 0: none. */
uint64_t dbr_proposals_commit_record_index(const struct dbr_pages *pages);
bool dbr_proposals_exist(const struct dbr_pages *pages);
/* If there is an unnumbered one, it now belongs to the entry `index`. */
void dbr_proposals_number(struct dbr_pages *pages, uint64_t index);
/* NULL: the entry changes nothing here. */
struct dbr_proposal *dbr_proposals_find(const struct dbr_pages *pages, uint64_t index);
/* The oldest one, which is of the entry `index`, is committed: readers see it.
 * After an error, only this call may use it: see dbr_pages_move(). */
int dbr_proposals_commit(struct dbr_pages *pages, uint64_t index);
/* Forgets those of the entry `from` and of later ones. Whether there were any: then the
 * applier's connection knows what never was, and has to be opened anew. A prepared stage
 * stays: another leader may commit its commit record. */
bool dbr_proposals_drop(struct dbr_pages *pages, uint64_t from);

#endif
