/* The jobs of the bulk thread on a stage. */
#include <string.h>

#include "base/detail.h"
#include "base/reader.h"
#include "pages/page_delta.h"
#include "store/internal.h"
#include "store/staging/stages.h"

#define READ_MAX 4096u /* pages of one job */

_Static_assert(DBR_STAGED_ITEM == 4 + DBR_PAGE_SIZE, "a number and a page");

/* 0: there is none. */
static uint32_t next_page(const struct dbr_stage *stage, uint64_t from)
{
    const struct dbr_staged *staged = dbr_stage_prepared(stage);
    uint32_t number = from > 0 ? (uint32_t)from : 1;
    return from > staged->n_pages ? 0
           : staged->is_image     ? number
                                  : dbr_stage_next(stage, number);
}

static int read_pages(struct dbr_stage *stage, struct dbr_bulk_job *job)
{
    if (dbr_stage_prepared(stage) == NULL) {
        return DEBROS_ENOTFOUND;
    }
    size_t max = job->len < READ_MAX ? job->len : READ_MAX;
    uint32_t number = next_page(stage, job->offset);
    dbr_buf_clear(&job->data);
    int err = dbr_buf_reserve(&job->data, max * DBR_STAGED_ITEM + 1) == NULL
                  ? DEBROS_ENOMEM
                  : 0;
    for (size_t i = 0; err == 0 && i < max && number != 0; i++) {
        dbr_buf_le32(&job->data, number);
        err = dbr_stage_read(stage, number, dbr_buf_extend(&job->data, DBR_PAGE_SIZE));
        job->offset = (uint64_t)number + 1;
        number = next_page(stage, job->offset);
    }
    job->done = err == 0 && number == 0;
    return err;
}

/* Most pages of an image are often here already. These take no room. */
static bool is_here(struct dbr_stage *stage, uint32_t number, const uint8_t *page)
{
    uint8_t old[DBR_PAGE_SIZE];
    return number <= dbr_stage_count_committed(stage) &&
           dbr_stage_read(stage, number, old) == 0 &&
           memcmp(old, page, DBR_PAGE_BODY) == 0;
}

static int write_pages(struct dbr_stage *stage, const struct dbr_staged *staged,
                       const struct dbr_bulk_job *job)
{
    struct dbr_reader r;
    int err = job->data.len % DBR_STAGED_ITEM == 0 && dbr_stage_is_open(stage)
                  ? 0
                  : DEBROS_EPROTO;
    dbr_reader_init(&r, dbr_bytes(job->data.data, job->data.len));
    while (err == 0 && dbr_reader_left(&r) > 0) {
        uint32_t number = dbr_reader_le32(&r);
        const uint8_t *page = dbr_reader_bytes(&r, DBR_PAGE_SIZE).data;
        if (page == NULL || number == 0 || number > staged->n_pages) {
            err = DEBROS_EPROTO;
        } else if (!staged->is_image || !is_here(stage, number, page)) {
            err = dbr_stage_write(stage, number, page);
        }
    }
    return err;
}

static int run(struct dbr_store *store, struct dbr_stage *stage, struct dbr_bulk_job *job)
{
    if (job->type == DBR_BULK_READ_STAGED) {
        return read_pages(stage, job);
    }
    if (job->type == DBR_BULK_WRITE_STAGED) {
        return write_pages(stage, &job->staged, job);
    }
    int err = dbr_stage_prepared(stage) != NULL
                  ? 0
                  : dbr_stage_prepare(stage, &job->staged, true,
                                      store->config.bulk_step / DBR_PAGE_SIZE + 1);
    job->done = dbr_stage_prepared(stage) != NULL;
    return err;
}

bool dbr_stages_bulk(struct dbr_store *store, struct dbr_bulk_job *job)
{
    if (job->type != DBR_BULK_READ_STAGED && job->type != DBR_BULK_WRITE_STAGED &&
        job->type != DBR_BULK_PREPARE_STAGED) {
        return false;
    }
    struct dbr_stage *stage = dbr_stages_borrow(store, job->staged.ns, job->staged.id);
    job->done = false;
    job->detail.text[0] = '\0';
    job->status = stage != NULL ? run(store, stage, job) : DEBROS_ENOTFOUND;
    if (stage != NULL) {
        dbr_stages_give_back(store, stage);
    }
    if (dbr_fault_met(job->status) != NULL) {
        char words[DBR_VFS_DAMAGE];
        job->status = dbr_detail_set(
            &job->detail,
            job->type == DBR_BULK_READ_STAGED ? DEBROS_ENOTFOUND : DEBROS_EPROTO, "%s/%s",
            store->fs->root, dbr_vfs_damage(store->vfs, words));
    } else if (job->status != 0) {
        (void)dbr_detail_set(&job->detail, job->status, "%s/%s/%s.db: staged pages: %s",
                             store->fs->root, DBR_DB_FOLDER, job->staged.ns,
                             job->status == DEBROS_EPROTO
                                 ? "they are not those of the leader"
                                 : debros_strerror(job->status));
    }
    return true;
}
