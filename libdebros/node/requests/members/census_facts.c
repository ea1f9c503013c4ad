#include "requests/members/census_facts.h"

#include <stdio.h>

#include "directory/group_health.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/replicas.h"
#include "group/status.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "multi/base58.h"
#include "requests/groups/group_survey.h"

struct facts {
    const struct dbr_core *core;
    struct dbr_arena *arena;
    bool failed; /* out of memory */
};

static void *make(struct facts *f, size_t n, size_t size)
{
    void *items = dbr_arena_calloc(f->arena, n + 1, size);
    f->failed = f->failed || items == NULL;
    return items;
}

static const char *copy(struct facts *f, const char *text)
{
    text = dbr_arena_strdup(f->arena, text);
    f->failed = f->failed || text == NULL;
    return text != NULL ? text : "";
}

static const char *id_of(struct facts *f, const struct dbr_peer_id *peer)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    return copy(f, dbr_peer_id_text(peer, id));
}

/* When the own replica of group 0 last heard a leader; else the start of the node. */
static dbr_time heard_at(const struct dbr_core *core)
{
    return dbr_group_leads(core->group) ? core->now
                                        : dbr_group_leader_heard_at(core->group);
}

/* The same for the tables, which a member without a replica gets from the leader. */
static dbr_time confirmed_at(const struct dbr_core *core)
{
    dbr_time fed_at = core->membership->is_fed ? core->now : core->membership->fed_until;
    return fed_at > heard_at(core) ? fed_at : heard_at(core);
}

static debros_survey head(struct facts *f, dbr_time at)
{
    char cluster[2 * DBR_CLUSTER_ID_SIZE + 1];
    at = dbr_time_min(at, f->core->now);
    dbr_hex_encode(cluster, dbr_core_cluster(f->core));
    return (debros_survey){.member = id_of(f, &f->core->self),
                           .cluster_id = copy(f, cluster),
                           .age_ms = f->core->now - at,
                           .is_older = at <= f->core->started};
}

/* ---- The report -------------------------------------------------------------------- */

static void report_log(debros_survey_group *out, struct facts *f,
                       const struct dbr_group *group, const char *self)
{
    struct dbr_consensus_status raft;
    struct dbr_replica_status status;
    dbr_group_raft_status(group, &raft);
    dbr_group_replica_status(group, &status);
    debros_survey_replica *rows = make(f, 1 + raft.n_servers, sizeof(*rows));
    if (rows == NULL) {
        return;
    }
    /* A standby remembers its leader for ever. */
    bool hears = dbr_time_add(dbr_group_leader_heard_at(group),
                              f->core->config.election_ms) >= f->core->now;
    const char *leader = hears ? copy(f, raft.leader_address) : "";
    *out = (debros_survey_group){.id = dbr_group_id(group),
                                 .leader = dbr_group_leads(group) ? self : leader,
                                 .replicas = rows,
                                 .n_replicas = 1};
    out->is_blocked = dbr_group_leads(group) &&
                      dbr_group_health_of_replica(f->core, group, f->core->now) ==
                          DBR_FAULT_NO_MAJORITY;
    rows[0] = (debros_survey_replica){
        .member = self,
        .number = out->id != 0 ? raft.id : 0,
        .state = "running",
        .role = dbr_group_survey_role(&raft, raft.id),
        .term = raft.last_term,
        .index = raft.last_index,
        .is_full =
            status.is_at_reserve || dbr_group_server_status(group, raft.id).is_full,
        .is_damaged = status.damage->n_pages > 0 || status.damage->n_differing > 0 ||
                      status.disk->lacks_log ||
                      (raft.n_divergences > 0 && !dbr_group_leads(group))};
    for (size_t i = 0; i < raft.n_servers; i++) {
        const struct dbr_server *server = &raft.servers[i];
        if (server->id != raft.id) {
            rows[out->n_replicas++] =
                (debros_survey_replica){.member = copy(f, server->address),
                                        .number = out->id != 0 ? server->id : 0,
                                        .role = dbr_group_survey_role(&raft, server->id)};
        }
    }
}

static void report_folder(debros_survey_group *out, struct facts *f,
                          const struct dbr_replica_info *info, const char *self)
{
    const struct dbr_group *group = dbr_groups_find(f->core, info->group);
    if (info->state == DBR_REPLICA_RUNNING && group != NULL) {
        report_log(out, f, group, self);
        return;
    }
    const debros_survey_replica row = {
        .member = self,
        .number = info->number,
        .state = info->state <= DBR_REPLICA_RUNNING ? "starting" : "stopped"};
    *out =
        (debros_survey_group){.id = info->group,
                              .leader = "",
                              .replicas = dbr_arena_memdup(f->arena, &row, sizeof(row)),
                              .n_replicas = 1};
    f->failed = f->failed || out->replicas == NULL;
}

const debros_survey *dbr_census_report(const struct dbr_core *core,
                                       struct dbr_arena *arena)
{
    struct facts f = {.core = core, .arena = arena};
    struct dbr_consensus_status raft;
    debros_survey report = head(&f, heard_at(core));
    size_t n = 0;
    while (dbr_replicas_at(core, n) != NULL) {
        n++;
    }
    debros_survey_member *self = make(&f, 1, sizeof(*self));
    debros_survey_group *groups = make(&f, 1 + n, sizeof(*groups));
    if (self == NULL || groups == NULL) {
        return NULL;
    }
    self->data_dir = copy(&f, core->config.data_dir != NULL ? core->config.data_dir : "");
    self->name = copy(&f, core->config.name != NULL ? core->config.name : "");
    report.members = self;
    report.n_members = 1;
    report.groups = groups;
    dbr_group_raft_status(core->group, &raft);
    if (raft.last_index > 0) {
        report_log(&groups[report.n_groups++], &f, core->group, report.member);
    }
    for (size_t i = 0; i < n; i++) {
        const struct dbr_replica_info *info = dbr_replicas_at(core, i);
        if (info->state != DBR_REPLICA_NONE && info->state != DBR_REPLICA_DELETING) {
            report_folder(&groups[report.n_groups++], &f, info, report.member);
        }
    }
    return f.failed ? NULL : dbr_arena_memdup(arena, &report, sizeof(report));
}

/* ---- The tables -------------------------------------------------------------------- */

static debros_survey_member describe(struct facts *f, const struct dbr_member *member,
                                     bool is_listed)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    const char **addrs = (const char **)make(f, member->n_addrs, sizeof(*addrs));
    for (size_t i = 0; addrs != NULL && i < member->n_addrs; i++) {
        addrs[i] = copy(f, dbr_multiaddr_text(&member->addrs[i], text));
    }
    return (debros_survey_member){.id = id_of(f, &member->peer),
                                  .name = copy(f, member->marks.name),
                                  .zone = copy(f, member->marks.zone),
                                  .state = "silent",
                                  .addrs = addrs,
                                  .n_addrs = member->n_addrs,
                                  .data_dir = "",
                                  .is_listed = is_listed};
}

static void add_unlisted(struct dbr_buf *out, struct facts *f, const char *id)
{
    const debros_survey known = {.members = (void *)out->data,
                                 .n_members = out->len / sizeof(*known.members)};
    struct dbr_member member = {0};
    if (dbr_census_member(&known, id) == NULL &&
        dbr_peer_id_parse(&member.peer, id, strlen(id)) == 0) {
        const debros_survey_member row = describe(f, &member, false);
        dbr_buf_add(out, &row, sizeof(row));
    }
}

/* Assignments outlast a removal and a recovery, and a log can be newer than the
 * tables. */
static void list_members(struct dbr_buf *out, struct facts *f)
{
    const struct dbr_members *members = &f->core->membership->members;
    const struct dbr_directory *table = &f->core->directory->table;
    struct dbr_consensus_status raft;
    for (size_t i = 0; i < members->n; i++) {
        if (!members->items[i].is_client) {
            const debros_survey_member row = describe(f, &members->items[i], true);
            dbr_buf_add(out, &row, sizeof(row));
        }
    }
    add_unlisted(out, f, id_of(f, &f->core->self));
    for (size_t i = 0; i < table->n_assignments; i++) {
        if (dbr_assignment_is_live(&table->assignments[i])) {
            add_unlisted(out, f, id_of(f, &table->assignments[i].peer));
        }
    }
    DBR_FOREACH_GROUP(group, f->core)
    {
        dbr_group_raft_status(group, &raft);
        bool counts = dbr_group_is_in_group(group);
        for (size_t i = 0; counts && i < raft.n_servers; i++) {
            add_unlisted(out, f, raft.servers[i].address);
        }
    }
}

static void count_namespace(debros_survey_group *group, struct facts *f, const char *name)
{
    char names[DBR_CENSUS_NAMES * 2 * DBR_SQL_MAX_NAME];
    if (group->n_namespaces++ < DBR_CENSUS_NAMES) {
        (void)snprintf(names, sizeof(names), "%s%s%s", group->names,
                       group->n_namespaces > 1 ? " " : "", name);
        group->names = copy(f, names);
    }
}

static void add_groups(struct dbr_census *c, struct facts *f)
{
    const struct dbr_directory *table = &f->core->directory->table;
    debros_survey_group *groups = make(f, 1 + table->n_groups, sizeof(*groups));
    if (groups == NULL) {
        return;
    }
    for (size_t i = 0; i <= table->n_groups; i++) {
        const struct dbr_directory_group first = {.is_open = true};
        const struct dbr_directory_group *row = i > 0 ? &table->groups[i - 1] : &first;
        groups[i] = (debros_survey_group){
            .id = row->id, .state = dbr_directory_state_name(row), .names = ""};
        dbr_census_add_group(c, &groups[i]);
    }
    for (const struct dbr_access_namespace *ns = f->core->access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        const struct dbr_directory_group *row = dbr_directory_find(table, ns->group);
        if (ns->created != 0 && (row != NULL || ns->group == 0)) {
            count_namespace(&groups[row != NULL ? 1 + (row - table->groups) : 0], f,
                            ns->name);
        }
    }
}

static void add_assignment(struct dbr_census *c, struct facts *f,
                           const struct dbr_assignment *assignment)
{
    const debros_survey_replica row = {
        .member = id_of(f, &assignment->peer),
        .number = assignment->number,
        .seat =
            assignment->group != 0 ? dbr_assignment_state_name(assignment->state) : "",
        .role = DEBROS_ROLE_FOLLOWER};
    dbr_census_add_assignment(c, assignment->group, row);
}

debros_survey_member *dbr_census_add_tables(struct dbr_census *c,
                                            const struct dbr_core *core,
                                            struct dbr_arena *arena)
{
    const struct dbr_directory *table = &core->directory->table;
    struct facts f = {.core = core, .arena = arena};
    struct dbr_buf list = {0};
    list_members(&list, &f);
    debros_survey_member *members =
        list.failed ? NULL : dbr_arena_memdup(arena, list.data, list.len);
    c->survey = head(&f, confirmed_at(core));
    c->survey.members = members;
    c->survey.n_members = list.len / sizeof(*members);
    dbr_buf_finish(&list);
    add_groups(c, &f);
    for (size_t i = 0; i < core->learner->n_voters; i++) {
        add_assignment(c, &f, &(struct dbr_assignment){.peer = core->learner->voters[i]});
    }
    for (size_t i = 0; i < table->n_assignments; i++) {
        if (dbr_assignment_is_live(&table->assignments[i])) {
            add_assignment(c, &f, &table->assignments[i]);
        }
    }
    return f.failed ? NULL : members;
}
