#include "cluster/directory.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/reader.h"

enum { IS_SEAT, ID, NUMBER, CHANGED, COUNT, STATE, N_COLUMNS };

const char dbr_directory_query[] =
    "SELECT 0, id, ifnull(leader, 0), changed, CASE WHEN ?1 THEN (SELECT count(*) FROM "
    "cluster WHERE key GLOB 'at:*' AND value = id AND substr(key, 4) IN (SELECT name "
    "FROM namespaces)) ELSE 0 END, state FROM groups UNION ALL "
    "SELECT 1, number, group_id, 0, 0, state || ' ' || peer FROM replicas ORDER BY 1, 2";

static const char *const states[] = {[DBR_SEAT_FOUNDER] = "founder",
                                     [DBR_SEAT_WANTED] = "wanted",
                                     [DBR_SEAT_LEAVING] = "leaving",
                                     [DBR_SEAT_LEFT] = "left",
                                     [DBR_SEAT_LOST] = "lost"};

const char *dbr_seat_state_name(enum dbr_seat_state state)
{
    return states[state];
}

bool dbr_seat_parse(struct dbr_seat *seat, debros_bytes text)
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
    seat->state = i < DBR_COUNT(states) ? (enum dbr_seat_state)i : DBR_SEAT_WANTED;
    return dbr_peer_id_parse(&seat->peer, (const char *)peer.data, peer.len) == 0;
}

static bool is_valid(const debros_value *row)
{
    for (size_t i = 0; i < STATE; i++) {
        if (row[i].type != DEBROS_INTEGER || row[i].as.integer < 0) {
            return false;
        }
    }
    int64_t group = row[row[IS_SEAT].as.integer != 0 ? NUMBER : ID].as.integer;
    return row[STATE].type == DEBROS_TEXT && row[ID].as.integer > 0 && group > 0 &&
           group <= UINT32_MAX;
}

static bool has_state(const debros_value *row, const char *state)
{
    return dbr_bytes_equal(row[STATE].as.bytes, dbr_bytes_str(state));
}

static bool take_row(struct dbr_directory *to, const debros_value *row)
{
    if (!is_valid(row)) {
        return false;
    }
    if (row[IS_SEAT].as.integer != 0) {
        struct dbr_seat *seat = &to->seats[to->n_seats++];
        seat->number = (uint64_t)row[ID].as.integer;
        seat->group = (uint32_t)row[NUMBER].as.integer;
        return dbr_seat_parse(seat, row[STATE].as.bytes);
    }
    bool is_seeded =
        has_state(row, "seeded") || has_state(row, "moving") || has_state(row, "ready");
    to->groups[to->n_groups++] =
        (struct dbr_directory_group){.id = (uint32_t)row[ID].as.integer,
                                     .is_open = !is_seeded && !has_state(row, "new"),
                                     .is_seeded = is_seeded,
                                     .is_ready = has_state(row, "ready"),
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
        .seats = dbr_calloc(rows->n_rows + 1, sizeof(*taken.seats))};
    int err = taken.groups != NULL && taken.seats != NULL ? 0 : DEBROS_ENOMEM;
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
    dbr_free(directory->seats);
    *directory = (struct dbr_directory){0};
}

const struct dbr_directory_group *
dbr_directory_find(const struct dbr_directory *directory, uint32_t id)
{
    for (size_t i = 0; i < directory->n_groups; i++) {
        if (directory->groups[i].id == id) {
            return &directory->groups[i];
        }
    }
    return NULL;
}

bool dbr_directory_has_peer(const struct dbr_directory *directory, uint32_t group,
                            const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < directory->n_seats; i++) {
        const struct dbr_seat *seat = &directory->seats[i];
        if ((group == 0 || seat->group == group) && dbr_seat_is_live(seat) &&
            dbr_peer_id_equal(&seat->peer, peer)) {
            return true;
        }
    }
    return false;
}
