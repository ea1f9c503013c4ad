/* Strict serializability by log index: the committed log is one order of all writes. Run
 * by the model in that order, it must give every answer that was given; and the order
 * must respect real time, which load.c checks as the answers come (`floor`). */
#include <stdlib.h>

#include "base/hash.h"
#include "command/codec.h"
#include "store/internal.h"
#include "store/write/proposed.h"
#include "world.h"

/* Of several runs the last one was proposed. NULL: the entry is a later part, or has
 * statements. */
static const struct sim_run *find_run(const struct sim_world *w, uint64_t index,
                                      uint64_t term)
{
    size_t i = w->n_runs;
    while (i > 0 && (w->runs[i - 1].index != index || w->runs[i - 1].term != term)) {
        i--;
    }
    return i > 0 ? &w->runs[i - 1] : NULL;
}

/* The clock of keys may stand or fall. But if it runs faster than the true time, keys and
 * locks end early. Each leader adds 1. */
static void check_key_clock(struct sim_world *w, const struct dbr_apply_entry *entry)
{
    const struct sim_run *run = find_run(w, entry->index, entry->term);
    const struct sim_key_clock last = w->key_clock;
    if (run == NULL || run->clock.ms == 0) {
        return;
    }
    if (last.ms != 0 && run->clock.ms + last.at > last.ms + run->clock.at + 1) {
        sim_fail(w, "entry %llu moves the clock of keys by %llu ms, after %llu true ones",
                 (unsigned long long)entry->index,
                 (unsigned long long)(run->clock.ms - last.ms),
                 (unsigned long long)(run->clock.at - last.at));
    }
    w->key_clock = run->clock;
}

/* State machine safety: all nodes apply the same entry at an index. */
static void committed(struct sim_world *w, int node, const struct dbr_apply_entry *entry)
{
    if (entry->index >= w->n_entries) {
        size_t n = 2 * (size_t)entry->index + 64;
        w->entries = realloc(w->entries, n * sizeof(*w->entries));
        memset(w->entries + w->n_entries, 0, (n - w->n_entries) * sizeof(*w->entries));
        w->n_entries = n;
    }
    struct sim_entry *known = &w->entries[entry->index];
    if (known->data.len == 0) {
        known->term = entry->term;
        dbr_buf_add(&known->data, entry->data.data, entry->data.len);
        check_key_clock(w, entry);
    } else if (known->term != entry->term || known->data.len != entry->data.len ||
               memcmp(known->data.data, entry->data.data, entry->data.len) != 0) {
        sim_fail(w, "node %d applies another entry %llu than the others", node,
                 (unsigned long long)entry->index);
    }
}

void sim_history_committed(struct sim_world *w, int node,
                           const struct dbr_apply_entry *entries)
{
    for (; entries != NULL && !w->nodes[node].is_apart; entries = entries->next) {
        committed(w, node, entries);
    }
}

uint64_t sim_last_command(const struct sim_world *w, uint64_t index)
{
    while (index > 0 && (index >= w->n_entries || w->entries[index].data.len == 0)) {
        index--;
    }
    return index;
}

/* Request `i` has not run, because the database may have forgotten a copy of it. Another
 * copy in the same entry can have another outcome. */
static bool is_doubted(const struct dbr_store *store, const struct dbr_apply_job *job,
                       size_t i)
{
    const struct dbr_apply_request *all = job->write.requests;
    const struct dbr_proposed *p = store->proposed;
    size_t n_before = 0;
    for (size_t k = 0; k < i; k++) {
        n_before += dbr_sql_key_equal(&all[k].key, &all[i].key);
    }
    while (p != NULL && p->index != job->write.batch.index) {
        p = p->next;
    }
    const struct dbr_apply_outcome *o = p != NULL ? p->outcomes : NULL;
    while (o != NULL && (!dbr_sql_key_equal(&o->key, &all[i].key) || n_before-- > 0)) {
        o = o->next;
    }
    return o != NULL && o->reply->reason == DEBROS_REASON_OUTCOME_UNKNOWN;
}

void sim_history_ran(struct sim_world *w, int node, const struct dbr_apply_job *job)
{
    const struct dbr_apply_batch *batch = &job->write.batch;
    const struct dbr_sql_entry *entry = &batch->entry;
    if (job->type != DBR_APPLY_EXECUTE || job->status != 0 || batch->index == 0) {
        return;
    }
    if (w->n_runs == w->cap_runs) {
        w->cap_runs = 2 * w->cap_runs + 64;
        w->runs = realloc(w->runs, w->cap_runs * sizeof(*w->runs));
    }
    sim_seen(w, SIM_SEEN_RUN);
    if (w->n_runs > 0 && w->runs[w->n_runs - 1].index == batch->index) {
        sim_seen(w, SIM_SEEN_RUN_AGAIN);
    }
    struct sim_run *run = &w->runs[w->n_runs++];
    *run = (struct sim_run){.index = batch->index,
                            .term = job->write.term,
                            .clock = {entry->clock_ms, w->nodes[node].gathered_at}};
    dbr_sql_entry_head(&run->data, entry->feature_level, entry->time_ms, entry->seed);
    dbr_sql_entry_clock(&run->data, entry->clock_ms);
    for (size_t i = 0; i < entry->n_transactions; i++) {
        dbr_sql_entry_add(&run->data, &entry->transactions[i]);
    }
    for (size_t i = 0; i < job->write.n_requests; i++) {
        const struct dbr_apply_request *request = &job->write.requests[i];
        bool is_left_out = request->is_put_off || atomic_load(&request->is_abandoned) ||
                           is_doubted(w->nodes[node].store, job, i);
        uint8_t fate = is_left_out                ? SIM_RUN_ABANDONED
                       : request->refusal != NULL ? SIM_RUN_REFUSED
                                                  : SIM_RUN_DONE;
        if (request->is_put_off) {
            sim_seen(w, SIM_SEEN_PUT_OFF);
        }
        dbr_buf_add(&run->fates, &fate, 1);
    }
}

/* The transactions whose pages the entry has. */
static int decode_run(const struct sim_world *w, uint64_t index, uint64_t term,
                      struct dbr_sql_entry *entry, struct dbr_arena *arena)
{
    const struct sim_run none = {0};
    const struct sim_run *run = find_run(w, index, term);
    run = run != NULL ? run : &none;
    int err =
        dbr_sql_entry_decode(entry, arena, dbr_bytes(run->data.data, run->data.len));
    if (err != 0) {
        return err;
    }
    struct dbr_sql_transaction *kept =
        dbr_arena_calloc(arena, entry->n_transactions + 1, sizeof(*kept));
    size_t n = 0;
    for (size_t k = 0; k < entry->n_transactions; k++) {
        uint8_t fate = k < run->fates.len ? run->fates.data[k] : SIM_RUN_DONE;
        kept[n] = entry->transactions[k];
        kept[n].n_statements = fate == SIM_RUN_REFUSED ? 0 : kept[n].n_statements;
        bool is_skipped =
            w->entries[index].is_skipped && strcmp(kept[n].ns, "default") == 0;
        n += fate != SIM_RUN_ABANDONED && !is_skipped;
    }
    entry->transactions = kept;
    entry->n_transactions = n;
    return 0;
}

void sim_history_finish(struct sim_world *w)
{
    for (size_t i = 0; i < w->n_runs; i++) {
        dbr_buf_finish(&w->runs[i].data);
        dbr_buf_finish(&w->runs[i].fates);
    }
    free(w->runs);
    for (size_t i = 0; i < w->n_entries; i++) {
        dbr_buf_finish(&w->entries[i].data);
    }
    free(w->entries);
}

/* ---- The check -----------------------------------------------------------------------
 */

struct key {
    UT_hash_handle hh;
    struct dbr_sql_key key;
};

struct check {
    struct sim_world *w;
    struct sim_model model;
    struct key *keys;
    int64_t *reads;  /* numbers of the reads, by index */
    bool has_writes; /* of the workload, as statements */
    uint32_t feature_level; /* of the entry */
    size_t n_reads, next_read;
};

static bool is_first(struct check *c, const struct dbr_sql_key *key)
{
    struct key *known;
    struct key *item = calloc(1, sizeof(*item));
    memcpy(item->key.client, key->client, sizeof(key->client));
    item->key.seq = key->seq;
    HASH_FIND(hh, c->keys, &item->key, sizeof(item->key), known);
    if (known != NULL) {
        free(item);
        return false;
    }
    HASH_ADD(hh, c->keys, key, sizeof(item->key), item);
    return true;
}

/* The log has the write of a user who was told that its row is lost. */
static void check_lost_row(const struct check *c, int64_t id, int status)
{
    const struct sim_record *r = &c->w->records[id];
    if (status != 0 || !r->returns) {
        sim_fail(c->w,
                 "write %lld is said to be done without its rows: the model says %s",
                 (long long)id, debros_err_name(status));
    }
    if (c->feature_level >= DBR_FEATURE_PAGES && r->status != DEBROS_ENOMEM) {
        sim_fail(c->w, "write %lld lost its row, which the leader has saved",
                 (long long)id);
    }
}

static void check_write(struct check *c, uint64_t index, int64_t id)
{
    struct sim_world *w = c->w;
    struct sim_record *r = &w->records[id];
    int64_t changes;
    int status = sim_model_write(&c->model, r, id, &changes);
    if (r->applied) {
        sim_fail(w, "write %lld is in the log twice, under two keys", (long long)id);
    }
    r->applied = true;
    r->applied_in = w->entries[index].term;
    bool answered = r->outcome == SIM_ACKED || r->outcome == SIM_REFUSED;
    if (r->outcome == SIM_LOST) {
        check_lost_row(c, id, status);
    }
    if (answered && r->status != status) {
        sim_fail(w, "write %lld at %llu was answered %s, the model says %s",
                 (long long)id, (unsigned long long)index, debros_err_name(r->status),
                 debros_err_name(status));
    }
    if (r->outcome == SIM_ACKED && (r->index != index || r->changes != changes)) {
        sim_fail(w,
                 "write %lld: answered index %llu and %lld changes, the log has it at "
                 "%llu, the model counts %lld",
                 (long long)id, (unsigned long long)r->index, (long long)r->changes,
                 (unsigned long long)index, (long long)changes);
    }
    if (r->outcome == SIM_UNKNOWN) {
        sim_seen(w, SIM_SEEN_UNKNOWN_APPLIED);
    }
    if (r->outcome == SIM_ACKED && w->workload == SIM_WORK_REGISTER && changes == 0) {
        sim_seen(w, SIM_SEEN_CAS_LOST);
    }
    if (status != 0) {
        sim_seen(w, SIM_SEEN_CONSTRAINT);
    }
}

static void check_transaction(struct check *c, uint64_t index,
                              const struct dbr_sql_transaction *t)
{
    bool is_load = t->n_statements > 0 && t->statements[0].n_params == 2 &&
                   strcmp(t->ns, "default") == 0 &&
                   t->statements[0].params[0].type == DEBROS_INTEGER;
    int64_t id = is_load ? t->statements[0].params[0].as.integer : 0;
    bool is_known = id > 0 && id < c->w->next_id;
    if (c->feature_level < DBR_FEATURE_PAGES && t->confirmed != 0) {
        sim_fail(c->w, "entry %llu has a field that members of 0.4 do not know",
                 (unsigned long long)index);
    }
    if (is_first(c, &t->key)) {
        if (is_known) {
            check_write(c, index, id);
        }
        return;
    }
    sim_seen(c->w, SIM_SEEN_DUPLICATE);
    const struct sim_record *r = is_known ? &c->w->records[id] : NULL;
    if (r != NULL && r->returns && r->outcome == SIM_ACKED &&
        r->applied_in != c->w->entries[index].term) {
        sim_seen(c->w, SIM_SEEN_ROWS_SAVED);
    }
}

/* Reads that saw the log up to here, or up to an index before the next command. */
static void check_reads(struct check *c, uint64_t before)
{
    for (; c->next_read < c->n_reads; c->next_read++) {
        int64_t id = c->reads[c->next_read];
        const struct sim_record *r = &c->w->records[id];
        if (r->index >= before) {
            return;
        }
        if (r->rows != c->model.rows || r->hash != sim_model_hash(&c->model)) {
            sim_fail(c->w,
                     "read %lld of level %d at %llu saw %llu rows, the model has %llu%s",
                     (long long)id, (int)r->level, (unsigned long long)r->index,
                     (unsigned long long)r->rows, (unsigned long long)c->model.rows,
                     r->rows == c->model.rows ? ", and other values" : "");
        }
    }
}

/* Whether the entry is the first part of a change that came to its end; or all of it. */
static bool is_whole(const struct sim_world *w, uint64_t first)
{
    bool has_more = true;
    for (uint64_t i = first; has_more && i < w->n_entries; i++) {
        struct dbr_sql_entry entry;
        struct dbr_arena arena;
        const struct dbr_buf *data = &w->entries[i].data;
        if (data->len == 0) {
            continue; /* no command */
        }
        dbr_arena_init(&arena, 0);
        int err = dbr_sql_entry_decode(&entry, &arena, dbr_bytes(data->data, data->len));
        uint64_t number = err == 0 && entry.n_pages > 0 ? entry.pages[0].number : i;
        has_more = entry.has_more;
        dbr_arena_finish(&arena);
        if (err != 0 || number != first) {
            return false;
        }
    }
    return !has_more;
}

/* What it holds, or for pages what has changed them. */
static int decode_entry(struct check *c, uint64_t index, struct dbr_sql_entry *entry,
                        struct dbr_arena *arena)
{
    struct sim_world *w = c->w;
    const struct sim_entry *known = &w->entries[index];
    int err =
        dbr_sql_entry_decode(entry, arena, dbr_bytes(known->data.data, known->data.len));
    if (err != 0 || entry->n_transactions > 0) {
        c->has_writes = c->has_writes || (index > 3 && entry->n_transactions > 0);
        return err;
    }
    if (c->has_writes) {
        sim_seen(w, SIM_SEEN_UPGRADED);
        c->has_writes = false;
    }
    return is_whole(w, index) ? decode_run(w, index, known->term, entry, arena) : 0;
}

static void check_entry(struct check *c, uint64_t index)
{
    struct dbr_sql_entry entry;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    if (decode_entry(c, index, &entry, &arena) != 0) {
        sim_fail(c->w, "entry %llu is malformed", (unsigned long long)index);
    } else {
        c->feature_level = entry.feature_level;
        if (entry.n_transactions > 1) {
            sim_seen(c->w, SIM_SEEN_BATCHED);
        }
        for (size_t i = 0; i < entry.n_transactions; i++) {
            check_transaction(c, index, &entry.transactions[i]);
        }
    }
    dbr_arena_finish(&arena);
}

static const struct sim_record *sorting;

static int by_index(const void *a, const void *b)
{
    const struct sim_record *x = &sorting[*(const int64_t *)a];
    const struct sim_record *y = &sorting[*(const int64_t *)b];
    return x->index < y->index ? -1 : x->index > y->index;
}

static void collect_reads(struct check *c)
{
    c->reads = calloc((size_t)c->w->next_id, sizeof(*c->reads));
    for (int64_t id = 1; id < c->w->next_id; id++) {
        const struct sim_record *r = &c->w->records[id];
        if (r->is_read && r->outcome == SIM_ACKED) {
            c->reads[c->n_reads++] = id;
        }
    }
    sorting = c->w->records;
    qsort(c->reads, c->n_reads, sizeof(*c->reads), by_index);
}

static void check_lost(struct sim_world *w)
{
    for (int64_t id = 1; id < w->next_id; id++) {
        const struct sim_record *r = &w->records[id];
        if (!r->is_read && !r->applied &&
            (r->outcome == SIM_ACKED || r->outcome == SIM_LOST)) {
            sim_fail(w, "write %lld was acknowledged and is not in the log",
                     (long long)id);
        } else if (!r->is_read && !r->applied && r->outcome == SIM_UNKNOWN) {
            sim_seen(w, SIM_SEEN_UNKNOWN_LOST);
        }
    }
}

void sim_history_check(struct sim_world *w)
{
    struct check c = {.w = w};
    struct key *item;
    struct key *tmp;
    sim_model_init(&c.model, w->workload);
    collect_reads(&c);
    for (uint64_t index = 1; index < w->n_entries; index++) {
        if (w->entries[index].data.len > 0) {
            check_reads(&c, index);
            check_entry(&c, index);
        }
    }
    check_reads(&c, UINT64_MAX);
    check_lost(w);
    HASH_ITER(hh, c.keys, item, tmp)
    {
        HASH_DEL(c.keys, item);
        free(item);
    }
    free(c.reads);
    sim_model_finish(&c.model);
}
