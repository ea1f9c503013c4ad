#include "access/pools.h"

#include <inttypes.h>

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/text.h"

static const struct {
    const char *name;
    const char *slots;    /* for people */
    int status;           /* of a refusal */
    enum dbr_limit limit; /* DBR_LIMITS: there is none */
} kinds[DBR_POOLS] = {
    [DBR_POOL_SNAPSHOTS] = {"snapshots", "snapshots of open transactions", DEBROS_EBUSY,
                            DBR_LIMIT_SNAPSHOTS},
    [DBR_POOL_STREAMS] = {"streams", "streamed results", DEBROS_EBUSY, DBR_LIMIT_STREAMS},
    [DBR_POOL_BACKUPS] = {"backups", "backups", DEBROS_EBUSY, DBR_LIMIT_BACKUPS},
    [DBR_POOL_REQUESTS] = {"requests", "pending requests", DEBROS_EBUSY,
                           DBR_LIMIT_REQUESTS},
    [DBR_POOL_REQUEST_BYTES] = {"request_bytes", "bytes of pending requests",
                                DEBROS_EBUSY, DBR_LIMITS},
    [DBR_POOL_WATCHES] = {"watches", "watches", DEBROS_EBUSY, DBR_LIMIT_WATCHES},
    [DBR_POOL_ANSWERS] = {"answers", "bytes of answers", DEBROS_EBUSY, DBR_LIMITS},
    [DBR_POOL_CALLS] = {"calls", "pending calls", DEBROS_EBUSY, DBR_LIMITS},
    [DBR_POOL_PATTERNS] = {"patterns", "patterns", DEBROS_ELIMIT, DBR_LIMIT_PATTERNS},
    [DBR_POOL_PRESENCE] = {"presence", "names for presence", DEBROS_ELIMIT, DBR_LIMITS},
    [DBR_POOL_CONNECTIONS] = {"connections", "connections", DEBROS_ELIMIT,
                              DBR_LIMIT_CONNECTIONS},
    [DBR_POOL_CODES] = {"codes", "access codes", DEBROS_ELIMIT, DBR_LIMIT_CODES},
    [DBR_POOL_GRANTS] = {"grants", "grants", DEBROS_ELIMIT, DBR_LIMIT_GRANTS},
};

const char *dbr_pool_name(enum dbr_pool_kind kind)
{
    return kinds[kind].name;
}

uint64_t dbr_pool_limit(enum dbr_pool_kind kind, const struct dbr_access *access,
                        debros_bytes ns)
{
    enum dbr_limit limit = kinds[kind].limit;
    return access != NULL && limit != DBR_LIMITS ? dbr_access_limit(access, ns, limit)
                                                 : 0;
}

/* ---- Slots ------------------------------------------------------------------------- */

/* A partition spends the share of its parent. A longer name is that of no namespace, and
 * its request will fail. */
static debros_bytes cut(debros_bytes ns)
{
    ns = dbr_partition_parent(ns);
    return ns.len == 0                   ? dbr_bytes_str("")
           : ns.len < DBR_POOL_NAME_SIZE ? ns
                                         : dbr_bytes(ns.data, DBR_POOL_NAME_SIZE - 1);
}

static void copy_name(char out[DBR_POOL_NAME_SIZE], debros_bytes ns)
{
    ns = cut(ns);
    memcpy(out, ns.data, ns.len);
    out[ns.len] = '\0';
    dbr_text_clean(out); /* it can come from a peer */
}

static struct dbr_pool_holder *find(const struct dbr_pool *pool, debros_bytes ns)
{
    struct dbr_pool_holder *holder = NULL;
    ns = cut(ns);
    HASH_FIND(hh, pool->holders, ns.data, ns.len, holder);
    return holder;
}

static void forget(struct dbr_pool *pool, struct dbr_pool_holder *holder)
{
    HASH_DELETE(hh, pool->holders, holder);
    dbr_free(holder);
}

void dbr_pool_finish(struct dbr_pool *pool)
{
    struct dbr_pool_holder *holder = pool->holders;
    HASH_CLEAR(hh, pool->holders);
    while (holder != NULL) {
        struct dbr_pool_holder *next = holder->hh.next;
        dbr_free(holder);
        holder = next;
    }
    pool->idle = NULL;
    pool->used = 0;
}

size_t dbr_pool_held(const struct dbr_pool *pool, debros_bytes ns)
{
    const struct dbr_pool_holder *holder = find(pool, ns);
    return holder != NULL ? holder->held : 0;
}

int dbr_pool_check(const struct dbr_pool *pool, debros_bytes ns, uint64_t limit,
                   debros_detail *why)
{
    char name[DBR_POOL_NAME_SIZE];
    size_t held = dbr_pool_held(pool, ns);
    bool is_at_limit = limit != 0 && held >= limit;
    if (!is_at_limit && dbr_pool_allows(held, pool->used, pool->size)) {
        return 0;
    }
    int status = kinds[pool->kind].status;
    copy_name(name, ns);
    if (is_at_limit) {
        dbr_detail_set(why, status,
                       "the namespace '%s' has %zu %s at this member, and its %s is "
                       "%" PRIu64 ": end some, or raise the limit (debros ns set)",
                       name, held, kinds[pool->kind].slots,
                       dbr_limit_kind(kinds[pool->kind].limit)->name, limit);
    } else {
        dbr_detail_set(why, status,
                       "the namespace '%s' has %zu %s at this member, which is its whole "
                       "share (%zu of %zu are in use): end some, or try again later",
                       name, held, kinds[pool->kind].slots, pool->used, pool->size);
    }
    return dbr_detail_reason(why, DEBROS_REASON_QUOTA, status);
}

static struct dbr_pool_holder *create(struct dbr_pool *pool, debros_bytes ns)
{
    struct dbr_pool_holder *holder = dbr_calloc(1, sizeof(*holder));
    if (holder == NULL) {
        return NULL;
    }
    ns = cut(ns);
    memcpy(holder->ns, ns.data, ns.len);
    dbr_list_init(&holder->items);
    HASH_ADD_KEYPTR(hh, pool->holders, holder->ns, ns.len, holder);
    if (!dbr_hash_added(holder)) {
        dbr_free(holder);
        return NULL;
    }
    return holder;
}

struct dbr_pool_holder *dbr_pool_add(struct dbr_pool *pool, debros_bytes ns, size_t n)
{
    dbr_assert(n > 0);
    struct dbr_pool_holder *holder = find(pool, ns);
    holder = holder != NULL ? holder : create(pool, ns);
    if (holder == NULL) {
        return NULL;
    }
    if (holder == pool->idle) {
        pool->idle = NULL;
    }
    holder->held += n;
    pool->used += n;
    return holder;
}

int dbr_pool_take(struct dbr_pool_holder **out, struct dbr_pool *pool, debros_bytes ns,
                  uint64_t limit, debros_detail *why)
{
    int err = dbr_pool_check(pool, ns, limit, why);
    *out = err == 0 ? dbr_pool_add(pool, ns, 1) : NULL;
    return err == 0 && *out == NULL ? dbr_detail_set(why, DEBROS_ENOMEM, "out of memory")
                                    : err;
}

void dbr_pool_remove(struct dbr_pool *pool, struct dbr_pool_holder *holder, size_t n)
{
    if (holder == NULL) {
        return;
    }
    dbr_assert(n > 0 && n <= holder->held && n <= pool->used);
    holder->held -= n;
    pool->used -= n;
    if (holder->held > 0) {
        return;
    }
    if (pool->idle != NULL) {
        forget(pool, pool->idle);
    }
    pool->idle = holder;
}

/* ---- Who pays ---------------------------------------------------------------------- */

const char *dbr_pool_lightest(const struct dbr_pool *pool,
                              const struct dbr_access_key *key)
{
    const char *lightest = "";
    size_t least = SIZE_MAX;
    for (const struct dbr_grant *g = key != NULL ? key->grants : NULL;
         g != NULL && least > 0; g = g->next) {
        size_t held = dbr_pool_held(pool, dbr_bytes_str(g->ns));
        if (held < least) {
            least = held;
            lightest = g->ns;
        }
    }
    return lightest;
}

debros_bytes dbr_pool_payer(const struct dbr_pool *pool, const struct dbr_access *access,
                            const struct dbr_caller *caller, const char *ns)
{
    debros_bytes name = dbr_bytes_str(ns);
    if (caller->kind != DBR_CALLER_TENANT || access == NULL ||
        dbr_access_rights(access, &caller->peer, name) != 0) {
        return name;
    }
    return dbr_bytes_str(dbr_pool_lightest(pool, dbr_access_key(access, &caller->peer)));
}

/* ---- For the operator -------------------------------------------------------------- */

void dbr_pool_view(struct dbr_pool_view *out, const struct dbr_pool *pool,
                   const struct dbr_access *access)
{
    *out =
        (struct dbr_pool_view){.size = pool->size, .used = pool->used, .log = pool->log};
    for (const struct dbr_pool_holder *h = pool->holders; h != NULL; h = h->hh.next) {
        debros_bytes ns = dbr_bytes_str(h->ns);
        uint64_t limit = dbr_pool_limit(pool->kind, access, ns);
        bool is_scarce = !dbr_pool_allows(h->held, pool->used, pool->size);
        if (h->held > out->held && (is_scarce || (limit != 0 && h->held >= limit))) {
            out->is_short = true;
            out->is_scarce = is_scarce;
            out->held = h->held;
            copy_name(out->ns, ns);
        }
    }
}

void dbr_pool_refused(struct dbr_pool_log *log, const struct dbr_logger *logger,
                      enum dbr_pool_kind kind, debros_bytes ns, dbr_time now)
{
    log->n_refused++;
    log->refused_at = now;
    copy_name(log->ns, ns);
    if (now < log->tell_at) {
        return;
    }
    dbr_log(
        logger, DEBROS_LOG_WARN, "pools",
        "refused a slot of the pool '%s' to the namespace '%s', which holds its whole "
        "share; refusals of this pool since the last such line: %" PRIu64,
        kinds[kind].name, log->ns, log->n_refused - log->n_told);
    log->n_told = log->n_refused;
    log->tell_at = dbr_time_add(now, DBR_POOL_LOG_MS);
}
