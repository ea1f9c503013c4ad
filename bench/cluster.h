/* Nodes in processes of their own on loopback, and a light client of them: what an
 * application sees. With the limits of that: a flush, a round trip. With
 * TRANSPORT=quic in the environment, the nodes have only QUIC addresses. */
#ifndef DBR_BENCH_CLUSTER_H
#define DBR_BENCH_CLUSTER_H

#include <fcntl.h>
#include <netinet/in.h>
#include <dirent.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "debros.h"
#include "bounds.h"

#define CLUSTER_VALUE 256
#define TEXT_MAX      1024
#ifndef MAX_NODES
#define MAX_NODES 5
#endif

static char folder[] = "cluster-bench-XXXXXX";

/* ---- Limits ------------------------------------------------------------------------ */

static inline void *echo(void *data)
{
    int fd = *(int *)data;
    char bytes[CLUSTER_VALUE];
    ssize_t n;
    while ((n = read(fd, bytes, sizeof(bytes))) > 0 && write(fd, bytes, (size_t)n) == n) {
    }
    return NULL;
}

static inline double round_trip_us(void)
{
    struct sockaddr_in addr = {.sin_family = AF_INET,
                               .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(addr);
    int on = 1;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    dbr_assert(listener >= 0 && bind(listener, (struct sockaddr *)&addr, len) == 0);
    dbr_assert(listen(listener, 1) == 0);
    dbr_assert(getsockname(listener, (struct sockaddr *)&addr, &len) == 0);
    int a = socket(AF_INET, SOCK_STREAM, 0);
    dbr_assert(a >= 0 && connect(a, (struct sockaddr *)&addr, len) == 0);
    int b = accept(listener, NULL, NULL);
    setsockopt(a, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(b, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    pthread_t thread;
    pthread_create(&thread, NULL, echo, &b);
    char bytes[CLUSTER_VALUE] = {0};
    double begin = now_s();
    int n = 0;
    for (; now_s() - begin < 0.5; n++) {
        dbr_assert(write(a, bytes, sizeof(bytes)) == sizeof(bytes));
        dbr_assert(read(a, bytes, sizeof(bytes)) > 0);
    }
    double took = now_s() - begin;
    close(a);
    pthread_join(thread, NULL);
    close(b);
    close(listener);
    return took / n * 1e6;
}

/* ---- Nodes, each in its process -------------------------------------------------- */

static struct {
    pid_t pid;
    char addr[TEXT_MAX]; /* with its peer id; of one that was there before, too */
} nodes[MAX_NODES];
static int n_nodes = 1;
static void (*configure_node)(debros_config *config, int number); /* may be NULL */
static void (*run_node)(debros_node *node, int number); /* in its process; may be NULL */

static inline void must(int err, debros_node *node, debros_req *req, const char *what)
{
    int status = err == 0 ? debros_wait(node, req) : err;
    if (status != 0) {
        fprintf(stderr, "bench: %s: %s (%s)\n", what, debros_strerror(status),
                req->detail == NULL ? "" : req->detail);
        exit(1);
    }
}

/* Never returns. Tells its address, then lives until it is killed, or stops when it is
 * asked to (SIGTERM). One that is started again listens where it did. */
static inline void node_main(int number, const char *invite, int out)
{
    char place[TEXT_MAX] = "/ip4/127.0.0.1/tcp/0";
    const char *listen[] = {place};
    bool is_new = nodes[number].addr[0] == '\0';
    debros_config config;
    debros_node *node;
    debros_req req = {0};
    char data[64];
    sigset_t term;
    int number_of_signal;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &term, NULL);
    const char *transport = getenv("TRANSPORT");
    if (transport != NULL && strcmp(transport, "quic") == 0) {
        snprintf(place, sizeof(place), "/ip4/127.0.0.1/udp/0/quic-v1");
    }
    if (!is_new) {
        snprintf(place, sizeof(place), "%s", nodes[number].addr);
        *strstr(place, "/p2p/") = '\0';
    }
    snprintf(data, sizeof(data), "%s/node%d", folder, number);
    debros_config_default(&config);
    config.data_dir = data;
    config.listen = listen;
    config.n_listen = 1;
    config.invite = invite;
    if (configure_node != NULL) {
        configure_node(&config, number);
    }
    dbr_assert(invite != NULL || !is_new || debros_init(&config, NULL) == 0);
    dbr_assert(debros_node_create(&node, &config, NULL) == 0);
    must(debros_start(node, &req, NULL), node, &req, "start");
    const char *addr = debros_node_listen_addr(node, 0);
    dbr_assert(write(out, addr, strlen(addr) + 1) > 0);
    if (run_node != NULL) {
        run_node(node, number);
    }
    sigwait(&term, &number_of_signal);
    must(debros_stop(node, &req, NULL), node, &req, "stop");
    _exit(0);
}

static inline void start_node(int number, const char *invite)
{
    int fds[2];
    dbr_assert(pipe(fds) == 0);
    pid_t pid = fork();
    if (pid == 0) {
        close(fds[0]);
        node_main(number, invite, fds[1]);
    }
    close(fds[1]);
    nodes[number].pid = pid;
    dbr_assert(read(fds[0], nodes[number].addr, TEXT_MAX) > 0);
    close(fds[0]);
}

static inline void stop_nodes(void)
{
    for (int i = 0; i < n_nodes; i++) {
        if (nodes[i].pid > 0) {
            kill(nodes[i].pid, SIGKILL);
            waitpid(nodes[i].pid, NULL, 0);
        }
    }
}

/* CPU seconds of all nodes so far. */
static inline double cpu_s(void)
{
    double ticks = 0;
    for (int i = 0; i < n_nodes; i++) {
        char path[64];
        unsigned long user, system;
        snprintf(path, sizeof(path), "/proc/%d/stat", (int)nodes[i].pid);
        FILE *f = fopen(path, "r");
        dbr_assert(f != NULL);
        int n = fscanf(f, "%*d %*s %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu",
                       &user, &system);
        fclose(f);
        dbr_assert(n == 2);
        ticks += (double)(user + system);
    }
    return ticks / (double)sysconf(_SC_CLK_TCK);
}

static inline double rss_mib(void)
{
    double pages = 0;
    for (int i = 0; i < n_nodes; i++) {
        char path[64];
        unsigned long resident;
        snprintf(path, sizeof(path), "/proc/%d/statm", (int)nodes[i].pid);
        FILE *f = fopen(path, "r");
        dbr_assert(f != NULL && fscanf(f, "%*u %lu", &resident) == 1);
        fclose(f);
        pages += (double)resident;
    }
    return pages * (double)sysconf(_SC_PAGESIZE) / (1 << 20);
}

static inline size_t count_files(pid_t pid)
{
    char path[64];
    size_t n = 0;
    (void)snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    DIR *dir = opendir(path);
    dbr_assert(dir != NULL);
    while (readdir(dir) != NULL) { /* NOLINT(concurrency-mt-unsafe) */
        n++;
    }
    (void)closedir(dir);
    return n - 2;
}

/* It knows the addresses of the first `n` nodes. `key_file` is below `folder`. */
static inline debros_node *open_client_as(int n, const char *key_file)
{
    debros_config config;
    debros_node *client;
    debros_req req = {0};
    char key[64];
    const char *bootstrap[MAX_NODES];
    for (int i = 0; i < n; i++) {
        bootstrap[i] = nodes[i].addr;
    }
    snprintf(key, sizeof(key), "%s/%s", folder, key_file);
    debros_config_default(&config);
    config.client = true;
    config.identity_path = key;
    config.bootstrap = bootstrap;
    config.n_bootstrap = (size_t)n;
    config.inline_callbacks = true;
    dbr_assert(debros_node_create(&client, &config, NULL) == 0);
    must(debros_start(client, &req, NULL), client, &req, "client");
    return client;
}

static inline debros_node *open_client(int n)
{
    return open_client_as(n, "node0/operator.key");
}

static inline void start_cluster(void)
{
    start_node(0, NULL);
    for (int i = 1; i < n_nodes; i++) {
        debros_node *client = open_client(1);
        debros_net net = {0};
        must(debros_invite(client, &net, NULL), client, &net.base, "invite");
        start_node(i, net.text);
        debros_node_destroy(client);
    }
}

#endif
