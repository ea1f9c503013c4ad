/* The changes that must be written to a table on disk: changed rows, each reported once
 * even if it changed often, and deleted rows. Deleted rows are reported first, so that a
 * row that was deleted and added again ends up in the table. When there are more deleted
 * rows than the limit, the table is cleared and all rows are written again. */
#ifndef DBR_DHT_RECORDS_ROW_CHANGES_H
#define DBR_DHT_RECORDS_ROW_CHANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/list.h"
#include "multi/peer_id.h"

enum dbr_dht_row_type {
    DBR_DHT_ROW_CLEAR, /* delete all rows of this table */
    DBR_DHT_ROW_DELETE,
    DBR_DHT_ROW_PUT /* insert or replace a row */
};

/* A row of either table, for writing and for loading at the start. Its pointers are valid
 * until the next call of the store that returned it. */
struct dbr_dht_row {
    enum dbr_dht_row_type type;
    debros_bytes key;
    struct dbr_peer_id peer; /* providers: the second part of the key; otherwise empty */
    debros_bytes value;      /* only for values */
    uint64_t received_ms;    /* Unix time */
    bool own;
};

/* Part of each item that has a row. */
struct dbr_dht_row_change {
    struct dbr_list in_dirty;
};

struct dbr_dht_gone;

struct dbr_dht_row_changes {
    struct dbr_list dirty;
    struct dbr_list gone;
    size_t n_gone;
    uint32_t limit; /* of deleted rows */
    bool is_clear;  /* the table must be cleared */
    struct dbr_dht_gone *told;
};

void dbr_dht_row_changes_init(struct dbr_dht_row_changes *changes, uint32_t limit);
void dbr_dht_row_changes_finish(struct dbr_dht_row_changes *changes);
void dbr_dht_row_change_init(struct dbr_dht_row_change *change);
void dbr_dht_row_change_dirty(struct dbr_dht_row_changes *changes,
                              struct dbr_dht_row_change *change);
/* The item is removed from the store. `peer` may be NULL. */
void dbr_dht_row_change_gone(struct dbr_dht_row_changes *changes,
                             struct dbr_dht_row_change *change, debros_bytes key,
                             const struct dbr_peer_id *peer);
/* Whether a poll would return something. */
bool dbr_dht_row_changes_has_any(const struct dbr_dht_row_changes *changes);
/* The content of the table is unknown: CLEAR is reported next. */
void dbr_dht_row_changes_tell_again(struct dbr_dht_row_changes *changes);
/* Returns CLEAR, after which the caller marks all rows as changed, or DELETE. */
bool dbr_dht_row_changes_poll_gone(struct dbr_dht_row_changes *changes,
                                   struct dbr_dht_row *row);
/* Returns the next changed row and removes its mark, or returns NULL. */
struct dbr_dht_row_change *
dbr_dht_row_changes_poll_dirty(struct dbr_dht_row_changes *changes);

#endif
