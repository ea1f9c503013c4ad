#include "driver/source_port.h"

#include <string.h>

#include "driver/address.h"
#include "driver/conn.h"
#include "driver/socket.h"

/* The first listener of this family that other machines can reach, or NULL. */
static const struct tcp_listener *outer_listener(const struct dbr_loop *loop, bool is_ip6)
{
    const struct dbr_list *all = &loop->listeners;
    for (const struct dbr_list *item = all->next; item != all; item = item->next) {
        const struct tcp_listener *listener =
            DBR_LIST_ENTRY(item, struct tcp_listener, link);
        if (listener->endpoint.is_ip6 == is_ip6 &&
            !dbr_endpoint_is_loopback(&listener->endpoint)) {
            return listener;
        }
    }
    return NULL;
}

int dbr_source_port_bind(struct dbr_loop *loop, uv_tcp_t *handle,
                         const struct sockaddr *remote)
{
    struct dbr_endpoint to;
    if (!dbr_address_to_endpoint(&to, remote) || dbr_endpoint_is_loopback(&to)) {
        return UV_EADDRNOTAVAIL;
    }
    /* A listener gets SO_REUSEPORT only here, after its bind. A second node binds without
     * it, whatever its version, and so it still finds the port in use. */
    const struct tcp_listener *listener = outer_listener(loop, to.is_ip6);
    if (listener == NULL ||
        dbr_socket_share_port((const uv_handle_t *)&listener->handle) != 0) {
        return UV_EADDRNOTAVAIL;
    }
    /* The kernel chooses the source address by its routes, as for any other dial. */
    struct dbr_endpoint wildcard = {.is_ip6 = to.is_ip6, .port = listener->endpoint.port};
    struct sockaddr_storage address;
    dbr_address_from_endpoint(&address, &wildcard);
    return dbr_socket_bind_shared(handle, (const struct sockaddr *)&address);
}

bool dbr_source_port_is_remote(const uv_tcp_t *handle, const struct sockaddr *remote)
{
    struct sockaddr_storage address;
    int len = sizeof(address);
    struct dbr_endpoint from = {0};
    struct dbr_endpoint to = {0};
    return uv_tcp_getsockname(handle, (struct sockaddr *)&address, &len) == 0 &&
           dbr_address_to_endpoint(&from, (const struct sockaddr *)&address) &&
           dbr_address_to_endpoint(&to, remote) && from.port == to.port &&
           memcmp(from.ip, to.ip, sizeof(to.ip)) == 0;
}

void dbr_source_port_give_up(const uv_tcp_t *handle)
{
    const struct linger never = {.l_onoff = 1, .l_linger = 0};
    (void)dbr_socket_set((const uv_handle_t *)handle, SOL_SOCKET, SO_LINGER, &never,
                         sizeof(never));
}
