/* The pages of a large change, at their final place but not committed. New pages lie
 * behind the end of the database file. The others lie behind the end of the WAL, one
 * frame for each page, without a commit mark. No reader looks at either place.
 *
 *   create, write..., prepare..., commit    or drop at any time
 *
 * A prepared stage is durable: db/NAME.staged describes it, a stop keeps it, and a start
 * finds it again. A database has at most one stage. Meanwhile it must get no commit, and
 * it has no checkpoint. store/staging/stages.h keeps these rules for the store.
 *
 * One thread at a time uses a stage, which has its own descriptors. Only dbr_stage_read()
 * and dbr_stage_next() of a prepared one may run at the same time. Functions return 0 or
 * DEBROS_E*. After an error of a write or a preparation, the stage is good only for a
 * drop. */
#ifndef DBR_PAGES_STAGE_H
#define DBR_PAGES_STAGE_H

#include "command/staged.h"
#include "vfs/page.h"

struct dbr_pages;
struct dbr_page_set;
struct dbr_stage;

/* ---- The thread that has the connection ---- */

/* NULL: the database has none. */
struct dbr_stage *dbr_stage_of(const struct dbr_pages *pages);
/* An empty stage on top of what is committed. It writes no file. */
int dbr_stage_create(struct dbr_stage **out, struct dbr_pages *pages);
/* At a start: reads and checks the prepared stage of the database. *out is NULL if there
 * is none, or its pages are gone; then this removes what is left of it. If its base is
 * `applied`, its record stays as db/NAME.dropped. A database of up to `n_blank` pages can
 * also be older than the base of an image. */
int dbr_stage_recover(struct dbr_stage **out, struct dbr_pages *pages, uint64_t applied,
                      uint32_t n_blank);
/* Commits a prepared stage together with `set`, which may be NULL, and syncs. The
 * database then has `n_pages`, and readers see it. The caller sets its sum (page_sum.h).
 * The time does not grow with the stage. 0: the stage is destroyed. After a shortage,
 * call it again. */
int dbr_stage_commit(struct dbr_stage *stage, struct dbr_pages *pages,
                     struct dbr_page_set *set, uint32_t n_pages);
/* Destroys it. The room of a large one may come back later: vfs/leftovers.h. */
void dbr_stage_drop(struct dbr_stage *stage, struct dbr_pages *pages);
/* Before the database is closed: destroys it, but the files keep a prepared one. */
void dbr_stage_close(struct dbr_stage *stage, struct dbr_pages *pages);

/* ---- Any thread ---- */

/* In any order, and as often as needed. ENOSPC also if the disk would have less than
 * dbr_vfs_keep_free(). */
int dbr_stage_write(struct dbr_stage *stage, uint32_t number,
                    const uint8_t page[DBR_PAGE_SIZE]);
/* A page below the committed end leaves the stage. Harmless if it is not there. */
int dbr_stage_remove(struct dbr_stage *stage, uint32_t number);
/* The pages behind the first `n_pages` leave the stage. */
int dbr_stage_cut(struct dbr_stage *stage, uint32_t n_pages);

/* Makes the pages durable, in steps that read about `n_step` pages. Call it with the same
 * `staged` until dbr_stage_prepared() is not NULL; no write may come in between. It takes
 * id, ns, base, n_pages and is_image from `staged`, and counts the rest. New pages that
 * were not written are empty. The sum of an image does not rely on the known sum of the
 * database. If `has_sum`, another result than staged->sum is EPROTO. */
int dbr_stage_prepare(struct dbr_stage *stage, const struct dbr_staged *staged,
                      bool has_sum, size_t n_step);
const struct dbr_staged *dbr_stage_prepared(const struct dbr_stage *stage);

/* False: its preparation has begun. */
bool dbr_stage_is_open(const struct dbr_stage *stage);

uint32_t dbr_stage_count(const struct dbr_stage *stage);           /* of its pages */
uint32_t dbr_stage_count_committed(const struct dbr_stage *stage); /* pages below it */
bool dbr_stage_has(const struct dbr_stage *stage, uint32_t number);
/* The first page from `number` on that it has; 0: none. */
uint32_t dbr_stage_next(const struct dbr_stage *stage, uint32_t number);
/* The page as it is with the stage: the committed one, if the stage does not have it. */
int dbr_stage_read(struct dbr_stage *stage, uint32_t number, uint8_t out[DBR_PAGE_SIZE]);

#endif
