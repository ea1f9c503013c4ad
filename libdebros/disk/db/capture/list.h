/* Which tables go to which streams: debros_captures, with the schema. Capture goes by
 * name, so a table stays in the list while a migration has dropped it. */
#ifndef DBR_DB_CAPTURE_LIST_H
#define DBR_DB_CAPTURE_LIST_H

#include "db/capture/table.h"

struct dbr_capture_entry {
    struct dbr_captured *table;
    struct dbr_buf streams; /* their names, each with its zero byte */
    bool has_changed;       /* the list before had another schema for it */
};

struct dbr_capture_list {
    struct dbr_capture_entry *entries; /* sorted by name, in any case */
    size_t n;
    /* A full-text index writes its own tables later, and their triggers run then. */
    bool has_late_triggers;
};

/* Reads it again, with only the live streams. SQLite's code: then the list is empty. */
int dbr_capture_list_renew(struct dbr_capture_list *list, struct dbr_db *db);
void dbr_capture_list_finish(struct dbr_capture_list *list);
/* NULL: it is not captured. */
struct dbr_capture_entry *dbr_capture_list_find(const struct dbr_capture_list *list,
                                                const char *table);

#endif
