#include "requests/groups/group_survey.h"

#include "base/alloc.h"
#include "cluster/message.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/quorum.h"
#include "group/status.h"
#include "requests/ns_requests.h"
#include "swarm/swarm.h"

/* An answer has a row for each server that a replica knows, and one with the rank 0 about
 * the replica itself. The rank is twice the term, plus one at the leader. In the
 * rows of a leader, MISSING is 1 if the group cannot depend on that server, and
 * PERCENT is 1 if its disk is at the reserve. */
enum { REPLICA, RANK, ROLE, PERCENT, MISSING, N_COLUMNS };

enum debros_role dbr_group_survey_role(const struct dbr_consensus_status *status,
                                       uint64_t server)
{
    const struct dbr_server *found = dbr_group_find(status, server);
    if (found == NULL || found->role == DBR_SERVER_SPARE) {
        return DEBROS_ROLE_NONE;
    }
    if (found->role == DBR_SERVER_STANDBY) {
        return DEBROS_ROLE_STANDBY;
    }
    return server == status->leader ? DEBROS_ROLE_LEADER : DEBROS_ROLE_FOLLOWER;
}

bool dbr_group_survey_is_fit(const struct dbr_group *group,
                             const struct dbr_consensus_status *status,
                             const struct dbr_server *server, dbr_time now)
{
    struct dbr_server_status own = dbr_group_server_status(group, server->id);
    return dbr_quorum_is_proven(group, status, server, now) && !own.lags &&
           !own.awaits_repair && !own.lacks_log;
}

/* ---- The replicas of this member --------------------------------------------------- */

static void add_row(debros_value *cells, size_t *n, const uint64_t row[N_COLUMNS])
{
    for (size_t i = 0; i < N_COLUMNS; i++) {
        cells[*n * N_COLUMNS + i] = dbr_sql_integer(row[i]);
    }
    ++*n;
}

static void add_replica(debros_value *cells, size_t *n, const struct dbr_group *group,
                        dbr_time now)
{
    struct dbr_consensus_status status;
    struct dbr_replica_status replica;
    dbr_group_raft_status(group, &status);
    dbr_group_replica_status(group, &replica);
    uint64_t rank = 2 * status.term + (status.role == DBR_CONSENSUS_LEADER);
    uint64_t percent = replica.snapshot.in_done / (replica.snapshot.in_total / 100 + 1);
    add_row(cells, n,
            (uint64_t[]){status.id, 0, 0, percent, replica.snapshot.in_missing});
    for (size_t i = 0; i < status.n_servers && rank > 0; i++) {
        uint64_t id = status.servers[i].id;
        bool is_behind =
            status.role == DBR_CONSENSUS_LEADER &&
            !dbr_group_survey_is_fit(group, &status, &status.servers[i], now);
        bool is_at_reserve = status.role == DBR_CONSENSUS_LEADER &&
                             dbr_group_server_status(group, id).is_at_reserve;
        add_row(cells, n,
                (uint64_t[]){id, rank, dbr_group_survey_role(&status, id), is_at_reserve,
                             is_behind});
    }
}

/* False: out of memory. */
static bool describe(debros_result *out, struct dbr_arena *arena,
                     const struct dbr_core *core)
{
    static const char *const columns[] = {"replica", "rank", "role", "percent",
                                          "missing"};
    static const char *const types[] = {"", "", "", "", ""};
    struct dbr_consensus_status status;
    size_t max = 0;
    DBR_FOREACH_GROUP(group, core)
    {
        dbr_group_raft_status(group, &status);
        max += 1 + status.n_servers;
    }
    debros_value *cells = dbr_arena_calloc(arena, max * N_COLUMNS + 1, sizeof(*cells));
    *out = (debros_result){
        .columns = columns, .types = types, .cells = cells, .n_columns = N_COLUMNS};
    DBR_FOREACH_GROUP(group, core)
    {
        if (group != core->group && cells != NULL) {
            add_replica(cells, &out->n_rows, group, core->now);
        }
    }
    return cells != NULL;
}

void dbr_group_survey_answer(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    debros_result *rows =
        reply != NULL ? dbr_arena_calloc(&reply->arena, 1, sizeof(*rows)) : NULL;
    bool is_good = rows != NULL && describe(rows, &reply->arena, core);
    if (is_good) {
        reply->results = rows;
        reply->n_results = 1;
    }
    dbr_sql_reply_destroy(op->request->sql);
    op->request->sql = reply;
    dbr_operation_done(core, op, is_good ? 0 : DEBROS_ENOMEM, NULL, now);
}

/* ---- Answers ----------------------------------------------------------------------- */

/* NULL: the group has no row. */
static uint64_t *rank_of(const struct dbr_group_survey *s, uint32_t id)
{
    const struct dbr_directory_group *group = dbr_directory_find(&s->table, id);
    return group != NULL ? &s->ranks[group - s->table.groups] : NULL;
}

static void take_row(struct dbr_group_survey *s, const uint64_t row[N_COLUMNS])
{
    const struct dbr_assignment *assignment =
        dbr_directory_find_assignment(&s->table, row[REPLICA]);
    uint64_t *rank = assignment != NULL ? rank_of(s, assignment->group) : NULL;
    if (rank == NULL) {
        return;
    }
    struct dbr_assignment_news *news = &s->assignments[assignment - s->table.assignments];
    if (row[RANK] == 0) {
        news->has_answered = true;
        news->percent = row[PERCENT] < 100 ? (uint32_t)row[PERCENT] : 100;
        news->missing = row[MISSING];
        return;
    }
    for (size_t i = 0; row[RANK] > *rank && i < s->table.n_assignments; i++) {
        if (s->table.assignments[i].group == assignment->group) {
            s->assignments[i].role = DEBROS_ROLE_NONE;
        }
    }
    if (row[RANK] >= *rank && row[ROLE] <= DEBROS_ROLE_STANDBY) {
        *rank = row[RANK];
        news->role = (enum debros_role)row[ROLE];
        news->is_behind = row[MISSING] != 0;
        news->is_at_reserve = row[PERCENT] != 0;
    }
}

static void take_rows(struct dbr_group_survey *s, const debros_result *rows)
{
    for (size_t i = 0; rows->n_columns == N_COLUMNS && i < rows->n_rows; i++) {
        uint64_t row[N_COLUMNS];
        for (size_t k = 0; k < N_COLUMNS; k++) {
            const debros_value *cell = &rows->cells[i * N_COLUMNS + k];
            row[k] = cell->type == DEBROS_INTEGER ? (uint64_t)cell->as.integer : 0;
        }
        take_row(s, row);
    }
}

static bool take(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    struct dbr_request answer = {0};
    dbr_arena_init(&answer.arena, 0);
    bool is_good = result->status == 0 &&
                   dbr_ns_request_read_rows(&answer, result->payload, NULL) == 0 &&
                   answer.sql->n_results == 1;
    if (is_good) {
        take_rows(op->work, answer.sql->results);
    }
    dbr_sql_reply_destroy(answer.sql);
    dbr_arena_finish(&answer.arena);
    return is_good;
}

/* ---- Questions --------------------------------------------------------------------- */

static bool is_of_interest(const struct dbr_group_survey *s, size_t i, bool is_first)
{
    const struct dbr_assignment *assignment = &s->table.assignments[i];
    const struct dbr_directory_group *group =
        dbr_directory_find(&s->table, assignment->group);
    if (group == NULL || s->assignments[i].is_asked ||
        !dbr_assignment_is_live(assignment)) {
        return false;
    }
    bool lacks_leader = *rank_of(s, assignment->group) % 2 == 0;
    return s->asks_all || assignment->number > group->voted ||
           (lacks_leader && (!is_first || assignment->number == group->leader));
}

static void mark_asked(struct dbr_group_survey *s, const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < s->table.n_assignments; i++) {
        s->assignments[i].is_asked |=
            dbr_peer_id_equal(&s->table.assignments[i].peer, peer);
    }
}

static void ask_some(struct dbr_core *core, struct dbr_operation *op, bool is_first,
                     debros_bytes arguments, dbr_time now)
{
    struct dbr_group_survey *s = op->work;
    for (size_t i = 0;
         i < s->table.n_assignments && s->survey.n_open < DBR_GROUP_SURVEY_OPEN; i++) {
        const struct dbr_peer_id *peer = &s->table.assignments[i].peer;
        if (is_of_interest(s, i, is_first)) {
            mark_asked(s, peer);
            if (dbr_swarm_is_connected(core->swarm, peer)) {
                dbr_survey_ask_one(core, op, peer, arguments, now);
            }
        }
    }
}

static void ask_more(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request question = {
        .number = DBR_GROUP_SURVEY_CALL, .subject = "", .note = ""};
    struct dbr_group_survey *s = op->work;
    struct dbr_buf arguments = {0};
    dbr_ns_request_write_arguments(&arguments, &question);
    for (int round = 0; round < 2 && s->survey.n_open == 0 && !arguments.failed;
         round++) {
        ask_some(core, op, round == 0, dbr_bytes(arguments.data, arguments.len), now);
    }
    dbr_buf_finish(&arguments);
    if (s->survey.n_open == 0) {
        s->then(core, op, now);
    }
}

static void finish(struct dbr_core *core, struct dbr_operation *op)
{
    struct dbr_group_survey *s = op->work;
    (void)core;
    dbr_directory_finish(&s->table);
    dbr_free(s);
}

void dbr_group_survey_begin(struct dbr_core *core, struct dbr_operation *op,
                            const debros_result *rows, bool asks_all,
                            void (*then)(struct dbr_core *core, struct dbr_operation *op,
                                         dbr_time now),
                            dbr_time now)
{
    struct dbr_arena *arena = &op->request->arena;
    debros_result own;
    if (!dbr_survey_has_room(core, op)) {
        dbr_operation_done(core, op, DEBROS_EBUSY, DBR_OPERATION_TOO_MANY, now);
        return;
    }
    struct dbr_group_survey *s = dbr_calloc(1, sizeof(*s));
    int err = s != NULL ? dbr_directory_take(&s->table, rows) : DEBROS_ENOMEM;
    if (s != NULL) {
        op->work = s;
        op->finish = finish;
        s->assignments =
            dbr_arena_calloc(arena, s->table.n_assignments + 1, sizeof(*s->assignments));
        s->ranks = dbr_arena_calloc(arena, s->table.n_groups + 1, sizeof(*s->ranks));
    }
    if (err != 0 || s->assignments == NULL || s->ranks == NULL ||
        !describe(&own, arena, core)) {
        dbr_operation_done(core, op, err != 0 ? err : DEBROS_ENOMEM, NULL, now);
        return;
    }
    s->survey = (struct dbr_survey){
        .take = take, .then = ask_more, .call = DBR_REQUEST_GROUP_LIST};
    s->asks_all = asks_all;
    s->then = then;
    op->request->survey = &s->survey;
    op->state = DBR_OPERATION_RUNNING;
    take_rows(s, &own);
    mark_asked(s, &core->self);
    ask_more(core, op, now);
}
