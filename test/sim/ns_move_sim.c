/* `ns move` under faults: a trial (trial.h) whose namespaces move again and again, from
 * group 0 and from other groups. Some moves are canceled. Beside the checks of a trial:
 * the indexes of a namespace rise, no key ends early or returns, and no group serves a
 * namespace before the last one has stopped. In odd seeds the wall clocks are true, and a
 * role for a time holds just so long. */
#include <stdio.h>

#include "command/command.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "keys.h"
#include "trial.h"

#define SPACES 4
#define TTL_MS 2500
#define ROLE_S 3

struct space {
    uint64_t index; /* the highest one that an answer has shown */
    uint32_t group; /* the highest one that has served it */
    bool has_stopped;
    /* One key at a time. */
    char key[16];
    int64_t n_keys;
    dbr_time put_at; /* when its write was sent; 0: the next key is due */
    bool is_busy, has_ended;
};

/* A key with a role for a time. It writes until it is refused. */
struct guest {
    struct dbr_peer_id peer;
    char text[DBR_PEER_ID_TEXT_SIZE];
    enum { GUEST_NEW, GUEST_ADMITTED, GUEST_GRANTED } step;
    dbr_time holds_until, is_over_at;
    bool is_busy;
};

struct moves {
    struct space spaces[SPACES];
    struct guest guests[SPACES];
    int n_calls, n_moves, n_canceled, n_ended_keys, n_ended_roles;
};

/* ---- Moves ------------------------------------------------------------------------- */

static void on_command(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct moves *m = t->data;
    m->n_calls--;
    m->n_canceled += status == 0 && call->op->request.type == DBR_REQUEST_NS_MOVE_CANCEL;
}

static void command(struct sim_trial *t)
{
    static const char *const lists[] = {"a", "b", "c", "d", "a b", "c d"};
    struct moves *m = t->data;
    bool cancels = sim_trial_pick(t, 3) == 0;
    struct sim_call *call =
        sim_trial_call(t, cancels ? DBR_REQUEST_NS_MOVE_CANCEL : DBR_REQUEST_NS_MOVE,
                       sim_trial_pick(t, SPACES));
    if (call != NULL) {
        call->op->request.subject = lists[sim_trial_pick(t, 6)];
        m->n_calls++;
        sim_trial_send(t, call, on_command);
    }
}

static void look_at_replica(struct sim_trial *t, int space, const struct dbr_group *group)
{
    struct moves *m = t->data;
    struct space *s = &m->spaces[space];
    const struct dbr_access_namespace *ns = dbr_access_namespace(
        dbr_group_access(group), dbr_bytes_str(t->spaces[space].name));
    bool is_listed = ns != NULL && ns->created != 0;
    uint32_t id = dbr_group_id(group);
    if (id == s->group && is_listed && ns->moved &&
        (id == 0 || dbr_group_access(group)->is_open)) {
        s->has_stopped = true;
    } else if (id > s->group && is_listed && !ns->moved) {
        if (!s->has_stopped) {
            sim_fail(&t->w, "groups %u and %u both serve %s", s->group, id,
                     t->spaces[space].name);
        }
        s->group = id;
        s->has_stopped = false;
        m->n_moves++;
    }
}

static void look_at_groups(struct sim_trial *t)
{
    for (int node = 0; node < t->w.config.n_nodes; node++) {
        const struct dbr_core *core = t->w.nodes[node].core;
        for (const struct dbr_group *group = core != NULL ? core->group : NULL;
             group != NULL; group = dbr_groups_next(core, group)) {
            for (int space = 0; space < SPACES; space++) {
                look_at_replica(t, space, group);
            }
        }
    }
}

/* ---- Keys -------------------------------------------------------------------------- */

static void on_put(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct space *s = &((struct moves *)t->data)->spaces[call->space];
    s->is_busy = s->has_ended = false;
    if (status != 0) {
        return;
    }
    uint64_t index = call->op->request.sql->index;
    if (index <= s->index) {
        sim_fail(&t->w, "%s: a write has the index %llu, after %llu",
                 t->spaces[call->space].name, (unsigned long long)index,
                 (unsigned long long)s->index);
    }
    s->index = index;
    s->put_at = (dbr_time)call->floor;
}

static void on_get(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct moves *m = t->data;
    struct space *s = &m->spaces[call->space];
    s->is_busy = false;
    if (status != 0) {
        return;
    }
    const struct dbr_sql_reply *reply = call->op->request.sql;
    bool is_there = reply->results->n_rows > 0;
    if (is_there ? s->has_ended : t->w.now < s->put_at + TTL_MS) {
        sim_fail(&t->w, "%s: the key %s %s", t->spaces[call->space].name, s->key,
                 is_there ? "has returned" : "has ended early");
    }
    s->index = reply->index > s->index ? reply->index : s->index;
    m->n_ended_keys += !is_there && !s->has_ended;
    s->has_ended = !is_there;
    s->put_at = s->has_ended && sim_trial_pick(t, 4) == 0 ? 0 : s->put_at;
}

static void use_key(struct sim_trial *t, int space)
{
    struct space *s = &((struct moves *)t->data)->spaces[space];
    bool puts = s->put_at == 0;
    struct sim_call *call =
        s->is_busy
            ? NULL
            : sim_trial_call(t, puts ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY, space);
    if (call == NULL) {
        return;
    }
    struct sim_op *op = call->op;
    s->n_keys += puts;
    (void)snprintf(s->key, sizeof(s->key), "k%lld", (long long)s->n_keys);
    op->params[0] = op->params[1] = dbr_sql_blob(s->key, strlen(s->key));
    op->params[2] = dbr_sql_integer(TTL_MS);
    op->statements[0] =
        puts ? (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT_TTL), op->params, 3}
             : (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    call->floor = (int64_t)t->w.now;
    s->is_busy = true;
    sim_trial_send(t, call, puts ? on_put : on_get);
}

/* ---- Roles for a time -------------------------------------------------------------- */

static void on_guest(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct moves *m = t->data;
    struct guest *g = &m->guests[call->space];
    const struct dbr_request *request = &call->op->request;
    dbr_time sent_at = (dbr_time)call->floor;
    g->is_busy = false;
    if (g->step != GUEST_GRANTED) { /* the end of a role is a whole second */
        g->step = status != 0            ? GUEST_NEW
                  : g->step == GUEST_NEW ? GUEST_ADMITTED
                                         : GUEST_GRANTED;
        g->holds_until = sent_at + (ROLE_S - 1) * 1000;
        g->is_over_at = t->w.now + ROLE_S * 1000;
        return;
    }
    /* A member that is cut off may not know the key yet. */
    bool is_refused =
        status == DEBROS_EACCES && request->reason != DEBROS_REASON_UNKNOWN_KEY;
    if (is_refused ? t->w.now < g->holds_until : status == 0 && sent_at > g->is_over_at) {
        sim_fail(&t->w, "%s: a role %s", t->spaces[call->space].name,
                 is_refused ? request->detail : "has outlasted its time");
    }
    if (is_refused && sent_at > g->is_over_at) {
        g->step = GUEST_NEW;
        m->n_ended_roles++;
    }
}

static void use_guest(struct sim_trial *t, int space)
{
    static const enum dbr_request_type types[] = {[GUEST_NEW] = DBR_REQUEST_NS_GRANT,
                                                  [GUEST_ADMITTED] =
                                                      DBR_REQUEST_NS_GRANT_FOR,
                                                  [GUEST_GRANTED] = DBR_REQUEST_EXEC};
    struct guest *g = &((struct moves *)t->data)->guests[space];
    struct sim_call *call = g->is_busy ? NULL : sim_trial_call(t, types[g->step], space);
    if (call == NULL) {
        return;
    }
    struct sim_op *op = call->op;
    if (g->step == GUEST_GRANTED && op->node >= t->w.config.n_nodes) {
        sim_op_free(op); /* only a member acts for a key */
        call->op = NULL;
        return;
    }
    if (g->step == GUEST_NEW) { /* a role in "default" keeps it a tenant */
        struct dbr_keypair pair;
        dbr_keypair_generate(&pair, &t->rng);
        dbr_peer_id_from_key(&g->peer, pair.public_key);
        dbr_peer_id_text(&g->peer, g->text);
        op->request.target = "default";
    }
    if (g->step == GUEST_GRANTED) {
        keys_put(op, "guest", dbr_bytes_str("here"))->request.as = g->peer;
    } else {
        op->request.subject = g->text;
        op->request.rights = DBR_RIGHTS_ALL;
        op->request.ttl_s = ROLE_S;
    }
    call->floor = (int64_t)t->w.now;
    g->is_busy = true;
    sim_trial_send(t, call, on_guest);
}

/* ---- The scenario ------------------------------------------------------------------ */

static void configure(struct sim_config *config)
{
    config->has_true_clocks = config->seed % 2 == 1;
}

static void start(struct sim_trial *t)
{
    struct moves *m = t->data;
    m->spaces[2].group = m->spaces[3].group = 1;
}

static void tick(struct sim_trial *t)
{
    struct moves *m = t->data;
    if (t->n_ready < SPACES) {
        return;
    }
    look_at_groups(t);
    if (sim_trial_pick(t, 5) == 0) {
        use_key(t, sim_trial_pick(t, SPACES));
    }
    if (t->w.config.has_true_clocks && sim_trial_pick(t, 8) == 0) {
        use_guest(t, sim_trial_pick(t, SPACES));
    }
    if (m->n_calls < 2 && (!t->is_healed || m->n_moves == 0) &&
        sim_trial_pick(t, 60) == 0) {
        command(t);
    }
}

static bool is_done(struct sim_trial *t)
{
    const struct moves *m = t->data;
    int leader = sim_group_leader(&t->w, 0);
    return m->n_moves > 0 && m->n_ended_keys > 0 && m->n_calls == 0 && leader >= 0 &&
           (m->n_ended_roles > 0 || !t->w.config.has_true_clocks) &&
           !t->w.nodes[leader].core->access->has_moves;
}

static void check(struct sim_trial *t)
{
    const struct moves *m = t->data;
    (void)snprintf(t->summary, sizeof(t->summary),
                   "%d moved, %d cancels, %d keys and %d roles ended", m->n_moves,
                   m->n_canceled, m->n_ended_keys, m->n_ended_roles);
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {.n_spaces = SPACES,
                                                 .groups = {0, 0, DEBROS_NEW_GROUP, 1},
                                                 .data_size = sizeof(struct moves),
                                                 .configure = configure,
                                                 .start = start,
                                                 .tick = tick,
                                                 .is_done = is_done,
                                                 .check = check};
    return sim_trial_main(&scenario, argc, argv);
}
