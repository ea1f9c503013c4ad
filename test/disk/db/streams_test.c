#include "db/db.h"
#include "db/streams/tables.h"
#include "sample.h"
#include "store/internal.h"
#include "streams_fixture.h"

#define SETUP                                                                            \
    "@stream.create s - -\n@consumer s c - - - -\n@stream.append s t a one\n"            \
    "@stream.append s t - two\nCREATE TABLE invoice(n NOT NULL)"
#define MESSAGES "SELECT seq, payload FROM debros_stream_s"
#define INSERT   "INSERT INTO debros_stream_s"
#define MANY(n, payload)                                                                 \
    INSERT "(payload) WITH r(i) AS (SELECT 1 UNION ALL SELECT 1 FROM r LIMIT " n         \
           ") SELECT " payload " FROM r"

/* Returns the reason. */
static int fails(const char *script, int status)
{
    const struct dbr_sql_reply *reply = run(script);
    if (reply->status != status) {
        fail_msg("%s: %d instead of %d: %s", script, reply->status, status,
                 reply->detail);
    }
    return reply->reason;
}

static void tools_see_no_table_of_streams(void **state)
{
    (void)state;
    must(SETUP "\nANALYZE");
    assert_rows("SELECT name FROM sqlite_master WHERE name NOT LIKE 'sqlite_stat%'",
                "invoice");
    assert_rows("SELECT name FROM pragma_table_list WHERE name NOT LIKE 'sqlite%'",
                "invoice");
    assert_rows("SELECT count(*) FROM sqlite_stat1", "0");
    assert_int_equal(ask("@kv.usage")->cells[1].as.integer, 1);
    must("@stream.drop s -");
    assert_int_equal(ask("@stream.list -")->n_columns, 0);
    must("CREATE TABLE debros_ack(a)\nCREATE TABLE debros_stream_s(a)");
}

static void a_table_of_a_user_keeps_its_name(void **state)
{
    (void)state;
    static const char *const names[] = {
        "debros_streams", "debros_consumers", "DEBROS_PENDING", "debros_captures",
        "debros_ack",     "debros_stream_s",  "debros_ids_s"};
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        const char *name = names[i];
        if (strcmp(name, "debros_stream_s") == 0) {
            must("@stream.create other - -");
        }
        must(TEXT("CREATE TABLE %s(a)", name));
        assert_int_equal(fails("@stream.create s - -", DEBROS_EEXISTS),
                         DEBROS_REASON_NAME_IN_USE);
        fails("@stream.drop s -", DEBROS_ENOTFOUND);
        fails("@stream.ack 1-1-1", DEBROS_ECONFLICT);
        is_writer = true;
        must(TEXT("INSERT INTO %s VALUES (1), (2)\nUPDATE %s SET a = a + 1\n"
                  "DELETE FROM %s WHERE a = 2",
                  name, name, name));
        is_writer = false;
        assert_rows(TEXT("SELECT a FROM %s", name), "3");
        assert_rows("SELECT name FROM sqlite_schema", name);
        must(TEXT("DROP TABLE %s", name));
    }
}

static void sql_only_appends_with_the_next_number(void **state)
{
    (void)state;
    static const char *const for_admins[] = {
        "UPDATE debros_stream_s SET payload = payload",
        (INSERT "(id, payload) VALUES ('a', 1) ON CONFLICT DO UPDATE SET payload = 1"),
        "UPDATE debros_consumers SET last = 0",
        "DELETE FROM debros_pending",
        "REPLACE INTO debros_streams VALUES ('s', 0, 0)",
        "DELETE FROM debros_captures"};
    static const char *const for_nobody[] = {
        "DELETE FROM debros_stream_s", "UPDATE debros_stream_s SET rowid = rowid + 5",
        "ALTER TABLE debros_stream_s RENAME TO x", "ALTER TABLE debros_pending ADD x",
        "CREATE TRIGGER x AFTER INSERT ON debros_stream_s BEGIN SELECT 1; END"};
    must(SETUP);
    for (size_t i = 0; i < DBR_COUNT(for_nobody); i++) {
        fails(for_nobody[i], DEBROS_EACCES);
    }
    for (size_t i = 0; i < DBR_COUNT(for_admins); i++) {
        is_writer = false;
        must(for_admins[i]);
        is_writer = true;
        assert_int_equal(fails(for_admins[i], DEBROS_EACCES), DEBROS_REASON_MISSING_ROLE);
    }
    for (int seq = -1; seq <= 4; seq += seq == 2 ? 2 : 1) {
        fails(TEXT("REPLACE INTO debros_stream_s(seq, payload) VALUES (%d, 0)", seq),
              DEBROS_ESQL);
    }
    fails(INSERT "(payload) VALUES (zeroblob(1048577))", DEBROS_ESQL);
    fails(INSERT "(time_ms, payload) VALUES ('soon', 0)", DEBROS_ESQL);
    fails(INSERT "(time_ms, payload) VALUES (1000000000, 0)", DEBROS_ESQL);
    must("REPLACE INTO debros_stream_s(id, payload) VALUES ('a', 'again')");
    must(INSERT "(seq, payload) VALUES (3, 33)");
    assert_rows(MESSAGES, "1|one;2|two;3|33");
}

static void sql_drops_nothing_that_a_stream_needs(void **state)
{
    (void)state;
    static const char *const tables[] = {"streams",  "consumers", "PENDING",
                                         "captures", "ack",       "stream_s"};
    must(SETUP "\n@stream.capture s invoice 1");
    fails("DROP TRIGGER DEBROS_APPEND_S", DEBROS_EACCES);
    fails("DROP INDEX IF EXISTS main.debros_ids_s", DEBROS_EACCES);
    for (size_t i = 0; i < DBR_COUNT(tables); i++) {
        fails(TEXT("DROP TABLE debros_%s", tables[i]), DEBROS_EACCES);
        fails(TEXT("ALTER TABLE debros_%s RENAME TO x", tables[i]), DEBROS_EACCES);
        fails(TEXT("ALTER TABLE debros_%s ADD x", tables[i]), DEBROS_EACCES);
    }
    fails("ALTER TABLE debros_pending RENAME gap TO x", DEBROS_EACCES);
    fails("ALTER TABLE debros_pending DROP gap", DEBROS_EACCES);
    must("CREATE INDEX own ON debros_stream_s(topic)\nDROP INDEX own");
    must("CREATE TABLE debros_stream_x(" DBR_STREAMS_MARK
         "seq)\nDROP TABLE debros_stream_x");
    must("INSERT INTO invoice VALUES (1)");
    assert_rows("SELECT topic FROM debros_stream_s WHERE seq = 3", "invoice");
}

static void replace_deletes_no_message(void **state)
{
    (void)state;
    must(SETUP "\nCREATE TRIGGER g AFTER INSERT ON invoice BEGIN " INSERT
               "(payload) VALUES ('one'); END");
    fails("create unique index own on DEBROS_STREAM_S(payload)\n"
          "REPLACE INTO debros_stream_s(payload) VALUES ('one')",
          DEBROS_EACCES);
    must("CREATE UNIQUE INDEX own ON debros_stream_s(payload)");
    for (int round = 0; round < 2; round++) {
        fails("REPLACE INTO debros_stream_s(payload) VALUES (3), ('two')", DEBROS_EACCES);
        fails("UPDATE OR REPLACE debros_stream_s SET payload = ''", DEBROS_EACCES);
        fails("INSERT OR REPLACE INTO invoice VALUES (1)", DEBROS_EACCES);
        must("@stream.capture s invoice 1");
    }
    must("CREATE TABLE p(id PRIMARY KEY)\nCREATE TABLE c(p REFERENCES p ON DELETE "
         "CASCADE)\n"
         "INSERT INTO p VALUES (1)\nINSERT INTO c VALUES (1)\n"
         "CREATE TRIGGER h AFTER DELETE ON c BEGIN "
         "REPLACE INTO debros_stream_s(payload) VALUES ('one'); END");
    fails("DROP TABLE p", DEBROS_EACCES);
    must("INSERT OR IGNORE INTO debros_stream_s(payload) VALUES ('one'), (3)");
    assert_rows(MESSAGES " ORDER BY seq", "1|one;2|two;3|3");
    must("@stream.create s - 2\nREPLACE INTO debros_stream_s(payload) VALUES (4)");
    assert_rows(MESSAGES, "3|3;4|4");
}

static void only_a_capture_that_exists_can_end(void **state)
{
    (void)state;
    must(SETUP "\n@stream.capture s invoice 1");
    fails("@stream.capture s invoice 0\n@stream.capture s invoise 0", DEBROS_ENOTFOUND);
    must("DROP TABLE invoice\n@stream.capture s INVOICE 0");
    fails("@stream.capture s invoice 0", DEBROS_ENOTFOUND);
}

static void sql_has_the_topics_and_ids_of_the_calls(void **state)
{
    (void)state;
    must(SETUP);
    fails(INSERT "(topic, payload) VALUES ('a' || char(0) || 'b', 0)", DEBROS_ESQL);
    fails(INSERT "(id, payload) VALUES (x'6100', 0)", DEBROS_ESQL);
    must(INSERT "(id, payload) VALUES ('', 3), ('', 4)");
    assert_rows(MESSAGES, "1|one;2|two;3|3;4|4");
}

static void or_ignore_skips_only_duplicates_and_nulls(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        "'', NULL, zeroblob(1048577)", "hex(zeroblob(513)), NULL, 0",
        "'', hex(zeroblob(513)), 0", "x'00', NULL, 0", "'', x'00', 0"};
    if (sqlite3_libversion_number() < 3053000 ||
        sqlite3_compileoption_used("ENABLE_UNLOCK_NOTIFY")) {
        skip(); /* the system's SQLite */
    }
    must(SETUP "\nCREATE TABLE debros_stream_x(a NOT NULL CHECK(a > 0))");
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        const char *rows =
            TEXT("(topic, id, payload) VALUES ('', '', 0), (%s)", wrong[i]);
        is_writer = false;
        must(TEXT("DROP TRIGGER IF EXISTS g\nCREATE TRIGGER g AFTER INSERT ON invoice "
                  "WHEN NEW.n = 1 BEGIN " INSERT "%s; END",
                  rows));
        is_writer = true;
        int reason = fails(TEXT(INSERT "%s", rows), DEBROS_ESQL);
        assert_int_equal(
            fails(TEXT("INSERT OR IGNORE INTO debros_stream_s%s", rows), DEBROS_ESQL),
            reason);
        fails("INSERT OR IGNORE INTO invoice VALUES (1)", DEBROS_ESQL);
    }
    must("INSERT OR IGNORE INTO debros_stream_s(id, payload) VALUES ('a', 0), ('b', 3)\n"
         "INSERT OR IGNORE INTO debros_stream_s(payload) VALUES (NULL)\n"
         "INSERT OR IGNORE INTO debros_stream_x VALUES (NULL), (0)\n"
         "INSERT OR IGNORE INTO invoice VALUES (NULL)");
    assert_rows(MESSAGES, "1|one;2|two;3|3");
}

static void or_ignore_skips_no_large_row_change(void **state)
{
    (void)state;
    must(SETUP "\n@stream.capture s invoice 1\n"
               "INSERT OR IGNORE INTO invoice VALUES (zeroblob(1048577))");
    assert_rows("SELECT seq FROM debros_stream_s WHERE payload LIKE '%omitted%'", "3");
}

static void retention_writes_to_no_table_of_a_user(void **state)
{
    (void)state;
    must(SETUP "\nCREATE TABLE child(seq REFERENCES debros_stream_s ON DELETE CASCADE)\n"
               "INSERT INTO child VALUES (1)\n@stream.create s - 2");
    fails("@stream.append s t - three", DEBROS_EACCES);
    assert_rows(MESSAGES, "1|one;2|two");
    must("DROP TABLE child\n@stream.append s t - three");
    assert_rows(MESSAGES, "2|two;3|three");
}

static void a_trigger_appends_and_acknowledges(void **state)
{
    (void)state;
    must(SETUP "\n@stream.take s c 7 2\nCREATE TRIGGER x AFTER INSERT ON invoice WHEN "
               "NEW.n <> 0 BEGIN INSERT INTO debros_ack VALUES (NEW.n); " INSERT
               "(payload) VALUES ('billed'); END");
    is_writer = true;
    const debros_result *counters =
        must("INSERT INTO invoice VALUES (0), (0), ('1-1-7')\n"
             "SELECT changes(), total_changes(), last_insert_rowid()");
    assert_string_equal(fixture_result_text(&f, counters), "3|5|3");
    fails("INSERT OR IGNORE INTO invoice VALUES ('1-2-7'), ('1-1-7')", DEBROS_ECONFLICT);
    fails("INSERT INTO debros_ack VALUES (NULL)", DEBROS_ECONFLICT);
    must("SAVEPOINT a\nINSERT INTO invoice VALUES ('1-2-7')\nROLLBACK TO a\nRELEASE a");
    assert_rows("SELECT seq FROM debros_pending", "2");
    assert_rows(MESSAGES, "1|one;2|two;3|billed");
}

static void a_new_leader_repeats_each_answer(void **state)
{
    (void)state;
    static const char *const scripts[] = {"@stream.take s c 7 1000", "@stream.ack 1-1-8",
                                          "@stream.take s d 7 1", "@stream.trim x -",
                                          "@stream.append s t - last"};
    must(SETUP "\n" MANY("1100", "1"));
    for (size_t i = 0; i < DBR_COUNT(scripts); i++) {
        struct dbr_sql_reply first = *run(scripts[i]);
        debros_result result = first.status == 0 ? *first.results : (debros_result){0};
        fixture_reopen(&f);
        f.seq--;
        const struct dbr_sql_reply *again = run(scripts[i]);
        assert_true(again->is_recalled);
        assert_int_equal(again->status, first.status);
        assert_int_equal(again->reason, first.reason);
        if (first.status == 0) {
            assert_int_equal(again->results->rows_affected, result.rows_affected);
            assert_int_equal(again->results->last_insert_id, result.last_insert_id);
        }
    }
    assert_int_equal(ask("@stream.taken s c 7 1000 1")->n_rows, 1000);
}

static void a_call_has_at_most_8_mib(void **state)
{
    (void)state;
    must("@stream.create s - -\n@consumer s c - - - -\n" MANY("9", "zeroblob(1048576)"));
    assert_int_equal(ask("@stream.read s 0 100 1")->n_rows, 1 + 1);
    assert_int_equal(ask("@stream.read s 0 100 99999999")->n_rows, 1 + 8);
    assert_int_equal(must("@stream.take s c 1 100")->rows_affected, 8);
    assert_int_equal(must("@stream.take s c 2 100")->rows_affected, 1);
    clock_ms += DBR_STREAM_ACK_WAIT_MS;
    must("@stream.append s t - small");
    assert_int_equal(must("@stream.take s c 3 100")->rows_affected, 8);
}

/* The worker commits a whole take or nothing, wherever a bad message is in it. */
static void only_bad_messages_of_a_batch_die(void **state)
{
    (void)state;
    must("@stream.create s - -\n@consumer s c - - - -\n" MANY("20", "1"));
    for (int take = 1; take < 30; take++) {
        int64_t n = must(TEXT("@stream.take s c %d 20", take))->rows_affected;
        assert_true(take >= DBR_STREAM_ATTEMPTS || n == 20);
        must(TEXT("INSERT INTO debros_ack SELECT '1-' || seq || '-' || take FROM "
                  "debros_pending WHERE take = %d AND take NOT IN (SELECT take FROM "
                  "debros_pending WHERE seq IN (1, 7))",
                  take));
        clock_ms += DBR_STREAM_ACK_WAIT_MS;
    }
    assert_rows("SELECT substr(id, 1, 6) FROM debros_stream_s_dead", "c:1-1-;c:1-7-");
    assert_rows("SELECT count(*) FROM debros_pending", "0");
}

static void the_limits_hold_but_stall_no_consumer(void **state)
{
    (void)state;
    must(SETUP "\n@consumer s c - 1 1 -\n@stream.take s c 7 1");
    fails("@stream.create S - -", DEBROS_EINVAL);
    fails("@stream.take s c 7 1001", DEBROS_ELIMIT);
    fails("@consumer s c - - - 10001", DEBROS_ELIMIT);
    fails("@consumer s c - - - 0", DEBROS_EINVAL);
    fails("@stream.retry 1-1-7 18446744073709551615", DEBROS_ELIMIT);
    for (unsigned i = 1; i < DBR_STREAM_CONSUMERS_MAX; i++) {
        must(TEXT("@consumer s c%u - - - -", i));
    }
    fails("@consumer s more - - - -", DEBROS_ELIMIT);
    for (unsigned i = 1; i < DBR_STREAMS_MAX; i++) {
        must(TEXT("@stream.create s%062u - -", i));
    }
    fails("@stream.create more - -", DEBROS_ELIMIT);
    fails(TEXT("@consumer s%062u c - - - -", 1), DEBROS_ELIMIT);
    clock_ms++;
    is_writer = true;
    assert_int_equal(must("@stream.take s c 8 1")->last_insert_id, 2);
    assert_rows("SELECT topic, id, payload FROM debros_stream_s_dead", "t|c:1-1-7|one");
    assert_int_equal(ask("@stream.list -")->n_rows,
                     DBR_STREAMS_MAX + 1 + DBR_STREAM_CONSUMERS_MAX);
}

/* Steps of SQLite for the way of one message. */
static uint64_t count_steps(void)
{
    must("@stream.create s 1 1000000");
    const struct dbr_namespace *ns = dbr_namespace_find(f.store, "default");
    uint64_t before = ns->db->trial_steps;
    clock_ms += 10;
    long long seq = must(TEXT("@stream.append s t i%lld x\n@stream.take s c 5 1",
                              (long long)clock_ms))
                        ->last_insert_id;
    must(TEXT("@stream.ack 1-%lld-5", seq));
    ask(TEXT("@stream.taken s c 5 1 %lld", seq - 1));
    before += ns->readers[0]->trial_steps;
    ask("@stream.read s 1 1 100");
    ask("@stream.look s c");
    ask("@stream.list s");
    return ns->db->trial_steps + ns->readers[0]->trial_steps - before;
}

static void the_work_does_not_grow_with_the_stream(void **state)
{
    (void)state;
    must(SETUP "\n@stream.take s c 7 1\nANALYZE");
    uint64_t few = count_steps();
    must(INSERT "(id, payload) WITH r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r "
                "LIMIT 3000) SELECT i, 1 FROM r\n@stream.take s c 8 900");
    assert_in_range(count_steps(), 1, few + few / 4);
}

static void an_earlier_level_has_no_streams(void **state)
{
    (void)state;
    must(SETUP);
    fixture_reopen(&f);
    f.feature_level = DBR_FEATURE_STREAMS - 1;
    fails("CREATE TABLE debros_stream_x(" DBR_STREAMS_MARK "seq)", DEBROS_EACCES);
    must("INSERT INTO invoice VALUES ('" DBR_STREAMS_MARK "')");
    assert_int_equal(fails("@stream.append s t - x", DEBROS_ESTATE),
                     DEBROS_REASON_OLD_VERSION);
    fails(INSERT "(payload) VALUES (1)", DEBROS_EACCES);
    must("INSERT INTO invoice VALUES (1)");
}

static void wrong_rows_of_an_admin_stop_no_node(void **state)
{
    (void)state;
    static const char *const values[] = {"-9223372036854775808", "9223372036854775807",
                                         "'x'", "0.5"};
    for (size_t i = 0; i < DBR_COUNT(values); i++) {
        const char *v = values[i];
        must(SETUP "\n@stream.take s c 7 1");
        must(
            TEXT("UPDATE debros_consumers SET (ack_wait_ms, attempts, max_pending, last, "
                 "gap, due_ms) = (SELECT v, v, v, v, v, 0 FROM (SELECT %s AS v))\n"
                 "UPDATE debros_pending SET seq = %s, gap = %s, due_ms = 0\n"
                 "UPDATE debros_streams SET keep_ms = %s, max_messages = %s",
                 v, v, v, v, v));
        run("@stream.take s c 8 10\n@stream.append s t - x\n@stream.trim s 0");
        ask("@stream.look s c");
        ask("@stream.list -");
        must("@stream.drop s -\nDROP TABLE invoice");
    }
}

/* Requests that share one transaction of SQLite. */
static void must_together(const char *const *scripts, size_t n)
{
    struct dbr_arena arena = {0};
    struct dbr_sql_transaction *t = dbr_arena_calloc(&arena, n, sizeof(*t));
    for (size_t i = 0; i < n; i++) {
        size_t n_statements = 0;
        const debros_statement *all = stream_script(&n_statements, &arena, scripts[i]);
        t[i] = fixture_transaction(&f, "default", all, n_statements);
    }
    struct dbr_apply_job *job =
        leading_run_entry(&f, fixture_entry_by(f.feature_level, f.index + 1, t, n));
    assert_int_equal(leading_commit(&f, job), 0);
    for (const struct dbr_apply_outcome *o = f.job->outcomes; o != NULL; o = o->next) {
        assert_string_equal(o->reply->detail, "");
    }
    dbr_apply_job_destroy(job);
    dbr_arena_finish(&arena);
}

/* A search index writes its words during a later statement, which can be ours. */
static void a_search_index_beside_a_stream_has_all_rows(void **state)
{
    static const char *const kinds[] = {"INSERT INTO words VALUES ('word')",
                                        "INSERT INTO captured VALUES ('word')",
                                        "@stream.append s t - x",
                                        "@stream.take s c 1 1",
                                        "@stream.trim s 0",
                                        "@stream.create other - -",
                                        "@stream.create other - -\n@stream.drop other -",
                                        "CREATE TABLE z(a)\nDROP TABLE z"};
    struct dbr_rng rng;
    (void)state;
    dbr_rng_seed(&rng, 1);
    must("@stream.create s - 3\n@consumer s c - - - -\nCREATE TABLE captured(v)\n"
         "CREATE TRIGGER g AFTER INSERT ON captured BEGIN INSERT INTO words VALUES "
         "(new.v); END\n"
         "@stream.capture s captured 1");
    for (int version = 4; version <= 5; version++) {
        int n = 0;
        must(TEXT("CREATE VIRTUAL TABLE words USING fts%d(v)", version));
        for (int round = 0; round < 40; round++) {
            const char *scripts[4];
            for (size_t i = 0; i < DBR_COUNT(scripts); i++) {
                uint64_t kind = dbr_rng_below(&rng, i % 2 == 0 ? 3 : DBR_COUNT(kinds));
                scripts[i] = kinds[kind];
                n += kind < 2;
            }
            must_together(scripts, DBR_COUNT(scripts));
            assert_rows("SELECT count(*) FROM words WHERE v MATCH 'word'", TEXT("%d", n));
        }
        must("INSERT INTO words(words) VALUES ('integrity-check')\nDROP TABLE words");
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)
    const struct CMUnitTest tests[] = {
        TEST(tools_see_no_table_of_streams),
        TEST(a_table_of_a_user_keeps_its_name),
        TEST(sql_only_appends_with_the_next_number),
        TEST(sql_drops_nothing_that_a_stream_needs),
        TEST(replace_deletes_no_message),
        TEST(only_a_capture_that_exists_can_end),
        TEST(sql_has_the_topics_and_ids_of_the_calls),
        TEST(or_ignore_skips_only_duplicates_and_nulls),
        TEST(or_ignore_skips_no_large_row_change),
        TEST(retention_writes_to_no_table_of_a_user),
        TEST(a_trigger_appends_and_acknowledges),
        TEST(a_new_leader_repeats_each_answer),
        TEST(a_call_has_at_most_8_mib),
        TEST(only_bad_messages_of_a_batch_die),
        TEST_SOAK(TEST(the_limits_hold_but_stall_no_consumer)),
        TEST(the_work_does_not_grow_with_the_stream),
        TEST(an_earlier_level_has_no_streams),
        TEST(wrong_rows_of_an_admin_stop_no_node),
        TEST(a_search_index_beside_a_stream_has_all_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
