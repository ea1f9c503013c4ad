#include "snapshot/receive_pages.h"

#include <inttypes.h>
#include <string.h>

#include "base/detail.h"
#include "pages/stage.h"
#include "snapshot/inbox.h"
#include "snapshot/internal.h"
#include "snapshot/legacy/receive.h"
#include "transfer/message.h"
#include "transfer/want.h"
#include "vfs/checks.h"
#include "vfs/vfs.h"

#define STAGED_PAGE  (DBR_PAGE_SIZE + 24U) /* bytes: a frame of the WAL */
#define SHORT_WANT   3U                    /* bytes of the want for a whole file */
#define FLUSH_SHARE  64U                   /* a flush counts as this part of a step */
#define STAGED_TENTH 9U /* a stage has at most so many tenths of the pages */

/* ---- The applier's part ---- */

struct dbr_snapshot_targets *dbr_snapshot_targets(struct dbr_snapshot_store *store)
{
    return &store->targets;
}

/* A database that has not changed since the last snapshot keeps what has come of it. */
static void inherit(struct dbr_snapshot_store *store, const struct dbr_descriptor *d,
                    size_t file, struct dbr_snapshot_target *target)
{
    const struct dbr_descriptor *last = &store->targets.descriptor;
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    size_t old = dbr_descriptor_find(last, d->files[file].name);
    if (old == last->n_files) {
        return;
    }
    target->must_be_whole = store->targets.files[old].must_be_whole;
    dbr_snapshot_file_in_file_path(from, last->id, old);
    dbr_snapshot_file_in_file_path(to, d->id, file);
    if (last->files[old].sum == d->files[file].sum && strcmp(from, to) != 0 &&
        !dbr_fs_is_missing(store->fs, from)) {
        (void)store->fs->ops->rename(store->fs, from, to);
    }
}

int dbr_snapshot_targets_begin(struct dbr_snapshot_store *store, debros_bytes descriptor)
{
    struct dbr_snapshot_targets *targets = &store->targets;
    struct dbr_descriptor d;
    int err = dbr_snapshot_file_decode(&d, descriptor);
    if (err != 0) {
        return err;
    }
    struct dbr_snapshot_target *files = dbr_calloc(d.n_files, sizeof(*files));
    if (files == NULL) {
        dbr_descriptor_finish(&d);
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < d.n_files; i++) {
        inherit(store, &d, i, &files[i]);
    }
    atomic_store(&targets->is_valid, false);
    atomic_store(&targets->is_durable, false);
    dbr_descriptor_finish(&targets->descriptor);
    dbr_free(targets->files);
    targets->descriptor = d;
    targets->files = files;
    return 0;
}

/* ---- Files ---- */

static uint32_t count_pages(const struct dbr_snapshot_store *store, size_t file)
{
    return (uint32_t)(store->targets.descriptor.files[file].size / DBR_PAGE_SIZE);
}

static int failed(struct dbr_snapshot_store *store, size_t file, int err,
                  debros_detail *detail)
{
    return dbr_detail_set(detail, err,
                          "%s/" DBR_DB_FOLDER ": the namespace %s of a snapshot: %s",
                          store->fs->root, store->targets.descriptor.files[file].name,
                          debros_strerror(err));
}

static int open_whole(struct dbr_snapshot_store *store, size_t file)
{
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_in_file_path(path, store->targets.descriptor.id, file);
    if (store->whole.file != NULL && strcmp(store->whole.path, path) == 0) {
        return 0;
    }
    dbr_whole_file_close(&store->whole);
    return dbr_whole_file_open(&store->whole, store->fs, path, count_pages(store, file),
                               store->config.bulk_sync);
}

/* NULL: the applier has dropped it. */
static struct dbr_stage *borrow(struct dbr_snapshot_store *store, size_t file)
{
    const struct dbr_descriptor *d = &store->targets.descriptor;
    return store->config.borrow_stage(store->config.data, d->files[file].name,
                                      dbr_snapshot_stage_id(d));
}

/* The applier has to choose the ways again. */
static int outdated(struct dbr_snapshot_store *store, debros_detail *detail)
{
    atomic_store(&store->targets.is_valid, false);
    return dbr_detail_set(detail, DEBROS_EAGAIN,
                          "the databases have changed while a snapshot was received");
}

/* The applier drops the stage, and keeps the others. */
static int give_up_stage(struct dbr_snapshot_store *store, size_t file, const char *why,
                         debros_detail *detail)
{
    store->targets.files[file].must_be_whole = true;
    return dbr_detail_set(detail, DEBROS_EAGAIN,
                          "the namespace %s %s: all its pages are fetched",
                          store->targets.descriptor.files[file].name, why);
}

static bool uses_old_file(const struct dbr_snapshot_target *target)
{
    return target->way == DBR_SNAPSHOT_WHOLE && target->since != 0;
}

static bool is_damage(int err)
{
    return err == DEBROS_EIO && dbr_checks_met() != NULL;
}

/* ---- WANT ---- */

/* The installation takes each file that is there for a new database. */
static int look_at_file(struct dbr_snapshot_store *store, size_t file)
{
    struct dbr_snapshot_target *target = &store->targets.files[file];
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_in_file_path(path, store->targets.descriptor.id, file);
    if (target->way != DBR_SNAPSHOT_WHOLE) {
        return dbr_fs_remove_if_there(fs, path);
    }
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, path, NULL);
    if (err != 0) {
        return err;
    }
    bool is_new = target->last == 0;
    target->last = 0;
    err = exists ? open_whole(store, file) : 0;
    err = exists && err == 0 ? dbr_whole_file_resume(&store->whole, &target->last) : err;
    target->is_resumed = target->is_resumed || (is_new && target->last > 0);
    target->is_durable = false;
    target->is_whole = err == 0 && target->last == count_pages(store, file);
    return err;
}

static int make_want(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_snapshot_targets *targets = &store->targets;
    size_t n_files = targets->descriptor.n_files;
    uint32_t next_file = 0;
    dbr_snapshot_receive_finish(store);
    dbr_whole_file_close(&store->whole);
    atomic_store(&targets->is_durable, false);
    int err = dbr_snapshot_inbox_claim(store, targets->descriptor.id,
                                       dbr_bytes(job->data.data, job->data.len));
    job->data.len = 0;
    for (uint32_t i = 0; i < n_files; i++) {
        struct dbr_snapshot_target *target = &targets->files[i];
        err = err == 0 ? look_at_file(store, i) : err;
        if (err != 0) {
            return failed(store, i, err, &job->detail);
        }
        target->n_left = 0;
        target->is_wanted = target->way != DBR_SNAPSHOT_SAME && !target->is_whole;
        if (target->is_wanted) {
            /* With very many namespaces, the last ones get all their pages. */
            if (job->data.len + DBR_WANT_MAX_SIZE + (n_files - i) * SHORT_WANT >
                DBR_TRANSFER_CHUNK) {
                target->since = target->last = 0;
            }
            const struct dbr_want want = {i, target->since, target->last};
            dbr_want_encode(&job->data, &want, next_file);
            next_file = i + 1;
        }
    }
    return job->data.failed ? DEBROS_ENOMEM : 0;
}

/* ---- ROOM ---- */

static int check_room(struct dbr_snapshot_store *store, struct dbr_bulk_job *job,
                      bool is_short)
{
    uint64_t rest = 0;
    for (size_t i = 0; i < store->targets.descriptor.n_files; i++) {
        const struct dbr_snapshot_target *target = &store->targets.files[i];
        uint64_t n = uses_old_file(target) && !target->is_durable ? count_pages(store, i)
                                                                  : target->n_left;
        rest += n * (target->way == DBR_SNAPSHOT_WHOLE ? DBR_PAGE_SIZE : STAGED_PAGE);
    }
    return is_short || (rest > 0 && !dbr_vfs_has_room(store->config.vfs, rest))
               ? dbr_snapshot_inbox_lack_room(store, rest, job)
               : 0;
}

/* A stage of almost all pages needs more room than a new file, and a checkpoint too. */
static int take_plan(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_reader counts;
    uint64_t total = 0;
    int again = 0;
    dbr_reader_init(&counts, dbr_bytes(job->data.data, job->data.len));
    for (size_t i = 0; !counts.bad && i < store->targets.descriptor.n_files; i++) {
        struct dbr_snapshot_target *target = &store->targets.files[i];
        uint64_t most = count_pages(store, i) - target->last;
        uint64_t count = target->is_wanted ? dbr_reader_uvarint(&counts) : 0;
        if (!target->is_wanted) {
            continue;
        }
        if (count > most || (target->since == 0 && count != most)) {
            dbr_reader_fail(&counts);
        } else if (target->way == DBR_SNAPSHOT_STAGED && target->last == 0 &&
                   (count == 0 || count * 10 > most * STAGED_TENTH)) {
            again = give_up_stage(store, i, "may have changed everywhere", &job->detail);
        }
        target->n_left = (uint32_t)count;
        target->is_whole = count == 0;
        total += count * DBR_TRANSFER_RECORD;
    }
    if (counts.bad || dbr_reader_left(&counts) > 0 || total != job->offset) {
        atomic_store(&store->targets.is_valid, false);
        return dbr_detail_set(&job->detail, DEBROS_EPROTO,
                              "the plan of a snapshot does not fit its files");
    }
    return again != 0 ? again : check_room(store, job, false);
}

/* ---- WRITE_PAGES ---- */

static int write_page(struct dbr_snapshot_store *store, size_t file, uint32_t number,
                      const uint8_t *page, debros_detail *detail)
{
    int err = 0;
    if (store->targets.files[file].way == DBR_SNAPSHOT_WHOLE) {
        err = open_whole(store, file);
        err = err == 0 ? dbr_whole_file_write(&store->whole, number, page) : err;
    } else {
        struct dbr_stage *stage = borrow(store, file);
        if (stage == NULL) {
            return outdated(store, detail);
        }
        err = dbr_stage_write(stage, number, page);
        store->config.give_back_stage(store->config.data, stage);
        if (is_damage(err)) {
            return give_up_stage(store, file, "is damaged", detail);
        }
    }
    return err == 0 ? 0 : failed(store, file, err, detail);
}

static bool is_expected(const struct dbr_snapshot_store *store, size_t file,
                        uint32_t number)
{
    if (file >= store->targets.descriptor.n_files) {
        return false;
    }
    const struct dbr_snapshot_target *target = &store->targets.files[file];
    return target->n_left > 0 && number > target->last &&
           number <= count_pages(store, file) &&
           (target->since != 0 || number == target->last + 1);
}

static int write_pages(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(job->data.data, job->data.len));
    while (dbr_reader_left(&r) > 0) {
        uint32_t file = dbr_reader_le32(&r);
        uint32_t number = dbr_reader_le32(&r);
        debros_bytes page = dbr_reader_bytes(&r, DBR_PAGE_SIZE);
        if (r.bad || !is_expected(store, file, number) ||
            !dbr_page_ok(page.data, number)) {
            return dbr_detail_set(&job->detail, DEBROS_EPROTO,
                                  "page %" PRIu32 " of file %" PRIu32
                                  " of a snapshot is not that of the plan",
                                  number, file);
        }
        int err = write_page(store, file, number, page.data, &job->detail);
        if (err != 0) {
            return err;
        }
        struct dbr_snapshot_target *target = &store->targets.files[file];
        target->last = number;
        target->is_whole = --target->n_left == 0;
    }
    return 0;
}

/* ---- PREPARE ---- */

static int prepare_stage(struct dbr_snapshot_store *store, size_t file,
                         debros_detail *detail)
{
    const struct dbr_descriptor *d = &store->targets.descriptor;
    struct dbr_snapshot_target *target = &store->targets.files[file];
    struct dbr_staged staged = {.id = dbr_snapshot_stage_id(d),
                                .base = target->since,
                                .n_pages = count_pages(store, file),
                                .sum = d->files[file].sum};
    memcpy(staged.ns, d->files[file].name, sizeof(staged.ns));
    struct dbr_stage *stage = borrow(store, file);
    if (stage == NULL) {
        return outdated(store, detail);
    }
    int err = dbr_stage_prepare(stage, &staged, true,
                                store->config.bulk_step / DBR_PAGE_SIZE + 1);
    target->is_durable = err == 0 && dbr_stage_prepared(stage) != NULL;
    store->config.give_back_stage(store->config.data, stage);
    err = is_damage(err) ? DEBROS_EPROTO : err;
    target->must_be_whole = err == DEBROS_EPROTO;
    return err == 0 || err == DEBROS_EPROTO ? 0 : failed(store, file, err, detail);
}

static int check_whole(struct dbr_snapshot_store *store, size_t file,
                       debros_detail *detail)
{
    const struct dbr_descriptor_file *described = &store->targets.descriptor.files[file];
    struct dbr_snapshot_target *target = &store->targets.files[file];
    struct dbr_whole_file *whole = &store->whole;
    uint8_t *buffer = dbr_snapshot_buffer(store);
    int err = buffer == NULL ? DEBROS_ENOMEM : open_whole(store, file);
    char old[DBR_PATH_MAX];
    dbr_namespace_path(old, described->name);
    if (err == 0) {
        err = dbr_whole_file_check(whole, uses_old_file(target) ? old : NULL, buffer,
                                   DBR_SNAPSHOT_BUFFER);
    }
    if (err == 0 && whole->n_checked == whole->n_pages) {
        target->is_durable = whole->sum == described->sum;
        if (whole->sum != described->sum) {
            err = store->fs->ops->truncate(store->fs, whole->file, 0);
            err = err == 0 ? DEBROS_EPROTO : err;
        }
    }
    if (err == DEBROS_EPROTO && uses_old_file(target)) {
        target->since = 0;
        err = store->fs->ops->truncate(store->fs, whole->file, 0);
        return err == 0 ? give_up_stage(store, file, "has more damage", detail)
                        : failed(store, file, err, detail);
    }
    if (err == DEBROS_EPROTO && target->is_resumed) { /* that is nobody's fault */
        target->is_resumed = target->is_whole = false;
        return 0;
    }
    if (err == DEBROS_EPROTO) {
        return dbr_detail_set(detail, err,
                              "the file of namespace %s in a received snapshot is "
                              "damaged: it is fetched once more",
                              described->name);
    }
    return err == 0 ? 0 : failed(store, file, err, detail);
}

static int prepare(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_snapshot_targets *targets = &store->targets;
    size_t step = store->config.bulk_step;
    size_t spent = 0;
    int again = 0;
    for (size_t i = 0; i < targets->descriptor.n_files; i++) {
        struct dbr_snapshot_target *target = &targets->files[i];
        bool is_staged = target->way == DBR_SNAPSHOT_STAGED;
        while (target->way != DBR_SNAPSHOT_SAME && !target->is_durable) {
            if (is_staged && target->must_be_whole) { /* the others are checked too */
                again =
                    give_up_stage(store, i, "differs from the leader's", &job->detail);
                break;
            }
            if (!target->is_whole) {
                again = again != 0
                            ? again
                            : dbr_detail_set(&job->detail, DEBROS_EAGAIN,
                                             "a crash has torn files of a snapshot: "
                                             "their ends are fetched again");
                break;
            }
            if (spent >= step) {
                return 0;
            }
            int err = is_staged ? prepare_stage(store, i, &job->detail)
                                : check_whole(store, i, &job->detail);
            if (err != 0) {
                return err;
            }
            spent += is_staged ? step : DBR_SNAPSHOT_BUFFER + step / FLUSH_SHARE;
        }
    }
    dbr_whole_file_close(&store->whole);
    if (again != 0) {
        return again;
    }
    /* The names of the files, too, before the log says that they are here. */
    int err = store->fs->ops->sync_dir(store->fs, DBR_DB_FOLDER);
    job->done = err == 0;
    atomic_store(&targets->is_durable, job->done);
    return err == 0 ? 0 : failed(store, 0, err, &job->detail);
}

/* ---- Jobs ---- */

static int run(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    if (job->type == DBR_BULK_WANT) {
        store->has_failed = false;
    }
    if (store->has_failed) {
        return dbr_detail_set(&job->detail, DEBROS_ECANCELED,
                              "an earlier part of the snapshot has failed");
    }
    if (!atomic_load(&store->targets.is_valid)) {
        return outdated(store, &job->detail);
    }
    return job->type == DBR_BULK_WANT          ? make_want(store, job)
           : job->type == DBR_BULK_ROOM        ? take_plan(store, job)
           : job->type == DBR_BULK_WRITE_PAGES ? write_pages(store, job)
                                               : prepare(store, job);
}

void dbr_snapshot_receive_pages(struct dbr_snapshot_store *store,
                                struct dbr_bulk_job *job)
{
    job->status = run(store, job);
    store->has_failed = job->status != 0;
    if (job->status == DEBROS_ENOSPC && job->missing == 0) {
        (void)check_room(store, job, true);
    }
    /* After an error, a stage is good only for a drop. Files go on where they are. */
    if (job->status != 0 && job->status != DEBROS_EAGAIN &&
        job->status != DEBROS_ECANCELED) {
        atomic_store(&store->targets.is_valid, false);
    }
}

void dbr_snapshot_targets_end(struct dbr_snapshot_store *store)
{
    atomic_store(&store->targets.is_valid, false);
    for (size_t i = 0; i < store->targets.descriptor.n_files; i++) {
        store->targets.files[i].must_be_whole = false;
    }
}

void dbr_snapshot_receive_pages_pause(struct dbr_snapshot_store *store)
{
    dbr_whole_file_close(&store->whole);
}

void dbr_snapshot_receive_pages_finish(struct dbr_snapshot_store *store)
{
    dbr_whole_file_close(&store->whole);
    dbr_descriptor_finish(&store->targets.descriptor);
    dbr_free(store->targets.files);
    store->targets.files = NULL;
}
