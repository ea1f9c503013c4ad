#include "cluster/moves/mover.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"

struct turn {
    struct dbr_mover_step *step;
    struct dbr_commands *c;
    const struct dbr_mover_view *view;
    const struct dbr_ns_move *move;
    struct dbr_mover_memory *memory;
    dbr_time now;
};

static void cancel(const struct turn *t, int status, const char *why)
{
    dbr_commands_init(t->c, t->c->arena);
    dbr_ns_move_cancel(t->c, t->move->target, status, why);
    t->step->type = DBR_MOVER_COMMIT;
}

/* ---- Founders ---------------------------------------------------------------------- */

/* A new leader is not connected with all members yet, and a member can restart. */
static bool has_waited(const struct turn *t)
{
    if (t->memory->absent_since == 0) {
        t->memory->absent_since = t->now > 0 ? t->now : 1;
    }
    return dbr_time_add(t->memory->absent_since, DBR_NS_MOVE_ABSENCE_MS) <= t->now;
}

/* NULL: the target has none. */
static const struct dbr_assignment *founder_of(const struct turn *t)
{
    const struct dbr_directory *directory = t->view->directory;
    for (size_t i = 0; i < directory->n_assignments; i++) {
        const struct dbr_assignment *assignment = &directory->assignments[i];
        if (assignment->group == t->move->target &&
            assignment->state == DBR_ASSIGNMENT_FOUNDER) {
            return assignment;
        }
    }
    return NULL;
}

static bool is_online(const struct turn *t, const struct dbr_assignment *assignment)
{
    for (size_t i = 0; i < t->view->n_places; i++) {
        if (dbr_peer_id_equal(&t->view->places[i].peer, &assignment->peer)) {
            return t->view->places[i].is_online;
        }
    }
    return false;
}

static bool has_files(const struct turn *t, const struct dbr_place *place)
{
    return place->is_online &&
           (t->move->source == 0 ? place->has_group_0
                                 : dbr_directory_has_peer(t->view->directory,
                                                          t->move->source, &place->peer));
}

/* Of the members that have the files. */
static const struct dbr_place *candidate_at(const struct turn *t, size_t number)
{
    const struct dbr_place *place = t->view->places;
    while (!has_files(t, place) || number-- > 0) {
        place++;
    }
    return place;
}

/* The founders take turns, so that the next attempt has another one. */
static bool found(const struct turn *t)
{
    const struct dbr_mover_view *v = t->view;
    const struct dbr_ns_move *move = t->move;
    size_t n = 0;
    for (size_t i = 0; i < v->n_places; i++) {
        n += has_files(t, &v->places[i]);
    }
    dbr_ns_move_begin_attempt(t->c, move);
    for (size_t i = 0; i < n; i++) {
        size_t number = ((size_t)move->target + move->attempts + i) % n;
        if (dbr_placement_seed(t->c, v->directory, v->places, v->n_places, v->voters,
                               move->target, candidate_at(t, number))) {
            return true;
        }
    }
    return false;
}

static bool has_turn(const struct turn *t)
{
    size_t n = 0;
    for (const struct dbr_ns_move *m = t->view->moves; m != t->move; m++) {
        n += m->state < DBR_NS_MOVE_MOVED;
    }
    return n < DBR_NS_MOVES_RUNNING || t->move->attempts > 0;
}

static void look_after_founder(const struct turn *t)
{
    const struct dbr_ns_move *move = t->move;
    const struct dbr_assignment *founder = founder_of(t);
    if (founder != NULL && is_online(t, founder)) {
        t->memory->absent_since = 0;
    } else if (!has_turn(t) || (founder != NULL && !has_waited(t))) {
        return;
    } else if (move->attempts >= DBR_NS_MOVE_ATTEMPTS) {
        cancel(t, move->status != 0 ? move->status : DEBROS_EQUORUM,
               move->status != 0 ? move->note
                                 : "each member that began to copy the files was lost, "
                                   "or could not write them: see its log");
    } else if (found(t)) {
        t->memory->absent_since = 0;
        t->step->type = DBR_MOVER_COMMIT;
    } else if (has_waited(t)) {
        cancel(t, DEBROS_ELIMIT,
               "too few members are online and can take another replica; one of them "
               "must be in the old group. Check their disks, their limits of open files, "
               "and the number of their replicas in `debros cluster members`");
    }
}

/* ---- The switch -------------------------------------------------------------------- */

static void ask_for_copy(const struct turn *t, uint32_t group, uint64_t changed)
{
    t->step->type = DBR_MOVER_SYNC;
    t->step->group = group;
    t->step->changed = changed;
}

/* Group 0 has committed its own rows. Another group must confirm its copy. */
static bool has_source_copied(const struct turn *t)
{
    const struct dbr_ns_move *move = t->move;
    if (move->source == 0 ||
        (t->memory->source == move->source && t->memory->source_has == move->state)) {
        return true;
    }
    ask_for_copy(t, move->source, move->source_changed);
    t->step->then.source = move->source;
    t->step->then.source_has = move->state;
    return false;
}

/* A recovery of group 0 can give the target another state, and other data. */
static void go_on_with_target(const struct turn *t)
{
    const struct dbr_ns_move *move = t->move;
    const struct dbr_directory_group *target =
        dbr_directory_find(t->view->directory, move->target);
    if ((target != NULL ? target->changed : 0) != move->target_changed) {
        return; /* one of the two was read before the other changed */
    }
    if (target == NULL || !target->is_seeded || move->names[0] == '\0' ||
        (move->state == DBR_NS_MOVE_MOVED && !target->is_ready)) {
        cancel(t, DEBROS_ESTATE, "the cluster was recovered meanwhile");
    } else if (!target->is_ready) {
        look_after_founder(t);
    } else if (move->state != DBR_NS_MOVE_MOVED) {
        dbr_ns_move_end_reads(t->c, move);
        t->step->type = DBR_MOVER_COMMIT;
    } else if (has_source_copied(t)) {
        dbr_ns_move_switch(t->c, move);
        t->step->type = DBR_MOVER_COMMIT;
    }
}

static void erase_next(const struct turn *t)
{
    const char *name = t->move->names + t->memory->erased;
    size_t len = strcspn(name, " ");
    t->step->type = DBR_MOVER_ERASE;
    t->step->group = t->move->source;
    (void)snprintf(t->step->name, sizeof(t->step->name), "%.*s", (int)len, name);
    t->step->then.erased += len + 1;
    t->memory->has_target_answered = false;
}

/* The files of the source may be the only ones, until the target answers. A source that
 * has ended has deleted its folders, and its successor may have files that it had
 * erased. */
static void clean_up(const struct turn *t)
{
    const struct dbr_ns_move *move = t->move;
    bool has_source = move->source == 0 || move->source_changed != 0;
    if (t->memory->source != move->source) {
        t->memory->erased = t->step->then.erased = 0;
    }
    if (!t->memory->has_woken_target && move->target_changed != 0) {
        t->memory->has_woken_target = t->step->then.has_woken_target = true;
        ask_for_copy(t, move->holder, move->target_changed);
        t->step->type = DBR_MOVER_WAKE;
    } else if (!has_source || t->memory->erased >= strlen(move->names)) {
        dbr_ns_move_finish(t->c, move);
        t->step->type = DBR_MOVER_COMMIT;
    } else if (!has_source_copied(t)) {
        t->memory->has_target_answered = t->step->then.has_target_answered = false;
    } else if (!t->memory->has_target_answered) {
        ask_for_copy(t, move->holder, move->target_changed);
        t->step->then.has_target_answered = true;
    } else {
        erase_next(t);
    }
}

void dbr_mover_next(struct dbr_mover_step *out, struct dbr_commands *c,
                    const struct dbr_mover_view *view, const struct dbr_ns_move *move,
                    struct dbr_mover_memory *memory, dbr_time now)
{
    const struct turn t = {out, c, view, move, memory, now};
    dbr_assert(move >= view->moves && move < view->moves + view->n_moves);
    *out = (struct dbr_mover_step){.then = *memory};
    if (move->state < DBR_NS_MOVE_SWITCHED) {
        go_on_with_target(&t);
    } else if (move->state == DBR_NS_MOVE_SWITCHED) {
        clean_up(&t);
    }
}
