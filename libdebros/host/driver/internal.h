/* What the files of this folder share. */
#ifndef DBR_DRIVER_INTERNAL_H
#define DBR_DRIVER_INTERNAL_H

#include <uv.h>

#include "base/list.h"
#include "driver/busy_poll.h"
#include "driver/loan.h"
#include "driver/loop.h"
#include "os/mutex.h"

struct dbr_multicast;
struct tcp_conn;
struct name_dial;
struct udp_name;
struct udp_socket;

/* One buffer serves all reads: received bytes are handled before the next read. */
#define DBR_READ_SIZE (64u << 10)
/* One system call reads so many datagrams, each into a buffer of that size. */
#define DBR_UDP_READ_BATCH 8

struct dbr_loop {
    uv_loop_t uv;
    uv_timer_t timer;
    const struct dbr_loop_handler *handler;
    void *data;
    bool ended;
    uint64_t n_turns;
    struct dbr_window lag; /* microseconds */
    struct dbr_histogram lags;
    struct dbr_busy_poll busy;
    bool poll_paused;
    uint64_t woken;        /* uv_hrtime() of the first callback in this turn; 0: none has
                              run yet */
    struct dbr_list wakes; /* of dbr_wake */
    dbr_time until;        /* the next turn must begin by then */
    struct dbr_loan loan;
    bool is_lent;
    bool is_recalled;        /* the borrower has left work for the own thread */
    int cancel_state;        /* of the borrower, before it took the loop */
    uint64_t polls_again_at; /* uv_hrtime() before which no borrower polls */
    /* tcp.c */
    size_t n_writes; /* that libuv has not finished */
    struct dbr_list listeners;
    struct tcp_conn *conns;  /* by id; only those that the owner knows */
    struct dbr_list dirty;   /* those with bytes to write */
    struct dbr_list leaving; /* closed by the owner, still sending; the oldest first */
    /* name.c */
    struct name_dial *names; /* by id; only those that the owner knows */
    struct dbr_list trying;  /* attempts that may be given up for another address; the
                                oldest first */
    size_t n_open;           /* sockets of both kinds */
    uint64_t next_accepted;
    /* udp.c */
    struct udp_socket *udp_sockets; /* by id */
    struct udp_name *udp_names;     /* by id */
    uint64_t n_udp_listeners;
    uint8_t *udp_buffer;             /* NULL: no socket was opened yet */
    struct dbr_multicast *multicast; /* NULL: not used */
    uint8_t read_buffer[DBR_READ_SIZE];
};

struct dbr_wake {
    struct dbr_list link;
    uv_async_t async;
    struct dbr_mutex lock;
    bool open; /* `lock` */
    void (*run)(void *data);
    void *data;
};

/* Each callback of libuv begins with this call, so that the turn knows when its poll
 * ended. UV_METRICS_IDLE_TIME would also tell, but it polls once more in each turn. */
static inline void dbr_loop_woke(struct dbr_loop *loop)
{
    if (loop->woken == 0) {
        loop->woken = uv_hrtime();
    }
}

void dbr_tcp_init(struct dbr_loop *loop);
void dbr_tcp_kill_all(struct dbr_loop *loop); /* closes every socket; the owner is not
                                                 told */
void dbr_tcp_expire(struct dbr_loop *loop, dbr_time now);
dbr_time dbr_tcp_deadline(const struct dbr_loop *loop);
/* Turns an error of libuv into one of dbr_tcp_listen(). */
int dbr_listen_explain(int err, const struct dbr_endpoint *endpoint,
                       debros_detail *detail);
void dbr_udp_kill_all(struct dbr_loop *loop);
/* uv_getaddrinfo(). */
int dbr_name_resolve(struct dbr_loop *loop, uv_getaddrinfo_t *request, const char *name,
                     const char *port, const struct addrinfo *hints,
                     uv_getaddrinfo_cb resolved);
void dbr_name_init(struct dbr_loop *loop);
void dbr_name_kill_all(struct dbr_loop *loop);
void dbr_name_expire(struct dbr_loop *loop, dbr_time now);
dbr_time dbr_name_deadline(const struct dbr_loop *loop);
void dbr_multicast_expire(struct dbr_loop *loop, dbr_time now);
dbr_time dbr_multicast_deadline(const struct dbr_loop *loop);
void dbr_wake_shut(struct dbr_wake *wake);

#endif
