/* Staging under faults, in rounds. After each round all nodes restart, and so forget the
 * commit index. One of them stays down: the others must commit a write without it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "model.h"

#define ROUNDS    4
#define TICK_MS   10
#define SETTLE_MS 30000

static uint64_t below(struct model *m, uint64_t n)
{
    return dbr_rng_below(&m->rng, n);
}

static void trace(struct model *m, const char *what)
{
    for (size_t i = 0; m->config.verbose && i < m->config.n_nodes; i++) {
        struct dbr_consensus_status s = {0};
        struct dbr_consensus_progress p = {0};
        if (m->nodes[i].consensus != NULL) {
            dbr_consensus_status(m->nodes[i].consensus, &s);
            dbr_consensus_progress(m->nodes[i].consensus, &p);
        }
        printf("%d %s: n%d role %d term %d commit %d last %d stop %d restoring %d voters",
               (int)m->now, what, (int)i + 1, (int)s.role, (int)s.term,
               (int)s.commit_index, (int)s.last_index, (int)p.stop.index, p.is_restoring);
        for (size_t k = 0; k < s.n_servers; k++) {
            if (s.servers[k].role == DBR_SERVER_VOTER) {
                printf(" n%d", (int)s.servers[k].id);
            }
        }
        printf("\n");
    }
}

/* There are always three voters or more. */
static void change_voters(struct model *m, struct model_node *leader)
{
    struct dbr_consensus_status status;
    size_t n_voters = 0;
    dbr_consensus_status(leader->consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        n_voters += status.servers[i].role == DBR_SERVER_VOTER;
    }
    bool adds = n_voters == 3 || below(m, 2) == 0;
    (void)dbr_consensus_assign(leader->consensus, 1 + below(m, m->config.n_nodes),
                               adds ? DBR_SERVER_VOTER : DBR_SERVER_STANDBY, m->now);
}

static void load(struct model *m)
{
    struct model_node *leader = model_leader(m);
    uint64_t dice = below(m, 100);
    size_t ns = below(m, m->config.seed % 3 == 0 ? MODEL_NAMES : 2);
    if (leader == NULL) {
        return;
    }
    leader->has_input = true;
    if (dice < 10) {
        (void)model_write(leader, ns);
    } else if (dice < 30) {
        (void)model_stage(leader, ns, 1 + (uint32_t)below(m, 6));
    } else if (dice < 33) {
        model_cancel(leader, ns);
    } else if (dice < 35) {
        change_voters(m, leader);
    } else if (dice == 35 && below(m, 3) == 0) {
        (void)dbr_consensus_transfer(leader->consensus, 0, m->now);
    }
}

static void heal(struct model *m)
{
    memset(m->is_cut, 0, sizeof(m->is_cut));
    for (size_t i = 0; i < m->config.n_nodes; i++) {
        m->nodes[i].lacks_room = m->nodes[i].differs = false;
        m->nodes[i].bulk_ms = 8;
    }
}

static void fault(struct model *m)
{
    size_t a = below(m, m->config.n_nodes);
    struct model_node *node = &m->nodes[a];
    uint64_t dice = below(m, 400);
    if (dice < 3) {
        model_crash(node);
    } else if (dice < 30) {
        model_start(node);
    } else if (dice < 33) {
        m->is_cut[a][below(m, m->config.n_nodes)] = true;
    } else if (dice < 35) {
        for (size_t i = 0; i < m->config.n_nodes; i++) {
            m->is_cut[a][i] = m->is_cut[i][a] = true;
        }
    } else if (dice < 43) {
        node->bulk_ms = 200;
    } else if (dice == 43) {
        node->lacks_room = true;
    } else if (dice == 44) {
        node->differs = true;
    } else if (dice < 50) {
        heal(m);
    }
}

static void commit_one(struct model *m)
{
    uint64_t from = m->now;
    struct model_node *writer = NULL;
    while (m->why[0] == '\0') {
        struct model_node *leader = model_leader(m);
        if (leader != NULL && leader == writer && leader->lanes[0].after != 0 &&
            leader->disk.state.index >= leader->lanes[0].after) {
            return;
        }
        if (leader != NULL && model_write(leader, 0)) {
            writer = leader;
        }
        model_run(m, 200);
        if (m->now - from > SETTLE_MS) {
            trace(m, "stuck");
            model_fail(m, "a majority commits nothing");
        }
    }
}

static bool is_settled(const struct model *m)
{
    for (size_t i = 0; i < m->config.n_nodes; i++) {
        const struct model_disk *disk = &m->nodes[i].disk;
        for (size_t ns = 0; ns < MODEL_NAMES; ns++) {
            if (disk->stages[ns].staged.id.number != 0 ||
                disk->state.dbs[ns].hash != m->nodes[0].disk.state.dbs[ns].hash) {
                return false;
            }
        }
    }
    return true;
}

static void restart(struct model *m, size_t but)
{
    for (size_t i = 0; i < m->config.n_nodes; i++) {
        model_crash(&m->nodes[i]);
    }
    for (size_t i = 0; i < m->config.n_nodes; i++) {
        if (i != but) {
            model_start(&m->nodes[i]);
        }
    }
}

static void run(struct model *m)
{
    for (int round = 0; round < ROUNDS; round++) {
        m->abort_odds = 8;
        for (uint64_t n = 100 + below(m, 300); n > 0; n--) {
            load(m);
            fault(m);
            model_run(m, TICK_MS);
            trace(m, "faults");
        }
        m->abort_odds = 0;
        heal(m);
        size_t absent = below(m, m->config.n_nodes);
        if (round < ROUNDS - 1 || m->config.seed % 4 < 2) {
            restart(m, absent);
        }
        for (size_t i = 0; i < m->config.n_nodes; i++) {
            if (i != absent) {
                model_start(&m->nodes[i]);
            }
        }
        commit_one(m);
        model_start(&m->nodes[absent]);
    }
    for (int i = 0; i < SETTLE_MS / 100 && !is_settled(m); i++) {
        model_run(m, 100);
    }
    if (!is_settled(m)) {
        trace(m, "end");
        model_fail(m, "the nodes differ at the end, or one keeps a stage");
    }
    restart(m, MODEL_NODES);
}

int main(int argc, char **argv)
{
    uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    uint64_t seen[4] = {0};
    for (uint64_t seed = first; seed < first + count; seed++) {
        const struct model_config config = {.seed = seed,
                                            .n_nodes = seed % 5 < 3 ? 3 : 1 + seed % 5,
                                            .n_voters = 3,
                                            .chunk = 2,
                                            .delay_ms = 1 + seed % 7 * 2,
                                            .verbose = argc > 3};
        struct model *m = model_create(&config);
        run(m);
        bool is_ok = m->why[0] == '\0';
        if (!is_ok) {
            printf("staging_sim %d 1 verbose: at %d ms: %s\n", (int)seed, (int)m->now,
                   m->why);
        }
        seen[0] += m->n_commit_records;
        seen[1] += m->n_missed;
        seen[2] += m->n_foreign;
        seen[3] += m->n_snapshots;
        model_destroy(m);
        if (!is_ok) {
            return 1;
        }
    }
    printf("%d stamps, %d stops, %d reads for an earlier leader, %d snapshots\n",
           (int)seen[0], (int)seen[1], (int)seen[2], (int)seen[3]);
    return count >= 40 && (seen[0] == 0 || seen[1] == 0 || seen[2] == 0 || seen[3] == 0);
}
