"""What a namespace with partitions can do besides requests for keys."""

import contextlib
import json
import sqlite3
import sys
from pathlib import Path
from typing import Any

from harness import DEBROS, Cluster, ClusterCase, Process, run, soak
from nodes import eventually, main

HOUR_MS = 3_600_000


class Tools(ClusterCase):
    """`shop` has a table and keys. Its partitions are in two groups."""

    nodes = 1
    partitions = 8
    n_keys = 600
    keys: dict[str, str]

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.keys = {f"users/{i}/name": f"value {i}" for i in range(cls.n_keys)}
        lines = [{"key": "users/0/name", "value": "a later line replaces it"}]
        lines += [{"key": key, "value": value} for key, value in cls.keys.items()]
        for name in ("one", "two"):
            cls.ok("ns", "create", name, "--group", "new")
        cls.ok("ns", "create", "shop", "--partitions", cls.partitions)
        cls.ok("query", "-n", "shop", "CREATE TABLE t AS SELECT 7 AS id")
        cls.ok("kv", "import", "-", "-n", "shop", stdin="\n".join(map(json.dumps, lines)))
        cls.ok("kv", "put", "short", "v", "--ttl", "1h", "-n", "shop")
        cls.keys["short"] = "v"

    @classmethod
    def ok(cls, *args: object, **more: Any) -> str:
        done = cls.cluster.run(cls.nodes, *args, **more)
        assert done.returncode == 0, f"{args}: {done.stderr}"
        return str(done.stdout)

    def path(self, name: str) -> Path:
        return Path(self.folder, name)

    def has_all(self, ns: str, partitions: int, cluster: Any = None) -> None:
        cluster = cluster or self.cluster
        lines = cluster.run(1, "kv", "export", "-n", ns).stdout.splitlines()
        pairs = [json.loads(line) for line in lines]
        self.assertEqual({pair["key"]: pair["value"] for pair in pairs}, self.keys)
        (short,) = (pair for pair in pairs if pair.get("ttl_ms"))
        self.assertEqual(short["key"], "short")
        self.assertTrue(HOUR_MS / 2 < short["ttl_ms"] <= HOUR_MS, short)
        self.assertEqual(cluster.query(1, "SELECT id FROM t", "-n", ns), [{"id": 7}])
        shown = cluster.json(1, "ns", "show", ns)
        self.assertEqual((shown["keys"], shown["tables"]), (len(self.keys), 1))
        self.assertEqual(shown.get("partitions", 0), partitions)

    def as_tenant(self, role: str, command: str, ns: str, file: Path) -> None:
        code = self.ok("ns", "code", ns, role).strip()
        key = self.path(f"{ns}-{role}.key")
        done = run(command, "-n", ns, file, "--node", code, "--identity", key)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_backup_is_one_file_with_all_keys(self) -> None:
        file = self.path("backups") / "shop.db"
        file.parent.mkdir()
        done = self.cluster.json(1, "backup", "-n", "shop", file)
        self.assertEqual(list(file.parent.iterdir()), [file])
        self.assertEqual(done["bytes"], file.stat().st_size)
        with contextlib.closing(sqlite3.connect(file)) as db:
            self.assertEqual(db.execute("PRAGMA integrity_check").fetchall(), [("ok",)])
            pairs = db.execute("SELECT key, value FROM _debros_kv").fetchall()
            self.assertEqual({k.decode(): v.decode() for k, v in pairs}, self.keys)
            sums = "SELECT count(*), max(number), sum(keys) FROM _debros_backup_partitions"
            wanted = (self.partitions, self.partitions - 1, len(self.keys))
            self.assertEqual(db.execute(sums).fetchone(), wanted)
        other = Cluster(str(self.path("other")), 1)
        self.addCleanup(other.stop)
        other.start()
        other.json(1, "restore", "-n", "shop", file)
        self.has_all("shop", self.partitions, other)
        refused = other.run(1, "restore", "-n", "default", "--partitions", 2, file)
        self.fails(refused, 6, "has no partitions")
        other.json(1, "restore", "-n", "fewer", "--partitions", 2, file)
        self.has_all("fewer", 2, other)

    @soak
    def test_a_single_partition_has_no_backup(self) -> None:
        file = self.path("part.db")
        self.fails(self.cluster.run(1, "backup", "-n", "shop~03", file), 2, "is a partition")
        self.assertFalse(file.exists())

    def test_a_copy_keeps_or_changes_the_partitions(self) -> None:
        self.ok("ns", "copy", "shop", "same")
        self.has_all("same", self.partitions)
        self.ok("ns", "copy", "shop", "plain", "--partitions", 0)
        self.has_all("plain", 0)
        self.ok("ns", "copy", "plain", "more", "--partitions", 16)
        self.has_all("more", 16)

    @soak
    def test_the_admin_of_a_namespace_restores_many_keys(self) -> None:
        file = self.path("tenant.db")
        self.as_tenant("reader", "backup", "shop", file)
        for ns, partitions in (("own", 0), ("own2", 2)):
            self.ok("ns", "create", ns, *(["--partitions", 2] if partitions else []))
            self.as_tenant("admin", "restore", ns, file)
            self.has_all(ns, partitions)

    @soak
    def test_a_dump_has_all_keys_and_loads_into_partitions(self) -> None:
        self.path("shop.sql").write_text(self.ok("dump", "-n", "shop"), "utf-8")
        self.ok("ns", "create", "loaded", "--partitions", 4)
        self.ok("load", "-n", "loaded", self.path("shop.sql"))
        self.has_all("loaded", 4)

    @soak
    def test_an_automatic_backup_has_the_keys(self) -> None:
        self.ok("ns", "set", "shop", "backup=1h")
        folder = Path(self.cluster.dir(1)).parent
        eventually(lambda: list(folder.glob("*/backups/*.db")), timeout=100)
        file, *_ = files = list(folder.glob("*/backups/*.db"))
        self.assertEqual({each.name.split("-")[0] for each in files}, {"shop"})
        with contextlib.closing(sqlite3.connect(file)) as db:
            count = db.execute("SELECT count(*) FROM _debros_kv").fetchone()
        self.assertEqual(count, (len(self.keys),))

    @soak
    def test_show_and_the_metrics_add_the_partitions_up(self) -> None:
        shown = self.cluster.json(1, "ns", "show", "shop")
        self.assertEqual(set(shown["partition_groups"].split()), {"1", "2"})
        self.assertGreater(shown["bytes"], self.partitions * 16384)
        size = 'debros_database_size_bytes{namespace="shop"} '
        eventually(lambda: f"{size}{shown['bytes']}\n" in self.ok("metrics"), timeout=60)
        self.assertNotIn("~", self.ok("metrics"))

    @soak
    def test_max_size_counts_for_all_partitions_together(self) -> None:
        self.ok("ns", "create", "small", "--partitions", 8)
        self.ok("ns", "set", "small", "max_size=1MiB", "max_requests=2")
        # A short time to live uses the reserve too.
        lines = [{"key": f"k{i}", "value": "v" * 20000, "ttl_ms": 600000} for i in range(250)]
        text = "\n".join(map(json.dumps, lines))
        self.fails(self.cluster.run(1, "kv", "import", "-", "-n", "small", stdin=text), 5)
        shown = self.cluster.json(1, "ns", "show", "small")
        self.assertGreater(shown["keys"], 50)
        self.assertEqual(len(self.cluster.json(1, "kv", "list", "-n", "small")), shown["keys"])
        self.ok("kv", "lock", "turn", "-n", "small", "--", "true")

    def test_a_lock_has_one_key(self) -> None:
        self.ok("ns", "create", "locks", "--partitions", 4)
        lock = ("kv", "lock", "turn", "-n", "locks")
        tell = "import os, time; print(os.environ['DEBROS_LOCK_NUMBER'], flush=True); "
        holder = Process(
            *lock, "--node", self.cluster.dir(1), "--ttl", "10m", "--",
            sys.executable, "-c", tell + "time.sleep(300)",
        )  # fmt: skip
        self.addCleanup(holder.kill)
        eventually(lambda: holder.stdout)
        keys = self.cluster.json(1, "kv", "list", "-n", "locks")
        self.assertEqual([row["key"] for row in keys], ["_lock/turn"])
        self.fails(self.cluster.run(1, *lock, "--wait", "1ms", "--", "true"), 5, "others hold")
        self.ok("kv", "delete", "_lock/turn", "-n", "locks")
        self.assertEqual(holder.process.wait(60), 5)
        number = self.ok(*lock, "--", sys.executable, "-c", tell)
        self.assertGreater(int(number), int(holder.stdout[0]))
        self.assertEqual(self.cluster.json(1, "kv", "list", "-n", "locks"), [])

    @soak
    def test_a_lock_is_renewed(self) -> None:
        inner = (DEBROS, "kv", "get", "_lock/long", "-n", "shop", "--node", self.cluster.dir(1))
        lock = ("kv", "lock", "long", "-n", "shop", "--ttl", "6s", "--")
        self.ok(*lock, "sh", "-c", 'sleep 8; exec "$@"', "sh", *inner)

    @soak
    def test_sealed_values_are_renewed_in_all_partitions(self) -> None:
        self.ok("ns", "create", "secrets", "--partitions", 4)
        where = ("-n", "secrets")
        self.ok("seal", "create", "cards", *where)
        pairs = ({"key": f"card/{i}", "value": "secret"} for i in range(20))
        lines = "\n".join(map(json.dumps, pairs))
        self.ok("kv", "import", "-", "--seal", "cards", *where, stdin=lines)
        renewed = self.cluster.json(self.nodes, "seal", "renew", "cards", *where)
        self.assertEqual(renewed, {"renewed": 20, "skipped": 0})
        self.ok("ns", "copy", "secrets", "secrets2", "--partitions", 2)
        self.assertNotIn("secret", self.ok("kv", "export", "-n", "secrets2"))
        opened = self.ok("kv", "export", "--seal", "cards", "-n", "secrets2")
        self.assertEqual(opened.count('"secret"'), 20)


@soak
class ManyPartitions(Tools):
    """The same on three nodes."""

    nodes = 3
    partitions = 256
    n_keys = 5000


if __name__ == "__main__":
    main()
