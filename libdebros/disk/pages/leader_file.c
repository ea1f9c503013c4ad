#include "pages/leader_file.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/reader.h"
#include "pages/journal.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "pages/written.h"
#include "vfs/meter.h"
#include "vfs/vfs_file.h"

#define PAGE1_COUNTER 24 /* be32: SQLite empties its cache when this has changed */
#define PAGE1_SIZE    28 /* be32: pages of the database */

/* A database and its journal, as one connection sees them. */
struct leader {
    struct dbr_pages pages;
    const uint64_t *proposes; /* *proposes: the entry that commits belong to, 0: none */
    struct dbr_journal journal;
    struct dbr_written written;
    bool is_changed;     /* a transaction has written, or changed the size */
    uint32_t n_pages;    /* if so: of the database */
    uint32_t in_wal;     /* n_pages as the WAL got it; 0: it has nothing yet */
    bool is_rolled_back; /* the journal is being read: nothing is left to undo */
    uint32_t counter;    /* a shadow's, in the place of PAGE1_COUNTER */
};

static struct leader *self(sqlite3_file *base)
{
    return ((struct vfs_file *)base)->leader;
}

/* ---- The transaction -------------------------------------------------------------- */

static void forget(struct leader *leader)
{
    dbr_written_clear(&leader->written);
    dbr_wal_drop(&leader->pages.wal);
    leader->is_changed = false;
    leader->in_wal = 0;
}

static int count_pages(struct leader *leader, uint32_t *out)
{
    if (leader->is_changed) {
        *out = leader->n_pages;
        return SQLITE_OK;
    }
    return dbr_pages_count(&leader->pages, DBR_PAGES_NEWEST, out);
}

static int begin_change(struct leader *leader)
{
    int rc = count_pages(leader, &leader->n_pages);
    leader->is_changed = rc == SQLITE_OK;
    return rc;
}

/* ---- To the WAL ------------------------------------------------------------------- */

/* SQLite cuts a database that has shrunk after it has committed. What it will be is in
 * its first page. */
static int size_after(struct leader *leader, uint32_t *out)
{
    uint8_t size[4];
    struct dbr_reader r;
    struct dbr_page_set *set = &leader->written.set;
    const struct dbr_set_page *first = dbr_page_set_find(set, 1);
    *out = leader->n_pages;
    if (first == NULL) {
        return SQLITE_OK;
    }
    int rc = dbr_page_set_read(set, first, size, PAGE1_SIZE, sizeof(size));
    dbr_reader_init(&r, dbr_bytes(size, sizeof(size)));
    uint32_t said = dbr_reader_be32(&r);
    *out = said > 0 && said < *out ? said : *out;
    return rc;
}

static int write_wal(struct leader *leader, uint32_t n_pages)
{
    uint32_t n_before = 0;
    int rc = dbr_pages_count(&leader->pages, DBR_PAGES_NEWEST, &n_before);
    if (rc == SQLITE_OK) {
        rc = dbr_page_set_fill(&leader->written.set, n_before + 1, n_pages);
    }
    if (rc == SQLITE_OK) {
        rc = dbr_pages_write(&leader->pages, &leader->written.set, n_pages);
    }
    leader->in_wal = rc == SQLITE_OK ? n_pages : 0;
    return rc;
}

static bool is_proposal(const struct leader *leader)
{
    return leader->proposes != NULL && *leader->proposes != 0;
}

/* All pages are written. What fails now undoes the transaction. */
static int prepare(struct leader *leader)
{
    uint32_t n_pages = 0;
    if (leader->pages.is_shadow) {
        return SQLITE_READONLY;
    }
    if (is_proposal(leader)) {
        return SQLITE_OK;
    }
    int rc = size_after(leader, &n_pages);
    return rc == SQLITE_OK ? write_wal(leader, n_pages) : rc;
}

/* The transaction is committed, and nothing can undo it. Whoever proposes it drops the
 * proposal after an error, and the connection with it. */
static int commit(struct leader *leader)
{
    int rc = SQLITE_OK;
    dbr_assert(!leader->pages.is_shadow);
    if (is_proposal(leader)) {
        rc = dbr_written_propose(&leader->written, *leader->proposes, leader->n_pages);
    } else {
        /* Should SQLite have cut the database to another size, it is written again. */
        if (leader->in_wal != leader->n_pages) {
            rc = write_wal(leader, leader->n_pages);
        }
        if (rc == SQLITE_OK) {
            dbr_pages_show(&leader->pages);
        }
    }
    forget(leader);
    return rc;
}

/* ---- The database ----------------------------------------------------------------- */

/* SQLite reads whole pages, or a part of one. */
static int database_read(sqlite3_file *base, void *out, int len, sqlite3_int64 offset)
{
    struct leader *leader = self(base);
    uint32_t number = (uint32_t)(offset / DBR_PAGE_SIZE) + 1;
    size_t from = (size_t)(offset % DBR_PAGE_SIZE);
    uint32_t n_pages = 0;
    const struct vfs_file *file = (const struct vfs_file *)base;
    int rc = leader->is_rolled_back ? SQLITE_OK : dbr_vfs_progress(file);
    rc = rc == SQLITE_OK ? count_pages(leader, &n_pages) : rc;
    if (rc != SQLITE_OK || from + (size_t)len > DBR_PAGE_SIZE) {
        return rc != SQLITE_OK ? rc : SQLITE_IOERR_READ;
    }
    if (number > n_pages) {
        memset(out, 0, (size_t)len);
        return SQLITE_IOERR_SHORT_READ;
    }
    rc = dbr_written_read(&leader->written, number, out, from, (size_t)len);
    if (number == 1) {
        dbr_journal_hide_wal(out, from, (size_t)len);
    }
    if (number == 1 && leader->pages.is_shadow && from <= PAGE1_COUNTER &&
        from + (size_t)len >= PAGE1_SIZE) {
        memcpy((uint8_t *)out + PAGE1_COUNTER - from, &leader->counter,
               sizeof(leader->counter));
    }
    return rc;
}

static int database_write(sqlite3_file *base, const void *data, int len,
                          sqlite3_int64 offset)
{
    struct leader *leader = self(base);
    uint32_t number = (uint32_t)(offset / DBR_PAGE_SIZE) + 1;
    uint8_t first[DBR_PAGE_SIZE];
    if (len != (int)DBR_PAGE_SIZE || offset % DBR_PAGE_SIZE != 0) {
        return SQLITE_IOERR_WRITE; /* nothing of ours has other pages */
    }
    if (leader->is_rolled_back) {
        return SQLITE_OK;
    }
    if (number == 1) {
        memcpy(first, data, sizeof(first));
        dbr_journal_show_wal(first);
        data = first;
    }
    int rc = begin_change(leader);
    if (rc == SQLITE_OK && !dbr_meter_may_write(leader->n_pages, number)) {
        /* After SQLITE_FULL, SQLite would not roll back: it would look for a journal. */
        return SQLITE_INTERRUPT;
    }
    if (rc == SQLITE_OK) {
        rc = dbr_written_write(&leader->written, number, data);
    }
    if (rc == SQLITE_OK && number > leader->n_pages) {
        leader->n_pages = number;
    }
    return rc;
}

static int database_truncate(sqlite3_file *base, sqlite3_int64 size)
{
    struct leader *leader = self(base);
    int rc = leader->is_rolled_back ? SQLITE_OK : begin_change(leader);
    if (rc == SQLITE_OK && !leader->is_rolled_back) {
        leader->n_pages = (uint32_t)(size / DBR_PAGE_SIZE);
        rc = dbr_written_cut(&leader->written, leader->n_pages); /* it may grow again */
    }
    return rc;
}

/* Only where the connection asks for it (synchronous = FULL): the WAL has the pages. */
static int database_sync(sqlite3_file *base, int flags)
{
    struct leader *leader = self(base);
    struct vfs_file *wal = leader->pages.wal.file;
    return leader->in_wal == 0 ? SQLITE_OK : wal->base.pMethods->xSync(&wal->base, flags);
}

static int database_size(sqlite3_file *base, sqlite3_int64 *out)
{
    uint32_t n_pages = 0;
    int rc = count_pages(self(base), &n_pages);
    *out = (sqlite3_int64)n_pages * DBR_PAGE_SIZE;
    return rc;
}

/* To users the database has a WAL. */
static int answer_pragma(char **words)
{
    if (strcasecmp(words[1], "journal_mode") != 0 || words[2] != NULL) {
        return SQLITE_NOTFOUND;
    }
    words[0] = sqlite3_mprintf("wal");
    return words[0] == NULL ? SQLITE_NOMEM : SQLITE_OK;
}

static int database_control(sqlite3_file *base, int op, void *arg)
{
    struct leader *leader = self(base);
    if (op == DBR_VFS_SET_PROGRESS) {
        ((struct vfs_file *)base)->progress = *(const struct dbr_vfs_progress *)arg;
        return SQLITE_OK;
    }
    if (op == SQLITE_FCNTL_PRAGMA) {
        return answer_pragma(arg);
    }
    if (leader->written.set.n == 0 && leader->written.stage == NULL) {
        return SQLITE_NOTFOUND;
    }
    return op == SQLITE_FCNTL_SYNC              ? prepare(leader)
           : op == SQLITE_FCNTL_COMMIT_PHASETWO ? commit(leader)
                                                : SQLITE_NOTFOUND;
}

static int database_close(sqlite3_file *base)
{
    struct leader *leader = self(base);
    forget(leader);
    dbr_journal_clear(&leader->journal);
    dbr_free(leader);
    return SQLITE_OK;
}

/* ---- The journal ------------------------------------------------------------------ */

static int journal_read(sqlite3_file *base, void *out, int len, sqlite3_int64 offset)
{
    return dbr_journal_read(&self(base)->journal, out, (size_t)len, (uint64_t)offset);
}

static int journal_write(sqlite3_file *base, const void *data, int len,
                         sqlite3_int64 offset)
{
    struct leader *leader = self(base);
    if (offset == 0) { /* its header: a transaction begins */
        forget(leader);
        leader->is_rolled_back = false;
    }
    return dbr_journal_write(&leader->journal, data, (size_t)len, (uint64_t)offset);
}

/* A transaction ends so, whatever became of it. */
static int journal_truncate(sqlite3_file *base, sqlite3_int64 size)
{
    struct leader *leader = self(base);
    if (size != 0) {
        return SQLITE_IOERR_TRUNCATE;
    }
    dbr_journal_clear(&leader->journal);
    leader->is_rolled_back = false;
    return SQLITE_OK;
}

/* SQLite asks when it is about to write the old pages back, and then only. They still
 * stand below the transaction: it is enough to forget that. */
static int journal_size(sqlite3_file *base, sqlite3_int64 *out)
{
    struct leader *leader = self(base);
    *out = leader->pages.is_shadow ? 0 : (sqlite3_int64)leader->journal.size;
    forget(leader);
    leader->is_rolled_back = true;
    return SQLITE_OK;
}

static int journal_control(sqlite3_file *base, int op, void *arg)
{
    (void)base;
    (void)op;
    (void)arg;
    return SQLITE_NOTFOUND;
}

static int journal_close(sqlite3_file *base)
{
    (void)base;
    return SQLITE_OK;
}

/* ---- Both ------------------------------------------------------------------------- */

/* Of the journal: nobody needs it after a crash. Locks: the other connection keeps other
 * programs out, and within this one only the applier writes. */
static int do_nothing(sqlite3_file *base, int value)
{
    (void)base;
    (void)value;
    return SQLITE_OK;
}

static int is_reserved(sqlite3_file *base, int *out)
{
    (void)base;
    *out = 0;
    return SQLITE_OK;
}

static int sector_size(sqlite3_file *base)
{
    (void)base;
    return DBR_JOURNAL_HEAD;
}

static int characteristics(sqlite3_file *base)
{
    (void)base;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static const sqlite3_io_methods database_methods = {
    .iVersion = 1,
    .xClose = database_close,
    .xRead = database_read,
    .xWrite = database_write,
    .xTruncate = database_truncate,
    .xSync = database_sync,
    .xFileSize = database_size,
    .xLock = do_nothing,
    .xUnlock = do_nothing,
    .xCheckReservedLock = is_reserved,
    .xFileControl = database_control,
    .xSectorSize = sector_size,
    .xDeviceCharacteristics = characteristics,
};

static const sqlite3_io_methods journal_methods = {
    .iVersion = 1,
    .xClose = journal_close,
    .xRead = journal_read,
    .xWrite = journal_write,
    .xTruncate = journal_truncate,
    .xSync = do_nothing,
    .xFileSize = journal_size,
    .xLock = do_nothing,
    .xUnlock = do_nothing,
    .xCheckReservedLock = is_reserved,
    .xFileControl = journal_control,
    .xSectorSize = sector_size,
    .xDeviceCharacteristics = characteristics,
};

static int open_database(struct vfs_side *side, const char *name, struct leader **out)
{
    struct vfs_file *database = dbr_vfs_find_file(side->vfs, VFS_DATABASE, name);
    struct vfs_file *wal = dbr_vfs_find_file(side->vfs, VFS_WAL, name);
    if (database == NULL || wal == NULL) {
        return SQLITE_CANTOPEN;
    }
    struct leader *leader = dbr_calloc(1, sizeof(*leader));
    if (leader == NULL) {
        return dbr_vfs_failure(side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
    }
    leader->pages.side = side;
    leader->pages.wal = (struct dbr_wal){.database = database, .file = wal};
    dbr_journal_init(&leader->journal, &leader->pages);
    dbr_written_init(&leader->written, &leader->pages);
    *out = leader;
    return SQLITE_OK;
}

static int vfs_open(sqlite3_vfs *base, const char *name, sqlite3_file *out, int flags,
                    int *out_flags)
{
    struct vfs_file *file = (struct vfs_file *)out;
    int rc = SQLITE_OK;
    if ((flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_MAIN_JOURNAL)) == 0) {
        return dbr_vfs_open_file(base, name, out, flags, out_flags);
    }
    memset(file, 0, sizeof(*file));
    if ((flags & SQLITE_OPEN_MAIN_DB) != 0) {
        rc = open_database(base->pAppData, name, &file->leader);
        file->base.pMethods = rc == SQLITE_OK ? &database_methods : NULL;
    } else {
        file->leader = self(sqlite3_database_file_object(name));
        file->base.pMethods = &journal_methods;
    }
    if (out_flags != NULL) {
        *out_flags = flags;
    }
    return rc;
}

/* Neither a WAL nor a journal lies beside the database. */
static int vfs_access(sqlite3_vfs *base, const char *name, int flags, int *out)
{
    (void)base;
    (void)name;
    (void)flags;
    *out = 0;
    return SQLITE_OK;
}

static int vfs_delete(sqlite3_vfs *base, const char *name, int sync_dir)
{
    (void)base;
    (void)name;
    (void)sync_dir;
    return SQLITE_OK;
}

const char *dbr_leader_file_vfs(struct dbr_vfs *vfs)
{
    static const sqlite3_vfs files = {
        .xOpen = vfs_open, .xAccess = vfs_access, .xDelete = vfs_delete};
    return dbr_vfs_overlay(vfs, &files);
}

uint32_t dbr_leader_file_written(const struct dbr_pages *pages)
{
    return dbr_written_count(&DBR_CONTAINER_OF(pages, struct leader, pages)->written);
}

void dbr_leader_file_shorten_journal(struct dbr_pages *pages)
{
    struct dbr_journal *journal = &DBR_CONTAINER_OF(pages, struct leader, pages)->journal;
    dbr_assert(journal->size == 0);
    journal->has_only_numbers = true;
}

void dbr_leader_file_stage_above(struct dbr_pages *pages, uint32_t n_pages)
{
    DBR_CONTAINER_OF(pages, struct leader, pages)->written.limit = n_pages;
}

bool dbr_leader_file_is_staged(const struct dbr_pages *pages)
{
    return DBR_CONTAINER_OF(pages, struct leader, pages)->written.stage != NULL;
}

int dbr_leader_file_stage(struct dbr_pages *pages)
{
    struct leader *leader = DBR_CONTAINER_OF(pages, struct leader, pages);
    uint32_t n_pages = 0;
    dbr_assert(!leader->is_changed);
    int rc = count_pages(leader, &n_pages);
    rc = rc == SQLITE_OK ? dbr_written_stage(&leader->written) : rc;
    if (rc == SQLITE_OK) {
        rc = dbr_written_propose(&leader->written, DBR_PROPOSAL_UNNUMBERED, n_pages);
    }
    forget(leader);
    return rc;
}

static struct leader *leader_of(sqlite3 *sql)
{
    sqlite3_file *file = NULL;
    int rc = sqlite3_file_control(sql, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    dbr_assert(rc == SQLITE_OK && file->pMethods == &database_methods);
    return self(file);
}

struct dbr_pages *dbr_leader_file_join(sqlite3 *sql, const uint64_t *proposes,
                                       int *wal_pages)
{
    struct leader *leader = leader_of(sql);
    leader->pages.frames = wal_pages;
    leader->proposes = proposes;
    return &leader->pages;
}

void dbr_leader_file_renew_shadow(sqlite3 *sql)
{
    struct leader *leader = leader_of(sql);
    leader->pages.is_shadow = true;
    leader->counter--;
}

bool dbr_leader_file_skip_journal(sqlite3 *sql)
{
    struct leader *leader = leader_of(sql);
    bool is_large =
        leader->journal.size > DBR_SCRATCH_MEMORY || leader->written.stage != NULL;
    if (is_large) { /* the stage goes even if SQLite has no memory for the ROLLBACK */
        forget(leader);
        leader->is_rolled_back = true;
        dbr_journal_clear(&leader->journal);
    }
    return is_large;
}
