/* Each namespace has one writer, so its states are a series of versions. A write fails
 * unless it finds the version before its own. A read must show one whole version, and
 * none that is older than its level and its index allow. */
#include <stdio.h>
#include <stdlib.h>

#include "command/command.h"
#include "disks.h"

#define ROWS       96
#define KEYS       16
#define KEY_SIZE   700
#define VERSIONS   2000
#define READERS    4
#define TICK_MS    10
#define HANGUP_MS  300 /* so long a request can go to a member that has ended */
#define REQUEST_MS 30000
#define TTL_MS     3600000
/* Some rows have overflow pages. */
#define BODY(n) "printf('%0*d', iif(id % 16 = 5, 5000, 1200), " n ")"

/* The files of a received snapshot begin like the last name. */
const char *const disks_spaces[DISKS_SPACES] = {"default", "a", "in-b"};

enum action { UPDATE, INSERT, DELETE, PUT, REMOVE, VACUUM, SELECT, GET };

struct version {
    uint64_t index;             /* of its write; 0: not known */
    int32_t cells[ROWS + KEYS]; /* 0: there is no such row or key */
};

struct call {
    struct sim_op *op;
    int space;
    enum action action;
    int from, to; /* cells */
    int floor;    /* the oldest version that a read may show */
    bool is_in_doubt;
    uint64_t n_stops; /* of members, when it was sent */
    dbr_time sent_at;
    char value[KEY_SIZE];
};

struct space {
    struct version versions[VERSIONS];
    int acked, sent;
};

struct disks_load {
    struct space spaces[DISKS_SPACES];
    struct call calls[DISKS_SPACES + READERS]; /* the writers first */
};

/* ---- Requests ---- */

static int pick_node(struct disks *d)
{
    int node = disks_pick(d, (size_t)d->w.n_nodes);
    return sim_is_usable(&d->w, node) ? node : d->w.n_nodes - 1;
}

static void pick_cells(struct disks *d, struct call *c, int most)
{
    bool is_key = c->action == PUT || c->action == REMOVE || c->action == GET;
    c->from = is_key ? ROWS + disks_pick(d, KEYS) : disks_pick(d, ROWS);
    c->to = is_key ? c->from : c->from + disks_pick(d, (size_t)most);
    c->to = is_key || c->to < ROWS ? c->to : ROWS - 1;
}

static void fill_value(char out[KEY_SIZE], int n)
{
    (void)snprintf(out, KEY_SIZE, "%0*d", KEY_SIZE - 1, n);
}

static debros_statement statement_of(struct call *c, int version)
{
    debros_value *p = c->op->params;
    (void)snprintf(c->op->text, sizeof(c->op->text), "k%d", c->from);
    fill_value(c->value, version);
    p[0] = dbr_sql_integer(c->from);
    p[1] = dbr_sql_integer(c->to);
    p[2] = dbr_sql_integer(version);
    p[3] = dbr_sql_blob(c->op->text, strlen(c->op->text));
    p[4] = dbr_sql_blob(c->value, KEY_SIZE);
    const debros_statement all[] = {
        [UPDATE] = {"UPDATE r SET n = n + ?3, b = " BODY(
                        "n + ?3") " WHERE id BETWEEN ?1 AND ?2",
                    p, 3},
        [INSERT] = {"REPLACE INTO r WITH RECURSIVE k(id) AS (SELECT ?1 UNION ALL SELECT "
                    "id + 1 FROM k WHERE id < ?2) SELECT id, ?3, " BODY("?3") " FROM k",
                    p, 3},
        [DELETE] = {"DELETE FROM r WHERE id BETWEEN ?1 AND ?2", p, 2},
        [PUT] = {DBR_COMMAND(DBR_CMD_KV_PUT), p + 3, 2},
        [REMOVE] = {DBR_COMMAND(DBR_CMD_KV_DELETE), p + 3, 1},
        [VACUUM] = {"VACUUM", NULL, 0},
        [SELECT] = {"SELECT -1, n FROM version UNION ALL SELECT id, iif(b = " BODY(
                        "n") ", n, -1) FROM r WHERE id BETWEEN ?1 AND ?2",
                    p, 2},
        [GET] = {DBR_COMMAND(DBR_CMD_KV_GET), p + 3, 1}};
    return all[c->action];
}

static void send_write(struct disks *d, struct call *c)
{
    c->op = sim_ns_op(&d->w, pick_node(d), DBR_REQUEST_EXEC, disks_spaces[c->space]);
    c->op->statements[0] = statement_of(c, d->load->spaces[c->space].sent);
    if (c->action == PUT && d->keys_expire && c->space == 0) {
        c->op->params[5] = dbr_sql_integer(TTL_MS);
        c->op->statements[0] =
            (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT_TTL), c->op->params + 3, 3};
    }
    c->op->statements[1] = (debros_statement){
        "UPDATE version SET n = iif(n = ?1 - 1, ?1, NULL)", c->op->params + 2, 1};
    c->op->request.n_statements = c->action == VACUUM ? 1 : 2;
    c->n_stops = d->result.seen[SIM_SEEN_CRASH];
    c->sent_at = d->w.now;
    sim_op_begin(&d->w, c->op, REQUEST_MS);
}

static void add_version(struct space *s, const struct call *c)
{
    struct version *next = &s->versions[++s->sent];
    memcpy(next->cells, next[-1].cells, sizeof(next->cells));
    for (int i = c->from; i <= c->to; i++) {
        if (c->action == UPDATE) {
            next->cells[i] += next->cells[i] != 0 ? s->sent : 0;
        } else {
            next->cells[i] = c->action == INSERT || c->action == PUT ? s->sent : 0;
        }
    }
}

static void begin_write(struct disks *d, int space)
{
    static const enum action small[] = {UPDATE, UPDATE, UPDATE, UPDATE, INSERT,
                                        DELETE, PUT,    PUT,    PUT,    REMOVE};
    static const enum action large[] = {UPDATE, INSERT, INSERT, DELETE, VACUUM};
    struct call *c = &d->load->calls[space];
    bool is_large = disks_pick(d, d->writes_large ? 2 : 16) == 0;
    *c = (struct call){.space = space,
                       .action = is_large ? large[disks_pick(d, DBR_COUNT(large))]
                                          : small[disks_pick(d, DBR_COUNT(small))]};
    pick_cells(d, c, is_large ? ROWS : 2);
    if (c->action != VACUUM) {
        add_version(&d->load->spaces[space], c);
    }
    send_write(d, c);
}

static void send_read(struct disks *d, struct call *c, int node, enum debros_level level,
                      bool has_min_index)
{
    const struct space *s = &d->load->spaces[c->space];
    c->op = sim_ns_op(&d->w, node, DBR_REQUEST_QUERY, disks_spaces[c->space]);
    c->op->statements[0] = statement_of(c, 0);
    c->op->request.level = level;
    c->op->request.min_index = has_min_index ? s->versions[s->acked].index : 0;
    bool is_fresh = level == DEBROS_LINEARIZABLE || level == DEBROS_STRONG ||
                    c->op->request.min_index != 0;
    c->floor = is_fresh ? s->acked : 1;
    c->n_stops = d->result.seen[SIM_SEEN_CRASH];
    c->sent_at = d->w.now;
    sim_op_begin(&d->w, c->op, REQUEST_MS);
}

static void begin_read(struct disks *d, struct call *c, int space)
{
    int level = disks_pick(d, DEBROS_AUTO + 3);
    *c = (struct call){.space = space, .action = disks_pick(d, 4) == 0 ? GET : SELECT};
    pick_cells(d, c, disks_pick(d, 6) == 0 ? ROWS : 4);
    int node = pick_node(d);
    send_read(d, c, node, level > DEBROS_AUTO ? DEBROS_NONE : (enum debros_level)level,
              disks_pick(d, 4) == 0);
}

/* ---- Answers ---- */

static bool shows(const struct call *c, const debros_result *rows, const int32_t *cells,
                  int version)
{
    char value[KEY_SIZE];
    size_t row = 1;
    if (rows->n_rows == 0) {
        return c->action == GET && cells[c->from] == 0;
    }
    if (c->action == GET) {
        fill_value(value, cells[c->from]);
        return dbr_bytes_equal(rows->cells[1].as.bytes, dbr_bytes(value, KEY_SIZE));
    }
    for (int i = c->from; i <= c->to; i++) {
        if (cells[i] != 0 &&
            (row == rows->n_rows || rows->cells[2 * row].as.integer != i ||
             rows->cells[2 * row + 1].as.integer != cells[i])) {
            return false;
        }
        row += cells[i] != 0;
    }
    return row == rows->n_rows && rows->cells[1].as.integer == version;
}

static void check_read(struct disks *d, const struct call *c)
{
    const struct space *s = &d->load->spaces[c->space];
    const struct dbr_sql_reply *reply = c->op->request.sql;
    for (int v = s->sent; v >= c->floor; v--) {
        if (shows(c, reply->results, s->versions[v].cells, v)) {
            return;
        }
        if (s->versions[v].index != 0 && s->versions[v].index <= reply->index) {
            break;
        }
    }
    sim_fail(&d->w, "wrong read: %s at n%d, level %d, index %llu, cells %d to %d",
             disks_spaces[c->space], c->op->node, (int)c->op->request.level,
             (unsigned long long)reply->index, c->from, c->to);
}

static void end_call(struct disks *d, struct call *c)
{
    struct space *s = &d->load->spaces[c->space];
    const struct dbr_request *r = &c->op->request;
    const char *detail = c->op->done && r->detail != NULL ? r->detail : "";
    bool is_ok = c->op->done && r->status == 0;
    bool has_other_version = strstr(detail, "NOT NULL constraint") != NULL;
    /* Stops and elections use up the attempts of a client, on good disks too. */
    bool is_worn_out = strstr(detail, "each time no answer came") != NULL &&
                       d->result.seen[SIM_SEEN_CRASH] > c->n_stops;
    is_worn_out = is_worn_out || (strstr(detail, "two members were lost") != NULL &&
                                  d->w.ended_at[0] + HANGUP_MS >= c->sent_at);
    bool has_ended = !c->op->done || !sim_is_usable(&d->w, c->op->node) || is_worn_out;
    d->n_worn_out += is_worn_out;
    if (is_ok && c->action >= SELECT) {
        check_read(d, c);
    } else if (c->action < VACUUM && (is_ok || (has_other_version && c->is_in_doubt))) {
        s->acked = s->sent;
        s->versions[s->acked].index = is_ok ? r->sql->index : 0;
    } else if (has_other_version) {
        sim_fail(&d->w, "lost write: %s does not have version %d", r->ns, s->acked);
    } else if (!is_ok && !has_ended && (!d->may_refuse || r->status == DEBROS_ESQL)) {
        sim_fail(&d->w, "failed request: %s: %s (action %d, level %d, in %s at n%d)",
                 debros_err_name(r->status), detail, (int)c->action, (int)r->level, r->ns,
                 c->op->node);
    }
    sim_op_free(c->op);
    c->op = NULL;
    if (c->action < VACUUM && s->acked < s->sent && disks_is_good(d)) {
        c->is_in_doubt = true;
        send_write(d, c);
    }
}

/* ---- Time ---- */

static void tick(struct disks *d, bool has_load)
{
    for (int i = 0; i < DISKS_SPACES + READERS; i++) {
        struct call *c = &d->load->calls[i];
        int space = i < DISKS_SPACES ? i : disks_pick(d, DISKS_SPACES);
        if (c->op != NULL && sim_op_is_over(c->op)) {
            end_call(d, c);
        }
        if (c->op != NULL || !has_load || space == d->resting) {
            continue;
        }
        if (i >= DISKS_SPACES && disks_pick(d, 16) == 0) {
            begin_read(d, c, space);
        } else if (i < DISKS_SPACES && d->load->spaces[i].sent + 1 < VERSIONS &&
                   disks_pick(d, 3) == 0) {
            begin_write(d, space);
        }
    }
}

void disks_pass(struct disks *d, dbr_time ms, bool has_load)
{
    for (dbr_time end = d->w.now + ms; d->w.now < end && disks_is_good(d);) {
        sim_step_until(&d->w, d->w.now + TICK_MS);
        for (int i = 0; i < d->w.config.n_nodes; i++) {
            if (d->w.nodes[i].is_lost && d->w.nodes[i].core != NULL) {
                sim_close_node(&d->w, i);
            }
        }
        tick(d, has_load);
    }
}

void disks_load_drain(struct disks *d)
{
    dbr_time end = d->w.now + (dbr_time)3 * REQUEST_MS;
    for (size_t i = 0; i < DBR_COUNT(d->load->calls); i++) {
        while (d->load->calls[i].op != NULL && disks_is_good(d)) {
            disks_pass(d, TICK_MS, false);
            if (d->w.now > end) {
                sim_fail(&d->w, "not healed: %s takes no request",
                         disks_spaces[d->load->calls[i].space]);
            }
        }
    }
}

/* The files are compared too, so each key is read at one node only. */
void disks_read_all(struct disks *d)
{
    for (int i = 0; i < d->w.n_nodes + KEYS && disks_is_good(d); i++) {
        int node = i < d->w.n_nodes && sim_is_usable(&d->w, i) ? i : pick_node(d);
        int key = ROWS + i - d->w.n_nodes;
        for (int space = 0; space < DISKS_SPACES; space++) {
            struct call *c = &d->load->calls[DISKS_SPACES + space];
            *c = key < ROWS ? (struct call){.action = SELECT, .to = ROWS - 1}
                            : (struct call){.action = GET, .from = key, .to = key};
            c->space = space;
            send_read(d, c, node,
                      node == d->w.n_nodes - 1 ? DEBROS_LINEARIZABLE : DEBROS_NONE, true);
        }
        disks_load_drain(d);
    }
}

void disks_load_create(struct disks *d)
{
    d->load = calloc(1, sizeof(*d->load));
    for (int i = 0; i < DISKS_SPACES && disks_is_good(d); i++) {
        if (i > 0) {
            sim_op_must(&d->w,
                        sim_ns_op(&d->w, 0, DBR_REQUEST_NS_CREATE, disks_spaces[i]));
        }
        if (i > 0 && d->w.config.seed % 3 == 0) { /* the registry reads its size */
            struct sim_op *set = sim_ns_op(&d->w, 0, DBR_REQUEST_NS_SET, disks_spaces[i]);
            set->request.subject = "max_size";
            set->request.number = 1U << 30U;
            sim_op_must(&d->w, set);
        }
        struct sim_op *op = sim_ns_op(&d->w, 0, DBR_REQUEST_EXEC, disks_spaces[i]);
        op->statements[0].sql = "CREATE TABLE r(id INTEGER PRIMARY KEY, n, b)";
        op->statements[1].sql = "CREATE TABLE version(n NOT NULL)";
        op->statements[2].sql = "INSERT INTO version VALUES(0)";
        op->request.n_statements = 3;
        sim_op_must(&d->w, op);
        struct call *c = &d->load->calls[i];
        *c = (struct call){.space = i, .action = INSERT, .to = ROWS / (i + 1) - 1};
        add_version(&d->load->spaces[i], c);
        send_write(d, c);
    }
    disks_load_drain(d);
    disks_read_all(d);
}

void disks_load_destroy(struct disks *d)
{
    for (size_t i = 0; i < DBR_COUNT(d->load->calls); i++) {
        if (d->load->calls[i].op != NULL) {
            sim_op_free(d->load->calls[i].op);
        }
    }
    free(d->load);
}
