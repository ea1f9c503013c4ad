/* A disaster strikes at a step of `ns move`, and an operator recovers the cluster as
 * docs/operate/recover.md says. One writer adds keys all the time. The checks:
 *
 *   - the namespace takes writes again, with higher versions, and the move ends
 *   - it has each acknowledged key that a recovered folder had, and each later one. So no
 *     two groups have served it
 *   - the source has erased its file
 *
 * The seed chooses the plan. Options fix its parts, with the numbers of the enums below:
 *
 *   move_recovery_sim [--first SEED] [--count N] [--verbose 1] [--loss L] [--step S]
 *                     [--behind S] [--twist T] [--founder 0|1] [--home 0|1]
 *                     [--parted 0|1] */
#include <stdio.h>
#include <stdlib.h>

#include "access/partitions.h"
#include "disaster.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "keys.h"

#define NS           "shop"
#define PREFIX       "all/in/" /* one partition */
#define NODES        7
#define KEYS_MAX     1000
#define PAD_BYTES    60000 /* of the first key */
#define TICK_MS      2     /* during the move */
#define CALM_TICK_MS 20

enum step {
    BEFORE,
    PLANNED,
    HELD,
    FOUNDED,
    READY,
    MOVED,   /* in group 0 */
    STOPPED, /* the source has that too */
    SWITCHED,
    OPEN,
    DONE,
    N_STEPS
};

enum loss {
    GROUP_0, /* no machine is lost */
    ALL_BUT_ONE,
    MOST_OF_SOURCE,
    SOURCE,
    MOST_OF_TARGET,
    TARGET,
    GROUP_0_AND_MOST_OF_SOURCE,
    GROUP_0_AND_MOST_OF_TARGET,
    GROUP_0_AND_TARGET,
    N_LOSSES
};

enum twist {
    PLAIN,
    TARGET_HANGS,    /* its log, once it is ready */
    SOURCE_HANGS,    /* the same, once it has stopped */
    SOURCE_REPLACED, /* TARGET_HANGS, and the operator comes after `replace_after` */
    N_TWISTS
};

struct plan {
    enum loss loss;
    enum step step;
    enum step behind; /* from here on the member is off that is recovered later */
    enum twist twist;
    bool loses_founder; /* the first one; it returns before the others */
    bool is_home;       /* the source is group 0 */
    bool is_parted;
};

/* Of one member, when it last ran. 0: it has no data of the group. */
struct folder {
    uint64_t home, source, target; /* applied indexes */
    bool is_open;                  /* the target */
    bool is_lost;
};

struct run {
    struct sim_world w;
    struct dbr_rng rng;
    struct plan plan;
    char name[DBR_PARTITION_NAME_SIZE]; /* that moves */
    uint32_t source, target;
    enum step step;
    uint64_t held_at; /* the writes behind this index are those of the target */
    bool has_source_switched;
    int behind, first_founder; /* -1: none */
    int home;                  /* has recovered group 0; -1: nobody */
    struct folder folders[NODES];
    struct sim_op *move, *put;
    bool writes;
    uint64_t versions[KEYS_MAX]; /* 0: not acknowledged */
    int n_keys, n_old_keys;      /* the old ones are from before the disaster */
};

static int pick(struct run *r, int n)
{
    return (int)dbr_rng_below(&r->rng, (uint64_t)n);
}

static bool goes_on(const struct run *r)
{
    return r->w.result->why[0] == '\0';
}

static bool runs(const struct run *r, int node)
{
    return r->w.nodes[node].phase == SIM_MEMBER;
}

static int any_member(struct run *r)
{
    int node = pick(r, NODES);
    for (int i = 0; i < NODES && !runs(r, node); i++) {
        node = (node + 1) % NODES;
    }
    return node;
}

static const struct dbr_group *replica_at(const struct run *r, int node, uint32_t id)
{
    const struct dbr_group *group =
        runs(r, node) ? dbr_groups_find(r->w.nodes[node].core, id) : NULL;
    return group != NULL && dbr_group_has_rows(group) ? group : NULL;
}

/* ---- The writer -------------------------------------------------------------------- */

static const char *key_of(struct sim_op *op, int number)
{
    (void)snprintf(op->text, sizeof(op->text), PREFIX "%04d", number);
    return op->text;
}

static void write_keys(struct run *r)
{
    static const char pad[PAD_BYTES];
    if (r->put != NULL && sim_op_is_over(r->put)) {
        bool is_acked = r->put->done && r->put->request.status == 0;
        r->versions[r->n_keys - 1] = is_acked ? r->put->request.sql->index : 0;
        sim_op_free(r->put);
        r->put = NULL;
    }
    bool is_busy = r->move != NULL && r->n_old_keys == 0 && r->step < DONE;
    if (r->put == NULL && r->writes && r->n_keys < KEYS_MAX &&
        pick(r, is_busy ? 10 : 20) == 0) {
        int node = any_member(r);
        r->put = sim_ns_op(&r->w, node, DBR_REQUEST_EXEC, NS);
        keys_put(r->put, key_of(r->put, r->n_keys),
                 dbr_bytes(pad, r->n_keys == 0 ? sizeof(pad) : 1));
        r->n_keys++;
        sim_op_begin(&r->w, r->put, 3000);
    }
}

static void pass(struct run *r, dbr_time ms)
{
    for (dbr_time end = r->w.now + ms; r->w.now < end && goes_on(r);) {
        sim_step_until(&r->w, dbr_time_min(end, r->w.now + CALM_TICK_MS));
        write_keys(r);
    }
}

/* ---- The move ---------------------------------------------------------------------- */

static const struct dbr_access_namespace *row_in(const struct run *r,
                                                 const struct dbr_group *group)
{
    static const struct dbr_access_namespace none;
    const struct dbr_access_namespace *ns =
        group != NULL
            ? dbr_access_namespace(dbr_group_access(group), dbr_bytes_str(r->name))
            : NULL;
    return ns != NULL ? ns : &none;
}

static void reach(struct run *r, enum step step, bool is_reached)
{
    r->step = is_reached && step > r->step ? step : r->step;
}

static void look_at_member(struct run *r, int node)
{
    const struct dbr_group *home = replica_at(r, node, 0);
    const struct dbr_group *source = replica_at(r, node, r->source);
    r->target = r->target != 0 ? r->target : row_in(r, home)->moves_to;
    const struct dbr_group *target =
        r->target != 0 ? replica_at(r, node, r->target) : NULL;
    const struct dbr_access_namespace *ns = row_in(r, source);
    struct folder *folder = &r->folders[node];
    *folder = (struct folder){.home = home != NULL ? dbr_group_applied(home) : 0,
                              .source = source != NULL ? dbr_group_applied(source) : 0,
                              .target = target != NULL ? dbr_group_applied(target) : 0,
                              .is_open = target && dbr_group_access(target)->is_open};
    r->held_at = r->held_at != 0 ? r->held_at : ns->moving;
    r->has_source_switched |= source != NULL && (ns->created == 0 || ns->group != 0);
    reach(r, PLANNED, r->target != 0);
    reach(r, HELD, ns->moving != 0);
    reach(r, FOUNDED, target != NULL && dbr_group_access(target)->copied != 0);
    reach(r, MOVED, row_in(r, home)->moved);
    reach(r, STOPPED, ns->moved);
    reach(r, SWITCHED, row_in(r, home)->group > r->source);
    reach(r, OPEN, folder->is_open);
    reach(r, DONE,
          row_in(r, home)->group > r->source && !dbr_group_access(home)->has_moves);
}

static void look(struct run *r)
{
    const struct dbr_directory *directory = sim_directory(&r->w);
    for (int node = 0; node < NODES; node++) {
        if (runs(r, node)) {
            look_at_member(r, node);
        }
    }
    const struct dbr_directory_group *row =
        directory != NULL ? dbr_directory_find(directory, r->target) : NULL;
    reach(r, READY, row != NULL && row->is_ready);
}

static void hang(struct run *r, uint32_t group, dbr_time until)
{
    for (int node = 0; node < NODES; node++) {
        r->w.nodes[node].hanging_group = group;
        r->w.nodes[node].group_hangs_until = until;
    }
}

static void twist(struct run *r)
{
    enum twist twist = r->plan.twist;
    if (r->plan.loses_founder && r->step == FOUNDED && r->first_founder < 0) {
        r->first_founder = sim_group_leader(&r->w, r->target);
        if (r->first_founder >= 0) {
            sim_turn_off(&r->w, r->first_founder);
        }
    } else if ((twist == TARGET_HANGS || twist == SOURCE_REPLACED) && r->step >= READY) {
        hang(r, r->target, r->w.now + 60000);
    } else if (twist == SOURCE_HANGS && r->step >= STOPPED && r->source != 0) {
        hang(r, r->source, r->w.now + 60000);
    }
}

/* A follower of the group that will be recovered. */
static void leave_behind(struct run *r)
{
    enum loss loss = r->plan.loss;
    uint32_t id = loss == MOST_OF_SOURCE   ? r->source
                  : loss == MOST_OF_TARGET ? r->target
                                           : 0;
    for (int i = 0, first = pick(r, NODES); i < NODES && r->behind < 0; i++) {
        int node = (first + i) % NODES;
        if (replica_at(r, node, id) != NULL &&
            !dbr_group_leads(replica_at(r, node, id))) {
            r->behind = node;
            sim_turn_off(&r->w, node);
        }
    }
}

/* A move that cannot reach the step is struck where it stands. */
static void move(struct run *r)
{
    dbr_time end = r->w.now + (r->plan.loses_founder ? 30000 : 15000);
    for (look(r); r->w.now < end && goes_on(r); look(r)) {
        twist(r);
        if (r->plan.behind < r->plan.step && r->step >= r->plan.behind) {
            leave_behind(r);
        }
        if (r->step >= r->plan.step && end - r->w.now > 2500) {
            bool hangs = r->plan.twist != PLAIN && r->step >= SWITCHED;
            end = r->w.now + (dbr_time)(hangs ? 1500 + pick(r, 1000) : pick(r, 8));
        }
        if (r->move == NULL) {
            r->move = sim_ns_op(&r->w, any_member(r), DBR_REQUEST_NS_MOVE, "");
            r->move->request.subject = r->name;
            sim_op_begin(&r->w, r->move, 10000);
        }
        pass(r, TICK_MS);
    }
}

/* ---- The disaster ------------------------------------------------------------------ */

static uint64_t index_in(const struct run *r, int node, uint32_t group)
{
    const struct folder *folder = &r->folders[node];
    return group == 0           ? folder->home
           : group == r->source ? folder->source
                                : folder->target;
}

/* The member that is left with most of the group; -1: there is none. */
static int best_for(const struct run *r, uint32_t group)
{
    int best = -1;
    for (int node = 0; node < NODES; node++) {
        if (!r->folders[node].is_lost && index_in(r, node, group) > 0 &&
            (best < 0 || index_in(r, node, group) > index_in(r, best, group))) {
            best = node;
        }
    }
    return best;
}

static void lose(struct run *r, int node)
{
    r->folders[node].is_lost = true;
    sim_turn_off(&r->w, node);
}

static void lose_group(struct run *r, uint32_t group, bool spares_one)
{
    for (int i = 0, first = r->behind >= 0 ? r->behind : pick(r, NODES); i < NODES; i++) {
        int node = (first + i) % NODES;
        if (index_in(r, node, group) > 0 && spares_one) {
            spares_one = false;
        } else if (index_in(r, node, group) > 0) {
            lose(r, node);
        }
    }
}

static void strike(struct run *r)
{
    enum loss loss = r->plan.loss;
    r->writes = false;
    r->n_old_keys = r->n_keys;
    hang(r, 0, 0);
    if (loss == MOST_OF_SOURCE || loss == SOURCE || loss == GROUP_0_AND_MOST_OF_SOURCE) {
        lose_group(r, r->source, loss != SOURCE || r->source == 0);
    } else if (loss > ALL_BUT_ONE && r->target != 0) {
        lose_group(r, r->target, loss != TARGET && loss != GROUP_0_AND_TARGET);
    }
}

/* ---- The operator ------------------------------------------------------------------ */

static void recover(struct run *r, int node, uint32_t group, bool may_lose_groups)
{
    sim_turn_off(&r->w, node);
    if (sim_recover(&r->w, node, group, may_lose_groups) != 0) {
        sim_fail(&r->w, "node %d cannot recover group %u", node, group);
    }
    sim_turn_on(&r->w, node);
}

static void rejoin(struct run *r, int node)
{
    if (node >= 0 && !r->folders[node].is_lost && r->w.nodes[node].is_lost &&
        goes_on(r)) {
        sim_rejoin(&r->w, node, r->home);
        pass(r, (dbr_time)pick(r, 2500));
    }
}

/* The first founder comes early, and then the source: so it is told before the others. */
static void recover_group_0(struct run *r)
{
    bool has_behind = r->behind >= 0 && !r->folders[r->behind].is_lost &&
                      r->folders[r->behind].home > 0;
    r->home = has_behind ? r->behind : best_for(r, 0);
    for (int node = 0; node < r->w.n_nodes; node++) {
        sim_turn_off(&r->w, node);
    }
    for (int node = 0; node < NODES && r->plan.loss == ALL_BUT_ONE; node++) {
        r->folders[node].is_lost = node != r->home;
    }
    recover(r, r->home, 0, r->plan.loss == ALL_BUT_ONE);
    pass(r, 2000);
    rejoin(r, r->first_founder);
    for (int node = 0; node < NODES && r->first_founder >= 0; node++) {
        if (r->folders[node].source > 0 && r->folders[node].target == 0) {
            rejoin(r, node);
        }
    }
    for (int i = 0, first = pick(r, NODES); i < NODES; i++) {
        rejoin(r, (first + i) % NODES);
    }
}

/* A power failure can take its copy of the tables, and the peers that it knew when it
 * joined may be lost. So it gets all members as bootstrap peers. */
static void restart(struct run *r, int node)
{
    struct sim_node *n = &r->w.nodes[node];
    sim_turn_off(&r->w, node);
    n->n_members = 0;
    for (int other = 0; other < NODES; other++) {
        if (other != node) {
            n->members[n->n_members++] = r->w.nodes[other].addr;
        }
    }
    sim_turn_on(&r->w, node);
}

static void bring_back(struct run *r)
{
    enum loss loss = r->plan.loss;
    if (loss > ALL_BUT_ONE && loss < GROUP_0_AND_MOST_OF_SOURCE) {
        for (int node = 0; node < NODES; node++) {
            if (!r->folders[node].is_lost) {
                restart(r, node); /* no disk hangs any more */
            }
        }
        pass(r, 6000);
        if (sim_group_leader(&r->w, 0) >= 0) {
            return;
        }
    }
    recover_group_0(r);
}

static bool takes_requests(const struct run *r, uint32_t id)
{
    const struct dbr_directory *directory = sim_directory(&r->w);
    const struct dbr_directory_group *row =
        directory != NULL ? dbr_directory_find(directory, id) : NULL;
    return row != NULL && !row->is_away && sim_group_leader(&r->w, id) >= 0;
}

/* The operator looks into the list, and into the folders. */
static void recover_group(struct run *r, uint32_t id)
{
    const struct dbr_directory *directory = sim_directory(&r->w);
    int best = -1;
    if (directory == NULL || takes_requests(r, id)) {
        return;
    }
    for (int node = 0; node < NODES; node++) {
        if (runs(r, node) && dbr_groups_find(r->w.nodes[node].core, id) != NULL &&
            (index_in(r, node, id) > 0 || replica_at(r, node, id) != NULL) &&
            (best < 0 || index_in(r, node, id) > index_in(r, best, id))) {
            best = node;
        }
    }
    if (best >= 0 || dbr_directory_find(directory, id) != NULL) {
        recover(r, best >= 0 ? best : any_member(r), id, true);
        pass(r, 9000);
    }
}

static void recover_groups(struct run *r)
{
    bool is_source_first = pick(r, 2) == 0;
    pass(r, r->plan.twist == SOURCE_REPLACED ? 20000 : 6000);
    for (int i = 0; i < 4 && goes_on(r); i++) {
        uint32_t id = (i % 2 == 0) == is_source_first ? r->source : r->target;
        if (id != 0) {
            recover_group(r, id);
        }
    }
}

/* ---- Checks ------------------------------------------------------------------------ */

static uint64_t last_index(const struct run *r, uint32_t group)
{
    int node = group == 0 && r->home >= 0 ? r->home : best_for(r, group);
    return node >= 0 ? index_in(r, node, group) : 0;
}

static bool has_target_opened(const struct run *r, bool where_it_is_left)
{
    bool has = false;
    for (int node = 0; node < NODES; node++) {
        has |=
            r->folders[node].is_open && !(where_it_is_left && r->folders[node].is_lost);
    }
    return has;
}

/* The keys up to this version must be there. A target that has never opened counts only
 * if group 0 knows that it is ready. The source may erase when the target has opened. */
static uint64_t version_that_is_left(const struct run *r)
{
    bool has_target = r->target != 0 && best_for(r, r->target) >= 0;
    if (has_target_opened(r, true) ||
        (has_target && r->home < 0 && r->step >= READY && !r->plan.loses_founder)) {
        return last_index(r, r->target);
    }
    if (has_target_opened(r, false) && r->has_source_switched) {
        return 0;
    }
    uint64_t index = last_index(r, r->source);
    return r->held_at != 0 && r->held_at < index ? r->held_at : index;
}

static void check_keys(struct run *r)
{
    uint64_t left = version_that_is_left(r);
    for (int i = 0; i < r->n_keys && goes_on(r); i++) {
        if (r->versions[i] == 0 || (i < r->n_old_keys && r->versions[i] > left)) {
            continue;
        }
        struct sim_op *op = sim_ns_op(&r->w, any_member(r), DBR_REQUEST_QUERY, NS);
        keys_command(op, DBR_CMD_KV_GET, key_of(op, i), 1);
        if (sim_test_run(&r->w, op, 20000) != 0 || keys_row(op, 0) == NULL) {
            sim_fail(&r->w, "key %d of %d old ones, with version %llu, is lost", i,
                     r->n_old_keys, (unsigned long long)r->versions[i]);
        }
        sim_op_free(op);
    }
}

/* A source that has survived does not leap over a target that group 0 never knew. */
static void check_versions(struct run *r)
{
    uint64_t highest = 0;
    bool may_fall = r->home >= 0 && sim_group_of(&r->w, r->name) == r->source &&
                    r->source != 0 && has_target_opened(r, false);
    for (int i = 0; i < r->n_keys && !may_fall; i++) {
        if (r->versions[i] != 0 && r->versions[i] <= highest) {
            sim_fail(&r->w, "key %d has the version %llu, after %llu", i,
                     (unsigned long long)r->versions[i], (unsigned long long)highest);
        }
        highest = r->versions[i] > highest ? r->versions[i] : highest;
    }
}

static size_t file_size(struct run *r, int node, const struct dbr_group *group)
{
    char path[128];
    size_t len = 0;
    if (dbr_group_id(group) == 0) {
        (void)snprintf(path, sizeof(path), "db/%s.db", r->name);
    } else {
        (void)snprintf(path, sizeof(path), "groups/%u-%llu/db/%s.db", dbr_group_id(group),
                       (unsigned long long)dbr_group_server(group), r->name);
    }
    return sim_disk_data(r->w.nodes[node].disk, path, &len) != NULL ? len : 0;
}

/* -1: only the group of the namespace has its file. */
static int find_old_file(struct run *r)
{
    for (int node = 0; node < NODES; node++) {
        for (const struct dbr_group *group = runs(r, node) ? r->w.nodes[node].core->group
                                                           : NULL;
             group != NULL; group = dbr_groups_next(r->w.nodes[node].core, group)) {
            if (dbr_group_id(group) != sim_group_of(&r->w, r->name) &&
                file_size(r, node, group) > PAD_BYTES) {
                return node;
            }
        }
    }
    return -1;
}

static bool has_moves(const struct run *r)
{
    int leader = sim_group_leader(&r->w, 0);
    return leader < 0 || r->w.nodes[leader].core->access->has_moves;
}

static bool has_new_key(const struct run *r)
{
    return r->n_keys > r->n_old_keys && r->put == NULL && r->versions[r->n_keys - 1] != 0;
}

static bool is_listed(const struct run *r)
{
    int leader = sim_group_leader(&r->w, 0);
    return leader < 0 || row_in(r, replica_at(r, leader, 0))->created != 0;
}

/* A folder from before the switch keeps its file, and so does the successor of a target
 * that gets no namespace. */
static void check(struct run *r)
{
    if (!is_listed(r) && version_that_is_left(r) == 0) {
        return; /* nobody knows the group that had it */
    }
    for (dbr_time end = r->w.now + 60000;
         goes_on(r) && (has_moves(r) || !has_new_key(r));) {
        pass(r, CALM_TICK_MS);
        if (r->w.now > end) {
            sim_fail(&r->w, has_new_key(r) ? "the move does not end" : "writes fail");
        }
    }
    r->writes = false;
    check_keys(r);
    check_versions(r);
    bool must_erase = r->behind < 0 && r->first_founder < 0 && r->step >= SWITCHED;
    for (int i = 0; must_erase && goes_on(r) && find_old_file(r) >= 0; i++) {
        pass(r, 1000);
        if (i == 40) {
            sim_fail(&r->w, "node %d keeps the old file", find_old_file(r));
        }
    }
}

/* ---- Runs -------------------------------------------------------------------------- */

static void create(struct run *r)
{
    struct sim_op *op = sim_ns_op(&r->w, 0, DBR_REQUEST_NS_CREATE_IN, NS);
    op->request.number = r->plan.is_home ? 0 : DEBROS_NEW_GROUP;
    op->request.partitions = r->plan.is_parted ? 2 : 0;
    sim_op_must(&r->w, op);
    (void)snprintf(r->name, sizeof(r->name), NS);
    if (r->plan.is_parted) {
        dbr_partition_name(r->name, dbr_bytes_str(NS),
                           dbr_partition_of(dbr_bytes_str(PREFIX), 2));
    }
    if (r->plan.twist == SOURCE_REPLACED) {
        sim_set_for_all(&r->w, "replace_after", 10000);
    }
    sim_settle(&r->w, 30000);
    r->source = sim_group_of(&r->w, r->name);
    r->writes = true;
    while (goes_on(r) && r->n_keys < 3) {
        pass(r, 500);
    }
}

static void play(struct run *r)
{
    sim_bring_up(&r->w);
    pass(r, 2000);
    create(r);
    move(r);
    strike(r);
    if (best_for(r, 0) < 0) {
        return; /* only backups help */
    }
    bring_back(r);
    bool was_behind = r->behind >= 0 || r->home == r->first_founder;
    r->writes = r->home < 0 || !was_behind; /* else the applications come last */
    recover_groups(r);
    r->writes = true;
    check(r);
}

static int option(struct run *r, int argc, char **argv, const char *name, int n)
{
    return (int)sim_option(argc, argv, name, (uint64_t)pick(r, n));
}

static bool run_seed(uint64_t seed, int argc, char **argv)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = NODES,
                                      .is_lean = true,
                                      .verbose = sim_option(argc, argv, "--verbose", 0)};
    struct run *r = calloc(1, sizeof(*r));
    struct sim_result result = {0};
    struct plan *plan = &r->plan;
    dbr_rng_seed(&r->rng, seed);
    plan->loss = (enum loss)option(r, argc, argv, "--loss", N_LOSSES);
    plan->step = (enum step)option(r, argc, argv, "--step", N_STEPS + 3);
    plan->step = plan->step == BEFORE || plan->step >= N_STEPS ? SWITCHED : plan->step;
    plan->behind = (enum step)option(r, argc, argv, "--behind", N_STEPS + 3);
    plan->twist = (enum twist)option(r, argc, argv, "--twist", N_TWISTS);
    plan->loses_founder = option(r, argc, argv, "--founder", 4) == 1;
    plan->is_home = option(r, argc, argv, "--home", 3) == 1;
    plan->is_parted = option(r, argc, argv, "--parted", 3) == 1;
    r->behind = r->first_founder = r->home = -1;
    sim_init(&r->w, &config, &result);
    play(r);
    printf("--first %llu --loss %d --step %d --behind %d --twist %d --founder %d --home "
           "%d --parted %d: "
           "at step %d, %d + %d keys%s%s\n",
           (unsigned long long)seed, plan->loss, plan->step, plan->behind, plan->twist,
           plan->loses_founder, plan->is_home, plan->is_parted, r->step, r->n_old_keys,
           r->n_keys - r->n_old_keys, goes_on(r) ? "" : "; FAILED: ", result.why);
    (void)fflush(stdout);
    sim_finish(&r->w);
    if (r->put != NULL) {
        sim_op_free(r->put);
    }
    if (r->move != NULL) {
        sim_op_free(r->move);
    }
    sim_result_finish(&result);
    free(r);
    return result.why[0] == '\0';
}

int main(int argc, char **argv)
{
    uint64_t first = sim_option(argc, argv, "--first", 1);
    bool is_good = true;
    for (uint64_t i = 0; i < sim_option(argc, argv, "--count", 1); i++) {
        is_good = run_seed(first + i, argc, argv) && is_good;
    }
    return is_good ? 0 : 1;
}
