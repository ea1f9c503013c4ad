/* The feature level of the cluster (command/feature_gates.h). The version of a member,
 * which it sends in identify, says which level it supports. A row of _system says which
 * level is in use. The leader raises the level when all members with a replica support a
 * higher one. After that, a member with an older program gets no replica.
 *
 * Each group has its own level. Group 0 also waits for the members with a replica of
 * another group, and no group goes above group 0. So a member that supports the level of
 * group 0 can take a replica of any group. */
#include "group/versions/feature_level.h"

#include "cluster/commands.h"
#include "command/feature_gates.h"
#include "consensus/consensus.h"
#include "group/disk.h"
#include "group/internal.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define TELL_MS    3600000     /* between two warnings about an old program */
#define IN_LOG_MAX (16U << 20) /* bytes of a change that is not staged */

const char *dbr_feature_level_agent(const struct dbr_group *group,
                                    const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    if (dbr_peer_id_equal(peer, &group->config.self)) {
        return group->config.agent != NULL ? group->config.agent : "";
    }
    if (!dbr_swarm_peer_info(group->config.swarm, peer, &info) || !info.connected ||
        info.agent == NULL || info.agent[0] == '\0') {
        return NULL;
    }
    return info.agent;
}

bool dbr_feature_level_is_supported(struct dbr_group *group,
                                    const struct dbr_peer_id *peer, dbr_time now)
{
    const char *agent = dbr_feature_level_agent(group, peer);
    bool is_supported = dbr_agent_supports(agent, group->feature_level.used);
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (agent != NULL && !is_supported && group->feature_level.told_at <= now) {
        group->feature_level.told_at = dbr_time_add(now, TELL_MS);
        dbr_log_peer(
            group->config.logger, DEBROS_LOG_WARN, "cluster", dbr_peer_id_text(peer, id),
            "%s gets no replica: its libdebros is too old for the entries of this "
            "cluster; it needs " DBR_FEATURE_VERSION " or later",
            id);
    }
    return is_supported;
}

static uint32_t known_by_all(const struct dbr_group *group,
                             const struct dbr_consensus_status *status)
{
    const struct dbr_group_commons *commons = group->config.commons;
    uint32_t all = group->config.id != 0              ? commons->level_of_cluster
                   : group->config.access->has_groups ? commons->level_of_members
                                                      : DBR_FEATURE_KNOWN;
    all = dbr_level_common(all, DBR_FEATURE_KNOWN);
    for (size_t i = 0; i < status->n_servers; i++) {
        struct dbr_peer_id peer;
        const char *address = status->servers[i].address;
        if (dbr_peer_id_parse(&peer, address, strlen(address)) != 0) {
            return DBR_FEATURE_FIRST;
        }
        all =
            dbr_level_common(all, dbr_agent_level(dbr_feature_level_agent(group, &peer)));
    }
    return all;
}

/* With DBR_FEATURE_PAGES, each database travels once, and takes no write before that. So
 * the cluster stays with statements until the largest one fits. It goes to the WAL, and
 * to the log too unless it is staged. */
static bool has_room_for_pages(struct dbr_group *group,
                               const struct dbr_consensus_status *status,
                               uint32_t feature_level, dbr_time now)
{
    struct dbr_room_refusal refusal;
    uint64_t size = group->disk.measured.unpaged;
    uint64_t in_log =
        dbr_level_stages_changes(feature_level) && size > IN_LOG_MAX ? IN_LOG_MAX : size;
    for (size_t i = 0; i < status->n_servers; i++) {
        uint64_t id = status->servers[i].id;
        if (id != group->server && status->servers[i].role == DBR_SERVER_VOTER &&
            dbr_consensus_match_index(group->consensus, id) == 0) {
            return false; /* it has not told its room yet */
        }
    }
    if (dbr_sql_has_room(group->sql, &refusal, size + in_log + size / 32)) {
        return true;
    }
    if (refusal.outlook == DBR_ROOM_LACKS && group->feature_level.room_told_at <= now) {
        group->feature_level.room_told_at = dbr_time_add(now, TELL_MS);
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
                "the cluster goes on with the format of version 0.4, because the update "
                "of its largest database does not fit: %s",
                refusal.why);
    }
    return false;
}

void dbr_feature_level_raise(struct dbr_group *group,
                             const struct dbr_consensus_status *status, dbr_time now)
{
    uint32_t feature_level = known_by_all(group, status);
    if (dbr_level_replicates_pages(feature_level) &&
        !dbr_level_replicates_pages(group->feature_level.used) &&
        !has_room_for_pages(group, status, feature_level, now)) {
        feature_level = DBR_LEVEL_BEFORE_PAGES;
    }
    if (group->feature_level.is_raising ||
        dbr_level_includes(group->feature_level.used, feature_level)) {
        return;
    }
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_commands_feature_level(&commands, feature_level);
    int err =
        commands.failed
            ? DEBROS_ENOMEM
            : dbr_sql_exec(group->sql, DBR_TOKEN_FEATURE_LEVEL, DBR_SQL_SYSTEM_NAMESPACE,
                           commands.statements, commands.n, commands.expect,
                           DBR_SQL_OF_NODE, dbr_time_add(now, DBR_GROUP_TIMEOUT_MS), now);
    dbr_arena_finish(&arena);
    group->feature_level.is_raising = err == 0;
}

void dbr_feature_level_set(struct dbr_group *group, uint32_t feature_level)
{
    group->feature_level.used = feature_level;
    dbr_sql_set_feature_level(group->sql, feature_level);
}
