"""Streams of Hrana whose requests reach any node, and nodes that stop."""

import http
import itertools
import json
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import Answer, GatewayCase, connect, soak, until
from hrana import CLOSE, StatementError, Stream, batch, execute

NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {}) "
ENDLESS = NUMBERS.format(-1) + "SELECT count(*) AS endless FROM n"


class RoundRobin(Stream):
    def __init__(self, urls: list[str], token: str) -> None:
        super().__init__("", "default", token)
        self.urls = itertools.cycle(urls)

    def post(self, path: str, body: object) -> Answer:
        self.url = next(self.urls)
        return super().post(path, body)


class Balancer(GatewayCase):
    nodes = 3

    def setUp(self) -> None:
        self.leader = self.cluster.leader()
        self.owner = self.leader % self.nodes + 1
        self.at(self.leader).run("CREATE TABLE IF NOT EXISTS t(v)", "DELETE FROM t")

    def at(self, node: int, token: str = "") -> Stream:
        return Stream(self.url(node), "default", token or self.default_token)

    def moved(self, *sqls: str, token: str = "") -> Stream:
        """A stream of `owner`, whose next requests go to another node."""
        db = self.at(self.owner, token)
        db.run(*sqls)
        db.url = self.url(self.leader)
        return db

    def count(self) -> int:
        return int(self.at(self.leader).value("SELECT count(DISTINCT v) FROM t"))

    def run_users(self, n: int) -> None:
        def add(user: int) -> None:
            urls = [self.url((user + i) % self.nodes + 1) for i in range(self.nodes)]
            db = RoundRobin(urls, self.default_token)
            db.run("BEGIN IMMEDIATE")
            db.rows("INSERT INTO t VALUES (?)", db.value("SELECT count(*) FROM t"))
            db.send(execute("COMMIT"), CLOSE)

        with ThreadPoolExecutor(n) as pool:
            list(pool.map(add, range(n)))
        self.assertEqual(self.count(), n)

    def test_transactions_go_round(self) -> None:
        self.run_users(9)

    @soak
    def test_many_transactions_go_round(self) -> None:
        self.run_users(200)

    @soak
    def test_a_transaction_waits_for_a_snapshot_of_the_leader(self) -> None:
        def read(user: int) -> None:
            db = self.at(user % self.nodes + 1)
            db.run("BEGIN", "SELECT * FROM t")
            time.sleep(5)
            db.run("COMMIT")

        with ThreadPoolExecutor(450) as pool:
            list(pool.map(read, range(450)))

    def test_large_requests_answers_and_cursors(self) -> None:
        db = self.moved("BEGIN")
        text = "".join(map(str, range(130_000)))
        self.assertEqual(db.rows("SELECT ?", text), [(text,)])
        rows = NUMBERS.format(40) + "SELECT i, hex(zeroblob(5000)) FROM n"
        entries = db.cursor(batch(rows, "INSERT INTO t VALUES (1)", "COMMIT", rows))
        numbers = [int(entry["row"][0]["value"]) for entry in entries if "row" in entry]
        self.assertEqual((numbers, self.count()), ([*range(1, 41)] * 2, 1))

    def test_the_caller_keeps_its_roles(self) -> None:
        db = self.moved("BEGIN", token=self.token("default", "reader"))
        self.assertEqual(db.try_send({"type": "no"}).json["code"], "PROTOCOL_ERROR")
        with self.assertRaisesRegex(StatementError, "SQLITE_AUTH: not authorized"):
            db.run("INSERT INTO t VALUES (1)")
        db.send(CLOSE)

    def test_a_client_that_leaves_cancels_its_request(self) -> None:
        db = self.moved("BEGIN", "INSERT INTO t VALUES (1)")
        link = connect(db.url)
        forever = execute(f"CREATE TABLE u AS {ENDLESS}")  # it has no timeout
        link.request(
            "POST", "/v2/pipeline", json.dumps({"baton": db.baton, "requests": [forever]})
        )
        until(lambda: "CREATE TABLE u" in self.debros("requests", "-o", "json"))
        link.close()
        self.at(self.leader).run("INSERT INTO t VALUES (2)")
        self.assertEqual(self.count(), 1)

    @soak
    def test_the_loss_of_the_owner_says_whether_the_request_may_have_run(self) -> None:
        idle, busy = self.moved("BEGIN"), self.moved("BEGIN")
        with ThreadPoolExecutor() as pool:
            running = pool.submit(busy.try_send, execute(ENDLESS))
            until(lambda: "endless" in self.debros("requests", "-o", "json"))
            self.kill(self.owner)
        answers = (running.result(), idle.try_send(execute("COMMIT")))
        self.assertEqual(
            [(answer.status, answer.json["code"]) for answer in answers],
            [(504, "OUTCOME_UNKNOWN"), (400, "STREAM_EXPIRED")],
        )

    def is_port_closed(self) -> bool:
        try:
            self.request("GET", "/livez", node=self.owner)
        except OSError:
            return True
        return False

    def test_a_stopping_node_lets_transactions_finish(self) -> None:
        early = self.at(self.owner)
        early.run("BEGIN", "INSERT INTO t VALUES (1)")
        self.kill(self.owner, signal.SIGTERM)
        until(
            lambda: self.request("GET", "/readyz", node=self.owner).status != http.HTTPStatus.OK
        )
        late = self.moved("BEGIN")
        early.run("COMMIT")
        until(self.is_port_closed)
        late.run("INSERT INTO t VALUES (2)", "COMMIT")
        self.assertEqual(self.count(), 2)

    @soak
    def test_a_transaction_cannot_keep_a_node_from_stopping(self) -> None:
        node = self.single()
        Stream(node.url, "default", node.token()).run("BEGIN IMMEDIATE")
        self.assertEqual(node.process.stop(), 0)
        self.assertNotIn("no next request in time", node.log())


if __name__ == "__main__":
    unittest.main()
