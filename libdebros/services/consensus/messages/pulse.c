#include "consensus/messages/pulse.h"

#include "consensus/internal.h"

static void post(struct dbr_consensus *c, enum dbr_message_type type, uint64_t to)
{
    dbr_post(c, &(struct dbr_message){.type = type, .server = to, .term = c->view.term});
}

void dbr_pulse_send(struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_follower *f = dbr_follower_of(c, id);
    if (f != NULL && f->takes_pulses) {
        post(c, DBR_MESSAGE_READ_PROBE, id);
    }
}

static bool is_leader(const struct dbr_consensus *c, uint64_t id)
{
    return c->pulse.leader == id && c->pulse.term == c->view.term &&
           !dbr_consensus_leads(c);
}

static void hear(struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_server *server =
        dbr_configuration_find(dbr_history_newest(&c->members), id);
    if (server == NULL) {
        return;
    }
    dbr_step_contact(c, server);
    if (dbr_consensus_leads(c)) {
        dbr_retention_heard(c, id);
    }
}

void dbr_pulse_recv(struct dbr_consensus *c, const struct dbr_message *message)
{
    if (message->term != c->view.term) {
        return;
    }
    struct dbr_follower *f = dbr_follower_of(c, message->server);
    if (message->type == DBR_MESSAGE_READ_ACK && f != NULL) {
        f->spoke_at = f->pulsed_at = c->now;
        hear(c, message->server);
    } else if (message->type == DBR_MESSAGE_READ_PROBE && is_leader(c, message->server)) {
        c->pulse.spoke_at = c->now;
        hear(c, message->server);
    }
}

bool dbr_pulse_bytes(struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_follower *f = dbr_follower_of(c, id);
    dbr_time spoke_at = f != NULL ? f->spoke_at : 0;
    spoke_at = is_leader(c, id) ? c->pulse.spoke_at : spoke_at;
    uint64_t patience_ms = (uint64_t)DBR_PULSE_BYTES_ELECTIONS * c->config.election_ms;
    if (spoke_at == 0 || c->now - spoke_at >= patience_ms) {
        return false;
    }
    hear(c, id);
    if (f == NULL) {
        post(c, DBR_MESSAGE_READ_ACK, id);
    }
    return true;
}

void dbr_pulse_tick(struct dbr_consensus *c)
{
    uint64_t gap_ms = (uint64_t)DBR_PULSE_GAP_ELECTIONS * c->config.election_ms;
    for (size_t i = 0; i < c->followers.n; i++) {
        const struct dbr_follower *f = dbr_follower_of(c, c->followers.items[i].id);
        if (f != NULL && f->pulsed_at != 0 && c->now - f->pulsed_at < gap_ms) {
            hear(c, f->id);
        }
    }
}

/* The number of other voters. */
static unsigned heard_since(const struct dbr_consensus *c,
                            const struct dbr_configuration *members, dbr_time since)
{
    unsigned heard = 0;
    for (size_t i = 0; i < c->followers.n; i++) {
        const struct dbr_follower *f = &c->followers.items[i];
        heard += f->spoke_at != 0 && f->spoke_at >= since &&
                 dbr_configuration_is_voter(members, f->id);
    }
    return heard;
}

bool dbr_consensus_is_unsure(const struct dbr_consensus *c, dbr_time now)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    uint64_t sure_ms = (uint64_t)DBR_PULSE_SURE_ELECTIONS * c->config.election_ms;
    unsigned majority = (dbr_configuration_voters(members) / 2) + 1;
    unsigned own = dbr_configuration_is_voter(members, c->config.id);
    dbr_time since = now < sure_ms ? 0 : now - sure_ms + 1;
    return own + heard_since(c, members, since) < majority;
}

dbr_time dbr_pulse_majority_at(const struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    unsigned majority = (dbr_configuration_voters(members) / 2) + 1;
    unsigned own = dbr_configuration_is_voter(members, c->config.id);
    dbr_time newest = own >= majority ? c->now : 0;
    for (size_t i = 0; i < c->followers.n; i++) {
        dbr_time at = c->followers.items[i].spoke_at;
        if (at > newest && own + heard_since(c, members, at) >= majority) {
            newest = at;
        }
    }
    return newest;
}

void dbr_pulse_doubt(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_follower *f = dbr_follower_of(c, id);
    if (f != NULL) {
        f->pulsed_at = 0;
    }
    if (c->pulse.leader == id) {
        c->pulse.leader = 0;
    }
}
