/* Partitions under faults: a trial (trial.h) with one more namespace, whose keys are in
 * several groups.
 *
 *   c/N  counters. No answer shows less than an earlier one, or more than was sent
 *   p/N  are put once. A list has each one that was acknowledged before it began
 *   n/N  come and go between them, by puts and clears
 *
 * With an even seed, partitions and their parent move to new groups.
 * One node watches all keys, and lists them when it has to. In the end it knows which
 * keys exist, and their versions. */
#include <stdio.h>
#include <stdlib.h>

#include "keys.h"
#include "trial.h"

#define NAME       "kv"
#define PARTITIONS 8
#define COUNTERS   6
#define PUTS_MAX   400
#define KEY_SIZE   16
#define FEED       1

struct lister {
    bool is_on, is_busy;
    char last[KEY_SIZE];
    bool must_have[PUTS_MAX];
};

/* What the watcher knows of a key. */
struct copy {
    uint8_t version[DBR_KV_VERSION_SIZE];
    bool exists;
    bool is_told; /* by an event since the list began, so the list may be older */
};

struct keys {
    bool is_created, is_creating, is_moving;
    int64_t floor[COUNTERS], n_acked[COUNTERS], n_sent[COUNTERS];
    bool is_acked[PUTS_MAX];
    int n_puts, n_lists, n_events, n_moves;
    struct lister lister;
    struct {
        int node;
        uint64_t incarnation; /* in which its watch runs */
        bool is_on, is_starting, must_list, is_listing, is_compared;
        struct copy copies[3 * PUTS_MAX];
    } watcher;
};

static struct sim_call *call_of(struct sim_trial *t, enum dbr_request_type type)
{
    struct sim_call *call = sim_trial_call(t, type, 0);
    if (call != NULL) {
        call->op->request.ns = call->op->request.target = NAME;
    }
    return call;
}

static const char *key_of(char kind, int number)
{
    static char key[KEY_SIZE];
    (void)snprintf(key, sizeof(key), "%c/%04d", kind, number);
    return key;
}

static int64_t number_in(debros_bytes text, size_t skip)
{
    char digits[KEY_SIZE] = "";
    memcpy(digits, text.data, text.len < KEY_SIZE ? text.len : KEY_SIZE - 1);
    return strtoll(digits + skip, NULL, 10);
}

static void check_status(struct sim_trial *t, const struct sim_call *call, int status)
{
    if (status == DEBROS_ENOTFOUND || status == DEBROS_EINVAL ||
        status == DEBROS_ESTATE || status == DEBROS_EPROTO) {
        sim_fail(&t->w, "keys: %s", call->op->request.detail);
    }
}

/* ---- Single keys ------------------------------------------------------------------- */

static void on_counted(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct keys *k = t->data;
    bool adds = call->op->request.type == DBR_REQUEST_EXEC;
    check_status(t, call, status);
    if (status != 0) {
        return;
    }
    const debros_value *row = keys_row(call->op, 0);
    int64_t n = row != NULL ? number_in(row[1].as.bytes, 0) : 0;
    k->n_acked[call->id] += adds;
    if ((row != NULL || !adds) && (n < call->floor + adds || n > k->n_sent[call->id])) {
        sim_fail(&t->w, "the counter %d is %d, after %d", (int)call->id, (int)n,
                 (int)call->floor);
    }
    n = n > k->n_acked[call->id] ? n : k->n_acked[call->id];
    k->floor[call->id] = n > k->floor[call->id] ? n : k->floor[call->id];
}

static void count(struct sim_trial *t, bool adds)
{
    struct keys *k = t->data;
    struct sim_call *call = call_of(t, adds ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY);
    if (call != NULL) {
        call->id = sim_trial_pick(t, COUNTERS);
        call->floor = k->floor[call->id];
        k->n_sent[call->id] += adds;
        call->op->params[1] = dbr_sql_integer(1);
        keys_command(call->op, adds ? DBR_CMD_KV_ADD : DBR_CMD_KV_GET,
                     key_of('c', (int)call->id), 1 + adds);
        sim_trial_send(t, call, on_counted);
    }
}

static void on_put(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct keys *k = t->data;
    check_status(t, call, status);
    k->is_acked[call->id] = status == 0;
}

/* A third of the values need the second round of a list. */
static void write_key(struct sim_trial *t, bool stays)
{
    static const uint8_t value[300];
    struct keys *k = t->data;
    struct sim_call *call =
        !stays || k->n_puts < PUTS_MAX ? call_of(t, DBR_REQUEST_EXEC) : NULL;
    if (call == NULL) {
        return;
    }
    debros_bytes bytes = dbr_bytes(value, sim_trial_pick(t, 3) == 0 ? sizeof(value) : 1);
    if (stays) {
        call->id = k->n_puts++;
        keys_put(call->op, key_of('p', (int)call->id), bytes);
    } else if (sim_trial_pick(t, 10) == 0) {
        keys_clear(call->op, "n/", 20);
    } else {
        keys_put(call->op, key_of('n', sim_trial_pick(t, 100)), bytes);
    }
    sim_trial_send(t, call, stays ? on_put : check_status);
}

/* ---- Lists ------------------------------------------------------------------------- */

static struct copy *copy_of(struct keys *k, debros_bytes key)
{
    int kind = key.data[0] == 'c' ? 0 : key.data[0] == 'n' ? 1 : 2;
    return &k->watcher.copies[kind * PUTS_MAX + number_in(key, 2)];
}

static void take_row(struct sim_trial *t, const debros_value *row)
{
    struct keys *k = t->data;
    char key[KEY_SIZE] = "";
    memcpy(key, row->as.bytes.data, row->as.bytes.len);
    if (strcmp(key, k->lister.last) <= 0 || row[1].type != DEBROS_BLOB) {
        sim_fail(&t->w, "a list has %s behind %s, or no value", key, k->lister.last);
    }
    memcpy(k->lister.last, key, sizeof(key));
    if (key[0] == 'p') {
        k->lister.must_have[number_in(row->as.bytes, 2)] = false;
    }
    struct copy *copy = copy_of(k, row->as.bytes);
    const uint8_t *version = row[2].as.bytes.data;
    if (k->watcher.is_compared) {
        if (!copy->exists || memcmp(copy->version, version, sizeof(copy->version)) != 0) {
            sim_fail(&t->w, "the watch has lost a write of %s", key);
        }
        copy->exists = false;
    } else if (k->watcher.is_listing && !copy->is_told) {
        memcpy(copy->version, version, sizeof(copy->version));
        copy->exists = true;
    }
}

static void on_page(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct keys *k = t->data;
    k->lister.is_busy = false;
    check_status(t, call, status);
    if (status != 0) {
        return;
    }
    int64_t n = (int64_t)call->op->request.sql->results->n_rows;
    for (int64_t i = 0; i < n && i < call->id; i++) {
        take_row(t, keys_row(call->op, (size_t)i));
    }
    if (n > call->id || call->op->request.has_more) {
        return;
    }
    for (int i = 0; i < PUTS_MAX; i++) {
        if (k->lister.must_have[i]) {
            sim_fail(&t->w, "a list lacks %s", key_of('p', i));
        }
    }
    k->lister.is_on = k->watcher.is_listing = false;
    k->n_lists++;
}

static void list(struct sim_trial *t)
{
    struct keys *k = t->data;
    struct sim_call *call = k->lister.is_busy ? NULL : call_of(t, DBR_REQUEST_QUERY);
    if (call == NULL) {
        return;
    }
    if (!k->lister.is_on) {
        k->lister = (struct lister){.is_on = true};
        memcpy(k->lister.must_have, k->is_acked, sizeof(k->is_acked));
        k->watcher.is_listing = k->watcher.must_list;
        k->watcher.must_list = false;
        if (k->watcher.is_listing) {
            memset(k->watcher.copies, 0, sizeof(k->watcher.copies));
        }
    }
    call->id = 1 + sim_trial_pick(t, 120);
    keys_list(call->op, "", dbr_bytes_str(k->lister.last), (size_t)call->id);
    k->lister.is_busy = true;
    sim_trial_send(t, call, on_page);
}

/* ---- The watch --------------------------------------------------------------------- */

static void on_event(void *data, int node, const debros_event *event)
{
    struct sim_trial *t = data;
    struct keys *k = t->data;
    if (event->type == DEBROS_EVENT_CLOSED) {
        sim_fail(&t->w, "the watch has ended: %s", event->detail);
    } else if (event->type == DEBROS_EVENT_LIST_AGAIN) {
        k->watcher.must_list = true;
    } else if (event->type == DEBROS_EVENT_PUT || event->type == DEBROS_EVENT_DELETE) {
        struct copy *copy = copy_of(k, event->pair->key);
        memcpy(copy->version, event->pair->version.data, sizeof(copy->version));
        copy->exists = event->type == DEBROS_EVENT_PUT;
        copy->is_told = true;
        k->n_events++;
    }
    (void)node;
}

static void on_watching(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct keys *k = t->data;
    check_status(t, call, status);
    k->watcher.is_starting = false;
    k->watcher.is_on = k->watcher.must_list = status == 0;
}

static void watch(struct sim_trial *t)
{
    static const debros_watch all = {0};
    struct keys *k = t->data;
    const struct sim_node *node = &t->w.nodes[k->watcher.node];
    k->watcher.is_on = k->watcher.is_on && node->core != NULL &&
                       node->incarnation == k->watcher.incarnation;
    if (k->watcher.is_on && sim_is_usable(&t->w, k->watcher.node)) {
        dbr_core_drained(node->core, FEED, SIZE_MAX, SIZE_MAX, t->w.now);
        sim_drain(&t->w, k->watcher.node);
    }
    struct sim_call *call =
        k->watcher.is_on || k->watcher.is_starting ? NULL : call_of(t, DBR_REQUEST_WATCH);
    if (call != NULL) {
        k->watcher.node = call->op->node;
        k->watcher.incarnation = t->w.nodes[call->op->node].incarnation;
        k->watcher.is_starting = true;
        keys_watch(call->op, &all, FEED);
        sim_trial_send(t, call, on_watching);
    }
}

/* ---- The scenario ------------------------------------------------------------------ */

static void on_created(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct keys *k = t->data;
    (void)call;
    k->is_creating = false;
    k->is_created = status == 0 || status == DEBROS_EEXISTS;
}

static void create(struct sim_trial *t)
{
    struct keys *k = t->data;
    struct sim_call *call = k->is_creating ? NULL : call_of(t, DBR_REQUEST_NS_CREATE_IN);
    if (call != NULL) {
        call->op->request.number = DEBROS_ANY_GROUP;
        call->op->request.partitions = PARTITIONS;
        k->is_creating = true;
        sim_trial_send(t, call, on_created);
    }
}

static bool lacks_move(const struct sim_trial *t)
{
    const struct keys *k = t->data;
    return t->w.config.seed % 2 == 0 && (!t->is_healed || k->n_moves == 0);
}

static void on_moved(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct keys *k = t->data;
    (void)call;
    k->is_moving = false;
    k->n_moves += status == 0;
}

/* Those of a list may be in different groups by now. Then the move is refused. */
static void move(struct sim_trial *t)
{
    static const char *const lists[] = {"kv",       "kv~00",       "kv~03",
                                        "kv kv~00", "kv~01 kv~05", "kv~02 kv~04"};
    struct keys *k = t->data;
    struct sim_call *call = call_of(t, DBR_REQUEST_NS_MOVE);
    if (call != NULL) {
        call->op->request.subject = lists[sim_trial_pick(t, DBR_COUNT(lists))];
        k->is_moving = true;
        sim_trial_send(t, call, on_moved);
    }
}

static void tick(struct sim_trial *t)
{
    struct keys *k = t->data;
    int dice = sim_trial_pick(t, 12);
    t->w.event = on_event;
    t->w.event_data = t;
    if (t->n_ready < t->scenario->n_spaces) {
        return;
    }
    if (!k->is_created) {
        create(t);
        return;
    }
    watch(t);
    if (!k->is_moving && lacks_move(t) && sim_trial_pick(t, 100) == 0) {
        move(t);
    }
    if (dice < 3) {
        count(t, dice < 2);
    } else if (dice < 7) {
        write_key(t, dice < 5);
    } else if (dice < 8) {
        list(t);
    }
}

static bool is_done(struct sim_trial *t)
{
    const struct keys *k = t->data;
    return k->watcher.is_on && k->n_lists > 0 && !lacks_move(t) && !k->is_moving;
}

/* A new list hides lost events. After the faults there is none. */
static void delete_last(struct sim_trial *t)
{
    struct sim_call *call = call_of(t, DBR_REQUEST_EXEC);
    if (call != NULL) {
        keys_clear(call->op, "c/", COUNTERS / 2);
        sim_trial_send(t, call, check_status);
    }
}

static void check(struct sim_trial *t)
{
    struct keys *k = t->data;
    for (int i = 0; i < 1600; i++) { /* a leg may pause for five seconds */
        if (i == 600) {
            delete_last(t);
        }
        watch(t);
        if (k->watcher.must_list || k->lister.is_on) {
            list(t);
        }
        sim_trial_pass(t, 10, false);
    }
    k->watcher.is_compared = true;
    for (int i = 0, n = k->n_lists; i < 1000 && k->n_lists == n; i++) {
        list(t);
        sim_trial_pass(t, 10, false);
    }
    for (int i = 0; i < 3 * PUTS_MAX; i++) {
        if (k->watcher.copies[i].exists) {
            sim_fail(&t->w, "the watch has lost the deletion of %s",
                     key_of("cnp"[i / PUTS_MAX], i % PUTS_MAX));
        }
    }
    (void)snprintf(t->summary, sizeof(t->summary),
                   "%d puts, %d events, %d lists, %d moves", k->n_puts, k->n_events,
                   k->n_lists, k->n_moves);
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {
        .n_spaces = 2,
        .groups = {DEBROS_NEW_GROUP, DEBROS_NEW_GROUP},
        .data_size = sizeof(struct keys),
        .tick = tick,
        .is_done = is_done,
        .check = check};
    return sim_trial_main(&scenario, argc, argv);
}
