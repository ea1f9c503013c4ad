#include "command/job.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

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

static bool may_follow(enum dbr_apply_job_type before, enum dbr_apply_job_type type)
{
    switch (type) {
    case DBR_APPLY_HOLD:
    case DBR_APPLY_LONG:
        return before == DBR_APPLY_HOLD;
    case DBR_APPLY_EXECUTE:
        return before == DBR_APPLY_LONG;
    case DBR_APPLY_RELEASE:
        return before != DBR_APPLY_EXECUTE;
    default:
        return false;
    }
}

void dbr_apply_job_advance(struct dbr_apply_job *job, enum dbr_apply_job_type type)
{
    dbr_assert(dbr_apply_job_is_write(job) && job->write.lane != 0);
    dbr_assert(may_follow(job->type, type));
    job->type = type;
}

void dbr_apply_job_clear(struct dbr_apply_job *job)
{
    while (dbr_apply_job_is_write(job) && job->write.parts != NULL) {
        struct dbr_apply_part *next = job->write.parts->next;
        dbr_buf_finish(&job->write.parts->data);
        dbr_free(job->write.parts);
        job->write.parts = next;
    }
    dbr_apply_outcomes_destroy(job->outcomes);
    job->outcomes = NULL;
    dbr_changes_cut(&job->changes, NULL);
}

static void destroy_entries(struct dbr_apply_entry *entry)
{
    while (entry != NULL) {
        struct dbr_apply_entry *next = entry->next;
        dbr_shared_release(entry->memory);
        dbr_free(entry);
        entry = next;
    }
}

static void finish_batch(struct dbr_apply_batch *batch)
{
    for (size_t i = 0; i < batch->entry.n_transactions; i++) {
        dbr_shared_release(batch->entry.transactions[i].memory);
    }
    dbr_free(batch->entry.transactions);
}

void dbr_apply_job_destroy(struct dbr_apply_job *job)
{
    if (job == NULL) {
        return;
    }
    if (job->type == DBR_APPLY_ENTRIES) {
        destroy_entries(job->entries);
    } else if (dbr_apply_job_is_write(job)) {
        finish_batch(&job->write.batch);
    } else if (job->type == DBR_APPLY_PREPARE) {
        dbr_buf_finish(&job->prepare.descriptor);
    } else if (job->type == DBR_APPLY_EXPORT) {
        dbr_buf_finish(&job->export.names);
        dbr_buf_finish(&job->export.checkpoint);
    } else if (job->type == DBR_APPLY_ARCHIVE) {
        dbr_buf_finish(&job->archive.databases);
    }
    dbr_apply_job_clear(job);
    dbr_staged_list_destroy(job->report.ended_stages);
    dbr_full_destroy(job->report.full);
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
