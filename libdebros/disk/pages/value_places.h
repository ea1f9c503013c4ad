/* Watches need the values of written keys on each replica, and the pages of the entry
 * have them already. So the leader tells only where a value is (command/change.h), and
 * the followers copy it from there.
 *
 * The leader looks for the versions of the entry in the cells of the changed pages. It
 * names a place only after it has compared the bytes there with the value. A value
 * without a place travels beside its key.
 *
 * A put of the same large value changes only one page. A follower would have to read and
 * keep megabytes for a tiny entry. So the places of an entry have at most as many
 * unchanged pages as the entry has changed. */
#ifndef DBR_PAGES_VALUE_PLACES_H
#define DBR_PAGES_VALUE_PLACES_H

#include "command/change.h"

struct dbr_page_set;
struct dbr_pages;

#define DBR_PLACED_MIN 32u /* a shorter value is not worth the search */

/* The entry `index` has a proposal for the database of `ns`. Sets the places that it
 * finds for the changes of this namespace. */
void dbr_value_places_find(struct dbr_changes *changes, const char *ns,
                           struct dbr_pages *pages, uint64_t index);
/* Fills the values that have a place. `set` is on top of the committed pages, and the
 * database has `n_pages` with it. SQLite's code; SQLITE_MISMATCH: a place is not in the
 * database. */
int dbr_value_places_fill(struct dbr_changes *changes, struct dbr_pages *pages,
                          struct dbr_page_set *set, uint32_t n_pages);

#endif
