#include "rig.h"

#include <raft.h>
#include <stdio.h>

#include "base/alloc.h"
#include "consensus/internal.h"

void rig_init(struct rig *rig, unsigned voters, unsigned standbys)
{
    struct dbr_configuration configuration = {0};
    char name[16];
    memset(rig, 0, sizeof(*rig));
    rig->now = 1000;
    dbr_rng_seed(&rig->rng, 7);
    dbr_consensus_config_default(&rig->config);
    rig->config.id = 1;
    rig->config.address = "n1";
    for (unsigned i = 0; i < voters + standbys; i++) {
        snprintf(name, sizeof(name), "n%u", i + 1);
        assert_int_equal(
            dbr_configuration_add(&configuration, i + 1, dbr_bytes_str(name),
                                  i < voters ? DBR_SERVER_VOTER : DBR_SERVER_STANDBY),
            0);
    }
    assert_int_equal(dbr_configuration_encode(&configuration, &rig->configuration), 0);
    dbr_configuration_finish(&configuration);
    rig->entries[0] =
        (struct dbr_log_entry){1, DBR_ENTRY_CHANGE, test_view(rig->configuration)};
    rig->state = (struct dbr_log_state){
        .term = 1, .first_index = 1, .entries = rig->entries, .n_entries = 1};
    rig->events = dbr_calloc(RIG_EVENTS_MAX, sizeof(*rig->events));
    assert_non_null(rig->events);
}

void rig_entry(struct rig *rig, uint64_t term, const char *text)
{
    assert_true(rig->state.n_entries < RIG_LOG_MAX);
    rig->entries[rig->state.n_entries++] =
        (struct dbr_log_entry){term, DBR_ENTRY_COMMAND, dbr_bytes_str(text)};
    rig->state.term = term > rig->state.term ? term : rig->state.term;
}

void rig_snapshot(struct rig *rig, uint64_t index, uint64_t term)
{
    rig->state = (struct dbr_log_state){.term = term,
                                        .snapshot_index = index,
                                        .snapshot_term = term,
                                        .configuration_index = 1,
                                        .configuration = test_view(rig->configuration),
                                        .first_index = index + 1};
}

int rig_start(struct rig *rig)
{
    int rv =
        dbr_consensus_create(&rig->c, &rig->config, &rig->state, &rig->rng, rig->now);
    if (rv == 0) {
        rig_drain(rig);
    }
    return rv;
}

void rig_forget(struct rig *rig)
{
    for (size_t i = 0; i < rig->n_events; i++) {
        dbr_buf_finish(&rig->events[i].data);
        dbr_message_finish(&rig->events[i].message);
    }
    memset(rig->events, 0, rig->n_events * sizeof(*rig->events));
    rig->n_events = 0;
}

void rig_finish(struct rig *rig)
{
    rig_forget(rig);
    dbr_consensus_destroy(rig->c);
    dbr_free(rig->events);
    dbr_buf_finish(&rig->configuration);
}

static void keep(struct rig *rig, const struct dbr_consensus_event *e)
{
    static const struct dbr_message_limits limits = {1 << 26, 1 << 26};
    assert_true(rig->n_events < RIG_EVENTS_MAX);
    struct rig_event *kept = &rig->events[rig->n_events++];
    kept->e = *e;
    dbr_buf_add(&kept->data, e->data.data, e->data.len);
    kept->e.data = test_view(kept->data);
    if (e->type == DBR_CONSENSUS_SEND) {
        dbr_configuration_address_copy(kept->to_address, e->address);
        kept->e.address = kept->to_address;
        assert_int_equal(dbr_message_decode(&kept->message, kept->address, e->to,
                                            kept->e.data, &limits),
                         0);
    }
    if (e->type == DBR_CONSENSUS_FETCH && e->index != 0 && !rig->slow_fetch) {
        dbr_consensus_fetched(rig->c, 0, kept->e.data, rig->now);
    }
    if (e->type == DBR_CONSENSUS_APPLY && !rig->slow_apply) {
        dbr_consensus_applied(rig->c, 1, e->data.len, rig->now);
    }
    if (e->type == DBR_CONSENSUS_LOG) {
        assert_int_equal(e->op->seq, rig->last_seq + 1);
        rig->last_seq = e->op->seq;
    }
}

static void poll_all(struct rig *rig)
{
    struct dbr_consensus_event e;
    while (dbr_consensus_poll(rig->c, &e)) {
        keep(rig, &e);
    }
}

void rig_disk(struct rig *rig)
{
    uint64_t seq;
    do {
        seq = rig->last_seq;
        dbr_consensus_log_done(rig->c, seq, rig->now);
        poll_all(rig);
    } while (seq != rig->last_seq && !rig->slow);
}

void rig_drain(struct rig *rig)
{
    poll_all(rig);
    if (!rig->slow) {
        rig_disk(rig);
    }
}

void rig_wait(struct rig *rig, uint32_t ms)
{
    dbr_time end = rig->now + ms;
    while (dbr_consensus_deadline(rig->c) <= end) {
        rig->now = dbr_consensus_deadline(rig->c);
        dbr_consensus_expire(rig->c, rig->now);
        rig_drain(rig);
    }
    rig->now = end;
}

struct dbr_consensus_status rig_status(struct rig *rig)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(rig->c, &status);
    return status;
}

void rig_expire_until(struct rig *rig, enum dbr_consensus_role role)
{
    for (int i = 0; i < 60 && rig_status(rig).role != role; i++) {
        rig_wait(rig, 100);
    }
    assert_int_equal(rig_status(rig).role, role);
}

struct rig_event *rig_event(struct rig *rig, enum dbr_consensus_event_type type, size_t n)
{
    for (size_t i = 0; i < rig->n_events; i++) {
        if (rig->events[i].e.type == type && n-- == 0) {
            return &rig->events[i];
        }
    }
    return NULL;
}

size_t rig_count(struct rig *rig, enum dbr_consensus_event_type type)
{
    size_t n = 0;
    for (size_t i = 0; i < rig->n_events; i++) {
        n += rig->events[i].e.type == type;
    }
    return n;
}

struct rig_event *rig_sent(struct rig *rig, enum dbr_message_type type)
{
    for (size_t i = rig->n_events; i > 0; i--) {
        struct rig_event *e = &rig->events[i - 1];
        if (e->e.type == DBR_CONSENSUS_SEND && e->message.type == type) {
            return e;
        }
    }
    return NULL;
}

struct dbr_message rig_last_result(struct rig *rig)
{
    struct rig_event *sent = rig_sent(rig, DBR_MESSAGE_APPEND_RESULT);
    assert_non_null(sent);
    return sent->message;
}

struct dbr_log_op *rig_op(struct rig *rig, enum dbr_log_op_type type)
{
    assert_true(rig->slow); /* else it is freed */
    for (size_t i = rig->n_events; i > 0; i--) {
        struct rig_event *e = &rig->events[i - 1];
        if (e->e.type == DBR_CONSENSUS_LOG && e->e.op->type == type) {
            return e->e.op;
        }
    }
    return NULL;
}

struct dbr_message rig_take_append(struct rig *rig, uint64_t to)
{
    struct dbr_message m = {0};
    struct rig_event *e;
    for (size_t i = 0; (e = rig_event(rig, DBR_CONSENSUS_SEND, i)) != NULL; i++) {
        m = e->e.to == to && e->message.type == DBR_MESSAGE_APPEND ? e->message : m;
    }
    rig_forget(rig);
    return m;
}

void rig_read(struct rig *rig, struct dbr_log_range range, int status, const char *text)
{
    struct dbr_log_entry entries[RIG_LOG_MAX];
    struct dbr_log_read read = {.range = range, .status = status, .entries = entries};
    for (uint64_t i = range.first; status == 0 && i <= range.last &&
                                   read.n_entries * strlen(text) < range.max_bytes;
         i++) {
        assert_true(read.n_entries < RIG_LOG_MAX);
        entries[read.n_entries++] = (struct dbr_log_entry){
            dbr_consensus_term_of(rig->c, i), DBR_ENTRY_COMMAND, dbr_bytes_str(text)};
    }
    dbr_consensus_log_read(rig->c, &read, rig->now);
    rig_drain(rig);
}

void rig_commit(struct rig *rig, int n, const char *text)
{
    uint64_t index, term;
    for (int i = 0; i < n; i++) {
        rig_forget(rig);
        rig_propose(rig, dbr_bytes_str(text), &index, &term);
        assert_int_equal(rig_result(rig, 2, term, 0, index), 0);
        if (rig_count(rig, DBR_CONSENSUS_CHECKPOINT) > 0) {
            dbr_consensus_checkpointed(rig->c, 0, UINT64_MAX, rig->now);
            rig_drain(rig);
        }
    }
    rig_forget(rig);
}

/* ---- Messages --------------------------------------------------------------- */

int rig_recv(struct rig *rig, uint64_t from, const struct dbr_message *message)
{
    struct dbr_buf out = {0};
    char name[16];
    snprintf(name, sizeof(name), "n%u", (unsigned)from);
    assert_int_equal(dbr_message_encode(&out, message, name), 0);
    int rv = dbr_consensus_recv(rig->c, from, test_view(out), rig->now);
    dbr_buf_finish(&out);
    rig_drain(rig);
    return rv;
}

int rig_append(struct rig *rig, uint64_t from, uint64_t term, uint64_t prev_index,
               uint64_t prev_term, uint64_t commit, uint64_t entry_term, unsigned n)
{
    struct dbr_log_entry entries[16] = {0};
    struct dbr_message m = {.type = DBR_MESSAGE_APPEND, .term = term};
    assert_true(n <= 16);
    for (unsigned i = 0; i < n; i++) {
        entries[i] =
            (struct dbr_log_entry){entry_term, DBR_ENTRY_COMMAND, dbr_bytes("text", 4)};
    }
    m.append = (struct dbr_message_append){prev_index, prev_term, commit, entries, n};
    return rig_recv(rig, from, &m);
}

int rig_result(struct rig *rig, uint64_t from, uint64_t term, uint64_t rejected,
               uint64_t last_index)
{
    const struct dbr_message m = {.type = DBR_MESSAGE_APPEND_RESULT,
                                  .term = term,
                                  .append_result = {rejected, last_index}};
    return rig_recv(rig, from, &m);
}

int rig_vote(struct rig *rig, uint64_t from, uint64_t term, uint64_t last_index,
             uint64_t last_term, bool pre_vote)
{
    const struct dbr_message m = {
        .type = DBR_MESSAGE_VOTE,
        .term = term,
        .vote = {.last_index = last_index, .last_term = last_term, .pre_vote = pre_vote}};
    return rig_recv(rig, from, &m);
}

int rig_vote_result(struct rig *rig, uint64_t from, uint64_t term, bool pre_vote)
{
    const struct dbr_message m = {
        .type = DBR_MESSAGE_VOTE_RESULT, .term = term, .vote_result = {true, pre_vote}};
    return rig_recv(rig, from, &m);
}

int rig_install(struct rig *rig, uint64_t from, uint64_t term, uint64_t index,
                uint64_t index_term)
{
    struct dbr_message m = {.type = DBR_MESSAGE_INSTALL, .term = term};
    m.install = (struct dbr_message_install){.last_index = index,
                                             .last_term = index_term,
                                             .terms = rig->terms,
                                             .configuration_index = 1,
                                             .descriptor = dbr_bytes("image", 5)};
    assert_int_equal(
        dbr_configuration_decode(&m.install.configuration, test_view(rig->configuration)),
        0);
    int rv = rig_recv(rig, from, &m);
    dbr_configuration_finish(&m.install.configuration);
    return rv;
}

void rig_elect(struct rig *rig)
{
    rig_expire_until(rig, DBR_CONSENSUS_CANDIDATE);
    uint64_t term = rig_status(rig).term + 1;
    assert_int_equal(rig_vote_result(rig, 2, term, true), 0);
    assert_int_equal(rig_status(rig).term, term);
    assert_int_equal(rig_vote_result(rig, 2, term, false), 0);
    assert_int_equal(rig_status(rig).role, DBR_CONSENSUS_LEADER);
}

void rig_lead(struct rig *rig)
{
    rig_elect(rig);
    struct dbr_consensus_status st = rig_status(rig);
    assert_int_equal(rig_result(rig, 2, st.term, 0, st.last_index), 0);
    assert_true(rig_status(rig).ready);
}

bool rig_members_agree(const struct dbr_consensus *c)
{
    const struct raft *r = (const struct raft *)c->step; /* its first field */
    const struct dbr_configuration *own = dbr_history_newest(&c->members);
    bool same = r->configuration.n == own->n;
    for (size_t i = 0; i < own->n && same; i++) {
        same = r->configuration.servers[i].id == own->servers[i].id &&
               r->configuration.servers[i].role == (int)own->servers[i].role;
    }
    return same;
}

struct dbr_buf rig_change(const struct rig *rig, uint64_t id, enum dbr_server_role role)
{
    struct dbr_configuration configuration;
    struct dbr_buf bytes = {0};
    assert_int_equal(
        dbr_configuration_decode(&configuration, test_view(rig->configuration)), 0);
    dbr_configuration_find(&configuration, id)->role = role;
    assert_int_equal(dbr_configuration_encode(&configuration, &bytes), 0);
    dbr_configuration_finish(&configuration);
    return bytes;
}

void rig_begin(struct rig *rig, unsigned voters, unsigned standbys)
{
    rig_init(rig, voters, standbys);
    assert_int_equal(rig_start(rig), 0);
}

void rig_begin_leading(struct rig *rig, unsigned voters, unsigned standbys)
{
    rig_begin(rig, voters, standbys);
    rig_lead(rig);
}

void rig_propose(struct rig *rig, debros_bytes data, uint64_t *index, uint64_t *term)
{
    assert_int_equal(dbr_consensus_propose(rig->c, data, index, term, rig->now), 0);
    rig_drain(rig);
}
