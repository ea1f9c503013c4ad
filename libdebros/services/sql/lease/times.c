#include "sql/lease/times.h"

#include "command/token.h"
#include "sql/internal.h"

#define LOOK_MAX 32U /* requests of a queue, to see whether it is crowded */

dbr_time dbr_lease_max_pause(const struct dbr_sql *sql, const char *ns, uint32_t own_ms)
{
    dbr_time ms =
        dbr_access_limit(sql->config.access, dbr_bytes_str(ns), DBR_LIMIT_PAUSE);
    return own_ms != 0 ? dbr_time_min(ms, own_ms) : ms;
}

dbr_time dbr_lease_ends_at(const struct dbr_sql *sql, const struct dbr_lease *lease)
{
    const struct dbr_lease_holder *holder = &lease->holder;
    if (lease->state == DBR_LEASE_FREE || !dbr_lease_has_waiters(lease)) {
        return DBR_TIME_NEVER;
    }
    if (lease->state == DBR_LEASE_RESERVED) {
        return dbr_time_add(holder->idle_since, DBR_LEASE_IDLE_MS);
    }
    if (!dbr_list_is_empty(&lease->calls)) { /* a tenant could always have one */
        const struct dbr_pending *call = DBR_LEASE_PENDING(lease->calls.next);
        return call->transaction.caller.kind == DBR_CALLER_TENANT
                   ? dbr_time_add(holder->taken_at, DBR_TX_AGE_MS)
                   : DBR_TIME_NEVER;
    }
    dbr_time silence = holder->tag != 0 ? DBR_LEASE_SILENCE_MS : DBR_LEASE_IDLE_MS;
    dbr_time pause = dbr_lease_max_pause(sql, lease->ns, holder->max_pause_ms);
    return dbr_time_min(dbr_time_add(holder->alive_at, silence),
                        dbr_time_add(holder->idle_since, pause));
}

dbr_time dbr_lease_keys_pass_at(const struct dbr_lease *lease)
{
    if (dbr_list_is_empty(&lease->keys) || lease->holder.is_large ||
        lease->holder.sees_pages) {
        return DBR_TIME_NEVER;
    }
    /* A call that waits would never get its turn. What one that writes costs, only its
     * end shows. */
    if (!dbr_list_is_empty(&lease->calls)) {
        const struct dbr_pending *call = DBR_LEASE_PENDING(lease->calls.next);
        if (call->state == DBR_PENDING_QUEUED || !call->is_query) {
            return DBR_TIME_NEVER;
        }
    }
    return lease->holder.keys_at;
}

dbr_time dbr_lease_guests_pass_at(const struct dbr_lease *lease)
{
    return lease->pass_ms != 0 && lease->pin == NULL && dbr_list_is_empty(&lease->calls)
               ? dbr_time_add(lease->holder.idle_since, lease->pass_ms)
               : DBR_TIME_NEVER;
}

static bool is_crowded(const struct dbr_list *queue)
{
    size_t n = 0;
    const struct dbr_list *item = queue->next;
    for (size_t i = 0; i < LOOK_MAX && item != queue; i++, item = item->next) {
        n += DBR_LEASE_PENDING(item)->transaction.lease == DBR_LEASE_WANTED;
    }
    return n >= DBR_LEASE_CROWD;
}

uint32_t dbr_lease_pass_ms(const struct dbr_lease *lease, const struct dbr_pending *p)
{
    const struct dbr_lease_scope *scope = &p->transaction.scope;
    for (size_t i = 0; i < DEBROS_TX_SCOPE_MAX && lease->holder.tag != 0; i++) {
        if (scope->outer[i] == lease->holder.tag) {
            bool hurries = scope->tag == 0 && scope->pass_ms > DBR_LEASE_CROWD_PASS_MS &&
                           scope->pass_ms <= DBR_LEASE_IDLE_MS &&
                           is_crowded(&lease->queue);
            return hurries ? DBR_LEASE_CROWD_PASS_MS : scope->pass_ms;
        }
    }
    return 0;
}

static void count_statements(struct dbr_lease_holder *holder,
                             const struct dbr_sql_transaction *call, uint32_t n_before)
{
    struct dbr_sql_transaction head = {.statements = call->statements, .n_statements = 1};
    holder->size = (n_before > 0 ? holder->size : 0) + dbr_sql_transaction_size(call) -
                   dbr_sql_transaction_size(&head);
    holder->is_large = holder->is_large || call->lease == DBR_LEASE_NEEDED ||
                       holder->size >= DBR_LEASE_LARGE_SIZE ||
                       n_before + call->n_statements >= DBR_LEASE_LARGE_STATEMENTS;
}

/* Knex and TypeORM ask for a table with SELECT * FROM sqlite_master. */
static bool may_read_root_page(struct dbr_sql_token token)
{
    bool has_table = false;
    bool has_column = false;
    for (; token.type != DBR_TOKEN_END; token = dbr_sql_token_after(token)) {
        has_table = has_table || dbr_sql_token_names(token, "SQLITE_MASTER") ||
                    dbr_sql_token_names(token, "SQLITE_SCHEMA");
        has_column = has_column || dbr_sql_token_names(token, "ROOTPAGE") ||
                     (dbr_sql_token_is_sign(token, '*') &&
                      !dbr_sql_token_is_sign(dbr_sql_token_after(token), ')'));
    }
    return has_table && has_column;
}

/* Keys take pages of the same file, so in a replay a new table can get another one. */
static void note_pages(struct dbr_lease_holder *holder,
                       const struct dbr_sql_transaction *call)
{
    for (size_t i = 1; i < call->n_statements && !holder->sees_pages; i++) {
        struct dbr_sql_token verb = dbr_sql_token(call->statements[i].sql);
        holder->has_created = holder->has_created || dbr_sql_token_is(verb, "CREATE");
        holder->sees_pages = holder->has_created && !dbr_sql_token_is(verb, "INSERT") &&
                             may_read_root_page(verb);
    }
}

void dbr_lease_call_ends(struct dbr_lease_holder *holder, const struct dbr_pending *p,
                         dbr_time now)
{
    struct dbr_tx_head head;
    holder->idle_since = holder->alive_at = now;
    if (p->state == DBR_PENDING_QUEUED ||
        !dbr_tx_head_decode(&head, p->transaction.statements) ||
        head.step != DBR_TX_TRY) {
        return;
    }
    count_statements(holder, &p->transaction, head.first);
    note_pages(holder, &p->transaction);
    /* A write of a key rolls the trial back. So the holder gets the time of each replay,
     * and of each long call, once more without keys: replays take at most about half of
     * its time. */
    if (head.digests.len > 0 || p->write.is_long) {
        dbr_time from = holder->keys_at > now ? holder->keys_at : now;
        holder->keys_at = dbr_time_add(from, now - holder->runs_since);
    }
}
