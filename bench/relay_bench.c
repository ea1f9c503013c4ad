/* What a relay costs: writes and snapshots by relay, in turns with direct ones.
 *
 *   relay_bench [MIB]
 *
 * Node 0 is public. Nodes 1 and 2 advertise a port that refuses each dial, and nobody
 * punches holes on loopback. Node 1 leads. So a write through node 0 goes straight to the
 * leader, and one through node 2 passes the relay. Node 3 joins again and again, public
 * or not, and gets a snapshot of MIB mebibytes (256). */
#include <poll.h>

#include "base/bytes.h"
#include "load.h"

#define WRITE_ROUNDS    9
#define SNAPSHOT_ROUNDS 3
#define TURN_S          0.5
#define PATIENCE_S      120

enum { RELAY, LEADER, HOME, JOINER };
enum { DIRECT, RELAYED, WAYS };

static char closed_addr[64];
static bool is_joiner_hidden;
static int snapshot_times[2]; /* a pipe from node 3: the seconds of its snapshot */
static debros_kv requests[MAX_FLIGHT];

/* ---- The cluster ------------------------------------------------------------------- */

/* The socket stays bound, and never listens. */
static void close_a_port(void)
{
    struct sockaddr_in addr = {.sin_family = AF_INET,
                               .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(addr);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    dbr_assert(fd >= 0 && bind(fd, (struct sockaddr *)&addr, len) == 0);
    dbr_assert(getsockname(fd, (struct sockaddr *)&addr, &len) == 0);
    snprintf(closed_addr, sizeof(closed_addr), "/ip4/127.0.0.1/tcp/%u",
             ntohs(addr.sin_port));
}

static const char *id_of(int number)
{
    return strrchr(nodes[number].addr, '/') + 1;
}

static void time_snapshot(void *data, const debros_log_record *record)
{
    static double begun;
    (void)data;
    if (strstr(record->message, "receiving a snapshot") != NULL) {
        begun = now_s();
    } else if (strstr(record->message, "received a snapshot") != NULL) {
        double took = now_s() - begun;
        dbr_assert(strstr(record->message, id_of(LEADER)) != NULL);
        dbr_assert(write(snapshot_times[1], &took, sizeof(took)) == sizeof(took));
    }
}

static void configure(debros_config *config, int number)
{
    static const char *const hidden[] = {closed_addr};
    config->snapshot_rate = UINT64_C(16) << 30;
    if (number == JOINER ? is_joiner_hidden : number != RELAY) {
        config->advertise = hidden;
        config->n_advertise = 1;
    }
    if (number == JOINER) {
        config->log = time_snapshot;
        config->log_level = DEBROS_LOG_INFO;
    }
}

/* With one connection, it stays with this member. */
static debros_node *open_client_of(int number)
{
    const char *bootstrap[] = {nodes[number].addr};
    debros_config config;
    debros_node *client;
    debros_req req = {0};
    char key[64];
    snprintf(key, sizeof(key), "%s/node0/operator.key", folder);
    debros_config_default(&config);
    config.client = true;
    config.identity_path = key;
    config.bootstrap = bootstrap;
    config.n_bootstrap = 1;
    config.client_connections = 1;
    config.inline_callbacks = true;
    dbr_assert(debros_node_create(&client, &config, NULL) == 0);
    must(debros_start(client, &req, NULL), client, &req, "client");
    return client;
}

static void make_leader(debros_node *client)
{
    double end = now_s() + PATIENCE_S;
    for (int status = -1; status != 0;) {
        debros_cluster req = {.target = id_of(LEADER)};
        dbr_assert(now_s() < end && debros_cluster_transfer(client, &req, NULL) == 0);
        status = debros_wait(client, &req.base);
        debros_release(client, &req.base);
        sleep(1);
    }
}

static double relayed_bytes(debros_node *client)
{
    static const char name[] = "\ndebros_relay_bytes_total ";
    debros_metrics req = {0};
    must(debros_metrics_get(client, &req, NULL), client, &req.base, "metrics");
    const char *line = strstr(req.text, name);
    dbr_assert(line != NULL);
    double bytes = strtod(line + strlen(name), NULL);
    debros_release(client, &req.base);
    return bytes;
}

/* ---- Writes ------------------------------------------------------------------------ */

static void answered(debros_kv *req, int status)
{
    load_answered((int)(req - requests), status, "put", &req->base);
}

static void submit(int slot)
{
    static const uint8_t value[CLUSTER_VALUE];
    requests[slot] =
        (debros_kv){.key = dbr_bytes_str("key"), .value = {value, sizeof(value)}};
    dbr_assert(debros_kv_put(load.client, &requests[slot], answered) == 0);
}

static void bench_writes(debros_node *clients[WAYS], int flight)
{
    double per_s[WAYS][WRITE_ROUNDS];
    double p50_us[WAYS][WRITE_ROUNDS];
    double passed[WAYS][WRITE_ROUNDS]; /* bytes through the relay, for each write */
    for (int i = 0; i < WAYS * WRITE_ROUNDS; i++) {
        double before = relayed_bytes(clients[DIRECT]);
        struct figures turn = load_run(clients[i % WAYS], submit, flight, TURN_S);
        per_s[i % WAYS][i / WAYS] = turn.per_s;
        p50_us[i % WAYS][i / WAYS] = turn.p50_us;
        passed[i % WAYS][i / WAYS] = (relayed_bytes(clients[DIRECT]) - before) / load.n;
    }
    /* The entries for node 2 pass the relay in both cases, its requests only in one. */
    dbr_assert(flight > 1 ||
               median(passed[RELAYED], WRITE_ROUNDS) >
                   median(passed[DIRECT], WRITE_ROUNDS) + CLUSTER_VALUE / 2.0);
    printf("write, %2d in flight: direct %6.0f /s, p50 %5.0f us; by relay %6.0f /s, p50 "
           "%5.0f us\n",
           flight, median(per_s[DIRECT], WRITE_ROUNDS),
           median(p50_us[DIRECT], WRITE_ROUNDS), median(per_s[RELAYED], WRITE_ROUNDS),
           median(p50_us[RELAYED], WRITE_ROUNDS));
}

/* ---- Snapshots --------------------------------------------------------------------- */

static void run_sql(debros_node *client, const char *sql)
{
    debros_statement statement = {.sql = sql};
    debros_sql req = {.statements = &statement, .n_statements = 1};
    must(debros_sql_exec(client, &req, NULL), client, &req.base, sql);
    debros_release(client, &req.base);
}

/* Returns the seconds. */
static double join_and_leave(debros_node *client)
{
    debros_net invite = {0};
    char data[64];
    double took = 0;
    make_leader(client);
    must(debros_invite(client, &invite, NULL), client, &invite.base, "invite");
    nodes[JOINER].addr[0] = '\0';
    start_node(JOINER, invite.text);
    debros_release(client, &invite.base);
    struct pollfd ready = {.fd = snapshot_times[0], .events = POLLIN};
    dbr_assert(poll(&ready, 1, PATIENCE_S * 1000) == 1);
    dbr_assert(read(snapshot_times[0], &took, sizeof(took)) == sizeof(took));
    kill(nodes[JOINER].pid, SIGKILL); /* before it can take the vote of a home */
    waitpid(nodes[JOINER].pid, NULL, 0);
    debros_cluster leave = {.target = id_of(JOINER)};
    must(debros_cluster_remove(client, &leave, NULL), client, &leave.base, "remove");
    debros_release(client, &leave.base);
    snprintf(data, sizeof(data), "%s/node%d", folder, JOINER);
    dbr_assert(remove_folder(data) == 0);
    return took;
}

static void bench_snapshots(debros_node *client, unsigned long mib)
{
    double rates[WAYS][SNAPSHOT_ROUNDS];
    double bytes = (double)mib * (1 << 20);
    run_sql(client, "CREATE TABLE big(a)");
    for (unsigned long i = 0; i < mib; i++) {
        run_sql(client, "INSERT INTO big VALUES (randomblob(1 << 20))");
    }
    for (int i = 0; i < WAYS * SNAPSHOT_ROUNDS; i++) {
        double before = relayed_bytes(client);
        is_joiner_hidden = i % WAYS == RELAYED;
        rates[i % WAYS][i / WAYS] = bytes / 1e6 / join_and_leave(client);
        dbr_assert(!is_joiner_hidden || relayed_bytes(client) - before > bytes);
    }
    double direct = median(rates[DIRECT], SNAPSHOT_ROUNDS);
    double relayed = median(rates[RELAYED], SNAPSHOT_ROUNDS);
    printf("snapshot of %lu MiB: direct %.0f MB/s; by relay %.0f MB/s, %.0f %%\n", mib,
           direct, relayed, 100 * relayed / direct);
}

int main(int argc, char **argv)
{
    unsigned long mib = argc > 1 ? strtoul(argv[1], NULL, 10) : 256;
    if (mib < 96) {
        fprintf(stderr, "usage: relay_bench [MIB], at least 96: more than the log has\n");
        return 2;
    }
    dbr_assert(mkdtemp(folder) != NULL && pipe(snapshot_times) == 0);
    close_a_port();
    configure_node = configure;
    n_nodes = 3;
    start_cluster();
    debros_node *clients[WAYS] = {open_client_of(RELAY), open_client_of(HOME)};
    make_leader(clients[DIRECT]);
    printf("a round trip on loopback: %.0f us\n", round_trip_us());
    bench_writes(clients, 1);
    bench_writes(clients, 64);
    debros_node_destroy(clients[RELAYED]);
    bench_snapshots(clients[DIRECT], mib);
    debros_node_destroy(clients[DIRECT]);
    stop_nodes();
    return remove_folder(folder) != 0;
}
