#include "consensus/read_lease.h"

#include "base/check.h"
#include "consensus/internal.h"

static dbr_time read_clock(const struct dbr_consensus *c)
{
    return c->config.lease_clock(c->config.lease_clock_data);
}

static uint32_t shorter(uint32_t a_ms, uint32_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* ---- Older versions --------------------------------------------------------- */

static bool is_updated(const struct dbr_consensus *c, uint64_t id)
{
    for (size_t i = 0; i < c->lease.n_updated; i++) {
        if (c->lease.updated[i] == id) {
            return true;
        }
    }
    return id == c->config.id;
}

void dbr_read_lease_heard(struct dbr_consensus *c, const struct dbr_message *message)
{
    struct dbr_read_lease *lease = &c->lease;
    bool knows = !message->predates_lease;
    if (lease->ms == 0 || is_updated(c, message->server) == knows) {
        return;
    }
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    for (size_t i = lease->n_updated; i > 0; i--) {
        uint64_t id = lease->updated[i - 1];
        if (id == message->server || dbr_configuration_find(members, id) == NULL) {
            lease->updated[i - 1] = lease->updated[--lease->n_updated];
        }
    }
    if (knows && dbr_configuration_find(members, message->server) != NULL) {
        dbr_assert(lease->n_updated < DBR_CONFIGURATION_SERVERS_MAX);
        lease->updated[lease->n_updated++] = message->server;
    }
}

/* ---- The voter -------------------------------------------------------------- */

/* The present millisecond may be nearly over, so it does not count. */
static void bind_for(struct dbr_consensus *c, uint32_t ms)
{
    dbr_time until = read_clock(c) + ms + 1;
    if (until > c->lease.promised_until) {
        c->lease.promised_until = until;
    }
}

/* Who has waited for some election timeouts, as a recovery does, has outlasted it. */
void dbr_read_lease_init(struct dbr_consensus *c)
{
    c->lease.ms = shorter(c->config.lease_ms, c->config.election_ms);
    if (c->lease.ms != 0) {
        bind_for(c, DBR_READ_LEASE_MAX_MS);
    }
}

void dbr_read_lease_promise(struct dbr_message *ack, struct dbr_consensus *c,
                            const struct dbr_message *probe)
{
    uint32_t ms = shorter(probe->read.lease_ms, c->lease.ms);
    if (ms != 0) {
        bind_for(c, ms);
        ack->read.lease_ms = ms;
        ack->read.asked_at = probe->read.asked_at;
    }
}

uint64_t dbr_read_lease_bound_ms(const struct dbr_consensus *c)
{
    if (c->lease.ms == 0 || dbr_consensus_leads(c)) {
        return 0;
    }
    dbr_time at = read_clock(c);
    return at < c->lease.promised_until ? c->lease.promised_until - at : 0;
}

bool dbr_read_lease_denies(const struct dbr_consensus *c, const struct dbr_message *vote)
{
    return !vote->vote.disrupt_leader && dbr_read_lease_bound_ms(c) > 0;
}

/* ---- The leader ------------------------------------------------------------- */

void dbr_read_lease_ask(struct dbr_message *probe, const struct dbr_consensus *c)
{
    if (c->lease.ms != 0) {
        probe->read.lease_ms = c->lease.ms;
        probe->read.asked_at = read_clock(c);
    }
}

/* The time in an ack of another term can be from before a restart of the machine. */
void dbr_read_lease_acked(struct dbr_consensus *c, const struct dbr_message *ack)
{
    bool is_ours = c->lease.ms != 0 && ack->term == c->view.term;
    struct dbr_follower *f = is_ours ? dbr_follower_of(c, ack->server) : NULL;
    if (f == NULL) {
        return;
    }
    f->lease_ms = shorter(ack->read.lease_ms, c->lease.ms);
    uint32_t sure_ms =
        f->lease_ms * (DBR_READ_LEASE_DRIFT_SHARE - 1) / DBR_READ_LEASE_DRIFT_SHARE;
    dbr_time until = dbr_time_add(ack->read.asked_at, sure_ms);
    if (until > f->lease_until) {
        f->lease_until = until;
    }
}

static bool may_have_promises(const struct dbr_consensus *c)
{
    return c->lease.ms != 0 && dbr_consensus_leads(c) &&
           c->followers.term == c->view.term;
}

static bool is_handing_over(const struct dbr_consensus *c)
{
    return c->lease.handover_term == c->view.term &&
           c->view.commit <= c->lease.handover_index;
}

/* Whether promises stop each election among these voters. Without this leader there can
 * be a sole voter, which libraft elects at its start in any case. */
static bool promises_bind(const struct dbr_consensus *c,
                          const struct dbr_configuration *members)
{
    if (members == NULL || !dbr_configuration_is_voter(members, c->config.id)) {
        return false;
    }
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_server *server = &members->servers[i];
        if (server->role == DBR_SERVER_VOTER && !is_updated(c, server->id)) {
            return false;
        }
    }
    return true;
}

size_t dbr_read_lease_use(uint64_t *ids, struct dbr_consensus *c)
{
    c->lease.wanted_until = dbr_time_add(c->now, DBR_READ_LEASE_IDLE_MS);
    if (!may_have_promises(c) || is_handing_over(c) ||
        !promises_bind(c, dbr_history_newest(&c->members)) ||
        !promises_bind(c, dbr_history_committed(&c->members, c->applied))) {
        return 0;
    }
    size_t n = 0;
    dbr_time begun_at = read_clock(c);
    for (size_t i = 0; i < c->followers.n; i++) {
        if (begun_at < c->followers.items[i].lease_until) {
            ids[n++] = c->followers.items[i].id;
        }
    }
    return n;
}

void dbr_read_lease_handover(struct dbr_consensus *c)
{
    c->lease.handover_term = c->view.term;
    c->lease.handover_index = dbr_entries_last(&c->entries);
}

/* If this fails, the next write does it. */
void dbr_read_lease_handover_failed(struct dbr_consensus *c)
{
    if (c->lease.ms != 0) {
        (void)dbr_requests_submit(c, DBR_ENTRY_BARRIER, dbr_bytes(NULL, 0));
    }
}

/* A renewal does not wait for the acks of the last one. */
dbr_time dbr_read_lease_deadline(const struct dbr_consensus *c)
{
    dbr_time at = DBR_TIME_NEVER;
    size_t n = may_have_promises(c) ? c->followers.n : 0;
    for (size_t i = 0; i < n; i++) {
        uint32_t pause_ms = c->followers.items[i].lease_ms / DBR_READ_LEASE_RENEWALS;
        if (pause_ms != 0) {
            at = dbr_time_min(at, c->reads.probed_at + pause_ms);
        }
    }
    return at <= c->lease.wanted_until ? at : DBR_TIME_NEVER;
}
