/* What a proposal has changed, as entries of the log: one, or several where they would be
 * too large. A follower shows a database as soon as it has its last part, but a leader
 * forgets all of a change that stays without its end. So where there are several entries
 * and several databases, the last entry has the last part of each, without pages. */
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "pages/value_places.h"
#include "store/write/encode.h"
#include "vfs/page.h"

static int out_of_memory(struct dbr_apply *a)
{
    return dbr_detail_set(&a->job->detail, DEBROS_ENOMEM, "entry: out of memory");
}

/* The next database that the entry has changed, from `ns` on. */
static struct dbr_namespace *find_changed(const struct dbr_encoding *e,
                                          struct dbr_namespace *ns)
{
    uint64_t index = e->proposed->index;
    while (ns != NULL && (ns->proposed_at < index ||
                          dbr_proposals_find(dbr_pages_of(ns->db), index) == NULL)) {
        ns = ns->next_open;
    }
    return ns;
}

int dbr_encode_begin(struct dbr_apply *a, struct dbr_proposed *proposed,
                     const struct dbr_sql_entry *entry)
{
    struct dbr_encoding *e = &a->store->encoding;
    *e = (struct dbr_encoding){.proposed = proposed,
                               .time_ms = entry->time_ms,
                               .feature_level = entry->feature_level};
    e->ns = find_changed(e, a->store->open);
    return dbr_encode_run(a);
}

/* A buffer that grows is copied. So a change gets its room at once. */
static void reserve(const struct dbr_encoding *e, struct dbr_buf *entry, size_t part_size)
{
    uint64_t n_pages = e->pages.is_image ? e->pages.n_pages : e->pages.set->n;
    uint64_t size = n_pages * DBR_PAGE_SIZE;
    for (const struct dbr_change *c = e->keys.next; c != NULL && size < part_size;
         c = c->next) {
        size += c->key.len + (c->place.page != 0 ? 0 : c->value.len);
    }
    size_t room = part_size - entry->len;
    (void)dbr_buf_reserve(entry, (size < room ? (size_t)size : room) + 2 * DBR_PAGE_SIZE);
}

/* Pages of one database, and then the keys that have changed in it, until the entry has
 * `part_size` bytes and at most a page more. SQLite's code. */
static int fill(struct dbr_encoding *e, struct dbr_sql_pages_writer *w,
                struct dbr_buf *entry, size_t part_size)
{
    struct dbr_namespace *ns = e->ns;
    uint64_t index = e->proposed->index;
    int rc = SQLITE_OK;
    dbr_assert(entry->len < part_size);
    if (!e->is_begun) {
        struct dbr_proposal *proposal = dbr_proposals_find(dbr_pages_of(ns->db), index);
        proposal->clock_ms = ns->db->kv.newest_ms;
        proposal->is_image = ns->image_at == index;
        rc = dbr_page_encoder_begin(&e->pages, dbr_pages_of(ns->db), index,
                                    proposal->is_image);
        if (dbr_level_has_value_places(e->feature_level)) {
            dbr_value_places_find(&e->proposed->changes, ns->name, dbr_pages_of(ns->db),
                                  index);
        }
        dbr_changes_encoder_begin(&e->keys, &e->proposed->changes, ns->name, index);
    }
    size_t room = part_size - entry->len;
    reserve(e, entry, part_size);
    dbr_sql_pages_begin(w, entry);
    size_t begin = entry->len;
    if (rc == SQLITE_OK) {
        rc = dbr_page_encoder_run(&e->pages, entry, begin + room);
    }
    size_t used = entry->len - begin;
    dbr_sql_pages_keys(w, entry);
    if (e->pages.is_done && used < room) {
        dbr_changes_encoder_run(&e->keys, entry, room - used);
    }
    return rc;
}

/* The stage that the entry commits. A commit record changes only one database. */
static struct dbr_stage_id stage_of(const struct dbr_namespace *ns, uint64_t index)
{
    const struct dbr_pages *pages = dbr_pages_of(ns->db);
    return dbr_proposals_commit_record_index(pages) == index
               ? dbr_stage_prepared(dbr_stage_of(pages))->id
               : (struct dbr_stage_id){0};
}

/* For fork.h. An erasure does not depend on what was there. SQLite's code. */
static int find_replaced(const struct dbr_encoding *e, uint64_t *sum)
{
    uint64_t index = e->proposed->index;
    return !e->is_begun && e->ns->image_at == index && e->ns->erased_at != index &&
                   dbr_level_has_replaced_sum(e->feature_level)
               ? dbr_page_sum(dbr_pages_of(e->ns->db), index, sum)
               : SQLITE_OK;
}

static int add_pages(struct dbr_apply *a, struct dbr_buf *entry)
{
    struct dbr_encoding *e = &a->store->encoding;
    struct dbr_namespace *ns = e->ns;
    struct dbr_sql_pages_writer w;
    uint64_t replaced = 0;
    int rc = fill(e, &w, entry, a->store->config.part_size);
    rc = rc == SQLITE_OK ? find_replaced(e, &replaced) : rc;
    bool is_done = e->pages.is_done && e->keys.next == NULL;
    bool is_last = is_done && !e->ends_together;
    const struct dbr_sql_pages pages = {.ns = ns->name,
                                        .is_first = !e->is_begun,
                                        .is_last = is_last,
                                        .is_image = e->pages.is_image,
                                        .number = e->proposed->index,
                                        .n_pages = e->pages.n_pages,
                                        .sum_before = e->pages.sum_before,
                                        .sum_replaced = replaced,
                                        .sum_after = is_last ? e->pages.sum_after : 0,
                                        .due_ms = ns->db->kv.due_ms,
                                        .clock_ms = ns->db->kv.newest_ms,
                                        .staged = stage_of(ns, e->proposed->index)};
    dbr_sql_pages_end(&w, entry, &pages);
    if (rc != SQLITE_OK || entry->failed) {
        return rc != SQLITE_OK && rc != SQLITE_NOMEM ? dbr_apply_storage_error(a, ns, rc)
                                                     : out_of_memory(a);
    }
    e->is_begun = !is_done;
    if (is_done) {
        e->ns = find_changed(e, ns->next_open);
    }
    return 0;
}

static void add_last_parts(struct dbr_store *store, struct dbr_buf *entry)
{
    struct dbr_encoding *e = &store->encoding;
    uint64_t index = e->proposed->index;
    for (struct dbr_namespace *ns = find_changed(e, store->open); ns != NULL;
         ns = find_changed(e, ns->next_open)) {
        const struct dbr_proposal *p = dbr_proposals_find(dbr_pages_of(ns->db), index);
        const struct dbr_sql_pages pages = {.ns = ns->name,
                                            .is_last = true,
                                            .is_image = p->is_image,
                                            .number = index,
                                            .n_pages = p->n_pages,
                                            .sum_after = p->sum,
                                            .due_ms = ns->db->kv.due_ms,
                                            .clock_ms = ns->db->kv.newest_ms};
        dbr_sql_entry_add_pages(entry, &pages);
    }
    e->ends_together = false;
}

static bool has_more(const struct dbr_encoding *e)
{
    return e->ns != NULL || e->ends_together;
}

static int add_part(struct dbr_apply *a, struct dbr_apply_part *part)
{
    struct dbr_encoding *e = &a->store->encoding;
    int err = 0;
    dbr_sql_entry_head(&part->data, e->feature_level, e->time_ms, 0);
    dbr_sql_entry_clock(&part->data, e->proposed->clock_ms);
    if (e->ns == NULL && e->ends_together) {
        add_last_parts(a->store, &part->data);
    }
    while (err == 0 && e->ns != NULL && part->data.len < a->store->config.part_size) {
        err = add_pages(a, &part->data);
    }
    if (err == 0 && has_more(e)) {
        dbr_sql_entry_more(&part->data);
    }
    return err == 0 && part->data.failed ? out_of_memory(a) : err;
}

/* Only the first entry can tell whether there are several: then it is made again. */
static int add_first_part(struct dbr_apply *a, struct dbr_apply_part *part)
{
    struct dbr_encoding *e = &a->store->encoding;
    struct dbr_namespace *first = e->ns;
    int err = add_part(a, part);
    if (err != 0 || e->ns == NULL || find_changed(e, first->next_open) == NULL) {
        return err;
    }
    e->ns = first;
    e->is_begun = false;
    e->ends_together = true;
    part->data.len = 0;
    return add_part(a, part);
}

int dbr_encode_run(struct dbr_apply *a)
{
    DBR_FAILPOINT("store.encode.run");
    dbr_assert(a->job->type == DBR_APPLY_EXECUTE);
    struct dbr_encoding *e = &a->store->encoding;
    struct dbr_apply_part **end = &a->job->write.parts;
    size_t n = 0;
    int err = 0;
    do {
        struct dbr_apply_part *part = dbr_calloc(1, sizeof(*part));
        if (part == NULL) {
            return out_of_memory(a);
        }
        *end = part;
        end = &part->next;
        err = e->proposed->n_parts++ == 0 ? add_first_part(a, part) : add_part(a, part);
    } while (err == 0 && has_more(e) && ++n < DBR_PARTS_MAX);
    e->proposed->is_whole = err == 0 && !has_more(e);
    a->job->write.has_more = !e->proposed->is_whole;
    if (e->proposed->is_whole) {
        e->proposed = NULL;
    }
    return err;
}

void dbr_encode_drop(struct dbr_store *store)
{
    store->encoding = (struct dbr_encoding){0};
}
