/* The socket of one connection. */
#ifndef DBR_DRIVER_CONN_H
#define DBR_DRIVER_CONN_H

#include "base/buf.h"
#include "base/hash.h"
#include "driver/internal.h"
#include "driver/tcp.h"

enum tcp_state {
    TCP_DIALING,
    TCP_OPEN,
    TCP_LEAVING, /* closed by the owner: sends the rest, then waits until the peer
                    closes */
    TCP_GONE     /* its handle is being closed */
};

/* Reports the end of a connection attempt: an error, or 0. Without a name only errors are
 * reported. */
typedef void dbr_conn_end(struct dbr_loop *loop, uint64_t id, struct name_dial *name,
                          int status);

struct tcp_conn {
    UT_hash_handle hh; /* of loop->conns, while the owner knows the connection */
    uint64_t id;
    struct dbr_loop *loop;
    enum tcp_state state;
    struct name_dial *name; /* while its address is tried; may be NULL */
    dbr_conn_end *tell;
    uv_tcp_t handle;
    uv_connect_t connect;
    uv_write_t write;
    uv_shutdown_t shutdown;
    bool shutting;
    bool is_punched;    /* the next dial of its peer needs the same two ports */
    uint64_t read_turn; /* the loop's turn in which it last read, */
    size_t read_len;    /* and how many bytes it read then */
    struct dbr_buf pending; /* bytes for the next flush */
    struct dbr_buf writing; /* bytes that `write` uses now; empty: no write is running */
    size_t slice;           /* bytes at the front of `writing` that the kernel was
                               given */
    struct dbr_list dirty;  /* of loop->dirty, while `pending` waits for a flush */
    struct dbr_list leaving;
    dbr_time leave_by;
};

struct tcp_listener {
    struct dbr_list link;
    uv_tcp_t handle;
    struct dbr_endpoint endpoint;
};

/* Connects to an address, which may be one of `name`. Returns 0, or an error when the
 * attempt could not begin; then `tell` is not called. */
int dbr_conn_dial(struct dbr_loop *loop, uint64_t id, const struct sockaddr *address,
                  enum dbr_dial_source source, struct name_dial *name,
                  dbr_conn_end *tell);
/* The DEBROS_REASON_* for an error of libuv, or 0. */
int dbr_conn_reason(int err);
/* Gives up a connection attempt. */
void dbr_conn_abandon(struct tcp_conn *conn);
struct tcp_conn *dbr_tcp_find(struct dbr_loop *loop, uint64_t id);
/* Closes a connection as dbr_tcp_close() describes. */
void dbr_tcp_close_conn(struct tcp_conn *conn);
/* Closes the handle of a connection that the owner does not know any more. */
void dbr_conn_drop(struct tcp_conn *conn);
/* Accepts one connection from `server` and reports it to the owner. */
void dbr_conn_accept(struct dbr_loop *loop, uv_stream_t *server);

/* ---- name.c ------------------------------------------------------------------------ */

/* The owner closes `id` before it is connected. False: there is no such name. */
bool dbr_name_close(struct dbr_loop *loop, uint64_t id);

#endif
