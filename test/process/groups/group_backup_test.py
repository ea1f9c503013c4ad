"""Backups of a namespace whose group is not on every member."""
import glob
import os
import sqlite3
from contextlib import closing

from harness import Process, run, soak
from nodes import Nodes, NodesCase, eventually, main


@soak
class GroupBackups(NodesCase):
    nodes = 4
    cluster: Nodes

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.json(1, "ns", "create", "shop", "--group", "new")
        for sql in ("CREATE TABLE t(id PRIMARY KEY)", "INSERT INTO t VALUES(1)"):
            cls.cluster.query(1, sql, "-n", "shop")
        cls.holders = [n for n in cls.cluster.numbers()
                       if glob.glob(os.path.join(cls.cluster.dir(n), "groups", "1-*"))]
        cls.other, = set(cls.cluster.numbers()) - set(cls.holders)

    def backups(self, n: int, ns: str = "shop") -> list[str]:
        return glob.glob(os.path.join(self.cluster.dir(n), "backups", f"{ns}-*.db"))

    def check_of(self, n: int) -> str:
        lines = self.cluster.run(n, "health").stdout.splitlines()
        return next((line for line in lines if line.startswith("backup")), "")

    def restart(self, n: int, interval: str) -> None:
        self.cluster.processes[n].stop()
        self.cluster.processes[n] = Process(
            "node", "--data-dir", self.cluster.dir(n), "--listen", self.cluster.listen(n),
            DEBROS_DATABASE_BACKUP_INTERVAL=interval).wait_ready()

    def test_any_member_makes_and_takes_a_backup(self) -> None:
        for sql in ("CREATE TABLE gone AS SELECT zeroblob(99999)", "DROP TABLE gone"):
            self.cluster.query(self.other, sql, "-n", "shop")
        for n in (self.other, self.holders[0]):
            file = os.path.join(self.folder, f"shop{n}.db")
            self.cluster.json(n, "backup", "-n", "shop", file)
            for way in ("signed", "unsigned", "edited"):
                ns = f"{way}{n}"
                self.cluster.json(n, "ns", "create", ns, "--group", "1")
                self.cluster.json(n, "restore", "-n", ns, file)
                self.assertEqual(self.cluster.cell(n, "SELECT id FROM t", "-n", ns), 1)
                # Only pages bring the free pages with them.
                free = self.cluster.cell(n, "PRAGMA freelist_count", "-n", ns)
                self.assertEqual(free > 10, way != "edited", way)
                if way == "signed":
                    os.truncate(file, os.path.getsize(file) - 4096)
                else:
                    with closing(sqlite3.connect(file)) as db:
                        db.execute("PRAGMA user_version = 1")
            self.cluster.json(n, "ns", "copy", "shop", f"copy{n}", "--group", "1")
            dump = run("dump", "--node", self.cluster.dir(n), "-n", f"copy{n}")
            self.assertIn("VALUES(1,1)", dump.stdout, dump.stderr)

    def test_only_the_members_with_a_replica_make_automatic_backups(self) -> None:
        self.restart(self.other, "1s")
        eventually(lambda: "only other members hold it" in self.check_of(self.other))
        self.assertTrue(self.backups(self.other, "default"))

        self.restart(self.holders[0], "1s")
        eventually(self.backups, self.holders[0])
        eventually(lambda: self.check_of(self.other).split()[1:2] == ["healthy"])
        self.assertFalse(self.backups(self.holders[1]))

        self.cluster.json(1, "ns", "set", "shop", "backup=1h")
        for n in self.holders:
            eventually(self.backups, n)
        self.assertTrue(self.cluster.json(self.other, "ns", "show", "shop")["last_backup"])
        self.assertFalse(self.backups(self.other))


if __name__ == "__main__":
    main()
