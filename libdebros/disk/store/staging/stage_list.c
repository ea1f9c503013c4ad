#include "store/staging/stage_list.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "pages/leader_file.h"
#include "pages/proposals.h"
#include "store/internal.h"

static struct dbr_stage_item *item_of(struct dbr_staged_list *head)
{
    return head == NULL ? NULL : DBR_CONTAINER_OF(head, struct dbr_stage_item, head);
}

/* With the lock. */
static struct dbr_staged_list **find(struct dbr_store *store, const char *ns)
{
    struct dbr_staged_list **at = &store->stages.items;
    while (*at != NULL && strcmp((*at)->staged.ns, ns) != 0) {
        at = &(*at)->next;
    }
    return at;
}

int dbr_stage_list_add(struct dbr_store *store, struct dbr_stage *stage,
                       const struct dbr_staged *staged)
{
    struct dbr_stage_item *item = dbr_calloc(1, sizeof(*item));
    if (item == NULL) {
        return DEBROS_ENOMEM;
    }
    item->head.staged = *staged;
    item->stage = stage;
    dbr_mutex_lock(&store->lock);
    struct dbr_staged_list **at = find(store, staged->ns);
    dbr_assert(*at == NULL);
    *at = &item->head;
    dbr_mutex_unlock(&store->lock);
    return 0;
}

struct dbr_stage_item *dbr_stage_list_find(struct dbr_store *store, const char *ns)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_stage_item *item = item_of(*find(store, ns));
    dbr_mutex_unlock(&store->lock);
    return item;
}

const struct dbr_staged *dbr_stages_prepared(struct dbr_store *store,
                                             const struct dbr_namespace *ns)
{
    const struct dbr_stage_item *item = dbr_stage_list_find(store, ns->name);
    return item != NULL ? dbr_stage_prepared(item->stage) : NULL;
}

int dbr_store_stages(struct dbr_staged_list **out, struct dbr_store *store)
{
    *out = NULL;
    for (struct dbr_staged_list *i = store->stages.items; i != NULL; i = i->next) {
        if (i->staged.id.term == 0) {
            continue;
        }
        struct dbr_staged_list *copy = dbr_calloc(1, sizeof(*copy));
        if (copy == NULL) {
            dbr_staged_list_destroy(*out);
            *out = NULL;
            return DEBROS_ENOMEM;
        }
        *copy = (struct dbr_staged_list){.next = *out, .staged = i->staged};
        *out = copy;
    }
    return 0;
}

/* ---- The end of a stage ---- */

struct dbr_stage_item *dbr_stage_list_close(struct dbr_store *store,
                                            const struct dbr_namespace *ns)
{
    if (dbr_stage_of(dbr_pages_of(ns->db)) == NULL) {
        return NULL;
    }
    dbr_mutex_lock(&store->lock);
    struct dbr_stage_item *item = item_of(*find(store, ns->name));
    if (item != NULL) {
        item->is_closed = true;
        while (item->is_borrowed) {
            dbr_cond_wait(&store->changed, &store->lock);
        }
        const struct dbr_staged *prepared = dbr_stage_prepared(item->stage);
        item->is_prepared = prepared != NULL;
        item->head.staged = prepared != NULL ? *prepared : item->head.staged;
    }
    dbr_mutex_unlock(&store->lock);
    return item;
}

/* Its stage is destroyed. */
static void remove_item(struct dbr_store *store, struct dbr_stage_item *item)
{
    struct dbr_staged_list *head = &item->head;
    dbr_mutex_lock(&store->lock);
    *find(store, head->staged.ns) = head->next;
    dbr_mutex_unlock(&store->lock);
    if (item->is_prepared && head->staged.id.term != 0) {
        head->next = store->stages.ended;
        store->stages.ended = head;
    } else {
        dbr_free(item);
    }
}

void dbr_stage_list_drop(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_stage_item *item = dbr_stage_list_close(store, ns);
    if (item != NULL) {
        dbr_assert(dbr_proposals_commit_record_index(dbr_pages_of(ns->db)) == 0);
        dbr_stage_drop(item->stage, dbr_pages_of(ns->db));
        remove_item(store, item);
        ns->wal.look_at = 0;
    } else if (dbr_leader_file_is_staged(dbr_pages_of(ns->db))) {
        /* SQLite has ended a transaction after an error, without a rollback. */
        (void)dbr_leader_file_skip_journal(ns->db->sql);
        ns->is_stale = true;
    }
}

void dbr_stage_list_keep(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_stage_item *item = dbr_stage_list_close(store, ns);
    if (item != NULL) {
        dbr_stage_close(item->stage, dbr_pages_of(ns->db));
        remove_item(store, item);
    }
}

void dbr_stage_list_before_commit(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_lost_stage_forget(store, ns);
    if (dbr_proposals_commit_record_index(dbr_pages_of(ns->db)) != 0) {
        (void)dbr_stage_list_close(store, ns);
    } else {
        dbr_stage_list_drop(store, ns);
    }
}

void dbr_stage_list_after_commit(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_stage_item *item = dbr_stage_list_find(store, ns->name);
    if (item != NULL) {
        dbr_assert(item->is_closed && dbr_stage_of(dbr_pages_of(ns->db)) == NULL);
        ns->is_replaced = ns->is_replaced || item->head.staged.is_image;
        ns->generation += item->head.staged.is_image;
        ns->wal.look_at = 0;
        ns->wal.staged_end = (uint32_t)ns->db->wal_pages;
        remove_item(store, item);
    }
}

void dbr_stage_list_tell(struct dbr_store *store, struct dbr_apply_job *job)
{
    while (store->stages.ended != NULL) {
        struct dbr_staged_list *head = store->stages.ended;
        store->stages.ended = head->next;
        head->next = job->report.ended_stages;
        job->report.ended_stages = head;
    }
}

/* ---- Borrowing ---- */

struct dbr_stage *dbr_stages_borrow(struct dbr_store *store, const char *ns,
                                    struct dbr_stage_id id)
{
    struct dbr_stage *stage = NULL;
    dbr_mutex_lock(&store->lock);
    struct dbr_stage_item *item = item_of(*find(store, ns));
    if (item != NULL && !item->is_closed &&
        dbr_stage_id_equal(item->head.staged.id, id)) {
        dbr_assert(!item->is_borrowed);
        item->is_borrowed = true;
        stage = item->stage;
    }
    dbr_mutex_unlock(&store->lock);
    return stage;
}

void dbr_stages_give_back(struct dbr_store *store, struct dbr_stage *stage)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_staged_list *head = store->stages.items;
    while (item_of(head)->stage != stage || !item_of(head)->is_borrowed) {
        head = head->next;
    }
    item_of(head)->is_borrowed = false;
    dbr_cond_broadcast(&store->changed);
    dbr_mutex_unlock(&store->lock);
}
