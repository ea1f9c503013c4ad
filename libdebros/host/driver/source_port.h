/* Sockets that dial from the port on which the node listens: see base/dial_source.h. */
#ifndef DBR_DRIVER_SOURCE_PORT_H
#define DBR_DRIVER_SOURCE_PORT_H

#include <stdbool.h>
#include <uv.h>

#include "driver/loop.h"

/* Gives `handle` a socket at a listen port, for a dial of `remote`. 0, or an error of
 * libuv. UV_EADDRNOTAVAIL: no listener fits, or no router can be on the way. */
int dbr_source_port_bind(struct dbr_loop *loop, uv_tcp_t *handle,
                         const struct sockaddr *remote);
/* After the connect has begun: whether the socket dials itself. TCP allows that. */
bool dbr_source_port_is_remote(const uv_tcp_t *handle, const struct sockaddr *remote);
/* Call it before the close of a socket whose peer does not answer. The close then frees
 * its ports at once. Else the kernel would repeat its last bytes for minutes. */
void dbr_source_port_give_up(const uv_tcp_t *handle);

#endif
