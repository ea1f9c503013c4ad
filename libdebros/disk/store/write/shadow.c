#include "store/write/shadow.h"

#include "pages/leader_file.h"
#include "pages/pages.h"
#include "store/write/shadow_list.h"

#define SPILLED_PAGES 64U /* that a transaction writes beyond the cache */
#define MEMORY_BYTES  (4U << 20)
#define RESULT_BYTES  (1U << 20)
#define PAGE1_SCHEMA  40 /* four bytes that change with the schema */

/* What a shadow meets is no error of its trial. */
static void forget_errors(struct dbr_store *store)
{
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
}

/* False: a proposal changes it. Results have more of it than their digests. */
static bool read_schema(uint32_t *out, const struct dbr_namespace *ns)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    uint32_t newest = 0;
    return dbr_pages_read(pages, DBR_PAGES_COMMITTED, 1, out, PAGE1_SCHEMA,
                          sizeof(*out)) == SQLITE_OK &&
           dbr_pages_read(pages, DBR_PAGES_NEWEST, 1, &newest, PAGE1_SCHEMA,
                          sizeof(newest)) == SQLITE_OK &&
           newest == *out;
}

bool dbr_shadow_fits(const struct dbr_apply_item *item)
{
    return item->request != NULL && !item->request->has_old_replica &&
           item->transaction->n_statements <= DBR_SHADOW_STATEMENTS + 1 &&
           dbr_sql_transaction_size(item->transaction) <= DBR_SHADOW_BYTES;
}

static bool is_wanted(const struct dbr_namespace *ns, const struct dbr_apply_item *item)
{
    return dbr_shadow_fits(item) && item->request->wants_shadow &&
           !dbr_namespace_is_staged(ns) && !dbr_namespace_has_fault(ns);
}

bool dbr_shadow_must_open(const struct dbr_apply *a, const struct dbr_namespace *ns,
                          const struct dbr_apply_item *item)
{
    struct dbr_shadow *shadow = dbr_shadow_find(a->store, ns);
    uint32_t schema = 0;
    if (!is_wanted(ns, item)) {
        return false;
    }
    return shadow == NULL ? dbr_shadow_has_room(&shadow, a->store, item->time_ms)
                          : !read_schema(&schema, ns) || schema != shadow->schema;
}

/* ---- Steps ------------------------------------------------------------------------- */

static struct dbr_shadow *begin(struct dbr_apply *a, struct dbr_namespace *ns,
                                const struct dbr_apply_item *item)
{
    struct dbr_shadow *shadow = dbr_shadow_find(a->store, ns);
    uint32_t schema = 0;
    if (!is_wanted(ns, item) || !read_schema(&schema, ns)) {
        return NULL;
    }
    if (shadow == NULL || shadow->schema != schema) {
        shadow =
            a->is_inline ? NULL : dbr_shadow_open(a->store, ns, schema, item->time_ms);
    }
    if (shadow != NULL) {
        dbr_arena_finish(&shadow->arena);
        shadow->n_steps = shadow->n_run = 0;
        shadow->trial = 0;
    }
    return shadow;
}

struct dbr_shadow *dbr_shadow_enter(struct dbr_apply *a, struct dbr_namespace *ns,
                                    const struct dbr_apply_item *item, uint64_t resumes)
{
    struct dbr_shadow *shadow =
        resumes == 0 ? begin(a, ns, item) : dbr_shadow_find(a->store, ns);
    forget_errors(a->store);
    if (shadow == NULL || shadow->trial != resumes) {
        return NULL;
    }
    shadow->trial = 0;
    shadow->is_whole = ns->db->trial_bytes <= DBR_SHADOW_BYTES;
    shadow->used_ms = item->time_ms;
    return shadow;
}

void dbr_shadow_note(struct dbr_shadow *shadow, const debros_statement *statement,
                     const struct dbr_run *run, const debros_result *result)
{
    if (shadow == NULL) {
        return;
    }
    if (!shadow->is_whole || shadow->n_steps == DBR_SHADOW_STATEMENTS) {
        shadow->is_whole = false;
        return;
    }
    struct dbr_shadow_step *step = &shadow->steps[shadow->n_steps++];
    *step = (struct dbr_shadow_step){
        .digest = dbr_tx_digest(run->err, run->reason, result),
        .error = dbr_arena_strdup(&shadow->arena, run->detail),
        .hides_insert_id = result->last_insert_id != run->last_insert_id,
        .rowids = {.n_rows = run->rows_affected, .last = run->last_insert_id}};
    shadow->is_whole =
        step->error != NULL &&
        dbr_sql_statement_copy(&shadow->arena, &step->statement, statement);
}

static bool is_same(const struct dbr_shadow_step *step, const struct dbr_run *run,
                    struct dbr_rows *rows)
{
    debros_result result = {0};
    if (run->trouble || run->undone || rows->too_large) {
        return false;
    }
    if (run->err == 0) {
        dbr_rows_end(rows, &result);
        result.rows_affected = run->rows_affected;
        bool has_id = run->rows_affected != 0 && !step->hides_insert_id;
        result.last_insert_id = has_id ? run->last_insert_id : 0;
    }
    return !rows->failed && strcmp(run->detail, step->error) == 0 &&
           dbr_tx_digest(run->err, run->reason, &result) == step->digest;
}

static bool run_next(struct dbr_shadow *shadow, const struct dbr_tx_head *head)
{
    struct dbr_db *db = shadow->db;
    struct dbr_shadow_step *step = &shadow->steps[shadow->n_run];
    debros_statement statement = step->statement;
    struct dbr_rewrite rewrite = {0};
    struct dbr_arena arena;
    struct dbr_rows rows;
    struct dbr_run run;
    statement.sql = dbr_shadow_rowids_text(&rewrite, &step->rowids, db, shadow->ns->db,
                                           statement.sql);
    shadow->left = step->rowids;
    dbr_arena_init(&arena, 0);
    dbr_rows_init(&rows, &arena, RESULT_BYTES);
    dbr_rng_seed(&db->rng, head->seed + shadow->n_run++);
    dbr_vfs_set_time(db->vfs, head->time_ms);
    (void)dbr_run(&run, db, db->vfs, &statement, &rows);
    /* Beside rows with keys of their own, the rowids may have been others. */
    bool is_mixed =
        shadow->left.n_rows != 0 && shadow->left.n_rows != step->rowids.n_rows;
    bool agrees =
        !is_mixed && sqlite3_get_autocommit(db->sql) == 0 && is_same(step, &run, &rows);
    db->is_outdated =
        db->is_outdated || run.trouble || run.reason == DEBROS_REASON_LOCKED;
    dbr_rows_finish(&rows);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&rewrite.text);
    return agrees;
}

/* ---- A call ------------------------------------------------------------------------ */

static bool restart(struct dbr_shadow *shadow, const struct dbr_apply_item *item)
{
    struct dbr_db *db = shadow->db;
    dbr_script_end(db);
    int rc = sqlite3_get_autocommit(db->sql) == 0
                 ? dbr_builtin_run(db, DBR_BUILTIN_ROLLBACK)
                 : SQLITE_OK;
    dbr_leader_file_renew_shadow(db->sql);
    rc = rc == SQLITE_OK ? dbr_db_propose(db, item->index) : rc;
    rc = rc == SQLITE_OK ? dbr_builtin_run(db, DBR_BUILTIN_BEGIN) : rc;
    dbr_db_begin_transaction(db, item->seed, item->index);
    dbr_script_begin(db, item->transaction);
    shadow->applied = shadow->ns->applied;
    shadow->n_run = 0;
    db->is_outdated = rc != SQLITE_OK;
    return rc == SQLITE_OK;
}

/* The committed rows can cost much more than those that the trial has met. */
static void set_limits(struct dbr_db *db, const struct dbr_apply *a,
                       const struct dbr_apply_request *request)
{
    const struct dbr_store_config *config = &a->store->config;
    const struct dbr_statement_limits limits = {
        .memory = MEMORY_BYTES,
        .temp = MEMORY_BYTES,
        .rqlite_no_foreign_keys = request->limits.rqlite_no_foreign_keys};
    dbr_usage_set(db, &limits, NULL, NULL, NULL);
    uint32_t ms = a->is_inline ? DBR_QUICK_MS : DBR_LANE_BUDGET_MS;
    if (config->budget_ms != NULL) {
        db->budget =
            (struct dbr_db_budget){.now_ms = config->budget_ms,
                                   .data = config->clock_data,
                                   .at_ms = config->budget_ms(config->clock_data) + ms,
                                   .max_pages = SPILLED_PAGES};
    }
}

static bool counts_same(const debros_counters *a, const debros_counters *b)
{
    return a->flags == b->flags && a->last_insert_id == b->last_insert_id &&
           a->changes == b->changes && a->total_changes == b->total_changes;
}

bool dbr_shadow_agrees(struct dbr_shadow *shadow, struct dbr_apply *a,
                       const struct dbr_apply_item *item, const struct dbr_tx_head *head)
{
    if (shadow == NULL || !shadow->is_whole) {
        return false;
    }
    struct dbr_namespace *ns = shadow->ns;
    struct dbr_db *db = shadow->db;
    struct dbr_apply_item own = *item;
    if (ns->db->trial == 0 || ns->db->schema_changed || ns->db->script.has_temp) {
        return false;
    }
    own.request = NULL; /* nothing of this run is noted there */
    dbr_apply_use_item(a, &own, db);
    bool agrees =
        (shadow->n_run > 0 && shadow->applied == ns->applied) || restart(shadow, item);
    set_limits(db, a, item->request);
    while (agrees && shadow->n_run < shadow->n_steps) {
        if (a->is_inline) {
            const struct dbr_db_budget *b = &db->budget;
            dbr_quick_begin(db,
                            (struct dbr_quick_deadline){b->now_ms, b->data, b->at_ms});
        }
        agrees = !dbr_db_is_over_budget(db) && run_next(shadow, head);
        dbr_quick_end(db);
    }
    agrees = agrees && counts_same(&db->counters.own, &ns->db->counters.own);
    db->budget = (struct dbr_db_budget){0};
    if (sqlite3_get_autocommit(ns->db->sql) != 0) { /* a look at its rowids has failed */
        dbr_tx_drop(ns);
        ns->is_stale = true;
    }
    shadow->trial = agrees ? ns->db->trial : 0;
    if (db->is_outdated || db->schema_changed) {
        dbr_shadow_close(a->store, ns);
    }
    forget_errors(a->store);
    return agrees;
}
