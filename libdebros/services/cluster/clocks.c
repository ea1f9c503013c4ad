#include "cluster/clocks.h"

#include "base/proto.h"
#include "cluster.pb-c.h"

#define ARENA_MAX   65536U
#define WALL_MAX_MS (UINT64_C(1) << 60)

const int64_t *dbr_clocks_agreed(const int64_t *bases, size_t n, size_t n_unknown)
{
    for (size_t i = 0; i < n; i++) {
        size_t n_alike = 0;
        for (size_t k = 0; k < n; k++) {
            n_alike += dbr_clocks_distance(bases[i], bases[k]) <= DBR_CLOCKS_AGREE_MS;
        }
        if (n_alike >= 2 && 2 * n_alike > n + n_unknown) {
            return &bases[i];
        }
    }
    return NULL;
}

void dbr_clocks_encode(struct dbr_buf *out, int64_t wall_ms)
{
    DbrPb__WallClock pb = DBR_PB__WALL_CLOCK__INIT;
    pb.wall_ms = wall_ms;
    dbr_proto_pack(&pb.base, out);
}

bool dbr_clocks_decode(int64_t *wall_ms, debros_bytes message)
{
    struct dbr_arena arena;
    dbr_arena_init(&arena, ARENA_MAX);
    const DbrPb__WallClock *pb =
        dbr_proto_unpack(&dbr_pb__wall_clock__descriptor, &arena, message);
    bool is_valid = pb != NULL && dbr_clocks_distance(pb->wall_ms, 0) < WALL_MAX_MS;
    *wall_ms = is_valid ? pb->wall_ms : 0;
    dbr_arena_finish(&arena);
    return is_valid;
}
