#include "cluster/members/obstacles.h"

#include "base/proto.h"
#include "cluster.pb-c.h"

/* Lists that follow each other are one list. */
void dbr_obstacles_encode(struct dbr_buf *out, const debros_obstacle *all, size_t n)
{
    DbrPb__Obstacle pb = DBR_PB__OBSTACLE__INIT;
    DbrPb__Obstacle *items[] = {&pb};
    DbrPb__ObstacleList list = DBR_PB__OBSTACLE_LIST__INIT;
    list.obstacles = items;
    list.n_obstacles = 1;
    for (size_t i = 0; i < n; i++) {
        pb.group = all[i].group;
        pb.detail = dbr_proto_text(all[i].detail);
        pb.is_removal = all[i].is_removal;
        pb.is_stuck = all[i].is_stuck;
        dbr_proto_pack(&list.base, out);
    }
}

int dbr_obstacles_decode(debros_obstacle **out, size_t *n, struct dbr_arena *arena,
                         debros_bytes bytes)
{
    const DbrPb__ObstacleList *list =
        dbr_proto_unpack(&dbr_pb__obstacle_list__descriptor, arena, bytes);
    if (list == NULL || list->n_obstacles > DBR_OBSTACLES_MAX) {
        return DEBROS_EPROTO;
    }
    debros_obstacle *all = dbr_arena_calloc(arena, list->n_obstacles + 1, sizeof(*all));
    if (all == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < list->n_obstacles; i++) {
        const DbrPb__Obstacle *pb = list->obstacles[i];
        all[i] =
            (debros_obstacle){.group = pb->group,
                              .detail = dbr_arena_strndup(
                                  arena, (const char *)pb->detail.data, pb->detail.len),
                              .is_removal = pb->is_removal,
                              .is_stuck = pb->is_stuck};
        if (all[i].detail == NULL) {
            return DEBROS_ENOMEM;
        }
    }
    *out = all;
    *n = list->n_obstacles;
    return 0;
}
