#include "health/pool_health.h"

#include <stdio.h>

#include "cluster/tenancy.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/status.h"
#include "membership/connection_shares.h"
#include "messaging/pubsub_link.h"
#include "sql/router.h"

#define PART_SIZE 160u /* of the text about one pool */

static bool view_grants(struct dbr_pool_view *out, const struct dbr_access *access)
{
    struct dbr_pool pool = {.kind = DBR_POOL_GRANTS, .size = DBR_GRANTS_MAX};
    bool ok = true;
    for (const struct dbr_access_key *key = access->keys; key != NULL;
         key = key->hh.next) {
        for (const struct dbr_grant *g = key->grants; g != NULL && ok; g = g->next) {
            ok = dbr_grant_has_expired(g, access->time) ||
                 dbr_pool_add(&pool, dbr_bytes_str(g->ns), 1) != NULL;
        }
    }
    dbr_pool_view(out, &pool, access);
    dbr_pool_finish(&pool);
    return ok;
}

static bool has_refused(const struct dbr_pool_log *log, dbr_time now)
{
    return log->n_refused > 0 && now - log->refused_at < DBR_POOL_SHORT_MS;
}

/* Access codes are not in memory. So only a refusal tells of their pool. */
static void view_codes(struct dbr_pool_view *out, const struct dbr_core *core,
                       dbr_time now)
{
    const struct dbr_pool_log *log = &core->operations->codes;
    uint64_t limit = dbr_pool_limit(DBR_POOL_CODES, core->access, dbr_bytes_str(log->ns));
    out->log = *log;
    out->is_short = has_refused(log, now);
    out->is_scarce = limit == 0 || limit > DBR_CODES_MAX / 2;
    memcpy(out->ns, log->ns, sizeof(log->ns));
}

static bool view_all(struct dbr_pool_view views[DBR_POOLS], const struct dbr_core *core,
                     const struct dbr_host *host, dbr_time now)
{
    memcpy(views, host->pools, sizeof(host->pools));
    dbr_router_view_pools(views, core->router);
    dbr_pubsub_view_pools(views, core->pubsub->machine);
    dbr_pool_view(&views[DBR_POOL_CALLS], &core->operations->calls.pool, core->access);
    view_codes(&views[DBR_POOL_CODES], core, now);
    return dbr_connection_shares_view(&views[DBR_POOL_CONNECTIONS], core) &&
           view_grants(&views[DBR_POOL_GRANTS], core->access);
}

static void describe(char out[PART_SIZE], enum dbr_pool_kind kind,
                     const struct dbr_pool_view *view)
{
    if (kind == DBR_POOL_CODES) {
        (void)snprintf(out, PART_SIZE, "%s: '%s' was refused within the last minute; ",
                       dbr_pool_name(kind), view->ns);
    } else {
        (void)snprintf(out, PART_SIZE, "%s: '%s' holds %zu of %zu%s; ",
                       dbr_pool_name(kind), view->ns, view->held, view->size,
                       view->used >= view->size ? ", and none is free" : "");
    }
}

bool dbr_pool_health(debros_check *out, struct dbr_arena *arena,
                     const struct dbr_core *core, const struct dbr_host *host,
                     dbr_time now)
{
    static const char ending[] = "a namespace that holds its whole share gets no more";
    struct dbr_pool_view views[DBR_POOLS] = {0};
    char text[(size_t)DBR_POOLS * PART_SIZE + sizeof(ending)];
    size_t len = 0;
    *out = (debros_check){.name = "pools", .unit = "pools", .reason = ""};
    if (!view_all(views, core, host, now)) {
        return false;
    }
    for (enum dbr_pool_kind kind = 0; kind < DBR_POOLS; kind++) {
        if (views[kind].is_short) {
            describe(&text[len], kind, &views[kind]);
            len += strlen(&text[len]);
            /* A grant may have been refused by another member. */
            out->value += views[kind].is_scarce &&
                          (kind == DBR_POOL_GRANTS || has_refused(&views[kind].log, now));
        }
    }
    if (len > 0) {
        memcpy(&text[len], ending, sizeof(ending));
        out->state = out->value > 0 ? DEBROS_DEGRADED : DEBROS_HEALTHY;
        out->reason = dbr_arena_strdup(arena, text);
    }
    return out->reason != NULL;
}
