#include "command/job.h"

#include <string.h>

#include "base/alloc.h"

struct dbr_apply_job *dbr_apply_job_create(enum dbr_apply_job_type type)
{
    struct dbr_apply_job *job = dbr_calloc(1, sizeof(*job));
    if (job != NULL) {
        job->type = type;
    }
    return job;
}

void dbr_apply_outcomes_destroy(struct dbr_apply_outcome *outcomes)
{
    while (outcomes != NULL) {
        struct dbr_apply_outcome *next = outcomes->next;
        dbr_sql_reply_destroy(outcomes->reply);
        dbr_free(outcomes);
        outcomes = next;
    }
}

void dbr_staged_list_destroy(struct dbr_staged_list *list)
{
    while (list != NULL) {
        struct dbr_staged_list *next = list->next;
        dbr_free(list);
        list = next;
    }
}

void dbr_apply_job_clear(struct dbr_apply_job *job)
{
    while (job->parts != NULL) {
        struct dbr_apply_part *next = job->parts->next;
        dbr_buf_finish(&job->parts->data);
        dbr_free(job->parts);
        job->parts = next;
    }
    dbr_apply_outcomes_destroy(job->outcomes);
    job->outcomes = NULL;
    dbr_changes_cut(&job->changes, NULL);
}

void dbr_apply_job_destroy(struct dbr_apply_job *job)
{
    if (job == NULL) {
        return;
    }
    while (job->entries != NULL) {
        struct dbr_apply_entry *next = job->entries->next;
        dbr_shared_release(job->entries->memory);
        dbr_free(job->entries);
        job->entries = next;
    }
    for (size_t i = 0; i < job->batch.entry.n_transactions; i++) {
        dbr_shared_release(job->batch.entry.transactions[i].memory);
    }
    dbr_free(job->batch.entry.transactions);
    dbr_apply_job_clear(job);
    dbr_staged_list_destroy(job->ended_stages);
    dbr_buf_finish(&job->descriptor);
    dbr_full_destroy(job->full);
    dbr_access_destroy(job->access);
    dbr_free(job);
}

bool dbr_apply_batch_add(struct dbr_apply_batch *batch,
                         const struct dbr_sql_transaction *transaction, size_t size)
{
    struct dbr_sql_entry *entry = &batch->entry;
    if (entry->n_transactions == batch->capacity) {
        /* A write is alone, or it has many neighbours. */
        size_t capacity = batch->capacity == 1 ? 32 : 2 * batch->capacity + 1;
        void *more =
            dbr_realloc_array(entry->transactions, capacity, sizeof(*transaction));
        if (more == NULL) {
            return false;
        }
        entry->transactions = more;
        batch->capacity = capacity;
    }
    (void)dbr_shared_hold(transaction->memory);
    entry->transactions[entry->n_transactions++] = *transaction;
    batch->size += size;
    return true;
}

struct dbr_apply_entry *dbr_apply_entry_share(uint64_t index, uint64_t term, bool wanted,
                                              debros_bytes data,
                                              struct dbr_shared *memory)
{
    struct dbr_apply_entry *entry =
        dbr_apply_entry_create(index, term, wanted, dbr_bytes(NULL, 0));
    if (entry != NULL) {
        entry->data = data;
        entry->memory = dbr_shared_hold(memory);
    }
    return entry;
}

struct dbr_apply_entry *dbr_apply_entry_create(uint64_t index, uint64_t term, bool wanted,
                                               debros_bytes data)
{
    if (data.len > SIZE_MAX - sizeof(struct dbr_apply_entry)) {
        return NULL;
    }
    struct dbr_apply_entry *entry = dbr_malloc(sizeof(*entry) + data.len);
    if (entry == NULL) {
        return NULL;
    }
    uint8_t *copy = (uint8_t *)(entry + 1);
    if (data.len > 0) {
        memcpy(copy, data.data, data.len);
    }
    *entry = (struct dbr_apply_entry){.index = index,
                                      .term = term,
                                      .wanted = wanted,
                                      .data = dbr_bytes(copy, data.len)};
    return entry;
}

struct dbr_query_job *dbr_query_job_create(uint64_t token, const char *ns,
                                           const debros_statement *statement)
{
    struct dbr_query_job *job = dbr_calloc(1, sizeof(*job));
    if (job == NULL) {
        return NULL;
    }
    dbr_arena_init(&job->arena, 0);
    job->token = token;
    job->ns = dbr_arena_strdup(&job->arena, ns);
    if (job->ns == NULL ||
        !dbr_sql_statement_copy(&job->arena, &job->statement, statement)) {
        dbr_query_job_destroy(job);
        return NULL;
    }
    return job;
}

void dbr_query_job_destroy(struct dbr_query_job *job)
{
    if (job != NULL) {
        dbr_sql_reply_destroy(job->reply);
        dbr_arena_finish(&job->arena);
        dbr_free(job);
    }
}
