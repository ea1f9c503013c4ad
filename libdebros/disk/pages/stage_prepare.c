/* A preparation reads all staged pages once. It chains the sums of the frames, puts them
 * into the index of the WAL, and counts the sum of the database. So the commit has
 * nothing to do for them. A start does the same, and compares the result with the
 * record. */
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "pages/internal.h"
#include "pages/page_sum.h"
#include "pages/pages.h"

static struct dbr_fs *fs_of(const struct dbr_pages *pages)
{
    return dbr_vfs_fs(pages->side->vfs);
}

static uint64_t sum_of(uint32_t number, const uint8_t *page)
{
    return dbr_page_sum_of(number, dbr_page_checksum(page, number));
}

static void begin_step(struct dbr_stage *stage, enum dbr_stage_step step, uint64_t at)
{
    stage->step = step;
    stage->at = at;
}

/* ---- The steps: each call does one page ---- */

static int fill(struct dbr_stage *stage)
{
    static const uint8_t empty[DBR_PAGE_SIZE];
    if (stage->at > stage->record.staged.n_pages) {
        begin_step(stage, DBR_STAGE_COMPACT, 1);
        return 0;
    }
    uint32_t number = (uint32_t)stage->at++;
    return dbr_stage_has(stage, number) ? 0 : dbr_stage_write(stage, number, empty);
}

static int compact(struct dbr_stage *stage)
{
    uint8_t frame[VFS_FRAME];
    uint32_t number = stage->free.len == 0 || stage->at > UINT32_MAX
                          ? 0
                          : dbr_page_map_next(&stage->places, (uint32_t)stage->at);
    if (number == 0) {
        begin_step(stage, DBR_STAGE_FRAMES, 1);
        return 0;
    }
    uint32_t from = dbr_page_map_get(&stage->places, number);
    uint32_t to = from;
    stage->at = (uint64_t)number + 1;
    while (to > stage->n_frames) {
        to = dbr_stage_take_free(stage);
    }
    if (to == from) {
        return 0;
    }
    dbr_assert(to != 0);
    (void)dbr_page_map_set(&stage->places, number, to);
    int err = dbr_tail_read_frame(&stage->tail, from, frame, &number);
    return err == 0 ? dbr_tail_write_frame(&stage->tail, to, frame, sizeof(frame)) : err;
}

/* Adds the committed page to the sum, or takes it away. */
static int count_committed(struct dbr_stage *stage, uint32_t number)
{
    uint8_t page[DBR_PAGE_SIZE];
    uint32_t checksum = dbr_tail_checksum(&stage->tail, number);
    int err = checksum == 0 ? dbr_tail_read_committed(&stage->tail, number, page) : 0;
    if (err == 0) {
        uint64_t sum =
            checksum == 0 ? sum_of(number, page) : dbr_page_sum_of(number, checksum);
        stage->sum += stage->has_sum ? -sum : sum;
    }
    return err;
}

/* Reads the frame at the next place, and gives it its final head. */
static int chain_frame(struct dbr_stage *stage, uint8_t frame[VFS_FRAME],
                       uint32_t *number, bool *is_same)
{
    uint8_t head[VFS_FRAME_HEAD];
    struct dbr_stage_record *record = &stage->record;
    int err = dbr_tail_read_frame(&stage->tail, (uint32_t)stage->at, frame, number);
    if (err != 0) {
        return err;
    }
    memcpy(head, frame, sizeof(head));
    dbr_tail_make_head(&stage->tail, frame, *number, 0, record->wal_sum);
    *is_same = memcmp(head, frame, sizeof(head)) == 0;
    record->sum_of_own += sum_of(*number, frame + VFS_FRAME_HEAD);
    return dbr_tail_index(&stage->tail, (uint32_t)stage->at, *number, frame);
}

static int prepare_frame(struct dbr_stage *stage)
{
    uint8_t frame[VFS_FRAME];
    uint32_t number = 0;
    bool is_same = false;
    if (stage->at > stage->n_frames) {
        begin_step(stage, DBR_STAGE_NEW, (uint64_t)stage->tail.floor + 1);
        return 0;
    }
    int err = chain_frame(stage, frame, &number, &is_same);
    uint32_t place = (uint32_t)stage->at++;
    if (err == 0 && dbr_page_map_get(&stage->places, number) != place) {
        err = DEBROS_EIO;
    }
    if (err == 0 && !is_same) {
        err = dbr_tail_write_frame(&stage->tail, place, frame, VFS_FRAME_HEAD);
    }
    bool replaces = stage->has_sum && number <= stage->n_before;
    return err == 0 && replaces ? count_committed(stage, number) : err;
}

static int count_new(struct dbr_stage *stage)
{
    uint8_t page[DBR_PAGE_SIZE];
    if (stage->at > stage->top) {
        uint64_t first_cut = (uint64_t)stage->record.staged.n_pages + 1;
        begin_step(stage, DBR_STAGE_COMMITTED, stage->has_sum ? first_cut : 1);
        return 0;
    }
    uint32_t number = (uint32_t)stage->at++;
    int err = dbr_tail_read_page(&stage->tail, number, page);
    stage->record.sum_of_own += err == 0 ? sum_of(number, page) : 0;
    return err == 0 ? dbr_tail_expect(&stage->tail, number, page) : err;
}

/* With the old sum: the pages that are cut. Without it: those that stay. */
static bool has_counted_all(const struct dbr_stage *stage)
{
    return stage->step == DBR_STAGE_COMMITTED &&
           (stage->at > stage->n_before ||
            (!stage->has_sum && stage->at > stage->record.staged.n_pages));
}

static int step(struct dbr_stage *stage)
{
    switch (stage->step) {
    case DBR_STAGE_FILL:
        return fill(stage);
    case DBR_STAGE_COMPACT:
        return compact(stage);
    case DBR_STAGE_FRAMES:
        return prepare_frame(stage);
    case DBR_STAGE_NEW:
        return count_new(stage);
    default:
        break;
    }
    uint32_t number = (uint32_t)stage->at++;
    return dbr_stage_has(stage, number) ? 0 : count_committed(stage, number);
}

/* ---- The preparation ---- */

static int begin_preparation(struct dbr_stage *stage, const struct dbr_staged *staged)
{
    dbr_assert(staged->n_pages > 0);
    int err = dbr_stage_begin(stage);
    err = err == 0 ? dbr_stage_cut(stage, staged->n_pages) : err;
    stage->record = (struct dbr_stage_record){.staged = *staged};
    memcpy(stage->record.wal_sum, stage->tail.base.frame_sum, sizeof(stage->wal_sum));
    stage->has_sum = stage->has_sum && !staged->is_image;
    stage->sum = stage->has_sum ? stage->sum : 0;
    begin_step(stage, DBR_STAGE_FILL, (uint64_t)stage->n_before + 1);
    return err;
}

static int end_preparation(struct dbr_stage *stage, bool has_sum)
{
    DBR_FAILPOINT("pages.stage.seal");
    struct dbr_tail *tail = &stage->tail;
    struct dbr_stage_record *record = &stage->record;
    struct dbr_staged *staged = &record->staged;
    if (has_sum && staged->sum != stage->sum + record->sum_of_own) {
        return DEBROS_EPROTO;
    }
    staged->sum = stage->sum + record->sum_of_own;
    staged->n_before = stage->n_before;
    staged->n_staged = staged->is_image ? staged->n_pages : dbr_stage_count(stage);
    record->floor = tail->floor;
    record->last = tail->base.last;
    record->n_frames = stage->n_frames;
    dbr_buf_finish(&stage->free);
    int err = dbr_tail_sync(tail);
    if (err == 0) {
        err = dbr_stage_record_write(dbr_vfs_fs(tail->side.vfs), tail->database.path,
                                     record);
    }
    atomic_store(&stage->is_prepared, err == 0);
    return err;
}

int dbr_stage_prepare(struct dbr_stage *stage, const struct dbr_staged *staged,
                      bool has_sum, size_t n_step)
{
    dbr_assert(dbr_stage_prepared(stage) == NULL && n_step > 0);
    int err =
        stage->step == DBR_STAGE_OPEN ? begin_preparation(stage, staged) : stage->failure;
    for (size_t i = 0; err == 0 && i < n_step && !has_counted_all(stage); i++) {
        err = step(stage);
    }
    err = err == 0 && has_counted_all(stage) ? end_preparation(stage, has_sum) : err;
    stage->failure = err == DEBROS_ENOTFOUND ? DEBROS_EIO : err;
    return stage->failure;
}

bool dbr_stage_is_open(const struct dbr_stage *stage)
{
    return stage->step == DBR_STAGE_OPEN;
}

/* ---- A start ---- */

static int find_frame(struct dbr_stage *stage)
{
    uint8_t frame[VFS_FRAME];
    uint32_t number = 0;
    bool is_same = false;
    int err = chain_frame(stage, frame, &number, &is_same);
    if (err == 0 && (!is_same || number == 0 || number > stage->tail.floor)) {
        return DEBROS_ENOTFOUND;
    }
    if (err == 0 && !dbr_page_map_set(&stage->places, number, (uint32_t)stage->at)) {
        return DEBROS_ENOMEM;
    }
    return err;
}

/* ENOTFOUND: the files do not have what the record says. */
static int find_pages(struct dbr_stage *stage, const struct dbr_stage_record *record)
{
    struct dbr_tail *tail = &stage->tail;
    uint32_t n_pages = record->staged.n_pages;
    int err = dbr_tail_find(tail, record->floor);
    if (err == 0 &&
        (tail->base.last != record->last || stage->n_before != record->staged.n_before)) {
        err = DEBROS_ENOTFOUND;
    }
    stage->n_frames = stage->n_places = record->n_frames;
    stage->top = n_pages > tail->floor ? n_pages : tail->floor;
    memcpy(stage->record.wal_sum, tail->base.frame_sum, sizeof(stage->wal_sum));
    for (stage->at = 1; err == 0 && stage->at <= stage->n_frames; stage->at++) {
        err = find_frame(stage);
    }
    begin_step(stage, DBR_STAGE_NEW, (uint64_t)tail->floor + 1);
    while (err == 0 && stage->step == DBR_STAGE_NEW) {
        err = count_new(stage);
    }
    bool is_same =
        stage->record.sum_of_own == record->sum_of_own &&
        memcmp(stage->record.wal_sum, record->wal_sum, sizeof(record->wal_sum)) == 0;
    return err == 0 && !is_same ? DEBROS_ENOTFOUND : err;
}

/* The commit that has made the database so short must be durable first. After an error,
 * the next checkpoint cuts the file. */
static void cut_leftovers(struct dbr_pages *pages)
{
    sqlite3_file *database = &pages->wal.database->base;
    sqlite3_file *wal = &pages->wal.file->base;
    uint64_t spare = dbr_pages_spare_bytes(pages);
    if (spare > 0 && wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL) == SQLITE_OK) {
        (void)database->pMethods->xTruncate(
            database, (sqlite3_int64)(pages->wal.database->size - spare));
    }
}

/* A blank file without an index waits for a repair. */
static bool follows(const struct dbr_staged *staged, uint64_t applied, uint32_t n_blank)
{
    bool is_first = staged->is_image && staged->n_before <= n_blank && applied != 0;
    return is_first ? applied <= staged->base : applied == staged->base;
}

int dbr_stage_recover(struct dbr_stage **out, struct dbr_pages *pages, uint64_t applied,
                      uint32_t n_blank)
{
    const char *path = pages->wal.database->path;
    struct dbr_stage_record record;
    struct dbr_stage *stage = NULL;
    *out = NULL;
    int err = dbr_stage_record_read(&record, fs_of(pages), path);
    bool is_next = err == 0 && record.staged.id.term != 0 &&
                   follows(&record.staged, applied, n_blank);
    err = err == 0 ? dbr_stage_create(&stage, pages) : err;
    err = err == 0 ? find_pages(stage, &record) : err;
    if (err == 0) {
        stage->record = record;
        atomic_store(&stage->is_prepared, true);
        *out = stage;
        return 0;
    }
    if (stage != NULL) {
        dbr_stage_destroy(stage);
    }
    if (err != DEBROS_ENOTFOUND) {
        return err;
    }
    cut_leftovers(pages);
    if (is_next) {
        return dbr_stage_record_set_lost(fs_of(pages), path);
    }
    dbr_stage_record_remove(fs_of(pages), path);
    return 0;
}
