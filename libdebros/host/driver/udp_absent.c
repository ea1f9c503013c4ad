/* udp.h in a build without QUIC. */
#include "base/detail.h"
#include "driver/internal.h"
#include "driver/udp.h"

#define ABSENT "this build of libdebros has no QUIC"

int dbr_udp_listen(struct dbr_loop *loop, struct dbr_endpoint *endpoint,
                   debros_detail *detail)
{
    (void)loop;
    (void)endpoint;
    return dbr_detail_set(detail, DEBROS_EINVAL, ABSENT);
}

void dbr_udp_dial(struct dbr_loop *loop, uint64_t conn,
                  const struct dbr_endpoint *endpoint)
{
    (void)endpoint;
    loop->handler->dial_failed(loop->data, conn, 0, ABSENT, dbr_loop_now());
}

void dbr_udp_dial_name(struct dbr_loop *loop, uint64_t conn, const struct dbr_name *name)
{
    (void)name;
    dbr_udp_dial(loop, conn, NULL);
}

void dbr_udp_send(struct dbr_loop *loop, const struct dbr_datagrams *datagrams)
{
    (void)loop;
    (void)datagrams;
}

void dbr_udp_close(struct dbr_loop *loop, uint64_t conn)
{
    (void)loop;
    (void)conn;
}

void dbr_udp_close_dials(struct dbr_loop *loop)
{
    (void)loop;
}

void dbr_udp_kill_all(struct dbr_loop *loop)
{
    (void)loop;
}
