/* The leader of a cluster below DBR_FEATURE_PAGES, during an update from 0.4. It proposes
 * statements, and each member runs them when they are committed
 * (store/write/legacy.h). */
#include "base/check.h"
#include "base/failpoint.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/route/long_texts.h"
#include "sql/write/state.h"

/* ---- Refusals ---------------------------------------------------------------------- */

/* Statements in the log run after their commit, so only their text can tell. */
static bool finds_no_disk(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_room_need some = {.growth = 1};
    struct dbr_room_refusal refusal;
    if (sql->config.consensus == NULL ||
        dbr_room_rank_of(&p->transaction, &some) != DBR_ROOM_ORDINARY ||
        dbr_sql_has_room(sql, &refusal, 0)) {
        return false;
    }
    dbr_sql_refuse_for_room(sql, p, &refusal, now);
    return true;
}

/* True: it calls a function that gives unequal results on the members. */
static bool gives_unequal_rows(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_sql_builds *b = &sql->writes->builds;
    char name[DBR_SQL_FUNCTION_MAX];
    if (p->internal || !dbr_sql_finds_unequal(&p->transaction, b, name)) {
        return false;
    }
    dbr_sql_fail(sql, p, now, DEBROS_ESTATE,
                 "%s() gives unequal results on the members of this cluster, which run "
                 "SQLite %u.%u.%u to %u.%u.%u%s: install one version on all machines, or "
                 "send the value instead of the function",
                 name, b->oldest / 1000000, b->oldest / 1000 % 1000, b->oldest % 1000,
                 b->newest / 1000000, b->newest / 1000 % 1000, b->newest % 1000,
                 b->math_differs ? " with unequal mathematical functions" : "");
    return true;
}

bool dbr_sql_legacy_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    dbr_assert(!dbr_level_replicates_pages(sql->replica->feature_level));
    if (!dbr_level_has_clock(sql->replica->feature_level) &&
        dbr_sql_needs_clock(&p->transaction)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                         "the cluster cannot do that yet: every member that holds a "
                         "replica must run libdebros 0.3 or later");
        return true;
    }
    if (dbr_long_texts_refuse(sql, p, NULL, now)) {
        return true;
    }
    if (p->sent) {
        return false;
    }
    /* Older members would skip the whole entry. */
    if (!dbr_level_has_scripts(sql->replica->feature_level) &&
        p->transaction.n_statements > DBR_SQL_OLD_STATEMENTS) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ELIMIT, DEBROS_REASON_OLD_VERSION,
                         "more than %u statements need libdebros 0.4 on all members that "
                         "hold a replica",
                         DBR_SQL_OLD_STATEMENTS);
        return true;
    }
    return gives_unequal_rows(sql, p, now) || finds_no_disk(sql, p, now);
}

/* ---- Entries ----------------------------------------------------------------------- */

/* False: the entry would be too large with it, and stays as it was. */
static bool encode(struct dbr_buf *entry, const struct dbr_pending *p)
{
    struct dbr_sql_transaction transaction = p->transaction;
    size_t before = entry->len;
    transaction.confirmed = 0; /* old members stop at fields that they do not know */
    transaction.caller = (struct dbr_caller){0};
    dbr_sql_entry_add(entry, &transaction);
    bool fits = entry->len <= DBR_SQL_MAX_ENTRY;
    entry->len = fits ? entry->len : before;
    return fits;
}

static void gather(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                   struct dbr_buf *entry, dbr_time now)
{
    struct dbr_sql_entry head;
    struct dbr_list *item;
    struct dbr_list *tmp;
    uint32_t count = 0;
    dbr_sql_batch_head(sql, &head, now);
    dbr_sql_entry_head(entry, head.feature_level, head.time_ms, head.seed);
    if (dbr_level_has_clock(head.feature_level)) {
        dbr_sql_entry_clock(entry, head.clock_ms);
    }
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (!dbr_sql_may_join(sql, p, head.clock_ms, now) ||
            dbr_sql_legacy_refuse(sql, p, now)) {
            continue;
        }
        if (encode(entry, p)) {
            dbr_sql_batch_add(sql, batch, p, head.clock_ms);
            if (++count == sql->config.limits.batch) {
                return;
            }
        } else if (count > 0) {
            return;
        } else {
            dbr_sql_fail_for(sql, p, now, DEBROS_ELIMIT,
                             DEBROS_REASON_TRANSACTION_TOO_LARGE, DBR_SQL_TOO_LARGE,
                             DBR_SQL_MAX_ENTRY);
        }
    }
}

/* One entry. True: there may be more. */
static bool propose_one(struct dbr_sql *sql, dbr_time now)
{
    DBR_FAILPOINT("sql.leader.propose_one");
    struct dbr_buf entry = {0};
    struct dbr_sql_batch *batch = dbr_sql_batch_create(&sql->writes->entries, now);
    if (batch == NULL) {
        return false;
    }
    gather(sql, batch, &entry, now);
    int err = DEBROS_EBUSY;
    if (!dbr_list_is_empty(&batch->items) && !entry.failed) {
        err =
            dbr_consensus_propose(sql->config.consensus, dbr_bytes(entry.data, entry.len),
                                  &batch->index, &batch->term, now);
    }
    dbr_buf_finish(&entry);
    if (err != 0) {
        dbr_sql_batch_retry(sql, batch, now + sql->config.limits.retry_ms / 10);
        return false;
    }
    dbr_sql_batch_sent(batch);
    return true;
}

void dbr_sql_legacy_propose(struct dbr_sql *sql, dbr_time now)
{
    if (!dbr_sql_has_caught_up(sql)) {
        return; /* the feature level may still rise */
    }
    while (dbr_sql_next_write(sql, now) != NULL && propose_one(sql, now)) {
    }
}
