/* Results of many rows and writes of some size, from a light client over its encrypted
 * connection with a node in a process of its own: milliseconds of each, one at a time.
 * bench/compare-sql sets PostgreSQL beside them. */
#include "cluster.h"
#include "rows_work.h"

static int64_t sum; /* each value is looked at */

static void look(const debros_result *rows)
{
    for (size_t i = 0; i < rows->n_rows * rows->n_columns; i++) {
        const debros_value *cell = &rows->cells[i];
        sum += cell->type == DEBROS_INTEGER ? cell->as.integer
                                            : (int64_t)cell->as.bytes.len;
    }
}

static void check(debros_node *client, int err, const debros_req *req, const char *what)
{
    (void)client;
    if (err != 0) {
        fprintf(stderr, "rows_bench: %s: %s (%s)\n", what, debros_strerror(err),
                req->detail == NULL ? "" : req->detail);
        exit(1);
    }
}

static void exec(debros_node *client, const debros_statement *statement)
{
    debros_sql req = {.statements = statement, .n_statements = 1};
    check(client, debros_sql_exec_now(client, &req), &req.base, statement->sql);
    debros_release(client, &req.base);
}

static void burst(debros_node *client, const debros_statement *statement)
{
    debros_sql reqs[BURST];
    for (size_t i = 0; i < BURST; i++) {
        reqs[i] = (debros_sql){.statements = statement, .n_statements = 1};
        check(client, debros_sql_exec(client, &reqs[i], NULL), &reqs[i].base, "burst");
    }
    for (size_t i = 0; i < BURST; i++) {
        check(client, debros_wait(client, &reqs[i].base), &reqs[i].base, "burst");
        debros_release(client, &reqs[i].base);
    }
}

static void many(debros_node *client, const char *sql, size_t len)
{
    debros_value values[MANY];
    debros_statement statements[MANY];
    for (size_t i = 0; i < MANY; i++) {
        values[i] =
            (debros_value){DEBROS_BLOB, .as.bytes = {(const uint8_t *)work_value(), len}};
        statements[i] = (debros_statement){sql, &values[i], 1};
    }
    debros_sql req = {.statements = statements, .n_statements = MANY};
    check(client, debros_sql_exec_now(client, &req), &req.base, sql);
    debros_release(client, &req.base);
}

static size_t stream(debros_node *client, const debros_statement *statement)
{
    debros_stream req = {.statement = statement};
    const debros_event *event;
    size_t n = 0;
    must(debros_sql_stream(client, &req, NULL), client, &req.base, statement->sql);
    while (debros_next(client, req.feed, &event, -1) == 0) {
        if (event->type == DEBROS_EVENT_ROWS) {
            look(event->rows);
            n += event->rows->n_rows;
        }
    }
    debros_release(client, &req.base);
    return n;
}

static size_t run(void *data, size_t work)
{
    const debros_value value = {
        .type = DEBROS_BLOB,
        .as.bytes = {(const uint8_t *)work_value(), works[work].len}};
    const debros_statement write = {"INSERT INTO w(v) VALUES (?)", &value, 1};
    debros_node *client = data;
    const debros_statement statement = {.sql = works[work].sql};
    if (works[work].is_many) {
        many(client, write.sql, works[work].len);
        return 0;
    }
    if (works[work].sql == NULL) {
        (works[work].is_burst ? burst : exec)(client, &write);
        return 0;
    }
    if (works[work].rows > 10000) {
        return stream(client, &statement);
    }
    debros_sql req = {.statements = &statement, .n_statements = 1};
    check(client, debros_sql_query_now(client, &req), &req.base, statement.sql);
    look(&req.results[0]);
    size_t n = req.results[0].n_rows;
    debros_release(client, &req.base);
    return n;
}

int main(void)
{
    static const debros_statement setup[] = {
        {.sql = "CREATE TABLE w(id INTEGER PRIMARY KEY, v BLOB)"},
        {.sql = "CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT, n INTEGER)"},
        {.sql = "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE "
                "i < 1000000) INSERT INTO t SELECT i, 'the name of row ' || i, i * 7 "
                "FROM c"},
        {.sql = "CREATE TABLE wide(id INTEGER PRIMARY KEY, name TEXT, n INTEGER)"},
        {.sql = "INSERT INTO wide SELECT id, hex(randomblob(128)), n FROM t WHERE id <= "
                "10000"}};
    dbr_assert(mkdtemp(folder) != NULL);
    start_cluster();
    debros_node *client = open_client(1);
    for (size_t i = 0; i < sizeof(setup) / sizeof(setup[0]); i++) {
        exec(client, &setup[i]);
    }
    work_all(run, client);
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder) + (sum == 0);
}
