/* A replica's part in replication by pages: what entries of the log change in a database
 * (page_encoder.h) gathers here, and is committed as one transaction. No SQL runs.
 * Functions return SQLite's codes; SQLITE_MISMATCH: the entry does not fit the database,
 * which differs from the leader's. */
#ifndef DBR_PAGES_INCOMING_H
#define DBR_PAGES_INCOMING_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_changes;
struct dbr_pages;
struct dbr_ranges;
struct dbr_sql_pages;

/* Takes one part, of the entry `index`. The newest part may come again, unless the error
 * was SQLITE_MISMATCH: what was taken is not taken twice. */
int dbr_incoming_add(struct dbr_pages *pages, uint64_t index,
                     const struct dbr_sql_pages *part);
/* Fills the values that the newest entry has left in the pages (value_places.h). That
 * entry is here whole. */
int dbr_incoming_fill_values(struct dbr_pages *pages, struct dbr_changes *changes);
/* How many pages the part has. */
uint32_t dbr_incoming_count(const struct dbr_sql_pages *part);
/* The newest entry is here in part. */
bool dbr_incoming_is_partial(const struct dbr_pages *pages);
/* Whether anything has gathered. */
bool dbr_incoming_is_there(const struct dbr_pages *pages);
bool dbr_incoming_is_large(const struct dbr_pages *pages); /* of what is there */
/* Whether dbr_incoming_show() may write many pages. */
bool dbr_incoming_is_slow(struct dbr_pages *pages);
/* Whether it may change the schema. */
bool dbr_incoming_changes_schema(struct dbr_pages *pages);
/* Notes its pages as the change from the entry `applied` to `index`. */
void dbr_incoming_note(const struct dbr_pages *pages, struct dbr_ranges *ranges,
                       uint64_t applied, uint64_t index);
/* Readers see it. Not while the newest entry is here in part. After an error, only this
 * call may use it: see dbr_pages_move(). */
int dbr_incoming_show(struct dbr_pages *pages);
void dbr_incoming_drop(struct dbr_pages *pages); /* harmless where there is nothing */

#endif
