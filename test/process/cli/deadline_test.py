"""migrate, load and restore have no deadline, but --timeout, Ctrl-C or a lost node end them."""
import contextlib
import os
import signal
import sqlite3
import time
import unittest

from harness import ClusterCase, Process, soak

ENDLESS = ("INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "
           "SELECT count(*) FROM n")
SLOW_INDEX = "CREATE INDEX slow ON big(length(hex(zeroblob(1000000 + a))))"


class Deadline(ClusterCase):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.query(1, "CREATE TABLE t(a)")
        cls.file = os.path.join(cls.folder, "slow.db")
        with contextlib.closing(sqlite3.connect(cls.file)) as db:  # minutes for its index
            db.executescript(f"""
                CREATE TABLE big(a); CREATE INDEX slow ON big(a + 0);
                INSERT INTO big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n
                    LIMIT 100000) SELECT i FROM n;
                PRAGMA writable_schema = ON;
                UPDATE sqlite_schema SET sql = '{SLOW_INDEX}' WHERE name = 'slow';""")
        cls.migrations = os.path.join(cls.folder, "migrations")
        os.mkdir(cls.migrations)
        with open(os.path.join(cls.migrations, "001_endless.sql"), "w") as file:
            file.write(ENDLESS)

    def begin(self, *args):
        """Returns when its long write has outlived database.request_timeout."""
        command = Process(*args, "--node", self.cluster.dir(1),
                          "--set", "database.request_timeout=1s",
                          "--set", "client.connect_timeout=60s")
        self.addCleanup(command.kill)
        end = time.monotonic() + 60
        while self.cluster.run(1, "query", "-t", "1200ms", "DELETE FROM t").returncode == 0:
            self.assertLess(time.monotonic(), end)
        self.assertIsNone(command.process.poll(), command.stderr)
        return command

    def tables(self):
        self.cluster.query(1, "DELETE FROM t", "--timeout", "60s")
        return self.cluster.cell(1, "SELECT group_concat(name) FROM sqlite_schema "
                                    "WHERE tbl_name NOT GLOB '_debros*'")

    @soak
    def test_an_explicit_timeout_counts(self):
        for args in (["migrate", self.migrations], ["load", self.file],
                     ["restore", self.file, "-n", "restored"]):
            with self.subTest(args[0]):
                self.fails(self.cluster.run(1, *args, "--timeout", "1s"), 5)
        self.assertEqual(self.tables(), "t")

    def test_ctrl_c_ends_the_index_of_load(self):
        self.assertEqual(self.begin("load", self.file).stop(signal.SIGINT), 130)
        self.assertEqual(self.tables(), "t")

    def test_migrate_ends_without_a_node(self):
        command = self.begin("migrate", self.migrations)
        self.cluster.stop()
        self.addCleanup(self.cluster.start)
        self.assertEqual(command.process.wait(60), 5)


if __name__ == "__main__":
    unittest.main(verbosity=2)
