#include "model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "consensus/configuration.h"
#include "consensus/commit_record.h"

#define ELECTION_MS 400U

static const char *const addresses[MODEL_NODES] = {"n1", "n2", "n3", "n4", "n5"};

static uint64_t below(struct model *m, uint64_t n)
{
    return dbr_rng_below(&m->rng, n);
}

/* ---- Queues ----------------------------------------------------------------------- */

static struct model_work *add_work(struct dbr_list *queue, dbr_time at, int type,
                                   debros_bytes data)
{
    struct model_work *work = calloc(1, sizeof(*work));
    dbr_assert(work != NULL);
    work->at = at;
    work->type = type;
    dbr_buf_add(&work->data, data.data, data.len);
    dbr_list_push_back(queue, &work->link);
    return work;
}

static struct model_work *add_job(struct model_node *node, enum model_queue queue,
                                  int type, debros_bytes data)
{
    struct model *m = node->model;
    uint64_t most = queue == MODEL_BULK ? node->bulk_ms : queue == MODEL_OTHER ? 300 : 12;
    most *= m->config.bytes_per_us == 0 && below(m, 40) == 0 ? 10 : 1;
    return add_work(&node->queues[queue], m->now + below(m, most + 1), type, data);
}

static void free_work(struct model_work *work)
{
    dbr_buf_finish(&work->data);
    dbr_apply_job_destroy(work->apply);
    dbr_bulk_job_destroy(work->bulk);
    free(work);
}

/* NULL: none is due at `now`. */
static struct model_work *take_work(struct dbr_list *queue, dbr_time now)
{
    struct model_work *work = DBR_LIST_ENTRY(queue->next, struct model_work, link);
    if (dbr_list_is_empty(queue) || work->at > now) {
        return NULL;
    }
    dbr_list_remove(&work->link);
    return work;
}

static void clear(struct dbr_list *queue)
{
    struct model_work *work = NULL;
    while ((work = take_work(queue, DBR_TIME_NEVER)) != NULL) {
        free_work(work);
    }
}

/* False: it is lost. */
static bool send(struct model_node *node, uint64_t to, int type, debros_bytes data)
{
    struct model *m = node->model;
    struct model_node *peer = &m->nodes[to - 1];
    uint64_t *busy_us = &node->busy_until_us[to - 1];
    if (peer->consensus == NULL || m->is_cut[node->id - 1][to - 1]) {
        return false;
    }
    *busy_us = *busy_us > m->now * 1000 ? *busy_us : m->now * 1000;
    if (type == MODEL_RAFT && *busy_us / 1000 - m->now > m->longest_raft_ms) {
        m->longest_raft_ms = *busy_us / 1000 - m->now;
    }
    *busy_us += m->config.bytes_per_us != 0 ? data.len / m->config.bytes_per_us : 0;
    (void)add_work(&peer->inbox[node->id - 1], *busy_us / 1000 + m->config.delay_ms, type,
                   data);
    return true;
}

/* ---- Lives ------------------------------------------------------------------------ */

static bool has_pages(void *node, uint64_t term, uint64_t number)
{
    const struct dbr_staging *staging = ((struct model_node *)node)->staging;
    return dbr_staging_has(staging, (struct dbr_stage_id){term, number});
}

static void restore(struct model_node *node, struct dbr_apply_job *out)
{
    node->disk.state = node->disk.installed;
    node->disk.installed.index = 0;
    for (size_t ns = 0; ns < MODEL_NAMES; ns++) {
        model_store_drop(node, ns, false, out);
    }
    node->disk.has_made_way = false;
    node->model->n_snapshots++;
}

static void start_log(struct model_node *node)
{
    struct model_disk *disk = &node->disk;
    struct dbr_consensus_config config;
    dbr_consensus_config_default(&config);
    config.id = node->id;
    config.address = addresses[node->id - 1];
    config.election_ms = ELECTION_MS;
    config.heartbeat_ms = ELECTION_MS / 10;
    config.install_ms = 1000;
    config.snapshot_threshold = node->model->config.seed % 2 == 0 ? 20 : 2000;
    config.snapshot_trailing = 10;
    config.has_pages = has_pages;
    config.pages_data = node;
    for (size_t ns = 0; ns < MODEL_NAMES; ns++) {
        uint64_t index = disk->state.dbs[ns].index;
        config.committed = index > config.committed ? index : config.committed;
    }
    disk->state.index = disk->log.snapshot_index;
    disk->log.configuration =
        dbr_bytes(disk->configuration.data, disk->configuration.len);
    disk->log.entries = &disk->entries[disk->log.first_index];
    disk->log.n_entries = disk->last + 1 - disk->log.first_index;
    int err = dbr_consensus_create(&node->consensus, &config, &disk->log,
                                   &node->model->rng, node->model->now);
    if (err != 0) {
        (void)fprintf(stderr,
                      "seed %d: node %d cannot start with the entries %d to %d and the "
                      "snapshot %d: %s\n",
                      (int)node->model->config.seed, (int)node->id,
                      (int)disk->log.first_index, (int)disk->last,
                      (int)disk->log.snapshot_index, debros_strerror(err));
        abort();
    }
}

void model_start(struct model_node *node)
{
    struct dbr_staged_list items[MODEL_NAMES];
    struct dbr_staged_list *found = NULL;
    if (node->consensus != NULL) {
        return;
    }
    if (node->disk.installed.index != 0) {
        struct dbr_apply_job *unheard = dbr_apply_job_create(DBR_APPLY_RESTORE);
        restore(node, unheard);
        dbr_apply_job_destroy(unheard);
    }
    for (size_t ns = 0; ns < MODEL_NAMES; ns++) {
        struct model_stage *stage = &node->disk.stages[ns];
        if (stage->is_prepared) {
            items[ns] = (struct dbr_staged_list){found, stage->staged};
            found = &items[ns];
        } else {
            *stage = (struct model_stage){0};
        }
    }
    start_log(node);
    const struct dbr_staging_config config = {.consensus = node->consensus,
                                              .repeat_ms = ELECTION_MS / 2,
                                              .chunk = node->model->config.chunk};
    int err = dbr_staging_create(&node->staging, &config, found, node->model->now);
    dbr_assert(err == 0);
    node->has_input = true;
}

void model_crash(struct model_node *node)
{
    if (node->consensus == NULL) {
        return;
    }
    node->model->n_missed += dbr_staging_stats(node->staging)->missed;
    for (size_t i = 0; i < MODEL_QUEUES; i++) {
        clear(&node->queues[i]);
    }
    for (size_t i = 0; i < MODEL_NODES; i++) {
        struct model_node *peer = &node->model->nodes[i];
        clear(&node->inbox[i]);
        if (peer != node && peer->consensus != NULL) {
            dbr_staging_lost(peer->staging, node->id);
            peer->has_input = true;
        }
    }
    dbr_staging_destroy(node->staging);
    dbr_consensus_destroy(node->consensus);
    node->consensus = NULL;
    memset(node->lanes, 0, sizeof(node->lanes));
}

struct model *model_create(const struct model_config *config)
{
    struct model *m = calloc(1, sizeof(*m));
    struct dbr_configuration servers = {0};
    struct dbr_buf bytes = {0};
    dbr_assert(m != NULL);
    m->config = *config;
    m->now = 1000;
    dbr_rng_seed(&m->rng, config->seed);
    for (size_t i = 0; i < config->n_nodes; i++) {
        (void)dbr_configuration_add(&servers, i + 1, dbr_bytes_str(addresses[i]),
                                    i < config->n_voters ? DBR_SERVER_VOTER
                                                         : DBR_SERVER_STANDBY);
    }
    (void)dbr_configuration_encode(&servers, &bytes);
    struct dbr_log_entry first = {1, DBR_ENTRY_CHANGE, dbr_bytes(bytes.data, bytes.len)};
    for (size_t i = 0; i < config->n_nodes; i++) {
        struct model_node *node = &m->nodes[i];
        node->model = m;
        node->id = i + 1;
        node->disk.log.term = node->disk.log.first_index = 1;
        for (size_t k = 0; k < MODEL_QUEUES + MODEL_NODES; k++) {
            dbr_list_init(k < MODEL_QUEUES ? &node->queues[k]
                                           : &node->inbox[k - MODEL_QUEUES]);
        }
        model_store_log(node, &(struct dbr_log_op){.type = DBR_LOG_APPEND,
                                                   .index = 1,
                                                   .entries = &first,
                                                   .n_entries = 1});
        model_start(node);
    }
    dbr_configuration_finish(&servers);
    dbr_buf_finish(&bytes);
    return m;
}

void model_destroy(struct model *m)
{
    for (size_t i = 0; i < m->config.n_nodes; i++) {
        model_crash(&m->nodes[i]);
        for (size_t k = 0; k < MODEL_ENTRIES; k++) {
            free((void *)m->nodes[i].disk.entries[k].data.data);
        }
        dbr_buf_finish(&m->nodes[i].disk.configuration);
    }
    free(m);
}

/* ---- Lanes ------------------------------------------------------------------------ */

static struct dbr_consensus_status status_of(const struct model_node *node)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(node->consensus, &status);
    return status;
}

struct model_node *model_leader(struct model *m)
{
    size_t first = below(m, m->config.n_nodes); /* there may be two */
    for (size_t i = 0; i < m->config.n_nodes; i++) {
        struct model_node *node = &m->nodes[(first + i) % m->config.n_nodes];
        if (node->consensus != NULL && status_of(node).ready) {
            return node;
        }
    }
    return NULL;
}

/* `number` 0: an ordinary command. */
static bool propose(struct model_node *node, size_t ns, uint64_t number)
{
    struct dbr_buf data = {0};
    uint64_t term = 0;
    if (number != 0) {
        dbr_commit_record_encode(
            &data, &(struct dbr_commit_record){number, status_of(node).commit_index});
    }
    dbr_buf_u8(&data, (uint8_t)ns);
    int err = dbr_consensus_propose(node->consensus, dbr_bytes(data.data, data.len),
                                    &node->lanes[ns].after, &term, node->model->now);
    dbr_buf_finish(&data);
    node->has_input = true;
    return err == 0;
}

bool model_write(struct model_node *leader, size_t ns)
{
    return leader->lanes[ns].state == MODEL_FREE && propose(leader, ns, 0);
}

bool model_stage(struct model_node *leader, size_t ns, uint32_t n_pages)
{
    struct model_lane *lane = &leader->lanes[ns];
    if (lane->state != MODEL_FREE || lane->after > leader->disk.state.index) {
        return false;
    }
    lane->state = MODEL_RUNNING;
    lane->outcome = DBR_OFFER_OPEN;
    lane->staged =
        (struct dbr_staged){.id = {status_of(leader).term, ++leader->model->last_number},
                            .n_staged = n_pages};
    add_job(leader, MODEL_APPLIER, MODEL_HOLD, dbr_bytes(NULL, 0))->ns = ns;
    return true;
}

static void release(struct model_node *node, size_t ns)
{
    node->lanes[ns].state = MODEL_RELEASING;
    add_job(node, MODEL_APPLIER, MODEL_RELEASE, dbr_bytes(NULL, 0))->ns = ns;
    node->has_input = true;
}

void model_cancel(struct model_node *leader, size_t ns)
{
    if (leader->lanes[ns].state == MODEL_STAGING) {
        release(leader, ns);
        dbr_staging_end(leader->staging, leader->lanes[ns].staged.id);
    }
}

static void step_lane(struct model_node *node, size_t ns)
{
    struct model *m = node->model;
    struct model_lane *lane = &node->lanes[ns];
    if (lane->state != MODEL_STAGING) {
        return;
    }
    lane->outcome = dbr_staging_outcome(node->staging, lane->staged.id, NULL);
    if (lane->outcome == DBR_OFFER_READY) {
        if (status_of(node).term == lane->staged.id.term &&
            (m->abort_odds == 0 || below(m, m->abort_odds) != 0)) {
            (void)propose(node, ns, lane->staged.id.number);
        }
        lane->state = MODEL_FREE;
        dbr_staging_end(node->staging, lane->staged.id);
    } else if (lane->outcome != DBR_OFFER_OPEN) {
        model_cancel(node, ns);
    }
}

/* ---- Work ------------------------------------------------------------------------- */

static void lane_work(struct model_node *node, const struct model_work *work,
                      struct dbr_apply_job *job)
{
    struct model_lane *lane = &node->lanes[work->ns];
    const struct model_stage *stage = &node->disk.stages[work->ns];
    if (work->type == MODEL_RELEASE) {
        if (dbr_stage_id_equal(stage->staged.id, lane->staged.id)) {
            model_store_drop(node, work->ns, true, job);
        }
        lane->state = MODEL_FREE;
        return;
    }
    model_store_prepare(node, work->ns, job);
    if (status_of(node).ready && status_of(node).term == lane->staged.id.term &&
        dbr_staging_offer(node->staging, &lane->staged, 100, node->model->now) == 0) {
        lane->state = MODEL_STAGING;
    } else {
        release(node, work->ns);
    }
}

static void log_work(struct model_node *node, struct model_work *work,
                     struct dbr_apply_job *job)
{
    struct dbr_consensus *c = node->consensus;
    const struct dbr_consensus_event *event = &work->event;
    dbr_time now = node->model->now;
    struct dbr_buf descriptor = {0};
    if (event->type == DBR_CONSENSUS_LOG) {
        model_store_log(node, event->op);
        dbr_consensus_log_done(c, event->op->seq, now);
    } else if (event->type == DBR_CONSENSUS_APPLY) {
        model_store_entry(node, work, job);
        dbr_consensus_applied(c, 1, work->data.len, now);
    } else if (event->type == DBR_CONSENSUS_READ_LOG) {
        const struct dbr_log_range *range = &event->range;
        const struct dbr_log_read read = {.range = *range,
                                          .entries = &node->disk.entries[range->first],
                                          .n_entries = range->last + 1 - range->first};
        dbr_consensus_log_read(c, &read, now);
    } else if (event->type == DBR_CONSENSUS_CHECKPOINT) {
        dbr_consensus_checkpointed(c, 0, event->index, now);
    } else if (event->type == DBR_CONSENSUS_OFFER) {
        dbr_buf_add(&descriptor, &node->disk.state, sizeof(node->disk.state));
        dbr_consensus_offer(c, 0, node->disk.state.index, &descriptor, now);
    } else if (event->type == DBR_CONSENSUS_FETCH) {
        bool is_lost = node->model->abort_odds != 0 && below(node->model, 4) == 0;
        dbr_consensus_fetched(c, is_lost ? DEBROS_ETIMEDOUT : 0,
                              dbr_bytes(work->data.data, work->data.len), now);
    } else if (event->type == DBR_CONSENSUS_RESTORE) {
        restore(node, job);
    }
}

static void do_work(struct model_node *node, struct model_work *work, uint64_t from)
{
    dbr_time now = node->model->now;
    debros_bytes data = dbr_bytes(work->data.data, work->data.len);
    int err = 0;
    if (work->type == MODEL_RAFT) {
        err = dbr_consensus_recv(node->consensus, from, data, now);
    } else if (work->type == MODEL_PAGES) {
        err = dbr_staging_recv(node->staging, from, data, now);
    } else if (work->bulk != NULL) {
        model_store_bulk(node, work->bulk);
        dbr_staging_bulk_done(node->staging, work->bulk, now);
        work->bulk = NULL;
    } else if (work->apply != NULL) {
        model_store_job(node, work->apply);
    } else {
        work->apply = dbr_apply_job_create(DBR_APPLY_ENTRIES);
        if (work->type == MODEL_EVENT) {
            log_work(node, work, work->apply);
        } else if (work->type == MODEL_MAKE_WAY) {
            model_store_drop(node, work->ns, false, work->apply);
        } else {
            lane_work(node, work, work->apply);
        }
    }
    if (work->apply != NULL) {
        dbr_staging_applied(node->staging, work->apply, now);
    }
    if (err != 0) {
        model_fail(node->model, "node %d refuses a message", (int)node->id);
    }
    free_work(work);
}

/* ---- Turns ------------------------------------------------------------------------ */

static void log_event(struct model_node *node, const struct dbr_consensus_event *event)
{
    enum model_queue queue = MODEL_APPLIER;
    if (event->type == DBR_CONSENSUS_SEND) {
        (void)send(node, event->to, MODEL_RAFT, event->data);
        return;
    }
    if (event->type == DBR_CONSENSUS_LOG) {
        model_check_append(node, event->op);
        queue = MODEL_LOG;
    } else if (event->type == DBR_CONSENSUS_FETCH && event->index != 0) {
        for (size_t ns = 0; ns < MODEL_NAMES; ns++) {
            add_job(node, MODEL_APPLIER, MODEL_MAKE_WAY, dbr_bytes(NULL, 0))->ns = ns;
        }
        queue = MODEL_OTHER;
    } else if (event->type == DBR_CONSENSUS_FAILED) {
        model_fail(node->model, "the log of node %d fails: %s", (int)node->id,
                   event->detail);
    } else if (event->type == DBR_CONSENSUS_ROLE) {
        for (size_t ns = 0;
             ns < MODEL_NAMES && status_of(node).role != DBR_CONSENSUS_LEADER; ns++) {
            node->lanes[ns].after = 0;
        }
    }
    add_job(node, queue, MODEL_EVENT, event->data)->event = *event;
}

static void staging_event(struct model_node *node, const struct dbr_staging_event *event)
{
    if (event->type == DBR_STAGING_APPLY) {
        add_job(node, MODEL_APPLIER, MODEL_JOB, event->data)->apply = event->apply;
    } else if (event->type == DBR_STAGING_BULK) {
        add_job(node, MODEL_BULK, MODEL_JOB, event->data)->bulk = event->bulk;
    } else if (!send(node, event->to, MODEL_PAGES, event->data)) {
        dbr_staging_lost(node->staging, event->to);
        node->has_input = true;
    }
}

static void drain(struct model_node *node)
{
    struct dbr_consensus_event of_log;
    struct dbr_staging_event event;
    do {
        node->has_input = false;
        while (dbr_consensus_poll(node->consensus, &of_log)) {
            log_event(node, &of_log);
        }
        dbr_staging_flush(node->staging, node->model->now);
        for (size_t ns = 0; ns < MODEL_NAMES; ns++) {
            step_lane(node, ns);
        }
        while (dbr_staging_poll(node->staging, &event)) {
            staging_event(node, &event);
        }
    } while (node->has_input);
}

static void step_node(struct model_node *node)
{
    dbr_time now = node->model->now;
    struct model_work *work = NULL;
    if (dbr_consensus_deadline(node->consensus) <= now) {
        dbr_consensus_expire(node->consensus, now);
        node->has_input = true;
    }
    if (node->has_input || dbr_staging_deadline(node->staging) <= now) {
        drain(node);
    }
    for (size_t i = 0; i < MODEL_QUEUES + MODEL_NODES; i++) {
        struct dbr_list *queue =
            i < MODEL_NODES ? &node->inbox[i] : &node->queues[i - MODEL_NODES];
        while (queue->next != queue && (work = take_work(queue, now)) != NULL) {
            do_work(node, work, i + 1);
            drain(node);
        }
    }
}

void model_run(struct model *m, uint64_t ms)
{
    for (dbr_time end = m->now + ms; m->now < end && m->why[0] == '\0';) {
        m->now += MODEL_STEP_MS;
        for (size_t i = 0; i < m->config.n_nodes; i++) {
            if (m->nodes[i].consensus != NULL) {
                step_node(&m->nodes[i]);
            }
        }
    }
}
