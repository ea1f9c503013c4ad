/* The part of udp.h that opens sockets: it listens, and finds the socket for a dial. */
#define _GNU_SOURCE /* IPV6_RECVPKTINFO */
#include "driver/udp.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <unistd.h>

#include "base/alloc.h"
#include "driver/address.h"
#include "driver/conn.h"
#include "driver/tcp.h"
#include "driver/udp_socket.h"
#include "files/clofork.h"

/* A dial of a host name. It lives as long as its connection. */
struct udp_name {
    UT_hash_handle hh; /* of loop->udp_names */
    uint64_t id;
    struct dbr_loop *loop; /* NULL: it was closed while the resolver worked */
    struct dbr_name name;
    uv_getaddrinfo_t request;
    bool is_resolving;
    struct dbr_endpoint found[DBR_TCP_ADDRS];
    size_t n_found;
    size_t next;
};

static void close_fd(int fd)
{
    dbr_clofork_clear(fd);
    (void)close(fd);
}

/* Returns the descriptor, or an error of libuv. */
static int create_fd(struct dbr_loop *loop, const struct dbr_endpoint *endpoint)
{
    if (loop->udp_buffer == NULL) {
        loop->udp_buffer = dbr_malloc((size_t)DBR_UDP_READ_BATCH * DBR_READ_SIZE);
    }
    if (loop->udp_buffer == NULL) {
        return UV_ENOMEM;
    }
    int fd = socket(endpoint->is_ip6 ? AF_INET6 : AF_INET,
                    SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    dbr_clofork_set(fd);
    return fd;
}

/* ---- Listening --------------------------------------------------------------------- */

static bool enable(int fd, int level, int name)
{
    int on = 1;
    return setsockopt(fd, level, name, &on, sizeof(on)) == 0;
}

/* On a wildcard, each datagram tells to which address it was sent. */
static bool bind_fd(int fd, const struct dbr_endpoint *endpoint)
{
    struct sockaddr_storage address;
    dbr_address_from_endpoint(&address, endpoint);
    return (!endpoint->is_ip6 || enable(fd, IPPROTO_IPV6, IPV6_V6ONLY)) &&
           (!dbr_endpoint_is_wildcard(endpoint) ||
            (endpoint->is_ip6 ? enable(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO)
                              : enable(fd, IPPROTO_IP, IP_PKTINFO))) &&
           bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
}

int dbr_udp_listen(struct dbr_loop *loop, struct dbr_endpoint *endpoint,
                   debros_detail *detail)
{
    struct udp_socket *socket = NULL;
    int fd = create_fd(loop, endpoint);
    int err = fd;
    if (fd >= 0 && !bind_fd(fd, endpoint)) {
        err = -errno;
        close_fd(fd);
    } else if (fd >= 0) {
        err = dbr_udp_socket_open(&socket, loop, (2 * loop->n_udp_listeners++) + 1, fd);
    }
    if (socket == NULL) {
        return dbr_listen_explain(err, endpoint, detail);
    }
    *endpoint = socket->bound;
    return 0;
}

/* ---- Dialing ----------------------------------------------------------------------- */

/* A listening socket that can send from `source`, which the kernel has chosen. */
static struct udp_socket *find_listener(const struct dbr_loop *loop,
                                        const struct sockaddr_storage *source)
{
    struct dbr_endpoint wanted;
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff}; /* RFC 4291 2.5.5.2 */
    if (!dbr_address_to_endpoint(&wanted, (const struct sockaddr *)source) ||
        (wanted.is_ip6 && memcmp(wanted.ip, mapped, sizeof(mapped)) == 0)) {
        return NULL;
    }
    for (uint64_t i = 0; i < loop->n_udp_listeners; i++) {
        struct udp_socket *socket = dbr_udp_socket_find(loop, (2 * i) + 1);
        const struct dbr_endpoint *bound = socket != NULL ? &socket->bound : NULL;
        if (bound != NULL && bound->is_ip6 == wanted.is_ip6 &&
            (dbr_endpoint_is_wildcard(bound) ||
             memcmp(bound->ip, wanted.ip, sizeof(wanted.ip)) == 0 ||
             (dbr_endpoint_is_loopback(bound) && dbr_endpoint_is_loopback(&wanted)))) {
            return socket;
        }
    }
    return NULL;
}

/* connect() sends nothing. It tells whether there is a route, and its source address.
 * Returns 0 or an error of libuv. */
static int find_path(struct dbr_path *path, struct dbr_loop *loop, uint64_t id,
                     const struct dbr_endpoint *remote)
{
    struct sockaddr_storage address;
    socklen_t len = sizeof(address);
    dbr_udp_socket_close(dbr_udp_socket_find(loop, id)); /* for an earlier address */
    dbr_address_from_endpoint(&address, remote);
    int fd = create_fd(loop, remote);
    if (fd < 0) {
        return fd;
    }
    if (connect(fd, (const struct sockaddr *)&address, len) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &len) != 0) {
        int err = -errno;
        close_fd(fd);
        return err;
    }
    struct udp_socket *socket = find_listener(loop, &address);
    int err = 0;
    if (socket != NULL) {
        close_fd(fd);
    } else {
        err = dbr_udp_socket_open(&socket, loop, id, fd);
    }
    if (socket != NULL) {
        *path = (struct dbr_path){
            .socket = socket->id, .local = socket->bound, .remote = *remote};
    }
    return err;
}

static void fail(struct dbr_loop *loop, uint64_t id, const char *words)
{
    dbr_udp_close(loop, id);
    loop->handler->dial_failed(loop->data, id, 0, words, dbr_loop_now());
}

void dbr_udp_dial(struct dbr_loop *loop, uint64_t conn,
                  const struct dbr_endpoint *endpoint)
{
    struct dbr_path path;
    int err = find_path(&path, loop, conn, endpoint);
    if (err != 0) {
        fail(loop, conn, uv_strerror(err));
    } else {
        loop->handler->routed(loop->data, conn, &path, false);
    }
}

static void try_next(struct udp_name *name)
{
    struct dbr_loop *loop = name->loop;
    struct dbr_path path;
    int err = UV_EAI_NODATA;
    while (err != 0 && name->next < name->n_found) {
        err = find_path(&path, loop, name->id, &name->found[name->next++]);
    }
    if (err != 0) {
        fail(loop, name->id, uv_strerror(err));
    } else {
        loop->handler->routed(loop->data, name->id, &path, name->next < name->n_found);
    }
}

static void cannot_resolve(struct udp_name *name, int err)
{
    char words[DBR_NAME_SIZE + 200];
    (void)snprintf(words, sizeof(words), "cannot resolve \"%s\": %s", name->name.text,
                   uv_strerror(err));
    fail(name->loop, name->id, words);
}

static void on_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
    struct udp_name *name = request->data;
    dbr_loop_woke(request->loop->data);
    name->is_resolving = false;
    for (const struct addrinfo *info = found;
         info != NULL && name->n_found < DBR_COUNT(name->found); info = info->ai_next) {
        struct dbr_endpoint *endpoint = &name->found[name->n_found];
        name->n_found += dbr_address_to_endpoint(endpoint, info->ai_addr);
        endpoint->port = name->name.port;
        endpoint->is_quic = true;
    }
    uv_freeaddrinfo(found);
    if (name->loop == NULL) {
        dbr_free(name);
    } else if (status != 0) {
        cannot_resolve(name, status);
    } else {
        try_next(name);
    }
}

static struct udp_name *find_name(const struct dbr_loop *loop, uint64_t id)
{
    struct udp_name *name;
    HASH_FIND(hh, loop->udp_names, &id, sizeof(id), name);
    return name;
}

void dbr_udp_dial_name(struct dbr_loop *loop, uint64_t conn, const struct dbr_name *name)
{
    struct udp_name *dial = find_name(loop, conn);
    if (dial != NULL) {
        try_next(dial);
        return;
    }
    dial = dbr_malloc(sizeof(*dial));
    if (dial != NULL) {
        *dial = (struct udp_name){.id = conn, .loop = loop, .name = *name};
        dial->request.data = dial;
        HASH_ADD(hh, loop->udp_names, id, sizeof(dial->id), dial);
    }
    if (dial == NULL || !dbr_hash_added(dial)) {
        dbr_free(dial);
        fail(loop, conn, "out of memory");
        return;
    }
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM,
                             .ai_flags = AI_NUMERICSERV,
                             .ai_family = name->ip_version == 4   ? AF_INET
                                          : name->ip_version == 6 ? AF_INET6
                                                                  : AF_UNSPEC};
    int err =
        dbr_name_resolve(loop, &dial->request, dial->name.text, "0", &hints, on_resolved);
    dial->is_resolving = err == 0;
    if (err != 0) {
        cannot_resolve(dial, err);
    }
}

/* ---- Closing ----------------------------------------------------------------------- */

static void close_name(struct dbr_loop *loop, struct udp_name *name)
{
    HASH_DEL(loop->udp_names, name);
    if (name->is_resolving) {
        name->loop = NULL;
        (void)uv_cancel((uv_req_t *)&name->request);
    } else {
        dbr_free(name);
    }
}

void dbr_udp_close(struct dbr_loop *loop, uint64_t conn)
{
    struct udp_name *name = find_name(loop, conn);
    struct udp_socket *socket = dbr_udp_socket_find(loop, conn);
    if (name != NULL) {
        close_name(loop, name);
    }
    if (socket != NULL && !dbr_udp_socket_listens(socket)) {
        dbr_udp_socket_close(socket);
    }
}

void dbr_udp_close_dials(struct dbr_loop *loop)
{
    struct udp_socket *next;
    while (loop->udp_names != NULL) {
        close_name(loop, loop->udp_names);
    }
    for (struct udp_socket *socket = loop->udp_sockets; socket != NULL; socket = next) {
        next = socket->hh.next;
        dbr_udp_close(loop, socket->id);
    }
}

void dbr_udp_kill_all(struct dbr_loop *loop)
{
    dbr_udp_close_dials(loop);
    while (loop->udp_sockets != NULL) {
        dbr_udp_socket_close(loop->udp_sockets);
    }
    dbr_free(loop->udp_buffer);
    loop->udp_buffer = NULL;
}
