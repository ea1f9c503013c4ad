#include "cluster/members/voters.h"

#include "cluster/members/zones.h"

#define FEW_VOTERS 3 /* up to so many, every member votes */

/* The members, and the one that the next change concerns. */
struct view {
    const struct dbr_group_member *members;
    size_t n;
    size_t wanted;
    size_t voters;  /* that are listed, as in all counts and searches */
    size_t removed; /* voters */
    size_t places; /* voters and standbys */
    size_t max_places;
    size_t end_of_voters; /* no member from here on votes */
    const struct dbr_group_member *chosen;
};

typedef bool (*member_test)(const struct dbr_group_member *member);
typedef unsigned (*member_score)(const struct view *v,
                                 const struct dbr_group_member *member);

/* ---- Tests and scores ------------------------------------------------------------ */

static bool any(const struct dbr_group_member *member)
{
    (void)member;
    return true;
}

static bool is_lost(const struct dbr_group_member *member)
{
    return member->is_lost;
}

static bool is_silent(const struct dbr_group_member *member)
{
    return member->is_silent;
}

static bool is_behind(const struct dbr_group_member *member)
{
    return !member->is_current;
}

static bool needs_relay(const struct dbr_group_member *member)
{
    return member->reach != DBR_REACH_DIRECT;
}

static bool is_online(const struct dbr_group_member *member)
{
    return member->is_online && !member->is_lost;
}

static bool is_settled(const struct dbr_group_member *member)
{
    return is_online(member) && member->is_settled;
}

static bool answers(const struct dbr_group_member *member)
{
    return is_online(member) && !member->is_silent;
}

static bool may_get_vote(const struct dbr_group_member *member)
{
    return answers(member) && !member->is_full && !member->has_unknown_disk &&
           !member->needs_snapshot;
}

static bool is_up(const struct dbr_group_member *member)
{
    return answers(member) && member->is_current;
}

/* It can vote at once, so that a passing state lasts only a moment. */
static bool is_successor(const struct dbr_group_member *member)
{
    return may_get_vote(member) && member->is_current;
}

/* The group may depend on it. */
static bool is_proven(const struct dbr_group_member *member)
{
    return !member->is_silent && member->is_current && !member->is_unproven;
}

static bool is_proven_with_room(const struct dbr_group_member *member)
{
    return is_proven(member) && !member->is_full;
}

/* What a voter must be, so that the group loses nothing when `voter` goes. */
static member_test as_good_as(const struct dbr_group_member *voter)
{
    return voter->is_full || voter->is_silent ? is_proven : is_proven_with_room;
}

static bool is_proven_successor(const struct dbr_group_member *member)
{
    return is_online(member) && is_proven_with_room(member);
}

static bool is_settled_successor(const struct dbr_group_member *member)
{
    return is_successor(member) && member->is_settled;
}

static unsigned oldest_first(const struct view *v, const struct dbr_group_member *member)
{
    (void)v;
    (void)member;
    return 0;
}

static bool keeps_vote(const struct dbr_group_member *member)
{
    return member->suffrage == DBR_SUFFRAGE_VOTER && !member->is_removed &&
           !member->is_lost;
}

/* As a voter in the place of `holder`, which can be the member itself. */
static unsigned zone_cost(const struct view *v, const struct dbr_group_member *member,
                          const struct dbr_group_member *holder)
{
    unsigned n_mates = 0;
    for (size_t i = 0; i < v->end_of_voters; i++) {
        const struct dbr_group_member *mate = &v->members[i];
        n_mates += mate != holder && keeps_vote(mate) &&
                   dbr_zone_is_shared(member->zone, mate->zone);
    }
    return dbr_zone_cost(n_mates, member->is_far);
}

static unsigned worth(const struct view *v, const struct dbr_group_member *member)
{
    return 512U * !member->is_full + 256U * member->is_current +
           4U * (DBR_ZONE_COST_MAX - zone_cost(v, member, member)) + DBR_REACH_HIDDEN -
           member->reach;
}

/* Silent voters go first. So those that answer stay a majority. */
static unsigned burden_as_voter(const struct view *v,
                                const struct dbr_group_member *member)
{
    return 2048U * member->is_lost + 1024U * member->is_silent + 512U * member->is_full +
           8U * zone_cost(v, member, member) + 2U * member->reach + !member->is_leader;
}

/* ---- Searches -------------------------------------------------------------------- */

static size_t count(const struct view *v, enum dbr_suffrage suffrage, member_test test)
{
    size_t found = 0;
    for (size_t i = 0; i < v->n; i++) {
        found += v->members[i].suffrage == suffrage && !v->members[i].is_removed &&
                 test(&v->members[i]);
    }
    return found;
}

/* Chooses the first member with the highest score. False: none passes the test. */
static bool choose(struct view *v, enum dbr_suffrage suffrage, member_test test,
                   member_score score)
{
    v->chosen = NULL;
    for (size_t i = 0; i < v->n; i++) {
        const struct dbr_group_member *member = &v->members[i];
        if (member->suffrage == suffrage && !member->is_removed && test(member) &&
            (v->chosen == NULL || score(v, member) > score(v, v->chosen))) {
            v->chosen = member;
        }
    }
    return v->chosen != NULL;
}

/* A member that others can dial is in the way only if two voters need a relay: they may
 * need it for each other. */
static bool saves_relay(const struct view *v, const struct dbr_group_member *member,
                        const struct dbr_group_member *holder)
{
    return member->reach < holder->reach &&
           (holder->reach == DBR_REACH_HIDDEN ||
            count(v, DBR_SUFFRAGE_VOTER, needs_relay) > 1);
}

/* Whether it would be better than one of the voters. */
static bool should_vote(const struct view *v, const struct dbr_group_member *member)
{
    bool is_better = false;
    for (size_t i = 0; i < v->end_of_voters && !is_better && answers(member); i++) {
        const struct dbr_group_member *holder = &v->members[i];
        if (keeps_vote(holder)) {
            unsigned before = zone_cost(v, holder, holder);
            unsigned after = zone_cost(v, member, holder);
            is_better = after != before ? after < before : saves_relay(v, member, holder);
        }
    }
    return is_better;
}

static unsigned promise(const struct view *v, const struct dbr_group_member *member)
{
    return should_vote(v, member) ? 4U + worth(v, member)
                                  : (unsigned)(DBR_REACH_HIDDEN - member->reach);
}

static unsigned burden_as_standby(const struct view *v,
                                  const struct dbr_group_member *member)
{
    return 8U * !should_vote(v, member) + 2U * member->reach + member->is_silent;
}

static bool choose_better_voter(struct view *v, member_test test)
{
    return choose(v, DBR_SUFFRAGE_STANDBY, test, promise) && should_vote(v, v->chosen);
}

/* Chooses a member that would take the place of the standby `worst`. */
static bool choose_better(struct view *v, const struct dbr_group_member *worst,
                          enum dbr_suffrage suffrage, member_test test)
{
    bool has_next_voter = choose_better_voter(v, any);
    return choose(v, suffrage, test, promise) &&
           burden_as_standby(v, v->chosen) < burden_as_standby(v, worst) &&
           (saves_relay(v, v->chosen, worst) ||
            (!has_next_voter && should_vote(v, v->chosen)));
}

/* ---- Removed members ------------------------------------------------------------- */

/* Four voters survive no more than three, and each write waits for one more. So the way
 * to the next odd number begins only if it can end. */
static size_t count_new_votes(const struct view *v, size_t candidates)
{
    size_t n = v->voters + candidates < v->wanted ? v->voters + candidates : v->wanted;
    n -= n > FEW_VOTERS && n % 2 == 0;
    return n > v->voters ? n - v->voters : 0;
}

static size_t count_coming(const struct view *v)
{
    return count_new_votes(v, count(v, DBR_SUFFRAGE_STANDBY, is_online) +
                                  count(v, DBR_SUFFRAGE_SPARE, is_online) +
                                  count(v, DBR_SUFFRAGE_NONE, is_online));
}

static size_t count_ready(const struct view *v)
{
    return count_new_votes(v, count(v, DBR_SUFFRAGE_STANDBY, is_successor));
}

/* A new member takes data only from a listed leader. And programs before 0.9.6 stop a
 * removed member at once. So a long wait needs a majority of listed voters. */
static bool can_wait(const struct view *v)
{
    return 2 * count(v, DBR_SUFFRAGE_VOTER, is_up) > v->voters + v->removed;
}

/* Other removed voters count: the last one of them stays if the listed ones need it. */
static bool can_do_without(const struct view *v, const struct dbr_group_member *voter)
{
    size_t proven = 0;
    for (const struct dbr_group_member *m = v->members; m < v->members + v->n; m++) {
        proven += m != voter && m->suffrage == DBR_SUFFRAGE_VOTER && as_good_as(voter)(m);
    }
    return 2 * proven > v->voters + v->removed - 1;
}

/* ---- Steps, in the order of their urgency ---------------------------------------- */

static enum dbr_voter_change drop_removed(struct view *v)
{
    bool waits = count_ready(v) > 0 || (count_coming(v) > 0 && can_wait(v));
    for (const struct dbr_group_member *m = v->members; m < v->members + v->n; m++) {
        if (!m->is_removed) {
            continue;
        }
        if (m->is_leader && choose(v, DBR_SUFFRAGE_VOTER, as_good_as(m), worth)) {
            return DBR_CHANGE_RELIEVE;
        }
        v->chosen = m;
        if (m->suffrage != DBR_SUFFRAGE_VOTER) {
            return DBR_CHANGE_REMOVE;
        }
        if (!m->is_leader && (m->is_silent || !waits) && can_do_without(v, m)) {
            return DBR_CHANGE_DEMOTE;
        }
    }
    return DBR_CHANGE_NOTHING;
}

/* No other change can begin while a new voter catches up. A removal must not wait so. */
static enum dbr_voter_change add_voter(struct view *v)
{
    return (count_new_votes(v, 1) > 0 || count_ready(v) > 0) &&
                   choose(v, DBR_SUFFRAGE_STANDBY,
                          v->removed > 0 ? is_proven_successor : may_get_vote, worth)
               ? DBR_CHANGE_VOTER
               : DBR_CHANGE_NOTHING;
}

static enum dbr_voter_change drop_voter(struct view *v)
{
    if (!choose(v, DBR_SUFFRAGE_VOTER, any, burden_as_voter)) {
        return DBR_CHANGE_NOTHING;
    }
    return v->chosen->is_lost ? DBR_CHANGE_DEMOTE : DBR_CHANGE_RETIRE;
}

static enum dbr_voter_change drop_lost_or_surplus(struct view *v)
{
    bool can_replace = count(v, DBR_SUFFRAGE_STANDBY, is_successor) > 0 &&
                       count(v, DBR_SUFFRAGE_VOTER, is_lost) > 0;
    if (can_replace || v->voters > v->wanted) {
        return drop_voter(v);
    }
    return choose(v, DBR_SUFFRAGE_SPARE, is_lost, oldest_first) ||
                   choose(v, DBR_SUFFRAGE_STANDBY, is_lost, oldest_first)
               ? DBR_CHANGE_REMOVE
               : DBR_CHANGE_NOTHING;
}

static enum dbr_voter_change add_standby(struct view *v)
{
    if (v->places >= v->max_places) {
        return DBR_CHANGE_NOTHING;
    }
    if (choose(v, DBR_SUFFRAGE_SPARE, is_online, worth)) {
        return DBR_CHANGE_STANDBY;
    }
    return choose(v, DBR_SUFFRAGE_NONE, is_online, worth) ? DBR_CHANGE_ADD
                                                          : DBR_CHANGE_NOTHING;
}

static enum dbr_voter_change make_odd(struct view *v)
{
    return v->voters > FEW_VOTERS && v->voters % 2 == 0 &&
                   count(v, DBR_SUFFRAGE_STANDBY, is_online) == 0
               ? drop_voter(v)
               : DBR_CHANGE_NOTHING;
}

/* The better member votes first, and then the surplus voter goes. With a silent voter
 * that would be the wrong one. During a removal only add_voter() gives votes. */
static enum dbr_voter_change improve_voters(struct view *v)
{
    return v->removed == 0 && count(v, DBR_SUFFRAGE_VOTER, is_silent) == 0 &&
                   choose_better_voter(v, is_settled_successor)
               ? DBR_CHANGE_VOTER
               : DBR_CHANGE_NOTHING;
}

/* The same for standbys. The surplus one goes when the others have the log. */
static enum dbr_voter_change improve_standbys(struct view *v)
{
    if (!choose(v, DBR_SUFFRAGE_STANDBY, any, burden_as_standby)) {
        return DBR_CHANGE_NOTHING;
    }
    const struct dbr_group_member *worst = v->chosen;
    if (v->places > v->max_places) {
        return count(v, DBR_SUFFRAGE_STANDBY, is_behind) == (size_t)is_behind(worst)
                   ? DBR_CHANGE_REMOVE
                   : DBR_CHANGE_NOTHING;
    }
    if (choose_better(v, worst, DBR_SUFFRAGE_SPARE, is_settled)) {
        return DBR_CHANGE_STANDBY;
    }
    return choose_better(v, worst, DBR_SUFFRAGE_NONE, is_settled) ? DBR_CHANGE_ADD
                                                                  : DBR_CHANGE_NOTHING;
}

bool dbr_voters_are_passing(size_t voters, size_t wanted)
{
    return voters > wanted || (voters > FEW_VOTERS && voters % 2 == 0);
}

static struct view view_of(const struct dbr_group_member *members, size_t n,
                           size_t wanted)
{
    struct view v = {.members = members, .n = n, .wanted = wanted};
    for (size_t i = 0; i < n; i++) {
        v.end_of_voters = keeps_vote(&members[i]) ? i + 1 : v.end_of_voters;
        v.removed += members[i].is_removed && members[i].suffrage == DBR_SUFFRAGE_VOTER;
    }
    v.voters = count(&v, DBR_SUFFRAGE_VOTER, any);
    v.places = v.voters + count(&v, DBR_SUFFRAGE_STANDBY, any);
    /* The place of a lost voter is free for any member, and is filled later. */
    v.max_places = wanted + DBR_STANDBYS_WANTED + count(&v, DBR_SUFFRAGE_VOTER, is_lost);
    return v;
}

enum dbr_voter_need dbr_voters_need(const struct dbr_group_member *members, size_t n,
                                    size_t wanted, bool is_forced)
{
    const struct view v = view_of(members, n, wanted);
    size_t up = count(&v, DBR_SUFFRAGE_VOTER, is_up);
    size_t ready = count_ready(&v);
    size_t coming = count_coming(&v);
    bool ends_soon = ready == coming && 2 * (up + ready) > v.voters + ready;
    if (up > 0 && (is_forced || ends_soon || can_wait(&v))) {
        return DBR_NEED_NONE;
    }
    return 2 * (count(&v, DBR_SUFFRAGE_VOTER, answers) + coming) > v.voters + coming
               ? DBR_NEED_SUCCESSOR
               : DBR_NEED_MAJORITY;
}

enum dbr_voter_change dbr_voters_next(const struct dbr_group_member *members, size_t n,
                                      size_t wanted, size_t *which)
{
    enum dbr_voter_change (*const steps[])(struct view *) = {
        drop_removed, add_voter,      drop_lost_or_surplus, add_standby,
        make_odd,     improve_voters, improve_standbys};
    struct view v = view_of(members, n, wanted);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        enum dbr_voter_change change = steps[i](&v);
        if (change != DBR_CHANGE_NOTHING) {
            *which = (size_t)(v.chosen - members);
            return change;
        }
    }
    return DBR_CHANGE_NOTHING;
}
