/* What stage.c (its pages) and stage_prepare.c (the preparation and the start) share. */
#ifndef DBR_PAGES_INTERNAL_H
#define DBR_PAGES_INTERNAL_H

#include "pages/page_map.h"
#include "pages/stage.h"
#include "pages/stage_record.h"
#include "vfs/tail.h"

/* The steps of a preparation, in their order. */
enum dbr_stage_step {
    DBR_STAGE_OPEN,
    DBR_STAGE_FILL,     /* new pages that were not written */
    DBR_STAGE_COMPACT,  /* the last frames move to the free places */
    DBR_STAGE_FRAMES,   /* they get their sums, and go into the index */
    DBR_STAGE_NEW,      /* the pages in the database file are counted */
    DBR_STAGE_COMMITTED /* and those that stay, or go */
};

struct dbr_stage {
    struct dbr_tail tail;
    struct dbr_page_map places; /* of the pages up to the floor */
    uint32_t n_places;          /* also the free ones */
    struct dbr_buf free;        /* these: uint32_t each */
    uint32_t n_frames;          /* places that have a page */
    uint32_t top;               /* it has all pages above the floor, up to this one */
    uint32_t wal_sum[2];        /* of the last frame, unless one was written again */
    uint32_t n_before;          /* pages of the database, as committed, */
    bool has_sum;               /* and their sum */
    uint64_t sum;
    int failure; /* of a write or a preparation: all later ones fail too */
    /* The preparation. */
    enum dbr_stage_step step;
    uint64_t at; /* the next page or place of this step */
    struct dbr_stage_record record;
    atomic_bool is_prepared;
};

/* The first write or preparation does it. */
int dbr_stage_begin(struct dbr_stage *stage);
/* The last free place; 0: there is none. */
uint32_t dbr_stage_take_free(struct dbr_stage *stage);
/* The files stay as they are. */
void dbr_stage_destroy(struct dbr_stage *stage);

#endif
