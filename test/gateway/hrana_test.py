"""libSQL's protocol Hrana on three nodes: the protocol itself, and @libsql/client."""

import contextlib
import http.client
import itertools
import json
import math
import re
import sqlite3
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness import ROOT, TIMEOUT, GatewayCase, connect, environment, soak, until
from hrana import (
    CLOSE,
    IN_TRANSACTION,
    Json,
    StatementError,
    Stream,
    batch,
    execute,
    ok,
    rows_of,
    sequence,
    transaction,
    when,
)

sys.path.append(str(ROOT / "test/readme"))
import pages

HERE = Path(__file__).resolve().parent
NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {}) "
FAMILY = """
    CREATE TABLE a(id INTEGER PRIMARY KEY); INSERT INTO a VALUES (1);
    CREATE TABLE b(id INTEGER PRIMARY KEY); INSERT INTO b VALUES (1);
    CREATE TABLE child(a REFERENCES a ON DELETE CASCADE, b REFERENCES b ON DELETE CASCADE);
    INSERT INTO child VALUES (1, 1)"""
OFF, ON = "PRAGMA foreign_keys=OFF", "PRAGMA foreign_keys=ON"


def rebuild(table: str) -> tuple[str, ...]:
    return (
        f"CREATE TABLE copy_{table}(id INTEGER PRIMARY KEY)",
        f"INSERT INTO copy_{table} SELECT id FROM {table}",
        f"DROP TABLE {table}",
        f"ALTER TABLE copy_{table} RENAME TO {table}",
    )


def store(sql_id: int, sql: str) -> Json:
    return {"type": "store_sql", "sql_id": sql_id, "sql": sql}


def states(result: Json) -> str:
    """For each step of a batch: + for a result, ! for an error, . if it was skipped."""
    pairs = zip(result["step_results"], result["step_errors"], strict=True)
    return "".join("+" if rows else "!" if error else "." for rows, error in pairs)


class Hrana(GatewayCase):
    nodes = 3

    def setUp(self) -> None:
        self.db = self.stream()
        names = self.db.rows("SELECT name FROM sqlite_master WHERE type = 'table'")
        drops = [f"DROP TABLE {name}" for (name,) in names]
        create = "CREATE TABLE t(id INTEGER PRIMARY KEY, v UNIQUE)"
        [done, _] = self.db.send(transaction(*drops, create, before=(OFF,)), CLOSE)
        self.assertNotIn("!", states(done["result"]))

    def stream(self, node: int = 1, token: str = "", ns: str = "default") -> Stream:
        return Stream(self.url(node), ns, token or self.default_token)

    def fails(self, text: str) -> Any:
        return self.assertRaisesRegex(StatementError, text)

    def stored(self) -> list[Any]:
        return [v for (v,) in self.stream(2).rows("SELECT v FROM t ORDER BY id")]

    def open_cursor(self, db: Stream, request: Json) -> http.client.HTTPResponse:
        connection = connect(db.url)
        self.addCleanup(connection.close)
        body = json.dumps({"baton": db.baton, "batch": request["batch"]})
        connection.request("POST", "/v3/cursor", body)
        answer = connection.getresponse()
        db.baton = json.loads(answer.readline())["baton"]
        return answer

    # ---- Requests

    def test_clients_find_the_versions(self) -> None:
        for path, status in ("/v2", 200), ("/ns/default/v3", 200), ("/v3-protobuf", 404):
            self.assertEqual(self.request("GET", path).status, status, path)
        self.assertEqual(self.request("POST", "/v3-protobuf/pipeline", b"\x12\0").status, 404)
        no_slash = self.request("POST", "/ns/v2/pipeline", {"requests": []})
        self.assertEqual(no_slash.status, 404)
        self.assertIn("/ns/NAME/", no_slash.json["message"])

    def test_values_come_back_as_they_were(self) -> None:
        values = (None, -(2**63), 2**63 - 1, 0.1, -1e300, "", 'a\0"\n😀', b"", b"\0\xff")
        self.assertEqual(self.db.rows("SELECT " + ",".join("?" * 9), *values), [values])
        self.assertEqual(self.db.rows("SELECT 1e999, -1e999"), [(math.inf, -math.inf)])
        body = json.dumps({"requests": [execute("SELECT ?, '1e999'", 0.5)]})
        for text, number in ("-1e999", -math.inf), ("1" + "0" * 20, 1e20), ("2", 2.0):
            [answer] = self.db.post("/v2/pipeline", body.replace("0.5", text)).json["results"]
            self.assertEqual(rows_of(answer["response"]["result"]), [(number, "1e999")])

    def test_a_result_has_columns_and_counts(self) -> None:
        result = self.db.result(execute("INSERT INTO t VALUES (7, 1) RETURNING id, v + 1 x"))
        self.assertEqual([col["name"] for col in result["cols"]], ["id", "x"])
        self.assertEqual((result["affected_row_count"], result["last_insert_rowid"]), (1, "7"))
        result = self.db.result(
            {"type": "execute", "stmt": {"sql": "SELECT * FROM t", "want_rows": False}}
        )
        self.assertEqual([col["decltype"] for col in result["cols"]], ["INTEGER", None])
        self.assertEqual(result["rows"], [])

    def test_parameters_have_numbers_and_names(self) -> None:
        rows = self.db.rows
        self.assertEqual(rows("SELECT ?2, ?, ?1", 1, 2, 3), [(2, 3, 1)])
        named = {":a": 1, "b": 2, "$c": 3}
        self.assertEqual(rows("SELECT :a, @b, $c, ':d', :a", named=named), [(1, 2, 3, ":d", 1)])
        self.assertEqual(rows("SELECT :a, ?1", named={"?1": 5}), [(5, 5)])
        self.assertEqual(rows("SELECT ?, :a", 1, 2, named={"a": 3}), [(1, 3)])
        for args, wrong in ((), {}), ((1, 2, 3), {}), ((), {"a": 1}), ((1, 2), {"x": 1}):
            with self.fails("ARGS_INVALID"):
                rows("SELECT :a, :b", *args, named=wrong)

    def test_errors_have_codes_and_the_pipeline_goes_on(self) -> None:
        insert = "INSERT INTO t(v) VALUES (1)"
        sqls = (insert, insert, "SELECT * FROM no", " -- ", "SELECT 1; SELECT 2", "COMMIT x")
        results = self.db.try_send(*map(execute, sqls), execute(";SELECT 1;;")).json["results"]
        self.assertEqual(
            results[1]["error"],
            {
                "message": "SQLite error: UNIQUE constraint failed: t.v",
                "code": "SQLITE_CONSTRAINT",
                "extended_code": "SQLITE_CONSTRAINT_UNIQUE",
            },
        )
        self.assertEqual(
            [result["error"]["code"] for result in results[2:5]],
            ["SQLITE_ERROR", "SQL_NO_STATEMENT", "SQL_MANY_STATEMENTS"],
        )
        self.assertEqual([result["type"] for result in results[5:]], ["error", "ok"])

    def test_bad_input_changes_nothing(self) -> None:
        def with_value(value: object) -> Json:
            return {"type": "execute", "stmt": {"sql": "SELECT ?", "args": [value]}}

        self.db.send(store(1, "SELECT 1"))
        for bad, cause in (
            (7, '"type"'),
            ({"type": "open_stream"}, "open_stream"),
            ({"type": "execute"}, '"stmt"'),
            ({"type": "execute", "stmt": {"sql": "SELECT 1", "sql_id": 1}}, "either"),
            ({"type": "execute", "stmt": {"sql_id": 2}}, "no SQL with the id 2"),
            ({"type": "execute", "stmt": {"sql_id": 1, "want_rows": 1}}, "want_rows"),
            ({"type": "close_sql", "sql_id": 2**31}, "sql_id"),
            (store(1, "SELECT 2"), "already"),
            (execute("DELETE FROM t\0 WHERE 0"), "NUL"),
            (sequence("SELECT 1; \0"), "NUL"),
            (with_value({"type": "integer", "value": str(2**63)}), "args[0]"),
            (with_value({"type": "integer", "value": "1.5"}), "64 bits"),
            (with_value({"type": "float", "value": None}), "a number"),
            (with_value({"type": "blob", "base64": "?"}), "base64"),
            (batch(when(ok(0), "SELECT 1")), "earlier step"),
            (batch(when({"type": "and"}, "SELECT 1")), "conds"),
        ):
            answer = self.db.try_send(execute("INSERT INTO t(v) VALUES (1)"), bad)
            self.assertEqual((answer.status, answer.json["code"]), (400, "PROTOCOL_ERROR"), bad)
            self.assertIn(cause, answer.json["message"])
        self.assertEqual(self.db.try_send(CLOSE, execute("SELECT 1")).status, 400)
        for body in "", "[]", "{", "{}", '{"baton": 1, "requests": []}', "[" * 100_000:
            for path in "/v3/pipeline", "/v3/cursor":
                self.assertEqual(self.db.post(path, body).status, 400, body[:30])
        self.assertEqual(self.stored(), [])
        self.db.send({"type": "execute", "stmt": {"sql_id": 1}}, CLOSE)

    def test_a_sequence_stops_at_its_first_error(self) -> None:
        with self.fails("UNIQUE"):
            self.db.send(
                sequence("""
                    CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; SELECT ';'; END; -- ;
                    INSERT INTO t(v) VALUES (';'); INSERT INTO t(v) VALUES (';');
                    INSERT INTO t(v) VALUES (2)""")
            )
        self.assertEqual(self.stored(), [";"])

    def test_describe_runs_nothing(self) -> None:
        def describe(sql: str) -> Any:
            return self.db.result({"type": "describe", "sql": sql})

        found = describe("INSERT INTO t VALUES (?, :v) RETURNING id")
        self.assertEqual(found["params"], [{"name": None}, {"name": ":v"}])
        self.assertEqual([col["name"] for col in found["cols"]], ["id"])
        self.assertEqual((found["is_readonly"], found["is_explain"]), (False, False))
        self.assertTrue(describe("EXPLAIN SELECT 1")["is_explain"])
        self.assertEqual(describe("BEGIN TRANSACTION READONLY")["cols"], [])
        self.db.run("BEGIN", "CREATE TABLE fresh(x TEXT)")
        self.assertEqual(
            describe("SELECT x FROM fresh")["cols"], [{"name": "x", "decltype": "TEXT"}]
        )
        with self.fails("no such table"):
            describe("SELECT * FROM no")
        self.db.send(CLOSE)
        self.assertEqual(self.stored(), [])

    # ---- Batches

    def test_conditions(self) -> None:
        error = {"type": "error", "step": 1}
        deep = ok(0)
        for _ in range(501):
            deep = {"type": "not", "cond": deep}
        conditions: list[Json] = [
            ok(1),
            error,
            {"type": "or", "conds": [ok(2), {"type": "error", "step": 2}]},
            {"type": "or", "conds": [ok(1), error]},
            {"type": "and", "conds": [ok(0), IN_TRANSACTION]},
            {"type": "and", "conds": []},
            deep,
        ]
        steps = [when(condition, "SELECT 1") for condition in conditions]
        self.assertEqual(states(self.db.result(batch("SELECT 1", "no", *steps))), "+!.+.+.+.")

    def test_a_batch_blames_the_step_that_failed(self) -> None:
        insert = "INSERT INTO t(v) VALUES ({})".format
        failed = self.db.result(transaction(insert(1), insert(2), insert(1), insert(3)))
        self.assertEqual(states(failed), "+++!..+")
        self.assertEqual(self.stored(), [])
        done = self.db.result(transaction(insert(5), insert("last_insert_rowid()"), "SELECT 9"))
        self.assertEqual(states(done), "+++++.")
        self.assertEqual(
            [r["last_insert_rowid"] for r in done["step_results"][1:3]], ["1", "2"]
        )
        self.assertEqual(rows_of(done["step_results"][3]), [(9,)])
        self.assertEqual(self.stored(), [5, 1])

    def test_a_batch_without_a_rollback_leaves_its_transaction_open(self) -> None:
        request = transaction(*["INSERT INTO t(v) VALUES (1)"] * 2)
        request["batch"]["steps"].pop()
        self.assertEqual(states(self.db.result(request)), "++!.")
        self.db.run("COMMIT")
        self.assertEqual(self.stored(), [1])

    def test_a_batch_can_have_a_temporary_table(self) -> None:
        steps = "CREATE TEMP TABLE x AS SELECT 4 v", "INSERT INTO t(v) SELECT v FROM x"
        self.assertEqual(states(self.db.result(transaction(*steps))), "++++.")
        self.assertEqual(self.stored(), [4])

    def check_long_batch(self, n: int) -> None:
        def log_index() -> int:
            return int(json.loads(self.debros("query", "-o", "json", "DELETE FROM t"))["index"])

        before = log_index()
        result = self.db.result(transaction(*["INSERT INTO t DEFAULT VALUES"] * n))
        self.assertEqual(result["step_results"][n]["last_insert_rowid"], str(n))
        self.assertLess(log_index() - before, 100)

    def test_a_long_batch_is_one_entry_of_the_log(self) -> None:
        self.check_long_batch(2000)

    @soak
    def test_a_batch_of_100000_steps(self) -> None:
        self.check_long_batch(100_000)

    # ---- Transactions

    def test_each_form_of_begin_and_of_its_end(self) -> None:
        begins = ("BEGIN", "begin deferred", "/* */ BEGIN IMMEDIATE TRANSACTION x;")
        ends = ("COMMIT", "end transaction", "ROLLBACK TRANSACTION", "rollback -- to")
        for v, (begin, end) in enumerate(zip((*begins, "BEGIN EXCLUSIVE"), ends, strict=True)):
            self.db.run(begin, f"INSERT INTO t(v) VALUES ({v})")
            self.assertFalse(self.db.is_autocommit())
            self.assertNotIn(v, self.stored())
            with self.fails("within a transaction"):
                self.db.run("BEGIN")
            self.db.run(end)
            with self.fails("no transaction is active"):
                self.db.run(end)
        self.assertEqual(self.stored(), [0, 1])

    def test_close_rolls_back(self) -> None:
        self.db.send(execute("BEGIN"), execute("INSERT INTO t(v) VALUES (1)"), CLOSE)
        self.assertIsNone(self.db.baton)
        self.db.run("INSERT INTO t(v) VALUES (2)")
        self.assertEqual(self.stored(), [2])

    def test_a_read_only_transaction_sees_one_state(self) -> None:
        self.db.run("BEGIN TRANSACTION READONLY", "SELECT * FROM t")
        self.stream(2).run("INSERT INTO t(v) VALUES (1)")
        self.assertEqual(self.db.value("SELECT count(*) FROM t"), 0)
        with self.fails("SQLITE_READONLY"):
            self.db.run("DELETE FROM t")
        self.db.run("COMMIT")

    def test_begin_immediate_takes_the_lease(self) -> None:
        self.db.run("BEGIN IMMEDIATE")
        status = self.debros("status", node=self.cluster.leader())
        self.db.run("ROLLBACK")
        self.assertIn(self.request("GET", "/whoami").json["peer"][-6:], status)

    @soak
    def test_a_holder_may_pause_for_five_seconds(self) -> None:
        began = time.monotonic()
        self.db.run("BEGIN IMMEDIATE", "SELECT 1")
        self.stream(2).run("INSERT INTO t(v) VALUES (1)")
        self.assertGreater(time.monotonic() - began, 4.9)
        self.db.run("COMMIT")  # the write did not wait until the stream expired

    def test_savepoints(self) -> None:
        insert = "INSERT INTO t(v) VALUES ({})".format
        self.db.run("SAVEPOINT a", insert(1), 'SAVEPOINT "B"', "SAVEPOINT a", insert(2))
        self.db.run("RELEASE a", insert(3), "ROLLBACK TO b", insert(4), "SAVEPOINT c")
        with self.fails("UNIQUE"):
            self.db.run(insert(4))
        self.db.run(insert(5), "ROLLBACK TRANSACTION TO SAVEPOINT [c]")
        with self.fails("no such savepoint: x"):
            self.db.run("RELEASE x")
        self.assertEqual(self.stored(), [])
        self.db.run("RELEASE SAVEPOINT A")
        self.assertTrue(self.db.is_autocommit())
        self.assertEqual(self.stored(), [1, 4])

    def test_a_reader_has_transactions_and_savepoints(self) -> None:
        reader = self.stream(token=self.token("default", "reader"))
        reads = transaction("SAVEPOINT a", "SELECT * FROM t", "RELEASE a", before=(OFF,))
        self.assertEqual(states(reader.result(reads)), "++++++.")
        self.assertIn("!", states(reader.result(transaction("DELETE FROM t"))))
        with self.fails("SQLITE_AUTH"):
            reader.run("DELETE FROM t")

    def test_or_rollback_ends_the_transaction(self) -> None:
        self.db.run("BEGIN", "INSERT INTO t(v) VALUES (1)")
        with self.fails("UNIQUE"):
            self.db.run("INSERT OR ROLLBACK INTO t(v) VALUES (1)")
        self.assertTrue(self.db.is_autocommit())

    def test_nothing_commits_after_a_conflict(self) -> None:
        self.db.run("BEGIN", "SELECT count(*) FROM t")
        self.stream(2).run("INSERT INTO t(v) VALUES (1)")
        for sql in "INSERT INTO t(v) VALUES (2)", "INSERT INTO t(v) VALUES (3)", "COMMIT":
            with self.fails("SQLITE_BUSY"):
                self.db.run(sql)
        self.db.run("ROLLBACK")
        self.assertEqual(self.stored(), [1])

    def test_nothing_commits_after_a_broken_deferred_key(self) -> None:
        self.db.run("CREATE TABLE late(t REFERENCES t DEFERRABLE INITIALLY DEFERRED)")
        self.db.run("BEGIN", "INSERT INTO late VALUES (1)")
        for sql in "COMMIT", "INSERT INTO t VALUES (1, 1)":
            with self.fails("SQLITE_CONSTRAINT.*FOREIGN KEY"):
                self.db.run(sql)
            self.assertFalse(self.db.is_autocommit())
        self.db.run("ROLLBACK", "SAVEPOINT a", "INSERT INTO late VALUES (1)")
        with self.fails("FOREIGN KEY"):
            self.db.run("RELEASE a")
        self.db.run("ROLLBACK TO a", "INSERT INTO t VALUES (2, 2)", "RELEASE a")
        self.assertEqual((self.stored(), self.db.rows("SELECT * FROM late")), ([2], []))

    def test_a_revoked_token_cannot_commit(self) -> None:
        token = self.token("default", "writer")
        writer = self.stream(3, token)
        writer.run("BEGIN IMMEDIATE", "INSERT INTO t(v) VALUES (1)")
        self.debros("ns", "revoke", "default", token)
        answer = writer.try_send(execute("COMMIT"))
        self.assertTrue(answer.status != http.HTTPStatus.OK or '"error"' in answer.text)
        self.assertEqual(self.stored(), [])

    def test_concurrent_transactions_do_not_fail(self) -> None:
        def work(n: int) -> None:
            db = self.stream(n % 3 + 1)
            if n % 2 == 0:
                db.run(f"INSERT INTO t(v) VALUES ('single {n}')")
                return
            db.run("BEGIN IMMEDIATE" if n % 4 == 1 else "BEGIN")
            row = db.result(execute(f"INSERT INTO t(v) VALUES ('first {n}')"))
            db.run(f"INSERT INTO t(v) VALUES ({row['last_insert_rowid']})", "COMMIT")

        with ThreadPoolExecutor(40) as pool:
            list(pool.map(work, range(40)))
        pairs = "SELECT count(*) FROM t JOIN t AS u ON u.v = t.id WHERE t.v LIKE 'first%'"
        self.assertEqual((self.db.value(pairs), len(self.stored())), (20, 60))

    # ---- What a connection keeps

    def test_the_counters_last_without_state(self) -> None:
        self.db.run("INSERT INTO t VALUES (7, 1), (8, 2)", "UPDATE t SET v = 3 WHERE id = 7")
        self.db.url = self.url(2)
        result = self.db.result(execute("SELECT last_insert_rowid(), changes();"))
        self.assertEqual(rows_of(result), [(8, 1)])
        self.assertEqual(
            [c["name"] for c in result["cols"]], ["last_insert_rowid()", "changes()"]
        )

    def test_a_failed_write_has_changed_no_row(self) -> None:
        self.db.run("INSERT INTO t(v) VALUES (1)")
        with self.fails("UNIQUE"):
            self.db.run("INSERT INTO t(v) VALUES (1)")
        result = self.db.result(execute("SELECT changes() FROM t"))
        self.assertEqual((result["cols"][0]["name"], rows_of(result)), ("changes()", [(0,)]))

    def test_what_a_failed_batch_leaves(self) -> None:
        self.db.result(
            transaction(
                "INSERT INTO t(v) VALUES (1)",
                "UPDATE OR FAIL t SET id = 'text'",
                "PRAGMA legacy_alter_table = ON",
            )
        )
        self.db.url = self.url(2)
        self.assertEqual(self.db.value("PRAGMA legacy_alter_table"), 0)

    def test_explain_needs_no_values(self) -> None:
        plan = self.db.rows("EXPLAIN QUERY PLAN DELETE FROM t WHERE v = ? AND id > :id")
        self.assertIn("SEARCH t", plan[0][3])
        with self.fails("2 parameters"):
            self.db.rows("EXPLAIN SELECT ?, ?", 1)

    def test_a_pragma_is_also_a_table(self) -> None:
        for begin in "BEGIN", "BEGIN IMMEDIATE":
            self.db.run(begin)
            for name in "page_count", "page_size", "freelist_count", "quick_check":
                table = self.db.rows(f"SELECT * FROM pragma_{name}()")
                self.assertEqual(table, self.db.rows(f"PRAGMA {name}"))
            self.db.run("COMMIT")

    def test_settings_last(self) -> None:
        self.db.send(sequence(FAMILY))
        self.db.run("PRAGMA case_sensitive_like = 1")
        self.assertEqual(self.db.value("SELECT 'a' LIKE 'A'"), 0)
        self.db.run(
            "BEGIN", "PRAGMA defer_foreign_keys = ON", "INSERT INTO child VALUES (2, 1)"
        )
        self.db.run("INSERT INTO a VALUES (2)", "COMMIT", OFF)
        self.assertEqual(self.db.value("PRAGMA defer_foreign_keys"), 0)
        self.assertEqual(self.db.value("PRAGMA foreign_keys"), 0)
        with self.fails("FOREIGN KEY"):
            self.db.run("DELETE FROM a")
        self.db.run(ON, "DELETE FROM a WHERE id = 2")
        self.assertEqual(self.db.value("SELECT count(*) FROM child"), 1)

    def test_two_rebuilds_lose_no_row(self) -> None:
        self.db.send(sequence(FAMILY))
        both = (OFF, *rebuild("a"), ON, *rebuild("b"))
        for requests in (
            [transaction(*both, before=(OFF,))],
            [transaction(*both)],
            map(execute, (OFF, "BEGIN", *both, "COMMIT")),
            [sequence(";".join(("BEGIN", *both, "COMMIT")))],
            [sequence(";".join(both))],
            [execute(OFF), sequence(";".join((*rebuild("a"), *rebuild("b"))))],
        ):
            self.assertNotIn("message", str(self.db.send(*requests, CLOSE)))
            self.assertEqual(self.db.rows("SELECT * FROM child"), [(1, 1)])

    def test_foreign_keys_stay_on_inside_a_transaction(self) -> None:
        self.db.send(sequence(FAMILY))
        self.db.run("BEGIN", OFF, *rebuild("a"))
        with self.fails("FOREIGN KEY"):
            self.db.run("INSERT INTO child VALUES (5, 5)")
        self.db.run(*rebuild("b"), "DELETE FROM a", "COMMIT")
        self.assertEqual(self.db.rows("SELECT * FROM child"), [])

    # ---- Streams

    def test_a_baton_works_once_and_only_for_its_owner(self) -> None:
        self.db.run("BEGIN")
        used = self.db.baton
        self.db.run("INSERT INTO t(v) VALUES (1)")
        for thief, baton in (
            (self.stream(), used),
            (self.stream(), "0.1"),
            (self.stream(2), used),
            (self.stream(2), "00@nobody"),
            (self.stream(2, self.admin_token), self.db.baton),
            (self.stream(2, ns="other"), self.db.baton),
            (self.stream(token=self.admin_token), self.db.baton),
            (self.stream(ns="other"), self.db.baton),
        ):
            thief.baton = baton
            answer = thief.try_send(execute("COMMIT"))
            self.assertEqual((answer.status, answer.json["code"]), (400, "STREAM_EXPIRED"))
            self.assertIn("ESTATE: the stream has expired", answer.json["error"])
        self.db.run("COMMIT")
        self.assertEqual(self.stored(), [1])

    def test_a_stream_without_state_has_a_constant_baton(self) -> None:
        first, second = self.stream(), self.stream(2)
        first.run("SELECT 1")
        second.run("BEGIN", "COMMIT")
        self.assertEqual(first.baton, second.baton)
        second.cursor(transaction("SELECT 1"))
        self.assertEqual(first.baton, second.baton)

    @soak
    def test_an_idle_stream_expires(self) -> None:
        self.db.run("BEGIN", "INSERT INTO t(v) VALUES (1)")
        time.sleep(11)
        self.assertEqual(self.db.try_send(execute("COMMIT")).json["code"], "STREAM_EXPIRED")
        self.assertEqual(self.stored(), [])

    def test_stored_sql_has_a_limit(self) -> None:
        half = "SELECT '" + "x" * 600_000 + "' = ''"
        self.db.send(store(1, half))
        with self.fails("SQL_STORE_TOO_LARGE"):
            self.db.send(store(2, half))
        self.db.send({"type": "close_sql", "sql_id": 1}, store(2, half))
        self.assertEqual(
            rows_of(self.db.result({"type": "execute", "stmt": {"sql_id": 2}})), [(0,)]
        )
        self.db.send(CLOSE)

    @soak
    def test_the_stored_sql_of_one_token_has_a_limit(self) -> None:
        token = self.token("default", "reader")
        large = store(1, "SELECT '" + "x" * 1_000_000 + "'")
        answers = (self.stream(2, token).try_send(large) for _ in range(200))
        refused = next(answer for answer in answers if answer.status != http.HTTPStatus.OK)
        self.assertIn("bytes of stored SQL", refused.json["message"])
        self.stream(2).send(large)

    def test_streams_above_the_limit_of_a_token_wait(self) -> None:
        token = self.token("default", "writer")
        *streams, last = [self.stream(3, token) for _ in range(257)]
        started = time.monotonic()
        for stream in streams:
            stream.send(store(1, "SELECT 1"))
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(last.run, "BEGIN", "INSERT INTO t(v) VALUES (1)", "COMMIT")
            self.stream(3, token).run("SELECT 1")
            self.stream(3).run("BEGIN", "COMMIT")
            time.sleep(0.2)
            self.assertTrue(
                not waiting.done() or time.monotonic() - started > 9
            )  # or one expired
            streams[-1].send(CLOSE)
            waiting.result()
        self.assertEqual(self.stored(), [1])

    @soak
    def test_the_wait_for_a_stream_has_an_end(self) -> None:
        node = self.single()
        token = node.token()
        *streams, last = [Stream(node.url, "default", token) for _ in range(257)]
        for stream in streams:
            stream.send(store(1, "SELECT 1"))
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(last.try_send, execute("BEGIN"))
            while not waiting.done():
                for stream in streams:
                    stream.send()
                time.sleep(1)
        self.assertEqual(
            (waiting.result().status, waiting.result().json["code"]), (429, "EBUSY")
        )

    def test_a_begin_is_not_lost_without_a_word(self) -> None:
        for request in (
            execute("BEGIN"),
            execute("SAVEPOINT a"),
            sequence("SELECT 1; BEGIN; "),
        ):
            with self.fails("would have no effect"):
                self.db.send(request, {"type": "get_autocommit"}, CLOSE)
        self.assertEqual(
            states(self.db.send(batch("SELECT 1", "BEGIN"), CLOSE)[0]["result"]), "+!"
        )
        self.db.send(execute("BEGIN"), execute("SAVEPOINT a"), CLOSE)
        node = self.single()
        pooled = Stream(node.url, "default", node.token())
        pooled.run("BEGIN")
        pooled.send(CLOSE)
        until(lambda: "closed after BEGIN" in node.log())

    def test_errors_have_the_words_that_programs_look_for(self) -> None:
        with self.fails("^SQLITE_ERROR: no such table: no$"):
            self.db.run("SELECT * FROM no")
        self.db.run("BEGIN", "SELECT * FROM t")
        self.stream().run("INSERT INTO t(v) VALUES (1)")
        for sql in ("INSERT INTO t(v) VALUES (2)", "COMMIT"):
            with self.fails(r"^SQLITE_BUSY: database is locked.*\(SQLITE_BUSY\)$"):
                self.db.run(sql)
        refused = self.stream(token="wrong").try_send().json
        self.assertEqual(
            (refused["code"], refused["error"]), ("EAUTH", "EAUTH: " + refused["message"])
        )

    def test_a_rebuild_of_gorm_needs_no_pragma(self) -> None:
        db = self.stream(token=self.token())
        db.send(sequence(FAMILY))
        for table, copy, n_left in ("a", "a__temp", 1), ("b", "other__temp", 0):
            db.run("BEGIN", f"CREATE TABLE `{copy}`(id INTEGER PRIMARY KEY)")
            db.run(
                f"INSERT INTO `{copy}`(id) SELECT id FROM `{table}`", f"DROP TABLE `{table}`"
            )
            db.run(f"ALTER TABLE `{copy}` RENAME TO `{table}`", "COMMIT")
            self.assertEqual(db.value("SELECT count(*) FROM child"), n_left)

    def test_the_shell_gets_a_dump(self) -> None:
        self.db.run("INSERT INTO t(v) VALUES ('kept')")
        with contextlib.closing(sqlite3.connect(":memory:")) as copy:
            copy.executescript(self.request("GET", "/ns/default//dump").text)
            self.assertEqual(copy.execute("SELECT v FROM t").fetchall(), [("kept",)])

    def test_json_of_javascript_is_taken_in_both_protocols(self) -> None:
        cut, mended = "\ude00😀\\ud83d\ud83d", "\ufffd😀\\ud83d\ufffd"
        self.assertEqual(self.db.rows("SELECT ?", cut), [(mended,)])
        exact = [2**63 - 1, "9" * 20]
        query = ["SELECT ?, ?, ?, ?, typeof(?)", *exact, cut, -(10**19), 2**63]
        [result] = self.request("POST", "/db/query", [query]).json["results"]
        self.assertEqual(result["values"], [[*exact, mended, -1e19, "real"]])

    def fill_node(self, *requests: Json) -> tuple[int, str]:
        """How many streams five tokens get at a new node, and why they get no more."""
        node = self.single({"http.max_connections": 100})  # so none of them can wait
        tokens = [node.token("default", "reader") for _ in range(6)]
        streams = [Stream(node.url, "default", tokens[i % 5]) for i in range(1100)]
        started = time.monotonic()
        answers = enumerate(stream.try_send(*requests) for stream in streams)
        full = next((pair for pair in answers if pair[1].status != http.HTTPStatus.OK), None)
        if time.monotonic() - started > 9:
            self.skipTest("the first streams have expired")
        assert full
        n, refused = full
        self.assertEqual((refused.status, refused.json["code"]), (503, "EBUSY"))
        other = Stream(node.url, "default", tokens[5])
        other.run("SELECT 1")
        other.send(*requests)  # a token that has little still gets room
        streams[n].send(*requests, execute("SELECT 1"), CLOSE)
        for stream in streams[n - 2 : n]:
            stream.send(CLOSE)
        streams[n + 1].send(*requests)
        time.sleep(11)  # all expire, and give their room back
        for stream in streams[: n // 2]:
            stream.baton = None
            stream.send(*requests)
        return n, refused.json["message"]

    @soak
    def test_the_streams_of_a_node_have_a_limit(self) -> None:
        n, message = self.fill_node(execute("BEGIN"))
        self.assertEqual(n, 896)
        self.assertIn("this node has 896 streams", message)

    @soak
    def test_the_stored_sql_of_a_node_has_a_limit(self) -> None:
        names = ",".join(f":{i:x}" for i in range(12_000))  # each takes 80 bytes or more
        n, message = self.fill_node(store(1, f"SELECT {names}"))
        self.assertIn(n, range(85, 125))
        self.assertIn(f"this node has {112 << 20} bytes of stored SQL", message)

    # ---- Cursors

    def test_a_cursor_has_the_entries_of_each_step(self) -> None:
        overflow = NUMBERS.format(9) + "SELECT abs(-9223372036854775807 - i / 9) FROM n"
        steps = batch("INSERT INTO t(v) VALUES (5) RETURNING v", "no", when(ok(1), "SELECT 1"))
        steps["batch"]["steps"] += batch("SELECT * FROM t WHERE 0", overflow)["batch"]["steps"]
        entries = self.db.cursor(steps)
        self.assertEqual(
            [(entry["type"], entry.get("step")) for entry in entries[:6] + entries[-1:]],
            [
                *[("step_begin", 0), ("row", None), ("step_end", None), ("step_error", 1)],
                *[("step_begin", 3), ("step_end", None), ("step_error", 4)],
            ],
        )
        self.assertEqual(entries[2]["last_insert_rowid"], "1")
        self.assertEqual(entries[-1]["error"]["message"], "SQLite error: integer overflow")

    def test_a_cursor_streams_what_a_pipeline_cannot_hold(self) -> None:
        large = NUMBERS.format(170) + "SELECT i, hex(zeroblob(50000)) FROM n"
        with self.fails("RESPONSE_TOO_LARGE"):
            self.db.run(large)
        entries = self.db.cursor(batch(large, when(ok(0), "SELECT 0")))
        numbers = [int(entry["row"][0]["value"]) for entry in entries if "row" in entry]
        self.assertEqual(numbers, [*range(1, 171), 0])

    def test_the_code_of_a_large_result_says_whether_its_write_stays(self) -> None:
        self.db.run("CREATE TABLE kept(n)")
        write = "INSERT INTO kept VALUES ({}) RETURNING zeroblob(17 << 20)"
        with self.fails("RESPONSE_TOO_LARGE"):
            self.db.run(write.format(1))
        for sql in "BEGIN", "SAVEPOINT s", "INSERT INTO kept VALUES (2)", "RELEASE s":
            self.db.run(sql)
        with self.fails("RESPONSE_TOO_LARGE"):
            self.db.run("SELECT zeroblob(17 << 20)")
        with self.fails("SQLITE_TOOBIG"):
            self.db.run(write.format(3))
        self.db.run("COMMIT")
        self.assertEqual(self.db.rows("SELECT n FROM kept"), [(1,), (2,)])

    def test_a_stalled_cursor_runs_no_step_and_blocks_nothing(self) -> None:
        endless = NUMBERS.format(-1) + "SELECT hex(zeroblob(5000)) FROM n"
        self.db.send(store(1, "SELECT 1"))
        self.open_cursor(self.db, batch(endless))
        self.db.send({"type": "execute", "stmt": {"sql_id": 1}})
        answer = self.open_cursor(self.db, batch(endless, "INSERT INTO t(v) VALUES (1)"))
        self.assertIn("still runs", self.db.try_send().json["message"])
        answer.close()
        self.doCleanups()
        until(lambda: "has expired" in self.db.try_send().json["message"])
        self.assertEqual(self.stored(), [])

    @soak
    def test_stalled_cursors_cannot_take_all_memory(self) -> None:
        names = ",".join(f":p{i}" for i in range(30_000))
        endless = NUMBERS.format(-1) + "SELECT hex(zeroblob(5000)) FROM n"
        request = batch(endless, *[f"SELECT {names}"] * 30)
        for _ in range(2):
            self.open_cursor(self.stream(), request)
        self.assertIn("no memory for so many", self.db.try_send(request).text)
        self.db.run("SELECT 1")

    def test_a_cursor_can_begin_a_transaction(self) -> None:
        large = NUMBERS.format(100) + "SELECT hex(zeroblob(1000)) FROM n"
        self.db.cursor(batch("BEGIN", large, "INSERT INTO t(v) VALUES (1)"))
        self.assertEqual(self.stored(), [])
        self.db.run("COMMIT")
        self.assertEqual(self.stored(), [1])

    def test_a_long_cursor_keeps_the_counters_of_its_last_write(self) -> None:
        self.db.run("INSERT INTO t(id) VALUES (1)")
        self.db.cursor(batch("SELECT zeroblob(300000)", "INSERT INTO t(id) VALUES (2)"))
        self.assertEqual(self.db.value("SELECT last_insert_rowid()"), 2)

    # ---- Real clients, and faults

    def node_js(self, *args: object, program: str | None = None) -> str:
        urls = " ".join(f"{self.url(n)}/ns/default/" for n in (1, 2, 3))
        variables = {"DB_URL": urls.split()[0], "DB_URLS": urls, "DB_TOKEN": self.default_token}
        done = subprocess.run(
            [ROOT / ".deps/bin/node", *map(str, args)],
            input=program,
            cwd=HERE,
            env={**environment(), **variables},
            capture_output=True,
            text=True,
            timeout=5 * TIMEOUT,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_the_client_for_javascript(self) -> None:
        self.assertRegex(self.node_js("libsql_client.mjs"), r"pass [1-9]")

    def test_the_program_of_the_manual(self) -> None:
        page = (ROOT / "docs/use/libsql.md").read_text("utf-8")
        program = re.findall(r"^```js\n(.*?)^```$", page, re.M | re.S)[0]
        self.assertEqual(self.node_js("--input-type=module", program=program), "Solaris 1961\n")
        pages.confirm(__file__, [program])

    def test_the_death_of_the_leader_causes_no_error(self) -> None:
        self.db.run("CREATE TABLE log(n PRIMARY KEY) WITHOUT ROWID")
        others = [n for n in (1, 2, 3) if n != self.cluster.leader()]
        numbers, written, ends = itertools.count(), [], threading.Event()

        def work(worker: int) -> None:
            db = self.stream(others[worker % 2])
            while not ends.is_set():
                insert = f"INSERT INTO log VALUES ({(n := next(numbers))})"
                insert += " RETURNING n"
                if worker % 3 == 0:
                    self.assertEqual(db.value(insert), n)
                    db.run("SELECT count(*) FROM log")
                elif worker % 3 == 1:
                    result = db.result(transaction(insert))
                    self.assertEqual(states(result), "+++.")
                    self.assertEqual(rows_of(result["step_results"][1]), [(n,)])
                else:
                    db.run("BEGIN IMMEDIATE", insert, "COMMIT")
                written.append(n)

        with ThreadPoolExecutor(6) as pool, contextlib.ExitStack() as stack:
            stack.callback(ends.set)
            workers = [pool.submit(work, worker) for worker in range(6)]
            until(lambda: len(written) > 20 or any(w.done() for w in workers))
            self.kill_leader()
            enough = len(written) + 20
            until(lambda: len(written) > enough or any(w.done() for w in workers))
        for worker in workers:
            worker.result()
        rows = self.stream(others[0]).rows("SELECT n FROM log ORDER BY n")
        self.assertEqual([n for (n,) in rows], sorted(written))


if __name__ == "__main__":
    unittest.main()
