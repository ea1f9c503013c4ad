/* Each protocol of HTTP beside the native client, at the same three nodes, in turns. All
 * requests go to the leader, except those with TLS, which go to a follower. Values have
 * 256 bytes, reads are linearizable, and both sides have a key with roles.
 *
 *   http_bench DEBROS [SECONDS]
 *
 * A figure is the median of three rounds. It needs the program openssl. */
#include <stdatomic.h>
#include <sys/resource.h>

#include "http_client.h"

#define ROWS    10000
#define FLIGHT  64
#define READERS 100
#define IDLE    1000
#define BURST   256 /* messages that are published before the readers must have them */
#define ROUNDS  3

static const char *program;
static int ports[MAX_NODES];
static char value[257];
static debros_node *client;

/* ---- Nodes ----------------------------------------------------------------------- */

/* Runs a command in the folder of the benchmark, and returns its first line. */
static const char *start_command(pid_t *pid, const char *command)
{
    static char line[TEXT_MAX];
    int fds[2];
    dbr_assert(pipe(fds) == 0);
    if ((*pid = fork()) == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dbr_assert(chdir(folder) == 0 && dup2(fds[1], 1) == 1);
        execl("/bin/sh", "sh", "-c", command, program, (char *)NULL);
        _exit(1);
    }
    close(fds[1]);
    FILE *out = fdopen(fds[0], "r"); /* stays open: a node may print more */
    /* NOLINTNEXTLINE(clang-analyzer-unix.Stream) */
    dbr_assert(out != NULL && fgets(line, sizeof(line), out) != NULL);
    line[strcspn(line, "\n")] = '\0';
    return line;
}

static const char *command_output(const char *command)
{
    pid_t pid;
    const char *line = start_command(&pid, command);
    waitpid(pid, NULL, 0);
    return line;
}

static void start_nodes(void)
{
    command_output("\"$0\" init --data-dir node0 >/dev/null 2>&1 && openssl req -x509 "
                   "-newkey rsa:2048 -nodes -subj /CN=bench -keyout key -out cert "
                   "2>/dev/null && echo done");
    for (int i = 0; i < n_nodes; i++) {
        char command[TEXT_MAX];
        snprintf(
            command, sizeof(command),
            "exec \"$0\" node --data-dir node%d --http 127.0.0.1:0 --log-level error "
            "--set http.max_connections=2000 %s %s",
            i, i > 0 ? "--invite $(\"$0\" invite --node node0)" : "",
            i == 1 ? "--set http.cert_file=cert --set http.key_file=key" : "");
        const char *ready = start_command(&nodes[i].pid, command);
        snprintf(nodes[i].addr, TEXT_MAX, "%s", ready + strlen("ready "));
        snprintf(command, sizeof(command), "cat node%d/http.url", i);
        ports[i] = (int)strtol(strrchr(command_output(command), ':') + 1, NULL, 10);
    }
    snprintf(token, sizeof(token), "%s",
             command_output("\"$0\" ns token default admin --node node0 2>/dev/null"));
    command_output("\"$0\" ns grant default admin \"$(\"$0\" identity new app.key)\" "
                   "--node node0 >/dev/null 2>&1 && echo done");
}

/* A number in a file of /proc/PID/: the first one that matches `format`. */
static double proc_number(int node, const char *name, const char *format)
{
    char path[64];
    double number = 0;
    snprintf(path, sizeof(path), "/proc/%d/%s", (int)nodes[node].pid, name);
    FILE *file = fopen(path, "r");
    dbr_assert(file != NULL && fscanf(file, format, &number) == 1);
    fclose(file);
    return number;
}

/* ---- Requests -------------------------------------------------------------------- */

enum work { READ, WRITE, GET, PUT, ALL_ROWS };
static const char *const texts[] = {"SELECT v FROM t WHERE k = ?",
                                    "INSERT INTO t(v) VALUES(?)", "", "",
                                    "SELECT * FROM t LIMIT 10000"};
static enum work work;

static struct slot {
    union {
        debros_sql sql;
        debros_kv kv;
    };
    debros_statement statement;
    debros_value param;
    char key[16];
} slots[FLIGHT];

static unsigned any_row(void)
{
    return draw() % ROWS + 1;
}

static void sql_answered(debros_sql *req, int status)
{
    load_answered((int)((struct slot *)req - slots), status, "SQL", &req->base);
}

static void kv_answered(debros_kv *req, int status)
{
    load_answered((int)((struct slot *)req - slots), status, "a key", &req->base);
}

static void send_native(int number)
{
    struct slot *slot = &slots[number];
    debros_bytes bytes = {(const uint8_t *)value, sizeof(value) - 1};
    if (work == GET || work == PUT) {
        int size = snprintf(slot->key, sizeof(slot->key), "%u", any_row() % 1000);
        slot->kv =
            (debros_kv){.key = {(uint8_t *)slot->key, (size_t)size}, .value = bytes};
        dbr_assert((work == GET ? debros_kv_get : debros_kv_put)(client, &slot->kv,
                                                                 kv_answered) == 0);
        return;
    }
    slot->param = work == WRITE ? (debros_value){DEBROS_TEXT, .as.bytes = bytes}
                                : (debros_value){DEBROS_INTEGER, .as.integer = any_row()};
    slot->statement = (debros_statement){texts[work], &slot->param, work != ALL_ROWS};
    slot->sql = (debros_sql){.statements = &slot->statement, .n_statements = 1};
    dbr_assert(debros_sql_run(client, &slot->sql, sql_answered) == 0);
}

static void send_hrana(struct http *http)
{
    char arg[512] = "";
    char body[1024];
    if (work == READ) {
        snprintf(arg, sizeof(arg), "{\"type\":\"integer\",\"value\":\"%u\"}", any_row());
    } else if (work == WRITE) {
        snprintf(arg, sizeof(arg), "{\"type\":\"text\",\"value\":\"%s\"}", value);
    }
    snprintf(
        body, sizeof(body),
        "{\"requests\":[{\"type\":\"execute\",\"stmt\":{\"sql\":\"%s\",\"args\":[%s]}},"
        "{\"type\":\"close\"}]}",
        texts[work], arg);
    http_send(http, "POST /v2/pipeline", body);
}

static void send_rqlite(struct http *http)
{
    char body[1024];
    if (work == READ) {
        snprintf(body, sizeof(body), "[[\"%s\",%u]]", texts[work], any_row());
    } else if (work == WRITE) {
        snprintf(body, sizeof(body), "[[\"%s\",\"%s\"]]", texts[work], value);
    } else {
        snprintf(body, sizeof(body), "[\"%s\"]", texts[work]);
    }
    http_send(http, work == WRITE ? "POST /db/execute" : "POST /db/query", body);
}

static void send_rest(struct http *http)
{
    char line[64];
    snprintf(line, sizeof(line), "%s /kv/%u", work == GET ? "GET" : "PUT",
             any_row() % 1000);
    http_send(http, line, work == GET ? "" : value);
}

/* `cpu_us` is that of the gateway's thread. */
static struct figures run_http(void (*send_next)(struct http *), int flight, int node)
{
    struct http all[FLIGHT];
    for (int i = 0; i < flight; i++) {
        http_open(&all[i], ports[node], node == 1);
    }
    double ns = proc_number(node, "schedstat", "%lf");
    struct figures got = http_run(all, flight, send_next, seconds);
    got.cpu_us = (proc_number(node, "schedstat", "%lf") - ns) / 1e3 / got.per_s / seconds;
    for (int i = 0; i < flight; i++) {
        http_close(&all[i]);
    }
    return got;
}

static void compare(const char *name, enum work what, void (*send_next)(struct http *),
                    int flight, int node)
{
    double rates[2][ROUNDS], p50s[2][ROUNDS], cpus[ROUNDS];
    work = what;
    for (int i = 0; i < ROUNDS; i++) {
        struct figures native = load_run(client, send_native, flight, seconds);
        struct figures http = run_http(send_next, flight, node);
        rates[0][i] = native.per_s, p50s[0][i] = native.p50_us;
        rates[1][i] = http.per_s, p50s[1][i] = http.p50_us, cpus[i] = http.cpu_us;
    }
    printf("%-24s %2d in flight %7.0f /s, native %7.0f /s: %.2f   p50 %6.0f us, native "
           "%6.0f us   thread %6.1f us\n",
           name, flight, median(rates[1], ROUNDS), median(rates[0], ROUNDS),
           median(rates[1], ROUNDS) / median(rates[0], ROUNDS), median(p50s[1], ROUNDS),
           median(p50s[0], ROUNDS), median(cpus, ROUNDS));
}

/* ---- Events ---------------------------------------------------------------------- */

static atomic_long n_delivered;
static sem_t burst_delivered;

static void on_event(void *data, const debros_event *event)
{
    (void)data;
    dbr_assert(event->type == DEBROS_EVENT_MESSAGE || event->type == DEBROS_EVENT_CLOSED);
    if (event->type == DEBROS_EVENT_MESSAGE && ++n_delivered % (BURST * READERS) == 0) {
        sem_post(&burst_delivered);
    }
}

/* Each payload has one '#'. */
static void read_burst(int poller, struct http *readers)
{
    for (long missing = BURST * READERS; missing > 0;) {
        struct epoll_event events[READERS];
        int ready = epoll_wait(poller, events, READERS, 30000);
        dbr_assert(ready > 0);
        for (int i = 0; i < ready; i++) {
            http_read(&readers[events[i].data.u32]);
            for (const char *at = received; (at = strchr(at, '#')) != NULL; at++) {
                missing--;
            }
        }
    }
}

/* Deliveries in a second. `poller` -1: to the native readers. */
static double publish(const char *topic, int poller, struct http *readers)
{
    debros_post posts[BURST];
    for (int i = 0; i < BURST; i++) {
        posts[i] = (debros_post){topic, {(const uint8_t *)value, sizeof(value) - 1}};
    }
    double begin = now_s();
    long bursts = 0;
    for (; now_s() < begin + seconds; bursts++) {
        debros_pubsub req = {.posts = posts, .n_posts = BURST};
        must(debros_publish(client, &req, NULL), client, &req.base, "publish");
        debros_release(client, &req.base);
        if (poller < 0) {
            sem_wait(&burst_delivered);
        } else {
            read_burst(poller, readers);
        }
    }
    return (double)bursts * BURST * READERS / (now_s() - begin);
}

static void compare_events(void)
{
    debros_node *natives[READERS];
    struct http readers[READERS];
    sem_init(&burst_delivered, 0, 0);
    for (int i = 0; i < READERS; i++) {
        natives[i] = open_client(1);
        debros_pubsub req = {.pattern = "native", .event = on_event};
        must(debros_subscribe(natives[i], &req, NULL), natives[i], &req.base,
             "subscribe");
        debros_release(natives[i], &req.base);
        http_open(&readers[i], ports[0], false);
        http_send(&readers[i], "GET /topics/http", "");
        http_read(&readers[i]);
    }
    int poller = http_watch(readers, READERS);
    double rates[2][ROUNDS];
    for (int i = 0; i < ROUNDS; i++) {
        rates[0][i] = publish("native", -1, NULL);
        rates[1][i] = publish("http", poller, readers);
    }
    printf("%-37s %7.0f /s, native %7.0f /s: %.2f\n", "events to 100 readers",
           median(rates[1], ROUNDS), median(rates[0], ROUNDS),
           median(rates[1], ROUNDS) / median(rates[0], ROUNDS));
    for (int i = 0; i < READERS; i++) {
        debros_node_destroy(natives[i]);
        http_close(&readers[i]);
    }
    close(poller);
}

/* ---- Idle connections ------------------------------------------------------------ */

static void compare_idle(void)
{
    static struct http idle[IDLE];
    struct http stalled;
    double kept[ROUNDS], mib[ROUNDS];
    work = READ;
    for (int round = 0; round < ROUNDS; round++) {
        double alone = run_http(send_rqlite, FLIGHT, 0).per_s;
        double pages = proc_number(0, "statm", "%*f %lf");
        for (int i = 0; i < IDLE; i++) {
            http_open(&idle[i], ports[0], false);
            http_run(&idle[i], 1, send_rqlite, 0);
        }
        http_open(&stalled, ports[0], false);
        http_send(
            &stalled, "POST /v3/cursor",
            "{\"batch\":{\"steps\":[{\"stmt\":{\"sql\":\"SELECT * FROM t a, t b\"}}]}}");
        sleep(1);
        pages = proc_number(0, "statm", "%*f %lf") - pages;
        mib[round] = pages * (double)sysconf(_SC_PAGESIZE) / (1 << 20);
        kept[round] = run_http(send_rqlite, FLIGHT, 0).per_s / alone;
        for (int i = 0; i < IDLE; i++) {
            http_close(&idle[i]);
        }
        http_close(&stalled);
    }
    printf("1,000 idle connections and a stalled reader: %.0f MiB; others keep %.2f\n",
           median(mib, ROUNDS), median(kept, ROUNDS));
}

int main(int argc, char **argv)
{
    seconds = argc > 2 ? strtod(argv[2], NULL) : 1;
    if (argc < 2 || seconds <= 0 || (program = realpath(argv[1], NULL)) == NULL) {
        fprintf(stderr, "usage: http_bench DEBROS [SECONDS]\n");
        return 2;
    }
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    setvbuf(stdout, NULL, _IOLBF, 0);
    memset(value, 'v', sizeof(value) - 1);
    value[0] = '#';
    dbr_assert(mkdtemp(folder) != NULL);
    n_nodes = 3;
    start_nodes();
    command_output(
        "\"$0\" query --node node0 'CREATE TABLE t(k INTEGER PRIMARY KEY, v)' 2>&1");
    client = open_client_as(1, "app.key");
    for (work = WRITE; work <= PUT; work += PUT - WRITE) { /* what the reads read */
        for (int n = 0; n < 2 * ROWS; n += load.n) {
            load_run(client, send_native, FLIGHT, 0.5);
        }
    }
    compare("read, Hrana", READ, send_hrana, FLIGHT, 0);
    compare("read, rqlite", READ, send_rqlite, FLIGHT, 0);
    compare("read, rqlite, TLS", READ, send_rqlite, FLIGHT, 1);
    compare("get of a key", GET, send_rest, FLIGHT, 0);
    compare("read, Hrana", READ, send_hrana, 1, 0);
    compare("read, rqlite", READ, send_rqlite, 1, 0);
    compare("get of a key", GET, send_rest, 1, 0);
    compare("10,000 rows, Hrana", ALL_ROWS, send_hrana, 1, 0);
    compare("10,000 rows, rqlite", ALL_ROWS, send_rqlite, 1, 0);
    compare_idle();
    compare("write, Hrana", WRITE, send_hrana, FLIGHT, 0);
    compare("write, rqlite", WRITE, send_rqlite, FLIGHT, 0);
    compare("put of a key", PUT, send_rest, FLIGHT, 0);
    compare_events();
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
