#include "runtime/addresses.h"

#include <string.h>

#include "base/detail.h"
#include "driver/tcp.h"
#include "driver/udp.h"
#include "runtime/last_ports.h"
#include "runtime/node.h"
#include "tls/tls.h"

#define MODULE "node"

static size_t add(struct dbr_multiaddr *out, size_t n,
                  const struct dbr_endpoint *endpoint)
{
    if (n < DBR_NODE_MAX_ADDRS) {
        dbr_multiaddr_from_endpoint(&out[n++], endpoint);
    }
    return n;
}

/* The addresses of the sockets. For a wildcard socket, the present addresses of the
 * machine. False: those are missing, because the system does not tell them. */
static bool resolve(struct dbr_multiaddr out[DBR_NODE_MAX_ADDRS], size_t *n_out,
                    const debros_node *node)
{
    bool is_whole = true;
    size_t n = 0;
    for (size_t i = 0; i < node->n_listening; i++) {
        struct dbr_endpoint own[DBR_NODE_MAX_ADDRS];
        if (!dbr_endpoint_is_wildcard(&node->listening[i])) {
            n = add(out, n, &node->listening[i]);
            continue;
        }
        size_t n_own = dbr_tcp_interfaces(own, DBR_COUNT(own), &node->listening[i]);
        is_whole = is_whole && n_own != SIZE_MAX;
        for (size_t k = 0; n_own != SIZE_MAX && k < n_own; k++) {
            n = add(out, n, &own[k]);
        }
    }
    *n_out = n;
    return is_whole;
}

static const char *full_text(const debros_node *node, const struct dbr_multiaddr *addr,
                             char text[DBR_MULTIADDR_TEXT_SIZE])
{
    struct dbr_multiaddr full = *addr;
    struct dbr_peer_id id;
    dbr_peer_id_from_key(&id, node->identity.public_key);
    dbr_multiaddr_set_peer(&full, &id);
    return dbr_multiaddr_text(&full, text);
}

static void log_listens(const debros_node *node, const char *text)
{
    dbr_log(&node->logger, DEBROS_LOG_INFO, MODULE, "listens on %s", text);
}

/* A configuration can name one port as /quic and as /quic-v1. */
static bool is_open(const debros_node *node, const struct dbr_endpoint *endpoint)
{
    for (size_t i = 0; i < node->n_listening; i++) {
        if (node->listening[i].is_quic &&
            dbr_endpoint_same_place(&node->listening[i], endpoint)) {
            return true;
        }
    }
    return false;
}

static int open_socket(debros_node *node, struct dbr_endpoint *endpoint,
                       debros_detail *detail)
{
    return endpoint->is_quic ? dbr_udp_listen(node->loop, endpoint, detail)
                             : dbr_tcp_listen(node->loop, endpoint, detail);
}

static int listen_on(debros_node *node, struct dbr_endpoint *endpoint,
                     debros_detail *detail)
{
    struct dbr_endpoint last = *endpoint;
    debros_detail why = {.text = ""};
    for (size_t tried = 0; endpoint->port == 0; tried++) {
        last.port = dbr_last_ports_find(node, endpoint, tried);
        if (last.port == 0) {
            break;
        }
        if (open_socket(node, &last, &why) == 0) {
            *endpoint = last;
            return 0;
        }
        dbr_log(&node->logger, DEBROS_LOG_INFO, MODULE,
                "takes another port than in its last run: %s", why.text);
    }
    return open_socket(node, endpoint, detail);
}

/* QUIC comes after TCP in all lists of addresses. A node with TCP can do without it. */
static int listen_on_quic(debros_node *node, debros_detail *detail)
{
    bool has_tcp = node->n_listening > 0;
    for (size_t i = 0; i < node->config.c.n_listen; i++) {
        struct dbr_endpoint endpoint = node->config.listen[i];
        debros_detail why = {.text = DBR_NO_QUIC};
        if (!endpoint.is_quic || is_open(node, &endpoint)) {
            continue;
        }
        int err = dbr_tls_has_quic() ? listen_on(node, &endpoint, &why) : DEBROS_EINVAL;
        if (err == 0) {
            node->listening[node->n_listening++] = endpoint;
        } else if (has_tcp) {
            dbr_log(&node->logger, DEBROS_LOG_WARN, MODULE, "%s is skipped: %s",
                    node->config.c.listen[i], why.text);
        } else {
            return dbr_detail_set(detail, err, "%s", why.text);
        }
    }
    return 0;
}

int dbr_addresses_listen(debros_node *node, debros_detail *detail)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    for (size_t i = 0; i < node->config.c.n_listen; i++) {
        struct dbr_endpoint endpoint = node->config.listen[i];
        if (endpoint.is_quic) {
            continue;
        }
        int err = listen_on(node, &endpoint, detail);
        if (err != 0) {
            return err;
        }
        node->listening[node->n_listening++] = endpoint;
    }
    int err = listen_on_quic(node, detail);
    if (err != 0) {
        return err;
    }
    size_t n = 0;
    (void)resolve(node->addrs, &n, node);
    for (size_t i = 0; i < n; i++) {
        full_text(node, &node->addrs[i], text);
        node->addr_texts[i] = dbr_arena_strdup(&node->config.arena, text);
        if (node->addr_texts[i] == NULL) {
            break;
        }
        node->n_addrs = node->n_texts = i + 1;
        log_listens(node, text);
    }
    return 0;
}

void dbr_addresses_tell(debros_node *node)
{
    for (size_t i = 0; i < node->n_addrs; i++) {
        dbr_core_listening(node->core, &node->addrs[i], dbr_loop_now());
    }
}

static bool contains(const struct dbr_multiaddr *addrs, size_t n,
                     const struct dbr_multiaddr *addr)
{
    for (size_t i = 0; i < n; i++) {
        if (dbr_multiaddr_equal(&addrs[i], addr)) {
            return true;
        }
    }
    return false;
}

void dbr_addresses_look(debros_node *node)
{
    struct dbr_multiaddr now[DBR_NODE_MAX_ADDRS];
    char text[DBR_MULTIADDR_TEXT_SIZE];
    size_t n = 0;
    if (!resolve(now, &n, node)) {
        return;
    }
    dbr_time time = dbr_node_now(node);
    for (size_t i = 0; i < node->n_addrs; i++) {
        if (!contains(now, n, &node->addrs[i])) {
            node->has_kept_ports = false;
            dbr_core_not_listening(node->core, &node->addrs[i], time);
            dbr_log(&node->logger, DEBROS_LOG_INFO, MODULE,
                    "no longer listens on %s: the machine has lost the address",
                    full_text(node, &node->addrs[i], text));
        }
    }
    for (size_t i = 0; i < n; i++) {
        if (!contains(node->addrs, node->n_addrs, &now[i])) {
            node->has_kept_ports = false;
            dbr_core_listening(node->core, &now[i], time);
            log_listens(node, full_text(node, &now[i], text));
        }
    }
    memcpy(node->addrs, now, n * sizeof(now[0]));
    node->n_addrs = n;
}

dbr_time dbr_addresses_deadline(const debros_node *node)
{
    bool has_work = node->n_addrs > 0 && !node->has_kept_ports;
    for (size_t i = 0; i < node->n_listening; i++) {
        has_work = has_work || dbr_endpoint_is_wildcard(&node->listening[i]);
    }
    return has_work ? node->addrs_look_at : DBR_TIME_NEVER;
}

void dbr_addresses_expire(debros_node *node, dbr_time now)
{
    if (dbr_addresses_deadline(node) <= now) {
        node->addrs_look_at = dbr_time_add(now, DBR_ADDRESSES_LOOK_MS);
        dbr_addresses_look(node);
        if (node->phase == DBR_PHASE_RUNNING) { /* a failed join leaves no peer.info */
            dbr_last_ports_keep(node);
        }
    }
}
