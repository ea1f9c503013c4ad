/* Which namespaces are held, and which writes want a lane. No request ends here. */
#include <string.h>

#include "base/alloc.h"
#include "crypto/hash.h"
#include "sql/internal.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

#define LANE_OF(item) DBR_LIST_ENTRY(item, struct dbr_lane, link)

void dbr_lanes_init(struct dbr_lanes *lanes)
{
    dbr_list_init(&lanes->list);
}

void dbr_lanes_finish(struct dbr_lanes *lanes)
{
    struct dbr_list *item = NULL;
    while ((item = dbr_list_pop_front(&lanes->list)) != NULL) {
        dbr_apply_job_destroy(LANE_OF(item)->job);
        dbr_free(LANE_OF(item));
    }
    while (lanes->jobs != NULL) {
        struct dbr_apply_job *next = lanes->jobs->next;
        dbr_apply_job_destroy(lanes->jobs);
        lanes->jobs = next;
    }
}

struct dbr_lane *dbr_lane_find(const struct dbr_lanes *lanes, const char *ns)
{
    for (struct dbr_list *i = lanes->list.next; i != &lanes->list; i = i->next) {
        if (strcmp(LANE_OF(i)->ns, ns) == 0) {
            return LANE_OF(i);
        }
    }
    return NULL;
}

struct dbr_pending *dbr_lane_own(const struct dbr_lane *lane)
{
    return dbr_list_is_empty(&lane->own)
               ? NULL
               : DBR_LIST_ENTRY(lane->own.next, struct dbr_pending, batch);
}

/* ---- Texts that were long ---------------------------------------------------------- */

/* The first statement stands for all. A command says nothing of what follows it. */
static bool has_text(const struct dbr_sql_transaction *t)
{
    return t->n_statements > 0 && dbr_command_type(t->statements->sql) == DBR_CMD_SQL;
}

/* DBR_LANE_TEXTS: it is not there. */
static size_t find_text(const struct dbr_lanes *lanes,
                        const struct dbr_sql_transaction *t, dbr_time now)
{
    const char *sql = t->statements->sql;
    size_t i = 0;
    while (i < DBR_LANE_TEXTS &&
           (lanes->texts[i].until <= now || strcmp(lanes->texts[i].ns, t->ns) != 0 ||
            lanes->texts[i].crc != dbr_crc32c(0, sql, strlen(sql)))) {
        i++;
    }
    return i;
}

bool dbr_lane_is_wanted(const struct dbr_lanes *lanes, const struct dbr_pending *p,
                        dbr_time now)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    bool was_long = now < lanes->texts_until && has_text(t) &&
                    find_text(lanes, t, now) < DBR_LANE_TEXTS && dbr_sql_may_be_long(t);
    return (p->write.is_long || was_long) && p->write.refusal == NULL;
}

void dbr_lane_note_text(struct dbr_lanes *lanes, const struct dbr_sql_transaction *t,
                        bool is_long, dbr_time now)
{
    if (!has_text(t)) {
        return;
    }
    size_t at = find_text(lanes, t, now);
    if (at < DBR_LANE_TEXTS) {
        lanes->texts[at].until = 0;
    }
    if (!is_long) {
        return;
    }
    struct dbr_lane_text *oldest = lanes->texts;
    for (size_t i = 1; i < DBR_LANE_TEXTS; i++) {
        oldest = lanes->texts[i].until < oldest->until ? &lanes->texts[i] : oldest;
    }
    memcpy(oldest->ns, t->ns, strlen(t->ns) + 1);
    oldest->crc = dbr_crc32c(0, t->statements->sql, strlen(t->statements->sql));
    oldest->until = lanes->texts_until = dbr_time_add(now, DBR_LANE_TEXT_KEEP_MS);
}

/* ---- Requests that end ------------------------------------------------------------- */

static struct dbr_pending *find_copy(const struct dbr_lane *lane,
                                     const struct dbr_pending *p)
{
    for (struct dbr_list *i = lane->queue.next; i != &lane->queue; i = i->next) {
        struct dbr_pending *other = DBR_LIST_ENTRY(i, struct dbr_pending, batch);
        if (dbr_sql_is_copy(other, p)) {
            return other;
        }
    }
    return NULL;
}

void dbr_lane_request_ends(struct dbr_sql *sql, struct dbr_pending *p)
{
    struct dbr_lane *lane = dbr_lane_find(&sql->writes->lanes, p->transaction.ns);
    if (lane == NULL || dbr_lane_own(lane) != p) {
        return;
    }
    struct dbr_pending *copy = find_copy(lane, p);
    dbr_list_remove(&p->batch);
    if (copy == NULL) {
        atomic_store(&lane->request.is_abandoned, true);
        return;
    }
    dbr_list_remove(&copy->batch);
    dbr_list_push_back(&lane->own, &copy->batch);
    dbr_pending_set_state(copy, DBR_PENDING_PROPOSED);
    copy->sent = copy->write.is_long = true;
}
