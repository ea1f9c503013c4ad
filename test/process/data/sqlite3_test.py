"""Somebody looks into a node's databases with the program sqlite3."""
import json
import os
import shutil
import signal
import subprocess
import unittest

from harness import FolderCase, Process, run
from nodes import eventually


class Sqlite3(FolderCase):
    def setUp(self):
        self.dir = os.path.join(self.folder, self._testMethodName)
        self.database = os.path.join(self.dir, "db", "default.db")
        self.assertEqual(run("init", "--data-dir", self.dir).returncode, 0)
        self.start()
        self.query("CREATE TABLE book(title)")
        self.query("INSERT INTO book VALUES ('one'), ('two')")

    def start(self):
        self.process = Process("node", "--data-dir", self.dir, "--listen",
                               "/ip4/127.0.0.1/tcp/0")
        self.addCleanup(self.process.kill)
        return self.process.wait_ready()

    def query(self, sql):
        done = run("query", "--node", self.dir, "-o", "csv", sql)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip().split("\r\n")[-1]

    def look(self, sql, database=None):
        """What sqlite3 says, and complains of."""
        done = subprocess.run(["sqlite3", database or self.database, sql], text=True,
                              capture_output=True, timeout=60, check=False)
        return done.stdout.strip(), done.stderr.strip()

    def reads_and_cannot_write(self, rows):
        self.assertEqual(self.look("SELECT count(*) FROM book"), (rows, ""))
        for sql in ("INSERT INTO book VALUES (3)", "VACUUM", "PRAGMA user_version = 3",
                    "PRAGMA journal_mode = DELETE"):
            self.assertIn("readonly", self.look(sql)[1], sql)
        self.assertEqual(self.look("PRAGMA integrity_check"), ("ok", ""))

    def files_have(self, rows: str) -> bool:
        """The node keeps other programs out, so this reads a copy."""
        copy = os.path.join(self.folder, "seen.db")
        for end in ("", "-wal"):
            shutil.copyfile(self.database + end, copy + end)
        return self.look("SELECT count(*) FROM book", copy)[0] == rows

    def test_beside_the_node_and_after_it(self):
        self.assertIn("database is locked", self.look("SELECT * FROM book")[1])
        self.query("INSERT INTO book VALUES ('three')")
        eventually(self.files_have, "3")  # an idle node writes its pages
        self.process.stop(signal.SIGKILL)
        self.reads_and_cannot_write("3")
        self.start()
        self.query("INSERT INTO book VALUES ('four')")
        self.assertEqual(self.process.stop(), 0)
        self.reads_and_cannot_write("4")
        copy = os.path.join(self.folder, "copy.db")
        self.assertEqual(self.look(f"VACUUM INTO '{copy}'"), ("", ""))
        self.assertEqual(self.look("DELETE FROM book; SELECT count(*) FROM book", copy),
                         ("0", ""))
        self.start()
        self.assertEqual(self.query("SELECT count(*) FROM book"), "4")

    def shell(self, database, sql, says):
        """A shell that has read, and stays."""
        shell = subprocess.Popen(["sqlite3", database], text=True, stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE)
        self.addCleanup(shell.stdout.close)
        self.addCleanup(shell.kill)
        shell.stdin.write(sql + ";\n")
        shell.stdin.flush()
        self.assertEqual(shell.stdout.readline(), says + "\n")
        return shell

    def test_shells_that_are_still_open(self):
        """The node starts when they have ended, and not before; it finds everything."""
        done = run("dht", "put", "--node", self.dir, "greeting", "hello", "-o", "json")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.process.stop(), 0)
        shells = [self.shell(self.database, "SELECT count(*) FROM book", "2"),
                  self.shell(os.path.join(self.dir, "network.db"),
                             "SELECT count(*) FROM dht_values", "1")]
        node = Process("node", "--data-dir", self.dir, "--listen", "/ip4/127.0.0.1/tcp/0")
        self.addCleanup(node.kill)
        for shell in shells:
            with self.assertRaises(subprocess.TimeoutExpired):
                node.process.wait(0.3)
            self.assertEqual(node.stdout, [])
            shell.stdin.close()
            self.assertEqual(shell.wait(60), 0)
        node.wait_ready()
        self.assertEqual(self.query("SELECT count(*) FROM book"), "2")
        done = run("dht", "get", "--node", self.dir, "--raw", json.loads(done.stdout)["key"])
        self.assertEqual((done.returncode, done.stdout), (0, "hello"), done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
