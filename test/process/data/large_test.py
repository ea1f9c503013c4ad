"""A dump of sqlite3 goes in by one command and out again, equal; a backup of it comes back,
and a new member gets it. DEBROS_LONG=1: a million rows, and what the processes may hold."""
import os
import subprocess
import unittest

from harness import DEBROS, ClusterCase, Process, environment, run
from memory import SANITIZED

LONG = os.environ.get("DEBROS_LONG") == "1"
ROWS = 1_000_000 if LONG else 5_000
MOST = 400 << 20  # bytes in one process, whatever the size of the files

SCHEMA = """
CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE);
CREATE TABLE item(id INTEGER PRIMARY KEY AUTOINCREMENT, customer REFERENCES customer(id),
  price REAL, code BLOB, about TEXT);
CREATE TABLE log(at INTEGER, what TEXT);
INSERT INTO customer WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE
  i < 1000) SELECT i, 'customer ' || i FROM n;
INSERT INTO item WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
  SELECT i, 1 + i %% 1000, i / 7.0, randomblob(16), hex(randomblob(60)) || ' it''s' FROM n;
CREATE INDEX by_customer ON item(customer, price);
CREATE INDEX by_code ON item(code);
CREATE VIEW spent AS SELECT customer, sum(price) AS sum FROM item GROUP BY customer;
CREATE TRIGGER gone AFTER DELETE ON item BEGIN INSERT INTO log VALUES (old.id, old.about); END;
"""


def sqlite(path, text):
    """What sqlite3 says to it."""
    return subprocess.run(["sqlite3", "-bail", path], input=text, text=True, check=True,
                          capture_output=True).stdout


class Large(ClusterCase):
    nodes = 1

    def file(self, name):
        return os.path.join(self.cluster.folder, name)

    def command(self, *args, out=None):
        """Runs it to its end, with at most MOST bytes in memory."""
        with open(out or os.devnull, "wb") as stdout:
            process = subprocess.Popen([DEBROS, *args, "--node", self.cluster.dir(1)],
                                       stdin=subprocess.DEVNULL, stdout=stdout,
                                       env=environment(TMPDIR=self.cluster.folder))
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        self.assertEqual(process.returncode, 0, args)
        self.bounded(args[0], usage.ru_maxrss << 10)

    def bounded(self, what, held):
        if LONG:
            print(f"{what}: {held >> 20} MiB at most", flush=True)
        if not SANITIZED:
            self.assertLess(held, MOST, what)

    def node_bounded(self, pid):
        with open(f"/proc/{pid}/status", encoding="ascii") as file:
            peak = next(line for line in file if line.startswith("VmHWM"))
        self.bounded("the node", int(peak.split()[1]) << 10)

    def test_in_and_out_again(self):
        old, script = self.file("old.db"), self.file("old.sql")
        sqlite(old, SCHEMA % ROWS)
        with open(script, "wb") as out:
            subprocess.run(["sqlite3", old, ".dump"], stdout=out, check=True)
        self.command("load", script)
        self.command("dump", out=self.file("new.sql"))
        self.command("backup", self.file("backup.db"))
        self.command("restore", "-n", "copy", self.file("backup.db"))
        self.command("backup", "-n", "copy", self.file("copy.db"))
        with open(self.file("new.sql"), "rb") as text:
            subprocess.run(["sqlite3", "-bail", self.file("new.db")], stdin=text, check=True)
        self.node_bounded(self.cluster.pid(1))
        for new in ("new.db", "backup.db", "copy.db"):
            self.same(old, self.file(new))
        self.join()

    def same(self, old, new):
        tables = ("customer", "item", "log", "sqlite_sequence")
        differ = " UNION ALL ".join(
            f"SELECT count(*) FROM (SELECT * FROM {a}.{t} EXCEPT SELECT * FROM {b}.{t})"
            for t in tables for a, b in (("main", "new"), ("new", "main")))
        self.assertEqual(sqlite(old, f"ATTACH '{new}' AS new; {differ};").split(),
                         ["0"] * 2 * len(tables))
        names = "SELECT type, name FROM sqlite_schema WHERE name NOT LIKE '%debros%' ORDER BY 1, 2;"
        self.assertEqual(sqlite(new, names), sqlite(old, names))

    def join(self):
        """By a snapshot, where the log has no beginning any more."""
        invite = run("invite", "--node", self.cluster.dir(1)).stdout.strip()
        folder = self.file("joined")
        self.assertEqual(run("join", invite, "--data-dir", folder).returncode, 0)
        process = Process("node", "--data-dir", folder).wait_ready()
        self.addCleanup(process.kill)
        count = run("query", "-ocsv", "--node", folder, "--identity",
                    os.path.join(self.cluster.dir(1), "operator.key"),
                    "SELECT count(*) FROM item", timeout=600)
        self.assertEqual(count.stdout.splitlines()[1:], [str(ROWS)], count.stderr)
        self.node_bounded(process.process.pid)


if __name__ == "__main__":
    unittest.main()
