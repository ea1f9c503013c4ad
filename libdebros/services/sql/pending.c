#include "sql/pending.h"

#include "base/alloc.h"
#include "base/check.h"

static bool copy_transaction(struct dbr_pending *p,
                             const struct dbr_sql_transaction *from)
{
    struct dbr_sql_transaction *to = &p->transaction;
    debros_statement *statements =
        dbr_arena_calloc(&p->arena, from->n_statements, sizeof(*statements));
    to->key = from->key;
    to->alias = from->alias;
    to->confirmed = from->confirmed;
    to->for_user = from->for_user;
    to->is_repeated = from->is_repeated;
    to->knows_groups = from->knows_groups;
    to->partitions = from->partitions;
    to->seen = from->seen;
    to->lease = from->lease;
    to->scope = from->scope;
    to->caller = from->caller;
    to->ns = dbr_arena_strdup(&p->arena, from->ns);
    to->statements = statements;
    to->n_statements = from->n_statements;
    if (to->ns == NULL || statements == NULL) {
        return false;
    }
    for (size_t i = 0; i < from->n_statements; i++) {
        if (!dbr_sql_statement_copy(&p->arena, &statements[i], &from->statements[i])) {
            return false;
        }
    }
    if (from->expect != NULL) {
        to->expect = dbr_arena_memdup(&p->arena, from->expect,
                                      from->n_statements * sizeof(*from->expect));
        return to->expect != NULL;
    }
    return true;
}

static void destroy_shared(struct dbr_shared *shared)
{
    struct dbr_pending *p = DBR_CONTAINER_OF(shared, struct dbr_pending, shared);
    dbr_arena_finish(&p->arena);
    dbr_free(p);
}

struct dbr_pending *dbr_pending_create(uint64_t id,
                                       const struct dbr_sql_transaction *transaction)
{
    struct dbr_pending *p = dbr_calloc(1, sizeof(*p));
    if (p == NULL) {
        return NULL;
    }
    p->id = id;
    p->shared = (struct dbr_shared){1, destroy_shared};
    p->transaction.memory = &p->shared;
    dbr_list_init(&p->link);
    dbr_list_init(&p->batch);
    dbr_list_init(&p->write.own);
    dbr_list_init(&p->turn.link);
    dbr_arena_init(&p->arena, 0);
    if (!copy_transaction(p, transaction)) {
        dbr_pending_destroy(p);
        return NULL;
    }
    return p;
}

void dbr_pending_destroy(struct dbr_pending *p)
{
    if (p != NULL) {
        dbr_list_remove(&p->link);
        dbr_list_remove(&p->batch);
        dbr_list_remove(&p->write.own);
        dbr_list_remove(&p->turn.link);
        dbr_shared_release(&p->shared);
    }
}

/* ---- States ------------------------------------------------------------------------ */

#define FROM(state) (1U << DBR_PENDING_##state)
#define FROM_ANY    (FROM(ENDED) - 1)

/* For each state, those from which a write and a query can come to it. */
static const struct {
    unsigned write;
    unsigned query;
} transitions[] = {
    [DBR_PENDING_WAITING] = {FROM_ANY, FROM_ANY},
    [DBR_PENDING_QUEUED] = {FROM(WAITING), FROM(WAITING)},
    /* A move or a fault can hold a write that waits for a lane, or has one. */
    [DBR_PENDING_HELD] = {FROM(WAITING) | FROM(HELD) | FROM(PROPOSED),
                          FROM(WAITING) | FROM(CATCHING) | FROM(QUERYING)},
    /* Once more after each sign of progress. */
    [DBR_PENDING_FORWARDED] = {FROM(WAITING) | FROM(FORWARDED),
                               FROM(WAITING) | FROM(FORWARDED)},
    [DBR_PENDING_PROPOSED] = {.write = FROM(WAITING) | FROM(HELD)},
    [DBR_PENDING_READING] = {.query = FROM(WAITING)},
    [DBR_PENDING_CATCHING] = {.query = FROM(WAITING) | FROM(READING) | FROM(QUERYING)},
    [DBR_PENDING_QUERYING] = {.query = FROM(WAITING) | FROM(CATCHING)},
    [DBR_PENDING_WATCHING] = {.query = FROM(WAITING)},
    [DBR_PENDING_ENDED] = {FROM_ANY, FROM_ANY},
};

bool dbr_pending_may_become(const struct dbr_pending *p, enum dbr_pending_state state)
{
    unsigned from = p->is_query ? transitions[state].query : transitions[state].write;
    return (from & 1U << p->state) != 0 &&
           (state == DBR_PENDING_QUERYING) == (p->read.job != NULL) &&
           (state == DBR_PENDING_WATCHING) == (p->account.watch != NULL) &&
           (state != DBR_PENDING_QUEUED || p->turn.lease != NULL) &&
           (state != DBR_PENDING_FORWARDED || (p->sent && p->route.upstream != 0));
}

void dbr_pending_set_state(struct dbr_pending *p, enum dbr_pending_state state)
{
    dbr_assert(dbr_pending_may_become(p, state));
    p->state = state;
}
