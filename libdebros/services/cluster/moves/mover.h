/* Decides the next step of a move (ns_move.h). The leader of group 0 asks it. All that
 * must last is in the rows, so a new leader begins with an empty memory. */
#ifndef DBR_CLUSTER_MOVES_MOVER_H
#define DBR_CLUSTER_MOVES_MOVER_H

#include "base/clock.h"
#include "cluster/moves/ns_move.h"
#include "cluster/placement/placement.h"

#define DBR_NS_MOVES_RUNNING   2     /* the others wait in the state `planned` */
#define DBR_NS_MOVE_ATTEMPTS   3     /* founders, before the move is canceled */
#define DBR_NS_MOVE_ABSENCE_MS 10000 /* of a founder, or of members that could be one */

struct dbr_mover_view {
    const struct dbr_directory *directory;
    const struct dbr_ns_move *moves; /* all that have not ended, the oldest first */
    size_t n_moves;
    const struct dbr_place *places;
    size_t n_places;
    size_t voters;
};

/* Of one move. It begins zeroed. */
struct dbr_mover_memory {
    dbr_time absent_since; /* 0: no member is missed */
    uint32_t source;       /* it has copied the rows of this state: */
    enum dbr_ns_move_state source_has;
    bool has_woken_target;
    bool has_target_answered; /* and no step has failed since */
    size_t erased;            /* bytes of `names` */
};

enum dbr_mover_step_type {
    DBR_MOVER_WAIT,
    DBR_MOVER_COMMIT, /* the commands */
    DBR_MOVER_WAKE,   /* `group` should copy `changed` soon */
    DBR_MOVER_SYNC,   /* a majority of `group` must confirm that it has */
    DBR_MOVER_ERASE   /* the database of `name`, in `group` */
};

struct dbr_mover_step {
    enum dbr_mover_step_type type;
    uint32_t group;
    uint64_t changed;
    char name[DBR_SQL_MAX_NAME + 1];
    struct dbr_mover_memory then; /* the memory, if SYNC or ERASE succeeds */
};

/* `move` is one of the view, and has no step on its way. */
void dbr_mover_next(struct dbr_mover_step *out, struct dbr_commands *c,
                    const struct dbr_mover_view *view, const struct dbr_ns_move *move,
                    struct dbr_mover_memory *memory, dbr_time now);

#endif
