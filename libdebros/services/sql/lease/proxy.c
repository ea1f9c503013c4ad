#include "sql/lease/proxy.h"

#include <stdio.h>

#include "base/alloc.h"
#include "sql/internal.h"
#include "sql/lease/table.h"
#include "sql/lease/times.h"

struct dbr_lease_proxy {
    UT_hash_handle hh;
    char ns[DBR_SQL_MAX_NAME + 1];
    struct dbr_caller caller;
    uint64_t seed;
    uint32_t tag;
    uint64_t stream;
    dbr_time alive_at;
};

static void forget(struct dbr_sql *sql, struct dbr_lease_proxy *proxy)
{
    HASH_DELETE(hh, sql->proxies, proxy);
    dbr_free(proxy);
}

void dbr_lease_proxies_finish(struct dbr_sql *sql)
{
    struct dbr_lease_proxy *proxy = sql->proxies;
    HASH_CLEAR(hh, sql->proxies);
    while (proxy != NULL) {
        struct dbr_lease_proxy *next = proxy->hh.next;
        dbr_free(proxy);
        proxy = next;
    }
}

/* Without memory, a slow upload costs the lease. */
static struct dbr_lease_proxy *add(struct dbr_sql *sql, const char *ns)
{
    struct dbr_lease_proxy *proxy = dbr_calloc(1, sizeof(*proxy));
    if (proxy == NULL) {
        return NULL;
    }
    (void)snprintf(proxy->ns, sizeof(proxy->ns), "%s", ns);
    HASH_ADD_STR(sql->proxies, ns, proxy);
    if (!dbr_hash_added(proxy)) {
        dbr_free(proxy);
        return NULL;
    }
    return proxy;
}

void dbr_lease_proxy_note(struct dbr_sql *sql, const struct dbr_pending *p,
                          const struct dbr_sql_reply *reply, dbr_time now)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    struct dbr_lease_proxy *proxy = NULL;
    if (t->lease == DBR_LEASE_NONE || p->origin.stream == 0) {
        return;
    }
    HASH_FIND_STR(sql->proxies, t->ns, proxy);
    uint64_t seed = dbr_lease_seed_of(p);
    bool ends =
        t->lease == DBR_LEASE_DONE || dbr_tx_step_of(t->statements) == DBR_TX_COMMIT;
    if (ends && proxy != NULL && proxy->seed == seed) {
        forget(sql, proxy); /* or any backlog of its stream would keep it */
    }
    if (ends || t->scope.tag == 0) {
        return;
    }
    /* Anybody's heartbeat succeeds, so only a call shows who holds the lease. */
    bool holds = t->lease <= DBR_LEASE_NEEDED &&
                 (reply->status == 0 || reply->status == DEBROS_ESQL);
    if (holds && proxy == NULL) {
        proxy = add(sql, t->ns);
    }
    if (proxy != NULL && (holds || proxy->seed == seed)) {
        proxy->caller = t->caller;
        proxy->seed = seed;
        proxy->tag = t->scope.tag;
        proxy->stream = p->origin.stream;
        proxy->alive_at = now;
    }
}

/* As in sessions/tx/steps.c. It names an endless pause, so that no new leader gives the
 * lease to a transaction that may have ended. */
static void send_heartbeat(struct dbr_sql *sql, const struct dbr_lease_proxy *proxy,
                           dbr_time now)
{
    const struct dbr_tx_head head = {
        .step = DBR_TX_END, .seed = 2, .first = UINT32_MAX, .resumes = proxy->seed};
    struct dbr_buf bytes = {0};
    dbr_tx_head_encode(&bytes, &head);
    debros_value param = dbr_sql_blob(bytes.data, bytes.len);
    const struct dbr_sql_read read = {.ns = proxy->ns,
                                      .statement = {DBR_COMMAND(DBR_CMD_TX), &param, 1},
                                      .level = DEBROS_WEAK,
                                      .scope = {.tag = proxy->tag},
                                      .lease = DBR_LEASE_ALIVE};
    struct dbr_pending *p =
        bytes.failed
            ? NULL
            : dbr_sql_admit_read(sql, &read, dbr_time_add(now, DBR_LEASE_SILENCE_MS));
    if (p != NULL) {
        /* like one of the holder, but no stream waits for the answer */
        p->origin.hops = 1;
        p->transaction.caller = proxy->caller;
    }
    dbr_buf_finish(&bytes);
}

void dbr_lease_proxies_look(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_lease_proxy *proxy = NULL;
    struct dbr_lease_proxy *tmp = NULL;
    HASH_ITER(hh, sql->proxies, proxy, tmp)
    {
        dbr_time at = dbr_swarm_progress_at(sql->config.swarm, proxy->stream, now);
        if (at > proxy->alive_at) {
            proxy->alive_at = at;
            send_heartbeat(sql, proxy, now);
        } else if (now - proxy->alive_at > DBR_MAX_PAUSE_DEFAULT_MS) {
            forget(sql, proxy);
        }
    }
}
