#include "cluster/directory.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/reader.h"
#include "cluster/recovery/sql.h"

enum { KIND, ID, NUMBER, CHANGED, COUNT, STATE, N_COLUMNS };
enum { OF_GROUP, OF_ASSIGNMENT, OF_PLACEMENT };

/* clang-format off */
#define ASSIGNMENT_WORDS \
    "iif(number <= " OLD_NUMBERS ", ' old', '') || " \
    "iif(" VALUE_OF(KEY_ABSENT("peer")) ", ' absent', '') || " \
    "ifnull(' heir ' || " VALUE_OF(KEY_SUCCESSOR("number")) ", '')"

const char dbr_directory_query[] =
    "SELECT 0, id, ifnull(leader, 0), changed, CASE WHEN ?1 THEN (SELECT count(*) FROM "
    PLACES " WHERE place = id AND name IN (SELECT name FROM namespaces)) ELSE 0 END, "
    "state FROM groups UNION ALL "
    "SELECT 1, number, group_id, 0, 0, state || ' ' || peer || " ASSIGNMENT_WORDS
    " FROM replicas UNION ALL "
    "SELECT 2, id, CAST(value AS INTEGER), 0, 0, what || ': ' || value FROM " PLACEMENT
    " ORDER BY 1, 2";
/* clang-format on */

static const char *const states[] = {[DBR_ASSIGNMENT_FOUNDER] = "founder",
                                     [DBR_ASSIGNMENT_WANTED] = "wanted",
                                     [DBR_ASSIGNMENT_LEAVING] = "leaving",
                                     [DBR_ASSIGNMENT_LEFT] = "left",
                                     [DBR_ASSIGNMENT_LOST] = "lost"};

const char *dbr_assignment_state_name(enum dbr_assignment_state state)
{
    return states[state];
}

static bool read_number(uint64_t *out, debros_bytes word)
{
    *out = 0;
    for (size_t i = 0; i < word.len; i++) {
        uint64_t digit = (uint64_t)word.data[i] - '0';
        if (digit > 9 || *out > (UINT64_MAX - digit) / 10) {
            return false;
        }
        *out = 10 * *out + digit;
    }
    return word.len > 0;
}

/* It skips the words of later versions. A successor without a number must not begin
 * empty. */
static bool read_words(struct dbr_assignment *assignment, struct dbr_reader *reader)
{
    assignment->is_old = assignment->is_absent = assignment->founds_successor = false;
    assignment->successor_of = 0;
    for (debros_bytes word; (word = dbr_reader_until(reader, ' ')).len > 0;) {
        assignment->is_old |= dbr_bytes_equal(word, dbr_bytes_str("old"));
        assignment->is_absent |= dbr_bytes_equal(word, dbr_bytes_str("absent"));
        if (dbr_bytes_equal(word, dbr_bytes_str("heir"))) {
            assignment->founds_successor = true;
            if (!read_number(&assignment->successor_of, dbr_reader_until(reader, ' '))) {
                return false;
            }
        }
    }
    return true;
}

bool dbr_assignment_parse(struct dbr_assignment *assignment, debros_bytes text)
{
    struct dbr_reader reader;
    size_t i = 0;
    dbr_reader_init(&reader, text);
    debros_bytes state = dbr_reader_until(&reader, ' ');
    debros_bytes peer = dbr_reader_until(&reader, ' ');
    while (i < DBR_COUNT(states) && !dbr_bytes_equal(state, dbr_bytes_str(states[i]))) {
        i++;
    }
    /* The state of a later version must not delete a folder, or take a vote. */
    assignment->state =
        i < DBR_COUNT(states) ? (enum dbr_assignment_state)i : DBR_ASSIGNMENT_WANTED;
    return read_words(assignment, &reader) &&
           dbr_peer_id_parse(&assignment->peer, (const char *)peer.data, peer.len) == 0;
}

static bool is_valid(const debros_value *row)
{
    for (size_t i = 0; i < STATE; i++) {
        if (row[i].type != DEBROS_INTEGER || row[i].as.integer < 0) {
            return false;
        }
    }
    int64_t group = row[row[KIND].as.integer == OF_ASSIGNMENT ? NUMBER : ID].as.integer;
    return row[STATE].type == DEBROS_TEXT &&
           (row[KIND].as.integer > OF_ASSIGNMENT ||
            (row[ID].as.integer > 0 && group > 0 && group <= UINT32_MAX));
}

static bool has_state(const debros_value *row, const char *state)
{
    return dbr_bytes_equal(row[STATE].as.bytes, dbr_bytes_str(state));
}

static int compare_group(const void *key, const void *item)
{
    uint64_t a = *(const uint64_t *)key;
    uint64_t b = ((const struct dbr_directory_group *)item)->id;
    return (a > b) - (a < b);
}

static int compare_assignment(const void *key, const void *item)
{
    uint64_t a = *(const uint64_t *)key;
    uint64_t b = ((const struct dbr_assignment *)item)->number;
    return (a > b) - (a < b);
}

static struct dbr_directory_group *find_group(const struct dbr_directory *in, uint64_t id)
{
    return in->n_groups == 0 ? NULL
                             : bsearch(&id, in->groups, in->n_groups, sizeof(*in->groups),
                                       compare_group);
}

static struct dbr_assignment *find_assignment(const struct dbr_directory *in,
                                              uint64_t number)
{
    return in->n_assignments == 0 ? NULL
                                  : bsearch(&number, in->assignments, in->n_assignments,
                                            sizeof(*in->assignments), compare_assignment);
}

/* Its text is "NAME: VALUE" or "NAME:ID: VALUE". It skips the rows of later versions. */
static void take_placement(struct dbr_directory *to, const debros_value *row)
{
    uint64_t id = (uint64_t)row[ID].as.integer;
    struct dbr_directory_group *group = find_group(to, id);
    struct dbr_assignment *assignment = find_assignment(to, id);
    struct dbr_reader reader;
    dbr_reader_init(&reader, row[STATE].as.bytes);
    debros_bytes name = dbr_reader_until(&reader, ':');
    (void)dbr_reader_until(&reader, ' ');
    debros_bytes value = dbr_reader_until(&reader, ' ');
    if (dbr_bytes_equal(name, dbr_bytes_str("groups"))) {
        to->is_auto = true;
    } else if (dbr_bytes_equal(name, dbr_bytes_str("replace_after"))) {
        to->replace_ms = (uint64_t)row[NUMBER].as.integer;
    } else if (group != NULL && dbr_bytes_equal(name, dbr_bytes_str("voted"))) {
        group->voted = (uint64_t)row[NUMBER].as.integer;
    } else if (group != NULL && dbr_bytes_equal(name, dbr_bytes_str("pinned"))) {
        group->is_pinned = true;
    } else if (assignment != NULL && dbr_bytes_equal(name, dbr_bytes_str("move")) &&
               dbr_peer_id_parse(&assignment->moves_to, (const char *)value.data,
                                 value.len) != 0) {
        assignment->moves_to = (struct dbr_peer_id){0};
    }
}

static bool take_row(struct dbr_directory *to, const debros_value *row)
{
    if (!is_valid(row)) {
        return false;
    }
    if (row[KIND].as.integer == OF_PLACEMENT) {
        take_placement(to, row);
    }
    if (row[KIND].as.integer > OF_ASSIGNMENT) {
        return true;
    }
    if (row[KIND].as.integer == OF_ASSIGNMENT) {
        struct dbr_assignment *assignment = &to->assignments[to->n_assignments++];
        assignment->number = (uint64_t)row[ID].as.integer;
        assignment->group = (uint32_t)row[NUMBER].as.integer;
        return dbr_assignment_parse(assignment, row[STATE].as.bytes);
    }
    bool is_seeded =
        has_state(row, "seeded") || has_state(row, "moving") || has_state(row, "ready");
    to->groups[to->n_groups++] =
        (struct dbr_directory_group){.id = (uint32_t)row[ID].as.integer,
                                     .is_open = !is_seeded && !has_state(row, "new"),
                                     .is_seeded = is_seeded,
                                     .is_ready = has_state(row, "ready"),
                                     .is_away = has_state(row, "away"),
                                     .leader = (uint64_t)row[NUMBER].as.integer,
                                     .changed = (uint64_t)row[CHANGED].as.integer,
                                     .n_namespaces = (uint64_t)row[COUNT].as.integer};
    return true;
}

int dbr_directory_take(struct dbr_directory *directory, const debros_result *rows)
{
    if (rows->n_columns != N_COLUMNS) {
        return DEBROS_EPROTO;
    }
    struct dbr_directory taken = {
        .groups = dbr_calloc(rows->n_rows + 1, sizeof(*taken.groups)),
        .assignments = dbr_calloc(rows->n_rows + 1, sizeof(*taken.assignments))};
    int err = taken.groups != NULL && taken.assignments != NULL ? 0 : DEBROS_ENOMEM;
    for (size_t i = 0; err == 0 && i < rows->n_rows; i++) {
        err = take_row(&taken, &rows->cells[i * N_COLUMNS]) ? 0 : DEBROS_EPROTO;
    }
    dbr_directory_finish(err == 0 ? directory : &taken);
    if (err == 0) {
        *directory = taken;
    }
    return err;
}

void dbr_directory_finish(struct dbr_directory *directory)
{
    dbr_free(directory->groups);
    dbr_free(directory->assignments);
    *directory = (struct dbr_directory){0};
}

const struct dbr_directory_group *
dbr_directory_find(const struct dbr_directory *directory, uint32_t id)
{
    return find_group(directory, id);
}

const struct dbr_assignment *
dbr_directory_find_assignment(const struct dbr_directory *directory, uint64_t number)
{
    return find_assignment(directory, number);
}

bool dbr_directory_has_peer(const struct dbr_directory *directory, uint32_t group,
                            const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < directory->n_assignments; i++) {
        const struct dbr_assignment *assignment = &directory->assignments[i];
        if ((group == 0 || assignment->group == group) &&
            dbr_assignment_is_live(assignment) && !assignment->is_absent &&
            dbr_peer_id_equal(&assignment->peer, peer)) {
            return true;
        }
    }
    return false;
}
