/* Topic messages as an application sees them: a node in a process of its own on loopback,
 * and two light clients in this one, of which one publishes and the other listens.
 *
 *   pubsub_bench [--size BYTES] [--seconds S] [--redis PORT] [--namespace NAME]
 *
 * Messages that arrive in a second, with 16 requests of 64 messages in flight, and how
 * long one that is alone takes from publish to callback. --redis does the same with
 * PUBLISH and SUBSCRIBE of the redis server on that port, unencrypted, in turns.
 * `--namespace _gossip` measures raw topics, whose messages are signed. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "debros.h"

#define FLIGHT         16
#define BATCH          64
#define SIZE_MAX_BYTES 65536
#define ALONE          2000
#define ROUNDS         3

static size_t size = 128; /* of a message */
static double seconds = 2;
static const char *ns;
static char payload[SIZE_MAX_BYTES];
static _Atomic uint64_t n_heard;
static _Atomic uint64_t heard_at_ns;

static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void sleep_ms(long ms)
{
    struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    nanosleep(&t, NULL);
}

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

/* One at a time: `publish` sends a message and returns. */
static double alone_us(void (*publish)(void *), void *data)
{
    static uint64_t times[ALONE];
    for (int i = 0; i < ALONE; i++) {
        uint64_t before = n_heard;
        uint64_t start = now_ns();
        publish(data);
        while (n_heard == before) {
        }
        times[i] = heard_at_ns - start;
    }
    qsort(times, ALONE, sizeof(times[0]), compare);
    return (double)times[ALONE / 2] / 1000;
}

static void heard(uint64_t n)
{
    heard_at_ns = now_ns();
    n_heard += n;
}

/* ---- Ours ------------------------------------------------------------------------ */

static void serve(int out, const char *folder)
{
    static const char *const listen_on[] = {"/ip4/127.0.0.1/tcp/0"};
    debros_config config;
    debros_node *node;
    debros_req start = {0};
    char addr[256] = "";
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    debros_config_default(&config);
    config.data_dir = folder;
    config.listen = listen_on;
    config.n_listen = 1;
    dbr_assert(debros_init(&config, NULL) == 0);
    dbr_assert(debros_node_create(&node, &config, NULL) == 0);
    dbr_assert(debros_start(node, &start, NULL) == 0 && debros_wait(node, &start) == 0);
    snprintf(addr, sizeof(addr), "%s", debros_node_listen_addr(node, 0));
    dbr_assert(write(out, addr, sizeof(addr)) == (ssize_t)sizeof(addr));
    for (;;) {
        pause();
    }
}

static debros_node *connect_client(const char *addr, const char *key)
{
    debros_config config;
    debros_node *client;
    debros_req start = {0};
    debros_config_default(&config);
    config.client = true;
    config.bootstrap = &addr;
    config.n_bootstrap = 1;
    config.identity_path = key;
    config.inline_callbacks = true;
    dbr_assert(debros_node_create(&client, &config, NULL) == 0);
    dbr_assert(debros_start(client, &start, NULL) == 0 &&
               debros_wait(client, &start) == 0);
    return client;
}

static void on_event(void *data, const debros_event *event)
{
    (void)data;
    heard(event->type == DEBROS_EVENT_MESSAGE);
}

struct flight {
    debros_pubsub req;
    debros_post posts[BATCH];
    debros_node *client;
    _Atomic bool *is_over;
    _Atomic int *n;
};

static void on_published(debros_pubsub *req, int status)
{
    struct flight *flight = (struct flight *)(void *)req;
    dbr_assert(status == 0);
    if (*flight->is_over || debros_publish(flight->client, req, on_published) != 0) {
        (*flight->n)--;
    }
}

static void publish_one(void *data)
{
    struct flight *flight = data;
    dbr_assert(debros_publish(flight->client, &flight->req, NULL) == 0 &&
               debros_wait(flight->client, &flight->req.base) == 0);
}

static void fill(struct flight *flight, debros_node *client, size_t n)
{
    *flight = (struct flight){.client = client};
    for (size_t i = 0; i < n; i++) {
        flight->posts[i] =
            (debros_post){.topic = "bench", .payload = {(const uint8_t *)payload, size}};
    }
    flight->req.ns = ns;
    flight->req.posts = flight->posts;
    flight->req.n_posts = n;
}

static double ours_per_s(debros_node *client)
{
    static struct flight flights[FLIGHT];
    _Atomic bool is_over = false;
    _Atomic int n = FLIGHT;
    uint64_t before = n_heard;
    uint64_t start = now_ns();
    for (int i = 0; i < FLIGHT; i++) {
        fill(&flights[i], client, BATCH);
        flights[i].is_over = &is_over;
        flights[i].n = &n;
        dbr_assert(debros_publish(client, &flights[i].req, on_published) == 0);
    }
    sleep_ms((long)(seconds * 1000));
    double per_s = (double)(n_heard - before) * 1e9 / (double)(now_ns() - start);
    is_over = true;
    while (n > 0) {
        sleep_ms(1);
    }
    sleep_ms(200);
    return per_s;
}

/* ---- Redis ----------------------------------------------------------------------- */

static int dial(int port)
{
    struct sockaddr_in addr = {.sin_family = AF_INET,
                               .sin_port = htons((uint16_t)port),
                               .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int on = 1;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    dbr_assert(connect(fd, (struct sockaddr *)&addr, sizeof(addr)) == 0);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return fd;
}

/* Every message has the same length on the wire. */
static void *listen_redis(void *data)
{
    static char bytes[1 << 20];
    int fd = *(int *)data;
    char head[64];
    size_t each =
        (size_t)snprintf(head, sizeof(head),
                         "*3\r\n$7\r\nmessage\r\n$5\r\nbench\r\n$%zu\r\n", size) +
        size + 2;
    size_t got = 0;
    ssize_t n;
    while ((n = read(fd, bytes, sizeof(bytes))) > 0) {
        got += (size_t)n;
        if (got >= each) {
            heard(got / each);
            got %= each;
        }
    }
    return NULL;
}

struct redis {
    int fd;
    char *command;
    size_t len;
};

static void send_n(const struct redis *redis, int n)
{
    static char bytes[FLIGHT * BATCH * 256 + SIZE_MAX_BYTES * BATCH];
    static char answer[1 << 16];
    int left = n;
    for (int i = 0; i < n; i++) {
        memcpy(bytes + (size_t)i * redis->len, redis->command, redis->len);
    }
    size_t len = (size_t)n * redis->len;
    for (size_t at = 0; at < len;) {
        ssize_t sent = write(redis->fd, bytes + at, len - at);
        dbr_assert(sent > 0);
        at += (size_t)sent;
    }
    while (left > 0) { /* ":1\r\n" for each */
        ssize_t got = read(redis->fd, answer, sizeof(answer));
        dbr_assert(got > 0);
        for (ssize_t i = 0; i < got; i++) {
            left -= answer[i] == '\n';
        }
    }
}

static void redis_one(void *data)
{
    send_n(data, 1);
}

static double redis_per_s(const struct redis *redis)
{
    uint64_t before = n_heard;
    uint64_t start = now_ns();
    while ((double)(now_ns() - start) < seconds * 1e9) {
        send_n(redis, BATCH);
    }
    double per_s = (double)(n_heard - before) * 1e9 / (double)(now_ns() - start);
    sleep_ms(200);
    return per_s;
}

static void begin_redis(struct redis *redis, int port)
{
    static int listener;
    pthread_t thread;
    char ok[128];
    const char subscribe[] = "*2\r\n$9\r\nSUBSCRIBE\r\n$5\r\nbench\r\n";
    listener = dial(port);
    dbr_assert(write(listener, subscribe, sizeof(subscribe) - 1) > 0 &&
               read(listener, ok, sizeof(ok)) > 0);
    pthread_create(&thread, NULL, listen_redis, &listener);
    redis->fd = dial(port);
    redis->command = malloc(size + 128);
    redis->len = (size_t)sprintf(redis->command,
                                 "*3\r\n$7\r\nPUBLISH\r\n$5\r\nbench\r\n$%zu\r\n", size);
    memcpy(redis->command + redis->len, payload, size);
    memcpy(redis->command + redis->len + size, "\r\n", 2);
    redis->len += size + 2;
}

/* ---- Both ------------------------------------------------------------------------ */

static void run(const char *addr, const char *key, int port)
{
    static struct flight one;
    struct redis redis = {0};
    debros_node *listener = connect_client(addr, key);
    debros_node *publisher = connect_client(addr, key);
    debros_pubsub in = {.ns = ns, .pattern = "bench", .event = on_event};
    dbr_assert(debros_subscribe(listener, &in, NULL) == 0 &&
               debros_wait(listener, &in.base) == 0);
    fill(&one, publisher, 1);
    if (port != 0) {
        begin_redis(&redis, port);
    }
    for (int i = 0; i < ROUNDS; i++) {
        printf("messages of %zu bytes: %.0f /s, alone %.0f us\n", size,
               ours_per_s(publisher), alone_us(publish_one, &one));
        if (port != 0) {
            printf("  redis: %.0f /s, alone %.0f us\n", redis_per_s(&redis),
                   alone_us(redis_one, &redis));
        }
    }
    debros_node_destroy(publisher);
    debros_node_destroy(listener);
}

int main(int argc, char **argv)
{
    char folder[] = "/tmp/pubsub-bench-XXXXXX";
    char addr[256];
    char text[300];
    int port = 0;
    int fds[2];
    for (int i = 1; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], "--size") == 0) {
            size = strtoul(argv[i + 1], NULL, 10);
        } else if (strcmp(argv[i], "--seconds") == 0) {
            seconds = strtod(argv[i + 1], NULL);
        } else if (strcmp(argv[i], "--redis") == 0) {
            port = atoi(argv[i + 1]);
        } else if (strcmp(argv[i], "--namespace") == 0) {
            ns = argv[i + 1];
        }
    }
    dbr_assert(size <= SIZE_MAX_BYTES && mkdtemp(folder) != NULL && pipe(fds) == 0);
    memset(payload, 'x', sizeof(payload));
    pid_t child = fork();
    if (child == 0) {
        serve(fds[1], folder);
    }
    dbr_assert(read(fds[0], addr, sizeof(addr)) == (ssize_t)sizeof(addr));
    snprintf(text, sizeof(text), "%s/operator.key", folder);
    run(addr, text, port);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    snprintf(text, sizeof(text), "rm -r %s", folder);
    return system(text) == 0 ? 0 : 1;
}
