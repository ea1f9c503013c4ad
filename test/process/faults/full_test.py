"""A database that has reached its limit: nothing more goes in until something goes out."""
import os
import sqlite3
import unittest

from harness import FolderCase, Process, run

LIMIT = 1 << 20
ROWS = ("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10) "
        "INSERT INTO t SELECT randomblob(20000) FROM n")


class Full(FolderCase):
    def start(self, limit):
        process = Process("node", "--data-dir", self.dir, "--set",
                          f"database.max_database_size={limit}")
        self.addCleanup(process.kill)
        return process.wait_ready()

    def run_here(self, command, *args, **more):
        return run(command, "--node", self.dir, *args, **more)

    def works(self, command, *args, **more):
        done = self.run_here(command, *args, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def is_refused(self, command, *args, **more):
        self.fails(self.run_here(command, *args, **more), 5,
                   "the database of the namespace default has 1",
                   f"its limit is {LIMIT}: delete rows and run VACUUM, or raise "
                   "database.max_database_size")

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def test_a_way_in_and_a_way_out(self):
        self.dir = os.path.join(self.folder, "node")
        self.assertEqual(run("init", "--data-dir", self.dir).returncode, 0)
        node = self.start(LIMIT)
        self.works("query", "CREATE TABLE t(v)")
        for _ in range(10):
            done = self.run_here("query", ROWS)
            if done.returncode != 0:
                break
        self.is_refused("query", ROWS)

        # Whatever can make it larger, on each way.
        self.is_refused("query", "UPDATE t SET v = NULL")
        self.is_refused("tx", "-", stdin="DELETE FROM t; INSERT INTO t VALUES (1);")
        source = os.path.join(self.folder, "source.db")
        with sqlite3.connect(source) as db:
            db.execute("CREATE TABLE other AS SELECT 1 AS a")
        db.close()
        self.is_refused("load", source)
        migrations = os.path.join(self.folder, "migrations")
        os.mkdir(migrations)
        first = self.write("migrations/1_more.sql", "INSERT INTO t VALUES (1);")
        self.is_refused("migrate", migrations)

        # Nothing else.
        self.works("kv", "put", "key", "value")
        self.works("ns", "create", "other")
        self.works("query", "-n", "other", "CREATE TABLE t(v)")
        self.assertIn("t", self.works("schema"))
        self.works("query", "CREATE TABLE IF NOT EXISTS t(v)")
        self.assertEqual(node.stop(), 0)
        node = self.start(LIMIT)
        self.is_refused("query", ROWS)
        os.remove(first)
        self.write("migrations/1_less.sql", "DELETE FROM t WHERE rowid > 10;")
        self.works("migrate", migrations)
        self.works("query", "VACUUM")
        self.works("query", ROWS)

        # A higher limit helps as well.
        for _ in range(10):
            if self.run_here("query", ROWS).returncode != 0:
                break
        self.is_refused("query", ROWS)
        self.assertEqual(node.stop(), 0)
        self.start(2 * LIMIT)
        self.works("query", ROWS)

    def test_no_key_outlasts_an_hour_and_locks_work(self):
        self.dir = os.path.join(self.folder, "keys")
        self.assertEqual(run("init", "--data-dir", self.dir).returncode, 0)
        self.start(100 * LIMIT)
        self.works("query", "CREATE TABLE t AS SELECT zeroblob(20 << 20) AS v")
        self.works("ns", "set", "default", "max_size=1MiB")
        self.works("kv", "put", "key", "value", "--ttl", "59m")
        touch = '{"op": "touch", "key": "key"}'
        for args in (["touch", "key"], ["touch", "key", "--ttl", "2h"], ["add", "key"],
                     ["put", "_lock/a", "value", "--ttl", "2h"], ["commit", "-"]):
            self.fails(self.run_here("kv", *args, stdin=touch), 5, "max_size")
        self.works("kv", "touch", "key", "--ttl", "1h")
        taken = [self.run_here("kv", "put", f"large{i}", "-", "--ttl", "1m",
                               stdin="x" * 1000000).returncode for i in range(6)]
        self.assertEqual(taken, [0, 0, 0, 0, 5, 5])
        self.works("kv", "lock", "short", "--", "true")
        self.works("kv", "lock", "long", "--ttl", "2h", "--", "true")


if __name__ == "__main__":
    unittest.main()
