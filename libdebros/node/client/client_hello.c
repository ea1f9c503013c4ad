/* The first messages to a member and their answers: a client sends HELLO, a joining node
 * sends its join token. */
#include "client/client_hello.h"

#include "client/client.h"
#include "client/client_requests.h"
#include "client/client_route.h"
#include "cluster/invite.h"
#include "cluster/message.h"
#include "frame/contacts.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "sessions/result_cursor.h"
#include "swarm/swarm.h"

#define GREET_MS 5000  /* limit for a member's answer to HELLO */
#define JOIN_MS  15000 /* limit for the answer to JOIN, which needs a log entry */
/* A client that lives longer than this opens its other connections. */
#define GROW_MS 1000

static const uint8_t any_cluster[DBR_CLUSTER_ID_SIZE];

static int send_join(struct dbr_core *core, uint64_t stream, dbr_time now)
{
    struct dbr_keypair key;
    uint8_t signature[DBR_SIGNATURE_SIZE];
    const struct dbr_keypair *operator_key = core->config.operator_key;
    struct dbr_cluster_frame frame = {.id = 1, .kind = DBR_CLUSTER_JOIN};
    if (operator_key != NULL) {
        frame.operator_key = dbr_bytes(operator_key->public_key, DBR_PUBLIC_KEY_SIZE);
    }
    dbr_keypair_from_seed(&key, core->client->invite.seed);
    dbr_invite_sign(signature, &key, core->client->invite.cluster_id, &core->self,
                    frame.operator_key);
    frame.invite_key = dbr_bytes(key.public_key, DBR_PUBLIC_KEY_SIZE);
    frame.ns = dbr_bytes_str(core->client->invite.ns);
    frame.rights = core->client->invite.rights;
    frame.signature = dbr_bytes(signature, sizeof(signature));
    int err = dbr_cluster_frame_send(core->swarm, stream, &frame, now);
    dbr_keypair_wipe(&key);
    return err;
}

void dbr_client_greet(struct dbr_core *core, struct dbr_contact *contact, dbr_time now)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    struct dbr_cluster_frame hello = {.id = 1, .kind = DBR_CLUSTER_HELLO};
    if (!core->client->is_ready && core->client->connect_by > now) {
        dbr_time left = core->client->connect_by - now;
        hello.timeout_ms = left < GREET_MS ? (uint32_t)left : GREET_MS;
    }
    int err = dbr_swarm_open(core->swarm, &contact->stream, &contact->peer,
                             DBR_PROTOCOL_CLUSTER, now);
    bool joins = dbr_client_is_joiner(core) || core->client->has_code;
    contact->state = DBR_CONTACT_GREETING;
    contact->until = dbr_time_add(now, joins ? JOIN_MS : GREET_MS);
    if (err == 0) {
        err = joins ? send_join(core, contact->stream, now)
                    : dbr_cluster_frame_send(core->swarm, contact->stream, &hello, now);
    }
    if (err != 0) {
        dbr_client_drop(core, contact, err, 0, now, "%s: %s",
                        dbr_client_place(contact, text), debros_strerror(err));
    }
}

void dbr_client_recv_hello(struct dbr_core *core, struct dbr_contact *contact,
                           const struct dbr_cluster_frame *frame, dbr_time now)
{
    char peer[DBR_PEER_ID_TEXT_SIZE];
    char self[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id id = contact->peer;
    dbr_peer_id_text(&id, peer);
    if (memcmp(core->config.cluster_id, any_cluster, sizeof(any_cluster)) != 0 &&
        !dbr_bytes_equal(frame->cluster_id, dbr_core_cluster(core))) {
        dbr_client_drop(core, contact, DEBROS_EAUTH, DEBROS_REASON_OTHER_CLUSTER, now,
                        "%s belongs to another cluster", peer);
        return;
    }
    if (frame->is_removed && core->client->is_ready) {
        dbr_client_drop(core, contact, DEBROS_EUNREACHABLE, 0, now,
                        "%s was removed from the cluster", peer);
        return;
    }
    /* After a crash, a member has old tables until there is a leader. */
    if (frame->cls == DBR_PEER_STRANGER && frame->unsure_index != 0 &&
        core->client->is_ready && contact->state == DBR_CONTACT_GREETING) {
        dbr_client_drop(core, contact, DEBROS_EUNREACHABLE, 0, now,
                        "%s has no leader, and does not know the key of this client",
                        peer);
        return;
    }
    if (frame->cls == DBR_PEER_STRANGER) {
        /* A result that is being read has the rest on this member. */
        dbr_result_cursors_end(core, &contact->peer, DEBROS_EACCES, dbr_client_refusal);
        dbr_client_drop(core, contact, DEBROS_EACCES, DEBROS_REASON_UNKNOWN_KEY, now,
                        frame->is_removed
                            ? "%s was removed from the cluster, and so does not know the "
                              "key %s: ask another member"
                            : "%s does not know the key %s: use an admin key of its "
                              "cluster, or ask for a role (debros ns grant)",
                        peer, dbr_peer_id_text(&core->self, self));
        return;
    }
    memcpy(core->config.cluster_id, frame->cluster_id.data, DBR_CLUSTER_ID_SIZE);
    core->client->is_refused = false;
    if (contact->state == DBR_CONTACT_GREETING) {
        dbr_contact_ready(contact);
    }
    dbr_contacts_learn(core->contacts, frame->listed, frame->n_listed);
    if (frame->term >= core->client->leader_term &&
        !dbr_peer_id_is_none(&frame->leader)) {
        core->client->leader = frame->leader;
        core->client->leader_term = frame->term;
    }
    if (!core->client->is_ready) {
        core->client->grow_at = dbr_time_add(now, GROW_MS);
    }
    dbr_client_choose_route(core, now);
    dbr_client_set_ready(core);
    dbr_client_send_waiting(core, now);
}

static void add_joined(struct dbr_core *core, const struct dbr_multiaddr *addr)
{
    struct dbr_peer_id peer;
    if (!dbr_multiaddr_peer(addr, &peer) ||
        core->client->joined.n_members == DBR_INVITE_MAX_MEMBERS) {
        return;
    }
    for (size_t i = 0; i < core->client->joined.n_members; i++) {
        if (dbr_multiaddr_equal(&core->client->joined_members[i], addr)) {
            return;
        }
    }
    core->client->joined_members[core->client->joined.n_members++] = *addr;
}

/* Another member, or the same one later, may answer differently. */
static bool may_change_its_mind(int status)
{
    return status == DEBROS_EBUSY || status == DEBROS_EQUORUM ||
           status == DEBROS_ETIMEDOUT || status == DEBROS_ENOTLEADER ||
           status == DEBROS_EUNREACHABLE || status == DEBROS_ENOSPC;
}

/* After a refusal the next member is asked, because an old one does not know codes. */
static void recv_code(struct dbr_core *core, struct dbr_contact *contact, int status,
                      dbr_time now)
{
    struct dbr_cluster_frame hello = {.id = 1, .kind = DBR_CLUSTER_HELLO};
    if (status != 0) {
        dbr_client_drop(core, contact, status,
                        status == DEBROS_EACCES ? DEBROS_REASON_UNKNOWN_KEY : 0, now,
                        "%s",
                        status == DEBROS_EACCES
                            ? "the access code is unknown, used up or expired, or this "
                              "key has lost a "
                              "role since it was made: ask for a new one (debros ns code)"
                            : debros_strerror(status));
        return;
    }
    core->client->has_code = false;
    /* If this fails, the deadline of the contact ends the wait. */
    (void)dbr_cluster_frame_send(core->swarm, contact->stream, &hello, now);
}

void dbr_client_recv_join(struct dbr_core *core, struct dbr_contact *contact,
                          const struct dbr_cluster_frame *frame, dbr_time now)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    if (frame->status != 0 && may_change_its_mind(frame->status)) {
        dbr_client_drop(core, contact, frame->status, 0, now,
                        "%.200s: the cluster refused: %s",
                        dbr_client_place(contact, text), frame->detail);
        return;
    }
    if (!dbr_client_is_joiner(core)) {
        recv_code(core, contact, frame->status, now);
        return;
    }
    if (frame->status != 0) {
        dbr_core_fatal(core, frame->status, "the cluster refused: %s", frame->detail);
        return;
    }
    if (!dbr_bytes_equal(frame->cluster_id,
                         dbr_bytes(core->client->invite.cluster_id, 16))) {
        dbr_core_fatal_for(core, DEBROS_EAUTH, DEBROS_REASON_OTHER_CLUSTER,
                           "the member that answered belongs to another cluster");
        return;
    }
    if (core->is_joined) {
        return;
    }
    core->is_joined = true;
    dbr_contact_ready(contact);
    memcpy(core->client->joined.cluster_id, core->client->invite.cluster_id,
           DBR_CLUSTER_ID_SIZE);
    for (size_t i = 0; i < frame->n_members; i++) {
        add_joined(core, &frame->members[i]);
    }
    for (size_t i = 0; i < core->client->invite.n_members; i++) {
        add_joined(core, &core->client->invite.members[i]);
    }
    core->client->joined.members = core->client->joined_members;
    struct dbr_effect effect = {.type = DBR_CORE_JOINED, .joined = &core->client->joined};
    dbr_core_effect(core, &effect);
}
