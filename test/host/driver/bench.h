/* A loop that records its events. Each test has one step function that controls it. */
#ifndef DBR_TEST_DRIVER_BENCH_H
#define DBR_TEST_DRIVER_BENCH_H

#include "base/buf.h"
#include "driver/tcp.h"
#include "test.h"

#define BENCH_DEADLINE_MS 20000u /* generous, so that only a failure reaches it */
#define BENCH_CONNS       8

/* The events of one connection. */
struct bench_conn {
    uint64_t id;
    bool accepted;
    bool dialed;
    bool dial_failed;
    int reason;
    bool closed;
    size_t written;
    struct dbr_buf received;
    char detail[128];
    struct dbr_endpoint remote;
};

/* The packets received by multicast. */
struct bench_packets {
    size_t n;
    size_t n_same_host;
    size_t n_changes; /* of the network's addresses */
    char last[64];
};

struct bench {
    struct dbr_loop *loop;
    struct bench_conn conns[BENCH_CONNS];
    size_t n_conns;
    size_t n_ticks;
    struct bench_packets packets;
    /* Called at the end of each turn; true: the test is complete. */
    bool (*step)(struct bench *bench);
    int phase; /* for use by the test */
    void *data;
    dbr_time wake; /* set by the test: when the next tick must come */
    dbr_time end;
};

void bench_init(struct bench *bench, bool (*step)(struct bench *bench));
/* Runs until the step function returns true. If that takes too long, the test fails. */
void bench_run(struct bench *bench);
void bench_finish(struct bench *bench);
/* Returns the record of `id`, and creates it if necessary. */
struct bench_conn *bench_conn(struct bench *bench, uint64_t id);
/* The first accepted connection, or NULL. */
struct bench_conn *bench_accepted(struct bench *bench);
void bench_send(struct bench *bench, uint64_t id, const void *data, size_t len);
/* 127.0.0.1, port 0. */
struct dbr_endpoint bench_loopback(void);

#endif
