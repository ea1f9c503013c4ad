#include "directory/copies.h"

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/copy.h"
#include "cluster/groups.h"
#include "cluster/placement/rows.h"
#include "directory/move_list.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/group.h"
#include "group/status.h"
#include "group/versions/sqlite_builds.h"
#include "sql/route/siblings.h"

#define AGAIN_MS 50 /* after a step that has failed, or has found nothing new */

/* The copy `copied` has all changes of group 0 up to this id of its journal. */
struct position {
    uint64_t copied;
    uint64_t journal; /* 0: not known */
};

/* Of a replica that leads. */
struct dbr_copier {
    UT_hash_handle hh;
    uint64_t replica;
    uint32_t group;
    struct dbr_sql_reply *own_rows; /* NULL: `own` is not read yet */
    struct dbr_copy own;
    struct position at;
    struct position next; /* of the steps that are on their way */
    bool has_added;       /* news that `own_rows` lacks */
    bool needs_all;       /* the news were not enough: the next step compares all rows */
    bool is_copying;      /* one of the steps is on its way */
    bool is_reporting;
    bool is_wanted; /* by a request, before this member's directory may know why */
    dbr_time again_at;
    uint64_t voted; /* as in the directory, by its last report; 0: that has failed */
};

static void step(struct dbr_core *core, struct dbr_copier *copier, dbr_time now);

static struct dbr_copier *find(const struct dbr_core *core, uint64_t replica)
{
    struct dbr_copier *copier = NULL;
    HASH_FIND(hh, core->directory->copiers, &replica, sizeof(replica), copier);
    return copier;
}

static void destroy(struct dbr_core *core, struct dbr_copier *copier)
{
    dbr_assert(find(core, copier->replica) == copier);
    HASH_DELETE(hh, core->directory->copiers, copier);
    dbr_sql_reply_destroy(copier->own_rows);
    dbr_free(copier);
}

void dbr_copies_finish(struct dbr_core *core)
{
    while (core->directory->copiers != NULL) {
        destroy(core, core->directory->copiers);
    }
}

/* NULL: this node does not lead the group, or is out of memory. */
static struct dbr_copier *copier_of(struct dbr_core *core, const struct dbr_group *group)
{
    if (dbr_group_id(group) == 0 || !dbr_group_leads(group)) {
        return NULL;
    }
    struct dbr_copier *copier = find(core, dbr_group_server(group));
    if (copier != NULL || (copier = dbr_calloc(1, sizeof(*copier))) == NULL) {
        return copier;
    }
    copier->replica = dbr_group_server(group);
    copier->group = dbr_group_id(group);
    HASH_ADD(hh, core->directory->copiers, replica, sizeof(copier->replica), copier);
    if (!dbr_hash_added(copier)) {
        dbr_free(copier);
        return NULL;
    }
    return copier;
}

/* NULL: its replica leads no longer. */
static struct dbr_group *group_of(const struct dbr_core *core,
                                  const struct dbr_copier *copier)
{
    struct dbr_group *group = dbr_groups_find(core, copier->group);
    return group != NULL && dbr_group_server(group) == copier->replica &&
                   dbr_group_leads(group)
               ? group
               : NULL;
}

static bool knows_own(const struct dbr_copier *copier, const struct dbr_group *group)
{
    const struct dbr_access *access = dbr_group_access(group);
    return copier->own_rows != NULL && access->is_current &&
           copier->own.copied >= access->copied;
}

/* ---- The copy: read our rows, read those of group 0, commit the difference --------- */

/* A copier stays while one of its steps is on its way. */
static struct dbr_copier *end_step(struct dbr_core *core, const struct dbr_operation *op,
                                   bool is_done, dbr_time now)
{
    struct dbr_copier *copier = find(core, op->id);
    dbr_assert(copier != NULL && copier->is_copying);
    copier->is_copying = false;
    copier->again_at = is_done ? now : dbr_time_add(now, AGAIN_MS);
    return copier;
}

static void own_read(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(reply);
    struct dbr_copy own;
    bool is_good = rows != NULL && dbr_copy_read(&own, rows);
    struct dbr_copier *copier = end_step(core, op, is_good, now);
    struct dbr_group *group = group_of(core, copier);
    if (!is_good || group == NULL) {
        dbr_sql_reply_destroy(reply);
        return;
    }
    dbr_sql_reply_destroy(copier->own_rows);
    copier->own_rows = reply;
    copier->own = own;
    copier->has_added = false;
    dbr_group_members_changed(group, now);
    step(core, copier, now);
}

static void committed(struct dbr_core *core, const struct dbr_operation *op,
                      struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_copier *copier =
        end_step(core, op, reply != NULL && reply->status == 0, now);
    if (reply != NULL && reply->status != 0 && group_of(core, copier) != NULL) {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, "groups",
                "group %u could not copy the roles, and tries again: %s", copier->group,
                reply->detail);
    }
    bool is_done = reply != NULL && reply->status == 0;
    dbr_sql_reply_destroy(reply);
    copier->at = is_done ? copier->next : (struct position){0};
    if (is_done && copier->has_added) {
        copier->own.copied = copier->at.copied;
    } else {
        dbr_sql_reply_destroy(copier->own_rows);
        copier->own_rows = NULL;
    }
    step(core, copier, now);
}

static void commit(struct dbr_core *core, struct dbr_copier *copier,
                   struct dbr_group *group, const struct dbr_copy *source, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    struct dbr_sql_transaction t;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_assert(!copier->is_copying && copier->own_rows != NULL);
    dbr_assert(source->copied > copier->own.copied);
    copier->next.copied = source->copied;
    copier->is_copying =
        op != NULL &&
        (copier->has_added
             ? dbr_copy_additions(&t, &arena, &copier->own, source)
             : dbr_copy_difference(&t, &arena, copier->group, &copier->own, source)) &&
        dbr_sql_exec(dbr_group_sql(group), op->token, t.ns, t.statements, t.n_statements,
                     t.expect, DBR_SQL_OF_NODE,
                     dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), now) == 0;
    dbr_arena_finish(&arena);
    if (copier->is_copying) {
        op->id = copier->replica;
        op->answered = committed;
    } else {
        dbr_operation_destroy(core, op);
    }
}

static bool has_assignment(const struct dbr_copy *copy, uint64_t replica)
{
    for (size_t i = 0; i < copy->n_assignments; i++) {
        if (copy->assignments[i].number == replica) {
            return true;
        }
    }
    return false;
}

/* A group that is not open can begin again with other replicas. The earlier ones must not
 * copy anything then, or two logs would serve one namespace. */
static void source_read(struct dbr_core *core, const struct dbr_operation *op,
                        struct dbr_sql_reply *reply, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(reply);
    struct dbr_copier *copier = end_step(core, op, false, now);
    struct dbr_group *group = group_of(core, copier);
    struct dbr_copy source;
    if (group != NULL && rows != NULL && dbr_copy_read(&source, rows) &&
        source.copied > copier->own.copied &&
        (copier->own.is_open || has_assignment(&source, copier->replica))) {
        commit(core, copier, group, &source, now);
    }
    dbr_sql_reply_destroy(reply);
}

/* A move has rows that depend on the assignments of other groups, which no journal
 * has. */
static void news_read(struct dbr_core *core, const struct dbr_operation *op,
                      struct dbr_sql_reply *reply, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(reply);
    struct dbr_copy news;
    bool is_good = rows != NULL && dbr_copy_read(&news, rows);
    bool is_new = !is_good || news.copied > find(core, op->id)->own.copied;
    struct dbr_copier *copier = end_step(core, op, is_new, now);
    struct dbr_group *group = group_of(core, copier);
    copier->next.journal = is_good ? news.journal : 0;
    if (is_new && is_good && group != NULL && !dbr_group_access(group)->has_moves &&
        dbr_copy_lacks_only(&copier->own, &news)) {
        copier->has_added = true;
        commit(core, copier, group, &news, now);
    } else if (is_new) {
        copier->needs_all = copier->is_wanted = true;
        step(core, copier, now);
    }
    dbr_sql_reply_destroy(reply);
}

/* With many namespaces, a new one or a grant must not cost a comparison of all. */
static bool asks_for_news(const struct dbr_core *core, const struct dbr_copier *copier)
{
    return !copier->needs_all && dbr_access_is_large(core->access);
}

static void ask_source(struct dbr_core *core, struct dbr_copier *copier,
                       dbr_time deadline, dbr_time now)
{
    bool is_news = asks_for_news(core, copier);
    const debros_value params[] = {
        dbr_sql_integer(copier->at.copied == copier->own.copied ? copier->at.journal : 0),
        dbr_sql_integer(copier->group)};
    const struct dbr_sql_read read = {
        .statement = is_news ? (debros_statement){dbr_copy_news_query, params, 2}
                             : (debros_statement){dbr_copy_source_query, &params[1], 1}};
    dbr_assert(is_news || !copier->has_added);
    copier->next.journal = copier->needs_all ? copier->next.journal : 0;
    copier->is_wanted = copier->needs_all = false;
    copier->is_copying = dbr_question_ask(core, read, copier->replica, deadline,
                                          is_news ? news_read : source_read, now);
}

static void step(struct dbr_core *core, struct dbr_copier *copier, dbr_time now)
{
    struct dbr_group *group = group_of(core, copier);
    const struct dbr_directory_group *row =
        dbr_directory_find(&core->directory->table, copier->group);
    dbr_time deadline = dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS);
    if (group == NULL || copier->is_copying || copier->again_at > now ||
        core->is_stopping) {
        return;
    }
    if (!knows_own(copier, group) ||
        (copier->has_added && !asks_for_news(core, copier))) {
        const struct dbr_sql_read read = {.statement.sql = dbr_copy_own_query};
        copier->is_copying = dbr_question_ask_replica(
            core, dbr_group_sql(group), read, copier->replica, deadline, own_read, now);
    } else if (row != NULL && row->is_away) {
        copier->is_wanted = false; /* its report comes first */
        copier->at = copier->next = (struct position){0};
    } else if (copier->is_wanted || (row != NULL && row->changed > copier->own.copied)) {
        ask_source(core, copier, deadline, now);
    }
}

/* ---- Reports ----------------------------------------------------------------------- */

static void reported(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_copier *copier = find(core, op->id);
    dbr_assert(copier != NULL && copier->is_reporting);
    copier->is_reporting = false;
    copier->voted = reply != NULL && reply->status == 0 ? copier->voted : 0;
    if (reply != NULL && (reply->status == 0 || reply->status == DEBROS_ECONFLICT)) {
        copier->is_wanted = true;
        step(core, copier, now);
    }
    dbr_sql_reply_destroy(reply);
}

/* The other voters have checked their snapshots. The leader's copy counts too. */
static bool is_whole(const struct dbr_group *group)
{
    struct dbr_replica_status status;
    dbr_group_replica_status(group, &status);
    return status.damage->ns[0] == '\0';
}

/* All assignments that can be reached vote, and they are a majority. */
static bool may_open(const struct dbr_core *core, const struct dbr_copy *own,
                     const struct dbr_consensus_status *status)
{
    size_t n_wanted = 0;
    size_t n_voters = 0;
    for (size_t i = 0; i < own->n_assignments; i++) {
        const struct dbr_assignment *assignment = &own->assignments[i];
        const struct dbr_server *server = dbr_group_find(status, assignment->number);
        if (assignment->state == DBR_ASSIGNMENT_LEAVING) {
            continue;
        }
        n_wanted++;
        if (server != NULL && server->role == DBR_SERVER_VOTER) {
            n_voters++;
        } else if (dbr_swarm_is_connected(core->swarm, &assignment->peer)) {
            return false;
        }
    }
    return 2 * n_voters > n_wanted;
}

/* The highest number up to which all assignments that stay vote. */
static uint64_t find_voted(const struct dbr_copy *own,
                           const struct dbr_consensus_status *status)
{
    uint64_t lacking = UINT64_MAX;
    uint64_t voted = 0;
    for (size_t i = 0; i < own->n_assignments; i++) {
        const struct dbr_assignment *assignment = &own->assignments[i];
        const struct dbr_server *server = dbr_group_find(status, assignment->number);
        if (assignment->state != DBR_ASSIGNMENT_LEAVING && assignment->number < lacking &&
            (server == NULL || server->role != DBR_SERVER_VOTER)) {
            lacking = assignment->number;
        }
    }
    for (size_t i = 0; i < own->n_assignments; i++) {
        const struct dbr_assignment *assignment = &own->assignments[i];
        if (assignment->state != DBR_ASSIGNMENT_LEAVING && assignment->number < lacking &&
            assignment->number > voted) {
            voted = assignment->number;
        }
    }
    return voted;
}

/* It fails if group 0 has changed the assignments since this copy. */
static void report(struct dbr_core *core, struct dbr_copier *copier,
                   const struct dbr_group *group, dbr_time now)
{
    const struct dbr_copy *own = &copier->own;
    const struct dbr_directory_group *row =
        dbr_directory_find(&core->directory->table, copier->group);
    struct dbr_consensus_status status;
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_group_raft_status(group, &status);
    if (copier->is_reporting || status.changing) {
        return;
    }
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_groups_begin(&commands, copier->group, own->copied);
    if (!own->is_open && (row == NULL || !row->is_ready) && is_whole(group) &&
        may_open(core, own, &status)) {
        dbr_groups_open(&commands, copier->group);
    }
    for (size_t i = 0; i < own->n_assignments && commands.n < DBR_COMMANDS_MAX; i++) {
        const struct dbr_assignment *assignment = &own->assignments[i];
        if (assignment->state == DBR_ASSIGNMENT_LEAVING &&
            dbr_group_find(&status, assignment->number) == NULL) {
            dbr_groups_set_assignment(&commands, assignment->number, DBR_ASSIGNMENT_LEFT);
        }
    }
    bool has_news = commands.n > 1;
    uint64_t voted = find_voted(own, &status);
    if (!has_news) { /* no assignment changes, so no copy must */
        dbr_commands_init(&commands, &arena);
    }
    if (row != NULL && voted > row->voted && voted > copier->voted &&
        (has_news || own->is_open || row->is_ready)) {
        dbr_placement_voted(&commands, copier->group, voted);
        copier->voted = voted;
    }
    if (commands.n > 0) {
        copier->is_reporting =
            dbr_question_propose(core, &commands, copier->replica, reported, now);
        copier->voted = copier->is_reporting ? copier->voted : 0;
    }
    dbr_arena_finish(&arena);
}

/* ---- In ---------------------------------------------------------------------------- */

/* A new group has no index. The target of a move has those of its source. */
static bool may_copy_before_open(struct dbr_core *core,
                                 const struct dbr_directory_group *row,
                                 const struct dbr_peer_id *peer, dbr_time now)
{
    if (row == NULL || !row->is_seeded) {
        return row != NULL && !row->is_open;
    }
    const struct dbr_ns_move *move = dbr_move_list_find(core, row->id);
    struct dbr_group *source = move != NULL ? dbr_groups_find(core, move->source) : NULL;
    return source != NULL && dbr_group_has_replica(source) &&
           dbr_group_may_copy_to(source, peer, now);
}

void dbr_copies_fill_assignments(struct dbr_core *core, struct dbr_group *group,
                                 dbr_time now)
{
    struct dbr_group_assignment assignments[DBR_COPY_ASSIGNMENTS_MAX];
    struct dbr_copier *copier = copier_of(core, group);
    if (copier == NULL) {
        return;
    }
    step(core, copier, now);
    if (!knows_own(copier, group) || copier->own.copied == 0) {
        return;
    }
    const struct dbr_directory_group *row =
        dbr_directory_find(&core->directory->table, copier->group);
    bool is_current = row != NULL && row->is_open && row->changed >= copier->own.copied;
    for (size_t i = 0; i < copier->own.n_assignments; i++) {
        const struct dbr_assignment *assignment = &copier->own.assignments[i];
        assignments[i] = (struct dbr_group_assignment){
            .number = assignment->number,
            .peer = assignment->peer,
            .is_leaving = assignment->state == DBR_ASSIGNMENT_LEAVING,
            .may_copy = !copier->own.is_open &&
                        may_copy_before_open(core, row, &assignment->peer, now),
            .should_lead = is_current && row->leader == assignment->number};
    }
    report(core, copier, group, now);
    dbr_group_fill_assignments(group, assignments, copier->own.n_assignments, now);
}

void dbr_copies_pumped(struct dbr_core *core, struct dbr_group *group, dbr_time now)
{
    if (!dbr_siblings_has_request(dbr_group_sql_view(group))) {
        return;
    }
    dbr_siblings_forget_request(dbr_group_sql(group));
    struct dbr_copier *copier = copier_of(core, group);
    if (copier != NULL) {
        copier->is_wanted = true;
        step(core, copier, now);
    }
}

void dbr_copies_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_copier *copier = NULL;
    struct dbr_copier *tmp = NULL;
    HASH_ITER(hh, core->directory->copiers, copier, tmp)
    {
        if (!copier->is_copying && !copier->is_reporting &&
            group_of(core, copier) == NULL) {
            destroy(core, copier);
        }
    }
    DBR_FOREACH_GROUP(group, core)
    {
        copier = copier_of(core, group);
        if (copier != NULL) {
            step(core, copier, now);
        }
    }
}
