/* The socket of one connection: reading, writing and closing. */
#include "driver/conn.h"

#include "base/alloc.h"
#include "base/check.h"
#include "driver/address.h"
#include "driver/socket.h"
#include "driver/source_port.h"

/* ---- Birth and death of a socket ---------------------------------------------- */

static void on_gone(uv_handle_t *handle)
{
    struct tcp_conn *conn = handle->data;
    conn->loop->n_open--;
    dbr_buf_finish(&conn->pending);
    dbr_buf_finish(&conn->writing);
    dbr_free(conn);
}

static struct tcp_conn *conn_create(struct dbr_loop *loop, uint64_t id)
{
    struct tcp_conn *conn = dbr_calloc(1, sizeof(*conn));
    if (conn == NULL) {
        return NULL;
    }
    conn->id = id;
    conn->loop = loop;
    dbr_list_init(&conn->dirty);
    dbr_list_init(&conn->leaving);
    HASH_ADD(hh, loop->conns, id, sizeof(conn->id), conn);
    if (!dbr_hash_added(conn)) {
        dbr_free(conn);
        return NULL;
    }
    if (uv_tcp_init(&loop->uv, &conn->handle) != 0) {
        HASH_DEL(loop->conns, conn);
        dbr_free(conn);
        return NULL;
    }
    conn->handle.data = conn;
    loop->n_open++;
    return conn;
}

struct tcp_conn *dbr_tcp_find(struct dbr_loop *loop, uint64_t id)
{
    struct tcp_conn *conn = NULL;
    HASH_FIND(hh, loop->conns, &id, sizeof(id), conn);
    return conn;
}

/* The owner does not know the connection any more. */
static void forget(struct tcp_conn *conn)
{
    HASH_DEL(conn->loop->conns, conn);
}

/* Closes the handle of a connection that the owner does not know any more. */
void dbr_conn_drop(struct tcp_conn *conn)
{
    conn->state = TCP_GONE;
    dbr_list_remove(&conn->dirty);
    dbr_list_remove(&conn->leaving);
    dbr_socket_close((uv_handle_t *)&conn->handle, on_gone);
}

/* The socket has failed, or the peer has closed it. */
static void lost(struct tcp_conn *conn)
{
    struct dbr_loop *loop = conn->loop;
    bool told = conn->state == TCP_OPEN;
    uint64_t id = conn->id;
    if (told) {
        forget(conn);
    }
    dbr_conn_drop(conn);
    if (told) {
        loop->handler->closed(loop->data, id, dbr_loop_now());
    }
}

/* ---- Reading -------------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    (void)size;
    struct tcp_conn *conn = handle->data;
    struct dbr_loop *loop = conn->loop;
    dbr_loop_woke(loop);
    if (conn->read_turn != loop->n_turns) {
        conn->read_turn = loop->n_turns;
        conn->read_len = 0;
    }
    /* Without a buffer libuv reports UV_ENOBUFS, and continues in the next turn. */
    bool has_room = conn->read_len < DBR_TCP_READ_TURN;
    *buf =
        uv_buf_init((char *)loop->read_buffer, has_room ? sizeof(loop->read_buffer) : 0);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct tcp_conn *conn = stream->data;
    struct dbr_loop *loop = conn->loop;
    if (n == UV_ENOBUFS) {
        return;
    }
    conn->read_len += n > 0 ? (size_t)n : 0;
    if (n < 0) {
        lost(conn);
    } else if (n > 0 && conn->state == TCP_OPEN) {
        loop->handler->received(loop->data, conn->id, dbr_bytes(buf->base, (size_t)n),
                                dbr_loop_now());
    }
}

static int open_conn(struct tcp_conn *conn)
{
    conn->state = TCP_OPEN;
    dbr_socket_opened((uv_handle_t *)&conn->handle);
    uv_tcp_nodelay(&conn->handle, 1);
    return uv_read_start((uv_stream_t *)&conn->handle, on_alloc, on_read);
}

void dbr_conn_accept(struct dbr_loop *loop, uv_stream_t *server)
{
    struct tcp_conn *conn = conn_create(loop, loop->next_accepted);
    if (conn == NULL) {
        return;
    }
    loop->next_accepted += 2;
    struct sockaddr_storage address;
    int len = sizeof(address);
    struct dbr_endpoint remote;
    if (uv_accept(server, (uv_stream_t *)&conn->handle) != 0 ||
        uv_tcp_getpeername(&conn->handle, (struct sockaddr *)&address, &len) != 0 ||
        !dbr_address_to_endpoint(&remote, (const struct sockaddr *)&address) ||
        open_conn(conn) != 0) {
        forget(conn);
        dbr_conn_drop(conn);
        return;
    }
    loop->handler->accepted(loop->data, conn->id, &remote, dbr_loop_now());
}

/* ---- Dialing -------------------------------------------------------------------- */

int dbr_conn_reason(int err)
{
    return err == UV_ECONNREFUSED ? DEBROS_REASON_CONNECTION_REFUSED : 0;
}

void dbr_conn_abandon(struct tcp_conn *conn)
{
    conn->name = NULL;
    forget(conn);
    dbr_conn_drop(conn);
}

static void on_connect(uv_connect_t *request, int status)
{
    struct tcp_conn *conn = request->data;
    struct dbr_loop *loop = conn->loop;
    struct name_dial *name = conn->name;
    dbr_conn_end *tell = conn->tell;
    uint64_t id = conn->id;
    dbr_loop_woke(loop);
    if (conn->state != TCP_DIALING) {
        return; /* closed meanwhile */
    }
    if (status == 0) {
        status = open_conn(conn);
    }
    if (status != 0) {
        dbr_conn_abandon(conn);
        tell(loop, id, name, status);
        return;
    }
    conn->name = NULL;
    if (name != NULL) {
        tell(loop, id, name, 0);
    }
    loop->handler->dialed(loop->data, id, dbr_loop_now());
}

static int start_dial(struct dbr_loop *loop, uint64_t id, const struct sockaddr *address,
                      enum dbr_dial_source source, struct name_dial *name,
                      dbr_conn_end *tell)
{
    dbr_assert(dbr_tcp_find(loop, id) == NULL);
    struct tcp_conn *conn = conn_create(loop, id);
    if (conn == NULL) {
        return UV_ENOMEM;
    }
    conn->state = TCP_DIALING;
    conn->name = name;
    conn->tell = tell;
    conn->connect.data = conn;
    conn->is_punched = source == DBR_DIAL_ONLY_LISTEN_PORT;
    bool from_listen_port = source != DBR_DIAL_ANY_PORT;
    int err = from_listen_port ? dbr_source_port_bind(loop, &conn->handle, address) : 0;
    if (err == 0) {
        err = uv_tcp_connect(&conn->connect, &conn->handle, address, on_connect);
    }
    dbr_socket_opened((uv_handle_t *)&conn->handle);
    if (err == 0 && from_listen_port &&
        dbr_source_port_is_remote(&conn->handle, address)) {
        err = UV_EADDRINUSE;
    }
    if (err != 0) {
        dbr_conn_abandon(conn);
    }
    return err;
}

/* The listen port fails at once if a socket has the same two addresses and ports: an open
 * connection with the peer, or one that is closing. */
int dbr_conn_dial(struct dbr_loop *loop, uint64_t id, const struct sockaddr *address,
                  enum dbr_dial_source source, struct name_dial *name, dbr_conn_end *tell)
{
    int err = start_dial(loop, id, address, source, name, tell);
    if (err != 0 && source == DBR_DIAL_LISTEN_PORT) {
        err = start_dial(loop, id, address, DBR_DIAL_ANY_PORT, name, tell);
    }
    return err;
}

/* ---- Writing -------------------------------------------------------------------- */

static void on_shutdown(uv_shutdown_t *request, int status)
{
    /* The peer's end of the stream, an error or `leave_by` follows. */
    (void)request;
    (void)status;
}

/* The closed connection has sent everything: ends this side of the stream. */
static void leave(struct tcp_conn *conn)
{
    if (conn->state != TCP_LEAVING || conn->shutting || conn->pending.len > 0 ||
        conn->writing.len > 0) {
        return;
    }
    conn->shutting = true;
    if (uv_shutdown(&conn->shutdown, (uv_stream_t *)&conn->handle, on_shutdown) != 0) {
        dbr_conn_drop(conn);
    }
}

/* Marks `conn` for the next flush. */
static void mark_dirty(struct tcp_conn *conn)
{
    dbr_list_remove(&conn->dirty);
    dbr_list_push_back(&conn->loop->dirty, &conn->dirty);
}

static bool tell_written(struct tcp_conn *conn, size_t len)
{
    if (len > 0 && conn->state == TCP_OPEN) {
        struct dbr_loop *loop = conn->loop;
        loop->handler->written(loop->data, conn->id, len, dbr_loop_now());
        return true;
    }
    return false;
}

static void write_slice(struct tcp_conn *conn);

static void on_write(uv_write_t *request, int status)
{
    struct tcp_conn *conn = request->data;
    size_t len = conn->slice;
    dbr_loop_woke(conn->loop);
    conn->loop->n_writes--;
    dbr_buf_consume(&conn->writing, len);
    bool done = status != 0 || conn->state == TCP_GONE || conn->writing.len == 0;
    if (done) {
        dbr_buf_finish(&conn->writing);
        dbr_buf_init(&conn->writing);
    }
    if (conn->state == TCP_GONE) {
        return;
    }
    if (status != 0) {
        lost(conn);
        return;
    }
    if (!done) {
        write_slice(conn);
    } else if (conn->pending.len > 0) {
        mark_dirty(conn);
    }
    if (conn->state != TCP_GONE) {
        leave(conn);
        tell_written(conn, len);
    }
}

/* Writes in pieces, so that the owner learns of progress with a slow peer. The bytes are
 * not copied. */
static void write_slice(struct tcp_conn *conn)
{
    size_t left = conn->writing.len;
    conn->slice = left < DBR_TCP_SLICE ? left : DBR_TCP_SLICE;
    conn->write.data = conn;
    uv_buf_t buf = uv_buf_init((char *)conn->writing.data, (unsigned)conn->slice);
    if (uv_write(&conn->write, (uv_stream_t *)&conn->handle, &buf, 1, on_write) != 0) {
        lost(conn);
    } else {
        conn->loop->n_writes++;
    }
}

/* A write of libuv can raise SIGPIPE, and only the loop's own thread blocks this signal.
 * So a borrower sends what the socket takes at once, and leaves the rest to that one. */
static int try_write(struct tcp_conn *conn)
{
    uv_buf_t buf = uv_buf_init((char *)conn->pending.data, (unsigned)conn->pending.len);
    return conn->loop->is_lent ? dbr_socket_try_write(&conn->handle, buf)
                               : uv_try_write((uv_stream_t *)&conn->handle, &buf, 1);
}

static void write_rest(struct tcp_conn *conn)
{
    if (conn->loop->is_lent) {
        conn->loop->is_recalled = true;
        mark_dirty(conn);
        return;
    }
    conn->writing = dbr_buf_take(&conn->pending);
    write_slice(conn);
}

/* True: this caused new events. */
static bool flush_conn(struct tcp_conn *conn)
{
    if (conn->writing.len > 0 || conn->state == TCP_DIALING) {
        return false; /* when the write ends, the connection is marked again */
    }
    int n = try_write(conn);
    if (n < 0 && n != UV_EAGAIN) {
        bool told = conn->state == TCP_OPEN;
        lost(conn);
        return told;
    }
    size_t done = n > 0 ? (size_t)n : 0;
    if (done == conn->pending.len) {
        dbr_buf_finish(&conn->pending);
        dbr_buf_init(&conn->pending);
        leave(conn);
    } else {
        dbr_buf_consume(&conn->pending, done);
        write_rest(conn);
    }
    return tell_written(conn, done);
}

bool dbr_tcp_flush(struct dbr_loop *loop)
{
    bool facts = false;
    struct dbr_list *item;
    while (!loop->is_recalled && (item = dbr_list_pop_front(&loop->dirty)) != NULL) {
        facts = flush_conn(DBR_LIST_ENTRY(item, struct tcp_conn, dirty)) || facts;
    }
    return facts;
}

void dbr_tcp_write(struct dbr_loop *loop, uint64_t id, struct dbr_buf *bytes)
{
    struct tcp_conn *conn = dbr_tcp_find(loop, id);
    if (conn == NULL || bytes->len == 0) {
        dbr_buf_finish(bytes);
        dbr_buf_init(bytes);
        return;
    }
    dbr_assert(conn->state == TCP_OPEN);
    if (conn->pending.len == 0) {
        dbr_buf_finish(&conn->pending);
        conn->pending = dbr_buf_take(bytes);
    } else {
        dbr_buf_add(&conn->pending, bytes->data, bytes->len);
        dbr_buf_finish(bytes);
        dbr_buf_init(bytes);
    }
    /* Bytes are missing because memory was short. The peer would take the gap for an
     * attack, so the connection is closed. */
    if (conn->pending.failed) {
        lost(conn);
        return;
    }
    mark_dirty(conn);
}

/* ---- Closing -------------------------------------------------------------------- */

void dbr_tcp_close_conn(struct tcp_conn *conn)
{
    struct dbr_loop *loop = conn->loop;
    if (conn->state == TCP_DIALING) {
        dbr_conn_abandon(conn);
        return;
    }
    forget(conn);
    conn->state = TCP_LEAVING;
    conn->leave_by = dbr_time_add(dbr_loop_now(), DBR_TCP_LEAVE_MS);
    dbr_list_push_back(&loop->leaving, &conn->leaving);
    leave(conn);
}
