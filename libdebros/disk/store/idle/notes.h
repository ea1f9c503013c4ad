/* db/idle: the state of each database when it was last closed (idle.h). So a start
 * need not open it. The file is only a cache. It is not flushed, and a note counts only
 * if the expected checksums of the database give its sum. Each note has a fixed place:
 *
 *   name, with zeros up to 64 bytes | le64 each: build of SQLite, index, sum, used bytes,
 *   first expiry, clock | le32 pages | le32 flags | "DBI1" | le32 CRC-32C */
#ifndef DBR_STORE_IDLE_NOTES_H
#define DBR_STORE_IDLE_NOTES_H

#include "store/idle/idle.h"

#define DBR_IDLE_NOTES_PATH "db/idle"
#define DBR_IDLE_NOTE_SIZE  128U

struct dbr_idle_note {
    char name[DBR_SQL_MAX_NAME + 1];
    uint64_t build; /* another SQLite may not be able to read its schema */
    uint64_t applied;
    bool is_paged;
    struct dbr_idle_state state;
};

void dbr_idle_note_encode(struct dbr_buf *out, const struct dbr_idle_note *note);
/* False: it is damaged. */
bool dbr_idle_note_decode(struct dbr_idle_note *out, debros_bytes bytes);

/* Applier thread. None can fail: a database without a note is opened. */
void dbr_idle_notes_write(struct dbr_store *store, struct dbr_namespace *ns);
/* After a start or a snapshot: the file gets the idle namespaces, and no others. */
void dbr_idle_notes_write_all(struct dbr_store *store);
/* Adds each namespace whose files fit its note, as an idle one without trust. */
void dbr_idle_notes_load(struct dbr_store *store);

#endif
