#include "store/write/budget.h"

#include "base/check.h"
#include "command/check.h"
#include "pages/leader_file.h"

static bool is_measured(const struct dbr_apply *a)
{
    return !a->is_inline && !a->is_long && a->proposes != 0 &&
           a->job->write.n_requests > 0 && a->store->config.budget_ms != NULL;
}

static int64_t read_clock(const struct dbr_apply *a)
{
    return a->store->config.budget_ms(a->store->config.clock_data);
}

/* All time until the next request counts for `ns`. What its statements leave to do can
 * take much longer than they do: a rollback, a new connection, a schema to be read. */
static void begin_turn(struct dbr_apply *a, struct dbr_namespace *ns)
{
    int64_t now_ms = read_clock(a);
    if (a->turn_of != NULL) {
        a->turn_of->spent_ms += (uint32_t)(now_ms - a->turn_ms);
    }
    if (ns != NULL && ns->spent_in != a->store->n_runs) {
        ns->spent_in = a->store->n_runs;
        ns->spent_ms = a->n_namespaces++ < DBR_BUDGET_NAMESPACES ? 0 : DBR_LANE_SHARE_MS;
    }
    a->turn_of = ns;
    a->turn_ms = now_ms;
}

/* The first request always runs. After a refusal none opens a database, so the requests
 * of a namespace keep their order. */
static bool lacks_room(struct dbr_apply *a, const struct dbr_apply_item *item,
                       const struct dbr_namespace *ns)
{
    if (!ns->is_idle || item->request == a->job->write.requests) {
        return false;
    }
    a->lacks_room = a->lacks_room || !dbr_idle_make_room(a->store);
    return a->lacks_room;
}

bool dbr_budget_puts_off(struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns)
{
    if (item->request == NULL || !is_measured(a)) {
        return false;
    }
    begin_turn(a, ns);
    /* The batch may run again, and then the decision can be another one. */
    item->request->is_put_off =
        ns != NULL && ns != a->store->system &&
        (ns->spent_ms >= DBR_LANE_SHARE_MS || lacks_room(a, item, ns));
    a->job->write.has_left_out = a->job->write.has_left_out || item->request->is_put_off;
    return item->request->is_put_off;
}

bool dbr_budget_has_lanes(const struct dbr_apply *a, const struct dbr_namespace *ns)
{
    return is_measured(a) && ns != a->store->system && !dbr_db_is_unreadable(ns->db);
}

bool dbr_budget_applies(const struct dbr_apply *a, const struct dbr_apply_item *item,
                        const struct dbr_namespace *ns)
{
    return dbr_budget_has_lanes(a, ns) && dbr_sql_may_be_long(item->transaction);
}

bool dbr_budget_may_stage(const struct dbr_apply *a, const struct dbr_apply_item *item)
{
    return item->request != NULL && a->job->write.may_stage &&
           dbr_level_stages_changes(item->feature_level);
}

/* All requests of a job share the time. */
static void begin_quick(struct dbr_apply *a, struct dbr_namespace *ns)
{
    const struct dbr_store_config *config = &a->store->config;
    if (a->turn_of == NULL && config->budget_ms != NULL) {
        a->turn_of = ns;
        a->turn_ms = read_clock(a);
    }
    dbr_quick_begin(ns->db,
                    (struct dbr_quick_deadline){.now_ms = config->budget_ms,
                                                .data = config->clock_data,
                                                .at_ms = a->turn_ms + DBR_QUICK_MS});
}

void dbr_budget_begin(struct dbr_apply *a, const struct dbr_apply_item *item,
                      struct dbr_namespace *ns)
{
    const struct dbr_store_config *config = &a->store->config;
    if (a->is_inline) {
        begin_quick(a, ns);
    } else if (dbr_budget_applies(a, item, ns)) {
        ns->db->budget =
            (struct dbr_db_budget){.now_ms = config->budget_ms,
                                   .data = config->clock_data,
                                   .at_ms = read_clock(a) + DBR_LANE_BUDGET_MS};
        if (item->request != NULL) {
            ns->db->budget.is_running = &item->request->is_in_budget;
            atomic_store_explicit(ns->db->budget.is_running, true, memory_order_relaxed);
        }
        if (dbr_budget_may_stage(a, item)) {
            /* All pages of a trial are its own. A batch has those of its neighbours. */
            uint64_t had =
                ns->db->trial != 0 ? 0 : dbr_leader_file_written(dbr_pages_of(ns->db));
            ns->db->budget.max_pages = had + config->stage_pages;
        }
    }
}

uint32_t dbr_budget_used(const struct dbr_apply *a)
{
    bool has_turn = a->is_inline ? a->turn_of != NULL : is_measured(a);
    return has_turn ? (uint32_t)(read_clock(a) - a->turn_ms) : 0;
}

void dbr_budget_end(struct dbr_namespace *ns)
{
    /* One step of SQLite can write any number of pages. */
    ns->db->stopped = ns->db->stopped || dbr_db_is_too_large(ns->db);
    if (ns->db->budget.is_running != NULL) {
        atomic_store_explicit(ns->db->budget.is_running, false, memory_order_relaxed);
    }
    ns->db->budget = (struct dbr_db_budget){0};
    dbr_quick_end(ns->db);
}

void dbr_budget_move(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    dbr_assert(item->request != NULL && !a->is_long);
    item->request->is_long = true;
    a->job->write.has_left_out = true;
}
