"""A namespace becomes a SQLite file while the cluster works, and a namespace again."""
import json
import os
import sqlite3
import threading
import time
import unittest

from harness import ClusterCase, Process, run

SCHEMA = """
CREATE TABLE zone(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE);
CREATE TABLE "a ""b"" c"(zone REFERENCES zone(id), size REAL, body BLOB,
                           twice AS (size * 2));
CREATE TABLE tag(name TEXT PRIMARY KEY, n) WITHOUT ROWID;
CREATE VIRTUAL TABLE words USING fts5(title, body);
CREATE INDEX by_size ON "a ""b"" c"(size);
CREATE VIEW large AS SELECT * FROM "a ""b"" c" WHERE size > 10;
CREATE TABLE seen(what);
CREATE TABLE without_rows(zone REFERENCES zone(id));
CREATE TRIGGER sees AFTER INSERT ON zone BEGIN INSERT INTO seen VALUES(new.name); END;
INSERT INTO zone(id, name) VALUES(7, 'north'), (9, 'süd');
DELETE FROM zone WHERE id = 9;
INSERT INTO "a ""b"" c" VALUES(7, 1.5, x'00ff'), (NULL, 12, NULL);
CREATE TABLE chicken(id INTEGER PRIMARY KEY, egg REFERENCES egg(id)
                     DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE egg(id INTEGER PRIMARY KEY, chicken REFERENCES chicken(id), next REFERENCES egg(id));
INSERT INTO chicken VALUES(1, 2);
INSERT INTO egg VALUES(1, 1, NULL), (2, 1, 1);
UPDATE egg SET next = 2 WHERE id = 1;
PRAGMA user_version = 12;
INSERT INTO tag VALUES('x', 9007199254740993), ('y', NULL);
INSERT INTO words(rowid, title, body) VALUES(40, 'tea', 'green leaves');
"""
LOOKS = ["SELECT * FROM zone", 'SELECT rowid, * FROM "a ""b"" c"', "SELECT * FROM large",
         "SELECT * FROM tag", "SELECT * FROM chicken", "SELECT * FROM egg", "PRAGMA user_version", "SELECT * FROM seen", "SELECT * FROM sqlite_sequence",
         "SELECT rowid, title FROM words WHERE words MATCH 'leaves'",
         "SELECT type, name, sql FROM sqlite_schema WHERE name NOT LIKE '\\_debros%' "
         "ESCAPE '\\' AND name NOT LIKE 'sqlite%' ORDER BY name"]


class Backup(ClusterCase):
    nodes = 2

    def path(self, name):
        return os.path.join(self.folder, name)

    def record(self, *args, **more):
        done = run(*args, "-o", "json", **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def fill(self, ns):
        done = run("ns", "create", ns, "--node", self.cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)
        done = run("tx", "--node", self.cluster.dir(1), "--namespace", ns, "-", stdin=SCHEMA)
        self.assertEqual(done.returncode, 0, done.stderr)

    def look(self, ns):
        return [self.record("query", "--node", self.cluster.dir(2), "--namespace", ns, sql)
                for sql in LOOKS]

    def test_there_and_back(self):
        self.fill("shop")
        done = run("kv", "put", "--node", self.cluster.dir(1), "--namespace", "shop", "k", "v")
        self.assertEqual(done.returncode, 0, done.stderr)
        file = self.path("shop.db")
        told = self.record("backup", "--node", self.cluster.dir(2), "--namespace", "shop", file)
        self.assertEqual(told["bytes"], os.path.getsize(file))
        with sqlite3.connect(file) as db:
            self.assertEqual(db.execute("PRAGMA integrity_check").fetchall(), [("ok",)])
            self.assertEqual(db.execute("PRAGMA journal_mode").fetchall(), [("delete",)])
            self.assertEqual(db.execute("SELECT namespace, log_index FROM _debros_backup")
                             .fetchall(), [("shop", told["log_index"])])
            db.execute("CREATE TABLE mine(x)")  # anybody may write it
        db.close()
        again = run("backup", "--node", self.cluster.dir(1), "--namespace", "shop", file)
        self.fails(again, 6, "exists already")
        self.record("backup", "--node", self.cluster.dir(1), "--namespace", "shop", file,
                    "--replace")
        self.assertEqual([n for n in os.listdir(self.folder) if "unfinished" in n], [])
        self.record("restore", "--node", self.cluster.dir(1), "--namespace", "copy", file)
        self.assertEqual(self.look("copy"), self.look("shop"))
        pair = self.record("kv", "get", "--node", self.cluster.dir(1), "--namespace", "copy",
                           "k")
        self.assertEqual(pair["value"], "v")
        again = run("restore", "--node", self.cluster.dir(1), "--namespace", "copy", file)
        self.fails(again, 6, "copy is not empty")

    def test_a_quiet_namespace_keeps_only_the_time_that_was_left(self) -> None:
        node = ("--node", self.cluster.dir(1))
        for ns in "quiet", "busy":
            self.assertEqual(run("ns", "create", *node, ns).returncode, 0)
        self.record("kv", "put", *node, "-n", "quiet", "k", "v", "--ttl", "1000s")
        time.sleep(2)
        self.record("kv", "put", *node, "-n", "busy", "k", "v", "--ttl", "1000s")
        self.assertEqual(run("ns", "copy", *node, "quiet", "later").returncode, 0)
        self.assertLess(self.record("kv", "get", *node, "-n", "later", "k")["ttl_ms"], 998_500)

    def test_names_that_would_lose_data(self) -> None:
        node, file = self.cluster.dir(1), os.path.join(self.folder, "live.db")
        for name in "cluster.json", "db/_system.db", "log/vote":
            done = run("backup", "--node", node, os.path.join(node, name), "--replace")
            self.fails(done, 6, "files of a node")
        self.fails(run("backup", "--node", node, f"{node}/db/new.db"), 6, "files of a node")
        db = sqlite3.connect(file)
        self.addCleanup(db.close)
        db.executescript("PRAGMA journal_mode = WAL; CREATE TABLE old(a)")
        self.fails(run("backup", "--node", node, file, "--replace"), 6, "live.db-wal")
        db.executescript("PRAGMA journal_mode = PERSIST; DROP TABLE old")
        self.record("backup", "--node", node, file, "--replace")

    def test_the_files_of_a_node_behind_a_link(self) -> None:
        node, other = ("--node", self.cluster.dir(1)), self.path("stopped")
        run("init", "--data-dir", other)
        os.rename(f"{other}/db", self.path("disk"))
        os.symlink(self.path("disk"), f"{other}/db")
        os.mkdir(f"{other}/differed")
        for name in "db/_system.db", "db/shop.db", "differed/shop.db", "shop.db":
            with open(f"{other}/{name}", "a"):
                pass
        for name in "db/shop.db", "differed/shop.db":
            self.fails(run("backup", *node, f"{other}/{name}", "--replace"), 6, "files of a node")
        self.record("backup", *node, f"{other}/differed/../shop.db", "--replace")

    def test_an_unfinished_restore_replaces_no_good_backup(self) -> None:
        at, file = ("--node", self.cluster.dir(1), "-n", "cut"), self.path("nightly.db")
        self.record("ns", "create", "cut", *at[:2])
        self.record("query", *at, "CREATE TABLE t(a)")
        self.record("backup", *at, file, "--replace")
        self.record("query", *at, "CREATE TABLE restore_is_not_finished(a)")
        self.fails(run("backup", *at, file, "--replace"), 5, "unfinished restore")
        self.record("restore", *at[:2], "-n", "whole", file)
        with open(file, "w"):  # as mktemp leaves it
            pass
        for _ in range(2):
            self.record("backup", *at, file, "--replace")

    def test_it_warns_if_it_replaces_a_link_or_another_namespace(self) -> None:
        node, file, link = ("--node", self.cluster.dir(1)), self.path("b.db"), self.path("l.db")
        self.assertEqual(run("ns", "create", *node, "other").returncode, 0)
        for _ in range(2):
            done = run("backup", *node, "-n", "other", file, "--replace")
            self.assertNotIn("warning", done.stderr)
        self.assertIn("a backup of other", run("backup", *node, file, "--replace").stderr)
        os.symlink(file, link)
        self.assertIn("replaces the link", run("backup", *node, link, "--replace").stderr)

    def test_the_files_of_a_member_bring_the_keys_of_partitions_back(self) -> None:
        old, node = self.path("old"), ("--node", self.cluster.dir(1))
        run("init", "--data-dir", old)
        member = Process("node", "--data-dir", old, "--listen", "/ip4/127.0.0.1/tcp/0")
        self.addCleanup(member.kill)
        member.wait_ready()
        self.record("ns", "create", "p", "--partitions", "2", "--node", old)
        for key in "abcdef":
            self.record("kv", "put", "-n", "p", key, "v", "--node", old)
        self.record("query", "-n", "p", "CREATE TABLE t(a)", "--node", old)
        self.assertEqual(member.stop(), 0)
        self.assertIn("p~00.db", run("restore", *node, "-n", "p", f"{old}/db/p.db").stderr)
        for n in "00", "01":
            self.record("restore", *node, "-n", f"p{n}", f"{old}/db/p~{n}.db")
            keys = run("kv", "export", *node, "-n", f"p{n}").stdout
            self.assertEqual(run("kv", "import", *node, "-n", "p", "-", stdin=keys).returncode, 0)
        self.assertEqual(len(self.record("kv", "list", *node, "-n", "p")), 6)

    def test_pages_or_rows(self) -> None:
        """Only pages bring the free pages with them."""
        node = ["--node", self.cluster.dir(2)]
        self.fill("both")
        for sql in ("CREATE TABLE gone AS SELECT zeroblob(99999)", "DROP TABLE gone"):
            self.record("query", *node, "-n", "both", sql)
        self.record("kv", "put", *node, "-n", "both", "k", "v", "--ttl", "1h")
        saved = self.record("kv", "get", *node, "-n", "both", "k")
        file = self.path("both.db")
        self.record("backup", *node, "-n", "both", file)
        self.record("restore", *node, "-n", "pages", file)
        with sqlite3.connect(file) as db:
            db.execute("UPDATE _debros_backup SET namespace = 'edited'")
        db.close()
        self.record("restore", *node, "-n", "rows", file)
        for ns in ("pages", "rows"):
            free = self.cluster.cell(2, "PRAGMA freelist_count", "-n", ns)
            self.assertEqual(free > 10, ns == "pages")
            self.assertEqual(self.look(ns), self.look("both"))
            pair = self.record("kv", "get", *node, "-n", ns, "k")
            self.assertGreater(pair["version"], saved["version"])
            self.assertTrue(0 < pair["ttl_ms"] <= 3600000, pair)

    def test_a_backup_that_was_changed_or_is_foreign_comes_back(self) -> None:
        node = ["--node", self.cluster.dir(1)]
        self.fill("first")
        file = self.path("first.db")
        self.record("backup", *node, "-n", "first", file)
        other = self.path("other")
        self.assertEqual(run("init", "--data-dir", other).returncode, 0)
        self.node(other)
        self.record("restore", "--node", other, file)
        self.assertEqual(self.record("query", "--node", other, LOOKS[0]), self.look("first")[0])
        with sqlite3.connect(file) as db:
            db.execute("UPDATE tag SET n = 5")
        db.close()
        self.record("restore", *node, "-n", "changed", file)
        done = run("query", *node, "-n", "changed", "-o", "csv", "SELECT sum(n) FROM tag")
        self.assertEqual(done.stdout.split(), ["sum(n)", "10"])

    def test_one_moment_of_many_writes(self):
        """Two tables that are always written together are together in the file."""
        node = self.cluster.dir(1)
        run("tx", "--node", node, "-", stdin="CREATE TABLE a(x); CREATE TABLE b(x);")
        fill = ("INSERT INTO {0} WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                "FROM n WHERE i < 200) SELECT randomblob(20000) FROM n;")
        ended = threading.Event()
        codes = []

        def write():
            while not ended.is_set():
                codes.append(run("tx", "--node", node, "-",
                                 stdin=fill.format("a") + fill.format("b")).returncode)
        writer = threading.Thread(target=write)
        writer.start()
        try:
            for i in range(3):
                file = self.path(f"moment{i}.db")
                self.record("backup", "--node", self.cluster.dir(2), file)
                db = sqlite3.connect(file)
                counts = db.execute("SELECT (SELECT count(*) FROM a), "
                                    "(SELECT count(*) FROM b)").fetchone()
                self.assertEqual(db.execute("PRAGMA quick_check").fetchall(), [("ok",)])
                db.close()
                self.assertEqual(counts[0], counts[1])
        finally:
            ended.set()
            writer.join()
        self.assertEqual(set(codes), {0})

    def test_what_cannot_be(self):
        node = self.cluster.dir(1)
        self.fails(run("backup", "--node", node, "--namespace", "none", self.path("x.db")), 4,
                   "no namespace 'none'")
        self.assertFalse(os.path.exists(self.path("x.db")))
        self.fails(run("backup", "--node", node, self.path("no/x.db")), 4, "does not exist")
        self.fails(run("restore", "--node", node, self.path("missing.db")), 4, "missing.db")
        with open(self.path("text.db"), "w", encoding="utf-8") as file:
            file.write("this is no database at all\n" * 100)
        self.fails(run("restore", "--node", node, self.path("text.db")), 2, "not a database")
        with sqlite3.connect(self.path("orphan.db")) as db:
            db.executescript("CREATE TABLE a(id PRIMARY KEY); CREATE TABLE b(a REFERENCES a(id));"
                             "INSERT INTO b VALUES(7)")
        db.close()
        self.fails(run("restore", "--node", node, "-n", "orphan", self.path("orphan.db")), 1,
                   "row 1 of b refers to a row of a that is not there")


if __name__ == "__main__":
    unittest.main()
