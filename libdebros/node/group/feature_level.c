/* The feature level of the cluster (command/types.h). The version of a member, which it
 * sends in identify, says which level it supports. A row of _system says which level is
 * in use. The leader raises the level when all members with a replica support a higher
 * one. After that, a member with an older program gets no replica.
 *
 * Each group has its own level. Group 0 also waits for the members with a replica of
 * another group, and no group goes above group 0. So a member that supports the level of
 * group 0 can take a replica of any group. */
#include "group/feature_level.h"

#include "cluster/commands.h"
#include "command/types.h"
#include "consensus/consensus.h"
#include "group/disk.h"
#include "group/internal.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define VERSION_MAX 10000
#define TELL_MS     3600000 /* between two warnings about an old program */
#define IN_LOG_MAX  (16U << 20) /* bytes of a change that is not staged */

static const struct {
    unsigned major;
    unsigned minor;
    uint32_t feature_level;
} versions[] = {{0, 2, DBR_FEATURE_DATES},   {0, 3, DBR_FEATURE_CLOCK},
                {0, 4, DBR_FEATURE_SCRIPTS}, {0, 6, DBR_FEATURE_PAGES},
                {0, 7, DBR_FEATURE_ROLES},   {0, 8, DBR_FEATURE_GRANT_TTL},
                {0, 9, DBR_FEATURE_STAGED}};

/* The number at *text, which moves behind it and the character that follows. */
static unsigned take_number(const char **text)
{
    unsigned number = 0;
    while (**text >= '0' && **text <= '9' && number < VERSION_MAX) {
        number = 10 * number + (unsigned)(*(*text)++ - '0');
    }
    *text += **text != '\0';
    return number;
}

/* Of "debros/MAJOR.MINOR.PATCH". */
static uint32_t known_by(const char *agent)
{
    static const char name[] = "debros/";
    uint32_t feature_level = DBR_FEATURE_FIRST;
    if (agent == NULL || strncmp(agent, name, sizeof(name) - 1) != 0) {
        return feature_level;
    }
    const char *at = agent + sizeof(name) - 1;
    unsigned major = take_number(&at);
    unsigned minor = take_number(&at);
    for (size_t i = 0; i < DBR_COUNT(versions); i++) {
        if (major > versions[i].major ||
            (major == versions[i].major && minor >= versions[i].minor)) {
            feature_level = versions[i].feature_level;
        }
    }
    return feature_level;
}

/* False: it has not said yet what it knows. */
static bool find_known(const struct dbr_group *group, const struct dbr_peer_id *peer,
                       uint32_t *feature_level)
{
    struct dbr_peer_info info;
    if (dbr_peer_id_equal(peer, &group->config.self)) {
        *feature_level = known_by(group->config.agent);
        return true;
    }
    if (!dbr_swarm_peer_info(group->config.swarm, peer, &info) || !info.connected ||
        info.agent == NULL || info.agent[0] == '\0') {
        return false;
    }
    *feature_level = known_by(info.agent);
    return true;
}

bool dbr_feature_level_peer_runs(const struct dbr_group *group,
                                 const struct dbr_peer_id *peer,
                                 const unsigned version[3])
{
    struct dbr_peer_info info = {.agent = group->config.agent};
    if (!dbr_feature_level_peer_knows(group, peer, DBR_FEATURE_DATES)) {
        return false;
    }
    if (!dbr_peer_id_equal(peer, &group->config.self)) {
        (void)dbr_swarm_peer_info(group->config.swarm, peer, &info);
    }
    const char *at = info.agent + strlen("debros/");
    for (size_t i = 0; i < 3; i++) {
        unsigned number = take_number(&at);
        if (number != version[i]) {
            return number > version[i];
        }
    }
    return true;
}

bool dbr_feature_level_peer_knows(const struct dbr_group *group,
                                  const struct dbr_peer_id *peer, uint32_t feature_level)
{
    uint32_t known = 0;
    return find_known(group, peer, &known) && known >= feature_level;
}

bool dbr_feature_level_is_supported(struct dbr_group *group,
                                    const struct dbr_peer_id *peer, dbr_time now)
{
    uint32_t feature_level = 0;
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (!find_known(group, peer, &feature_level)) {
        return false;
    }
    if (feature_level < group->feature_level.used &&
        group->feature_level.told_at <= now) {
        group->feature_level.told_at = dbr_time_add(now, TELL_MS);
        dbr_log_peer(
            group->config.logger, DEBROS_LOG_WARN, "cluster", dbr_peer_id_text(peer, id),
            "%s gets no replica: its libdebros is too old for the entries of this "
            "cluster; it needs " DBR_FEATURE_VERSION " or later",
            id);
    }
    return feature_level >= group->feature_level.used;
}

static uint32_t known_by_all(const struct dbr_group *group,
                             const struct dbr_consensus_status *status)
{
    const struct dbr_group_commons *commons = group->config.commons;
    uint32_t all = group->config.id != 0              ? commons->level_of_cluster
                   : group->config.access->has_groups ? commons->level_of_members
                                                      : DBR_FEATURE_KNOWN;
    all = all < DBR_FEATURE_KNOWN ? all : DBR_FEATURE_KNOWN;
    for (size_t i = 0; i < status->n_servers; i++) {
        struct dbr_peer_id peer;
        uint32_t feature_level = 0;
        const char *address = status->servers[i].address;
        if (dbr_peer_id_parse(&peer, address, strlen(address)) != 0 ||
            !find_known(group, &peer, &feature_level)) {
            return DBR_FEATURE_FIRST;
        }
        all = feature_level < all ? feature_level : all;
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
        feature_level >= DBR_FEATURE_STAGED && size > IN_LOG_MAX ? IN_LOG_MAX : size;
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
    if (feature_level >= DBR_FEATURE_PAGES &&
        group->feature_level.used < DBR_FEATURE_PAGES &&
        !has_room_for_pages(group, status, feature_level, now)) {
        feature_level = DBR_FEATURE_SCRIPTS;
    }
    if (group->feature_level.is_raising || feature_level <= group->feature_level.used) {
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
