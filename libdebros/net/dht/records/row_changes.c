#include "dht/records/row_changes.h"

#include "base/alloc.h"

struct dbr_dht_gone {
    struct dbr_list link;
    struct dbr_peer_id peer;
    size_t len;
    uint8_t key[];
};

void dbr_dht_row_changes_init(struct dbr_dht_row_changes *changes, uint32_t limit)
{
    *changes = (struct dbr_dht_row_changes){.limit = limit};
    dbr_list_init(&changes->dirty);
    dbr_list_init(&changes->gone);
}

static void forget_gone(struct dbr_dht_row_changes *changes)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&changes->gone)) != NULL) {
        dbr_free(DBR_LIST_ENTRY(item, struct dbr_dht_gone, link));
    }
    changes->n_gone = 0;
}

void dbr_dht_row_changes_finish(struct dbr_dht_row_changes *changes)
{
    forget_gone(changes);
    dbr_free(changes->told);
    changes->told = NULL;
}

void dbr_dht_row_change_init(struct dbr_dht_row_change *change)
{
    dbr_list_init(&change->in_dirty);
}

void dbr_dht_row_change_dirty(struct dbr_dht_row_changes *changes,
                              struct dbr_dht_row_change *change)
{
    if (dbr_list_is_empty(&change->in_dirty)) {
        dbr_list_push_back(&changes->dirty, &change->in_dirty);
    }
}

void dbr_dht_row_change_gone(struct dbr_dht_row_changes *changes,
                             struct dbr_dht_row_change *change, debros_bytes key,
                             const struct dbr_peer_id *peer)
{
    dbr_list_remove(&change->in_dirty);
    if (changes->is_clear) {
        return;
    }
    struct dbr_dht_gone *gone =
        changes->n_gone < changes->limit ? dbr_malloc(sizeof(*gone) + key.len) : NULL;
    if (gone == NULL) {
        forget_gone(changes);
        changes->is_clear = true;
        return;
    }
    *gone = (struct dbr_dht_gone){.len = key.len};
    if (peer != NULL) {
        gone->peer = *peer;
    }
    memcpy(gone->key, key.data, key.len);
    dbr_list_push_back(&changes->gone, &gone->link);
    changes->n_gone++;
}

bool dbr_dht_row_changes_has_any(const struct dbr_dht_row_changes *changes)
{
    return changes->is_clear || !dbr_list_is_empty(&changes->gone) ||
           !dbr_list_is_empty(&changes->dirty);
}

void dbr_dht_row_changes_tell_again(struct dbr_dht_row_changes *changes)
{
    forget_gone(changes);
    changes->is_clear = true;
}

bool dbr_dht_row_changes_poll_gone(struct dbr_dht_row_changes *changes,
                                   struct dbr_dht_row *row)
{
    dbr_free(changes->told);
    changes->told = NULL;
    if (changes->is_clear) {
        changes->is_clear = false;
        *row = (struct dbr_dht_row){.type = DBR_DHT_ROW_CLEAR};
        return true;
    }
    struct dbr_list *item = dbr_list_pop_front(&changes->gone);
    if (item == NULL) {
        return false;
    }
    changes->n_gone--;
    changes->told = DBR_LIST_ENTRY(item, struct dbr_dht_gone, link);
    *row = (struct dbr_dht_row){.type = DBR_DHT_ROW_DELETE,
                                .key = dbr_bytes(changes->told->key, changes->told->len),
                                .peer = changes->told->peer};
    return true;
}

struct dbr_dht_row_change *
dbr_dht_row_changes_poll_dirty(struct dbr_dht_row_changes *changes)
{
    struct dbr_list *item = dbr_list_pop_front(&changes->dirty);
    return item == NULL ? NULL
                        : DBR_LIST_ENTRY(item, struct dbr_dht_row_change, in_dirty);
}
