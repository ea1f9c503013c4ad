#include "consensus/step.h"

#include <raft.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "consensus/internal.h"

#define FIRST_MESSAGES 16u /* the size with which libraft would begin its queue */
#define VOTE_VERSION 2 /* of a result that says whether it is about a pre-vote */

struct dbr_step {
    struct raft raft;
    struct raft_entry *entries; /* of the event under way, as libraft wants them */
    size_t cap;
    const struct dbr_log_entry *given; /* the same ones as they came */
    struct raft_server guests[DBR_CONFIGURATION_SERVERS_MAX + 1];
    bool is_broken;
    bool is_mute; /* the event under way gets no answer */
};

/* ---- Errors ----------------------------------------------------------------- */

static int error_of(int raft_error)
{
    switch (raft_error) {
    case 0:
        return 0;
    case RAFT_NOMEM:
        return DEBROS_ENOMEM;
    case RAFT_NOTLEADER:
        return DEBROS_ENOTLEADER;
    case RAFT_CANTCHANGE:
        return DEBROS_EBUSY;
    default:
        return DEBROS_EINTERNAL;
    }
}

/* An event that failed may have been carried out by half: that was the last one. */
static void check_result(struct dbr_consensus *c, int rv)
{
    if (rv != 0) {
        c->step->is_broken = true;
        c->why = raft_strerror(rv);
        dbr_consensus_fail(c, error_of(rv));
    }
}

/* ---- Ours as libraft's ------------------------------------------------------ */

static int take_configuration(struct raft_configuration *out,
                              const struct dbr_configuration *from)
{
    int rv = 0;
    raft_configuration_init(out);
    for (size_t i = 0; i < from->n && rv == 0; i++) {
        const struct dbr_server *s = &from->servers[i];
        rv = raft_configuration_add(out, s->id, s->address, (int)s->role);
    }
    if (rv != 0) {
        raft_configuration_close(out);
    }
    return rv;
}

/* What describes the own snapshot. */
static int take_snapshot(const struct dbr_consensus *c,
                         struct raft_snapshot_metadata *out)
{
    const struct dbr_configuration_at *at =
        dbr_history_at(&c->members, c->snapshot.index);
    dbr_assert(at != NULL);
    *out = (struct raft_snapshot_metadata){.index = c->snapshot.index,
                                           .term = c->snapshot.term,
                                           .configuration_index = at->index};
    return take_configuration(&out->configuration, &at->configuration);
}

/* libraft looks at terms, and at the configurations among the entries; it frees `token`,
 * which it takes for their memory. */
static struct raft_entry take_entry(const struct dbr_log_entry *e, void *token)
{
    return (struct raft_entry){.term = e->term,
                               .type = (enum raft_entry_type)e->type,
                               .buf = {(void *)e->data.data, e->data.len},
                               .batch = token};
}

static int take_entries(struct dbr_step *s, const struct dbr_log_entry *entries, size_t n)
{
    if (n > s->cap) {
        void *room = dbr_realloc_array(s->entries, n, sizeof(*s->entries));
        if (room == NULL) {
            return RAFT_NOMEM;
        }
        s->entries = room;
        s->cap = n;
    }
    void *token = n > 0 ? raft_calloc(1, 8) : NULL;
    if (n > 0 && token == NULL) {
        return RAFT_NOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        s->entries[i] = take_entry(&entries[i], token);
    }
    s->given = entries;
    return 0;
}

static int take_append(struct dbr_step *s, const struct dbr_message *m,
                       struct raft_append_entries *out)
{
    const struct dbr_message_append *a = &m->append;
    int rv = take_entries(s, a->entries, a->n_entries);
    *out = (struct raft_append_entries){.term = m->term,
                                        .prev_log_index = a->prev_index,
                                        .prev_log_term = a->prev_term,
                                        .leader_commit = a->commit,
                                        .entries = s->entries,
                                        .n_entries = (unsigned)a->n_entries};
    return rv;
}

static int take_install(const struct dbr_message *m, struct raft_install_snapshot *out)
{
    const struct dbr_message_install *a = &m->install;
    *out = (struct raft_install_snapshot){.term = m->term,
                                          .last_index = a->last_index,
                                          .last_term = a->last_term,
                                          .conf_index = a->configuration_index,
                                          .data = {raft_calloc(1, 8), 8}};
    if (out->data.base == NULL ||
        take_configuration(&out->conf, &a->configuration) != 0) {
        raft_free(out->data.base);
        return RAFT_NOMEM;
    }
    return 0;
}

static void take_vote(const struct dbr_message *m, struct raft_request_vote *out)
{
    *out = (struct raft_request_vote){.term = m->term,
                                      .candidate_id = m->server,
                                      .last_log_index = m->vote.last_index,
                                      .last_log_term = m->vote.last_term,
                                      .disrupt_leader = m->vote.disrupt_leader,
                                      .pre_vote = m->vote.pre_vote};
}

static int take_message(struct dbr_consensus *c, const struct dbr_message *m,
                        struct raft_message *out)
{
    *out = (struct raft_message){.server_id = m->server, .server_address = m->address};
    switch (m->type) {
    case DBR_MESSAGE_APPEND:
        out->type = RAFT_APPEND_ENTRIES;
        return take_append(c->step, m, &out->append_entries);
    case DBR_MESSAGE_APPEND_RESULT:
        out->type = RAFT_APPEND_ENTRIES_RESULT;
        out->append_entries_result = (struct raft_append_entries_result){
            .term = m->term,
            .rejected = m->append_result.rejected,
            .last_log_index = m->append_result.last_index};
        return 0;
    case DBR_MESSAGE_VOTE:
        out->type = RAFT_REQUEST_VOTE;
        take_vote(m, &out->request_vote);
        return 0;
    case DBR_MESSAGE_VOTE_RESULT:
        out->type = RAFT_REQUEST_VOTE_RESULT;
        out->request_vote_result = (struct raft_request_vote_result){
            .version = c->config.bare ? 0 : VOTE_VERSION,
            .term = m->term,
            .vote_granted = m->vote_result.granted,
            .pre_vote = m->vote_result.pre_vote};
        return 0;
    case DBR_MESSAGE_INSTALL:
        out->type = RAFT_INSTALL_SNAPSHOT;
        return take_install(m, &out->install_snapshot);
    case DBR_MESSAGE_TIMEOUT:
        out->type = RAFT_TIMEOUT_NOW;
        out->timeout_now =
            (struct raft_timeout_now){.term = m->term,
                                      .last_log_index = m->timeout.last_index,
                                      .last_log_term = m->timeout.last_term};
        return 0;
    default:
        dbr_unreachable();
    }
}

/* ---- What libraft wants ----------------------------------------------------- */

static void update_view(struct dbr_consensus *c)
{
    static const enum dbr_consensus_role roles[] = {
        [RAFT_UNAVAILABLE] = DBR_CONSENSUS_UNAVAILABLE,
        [RAFT_FOLLOWER] = DBR_CONSENSUS_FOLLOWER,
        [RAFT_CANDIDATE] = DBR_CONSENSUS_CANDIDATE,
        [RAFT_LEADER] = DBR_CONSENSUS_LEADER};
    struct raft *r = &c->step->raft;
    raft_id leader = 0;
    struct dbr_step_view *v = &c->view;
    raft_leader(r, &leader, &v->leader_address);
    v->leader = leader;
    v->role = roles[r->state];
    v->term = r->current_term;
    v->commit = r->commit_index;
    v->stored = r->last_stored;
    v->pending = r->configuration_uncommitted_index;
    v->installing = r->snapshot.installing;
}

static void write_entries(struct dbr_consensus *c, const struct raft_update *update)
{
    struct dbr_step *s = c->step;
    const struct raft_entry *batch = update->entries.batch;
    bool is_own = s->raft.state == RAFT_LEADER && batch[0].type == RAFT_BARRIER;
    uint32_t id = is_own ? (uint32_t)dbr_rng_u64(c->rng) : 0; /* see log/terms.h */
    const struct dbr_log_entry barrier = {batch[0].term, DBR_ENTRY_BARRIER,
                                          dbr_bytes(&id, DBR_TERM_ID_SIZE)};
    dbr_assert(!is_own || update->entries.n == 1);
    dbr_writes_append(c, update->entries.index,
                      is_own ? &barrier : s->given + (batch - s->entries),
                      update->entries.n);
    raft_free(batch[0].batch);
}

static void send_votes(struct dbr_consensus *c, const struct raft_message *from,
                       struct dbr_message *m)
{
    const struct raft_request_vote *vote = &from->request_vote;
    const struct raft_request_vote_result *result = &from->request_vote_result;
    if (from->type == RAFT_REQUEST_VOTE) {
        m->type = DBR_MESSAGE_VOTE;
        m->term = vote->term;
        m->vote.last_index = vote->last_log_index;
        m->vote.last_term = vote->last_log_term;
        m->vote.disrupt_leader = vote->disrupt_leader;
        m->vote.pre_vote = vote->pre_vote;
    } else {
        m->type = DBR_MESSAGE_VOTE_RESULT;
        m->term = result->term;
        m->vote_result.granted = result->vote_granted;
        m->vote_result.pre_vote = result->pre_vote;
        dbr_repair_tell_term(c, m);
    }
    dbr_post(c, m);
}

static void send_message(struct dbr_consensus *c, const struct raft_message *from)
{
    struct dbr_message m = {.server = from->server_id, .address = from->server_address};
    switch (from->type) {
    case RAFT_APPEND_ENTRIES:
        m.type = DBR_MESSAGE_APPEND;
        m.append.prev_index = from->append_entries.prev_log_index;
        dbr_replication_send(c, &m);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        m.type = DBR_MESSAGE_APPEND_RESULT;
        m.term = from->append_entries_result.term;
        m.append_result.rejected = from->append_entries_result.rejected;
        m.append_result.last_index = from->append_entries_result.last_log_index;
        m.append_result.is_busy = dbr_backlog_is_busy(c);
        m.append_result.room = c->room;
        m.append_result.faults = c->faults.own;
        m.append_result.takes_pulses = true;
        m.append_result.refetches = dbr_refetch_index(c);
        m.append_result.lost = dbr_lost_log_report(c);
        dbr_stop_tell(c, &m.append_result);
        dbr_post(c, &m);
        break;
    case RAFT_REQUEST_VOTE:
    case RAFT_REQUEST_VOTE_RESULT:
        send_votes(c, from, &m);
        break;
    case RAFT_INSTALL_SNAPSHOT:
        dbr_snapshot_wanted(c, from->server_id);
        break;
    case RAFT_TIMEOUT_NOW:
        m.type = DBR_MESSAGE_TIMEOUT;
        m.term = from->timeout_now.term;
        m.timeout.last_index = from->timeout_now.last_log_index;
        m.timeout.last_term = from->timeout_now.last_log_term;
        dbr_post(c, &m);
        break;
    }
}

static void carry_out(struct dbr_consensus *c, struct raft_update *update)
{
    const struct raft *r = &c->step->raft;
    if ((update->flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) != 0) {
        dbr_writes_promise(c, r->current_term, r->voted_for);
    }
    if ((update->flags & RAFT_UPDATE_ENTRIES) != 0) {
        write_entries(c, update);
    }
    if ((update->flags & RAFT_UPDATE_SNAPSHOT) != 0) {
        raft_configuration_close(&update->snapshot.metadata.configuration);
        raft_free(update->snapshot.chunk.base);
        dbr_writes_install(c);
    }
    for (unsigned i = 0; i < update->messages.n && !c->step->is_mute; i++) {
        send_message(c, &update->messages.batch[i]);
    }
}

static int step_raft(struct dbr_consensus *c, struct raft_event *event)
{
    struct raft_update update;
    event->time = c->now;
    int rv = raft_step(&c->step->raft, event, &update);
    update_view(c);
    if (rv == 0) {
        carry_out(c, &update);
    }
    return rv;
}

/* Shows libraft a configuration in which this server is a voter. It looks at nothing else
 * of it meanwhile. A leader has a table as long as its own configuration: never then. */
static int step_as_voter(struct dbr_consensus *c, struct raft_event *event)
{
    struct dbr_step *s = c->step;
    struct raft_configuration *shown = &s->raft.configuration;
    struct raft_configuration own = *shown;
    unsigned at = 0;
    dbr_assert(own.n <= DBR_CONFIGURATION_SERVERS_MAX && s->raft.state != RAFT_LEADER);
    while (at < own.n && own.servers[at].id != s->raft.id) {
        at++;
    }
    if (own.n > 0) {
        memcpy(s->guests, own.servers, own.n * sizeof(*own.servers));
    }
    s->guests[at] = (struct raft_server){s->raft.id, s->raft.address, RAFT_VOTER};
    *shown = (struct raft_configuration){s->guests, at == own.n ? own.n + 1 : own.n};
    int rv = step_raft(c, event);
    *shown = own;
    return rv;
}

/* ---- Start and end ---------------------------------------------------------- */

static void set_up(struct dbr_consensus *c)
{
    struct raft *r = &c->step->raft;
    r->tracer = NULL;
    raft_seed(r, (unsigned)dbr_rng_u64(c->rng));
    raft_set_election_timeout(r, c->config.election_ms);
    raft_set_heartbeat_timeout(r, c->config.heartbeat_ms);
    /* Who fetches one, and for how long, is known to snapshot.h. */
    raft_set_install_snapshot_timeout(r, c->config.election_ms);
    raft_set_max_inflight_entries(r, DBR_MESSAGE_ENTRIES_MAX);
    raft_set_pre_vote(r, true);
}

/* The array is libraft's when it fails as a follower, and else ours. */
static int start_raft(struct dbr_consensus *c, struct raft_event *event)
{
    uint64_t first = dbr_consensus_first_index(c);
    size_t n = (size_t)(dbr_entries_last(&c->entries) + 1 - first);
    void *token = n > 0 ? raft_calloc(1, 8) : NULL;
    struct raft_entry *entries = n > 0 ? raft_calloc(n, sizeof(*entries)) : NULL;
    if (n > 0 && (token == NULL || entries == NULL)) {
        raft_free(token);
        raft_free(entries);
        return RAFT_NOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        entries[i] = (struct raft_entry){.term = dbr_consensus_term_of(c, first + i),
                                         .type = RAFT_COMMAND,
                                         .batch = token};
    }
    event->start.start_index = first;
    event->start.entries = entries;
    event->start.n_entries = (unsigned)n;
    int rv = step_raft(c, event);
    if (rv == 0 || c->step->raft.state != RAFT_FOLLOWER) {
        raft_free(token);
        raft_free(entries);
    }
    return rv;
}

static void set_own_role(const struct raft *r, struct raft_configuration *in, int role)
{
    for (unsigned i = 0; i < in->n; i++) {
        in->servers[i].role = in->servers[i].id == r->id ? role : in->servers[i].role;
    }
}

/* libraft elects a sole voter at its start, unless it is shown a standby. */
static int start_without_election(struct dbr_consensus *c, struct raft_event *event)
{
    struct raft *r = &c->step->raft;
    set_own_role(r, &event->start.metadata->configuration, RAFT_STANDBY);
    int rv = start_raft(c, event);
    if (rv == 0) {
        set_own_role(r, &r->configuration, RAFT_VOTER);
        set_own_role(r, &r->configuration_committed, RAFT_VOTER);
    }
    return rv;
}

/* libraft would read the members from the entries, and frees memory twice when there is
 * none for them. So all entries come as commands, and the newest members with a snapshot;
 * where there is none, with one of the first entry, which is the same everywhere. What it
 * goes back to when that change is cut off is put in its place. */
static int start_with_members(struct dbr_consensus *c, struct raft_event *event)
{
    struct raft *r = &c->step->raft;
    const struct dbr_history *members = &c->members;
    struct raft_configuration before;
    uint64_t index = c->snapshot.index > 0 ? c->snapshot.index : 1;
    struct raft_snapshot_metadata metadata = {.index = index,
                                              .term = dbr_consensus_term_of(c, index),
                                              .configuration_index =
                                                  dbr_history_newest_index(members)};
    bool is_open = metadata.configuration_index > index;
    if (take_configuration(&before, dbr_history_committed(members, index)) != 0) {
        return RAFT_NOMEM;
    }
    if (take_configuration(&metadata.configuration, dbr_history_newest(members)) != 0) {
        raft_configuration_close(&before);
        return RAFT_NOMEM;
    }
    event->start.metadata = &metadata;
    bool waits = !dbr_lost_log_may_stand(c) &&
                 dbr_configuration_is_sole_voter(dbr_history_newest(members), r->id);
    int rv = waits ? start_without_election(c, event) : start_raft(c, event);
    if (rv != 0 || !is_open) {
        raft_configuration_close(&before);
        return rv;
    }
    raft_configuration_close(&r->configuration_committed);
    r->configuration_committed = before;
    r->configuration_committed_index = index;
    r->configuration_uncommitted_index = metadata.configuration_index;
    update_view(c);
    return 0;
}

int dbr_step_create(struct dbr_consensus *c, uint64_t term, uint64_t vote)
{
    struct raft_event event = {.type = RAFT_START,
                               .start = {.term = term, .voted_for = vote}};
    struct dbr_step *s = dbr_calloc(1, sizeof(*s));
    if (s == NULL) {
        return DEBROS_ENOMEM;
    }
    if (raft_init(&s->raft, NULL, NULL, c->config.id, c->config.address) != 0) {
        dbr_free(s);
        return DEBROS_ENOMEM;
    }
    c->step = s;
    /* libraft frees the entries of a message twice if it has no memory for the answer. */
    s->raft.messages = raft_calloc(FIRST_MESSAGES, sizeof(*s->raft.messages));
    if (s->raft.messages == NULL) {
        dbr_step_destroy(c);
        return DEBROS_ENOMEM;
    }
    s->raft.n_messages_cap = FIRST_MESSAGES;
    set_up(c);
    check_result(c, c->members.n > 0 ? start_with_members(c, &event)
                                     : start_raft(c, &event));
    return c->failed;
}

void dbr_step_destroy(struct dbr_consensus *c)
{
    struct dbr_step *s = c->step;
    if (s == NULL) {
        return;
    }
    if (s->is_broken) {
        /* A copy that found no memory leaves pointers to what is freed. */
        raft_configuration_init(&s->raft.configuration);
        raft_configuration_init(&s->raft.configuration_committed);
    }
    raft_close(&s->raft, NULL);
    dbr_free(s->entries);
    dbr_free(s);
    c->step = NULL;
}

/* ---- Messages and time ------------------------------------------------------ */

void dbr_step_receive(struct dbr_consensus *c, const struct dbr_message *message,
                      bool as_voter)
{
    struct raft_message m;
    struct raft_event event = {.type = RAFT_RECEIVE, .receive = {&m}};
    if (take_message(c, message, &m) == 0) { /* else as good as lost on the way */
        check_result(c, as_voter ? step_as_voter(c, &event) : step_raft(c, &event));
    }
}

/* libraft notes a contact only for a message. So it gets one that changes nothing else:
 * an answer that acknowledges no entry, or an empty append behind the end of the log. */
void dbr_step_contact(struct dbr_consensus *c, const struct dbr_server *server)
{
    struct dbr_message m = {
        .server = server->id, .address = server->address, .term = c->view.term};
    if (dbr_consensus_leads(c)) {
        m.type = DBR_MESSAGE_APPEND_RESULT;
        m.append_result = (struct dbr_message_result){0};
    } else {
        m.type = DBR_MESSAGE_APPEND;
        m.append = (struct dbr_message_append){.prev_index = DBR_MESSAGE_NUMBER_MAX,
                                               .prev_term = m.term};
    }
    c->step->is_mute = true;
    dbr_step_receive(c, &m, false);
    c->step->is_mute = false;
}

bool dbr_step_is_due(const struct dbr_consensus *c)
{
    return c->now >= raft_timeout(&c->step->raft);
}

/* A leader takes a server for lost that has not answered since it looked last, and steps
 * down when that is a majority. Answers take longer on a long way, or from a slow disk,
 * and nobody else stands as long as the leader is heard. So it looks back farther. */
static void look_back(struct dbr_consensus *c)
{
    struct raft *r = &c->step->raft;
    uint64_t patience_ms = 2 * (uint64_t)c->config.election_ms;
    if (r->state == RAFT_LEADER && r->election_timer_start == c->now && !c->config.bare) {
        r->election_timer_start = c->now > patience_ms ? c->now - patience_ms : 0;
    }
}

void dbr_step_timeout(struct dbr_consensus *c, bool as_voter)
{
    struct raft_event event = {.type = RAFT_TIMEOUT};
    bool leads = dbr_consensus_leads(c);
    check_result(c, as_voter ? step_as_voter(c, &event) : step_raft(c, &event));
    if (leads) {
        look_back(c);
    }
}

void dbr_step_forget_leader(struct dbr_consensus *c, bool is_gone)
{
    struct raft *r = &c->step->raft;
    if (r->state == RAFT_FOLLOWER &&
        (is_gone || c->now - r->election_timer_start >= r->election_timeout)) {
        r->follower_state.current_leader.id = 0;
        update_view(c);
    }
}

void dbr_step_hasten(struct dbr_consensus *c)
{
    struct raft *r = &c->step->raft;
    dbr_assert(r->state == RAFT_FOLLOWER);
    r->follower_state.randomized_election_timeout = 0;
}

/* libraft takes a new term from a message alone: one that asks for a vote, and names a
 * log that is too short to get it. */
void dbr_step_raise_term(struct dbr_consensus *c)
{
    const struct dbr_message message = {.type = DBR_MESSAGE_VOTE,
                                        .server = c->config.id,
                                        .address = c->address,
                                        .term = c->view.term + 1,
                                        .vote = {.disrupt_leader = true}};
    dbr_step_receive(c, &message, false);
}

/* libraft takes TimeoutNow only from its leader. */
void dbr_step_stand(struct dbr_consensus *c)
{
    struct raft *r = &c->step->raft;
    uint64_t last = dbr_entries_last(&c->entries);
    const struct dbr_message message = {
        .type = DBR_MESSAGE_TIMEOUT,
        .server = c->config.id,
        .address = c->address,
        .term = c->view.term,
        .timeout = {.last_index = last, .last_term = dbr_consensus_term_of(c, last)}};
    dbr_assert(r->state == RAFT_FOLLOWER);
    r->follower_state.current_leader.id = r->id;
    dbr_step_receive(c, &message, false);
    dbr_step_forget_leader(c, true);
}

/* ---- What has come to be ---------------------------------------------------- */

void dbr_step_stored(struct dbr_consensus *c, uint64_t index)
{
    struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES,
                               .persisted_entries = {index}};
    check_result(c, step_raft(c, &event));
}

void dbr_step_commit(struct dbr_consensus *c, uint64_t index)
{
    struct raft *r = &c->step->raft;
    dbr_assert(index <= dbr_entries_last(&c->entries));
    if (index > r->commit_index) {
        r->commit_index = index;
        update_view(c);
    }
}

void dbr_step_committed(struct dbr_consensus *c, uint64_t index)
{
    struct raft_event event = {.type = RAFT_CONFIGURATION, .configuration = {index}};
    const struct dbr_configuration_at *at = dbr_history_at(&c->members, index);
    dbr_assert(at != NULL && at->index == index);
    int rv = take_configuration(&event.configuration.conf, &at->configuration);
    check_result(c, rv != 0 ? rv : step_raft(c, &event));
}

void dbr_step_snapshot(struct dbr_consensus *c, unsigned trailing)
{
    struct raft_event event = {.type = RAFT_SNAPSHOT, .snapshot = {.trailing = trailing}};
    struct raft_trail *trail = &c->step->raft.trail;
    int rv = take_snapshot(c, &event.snapshot.metadata);
    /* libraft forgets old entries only with a snapshot that it takes for a new one. */
    if (rv == 0 && trail->snapshot.index == c->snapshot.index) {
        dbr_assert(trail->offset < trail->snapshot.index);
        trail->snapshot.index--;
    }
    check_result(c, rv != 0 ? rv : step_raft(c, &event));
}

void dbr_step_installed(struct dbr_consensus *c)
{
    struct raft_event event = {.type = RAFT_PERSISTED_SNAPSHOT,
                               .persisted_snapshot = {.last = true}};
    int rv = take_snapshot(c, &event.persisted_snapshot.metadata);
    rv = rv != 0 ? rv : step_raft(c, &event);
    /* It says nothing when it finds no memory for the configuration. */
    check_result(c, rv == 0 && c->view.stored != c->snapshot.index ? RAFT_NOMEM : rv);
}

/* ---- What a leader is asked for --------------------------------------------- */

int dbr_step_submit(struct dbr_consensus *c, const struct dbr_log_entry *entry)
{
    struct raft_event event = {.type = RAFT_SUBMIT};
    int rv = take_entries(c->step, entry, 1);
    if (rv != 0) {
        return DEBROS_ENOMEM;
    }
    event.submit.entries = c->step->entries;
    event.submit.n = 1;
    rv = step_raft(c, &event);
    if (rv != 0) {
        raft_free(c->step->entries[0].batch);
    }
    return error_of(rv);
}

void dbr_step_catch_up(struct dbr_consensus *c, uint64_t id)
{
    struct raft_event event = {.type = RAFT_CATCH_UP, .catch_up = {id}};
    check_result(c, step_raft(c, &event));
}

int dbr_step_caught_up(const struct dbr_consensus *c, uint64_t id)
{
    int status = RAFT_CATCH_UP_ABORTED;
    raft_catch_up(&c->step->raft, id, &status);
    return status == RAFT_CATCH_UP_RUNNING    ? DEBROS_EBUSY
           : status == RAFT_CATCH_UP_FINISHED ? 0
                                              : DEBROS_ETIMEDOUT;
}

int dbr_step_transfer(struct dbr_consensus *c, uint64_t id)
{
    struct raft_event event = {.type = RAFT_TRANSFER, .transfer = {id}};
    return error_of(step_raft(c, &event));
}

bool dbr_step_is_transferring(const struct dbr_consensus *c)
{
    return raft_transferee(&c->step->raft) != 0;
}

uint64_t dbr_step_match_index(const struct dbr_consensus *c, uint64_t id)
{
    raft_index index = 0;
    int rv = raft_match_index(&c->step->raft, id, &index);
    return rv == 0 ? index : 0;
}
