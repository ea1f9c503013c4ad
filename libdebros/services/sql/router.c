#include "sql/router.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/route/state.h"

int dbr_router_create(struct dbr_router **out, const struct dbr_router_config *config)
{
    struct dbr_router *router = dbr_calloc(1, sizeof(*router));
    if (router == NULL) {
        return DEBROS_ENOMEM;
    }
    router->config = *config;
    dbr_list_init(&router->machines);
    dbr_list_init(&router->own);
    router->requests.kind = DBR_POOL_REQUESTS;
    router->request_bytes.kind = DBR_POOL_REQUEST_BYTES;
    router->request_bytes.size = config->pending_bytes > DBR_REQUEST_BYTES_MIN
                                     ? config->pending_bytes
                                     : DBR_REQUEST_BYTES_MIN;
    *out = router;
    return 0;
}

void dbr_router_destroy(struct dbr_router *router)
{
    if (router == NULL) {
        return;
    }
    dbr_assert(dbr_list_is_empty(&router->machines) && router->streams == NULL);
    dbr_assert(dbr_list_is_empty(&router->own) && router->n_calls == 0);
    dbr_pins_finish(&router->pins);
    dbr_own_writes_finish(&router->own_writes);
    dbr_routes_finish(&router->routes);
    dbr_pool_finish(&router->requests);
    dbr_pool_finish(&router->request_bytes);
    dbr_sql_reply_destroy(router->redirect);
    dbr_sql_reply_destroy(router->told);
    dbr_free(router);
}

uint64_t dbr_router_next_id(struct dbr_router *router)
{
    return ++router->last_id;
}

struct dbr_sql_key dbr_router_next_key(struct dbr_router *router)
{
    struct dbr_sql_key key = {.seq = ++router->last_seq};
    memcpy(key.client, router->client, sizeof(key.client));
    return key;
}

debros_bytes dbr_router_client_id(const struct dbr_router *router)
{
    return dbr_bytes(router->client, sizeof(router->client));
}

uint64_t dbr_router_first_unanswered(const struct dbr_router *router)
{
    const struct dbr_list *first = router->own.next;
    return first == &router->own ? 0
                                 : DBR_LIST_ENTRY(first, struct dbr_pending, write.own)
                                       ->transaction.key.seq;
}

uint32_t dbr_router_listed_group(const struct dbr_router *router, const char *ns)
{
    return dbr_access_group(router->config.access, dbr_bytes_str(ns));
}

uint32_t dbr_router_count_replicas(const struct dbr_router *router)
{
    return router->n_replicas;
}
