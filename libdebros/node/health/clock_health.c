#include "health/clock_health.h"

#include <inttypes.h>

#include "frame/frame.h"
#include "membership/wall_clocks.h"

void dbr_health_check_clocks(struct dbr_checks *v)
{
    const struct dbr_core *core = v->core;
    const struct dbr_peer_clock own = {
        .peer = core->self, .is_known = true, .base = core->wall_ms - (int64_t)v->now};
    struct dbr_short_ids wrong = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    int64_t base = 0;
    uint64_t most_ms = 0;
    bool is_agreed = dbr_wall_clocks_agreed(&base, core, v->now);
    for (size_t i = 0; i <= core->clocks->n; i++) {
        const struct dbr_peer_clock *clock = i == 0 ? &own : &core->clocks->peers[i - 1];
        uint64_t ms = dbr_clocks_distance(clock->base, base);
        if (clock->is_known && ms > DBR_CLOCKS_AGREE_MS) {
            dbr_short_ids_add(v, &wrong, dbr_peer_id_text(&clock->peer, id));
            most_ms = ms > most_ms ? ms : most_ms;
        }
    }
    if (wrong.n > 0) {
        dbr_checks_add(v, "clocks", "ms", most_ms, DBR_CLOCKS_AGREE_MS);
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "the clock of %s differs from %s by up to %" PRIu64
                         " s, so backups, rows and tokens can get wrong times: "
                         "compare `date -u`, and turn on NTP",
                         dbr_short_ids_text(&wrong),
                         is_agreed ? "those of most members" : "that of this member",
                         (most_ms + 500) / 1000);
    }
}
