#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/reader.h"
#include "consensus/commit_record.h"
#include "model.h"

#define GAP 3U /* between the numbers of two staged pages; the first one is GAP */

void model_fail(struct model *m, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (m->why[0] == '\0') {
        (void)vsnprintf(m->why, sizeof(m->why), format, args);
    }
    va_end(args);
}

static size_t ns_of(debros_bytes command)
{
    return command.data[command.len - 1];
}

static bool is_commit_record(const struct dbr_log_entry *entry, struct dbr_stage_id *id)
{
    struct dbr_commit_record commit_record = {0};
    bool is = entry->type == DBR_ENTRY_COMMAND &&
              dbr_commit_record_decode(&commit_record, entry->data);
    *id = (struct dbr_stage_id){entry->term, commit_record.number};
    return is;
}

static bool has_prepared(const struct model_node *node, size_t ns, struct dbr_stage_id id)
{
    const struct model_stage *stage = &node->disk.stages[ns];
    return stage->is_prepared && dbr_stage_id_equal(stage->staged.id, id);
}

/* ---- The log ---------------------------------------------------------------------- */

void model_check_append(struct model_node *node, const struct dbr_log_op *op)
{
    struct dbr_stage_id id;
    for (size_t i = 0; op->type == DBR_LOG_APPEND && i < op->n_entries; i++) {
        if (!is_commit_record(&op->entries[i], &id)) {
            continue;
        }
        size_t ns = ns_of(op->entries[i].data);
        if (!has_prepared(node, ns, id) &&
            node->disk.state.dbs[ns].index < op->index + i) {
            model_fail(node->model, "node %d accepts the stamp %d without its pages",
                       (int)node->id, (int)(op->index + i));
        }
    }
}

static void append(struct model_disk *disk, const struct dbr_log_entry *entry)
{
    dbr_assert(disk->last + 1 < MODEL_ENTRIES);
    struct dbr_log_entry *own = &disk->entries[++disk->last];
    uint8_t *data = malloc(entry->data.len + 1);
    dbr_assert(data != NULL);
    if (entry->data.len > 0) {
        memcpy(data, entry->data.data, entry->data.len);
    }
    free((void *)own->data.data);
    *own = (struct dbr_log_entry){entry->term, entry->type, {data, entry->data.len}};
}

static void note_snapshot(struct model_disk *disk, const struct dbr_log_op *op)
{
    disk->log.snapshot_index = op->index;
    disk->log.snapshot_term = op->term;
    /* As in the real log, `keep_from` brings no entry back. */
    if (op->type == DBR_LOG_INSTALL || op->keep_from > disk->log.first_index) {
        disk->log.first_index = op->keep_from;
    }
    disk->log.configuration_index = op->configuration_index;
    dbr_buf_clear(&disk->configuration);
    dbr_buf_add(&disk->configuration, op->configuration.data, op->configuration.len);
    if (op->type == DBR_LOG_INSTALL) {
        disk->last = op->index;
        memcpy(&disk->installed, op->descriptor.data, sizeof(disk->installed));
        disk->installed.index = op->index;
    }
}

void model_store_log(struct model_node *node, const struct dbr_log_op *op)
{
    struct model_disk *disk = &node->disk;
    if (op->type == DBR_LOG_TERM) {
        disk->log.term = op->value;
        disk->log.vote = 0;
    } else if (op->type == DBR_LOG_VOTE) {
        disk->log.vote = op->value;
    } else if (op->type == DBR_LOG_TRUNCATE) {
        disk->last = op->index - 1;
    } else if (op->type == DBR_LOG_APPEND) {
        for (size_t i = 0; i < op->n_entries; i++) {
            append(disk, &op->entries[i]);
        }
    } else {
        note_snapshot(disk, op);
    }
}

/* ---- The applier ------------------------------------------------------------------ */

static void end_stage(struct model_node *node, size_t ns, struct dbr_apply_job *out)
{
    struct model_stage *stage = &node->disk.stages[ns];
    if (stage->is_prepared) {
        struct dbr_staged_list *item = dbr_calloc(1, sizeof(*item));
        *item = (struct dbr_staged_list){out->report.ended_stages, stage->staged};
        out->report.ended_stages = item;
    }
    *stage = (struct model_stage){0};
}

void model_store_drop(struct model_node *node, size_t ns, bool is_by_rule,
                      struct dbr_apply_job *out)
{
    const struct model_disk *disk = &node->disk;
    struct dbr_stage_id id;
    for (uint64_t i = disk->log.first_index; is_by_rule && i <= disk->last; i++) {
        if (is_commit_record(&disk->entries[i], &id) && has_prepared(node, ns, id)) {
            model_fail(node->model, "node %d drops the pages of its stamp %d",
                       (int)node->id, (int)i);
        }
    }
    node->disk.has_made_way = node->disk.has_made_way || !is_by_rule;
    end_stage(node, ns, out);
}

void model_store_entry(struct model_node *node, const struct model_work *work,
                       struct dbr_apply_job *out)
{
    struct model *m = node->model;
    struct model_state *state = &node->disk.state;
    const struct dbr_log_entry entry = {work->event.term, DBR_ENTRY_COMMAND,
                                        dbr_bytes(work->data.data, work->data.len)};
    uint64_t index = work->event.index;
    size_t ns = ns_of(entry.data);
    struct dbr_stage_id id;
    state->index = index;
    if (state->dbs[ns].index >= index) {
        return;
    }
    if (!is_commit_record(&entry, &id)) {
        model_store_drop(node, ns, true, out);
    } else if (has_prepared(node, ns, id) || node->disk.has_made_way) {
        /* Without the pages, the replica differs and is repaired. */
        m->n_commit_records += m->hashes[index] == 0;
        end_stage(node, ns, out);
    } else {
        model_fail(m, "node %d applies the stamp %d without its pages", (int)node->id,
                   (int)index);
    }
    uint64_t hash =
        (state->dbs[ns].hash * 31 + index * 1009 + entry.term + id.number) | 1U;
    if (m->hashes[index] != 0 && m->hashes[index] != hash) {
        model_fail(m, "node %d differs at the entry %d", (int)node->id, (int)index);
    }
    m->hashes[index] = state->dbs[ns].hash = hash;
    state->dbs[ns].index = index;
}

static uint64_t word_of(struct dbr_stage_id id, uint32_t number)
{
    return (id.term * 1000003 + id.number) * number * number;
}

void model_store_prepare(struct model_node *node, size_t ns, struct dbr_apply_job *out)
{
    struct dbr_staged *staged = &node->lanes[ns].staged;
    model_store_drop(node, ns, true, out);
    staged->ns[0] = (char)('a' + ns);
    staged->base = node->disk.state.dbs[ns].index;
    staged->n_pages = staged->n_staged * GAP;
    for (uint32_t i = 1; i <= staged->n_staged; i++) {
        staged->sum += word_of(staged->id, i * GAP);
    }
    node->disk.stages[ns] = (struct model_stage){.staged = *staged, .is_prepared = true};
}

void model_store_job(struct model_node *node, struct dbr_apply_job *job)
{
    size_t ns = (size_t)(job->stage.staged.ns[0] - 'a');
    struct model_stage *stage = &node->disk.stages[ns];
    bool is_here = dbr_stage_id_equal(stage->staged.id, job->stage.staged.id);
    uint64_t index = node->disk.state.dbs[ns].index;
    if (job->type == DBR_APPLY_UNSTAGE) {
        if (is_here) {
            model_store_drop(node, ns, true, job);
        }
    } else if (is_here && stage->is_prepared) {
        job->stage.is_prepared = true;
    } else if (index < job->stage.staged.base) {
        job->status = DEBROS_EAGAIN;
    } else if (index > job->stage.staged.base || node->differs) {
        job->status = DEBROS_ESTATE;
    } else if (stage->is_prepared) {
        job->status = DEBROS_EBUSY;
        job->stage.staged = stage->staged;
    } else if (node->lacks_room) {
        job->status = DEBROS_ENOSPC;
    } else {
        *stage = (struct model_stage){.staged = job->stage.staged};
    }
}

/* ---- The bulk thread -------------------------------------------------------------- */

static void read_pages(const struct model_stage *stage, struct dbr_bulk_job *job)
{
    uint32_t number = (uint32_t)(job->offset + GAP - 1) / GAP * GAP;
    for (size_t n = 0; n < job->len && number <= stage->staged.n_pages; n++) {
        dbr_buf_le32(&job->data, number);
        dbr_buf_le64(&job->data, word_of(stage->staged.id, number));
        memset(dbr_buf_extend(&job->data, DBR_STAGED_ITEM - 12), 0, DBR_STAGED_ITEM - 12);
        job->offset = number + 1;
        number += GAP;
    }
    job->done = number > stage->staged.n_pages;
}

static void write_pages(struct model_node *node, struct model_stage *stage,
                        const struct dbr_bulk_job *job)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, dbr_bytes(job->data.data, job->data.len));
    while (dbr_reader_left(&reader) > 0) {
        if (dbr_reader_le32(&reader) != ++stage->n_written * GAP) {
            model_fail(node->model, "node %d writes a page out of order", (int)node->id);
        }
        stage->sum += dbr_reader_le64(&reader);
        (void)dbr_reader_bytes(&reader, DBR_STAGED_ITEM - 12);
    }
}

void model_store_bulk(struct model_node *node, struct dbr_bulk_job *job)
{
    struct model_stage *stage = &node->disk.stages[job->staged.ns[0] - 'a'];
    bool is_read = job->type == DBR_BULK_READ_STAGED;
    if (!dbr_stage_id_equal(stage->staged.id, job->staged.id) ||
        is_read != stage->is_prepared) {
        job->status = DEBROS_ENOTFOUND;
    } else if (is_read) {
        node->model->n_foreign += job->staged.id.term != node->disk.log.term;
        read_pages(stage, job);
    } else if (node->lacks_room || stage->has_failed) {
        job->status = DEBROS_ENOSPC;
        stage->has_failed = true;
    } else if (job->type == DBR_BULK_WRITE_STAGED) {
        write_pages(node, stage, job);
    } else if (stage->sum != job->staged.sum) {
        model_fail(node->model, "node %d seals other pages", (int)node->id);
    } else {
        job->done = stage->is_prepared = dbr_rng_below(&node->model->rng, 4) != 0;
    }
}
