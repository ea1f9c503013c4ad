/* Watches and locks under faults (trial.h). Each key is put once. Some are deleted later,
 * or expire. The watchers begin at any time, several on one node, and go on at other
 * nodes after their last version. By the seed, the namespace stays, moves, or also is
 * erased and created again.
 *
 * Between two `list-again`, a watcher gets rising versions, and passes over no key that
 * stays. So each version is safe to go on from. In the end it lacks no change.
 * A member that has just started gets the questions of watches that are far behind. */
#include <stdio.h>
#include <stdlib.h>

#include "frame/frame.h"
#include "keys.h"
#include "sql/read/watch.h"
#include "trial_feeds.h"
#include "trial_locks.h"

#define KEYS      2000
#define WATCHERS  8
#define TTL_MS    700
#define QUESTIONS 100

enum fate { STAYS, IS_DELETED, EXPIRES, FATES };

struct debt {
    bool is_owed; /* its put was sent during the watch, and has not come */
    bool exists;  /* as far as the watcher was told */
    struct dbr_moment
        passed; /* the last event before a `list-again` that it has missed */
};

struct watcher {
    struct sim_feed feed;
    debros_watch call;
    uint8_t after[DBR_MOMENT_SIZE];
    struct dbr_moment last; /* index 0: it cannot go on from there */
    int life;               /* in which its watch began; -1: between two */
    struct debt keys[KEYS];
};

struct store {
    char ns[8];
    bool is_created, is_busy;
    int life; /* it rises before and after each erasure */
    int n_keys, n_deleted, n_events, n_lists, n_moves;
    struct dbr_moment versions[KEYS]; /* of the last put; index 0: not known, or gone */
    uint64_t incarnations[SIM_NODES_MAX]; /* that are asked */
    int n_questions[SIM_NODES_MAX];
    struct watcher watchers[WATCHERS];
    struct sim_locks locks;
};

static bool moves(const struct sim_trial *t)
{
    return t->w.config.seed % 4 != 0;
}

static bool erases(const struct sim_trial *t)
{
    return t->w.config.seed % 4 == 3;
}

/* Then the events of several groups are mixed. */
static bool has_partitions(const struct sim_trial *t)
{
    return t->w.config.seed % 8 == 7;
}

static struct sim_call *call_of(struct sim_trial *t, enum dbr_request_type type)
{
    struct store *s = t->data;
    struct sim_call *call = sim_trial_call(t, type, 0);
    if (call != NULL) {
        call->op->request.ns = call->op->request.target = s->ns;
    }
    return call;
}

static int number_of(debros_bytes key)
{
    char digits[8] = "";
    memcpy(digits, key.data + 1, key.len - 1);
    return (int)strtol(digits, NULL, 10);
}

/* ---- Writes ------------------------------------------------------------------------ */

static void ignore(struct sim_trial *t, const struct sim_call *call, int status)
{
    (void)t;
    (void)call;
    (void)status;
}

static void write_key(struct sim_trial *t)
{
    struct store *s = t->data;
    char key[16];
    bool deletes = s->n_deleted + 10 < s->n_keys;
    struct sim_call *call = s->n_keys < KEYS ? call_of(t, DBR_REQUEST_EXEC) : NULL;
    if (call == NULL) {
        return;
    }
    int i = deletes ? s->n_deleted + IS_DELETED : s->n_keys++;
    (void)snprintf(key, sizeof(key), "k%d", i);
    keys_put(call->op, key, dbr_bytes_str(key));
    if (deletes) {
        s->n_deleted += FATES;
        keys_command(call->op, DBR_CMD_KV_DELETE, key, 1);
    } else if (i % FATES == EXPIRES) {
        call->op->params[2] = dbr_sql_integer(TTL_MS);
        keys_command(call->op, DBR_CMD_KV_PUT_TTL, key, 3);
    }
    for (struct watcher *w = s->watchers; !deletes && w < s->watchers + WATCHERS; w++) {
        w->keys[i].is_owed = w->feed.is_on || w->last.index != 0;
    }
    sim_trial_send(t, call, ignore);
}

/* ---- Watchers ---------------------------------------------------------------------- */

/* It would list the keys now. */
static void forget(struct watcher *w)
{
    for (struct debt *key = w->keys; key < w->keys + KEYS; key++) {
        *key = (struct debt){.passed = key->is_owed ? w->last : key->passed};
    }
    w->last = (struct dbr_moment){0};
}

static void on_event(void *data, int node, const debros_event *event)
{
    struct sim_trial *t = data;
    struct store *s = t->data;
    struct watcher *w = &s->watchers[event->feed % WATCHERS];
    struct dbr_moment at = {0};
    if (event->type == DEBROS_EVENT_CLOSED) {
        if (event->status != DEBROS_ENOTFOUND ||
            (w->life == s->life && s->life % 2 == 0)) {
            sim_fail(&t->w, "the watch %d has ended: %s", (int)event->feed,
                     event->detail);
        }
        w->feed.is_on = w->feed.is_starting = false;
        forget(w);
        return;
    }
    (void)dbr_moment_read(&at, event->pair->version);
    sim_trace(&t->w, "watch %d at node %d: event %d, %.*s at %d.%d.%d", (int)event->feed,
              node, (int)event->type, (int)event->pair->key.len,
              (const char *)event->pair->key.data, (int)at.index, (int)at.write,
              (int)at.deletion);
    if (event->type == DEBROS_EVENT_LIST_AGAIN) {
        s->n_lists++;
        forget(w);
    } else if (!has_partitions(t) && dbr_moment_compare(at, w->last) <= 0) {
        sim_fail(&t->w, "the watch %d has the version %d after %d", (int)event->feed,
                 (int)at.index, (int)w->last.index);
    } else {
        struct debt *key = &w->keys[number_of(event->pair->key)];
        key->is_owed = false;
        key->exists = event->type == DEBROS_EVENT_PUT;
        s->versions[key - w->keys] = key->exists ? at : (struct dbr_moment){0};
        s->n_events++;
    }
    w->last = at;
}

static void on_opened(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct watcher *w = call->data;
    sim_trace(&t->w, "watch %d at node %d: open: %d", (int)w->feed.id, w->feed.node,
              status);
    w->feed.is_on = w->feed.is_starting && status == 0;
    w->feed.is_starting = false;
}

/* Versions can begin again with the namespace, so a program must forget them. */
static void watch(struct sim_trial *t, size_t i)
{
    struct store *s = t->data;
    struct watcher *w = &s->watchers[i];
    struct sim_call *call =
        sim_feed_tick(t, &w->feed) ? call_of(t, DBR_REQUEST_WATCH) : NULL;
    if (call == NULL) {
        return;
    }
    w->call = (debros_watch){.key = dbr_bytes_str("k")};
    if (w->last.index != 0 && !erases(t)) {
        w->call.after = dbr_moment_write(w->last, w->after);
    } else {
        forget(w);
    }
    w->life = s->is_created ? s->life : -1;
    call->data = w;
    sim_feed_open(t, &w->feed, call->op, i, WATCHERS);
    keys_watch(call->op, &w->call, w->feed.id);
    sim_trial_send(t, call, on_opened);
}

static void watch_all(struct sim_trial *t)
{
    for (size_t i = 0; i < WATCHERS; i++) {
        watch(t, i);
    }
}

/* ---- Members that have just started ------------------------------------------------ */

static void on_changes(struct sim_trial *t, const struct sim_call *call, int status)
{
    const struct store *s = t->data;
    const debros_value *row = status == 0 ? keys_row(call->op, 0) : NULL;
    bool is_told[KEYS] = {false};
    struct dbr_moment upto;
    for (; row != NULL && row->type == DEBROS_BLOB; row += DBR_WATCH_COLUMNS) {
        is_told[number_of(row->as.bytes)] = true;
    }
    if (row == NULL || row[1].as.integer != 0 ||
        !dbr_moment_read(&upto, row[2].as.bytes)) {
        return;
    }
    for (int i = STAYS; i < s->n_keys; i += FATES) {
        if (!is_told[i] && s->versions[i].index > (uint64_t)call->id &&
            dbr_moment_compare(s->versions[i], upto) <= 0) {
            sim_fail(&t->w, "the changes from %d to %d at node %d lack k%d",
                     (int)call->id, (int)upto.index, call->op->node, i);
        }
    }
}

/* The question of a watch that has got as far as `index`. */
static void ask(struct sim_trial *t, int node, uint64_t index)
{
    uint8_t version[DBR_MOMENT_SIZE];
    struct sim_call *call = call_of(t, DBR_REQUEST_QUERY);
    if (call == NULL) {
        return;
    }
    struct sim_op *op = call->op;
    op->node = node;
    op->params[1] = dbr_sql_integer(0);
    op->params[2] = keys_blob(op, dbr_moment_write(dbr_moment_after(index), version));
    op->params[3] = dbr_sql_integer(DBR_WATCH_ANSWER_MAX);
    op->params[4] = dbr_sql_integer(10);
    op->request.level = DEBROS_NONE;
    call->id = (int64_t)index;
    keys_command(op, DBR_CMD_KV_WATCH, "k", DBR_WATCH_PARAMS);
    sim_trial_send(t, call, on_changes);
}

/* A member goes through its log in some ms, so a real watch seldom meets it then. */
static void ask_started(struct sim_trial *t)
{
    struct store *s = t->data;
    for (int node = 0; node < t->w.n_nodes - 1 && !erases(t); node++) {
        if (s->incarnations[node] != t->w.nodes[node].incarnation) {
            s->n_questions[node] = 0;
            s->incarnations[node] = t->w.nodes[node].incarnation;
        }
        if (sim_is_usable(&t->w, node) && s->n_questions[node]++ < QUESTIONS) {
            ask(t, node, s->versions[sim_trial_pick(t, s->n_keys + 1) % KEYS].index);
        }
    }
}

/* ---- The scenario ------------------------------------------------------------------ */

static void on_changed(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct store *s = t->data;
    enum dbr_request_type type = call->op->request.type;
    sim_trace(&t->w, "watch: the request %d has ended: %d", (int)type, status);
    s->is_busy = false;
    s->n_moves += type == DBR_REQUEST_NS_MOVE && status == 0;
    if (type == DBR_REQUEST_NS_CREATE_IN && (status == 0 || status == DEBROS_EEXISTS)) {
        s->is_created = true;
    } else if (type == DBR_REQUEST_NS_DROP &&
               (status == 0 || status == DEBROS_ENOTFOUND)) {
        s->is_created = false;
        s->life++;
    }
}

static void change_namespace(struct sim_trial *t)
{
    struct store *s = t->data;
    bool drops = s->life % 2 != 0 || (erases(t) && sim_trial_pick(t, 2) == 0);
    struct sim_call *call = call_of(t, !s->is_created ? DBR_REQUEST_NS_CREATE_IN
                                       : drops        ? DBR_REQUEST_NS_DROP
                                                      : DBR_REQUEST_NS_MOVE);
    if (call == NULL) {
        return;
    }
    if (!s->is_created) {
        static const uint64_t groups[] = {0, DEBROS_NEW_GROUP, DEBROS_ANY_GROUP};
        call->op->request.number = groups[sim_trial_pick(t, DBR_COUNT(groups))];
        call->op->request.partitions = has_partitions(t) ? 2 : 0;
    } else if (drops) {
        call->op->request.number = DBR_DROP_ERASE;
        s->life |= 1;
    } else {
        call->op->request.subject = has_partitions(t) ? "w~01" : s->ns;
    }
    s->is_busy = true;
    sim_trial_send(t, call, on_changed);
}

static void start(struct sim_trial *t)
{
    struct store *s = t->data;
    (void)snprintf(s->ns, sizeof(s->ns), "%s", erases(t) ? "w" : t->spaces[0].name);
    s->is_created = !erases(t);
    t->client_percent = 20;
    t->w.event = on_event;
    t->w.event_data = t;
}

static void tick(struct sim_trial *t)
{
    struct store *s = t->data;
    if (t->n_ready == 0) {
        return;
    }
    bool changes = moves(t) && !t->is_healed && sim_trial_pick(t, 200) == 0;
    if (!s->is_busy && (!s->is_created || s->life % 2 != 0 || changes)) {
        change_namespace(t);
    }
    if (sim_trial_pick(t, 4) == 0) {
        write_key(t);
    }
    watch_all(t);
    ask_started(t);
    sim_locks_tick(t, &s->locks);
}

static bool is_done(struct sim_trial *t)
{
    const struct store *s = t->data;
    int leader = sim_group_leader(&t->w, 0);
    return s->is_created && s->life % 2 == 0 && !s->is_busy && s->n_events > 0 &&
           leader >= 0 && !t->w.nodes[leader].core->access->has_moves;
}

static void pass(struct sim_trial *t, int ms)
{
    for (int i = 0; i < ms / 10; i++) {
        watch_all(t);
        sim_trial_pass(t, 10, false);
    }
}

static void list(struct sim_trial *t)
{
    struct store *s = t->data;
    struct sim_op *op = sim_ns_op(&t->w, sim_trial_node(t), DBR_REQUEST_QUERY, s->ns);
    int status = sim_test_run(&t->w, keys_list(op, "k", dbr_bytes_str(""), KEYS), 30000);
    if (status != 0 || op->request.has_more) {
        sim_fail(&t->w, "the keys cannot be listed: %s", op->request.detail);
    }
    memset(s->versions, 0, sizeof(s->versions));
    for (size_t i = 0; status == 0 && keys_row(op, i) != NULL; i++) {
        const debros_value *row = keys_row(op, i);
        (void)dbr_moment_read(&s->versions[number_of(row->as.bytes)], row[2].as.bytes);
    }
    sim_op_free(op);
}

static void check(struct sim_trial *t)
{
    struct store *s = t->data;
    pass(t, 5000);
    list(t);
    pass(t, 6000); /* a watch may pause for five seconds */
    for (const struct watcher *w = s->watchers; w < s->watchers + WATCHERS; w++) {
        for (int i = 0; i < s->n_keys; i++) {
            const struct debt *key = &w->keys[i];
            bool exists = s->versions[i].index != 0;
            if (w->feed.is_on && (exists ? key->is_owed : key->exists)) {
                sim_fail(&t->w, "the watch %d has lost the %s of k%d", (int)w->feed.id,
                         exists ? "put" : "deletion", i);
            } else if (exists && !erases(t) &&
                       dbr_moment_compare(s->versions[i], key->passed) <= 0) {
                sim_fail(&t->w, "the watch %d has passed over k%d, from %d to %d",
                         (int)w->feed.id, i, (int)s->versions[i].index,
                         (int)key->passed.index);
            }
        }
    }
    (void)snprintf(t->summary, sizeof(t->summary),
                   "%d keys, %d events, %d lists, %d moves, %d erasures, lock %d",
                   s->n_keys, s->n_events, s->n_lists, s->n_moves, s->life / 2,
                   (int)s->locks.locks[0].number);
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {.n_spaces = 2,
                                                 .data_size = sizeof(struct store),
                                                 .start = start,
                                                 .tick = tick,
                                                 .is_done = is_done,
                                                 .check = check};
    return sim_feeds_main(scenario, argc, argv);
}
