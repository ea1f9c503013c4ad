"""A person copies an SQLite file into db/. No member serves it, and no member changes it."""

import sqlite3
import unittest
from contextlib import closing
from pathlib import Path

from harness import run, soak
from nodes import NodesCase, eventually

SETTINGS = {"plain": "", "wal": "PRAGMA journal_mode = WAL", "small": "PRAGMA page_size = 512"}
TABLES = "SELECT '+' || ifnull(group_concat(name), '') FROM sqlite_schema WHERE name GLOB 't_*'"


class Case(NodesCase):
    def ok(self, *words):
        done = run(*words, "--node", self.cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)

    def tables(self, name):
        done = self.cluster.run(self.nodes, "query", "-n", name, "--level", "none", TABLES)
        return done.stdout.split()[-1] if done.returncode == 0 else done.stderr

    def make_files(self):
        self.folder = Path(self.cluster.dir(self.nodes))
        self.put_files = {}
        place = self.folder.parent / self.id()
        place.mkdir()
        for kind, setting in SETTINGS.items():
            with closing(sqlite3.connect(place / kind)) as db:
                db.executescript(setting + "; CREATE TABLE t_foreign(a)")
        self.ok("query", "CREATE TABLE IF NOT EXISTS t_foreign(a)")
        self.ok("backup", str(place / "backup"))
        return {kind: (place / kind).read_bytes() for kind in (*SETTINGS, "backup")}

    def put(self, name, content, number=1):
        (self.folder / f"db/{name}.db").write_bytes(content)
        self.put_files[self.folder / f"differed/{name}.db.foreign-{number}"] = content

    def assert_all_are_kept(self):
        for path, content in self.put_files.items():
            self.assertTrue(path.read_bytes() == content, path)


class Alone(Case):
    nodes = 1

    def test_a_new_namespace_is_empty(self):
        files = self.make_files()
        for number in 1, 2:
            self.cluster.processes[1].stop()
            for kind, content in files.items():
                self.put("stopped-" + kind, content, number)
            self.cluster.start(1)
        for kind, content in files.items():
            self.put("running-" + kind, content)
        for name in (f"{when}-{kind}" for when in ("stopped", "running") for kind in files):
            self.ok("ns", "create", name)
            self.ok("query", "-n", name, "CREATE TABLE t_own(a)")
            self.assertEqual(self.tables(name), "+t_own", name)
        self.assert_all_are_kept()

    def test_the_steps_of_the_manual_load_the_file(self):
        files = self.make_files()
        self.ok("ns", "create", "shop")
        self.ok("query", "-n", "shop", "CREATE TABLE t_own(a)")
        self.cluster.processes[1].stop()
        source = self.folder.parent / "open.db"
        source.write_bytes(files["wal"])
        with closing(sqlite3.connect(source)) as db:
            db.execute("CREATE TABLE t_last(a)")
            self.put("shop", source.read_bytes())
            (self.folder / "db/shop.db-wal").write_bytes(Path(f"{source}-wal").read_bytes())
        self.cluster.start(1)
        self.assertNotIn("t_foreign", self.tables("shop"))
        self.assertIn("debros restore", self.cluster.said(1))
        self.assertIn("shop.db-wal.foreign-1 to shop.db.foreign-1-wal", self.cluster.said(1))
        kept = self.folder / "differed"
        (kept / "shop.db-wal.foreign-1").rename(kept / "shop.db.foreign-1-wal")
        self.ok("restore", "-n", "loaded", str(kept / "shop.db.foreign-1"))
        self.assertEqual(self.tables("loaded"), "+t_foreign,t_last")

    def test_a_plain_copy_moves_away_and_can_be_restored(self):
        self.ok("ns", "create", "copied")
        self.ok("query", "-n", "copied", "CREATE TABLE t_own(a)")
        folder = Path(self.cluster.dir(1))
        self.cluster.processes[1].stop()
        (folder / "db/old.db").write_bytes((folder / "db/copied.db").read_bytes())
        self.cluster.start(1)
        self.assertIn("old.db is not a database of this member", self.cluster.said(1))
        self.ok("restore", "-n", "old", str(folder / "differed/old.db.foreign-1"))
        self.assertEqual(self.tables("old"), "+t_own")


class Three(Case):
    def test_a_member_fetches_the_right_database(self):
        files = self.make_files()
        for kind in files:
            self.ok("ns", "create", "empty-" + kind)
            self.ok("ns", "create", "used-" + kind)
            self.ok("query", "-n", "used-" + kind, "CREATE TABLE t_own(a)")
        self.cluster.settle()
        self.cluster.processes[3].stop()
        for kind, content in files.items():
            self.put("empty-" + kind, content)
            self.put("used-" + kind, content)
        self.cluster.start(3)
        eventually(lambda: self.cluster.run(1, "cluster", "verify").returncode == 0)
        for kind in files:
            self.assertEqual(self.tables("empty-" + kind), "+")
            self.assertEqual(self.tables("used-" + kind), "+t_own")
        self.assert_all_are_kept()


class Dropped(Case):
    @soak
    def test_each_drop_keeps_the_damaged_files(self):
        folders = [Path(self.cluster.dir(n)) for n in (1, 2, 3)]
        for number in 1, 2:
            self.ok("ns", "create", "shop")
            self.ok("query", "-n", "shop", "CREATE TABLE t AS SELECT randomblob(90000) a")
            self.cluster.settle()
            self.cluster.stop()
            for folder in folders:
                path = folder / "db/shop.db"
                path.write_bytes(path.read_bytes()[:100] + b"%d" % number * 90000)
            self.cluster.start()
            drop = (1, "ns", "drop", "shop", "--now", "--yes")
            eventually(lambda drop=drop: self.cluster.run(*drop).returncode == 0)
            self.cluster.settle()
        for folder in folders:
            for number in 1, 2:
                kept = folder / f"differed/shop.last-{number}.db"
                self.assertTrue(b"%d" % number * 9000 in kept.read_bytes(), kept)


class FirstStart(NodesCase):
    nodes = 1

    def test_files_of_the_user_keep_their_bytes(self):
        folder = Path(self.folder, "project")
        (folder / "log").mkdir(parents=True)
        for name in "lock", "network.db.old", "log/spare":
            (folder / name).write_text("2 of mine")
        with closing(sqlite3.connect(folder / "network.db")) as db:
            db.execute("CREATE TABLE hosts(a)")
        hosts = (folder / "network.db").read_bytes()
        self.assertIn("log/spare", run("init", "--data-dir", str(folder)).stderr)
        (folder / "log/spare").unlink()
        self.assertEqual(run("init", "--data-dir", str(folder)).returncode, 0)
        self.assertTrue((folder / "network.db.foreign-1").read_bytes() == hosts)
        for name in "lock", "network.db.old":
            self.assertEqual((folder / name).read_text(), "2 of mine")

    def test_a_damaged_peer_cache_replaces_no_file_of_the_user(self):
        folder = Path(self.cluster.dir(1))
        self.cluster.stop()
        (folder / "lock").write_text("mine")
        with closing(sqlite3.connect(folder / "network.db.old")) as db:
            db.execute("CREATE TABLE hosts(a)")
        hosts = (folder / "network.db.old").read_bytes()
        for _ in range(3):  # its own damaged files do not pile up
            self.cluster.stop()
            (folder / "network.db").write_text("x" * 5000)
            self.cluster.start()
        self.assertEqual((folder / "lock").read_text(), "mine")
        self.assertEqual([one.read_bytes() for one in folder.glob("*.foreign-*")], [hosts])
        self.assertIn("in use by another node", run("node", "--data-dir", str(folder)).stderr)


class NoFolder(Case):
    def test_files_are_kept_although_differed_is_no_folder(self):
        files = self.make_files()
        for name in "damaged", "foreign":
            self.ok("ns", "create", name)
            self.ok("query", "-n", name, "CREATE TABLE t_own(a)")
        self.cluster.settle()
        self.cluster.processes[3].stop()
        (self.folder / "differed").write_text("mine")
        damaged = (self.folder / "db/damaged.db").read_bytes()[:100] + b"x" * 20000
        (self.folder / "db/damaged.db").write_bytes(damaged)
        (self.folder / "db/damaged.checksums").unlink()
        (self.folder / "db/foreign.db").write_bytes(files["plain"])
        self.cluster.start(3)
        eventually(lambda: self.tables("damaged") == self.tables("foreign") == "+t_own")
        kept = self.folder / "db/differed"
        eventually(lambda: "db/differed/damaged.db" in self.cluster.said(3))
        self.assertTrue((kept / "foreign.db.foreign-1").read_bytes() == files["plain"])
        self.assertTrue((kept / "damaged.db").read_bytes() == damaged)
        self.assertEqual((self.folder / "differed").read_text(), "mine")
        self.cluster.processes[3].stop()
        self.cluster.start(3)
        eventually(lambda: self.cluster.run(1, "cluster", "verify").returncode == 0)
        self.assertTrue((kept / "damaged.db").read_bytes() == damaged)


if __name__ == "__main__":
    unittest.main(verbosity=2)
