/* `ns move`: namespaces go from their group, the source, to a new one, the target. The
 * table `moves` of group 0 has a row for each move, and each step is one transaction:
 *
 *   planned   The target exists, in the state `moving`. ns:NAME:moves_to is its id.
 *             The founder is a member with a replica of the source. It checks the room.
 *   moving    ns:NAME:moving: the source holds back all writes. The value is the index
 *             of this row in the source's own log. The founder copies the files, and the
 *             target grows to its voters. It can begin again with another founder.
 *   moved     ns:NAME:moved: the source holds back reads too. No cancel from here on.
 *   switched  The source has committed that. at:NAME changes, and the target opens.
 *             gone:NAME:SOURCE lets the source erase its file; for group 0, gone:NAME.
 *             It does so when the target has answered. switched:TARGET is this index.
 *   done, canceled   The row stays for a while, for those who wait.
 *
 * The id of a target is never used again. So a source that has `moving` and this id has
 * the last state of the files, whichever replica reads them. And the group of a name only
 * rises, so of two tables the one with the higher group is right.
 *
 * Until it opens, the target lists the namespaces, so that its snapshots have the files.
 * It has ns:NAME:moved for each of them, and so it serves none. mover.h decides the
 * steps, and recovery/moves.h what a recovery does with them. */
#ifndef DBR_CLUSTER_MOVES_NS_MOVE_H
#define DBR_CLUSTER_MOVES_NS_MOVE_H

#include "cluster/commands.h"

#define DBR_NS_MOVE_NAMES_MAX 256 /* of one move */
#define DBR_NS_MOVES_MAX      16  /* that have not ended */
#define DBR_NS_MOVES_KEPT     64  /* rows of those that have */
#define DBR_NS_MOVE_NOTE_SIZE 256

enum dbr_ns_move_state {
    DBR_NS_MOVE_PLANNED,
    DBR_NS_MOVE_MOVING,
    DBR_NS_MOVE_MOVED,
    DBR_NS_MOVE_SWITCHED,
    DBR_NS_MOVE_DONE,
    DBR_NS_MOVE_CANCELED
};

/* Its texts are in the arena that it was read with. */
struct dbr_ns_move {
    uint32_t target;
    uint32_t source;
    uint32_t holder; /* the target; after the switch, the group that has the names now */
    bool leaps;      /* it replaces a lost target, whose indexes nobody knows */
    enum dbr_ns_move_state state;
    uint64_t target_changed; /* of the holder; 0: the group has no row */
    uint64_t source_changed; /* the same */
    uint64_t recovered_to;   /* the index of group 0 after its last recovery; 0: none */
    uint32_t attempts;       /* founders that it has had */
    uint64_t bytes;          /* of the files; 0: not known yet */
    int status;              /* why it was canceled, or the last founder has given up */
    const char *note;        /* the same for people; or what it waits for */
    const char *names;       /* with a space between two */
};

/* ---- Reading ---- */

/* The move with the target ?1. With 0: all that have not ended, the oldest first. */
extern const char dbr_ns_move_query[];
/* Reads row `i`. False: it is malformed, or there is no memory. */
bool dbr_ns_move_read(struct dbr_ns_move *out, struct dbr_arena *arena,
                      const debros_result *rows, size_t i);
/* For the names ?1: each target that some of them move to, and how many do. */
extern const char dbr_ns_move_of_names[];
/* How many different names the list has. */
size_t dbr_ns_move_count_names(const char *names);

/* ---- The transactions ---- */

/* The target takes the place of a group without names, if there is one. Returns the
 * number of the statement whose last id is the target. */
size_t dbr_ns_move_plan(struct dbr_commands *c, const char *names, uint32_t max_groups);
/* Comes before the assignments of the next founder. All earlier ones leave. */
void dbr_ns_move_begin_attempt(struct dbr_commands *c, const struct dbr_ns_move *move);
/* These three fail unless `assignment` is the founder of a target that lacks its
 * voters. */
void dbr_ns_move_hold(struct dbr_commands *c, uint32_t target, uint64_t assignment,
                      uint64_t bytes);
void dbr_ns_move_note(struct dbr_commands *c, uint32_t target, uint64_t assignment,
                      const char *note);
void dbr_ns_move_give_up(struct dbr_commands *c, uint32_t target, uint64_t assignment,
                         int status, const char *why);
void dbr_ns_move_cancel(struct dbr_commands *c, uint32_t target, int status,
                        const char *why);
void dbr_ns_move_end_reads(struct dbr_commands *c, const struct dbr_ns_move *move);
void dbr_ns_move_switch(struct dbr_commands *c, const struct dbr_ns_move *move);
void dbr_ns_move_finish(struct dbr_commands *c, const struct dbr_ns_move *move);
/* Refuses the transaction while the namespace, or one of its partitions, moves. */
void dbr_ns_move_need_none(struct dbr_commands *c, const char *ns);

/* For the _system of the target, after dbr_copy_found(). */
void dbr_ns_move_found(struct dbr_commands *c, const char *names, uint64_t clock_ms);
/* After that, if its log does not begin right behind the last index of the source. */
void dbr_ns_move_skip(struct dbr_commands *c, uint64_t from, uint64_t to);

#endif
