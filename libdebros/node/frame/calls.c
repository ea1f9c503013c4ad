#include "frame/calls.h"

void dbr_calls_init(struct dbr_calls *calls)
{
    *calls = (struct dbr_calls){.pool = {.kind = DBR_POOL_CALLS, .size = DBR_CALLS_MAX}};
    dbr_list_init(&calls->ready);
}

void dbr_calls_finish(struct dbr_calls *calls)
{
    dbr_pool_finish(&calls->pool);
    dbr_pool_finish(&calls->turns);
}

bool dbr_calls_take_turn(struct dbr_calls *calls, struct dbr_call_share *share)
{
    /* Without memory, it runs without a turn. */
    struct dbr_pool_holder *turns =
        dbr_pool_add(&calls->turns, dbr_bytes_str(share->slot->ns), 1);
    if (turns == NULL || turns->held <= DBR_CHANGES_MAX) {
        share->turn = turns;
        return true;
    }
    dbr_pool_remove(&calls->turns, turns, 1);
    dbr_list_init(&share->link);
    dbr_list_push_back(&turns->items, &share->link);
    share->is_linked = true;
    return false;
}

bool dbr_calls_end(struct dbr_calls *calls, struct dbr_call_share *share)
{
    struct dbr_pool_holder *turn = share->turn;
    if (share->is_linked) {
        dbr_list_remove(&share->link);
    }
    dbr_pool_remove(&calls->pool, share->slot, 1);
    *share = (struct dbr_call_share){0};
    struct dbr_list *next = turn != NULL ? dbr_list_pop_front(&turn->items) : NULL;
    if (next == NULL) {
        dbr_pool_remove(&calls->turns, turn, 1);
        return false;
    }
    DBR_LIST_ENTRY(next, struct dbr_call_share, link)->turn = turn;
    dbr_list_push_back(&calls->ready, next);
    return true;
}

struct dbr_call_share *dbr_calls_next(struct dbr_calls *calls)
{
    struct dbr_list *item = dbr_list_pop_front(&calls->ready);
    if (item == NULL) {
        return NULL;
    }
    struct dbr_call_share *share = DBR_LIST_ENTRY(item, struct dbr_call_share, link);
    share->is_linked = false;
    return share;
}
