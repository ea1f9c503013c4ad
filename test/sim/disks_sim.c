/* A minority of three or five members has bad disks. No acknowledged write is lost, no
 * read is wrong, no request fails, no member ends, and the replicas become equal again.
 * Only a member whose log, vote or identity was hit may end.
 *
 * In each eighth run, all three members have a damaged page instead, each another one.
 * Then requests may fail until the cluster has healed.
 *
 * From the seed 100000 on, the member with a bad log meets only one that is behind.
 * Together they are a majority, and must not elect a leader that lacks writes.
 *
 * From 200000 on, one member gets foreign databases instead. There are two groups, so
 * such a file can name an entry that the log does not have.
 *
 * From 300000 on, the faults are those of the first seeds, and the keys of one namespace
 * have a time to live. A leader may have lost that database, and its clock with it.
 *
 *   disks_sim FIRST_SEED COUNT [verbose] */
#include <stdio.h>
#include <stdlib.h>

#include "disks.h"
#include "files/path.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/group.h"
#include "group/status.h"
#include "runtime/cluster_file.h"
#include "vfs/page.h"

#define ROUNDS      2
#define STAGE_PAGES 12
#define ABSENT_MS   2500 /* the log forgets what a member has missed */
#define WAIT_MS     1500 /* for a file that lives shortly */
#define STARTS      3    /* an operator tries so often */
#define MANY_SEEDS  200  /* they meet each fault */
#define NEEDED_FROM 100000
#define MIXED_FROM  200000
#define EXPIRE_FROM 300000
#define ELECTION_MS 5000

enum scene { PLAIN, STAGING, RECEIVING, MOVING, SENDING, EACH, SCENES };
enum stop { RUNNING, CLEAN, KILL, POWER_CUT, BLACKOUT, STOPS };

static struct {
    unsigned scenes[SCENES], stops[STOPS];
    unsigned at_leaders, ended, worn_out;
} counts;

static struct sim_op *moves[ROUNDS];

/* ---- Members ---- */

static void on_give_up(struct sim_world *w, int node, const char *why)
{
    struct disks_member *m = &DBR_CONTAINER_OF(w, struct disks, w)->members[node];
    sim_trace(w, "n%d gives up: %s", node, why);
    if (!m->may_end && !(m->may_doubt_log && strstr(why, "log is older") != NULL)) {
        sim_fail(w, "%s: n%d: %s", w->nodes[node].core != NULL ? "ended" : "no start",
                 node, why);
    } else if (++m->n_ends == STARTS) {
        w->nodes[node].is_lost = true;
        counts.ended++;
    }
}

static void stop_member(struct disks *d, int node, enum stop stop)
{
    if (stop == RUNNING || d->w.nodes[node].core == NULL) {
        return;
    }
    if (stop == KILL) {
        sim_disk_kill(d->w.nodes[node].disk);
    }
    if (stop <= KILL) {
        sim_close_node(&d->w, node);
    } else {
        sim_crash_node(&d->w, node, true);
    }
    sim_disk_revive(d->w.nodes[node].disk);
}

static void start_all(struct disks *d)
{
    for (int i = 0; i < d->w.config.n_nodes && disks_is_good(d); i++) {
        if (d->w.nodes[i].core == NULL) {
            sim_start_node(&d->w, i);
        }
    }
}

/* In all its groups. It may refuse, or hand over again. */
static void make_leader(struct disks *d, int node)
{
    struct sim_world *w = &d->w;
    if (!sim_is_usable(w, node)) {
        return;
    }
    DBR_FOREACH_GROUP(group, w->nodes[node].core)
    {
        uint32_t id = dbr_group_id(group);
        int leader = sim_group_leader(w, id);
        if (leader >= 0 && leader != node && sim_is_usable(w, leader)) {
            (void)dbr_group_transfer(dbr_groups_find(w->nodes[leader].core, id),
                                     dbr_group_server(group), w->now);
            sim_drain(w, leader);
        }
    }
    disks_pass(d, 200, true);
}

static void mark_bad(struct disks *d, int node)
{
    struct sim_node *n = &d->w.nodes[node];
    n->has_bad_disk = n->may_lack_pages = true;
    d->members[node] =
        (struct disks_member){.run = d, .node = node, .old = sim_disk_clone(n->disk, 1)};
}

static void make_bad(struct disks *d, int node)
{
    stop_member(d, node, disks_pick(d, 2) == 0 ? CLEAN : RUNNING);
    mark_bad(d, node);
    start_all(d);
}

/* ---- Rounds ---- */

static void wait_for_file(struct disks_member *m, enum disks_kind kind)
{
    if (disks_pick(m->run, 3) == 0) {
        disks_set_trap(m, kind);
    }
    for (int ms = 0; ms < WAIT_MS && !disks_has_kind(m, kind); ms += 10) {
        disks_pass(m->run, 10, true);
    }
}

static void be_absent(struct disks *d, int node)
{
    stop_member(d, node, CLEAN + disks_pick(d, 3));
    disks_pass(d, ABSENT_MS, true);
    if (d->w.config.seed % 2 == 0) { /* then only the snapshot sees the copy */
        start_all(d);
    }
    if (!d->w.nodes[node].has_bad_disk) {
        disks_copy_aside(d, node);
    }
    start_all(d);
}

static void begin_move(struct disks *d, int round)
{
    const char *ns = disks_spaces[1 + disks_pick(d, DISKS_SPACES - 1)];
    moves[round] = sim_ns_op(&d->w, d->w.n_nodes - 1, DBR_REQUEST_NS_MOVE, ns);
    moves[round]->request.subject = ns;
    sim_op_begin(&d->w, moves[round], 60000);
}

static void set_scene(struct disks_member *m, enum scene scene, int round)
{
    struct disks *d = m->run;
    counts.scenes[scene]++;
    d->writes_large = scene == STAGING;
    if (scene == STAGING) {
        wait_for_file(m, KIND_STAGE);
    } else if (scene == RECEIVING) {
        be_absent(d, m->node);
        wait_for_file(m, disks_pick(d, 3) == 0 ? KIND_IMAGE : KIND_RECEIVED);
    } else if (scene == SENDING) {
        be_absent(d, (m->node + 2) % d->w.config.n_nodes);
        disks_set_trap(m, KIND_TMP);
    } else if (scene == MOVING) {
        begin_move(d, round);
        if (disks_pick(d, 2) == 0) {
            wait_for_file(m, KIND_TMP);
        }
    }
    if (disks_pick(d, 2) == 0) {
        disks_pass(d, (dbr_time)disks_pick(d, scene == MOVING ? 1200 : 400), true);
    }
    d->writes_large = false;
}

static void hit(struct disks_member *m)
{
    struct disks *d = m->run;
    enum stop stop = (enum stop)disks_pick(d, STOPS + 2) % STOPS;
    counts.stops[stop]++;
    counts.at_leaders += sim_group_leader(&d->w, 0) == m->node;
    sim_trace(&d->w, "n%d FAULTS after stop %d", m->node, (int)stop);
    for (int i = 0; i < d->w.config.n_nodes; i++) {
        stop_member(d, i, i == m->node || stop == BLACKOUT ? stop : RUNNING);
    }
    if (d->w.nodes[m->node].store == NULL) { /* it may have ended by itself */
        sim_disk_revive(d->w.nodes[m->node].disk);
    }
    for (int n = disks_pick(d, 2) == 0 ? 1 : 1 + disks_pick(d, 3); n > 0; n--) {
        disks_strike(m);
    }
    start_all(d);
}

static void play_round(struct disks *d, int bad, int n_bad, int round)
{
    /* A good member is absent only before the first fault. */
    enum scene scene = (enum scene)disks_pick(d, round == 0 ? SENDING + 1 : SENDING);
    if (d->mixes_files && round == 0) {
        scene = MOVING;
    } else if (scene == MOVING && n_bad > 1) {
        scene = PLAIN; /* they could be the majority of the new group */
    }
    sim_trace(&d->w, "FAULTS in scene %d", (int)scene);
    if (scene == SENDING || disks_pick(d, 2) == 0) {
        make_leader(d, bad);
    }
    set_scene(&d->members[bad], scene, round);
    for (int i = 0; i < n_bad && disks_is_good(d); i++) {
        hit(&d->members[(bad + i) % d->w.config.n_nodes]);
    }
    disks_pass(d, (dbr_time)disks_pick(d, 1200), disks_pick(d, 3) > 0);
    if (disks_pick(d, 3) > 0) {
        make_leader(d, bad);
    }
    d->resting = disks_pick(d, DISKS_SPACES + 1);
    disks_pass(d, 800, true);
}

static void play_minority(struct disks *d)
{
    int n = d->w.config.n_nodes;
    int bad = disks_pick(d, (size_t)n);
    int n_bad = n == 5 && disks_pick(d, 3) > 0 ? 2 : 1;
    for (int i = 0; i < n_bad; i++) {
        make_bad(d, (bad + i) % n);
    }
    disks_pass(d, 1200, true);
    d->resting = disks_pick(d, DISKS_SPACES + 1);
    for (int round = 0; round < ROUNDS && disks_is_good(d); round++) {
        play_round(d, bad, n_bad, round);
    }
    for (int i = 0; i < n; i++) {
        sim_disk_set_hook(d->w.nodes[i].disk, NULL, NULL);
    }
}

static void play_each(struct disks *d)
{
    char path[DBR_PATH_MAX];
    size_t len = 0;
    int space = disks_pick(d, DISKS_SPACES + 1);
    bool is_at_rest = disks_pick(d, 2) == 0;
    counts.scenes[EACH]++;
    (void)snprintf(path, sizeof(path), "db/%s.db",
                   space < DISKS_SPACES ? disks_spaces[space] : DBR_SQL_SYSTEM_NAMESPACE);
    for (int i = 0; i < 3; i++) {
        make_bad(d, i);
    }
    disks_pass(d, 2000, true);
    if (disks_pick(d, 2) == 0) {
        disks_load_drain(d);
        disks_pass(d, 500, false);
    }
    for (int i = 0; i < 3; i++) {
        stop_member(d, i, CLEAN);
    }
    (void)sim_disk_data(d->w.nodes[0].disk, path, &len);
    if (!is_at_rest) {
        start_all(d);
        disks_pass(d, 1500, false);
    }
    d->may_refuse = true;
    int turn = disks_pick(d, 3);
    for (int i = 0; i < 3 && disks_is_good(d); i++) {
        int page = 3 * disks_pick(d, len / DBR_PAGE_SIZE / 3) + (i + turn) % 3;
        disks_damage_page(&d->members[i], path, (size_t)page);
    }
    start_all(d);
    disks_pass(d, 3000, disks_pick(d, 4) > 0);
}

/* By this file, a start knows that there must be a log. */
static void write_cluster_file(struct sim_world *w, int node)
{
    static struct dbr_cluster_file file;
    memcpy(file.cluster_id, w->cluster_id, sizeof(file.cluster_id));
    if (dbr_cluster_file_write(&file, sim_disk_fs(w->nodes[node].disk), NULL) != 0) {
        sim_fail(w, "n%d cannot write " DBR_CLUSTER_FILE, node);
    }
}

static void play_needed(struct disks *d)
{
    int bad = disks_pick(d, 3);
    int behind = (bad + 1) % 3;
    int good = (bad + 2) % 3;
    struct disks_member *m = &d->members[bad];
    enum stop stop = CLEAN + disks_pick(d, 3);
    if (disks_pick(d, 2) == 0) {
        begin_move(d, 0);
        disks_pass(d, 8000, false);
    }
    make_leader(d, disks_pick(d, 2) == 0 ? bad : good);
    disks_load_drain(d);
    stop_member(d, behind, CLEAN);
    disks_pass(d, 2000, false);
    write_cluster_file(&d->w, bad);
    mark_bad(d, bad);
    m->is_needed = d->may_refuse = true;
    d->spares_logs = false;
    disks_pass(d, 20 + (dbr_time)disks_pick(d, disks_pick(d, 4) == 0 ? 1500 : 60), true);
    disks_load_drain(d);
    disks_pass(d, 300, false);
    counts.stops[stop]++;
    stop_member(d, good, CLEAN);
    stop_member(d, bad, stop);
    disks_strike_log(m, stop != CLEAN);
    sim_start_node(&d->w, behind);
    sim_start_node(&d->w, bad);
    disks_pass(d, ELECTION_MS, false);
    disks_pass(d, 500, true);
    start_all(d);
    disks_pass(d, 500, true);
}

/* ---- Runs ---- */

/* Afterwards no power cut takes the tables from a replica. */
static void warm_up(struct disks *d)
{
    disks_load_create(d);
    for (int i = 0; i < d->w.config.n_nodes; i++) {
        stop_member(d, i, CLEAN);
    }
    start_all(d);
    disks_pass(d, 1500, true);
}

static bool run(uint64_t seed, bool verbose)
{
    struct disks *d = calloc(1, sizeof(*d));
    dbr_rng_seed(&d->rng, seed);
    d->keys_expire = seed >= EXPIRE_FROM;
    d->mixes_files = seed >= MIXED_FROM && !d->keys_expire;
    bool hits_each = disks_pick(d, 8) == 0 && !d->mixes_files;
    struct sim_config config = {.seed = seed, .verbose = verbose};
    bool is_needed = seed >= NEEDED_FROM && seed < MIXED_FROM;
    config.n_nodes = config.voters =
        !hits_each && seed < NEEDED_FROM && disks_pick(d, 5) == 0 ? 5 : 3;
    config.stage_pages = disks_pick(d, 4) > 0 ? STAGE_PAGES : 0;
    config.is_shipped = is_needed && disks_pick(d, 3) > 0; /* pages stay in memory */
    config.scrub_ms = DISKS_SCRUB_MS;
    config.is_lean = disks_pick(d, 8) > 0;
    d->spares_logs = disks_pick(d, 4) > 0;
    d->resting = DISKS_SPACES;
    sim_init(&d->w, &config, &d->result);
    sim_bring_up(&d->w);
    d->w.gives_up = on_give_up;
    warm_up(d);
    (is_needed ? play_needed : hits_each ? play_each : play_minority)(d);
    disks_check_end(d);
    bool is_good = disks_is_good(d);
    if (!is_good) {
        printf("seed %llu failed: %s; after%s\n", (unsigned long long)seed, d->result.why,
               d->story);
    }
    counts.worn_out += d->n_worn_out;
    sim_finish(&d->w);
    disks_load_destroy(d);
    for (int i = 0; i < ROUNDS; i++) {
        if (moves[i] != NULL) {
            sim_op_free(moves[i]);
            moves[i] = NULL;
        }
    }
    for (int i = 0; i < DISKS_NODES; i++) {
        sim_disk_destroy(d->members[i].old);
    }
    sim_result_finish(&d->result);
    free(d);
    return is_good;
}

int main(int argc, char **argv)
{
    uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    unsigned failed = 0;
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    for (uint64_t seed = first; seed < first + count; seed++) {
        failed += !run(seed, argc > 3);
    }
    bool has_all = disks_print_hits();
    printf(
        "rounds: %u plain, %u staging, %u receiving, %u sending, %u moving, %u on each "
        "member\n",
        counts.scenes[PLAIN], counts.scenes[STAGING], counts.scenes[RECEIVING],
        counts.scenes[SENDING], counts.scenes[MOVING], counts.scenes[EACH]);
    printf("members: %u running, %u stopped, %u killed, %u without power, %u with all "
           "others; %u leaders; %u gave up\n",
           counts.stops[RUNNING], counts.stops[CLEAN], counts.stops[KILL],
           counts.stops[POWER_CUT], counts.stops[BLACKOUT], counts.at_leaders,
           counts.ended);
    printf("%u requests used up their attempts or leaders while members stopped\n",
           counts.worn_out);
    printf("%llu seeds: %u failed\n", (unsigned long long)count, failed);
    return failed != 0 || (count >= MANY_SEEDS && first < NEEDED_FROM && !has_all);
}
