/* A tenant with interactive transactions, as it was written for libdebros 0.7: compiled
 * with that version's debros.h, it runs on today's library. Its arguments are a key file
 * and an address. It prints what each of its transactions has found. */
#include <inttypes.h>
#include <stdio.h>

#include "debros.h"

#define NS    "bank"
#define READ  "SELECT n FROM counter"
#define WRITE "UPDATE counter SET n = n + 1"

/* Waits for a call that has returned `err`. *cell is the first cell of its result. */
static int finish(debros_node *node, debros_sql *req, int err, int64_t *cell)
{
    err = err == 0 ? debros_wait(node, &req->base) : err;
    if (err == 0 && cell != NULL) {
        *cell = req->results[0].cells[0].as.integer;
    }
    if (err != 0 && req->base.detail != NULL) {
        fprintf(stderr, "%s: %s\n", debros_err_name(err), req->base.detail);
    }
    debros_release(node, &req->base);
    return err;
}

static int begin(debros_node *node, debros_tx *tx, unsigned flags)
{
    debros_sql req = {.ns = NS};
    return finish(node, &req, debros_tx_begin(node, tx, flags, &req, NULL), NULL);
}

static int run(debros_node *node, debros_tx tx, const char *sql, int64_t *cell)
{
    debros_statement statement = {.sql = sql};
    debros_sql req = {.statements = &statement, .n_statements = 1};
    return finish(node, &req, debros_tx_run(node, tx, 0, &req, NULL), cell);
}

static int commit(debros_node *node, debros_tx tx)
{
    debros_sql req = {0};
    return finish(node, &req, debros_tx_commit(node, tx, &req, NULL), NULL);
}

static int rollback(debros_node *node, debros_tx tx)
{
    debros_sql req = {0};
    return finish(node, &req, debros_tx_rollback(node, tx, &req, NULL), NULL);
}

/* Adds one to the counter, and keeps the change or not. */
static int add(debros_node *node, bool keeps)
{
    debros_tx tx = 0;
    int64_t n = 0;
    int err = begin(node, &tx, 0);
    err = err == 0 ? run(node, tx, WRITE, NULL) : err;
    err = err == 0 ? run(node, tx, READ, &n) : err;
    err = err == 0 ? (keeps ? commit(node, tx) : rollback(node, tx)) : err;
    printf("%s %" PRId64 "\n", keeps ? "committed" : "rolled back", n);
    return err;
}

/* A transaction that has only read holds no lock. Its write then conflicts. */
static int lose_a_race(debros_node *node)
{
    debros_tx tx = 0;
    int64_t n = 0;
    int err = begin(node, &tx, 0);
    err = err == 0 ? run(node, tx, READ, &n) : err;
    err = err == 0 ? add(node, true) : err;
    if (err != 0) {
        return err;
    }
    err = run(node, tx, WRITE, NULL);
    err = err == 0 ? commit(node, tx) : err;
    printf("after %" PRId64 ": %s\n", n, err == DEBROS_ECONFLICT ? "conflict" : "none");
    return rollback(node, tx);
}

static int read_only(debros_node *node)
{
    debros_tx tx = 0;
    int64_t n = 0;
    int err = begin(node, &tx, DEBROS_TX_READ_ONLY);
    err = err == 0 ? run(node, tx, READ, &n) : err;
    if (err != 0) {
        return err;
    }
    err = run(node, tx, WRITE, NULL);
    printf("read %" PRId64 ", write %s\n", n, err == DEBROS_EACCES ? "refused" : "done");
    return rollback(node, tx);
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
    int err = debros_start(node, &start, NULL);
    err = err == 0 ? debros_wait(node, &start) : err;
    err = err == 0 ? add(node, true) : err;
    err = err == 0 ? add(node, false) : err;
    err = err == 0 ? lose_a_race(node) : err;
    err = err == 0 ? read_only(node) : err;
    debros_node_destroy(node);
    return err == 0 ? 0 : 1;
}
