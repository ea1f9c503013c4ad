#!/usr/bin/env python3
"""What clients of HTTP hold while a namespace, a partition or a replica moves. For the soak.

Each test uses all four members together, and a group has three replicas.
"""

import itertools
import json
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

from console_test import node
from events import Events
from harness import Answer, GatewayCase, connect, process, until
from hrana import Stream, batch

KEYS = [f"k/{i}/v" for i in range(8)]
ROWS = 4000
_numbers = itertools.count()


class NamespaceMoves(GatewayCase):
    nodes = 4

    def admin(self, route: str, n: int = 1) -> Any:
        return self.request("GET", route, token=self.admin_token, node=n).json

    def create(self, *flags: object) -> str:
        name = f"ns{next(_numbers)}"
        self.debros("ns", "create", name, *(flags or ("--group", "new")))
        self.addCleanup(self.debros, "ns", "drop", name, "--now", "--yes")
        return name

    def group_of(self, name: str) -> int:
        parent, _, number = name.partition("~")
        info = self.admin(f"/ns/{parent}/admin/namespace")
        return int(info["partition_groups"][int(number)] if number else info["group"])

    def move(self, *names: str) -> None:
        self.debros("ns", "move", *names)

    def put(self, name: str, key: str, value: str) -> Answer:
        answer = self.request("PUT", f"/ns/{name}/kv/{key}", value, token=self.admin_token)
        self.assertEqual(answer.status, 204, answer.text)
        return answer

    def watch(self, n: int, name: str, prefix: str, last_id: str = "") -> Events:
        headers = {"Authorization": f"Bearer {self.admin_token}"}
        headers |= {"Last-Event-ID": last_id} if last_id else {}
        events = Events(self.url(n), f"/ns/{name}/watch?prefix={prefix}", headers)
        self.addCleanup(events.close)
        return events

    def changes(self, events: Events, name: str) -> Iterator[tuple[str, str]]:
        """After `resync`, it lists the keys."""
        while True:
            event = events.next()
            self.assertIn(event.name, ("put", "resync"), event.data)
            listed = event.name == "resync"
            for pair in self.admin(f"/ns/{name}/kv")["pairs"] if listed else [event.data]:
                yield pair["key"], pair["value"]

    def expect(self, events: Events, name: str, keys: list[str], value: str) -> None:
        missing = {(key, value) for key in keys}
        changes = self.changes(events, name)
        while missing:
            missing.discard(next(changes))

    def check_events(self, name: str, moved: str, prefixes: list[str]) -> None:
        places = list(itertools.product(self.cluster.numbers(), prefixes))
        streams = [self.watch(n, name, prefix) for n, prefix in places]
        for value in ("before", "after"):
            if value == "after":
                self.move(moved)
            for key in KEYS:
                self.put(name, key, value)
            for (_, prefix), events in zip(places, streams, strict=True):
                self.expect(events, name, [k for k in KEYS if k.startswith(prefix)], value)
        # A reader that was away during the move continues with its old id.
        for (n, prefix), events in zip(places, streams, strict=True):
            again = self.watch(n, name, prefix, events.ready.id)
            self.expect(again, name, [k for k in KEYS if k.startswith(prefix)], "after")

    def test_server_sent_events_miss_nothing(self) -> None:
        name = self.create()
        self.check_events(name, name, ["k/"])

    def test_server_sent_events_of_partitions_miss_nothing(self) -> None:
        name = self.create("--group", "new", "--partitions", 2)
        self.check_events(name, f"{name}~01", ["k/", *(key[:-1] for key in KEYS[:4])])

    def test_a_tag_of_a_key_stays(self) -> None:
        name = self.create()
        tag = {"If-Match": self.put(name, "k", "old").headers["ETag"]}
        self.move(name)
        for n, status in ((1, 204), (2, 412), (3, 412), (4, 412)):
            answer = self.request("PUT", f"/ns/{name}/kv/k", "new", tag, self.admin_token, n)
            self.assertEqual(answer.status, status, answer.text)

    def test_a_stream_keeps_its_transaction_and_its_stored_sql(self) -> None:
        names = [self.create()]
        names += [self.create("--group", self.group_of(names[0])) for _ in range(3)]
        streams = [Stream(self.url(n + 1), ns, self.admin_token) for n, ns in enumerate(names)]
        insert = {"type": "execute", "stmt": {"sql_id": 1}}
        for stream in streams:
            stream.send({"type": "store_sql", "sql_id": 1, "sql": "INSERT INTO t VALUES(1)"})
            stream.run("CREATE TABLE t(id)", "BEGIN IMMEDIATE")
            stream.send(insert)

        def keep(stream: Stream) -> None:
            while not move.done():
                self.assertEqual(stream.value("SELECT count(*) FROM t"), 1)
                wait([move], 0.2)
            stream.send(insert)
            stream.run("COMMIT")
            self.assertEqual(stream.value("SELECT count(*) FROM t"), 2)

        with ThreadPoolExecutor(1 + len(streams)) as pool:
            move = pool.submit(self.move, *names)
            list(pool.map(keep, streams))
            move.result()

    def test_a_cursor_is_whole_or_ends_with_an_error(self) -> None:
        name = self.create()
        fill = (
            f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ROWS}) "
            "SELECT i, hex(zeroblob(2000)) FROM n"
        )
        body = json.dumps({"baton": None, "batch": batch(fill)["batch"]})
        answers = []
        for n in self.cluster.numbers():
            connection = connect(self.url(n))
            self.addCleanup(connection.close)
            headers = {"Authorization": f"Bearer {self.admin_token}"}
            connection.request("POST", f"/ns/{name}/v3/cursor", body, headers)
            answers.append(connection.getresponse())
            answers[-1].readline()
        self.move(name)
        for answer in answers:
            *entries, last = map(json.loads, answer.read().splitlines())
            rows = [int(e["row"][0]["value"]) for e in entries if e["type"] == "row"]
            self.assertEqual(rows, list(range(1, len(rows) + 1)))
            self.assertEqual(last["type"], "step_end" if len(rows) == ROWS else "step_error")

    def test_min_index_from_before_and_after(self) -> None:
        name = self.create()
        self.debros("query", "-n", name, "CREATE TABLE t(id)")

        def insert() -> int:
            return int(self.cluster.query(1, "INSERT INTO t VALUES(1)", "-n", name)["index"])

        def check(index: int, least: int) -> None:
            for n in self.cluster.numbers():
                flags = ("-n", name, "--level", "none", "--min-index", index)
                (row,) = self.cluster.query(n, "SELECT count(*) AS n FROM t", *flags)
                self.assertGreaterEqual(row["n"], least)

        before = insert()
        self.move(name)
        check(before, 1)
        after = insert()
        self.assertGreater(after, before)
        check(after, 2)


class Console(GatewayCase):
    def test_partitions(self) -> None:
        self.debros("ns", "create", "shop", "--group", "new", "--partitions", 2)
        move = [process.DEBROS, "ns", "move", "shop~01", "--node", self.cluster.dir(1)]
        cluster = {"url": self.url(), "token": self.admin_token, "ns": "shop", "move": move}
        node("test/gateway/console/partitions_test.mjs", DEBROS_CLUSTER=json.dumps(cluster))


class ReplicaMoves(NamespaceMoves):
    """The replica that leads goes to the fourth member."""

    def move(self, *names: str) -> None:
        number = self.group_of(names[0])

        def group() -> Any:
            return next(g for g in self.admin("/admin/groups")["groups"] if g["id"] == number)

        def holders() -> set[str]:
            return {replica["peer"] for replica in group()["replicas"]}

        leader = until(lambda: group()["leader"])
        (heir,) = {m["id"] for m in self.admin("/admin/members")["members"]} - holders()
        self.debros("group", "move", number, leader, heir)
        until(lambda: leader not in holders())


if __name__ == "__main__":
    unittest.main()
