#include "runtime/config.h"

#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "cluster/invite.h"
#include "cluster/members/members.h"
#include "cluster/members/http_url.h"
#include "core/core.h"
#include "files/user_file.h"
#include "os/process.h"
#include "transfer/message.h"
#include "tls/tls.h"

_Static_assert(DBR_CONFIG_MAX_ADVERTISE == DBR_MEMBER_ADDRS, "a member's row has all");
_Static_assert(DBR_CONFIG_MAX_CHUNK == DBR_TRANSFER_CHUNK, "a message has one chunk");

/* Larger than any header's struct, so that a wrong size does not cause a long read. */
#define MAX_SIZE 65536u

#define HOST_NAME_SIZE 257

size_t dbr_config_memory(const debros_config *config)
{
    if (config->max_memory != 0) {
        return config->max_memory < SIZE_MAX ? (size_t)config->max_memory : SIZE_MAX;
    }
    size_t quarter = (size_t)(dbr_host_memory() / 4);
    if (quarter == 0) {
        return 0;
    }
    return quarter > DBR_CONFIG_MIN_MEMORY ? quarter : DBR_CONFIG_MIN_MEMORY;
}

char *dbr_config_path(struct dbr_arena *arena, const char *folder, const char *name)
{
    size_t size = strlen(folder) + strlen(name) + 2;
    char *path = dbr_arena_alloc(arena, size);
    if (path != NULL) {
        snprintf(path, size, "%s/%s", folder, name);
    }
    return path;
}

static int check_water_marks(const debros_config *c, debros_detail *detail)
{
    if (c->low_water > c->high_water) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "low_water %u is above high_water %u: the node would close "
                              "connections that it has just dialed",
                              c->low_water, c->high_water);
    }
    return 0;
}

/* Checks the settings that only a client, or only a member, can have. */
static int check_kind(const debros_config *c, debros_detail *detail)
{
    if (!c->client && (c->data_dir == NULL || c->data_dir[0] == '\0')) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "data_dir is missing: a node needs a folder for its state");
    }
    if (c->data_dir != NULL && dbr_secret_is_name(c->data_dir)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "data_dir is a secret, not the name of a folder: a join "
                              "token belongs in invite");
    }
    if (c->client && c->invite != NULL && !dbr_invite_is_code(c->invite)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "only a node can have an invite, not a client: a client "
                              "takes an access code (debros ns code)");
    }
    if (c->client && c->n_listen > 0) {
        return dbr_detail_set(detail, DEBROS_EINVAL, "a client does not listen");
    }
    if (c->client && c->n_advertise > 0) {
        return dbr_detail_set(
            detail, DEBROS_EINVAL,
            "a client does not listen, so it cannot advertise addresses");
    }
    if (c->callback_thread && c->inline_callbacks) {
        return dbr_detail_set(
            detail, DEBROS_EINVAL,
            "callback_thread and inline_callbacks cannot be used together");
    }
    return 0;
}

static int check_protocol(const char *id, debros_detail *detail)
{
    if (id == NULL) {
        return 0;
    }
    size_t len = 0;
    while (len <= DBR_CONFIG_MAX_PROTOCOL && id[len] > ' ' && id[len] <= '~') {
        len++;
    }
    if (len < 2 || len > DBR_CONFIG_MAX_PROTOCOL || id[0] != '/' || id[len] != '\0') {
        return dbr_detail_set(
            detail, DEBROS_EINVAL,
            "kad_protocol '%.100s': a protocol id is a / followed by up to %u printable "
            "characters without spaces, such as /debros/kad/1.0.0",
            id, DBR_CONFIG_MAX_PROTOCOL - 1);
    }
    if (dbr_core_speaks(id)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "kad_protocol '%s': the node uses this id for another "
                              "protocol; choose another id",
                              id);
    }
    return 0;
}

static int check_voters(uint32_t voters, debros_detail *detail)
{
    return voters % 2 == 1 ? 0
                           : dbr_detail_set(detail, DEBROS_EINVAL,
                                            "voters %u is not 3, 5 or 7: an even number "
                                            "survives no more losses than the one below",
                                            voters);
}

/* The error does not repeat it, because it can have a password. */
static int check_http_url(const char *url, debros_detail *detail)
{
    const char *fault =
        url != NULL && url[0] != '\0' ? dbr_http_url_fault(dbr_bytes_str(url)) : NULL;
    return fault == NULL
               ? 0
               : dbr_detail_set(detail, DEBROS_EINVAL,
                                "http_url: %s. An example is https://db1.example.org",
                                fault);
}

static int parse_listen(struct dbr_config *out, debros_detail *detail)
{
    bool is_usable = out->c.n_listen == 0 || dbr_tls_has_quic();
    for (size_t i = 0; i < out->c.n_listen; i++) {
        const char *text = out->c.listen[i];
        struct dbr_multiaddr addr;
        struct dbr_peer_id peer;
        debros_detail why = {.text = "it must have the form /ip4/ADDRESS/tcp/PORT or "
                                     "/ip4/ADDRESS/udp/PORT/quic-v1"};
        if (dbr_multiaddr_parse_given(&addr, text, &why) != 0 ||
            dbr_multiaddr_peer(&addr, &peer) ||
            !dbr_multiaddr_endpoint(&addr, &out->listen[i])) {
            return dbr_detail_set(detail, DEBROS_EINVAL, "listen address '%s': %s", text,
                                  why.text);
        }
        is_usable = is_usable || !out->listen[i].is_quic;
    }
    return is_usable
               ? 0
               : dbr_detail_set(detail, DEBROS_EINVAL,
                                "listen address '%s': " DBR_NO_QUIC, out->c.listen[0]);
}

static int parse_bootstrap(struct dbr_config *out, debros_detail *detail)
{
    for (size_t i = 0; i < out->c.n_bootstrap; i++) {
        const char *text = out->c.bootstrap[i];
        struct dbr_peer_id peer;
        debros_detail why = {.text = "it must have the form /ip4/ADDRESS/tcp/PORT/p2p/ID "
                                     "or /dns4/NAME/tcp/PORT/p2p/ID"};
        if (dbr_multiaddr_parse_given(&out->bootstrap[i], text, &why) != 0 ||
            !dbr_multiaddr_peer(&out->bootstrap[i], &peer) ||
            !dbr_multiaddr_is_dialable(&out->bootstrap[i])) {
            out->is_folder[i] = out->c.client && dbr_user_file_is_folder(text);
            if (out->is_folder[i]) {
                continue;
            }
            return dbr_detail_set(detail, DEBROS_EINVAL, "bootstrap address '%s': %s",
                                  text, why.text);
        }
    }
    return 0;
}

/* Returns why nobody could connect to the address; NULL: it is valid. */
static const char *advertise_fault(const struct dbr_multiaddr *addr)
{
    struct dbr_peer_id peer;
    struct dbr_endpoint endpoint;
    struct dbr_name name;
    bool by_number = dbr_multiaddr_endpoint(addr, &endpoint);
    if (!by_number && !dbr_multiaddr_name(addr, &name)) {
        return "it must have the form /ip4/ADDRESS/tcp/PORT or /dns4/NAME/tcp/PORT";
    }
    if (dbr_multiaddr_peer(addr, &peer)) {
        return "remove /p2p/ID: the node adds its own id";
    }
    if ((by_number ? endpoint.port : name.port) == 0) {
        return "other nodes cannot dial port 0; use the port that leads to the node";
    }
    if (by_number && dbr_endpoint_is_wildcard(&endpoint)) {
        return "other nodes cannot dial a wildcard; use an address that leads to the "
               "node";
    }
    return NULL;
}

static int parse_advertise(struct dbr_config *out, debros_detail *detail)
{
    for (size_t i = 0; i < out->c.n_advertise; i++) {
        const char *text = out->c.advertise[i];
        struct dbr_multiaddr *addr = &out->advertise[i];
        debros_detail why = {.text = ""};
        const char *fault = dbr_multiaddr_parse_given(addr, text, &why) != 0
                                ? why.text
                                : advertise_fault(addr);
        if (fault != NULL) {
            return dbr_detail_set(detail, DEBROS_EINVAL, "advertise address '%s': %s",
                                  text, fault);
        }
    }
    return 0;
}

/* A name that is not valid, such as "(none)", leaves the member without one. */
static bool name_by_host(struct dbr_config *out)
{
    char host[HOST_NAME_SIZE] = "";
    if (out->c.node_name == NULL || out->c.node_name[0] == '\0') {
        dbr_host_name(host, sizeof(host));
        host[DBR_MEMBER_NAME_SIZE - 1] = '\0';
        out->c.node_name = dbr_arena_strdup(&out->arena, host);
    }
    return out->c.node_name != NULL;
}

/* NULL: it is not known. */
static const char *absolute(struct dbr_arena *arena, const char *path)
{
    char full[DBR_USER_PATH_MAX];
    return dbr_user_file_absolute(full, path) == 0 ? dbr_arena_strdup(arena, full) : NULL;
}

static bool copy_all(struct dbr_config *out)
{
    debros_config *c = &out->c;
    if (!dbr_settings_copy(c, &out->arena) || !name_by_host(out)) {
        return false;
    }
    out->identity_path = c->identity_path;
    if (out->identity_path == NULL && c->data_dir != NULL) {
        out->identity_path = dbr_config_path(&out->arena, c->data_dir, "identity.key");
    }
    if (c->backup_dir == NULL && c->data_dir != NULL) {
        c->backup_dir = dbr_config_path(&out->arena, c->data_dir, "backups");
    }
    if (c->data_dir != NULL && c->backup_dir != NULL) {
        out->whole_folder = absolute(&out->arena, c->data_dir);
        out->whole_backups = absolute(&out->arena, c->backup_dir);
    }
    return c->data_dir == NULL || (out->identity_path != NULL && c->backup_dir != NULL);
}

/* Fields that the caller's header did not have keep their defaults. Fields that only the
 * caller's header has must be zero. */
static int take_known(debros_config *out, const debros_config *from,
                      debros_detail *detail)
{
    size_t size = from->size;
    if (size < DBR_CONFIG_FIRST_SIZE || size > MAX_SIZE) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "config.size is %zu: call debros_config_default() first",
                              size);
    }
    for (size_t i = sizeof(*out); i < size; i++) {
        if (((const unsigned char *)from)[i] != 0) {
            return dbr_detail_set(
                detail, DEBROS_EINVAL,
                "the configuration has a setting that libdebros %s does "
                "not know: the program was compiled for a newer one",
                DEBROS_VERSION);
        }
    }
    dbr_settings_default(out);
    memcpy(out, from, size < sizeof(*out) ? size : sizeof(*out));
    out->size = sizeof(*out);
    return 0;
}

int dbr_config_init(struct dbr_config *out, const debros_config *from,
                    debros_detail *detail)
{
    memset(out, 0, sizeof(*out));
    const debros_config *c = &out->c;
    int err = take_known(&out->c, from, detail);
    if (err == 0) {
        err = dbr_settings_check(c, detail);
    }
    if (err == 0) {
        err = check_water_marks(c, detail);
    }
    if (err == 0) {
        err = check_kind(c, detail);
    }
    if (err == 0) {
        err = check_voters(c->voters, detail);
    }
    if (err == 0) {
        err = check_protocol(c->kad_protocol, detail);
    }
    if (err == 0) {
        err = check_http_url(c->http_url, detail);
    }
    if (err == 0) {
        err = dbr_name_check("node_name", c->node_name, detail);
    }
    if (err == 0) {
        err = dbr_name_check("zone", c->zone, detail);
    }
    if (err != 0) {
        return err;
    }
    dbr_arena_init(&out->arena, 0);
    if (!copy_all(out)) {
        err = dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    if (err == 0) {
        err = parse_listen(out, detail);
    }
    if (err == 0) {
        err = parse_bootstrap(out, detail);
    }
    if (err == 0) {
        err = parse_advertise(out, detail);
    }
    if (err != 0) {
        dbr_config_finish(out);
    }
    return err;
}

void dbr_config_finish(struct dbr_config *config)
{
    dbr_arena_finish(&config->arena);
}
