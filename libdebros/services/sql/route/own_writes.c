#include "sql/route/own_writes.h"

#include <stdio.h>

#include "base/alloc.h"
#include "command/tx.h"

struct dbr_own_write {
    UT_hash_handle hh;
    uint64_t index;
    char ns[DBR_SQL_MAX_NAME + 1];
};

static struct dbr_own_write *find(const struct dbr_own_writes *writes, const char *ns)
{
    struct dbr_own_write *last = NULL;
    HASH_FIND(hh, writes->table, ns, strlen(ns), last);
    return last;
}

void dbr_own_writes_finish(struct dbr_own_writes *writes)
{
    struct dbr_own_write *last = writes->table;
    HASH_CLEAR(hh, writes->table);
    while (last != NULL) {
        struct dbr_own_write *next = last->hh.next;
        dbr_free(last);
        last = next;
    }
}

/* Without memory, the next read does not wait. */
static void add(struct dbr_own_writes *writes, const char *ns, uint64_t index)
{
    struct dbr_own_write *last = writes->table;
    if (HASH_COUNT(writes->table) >= DBR_OWN_WRITES_MAX) {
        HASH_DELETE(hh, writes->table, last);
    } else {
        last = dbr_calloc(1, sizeof(*last));
    }
    if (last == NULL) {
        return;
    }
    last->index = index;
    (void)snprintf(last->ns, sizeof(last->ns), "%s", ns);
    HASH_ADD_KEYPTR(hh, writes->table, last->ns, strlen(last->ns), last);
    if (!dbr_hash_added(last)) {
        dbr_free(last);
    }
}

void dbr_own_writes_note(struct dbr_own_writes *writes, const struct dbr_pending *p,
                         uint64_t index)
{
    if (p->is_query ? p->read.own_index == 0
                    : dbr_tx_step_of(p->transaction.statements) == DBR_TX_TRY) {
        return;
    }
    struct dbr_own_write *last = find(writes, p->transaction.ns);
    if (p->is_query) {
        if (last != NULL && last->index == p->read.own_index) {
            last->index = 0;
        }
    } else if (last == NULL) {
        add(writes, p->transaction.ns, index);
    } else if (index > last->index) {
        last->index = index;
    }
}

uint64_t dbr_own_writes_index(const struct dbr_own_writes *writes, const char *ns)
{
    const struct dbr_own_write *last = find(writes, ns);
    return last != NULL ? last->index : 0;
}
