#include "pages/page_decoder.h"

bool dbr_page_change_read(struct dbr_page_change *out, struct dbr_reader *r,
                          uint32_t n_pages)
{
    uint64_t head = dbr_reader_uvarint(r);
    uint64_t number = head >> 1U;
    out->number = (uint32_t)number;
    out->is_whole = (head & 1U) != 0;
    out->checksum = dbr_reader_le32(r);
    out->delta = dbr_reader_bytes(r, dbr_reader_uvarint(r));
    return !r->bad && number != 0 && number <= n_pages;
}

bool dbr_page_decoder_build(uint8_t next[DBR_PAGE_SIZE], struct dbr_page_decoder *d,
                            const struct dbr_page_change *change)
{
    const uint8_t *old = change->is_whole ? NULL : dbr_page_decoder_old(d);
    struct dbr_page_near others = {0};
    for (; others.n < d->n_old && others.n < DBR_PAGE_NEAR; others.n++) {
        others.pages[others.n] = d->old[(d->n_old - 1 - others.n) % DBR_DECODER_PAGES];
    }
    return dbr_page_delta_decode(next, old, &others, change->delta) == 0 &&
           dbr_page_checksum(next, change->number) == change->checksum;
}
