/* A client with many requests in flight: each answer sends the next one, for a time. What
 * client_bench and kv_bench measure so, print, and take as arguments. */
#ifndef DBR_BENCH_LOAD_H
#define DBR_BENCH_LOAD_H

#include <semaphore.h>

#include "cluster.h"

#define MAX_FLIGHT 1024
#define MAX_TIMES  (1 << 22)

static double seconds = 2;
static bool as_json;
static float times[MAX_TIMES]; /* us */

/* What the callbacks of one run share; they run on one thread. */
static struct {
    debros_node *client;
    void (*submit)(int slot);
    double begun[MAX_FLIGHT]; /* by slot */
    double until;
    double ended;
    int n;
    int in_flight;
    sem_t done;
} load;

struct figures {
    double per_s;
    double p50_us;
    double p99_us;
    double cpu_us; /* of all nodes for one operation */
};

static inline uint32_t draw(void)
{
    static uint32_t x = 2463534242u; /* xorshift */
    x ^= x << 13;
    x ^= x >> 17;
    return x ^= x << 5;
}

static inline void load_submit(int slot)
{
    load.begun[slot] = now_s();
    load.submit(slot);
}

/* From the callback of the slot's request. */
static inline void load_answered(int slot, int status, const char *what,
                                 const debros_req *req)
{
    double now = now_s();
    if (status != 0) {
        fprintf(stderr, "bench: %s: %s (%s)\n", what, debros_strerror(status),
                req->detail == NULL ? "" : req->detail);
        exit(1);
    }
    if (now < load.until) {
        times[load.n++ % MAX_TIMES] = (float)((now - load.begun[slot]) * 1e6);
        load.ended = now;
        load_submit(slot);
    } else if (--load.in_flight == 0) {
        sem_post(&load.done);
    }
}

/* The first ones too leave from the callbacks' thread. */
static inline void load_begin(debros_net *req, int status)
{
    (void)req;
    dbr_assert(status == 0);
    for (int i = 0, n = load.in_flight; i < n; i++) {
        load_submit(i);
    }
}

static inline int compare_times(const void *a, const void *b)
{
    float x = *(const float *)a;
    float y = *(const float *)b;
    return x < y ? -1 : x > y;
}

static inline struct figures load_run(debros_node *client, void (*submit)(int slot),
                                      int flight, double lasts)
{
    double cpu = cpu_s();
    double begin = now_s();
    load.client = client;
    load.submit = submit;
    load.until = begin + lasts;
    load.n = 0;
    load.in_flight = flight;
    sem_init(&load.done, 0, 0);
    debros_net begun = {0};
    dbr_assert(debros_status_get(client, &begun, load_begin) == 0);
    while (sem_wait(&load.done) != 0) {
    }
    cpu = cpu_s() - cpu;
    size_t kept = load.n < MAX_TIMES ? (size_t)load.n : MAX_TIMES;
    qsort(times, kept, sizeof(times[0]), compare_times);
    return (struct figures){.per_s = load.n / (load.ended - begin),
                            .p50_us = (double)times[kept / 2],
                            .p99_us = (double)times[kept * 99 / 100],
                            .cpu_us = cpu / load.n * 1e6};
}

/* `limit_us`: what the machine itself needs, one in flight; 0: not known. */
static inline void print_figures(const char *name, int flight, const struct figures *f,
                                 double limit_us)
{
    if (as_json) {
        printf("{\"bench\":\"%s\",\"peer\":\"debros\",\"nodes\":%d,\"connections\":1,"
               "\"flight\":%d,\"per_s\":%.0f,\"p50_us\":%.0f,\"p99_us\":%.0f,"
               "\"cpu_s_per_1000\":%.5f,\"rss_mib\":%.1f}\n",
               name, n_nodes, flight, f->per_s, f->p50_us, f->p99_us, f->cpu_us / 1e3,
               rss_mib());
        fflush(stdout);
        return;
    }
    printf("%-18s %d node%s %4d in flight %9.0f /s  p50 %6.0f us  p99 %7.0f us  "
           "CPU of the nodes %6.1f us  RSS %5.1f MiB",
           name, n_nodes, n_nodes == 1 ? " " : "s", flight, f->per_s, f->p50_us,
           f->p99_us, f->cpu_us, rss_mib());
    if (flight == 1 && limit_us > 0) {
        printf("  limit %.0f us, %.2f", limit_us, f->p50_us / limit_us);
    }
    printf("\n");
    fflush(stdout);
}

/* The variable WORKS can name the only works to run, with commas between them. */
static inline bool is_selected(const char *work)
{
    const char *at = getenv("WORKS");
    while (at != NULL && *at != '\0') {
        size_t len = strcspn(at, ",");
        if (len == strlen(work) && strncmp(at, work, len) == 0) {
            return true;
        }
        at += len + (at[len] == ',');
    }
    return at == NULL;
}

/* [--nodes N] [--flight F] [--seconds S] [--json]. Returns F; 0: not given. */
static inline int load_arguments(int argc, char **argv, const char *program)
{
    int flight = 0;
    for (int i = 1; i < argc; i++) {
        const char *next = i + 1 < argc ? argv[i + 1] : "";
        if (strcmp(argv[i], "--json") == 0) {
            as_json = true;
        } else if (strcmp(argv[i], "--nodes") == 0 && i++ < argc) {
            n_nodes = atoi(next);
        } else if (strcmp(argv[i], "--flight") == 0 && i++ < argc) {
            flight = atoi(next);
        } else if (strcmp(argv[i], "--seconds") == 0 && i++ < argc) {
            seconds = atof(next);
        } else {
            n_nodes = 0;
        }
    }
    if (n_nodes < 1 || n_nodes > MAX_NODES || flight < 0 || flight > MAX_FLIGHT ||
        seconds <= 0) {
        fprintf(stderr,
                "usage: %s [--nodes 1-%d] [--flight 1-%d] [--seconds S] [--json]\n",
                program, MAX_NODES, MAX_FLIGHT);
        exit(2);
    }
    return flight;
}

#endif
