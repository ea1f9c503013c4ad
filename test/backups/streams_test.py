"""Streams, consumers and capture go out of one cluster and into a new one, in each way."""

import json
import tempfile
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any, ClassVar

from cluster import Cluster, Namespace, RefusalError
from harness import soak

TABLES = ("streams", "consumers", "pending", "captures", "stream_orders", "stream_changes")
LISTED = "SELECT name FROM sqlite_schema ORDER BY 1"


def stream(ns: Namespace, *args: object) -> list[Any]:
    return [json.loads(line) for line in ns.run("stream", *args, "-ojsonl").splitlines()]


def state_of(ns: Namespace) -> list[Any]:
    queries = [f"SELECT * FROM debros_{name}" for name in (*TABLES, "stream_own")]
    return ns.sql("/db/query", [*queries, "SELECT rowid, * FROM item", LISTED])


def fill(ns: Namespace) -> str:
    """Message 1 is trimmed, 2 is pending, and 3 is new. Returns the receipt of 2."""
    ns.sql(
        "/db/execute", ["CREATE TABLE item(n)", "CREATE TABLE debros_stream_own AS SELECT 1"]
    )
    for name in ("orders", "changes"):
        ns.run("stream", "create", name)
    ns.run("stream", "capture", "changes", "item")
    ns.run("stream", "consumer", "orders", "billing", "--ack-wait", "24h")
    writes = [
        "INSERT INTO debros_stream_orders(id, payload) VALUES (1, 1), (2, x'ff00'), (3, 'c')",
        "INSERT INTO item VALUES (1), (2)",
        "DELETE FROM item WHERE n = 1",
    ]
    ns.sql("/db/execute", writes)
    first, second = stream(ns, "take", "orders", "billing", "--count", 2)
    ns.run("stream", "ack", first["receipt"])
    ns.run("stream", "trim", "orders", "--keep", "0s")
    return str(second["receipt"])


class Streams(unittest.TestCase):
    folder: ClassVar[Path]
    old: ClassVar[Cluster]
    new: ClassVar[Cluster]
    source: ClassVar[Namespace]
    receipt: ClassVar[str]

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(
            cls.enterClassContext(tempfile.TemporaryDirectory("", "debros-test-"))
        )
        cls.old, cls.new = (
            cls.enterClassContext(closing(Cluster(cls.folder / n))) for n in ("old", "new")
        )
        cls.old.prepare()
        cls.new.prepare()
        cls.source = cls.old.create(is_tenant=False)
        cls.old.update_archive()  # so the streams are in entries, and not in a base
        cls.receipt = fill(cls.source)
        cls.source.run("backup", cls.folder / "backup.db")
        (cls.folder / "dump.sql").write_bytes(cls.source.run("dump"))
        (cls.folder / "download.db").write_bytes(cls.source.http("/db/backup?vacuum"))

    def check(self, ns: Namespace) -> None:
        self.assertEqual(state_of(ns), state_of(self.source))
        drop = ["DROP TABLE IF EXISTS debros_ack"]
        self.assertRaisesRegex(RefusalError, "a stream needs it", ns.sql, "/db/execute", drop)
        writes = [
            f"INSERT INTO debros_ack VALUES ('{self.receipt}')",
            "INSERT INTO debros_stream_orders(id, payload) VALUES (3, 'again'), (4, 'd')",
            "DELETE FROM debros_stream_own",
            "DELETE FROM item",
        ]
        ns.sql("/db/execute", writes)
        taken = stream(ns, "take", "orders", "billing", "--count", 9)
        self.assertEqual([(x["seq"], x["payload"]) for x in taken], [(3, "c"), (4, "d")])
        (change,) = stream(ns, "read", "changes", "--after", 3)
        self.assertEqual(json.loads(change["payload"])["before"], {"n": 2, "rowid": 2})

    def test_commands(self) -> None:
        for command, file, is_tenant in (
            ("restore", "backup.db", False),  # by pages
            ("restore", "backup.db", True),  # by rows
            ("restore", "download.db", False),
            ("load", "backup.db", True),
            ("load", "dump.sql", False),
            ("tx", "dump.sql", False),
        ):
            with self.subTest(f"{command} {file} {is_tenant}"):
                ns = self.new.create(is_tenant)
                ns.run(command, self.folder / file)
                self.check(ns)

    @soak
    def test_copy(self) -> None:
        self.old.run("ns", "copy", self.source.name, "copy")
        self.check(Namespace(self.old, "copy"))

    def test_archive(self) -> None:
        self.old.update_archive()
        for is_tenant in (False, True):
            ns = self.new.create(is_tenant)
            ns.run("restore", "--from", *self.old.archive, "--of", self.source.name)
            self.check(ns)

    def test_no_reader_goes_on_in_another_history_without_an_event(self) -> None:
        """Each position of two histories, at each point of the retention."""
        old, new = self.old.create(is_tenant=False), self.new.create(is_tenant=False)
        append = ["INSERT INTO debros_stream_s(payload) VALUES (1), (2)"]
        old.run("stream", "create", "s")
        old.sql("/db/execute", append)
        new.http("/db/load", old.http("/db/backup"))
        old.sql("/db/execute", append)
        lost = stream(old, "read", "s")[2:]
        new.sql("/db/execute", append)
        kept = stream(new, "read", "s")[1:]
        new.run("stream", "create", "s", "--max-messages", 3)
        for first in (3, 4, 5):
            new.run("stream", "append", "s", "x")
            for at in lost + kept:
                got = stream(new, "read", "s", "--after", at["position"])[0]
                if at["seq"] < first - 1:
                    wanted = ("gap", kept[first - 3]["position"])
                    self.assertEqual((got["event"], got["position"]), wanted)
                else:
                    self.assertEqual(got["event"], "resync" if at in lost else "message")

    def test_other_streams_stay_unless_they_are_replaced(self) -> None:
        ns, file = self.new.create(is_tenant=False), self.folder / "backup.db"
        ns.run("stream", "create", "mine")
        self.assertRaisesRegex(RefusalError, "not empty", ns.run, "restore", file)
        self.assertRaisesRegex(RefusalError, "stream already exists", ns.run, "load", file)
        self.assertRaisesRegex(RefusalError, "^409", ns.http, "/db/load", file.read_bytes())
        self.assertEqual(ns.sql("/db/query", [LISTED]), [[]])
        for name in ("backup.db", "dump.sql"):
            ns.http("/db/load?replace", (self.folder / name).read_bytes())
            self.check(ns)
        self.assertRaises(RefusalError, ns.run, "query", "SELECT * FROM debros_stream_mine")

    @soak
    def test_a_file_without_streams_is_a_change_like_others(self) -> None:
        ns = self.new.create(is_tenant=False)
        ns.http("/db/load", (self.folder / "backup.db").read_bytes())
        ns.http("/db/load?replace", b"CREATE TABLE item(n); INSERT INTO item VALUES (5);")
        ns.run("load", "-", "--table", "item", stdin=b"n\n6\n")
        changes = [
            json.loads(x["payload"]) for x in stream(ns, "read", "changes", "--after", 3)
        ]
        self.assertEqual([x["op"] for x in changes], ["schema", "schema", "insert"])

    @soak
    def test_users_tables_with_our_names(self) -> None:
        ns = self.new.create(is_tenant=False)
        script = "".join(f"CREATE TABLE debros_{name} AS SELECT 7;" for name in TABLES)
        ns.http("/db/load", script.encode())
        self.new.run("ns", "copy", ns.name, "users")
        queries = [f"DELETE FROM debros_{name} RETURNING *" for name in TABLES]
        rows = Namespace(self.new, "users").sql("/db/request", queries)
        self.assertEqual(rows, [[[7]]] * len(TABLES))


if __name__ == "__main__":
    unittest.main()
