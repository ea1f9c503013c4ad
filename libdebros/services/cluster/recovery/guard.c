#include "cluster/recovery/guard.h"

#include <inttypes.h>

#include "base/detail.h"
#include "cluster/recovery/census.h"

#define ADVICE ". `debros cluster doctor` says what to do; --lose-data skips this check"
#define WHO    "%s%s%s"
#define WHO_IS(member) (member)->name, (member)->name[0] != '\0' ? " " : "", (member)->id

static debros_survey_replica find_own(const debros_survey_group *group,
                                      const struct dbr_successor_source *source)
{
    debros_survey_replica own = {.state = source->replica == 0 ? "unknown" : "stopped"};
    for (size_t i = 0; i < group->n_replicas && !source->is_empty; i++) {
        const debros_survey_replica *replica = &group->replicas[i];
        if (strcmp(replica->member, source->member) == 0 &&
            (source->replica != 0 ? replica->number == source->replica
                                  : !dbr_census_is(replica->state, "stopped") &&
                                        !dbr_census_is(replica->state, "missing"))) {
            own = *replica;
        }
    }
    if (dbr_census_is(own.state, "unknown")) {
        own.term = source->term;
        own.index = source->index;
    }
    return own;
}

/* Whether the best log goes beyond the end of a stopped replica: it lists a later one,
 * and this one no more. */
static bool is_outlived(const debros_survey_group *group,
                        const debros_survey_replica *stopped)
{
    bool has_later = false;
    for (size_t i = 0; i < group->n_replicas; i++) {
        has_later |= group->replicas[i].role != DEBROS_ROLE_NONE &&
                     group->replicas[i].number > stopped->number;
    }
    return has_later && stopped->role == DEBROS_ROLE_NONE;
}

static int compare(const debros_survey_group *group, const debros_survey_member *member,
                   const debros_survey_replica *other,
                   const struct dbr_successor_source *source,
                   const debros_survey_replica *own, debros_detail *why)
{
    if (dbr_census_is_ahead(other, own)) {
        return dbr_detail_set(why, DEBROS_ECONFLICT,
                              WHO " answers, and has a better replica of group %" PRIu64
                                  " (term %" PRIu64 ", index %" PRIu64 ")" ADVICE,
                              WHO_IS(member), source->group, other->term, other->index);
    }
    /* Nobody tells how good such a folder is. */
    if ((own->index == 0 || !is_outlived(group, other)) &&
        other->number != source->replica && dbr_census_is(other->state, "stopped")) {
        return dbr_detail_set(why, DEBROS_ECONFLICT,
                              WHO " has the stopped replica %" PRIu64
                                  ", which may have more of group %" PRIu64 ADVICE,
                              WHO_IS(member), other->number, source->group);
    }
    if (dbr_census_is(member->state, "old") || dbr_census_is(member->state, "foreign")) {
        return dbr_detail_set(why, DEBROS_ECONFLICT,
                              WHO " runs with a replica of group %" PRIu64
                                  ", and does not tell how good it is" ADVICE,
                              WHO_IS(member), source->group);
    }
    if (dbr_census_is(member->state, "stalled") ||
        dbr_census_is(other->state, "starting")) {
        return dbr_detail_set(why, DEBROS_EBUSY,
                              WHO " has not told yet how good its replica is",
                              WHO_IS(member));
    }
    return 0;
}

/* The tables do not tell who has a replica of a group that has not reported. */
static int await_all(const debros_survey *survey, debros_detail *why)
{
    for (size_t i = 0; i < survey->n_members; i++) {
        if (dbr_census_is(survey->members[i].state, "stalled")) {
            return dbr_detail_set(why, DEBROS_EBUSY,
                                  WHO " has not told yet which replicas it has",
                                  WHO_IS(&survey->members[i]));
        }
    }
    return 0;
}

int dbr_successor_guard(const debros_survey *survey,
                        const struct dbr_successor_source *source, debros_detail *why)
{
    const debros_survey_group *group = dbr_census_group(survey, source->group);
    if (group == NULL) {
        return dbr_detail_set(why, DEBROS_ENOTFOUND,
                              "this member knows no group %" PRIu64, source->group);
    }
    const debros_survey_replica own = find_own(group, source);
    bool will_vote = dbr_census_votes(&own) && dbr_census_is(own.state, "unknown");
    uint32_t n_up = group->voters_up + will_vote;
    if (n_up > group->voters / 2) {
        return dbr_detail_set(why, DEBROS_ECONFLICT,
                              "group %" PRIu64 " has a majority, %" PRIu32 " of %" PRIu32
                              " voters%s, so it needs no recovery" ADVICE,
                              group->id, n_up, group->voters,
                              will_vote ? " when this member runs" : "");
    }
    int err = 0;
    for (size_t i = 0; i < group->n_replicas && err != DEBROS_ECONFLICT; i++) {
        const debros_survey_replica *other = &group->replicas[i];
        const debros_survey_member *member = dbr_census_member(survey, other->member);
        int found = member != NULL ? compare(group, member, other, source, &own, why) : 0;
        err = found != 0 ? found : err;
    }
    return err != 0 || dbr_census_is(group->state, "open") ? err : await_all(survey, why);
}
