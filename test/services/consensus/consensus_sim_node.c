/* One node of the simulation: its databases, what it puts on the wire, its life. */
#include "consensus/internal.h"
#include "consensus_sim_inner.h"
#include "rig.h"

/* ---- Databases -------------------------------------------------------------- */

static void db_cut(struct node *node, uint64_t index)
{
    while (node->n_db > 0 && node->db[node->n_db - 1].index > index) {
        node->n_db--;
    }
    node->db_index = index;
}

static void db_load_image(struct node *node)
{
    const struct dbr_buf *image = &node->disk.image;
    dbr_assert(image->len % sizeof(*node->db) == 0);
    node->n_db = image->len / sizeof(*node->db);
    if (node->n_db > 0) {
        memcpy(node->db, image->data, image->len);
    }
    node->db_index = node->disk.image_index;
    node->durable_index = node->db_index;
}

static void acknowledge(struct sim *s, int i, const struct dbr_consensus_event *e,
                        uint64_t id)
{
    struct pending *p = &s->pending[id];
    if (p->open && p->node == i && p->life == s->nodes[i].life && p->index == e->index &&
        p->term == e->term) {
        p->open = false;
        s->counts.acked++;
        s->acked_index = e->index > s->acked_index ? e->index : s->acked_index;
    }
}

static void on_apply(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    struct node *node = &s->nodes[i];
    uint64_t id;
    if (e->data.len < sizeof(id) || e->index >= INDEX_MAX) {
        sim_fail(s, "node %d: a command of %zu bytes at %llu", i + 1, e->data.len,
                 (unsigned long long)e->index);
        return;
    }
    memcpy(&id, e->data.data, sizeof(id));
    struct command *truth = &s->truth[e->index];
    if (truth->id != 0 && (truth->id != id || s->truth_term[e->index] != e->term)) {
        sim_fail(s,
                 "node %d applies command %llu of term %llu at %llu, others %llu of %llu",
                 i + 1, (unsigned long long)id, (unsigned long long)e->term,
                 (unsigned long long)e->index, (unsigned long long)truth->id,
                 (unsigned long long)s->truth_term[e->index]);
        return;
    }
    *truth = (struct command){e->index, id};
    s->truth_term[e->index] = e->term;
    s->last_truth = e->index > s->last_truth ? e->index : s->last_truth;
    if (e->index <= node->handed_index) {
        sim_fail(s, "node %d is handed %llu after %llu", i + 1,
                 (unsigned long long)e->index, (unsigned long long)node->handed_index);
    }
    node->handed_index = e->index;
    if (e->index > node->db_index) {
        node->db[node->n_db++] = *truth;
        node->db_index = e->index;
    }
    acknowledge(s, i, e, id);
    bool stalls = s->config.cache_bytes != 0 && !s->healed && sim_below(s, 300) == 0;
    node->applied_at = (node->applied_at > s->now ? node->applied_at : s->now) +
                       (stalls ? sim_below(s, 3000) : 0);
    sim_schedule(s, node->applied_at, A_APPLIED, i)->value = e->data.len;
}

static void on_restore(struct sim *s, int i, uint64_t index)
{
    struct node *node = &s->nodes[i];
    if (node->disk.image_index != index || index < node->db_index) {
        sim_fail(s, "node %d: RESTORE %llu, staged is %llu, the databases are at %llu",
                 i + 1, (unsigned long long)index,
                 (unsigned long long)node->disk.image_index,
                 (unsigned long long)node->db_index);
        return;
    }
    db_load_image(node);
    node->handed_index = index;
}

static void on_fetch(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    if (e->index == 0) {
        return; /* its answer will count for nothing */
    }
    struct event *fetch = sim_schedule(s, s->now + sim_below(s, 1000), A_FETCH, i);
    dbr_buf_add(&fetch->data, e->data.data, e->data.len);
}

/* ---- Wire ------------------------------------------------------------------- */

static void check_vote(struct sim *s, int i, uint64_t term, uint64_t vote)
{
    uint8_t *slot = &s->nodes[i].votes[term];
    if (*slot != 0 && *slot != vote) {
        sim_fail(s, "node %d votes for %d and %d in term %llu", i + 1, (int)*slot,
                 (int)vote, (unsigned long long)term);
    }
    *slot = (uint8_t)vote;
}

static void check_leader(struct sim *s, int i, uint64_t term)
{
    uint8_t *slot = &s->leaders[term];
    if (*slot != 0 && *slot != i + 1) {
        sim_fail(s, "nodes %d and %d lead term %llu", (int)*slot, i + 1,
                 (unsigned long long)term);
    }
    *slot = (uint8_t)(i + 1);
}

/* The term of a message, 0 for a pre-vote, which promises nothing. */
static uint64_t checked_term(struct sim *s, int i, const struct dbr_message *m)
{
    switch (m->type) {
    case DBR_MESSAGE_APPEND:
    case DBR_MESSAGE_INSTALL:
    case DBR_MESSAGE_TIMEOUT:
    case DBR_MESSAGE_READ_PROBE:
        check_leader(s, i, m->term);
        return m->term;
    case DBR_MESSAGE_VOTE:
        if (m->vote.pre_vote) {
            return 0;
        }
        check_vote(s, i, m->term, (uint64_t)i + 1);
        return m->term;
    case DBR_MESSAGE_VOTE_RESULT:
        if (m->vote_result.pre_vote) {
            return 0;
        }
        if (m->vote_result.granted) {
            check_vote(s, i, m->term, m->server);
        }
        return m->term;
    default:
        return m->term;
    }
}

/* Returns the type of the message. */
static int check_wire(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    struct dbr_message m;
    char address[DBR_SERVER_ADDRESS_MAX];
    struct dbr_message_limits limits = {1 << 26, 1 << 26};
    if (dbr_message_decode(&m, address, e->to, e->data, &limits) != 0) {
        sim_fail(s, "node %d sends what cannot be decoded", i + 1);
        return 0;
    }
    uint64_t term = checked_term(s, i, &m);
    s->counts.pauses += m.type == DBR_MESSAGE_APPEND_RESULT && m.append_result.is_busy;
    if (term >= TERM_MAX) {
        sim_fail(s, "too many terms");
    } else if (term > 0 && term < s->nodes[i].wire_term) {
        sim_fail(s, "node %d sends term %llu after %llu", i + 1, (unsigned long long)term,
                 (unsigned long long)s->nodes[i].wire_term);
    } else if (term > 0) {
        s->nodes[i].wire_term = term;
    }
    sim_say(s, "n%d -> n%llu type %d term %llu\n", i + 1, (unsigned long long)e->to,
            (int)m.type, (unsigned long long)term);
    int type = (int)m.type;
    dbr_message_finish(&m);
    return type;
}

static void on_send(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    struct node *node = &s->nodes[i];
    size_t to = (size_t)e->to - 1;
    char name[DBR_SERVER_ADDRESS_MAX];
    snprintf(name, sizeof(name), "n%d", (int)e->to);
    if (e->to == 0 || to >= s->config.n ||
        (e->address[0] != '\0' && strcmp(name, e->address) != 0)) {
        sim_fail(s, "node %d sends to server %llu at '%s'", i + 1,
                 (unsigned long long)e->to, e->address);
        return;
    }
    int type = check_wire(s, i, e);
    sim_mix(s, e->data.len);
    s->counts.messages++;
    s->max_message = e->data.len > s->max_message ? e->data.len : s->max_message;
    bool lossy = !s->config.quiet_disk && sim_below(s, 100) < 2;
    if (s->bad || lossy || node->side != s->nodes[to].side) {
        return;
    }
    uint64_t delay = 1;
    if (!s->config.quiet_disk) {
        delay +=
            !s->healed && sim_below(s, 20) == 0 ? sim_below(s, 300) : sim_below(s, 15);
    }
    dbr_time at = s->now + delay;
    if (at < node->link_free[to]) {
        at = node->link_free[to];
    }
    node->link_free[to] = at;
    at += s->config.lease ? sim_lease_delay_ms(s, i, type) : 0;
    struct event *m = sim_schedule(s, at, A_MESSAGE, (int)to);
    m->from = i;
    m->value = (uint64_t)type;
    sim_copy(&m->data, e->data);
}

/* ---- Events of a machine ---------------------------------------------------- */

static void on_role(struct sim *s, int i)
{
    struct dbr_consensus_status st;
    struct node *node = &s->nodes[i];
    dbr_consensus_status(node->c, &st);
    sim_mix(s, st.term * 8 + (uint64_t)st.role);
    if (st.role == DBR_CONSENSUS_LEADER && node->led_term != st.term) {
        node->led_term = st.term;
        s->counts.leaders++;
        s->led_term = st.term > s->led_term ? st.term : s->led_term;
        if (s->config.lease) {
            sim_schedule(s, s->now, A_ELECTED, -1);
        }
    }
    sim_say(s, "n%d role %d term %llu leader %llu ready %d changing %d\n", i + 1,
            (int)st.role, (unsigned long long)st.term, (unsigned long long)st.leader,
            st.ready, st.changing);
}

static void on_read(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    if (e->status != 0) {
        return;
    }
    s->counts.reads++;
    if (s->read_needs[e->token] == DEPOSED) {
        sim_fail(s, "node %d confirms a read that came after its successor", i + 1);
    }
    if (e->index < s->read_needs[e->token] || e->index > s->nodes[i].handed_index) {
        sim_fail(s, "node %d reads at %llu, acknowledged before it %llu, handed out %llu",
                 i + 1, (unsigned long long)e->index,
                 (unsigned long long)s->read_needs[e->token],
                 (unsigned long long)s->nodes[i].handed_index);
    }
}

/* A node that found no memory ends, and its owner starts it again. */
static void on_failed(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    if (!s->was_poor) {
        sim_fail(s, "node %d failed: %d %s", i + 1, e->status, e->detail);
        return;
    }
    s->counts.ended++;
    sim_schedule(s, s->now, A_CRASH, i)->value = 1; /* also when all has healed since */
}

static void on_event(struct sim *s, int i, const struct dbr_consensus_event *e)
{
    struct node *node = &s->nodes[i];
    sim_mix(s, s->now * 64 + (uint64_t)i * 16 + (uint64_t)e->type);
    sim_mix(s, e->index);
    node->took[e->type] = e->status;
    switch (e->type) {
    case DBR_CONSENSUS_SEND:
        on_send(s, i, e);
        break;
    case DBR_CONSENSUS_LOG:
        sim_disk_queue(s, i, e->op);
        break;
    case DBR_CONSENSUS_APPLY:
        on_apply(s, i, e);
        break;
    case DBR_CONSENSUS_READ_LOG:
        sim_schedule(s, s->now + sim_below(s, 20), A_READ, i)->range = e->range;
        break;
    case DBR_CONSENSUS_ROLE:
        on_role(s, i);
        break;
    case DBR_CONSENSUS_READ:
        on_read(s, i, e);
        break;
    case DBR_CONSENSUS_CHANGED:
        s->counts.changes += e->status == 0;
        break;
    case DBR_CONSENSUS_TRANSFERRED:
        s->counts.transfers += e->status == 0;
        break;
    case DBR_CONSENSUS_CHECKPOINT:
        sim_schedule(s, s->now + sim_below(s, 60), A_CHECKPOINT, i)->value = e->index;
        break;
    case DBR_CONSENSUS_OFFER:
        sim_schedule(s, s->now + sim_below(s, 60), A_OFFER, i)->value = e->index;
        break;
    case DBR_CONSENSUS_FETCH:
        on_fetch(s, i, e);
        break;
    case DBR_CONSENSUS_RESTORE:
        on_restore(s, i, e->index);
        break;
    case DBR_CONSENSUS_FAILED:
        on_failed(s, i, e);
        break;
    }
}

/* What describes a snapshot is the snapshot itself here; it takes its time all the same.
 */
void sim_finish_fetch(struct sim *s, int i, debros_bytes descriptor)
{
    int status = !s->healed && !s->config.quiet_disk && sim_below(s, 20) == 0
                     ? DEBROS_ENOTFOUND
                     : 0;
    sim_short(s);
    dbr_consensus_fetched(s->nodes[i].c, status, descriptor, s->now);
    sim_enough(s);
    sim_drain(s, i);
}

static void check_members(struct sim *s, int i)
{
    const struct dbr_consensus *c = s->nodes[i].c;
    if (c->divergences.n > 0) {
        sim_fail(s, "node %d says that its log differs from that of server %llu", i + 1,
                 (unsigned long long)c->divergences.items[0].server);
    }
    if (c->failed == 0 && !c->view.installing && !rig_members_agree(c)) {
        sim_fail(s, "node %d: libraft has other members than the log at %llu", i + 1,
                 (unsigned long long)dbr_history_newest_index(&c->members));
    }
}

/* Each limit may be passed by the entry or the message that reaches it. */
static void check_memory(struct sim *s, int i)
{
    const struct dbr_consensus *c = s->nodes[i].c;
    uint64_t cache = c->config.cache_bytes;
    uint64_t slack = 3 * c->config.max_message + 8192;
    uint64_t cached = dbr_entries_size(&c->entries, dbr_entries_first_cached(&c->entries),
                                       c->view.stored);
    if (c->failed == 0 && (cached > cache || c->backlog.handed_out > cache + slack)) {
        sim_fail(s, "node %d caches %llu bytes, and has handed out %llu", i + 1,
                 (unsigned long long)cached, (unsigned long long)c->backlog.handed_out);
    }
}

/* These disks keep what they have acknowledged, however late a message comes. */
static void check_no_loss(struct sim *s, int i)
{
    struct dbr_consensus_status st;
    dbr_consensus_status(s->nodes[i].c, &st);
    if (st.lost_index != 0) {
        sim_fail(s, "n%d takes entry %llu for lost", i + 1,
                 (unsigned long long)st.lost_index);
    }
}

static void check_commit(struct sim *s, int i)
{
    struct node *node = &s->nodes[i];
    uint64_t commit = node->c->view.commit;
    if (commit < node->commit && !s->config.bare) {
        sim_fail(s, "n%d lowers its commit index from %llu to %llu", i + 1,
                 (unsigned long long)node->commit, (unsigned long long)commit);
    }
    node->commit = commit;
}

void sim_drain(struct sim *s, int i)
{
    struct node *node = &s->nodes[i];
    struct dbr_consensus_event e;
    while (!s->bad && dbr_consensus_poll(node->c, &e)) {
        on_event(s, i, &e);
    }
    check_members(s, i);
    check_memory(s, i);
    check_no_loss(s, i);
    check_commit(s, i);
    dbr_time deadline = dbr_consensus_deadline(node->c);
    if (deadline != node->timer && deadline != DBR_TIME_NEVER) {
        node->timer = deadline;
        sim_schedule(s, deadline > s->now ? deadline : s->now, A_TIMER, i);
    }
}

void sim_finish_checkpoint(struct sim *s, int i, uint64_t asked)
{
    struct node *node = &s->nodes[i];
    int status =
        !s->healed && !s->config.quiet_disk && sim_below(s, 20) == 0 ? DEBROS_EIO : 0;
    if (status == 0) {
        node->db_index = node->db_index > asked ? node->db_index : asked;
        node->durable_index = node->db_index;
    }
    sim_short(s);
    dbr_consensus_checkpointed(node->c, status, UINT64_MAX, s->now);
    sim_enough(s);
    sim_drain(s, i);
}

void sim_finish_offer(struct sim *s, int i)
{
    struct node *node = &s->nodes[i];
    struct dbr_buf image = {0};
    /* The store names the last command, which may be older than what was asked. */
    uint64_t index = node->n_db > 0 ? node->db[node->n_db - 1].index : 0;
    int status =
        !s->healed && !s->config.quiet_disk && sim_below(s, 20) == 0 ? DEBROS_EIO : 0;
    dbr_buf_add(&image, node->db, node->n_db * sizeof(*node->db));
    sim_short(s);
    dbr_consensus_offer(node->c, status, index, &image, s->now);
    sim_enough(s);
    dbr_buf_finish(&image);
    sim_drain(s, i);
}

/* ---- Life of a node --------------------------------------------------------- */

void sim_crash(struct sim *s, int i)
{
    struct node *node = &s->nodes[i];
    uint64_t done =
        node->queued > 0 && sim_below(s, 2) == 0 ? sim_below(s, node->queued + 1) : 0;
    sim_say(s, "n%d crashes, %llu of %zu ops done\n", i + 1, (unsigned long long)done,
            node->queued);
    while (node->first != NULL) {
        struct dbr_log_op *op = sim_disk_take(node);
        if (done > 0) {
            sim_disk_apply(s, node, op);
            done--;
        }
    }
    dbr_consensus_destroy(node->c);
    node->c = NULL;
    node->life++;
    node->crashed_at = s->now;
    node->writing = node->tells_loss = false;
    node->lost_below = 0;
    if (node->db_index > node->durable_index) {
        db_cut(node, node->durable_index +
                         sim_below(s, node->db_index - node->durable_index + 1));
    }
    s->counts.crashes++;
    sim_connect(s, i, false, 5);
}

static void load_state(const struct disk *d, struct dbr_log_state *state,
                       struct dbr_log_entry **entries)
{
    *entries = dbr_calloc(d->n, sizeof(**entries));
    dbr_assert(*entries != NULL);
    for (size_t k = 0; k < d->n; k++) {
        const struct entry *e = &d->entries[k];
        (*entries)[k] = (struct dbr_log_entry){e->term, e->type,
                                               dbr_bytes(e->data.data, e->data.len)};
        if (k + TRAILING < d->n && e->type == DBR_ENTRY_COMMAND) {
            (*entries)[k].data.data = NULL;
        }
    }
    *state = (struct dbr_log_state){
        .term = d->term,
        .vote = d->vote,
        .snapshot_index = d->snapshot_index,
        .snapshot_term = d->snapshot_term,
        .configuration_index = d->configuration_index,
        .configuration = dbr_bytes(d->configuration.data, d->configuration.len),
        .terms = dbr_bytes(d->terms.data, d->terms.len),
        .first_index = d->first,
        .entries = *entries,
        .n_entries = d->n};
}

static struct dbr_consensus_config config_of(const struct sim *s, int i,
                                             const char *address)
{
    struct dbr_consensus_config config;
    dbr_consensus_config_default(&config);
    config.id = (uint64_t)i + 1;
    config.address = address;
    config.install_ms = 3000;
    config.bare = s->config.bare;
    config.committed = s->nodes[i].db_index;
    if (s->config.hasty) {
        config.election_ms = 150;
        config.heartbeat_ms = 30;
    }
    if (s->config.threshold > 0) {
        config.snapshot_threshold = s->config.threshold;
        config.snapshot_trailing = TRAILING;
    }
    if (s->config.max_message > 0) {
        config.max_message = s->config.max_message;
    }
    if (s->config.cache_bytes > 0) {
        config.cache_bytes = s->config.cache_bytes;
        config.window_bytes = 4 * s->config.cache_bytes;
    }
    if (s->config.retained_bytes > 0) {
        config.snapshot_bytes = s->config.retained_bytes / 4;
    }
    return config;
}

void sim_restart(struct sim *s, int i)
{
    struct node *node = &s->nodes[i];
    struct dbr_log_state state;
    struct dbr_log_entry *entries;
    char address[DBR_SERVER_ADDRESS_MAX];
    snprintf(address, sizeof(address), "n%d", i + 1);
    struct dbr_consensus_config config = config_of(s, i, address);
    if (s->config.lease) {
        sim_lease_configure(&config, s, i);
    }
    if (node->disk.image_index > node->db_index) {
        db_load_image(node); /* staged before the crash */
    }
    node->handed_index = node->disk.snapshot_index;
    node->commit = 0;
    load_state(&node->disk, &state, &entries);
    if (state.term < node->wire_term) {
        sim_fail(s, "node %d wakes up in term %llu and has sent %llu", i + 1,
                 (unsigned long long)state.term, (unsigned long long)node->wire_term);
    }
    sim_short(s);
    int rv = dbr_consensus_create(&node->c, &config, &state, &node->rng, s->now);
    bool poor = sim_enough(s);
    dbr_free(entries);
    if (poor && rv == DEBROS_ENOMEM) {
        s->counts.ended++;
        sim_schedule(s, s->now + 100, A_RESTART, i);
        return;
    }
    if (rv != 0) {
        sim_fail(s, "node %d cannot start: %d", i + 1, rv);
        return;
    }
    sim_say(s, "n%d starts\n", i + 1);
    sim_disk_tell_room(s, i);
    node->timer = node->applied_at = 0;
    sim_connect(s, i, true, 300);
    sim_drain(s, i);
}

void sim_bootstrap(struct sim *s, int i)
{
    struct disk *d = &s->nodes[i].disk;
    struct dbr_configuration configuration = {0};
    struct dbr_buf bytes = {0};
    char name[32];
    d->first = 1;
    if (s->config.grow && i > 0) {
        return;
    }
    for (size_t k = 0; k < (s->config.grow ? 1 : s->config.n); k++) {
        snprintf(name, sizeof(name), "n%zu", k + 1);
        dbr_configuration_add(&configuration, k + 1, dbr_bytes_str(name),
                              DBR_SERVER_VOTER);
    }
    dbr_configuration_encode(&configuration, &bytes);
    dbr_configuration_finish(&configuration);
    struct dbr_log_entry entry = {1, DBR_ENTRY_CHANGE, dbr_bytes(bytes.data, bytes.len)};
    struct dbr_log_op op = {
        .type = DBR_LOG_APPEND, .index = 1, .entries = &entry, .n_entries = 1};
    d->term = 1;
    sim_disk_append(s, d, &op);
    dbr_buf_finish(&bytes);
}
