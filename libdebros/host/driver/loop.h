/* The event loop of the node thread: sockets, wake-ups from other threads, and one timer.
 *
 * One turn passes all events that are ready to the handler, one after the other, and then
 * calls `tick` once. In `tick` the owner runs its state machine until nothing is left to
 * do. All functions except dbr_loop_create() may only be called on the thread that runs
 * the loop. */
#ifndef DBR_DRIVER_LOOP_H
#define DBR_DRIVER_LOOP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/stats/histogram.h"
#include "base/stats/window.h"
#include "multi/datagrams.h"
#include "multi/multiaddr.h"

struct dbr_busy_poll;
struct dbr_loop;

/* The events of the loop. Bytes and texts are valid only during the call. Each connection
 * has an id: the owner chooses even ids for connections that it opens, the loop chooses
 * odd ids for connections that it accepts. */
struct dbr_loop_handler {
    /* Ends a turn. Returns the time by which the next turn must begin. */
    dbr_time (*tick)(void *data, dbr_time now);
    /* May be NULL. Follows each tick of the loop's own thread, when a borrower can
     * already have the loop. */
    void (*ticked)(void *data);
    void (*accepted)(void *data, uint64_t conn, const struct dbr_endpoint *remote,
                     dbr_time now);
    void (*dialed)(void *data, uint64_t conn, dbr_time now);
    /* `detail` is the system's message, for example "connection refused"; `reason` is a
     * DEBROS_REASON_*, or 0. */
    void (*dial_failed)(void *data, uint64_t conn, int reason, const char *detail,
                        dbr_time now);
    void (*received)(void *data, uint64_t conn, debros_bytes bytes, dbr_time now);
    void (*written)(void *data, uint64_t conn, size_t len, dbr_time now);
    /* Called for every reason except dbr_tcp_close(). */
    void (*closed)(void *data, uint64_t conn, dbr_time now);
    /* A packet, after dbr_multicast_open(). `same_host`: a process on this machine sent
     * it. */
    void (*multicast)(void *data, debros_bytes packet, bool same_host, dbr_time now);
    /* The interfaces or addresses of this machine have changed. */
    void (*network_changed)(void *data, dbr_time now);
    /* Only for udp.h; swarm/udp.h has their meaning. */
    void (*routed)(void *data, uint64_t conn, const struct dbr_path *path, bool has_more);
    void (*datagrams)(void *data, const struct dbr_datagrams *datagrams);
    void (*unreachable)(void *data, const struct dbr_datagrams *sent, int reason,
                        const char *detail);
};

/* `handler` is borrowed until the loop is destroyed. Errors: ENOMEM. */
int dbr_loop_create(struct dbr_loop **out, const struct dbr_loop_handler *handler,
                    void *data);
/* Call it in the child after fork(), for a loop that has not run yet: the loop gets an
 * epoll instance of its own. Errors: ENOMEM. */
int dbr_loop_fork(struct dbr_loop *loop);
/* The loop must not be running. Objects that were opened on it may be closed or freed
 * later; they do not touch it any more. */
void dbr_loop_destroy(struct dbr_loop *loop);
/* Runs turns until dbr_loop_end(), then closes every socket at once and returns. */
void dbr_loop_run(struct dbr_loop *loop);
void dbr_loop_end(struct dbr_loop *loop);

/* Any thread can borrow the loop while its own thread has nothing to do (loan.h). It is
 * then the thread that runs the loop. It gets no SIGPIPE, and cannot be canceled. False:
 * the loop is in use, or the stack of this thread is too small. */
bool dbr_loop_borrow(struct dbr_loop *loop);
void dbr_loop_give_back(struct dbr_loop *loop);
/* For the borrower: calls `tick`. False: it must give the loop back. */
bool dbr_loop_tick(struct dbr_loop *loop);
/* The same after a wait for events. Also false if `until` has come. */
bool dbr_loop_turn(struct dbr_loop *loop, struct dbr_busy_poll *busy, dbr_time until);
/* Whether a turn would find something to do at once. Only Linux can tell. Elsewhere it is
 * always true, so the loop never polls. */
bool dbr_loop_has_events(const struct dbr_loop *loop);
/* Any thread, before work that no borrower may do. True: this thread is one. Its loan
 * ends, and the loop's own thread makes the next tick at once. */
bool dbr_loop_recall(void);
bool dbr_loop_is_lent(const struct dbr_loop *loop);
bool dbr_loop_is_recalled(const struct dbr_loop *loop);

/* Sets how long the loop polls at most before it sleeps, while it is busy (busy_poll.h).
 * Call it before the loop runs. Default 0: it never polls. */
void dbr_loop_busy_poll(struct dbr_loop *loop, uint32_t max_us);
/* The loop does not poll before its next sleep. Call it on the loop's thread. */
void dbr_loop_pause_poll(struct dbr_loop *loop, bool is_paused);

/* How many microseconds ready events had to wait, in the last minute: the length of each
 * turn, and how late a timer fired. Call it on the loop's thread. */
const struct dbr_window *dbr_loop_lag(const struct dbr_loop *loop);
/* The same since the start of the loop. */
const struct dbr_histogram *dbr_loop_lags(const struct dbr_loop *loop);

/* May be called from any thread. */
dbr_time dbr_loop_now(void);
uint64_t dbr_loop_now_us(void); /* the same clock, in microseconds */
int64_t dbr_loop_wall_ms(void); /* Unix time */

#endif
