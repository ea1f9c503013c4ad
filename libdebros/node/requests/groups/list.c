#include "requests/groups/list.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster/listings.h"
#include "directory/move_list.h"
#include "directory/placer.h"
#include "directory/questions.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/status.h"
#include "requests/ask_leader.h"
#include "requests/groups/group_survey.h"

#define KEY_SIZE   32
#define VALUE_SIZE (DBR_WAITS_SIZE + 40)

/* ---- Why a move waits -------------------------------------------------------------- */

static void explain_placement(char out[DBR_WAITS_SIZE],
                              const struct dbr_placement_wait *wait)
{
    static const char *const texts[] = {
        [DBR_WAIT_NONE] = "",
        [DBR_WAIT_MANY_SILENT] = "half of the members are silent, so none is replaced: "
                                 "start them, or remove those that are lost",
        [DBR_WAIT_NO_MAJORITY] = "no majority of its voters answers: start their members",
        [DBR_WAIT_NO_MEMBER] = "no other member can take a replica: add one, start one, "
                               "make room on a disk, or raise a limit of open files",
        [DBR_WAIT_TURN] = "other moves run first"};
    char peer[DBR_PEER_ID_TEXT_SIZE];
    if (wait->type == DBR_WAIT_SILENT) {
        (void)snprintf(out, DBR_WAITS_SIZE,
                       "%s is silent, and is replaced in %" PRIu64 " s",
                       dbr_peer_id_text(&wait->peer, peer), (wait->ms + 999) / 1000);
    } else if (wait->type == DBR_WAIT_TARGET) {
        (void)snprintf(out, DBR_WAITS_SIZE,
                       "%s is silent, has no room on its disk or for open files, or is "
                       "older than 0.9",
                       dbr_peer_id_text(&wait->peer, peer));
    } else {
        (void)snprintf(out, DBR_WAITS_SIZE, "%s", texts[wait->type]);
    }
}

static void explain_assignment(char out[DBR_WAITS_SIZE],
                               const struct dbr_assignment *assignment,
                               const struct dbr_assignment_news *news)
{
    int at = snprintf(out, DBR_WAITS_SIZE, "replica %" PRIu64 " ", assignment->number);
    size_t left = DBR_WAITS_SIZE - (size_t)at;
    if (assignment->state == DBR_ASSIGNMENT_LEAVING) {
        (void)snprintf(out + at, left,
                       "leaves when the others are a majority without it");
    } else if (!news->has_answered) {
        (void)snprintf(out + at, left, "does not run yet");
    } else if (news->missing > 0) {
        (void)snprintf(out + at, left, "needs %" PRIu64 " bytes more on its disk",
                       news->missing);
    } else {
        (void)snprintf(out + at, left, "fetches the data, and has %u %%", news->percent);
    }
}

/* An assignment that does not vote yet comes before one that leaves. */
static void explain_move(char out[DBR_WAITS_SIZE], const struct dbr_group_survey *s,
                         uint32_t id)
{
    const struct dbr_assignment *found = NULL;
    bool has_leader = false;
    uint64_t voted = dbr_directory_find(&s->table, id)->voted;
    for (size_t i = 0; i < s->table.n_assignments; i++) {
        const struct dbr_assignment *assignment = &s->table.assignments[i];
        if (assignment->group != id) {
            continue;
        }
        enum debros_role role = s->assignments[i].role;
        bool joins = assignment->state < DBR_ASSIGNMENT_LEAVING &&
                     assignment->number > voted && role != DEBROS_ROLE_LEADER &&
                     role != DEBROS_ROLE_FOLLOWER;
        has_leader |= role == DEBROS_ROLE_LEADER;
        found = joins || (found == NULL && assignment->state == DBR_ASSIGNMENT_LEAVING)
                    ? assignment
                    : found;
    }
    if (found != NULL && has_leader) {
        explain_assignment(out, found, &s->assignments[found - s->table.assignments]);
    } else if (found != NULL) {
        (void)snprintf(out, DBR_WAITS_SIZE, "the group has no leader");
    }
}

/* For the target of `ns move`. */
static void explain_ns_move(char out[DBR_WAITS_SIZE], const struct dbr_ns_move *move)
{
    const char *why = move->state == DBR_NS_MOVE_MOVED
                          ? "its source must confirm the end of its reads"
                      : move->note[0] != '\0' ? move->note
                      : move->attempts == 0 ? "it waits for a founder, or for other moves"
                                            : "its founder copies the files";
    (void)snprintf(out, DBR_WAITS_SIZE, "takes %.63s%s from group %u: %.130s",
                   move->names, strlen(move->names) > 63 ? "..." : "", move->source, why);
}

void dbr_group_list_waits(char waits[DBR_WAITS_SIZE], const struct dbr_group_survey *s,
                          uint32_t id, struct dbr_placement *placement,
                          const struct dbr_ns_move *move)
{
    waits[0] = '\0';
    if (move != NULL && move->state < DBR_NS_MOVE_SWITCHED) {
        explain_ns_move(waits, move);
    } else if (placement != NULL) {
        struct dbr_placement_wait wait = dbr_placement_waits(placement, id);
        explain_placement(waits, &wait);
    }
    if (waits[0] == '\0') {
        explain_move(waits, s, id);
    }
}

/* ---- The rows ---------------------------------------------------------------------- */

struct rows {
    struct dbr_arena *arena;
    debros_value *cells;
    size_t n;
    bool failed; /* out of memory */
};

static void add_row(struct rows *rows, const char *key, debros_value value)
{
    key = dbr_arena_strdup(rows->arena, key);
    rows->failed = rows->failed || key == NULL;
    if (!rows->failed) {
        rows->cells[2 * rows->n] = dbr_sql_text(key);
        rows->cells[2 * rows->n++ + 1] = value;
    }
}

static void add_text(struct rows *rows, const char *kind, uint64_t id, const char *value)
{
    char key[KEY_SIZE];
    (void)snprintf(key, sizeof(key), "%s:%" PRIu64, kind, id);
    value = dbr_arena_strdup(rows->arena, value);
    rows->failed = rows->failed || value == NULL;
    add_row(rows, key, dbr_sql_text(value != NULL ? value : ""));
}

static void add_group(struct rows *rows, const struct dbr_directory_group *group,
                      const char *waits)
{
    char value[VALUE_SIZE];
    (void)snprintf(value, sizeof(value), "%s %" PRIu64 " %s",
                   dbr_directory_state_name(group), group->n_namespaces, waits);
    add_text(rows, "group", group->id, value);
}

static void add_replica(struct rows *rows, uint64_t number,
                        enum dbr_assignment_state state, enum debros_role role,
                        const char *peer, bool should_lead)
{
    char value[VALUE_SIZE];
    (void)snprintf(value, sizeof(value), "%s %d %s %d", dbr_assignment_state_name(state),
                   (int)role, peer, should_lead);
    add_text(rows, "replica", number, value);
}

/* `placement` and `move` can be NULL. */
static void add_other(struct rows *rows, const struct dbr_group_survey *s,
                      const struct dbr_directory_group *group,
                      struct dbr_placement *placement, const struct dbr_ns_move *move)
{
    char waits[DBR_WAITS_SIZE] = "";
    char peer[DBR_PEER_ID_TEXT_SIZE];
    dbr_group_list_waits(waits, s, group->id, placement, move);
    add_group(rows, group, waits);
    for (size_t i = 0; i < s->table.n_assignments; i++) {
        const struct dbr_assignment *assignment = &s->table.assignments[i];
        if (assignment->group == group->id && assignment->state != DBR_ASSIGNMENT_LEFT) {
            add_replica(rows, assignment->number, assignment->state,
                        s->assignments[i].role, dbr_peer_id_text(&assignment->peer, peer),
                        assignment->number == group->leader);
        }
    }
}

static void add_first(struct rows *rows, const struct dbr_consensus_status *status,
                      const struct dbr_directory *table, uint64_t n_namespaces)
{
    struct dbr_directory_group first = {.is_open = true, .n_namespaces = n_namespaces};
    for (size_t i = 0; i < table->n_groups; i++) {
        uint64_t n = table->groups[i].n_namespaces;
        first.n_namespaces -= n < first.n_namespaces ? n : first.n_namespaces;
    }
    add_group(rows, &first, "");
    for (size_t i = 0; i < status->n_servers; i++) {
        enum debros_role role = dbr_group_survey_role(status, status->servers[i].id);
        if (role != DEBROS_ROLE_NONE) {
            add_replica(rows, 0, DBR_ASSIGNMENT_WANTED, role, status->servers[i].address,
                        false);
        }
    }
}

/* request->index has the namespaces of all groups. Without `work` there is only group
 * 0. */
static void answer(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    static const char *const columns[] = {"key", "value"};
    static const char *const types[] = {"TEXT", "TEXT"};
    const struct dbr_group_survey none = {0};
    const struct dbr_group_survey *s = op->work != NULL ? op->work : &none;
    struct dbr_sql_reply *reply = op->request->sql;
    struct dbr_placement *placement =
        op->work != NULL ? dbr_placer_look(core, &s->table, now) : NULL;
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    size_t max = 2 + status.n_servers + s->table.n_groups + s->table.n_assignments;
    struct rows rows = {.arena = &reply->arena};
    rows.cells = dbr_arena_calloc(rows.arena, 2 * max, sizeof(*rows.cells));
    rows.failed = rows.cells == NULL;
    if (s->table.is_auto) {
        add_row(&rows, "placement::groups", dbr_sql_integer(1));
    }
    add_first(&rows, &status, &s->table, op->request->index);
    for (size_t i = 0; i < s->table.n_groups; i++) {
        add_other(&rows, s, &s->table.groups[i], placement,
                  dbr_move_list_find(core, s->table.groups[i].id));
    }
    *reply->results = (debros_result){.columns = columns,
                                      .types = types,
                                      .cells = rows.cells,
                                      .n_columns = 2,
                                      .n_rows = rows.n};
    dbr_operation_done(core, op, rows.failed ? DEBROS_ENOMEM : 0, NULL, now);
}

/* ---- The steps --------------------------------------------------------------------- */

static void take_directory(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    if (rows == NULL) {
        dbr_operation_sql_done(core, op, now);
    } else {
        dbr_group_survey_begin(core, op, rows, false, answer, now);
    }
}

/* The read before has waited for a leader. Without groups that one may be too old for
 * this request, and a voter knows enough. */
static void read_directory(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    const debros_value counts = dbr_sql_integer(1);
    struct dbr_consensus_status status;
    if (rows == NULL || rows->n_rows != 1 || rows->n_columns != 2) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    dbr_group_raft_status(core->group, &status);
    const struct dbr_server *self = dbr_group_place(core->group, &status);
    bool has_groups = rows->cells[1].as.integer != 0;
    bool is_forwarded = op->stream != 0 && op->caller.kind == DBR_CALLER_MEMBER;
    op->request->index = (uint64_t)rows->cells[0].as.integer;
    if (self == NULL || self->role != DBR_SERVER_VOTER ||
        (has_groups && !is_forwarded && !dbr_group_leads(core->group))) {
        dbr_sql_reply_destroy(op->request->sql);
        op->request->sql = NULL;
        op->state = DBR_OPERATION_RUNNING;
        dbr_ask_leader(core, op, now);
    } else if (has_groups) {
        op->then = take_directory;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                            (debros_statement){dbr_directory_query, &counts, 1}, now);
    } else {
        answer(core, op, now);
    }
}

void dbr_group_list_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (op->request->number == DBR_GROUP_SURVEY_CALL) {
        dbr_group_survey_answer(core, op, now);
        return;
    }
    op->then = read_directory;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){.sql = dbr_listing_has_groups}, now);
}
