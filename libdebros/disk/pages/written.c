#include "pages/written.h"

#include <string.h>

#include "base/reader.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "pages/stage.h"
#include "vfs/vfs_file.h"

#define FIRST_TRUNK 32  /* in page 1: be32. SQLite's file format, "The Freelist" */
#define FREED_FROM  32u /* pages: a smaller change keeps those that it has freed */

static int code_of(const struct dbr_written *written, int err, int code)
{
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(written->pages->side, err, code);
}

void dbr_written_init(struct dbr_written *written, struct dbr_pages *pages)
{
    *written = (struct dbr_written){.pages = pages};
    dbr_page_set_init(&written->set, pages->side);
}

void dbr_written_clear(struct dbr_written *written)
{
    dbr_page_set_clear(&written->set);
    if (written->stage != NULL) {
        dbr_stage_drop(written->stage, written->pages);
        written->stage = NULL;
    }
}

uint32_t dbr_written_count(const struct dbr_written *written)
{
    return written->stage != NULL ? dbr_stage_count(written->stage) : written->set.n;
}

static bool has(const struct dbr_written *written, uint32_t number)
{
    return written->stage != NULL ? dbr_stage_has(written->stage, number)
                                  : dbr_page_set_find(&written->set, number) != NULL;
}

/* ---- Pages ---- */

static int write_stage(struct dbr_written *written, uint32_t number, const void *data)
{
    return code_of(written, dbr_stage_write(written->stage, number, data),
                   SQLITE_IOERR_WRITE);
}

static int copy_set(struct dbr_written *written, struct dbr_page_set *set)
{
    uint8_t data[DBR_PAGE_SIZE];
    const struct dbr_set_page *page = NULL;
    int rc = SQLITE_OK;
    while (rc == SQLITE_OK && (page = dbr_page_set_next(set, page)) != NULL) {
        rc = dbr_page_set_read(set, page, data, 0, sizeof(data));
        rc = rc == SQLITE_OK ? write_stage(written, page->number, data) : rc;
    }
    return rc;
}

/* The proposal stays too: a rollback goes back to it. */
int dbr_written_stage(struct dbr_written *written)
{
    struct dbr_pages *pages = written->pages;
    struct dbr_proposal *below = dbr_proposals_find(pages, DBR_PROPOSAL_UNNUMBERED);
    int rc =
        code_of(written, dbr_stage_create(&written->stage, pages), SQLITE_IOERR_WRITE);
    rc = rc == SQLITE_OK && below != NULL ? copy_set(written, &below->pages) : rc;
    rc = rc == SQLITE_OK ? copy_set(written, &written->set) : rc;
    if (rc == SQLITE_OK) {
        dbr_page_set_clear(&written->set);
    } else if (written->stage != NULL) {
        dbr_stage_drop(written->stage, pages);
        written->stage = NULL;
    }
    return rc;
}

int dbr_written_write(struct dbr_written *written, uint32_t number, const void *data)
{
    if (written->limit != 0 && written->set.n_places >= written->limit &&
        dbr_stage_of(written->pages) == NULL) {
        int rc = dbr_written_stage(written);
        if (rc != SQLITE_OK) {
            return rc;
        }
    }
    return written->stage != NULL ? write_stage(written, number, data)
                                  : dbr_page_set_write(&written->set, number, data);
}

int dbr_written_read(struct dbr_written *written, uint32_t number, void *out, size_t from,
                     size_t len)
{
    uint8_t data[DBR_PAGE_SIZE];
    if (written->stage != NULL && dbr_stage_has(written->stage, number)) {
        int err = dbr_stage_read(written->stage, number, data);
        memcpy(out, data + from, err == 0 ? len : 0);
        return code_of(written, err, SQLITE_IOERR_READ);
    }
    const struct dbr_set_page *page = dbr_page_set_find(&written->set, number);
    return page == NULL
               ? dbr_pages_read(written->pages, DBR_PAGES_NEWEST, number, out, from, len)
               : dbr_page_set_read(&written->set, page, out, from, len);
}

int dbr_written_cut(struct dbr_written *written, uint32_t n_pages)
{
    dbr_page_set_cut(&written->set, n_pages);
    return written->stage == NULL
               ? SQLITE_OK
               : code_of(written, dbr_stage_cut(written->stage, n_pages),
                         SQLITE_IOERR_WRITE);
}

/* ---- The commit ---- */

static int remove_page(struct dbr_written *written, uint32_t number)
{
    if (written->stage == NULL) {
        dbr_page_set_remove(&written->set, number);
        return SQLITE_OK;
    }
    return code_of(written, dbr_stage_remove(written->stage, number), SQLITE_IOERR_WRITE);
}

/* Nobody reads a leaf of the freelist. SQLite does not write one either, except inside a
 * savepoint. New leaves are on the first trunks, which the transaction has written. */
static int remove_freed(struct dbr_written *written)
{
    uint8_t data[DBR_PAGE_SIZE] = {0};
    struct dbr_reader r;
    uint32_t n_before = 0;
    int rc = dbr_pages_count(written->pages, DBR_PAGES_NEWEST, &n_before);
    rc = rc == SQLITE_OK ? dbr_written_read(written, 1, data, FIRST_TRUNK, 4) : rc;
    dbr_reader_init(&r, dbr_bytes(data, 4));
    uint32_t trunk = dbr_reader_be32(&r);
    for (uint32_t left = dbr_written_count(written);
         rc == SQLITE_OK && left > 0 && trunk != 0 && has(written, trunk); left--) {
        rc = dbr_written_read(written, trunk, data, 0, sizeof(data));
        dbr_reader_init(&r, dbr_bytes(data, sizeof(data)));
        trunk = dbr_reader_be32(&r);
        for (uint32_t n = dbr_reader_be32(&r); rc == SQLITE_OK && n > 0 && !r.bad; n--) {
            uint32_t leaf = dbr_reader_be32(&r);
            rc = leaf > 1 && leaf <= n_before ? remove_page(written, leaf) : SQLITE_OK;
        }
    }
    return rc;
}

int dbr_written_propose(struct dbr_written *written, uint64_t index, uint32_t n_pages)
{
    if (dbr_proposals_commit_record_index(written->pages) == DBR_PROPOSAL_UNNUMBERED) {
        return SQLITE_MISUSE; /* only the commit record may come on top of a stage */
    }
    int rc = dbr_written_count(written) >= FREED_FROM ? remove_freed(written) : SQLITE_OK;
    if (rc != SQLITE_OK || written->stage == NULL) {
        return rc == SQLITE_OK
                   ? dbr_proposals_add(written->pages, index, &written->set, n_pages)
                   : rc;
    }
    if (index != DBR_PROPOSAL_UNNUMBERED) {
        return SQLITE_MISUSE;
    }
    dbr_proposals_add_stage(written->pages, n_pages);
    written->stage = NULL;
    return SQLITE_OK;
}
