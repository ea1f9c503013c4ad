"""A cluster with groups=auto grows to 16 members, with namespaces in all groups, and shrinks to
three. Each member loses its disk as soon as `cluster remove --wait` has ended."""
import os
import shutil
import threading

from harness import FolderCase
from nodes import Nodes, eventually, main

MEMBERS = 16
STAYING = [3, 9, 16]
VOTERS = {"leader", "follower"}


class Writer(threading.Thread):
    """Adds rows to all namespaces in turn. Each write also counts the rows before it."""

    def __init__(self, cluster: Nodes, rows: dict[str, list[int]]) -> None:
        super().__init__(daemon=True)
        self.cluster, self.rows = cluster, rows
        self.problems: list[str] = []
        self.ends = threading.Event()
        self.start()

    def run(self) -> None:
        number = 0
        while not self.ends.wait(0.1):
            number += 1
            names = list(self.rows)
            name = names[number % len(names)]
            insert = f"INSERT INTO t VALUES({number}) RETURNING rowid"
            options = ["-n", name, "-t", "30s", "-o", "csv"]
            done = self.cluster.run(STAYING[0], "query", *options, insert)
            self.rows[name].append(number)
            if done.stdout.split()[-1:] != [str(len(self.rows[name]))]:
                self.problems.append(f"{name} {number}: {done.stdout} {done.stderr}")


class Shrink(FolderCase):

    def setUp(self) -> None:
        self.cluster = Nodes(os.path.join(self.folder, "cluster"), 3)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.rows: dict[str, list[int]] = {}

    def ok(self, *args: str) -> str:
        done = self.cluster.run(STAYING[0], *args, timeout=600)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout

    def create(self, count: int) -> None:
        for name in (f"n{i}" for i in range(len(self.rows), count)):
            self.ok("ns", "create", name, "--group", "new", "-t", "60s")
            self.ok("query", "-n", name, "CREATE TABLE t(n)")
            self.rows[name] = []

    def has_groups(self, count: int) -> bool:
        rows = [row for row in self.cluster.json(STAYING[0], "group", "list") if row["group"]]
        return len(rows) == 3 * count and {row["role"] for row in rows} == VOTERS

    def test_it_grows_to_sixteen_members_and_shrinks_to_three(self) -> None:
        self.ok("ns", "set", "*", "groups=auto")
        self.create(6)
        writer = Writer(self.cluster, self.rows)
        self.addCleanup(writer.ends.set)
        for n in range(4, MEMBERS + 1):
            self.cluster.launch(n, "--invite", self.ok("invite").strip())
            self.cluster.processes[n].wait_ready()
        eventually(self.has_groups, MEMBERS, timeout=600)
        self.create(MEMBERS)
        for n in sorted(set(range(1, MEMBERS + 1)) - set(STAYING)):
            self.ok("cluster", "remove", "--wait", self.cluster.status(n)["node_id"])
            self.cluster.kill(n)
            shutil.rmtree(self.cluster.dir(n))
        eventually(self.has_groups, MEMBERS)
        writer.ends.set()
        writer.join()
        self.assertEqual(writer.problems[:5], [])
        peer = self.cluster.status(9)["node_id"]
        eventually(self.ok, "cluster", "can-stop", "-o", "csv", peer)
        self.cluster.kill(9)
        for name, numbers in self.rows.items():
            found = self.cluster.query(MEMBERS, "SELECT n FROM t", "-n", name)
            self.assertEqual([row["n"] for row in found], numbers, name)
            self.assertTrue(numbers, name)


if __name__ == "__main__":
    main()
