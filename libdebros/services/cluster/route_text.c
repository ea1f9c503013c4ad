#include "cluster/route_text.h"

#include <string.h>

static debros_bytes checked(debros_bytes route)
{
    bool is_plain = route.len > 0 && route.len < DBR_ROUTE_TEXT_SIZE;
    for (size_t i = 0; is_plain && i < route.len; i++) {
        is_plain = route.data[i] >= ' ' && route.data[i] <= '~';
    }
    return is_plain ? route : dbr_bytes_str("");
}

const char *dbr_route_text_copy(struct dbr_arena *arena, debros_bytes route)
{
    route = checked(route);
    return dbr_arena_strndup(arena, (const char *)route.data, route.len);
}

const char *dbr_route_text_attach(struct dbr_arena *arena, const char *id,
                                  debros_bytes route)
{
    size_t id_size = strlen(id) + 1;
    route = checked(route);
    char *both = dbr_arena_calloc(arena, id_size + route.len + 1, 1);
    if (both != NULL) {
        memcpy(both, id, id_size);
        memcpy(both + id_size, route.data, route.len);
    }
    return both;
}

const char *dbr_route_text_of(const debros_peer *peer)
{
    return peer->id + strlen(peer->id) + 1;
}
