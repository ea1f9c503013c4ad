/* What the loop's sockets need beyond libuv. A forked child does not keep them: otherwise
 * a port would stay taken after the node has closed it, and peers would not notice that a
 * connection is dead. Errors are those of libuv. */
#ifndef DBR_DRIVER_SOCKET_H
#define DBR_DRIVER_SOCKET_H

#include <stdbool.h>
#include <uv.h>

/* Reports that `handle` now has a socket. */
void dbr_socket_opened(const uv_handle_t *handle);
/* Calls uv_close(). The handle may be without a socket. */
void dbr_socket_close(uv_handle_t *handle, uv_close_cb closed);
/* The same for a listening socket. Afterwards nobody listens there, even if a copy of the
 * descriptor is still open. */
void dbr_socket_close_listener(uv_handle_t *handle, uv_close_cb closed);

/* setsockopt(). */
int dbr_socket_set(const uv_handle_t *handle, int level, int option, const void *value,
                   size_t size);
/* Lets dbr_socket_bind_shared() use the port of `handle`. Windows has neither. */
int dbr_socket_share_port(const uv_handle_t *handle);
/* Gives `handle` a socket at `address`. */
int dbr_socket_bind_shared(uv_tcp_t *handle, const struct sockaddr *address);
/* uv_try_write() that never raises SIGPIPE. */
int dbr_socket_try_write(uv_tcp_t *handle, uv_buf_t buf);
/* For a name from uv_interface_addresses(). 0: there is no such interface. */
uint32_t dbr_socket_interface_index(const char *name);
/* The command that shows which program has a port. */
const char *dbr_socket_list_command(bool is_udp);

#endif
