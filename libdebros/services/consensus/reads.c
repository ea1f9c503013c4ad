#include "consensus/reads.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "consensus/internal.h"

void dbr_reads_init(struct dbr_consensus *c)
{
    struct dbr_reads *q = &c->reads;
    dbr_ring_init(&q->waiting, sizeof(uint64_t), DBR_READS_MAX);
    dbr_ring_init(&q->strong, sizeof(uint64_t), DBR_READS_MAX);
    for (size_t i = 0; i < DBR_READS_BARRIERS; i++) {
        dbr_ring_init(&q->barriers[i].tokens, sizeof(uint64_t), DBR_READS_MAX);
    }
}

void dbr_reads_finish(struct dbr_consensus *c)
{
    struct dbr_reads *q = &c->reads;
    dbr_ring_finish(&q->waiting);
    dbr_ring_finish(&q->strong);
    for (size_t i = 0; i < DBR_READS_BARRIERS; i++) {
        dbr_ring_finish(&q->barriers[i].tokens);
    }
}

static void answer_first(struct dbr_consensus *c, struct dbr_ring *tokens, size_t n,
                         int status, uint64_t index)
{
    struct dbr_event_item item = {.type = DBR_CONSENSUS_READ, .status = status};
    item.index = status == 0 ? index : 0;
    for (size_t i = 0; i < n && dbr_ring_pop(tokens, &item.token); i++) {
        dbr_consensus_push(c, &item);
    }
}

/* Answers all of `tokens`. */
static void answer_reads(struct dbr_consensus *c, struct dbr_ring *tokens, int status,
                         uint64_t index)
{
    answer_first(c, tokens, tokens->len, status, index);
}

static void swap(struct dbr_ring *a, struct dbr_ring *b)
{
    struct dbr_ring ring = *a;
    *a = *b;
    *b = ring;
}

static int add_read(struct dbr_consensus *c, struct dbr_ring *to, uint64_t token)
{
    if (!dbr_consensus_leads(c)) {
        return DEBROS_ENOTLEADER;
    }
    return dbr_ring_push(to, &token) ? 0 : DEBROS_EBUSY;
}

int dbr_reads_add(struct dbr_consensus *c, uint64_t token)
{
    return add_read(c, &c->reads.waiting, token);
}

int dbr_reads_add_strong(struct dbr_consensus *c, uint64_t token)
{
    return add_read(c, &c->reads.strong, token);
}

/* ---- By probes -------------------------------------------------------------- */

static const struct dbr_read_round *newest_round(const struct dbr_reads *q)
{
    return &q->rounds[q->round % DBR_READS_ROUNDS];
}

static bool is_asking(const struct dbr_consensus *c)
{
    return c->reads.settled < c->reads.round && dbr_consensus_leads(c);
}

static bool has_acked(const struct dbr_read_round *round, uint64_t id)
{
    for (size_t i = 0; i < round->n_acks; i++) {
        if (round->acks[i] == id) {
            return true;
        }
    }
    return false;
}

static bool is_majority(const struct dbr_consensus *c, const struct dbr_read_round *round,
                        const struct dbr_configuration *configuration)
{
    unsigned confirmed = 0;
    for (size_t i = 0; i < configuration->n; i++) {
        const struct dbr_server *server = &configuration->servers[i];
        confirmed += server->role == DBR_SERVER_VOTER &&
                     (server->id == c->config.id || has_acked(round, server->id));
    }
    return confirmed > dbr_configuration_voters(configuration) / 2;
}

static bool is_confirmed(const struct dbr_consensus *c,
                         const struct dbr_read_round *round)
{
    const struct dbr_configuration *newest = dbr_history_newest(&c->members);
    const struct dbr_configuration *committed =
        dbr_history_committed(&c->members, c->applied);
    return is_majority(c, round, newest) &&
           (committed == newest || committed == NULL || is_majority(c, round, committed));
}

static void probe(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_message m = {.type = DBR_MESSAGE_READ_PROBE,
                            .server = id,
                            .term = c->view.term,
                            .read.round = c->reads.round};
    dbr_read_lease_ask(&m, c);
    dbr_post(c, &m);
}

/* With a lease it also asks those that have answered, for a new promise. */
static void probe_all(struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    c->reads.repeat_at = dbr_time_add(c->now, c->config.heartbeat_ms);
    c->reads.probed_at = c->now;
    c->reads.widen_at = DBR_TIME_NEVER;
    for (size_t i = 0; i < members->n; i++) {
        uint64_t id = members->servers[i].id;
        if (id != c->config.id && members->servers[i].role == DBR_SERVER_VOTER &&
            (c->lease.ms != 0 || !has_acked(newest_round(&c->reads), id))) {
            probe(c, id);
        }
    }
}

/* Whether the acks of the last round name the voters for the next one. */
static bool knows_quickest(const struct dbr_consensus *c)
{
    const struct dbr_reads *q = &c->reads;
    return c->lease.ms == 0 && q->term == c->view.term &&
           c->now < q->probed_at + DBR_READS_QUICK_MS && is_confirmed(c, newest_round(q));
}

static void probe_quickest(struct dbr_consensus *c, const struct dbr_read_round *last)
{
    c->reads.widen_at = dbr_time_add(c->now, DBR_READS_QUICK_MS);
    for (size_t i = 0; i < last->n_acks; i++) {
        probe(c, last->acks[i]);
    }
}

/* The last command that is committed. It may still be on its way to the own disk, and is
 * not given to APPLY before. */
static uint64_t committed_command(const struct dbr_consensus *c)
{
    uint64_t index = c->view.commit;
    while (index > c->applied &&
           dbr_entries_at(&c->entries, index)->type != DBR_ENTRY_COMMAND) {
        index--;
    }
    return index > c->applied ? index : c->last_command;
}

/* Rounds that overlap are spread over a round trip, so that a place is free for each. */
static dbr_time next_round_at(const struct dbr_consensus *c)
{
    const struct dbr_reads *q = &c->reads;
    if (q->waiting.len == q->n_asking || !dbr_repair_is_ready(c)) {
        return DBR_TIME_NEVER;
    }
    if (q->settled == q->round) {
        return 0;
    }
    if (q->round - q->settled == DBR_READS_ROUNDS || q->term != c->view.term) {
        return DBR_TIME_NEVER;
    }
    return newest_round(q)->began_at + DBR_READS_GAP_MS + q->took_ms / DBR_READS_ROUNDS;
}

static void begin_round(struct dbr_consensus *c)
{
    DBR_FAILPOINT("consensus.reads.begin_round");
    struct dbr_reads *q = &c->reads;
    const struct dbr_read_round *last = knows_quickest(c) ? newest_round(q) : NULL;
    struct dbr_read_round *round = &q->rounds[++q->round % DBR_READS_ROUNDS];
    round->began_at = c->now;
    round->index = committed_command(c);
    round->n_tokens = q->waiting.len - q->n_asking;
    round->n_acks = dbr_read_lease_use(round->acks, c);
    q->n_asking = q->waiting.len;
    q->term = c->view.term;
    q->widen_at = DBR_TIME_NEVER;
    if (is_confirmed(c, round)) {
        q->n_leased += round->n_acks > 0;
        return;
    }
    q->n_probed++;
    if (last != NULL) {
        probe_quickest(c, last);
    } else {
        probe_all(c);
    }
}

/* Rounds end in their order: confirmed, or with the leadership of their term. */
static void settle_rounds(struct dbr_consensus *c)
{
    struct dbr_reads *q = &c->reads;
    bool leads = dbr_consensus_leads(c) && c->failed == 0 && c->view.term == q->term;
    while (q->settled < q->round) {
        const struct dbr_read_round *round =
            &q->rounds[(q->settled + 1) % DBR_READS_ROUNDS];
        if (leads && (!is_confirmed(c, round) || round->index > c->last_command)) {
            return;
        }
        q->settled++;
        q->n_asking -= round->n_tokens;
        q->took_ms = c->now - dbr_time_min(round->began_at, c->now);
        answer_first(c, &q->waiting, round->n_tokens, leads ? 0 : DEBROS_ENOTLEADER,
                     round->index);
    }
}

static void recv_probe(struct dbr_consensus *c, const struct dbr_message *m)
{
    DBR_FAILPOINT("consensus.reads.recv_probe");
    const struct dbr_step_view *v = &c->view;
    if (m->term == v->term && v->role == DBR_CONSENSUS_FOLLOWER &&
        v->leader == m->server) {
        struct dbr_message ack = {.type = DBR_MESSAGE_READ_ACK,
                                  .server = m->server,
                                  .term = v->term,
                                  .read.round = m->read.round};
        dbr_read_lease_promise(&ack, c, m);
        dbr_post(c, &ack);
    }
}

static void recv_ack(struct dbr_consensus *c, const struct dbr_message *m)
{
    DBR_FAILPOINT("consensus.reads.recv_ack");
    struct dbr_reads *q = &c->reads;
    dbr_read_lease_acked(c, m);
    if (m->term != q->term || m->read.round > q->round) {
        return;
    }
    for (uint64_t i = q->settled + 1; i <= m->read.round; i++) {
        struct dbr_read_round *round = &q->rounds[i % DBR_READS_ROUNDS];
        if (!has_acked(round, m->server) &&
            round->n_acks < DBR_CONFIGURATION_SERVERS_MAX) {
            round->acks[round->n_acks++] = m->server;
        }
    }
}

void dbr_reads_recv(struct dbr_consensus *c, const struct dbr_message *message)
{
    if (message->type == DBR_MESSAGE_READ_PROBE) {
        recv_probe(c, message);
    } else {
        recv_ack(c, message);
    }
}

void dbr_reads_tick(struct dbr_consensus *c)
{
    if (is_asking(c) && c->reads.repeat_at <= c->now) {
        probe_all(c);
    }
}

static dbr_time probes_all_at(const struct dbr_consensus *c)
{
    return dbr_time_min(is_asking(c) ? c->reads.widen_at : DBR_TIME_NEVER,
                        dbr_read_lease_deadline(c));
}

/* The flush after it begins the round. */
dbr_time dbr_reads_deadline(const struct dbr_consensus *c)
{
    return dbr_time_min(is_asking(c) ? next_round_at(c) : DBR_TIME_NEVER,
                        probes_all_at(c));
}

void dbr_reads_expire(struct dbr_consensus *c)
{
    if (probes_all_at(c) <= c->now) {
        probe_all(c);
    }
}

/* ---- Through the log -------------------------------------------------------- */

static void begin_barrier(struct dbr_consensus *c, struct dbr_read_barrier *b)
{
    DBR_FAILPOINT("consensus.reads.begin_barrier");
    swap(&c->reads.strong, &b->tokens);
    if (dbr_requests_submit(c, DBR_ENTRY_BARRIER, dbr_bytes(NULL, 0)) == 0) {
        b->index = dbr_entries_last(&c->entries);
    } else {
        answer_reads(c, &b->tokens, DEBROS_ENOTLEADER, 0);
    }
}

static void settle_barriers(struct dbr_consensus *c, bool leads)
{
    for (size_t i = 0; i < DBR_READS_BARRIERS; i++) {
        struct dbr_read_barrier *b = &c->reads.barriers[i];
        if (b->index != 0 && (!leads || c->applied >= b->index)) {
            b->index = 0;
            answer_reads(c, &b->tokens, leads ? 0 : DEBROS_ENOTLEADER, c->last_command);
        }
    }
}

/* ---- Both ------------------------------------------------------------------- */

bool dbr_reads_flush(struct dbr_consensus *c)
{
    struct dbr_reads *q = &c->reads;
    bool any = false;
    for (size_t i = 0; i < DBR_READS_BARRIERS && q->strong.len > 0; i++) {
        if (q->barriers[i].index == 0) {
            begin_barrier(c, &q->barriers[i]);
            any = true;
        }
    }
    if (next_round_at(c) <= c->now) {
        begin_round(c);
        any = true;
    }
    return any;
}

static void hear(struct dbr_consensus *c, uint64_t commit, dbr_time at)
{
    struct dbr_reads *q = &c->reads;
    if (!q->hears && at >= q->hears_from && at > q->fresh_at) {
        q->hears = true;
        q->heard_at = at;
        q->heard_term = c->view.term;
        q->heard_commit = commit;
    }
}

void dbr_reads_heard(struct dbr_consensus *c, uint64_t commit)
{
    hear(c, commit, c->now);
}

static void settle_freshness(struct dbr_consensus *c)
{
    struct dbr_reads *q = &c->reads;
    if (!q->hears || c->applied < q->heard_commit) {
        return;
    }
    q->hears = false;
    /* A leader whose barrier has not committed does not know yet what its predecessors
     * have acknowledged. */
    if (dbr_consensus_term_of(c, q->heard_commit) == q->heard_term) {
        q->fresh_at = q->heard_at;
        q->fresh_index = c->last_command;
    }
}

/* Reads end with the leadership. */
void dbr_reads_settle(struct dbr_consensus *c)
{
    struct dbr_reads *q = &c->reads;
    bool leads = dbr_consensus_leads(c) && c->failed == 0;
    settle_rounds(c);
    /* For the time after it has stepped down. */
    if (leads && !q->hears && c->now >= q->fresh_at + DBR_READS_FRESH_MS) {
        hear(c, c->view.commit, dbr_pulse_majority_at(c));
    }
    settle_freshness(c);
    settle_barriers(c, leads);
    if (!leads) {
        answer_reads(c, &q->waiting, DEBROS_ENOTLEADER, 0);
        answer_reads(c, &q->strong, DEBROS_ENOTLEADER, 0);
    }
}
