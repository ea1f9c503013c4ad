#include "runtime/calls/request_info.h"

#include "requests/activity_requests.h"

int dbr_request_info_make(struct dbr_call *call)
{
    const struct dbr_activities *list = &call->request.activity->list;
    struct dbr_arena *arena = &call->request.arena;
    debros_request_info *infos = dbr_arena_calloc(arena, list->n + 1, sizeof(*infos));
    for (size_t i = 0; infos != NULL && i < list->n; i++) {
        const struct dbr_activity *a = &list->items[i];
        char *id = dbr_arena_alloc(arena, DBR_ACTIVITY_ID_SIZE);
        char *member = dbr_arena_alloc(arena, DBR_PEER_ID_TEXT_SIZE);
        char *caller = dbr_arena_alloc(arena, DBR_PEER_ID_TEXT_SIZE);
        if (id == NULL || member == NULL || caller == NULL) {
            return DEBROS_ENOMEM;
        }
        infos[i] = (debros_request_info){.id = dbr_activity_id_text(a->id, id),
                                         .member = dbr_peer_id_text(&a->member, member),
                                         .caller = dbr_peer_id_text(&a->caller, caller),
                                         .ns = a->ns,
                                         .kind = dbr_activity_kind_name(a->kind),
                                         .state = dbr_activity_state_name(a->state),
                                         .sql = a->sql,
                                         .age_ms = a->age_ms,
                                         .rows = a->rows,
                                         .ended_ms = a->ended_ms,
                                         .status = a->status,
                                         .blocks = a->blocks};
    }
    call->request_infos = infos;
    return infos != NULL ? 0 : DEBROS_ENOMEM;
}

void dbr_request_info_show(const struct dbr_call *call)
{
    debros_requests *out = (debros_requests *)call->req;
    bool has_list = call->request_infos != NULL;
    out->requests = call->request_infos;
    out->n_requests = has_list ? call->request.activity->list.n : 0;
    out->n_more = has_list ? (size_t)call->request.activity->list.n_more : 0;
}
