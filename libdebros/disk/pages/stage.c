#include "pages/stage.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "pages/internal.h"
#include "pages/page_set.h"
#include "pages/pages.h"

static struct dbr_fs *fs_of(const struct dbr_stage *stage)
{
    return dbr_vfs_fs(stage->tail.side.vfs);
}

/* What is behind SQLite's code. */
static int error_of(const struct dbr_pages *pages, int rc)
{
    int err = rc == SQLITE_OK ? 0 : dbr_vfs_error(pages->side->vfs, false);
    return rc == SQLITE_OK || err != 0 ? err : DEBROS_EIO;
}

/* ---- Life ---- */

int dbr_stage_create(struct dbr_stage **out, struct dbr_pages *pages)
{
    struct vfs_node *node = pages->wal.database->node;
    uint32_t n_before = 0;
    dbr_assert(node->stage == NULL);
    int rc = dbr_wal_count_pages(&pages->wal, &n_before);
    struct dbr_stage *stage = rc == SQLITE_OK ? dbr_calloc(1, sizeof(*stage)) : NULL;
    if (stage == NULL) {
        return rc == SQLITE_OK ? DEBROS_ENOMEM : error_of(pages, rc);
    }
    int err = dbr_tail_open(&stage->tail, &pages->wal);
    if (err != 0) {
        dbr_tail_close(&stage->tail);
        dbr_free(stage);
        return err;
    }
    stage->n_before = n_before;
    stage->has_sum = node->has_sum;
    stage->sum = node->sum;
    *out = node->stage = stage;
    return 0;
}

int dbr_stage_begin(struct dbr_stage *stage)
{
    struct dbr_tail *tail = &stage->tail;
    if (tail->is_begun || stage->failure != 0) {
        return stage->failure;
    }
    stage->failure = dbr_tail_begin(tail, stage->n_before);
    stage->top = tail->floor;
    memcpy(stage->wal_sum, tail->base.frame_sum, sizeof(stage->wal_sum));
    return stage->failure;
}

void dbr_stage_destroy(struct dbr_stage *stage)
{
    struct vfs_node *node = stage->tail.database.node;
    dbr_assert(node->stage == stage);
    node->stage = NULL;
    node->stage_at = 0;
    dbr_tail_close(&stage->tail);
    dbr_page_map_finish(&stage->places);
    dbr_buf_finish(&stage->free);
    dbr_free(stage);
}

void dbr_stage_drop(struct dbr_stage *stage, struct dbr_pages *pages)
{
    DBR_FAILPOINT("pages.stage.drop");
    dbr_assert(stage != NULL && dbr_stage_of(pages) == stage);
    if (stage->step != DBR_STAGE_OPEN) {
        dbr_stage_record_remove(fs_of(stage), stage->tail.database.path);
    }
    dbr_tail_cut(&stage->tail);
    dbr_stage_destroy(stage);
}

void dbr_stage_close(struct dbr_stage *stage, struct dbr_pages *pages)
{
    if (dbr_stage_prepared(stage) != NULL) {
        dbr_stage_destroy(stage);
    } else {
        dbr_stage_drop(stage, pages);
    }
}

struct dbr_stage *dbr_stage_of(const struct dbr_pages *pages)
{
    return pages->wal.database->node->stage;
}

const struct dbr_staged *dbr_stage_prepared(const struct dbr_stage *stage)
{
    return atomic_load(&stage->is_prepared) ? &stage->record.staged : NULL;
}

/* ---- Writing ---- */

uint32_t dbr_stage_take_free(struct dbr_stage *stage)
{
    uint32_t place = 0;
    if (stage->free.len > 0) {
        stage->free.len -= sizeof(place);
        memcpy(&place, stage->free.data + stage->free.len, sizeof(place));
    }
    return place;
}

/* A frame at the end gets its final sum at once. Then the preparation need not write
 * it. */
static int write_frame(struct dbr_stage *stage, uint32_t number, const uint8_t *page)
{
    uint8_t frame[VFS_FRAME];
    uint32_t unused[2] = {0};
    uint32_t *sum = unused;
    uint32_t place = dbr_page_map_get(&stage->places, number);
    if (place == 0) {
        place = dbr_stage_take_free(stage);
        sum = place == 0 ? stage->wal_sum : unused;
        place = place == 0 ? ++stage->n_places : place;
        if (!dbr_page_map_set(&stage->places, number, place)) {
            return DEBROS_ENOMEM;
        }
        stage->n_frames++;
    }
    memcpy(frame + VFS_FRAME_HEAD, page, DBR_PAGE_SIZE);
    dbr_tail_make_frame(&stage->tail, frame, number, 0, sum);
    return dbr_tail_write_frame(&stage->tail, place, frame, sizeof(frame));
}

int dbr_stage_write(struct dbr_stage *stage, uint32_t number,
                    const uint8_t page[DBR_PAGE_SIZE])
{
    dbr_assert(number > 0 && stage->step <= DBR_STAGE_FILL);
    int err = dbr_stage_begin(stage);
    if (err == 0 && number <= stage->tail.floor) {
        err = write_frame(stage, number, page);
    } else if (err == 0) {
        err = dbr_tail_write_page(&stage->tail, stage->top + 1, number, page);
        stage->top = err == 0 && number > stage->top ? number : stage->top;
    }
    stage->failure = err;
    return err;
}

static int remove_frame(struct dbr_stage *stage, uint32_t number)
{
    uint32_t place = dbr_page_map_get(&stage->places, number);
    if (place != 0) {
        dbr_buf_add(&stage->free, &place, sizeof(place));
        (void)dbr_page_map_set(&stage->places, number, 0);
        stage->n_frames--;
    }
    stage->failure = stage->free.failed ? DEBROS_ENOMEM : stage->failure;
    return stage->failure;
}

int dbr_stage_remove(struct dbr_stage *stage, uint32_t number)
{
    return number <= stage->n_before ? remove_frame(stage, number) : 0;
}

int dbr_stage_cut(struct dbr_stage *stage, uint32_t n_pages)
{
    uint32_t top = n_pages > stage->tail.floor ? n_pages : stage->tail.floor;
    uint32_t number = n_pages;
    int err = 0;
    stage->top = top < stage->top ? top : stage->top;
    while (err == 0 && number < UINT32_MAX &&
           (number = dbr_page_map_next(&stage->places, number + 1)) != 0) {
        err = remove_frame(stage, number);
    }
    return err;
}

/* ---- Reading ---- */

uint32_t dbr_stage_count(const struct dbr_stage *stage)
{
    return stage->n_frames + (stage->top - stage->tail.floor);
}

uint32_t dbr_stage_count_committed(const struct dbr_stage *stage)
{
    return stage->n_before;
}

bool dbr_stage_has(const struct dbr_stage *stage, uint32_t number)
{
    return number > stage->tail.floor ? number <= stage->top
                                      : dbr_page_map_get(&stage->places, number) != 0;
}

uint32_t dbr_stage_next(const struct dbr_stage *stage, uint32_t number)
{
    uint32_t next = dbr_page_map_next(&stage->places, number);
    uint32_t first_new = number > stage->tail.floor ? number : stage->tail.floor + 1;
    return next != 0 ? next : first_new <= stage->top ? first_new : 0;
}

static int read_frame(struct dbr_stage *stage, uint32_t number, uint8_t *out)
{
    uint8_t frame[VFS_FRAME] = {0};
    uint32_t found = 0;
    int err = dbr_tail_read_frame(&stage->tail, dbr_page_map_get(&stage->places, number),
                                  frame, &found);
    memcpy(out, frame + VFS_FRAME_HEAD, DBR_PAGE_SIZE);
    return err == 0 && found != number ? DEBROS_EIO : err;
}

int dbr_stage_read(struct dbr_stage *stage, uint32_t number, uint8_t out[DBR_PAGE_SIZE])
{
    struct dbr_tail *tail = &stage->tail;
    /* Until it has begun, a move may change the files. */
    int err = dbr_stage_begin(stage);
    if (err == 0 && !dbr_stage_has(stage, number)) {
        err = dbr_tail_read_committed(tail, number, out);
    } else if (err == 0) {
        err = number > tail->floor ? dbr_tail_read_page(tail, number, out)
                                   : read_frame(stage, number, out);
    }
    if (err == 0) {
        dbr_page_unguard(out, DBR_PAGE_SIZE);
    }
    return err == DEBROS_ENOTFOUND ? DEBROS_EIO : err;
}

/* ---- The commit ---- */

/* The frame that waits gets the mark of the commit if no other one follows. */
static int append_all(struct dbr_stage *stage, struct dbr_pages *pages,
                      struct dbr_page_set *set, uint32_t n_pages, struct dbr_wal_end *end)
{
    uint8_t frame[VFS_FRAME];
    uint8_t *data = frame + VFS_FRAME_HEAD;
    const struct dbr_set_page *page = NULL;
    uint32_t waits = 0;
    int err = 0;
    while (err == 0 && set != NULL && (page = dbr_page_set_next(set, page)) != NULL) {
        if (page->number > n_pages) {
            continue;
        }
        err = waits != 0 ? dbr_tail_append(&stage->tail, end, frame, waits, 0) : 0;
        if (err == 0) {
            err = error_of(pages, dbr_page_set_read(set, page, data, 0, DBR_PAGE_SIZE));
        }
        waits = page->number;
    }
    if (err == 0 && waits == 0) {
        waits = 1;
        err = dbr_stage_read(stage, waits, data);
    }
    return err == 0 ? dbr_tail_append(&stage->tail, end, frame, waits, n_pages) : err;
}

int dbr_stage_commit(struct dbr_stage *stage, struct dbr_pages *pages,
                     struct dbr_page_set *set, uint32_t n_pages)
{
    DBR_FAILPOINT("pages.stage.commit");
    dbr_assert(dbr_stage_prepared(stage) != NULL && dbr_stage_of(pages) == stage);
    struct dbr_wal_end end = stage->tail.base;
    end.last += stage->n_frames;
    memcpy(end.frame_sum, stage->record.wal_sum, sizeof(end.frame_sum));
    int err = append_all(stage, pages, set, n_pages, &end);
    err = err == 0 ? dbr_tail_commit(&stage->tail, &pages->wal, &end) : err;
    if (err == 0) {
        dbr_wal_show(&pages->wal);
        pages->wal.database->node->has_sum = false;
        if (pages->frames != NULL) {
            *pages->frames = (int)end.last;
        }
        dbr_stage_record_remove(fs_of(stage), stage->tail.database.path);
        dbr_stage_destroy(stage);
    }
    return err;
}
