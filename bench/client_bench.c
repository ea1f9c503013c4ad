/* What an application sees: nodes in processes of their own on loopback, and a light
 * client in this one, which reaches them over one encrypted stream with many requests in
 * flight, and takes its callbacks in line. Writes are one-row INSERTs of 256 bytes with
 * parameters, durable and applied when they are acknowledged; reads are SELECTs by key.
 *
 *   client_bench [--nodes N] [--flight F] [--seconds S] [--json]
 *
 * Without --flight: with 1, 64 and 256. Beside each figure stands its limit, measured in
 * the same run: a round trip over loopback, and for a write an fdatasync of 256 bytes.
 * --json prints one line for each figure, for bench/compare. The variable VALUE_SIZE
 * sets another size, and WORKS=write,read-none selects works. */
#include "load.h"

#define ROWS       10000
#define VALUE_MAX  65536

/* ---- The client ------------------------------------------------------------------ */

static void exec(debros_node *client, const char *text)
{
    debros_statement statement = {.sql = text};
    debros_sql sql = {.statements = &statement, .n_statements = 1};
    must(debros_sql_exec(client, &sql, NULL), client, &sql.base, text);
    debros_release(client, &sql.base);
}

struct work {
    const char *name;
    const char *sql;
    bool is_write;
    enum debros_level level;
};

struct slot {
    debros_sql sql; /* first: the callback finds its slot */
    debros_statement statement;
    debros_value params[2];
};

static struct slot slots[MAX_FLIGHT];
static char value[VALUE_MAX];
static size_t value_size = 256;
static int64_t next_key;
static const struct work *work; /* of the present run */

static void answered(debros_sql *req, int status)
{
    struct slot *slot = (struct slot *)req;
    load_answered((int)(slot - slots), status, slot->statement.sql, &req->base);
}

static void submit(int number)
{
    struct slot *slot = &slots[number];
    int64_t key = work->is_write ? ++next_key : (int64_t)(draw() % ROWS) + 1;
    slot->params[0] = (debros_value){.type = DEBROS_INTEGER, .as.integer = key};
    slot->params[1] = (debros_value){.type = DEBROS_TEXT,
                                     .as.bytes = {(const uint8_t *)value, value_size}};
    slot->statement = (debros_statement){
        .sql = work->sql, .params = slot->params, .n_params = work->is_write ? 2 : 1};
    slot->sql = (debros_sql){
        .statements = &slot->statement, .n_statements = 1, .level = work->level};
    int err = work->is_write ? debros_sql_exec(load.client, &slot->sql, answered)
                             : debros_sql_query(load.client, &slot->sql, answered);
    dbr_assert(err == 0);
}

/* ---- Report ---------------------------------------------------------------------- */

static const struct work works[] = {
    {"write", "INSERT INTO kv(k, v) VALUES(?, ?)", true, DEBROS_LINEARIZABLE},
    {"read-none", "SELECT v FROM kv WHERE k = ?", false, DEBROS_NONE},
    {"read-weak", "SELECT v FROM kv WHERE k = ?", false, DEBROS_WEAK},
    {"read-linearizable", "SELECT v FROM kv WHERE k = ?", false, DEBROS_LINEARIZABLE},
};

static void bench(debros_node *client, int flight, double sync_us, double trip_us)
{
    for (size_t i = 0; i < sizeof(works) / sizeof(works[0]); i++) {
        work = &works[i];
        if (!is_selected(work->name)) {
            continue;
        }
        (void)load_run(client, submit, flight, 0.2);
        struct figures f = load_run(client, submit, flight, seconds);
        /* A write on three nodes: the leader's flush runs beside the followers'. */
        double limit = trip_us + (work->is_write ? sync_us : 0) +
                       (work->is_write && n_nodes > 1 ? trip_us : 0);
        print_figures(work->name, flight, &f, limit);
    }
}

int main(int argc, char **argv)
{
    int flight = load_arguments(argc, argv, "client_bench");
    const char *size = getenv("VALUE_SIZE");
    value_size = size == NULL ? value_size : strtoul(size, NULL, 10);
    dbr_assert(value_size <= VALUE_MAX);
    memset(value, 'v', sizeof(value));
    dbr_assert(mkdtemp(folder) != NULL);
    double sync_us = as_json ? 0 : 1e6 / fdatasyncs(folder, 0.5);
    double trip_us = as_json ? 0 : round_trip_us();
    if (!as_json) {
        printf("fdatasync of 256 B %.0f us, loopback round trip of 256 B %.0f us\n",
               sync_us, trip_us);
    }
    fflush(stdout);
    start_cluster();
    debros_node *client = open_client(1);
    exec(client, "CREATE TABLE kv(k INTEGER PRIMARY KEY, v TEXT)");
    /* Rows to read, and a cluster that has found its places. */
    work = &works[0];
    do {
        (void)load_run(client, submit, 64, 0.5);
    } while (next_key < ROWS);
    static const int flights[] = {1, 64, 256};
    for (size_t i = 0; i < sizeof(flights) / sizeof(flights[0]); i++) {
        if (flight == 0 || i == 0) {
            bench(client, flight == 0 ? flights[i] : flight, sync_us, trip_us);
        }
    }
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
