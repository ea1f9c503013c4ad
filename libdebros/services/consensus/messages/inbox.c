#include "consensus/messages/inbox.h"

#include "base/alloc.h"
#include "base/failpoint.h"
#include "consensus/internal.h"

static void free_install(struct dbr_inbox_install *install)
{
    if (install != NULL) {
        dbr_message_finish(&install->message);
        dbr_buf_finish(&install->descriptor);
        dbr_free(install);
    }
}

void dbr_inbox_finish(struct dbr_inbox *inbox)
{
    free_install(inbox->install);
    inbox->install = NULL;
    inbox->told = inbox->fetched = inbox->is_expected = false;
}

/* ---- A leader's snapshot ---------------------------------------------------- */

/* Would libraft mix a snapshot that comes now with what is under way? */
static bool install_must_wait(const struct dbr_consensus *c)
{
    return c->events.len > 0 || c->log.changes > 0 || dbr_snapshot_is_under_way(c);
}

/* Its term may be old, or the log may have it all. */
static bool is_needed(const struct dbr_consensus *c, const struct dbr_message *m)
{
    uint64_t index = m->install.last_index;
    return dbr_refetch_takes(c, &m->install) ||
           (c->snapshot.index < index &&
            dbr_consensus_term_of(c, index) != m->install.last_term);
}

static void tell_fetch(struct dbr_consensus *c, bool needed)
{
    c->inbox.told = c->inbox.is_expected = needed;
    c->inbox.base = c->last_command;
    dbr_consensus_push(c, &(struct dbr_event_item){.type = DBR_CONSENSUS_FETCH});
}

/* libraft sees a snapshot when its files are here: until then the server is a follower
 * like any other. Takes what is inside of the message. */
static void keep_install(struct dbr_consensus *c, struct dbr_message *m)
{
    struct dbr_inbox *inbox = &c->inbox;
    struct dbr_inbox_install *old = inbox->install;
    debros_bytes descriptor = m->install.descriptor;
    struct dbr_inbox_install *new = dbr_calloc(1, sizeof(*new));
    if (new == NULL) {
        return; /* as good as lost on the way */
    }
    dbr_buf_add(&new->descriptor, descriptor.data, descriptor.len);
    if (new->descriptor.failed) {
        free_install(new);
        return;
    }
    new->message = *m;
    m->install.configuration = (struct dbr_configuration){0};
    m->install.terms = dbr_bytes(NULL, 0);
    dbr_configuration_address_copy(new->address, m->address);
    new->message.address = new->address;
    new->message.install.descriptor =
        dbr_bytes(new->descriptor.data, new->descriptor.len);
    /* An offer of an old term counts as fetched without its files. */
    if (old == NULL || (old->message.term != m->term && inbox->fetched) ||
        !dbr_bytes_equal(old->message.install.descriptor, descriptor)) {
        inbox->told = inbox->fetched = false;
    }
    free_install(old);
    inbox->install = new;
}

/* True: it may be delivered. */
static bool is_fetched(struct dbr_consensus *c, const struct dbr_message *m)
{
    struct dbr_inbox *inbox = &c->inbox;
    bool needed = is_needed(c, m);
    if (inbox->fetched && inbox->base != c->last_command) {
        inbox->told = inbox->fetched = false;
    }
    if (!inbox->fetched && (m->term < c->view.term || !needed)) {
        inbox->fetched = true;
        if (inbox->told && !needed) {
            tell_fetch(c, false);
        }
    }
    /* Not before an earlier one is in its place. */
    if (!inbox->fetched && !inbox->told && !dbr_snapshot_is_installing(c)) {
        tell_fetch(c, true);
    }
    return inbox->fetched;
}

void dbr_inbox_show(const struct dbr_consensus *c, struct dbr_consensus_event *event)
{
    if (c->inbox.install == NULL || c->inbox.fetched) {
        return; /* index 0: nothing to fetch */
    }
    const struct dbr_message *m = &c->inbox.install->message;
    event->to = m->server;
    event->address = m->address;
    event->index = m->install.last_index;
    event->data = m->install.descriptor;
}

void dbr_inbox_fetched(struct dbr_consensus *c, int status, debros_bytes descriptor)
{
    struct dbr_inbox *inbox = &c->inbox;
    if (inbox->install == NULL || inbox->fetched ||
        !dbr_bytes_equal(descriptor, inbox->install->message.install.descriptor)) {
        return; /* of one that has been replaced */
    }
    if (status == 0) {
        inbox->fetched = true;
    } else {
        dbr_inbox_finish(inbox);
    }
}

/* ---- Delivery --------------------------------------------------------------- */

/* An old leader hears of the new term. libraft would answer with an index that it has
 * never set. */
static void refuse_old(struct dbr_consensus *c, const struct dbr_message *m)
{
    const struct dbr_message answer = {.type = DBR_MESSAGE_APPEND_RESULT,
                                       .server = m->server,
                                       .address = m->address,
                                       .term = c->view.term,
                                       .append_result = {.rejected = 1}};
    dbr_post(c, &answer);
}

static void deliver_append(struct dbr_consensus *c, const struct dbr_message *append)
{
    DBR_FAILPOINT("consensus.inbox.deliver_append");
    const struct dbr_step_view *v = &c->view;
    struct dbr_message taken = *append;
    const struct dbr_message *m = &taken;
    if (dbr_backlog_is_full(c)) {
        taken.append.n_entries = 0; /* the leader sends them again */
    }
    if (m->term < v->term) {
        refuse_old(c, m);
        return;
    }
    if (dbr_divergence_take(c, m)) {
        return;
    }
    dbr_lost_log_check(c, m);
    bool stops = dbr_stop_cut(c, &taken);
    dbr_repair_append(c, m);
    if (stops) {
        dbr_stop_appended(c);
    }
    if (v->role == DBR_CONSENSUS_FOLLOWER && v->term == m->term &&
        v->leader == m->server) {
        dbr_absence_note(c, m->server, true);
        c->pulse = (struct dbr_pulse){m->server, m->term, c->now};
        if (!m->append.is_unsure) {
            dbr_reads_heard(c, m->append.commit);
        }
        dbr_lag_heard(c, &m->append);
        c->faults.of_leader = m->append.faults;
        c->faults.term = m->term;
        c->retention.keep_from = m->append.keep_from;
    }
}

static void deliver_install(struct dbr_consensus *c, const struct dbr_message *m)
{
    DBR_FAILPOINT("consensus.inbox.deliver_install");
    if (m->term < c->view.term) {
        refuse_old(c, m);
        return;
    }
    c->inbox.delivered = m;
    dbr_step_receive(c, m, false);
    c->inbox.delivered = NULL;
}

bool dbr_inbox_deliver_kept(struct dbr_consensus *c)
{
    struct dbr_inbox_install *install = c->inbox.install;
    if (install == NULL || !is_fetched(c, &install->message)) {
        return false;
    }
    const struct dbr_message *m = &install->message;
    bool differs = dbr_divergence_take_install(c, m); /* more may be known by now */
    if (!differs && c->inbox.told && m->term >= c->view.term &&
        dbr_refetch_takes(c, &m->install)) {
        if (!dbr_refetch_write(c, &m->install)) {
            return false;
        }
        dbr_inbox_finish(&c->inbox);
        return true;
    }
    if (install_must_wait(c)) {
        return false;
    }
    c->inbox.install = NULL;
    c->inbox.told = c->inbox.fetched = false;
    if (!differs && !dbr_repair_refuses(c, m)) {
        deliver_install(c, m);
    }
    if (c->inbox.is_expected && !c->view.installing) {
        dbr_consensus_push(c, &(struct dbr_event_item){.type = DBR_CONSENSUS_FETCH,
                                                       .status = DEBROS_ENOTLEADER});
    }
    c->inbox.is_expected = false;
    free_install(install);
    return true;
}

/* Only a candidate wants votes: of anyone else libraft reads what a candidate would have
 * in that place. */
static void deliver_vote_result(struct dbr_consensus *c, const struct dbr_message *m)
{
    DBR_FAILPOINT("consensus.inbox.deliver_vote_result");
    if (c->view.role == DBR_CONSENSUS_CANDIDATE && !dbr_repair_keeps_vote(c, m)) {
        dbr_step_receive(c, m, dbr_repair_is_guest(c));
    }
}

static void deliver_result(struct dbr_consensus *c, const struct dbr_message *m)
{
    bool is_ours = dbr_consensus_leads(c) && m->term == c->view.term;
    struct dbr_follower *f = is_ours ? dbr_follower_of(c, m->server) : NULL;
    if (f != NULL) {
        f->room = m->append_result.room;
        f->faults = m->append_result.faults;
        f->takes_pulses = m->append_result.takes_pulses;
        f->spoke_at = c->now;
    }
    if (is_ours && dbr_divergence_take_result(c, m)) {
        return;
    }
    if (!dbr_repair_is_late(c, m)) {
        dbr_replication_result(c, m);
    }
    if (is_ours) {
        dbr_retention_heard(c, m->server);
    }
    if (f != NULL && dbr_consensus_leads(c) && m->append_result.needs_snapshot != 0) {
        dbr_stop_heard(c, m->server, m->append_result.needs_snapshot);
    }
    if (f != NULL && dbr_consensus_leads(c)) {
        dbr_snapshot_refetches(c, m->server, m->append_result.refetches);
    }
    if (f != NULL && dbr_consensus_is_running(c) && dbr_consensus_leads(c) &&
        m->append_result.lost != 0) {
        dbr_lost_log_heard(c, m);
    }
}

static void dispatch(struct dbr_consensus *c, struct dbr_message *m)
{
    switch (m->type) {
    case DBR_MESSAGE_APPEND:
        deliver_append(c, m);
        break;
    case DBR_MESSAGE_INSTALL:
        if (!dbr_divergence_take_install(c, m)) {
            keep_install(c, m);
        }
        break;
    case DBR_MESSAGE_APPEND_RESULT:
        deliver_result(c, m);
        break;
    case DBR_MESSAGE_VOTE:
        dbr_pulse_doubt(c, m->server);
        dbr_repair_forget_leader(c);
        dbr_repair_note_candidate(c, m);
        if (!dbr_lost_log_denies(c, m) && !dbr_read_lease_denies(c, m)) {
            dbr_step_receive(c, m, dbr_repair_is_guest(c));
        }
        break;
    case DBR_MESSAGE_VOTE_RESULT:
        deliver_vote_result(c, m);
        break;
    case DBR_MESSAGE_TIMEOUT:
        if (!dbr_repair_refuses_timeout(c)) {
            dbr_step_receive(c, m, false);
        }
        break;
    case DBR_MESSAGE_READ_PROBE:
    case DBR_MESSAGE_READ_ACK:
        if (m->read.round == 0) {
            dbr_pulse_recv(c, m);
        } else {
            dbr_reads_recv(c, m);
        }
        break;
    }
}

int dbr_inbox_recv(struct dbr_consensus *c, uint64_t from, debros_bytes bytes)
{
    const struct dbr_message_limits limits = {
        .max_entries = c->config.max_message + DBR_ENTRY_SIZE_MAX,
        .max_descriptor = c->config.max_descriptor,
    };
    struct dbr_message m;
    char address[DBR_SERVER_ADDRESS_MAX];
    if (from == c->config.id) {
        return DEBROS_EPROTO;
    }
    int rv = dbr_message_decode(&m, address, from, bytes, &limits);
    if (rv != 0) {
        return rv == DEBROS_ENOMEM ? 0 : rv; /* as good as lost on the way */
    }
    /* What the members agreed on counts more than what the sender says. */
    const struct dbr_server *known =
        dbr_configuration_find(dbr_history_newest(&c->members), from);
    if (known != NULL) {
        dbr_configuration_address_copy(address, known->address);
    }
    if (dbr_repair_refuses(c, &m)) {
        rv = DEBROS_EPROTO;
    } else {
        dbr_read_lease_heard(c, &m);
        dispatch(c, &m);
    }
    dbr_message_finish(&m);
    return rv;
}
