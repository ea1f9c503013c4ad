#include "cluster/recovery/census.h"

#include <stdlib.h>

#include "cluster/schema.h"

const char dbr_census_successors_query[] = "SELECT lost, heir FROM " LOST_GROUPS;

enum source {
    HEAD, /* the group in the tables */
    ASSIGNMENT,
    OWN, /* a member has told this of its replica, */
    TOLD /* or of another server */
};

struct row {
    uint64_t group;
    enum source source;
    debros_survey_replica replica;
    /* NULL: an assignment, or the folder of a lost group */
    const debros_survey_group *from;
};

static struct row *rows_of(const struct dbr_census *c)
{
    return (void *)c->rows.data;
}

static size_t count(const struct dbr_census *c)
{
    return c->rows.len / sizeof(struct row);
}

static void add(struct dbr_census *c, struct row row)
{
    dbr_buf_add(&c->rows, &row, sizeof(row));
}

void dbr_census_add_group(struct dbr_census *c, const debros_survey_group *group)
{
    add(c, (struct row){group->id, HEAD, {.member = ""}, group});
}

void dbr_census_add_assignment(struct dbr_census *c, uint64_t group,
                               debros_survey_replica assignment)
{
    add(c, (struct row){group, ASSIGNMENT, assignment, NULL});
}

void dbr_census_add_report(struct dbr_census *c, const debros_survey *report)
{
    if (dbr_census_group(report, 0) != NULL &&
        (c->freshest == NULL || report->age_ms < c->freshest->age_ms)) {
        c->freshest = report;
    }
    for (size_t i = 0; i < report->n_groups; i++) {
        const debros_survey_group *group = &report->groups[i];
        for (size_t k = 0; k < group->n_replicas; k++) {
            add(c,
                (struct row){group->id, k == 0 ? OWN : TOLD, group->replicas[k], group});
        }
    }
}

void dbr_census_finish(struct dbr_census *c)
{
    dbr_buf_finish(&c->rows);
}

const debros_survey_group *dbr_census_group(const debros_survey *survey, uint64_t id)
{
    for (size_t i = 0; i < survey->n_groups; i++) {
        if (survey->groups[i].id == id) {
            return &survey->groups[i];
        }
    }
    return NULL;
}

const debros_survey_member *dbr_census_member(const debros_survey *survey, const char *id)
{
    for (size_t i = 0; i < survey->n_members; i++) {
        if (strcmp(survey->members[i].id, id) == 0) {
            return &survey->members[i];
        }
    }
    return NULL;
}

/* ---- Order ------------------------------------------------------------------------- */

static int compare_names(const debros_survey_replica *a, const debros_survey_replica *b)
{
    if (a->number != b->number) {
        return a->number < b->number ? -1 : 1;
    }
    return strcmp(a->member, b->member);
}

static int compare_rows(const void *left, const void *right)
{
    const struct row *a = left;
    const struct row *b = right;
    if (a->group != b->group) {
        return a->group < b->group ? -1 : 1;
    }
    int order = compare_names(&a->replica, &b->replica);
    return order != 0 ? order : (int)a->source - (int)b->source;
}

static int best_first(const void *left, const void *right)
{
    const debros_survey_replica *a = left;
    const debros_survey_replica *b = right;
    int order = dbr_census_is_ahead(b, a) - dbr_census_is_ahead(a, b);
    order = order != 0 ? order : a->is_damaged - b->is_damaged;
    order = order != 0 ? order : dbr_census_votes(b) - dbr_census_votes(a);
    return order != 0 ? order : compare_names(a, b);
}

/* Each group then begins with its HEAD, if it has one. */
static void sort(struct dbr_census *c)
{
    if (count(c) > 1) {
        qsort(rows_of(c), count(c), sizeof(struct row), compare_rows);
    }
}

static size_t end_of_group(const struct dbr_census *c, size_t first)
{
    size_t end = first;
    while (end < count(c) && rows_of(c)[end].group == rows_of(c)[first].group) {
        end++;
    }
    return end;
}

/* ---- Lost groups ------------------------------------------------------------------- */

bool dbr_census_has_unlisted(struct dbr_census *c)
{
    size_t i = 0;
    sort(c);
    while (i < count(c) && rows_of(c)[i].source == HEAD) {
        i = end_of_group(c, i);
    }
    return i < count(c);
}

/* The group itself if it was not lost; 0 if it has ended without a successor. */
static uint64_t successor_of(const debros_result *rows, uint64_t group)
{
    for (size_t i = 0; rows->n_columns == 2 && i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[2 * i];
        if (row[0].type == DEBROS_INTEGER && row[1].type == DEBROS_INTEGER &&
            (uint64_t)row[0].as.integer == group) {
            return (uint64_t)row[1].as.integer;
        }
    }
    return group;
}

void dbr_census_add_successors(struct dbr_census *c, const debros_result *rows)
{
    struct row *all = rows_of(c);
    size_t n = 0;
    sort(c);
    for (size_t i = 0; i < count(c);) {
        uint64_t successor =
            all[i].source == HEAD ? all[i].group : successor_of(rows, all[i].group);
        for (size_t end = end_of_group(c, i); i < end; i++) {
            const struct row row = all[i];
            const debros_survey_replica folder = {.member = row.replica.member,
                                                  .number = row.replica.number,
                                                  .state = "stopped"};
            if (successor == row.group) {
                all[n++] = row;
            } else if (successor != 0 && row.source == OWN) {
                all[n++] = (struct row){successor, OWN, folder, NULL};
            }
        }
    }
    c->rows.len = n * sizeof(*all);
}

/* ---- One group --------------------------------------------------------------------- */

/* The report of the best log; with `knows_leader`, of those that name one. Or NULL. */
static const debros_survey_group *best_report(const struct row *rows, size_t n,
                                              bool knows_leader)
{
    const debros_survey_group *best = NULL;
    for (const struct row *row = rows; row < rows + n; row++) {
        if (row->source == OWN && row->replica.index > 0 &&
            (!knows_leader || row->from->leader[0] != '\0') &&
            (best == NULL || dbr_census_is_ahead(&row->replica, best->replicas))) {
            best = row->from;
        }
    }
    return best;
}

static size_t merge_replicas(debros_survey_replica *out, const struct row *rows, size_t n)
{
    const debros_survey_group *best = best_report(rows, n, false);
    size_t n_out = 0;
    for (const struct row *row = rows; row < rows + n; row++) {
        /* Group 0 has no real assignments: a member has only heard who votes. */
        bool is_hearsay =
            row->source == TOLD || (row->source == ASSIGNMENT && row->group == 0);
        if (row->source == HEAD || (is_hearsay && row->from != best)) {
            continue;
        }
        if (n_out == 0 || compare_names(&out[n_out - 1], &row->replica) != 0) {
            out[n_out++] = (debros_survey_replica){.member = row->replica.member,
                                                   .number = row->replica.number,
                                                   .seat = "",
                                                   .state = "unknown"};
        }
        debros_survey_replica *to = &out[n_out - 1];
        to->role = row->from == best ? row->replica.role : to->role;
        if (row->source == ASSIGNMENT) {
            to->seat = row->replica.seat;
        } else if (row->source == OWN) {
            to->state = row->replica.state;
            to->term = row->replica.term;
            to->index = row->replica.index;
            to->is_damaged = row->replica.is_damaged;
            to->is_full = row->replica.is_full;
        }
    }
    return n_out;
}

static void count_replica(debros_survey_group *group, debros_survey_replica *replica,
                          const debros_survey *survey)
{
    /* Replicas that their founder has never reached cannot elect anyone. */
    bool is_blank = dbr_census_is(replica->state, "running") && replica->index == 0;
    bool is_up = !dbr_census_is(replica->state, "stopped") && !is_blank;
    if (dbr_census_is(replica->state, "unknown")) {
        const debros_survey_member *member = dbr_census_member(survey, replica->member);
        const char *state = member != NULL ? member->state : "";
        replica->state = dbr_census_is(state, "answers") ? "missing" : "unknown";
        is_up = dbr_census_is(state, "old");
    }
    if (dbr_census_votes(replica)) {
        bool leads = strcmp(replica->member, group->leader) == 0;
        replica->role = leads ? DEBROS_ROLE_LEADER : DEBROS_ROLE_FOLLOWER;
        group->voters++;
        group->voters_up += is_up;
    }
}

static void merge_group(debros_survey_group *out, debros_survey_replica *replicas,
                        const debros_survey *survey, const struct row *rows, size_t n)
{
    const debros_survey_group *led = best_report(rows, n, true);
    *out =
        rows->source == HEAD
            ? *rows->from
            : (debros_survey_group){.id = rows->group, .state = "unlisted", .names = ""};
    out->leader = led != NULL ? led->leader : "";
    for (const struct row *row = rows; row < rows + n; row++) {
        if (row->source == OWN && row->from != NULL &&
            strcmp(row->replica.member, out->leader) == 0) {
            out->is_blocked = out->is_blocked || row->from->is_blocked;
        }
    }
    out->replicas = replicas;
    out->n_replicas = merge_replicas(replicas, rows, n);
    for (size_t i = 0; i < out->n_replicas; i++) {
        count_replica(out, &replicas[i], survey);
    }
    qsort(replicas, out->n_replicas, sizeof(*replicas), best_first);
}

int dbr_census_complete(struct dbr_census *c, struct dbr_arena *arena)
{
    size_t n = 0;
    sort(c);
    for (size_t i = 0; i < count(c); i = end_of_group(c, i)) {
        n++;
    }
    debros_survey_group *groups = dbr_arena_calloc(arena, n + 1, sizeof(*groups));
    debros_survey_replica *replicas =
        dbr_arena_calloc(arena, count(c) + 1, sizeof(*replicas));
    if (c->rows.failed || groups == NULL || replicas == NULL) {
        return DEBROS_ENOMEM;
    }
    /* A member without a replica can follow one that leads no more. */
    if (c->freshest != NULL && c->freshest->age_ms > c->survey.age_ms) {
        c->survey.age_ms = c->freshest->age_ms;
        c->survey.is_older = c->survey.is_older || c->freshest->is_older;
    }
    c->survey.groups = groups;
    c->survey.n_groups = n;
    for (size_t i = 0; i < count(c); i = end_of_group(c, i)) {
        merge_group(groups++, &replicas[i], &c->survey, &rows_of(c)[i],
                    end_of_group(c, i) - i);
    }
    return 0;
}
