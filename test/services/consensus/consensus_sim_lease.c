/* The read lease in the simulation: clocks and settings that differ, and faults that
 * elect a successor as early as possible, behind the back of the leader. */
#include "consensus/read_lease.h"
#include "consensus_sim_inner.h"

#define SLOW_RATE 900 /* milliseconds of a clock in a true second */
#define FAST_RATE 1100
#define STALL_MS  900 /* for which appends get lost, but no probes */

static bool one_in(struct sim *s, uint64_t n)
{
    return sim_below(s, n) == 0;
}

static dbr_time read_clock(void *data)
{
    const struct node *node = data;
    return node->clock_base + (*node->true_now * node->clock_rate / 1000);
}

/* Each start is that of a new machine, with new settings. */
void sim_lease_configure(struct dbr_consensus_config *config, struct sim *s, int i)
{
    static const uint32_t leases_ms[] = {0, 0, 100, 100, 400, 1000, 1000, 1000};
    struct node *node = &s->nodes[i];
    node->true_now = &s->now;
    node->clock_base = sim_below(s, 100000);
    node->clock_rate = one_in(s, 2) ? SLOW_RATE : FAST_RATE;
    node->wakes_at = 0;
    config->lease_clock = read_clock;
    config->lease_clock_data = node;
    config->lease_ms = leases_ms[sim_below(s, 8)];
    if (config->lease_ms == 0 && s->now <= node->crashed_at + DBR_READ_LEASE_MAX_MS) {
        config->lease_ms = node->lease_ms; /* the host would wait */
    }
    node->lease_ms = config->lease_ms;
    config->election_ms = config->lease_ms < 400 ? 150 : 1000;
    node->election_ms = config->election_ms;
    config->heartbeat_ms = 30;
}

/* A read at each server that takes itself for the leader. */
void sim_lease_read(struct sim *s)
{
    for (int i = 0; i < (int)s->config.n; i++) {
        struct dbr_consensus_status status;
        if (s->nodes[i].c != NULL) {
            dbr_consensus_status(s->nodes[i].c, &status);
            if (status.role == DBR_CONSENSUS_LEADER) {
                sim_read_at(s, i);
            }
        }
    }
}

static void cut_off(struct sim *s, int leader)
{
    for (int i = 0; i < (int)s->config.n; i++) {
        s->nodes[i].side = i == leader || one_in(s, 8);
    }
}

/* Such a message is on an old connection, and others overtake it. */
uint64_t sim_lease_delay_ms(struct sim *s, int from, int type)
{
    if (s->healed) {
        return 0;
    }
    if (type == DBR_MESSAGE_TIMEOUT && one_in(s, 4)) {
        uint64_t given_up_ms = s->nodes[from].election_ms;
        s->nodes[from].stalls_at = s->now + given_up_ms;
        return given_up_ms + sim_below(s, 300);
    }
    return type == DBR_MESSAGE_READ_ACK && one_in(s, 4) ? sim_below(s, 900) : 0;
}

/* An ack that is on its way passes a cut. Who hands over may not hear what follows. */
bool sim_lease_arrives(struct sim *s, const struct event *e, bool is_connected)
{
    dbr_time stalls_at = s->nodes[e->from].stalls_at;
    if (e->value == DBR_MESSAGE_APPEND && stalls_at <= s->now &&
        s->now < stalls_at + STALL_MS) {
        return false;
    }
    if (e->value == DBR_MESSAGE_TIMEOUT && !s->healed && one_in(s, 2)) {
        cut_off(s, e->from);
    }
    return is_connected || e->value == DBR_MESSAGE_READ_ACK;
}

static void restart_others(struct sim *s, int leader)
{
    for (int i = 0; i < (int)s->config.n; i++) {
        if (i != leader && s->nodes[i].c != NULL && !one_in(s, 4)) {
            sim_crash(s, i);
            sim_schedule(s, s->now + 1 + sim_below(s, 30), A_RESTART, i);
        }
    }
}

static void strike(struct sim *s, int leader)
{
    struct node *node = &s->nodes[leader];
    cut_off(s, leader);
    if (!one_in(s, 4)) {
        sim_connect(s, leader, false, 5);
    }
    if (one_in(s, 4)) {
        restart_others(s, leader);
    }
    if (one_in(s, 3)) {
        node->slept_at = s->now;
        node->wakes_at = s->now + sim_below(s, 2500);
    }
}

/* Takes the vote from the longest promise, or gives one back. */
static void change_voters(struct sim *s, int leader)
{
    struct dbr_consensus *c = s->nodes[leader].c;
    struct dbr_consensus_status status;
    uint64_t voter = 0;
    uint64_t standby = 0;
    int n_others = 0;
    dbr_consensus_status(c, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        uint64_t id = status.servers[i].id;
        if (status.servers[i].role != DBR_SERVER_VOTER) {
            standby = id;
        } else if (id != status.id &&
                   (n_others++ == 0 ||
                    s->nodes[id - 1].lease_ms > s->nodes[voter - 1].lease_ms)) {
            voter = id;
        }
    }
    (void)(n_others > 2 ? dbr_consensus_assign(c, voter, DBR_SERVER_STANDBY, s->now)
                        : dbr_consensus_assign(c, standby, DBR_SERVER_VOTER, s->now));
}

/* Else those with short timeouts would lead, which have little of a lease. */
static bool prefers_another(struct sim *s, int leader)
{
    for (size_t i = 0; i < s->config.n; i++) {
        if (s->nodes[i].lease_ms > s->nodes[leader].lease_ms &&
            dbr_consensus_transfer(s->nodes[leader].c, i + 1, s->now) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the time until the next fault. */
static uint64_t aim_at(struct sim *s, int leader)
{
    if (!s->strikes_next && prefers_another(s, leader)) {
        return 500;
    }
    uint64_t dice = s->strikes_next ? 0 : sim_below(s, 5);
    s->strikes_next = dice >= 2;
    if (dice == 0) {
        strike(s, leader);
    } else if (dice == 1) {
        (void)dbr_consensus_transfer(s->nodes[leader].c, 0, s->now);
    } else if (dice == 2) {
        s->nodes[leader].stalls_at = s->now;
        return sim_below(s, STALL_MS);
    } else {
        change_voters(s, leader);
        return sim_below(s, 100);
    }
    return 1200 + sim_below(s, 500);
}

bool sim_lease_fault(struct sim *s)
{
    bool was_cut = false;
    for (size_t i = 0; i < s->config.n; i++) {
        was_cut = was_cut || s->nodes[i].side != 0;
        s->nodes[i].side = 0;
    }
    int leader = sim_leader(s);
    if (was_cut || leader < 0 || s->now < s->nodes[leader].wakes_at) {
        sim_schedule(s, s->now + 300 + sim_below(s, 500), A_FAULT, -1);
        return true;
    }
    if (!s->strikes_next && one_in(s, 4)) {
        return false;
    }
    sim_schedule(s, s->now + aim_at(s, leader), A_FAULT, -1);
    sim_drain(s, leader);
    return true;
}
