/* Writes that the leader refuses before they run. */
#include <stdio.h>

#include "base/exhaustion.h"
#include "command/streams.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/write/abandon.h"
#include "sql/write/state.h"

#define ROOM_TELL_MS 60000u /* between two warnings */

static bool makes_namespace(const struct dbr_sql_transaction *t)
{
    static const char begin[] = DBR_SQL_ADD_NAMESPACE;
    return strcmp(t->ns, DBR_SQL_SYSTEM_NAMESPACE) == 0 && t->n_statements > 0 &&
           strncmp(t->statements[t->n_statements - 1].sql, begin, sizeof(begin) - 1) == 0;
}

bool dbr_sql_lacks_clock(struct dbr_sql *sql, struct dbr_pending *p, uint64_t clock_ms,
                         dbr_time now)
{
    if (clock_ms != 0 || !dbr_sql_needs_clock(&p->transaction)) {
        return false;
    }
    p->retry_at = dbr_time_add(now, sql->config.limits.retry_ms / 10);
    return true;
}

void dbr_sql_set_full(struct dbr_sql *sql, struct dbr_full *full)
{
    for (const struct dbr_full *f = full; f != NULL; f = f->next) {
        if (dbr_full_find(sql->writes->full, f->ns) == NULL) {
            dbr_log(sql->config.logger, DEBROS_LOG_WARN, "sql",
                    "the database of the namespace %s has reached its limit: %llu of "
                    "%llu bytes",
                    f->ns, (unsigned long long)f->size, (unsigned long long)f->limit);
        }
    }
    dbr_full_destroy(sql->writes->full);
    sql->writes->full = full;
}

/* True: its database is as large as it may be, and it could make it larger. */
static bool finds_no_room(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_full *full = dbr_full_find(sql->writes->full, p->transaction.ns);
    if (full == NULL || !(dbr_full_grows(&p->transaction) ||
                          (full->is_own && dbr_full_stores_keys(&p->transaction)))) {
        return false;
    }
    dbr_sql_fail_for(
        sql, p, now, DEBROS_ENOSPC, DEBROS_REASON_DATABASE_FULL,
        "the database of the namespace %s has %llu bytes, its limit is "
        "%llu: delete rows and run VACUUM, or raise "
        "%s",
        full->ns, (unsigned long long)full->size, (unsigned long long)full->limit,
        full->is_own ? "max_size (debros ns set)" : "database.max_database_size");
    return true;
}

bool dbr_sql_has_room(struct dbr_sql *sql, struct dbr_room_refusal *refusal,
                      uint64_t bytes)
{
    struct dbr_room room;
    dbr_room_look(&room, sql->config.consensus, &sql->writes->debts);
    return dbr_room_fits(refusal, &room, DBR_ROOM_ORDINARY, bytes);
}

void dbr_sql_warn_of_room(struct dbr_sql *sql, const struct dbr_pending *p,
                          const char *verb, const char *why, dbr_time now)
{
    if (sql->writes->room_told_at <= now) {
        sql->writes->room_told_at = dbr_time_add(now, ROOM_TELL_MS);
        dbr_log(sql->config.logger, DEBROS_LOG_WARN, "sql",
                "a write to the namespace %s %s: %s", p->transaction.ns, verb, why);
    }
}

void dbr_sql_refuse_for_room(struct dbr_sql *sql, struct dbr_pending *p,
                             const struct dbr_room_refusal *refusal, dbr_time now)
{
    const char *why = p->write.refusal != NULL ? p->write.refusal : refusal->why;
    dbr_sql_warn_of_room(sql, p, "is refused", why, now);
    if (dbr_abandon_refuse_in_log(sql, p, why)) {
        return;
    }
    if (p->attempts > 0) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                         "a disk has no room to repeat the write; it was sent before, so "
                         "it may have happened");
    } else {
        dbr_sql_fail_for(sql, p, now, DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL, "%s", why);
    }
}

static bool refuse_exhausted(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    char why[DBR_SHORTAGE_REFUSAL];
    if (sql->writes->short_of == 0 || !p->transaction.for_user) {
        return false;
    }
    int err = dbr_exhaustion_refuse(why, sql->writes->short_of, "the leader");
    dbr_sql_fail_for(sql, p, now, err, dbr_exhaustion_reason(err), "%s", why);
    return true;
}

/* Changes of the cluster go on, because they replace such a voter. */
static bool refuse_without_logs(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (!p->transaction.for_user || p->transaction.ns[0] == '_' ||
        sql->config.consensus == NULL ||
        !dbr_consensus_lacks_logs(sql->config.consensus)) {
        return false;
    }
    dbr_sql_refuse_copy(sql, p, now, DEBROS_EIO, DEBROS_REASON_DAMAGED,
                        "files in log/ of a voter were deleted or damaged, and the "
                        "others are no majority, so a restart could lose the write: do "
                        "not stop that voter; its `debros health` says what to do");
    return true;
}

void dbr_sql_refuse_waiting(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = sql->waiting.next;
    while (sql->writes->short_of != 0 && item != &sql->waiting) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        item = item->next;
        if (!p->is_query && !p->sent) {
            (void)refuse_exhausted(sql, p, now);
        }
    }
}

bool dbr_sql_refuse_write(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->sent) {
        return false;
    }
    if (!dbr_level_has_transactions(sql->replica->feature_level) &&
        dbr_sql_tx_step(p) != DBR_TX_NONE) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                         DBR_TX_TOO_EARLY);
        return true;
    }
    if (!dbr_level_has_streams(sql->replica->feature_level) &&
        p->transaction.n_statements > 0 &&
        dbr_command_is_stream(dbr_command_type(p->transaction.statements->sql))) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                         DBR_STREAM_TOO_EARLY);
        return true;
    }
    if (refuse_exhausted(sql, p, now) || refuse_without_logs(sql, p, now)) {
        return true;
    }
    const struct dbr_access *access = sql->config.access;
    if (access != NULL && access->n_listed >= DBR_NAMESPACES_MAX &&
        makes_namespace(&p->transaction)) {
        char why[128];
        (void)snprintf(why, sizeof(why),
                       "the cluster has %u namespaces and partitions, which is the most: "
                       "erase some (debros ns drop NAME --now)",
                       DBR_NAMESPACES_MAX);
        dbr_sql_refuse_copy(sql, p, now, DEBROS_ELIMIT, 0, why);
        return true;
    }
    if (access != NULL && dbr_access_is_full(access) &&
        makes_namespace(&p->transaction)) {
        dbr_sql_refuse_copy(sql, p, now, DEBROS_ELIMIT, 0, DBR_ACCESS_IS_FULL);
        return true;
    }
    return finds_no_room(sql, p, now) || dbr_sql_refuse_connection_state(sql, p, now);
}
