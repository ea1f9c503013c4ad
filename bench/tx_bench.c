/* Interactive transactions: clients move money between 1,000 rows, with two reads and two
 * updates. With the lease, without it, and on a file of SQLite on the same disk, with
 * BEGIN IMMEDIATE, WAL and synchronous=FULL. In the last row each client thinks for 5 ms
 * after each statement. At last one holder runs many statements beside writes of keys.
 *
 *   tx_bench [--nodes N] [--seconds S] */
#include <sqlite3.h>
#include <stdatomic.h>

#include "load.h"

#define MAX_CLIENTS 64
#define ROWS        1000

#define CREATE "CREATE TABLE account(id INTEGER PRIMARY KEY, balance)"
#define FILL                                                                             \
    "WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT 1000) INSERT INTO "      \
    "account SELECT i, 100 FROM n"
#define GET  "SELECT balance FROM account WHERE id = ?2"
#define TAKE "UPDATE account SET balance = ?1 - 1 WHERE id = ?2"
#define GIVE "UPDATE account SET balance = ?1 + 1 WHERE id = ?2"

static debros_node *client;
static unsigned tx_flags;
static long think_ns;
static double end_s;
static atomic_uint commits;
static atomic_uint conflicts;

static void think(void)
{
    if (think_ns > 0) {
        nanosleep(&(struct timespec){.tv_nsec = think_ns}, NULL);
    }
}

static void draw_rows(int *from, int *to, unsigned *seed)
{
    *from = rand_r(seed) % ROWS;
    *to = (*from + 1 + rand_r(seed) % (ROWS - 1)) % ROWS;
}

/* ---- The cluster ------------------------------------------------------------------- */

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
    think();
    return ok;
}

static bool transfer(int64_t from, int64_t to)
{
    debros_sql req = {0};
    debros_tx tx;
    int64_t a = 0;
    int64_t b = 0;
    finish(debros_tx_begin(client, &tx, tx_flags, &req, NULL), &req, NULL);
    bool ok = step(tx, GET, from, &a) && step(tx, GET, to, &b) &&
              step(tx, TAKE, from, &a) && step(tx, GIVE, to, &b);
    return finish((ok ? debros_tx_commit : debros_tx_rollback)(client, tx, &req, NULL),
                  &req, NULL) &&
           ok;
}

static void *work(void *data)
{
    unsigned seed = (unsigned)(uintptr_t)data;
    while (now_s() < end_s) {
        int from;
        int to;
        draw_rows(&from, &to, &seed);
        atomic_fetch_add(transfer(from, to) ? &commits : &conflicts, 1);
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

/* ---- SQLite ------------------------------------------------------------------------ */

static void sqlite_run(sqlite3 *db, const char *sql)
{
    dbr_assert(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK);
}

static sqlite3 *sqlite_open(void)
{
    char path[sizeof(folder) + 16];
    sqlite3 *db = NULL;
    (void)snprintf(path, sizeof(path), "%s/peer.db", folder);
    dbr_assert(sqlite3_open(path, &db) == SQLITE_OK);
    sqlite3_busy_timeout(db, 60000);
    sqlite_run(db, "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
    return db;
}

static int64_t sqlite_step(sqlite3_stmt *stmt, int row, int64_t balance)
{
    sqlite3_bind_int64(stmt, 1, balance);
    sqlite3_bind_int(stmt, 2, row);
    balance = sqlite3_step(stmt) == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : 0;
    dbr_assert(sqlite3_reset(stmt) == SQLITE_OK);
    think();
    return balance;
}

static void *sqlite_work(void *data)
{
    static const char *const texts[] = {GET, TAKE, GIVE};
    unsigned seed = (unsigned)(uintptr_t)data;
    sqlite3 *db = sqlite_open();
    sqlite3_stmt *stmts[DBR_COUNT(texts)];
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        dbr_assert(sqlite3_prepare_v2(db, texts[i], -1, &stmts[i], NULL) == SQLITE_OK);
    }
    while (now_s() < end_s) {
        int from;
        int to;
        draw_rows(&from, &to, &seed);
        sqlite_run(db, "BEGIN IMMEDIATE");
        int64_t a = sqlite_step(stmts[0], from, 0);
        int64_t b = sqlite_step(stmts[0], to, 0);
        sqlite_step(stmts[1], from, a);
        sqlite_step(stmts[2], to, b);
        sqlite_run(db, "COMMIT");
        /* Those who sleep in the busy handler at the end are not the writer's fault. */
        atomic_fetch_add(&commits, now_s() < end_s);
    }
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        sqlite3_finalize(stmts[i]);
    }
    sqlite3_close(db);
    return NULL;
}

/* ---- The table --------------------------------------------------------------------- */

/* Commits a second. */
static double measure(void *(*run)(void *), int n_clients, unsigned flags)
{
    pthread_t threads[MAX_CLIENTS];
    double begin = now_s();
    end_s = begin + seconds;
    commits = conflicts = 0;
    tx_flags = flags;
    for (int i = 0; i < n_clients; i++) {
        void *seed = (void *)(uintptr_t)(i + 1);
        dbr_assert(pthread_create(&threads[i], NULL, run, seed) == 0);
    }
    for (int i = 0; i < n_clients; i++) {
        pthread_join(threads[i], NULL);
    }
    double took = run == work ? now_s() - begin : seconds;
    dbr_assert(run_sql("SELECT sum(balance) FROM account") == 100 * ROWS);
    return commits / took;
}

static void print_row(int n_clients, int think_ms)
{
    think_ns = think_ms * 1000000L;
    double leased = measure(work, n_clients, DEBROS_TX_IMMEDIATE);
    unsigned n_leased_conflicts = conflicts;
    double optimistic = measure(work, n_clients, 0);
    double percent = 100.0 * conflicts / (commits + conflicts);
    double sqlite = measure(sqlite_work, n_clients, 0);
    printf("%7d %5d ms %8.0f %9u %11.0f %7.1f %% %8.0f %14.2f\n", n_clients, think_ms,
           leased, n_leased_conflicts, optimistic, percent, sqlite, leased / sqlite);
}

/* ---- Keys beside a holder ---------------------------------------------------------- */

#define LONG_CALLS 10000

static atomic_bool puts_keys;
static double slowest_put_s;

static void *put_keys(void *unused)
{
    while (puts_keys) {
        debros_kv req = {.key = {(const uint8_t *)"k", 1}};
        double begin = now_s();
        dbr_assert(debros_kv_put(client, &req, NULL) == 0);
        dbr_assert(debros_wait(client, &req.base) == 0);
        debros_release(client, &req.base);
        double took = now_s() - begin;
        slowest_put_s = took > slowest_put_s ? took : slowest_put_s;
        commits++;
    }
    return unused;
}

static void print_long_holder(bool with_keys)
{
    debros_sql req = {0};
    debros_tx tx = 0;
    pthread_t thread;
    int64_t balance = 0;
    double begin = now_s();
    think_ns = commits = 0;
    puts_keys = with_keys;
    dbr_assert(pthread_create(&thread, NULL, put_keys, NULL) == 0);
    finish(debros_tx_begin(client, &tx, DEBROS_TX_IMMEDIATE, &req, NULL), &req, NULL);
    for (int i = 0; i < LONG_CALLS; i++) {
        dbr_assert(step(tx, GIVE, i % ROWS, &balance));
    }
    dbr_assert(finish(debros_tx_commit(client, tx, &req, NULL), &req, NULL));
    puts_keys = false;
    pthread_join(thread, NULL);
    printf("a holder with %d calls: %.2f s beside %u puts; the slowest took %.0f ms\n",
           LONG_CALLS, now_s() - begin, (unsigned)commits, 1000 * slowest_put_s);
}

int main(int argc, char **argv)
{
    (void)load_arguments(argc, argv, "tx_bench");
    dbr_assert(mkdtemp(folder) != NULL);
    start_cluster();
    client = open_client(1);
    run_sql(CREATE);
    run_sql(FILL);
    sqlite3 *db = sqlite_open();
    sqlite_run(db, CREATE ";" FILL);
    printf(
        "commits a second\nclients    pause    lease conflicts  optimistic conflicts   "
        "SQLite lease / SQLite\n");
    print_row(1, 0);
    print_row(8, 0);
    print_row(MAX_CLIENTS, 0);
    print_row(8, 5);
    print_long_holder(false);
    print_long_holder(true);
    sqlite3_close(db);
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
