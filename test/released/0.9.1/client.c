/* An admin of groups and partitions, as it was written for libdebros 0.9.1: compiled with
 * that version's debros.h, it runs on today's library. Its arguments are a key file and
 * an address. It prints what it finds. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "debros.h"

/* Waits for a call that has returned `err`. */
static int finish(debros_node *node, debros_req *req, int err)
{
    err = err == 0 ? debros_wait(node, req) : err;
    if (err != 0) {
        fprintf(stderr, "%s: %s\n", debros_err_name(err),
                req->detail != NULL ? req->detail : "");
    }
    return err;
}

static int list_groups(debros_node *node)
{
    debros_ns req = {0};
    int err = finish(node, &req.base, debros_group_list(node, &req, NULL));
    for (size_t i = 1; err == 0 && i < req.info->n_groups; i++) {
        const debros_group *group = &req.info->groups[i];
        printf("group %" PRIu64 " is %s:", group->id, group->state);
        for (size_t k = 0; k < group->n_replicas; k++) {
            printf(" %" PRIu64, group->replicas[k].number);
        }
        printf("\n");
    }
    debros_release(node, &req.base);
    return err;
}

static int show_partitions(debros_node *node)
{
    debros_ns req = {.ns = "sessions"};
    int err = finish(node, &req.base, debros_ns_show(node, &req, NULL));
    printf("partitions:");
    for (size_t i = 0; err == 0 && i < req.info->n_partitions; i++) {
        printf(" %" PRIu64, req.info->partition_groups[i]);
    }
    printf("\n");
    debros_release(node, &req.base);
    return err;
}

static int show_key(debros_node *node, const char *key)
{
    debros_kv req = {.ns = "sessions", .key = {(const uint8_t *)key, strlen(key)}};
    int err = finish(node, &req.base, debros_kv_get(node, &req, NULL));
    if (err == 0) {
        debros_bytes value = req.pairs[0].value;
        printf("%.*s\n", (int)value.len, (const char *)value.data);
    }
    debros_release(node, &req.base);
    return err;
}

static int add_with_the_lease(debros_node *node)
{
    debros_tx tx = 0;
    debros_statement add = {.sql = "UPDATE counter SET n = n + 1 RETURNING n"};
    debros_sql begin = {.ns = "bank"};
    debros_sql run = {.statements = &add, .n_statements = 1};
    debros_sql commit = {0};
    int err = finish(node, &begin.base,
                     debros_tx_begin(node, &tx, DEBROS_TX_IMMEDIATE, &begin, NULL));
    if (err == 0) {
        err = finish(node, &run.base, debros_tx_run(node, tx, 0, &run, NULL));
    }
    if (err == 0) {
        err = finish(node, &commit.base, debros_tx_commit(node, tx, &commit, NULL));
    }
    if (err == 0) {
        printf("committed %" PRId64 "\n", run.results[0].cells[0].as.integer);
    }
    debros_release(node, &begin.base);
    debros_release(node, &run.base);
    debros_release(node, &commit.base);
    return err;
}

int main(int argc, char **argv)
{
    debros_config config;
    debros_detail detail = {""};
    debros_node *node = NULL;
    debros_req start = {0};
    debros_config_default(&config);
    const char *address = argc > 2 ? argv[2] : "";
    config.client = true;
    config.identity_path = argc > 1 ? argv[1] : "";
    config.bootstrap = &address;
    config.n_bootstrap = 1;
    if (debros_node_create(&node, &config, &detail) != 0) {
        fprintf(stderr, "create: %s\n", detail.text);
        return 1;
    }
    int err = finish(node, &start, debros_start(node, &start, NULL));
    err = err == 0 ? list_groups(node) : err;
    err = err == 0 ? show_partitions(node) : err;
    err = err == 0 ? show_key(node, "users/7/name") : err;
    err = err == 0 ? add_with_the_lease(node) : err;
    debros_node_destroy(node);
    return err == 0 ? 0 : 1;
}
