#include "store/idle/notes.h"

#include <string.h>

#include "base/bytes.h"
#include "base/reader.h"
#include "crypto/hash.h"
#include "db/build.h"
#include "pages/examine.h"
#include "pages/stage_record.h"
#include "store/internal.h"
#include "vfs/vfs_file.h"

#define MAGIC     "DBI1"
#define BODY_SIZE (DBR_IDLE_NOTE_SIZE - 4)
#define FILE_MAX  (1U << 30)

enum { IS_PAGED = 1, IS_BLANK = 2, HAS_STREAMS = 4 };

void dbr_idle_note_encode(struct dbr_buf *out, const struct dbr_idle_note *note)
{
    const struct dbr_idle_state *state = &note->state;
    size_t from = out->len;
    dbr_buf_add(out, note->name, sizeof(note->name));
    dbr_buf_le64(out, note->build);
    dbr_buf_le64(out, note->applied);
    dbr_buf_le64(out, state->sum);
    dbr_buf_le64(out, state->used);
    dbr_buf_le64(out, state->due_ms);
    dbr_buf_le64(out, state->newest_ms);
    dbr_buf_le32(out, state->n_pages);
    dbr_buf_le32(out, (note->is_paged ? IS_PAGED : 0U) |
                          (state->is_blank ? IS_BLANK : 0U) |
                          (state->has_streams ? HAS_STREAMS : 0U));
    dbr_buf_str(out, MAGIC);
    dbr_buf_le32(out, out->failed ? 0 : dbr_crc32c(0, out->data + from, BODY_SIZE));
}

bool dbr_idle_note_decode(struct dbr_idle_note *out, debros_bytes bytes)
{
    struct dbr_reader r;
    if (bytes.len != DBR_IDLE_NOTE_SIZE) {
        return false;
    }
    *out = (struct dbr_idle_note){.state.has_sum = true};
    dbr_reader_init(&r, bytes);
    memcpy(out->name, dbr_reader_bytes(&r, sizeof(out->name)).data, DBR_SQL_MAX_NAME);
    out->build = dbr_reader_le64(&r);
    out->applied = dbr_reader_le64(&r);
    out->state.sum = dbr_reader_le64(&r);
    out->state.used = dbr_reader_le64(&r);
    out->state.due_ms = dbr_reader_le64(&r);
    out->state.newest_ms = dbr_reader_le64(&r);
    out->state.n_pages = dbr_reader_le32(&r);
    uint32_t flags = dbr_reader_le32(&r);
    out->is_paged = (flags & IS_PAGED) != 0;
    out->state.is_blank = (flags & IS_BLANK) != 0;
    out->state.has_streams = (flags & HAS_STREAMS) != 0;
    return dbr_bytes_equal(dbr_reader_bytes(&r, strlen(MAGIC)), dbr_bytes_str(MAGIC)) &&
           dbr_reader_le32(&r) == dbr_crc32c(0, bytes.data, BODY_SIZE) &&
           dbr_namespace_name_ok(out->name) && out->state.n_pages > 0;
}

/* ---- Writing ---- */

/* A note cannot say why a schema is unreadable, so it then fits no build. */
static void encode(struct dbr_buf *out, struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_idle_note note = {
        .applied = ns->applied, .is_paged = ns->is_paged, .state = ns->idle};
    memcpy(note.name, ns->name, sizeof(note.name));
    if (ns->idle.unreadable[0] == '\0') {
        note.build = (uint64_t)dbr_db_build_number(store->vfs);
    }
    if (ns->idle.place == 0) {
        ns->idle.place = ++store->idle.n_places;
    }
    dbr_idle_note_encode(out, &note);
}

void dbr_idle_notes_write(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_fs *fs = store->fs;
    struct dbr_file *file = NULL;
    struct dbr_buf note = {0};
    if (!store->ready) {
        return; /* all are written at its end */
    }
    encode(&note, store, ns);
    if (!note.failed &&
        fs->ops->open(fs, &file, DBR_IDLE_NOTES_PATH, DBR_FS_CREATE) == 0) {
        (void)fs->ops->write(fs, file, note.data, note.len,
                             (uint64_t)(ns->idle.place - 1) * DBR_IDLE_NOTE_SIZE);
        fs->ops->close(fs, file);
    }
    dbr_buf_finish(&note);
}

void dbr_idle_notes_write_all(struct dbr_store *store)
{
    struct dbr_buf all = {0};
    store->idle.n_places = 0;
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        ns->idle.place = 0;
        if (ns->is_idle) {
            encode(&all, store, ns);
        }
    }
    if (all.len > 0) {
        dbr_fs_write_cache(store->fs, DBR_IDLE_NOTES_PATH, &all);
    }
    dbr_buf_finish(&all);
}

/* ---- A start ---- */

/* Each change begins in the WAL or in a stage. */
static bool has_only_database(struct dbr_fs *fs, const char *database)
{
    char wal[DBR_PATH_MAX];
    char staged[DBR_PATH_MAX];
    dbr_path_format(wal, "%s-wal", database);
    dbr_vfs_staged_path(staged, database);
    return dbr_fs_is_missing(fs, wal) && dbr_fs_is_missing(fs, staged) &&
           dbr_stage_record_find_lost(fs, database) == DEBROS_ENOTFOUND;
}

static bool fits(struct dbr_checks *checks, const struct dbr_idle_state *state)
{
    struct dbr_checksums *checksums = &checks->checksums;
    return has_only_database(checksums->fs, checksums->database) &&
           dbr_checks_load(checks) == 0 && checksums->n_pages == state->n_pages &&
           dbr_examine_sum_of_file(checks) == state->sum;
}

static void take(struct dbr_store *store, const struct dbr_idle_note *note)
{
    bool is_wanted = note->build == (uint64_t)dbr_db_build_number(store->vfs) &&
                     strcmp(note->name, DBR_SQL_SYSTEM_NAMESPACE) != 0 &&
                     dbr_namespace_find(store, note->name) == NULL;
    struct dbr_namespace *ns = is_wanted ? dbr_namespace_add(store, note->name) : NULL;
    if (ns == NULL) {
        return;
    }
    if (!fits(&ns->checks, &note->state)) {
        dbr_namespace_remove(store, ns);
        return;
    }
    dbr_checksums_release(&ns->checks.checksums);
    ns->applied = ns->reached = note->applied;
    ns->is_paged = note->is_paged;
    ns->idle = note->state;
    dbr_idle_add(store, ns);
}

void dbr_idle_notes_load(struct dbr_store *store)
{
    struct dbr_buf file = {0};
    struct dbr_reader notes;
    struct dbr_idle_note note;
    bool is_read = dbr_fs_is_there(store->fs, DBR_IDLE_NOTES_PATH) &&
                   dbr_fs_read_file(store->fs, DBR_IDLE_NOTES_PATH, &file, FILE_MAX) == 0;
    dbr_reader_init(&notes, dbr_bytes(file.data, is_read ? file.len : 0));
    while (dbr_reader_left(&notes) >= DBR_IDLE_NOTE_SIZE) {
        if (dbr_idle_note_decode(&note, dbr_reader_bytes(&notes, DBR_IDLE_NOTE_SIZE))) {
            take(store, &note);
        }
    }
    dbr_buf_finish(&file);
}
