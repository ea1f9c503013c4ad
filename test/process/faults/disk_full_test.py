"""A node's disk is full, for a while: a small tmpfs in a mount namespace of the test."""
import json
import os
import shutil
import subprocess

import namespaces
from harness import soak
from nodes import NodesCase, eventually, main

SIZE_MIB = 64
ROUNDS = 5 if os.environ.get("DEBROS_LONG") else 1


class DiskFull(NodesCase):
    """Each node's folder is a disk of its own."""

    @classmethod
    def setUpClass(cls):
        cls.mounted = {}
        cls.addClassCleanup(cls.unmount)  # the last one: the nodes have ended
        super().setUpClass()

    @classmethod
    def unmount(cls):
        for folder in cls.mounted.values():
            subprocess.run(["umount", "-l", folder], check=True, timeout=60)
        shutil.rmtree(cls.folder, ignore_errors=True)

    @classmethod
    def env(cls, n):
        """Called before a node's first start: its disk is mounted."""
        folder = os.path.join(cls.folder, "cluster", f"node{n}")
        if n not in cls.mounted:
            os.makedirs(folder)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={SIZE_MIB}m", "tmpfs",
                            folder], check=True, timeout=60)
            cls.mounted[n] = folder
        return {}

    def fill(self, n):
        """Not one byte is left on n's disk."""
        path = os.path.join(self.cluster.dir(n), "ballast")
        with open(path, "ab", buffering=0) as file:
            for size in (1 << 20, 4096, 1):
                try:
                    while True:
                        file.write(bytes(size))
                except OSError:
                    pass
        self.addCleanup(self.empty, n)

    def empty(self, n):
        path = os.path.join(self.cluster.dir(n), "ballast")
        if os.path.exists(path):
            os.unlink(path)

    def is_refused(self, n):
        """A write through n is not acknowledged. What was preallocated takes some."""
        done = self.cluster.run(n, "query", "--timeout", "3s",
                                "INSERT INTO ballast VALUES (randomblob(200000))")
        return done.returncode == 5

    def says_why(self, *nodes):
        return all("no space left" in self.cluster.said(n) for n in nodes)

    def full_by_doctor(self):
        found = json.loads(self.cluster.run(1, "cluster", "doctor", "-o", "json").stdout)
        return sum(one["code"] == "disk_full" for one in found["findings"])

    def reads(self, n):
        """What n holds. A linearizable read may have to wait: for a write that is committed
        and has no room in the databases."""
        done = self.cluster.run(n, "query", "SELECT count(*) FROM load", "--level", "none",
                                "--timeout", "20s")
        self.assertEqual(done.returncode, 0, done.stderr)

    def fill_and_empty(self, *full):
        self.cluster.query(1, "CREATE TABLE IF NOT EXISTS ballast(b)")
        load = self.load()
        for _ in range(ROUNDS):
            for n in full:
                self.fill(n)
            eventually(self.is_refused, full[0])
            eventually(self.says_why, full[0])
            eventually(lambda: self.full_by_doctor() == len(full))
            self.reads(full[0])
            for n in full:
                self.assertIsNone(self.cluster.processes[n].process.poll(),
                                  self.cluster.said(n))
                self.empty(n)
            load.more()
        self.check(load)

    def refuses(self, sql):
        done = self.cluster.run(2, "query", "--timeout", "60s", sql)
        if done.returncode != 0:
            self.assertEqual(done.returncode, 5, done.stderr)
            self.assertRegex(done.stderr, r"the disk of the member \w+ has no room")
        return done.returncode != 0

    def test_own_data_fills_no_disk(self):
        """Writes are refused in time, and the reserve lets the operator make room."""
        insert = ("INSERT INTO big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                  "FROM n LIMIT {}) SELECT randomblob(900) FROM n")
        self.cluster.query(1, "CREATE TABLE big(b)")
        self.assertEqual(self.cluster.run(1, "ns", "create", "other").returncode, 0)

        def is_refused_soon(rows):
            return any(self.refuses(insert.format(rows)) for _ in range(100))

        self.assertTrue(is_refused_soon(100000))
        # A checkpoint can give megabytes back after a refusal. Large writes must fill them.
        self.assertTrue(any(all(map(is_refused_soon, (4000, 400, 40))) for _ in range(10)),
                        "small writes always fit")
        self.assertTrue(self.refuses("UPDATE big SET b = randomblob(900)"))
        for command in (["query", "DELETE FROM big WHERE rowid % 50 = 0"],
                        ["ns", "drop", "other", "--yes"], ["query", "DROP TABLE big"],
                        ["query", "VACUUM"]):
            done = self.cluster.run(3, *command)
            self.assertEqual(done.returncode, 0, (command, done.stderr))
        # The room comes back some seconds after VACUUM.
        eventually(lambda: not self.refuses("CREATE TABLE big(b)"))
        eventually(lambda: not self.refuses(insert.format(4000)))
        self.cluster.query(1, "DROP TABLE big")

    def test_all_disks(self):
        self.fill_and_empty(*self.cluster.numbers())

    @soak
    def test_a_follower_s_disk(self):
        """The others have a majority: nobody notices, and the follower catches up."""
        n = eventually(self.cluster.leads) % self.nodes + 1
        self.cluster.query(1, "CREATE TABLE IF NOT EXISTS ballast(b)")
        load = self.load(at=[other for other in self.cluster.numbers() if other != n])
        self.fill(n)
        # While the leader believes that the disk is only nearly full, it refuses writes.
        eventually(lambda: self.full_by_doctor() == 1)
        eventually(lambda: not self.is_refused(n % self.nodes + 1))
        for _ in range(20):
            done = self.cluster.run(n % self.nodes + 1, "query", "--timeout", "20s",
                                    "INSERT INTO ballast VALUES (randomblob(200000))")
            self.assertEqual(done.returncode, 0, done.stderr)
        load.more()
        self.assertIsNone(self.cluster.processes[n].process.poll(), self.cluster.said(n))
        self.empty(n)
        self.check(load)


if __name__ == "__main__":
    namespaces.enter()
    main()
