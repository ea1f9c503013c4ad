#include "membership/wall_clocks.h"

#include <inttypes.h>

#include "base/check.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/protocols.h"
#include "frame/wake.h"
#include "group/status.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

#define LOOK_MS   1000U
#define ANSWER_MS 2000U /* a later answer tells too little */
#define RETRY_MS  5000U
/* All ask the same few members, so the pause grows with the cluster. */
#define PAUSE_MS       60000U
#define PER_MEMBER_MS  500U
#define JUMP_MS        2000U
#define GAP_MS         60000U
#define CANDIDATES_MAX 64U /* the hubs: each member is connected with one */

static int64_t own_base(const struct dbr_core *core, dbr_time now)
{
    return core->wall_ms - (int64_t)now;
}

/* The monotonic clock may have jumped, and all readings rest on it. */
static bool has_gap(const struct dbr_core *core, dbr_time now)
{
    return now > dbr_time_add(core->clocks->look_at, GAP_MS);
}

static bool has_jumped(const struct dbr_core *core, dbr_time now)
{
    return has_gap(core, now) ||
           dbr_clocks_distance(own_base(core, now), core->clocks->own_base) > JUMP_MS;
}

/* ---- What the readings say --------------------------------------------------------- */

bool dbr_wall_clocks_agreed(int64_t *out, const struct dbr_core *core, dbr_time now)
{
    const struct dbr_wall_clocks *clocks = core->clocks;
    int64_t bases[DBR_CLOCKS_MAX] = {own_base(core, now)};
    size_t n = 1;
    for (size_t i = 0; i < clocks->n; i++) {
        if (clocks->peers[i].is_known && !has_gap(core, now)) {
            bases[n++] = clocks->peers[i].base;
        }
    }
    const int64_t *agreed = dbr_clocks_agreed(bases, n, clocks->n + 1 - n);
    *out = agreed != NULL ? *agreed : bases[0];
    return agreed != NULL;
}

static uint64_t seconds_of(int64_t ms)
{
    return ms > 0 ? (uint64_t)ms / 1000 : 0;
}

struct dbr_proven_time dbr_wall_clocks_prove(const struct dbr_core *core, dbr_time now)
{
    int64_t base = 0;
    struct dbr_proven_time time = {.own_s = seconds_of(core->wall_ms)};
    if (dbr_wall_clocks_agreed(&base, core, now)) {
        time.agreed_s = seconds_of(base + (int64_t)now);
    }
    if (dbr_group_leads(core->group) && !has_jumped(core, now)) {
        time.steady_s = seconds_of((int64_t)now - (int64_t)core->clocks->steady_since);
    }
    return time;
}

int64_t dbr_wall_clocks_best(const struct dbr_core *core, dbr_time now)
{
    int64_t base = 0;
    (void)dbr_wall_clocks_agreed(&base, core, now);
    return base + (int64_t)now;
}

/* ---- Questions and answers --------------------------------------------------------- */

static struct dbr_peer_clock *find(struct dbr_wall_clocks *clocks,
                                   const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < clocks->n; i++) {
        if (dbr_peer_id_equal(&clocks->peers[i].peer, peer)) {
            return &clocks->peers[i];
        }
    }
    return NULL;
}

/* If it fails, the question runs out of time. */
static void tell(struct dbr_core *core, uint64_t stream, dbr_time now)
{
    struct dbr_buf message = {0};
    dbr_clocks_encode(&message, core->wall_ms);
    if (!message.failed) {
        (void)dbr_swarm_send_buf(core->swarm, stream, &message, now);
    }
    dbr_buf_finish(&message);
}

static void end_question(struct dbr_core *core, struct dbr_peer_clock *clock,
                         dbr_time now)
{
    if (clock->stream != 0) {
        dbr_swarm_reset(core->swarm, clock->stream, now);
        clock->stream = 0;
    }
}

static void ask(struct dbr_core *core, struct dbr_peer_clock *clock, dbr_time now)
{
    uint64_t stream = 0;
    end_question(core, clock, now);
    clock->asked_at = now;
    clock->ask_at = dbr_time_add(now, RETRY_MS);
    if (dbr_swarm_open(core->swarm, &stream, &clock->peer, DBR_PROTOCOL_CLOCK, now) ==
        0) {
        clock->stream = stream;
        tell(core, stream, now);
    }
}

static void rest(const struct dbr_core *core, struct dbr_peer_clock *clock, dbr_time now)
{
    clock->ask_at =
        dbr_time_add(now, PAUSE_MS + PER_MEMBER_MS * core->membership->members.n);
}

/* A member that was suspended within a turn tells an old time. So a surprise is checked
 * again soon. */
static void take_answer(struct dbr_core *core, struct dbr_peer_clock *clock,
                        int64_t wall_ms, dbr_time now)
{
    int64_t expected = clock->is_known ? clock->base : own_base(core, now);
    clock->is_known = true;
    clock->base = wall_ms - (int64_t)(now - (now - clock->asked_at) / 2);
    end_question(core, clock, now);
    if (dbr_clocks_distance(clock->base, expected) <= JUMP_MS) {
        rest(core, clock, now);
    }
}

void dbr_wall_clocks_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now)
{
    struct dbr_peer_clock *clock = find(core->clocks, &event->peer);
    bool is_ours = clock != NULL && clock->stream == event->stream;
    int64_t wall_ms = 0;
    if (is_ours && event->type == DBR_SWARM_STREAM_CLOSED &&
        event->status == DEBROS_EPROTO) {
        clock->is_known = false; /* it runs an older version */
        rest(core, clock, now);
    }
    if (event->type != DBR_SWARM_STREAM_MESSAGE) {
        return;
    }
    if (!dbr_clocks_decode(&wall_ms, event->message)) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    } else if (!is_ours) {
        tell(core, event->stream, now);
        if (clock != NULL &&
            dbr_clocks_distance(wall_ms - (int64_t)now, clock->base) > JUMP_MS) {
            clock->ask_at = now;
        }
    } else if (now - clock->asked_at <= ANSWER_MS) {
        take_answer(core, clock, wall_ms, now);
    }
}

/* A reading ends with its connection. */
static void choose_peers(struct dbr_core *core, dbr_time now)
{
    const struct dbr_members *members = &core->membership->members;
    struct dbr_wall_clocks *clocks = core->clocks;
    struct dbr_wall_clocks old = *clocks;
    clocks->n = 0;
    for (size_t i = 0; i < members->n && i < CANDIDATES_MAX &&
                       !members->items[i].is_client && clocks->n < DBR_COUNT(old.peers);
         i++) {
        const struct dbr_peer_id *peer = &members->items[i].peer;
        if (!dbr_peer_id_equal(peer, &core->self) &&
            dbr_swarm_is_connected(core->swarm, peer)) {
            const struct dbr_peer_clock *known = find(&old, peer);
            clocks->peers[clocks->n++] =
                known != NULL ? *known : (struct dbr_peer_clock){.peer = *peer};
        }
    }
    for (size_t i = 0; i < old.n; i++) {
        if (old.peers[i].stream != 0 && find(clocks, &old.peers[i].peer) == NULL) {
            end_question(core, &old.peers[i], now);
        }
    }
}

int dbr_wall_clocks_create(struct dbr_core *core, dbr_time now)
{
    *core->clocks = (struct dbr_wall_clocks){.own_base = own_base(core, now),
                                             .steady_since = now,
                                             .look_at = dbr_time_add(now, LOOK_MS)};
    return 0;
}

dbr_time dbr_wall_clocks_deadline(const struct dbr_core *core)
{
    return core->clocks->look_at;
}

void dbr_wall_clocks_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_wall_clocks *clocks = core->clocks;
    bool is_new = has_jumped(core, now);
    for (size_t i = 0; i < clocks->n && has_gap(core, now); i++) {
        clocks->peers[i].is_known = false;
    }
    clocks->look_at = dbr_time_add(now, LOOK_MS);
    clocks->own_base = is_new ? own_base(core, now) : clocks->own_base;
    if (is_new || !dbr_group_leads(core->group)) {
        clocks->steady_since = now;
    }
    choose_peers(core, now);
    for (size_t i = 0; i < clocks->n && !core->is_stopping; i++) {
        if (is_new || clocks->peers[i].ask_at <= now) {
            ask(core, &clocks->peers[i], now);
        }
    }
}

/* ---- The time of SQL --------------------------------------------------------------- */

void dbr_wall_clocks_use(struct dbr_core *core, int64_t wall_ms)
{
    core->sql_wall_ms = wall_ms;
    if (seconds_of(wall_ms) != core->access->time) {
        core->access->time = seconds_of(wall_ms);
        dbr_groups_tell_time(core);
    }
}

/* Without a majority, as while a member restarts: a clock that was in the last one. */
static int64_t steady_base(const struct dbr_wall_clocks *clocks, int64_t own)
{
    if (clocks->agreed_base == 0 ||
        dbr_clocks_distance(own, clocks->agreed_base) <= DBR_CLOCKS_AGREE_MS) {
        return own;
    }
    for (const struct dbr_peer_clock *c = clocks->peers; c < clocks->peers + clocks->n;
         c++) {
        if (c->is_known &&
            dbr_clocks_distance(c->base, clocks->agreed_base) <= DBR_CLOCKS_AGREE_MS) {
            return c->base;
        }
    }
    return own;
}

void dbr_wall_clocks_correct(struct dbr_core *core, dbr_time now)
{
    struct dbr_wall_clocks *clocks = core->clocks;
    int64_t base = own_base(core, now);
    if (clocks->n > 0 &&
        has_jumped(core, now)) { /* all clocks may have, so ask at once */
        dbr_wall_clocks_expire(core, now);
        dbr_wake(core, DBR_PART_CLOCKS);
    }
    if (clocks->n > 0 && dbr_wall_clocks_agreed(&base, core, now)) {
        clocks->agreed_base = base;
    }
    dbr_wall_clocks_use(core, steady_base(clocks, base) + (int64_t)now);
}
