/* Reads what page_encoder.h writes, and builds the new pages. */
#ifndef DBR_PAGES_PAGE_DECODER_H
#define DBR_PAGES_PAGE_DECODER_H

#include "base/reader.h"
#include "pages/page_delta.h"

#define DBR_DECODER_PAGES (DBR_PAGE_NEAR + 1)

struct dbr_page_change {
    uint32_t number;
    uint32_t checksum; /* of the new page */
    bool is_whole;
    debros_bytes delta;
};

/* The last pages of an entry, as they were before it. */
struct dbr_page_decoder {
    uint8_t old[DBR_DECODER_PAGES][DBR_PAGE_SIZE];
    size_t n_old;
};

/* False: it is malformed, or its page is behind `n_pages`. */
bool dbr_page_change_read(struct dbr_page_change *out, struct dbr_reader *r,
                          uint32_t n_pages);

/* For each entry. */
static inline void dbr_page_decoder_begin(struct dbr_page_decoder *d)
{
    d->n_old = 0;
}

/* The caller puts the old page here, unless the change is whole. */
static inline uint8_t *dbr_page_decoder_old(struct dbr_page_decoder *d)
{
    return d->old[d->n_old % DBR_DECODER_PAGES];
}

/* Fills all but the reserved bytes. False: the change does not give its checksum. */
bool dbr_page_decoder_build(uint8_t next[DBR_PAGE_SIZE], struct dbr_page_decoder *d,
                            const struct dbr_page_change *change);

/* Until this call, the same change can be built again. */
static inline void dbr_page_decoder_advance(struct dbr_page_decoder *d,
                                            const struct dbr_page_change *change)
{
    d->n_old += !change->is_whole;
}

#endif
