#include "store/repair/jobs.h"

#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "store/internal.h"
#include "transfer/want.h"
#include "vfs/repair.h"

#define GOOD_RUN 16U  /* pages that end the search beside a damaged one */
#define LOOK_MS  900U /* a little less than the time between two idle jobs */
#define PER_LOOK 2U   /* databases; a store can have thousands */

/* The first one behind `name`. The applier opens an idle one before its repair. */
static struct dbr_namespace *find_damaged(struct dbr_store *store, const char *name)
{
    struct dbr_namespace *found = NULL;
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (ns->checks.n_damaged > 0 && strcmp(ns->name, name) > 0 &&
            (found == NULL || strcmp(ns->name, found->name) < 0)) {
            found = ns;
        }
    }
    return found;
}

static void name_of(char out[DBR_SQL_MAX_NAME + 1], const struct dbr_namespace *ns)
{
    (void)snprintf(out, DBR_SQL_MAX_NAME + 1, "%s", ns != NULL ? ns->name : "");
}

/* Damage comes in runs, and a statement finds only one page each time that it runs.
 * `step` is 1 or -1. */
static void check_neighbours(struct dbr_page_repair *r, int64_t page, int step)
{
    int64_t last = r->checks->node != NULL ? dbr_page_repair_count(r) : 0;
    uint32_t checksum = 0;
    uint32_t n_good = 0;
    for (uint32_t n = 0; n < DBR_DAMAGE_PAGES && n_good < GOOD_RUN; n++) {
        page += step;
        bool is_damaged =
            page >= 1 && page <= last && !atomic_load(&r->checks->is_lost) &&
            dbr_page_repair_check(r, (uint32_t)page, &checksum) == DEBROS_EIO;
        n_good = is_damaged ? 0 : n_good + 1;
    }
}

/* Each page is read again: it may have been written meanwhile. */
static int want_of(struct dbr_namespace *ns, struct dbr_buf *out)
{
    struct dbr_page_repair r;
    size_t n = 0;
    struct dbr_named_page *pages = dbr_calloc(DBR_DAMAGE_PAGES, sizeof(*pages));
    if (pages == NULL) {
        return DEBROS_ENOMEM;
    }
    int err = dbr_page_repair_open(&r, &ns->checks);
    if (err == 0) {
        uint32_t page = dbr_checks_damaged(&ns->checks, 0);
        check_neighbours(&r, page, 1);
        check_neighbours(&r, page, -1);
    }
    /* From the end, because a page that is good leaves the list. */
    for (uint32_t at = ns->checks.n_damaged; err == 0 && at > 0; at--) {
        pages[n].number = dbr_checks_damaged(&ns->checks, at - 1);
        err = dbr_page_repair_check(&r, pages[n].number, &pages[n].checksum);
        n += err == DEBROS_EIO;
        err = err == DEBROS_EIO ? 0 : err;
    }
    if (n > 0) {
        dbr_named_want_encode(out, ns->name, pages, n);
    }
    (void)dbr_page_repair_close(&r);
    dbr_free(pages);
    return out->failed ? DEBROS_ENOMEM : err == DEBROS_EIO ? 0 : err;
}

static int want_damaged(struct dbr_store *store, struct dbr_bulk_job *job)
{
    int err = 0;
    dbr_buf_clear(&job->data);
    do {
        struct dbr_namespace *ns = find_damaged(store, job->ns);
        name_of(job->ns, ns);
        err = ns != NULL ? want_of(ns, &job->data) : 0;
    } while (err == 0 && job->ns[0] != '\0' && job->data.len == 0);
    return err;
}

/* Whether they are in use, and their checksums count. */
static bool has_files(const struct dbr_namespace *ns)
{
    return ns->checks.node != NULL || (ns->is_idle && ns->checks.is_trusted);
}

/* If it is damaged here too, this replica must not pass for the better leader. */
static void check_own(const struct dbr_namespace *ns, struct dbr_page_repair *r,
                      uint32_t number)
{
    uint32_t checksum = 0;
    if (r != NULL && has_files(ns) && number != 0 && number <= dbr_page_repair_count(r)) {
        (void)dbr_page_repair_check(r, number, &checksum);
    }
}

/* `r` is NULL without files. */
static void add_record(struct dbr_buf *out, const struct dbr_namespace *ns,
                       struct dbr_page_repair *r, struct dbr_named_page page)
{
    uint8_t data[DBR_PAGE_SIZE];
    if (r == NULL || !dbr_page_repair_find(r, page.number, page.checksum, data)) {
        memset(data, 0, sizeof(data));
        check_own(ns, r, page.number);
    }
    dbr_buf_le32(out, 0);
    dbr_buf_le32(out, page.number);
    dbr_buf_add(out, data, sizeof(data));
}

static int read_named(struct dbr_store *store, struct dbr_bulk_job *job)
{
    struct dbr_named_want want;
    struct dbr_page_repair r;
    struct dbr_buf records = {0};
    uint64_t first = job->offset / DBR_TRANSFER_RECORD;
    uint64_t end = first + job->len / DBR_TRANSFER_RECORD;
    if (!dbr_named_want_decode(&want, dbr_bytes(job->data.data, job->data.len)) ||
        end > want.n_pages) {
        return DEBROS_EPROTO;
    }
    struct dbr_namespace *ns = dbr_namespace_find(store, want.ns);
    bool is_open = ns != NULL && dbr_page_repair_open(&r, &ns->checks) == 0;
    for (uint64_t i = first; i < end; i++) {
        add_record(&records, ns, is_open ? &r : NULL,
                   dbr_named_want_page(&want, (uint32_t)i));
    }
    if (ns != NULL) {
        (void)dbr_page_repair_close(&r);
    }
    dbr_buf_finish(&job->data);
    job->data = records;
    return records.failed ? DEBROS_ENOMEM : 0;
}

/* A checksum of 32 bits is no proof. So a page that is good is never replaced. */
static int repair_page(struct dbr_page_repair *r, uint32_t number, const uint8_t *page)
{
    uint32_t checksum = 0;
    int err = dbr_page_repair_check(r, number, &checksum);
    if (err != DEBROS_EIO) {
        return err;
    }
    err = dbr_page_repair_write(r, number, page);
    if (err == 0) {
        (void)dbr_page_repair_check(r, number, &checksum);
    }
    return err;
}

static bool must_stay(struct dbr_fs *fs, const struct dbr_namespace *ns,
                      const struct dbr_page_repair *r, uint32_t number)
{
    uint8_t page[DBR_PAGE_SIZE];
    return atomic_load(&ns->is_unconfirmed) &&
           dbr_fs_read(fs, r->database.file, page, sizeof(page),
                       (uint64_t)(number - 1) * DBR_PAGE_SIZE) == DBR_PAGE_SIZE &&
           dbr_page_ok(page, number);
}

static int write_named(struct dbr_store *store, struct dbr_bulk_job *job)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, job->ns);
    struct dbr_page_repair r;
    struct dbr_reader records;
    if (ns == NULL || ns->is_idle) {
        return 0;
    }
    uint64_t n_before = ns->checks.n_repaired;
    int err = dbr_page_repair_open(&r, &ns->checks);
    dbr_reader_init(&records, dbr_bytes(job->data.data, job->data.len));
    while (err == 0 && dbr_reader_left(&records) > 0) {
        (void)dbr_reader_le32(&records);
        uint32_t number = dbr_reader_le32(&records);
        const uint8_t *page = dbr_reader_bytes(&records, DBR_PAGE_SIZE).data;
        if (records.bad || number == 0) {
            err = DEBROS_EPROTO;
        } else if (!must_stay(store->fs, ns, &r, number)) {
            err = repair_page(&r, number, page);
        }
    }
    int synced = dbr_page_repair_close(&r);
    job->n_pages = (uint32_t)(ns->checks.n_repaired - n_before);
    job->n_damaged = ns->checks.n_damaged;
    return atomic_load(&ns->checks.is_lost) ? 0 : err != 0 ? err : synced;
}

/* EIO: its files are lost. */
static int scrub_pages(struct dbr_namespace *ns, struct dbr_bulk_job *job)
{
    struct dbr_page_repair r;
    uint32_t checksum = 0;
    int err = dbr_page_repair_open(&r, &ns->checks);
    job->n_total = err == 0 ? dbr_page_repair_count(&r) : 0;
    while (err == 0 && job->offset < job->n_total && job->n_pages < job->len) {
        err = dbr_page_repair_check(&r, (uint32_t)job->offset + 1, &checksum);
        job->n_damaged += err == DEBROS_EIO;
        err = err == DEBROS_EIO && !atomic_load(&ns->checks.is_lost) ? 0 : err;
        job->offset += err == 0;
        job->n_pages += err == 0;
    }
    (void)dbr_page_repair_close(&r);
    return err;
}

/* It has no WAL of its own. */
static int scrub_idle(struct dbr_fs *fs, struct dbr_namespace *ns,
                      struct dbr_bulk_job *job)
{
    char wal[DBR_PATH_MAX];
    uint64_t size = 0;
    dbr_path_format(wal, "%s-wal", ns->checks.checksums.database);
    int err = dbr_fs_size_of(fs, wal, &size);
    err = err != 0 ? err : size > 0 ? DEBROS_EIO : scrub_pages(ns, job);
    dbr_checksums_release(&ns->checks.checksums);
    if (err == DEBROS_EIO) {
        dbr_checks_lose(&ns->checks);
    }
    return err;
}

static int scrub(struct dbr_store *store, struct dbr_bulk_job *job)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, job->ns);
    if (ns == NULL) {
        ns = dbr_namespace_after(store, job->ns);
        job->offset = 0;
    }
    if (ns == NULL) {
        return DEBROS_ENOTFOUND;
    }
    name_of(job->ns, ns);
    job->n_total = 0;
    int err = !has_files(ns) ? 0
              : ns->is_idle  ? scrub_idle(store->fs, ns, job)
                             : scrub_pages(ns, job);
    dbr_mutex_lock(&store->lock);
    job->differs = ns->differs || err == DEBROS_EIO;
    if (ns->differs) {
        (void)dbr_detail_set(&job->detail, 0, "%s", ns->fault.why);
    } else if (job->differs) {
        (void)dbr_detail_set(&job->detail, 0, "%s or its WAL cannot be read",
                             ns->checks.checksums.database);
    }
    dbr_mutex_unlock(&store->lock);
    job->done = err == DEBROS_EIO || (err == 0 && job->offset >= job->n_total);
    bool may_skip = job->done || job->differs || err != 0;
    name_of(job->next_ns, may_skip ? dbr_namespace_after(store, ns->name) : NULL);
    return job->done ? 0 : err;
}

static bool has_lost_files(struct dbr_fs *fs, struct dbr_namespace *ns)
{
    const struct dbr_checksums *expected = &ns->checks.checksums;
    struct dbr_page_repair r;
    uint64_t size = 0;
    if (!ns->is_idle) {
        (void)dbr_page_repair_open(&r, &ns->checks);
        (void)dbr_page_repair_close(&r);
    } else if (dbr_fs_size_of(fs, expected->database, &size) == 0 &&
               size / DBR_PAGE_SIZE < expected->n_pages) {
        dbr_checks_lose(&ns->checks);
    }
    return atomic_load(&ns->checks.is_lost);
}

bool dbr_repair_look_at_files(struct dbr_store *store)
{
    const struct dbr_store_config *config = &store->config;
    int64_t now_ms = config->now_ms != NULL ? config->now_ms(config->clock_data) : 0;
    bool has_loss = false;
    if (!store->ready || (uint64_t)(now_ms - store->looked_ms) < LOOK_MS) {
        return false;
    }
    store->looked_ms = now_ms;
    for (size_t i = 0; i < PER_LOOK; i++) {
        struct dbr_namespace *ns = dbr_namespace_after(store, store->looked_at);
        ns = ns != NULL ? ns : dbr_namespace_after(store, "");
        name_of(store->looked_at, ns);
        if (ns != NULL && has_files(ns) && !ns->differs && ns->hold == NULL) {
            has_loss = has_lost_files(store->fs, ns) || has_loss;
        }
    }
    return has_loss;
}

bool dbr_repair_jobs_run(struct dbr_store *store, struct dbr_bulk_job *job)
{
    int (*run)(struct dbr_store *, struct dbr_bulk_job *) =
        job->type == DBR_BULK_WANT_DAMAGED  ? want_damaged
        : job->type == DBR_BULK_READ_NAMED  ? read_named
        : job->type == DBR_BULK_WRITE_NAMED ? write_named
        : job->type == DBR_BULK_SCRUB       ? scrub
                                            : NULL;
    if (run == NULL) {
        return false;
    }
    job->n_pages = job->n_damaged = 0;
    job->detail.text[0] = '\0';
    dbr_mutex_lock(&store->opening);
    job->status = run(store, job);
    dbr_mutex_unlock(&store->opening);
    if (job->status != 0) {
        (void)dbr_detail_set(&job->detail, job->status,
                             "%s/" DBR_DB_FOLDER
                             "/%s.db: cannot be checked or repaired: %s",
                             store->fs->root, job->ns, dbr_exhaustion_text(job->status));
    }
    return true;
}
