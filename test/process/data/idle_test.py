"""Real members with far more databases than they may have open."""

import contextlib
import os
import sqlite3

from harness import FolderCase, run, soak
from nodes import PoorNodes, eventually, main

PARTITIONS = 128


@soak
class Idle(FolderCase):
    def setUp(self) -> None:
        self.cluster = PoorNodes(os.path.join(self.folder, self.id()), 1)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.must("ns", "create", "shop")
        self.must("kv", "put", "-n", "shop", "k", "v")

    def must(self, *words: object) -> str:
        done = self.cluster.run(1, *words, "-t", "100s")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.strip()

    def push_out(self) -> None:
        self.must("ns", "create", "keys", "--partitions", PARTITIONS)
        self.assertFalse(os.path.exists(os.path.join(self.cluster.dir(1), "db/shop.db-wal")))

    def test_idle_databases_are_copied_checked_and_moved(self) -> None:
        self.push_out()
        self.must("kv", "put", "-n", "keys", "k", "v")
        self.must("ns", "move", "shop")
        self.cluster.nodes = 3
        for n in (2, 3):
            token = run("invite", "--node", self.cluster.dir(1)).stdout.strip()
            self.cluster.launch(n, "--invite", token)
            self.cluster.processes[n].wait_ready()
        eventually(self.cluster.has_voters)
        self.cluster.settle()  # a new voter has the entries, but may not have applied them
        self.must("cluster", "verify")
        self.must("backup", "-n", "keys", os.path.join(self.folder, "keys.db"))
        for n in self.cluster.numbers():
            self.assertNotIn("too many open files", self.cluster.said(n))
        self.cluster.kill()
        self.cluster.start()
        for ns in ("shop", "keys"):
            self.assertRegex(self.must("kv", "get", "-n", ns, "k"), r"value +v\n")

    def test_a_key_of_an_idle_database_expires_after_a_restart(self) -> None:
        self.must("kv", "put", "-n", "shop", "brief", "v", "--ttl", "30s")
        self.push_out()
        self.cluster.stop()
        self.cluster.start()
        path = os.path.join(self.cluster.dir(1), "db/shop.db")
        written = os.stat(path).st_mtime_ns
        eventually(lambda: os.path.exists(path + "-wal") or os.stat(path).st_mtime_ns > written)
        eventually(lambda: self.cluster.run(1, "kv", "get", "-n", "shop", "brief").returncode)

    def test_another_program_with_an_idle_file_stops_only_its_namespace(self) -> None:
        self.push_out()
        path = os.path.join(self.cluster.dir(1), "db/shop.db")
        with contextlib.closing(sqlite3.connect(path)) as other:
            other.execute("SELECT * FROM sqlite_schema").fetchall()
            done = self.cluster.run(1, "kv", "put", "-n", "shop", "k2", "v", "-t", "2s")
            self.assertNotEqual(done.returncode, 0)
            eventually(lambda: "has it open" in self.cluster.said(1))
            self.must("kv", "put", "k", "v")
        eventually(lambda: self.cluster.run(1, "kv", "get", "-n", "shop", "k").returncode == 0)

    def test_another_program_cannot_change_an_idle_file(self) -> None:
        self.push_out()
        path = os.path.join(self.cluster.dir(1), "db/shop.db")
        changes = ("DELETE FROM _debros_kv", "VACUUM", "PRAGMA journal_mode = DELETE")
        for sql in (*changes, "PRAGMA wal_checkpoint(TRUNCATE)"):
            other = sqlite3.connect(path, isolation_level=None)
            with contextlib.closing(other), contextlib.suppress(sqlite3.OperationalError):
                other.execute(sql).fetchall()
        self.assertRegex(self.must("kv", "get", "-n", "shop", "k"), r"value +v\n")
        self.must("kv", "put", "-n", "shop", "k2", "v")
        self.must("cluster", "verify")
        self.assertNotIn("damaged", self.cluster.said(1))


if __name__ == "__main__":
    main()
