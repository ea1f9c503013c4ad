#include "runtime/last_ports.h"

#include <stdio.h>
#include <string.h>

#include "files/user_file.h"
#include "runtime/folder_address.h"
#include "runtime/node.h"

#define START_FILE "start.info"

/* For a wildcard, the file has the addresses that the machine had then. */
static bool covers(const struct dbr_endpoint *listen, const struct dbr_endpoint *last)
{
    return listen->is_ip6 == last->is_ip6 && listen->is_quic == last->is_quic &&
           (dbr_endpoint_is_wildcard(listen) ||
            memcmp(listen->ip, last->ip, last->is_ip6 ? 16 : 4) == 0);
}

static bool is_among(const struct dbr_endpoint *list, size_t n,
                     const struct dbr_endpoint *endpoint)
{
    for (size_t i = 0; i < n; i++) {
        if (list[i].port == endpoint->port &&
            (covers(&list[i], endpoint) || covers(endpoint, &list[i]))) {
            return true;
        }
    }
    return false;
}

uint16_t dbr_last_ports_find(const debros_node *node, const struct dbr_endpoint *wanted,
                             size_t skip)
{
    const struct dbr_config *config = &node->config;
    struct dbr_multiaddr addrs[DBR_NODE_MAX_ADDRS];
    struct dbr_endpoint same = *wanted;
    size_t n = dbr_folder_address_read(addrs, DBR_COUNT(addrs), config->c.data_dir,
                                       DBR_FOLDER_OWN_FILE);
    for (size_t i = 0; i < n; i++) {
        struct dbr_endpoint last;
        if (!dbr_multiaddr_endpoint(&addrs[i], &last) || !covers(wanted, &last)) {
            continue;
        }
        same.port = last.port;
        if (!is_among(config->listen, config->c.n_listen, &same) &&
            !is_among(node->listening, node->n_listening, &same) && skip-- == 0) {
            return same.port;
        }
    }
    return 0;
}

/* Clients of other users read it, if the folder lets them. */
static bool write_public(struct dbr_fs *fs, debros_bytes lines)
{
    char path[DBR_USER_PATH_MAX];
    if (dbr_fs_write_file(fs, DBR_FOLDER_OWN_FILE, lines) != 0) {
        return false;
    }
    (void)snprintf(path, sizeof(path), "%s/" DBR_FOLDER_OWN_FILE, fs->root);
    dbr_user_file_publish(path);
    return true;
}

/* Without --listen, the program listens at the addresses of the last start. Those that
 * the machine got or lost later must not change that. So a second file has them while
 * peer.info differs. */
static bool write_addresses(const debros_node *node, debros_bytes lines, bool is_written)
{
    struct dbr_fs *fs = node->fs;
    struct dbr_buf text = {0};
    for (size_t i = 0; i < node->n_texts; i++) {
        dbr_buf_printf(&text, "%s\n", node->addr_texts[i]);
    }
    debros_bytes first = dbr_bytes(text.data, text.len);
    bool differs = !dbr_bytes_equal(first, lines);
    bool ok = !text.failed && (!differs || dbr_fs_write_file(fs, START_FILE, first) == 0);
    ok = ok && (is_written || write_public(fs, lines));
    if (ok && !differs && !dbr_fs_is_missing(fs, START_FILE)) {
        ok = fs->ops->remove(fs, START_FILE) == 0 && fs->ops->sync_dir(fs, ".") == 0;
    }
    dbr_buf_finish(&text);
    return ok;
}

void dbr_last_ports_keep(debros_node *node)
{
    char line[DBR_MULTIADDR_TEXT_SIZE];
    struct dbr_buf text = {0};
    struct dbr_buf old = {0};
    if (node->has_kept_ports || node->n_addrs == 0) {
        return;
    }
    struct dbr_peer_id id;
    dbr_peer_id_from_key(&id, node->identity.public_key);
    for (size_t i = 0; i < node->n_addrs; i++) {
        struct dbr_multiaddr full = node->addrs[i];
        dbr_multiaddr_set_peer(&full, &id);
        dbr_buf_printf(&text, "%s\n", dbr_multiaddr_text(&full, line));
    }
    int err = dbr_fs_read_start(node->fs, DBR_FOLDER_OWN_FILE, &old, text.len + 1);
    /* An unreadable file still has the ports. */
    if (!text.failed && (err == 0 || err == DEBROS_ENOTFOUND)) {
        debros_bytes lines = dbr_bytes(text.data, text.len);
        bool is_same = err == 0 && dbr_bytes_equal(lines, dbr_bytes(old.data, old.len));
        node->has_kept_ports = write_addresses(node, lines, is_same);
    }
    dbr_buf_finish(&text);
    dbr_buf_finish(&old);
}
