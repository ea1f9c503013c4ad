#include "driver/tcp.h"

#include "driver/address.h"
#include "driver/conn.h"
#include "driver/source_port.h"

void dbr_tcp_init(struct dbr_loop *loop)
{
    loop->uv.data = loop;
    dbr_list_init(&loop->listeners);
    dbr_list_init(&loop->dirty);
    dbr_list_init(&loop->leaving);
    loop->next_accepted = 1;
    dbr_name_init(loop);
}

static void tell_failed(struct dbr_loop *loop, uint64_t id, struct name_dial *name,
                        int err)
{
    (void)name;
    loop->handler->dial_failed(loop->data, id, dbr_conn_reason(err), uv_strerror(err),
                               dbr_loop_now());
}

void dbr_tcp_dial(struct dbr_loop *loop, uint64_t id, const struct dbr_endpoint *endpoint)
{
    dbr_tcp_dial_from(loop, id, endpoint, DBR_DIAL_ANY_PORT);
}

void dbr_tcp_dial_from(struct dbr_loop *loop, uint64_t id,
                       const struct dbr_endpoint *endpoint, enum dbr_dial_source source)
{
    struct sockaddr_storage address;
    dbr_address_from_endpoint(&address, endpoint);
    int err = dbr_conn_dial(loop, id, (const struct sockaddr *)&address, source, NULL,
                            tell_failed);
    if (err != 0) {
        tell_failed(loop, id, NULL, err);
    }
}

void dbr_tcp_close(struct dbr_loop *loop, uint64_t id)
{
    struct tcp_conn *conn = dbr_tcp_find(loop, id);
    if (!dbr_name_close(loop, id) && conn != NULL) {
        dbr_tcp_close_conn(conn);
    }
}

void dbr_tcp_close_all(struct dbr_loop *loop)
{
    struct tcp_conn *conn, *tmp;
    dbr_name_kill_all(loop);
    HASH_ITER(hh, loop->conns, conn, tmp)
    {
        dbr_tcp_close_conn(conn);
    }
}

void dbr_tcp_kill_all(struct dbr_loop *loop)
{
    dbr_tcp_stop_listening(loop);
    dbr_tcp_close_all(loop);
    dbr_tcp_expire(loop, DBR_TIME_NEVER);
}

size_t dbr_tcp_count(const struct dbr_loop *loop)
{
    return loop->n_open;
}

static dbr_time leaving_deadline(const struct dbr_loop *loop)
{
    if (dbr_list_is_empty(&loop->leaving)) {
        return DBR_TIME_NEVER;
    }
    return DBR_LIST_ENTRY(loop->leaving.next, struct tcp_conn, leaving)->leave_by;
}

dbr_time dbr_tcp_deadline(const struct dbr_loop *loop)
{
    return dbr_time_min(leaving_deadline(loop), dbr_name_deadline(loop));
}

void dbr_tcp_expire(struct dbr_loop *loop, dbr_time now)
{
    while (!dbr_list_is_empty(&loop->leaving) && leaving_deadline(loop) <= now) {
        struct tcp_conn *conn =
            DBR_LIST_ENTRY(loop->leaving.next, struct tcp_conn, leaving);
        if (conn->is_punched) {
            dbr_source_port_give_up(&conn->handle);
        }
        dbr_conn_drop(conn);
    }
    dbr_name_expire(loop, now);
}
