#include "pages/page_sum.h"

#include <sqlite3.h>

#include "pages/pages.h"
#include "pages/proposals.h"
#include "pages/stage.h"
#include "vfs/vfs_file.h"

uint64_t dbr_page_sum_of(uint32_t number, uint32_t checksum)
{
    uint64_t h = ((uint64_t)number << 32 | checksum) * 0x9e3779b97f4a7c15u;
    h = (h ^ h >> 32) * 0xd6e8feb86659fd93u;
    return h ^ h >> 32;
}

/* The factors are the inverses of those above, modulo 2^64. */
bool dbr_page_sum_solve(uint32_t number, uint64_t sum, uint32_t *checksum)
{
    uint64_t h = (sum ^ sum >> 32) * 0xcfee444d8b59a89bu;
    h = (h ^ h >> 32) * 0xf1de83e19937733du;
    *checksum = (uint32_t)h;
    return h >> 32 == number;
}

static int add_page(struct dbr_pages *pages, uint64_t index, uint32_t number,
                    uint64_t *sum)
{
    uint8_t data[DBR_PAGE_SIZE];
    int rc = dbr_pages_get(pages, index, number, data);
    *sum += dbr_page_sum_of(number, dbr_page_checksum(data, number));
    return rc;
}

static int count(struct dbr_pages *pages, struct vfs_node *node)
{
    uint32_t n_pages = 0;
    uint64_t sum = 0;
    int rc = dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages);
    for (uint32_t i = 1; rc == SQLITE_OK && i <= n_pages; i++) {
        rc = add_page(pages, DBR_PAGES_COMMITTED, i, &sum);
    }
    node->has_sum = rc == SQLITE_OK;
    node->sum = sum;
    return rc;
}

int dbr_page_sum(struct dbr_pages *pages, uint64_t index, uint64_t *out)
{
    struct vfs_node *node = pages->wal.database->node;
    const struct dbr_proposal *p = node->proposals;
    while (p != NULL && p->index >= index) {
        p = p->below;
    }
    if (p != NULL && p->has_sum) {
        *out = p->sum;
        return SQLITE_OK;
    }
    if (index != DBR_PAGES_COMMITTED && node->stage_at != 0) {
        *out = dbr_stage_prepared(node->stage)->sum;
        return SQLITE_OK;
    }
    int rc = node->has_sum ? SQLITE_OK : count(pages, node);
    *out = node->sum;
    return rc;
}

bool dbr_page_sum_get(const struct dbr_pages *pages, uint64_t *out)
{
    *out = pages->wal.database->node->sum;
    return pages->wal.database->node->has_sum;
}

void dbr_page_sum_set(struct dbr_pages *pages, uint64_t sum)
{
    pages->wal.database->node->has_sum = true;
    pages->wal.database->node->sum = sum;
}

int dbr_page_sum_cut(struct dbr_pages *pages, uint64_t index, uint32_t n_before,
                     uint32_t n_pages, uint64_t *sum)
{
    int rc = SQLITE_OK;
    for (uint32_t i = n_pages + 1; rc == SQLITE_OK && i <= n_before; i++) {
        uint64_t gone = 0;
        rc = add_page(pages, index, i, &gone);
        *sum -= gone;
    }
    return rc;
}
