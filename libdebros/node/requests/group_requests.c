#include "requests/group_requests.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster/groups.h"
#include "cluster/listings.h"
#include "cluster/partitions.h"
#include "core/frame.h"
#include "core/groups.h"
#include "core/operations.h"
#include "core/request.h"
#include "directory/questions.h"
#include "group/status.h"
#include "membership/membership.h"
#include "requests/ask_leader.h"
#include "requests/ns_partitions.h"
#include "requests/system_requests.h"

#define TEXT_SIZE 128

/* ---- A namespace in a group -------------------------------------------------------- */

static void tell_group(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    debros_value ns = dbr_sql_text(op->request->target);
    if (op->request->sql->status != 0) {
        op->request->reason = op->request->sql->reason;
        dbr_operation_done(core, op, DEBROS_ETIMEDOUT,
                           "the namespace is created, but its group takes no requests "
                           "yet: see `debros group list`",
                           now);
        return;
    }
    op->then = dbr_operation_sql_done;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_listing_group, &ns, 1}, now);
}

static void wait_for_partitions(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now)
{
    if (op->request->sql->status != 0 || op->request->partitions == 0) {
        tell_group(core, op, now);
        return;
    }
    op->then = tell_group;
    dbr_ns_partitions_wait(core, op, now);
}

/* A read of the namespace waits until its group is open. */
static void wait_for_group(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (op->request->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    op->then = wait_for_partitions;
    dbr_operation_query(core, op, op->request->target,
                        (debros_statement){.sql = "SELECT 1"}, now);
}

void dbr_group_request_create(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now)
{
    struct dbr_commands commands;
    const struct dbr_request *r = op->request;
    uint32_t max = dbr_groups_max(&core->membership->members, core->config.voters);
    if (!dbr_system_request_has_new_name(core, op, now) ||
        !dbr_ns_partitions_are_possible(core, op, now)) {
        return;
    }
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    if (r->partitions != 0) {
        dbr_partitions_create(&commands, r->target, r->partitions, r->number, max);
    } else {
        dbr_groups_create_namespace(&commands, r->target, r->number, max);
    }
    op->then = wait_for_group;
    (void)dbr_operation_propose(core, op, &commands, now);
}

/* ---- The list ---------------------------------------------------------------------- */

struct rows {
    struct dbr_arena *arena;
    debros_value *cells;
    size_t n;
    bool failed; /* out of memory */
};

static void add_row(struct rows *rows, const char *key, const char *value)
{
    const char *texts[] = {dbr_arena_strdup(rows->arena, key),
                           dbr_arena_strdup(rows->arena, value)};
    rows->failed = rows->failed || texts[0] == NULL || texts[1] == NULL;
    if (!rows->failed) {
        rows->cells[2 * rows->n] = dbr_sql_text(texts[0]);
        rows->cells[2 * rows->n++ + 1] = dbr_sql_text(texts[1]);
    }
}

static void add_group(struct rows *rows, const struct dbr_directory_group *group)
{
    char key[TEXT_SIZE];
    char value[TEXT_SIZE];
    (void)snprintf(key, sizeof(key), "group:%u", group->id);
    (void)snprintf(value, sizeof(value), "%s %" PRIu64, group->is_open ? "open" : "new",
                   group->n_namespaces);
    add_row(rows, key, value);
}

/* `status` has no servers if this member has no replica of the group. */
static enum debros_role role_of(const struct dbr_consensus_status *status, uint64_t id)
{
    const struct dbr_server *server = dbr_group_find(status, id);
    if (server == NULL || server->role == DBR_SERVER_SPARE) {
        return DEBROS_ROLE_NONE;
    }
    if (server->role == DBR_SERVER_STANDBY) {
        return DEBROS_ROLE_STANDBY;
    }
    return id == status->leader ? DEBROS_ROLE_LEADER : DEBROS_ROLE_FOLLOWER;
}

static void add_replica(struct rows *rows, uint64_t number, enum dbr_seat_state state,
                        enum debros_role role, const char *peer)
{
    char key[TEXT_SIZE];
    char value[TEXT_SIZE];
    (void)snprintf(key, sizeof(key), "replica:%" PRIu64, number);
    (void)snprintf(value, sizeof(value), "%s %d %s", dbr_seat_state_name(state),
                   (int)role, peer);
    add_row(rows, key, value);
}

static void add_seats(struct rows *rows, const struct dbr_core *core,
                      const struct dbr_directory *table, uint32_t id)
{
    const struct dbr_group *group = dbr_groups_find(core, id);
    struct dbr_consensus_status status = {0};
    char peer[DBR_PEER_ID_TEXT_SIZE];
    if (group != NULL) {
        dbr_group_raft_status(group, &status);
    }
    for (size_t i = 0; i < table->n_seats; i++) {
        const struct dbr_seat *seat = &table->seats[i];
        if (seat->group == id && seat->state != DBR_SEAT_LEFT) {
            add_replica(rows, seat->number, seat->state, role_of(&status, seat->number),
                        dbr_peer_id_text(&seat->peer, peer));
        }
    }
}

/* request->number has the namespaces of all groups. */
static void answer(struct dbr_core *core, struct dbr_operation *op,
                   const struct dbr_directory *table, dbr_time now)
{
    static const char *const columns[] = {"key", "value"};
    static const char *const types[] = {"TEXT", "TEXT"};
    struct dbr_sql_reply *reply = op->request->sql;
    struct dbr_directory_group first = {.is_open = true,
                                        .n_namespaces = op->request->number};
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    size_t max = 1 + status.n_servers + table->n_groups + table->n_seats;
    struct rows rows = {.arena = &reply->arena};
    rows.cells = dbr_arena_calloc(rows.arena, 2 * max, sizeof(*rows.cells));
    rows.failed = rows.cells == NULL;
    for (size_t i = 0; i < table->n_groups; i++) {
        uint64_t n = table->groups[i].n_namespaces;
        first.n_namespaces -= n < first.n_namespaces ? n : first.n_namespaces;
    }
    add_group(&rows, &first);
    for (size_t i = 0; i < status.n_servers; i++) {
        enum debros_role role = role_of(&status, status.servers[i].id);
        if (role != DEBROS_ROLE_NONE) {
            add_replica(&rows, 0, DBR_SEAT_WANTED, role, status.servers[i].address);
        }
    }
    for (size_t i = 0; i < table->n_groups; i++) {
        add_group(&rows, &table->groups[i]);
        add_seats(&rows, core, table, table->groups[i].id);
    }
    *reply->results = (debros_result){.columns = columns,
                                      .types = types,
                                      .cells = rows.cells,
                                      .n_columns = 2,
                                      .n_rows = rows.n};
    dbr_operation_done(core, op, rows.failed ? DEBROS_ENOMEM : 0, NULL, now);
}

static void take_directory(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    struct dbr_directory table = {0};
    if (op->request->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    int err = rows != NULL ? dbr_directory_take(&table, rows) : DEBROS_EPROTO;
    if (err != 0) {
        dbr_operation_done(core, op, err, NULL, now);
    } else {
        answer(core, op, &table, now);
    }
    dbr_directory_finish(&table);
}

static void read_directory(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    const debros_value counts = dbr_sql_integer(1);
    if (rows == NULL || rows->n_rows != 1 || rows->n_columns != 2) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    op->request->number = (uint64_t)rows->cells[0].as.integer;
    if (rows->cells[1].as.integer == 0) {
        answer(core, op, &(struct dbr_directory){0}, now);
        return;
    }
    op->then = take_directory;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_directory_query, &counts, 1}, now);
}

/* A voter of group 0 has a replica of each group, and so knows the roles. */
void dbr_group_request_list(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    const struct dbr_server *self = dbr_group_place(core->group, &status);
    if (self == NULL || self->role != DBR_SERVER_VOTER) {
        dbr_ask_leader(core, op, now);
        return;
    }
    op->then = read_directory;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){.sql = dbr_listing_has_groups}, now);
}
