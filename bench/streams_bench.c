/* Streams at three nodes, for bench/compare-streams. It prints one figure for each load.
 *
 *   streams_bench [WORK COUNT IN-FLIGHT BATCH]...
 *
 *   append, take       us of the nodes' CPU for a message; take also acknowledges it
 *   update, capture    the same for a small UPDATE, without and with capture
 *   fill               the same for tiny messages, which SQL appends
 *   follow             the median us from a confirmed append to a reader at a follower
 *   wait               log entries, while IN-FLIGHT takes wait for COUNT ms
 */
#include "cluster.h"

#define FLIGHT_MAX 64
#define BATCH_MAX  100
#define FILL_ROWS  100000

struct load {
    size_t count, flight, batch;
};

static debros_node *client;
static uint8_t noise[1 << 20];

/* It is more exact than cpu_s(). */
static double nodes_cpu_us(void)
{
    double sum = 0;
    for (int i = 0; i < n_nodes; i++) {
        clockid_t clock = 0;
        struct timespec used;
        dbr_assert(clock_getcpuclockid(nodes[i].pid, &clock) == 0);
        dbr_assert(clock_gettime(clock, &used) == 0);
        sum += (double)used.tv_sec * 1e6 + (double)used.tv_nsec / 1e3;
    }
    return sum;
}

static void finish(int err, debros_req *req)
{
    must(err, client, req, "a call");
    debros_release(client, req);
}

static void exec(const char *sql)
{
    debros_sql req = {.statements = &(debros_statement){.sql = sql}, .n_statements = 1};
    finish(debros_sql_exec(client, &req, NULL), &req.base);
}

static void admin(enum debros_stream_action action, const char *stream)
{
    const char *table = "capture";
    debros_stream_setup req = {.action = action,
                               .stream = stream,
                               .consumer = "billing",
                               .tables = &table,
                               .n_tables = 1};
    finish(debros_stream_admin(client, &req, NULL), &req.base);
}

/* Its texts are not valid. */
static debros_status status(void)
{
    debros_net req = {0};
    must(debros_status_get(client, &req, NULL), client, &req.base, "status");
    debros_status copy = *req.status;
    debros_release(client, &req.base);
    return copy;
}

static void append(struct load load)
{
    static debros_streams calls[FLIGHT_MAX];
    static debros_stream_post posts[FLIGHT_MAX][BATCH_MAX];
    static size_t at;
    size_t n = load.count / load.batch;
    for (size_t i = 0; i < n + load.flight; i++) {
        size_t slot = i % load.flight;
        if (i >= load.flight) {
            finish(0, &calls[slot].base);
        }
        for (size_t k = 0; k < load.batch; k++) {
            at = (at + CLUSTER_VALUE) % sizeof(noise);
            posts[slot][k] = (debros_stream_post){.payload = {noise + at, CLUSTER_VALUE},
                                                  .topic = "orders.new"};
        }
        calls[slot] = (debros_streams){
            .stream = "orders", .posts = posts[slot], .n_posts = load.batch};
        dbr_assert(i >= n || debros_stream_append(client, &calls[slot], NULL) == 0);
    }
}

static void take(struct load load)
{
    const char *receipts[BATCH_MAX];
    for (size_t done = 0; done < load.count; done += load.batch) {
        debros_streams req = {
            .stream = "orders", .consumer = "billing", .count = (uint32_t)load.batch};
        must(debros_stream_take(client, &req, NULL), client, &req.base, "take");
        dbr_assert(req.taken->n_messages == load.batch);
        for (size_t i = 0; i < load.batch; i++) {
            dbr_assert(req.taken->messages[i].payload.len == CLUSTER_VALUE);
            receipts[i] = req.taken->messages[i].receipt;
        }
        debros_streams ack = {.receipts = receipts, .n_receipts = load.batch};
        finish(debros_stream_ack(client, &ack, NULL), &ack.base);
        debros_release(client, &req.base);
    }
}

static void repeat(const char *sql, struct load load)
{
    static debros_sql calls[FLIGHT_MAX];
    static debros_statement statement;
    statement.sql = sql;
    for (size_t i = 0; i < load.count + load.flight; i++) {
        debros_sql *call = &calls[i % load.flight];
        if (i >= load.flight) {
            finish(0, &call->base);
        }
        *call = (debros_sql){.statements = &statement, .n_statements = 1};
        dbr_assert(i >= load.count || debros_sql_exec(client, call, NULL) == 0);
    }
}

static void fill(struct load load)
{
    char sql[256];
    for (size_t done = 0; done < load.count; done += FILL_ROWS) {
        size_t left = load.count - done;
        (void)snprintf(sql, sizeof(sql),
                       "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT 1 FROM n LIMIT "
                       "%zu) INSERT INTO debros_stream_orders(payload) SELECT i FROM n",
                       left < FILL_ROWS ? left : FILL_ROWS);
        exec(sql);
    }
}

static double follow(struct load load)
{
    double *delays = calloc(load.count, sizeof(double));
    debros_node *reader = open_client(1);
    debros_streams req = {.stream = "orders", .after = DEBROS_STREAM_NOW, .follow = true};
    must(debros_stream_read(reader, &req, NULL), reader, &req.base, "read");
    dbr_assert(delays != NULL);
    for (size_t i = 0; i < load.count; i++) {
        const debros_event *event = NULL;
        (void)usleep(5000); /* so that the reader waits */
        append((struct load){1, 1, 1});
        double confirmed = now_s();
        dbr_assert(debros_next(reader, req.feed, &event, 30000) == 0);
        dbr_assert(event->type == DEBROS_EVENT_STREAM_MESSAGE);
        delays[i] = (now_s() - confirmed) * 1e6;
    }
    debros_node_destroy(reader);
    double us = median(delays, load.count);
    free(delays);
    return us;
}

static double wait_in_vain(struct load load)
{
    static debros_streams calls[FLIGHT_MAX];
    uint64_t before = status().commit_index;
    for (size_t i = 0; i < load.flight; i++) {
        calls[i] = (debros_streams){
            .stream = "empty", .consumer = "billing", .wait_ms = (debros_msec)load.count};
        dbr_assert(debros_stream_take(client, &calls[i], NULL) == 0);
    }
    for (size_t i = 0; i < load.flight; i++) {
        finish(0, &calls[i].base);
    }
    return (double)(status().commit_index - before);
}

static double measure(const char *work, struct load load)
{
    double before = nodes_cpu_us();
    if (strcmp(work, "append") == 0) {
        append(load);
    } else if (strcmp(work, "take") == 0) {
        take(load);
    } else if (strcmp(work, "update") == 0) {
        repeat("UPDATE plain SET n = n + 1 WHERE id = 1", load);
    } else if (strcmp(work, "capture") == 0) {
        repeat("UPDATE capture SET n = n + 1 WHERE id = 1", load);
    } else if (strcmp(work, "fill") == 0) {
        fill(load);
    } else if (strcmp(work, "follow") == 0) {
        return follow(load);
    } else {
        dbr_assert(strcmp(work, "wait") == 0);
        return wait_in_vain(load);
    }
    return (nodes_cpu_us() - before) / (double)load.count;
}

static void prepare(void)
{
    for (size_t i = 0; i < sizeof(noise); i++) {
        noise[i] = (uint8_t)random();
    }
    for (int i = 0; status().voters < (uint32_t)n_nodes; i++) {
        dbr_assert(i < 600);
        (void)usleep(100000);
    }
    exec("CREATE TABLE plain(id INTEGER PRIMARY KEY, name, n)");
    exec("CREATE TABLE capture(id INTEGER PRIMARY KEY, name, n)");
    exec("INSERT INTO plain VALUES (1, 'Ada Lovelace', 0)");
    exec("INSERT INTO capture SELECT * FROM plain");
    admin(DEBROS_STREAM_CREATE, "orders");
    admin(DEBROS_STREAM_CREATE_CONSUMER, "orders");
    admin(DEBROS_STREAM_CREATE, "empty");
    admin(DEBROS_STREAM_CREATE_CONSUMER, "empty");
    admin(DEBROS_STREAM_CREATE, "changes");
}

int main(int argc, char **argv)
{
    dbr_assert(argc % 4 == 1 && mkdtemp(folder) != NULL);
    n_nodes = 3;
    start_cluster();
    client = open_client(1);
    /* Later clients ask a follower. */
    memcpy(nodes[0].addr, nodes[1].addr, TEXT_MAX);
    prepare();
    for (char **word = argv + 1; *word != NULL; word += 4) {
        struct load load = {strtoul(word[1], NULL, 10), strtoul(word[2], NULL, 10),
                            strtoul(word[3], NULL, 10)};
        dbr_assert(load.count > 0 && load.flight > 0 && load.flight <= FLIGHT_MAX);
        dbr_assert(load.batch > 0 && load.batch <= BATCH_MAX);
        bool captures = strcmp(*word, "capture") == 0;
        if (captures) {
            admin(DEBROS_STREAM_CAPTURE, "changes");
        }
        printf("%.1f\n", measure(*word, load));
        if (captures) {
            admin(DEBROS_STREAM_DROP_CAPTURE, "changes");
        }
    }
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
