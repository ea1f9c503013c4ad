/* The cluster's clock, by which keys expire, and the leader's part in that.
 *
 * The clock counts milliseconds for which there was a leader, each by the monotonic clock
 * of its machine; no clock on the wall has a say. Entries name it, and what expires at
 * `clock + ttl` is removed by an entry, too: so every member sees the same. A new leader
 * goes on where the newest of what expires was counted from, and so never too far: what
 * time went by since then, keys get in addition. So it saves the clock soon, and then
 * ever less often. Otherwise no key would expire while the leaders change quickly. */
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/write/delays.h"
#include "sql/write/state.h"

enum {
    KEYS_MAX = 1000, /* of one entry */
    GRACE_MS = 1000, /* a new leader's clock stands: the old one may have needed so
                        long to commit what it had named a time in */
    SAVE_MS = 60000, /* so much time is lost at most with a leader */
    SOON_MS = 1000,  /* until the first save of a leader that has found keys */
    LOOK_MS = 50,    /* whether the clock can run */
    AGAIN_MS = 1000, /* after a failure */
    TIMEOUT_MS = 10000,
};

static uint64_t count(const struct dbr_sql_clock *clock, dbr_time now)
{
    return clock->base_ms + (now > clock->since ? now - clock->since : 0);
}

bool dbr_sql_has_caught_up(struct dbr_sql *sql)
{
    struct dbr_sql_clock *clock = &sql->writes->clock;
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    if (clock->ready_term != status.term) {
        clock->ready_term = status.term;
        clock->ready_index = status.last_command;
    }
    return sql->replica->applied >= clock->ready_index;
}

/* The log tells what the databases cannot. A damaged one can have any clock up to that of
 * the last entry: after a start below it, the next leader would jump. And an erased one
 * may have had the last save. */
static uint64_t known_clock(const struct dbr_expiry *expiry)
{
    uint64_t age_ms = expiry->lacks_clock ? 0 : SAVE_MS;
    return expiry->logged_ms > expiry->clock_ms + age_ms ? expiry->logged_ms - age_ms
                                                         : expiry->clock_ms;
}

uint64_t dbr_sql_clock(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sql_clock *clock = &sql->writes->clock;
    struct dbr_consensus_status status;
    if (sql->route != DBR_SQL_ROUTE_SELF) {
        return 0;
    }
    dbr_consensus_status(sql->config.consensus, &status);
    if (!status.ready) {
        return 0;
    }
    if (clock->term == status.term) {
        return count(clock, now);
    }
    if (!dbr_sql_has_caught_up(sql)) {
        return 0; /* other leaders' times may come yet */
    }
    const struct dbr_access *access = sql->config.access;
    uint64_t first_ms = access != NULL ? access->clock_ms : 0;
    uint64_t known_ms = known_clock(&sql->writes->expiry);
    clock->base_ms = (first_ms > known_ms ? first_ms : known_ms) + 1;
    if (first_ms != 0 && !access->is_open) {
        return clock->base_ms; /* the target of a move: nobody can renew its keys yet */
    }
    clock->term = status.term;
    clock->since = dbr_time_add(now, sql->writes->expiry.due_ms == 0 ? 0 : GRACE_MS);
    clock->first_save_ms = sql->writes->expiry.due_ms == 0 ? SAVE_MS : SOON_MS;
    clock->delays = (struct dbr_delays){0};
    return count(clock, now);
}

void dbr_sql_clock_applied(struct dbr_sql *sql, const struct dbr_sql_batch *batch,
                           dbr_time now)
{
    uint64_t ms = now > batch->proposed_at ? now - batch->proposed_at : 0;
    dbr_delays_add(&sql->writes->clock.delays, &batch->deadlines, ms);
}

void dbr_sql_set_expiry(struct dbr_sql *sql, const struct dbr_expiry *expiry)
{
    sql->writes->expiry = *expiry;
}

static dbr_time ends_at(const struct dbr_sql *sql)
{
    const struct dbr_sql_clock *clock = &sql->writes->clock;
    const struct dbr_expiry *expiry = &sql->writes->expiry;
    uint64_t due = dbr_delays_end_of(&clock->delays, expiry->due_ms);
    due = due > clock->base_ms ? due - clock->base_ms : 0;
    uint64_t saved = expiry->clock_ms;
    uint64_t led = saved > clock->base_ms ? saved - clock->base_ms : 0;
    uint64_t save = saved + dbr_time_min(clock->first_save_ms + led, SAVE_MS);
    save = save > clock->base_ms ? save - clock->base_ms : 0;
    return dbr_time_add(clock->since, due < save ? due : save);
}

dbr_time dbr_sql_expiry_deadline(const struct dbr_sql *sql)
{
    const struct dbr_sql_clock *clock = &sql->writes->clock;
    if (sql->route != DBR_SQL_ROUTE_SELF || clock->is_running ||
        sql->writes->expiry.due_ms == 0) {
        return DBR_TIME_NEVER;
    }
    dbr_time at = clock->term == 0 ? 0 : ends_at(sql);
    return at > clock->retry_at ? at : clock->retry_at;
}

void dbr_sql_expire_keys(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sql_clock *clock = &sql->writes->clock;
    if (dbr_sql_expiry_deadline(sql) > now) {
        return;
    }
    uint64_t ms = dbr_sql_clock(sql, now);
    if (ms == 0 || dbr_sql_expiry_deadline(sql) > now) {
        clock->retry_at = dbr_time_add(now, ms == 0 ? LOOK_MS : 0);
        return;
    }
    uint64_t last = dbr_delays_expire(&clock->delays, ms);
    const debros_value params[] = {
        {.type = DEBROS_INTEGER, .as.integer = (int64_t)last},
        {.type = DEBROS_INTEGER, .as.integer = KEYS_MAX}};
    const debros_statement statement = {DBR_COMMAND(DBR_CMD_KV_EXPIRE), params, 2};
    struct dbr_sql_transaction transaction = {
        .ns = sql->writes->expiry.ns, .statements = &statement, .n_statements = 1};
    transaction.key = dbr_router_next_key(sql->router);
    struct dbr_pending *p =
        dbr_sql_admit(sql, &transaction, dbr_time_add(now, TIMEOUT_MS));
    clock->is_running = p != NULL;
    clock->retry_at = p != NULL ? 0 : dbr_time_add(now, AGAIN_MS);
    if (p != NULL) {
        p->write.is_expiry = true;
    }
}

void dbr_sql_expiry_done(struct dbr_sql *sql, const struct dbr_sql_reply *reply,
                         dbr_time now)
{
    sql->writes->clock.is_running = false;
    if (reply == NULL || reply->status != 0) {
        sql->writes->clock.retry_at = dbr_time_add(now, AGAIN_MS);
    }
}
