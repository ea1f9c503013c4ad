/* Interactive transactions: twenty clients move money between 1,000 rows, and think for
 * 5 ms between two calls. Beside it, the same while each client holds the only writer
 * from its first read to COMMIT, as SQLite's BEGIN IMMEDIATE does; a mutex stands for it.
 *
 *   tx_bench [--nodes N] [--seconds S] */
#include <stdatomic.h>

#include "load.h"

#define CLIENTS  20
#define ROWS     1000
#define THINK_NS 5000000

static debros_node *client;
static pthread_mutex_t writer = PTHREAD_MUTEX_INITIALIZER;
static bool holds_writer;
static double end_s;
static atomic_uint commits;
static atomic_uint conflicts;

/* False: a conflict. `number` gets the first cell, if there is one. */
static bool finish(int err, debros_sql *req, int64_t *number)
{
    err = err != 0 ? err : debros_wait(client, &req->base);
    dbr_assert(err == 0 || err == DEBROS_ECONFLICT);
    if (number != NULL && err == 0 && req->results->n_rows > 0) {
        *number = req->results->cells->as.integer;
    }
    debros_release(client, &req->base);
    return err == 0;
}

static bool step(debros_tx tx, const char *sql, int64_t row, int64_t *balance)
{
    debros_value params[] = {{DEBROS_INTEGER, .as.integer = *balance},
                             {DEBROS_INTEGER, .as.integer = row}};
    debros_sql req = {.statements = &(debros_statement){sql, params, 2},
                      .n_statements = 1};
    bool ok = finish(debros_tx_run(client, tx, 0, &req, NULL), &req, balance);
    nanosleep(&(struct timespec){.tv_nsec = THINK_NS}, NULL);
    return ok;
}

static bool transfer(int64_t from, int64_t to)
{
    static const char get[] = "SELECT balance FROM account WHERE id = ?2";
    debros_sql req = {0};
    debros_tx tx;
    int64_t a = 0;
    int64_t b = 0;
    finish(debros_tx_begin(client, &tx, 0, &req, NULL), &req, NULL);
    bool ok = step(tx, get, from, &a) && step(tx, get, to, &b) &&
              step(tx, "UPDATE account SET balance = ?1 - 1 WHERE id = ?2", from, &a) &&
              step(tx, "UPDATE account SET balance = ?1 + 1 WHERE id = ?2", to, &b);
    return finish((ok ? debros_tx_commit : debros_tx_rollback)(client, tx, &req, NULL),
                  &req, NULL) &&
           ok;
}

static void *work(void *data)
{
    unsigned seed = (unsigned)(uintptr_t)data;
    while (now_s() < end_s) {
        int from = rand_r(&seed) % ROWS;
        int to = (from + 1 + rand_r(&seed) % (ROWS - 1)) % ROWS;
        if (holds_writer) {
            pthread_mutex_lock(&writer);
        }
        atomic_fetch_add(transfer(from, to) ? &commits : &conflicts, 1);
        if (holds_writer) {
            pthread_mutex_unlock(&writer);
        }
    }
    return NULL;
}

static int64_t run_sql(const char *sql)
{
    int64_t number = 0;
    debros_sql req = {.statements = &(debros_statement){sql}, .n_statements = 1};
    finish(debros_sql_run(client, &req, NULL), &req, &number);
    return number;
}

static double measure(const char *name)
{
    pthread_t threads[CLIENTS];
    double begin = now_s();
    end_s = begin + seconds;
    commits = conflicts = 0;
    for (uintptr_t i = 0; i < CLIENTS; i++) {
        dbr_assert(pthread_create(&threads[i], NULL, work, (void *)(i + 1)) == 0);
    }
    for (int i = 0; i < CLIENTS; i++) {
        pthread_join(threads[i], NULL);
    }
    double rate = commits / (now_s() - begin);
    dbr_assert(run_sql("SELECT sum(balance) FROM account") == 100 * ROWS);
    printf("%-20s %6.0f commits/s, %4.1f %% conflicts, the sum is right\n", name, rate,
           100.0 * conflicts / (commits + conflicts));
    return rate;
}

int main(int argc, char **argv)
{
    (void)load_arguments(argc, argv, "tx_bench");
    dbr_assert(mkdtemp(folder) != NULL);
    start_cluster();
    client = open_client(1);
    run_sql("CREATE TABLE account(id INTEGER PRIMARY KEY, balance)");
    run_sql("WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT 1000) INSERT "
            "INTO account SELECT i, 100 FROM n");
    double ours = measure("interactive");
    holds_writer = true;
    printf("ratio %.1f\n", ours / measure("holding the writer"));
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
