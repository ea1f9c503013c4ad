/* Reads the wall clocks of the oldest connected members, for cluster/clocks.h. Each
 * reading is one question and one answer on a new stream of /debros/clock/1.0.0. A member
 * whose clock has jumped asks at once, and its question makes the others ask back. */
#ifndef DBR_MEMBERSHIP_WALL_CLOCKS_H
#define DBR_MEMBERSHIP_WALL_CLOCKS_H

#include "base/clock.h"
#include "cluster/clocks.h"
#include "multi/peer_id.h"

struct dbr_core;
struct dbr_swarm_event;

struct dbr_peer_clock {
    struct dbr_peer_id peer;
    bool is_known;
    int64_t base;
    uint64_t stream; /* of the open question; 0: none */
    dbr_time asked_at;
    dbr_time ask_at;
};

struct dbr_wall_clocks {
    struct dbr_peer_clock peers[DBR_CLOCKS_MAX - 1];
    size_t n;
    int64_t own_base;    /* after its last jump */
    int64_t agreed_base; /* the last one; 0: there was none */
    dbr_time steady_since;
    dbr_time look_at;
};

struct dbr_proven_time dbr_wall_clocks_prove(const struct dbr_core *core, dbr_time now);
/* For what cannot wait: the agreed Unix time in ms, or else that of this member. */
int64_t dbr_wall_clocks_best(const struct dbr_core *core, dbr_time now);
/* The base of most clocks. False: there is none, and `out` is the own base. */
bool dbr_wall_clocks_agreed(int64_t *out, const struct dbr_core *core, dbr_time now);
/* Sets the time of SQL, by which grants end too. */
void dbr_wall_clocks_use(struct dbr_core *core, int64_t wall_ms);
/* In each turn: gives SQL the best time. Streams delete their messages by it. */
void dbr_wall_clocks_correct(struct dbr_core *core, dbr_time now);

int dbr_wall_clocks_create(struct dbr_core *core, dbr_time now);
void dbr_wall_clocks_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now);
dbr_time dbr_wall_clocks_deadline(const struct dbr_core *core);
void dbr_wall_clocks_expire(struct dbr_core *core, dbr_time now);

#endif
