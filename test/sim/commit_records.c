/* The rules of staging (staging/staging.h), checked against the real store. */
#include "consensus/commit_record.h"
#include "store/internal.h"
#include "world.h"

#define CRASH_ODDS 400 /* at a step of a transfer */

static bool has_pages(const struct sim_node *node, struct dbr_stage_id id)
{
    struct dbr_staged_list *list = NULL;
    bool has = dbr_store_stages(&list, node->store) != 0;
    for (const struct dbr_staged_list *i = list; i != NULL; i = i->next) {
        has = has || dbr_stage_id_equal(i->staged.id, id);
    }
    dbr_staged_list_destroy(list);
    return has;
}

void sim_commit_records_logged(struct sim_world *w, int i, const struct dbr_log_op *op)
{
    struct dbr_commit_record commit_record;
    for (size_t k = 0; op->type == DBR_LOG_APPEND && k < op->n_entries; k++) {
        const struct dbr_log_entry *entry = &op->entries[k];
        if (entry->type != DBR_ENTRY_COMMAND ||
            !dbr_commit_record_decode(&commit_record, entry->data)) {
            continue;
        }
        sim_seen(w, SIM_SEEN_COMMIT_RECORD);
        if (!has_pages(&w->nodes[i],
                       (struct dbr_stage_id){entry->term, commit_record.number})) {
            sim_fail(w, "node %d accepts the stamp %llu without its pages", i,
                     (unsigned long long)op->index + k);
        }
    }
}

/* Like a lost disk, this must not happen to a majority. But the only server goes on. */
/* Only the losses of `default` are followed. */
static void see_other_stage(void *has_other, const char *name)
{
    *(bool *)has_other |=
        strstr(name, ".staged") != NULL && strcmp(name, "default.staged") != 0;
}

bool sim_commit_records_may_lose(struct sim_world *w, int i)
{
    struct dbr_fs *fs = sim_disk_fs(w->nodes[i].disk);
    bool has_other = false;
    size_t len = 0;
    if (fs->ops->list(fs, "db", see_other_stage, &has_other) == 0 && has_other) {
        return false;
    }
    if (sim_disk_data(w->nodes[i].disk, "db/default.staged", &len) == NULL) {
        return true;
    }
    for (int k = 0; k < w->n_nodes; k++) {
        if (k != i && w->nodes[k].may_lack_pages) {
            return false;
        }
    }
    w->nodes[i].may_lack_pages = w->config.n_nodes != 2;
    return w->nodes[i].may_lack_pages;
}

/* The history fails if one of these writes was acknowledged. */
static void note_skipped(struct sim_world *w, int i, uint64_t applied)
{
    const struct dbr_namespace *ns = dbr_namespace_find(w->nodes[i].store, "default");
    if (ns == NULL || ns->lost != DBR_LOST_SKIPPED) {
        return;
    }
    for (uint64_t k = ns->applied + 1; k <= applied && k < w->n_entries; k++) {
        w->entries[k].is_skipped = true;
    }
}

/* A replica differs if it has dropped the pages of a commit record too early. */
void sim_commit_records_applied(struct sim_world *w, int i,
                                const struct dbr_apply_job *job)
{
    if (job->type == DBR_APPLY_UNSTAGE && job->report.ended_stages != NULL) {
        sim_seen(w, SIM_SEEN_UNSTAGED);
    }
    if (job->type == DBR_APPLY_SKIP_LOST) {
        note_skipped(w, i, job->report.applied);
    }
    if (job->type == DBR_APPLY_PREPARE && job->report.ended_stages != NULL) {
        w->nodes[i].may_lack_pages = true;
    }
    if (w->nodes[i].has_met_eio && strstr(job->report.differs, "cannot be opened")) {
        w->nodes[i].has_lost_database = true;
    }
    if (w->config.stage_pages != 0 && job->type == DBR_APPLY_ENTRIES &&
        job->report.differs[0] != '\0' && !w->nodes[i].may_lack_pages &&
        !w->nodes[i].has_lost_database) {
        sim_fail(w, "node %d: %s", i, job->report.differs);
    }
}

void sim_commit_records_bulk(struct sim_world *w, int i, const struct dbr_bulk_job *job)
{
    struct sim_node *node = &w->nodes[i];
    if (job->staged.id.term == 0) {
        return;
    }
    if (job->type == DBR_BULK_READ_STAGED && job->status == 0 &&
        job->staged.id.term != node->term) {
        sim_seen(w, SIM_SEEN_STAGED_LATE);
    }
    if (sim_torments(w) && dbr_rng_below(&w->aim_rng, CRASH_ODDS) == 0) {
        sim_seen(w, SIM_SEEN_CRASH_STAGING);
        sim_push(w, (struct sim_event){.at = w->now + dbr_rng_below(&w->aim_rng, 40),
                                       .type = SIM_CRASH,
                                       .node = i,
                                       .incarnation = node->incarnation});
    }
}
