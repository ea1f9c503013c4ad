/* The addresses of this node: it tells them to others and stores them in the members'
 * table. */
#include "membership/advertised.h"

#include "base/failpoint.h"
#include "cluster/commands.h"
#include "cluster/members/duplicate_identity.h"
#include "cluster/members/members.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/status.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define RETRY_MS 2000 /* wait after a failed attempt */

size_t dbr_advertised_addrs(const struct dbr_core *core, struct dbr_multiaddr *out,
                            size_t max)
{
    size_t n = dbr_swarm_own_addrs(core->swarm, out, max);
    for (size_t i = 0; i < n; i++) {
        dbr_multiaddr_set_peer(&out[i], &core->self);
    }
    return n;
}

static bool is_announced(const struct dbr_member *me, const struct dbr_multiaddr *addrs,
                         size_t n)
{
    if (me->n_addrs != n) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (!dbr_multiaddr_equal(&me->addrs[i], &addrs[i])) {
            return false;
        }
    }
    return true;
}

/* Another node with the same key may overwrite them. */
static void look_for_duplicate(struct dbr_core *core, const struct dbr_member *me,
                          dbr_time now)
{
    char self[DBR_PEER_ID_TEXT_SIZE];
    char place[DBR_MULTIADDR_TEXT_SIZE];
    if (dbr_duplicate_look(&core->advertised->duplicate, me->addrs, me->n_addrs, now)) {
        dbr_log(core->config.logger, DEBROS_LOG_ERROR, "cluster",
                "another process runs with the key of this node, %s, at %s: stop the one "
                "whose folder is a copy, and let it join with a new folder",
                dbr_peer_id_text(&core->self, self),
                dbr_multiaddr_text(&core->advertised->duplicate.addr, place));
    }
}

static bool has_url(const struct dbr_member *me, const char *url)
{
    return strcmp(me->http_url != NULL ? me->http_url : "", url) == 0;
}

static void announce(struct dbr_core *core, dbr_time now)
{
    DBR_FAILPOINT("core.advertised.announce");
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    size_t n = dbr_advertised_addrs(core, addrs, DBR_MEMBER_ADDRS);
    const struct dbr_member *me =
        dbr_members_find(&core->membership->members, &core->self);
    core->advertised->announce_at = DBR_TIME_NEVER;
    if (me == NULL) {
        return;
    }
    if (n > 0) {
        dbr_duplicate_tell(&core->advertised->duplicate, addrs, n);
        look_for_duplicate(core, me, now);
    }
    /* A node without an address keeps the last ones. It runs only for a command then,
     * which may lack its flags: so it keeps its names too. */
    bool keeps = n == 0 && me->n_addrs > 0;
    const struct dbr_multiaddr *wanted = n > 0 ? addrs : me->addrs;
    n = n > 0 ? n : me->n_addrs;
    struct dbr_member_marks marks = {
        .voters = core->config.voters,
        .reach = core->advertised->reach.told,
        .lacks_room = core->advertised->lacks_room,
        .has_slow_disk = core->advertised->has_slow_disk,
        .max_namespaces = core->advertised->max_namespaces};
    dbr_name_copy(marks.name, dbr_bytes_str(keeps ? me->marks.name : core->config.name));
    dbr_name_copy(marks.zone, dbr_bytes_str(keeps ? me->marks.zone : core->config.zone));
    if (is_announced(me, wanted, n) && has_url(me, core->config.http_url) &&
        strcmp(me->marks.name, marks.name) == 0 &&
        strcmp(me->marks.zone, marks.zone) == 0 &&
        me->marks.voters == marks.voters && me->marks.reach == marks.reach &&
        me->marks.lacks_room == marks.lacks_room &&
        me->marks.has_slow_disk == marks.has_slow_disk &&
        me->marks.max_namespaces == marks.max_namespaces) {
        return;
    }
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_ANNOUNCE, DBR_TIME_NEVER);
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_commands_announce(&commands, &core->self, wanted, n, core->config.http_url,
                          marks);
    int err = dbr_operation_propose(core, op, &commands, now);
    dbr_arena_finish(&arena);
    core->advertised->is_announcing = err == 0;
    if (err != 0) {
        core->advertised->announce_at = dbr_time_add(now, RETRY_MS);
    }
}

void dbr_advertised_announced(struct dbr_core *core, int status, dbr_time now)
{
    core->advertised->is_announcing = false;
    if (status != 0) {
        core->advertised->announce_at = dbr_time_add(now, RETRY_MS);
    } else if (!dbr_group_has_replica(core->group)) {
        core->membership->look_at = dbr_time_min(core->membership->look_at, now);
    }
}

dbr_time dbr_advertised_deadline(const struct dbr_core *core)
{
    const struct dbr_advertised_addrs *own = core->advertised;
    if (!core->membership->is_known) {
        return DBR_TIME_NEVER;
    }
    return dbr_time_min(own->is_announcing ? DBR_TIME_NEVER : own->announce_at,
                        dbr_reach_deadline(&own->reach, core));
}

void dbr_advertised_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_advertised_addrs *own = core->advertised;
    if (!core->membership->is_known) {
        return;
    }
    if (dbr_reach_deadline(&own->reach, core) <= now &&
        dbr_reach_look(&own->reach, core, now)) {
        own->announce_at = now;
    }
    if (!own->is_announcing && own->announce_at <= now) {
        announce(core, now);
    }
}
