#include "api/recover/guard.h"

#include <stdio.h>

#include "base/detail.h"
#include "cluster/recovery/census.h"
#include "cluster/recovery/guard.h"
#include "multi/multiaddr.h"

#define P2P        "/p2p/"
#define PING_MS    2000
#define PINGS_OPEN 16
#define CONNECT_MS 3000
#define SURVEY_MS  6000

static int cannot_ask(int err, debros_detail *detail)
{
    return dbr_detail_set(detail, err, "the other members cannot be asked: %s",
                          debros_strerror(err));
}

/* Destroy the client also after an error. */
static int start_client(debros_node **out, debros_config *config, debros_detail *detail)
{
    debros_req req = {0};
    config->client = true;
    int err = debros_node_create(out, config, detail);
    if (err != 0) {
        return err;
    }
    err = debros_start(*out, &req, NULL);
    err = err != 0 ? err : debros_wait(*out, &req);
    debros_release(*out, &req);
    return err == 0 ? 0 : cannot_ask(err, detail);
}

/* Takes some of the lines. A client would try the addresses of one peer id in turn, and a
 * silent one would use up the time. So it dials them without the id. */
static int ping_some(debros_node *client, const char **lines, debros_detail *detail)
{
    char addrs[PINGS_OPEN][DBR_MULTIADDR_TEXT_SIZE];
    const char *ids[PINGS_OPEN];
    debros_net pings[PINGS_OPEN];
    size_t n = 0;
    int err = 0;
    while (err == 0 && n < PINGS_OPEN && **lines != '\0') {
        size_t len = strcspn(*lines, "\n");
        (void)snprintf(addrs[n], sizeof(addrs[n]), "%.*s", (int)len, *lines);
        *lines += len + ((*lines)[len] != '\0');
        pings[n] = (debros_net){.base.timeout = PING_MS, .target = addrs[n]};
        char *id = strstr(addrs[n], P2P);
        if (addrs[n][0] == '/') {
            ids[n] = id != NULL ? id + strlen(P2P) : "";
            *(id != NULL ? id : strchr(addrs[n], '\0')) = '\0';
            err = debros_ping(client, &pings[n], NULL);
            err = err == 0 ? 0 : cannot_ask(err, detail);
            n += err == 0;
        }
    }
    for (size_t i = 0; i < n; i++) {
        int status = debros_wait(client, &pings[i].base);
        /* The handshake is enough: a second connection may replace that of the ping. */
        const char *peer = pings[i].text;
        bool is_unknown = status == DEBROS_ENOMEM || (status == 0 && peer == NULL);
        if (is_unknown && err == 0) {
            err = cannot_ask(DEBROS_ENOMEM, detail);
        } else if (peer != NULL && strstr(peer, ids[i]) != NULL) {
            err = dbr_detail_set(detail, DEBROS_ECONFLICT,
                                 "the member at %s" P2P
                                 "%s answers, and may have more writes: "
                                 "`debros cluster doctor` says what to do. --lose-data "
                                 "recovers anyway, without the data of that member",
                                 addrs[i], peer);
        }
        debros_release(client, &pings[i].base);
    }
    return err;
}

/* A member that runs would also go on in the old cluster. So none may answer. */
static int guard_cluster(const char *addresses, debros_detail *detail)
{
    debros_config config;
    debros_node *client = NULL;
    debros_config_default(&config);
    int err = addresses[0] != '\0' ? start_client(&client, &config, detail) : 0;
    while (err == 0 && addresses[0] != '\0') {
        err = ping_some(client, &addresses, detail);
    }
    debros_node_destroy(client);
    return err;
}

static int judge(const debros_survey *survey, const struct dbr_recover_config *c,
                 const debros_recovery *recovery, debros_detail *why)
{
    struct dbr_peer_id self;
    char id[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_from_key(&self, c->node_key);
    const debros_survey_group *group = dbr_census_group(survey, recovery->group);
    const struct dbr_successor_source source = {.group = recovery->group,
                                                .member = dbr_peer_id_text(&self, id),
                                                .is_empty = recovery->index == 0,
                                                .replica = recovery->replica,
                                                .term = recovery->term,
                                                .index = recovery->index};
    /* Only the member can ask such a group whether it has ever opened. */
    bool may_be_unborn =
        group != NULL && dbr_census_is(group->state, "away") && group->n_namespaces == 0;
    return may_be_unborn ? 0 : dbr_successor_guard(survey, &source, why);
}

/* This only tells the operator early: the member decides (recovery/recovery_requests.h).
 * So it is no error if the folder has no admin key, or if nobody answers. */
static int guard_group(const struct dbr_recover_config *c,
                       const debros_recovery *recovery, debros_detail *detail)
{
    char key[4096];
    const char *folder = c->store.fs->root;
    debros_config config;
    debros_cluster req = {.base.timeout = SURVEY_MS};
    debros_detail why = {0};
    debros_node *client = NULL;
    bool is_refused = false;
    (void)snprintf(key, sizeof(key), "%s/operator.key", folder);
    debros_config_default(&config);
    config.identity_path = key;
    config.bootstrap = &folder;
    config.n_bootstrap = 1;
    config.connect_timeout = CONNECT_MS;
    if (c->operator_key != NULL && start_client(&client, &config, &why) == 0 &&
        debros_cluster_survey(client, &req, NULL) == 0) {
        is_refused = debros_wait(client, &req.base) == 0 &&
                     judge(req.survey, c, recovery, &why) == DEBROS_ECONFLICT;
        debros_release(client, &req.base);
    }
    debros_node_destroy(client);
    return is_refused ? dbr_detail_set(detail, DEBROS_ECONFLICT, "%s", why.text) : 0;
}

int dbr_recover_guard(const struct dbr_recover_config *config,
                      const debros_recovery *recovery, const char *addresses,
                      debros_detail *detail)
{
    return recovery->group == 0 ? guard_cluster(addresses, detail)
                                : guard_group(config, recovery, detail);
}
