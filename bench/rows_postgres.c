/* The work of rows_bench.c against a PostgreSQL server: rows_postgres CONNINFO. Built by
 * bench/compare-sql. */
#include <libpq-fe.h>
#include <string.h>

#include "rows_work.h"

#define INSERT "INSERT INTO w(v) VALUES ($1)"

static long long sum;
static PGconn *writers[BURST]; /* only commits of several connections share a flush */

static PGresult *done(PGconn *conn, PGresult *result)
{
    ExecStatusType status = PQresultStatus(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK &&
        status != PGRES_PIPELINE_SYNC) {
        fprintf(stderr, "rows_postgres: %s\n", PQerrorMessage(conn));
        exit(1);
    }
    return result;
}

/* A pipeline is one round trip, and one transaction up to its sync. */
static void many(PGconn *conn, int len)
{
    static const int formats[] = {1};
    PQenterPipelineMode(conn);
    for (size_t i = 0; i < MANY; i++) {
        const char *const values[] = {work_value()};
        PQsendQueryPrepared(conn, "w", 1, values, &len, formats, 0);
    }
    PQpipelineSync(conn);
    for (size_t i = 0; i < MANY; i++) {
        PQclear(done(conn, PQgetResult(conn)));
        PQclear(PQgetResult(conn)); /* the end of this statement */
    }
    PQclear(done(conn, PQgetResult(conn))); /* the sync */
    PQexitPipelineMode(conn);
}

static size_t run(void *data, size_t work)
{
    const char *const values[] = {work_value()};
    const int lengths[] = {(int)works[work].len};
    static const int formats[] = {1};
    if (works[work].is_many) {
        many(writers[0], lengths[0]);
        return 0;
    }
    if (works[work].is_burst) {
        for (size_t i = 0; i < BURST; i++) {
            PQsendQueryPrepared(writers[i], "w", 1, values, lengths, formats, 0);
        }
        for (size_t i = 0; i < BURST; i++) {
            PQclear(done(writers[i], PQgetResult(writers[i])));
            PQclear(PQgetResult(writers[i])); /* the end */
        }
        return 0;
    }
    char name[8];
    snprintf(name, sizeof(name), "w%zu", work);
    int n_params = works[work].sql == NULL;
    PGresult *result = done(
        data, PQexecPrepared(data, name, n_params, values, lengths, formats, 0));
    size_t n = (size_t)PQntuples(result);
    for (int row = 0; row < (int)n; row++) {
        sum += atoll(PQgetvalue(result, row, 0)) + PQgetlength(result, row, 1) +
               atoll(PQgetvalue(result, row, 2));
    }
    PQclear(result);
    return n;
}

int main(int argc, char **argv)
{
    static const char *const setup[] = {
        "CREATE TABLE w(id serial PRIMARY KEY, v bytea)",
        "CREATE TABLE t(id integer PRIMARY KEY, name text, n integer)",
        "INSERT INTO t SELECT i, 'the name of row ' || i, i * 7 FROM "
        "generate_series(1, 1000000) i",
        "CREATE TABLE wide(id integer PRIMARY KEY, name text, n integer)",
        "INSERT INTO wide SELECT id, repeat(md5(name), 8), n FROM t WHERE id <= 10000",
        "VACUUM ANALYZE"};
    PGconn *conn = PQconnectdb(argc > 1 ? argv[1] : "");
    if (PQstatus(conn) != CONNECTION_OK || !PQsslInUse(conn)) {
        fprintf(stderr, "rows_postgres: %s\n", PQerrorMessage(conn));
        return 1;
    }
    for (size_t i = 0; i < sizeof(setup) / sizeof(setup[0]); i++) {
        PQclear(done(conn, PQexec(conn, setup[i])));
    }
    for (size_t i = 0; i < N_WORKS; i++) {
        char name[8];
        const char *sql = works[i].sql;
        sql = sql == NULL ? INSERT : sql;
        snprintf(name, sizeof(name), "w%zu", i);
        PQclear(done(conn, PQprepare(conn, name, sql, 0, NULL)));
    }
    for (size_t i = 0; i < BURST; i++) {
        writers[i] = PQconnectdb(argc > 1 ? argv[1] : "");
        PQclear(done(writers[i], PQprepare(writers[i], "w", INSERT, 0, NULL)));
    }
    work_all(run, conn);
    for (size_t i = 0; i < BURST; i++) {
        PQfinish(writers[i]);
    }
    PQfinish(conn);
    return sum == 0;
}
