#include "pages/proposals.h"

#include <sqlite3.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/stage.h"
#include "vfs/vfs_file.h"

static struct vfs_node *node_of(const struct dbr_pages *pages)
{
    return pages->wal.database->node;
}

/* ---- Adding ----------------------------------------------------------------------- */

static int merge(struct dbr_page_set *into, struct dbr_page_set *set)
{
    uint8_t data[DBR_PAGE_SIZE];
    int rc = SQLITE_OK;
    const struct dbr_set_page *page = NULL;
    while (rc == SQLITE_OK && (page = dbr_page_set_next(set, page)) != NULL) {
        rc = dbr_page_set_read(set, page, data, 0, sizeof(data));
        if (rc == SQLITE_OK) {
            rc = dbr_page_set_write(into, page->number, data);
        }
    }
    dbr_page_set_clear(set);
    return rc;
}

static struct dbr_proposal *create(struct dbr_pages *pages, uint64_t index,
                                   struct dbr_page_set *set)
{
    struct vfs_node *node = node_of(pages);
    struct dbr_proposal *p = dbr_calloc(1, sizeof(*p));
    if (p != NULL) {
        p->index = index;
        p->pages = *set;
        p->below = node->proposals;
        node->proposals = p;
        dbr_page_set_init(set, pages->side);
    }
    return p;
}

int dbr_proposals_add(struct dbr_pages *pages, uint64_t index, struct dbr_page_set *set,
                      uint32_t n_pages)
{
    DBR_FAILPOINT("db.proposals.add");
    struct dbr_proposal *top = node_of(pages)->proposals;
    uint32_t n_before = 0;
    dbr_assert(top == NULL || top->index <= index);
    int rc = dbr_pages_count(pages, DBR_PAGES_NEWEST, &n_before);
    if (rc == SQLITE_OK) {
        rc = dbr_page_set_fill(set, n_before + 1, n_pages);
    }
    if (rc != SQLITE_OK) {
        return rc;
    }
    if (top != NULL && top->index == index) {
        rc = merge(&top->pages, set);
        dbr_page_set_cut(&top->pages, n_pages);
    } else if ((top = create(pages, index, set)) == NULL) {
        return dbr_vfs_failure(pages->side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
    }
    top->n_pages = n_pages;
    return rc;
}

void dbr_proposals_add_stage(struct dbr_pages *pages, uint32_t n_pages)
{
    struct vfs_node *node = node_of(pages);
    (void)dbr_proposals_drop(pages, DBR_PROPOSAL_UNNUMBERED);
    dbr_assert(node->proposals == NULL && node->stage != NULL && node->stage_at == 0);
    node->stage_at = DBR_PROPOSAL_UNNUMBERED;
    node->stage_pages = n_pages;
}

uint64_t dbr_proposals_commit_record_index(const struct dbr_pages *pages)
{
    return node_of(pages)->stage_at;
}

bool dbr_proposals_exist(const struct dbr_pages *pages)
{
    return node_of(pages)->proposals != NULL;
}

void dbr_proposals_number(struct dbr_pages *pages, uint64_t index)
{
    struct dbr_proposal *top = node_of(pages)->proposals;
    if (node_of(pages)->stage_at == DBR_PROPOSAL_UNNUMBERED) {
        node_of(pages)->stage_at = index;
    }
    if (top != NULL) {
        dbr_assert(top->index == DBR_PROPOSAL_UNNUMBERED && top->below == NULL);
        top->index = index;
    }
}

struct dbr_proposal *dbr_proposals_find(const struct dbr_pages *pages, uint64_t index)
{
    struct dbr_proposal *p = node_of(pages)->proposals;
    while (p != NULL && p->index != index) {
        p = p->below;
    }
    return p;
}

/* ---- The end ---------------------------------------------------------------------- */

static void destroy(struct dbr_proposal *p)
{
    dbr_page_set_clear(&p->pages);
    dbr_free(p);
}

int dbr_proposals_commit(struct dbr_pages *pages, uint64_t index)
{
    DBR_FAILPOINT("db.proposals.commit");
    struct vfs_node *node = node_of(pages);
    struct dbr_proposal **at = &node->proposals;
    while (*at != NULL && (*at)->below != NULL) {
        at = &(*at)->below;
    }
    struct dbr_proposal *oldest = *at;
    dbr_assert(oldest != NULL && oldest->index == index);
    dbr_assert(node->stage_at == 0 || node->stage_at == index);
    int rc = dbr_pages_commit(pages, &oldest->pages, oldest->n_pages);
    if (rc != SQLITE_OK) {
        return rc;
    }
    node->has_sum = oldest->has_sum;
    node->sum = oldest->sum;
    *at = NULL;
    destroy(oldest);
    return SQLITE_OK;
}

bool dbr_proposals_drop(struct dbr_pages *pages, uint64_t from)
{
    struct vfs_node *node = node_of(pages);
    bool any = false;
    while (node->proposals != NULL && node->proposals->index >= from) {
        struct dbr_proposal *p = node->proposals;
        node->proposals = p->below;
        destroy(p);
        any = true;
    }
    bool is_proposed = any || node->stage_at == DBR_PROPOSAL_UNNUMBERED ||
                       node->incoming == NULL; /* else it is of incoming.h */
    if (node->stage_at != 0 && node->stage_at >= from && is_proposed) {
        node->stage_at = 0;
        any = true;
        if (dbr_stage_prepared(node->stage) == NULL) {
            dbr_stage_drop(node->stage, pages);
        }
    }
    return any;
}
