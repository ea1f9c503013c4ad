"""/db/execute, /db/query, /db/request, /status and /nodes. rqlite_test.py runs these."""

import json
import os
import random
import signal
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any

from harness import pause, until
from rqlite_case import RqliteCase

TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, a)"
UNIQUE = "UNIQUE constraint failed: t.id"
ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n"


def insert(number: int) -> list[Any]:
    return ["INSERT INTO t(id) VALUES (?)", number]


class StatementTests(RqliteCase):
    def test_shapes(self) -> None:
        self.execute("CREATE TABLE t(id INTEGER PRIMARY KEY, a VarChar(9))")
        body = ["INSERT INTO t VALUES (7, 'x') RETURNING id", "", "-- nothing", insert(8)]
        body += ["SELECT * FROM t WHERE 0", "SELECT 1.5 AS r, NULL AS n, x'00' AS b"]
        self.assertEqual(
            self.call("/db/request?redirect&atomic", body).text,
            '{"results":[{"columns":["id"],"types":["integer"],"values":[[7]]},{},'
            '{"last_insert_id":8,"rows_affected":1},'
            '{"columns":["id","a"],"types":["integer","varchar(9)"]},'
            '{"columns":["r","n","b"],"types":["real","","blob"],"values":[[1.5,null,"AA=="]]}]}',
        )
        body = ["SELECT 1 b, x'00ff' a, 2 b", "SELECT a FROM t WHERE 0", "DELETE FROM t"]
        self.assertEqual(
            self.call("/db/request?associative&blob_array", body).text,
            '{"results":[{"types":{"a":"blob","b":"integer"},"rows":[{"a":[0,255],"b":2}]},'
            '{"types":{"a":"varchar(9)"},"rows":[]},{"rows_affected":2,"rows":null}]}',
        )
        pretty = self.call("/db/request?pretty=no", ['SELECT \'[",:{\' AS "\\"', "-- c"])
        self.assertEqual(pretty.text, json.dumps(pretty.json, indent=4))
        timed = self.call("/db/execute?timings&raft_index", [insert(1)]).json
        self.assertGreaterEqual(timed["time"], timed["results"][0]["time"])
        self.assertGreater(timed["raft_index"], 0)

    def test_parameters(self) -> None:
        big = 2**63 - 1
        values = [big, -0.5, True, None, "a\0ü", "X'00fF'", [1, 2], [], "x'0'", "x'-1'"]
        quoted = [str(big), "-0.5", "1", "NULL", "'a'", "X'00FF'", "X'0102'", "X''"]
        quoted += ["'x''0'''", "'x''-1'''"]
        body = [["SELECT quote(?)", value] for value in values]
        self.assertEqual([i["values"][0][0] for i in self.results("/db/query", body)], quoted)
        body = [["SELECT :a, ?, @b, $c, :a", {"a": 1, "b": 3}, "a\0ü", {"$c": 4, "unused": 0}]]
        body += [["SELECT ?; SELECT ?2, ?1", 1, 2, 3], ["SELECT ?"], ["SELECT 1", 1]]
        mixed, several, few, many = self.results("/db/query", body)
        self.assertEqual(
            (mixed["values"], several["values"]), ([[1, "a\0ü", 3, 4, 1]], [[3, 2]])
        )
        self.assertIn("not enough args", few["error"])
        self.assertIn("too many args", many["error"])

    def test_declared_types_change_values(self) -> None:
        dates = {
            "2024-02-29": "2024-02-29T00:00:00Z",
            "2024-02-29 10:20": "2024-02-29T10:20:00Z",
            "2024-02-29T10:20:30.120-02:00": "2024-02-29T10:20:30.12-02:00",
            "2023-02-29": "2023-02-29",
            "2024-02-29 24:00:00": "2024-02-29 24:00:00",
            1700000000: "2023-11-14T22:13:20Z",
            1700000000120: "2023-11-14T22:13:20.12Z",
            2**62: 2**62,
        }
        self.execute("CREATE TABLE t(at DATETIME, ok BOOLEAN, name TEXT)")
        self.execute(*(["INSERT INTO t VALUES (?, 1, x'41')", at] for at in dates))
        self.assertEqual(
            self.rows("SELECT * FROM t"), [[at, True, "A"] for at in dates.values()]
        )
        self.execute("UPDATE t SET ok = -1")
        self.assertIs(self.rows("SELECT ok FROM t")[0][0], True)

    def test_plain_text(self) -> None:
        plain = {"Content-Type": "text/plain;charset=UTF-8"}
        script = f"{TABLE}; INSERT INTO t VALUES (1, ';'); INSERT INTO t(id) VALUES (1), (2);"
        self.assertEqual(
            self.errors("/db/execute", script + "DROP TABLE t", headers=plain), [UNIQUE]
        )
        (item,) = self.results("/db/query", ' ["SELECT * FROM t"]', headers=plain)
        self.assertEqual(item["values"], [[1, ";"]])

    def test_bad_input_changes_nothing(self) -> None:
        for path, body, cause in [
            ("", [], "no statements"),
            ("", {"a": TABLE}, "invalid request"),
            ("", [TABLE, 1], "statement 2"),
            ("", [TABLE, []], "statement 2"),
            ("", [TABLE, ["SELECT ?", [256]]], "unsupported type"),
            ("", [TABLE, ["SELECT :a", {"a": {}}]], "unsupported type"),
            ("", [TABLE, "SELECT 1\0"], "NUL"),
            ("", json.dumps([TABLE]) + "]", "JSON"),
            ("?timeout=5", [TABLE], "timeout is not a valid duration"),
            ("?freshness_strict", [TABLE], "requires freshness"),
            ("?qualify_columns", [TABLE], "not supported"),
        ]:
            with self.subTest(body):
                self.refused(self.call("/db/execute" + path, body), 400, cause)
        self.refused(self.call("/db/query?q="), 400, "query parameter not set")
        self.assertEqual(self.rows("SELECT * FROM sqlite_schema"), [])

    def test_a_query_never_writes(self) -> None:
        self.execute(TABLE, insert(1))
        refusal = ["attempt to change database via query operation"]
        for sql in ["DELETE FROM t RETURNING 1", "PRAGMA user_version=1", "BEGIN;DROP TABLE t"]:
            for flags in ("", "transaction&"):
                errors = self.errors(f"/db/query?{flags}q=" + sql.replace(" ", "+"))
                self.assertTrue(errors[0], sql)
        self.assertEqual(
            self.errors("/db/query", ["WITH x AS (SELECT 1) DELETE FROM t"]), refusal
        )
        script = ["PRAGMA foreign_keys=OFF", "DELETE FROM t", "SELECT 1"]
        self.assertNotIn("have run", str(self.errors("/db/query", script)))
        self.assertEqual(self.call("/db/execute?q=DROP+TABLE+t").status, 405)
        self.assertEqual(
            self.rows("SELECT id, user_version FROM t, pragma_user_version"), [[1, 0]]
        )

    def test_the_flag_transaction(self) -> None:
        self.execute(TABLE)
        path = "/db/request?transaction"
        before, failed = self.results(path, [insert(1), insert(1), insert(2)])
        codes = {"message": UNIQUE, "sqlite": {"code": 19, "extended_code": 1555}}
        self.assertEqual((before, failed), ({}, {"error": UNIQUE, "error_v2": codes}))
        self.assertIn("not enough", self.errors(path, [insert(1), ["SELECT ?"]])[1] or "")
        self.assertIn("within a transaction", self.errors(path, ["BEGIN", insert(1)])[0] or "")
        self.assertEqual(
            self.results(path, [insert(3), "SELECT id FROM t"])[1]["values"], [[3]]
        )
        reads = ["SELECT 1", "SELECT x", "SELECT 3"]
        errors = self.errors(
            "/db/query?transaction", reads, token=self.token(self.ns, "reader")
        )
        self.assertEqual(errors, [None, "no such column: x", None])

    def test_begin_and_commit(self) -> None:
        self.execute(
            TABLE, "BEGIN", insert(1), insert(2), "COMMIT", "BEGIN", insert(3), "ROLLBACK"
        )
        errors = self.errors("/db/execute", ["BEGIN", insert(1), insert(4), "COMMIT"])
        self.assertEqual(errors, [None, UNIQUE, None, None])
        _, last = self.errors("/db/execute", ["BEGIN", insert(5)])
        self.assertIn("rolled back", last or "")
        self.assertEqual(self.rows("SELECT id FROM t"), [[1], [2], [4]])
        for texts in (
            [["BEGIN; SELECT ?"], insert(6), "ROLLBACK"],
            ["BEGIN", insert(6), ["SAVEPOINT s; SELECT ?; ROLLBACK"], "BEGIN", "COMMIT"],
            ["BEGIN", insert(6), ["SAVEPOINT s; SELECT ?; RELEASE s"], "ROLLBACK", insert(7)],
        ):
            self.errors("/db/execute", texts)
        self.assertEqual(self.rows("SELECT id FROM t WHERE id > 4"), [[7]])

    def test_nothing_commits_after_a_broken_deferred_key(self) -> None:
        self.execute(TABLE, "CREATE TABLE c(t REFERENCES t DEFERRABLE INITIALLY DEFERRED)")
        broken = ["BEGIN", "INSERT INTO c VALUES (1)", "COMMIT"]
        error = self.errors("/db/execute", broken)[2]
        self.assertEqual(error, "FOREIGN KEY constraint failed")
        errors = self.errors("/db/execute", [*broken, insert(1), "ROLLBACK", insert(2)])
        self.assertEqual([bool(error) for error in errors], [0, 0, 1, 1, 0, 0])
        self.assertEqual(self.rows("SELECT id FROM t"), [[2]])

    def test_a_failed_text_leaves_no_transaction_to_the_next_ones(self) -> None:
        self.execute(TABLE, insert(1))
        half = "INSERT INTO t(id) VALUES (2); INSERT INTO t(id) VALUES (1)"
        for text in (f"BEGIN; {half}; COMMIT", f"SAVEPOINT s; {half}; RELEASE s"):
            for later in ([insert(3), insert(4)], ["BEGIN", insert(3), "COMMIT"]):
                first, *rest = self.errors("/db/request", [text, *later])
                self.assertEqual(first, UNIQUE)
                self.assertEqual([(one or "")[:7] for one in rest], ["not run"] * len(later))
        bad = "INSERT INTO t(id) VALUES (1)"
        for body in (
            [f"{bad}; BEGIN", insert(4), "ROLLBACK"],
            [f"{bad}; SAVEPOINT a", insert(4), "ROLLBACK TO a", "RELEASE a"],
            ["SAVEPOINT a", f"{bad}; RELEASE A", insert(4), "SELECT 1"],
        ):
            errors = self.errors("/db/request", body)
            self.assertIn("not run", errors[body.index(insert(4))] or "")
        self.assertEqual(self.rows("SELECT id FROM t"), [[1]])
        nested = f"SAVEPOINT s; {half}; RELEASE s"
        body = [f"BEGIN; {half}; COMMIT", "ROLLBACK", insert(3), "BEGIN", nested, "COMMIT"]
        self.assertEqual(
            self.errors("/db/request", body), [UNIQUE, None, None, None, UNIQUE, None]
        )
        body = [f"SAVEPOINT a; SAVEPOINT b; {bad}; RELEASE b", insert(4), "RELEASE a"]
        self.assertEqual(self.errors("/db/request", body), [UNIQUE, None, None])
        self.assertEqual(self.rows("SELECT id FROM t"), [[1], [2], [3], [4]])

    def test_errors_of_the_cluster_are_items(self) -> None:
        self.execute(TABLE)
        reader = self.token(self.ns, "reader")
        for path in ("/db/execute", "/db/request?transaction", "/db/execute?queue"):
            (item,) = self.results(path, [insert(1)], token=reader)
            self.assertEqual(item["error_v2"]["debros"], {"error": "EACCES", "reason": 1000018})
        slow, other = self.errors("/db/query?db_timeout=50ms", [ENDLESS, "SELECT x"])
        self.assertEqual(slow, "query timeout")
        self.assertNotIn("not run", other or "")
        body = [f"INSERT INTO t(a) {ENDLESS}", insert(1)]
        unknown, after = self.results("/db/execute?db_timeout=0.1s", body)
        self.assertIn("outcome unknown", unknown["error"])
        self.assertEqual(unknown["error_v2"]["debros"]["reason"], 1000003)
        self.assertIn("not run", after["error"])
        self.ns = "missing"
        self.assertIn(
            "missing", self.errors("/db/execute", [TABLE], token=self.admin_token)[0] or ""
        )

    def test_queue(self) -> None:
        bodies = [[TABLE, insert(1)], [insert(2), insert(1)], []]
        good, bad, empty = (self.call("/db/execute?queue&wait", body).json for body in bodies)
        self.assertEqual((good["results"], empty["results"]), ([], []))
        self.assertEqual([item["error"] for item in bad["results"]], [UNIQUE])
        self.assertLess(good["sequence_number"], bad["sequence_number"])
        self.assertEqual(self.rows("SELECT id FROM t"), [[1], [2]])

    def test_many_writes_share_entries_of_the_log(self) -> None:
        first = self.call("/db/execute?raft_index", [TABLE]).json["raft_index"]
        numbers = [1 if n % 1000 == 0 else n for n in range(1, 10001)]
        answer = self.call("/db/execute?raft_index", [insert(n) for n in numbers]).json
        results = [item.get("error") or item["last_insert_id"] for item in answer["results"]]
        self.assertEqual(results, [1, *(UNIQUE if n == 1 else n for n in numbers[1:])])
        self.assertLess(answer["raft_index"] - first, len(numbers) / 10)

    def test_shared_entries_change_no_result(self) -> None:
        rng = random.Random(1)
        forms = ["INSERT INTO t VALUES ({}, 0)"] * 6 + ["INSERT INTO c VALUES ({})"]
        forms += ["UPDATE t SET a = a + 1 WHERE id < {}", "DELETE FROM t WHERE id = {}"]
        for kind in ("", "DEFERRABLE INITIALLY DEFERRED"):
            script = ["DROP TABLE IF EXISTS c", "DROP TABLE IF EXISTS t", TABLE]
            script += [f"CREATE TABLE c(t REFERENCES t {kind})"]
            self.execute(*script)
            work = ["INSERT INTO c VALUES (500)", "INSERT INTO t VALUES (500, 0)"]
            work += [
                rng.choice(forms).format(rng.randrange(99)) for _ in range(20 if kind else 150)
            ]
            with closing(sqlite3.connect(":memory:", isolation_level=None)) as model:
                model.executescript(";".join(["PRAGMA foreign_keys = ON", *script]))
                wanted: list[object] = []
                for sql in work:
                    try:
                        wanted.append(model.execute(sql).rowcount)
                    except sqlite3.IntegrityError as error:
                        wanted.append(error.sqlite_errorcode)
                rows = [list(row) for row in model.execute("SELECT * FROM t")]
            got = [
                item["error_v2"]["sqlite"]["extended_code"]
                if "error" in item
                else item.get("rows_affected", 0)
                for item in self.results("/db/execute", work)
            ]
            self.assertEqual((got, self.rows("SELECT * FROM t")), (wanted, rows))

    def test_an_answer_that_is_too_large_says_what_has_run(self) -> None:
        self.execute(TABLE)
        rows = ENDLESS.replace("FROM n)", "FROM n LIMIT 200)").replace("max(i)", "i")
        wide = rows.replace("SELECT i FROM n", f"SELECT i AS {'x' * 900_000} FROM n")
        large, after = self.results("/db/request?associative", [wide, insert(1)])
        self.assertIn("has run, but its rows are left out", large["error"])
        self.assertEqual(after["rows_affected"], 1)


class ClusterTests(RqliteCase):
    def test_status_and_nodes_for_any_role(self) -> None:
        self.key = self.token(self.ns, "publisher")
        urls = {self.url(n) for n in (1, 2, 3)}

        def addresses() -> set[str]:
            return {n["api_addr"] for n in self.call("/nodes").json.values() if n["reachable"]}

        until(lambda: addresses() == urls)

        def agree() -> bool:
            nodes = self.call("/nodes?ver=2&nonvoters").json["nodes"]
            leader = self.call("/status").json["store"]["leader"]["node_id"]
            is_same = [node["id"] for node in nodes] == list(self.call("/nodes").json)
            return is_same and [node["id"] for node in nodes if node["leader"]] == [leader]

        until(agree)
        status = self.call("/status")
        self.assertNotRegex(status.text, "shop|default|size")
        self.assertIs(self.call("/status?key=store.raft.voter").json, True)
        self.assertEqual(self.call("/status?key=store.nothing.").json, {})

    def test_without_a_leader(self) -> None:
        self.execute(TABLE)
        self.node = self.cluster.leader() % 3 + 1
        until(lambda: self.errors("/db/query?level=none", ["SELECT * FROM t"]) == [None])
        until(lambda: len(self.call("/nodes").json) == self.nodes)
        for n in {1, 2, 3} - {self.node}:
            pause(self.cluster.pid(n))
            self.addCleanup(os.kill, self.cluster.pid(n), signal.SIGCONT)
        with ThreadPoolExecutor() as pool:
            nodes, status = pool.map(self.call, ["/nodes", "/status"])
        self.assertEqual((len(nodes.json), status.status), (3, 200))
        first, *rest = self.errors("/db/execute?timeout=100ms", [insert(n) for n in range(3)])
        self.assertTrue(first)
        self.assertEqual(rest, ["not run: an earlier statement has no answer"] * 2)
        read = "/db/query?level=none&q=SELECT+*+FROM+t"
        self.assertEqual(self.errors(read), [None])
        self.assertEqual(self.errors(read + "&freshness=10ms"), ["stale read"])
        self.assertEqual(self.errors(read + "&freshness=-1s"), ["stale read"])
        self.assertEqual(self.errors(read + "&freshness=-0s"), [None])

    def test_z_the_leader_is_killed(self) -> None:
        self.execute("CREATE TABLE t(writer, n)")
        leader = self.cluster.leader()
        others = [n for n in (1, 2, 3) if n != leader]
        self.node = others[0]
        counts, is_over = [0] * 4, False

        def write(me: int) -> None:
            path = "/db/execute?transaction" if me == 0 else "/db/execute"
            size = 1 if me == 1 else 20
            while not is_over:
                body: list[Any] = [
                    ["INSERT INTO t VALUES (?, ?)", me, counts[me] + i] for i in range(size)
                ]
                body = ["BEGIN", *body, "COMMIT"] if me == len(counts) - 1 else body
                self.assertEqual(set(self.errors(path, body, node=others[me % 2])), {None})
                counts[me] += size

        def await_progress() -> None:
            before = list(counts)
            until(
                lambda: all(w.done() or counts[i] > before[i] + 20 for i, w in enumerate(work))
            )

        with ThreadPoolExecutor() as pool:
            work = [pool.submit(write, me) for me in range(len(counts))]
            try:
                await_progress()
                self.kill(leader)
                await_progress()
            finally:
                is_over = True
        for me, writer in enumerate(work):
            writer.result()
            rows = self.rows(f"SELECT n FROM t WHERE writer = {me} ORDER BY rowid")
            self.assertEqual(rows, [[n] for n in range(counts[me])])
