#include "group/versions/sqlite_builds.h"

#include <stdio.h>
#include <string.h>

#include "consensus/consensus.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/versions/feature_level.h"
#include "group/versions/old_replicas.h"
#include "group/voters.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define PART_MAX     1000u  /* largest part of a version number */
#define LAG_MAX      100u   /* entries that the next leader may lack */
#define HAND_OVER_MS 10000u /* between two tries */
#define TELL_MS      3600000 /* between two warnings */
#define UNREADABLE   " schema/unreadable"

/* Returns the text after " NAME/" in an agent string; NULL: none. */
static const char *find_word(const char *agent, const char *name)
{
    const char *at = agent == NULL ? NULL : strstr(agent, name);
    return at == NULL ? NULL : at + strlen(name);
}

/* 3040001 for "3.40.1"; 0: it is not a version. */
static uint32_t read_version(const char *text)
{
    uint32_t version = 0;
    for (int part = 0; part < 3; part++) {
        uint32_t number = 0;
        while (*text >= '0' && *text <= '9' && number < PART_MAX) {
            number = 10 * number + (uint32_t)(*text++ - '0');
        }
        if (number >= PART_MAX || (part < 2 && *text++ != '.')) {
            return 0;
        }
        version = 1000 * version + number;
    }
    return version;
}

uint32_t dbr_sqlite_version_of(const char *agent)
{
    const char *text = find_word(agent, " sqlite/");
    return text == NULL ? 0 : read_version(text);
}

struct comparison {
    struct dbr_sql_builds builds;
    const char *math; /* of the first member */
};

/* False: the member has not reported it. */
static bool compare(struct comparison *c, const char *agent)
{
    const char *math = find_word(agent, " math/");
    uint32_t version = dbr_sqlite_version_of(agent);
    if (version == 0 || math == NULL) {
        return false;
    }
    struct dbr_sql_builds *b = &c->builds;
    b->oldest = b->oldest == 0 || version < b->oldest ? version : b->oldest;
    b->newest = version > b->newest ? version : b->newest;
    c->math = c->math == NULL ? math : c->math;
    size_t len = strcspn(c->math, " ");
    b->math_differs =
        b->math_differs || strcspn(math, " ") != len || memcmp(c->math, math, len) != 0;
    return true;
}

void dbr_sqlite_builds(const struct dbr_group *group, struct dbr_sql_builds *out,
                       uint32_t *n_silent)
{
    struct comparison all = {.math = NULL};
    struct dbr_consensus_status status;
    *n_silent = 0;
    dbr_consensus_status(group->consensus, &status);
    bool tells = compare(&all, group->config.agent);
    for (size_t i = 0; tells && i < status.n_servers; i++) {
        const char *address = status.servers[i].address;
        struct dbr_peer_info info = {0};
        struct dbr_peer_id peer;
        if (status.servers[i].id != group->server &&
            dbr_peer_id_parse(&peer, address, strlen(address)) == 0 &&
            dbr_swarm_peer_info(group->config.swarm, &peer, &info) &&
            info.agent != NULL && info.agent[0] != '\0') {
            *n_silent += !compare(&all, info.agent);
        }
    }
    *out = all.builds;
    out->has_old_replica = dbr_group_has_old_replica(group, &status);
}

/* The voter with the oldest SQLite that holds nearly all of the log; 0: there is none.
 * Its SQLite is older than ours, or newer if ours cannot read a schema. */
static uint64_t find_next(struct dbr_group *group,
                          const struct dbr_consensus_status *status)
{
    uint32_t ours = dbr_sqlite_version_of(group->config.agent);
    bool is_too_old = group->applier.unreadable.n > 0;
    uint32_t above = is_too_old ? ours : 0;
    uint32_t oldest = is_too_old ? UINT32_MAX : ours;
    uint64_t found = 0;
    for (size_t i = 0; i < status->n_servers; i++) {
        const struct dbr_server *server = &status->servers[i];
        struct dbr_peer_info info = {0};
        struct dbr_peer_id peer;
        uint32_t version = 0;
        if (server->id != group->server && dbr_quorum_may_lead(group, server) &&
            dbr_peer_id_parse(&peer, server->address, strlen(server->address)) == 0 &&
            dbr_swarm_peer_info(group->config.swarm, &peer, &info) && info.connected) {
            version = dbr_sqlite_version_of(info.agent);
        }
        uint64_t match = dbr_consensus_match_index(group->consensus, server->id);
        struct dbr_disk_room room = dbr_consensus_room_of(group->consensus, server->id);
        /* Its first answer tells its room. Without room, it would hand back. */
        bool stays = match != 0 && !dbr_disk_room_is_filled(&room);
        if (version > above && version < oldest && (stays || is_too_old) &&
            match + LAG_MAX >= status->last_index &&
            !dbr_repair_is_worse(group, server->id)) {
            oldest = version;
            found = server->id;
        }
    }
    return found;
}

void dbr_sqlite_builds_look(struct dbr_group *group)
{
    struct dbr_sql_builds builds;
    uint32_t n_silent = 0;
    if (group->consensus == NULL) {
        return;
    }
    dbr_sqlite_builds(group, &builds, &n_silent);
    dbr_sql_set_builds(group->sql, &builds);
}

void dbr_sqlite_builds_set_unreadable(struct dbr_group *group,
                                      const struct dbr_unreadable_schemas *unreadable,
                                      dbr_time now)
{
    char agent[DBR_SWARM_AGENT_MAX + 1];
    const char *ours = group->config.agent;
    bool was_unreadable = group->applier.unreadable.n > 0;
    group->applier.unreadable = *unreadable;
    if (was_unreadable == (unreadable->n > 0)) {
        return;
    }
    uint32_t *n_groups = &group->config.commons->n_unreadable;
    *n_groups = was_unreadable ? *n_groups - 1 : *n_groups + 1;
    (void)snprintf(agent, sizeof(agent), "%.*s" UNREADABLE,
                   (int)strcspn(ours, " "), ours);
    dbr_swarm_set_agent(group->config.swarm, *n_groups == 0 ? ours : agent, now);
    if (!was_unreadable) {
        group->voters.hand_over_at = 0;
        group->voters.look_at = now;
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
                "this member's SQLite cannot read the schema of the namespace %s: %s",
                unreadable->ns, unreadable->why);
    }
}

void dbr_sqlite_builds_hand_over(struct dbr_group *group,
                                 const struct dbr_consensus_status *status, dbr_time now)
{
    if (!dbr_level_runs_only_on_leader(group->feature_level.used) ||
        group->voters.hand_over_at > now) {
        return;
    }
    uint64_t next = find_next(group, status);
    if (next != 0 && dbr_consensus_transfer(group->consensus, next, now) == 0) {
        group->voters.hand_over_at = dbr_time_add(now, HAND_OVER_MS);
        dbr_log(group->config.logger, DEBROS_LOG_INFO, "cluster",
                "another member leads from now on, for its SQLite is %s",
                group->applier.unreadable.n > 0 ? "newer" : "older");
    }
}

bool dbr_sqlite_builds_is_ours(const struct dbr_group *group,
                               const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(group->config.swarm, peer, &info) &&
           dbr_sqlite_version_of(info.agent) ==
               dbr_sqlite_version_of(group->config.agent);
}

bool dbr_sqlite_builds_cannot_read(const struct dbr_group *group, const char *address)
{
    struct dbr_peer_info info;
    struct dbr_peer_id peer;
    return dbr_peer_id_parse(&peer, address, strlen(address)) == 0 &&
           dbr_swarm_peer_info(group->config.swarm, &peer, &info) &&
           find_word(info.agent, UNREADABLE) != NULL;
}

bool dbr_group_may_copy_to(struct dbr_group *group, const struct dbr_peer_id *peer,
                           dbr_time now)
{
    struct dbr_consensus_status status;
    char id[DBR_PEER_ID_TEXT_SIZE];
    dbr_consensus_status(group->consensus, &status);
    if (!dbr_group_could_mislead(group, &status, peer)) {
        return true;
    }
    if (group->feature_level.told_at <= now) {
        group->feature_level.told_at = dbr_time_add(now, TELL_MS);
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, "cluster",
                     dbr_peer_id_text(peer, id),
                     "%s gets no replica: it could misread the indexes of another "
                     "SQLite; it needs 0.9.6 or later",
                     id);
    }
    return false;
}
