#include <stdio.h>

#include "runtime/calls/ns_info.h"
#include "seam.h"
#include "trial.h"

enum z_step { Z_CREATE, Z_FILL, Z_ERASE, Z_STEPS };

struct scenario {
    struct sim_archive_facts facts;
    enum z_step z_step;
    bool is_z_busy;
    bool is_moving;
    char z_sql[80];
};

static struct sim_trial *trial;

static enum sim_archive_kind kind_of(const struct sim_config *config)
{
    return (enum sim_archive_kind)(config->seed % SIM_ARCHIVE_KINDS);
}

/* ---- For the archivers ---- */

int sim_archive_pick(int n)
{
    return sim_trial_pick(trial, n);
}

void sim_archive_fail(const char *why)
{
    sim_fail(&trial->w, "%s", why);
}

void sim_archive_trace(const char *line)
{
    if (trial->w.config.verbose) {
        printf("%llu archive: %s\n", (unsigned long long)trial->w.now, line);
    }
}

static struct sim_op *op_of(int archiver, enum dbr_request_type type, const char *ns)
{
    int node = archiver == 0 ? trial->w.n_nodes - 1 : 0;
    return sim_is_usable(&trial->w, node) ? sim_ns_op(&trial->w, node, type, ns) : NULL;
}

struct sim_op *sim_archive_fetch(int archiver, debros_bytes request)
{
    struct sim_op *op = op_of(archiver, DBR_REQUEST_QUERY, DBR_SQL_SYSTEM_NAMESPACE);
    if (op != NULL) {
        op->params[0] = dbr_sql_blob(request.data, request.len);
        (void)dbr_sql_value_keep(&op->request.arena, op->params);
        op->statements[0] =
            (debros_statement){DBR_COMMAND(DBR_CMD_ARCHIVE), op->params, 1};
        sim_op_begin(&trial->w, op, SIM_TRIAL_OP_MS);
    }
    return op;
}

struct sim_op *sim_archive_set(int archiver, const char *setting, uint64_t value)
{
    struct sim_op *op = op_of(archiver, DBR_REQUEST_NS_SET, "*");
    if (op != NULL) {
        op->request.subject = dbr_arena_strdup(&op->request.arena, setting);
        op->request.number = value;
        sim_op_begin(&trial->w, op, SIM_TRIAL_OP_MS);
    }
    return op;
}

struct sim_op *sim_archive_list_groups(int archiver)
{
    struct sim_op *op = op_of(archiver, DBR_REQUEST_GROUP_LIST, "");
    if (op != NULL) {
        sim_op_begin(&trial->w, op, SIM_TRIAL_OP_MS);
    }
    return op;
}

const debros_ns_info *sim_archive_groups(struct sim_op *op)
{
    static const debros_ns_info none;
    const debros_ns_info *info = &none;
    if (dbr_ns_info_decode(&info, &op->request.arena, op->request.sql) != 0) {
        sim_archive_fail("the list of groups is malformed");
    }
    return info;
}

int sim_archive_outcome(debros_bytes *out, const struct sim_op *op)
{
    *out = dbr_bytes_str("its node is down");
    if (op == NULL || !op->done) {
        return op == NULL || sim_op_is_over(op) ? DEBROS_EUNREACHABLE : 1;
    }
    const struct dbr_request *request = &op->request;
    *out = request->status == 0 && request->type == DBR_REQUEST_QUERY
               ? request->sql->results->cells->as.bytes
               : dbr_bytes_str(request->detail != NULL ? request->detail : "");
    return request->status;
}

void sim_archive_release(struct sim_op *op)
{
    if (op != NULL && !sim_op_is_over(op)) {
        sim_crash_node(&trial->w, op->node, false); /* it still has the request */
    }
    if (op != NULL) {
        sim_op_free(op);
    }
}

void sim_archive_kill_client(void)
{
    if (sim_is_usable(&trial->w, trial->w.n_nodes - 1)) {
        sim_crash_and_return(&trial->w, trial->w.n_nodes - 1);
    }
}

/* ---- More load ---- */

static void on_answer(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct scenario *s = t->data;
    (void)status;
    s->is_moving = s->is_moving && call->op->request.type != DBR_REQUEST_NS_MOVE;
}

/* These let a file grow and shrink, and leave the rows of t. */
static void stir(struct sim_trial *t)
{
    static const char *const texts[] = {
        "CREATE TABLE IF NOT EXISTS u AS SELECT randomblob(9000)",
        "DROP TABLE IF EXISTS u", "VACUUM"};
    struct sim_call *call =
        sim_trial_call(t, DBR_REQUEST_EXEC, sim_trial_pick(t, t->n_ready));
    if (call != NULL) {
        call->op->statements[0].sql = texts[sim_trial_pick(t, 3)];
        sim_trial_send(t, call, on_answer);
    }
}

static void move(struct sim_trial *t)
{
    struct sim_call *call =
        sim_trial_call(t, DBR_REQUEST_NS_MOVE, sim_trial_pick(t, t->n_ready));
    if (call != NULL) {
        call->op->request.subject = call->op->request.ns;
        ((struct scenario *)t->data)->is_moving = true;
        sim_trial_send(t, call, on_answer);
    }
}

static void on_z(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct scenario *s = t->data;
    (void)call;
    s->is_z_busy = false;
    if (s->z_step == Z_ERASE && status == 0) {
        s->facts.z_erased = ++s->facts.z_life;
    }
    s->z_step = (s->z_step + 1) % Z_STEPS;
}

static void use_z(struct sim_trial *t)
{
    static const enum dbr_request_type types[] = {DBR_REQUEST_NS_CREATE, DBR_REQUEST_EXEC,
                                                  DBR_REQUEST_NS_DROP};
    struct scenario *s = t->data;
    struct sim_call *call = sim_trial_call(t, types[s->z_step], 0);
    if (call != NULL) {
        (void)snprintf(s->z_sql, sizeof(s->z_sql), "CREATE TABLE life AS SELECT %d",
                       (int)s->facts.z_life);
        call->op->request.ns = call->op->request.target = "z";
        call->op->request.number = s->z_step == Z_ERASE ? DBR_DROP_ERASE : 0;
        call->op->statements[0].sql = s->z_sql;
        s->is_z_busy = true;
        sim_trial_send(t, call, on_z);
    }
}

/* One member's disk flips a bit in each copy of a namespace. The others can repair it. */
static void rot(struct sim_trial *t)
{
    struct sim_disk *disk = t->w.nodes[0].disk;
    const char *path = NULL;
    char end[16];
    (void)snprintf(end, sizeof(end), "db/%c.db", 'a' + sim_trial_pick(t, t->n_ready));
    for (size_t i = 0; (path = sim_disk_path(disk, i)) != NULL; i++) {
        const char *found = strstr(path, end);
        size_t len = 0;
        uint8_t *data = found != NULL && strcmp(found, end) == 0
                            ? sim_disk_data(disk, path, &len)
                            : NULL;
        if (data != NULL && len > 0) {
            sim_trace(&t->w, "a bit of %s flips", path);
            t->w.nodes[0].has_bad_disk = t->w.nodes[0].may_lack_pages = true;
            data[sim_trial_pick(t, (int)len)] ^= 4U;
        }
    }
}

/* ---- The scenario ---- */

static void configure(struct sim_config *config)
{
    config->has_true_clocks = kind_of(config) != SIM_ARCHIVE_CLOCKS;
    if (kind_of(config) == SIM_ARCHIVE_KILLS) {
        config->nemesis = SIM_NEMESIS_CRASH;
        config->stage_pages = 0;
    }
    if (kind_of(config) == SIM_ARCHIVE_KILLS || config->seed % 7 < 4) {
        config->max_retained_log = 64U << 20U;
    }
}

static void start(struct sim_trial *t)
{
    trial = t;
    sim_set_for_all(&t->w, "archived_until", 1);
    sim_judge_begin(kind_of(&t->w.config));
}

static void tick(struct sim_trial *t)
{
    struct scenario *s = t->data;
    bool is_rough = t->w.faults && kind_of(&t->w.config) != SIM_ARCHIVE_KILLS;
    int dice = t->n_ready > 0 && !t->is_healed ? sim_trial_pick(t, 1000) : 1000;
    if (dice < 15) {
        stir(t);
    } else if (dice < 25 && !s->is_z_busy) {
        use_z(t);
    } else if (dice >= 25 && dice < 28 && is_rough && !s->is_moving) {
        move(t);
    } else if (dice == 28 && is_rough && t->w.config.n_nodes >= 3) {
        rot(t);
    }
    for (int i = 0; i < SIM_ARCHIVE_SPACES; i++) {
        s->facts.rows[i] = t->spaces[i].floor;
    }
    s->facts.unix_ms = SIM_WALL_MS + (int64_t)t->w.now;
    s->facts.n_sent = t->n_writes;
    s->facts.has_faults = t->w.faults;
    for (int i = 0; i < t->w.n_nodes && t->is_healed; i++) {
        t->w.nodes[i].clock_ms = 0;
    }
    sim_judge_tick(&s->facts);
}

static bool is_done(struct sim_trial *t)
{
    (void)t;
    return sim_judge_is_done();
}

static void check(struct sim_trial *t)
{
    for (int i = 0; i < SIM_ARCHIVE_SPACES; i++) {
        struct sim_op *op =
            sim_ns_op(&t->w, sim_trial_node(t), DBR_REQUEST_QUERY, t->spaces[i].name);
        op->statements[0].sql = SIM_ARCHIVE_ROWS;
        if (sim_test_run(&t->w, op, 20000) == 0) {
            sim_judge_rows(i, op->request.sql->results);
        } else {
            sim_fail(&t->w, "%s cannot be read", t->spaces[i].name);
        }
        sim_archive_release(op);
    }
}

static void end(struct sim_trial *t)
{
    sim_judge_end(t->summary, sizeof(t->summary));
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {.n_spaces = SIM_ARCHIVE_SPACES,
                                                 .groups = {0, 0, DEBROS_NEW_GROUP},
                                                 .data_size = sizeof(struct scenario),
                                                 .configure = configure,
                                                 .start = start,
                                                 .tick = tick,
                                                 .is_done = is_done,
                                                 .check = check,
                                                 .end = end};
    return sim_trial_main(&scenario, argc, argv);
}
