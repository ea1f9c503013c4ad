/* The moves of namespaces (cluster/moves/ns_move.h) in which this member has a part: as
 * the leader of group 0 (move_steps.h), or with an assignment in a target
 * (move_founder.h). */
#ifndef DBR_DIRECTORY_MOVE_LIST_H
#define DBR_DIRECTORY_MOVE_LIST_H

#include "cluster/moves/mover.h"

struct dbr_core;

enum dbr_founder_phase {
    DBR_FOUNDER_MEASURES,
    DBR_FOUNDER_HOLDS, /* it asks for the row `moving` */
    DBR_FOUNDER_COPIES,
    DBR_FOUNDER_GROWS
};

/* Of this member's assignment in the target. It begins zeroed. */
struct dbr_move_assignment {
    uint64_t number;
    enum dbr_founder_phase phase;
    bool is_unborn; /* see move_founder.h */
    bool has_room;
    uint64_t bytes;
    uint64_t clock_ms;
    uint64_t progress;
    dbr_time began_at;
    dbr_time moved_at; /* of the progress */
    dbr_time noted_at;
    int status; /* it gives up */
    char why[DBR_NS_MOVE_NOTE_SIZE];
};

/* What this member remembers of one move. */
struct dbr_move_work {
    uint32_t target; /* 0: free */
    struct dbr_mover_memory memory;
    struct dbr_mover_memory then;
    bool is_stepping;
    uint64_t step_index; /* of its last transaction */
    dbr_time step_at;    /* the next one, not before */
    struct dbr_move_assignment assignment;
    bool is_asking; /* for the assignment */
};

struct dbr_move_list {
    struct dbr_ns_move moves[DBR_NS_MOVES_MAX];
    size_t n;
    struct dbr_arena arena;
    uint64_t index;           /* of group 0, which the rows have */
    uint64_t directory_index; /* when the last read began */
    bool is_reading;
    struct dbr_move_work work[DBR_NS_MOVES_MAX];
    dbr_time look_at; /* of a founder */
    /* The export of this member, for one assignment at a time. 0: there is none. */
    uint64_t export_assignment;
    uint32_t export_group;
    uint64_t export_server;
};

/* Reads the rows again if the directory has changed. */
void dbr_move_list_look(struct dbr_core *core, dbr_time now);
void dbr_move_list_finish(struct dbr_core *core);
/* NULL: this member knows no such move. */
const struct dbr_ns_move *dbr_move_list_find(const struct dbr_core *core,
                                             uint32_t target);
/* Each move of the list has one. NULL for other targets. */
struct dbr_move_work *dbr_move_list_work(const struct dbr_core *core, uint32_t target);

#endif
