#include "consensus/messages/message.h"

#include <string.h>

#include "base/alloc.h"
#include "base/arena.h"
#include "base/check.h"
#include "base/proto.h"
#include "base/reader.h"
#include "consensus/log/terms.h"
#include "raft_message.pb-c.h"

/* protobuf-c's bookkeeping comes on top of the three arrays of an append. */
#define ARENA_CAP (DBR_MESSAGE_HEADER_MAX * 2)

/* ---- Encode ----------------------------------------------------------------- */

static void add_payload(struct dbr_buf *out, const struct dbr_message_append *a)
{
    for (size_t i = 0; i < a->n_entries; i++) {
        dbr_buf_add(out, a->entries[i].data.data, a->entries[i].data.len);
    }
}

static int encode_append(struct dbr_buf *out, DbrPb__RaftMessage *header,
                         const struct dbr_message_append *a)
{
    DbrPb__RaftAppend body = DBR_PB__RAFT_APPEND__INIT;
    size_t n = a->n_entries;
    dbr_assert(n <= DBR_MESSAGE_ENTRIES_MAX);
    uint64_t *terms = dbr_malloc(n * (8 + 4 + 4));
    if (terms == NULL) {
        return DEBROS_ENOMEM;
    }
    uint32_t *types = (uint32_t *)(terms + n);
    uint32_t *sizes = types + n;
    for (size_t i = 0; i < n; i++) {
        terms[i] = a->entries[i].term;
        types[i] = a->entries[i].type;
        sizes[i] = (uint32_t)a->entries[i].data.len;
    }
    body.prev_index = a->prev_index;
    body.prev_term = a->prev_term;
    body.commit = a->commit;
    body.prev_sum = a->prev_sum;
    body.prev_term_id = a->prev_term_id;
    body.lagging = a->lagging;
    body.lacks_logs = a->lacks_logs;
    body.is_unsure = a->is_unsure;
    body.faults = a->faults;
    body.keep_from = a->keep_from;
    body.match_index = a->match_index;
    body.match_term = a->match_term;
    body.n_entry_term = body.n_entry_type = body.n_entry_size = n;
    body.entry_term = terms;
    body.entry_type = types;
    body.entry_size = sizes;
    header->body_case = DBR_PB__RAFT_MESSAGE__BODY_APPEND;
    header->append = &body;
    dbr_proto_pack_frame(&header->base, out);
    add_payload(out, a);
    dbr_free(terms);
    return out->failed ? DEBROS_ENOMEM : 0;
}

static int encode_install(struct dbr_buf *out, DbrPb__RaftMessage *header,
                          const struct dbr_message_install *a)
{
    DbrPb__RaftInstall body = DBR_PB__RAFT_INSTALL__INIT;
    struct dbr_buf configuration = {0};
    int rv = dbr_configuration_encode(&a->configuration, &configuration);
    if (rv == 0) {
        body.last_index = a->last_index;
        body.last_term = a->last_term;
        body.configuration_index = a->configuration_index;
        body.terms = dbr_proto_bytes(a->terms);
        body.configuration =
            dbr_proto_bytes(dbr_bytes(configuration.data, configuration.len));
        header->body_case = DBR_PB__RAFT_MESSAGE__BODY_INSTALL;
        header->install = &body;
        dbr_proto_pack_frame(&header->base, out);
        dbr_buf_add(out, a->descriptor.data, a->descriptor.len);
        rv = out->failed ? DEBROS_ENOMEM : 0;
    }
    dbr_buf_finish(&configuration);
    return rv;
}

static int encode_vote(struct dbr_buf *out, DbrPb__RaftMessage *header,
                       const struct dbr_message *m)
{
    DbrPb__RaftVote vote = DBR_PB__RAFT_VOTE__INIT;
    DbrPb__RaftVoteResult result = DBR_PB__RAFT_VOTE_RESULT__INIT;
    if (m->type == DBR_MESSAGE_VOTE) {
        vote.last_index = m->vote.last_index;
        vote.last_term = m->vote.last_term;
        vote.disrupt_leader = m->vote.disrupt_leader;
        vote.pre_vote = m->vote.pre_vote;
        header->body_case = DBR_PB__RAFT_MESSAGE__BODY_VOTE;
        header->vote = &vote;
    } else {
        result.granted = m->vote_result.granted;
        result.pre_vote = m->vote_result.pre_vote;
        header->body_case = DBR_PB__RAFT_MESSAGE__BODY_VOTE_RESULT;
        header->vote_result = &result;
    }
    dbr_proto_pack_frame(&header->base, out);
    return out->failed ? DEBROS_ENOMEM : 0;
}

static int encode_small(struct dbr_buf *out, DbrPb__RaftMessage *header,
                        const struct dbr_message *m)
{
    DbrPb__RaftAppendResult result = DBR_PB__RAFT_APPEND_RESULT__INIT;
    DbrPb__RaftTimeout timeout = DBR_PB__RAFT_TIMEOUT__INIT;
    DbrPb__RaftRead read = DBR_PB__RAFT_READ__INIT;
    if (m->type == DBR_MESSAGE_APPEND_RESULT) {
        result.rejected = m->append_result.rejected;
        result.last_index = m->append_result.last_index;
        result.differs = m->append_result.differs;
        result.busy = m->append_result.is_busy;
        result.needs_snapshot = m->append_result.needs_snapshot;
        result.refetches = m->append_result.refetches;
        result.faults = m->append_result.faults;
        result.takes_pulses = m->append_result.takes_pulses;
        result.lost = m->append_result.lost;
        result.free_bytes = m->append_result.room.free_bytes;
        result.owed_bytes = m->append_result.room.owed_bytes;
        result.returning_bytes = m->append_result.room.returning_bytes;
        result.reserve_bytes = m->append_result.room.reserve_bytes;
        result.measured_index = m->append_result.room.index;
        result.full = m->append_result.room.is_full;
        result.lacks_log = m->append_result.room.lacks_log;
        result.denied = m->append_result.room.is_denied;
        header->body_case = DBR_PB__RAFT_MESSAGE__BODY_APPEND_RESULT;
        header->append_result = &result;
    } else if (m->type == DBR_MESSAGE_TIMEOUT) {
        timeout.last_index = m->timeout.last_index;
        timeout.last_term = m->timeout.last_term;
        header->body_case = DBR_PB__RAFT_MESSAGE__BODY_TIMEOUT;
        header->timeout = &timeout;
    } else {
        read.round = m->read.round;
        read.lease_ms = m->read.lease_ms;
        read.asked_at = m->read.asked_at;
        bool is_probe = m->type == DBR_MESSAGE_READ_PROBE;
        header->body_case = is_probe ? DBR_PB__RAFT_MESSAGE__BODY_READ_PROBE
                                     : DBR_PB__RAFT_MESSAGE__BODY_READ_ACK;
        header->read_probe = &read; /* a union: read_ack, too */
    }
    dbr_proto_pack_frame(&header->base, out);
    return out->failed ? DEBROS_ENOMEM : 0;
}

/* Requests name their sender: who is no member yet is answered there. */
static bool names_sender(enum dbr_message_type type)
{
    return type == DBR_MESSAGE_APPEND || type == DBR_MESSAGE_VOTE ||
           type == DBR_MESSAGE_INSTALL || type == DBR_MESSAGE_TIMEOUT;
}

int dbr_message_encode(struct dbr_buf *out, const struct dbr_message *message,
                       const char *own_address)
{
    DbrPb__RaftMessage header = DBR_PB__RAFT_MESSAGE__INIT;
    header.term = message->term;
    header.knows_lease = !message->predates_lease;
    if (names_sender(message->type)) {
        header.address = dbr_proto_text(own_address);
    }
    switch (message->type) {
    case DBR_MESSAGE_APPEND:
        return encode_append(out, &header, &message->append);
    case DBR_MESSAGE_INSTALL:
        return encode_install(out, &header, &message->install);
    case DBR_MESSAGE_VOTE:
    case DBR_MESSAGE_VOTE_RESULT:
        return encode_vote(out, &header, message);
    default:
        return encode_small(out, &header, message);
    }
}

/* ---- Decode ----------------------------------------------------------------- */

/* The position in a log: both zero, or an index and a term of `term` at most. */
static bool position_ok(uint64_t index, uint64_t entry_term, uint64_t term)
{
    return index < DBR_MESSAGE_NUMBER_MAX && entry_term <= term &&
           (index == 0) == (entry_term == 0);
}

/* Terms of a log never fall along it, and no entry is younger than its leader. */
static int check_entries(const DbrPb__RaftAppend *b, uint64_t term, size_t payload,
                         const struct dbr_message_limits *limits)
{
    size_t n = b->n_entry_term;
    if (n > DBR_MESSAGE_ENTRIES_MAX || b->n_entry_type != n || b->n_entry_size != n ||
        payload > limits->max_entries) {
        return DEBROS_EPROTO;
    }
    uint64_t last_term = b->prev_term > 0 ? b->prev_term : 1;
    uint64_t total = 0;
    for (size_t i = 0; i < n; i++) {
        if (b->entry_term[i] < last_term || b->entry_term[i] > term ||
            b->entry_type[i] < DBR_ENTRY_COMMAND || b->entry_type[i] > DBR_ENTRY_CHANGE ||
            b->entry_size[i] > DBR_ENTRY_SIZE_MAX) {
            return DEBROS_EPROTO;
        }
        last_term = b->entry_term[i];
        total += b->entry_size[i];
    }
    return total == payload ? 0 : DEBROS_EPROTO;
}

static int take_entries(struct dbr_message_append *a, const DbrPb__RaftAppend *b,
                        debros_bytes payload)
{
    size_t n = b->n_entry_term;
    if (n == 0) {
        return 0;
    }
    struct dbr_log_entry *entries = dbr_calloc(n, sizeof(*entries));
    if (entries == NULL) {
        return DEBROS_ENOMEM;
    }
    a->entries = entries;
    a->n_entries = n;
    const uint8_t *from = payload.data;
    for (size_t i = 0; i < n; i++) {
        size_t len = b->entry_size[i];
        entries[i] = (struct dbr_log_entry){.term = b->entry_term[i],
                                            .type = (enum dbr_entry_type)b->entry_type[i],
                                            .data = dbr_bytes(from, len)};
        from += len;
    }
    return 0;
}

/* A configuration that libraft could not decode would leave it half changed. */
static int check_changes(const struct dbr_message_append *a)
{
    int rv = 0;
    for (size_t i = 0; i < a->n_entries && rv == 0; i++) {
        if (a->entries[i].type == DBR_ENTRY_CHANGE) {
            struct dbr_configuration c;
            rv = dbr_configuration_decode(&c, a->entries[i].data);
            dbr_configuration_finish(&c);
        }
    }
    return rv;
}

static int decode_append(struct dbr_message *m, const DbrPb__RaftAppend *b,
                         debros_bytes payload, const struct dbr_message_limits *limits)
{
    m->type = DBR_MESSAGE_APPEND;
    if (!position_ok(b->prev_index, b->prev_term, m->term) ||
        (b->commit | b->match_index) >= DBR_MESSAGE_NUMBER_MAX ||
        b->match_term > m->term) {
        return DEBROS_EPROTO;
    }
    int rv = check_entries(b, m->term, payload.len, limits);
    if (rv != 0) {
        return rv;
    }
    m->append = (struct dbr_message_append){.prev_index = b->prev_index,
                                            .prev_term = b->prev_term,
                                            .commit = b->commit,
                                            .prev_sum = b->prev_sum,
                                            .prev_term_id = b->prev_term_id,
                                            .lagging = b->lagging,
                                            .lacks_logs = b->lacks_logs,
                                            .is_unsure = b->is_unsure,
                                            .faults = b->faults,
                                            .keep_from = b->keep_from,
                                            .match_index = b->match_index,
                                            .match_term = b->match_term};
    rv = take_entries(&m->append, b, payload);
    return rv != 0 ? rv : check_changes(&m->append);
}

static int decode_install(struct dbr_message *m, const DbrPb__RaftInstall *b,
                          debros_bytes payload, const struct dbr_message_limits *limits)
{
    m->type = DBR_MESSAGE_INSTALL;
    if (b->last_index == 0 || !position_ok(b->last_index, b->last_term, m->term) ||
        b->configuration_index == 0 || b->configuration_index > b->last_index ||
        payload.len > limits->max_descriptor ||
        !dbr_terms_ok(dbr_proto_view(b->terms), b->last_index, b->last_term)) {
        return DEBROS_EPROTO;
    }
    m->install =
        (struct dbr_message_install){.last_index = b->last_index,
                                     .last_term = b->last_term,
                                     .configuration_index = b->configuration_index,
                                     .descriptor = payload};
    m->install.terms = dbr_bytes(dbr_memdup(b->terms.data, b->terms.len), b->terms.len);
    if (m->install.terms.data == NULL) {
        return DEBROS_ENOMEM;
    }
    return dbr_configuration_decode(&m->install.configuration,
                                    dbr_proto_view(b->configuration));
}

static int decode_vote(struct dbr_message *m, const DbrPb__RaftVote *b)
{
    m->type = DBR_MESSAGE_VOTE;
    m->vote.last_index = b->last_index;
    m->vote.last_term = b->last_term;
    m->vote.disrupt_leader = b->disrupt_leader;
    m->vote.pre_vote = b->pre_vote;
    return position_ok(b->last_index, b->last_term, m->term) ? 0 : DEBROS_EPROTO;
}

static int decode_result(struct dbr_message *m, const DbrPb__RaftAppendResult *b)
{
    m->type = DBR_MESSAGE_APPEND_RESULT;
    m->append_result =
        (struct dbr_message_result){.rejected = b->rejected,
                                    .last_index = b->last_index,
                                    .differs = b->differs,
                                    .is_busy = b->busy,
                                    .needs_snapshot = b->needs_snapshot,
                                    .refetches = b->refetches,
                                    .faults = b->faults,
                                    .takes_pulses = b->takes_pulses,
                                    .lost = b->lost,
                                    .room = {.free_bytes = b->free_bytes,
                                             .owed_bytes = b->owed_bytes,
                                             .returning_bytes = b->returning_bytes,
                                             .reserve_bytes = b->reserve_bytes,
                                             .index = b->measured_index,
                                             .is_full = b->full,
                                             .lacks_log = b->lacks_log,
                                             .is_denied = b->denied}};
    uint64_t all = b->rejected | b->differs | b->last_index | b->free_bytes |
                   b->owed_bytes | b->returning_bytes | b->reserve_bytes |
                   b->needs_snapshot | b->refetches | b->lost;
    return all < DBR_MESSAGE_NUMBER_MAX ? 0 : DEBROS_EPROTO;
}

static int decode_read(struct dbr_message *m, const DbrPb__RaftRead *b)
{
    m->read.round = b->round;
    m->read.lease_ms = b->lease_ms;
    m->read.asked_at = b->asked_at;
    return (b->round | b->asked_at) < DBR_MESSAGE_NUMBER_MAX ? 0 : DEBROS_EPROTO;
}

static int decode_small(struct dbr_message *m, const DbrPb__RaftMessage *h)
{
    switch (h->body_case) {
    case DBR_PB__RAFT_MESSAGE__BODY_APPEND_RESULT:
        return decode_result(m, h->append_result);
    case DBR_PB__RAFT_MESSAGE__BODY_VOTE:
        return decode_vote(m, h->vote);
    case DBR_PB__RAFT_MESSAGE__BODY_VOTE_RESULT:
        m->type = DBR_MESSAGE_VOTE_RESULT;
        m->vote_result.granted = h->vote_result->granted;
        m->vote_result.pre_vote = h->vote_result->pre_vote;
        return 0;
    case DBR_PB__RAFT_MESSAGE__BODY_TIMEOUT:
        m->type = DBR_MESSAGE_TIMEOUT;
        m->timeout.last_index = h->timeout->last_index;
        m->timeout.last_term = h->timeout->last_term;
        return position_ok(h->timeout->last_index, h->timeout->last_term, h->term)
                   ? 0
                   : DEBROS_EPROTO;
    case DBR_PB__RAFT_MESSAGE__BODY_READ_PROBE:
        m->type = DBR_MESSAGE_READ_PROBE;
        return decode_read(m, h->read_probe);
    case DBR_PB__RAFT_MESSAGE__BODY_READ_ACK:
        m->type = DBR_MESSAGE_READ_ACK;
        return decode_read(m, h->read_ack);
    default:
        return DEBROS_EPROTO;
    }
}

static int decode_body(struct dbr_message *m, char address[DBR_SERVER_ADDRESS_MAX],
                       const DbrPb__RaftMessage *h, debros_bytes payload,
                       const struct dbr_message_limits *limits)
{
    debros_bytes text = dbr_proto_view(h->address);
    if (h->term == 0 || h->term >= DBR_MESSAGE_NUMBER_MAX ||
        (text.len > 0 && !dbr_configuration_address_ok(text))) {
        return DEBROS_EPROTO;
    }
    if (text.len > 0) {
        memcpy(address, text.data, text.len);
    }
    address[text.len] = '\0';
    m->term = h->term;
    m->predates_lease = !h->knows_lease;
    if (h->body_case == DBR_PB__RAFT_MESSAGE__BODY_APPEND) {
        return decode_append(m, h->append, payload, limits);
    }
    if (h->body_case == DBR_PB__RAFT_MESSAGE__BODY_INSTALL) {
        return decode_install(m, h->install, payload, limits);
    }
    return payload.len == 0 ? decode_small(m, h) : DEBROS_EPROTO;
}

int dbr_message_decode(struct dbr_message *message, char address[DBR_SERVER_ADDRESS_MAX],
                       uint64_t from, debros_bytes bytes,
                       const struct dbr_message_limits *limits)
{
    debros_bytes head;
    size_t used;
    memset(message, 0, sizeof(*message));
    message->server = from;
    message->address = address;
    if (from == 0 || dbr_frame_decode(bytes, DBR_MESSAGE_HEADER_MAX, &head, &used) != 1) {
        return DEBROS_EPROTO;
    }
    struct dbr_arena arena;
    dbr_arena_init(&arena, ARENA_CAP);
    DbrPb__RaftMessage *h =
        dbr_proto_unpack(&dbr_pb__raft_message__descriptor, &arena, head);
    int rv = DEBROS_EPROTO;
    if (h != NULL) {
        rv = decode_body(message, address, h,
                         dbr_bytes(bytes.data + used, bytes.len - used), limits);
    }
    if (rv != 0) {
        dbr_message_finish(message);
    }
    dbr_arena_finish(&arena);
    return rv;
}

void dbr_message_finish(struct dbr_message *message)
{
    if (message->type == DBR_MESSAGE_APPEND) {
        dbr_free((void *)message->append.entries);
    } else if (message->type == DBR_MESSAGE_INSTALL) {
        dbr_configuration_finish(&message->install.configuration);
        dbr_free((void *)message->install.terms.data);
    }
    memset(message, 0, sizeof(*message));
}
