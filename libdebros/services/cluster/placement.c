#include "cluster/placement.h"

#include "cluster/groups.h"

struct view {
    struct dbr_commands *c;
    const struct dbr_directory *directory;
    const struct dbr_place *places;
    size_t n_places;
    size_t voters;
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
    return place != NULL && place->is_online;
}

/* Of the group; with 0, of the member. */
static size_t count_seats(const struct view *v, uint32_t group,
                          const struct dbr_place *place)
{
    size_t n = 0;
    for (size_t i = 0; i < v->directory->n_seats; i++) {
        const struct dbr_seat *seat = &v->directory->seats[i];
        n += group != 0
                 ? seat->group == group && seat->state < DBR_SEAT_LEAVING
                 : dbr_seat_is_live(seat) && dbr_peer_id_equal(&seat->peer, &place->peer);
    }
    return n;
}

/* The member with the fewest replicas, but none of the `n` in `taken`. NULL: none. */
static const struct dbr_place *choose(const struct view *v, uint32_t group,
                                      const struct dbr_place *const *taken, size_t n)
{
    const struct dbr_place *best = NULL;
    size_t least = SIZE_MAX;
    for (size_t i = 0; i < v->n_places; i++) {
        const struct dbr_place *place = &v->places[i];
        size_t seats = count_seats(v, 0, place);
        size_t cost = 2 * seats + place->has_group_0;
        bool is_free = is_usable(place) && seats < DBR_SEATS_MAX &&
                       (n > 0 || group == 0 ||
                        !dbr_directory_has_peer(v->directory, group, &place->peer));
        for (size_t k = 0; k < n; k++) {
            is_free = is_free && taken[k] != place;
        }
        if (is_free && cost < least) {
            best = place;
            least = cost;
        }
    }
    return best;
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

/* All seats come at once, or the founder would open the group alone. A group that is not
 * open has no data, so it begins again if its founder is away. */
static bool found(const struct view *v, const struct dbr_directory_group *group)
{
    const struct dbr_place *all[DBR_VOTERS_MAX];
    const struct dbr_place *founder = NULL;
    size_t n = 0;
    while (n < v->voters && (all[n] = choose(v, 0, all, n)) != NULL) {
        if (founder == NULL || count_led(v, all[n]) <= count_led(v, founder)) {
            founder = all[n];
        }
        n++;
    }
    if (founder == NULL) {
        return false;
    }
    dbr_groups_begin(v->c, group->id, group->changed);
    dbr_groups_add_seat(v->c, group->id, &founder->peer, DBR_SEAT_FOUNDER);
    for (size_t i = 0; i < n; i++) {
        if (all[i] != founder) {
            dbr_groups_add_seat(v->c, group->id, &all[i]->peer, DBR_SEAT_WANTED);
        }
    }
    return true;
}

bool dbr_placement_seed(struct dbr_commands *c, const struct dbr_directory *directory,
                        const struct dbr_place *places, size_t n_places, size_t voters,
                        uint32_t group, const struct dbr_place *founder)
{
    const struct view v = {c, directory, places, n_places, voters};
    const struct dbr_place *all[DBR_VOTERS_MAX] = {founder};
    size_t n = 1;
    while (n < voters && (all[n] = choose(&v, 0, all, n)) != NULL) {
        n++;
    }
    if (count_seats(&v, 0, founder) >= DBR_SEATS_MAX ||
        2 * n <= (voters < n_places ? voters : n_places)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        dbr_groups_add_seat(c, group, &all[i]->peer,
                            i == 0 ? DBR_SEAT_FOUNDER : DBR_SEAT_WANTED);
    }
    return true;
}

/* ---- Repairs ----------------------------------------------------------------------- */

static bool add_missing(const struct view *v, const struct dbr_directory_group *group)
{
    const struct dbr_place *place = count_seats(v, group->id, NULL) < v->voters
                                        ? choose(v, group->id, NULL, 0)
                                        : NULL;
    if (place != NULL) {
        dbr_groups_begin(v->c, group->id, group->changed);
        dbr_groups_add_seat(v->c, group->id, &place->peer, DBR_SEAT_WANTED);
    }
    return place != NULL;
}

static bool turn_seat(const struct view *v, const struct dbr_directory_group *group)
{
    for (size_t i = 0; i < v->directory->n_seats; i++) {
        const struct dbr_seat *seat = &v->directory->seats[i];
        if (seat->group == group->id && seat->state < DBR_SEAT_LEAVING &&
            place_of(v, seat) == NULL) {
            const struct dbr_place *next = choose(v, group->id, NULL, 0);
            dbr_groups_begin(v->c, group->id, group->changed);
            dbr_groups_set_seat(v->c, seat->number, DBR_SEAT_LEAVING);
            if (next != NULL) {
                dbr_groups_add_seat(v->c, group->id, &next->peer, DBR_SEAT_WANTED);
            }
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
                        const struct dbr_place *places, size_t n_places, size_t voters)
{
    const struct view v = {c, directory, places, n_places, voters};
    for (size_t i = 0; i < directory->n_groups; i++) {
        const struct dbr_directory_group *group = &directory->groups[i];
        if (group->is_seeded && count_seats(&v, group->id, NULL) == 0) {
            continue; /* its founder comes first */
        }
        bool has_step = group->is_open || group->is_seeded || has_founder(&v, group->id)
                            ? add_missing(&v, group) || turn_seat(&v, group)
                            : found(&v, group);
        if (has_step) {
            return true;
        }
    }
    return forget_seat(&v);
}
