#include "cluster/placement.h"

#include "cluster/groups.h"

struct view {
    struct dbr_commands *c;
    const struct dbr_directory *directory;
    const struct dbr_place *places;
    size_t n_places;
};

/* NULL: it is not a member. */
static const struct dbr_place *place_of(const struct view *v, const struct dbr_seat *seat)
{
    for (size_t i = 0; i < v->n_places; i++) {
        if (dbr_peer_id_equal(&v->places[i].peer, &seat->peer)) {
            return &v->places[i];
        }
    }
    return NULL;
}

static bool is_usable(const struct dbr_place *place)
{
    return place != NULL && place->votes && place->is_online;
}

/* ---- A new group ------------------------------------------------------------------- */

static bool has_founder(const struct view *v, uint32_t group)
{
    for (size_t i = 0; i < v->directory->n_seats; i++) {
        const struct dbr_seat *seat = &v->directory->seats[i];
        if (seat->group == group && seat->state == DBR_SEAT_FOUNDER) {
            return is_usable(place_of(v, seat));
        }
    }
    return false;
}

static size_t count_led(const struct view *v, const struct dbr_place *place)
{
    size_t n = 0;
    for (size_t i = 0; i < v->directory->n_seats; i++) {
        const struct dbr_seat *seat = &v->directory->seats[i];
        if (dbr_seat_is_live(seat) && dbr_peer_id_equal(&seat->peer, &place->peer)) {
            const struct dbr_directory_group *group =
                dbr_directory_find(v->directory, seat->group);
            n += group != NULL && group->leader == seat->number;
        }
    }
    return n;
}

/* The founder leads first. The oldest member is the last choice: it often leads group 0.
 */
static const struct dbr_place *choose_founder(const struct view *v)
{
    const struct dbr_place *best = NULL;
    for (size_t i = 0; i < v->n_places; i++) {
        const struct dbr_place *place = &v->places[i];
        if (is_usable(place) &&
            (best == NULL || count_led(v, place) <= count_led(v, best))) {
            best = place;
        }
    }
    return best;
}

/* All seats come at once, or the founder would open the group alone. A group that is not
 * open has no data, so it begins again if its founder is away. */
static bool found(const struct view *v, const struct dbr_directory_group *group)
{
    const struct dbr_place *founder = choose_founder(v);
    if (founder == NULL) {
        return false;
    }
    dbr_groups_begin(v->c, group->id, group->changed);
    dbr_groups_add_seat(v->c, group->id, &founder->peer, DBR_SEAT_FOUNDER);
    for (size_t i = 0; i < v->n_places; i++) {
        if (v->places[i].votes && &v->places[i] != founder) {
            dbr_groups_add_seat(v->c, group->id, &v->places[i].peer, DBR_SEAT_WANTED);
        }
    }
    return true;
}

/* ---- Following the voters ---------------------------------------------------------- */

static bool add_missing(const struct view *v, const struct dbr_directory_group *group)
{
    for (size_t i = 0; i < v->n_places; i++) {
        const struct dbr_place *place = &v->places[i];
        if (place->votes &&
            !dbr_directory_has_peer(v->directory, group->id, &place->peer)) {
            dbr_groups_begin(v->c, group->id, group->changed);
            dbr_groups_add_seat(v->c, group->id, &place->peer, DBR_SEAT_WANTED);
            return true;
        }
    }
    return false;
}

/* A seat that has not left yet is wanted again if its member votes again. */
static bool turn_seat(const struct view *v, const struct dbr_directory_group *group)
{
    for (size_t i = 0; i < v->directory->n_seats; i++) {
        const struct dbr_seat *seat = &v->directory->seats[i];
        if (seat->group != group->id || !dbr_seat_is_live(seat)) {
            continue;
        }
        const struct dbr_place *place = place_of(v, seat);
        bool votes = place != NULL && place->votes;
        if (votes == (seat->state == DBR_SEAT_LEAVING)) {
            dbr_groups_begin(v->c, group->id, group->changed);
            dbr_groups_set_seat(v->c, seat->number,
                                votes ? DBR_SEAT_WANTED : DBR_SEAT_LEAVING);
            return true;
        }
    }
    return false;
}

/* Rows that no member will read again. A member deletes its own rows that have left. */
static bool forget_seat(const struct view *v)
{
    for (size_t i = 0; i < v->directory->n_seats; i++) {
        const struct dbr_seat *seat = &v->directory->seats[i];
        bool is_replaced = seat->state == DBR_SEAT_LOST &&
                           dbr_directory_has_peer(v->directory, seat->group, &seat->peer);
        if (!dbr_seat_is_live(seat) && (is_replaced || place_of(v, seat) == NULL)) {
            dbr_groups_forget_seat(v->c, seat->number);
            return true;
        }
    }
    return false;
}

bool dbr_placement_next(struct dbr_commands *c, const struct dbr_directory *directory,
                        const struct dbr_place *places, size_t n_places)
{
    const struct view v = {c, directory, places, n_places};
    for (size_t i = 0; i < directory->n_groups; i++) {
        const struct dbr_directory_group *group = &directory->groups[i];
        bool has_step = group->is_open || has_founder(&v, group->id)
                            ? add_missing(&v, group) || turn_seat(&v, group)
                            : found(&v, group);
        if (has_step) {
            return true;
        }
    }
    return forget_seat(&v);
}
